//! Collects what a run's Python processes observe, through the hook in `observer.py`.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::fs::{self, File};
use std::io::Write as _;
use std::os::unix::ffi::OsStrExt as _;
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};
use std::{env, io};

use super::launch::COPY;
use crate::run_folder::RunFolder;
use crate::workspace::{Listing, stamp};

/// The variable through which Python finds the hook.
pub(super) const VARIABLE: &str = "PYTHONPATH";
/// The file, beside the folders of runs, that lists the outside paths that runs have made. Once a run has ended, its
/// files are listed again, each after its stamp.
const WRITTEN: &str = ".written";

/// The hook of one run. On drop, its files are removed.
pub(super) struct Observer {
    folder: PathBuf,
    written: PathBuf,
}

/// The real paths and the variables that Python has reported, by the kinds of event in `observer.py`.
#[derive(Debug, Default)]
pub(super) struct Observed {
    events: BTreeMap<Vec<u8>, BTreeSet<PathBuf>>,
    /// The outside paths that runs have made.
    pub(super) made: BTreeSet<PathBuf>,
}

impl Observed {
    pub(super) fn of(&self, kind: &str) -> impl Iterator<Item = &PathBuf> + use<'_> {
        self.events.get(kind.as_bytes()).into_iter().flatten()
    }

    pub(super) fn has(&self, kind: &str) -> bool {
        self.events.contains_key(kind.as_bytes())
    }
}

/// Reads the NUL-terminated entries of a file, each split before the first `separator`.
fn entries(file: &Path, separator: u8) -> Vec<(Vec<u8>, Vec<u8>)> {
    let bytes = fs::read(file).unwrap_or_default();
    let split = |entry: &[u8]| {
        let (start, rest) = entry.split_at(entry.iter().position(|byte| *byte == separator)?);
        Some((start.to_vec(), rest.to_vec()))
    };
    bytes.split(|byte| *byte == 0).filter_map(split).collect()
}

fn list(entries: impl IntoIterator<Item = impl AsRef<OsStr>>) -> Vec<u8> {
    let terminated = entries
        .into_iter()
        .map(|entry| [entry.as_ref().as_bytes(), b"\0"].concat());
    terminated.flatten().collect()
}

/// Returns the outside paths that runs have made, and that no other program has written since.
pub(super) fn made(outputs: &Path) -> BTreeSet<PathBuf> {
    let stamps = entries(&outputs.join(WRITTEN), b'/').into_iter();
    let mut last: BTreeMap<PathBuf, _> = stamps
        .map(|(stamp, path)| (OsStr::from_bytes(&path).into(), stamp))
        .collect();
    last.retain(|path, old| old.is_empty() || stamp(path).as_bytes() == *old);
    last.into_keys().collect()
}

impl Observer {
    /// Installs the hook for a run. It may overwrite the `shared` paths, and the files that were modified after the
    /// command `began`.
    pub(super) fn new(
        run: &RunFolder,
        listing: &Listing,
        shared: &[PathBuf],
        began: SystemTime,
    ) -> io::Result<Self> {
        let observer = Self {
            folder: run.0.join("observer"),
            written: run.outputs().join(WRITTEN),
        };
        let began = began.duration_since(UNIX_EPOCH).unwrap_or_default();
        let (began, copy) = (began.as_nanos().to_string(), run.0.join(COPY));
        let settings: [&Path; 7] = [
            began.as_ref(),
            &observer.written,
            run.outputs(),
            &listing.root,
            listing.project(),
            &copy,
            &listing.directory(&copy),
        ];
        let in_place = listing
            .in_place
            .iter()
            .filter_map(|name| listing.root.join(name).canonicalize().ok());
        let in_place = in_place
            .chain(shared.iter().cloned())
            .map(|path| path.join(""));
        fs::create_dir_all(&observer.folder)?;
        for (name, bytes) in [
            ("settings", list(settings)),
            ("shared", list(shared)),
            ("in-place", list(in_place)),
            ("made", list(made(run.outputs()))),
            ("sitecustomize.py", include_bytes!("observer.py").into()),
        ] {
            fs::write(observer.folder.join(name), bytes)?;
        }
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

    /// Reads the events of a run that has ended, and notes the state in which it has left its outside files.
    pub(super) fn finish(self) -> Observed {
        let mut observed = Observed::default();
        for (kind, name) in entries(&self.folder.join("events"), b' ') {
            let paths = observed.events.entry(kind).or_default();
            paths.insert(OsStr::from_bytes(&name[1..]).into());
        }
        let stamped =
            |file: &PathBuf| OsString::from_iter([stamp(file).as_ref(), file.as_os_str()]);
        let stamps = list(observed.of("made").map(stamped));
        // If this fails, the files count as made by runs whatever happens to them.
        drop(
            File::options()
                .append(true)
                .open(&self.written)
                .and_then(|mut file| file.write_all(&stamps)),
        );
        observed.made = self.written.parent().map(made).unwrap_or_default();
        observed
    }
}

impl Drop for Observer {
    fn drop(&mut self) {
        // A leftover only takes space.
        drop(fs::remove_dir_all(&self.folder));
    }
}
