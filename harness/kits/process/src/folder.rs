//! A temporary folder that never outlives this process.

use std::io;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use crate::inheritance::spawn;

/// The watchdog's script. Its input closes when this process exits, even after `kill -9`. A program that is being
/// killed may add a file during the first attempt.
const SCRIPT: &str = r#"trap '' HUP INT TERM; read -r line
command -p rm -rf -- "$0" || { command -p sleep 1; command -p rm -rf -- "$0"; }"#;

/// A folder in the system's temporary one. It is removed when this is dropped, and when this process ends.
#[derive(Debug)]
pub struct TemporaryFolder {
    path: PathBuf,
    /// `None` if there is no shell, in which case only a drop removes the folder.
    watchdog: Option<Child>,
}

impl TemporaryFolder {
    /// Creates an empty folder.
    pub fn new() -> io::Result<Self> {
        let folder = tempfile::Builder::new().prefix("reproduce-").tempdir()?;
        let path = folder.path().canonicalize()?;

        // Its own process group shields it from Ctrl-C.
        let mut command = Command::new("/bin/sh");
        command
            .args(["-c", SCRIPT])
            .arg(&path)
            .env_clear()
            .current_dir("/")
            .process_group(0)
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        let watchdog = spawn(&mut command).ok();
        drop(folder.keep());
        Ok(Self { path, watchdog })
    }

    /// Returns its real path.
    pub fn path(&self) -> &Path {
        &self.path
    }
}

impl Drop for TemporaryFolder {
    fn drop(&mut self) {
        let is_gone = std::fs::remove_dir_all(&self.path).is_ok();
        if let Some(watchdog) = &mut self.watchdog {
            // These calls fail only if it has already ended. Waiting closes its input.
            if is_gone {
                drop(watchdog.kill());
            }
            drop(watchdog.wait());
        }
    }
}
