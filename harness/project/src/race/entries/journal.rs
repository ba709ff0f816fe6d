//! The folder `trials/PROBLEM` of a store: the single runs on a user's problem, and the data files that they read.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Once, mpsc};

use harness_engine::{Plan, Progress};
use harness_report::{ReportError, write_atomically};
use kit_race::entry::Journal;
use kit_race::{Entry, names};
use sha2::{Digest as _, Sha256};

use crate::project::Project;
use crate::project::observer::Purpose;

const FOLDER: &str = "trials";
const READ_LOG: &str = "files.jsonl";
const EXTENSION: &str = "run";

/// Texts by key, for one problem and one version of a race's sources.
#[derive(Debug)]
pub(crate) struct RunCache {
    folder: PathBuf,
    /// `None` if the build does not state them; nothing is cached then.
    sources: Option<String>,
}

impl RunCache {
    pub(crate) fn new(project: &Project, race: &str, problem: &str) -> Self {
        Self {
            folder: project.store().join(FOLDER).join(problem),
            sources: project
                .config
                .facts
                .of_paper(race)
                .map(|_| project.source_digest(race)),
        }
    }

    fn path(&self, key: &str) -> Option<PathBuf> {
        let name = digest(&format!("{} {key}", self.sources.as_ref()?));
        Some(self.folder.join(name).with_extension(EXTENSION))
    }

    /// Returns a key's text, unless it is missing or damaged.
    pub(crate) fn read(&self, key: &str) -> Option<String> {
        let content = fs::read_to_string(self.path(key)?).ok()?;
        let (checksum, text) = content.split_once('\n')?;
        (checksum == digest(text)).then(|| text.to_owned())
    }

    pub(crate) fn write(&self, key: &str, text: &str) -> Result<(), ReportError> {
        let content = format!("{}\n{text}", digest(text));
        self.path(key).map_or(Ok(()), |path| {
            write_atomically(&path, content.as_bytes()).map(drop)
        })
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
    let cell = plan
        .jobs()
        .first()
        .map(|job| &job.cell)
        .filter(|_| purpose != Purpose::Verify);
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

/// Returns whether a data file has changed since a run on this problem read it. `data_files.py` writes the list.
pub(crate) fn has_stale_data(project: &Project, problem: &str) -> bool {
    let log =
        fs::read(project.store().join(FOLDER).join(problem).join(READ_LOG)).unwrap_or_default();
    let mut files = log
        .split(|byte| *byte == b'\n')
        .filter_map(|line| serde_json::from_slice(line).ok());
    files.any(
        |(path, size, modified, digest): (PathBuf, u64, i128, String)| {
            let has_digest = |bytes: Vec<u8>| {
                let digits = Sha256::digest(bytes)
                    .into_iter()
                    .flat_map(|byte| [byte >> 4, byte & 15]);
                digits
                    .map(u32::from)
                    .eq(digest.chars().filter_map(|digit| digit.to_digit(16)))
            };
            !fs::metadata(&path).is_ok_and(|now| {
                let is_untouched = i128::from(now.mtime()) * 1_000_000_000
                    + i128::from(now.mtime_nsec())
                    == modified;
                now.len() == size
                    && (is_untouched || !digest.is_empty() && fs::read(&path).is_ok_and(has_digest))
            })
        },
    )
}

/// Removes all journals from a store, and no other files. Leftovers are harmless.
pub(crate) fn remove_all(store: &Path) {
    let entries = |folder: &Path| fs::read_dir(folder).into_iter().flatten().flatten();
    for problem in entries(&store.join(FOLDER)) {
        if names::is_entry(&problem.file_name().to_string_lossy())
            && problem.file_type().is_ok_and(|kind| kind.is_dir())
        {
            for path in entries(&problem.path()).map(|entry| entry.path()) {
                if path.ends_with(READ_LOG) || path.extension().is_some_and(|it| it == EXTENSION) {
                    drop(fs::remove_file(path));
                }
            }
            drop(fs::remove_dir(problem.path()));
        }
    }
    drop(fs::remove_dir(store.join(FOLDER)));
}
