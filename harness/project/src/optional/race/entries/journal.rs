//! The folder `trials/PROBLEM` of a store: the single runs on a user's problem, and the data files that they read.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Once, mpsc};

use harness_report::{ReportError, write_atomically};
use harness_scheduler::{Plan, Progress};
use kit_race::entry::Journal;
use kit_race::{Entry, names};
use serde::Deserialize;
use sha2::{Digest as _, Sha256};

use crate::workspace::Project;
use crate::workspace::observer::Purpose;

const FOLDER: &str = "trials";
const READ_LOG: &str = "files.jsonl";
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
        let has_sources = project.config.facts.of_paper(race).is_some();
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

    fn read_log(&self) -> Option<PathBuf> {
        self.cache.sources.as_ref()?;
        // A failure shows when the problem writes to the list.
        drop(fs::create_dir_all(&self.cache.folder));
        std::path::absolute(self.cache.folder.join(READ_LOG)).ok()
    }
}

/// Calls `execute` while the plan's problem, if it is a user's, stores and shows its runs.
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

/// A data file as a run read it. Each line of the list has these fields in this order.
#[derive(Deserialize)]
struct DataFile {
    path: PathBuf,
    size: u64,
    modified_nanoseconds: i128,
    /// Its SHA-256 digest; empty for a large file.
    digest: String,
}

impl DataFile {
    fn is_current(&self) -> bool {
        let Ok(now) = fs::metadata(&self.path) else {
            return false;
        };
        let modified = i128::from(now.mtime()) * 1_000_000_000 + i128::from(now.mtime_nsec());
        now.len() == self.size && (modified == self.modified_nanoseconds || self.has_same_digest())
    }

    fn has_same_digest(&self) -> bool {
        if self.digest.is_empty() {
            return false;
        }
        let Ok(bytes) = fs::read(&self.path) else {
            return false;
        };

        let expected = self.digest.chars().filter_map(|digit| digit.to_digit(16));
        Sha256::digest(bytes)
            .into_iter()
            .flat_map(|byte| [byte >> 4, byte & 15])
            .map(u32::from)
            .eq(expected)
    }
}

/// Returns whether a data file has changed since a run on this problem read it. `data_files.py` writes the list.
pub(crate) fn has_stale_data(project: &Project, problem: &str) -> bool {
    let log =
        fs::read(project.store().join(FOLDER).join(problem).join(READ_LOG)).unwrap_or_default();
    log.split(|byte| *byte == b'\n')
        .filter_map(|line| serde_json::from_slice::<DataFile>(line).ok())
        .any(|file| !file.is_current())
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
            // The list of data files belongs to no single race.
            if is_chosen("") {
                drop(fs::remove_file(problem.path().join(READ_LOG)));
            }
            drop(fs::remove_dir(problem.path()));
        }
    }
    drop(fs::remove_dir(store.join(FOLDER)));
}
