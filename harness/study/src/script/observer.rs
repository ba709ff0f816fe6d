//! Collects what a run's Python processes observe, through the hook in `observer.py`.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::fs::{self, File};
use std::io::Write as _;
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};
use std::{env, io};

use super::launch::COPY;
use crate::run_folder::RunFolder;
use crate::workspace::{LEVELS, Listing, stamp};

/// The variable through which Python finds the hook.
pub(super) const VARIABLE: &str = "PYTHONPATH";
/// The file, beside the folders of runs, that lists the outside paths that runs have made. Once a run has ended, its
/// files are listed again, each after its stamp.
const WRITTEN: &str = ".written";
/// The same for the other paths that runs have written. Unlike those, they remain protected.
const CHANGED: &str = ".changed";

/// The hook of one run. On drop, its files are removed.
pub(super) struct Observer {
    folder: PathBuf,
    outputs: PathBuf,
    /// The variables that put `git.sh` in place of Git; empty outside a repository.
    git: Vec<(&'static str, OsString)>,
}

/// The real paths and the variables that Python has reported, by the kinds of event in `observer.py`.
#[derive(Debug, Default)]
pub(super) struct Observed {
    events: BTreeMap<Vec<u8>, BTreeSet<PathBuf>>,
    /// The outside paths that runs have made.
    pub(super) made: BTreeSet<PathBuf>,
    /// Whether the hook has failed in a process, or could not start.
    pub(super) has_gaps: bool,
}

impl Observed {
    pub(super) fn of(&self, kind: &str) -> impl Iterator<Item = &PathBuf> + use<'_> {
        self.events.get(kind.as_bytes()).into_iter().flatten()
    }

    pub(super) fn has(&self, kind: &str) -> bool {
        self.events.contains_key(kind.as_bytes())
    }

    /// Returns the outside files that were opened for reading, each with its stamp at that time.
    pub(super) fn reads(&self) -> impl Iterator<Item = (PathBuf, String)> {
        self.of("module")
            .chain(self.of("data"))
            .filter_map(|entry| {
                let mut parts = entry.iter();
                let stamp = parts.next()?.to_str()?.to_owned();
                Some((Path::new("/").join(parts.as_path()), stamp))
            })
    }

    /// Returns whether this run has opened an outside file for writing.
    pub(super) fn has_written(&self, file: &Path) -> bool {
        ["made", "written"]
            .into_iter()
            .filter_map(|kind| self.events.get(kind.as_bytes()))
            .any(|paths| paths.contains(file))
    }
}

/// Reads the NUL-terminated entries of a file, each split before the first `separator`.
fn entries(file: &Path, separator: u8) -> Vec<(Vec<u8>, Vec<u8>)> {
    let bytes = fs::read(file).unwrap_or_default();
    bytes
        .split(|byte| *byte == 0)
        .filter_map(|entry| {
            let (start, rest) = entry.split_at(entry.iter().position(|byte| *byte == separator)?);
            Some((start.to_vec(), rest.to_vec()))
        })
        .collect()
}

/// Encodes entries as a NUL-terminated list.
fn list(entries: impl IntoIterator<Item = impl AsRef<OsStr>>) -> Vec<u8> {
    entries
        .into_iter()
        .flat_map(|entry| [entry.as_ref().as_bytes(), b"\0"].concat())
        .collect()
}

/// Returns the paths in a list that no other program has written since runs did.
fn untouched(log: &Path) -> BTreeSet<PathBuf> {
    let mut last: BTreeMap<PathBuf, _> = (entries(log, b'/').into_iter())
        .map(|(stamp, path)| (OsStr::from_bytes(&path).into(), stamp))
        .collect();
    last.retain(|path, old| old.is_empty() || stamp(path).as_bytes() == *old);
    last.into_keys().collect()
}

/// Appends files to a list, with their present stamps.
fn log<'a>(log: &Path, files: impl Iterator<Item = &'a PathBuf>) {
    let stamped = |file: &PathBuf| OsString::from_iter([stamp(file).as_ref(), file.as_os_str()]);
    let stamps = list(files.map(stamped));
    if !stamps.is_empty() {
        let file = File::options().append(true).create(true).open(log);
        // If this fails, the run's record cannot be written either.
        drop(file.and_then(|mut file| file.write_all(&stamps)));
    }
}

/// Returns the outside paths that runs have made through Python, and that no other program has written since.
pub(super) fn made(outputs: &Path) -> BTreeSet<PathBuf> {
    untouched(&outputs.join(WRITTEN))
}

/// Returns all outside paths that are as runs have left them.
pub(super) fn left_by_runs(outputs: &Path) -> BTreeSet<PathBuf> {
    &made(outputs) | &untouched(&outputs.join(CHANGED))
}

/// Notes that runs have left these files in their present state.
pub(super) fn note_left(outputs: &Path, files: &BTreeSet<PathBuf>) {
    log(&outputs.join(CHANGED), files.iter());
}

/// Returns a list of folders that starts with `first`, and goes on with the user's value of a variable.
fn prepended(first: &Path, variable: &str) -> OsString {
    let mut path = first.as_os_str().to_owned();
    if let Some(inherited) = env::var_os(variable)
        && !inherited.is_empty()
    {
        path.extend([OsStr::new(":"), &inherited]);
    }
    path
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
        let mut observer = Self {
            folder: run.0.join("observer"),
            outputs: run.outputs().to_owned(),
            git: Vec::new(),
        };

        let began = began
            .duration_since(UNIX_EPOCH)
            .unwrap_or_default()
            .as_nanos()
            .to_string();
        let copy = run.0.join(COPY);
        // `observer.py` unpacks these in the same order.
        let settings: [&Path; 8] = [
            began.as_ref(),
            &run.outputs().join(WRITTEN),
            &run.outputs().join(CHANGED),
            run.outputs(),
            &listing.root,
            listing.project(),
            &copy,
            &listing.directory(&copy),
        ];
        let in_place = listing
            .in_place
            .iter()
            .filter_map(|name| listing.root.join(name).canonicalize().ok())
            .chain(shared.iter().cloned())
            .map(|path| path.join(""));

        fs::create_dir_all(&observer.folder)?;
        for (name, bytes) in [
            ("settings", list(settings)),
            ("shared", list(shared)),
            ("in-place", list(in_place)),
            ("made", list(made(run.outputs()))),
            (
                "sitecustomize.py",
                include_bytes!("sitecustomize.py").into(),
            ),
            (
                "_reproduce_observer.py",
                include_bytes!("observer.py").into(),
            ),
        ] {
            fs::write(observer.folder.join(name), bytes)?;
        }
        observer.wrap_git(listing, &copy)?;
        Ok(observer)
    }

    /// Makes Git describe the user's folder instead of the run's copy, if the script is in a repository.
    fn wrap_git(&mut self, listing: &Listing, copy: &Path) -> io::Result<()> {
        let path = env::var_os("PATH").unwrap_or_default();
        let has_git = env::split_paths(&path).any(|folder| folder.join("git").is_file());
        let mut mirrored = listing.root.ancestors().take(LEVELS + 1);
        if !has_git || !mirrored.any(|folder| folder.join(".git").exists()) {
            return Ok(());
        }

        let git = self.folder.join("git");
        fs::write(&git, include_bytes!("git.sh"))?;
        fs::set_permissions(git, fs::Permissions::from_mode(0o755))?;
        self.git = vec![
            ("PATH", prepended(&self.folder, "PATH")),
            ("REPRODUCE_COPY", copy.into()),
            ("REPRODUCE_ORIGINAL", listing.top().into()),
        ];
        Ok(())
    }

    /// Returns the variables that install the hook.
    pub(super) fn variables(&self) -> impl Iterator<Item = (&'static str, OsString)> {
        let search_path = (VARIABLE, prepended(&self.folder, VARIABLE));
        self.git.iter().cloned().chain([search_path])
    }

    /// Calls `warn` if a Python process cannot load the hook. That process waits until this has happened.
    pub(super) fn announce_failure(&self, warn: impl FnOnce()) {
        let request = self.folder.join("unobserved");
        // A colon splits the hook's entry in the search path.
        if request.exists() || self.folder.as_os_str().as_bytes().contains(&b':') {
            warn();
            // If this fails, the process goes on after a few seconds.
            drop(fs::rename(
                request,
                self.folder.join("unobserved-announced"),
            ));
        }
    }

    /// Keeps the hook in a command that sets [`VARIABLE`] itself.
    pub(super) fn keep_in(&self, command: &mut [String]) {
        for word in command {
            if let Some(folders) = word.strip_prefix("PYTHONPATH=") {
                *word = format!("{VARIABLE}={}:{folders}", self.folder.display());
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

        log(&self.outputs.join(WRITTEN), observed.of("made"));
        log(&self.outputs.join(CHANGED), observed.of("written"));
        observed.made = made(&self.outputs);
        let marks = ["failed", "unobserved", "unobserved-announced"];
        observed.has_gaps = marks.iter().any(|mark| self.folder.join(mark).exists());
        observed
    }
}

impl Drop for Observer {
    fn drop(&mut self) {
        // A leftover only takes space.
        drop(fs::remove_dir_all(&self.folder));
    }
}
