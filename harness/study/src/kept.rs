//! The kept folder of one run of a script. Metrics are read from it, so a corrected name or pattern reruns nothing.

use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use harness_core::CellError;
use harness_core::manifest::Study;
use harness_core::user_file;
use harness_scheduler::source::matches_pattern;
use serde::{Deserialize, Serialize};

use super::log::Patterns;
use super::output::{Output, is_called};
use super::workspace::{Inputs, entries, modified};
use super::{listed, unknown_column};

/// The store's folder of all kept runs.
pub(super) const OUTPUTS: &str = "script-runs";
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(50);
const RECEIPT: &str = "finished.json";

/// The steps and values of each of a study's metrics.
pub(super) type Curves = Vec<Vec<(u64, f64)>>;
/// A function that fails once the run should stop.
pub(super) type Stop<'a> = &'a dyn Fn() -> Result<(), CellError>;

/// One call of a script. All placeholders but `{out}` are filled in.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(super) struct Call {
    pub(super) arguments: Vec<String>,
    pub(super) results: String,
}

/// The proof that a run succeeded.
#[derive(Debug, Deserialize, Serialize)]
pub(super) struct Receipt {
    pub(super) call: Call,
    pub(super) duration: Duration,
    pub(super) inputs: Inputs,
    /// The working directory, relative to the run's folder.
    pub(super) directory: PathBuf,
}

/// A run's folder.
#[derive(Debug)]
pub(super) struct Kept(pub(super) PathBuf);

impl Kept {
    pub(super) fn log(&self) -> PathBuf {
        self.0.join("log.txt")
    }

    pub(super) fn out(&self) -> PathBuf {
        self.0.join("out")
    }

    /// Returns the folder for copies of results that were written outside the run's own folders.
    pub(super) fn collected(&self) -> PathBuf {
        self.0.join("collected")
    }

    pub(super) fn receipt(&self) -> Option<Receipt> {
        serde_json::from_slice(&fs::read(self.0.join(RECEIPT)).ok()?).ok()
    }

    pub(super) fn finish(&self, receipt: &Receipt) -> io::Result<()> {
        fs::write(self.0.join(RECEIPT), serde_json::to_vec(receipt)?)
    }

    /// Marks the run as outdated.
    pub(super) fn revoke(&self) {
        // In a read-only store, the change of the cache keys fails too and is reported.
        drop(fs::remove_file(self.0.join(RECEIPT)));
    }

    /// Reads the metrics of a finished run. Each comes from the newest matching file that has it.
    pub(super) fn read(
        &self,
        study: &Study,
        patterns: &Patterns,
        results: &str,
    ) -> Result<Curves, String> {
        let bytes = |path: &Path| user_file::read(&path.to_string_lossy());
        let directory = self
            .0
            .join(self.receipt().ok_or("the run did not finish")?.directory);
        let mut outputs = Vec::new();
        if results.is_empty() {
            outputs.push(patterns.read(&bytes(&self.log())?)?);
        } else {
            for file in self.results(results, &directory).iter().rev() {
                let output = bytes(file).and_then(|bytes| Output::parse(&bytes));
                outputs.push(output.map_err(|problem| format!("{}: {problem}", study.results))?);
            }
        }
        let known: Vec<&str> = outputs
            .iter()
            .flat_map(|output| output.columns.keys())
            .map(String::as_str)
            .collect();
        let absent = |name: &str| {
            if results.is_empty() {
                format!(
                    "no printed line gives `{name}`; describe the line in `pattern`, or name a file in `results`{}",
                    self.written(&directory)
                )
            } else if outputs.is_empty() {
                format!(
                    "the script wrote no `{}`; correct `results`{}",
                    study.results,
                    self.written(&directory)
                )
            } else if known.contains(&name) {
                format!("{}: column `{name}` has no numbers", study.results)
            } else {
                format!("{}: {}", study.results, unknown_column(name, &known))
            }
        };
        let step = study.step.as_deref();
        let curves = study.metrics.iter().map(|metric| {
            let found = outputs
                .iter()
                .find_map(|output| output.curve(&metric.column, step));
            found.ok_or_else(|| absent(&metric.column))
        });
        let curves = curves.collect::<Result<_, _>>()?;
        match step.filter(|step| !known.iter().any(|name| is_called(name, step))) {
            Some(step) => Err(absent(step)),
            None => Ok(curves),
        }
    }

    /// Returns the run's own files that match `results`, oldest first.
    fn results(&self, results: &str, directory: &Path) -> Vec<PathBuf> {
        if let Some(rest) = results.strip_prefix("{out}") {
            return glob(&self.0, &format!("out{rest}"));
        }
        let name = results.rsplit('/').next().unwrap_or_default();
        let mut found = glob(&self.collected(), &format!("*/{name}"));
        if !is_outside(results) {
            found.extend([glob(&self.out(), results), glob(directory, results)].concat());
        }
        found
    }

    /// Lists the files that the run wrote, for a message.
    fn written(&self, directory: &Path) -> String {
        let mut names = Vec::new();
        for (prefix, folder) in [("{out}/", self.out().as_path()), ("", directory)] {
            let files = glob(folder, "**/*");
            names.extend(files.iter().filter_map(|file| {
                Some(format!(
                    "`{prefix}{}`",
                    file.strip_prefix(folder).ok()?.display()
                ))
            }));
        }
        names.sort_by_key(|name| {
            (
                !name.contains(".csv") && !name.contains(".json"),
                name.clone(),
            )
        });
        if names.is_empty() {
            String::new()
        } else {
            format!("; it wrote {}", listed(names.into_iter(), 8, ", "))
        }
    }
}

/// Returns whether a path leaves the script's folder.
pub(super) fn is_outside(path: &str) -> bool {
    path.starts_with('/') || path.split('/').any(|part| part == "..")
}

/// Returns the files that match a path with `*` and `**`, oldest first.
pub(super) fn glob(folder: &Path, pattern: &str) -> Vec<PathBuf> {
    let mut found = vec![if pattern.starts_with('/') {
        "/".into()
    } else {
        folder.to_owned()
    }];
    for part in pattern.split('/').filter(|part| !part.is_empty()) {
        if part == "**" {
            let mut pending = std::mem::take(&mut found);
            while let Some(folder) = pending.pop() {
                let below = entries(&folder)
                    .filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()));
                pending.extend(below.map(|entry| entry.path()));
                found.push(folder);
            }
        } else if part.contains('*') {
            let below = found.iter().flat_map(|folder| entries(folder));
            found = below
                .filter(|entry| matches_pattern(&entry.file_name().to_string_lossy(), part))
                .map(|entry| entry.path())
                .collect();
        } else {
            found.iter_mut().for_each(|path| path.push(part));
        }
    }
    found.retain(|path| path.is_file());
    // The length orders `checkpoint-9` before `checkpoint-10`.
    found.sort_by_cached_key(|path| (modified(path), path.as_os_str().len(), path.clone()));
    found
}

/// Waits for a lock that excludes other threads, processes and cluster nodes.
pub(super) fn lock(folder: &Path, name: &str, stop: Stop<'_>) -> Result<File, CellError> {
    let path = folder.join(format!(".{name}.lock"));
    let fail =
        |error: io::Error| CellError::Bug(format!("cannot lock `{}`: {error}", path.display()));
    let file = fs::create_dir_all(folder)
        .and_then(|()| File::create(&path))
        .map_err(fail)?;
    loop {
        match file.try_lock() {
            Ok(()) => return Ok(file),
            Err(TryLockError::Error(error)) => return Err(fail(error)),
            Err(TryLockError::WouldBlock) => stop()?,
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// Removes the logs and files that studies' scripts have written to a store.
///
/// # Errors
/// A file cannot be removed.
pub fn remove_outputs(store: &Path) -> io::Result<()> {
    // Only folders with our lock files are ours.
    for lock in glob(&store.join(OUTPUTS), "*/.*.lock") {
        if let Some(folder) = lock.parent().filter(|folder| folder.exists()) {
            fs::remove_dir_all(folder)?;
        }
    }
    Ok(())
}
