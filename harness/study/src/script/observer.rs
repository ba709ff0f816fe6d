//! Observes the files that a run's Python processes open outside its copy, through the audit hook in `observer.py`.

use std::collections::BTreeSet;
use std::ffi::{OsStr, OsString};
use std::fs::{self, File};
use std::os::unix::ffi::OsStrExt as _;
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};
use std::{env, io};

use crate::run_folder::RunFolder;

/// The variable through which Python finds the hook.
pub(super) const VARIABLE: &str = "PYTHONPATH";
/// The file, beside the folders of runs, that lists the outside files that runs have made.
const WRITTEN: &str = ".written";

/// The hook of one run. On drop, its files are removed.
pub(super) struct Observer {
    folder: PathBuf,
    written: PathBuf,
}

/// The files that Python has reported, as real paths.
#[derive(Debug, Default)]
pub(super) struct Observed {
    /// Whether any process loaded the hook.
    pub(super) has_started: bool,
    /// Whether a process read more data files than it reports.
    pub(super) is_truncated: bool,
    /// The files that were read, unless runs have made them.
    pub(super) modules: BTreeSet<PathBuf>,
    pub(super) data: BTreeSet<PathBuf>,
    /// The files that were there already, and that this run or another has written.
    pub(super) written: BTreeSet<PathBuf>,
    /// The existing folders that the script made sure of, in which compiled code may then write.
    pub(super) folders: BTreeSet<PathBuf>,
    /// A file of the user's that the run was kept from overwriting.
    pub(super) refused: Option<PathBuf>,
}

fn entries(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    bytes.split(|byte| *byte == 0)
}

impl Observer {
    /// Installs the hook for a run of the script in `root`. It may overwrite the `shared` paths, and the files that
    /// were modified after the command `began`.
    pub(super) fn new(
        run: &RunFolder,
        root: &Path,
        shared: &[PathBuf],
        began: SystemTime,
    ) -> io::Result<Self> {
        let observer = Self {
            folder: run.0.join("observer"),
            written: run.outputs().join(WRITTEN),
        };
        let began = began.duration_since(UNIX_EPOCH).unwrap_or_default();
        let mut settings = format!("{}\0", began.as_nanos()).into_bytes();
        let paths = [observer.written.as_path(), run.outputs(), root];
        for path in paths.into_iter().chain(shared.iter().map(PathBuf::as_path)) {
            settings.extend(path.as_os_str().as_bytes().iter().chain(&[0]));
        }
        File::options()
            .create(true)
            .append(true)
            .open(&observer.written)?;
        fs::create_dir_all(&observer.folder)?;
        fs::write(observer.folder.join("settings"), settings)?;
        fs::write(
            observer.folder.join("sitecustomize.py"),
            include_str!("observer.py"),
        )?;
        Ok(observer)
    }

    /// Returns the user's value of [`VARIABLE`], preceded by the hook's folder.
    pub(super) fn search_path(&self) -> OsString {
        let mut path = self.folder.clone().into_os_string();
        if let Some(own) = env::var_os(VARIABLE).filter(|own| !own.is_empty()) {
            path.extend([OsStr::new(":"), &own]);
        }
        path
    }

    /// Keeps the hook in a command that sets [`VARIABLE`] itself.
    pub(super) fn keep_in(&self, command: &mut [String]) {
        for word in command {
            if let Some(own) = word.strip_prefix("PYTHONPATH=") {
                *word = format!("{VARIABLE}={}:{own}", self.folder.display());
            }
        }
    }

    /// Reads the events of a run that has ended.
    pub(super) fn finish(self) -> Observed {
        let [events, written] = [&self.folder.join("events"), &self.written]
            .map(|file| fs::read(file).unwrap_or_default());
        let written: BTreeSet<&[u8]> = entries(&written).collect();
        let mut observed = Observed::default();
        for event in entries(&events) {
            let mut words = event.splitn(2, |byte| *byte == b' ');
            let (kind, name) = (
                words.next().unwrap_or_default(),
                words.next().unwrap_or_default(),
            );
            let path = PathBuf::from(OsStr::from_bytes(name));
            match kind {
                b"started" => observed.has_started = true,
                b"truncated" => observed.is_truncated = true,
                b"refused" => observed.refused = Some(path),
                b"module" if !written.contains(name) => observed.modules.extend([path]),
                b"data" if !written.contains(name) => observed.data.extend([path]),
                b"written" | b"data" => observed.written.extend([path]),
                b"folder" => observed.folders.extend([path]),
                _ => {}
            }
        }
        observed
    }
}

impl Drop for Observer {
    fn drop(&mut self) {
        // A leftover only takes space.
        drop(fs::remove_dir_all(&self.folder));
    }
}
