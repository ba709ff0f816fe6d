//! The file through which a run tells other terminals its progress.

use std::fs::{self, File, TryLockError};
use std::io::{Seek as _, SeekFrom, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

/// `status-PID.json` in the store. It stays locked while the process lives, which identifies stale files.
pub(crate) struct StatusFile {
    path: PathBuf,
    /// The file and the time of its last update.
    file: Mutex<(File, Option<Instant>)>,
}

impl StatusFile {
    /// Creates the file; returns `None` if the store is not writable.
    pub(crate) fn create(store: &Path) -> Option<Self> {
        fs::create_dir_all(store).ok()?;
        // Listing the runs removes the files of dead processes.
        active_runs(store);

        let path = store.join(format!("status-{}.json", std::process::id()));
        let file = File::create(&path).ok()?;
        file.try_lock().ok()?;
        Some(Self {
            path,
            file: Mutex::new((file, None)),
        })
    }

    /// Writes one row per paper, unless the last update is more recent than `age`.
    pub(crate) fn write_throttled(&self, age: Duration, rows: impl FnOnce() -> Vec<[String; 3]>) {
        let Ok(mut state) = self.file.lock() else {
            return;
        };
        let (file, written) = &mut *state;
        if written.is_some_and(|written| written.elapsed() < age) {
            return;
        }
        *written = Some(now());

        let text = json!({ "schema": 1, "papers": rows() }).to_string();
        // A failed write only leaves the status out of date.
        let rewound = file.seek(SeekFrom::Start(0));
        drop(rewound.and_then(|_| file.write_all(text.as_bytes())));
        drop(file.set_len(text.len() as u64));
    }
}

impl Drop for StatusFile {
    fn drop(&mut self) {
        drop(fs::remove_file(&self.path));
    }
}

/// Returns the id and status of each live process, and removes the files of dead ones.
pub(crate) fn active_runs(store: &Path) -> Vec<(String, Value)> {
    let mut runs = Vec::new();
    for entry in fs::read_dir(store).into_iter().flatten().flatten() {
        let name = entry.file_name();
        let process = name
            .to_str()
            .and_then(|name| name.strip_prefix("status-"))
            .and_then(|name| name.strip_suffix(".json"))
            .filter(|id| id.bytes().all(|byte| byte.is_ascii_digit()));
        let Some(process) = process else {
            continue;
        };

        let text = fs::read_to_string(entry.path()).unwrap_or_default();
        match File::open(entry.path()).map(|file| file.try_lock()) {
            // Remove only files that look like ours.
            Ok(Ok(())) if text.is_empty() || text.contains("\"papers\":") => {
                drop(fs::remove_file(entry.path()));
            }
            Ok(Err(TryLockError::WouldBlock)) => {
                let value = serde_json::from_str(&text).unwrap_or_default();
                runs.push((process.to_owned(), value));
            }
            Ok(Ok(()) | Err(TryLockError::Error(_))) | Err(_) => {}
        }
    }

    runs.sort_by(|a, b| a.0.cmp(&b.0));
    runs
}

#[expect(clippy::disallowed_methods, reason = "only used to display progress")]
pub(crate) fn now() -> Instant {
    Instant::now()
}
