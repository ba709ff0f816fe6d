//! The folder `trials/ID` of a store: the single runs on a user's problem, and the inputs of an entry's runs.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Once, mpsc};

use harness_project::{Project, Purpose};
use harness_report::{ReportError, write_atomically};
use harness_scheduler::{Plan, Progress};
use kit_race::entry::Journal;
use kit_race::{Entry, names};

const FOLDER: &str = "trials";
const LEDGER: &str = "inputs.ledger";
/// The ledger of version 0.14 and earlier ones.
const FORMER_LEDGER: &str = "files.jsonl";
const EXTENSION: &str = "run";

/// Texts by key, for one problem and one version of a race's sources.
#[derive(Debug)]
pub(crate) struct RunCache {
    folder: PathBuf,
    race: String,
    /// `None` if the build does not state them; nothing is cached then.
    sources: Option<String>,
}

impl RunCache {
    pub(crate) fn new(project: &Project, race: &str, problem: &str) -> Self {
        let has_sources = project.has_source_digests(race);
        Self {
            folder: project.store().join(FOLDER).join(problem),
            race: race.to_owned(),
            sources: has_sources.then(|| project.source_digest(race)),
        }
    }

    fn path(&self, key: &str) -> Option<PathBuf> {
        let name = digest(&format!("{} {key}", self.sources.as_ref()?));
        Some(
            self.folder
                .join(format!("{}-{name}.{EXTENSION}", self.race)),
        )
    }

    /// Returns a key's text, unless it is missing or damaged.
    pub(crate) fn read(&self, key: &str) -> Option<String> {
        let content = fs::read_to_string(self.path(key)?).ok()?;
        let (checksum, text) = content.split_once('\n')?;
        (checksum == digest(text)).then(|| text.to_owned())
    }

    pub(crate) fn write(&self, key: &str, text: &str) -> Result<(), ReportError> {
        if let Some(path) = self.path(key) {
            let content = format!("{}\n{text}", digest(text));
            write_atomically(&path, content.as_bytes())?;
        }
        Ok(())
    }
}

fn digest(text: &str) -> String {
    blake3::hash(text.as_bytes()).to_hex()[..32].to_owned()
}

#[derive(Debug)]
struct StoreJournal {
    cache: RunCache,
    lines: mpsc::Sender<String>,
    failure: Once,
}

impl Journal for StoreJournal {
    fn read(&self, key: &str) -> Option<String> {
        self.cache.read(key)
    }

    fn write(&self, key: &str, text: &str) {
        if let Err(error) = self.cache.write(key, text) {
            self.failure.call_once(|| {
                self.show(format!(
                    "{error}; an interruption will lose the current trials"
                ));
            });
        }
    }

    fn show(&self, line: String) {
        drop(self.lines.send(line));
    }
}

/// Calls `execute` while users' entries record their inputs, and the plan's problem stores and shows its runs.
pub(crate) fn with_journal<T>(
    project: &Project,
    plan: &Plan<'_>,
    purpose: Purpose,
    progress: &dyn Progress,
    execute: impl FnOnce() -> T,
) -> T {
    if purpose == Purpose::Verify {
        return execute();
    }
    let cell = plan.jobs().first().map(|job| &job.cell);
    if cell.is_some_and(|cell| project.has_source_digests(&cell.paper)) {
        Entry::track_all(|id| ledger(project, id));
    }
    let execute = || {
        let result = execute();
        Entry::settle_all();
        result
    };
    let problem = cell.and_then(|cell| Entry::find(cell.axes.get("problem")?.as_text()?));
    let Some((cell, problem)) = cell.zip(problem) else {
        return execute();
    };

    let (lines, received) = mpsc::channel::<String>();
    std::thread::scope(|scope| {
        scope.spawn(move || received.iter().for_each(|line| progress.notice(&line)));
        let cache = RunCache::new(project, cell.paper.as_str(), problem.id());
        let journal: Arc<dyn Journal> = Arc::new(StoreJournal {
            cache,
            lines,
            failure: Once::new(),
        });
        problem.attach_journal(&journal);
        execute()
    })
}

fn ledger(project: &Project, id: &str) -> PathBuf {
    project.store().join(FOLDER).join(id).join(LEDGER)
}

/// Gives an entry the first id whose runs saw today's files and variables, which only its runs can show. Returns the
/// fingerprint in that id too.
pub(crate) fn with_current_id(
    project: &Project,
    entry: &Entry,
    mut fingerprint: String,
) -> (Arc<Entry>, String) {
    let mut entry = entry.with_fingerprint(&fingerprint);
    while Entry::has_changed_inputs(&ledger(project, entry.id())) {
        fingerprint = blake3::hash(fingerprint.as_bytes()).to_string();
        entry = entry.with_fingerprint(&fingerprint);
    }
    (entry, fingerprint)
}

/// Removes the journals of the chosen races from a store, and no other files. Leftovers are harmless.
pub(crate) fn remove(store: &Path, is_chosen: impl Fn(&str) -> bool) {
    let entries = |folder: &Path| fs::read_dir(folder).into_iter().flatten().flatten();
    for problem in entries(&store.join(FOLDER)) {
        if names::is_entry(&problem.file_name().to_string_lossy())
            && problem.file_type().is_ok_and(|kind| kind.is_dir())
        {
            for entry in entries(&problem.path()) {
                let name = entry.file_name().to_string_lossy().into_owned();
                let race = name.rsplit_once('-').map_or("", |(race, _)| race);
                if entry.path().extension() == Some(EXTENSION.as_ref()) && is_chosen(race) {
                    drop(fs::remove_file(entry.path()));
                }
            }
            // The ledger belongs to no single race.
            if is_chosen("") {
                for name in [LEDGER, FORMER_LEDGER] {
                    drop(fs::remove_file(problem.path().join(name)));
                }
            }
            drop(fs::remove_dir(problem.path()));
        }
    }
    drop(fs::remove_dir(store.join(FOLDER)));
}
