//! The events that the hook has reported.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt as _;
use std::path::{Path, PathBuf};

use crate::ending::Endings;
use crate::fingerprint::stamp;
use crate::names::matches_pattern;
use crate::observer::{VARIABLE, split_stamp};

/// The variables that decide which packages Python finds.
const SEARCH_PATHS: [&str; 3] = [VARIABLE, "VIRTUAL_ENV", "CONDA_PREFIX"];
/// The variables that differ between the jobs of one command on a cluster.
const JOB: &str = "SLURM* PBS_* LSB_* HOSTNAME *VISIBLE_DEVICES TMPDIR PWD OLDPWD";
/// The variables that describe a terminal or a login. Many packages read them, and each session has its own.
const SESSION: &str = "*TERM* COLUMNS LINES *DISPLAY TMUX* SSH_* XDG_* PATH *PWD JPY_* VSCODE_*";

fn matches_any(name: &str, patterns: &str) -> bool {
    let mut patterns = patterns.split(' ');
    patterns.any(|pattern| matches_pattern(name, pattern))
}

/// The real paths and the variables that Python has reported, by the kinds of event in `_reproduce_observer.py`.
#[derive(Debug, Default)]
pub struct Observed {
    events: BTreeMap<String, BTreeSet<PathBuf>>,
    reads: BTreeSet<(PathBuf, String)>,
    endings: Endings,
    /// The outside paths that runs have made.
    pub made: BTreeSet<PathBuf>,
    /// Whether the hook has failed in a process, or could not start.
    pub has_gaps: bool,
}

impl Observed {
    /// Parses NUL-terminated entries, each of which is a kind, a space and the details.
    pub(crate) fn parse(bytes: &[u8]) -> Self {
        let mut observed = Self::default();
        for entry in bytes.split(|byte| *byte == 0) {
            let mut parts = entry.splitn(2, |byte| *byte == b' ');
            match (parts.next(), parts.next()) {
                (Some(b"module" | b"data"), Some(read)) => observed.reads.extend(split_stamp(read)),
                (Some(b"process"), Some(words)) => {
                    observed.endings.add(&String::from_utf8_lossy(words));
                }
                (Some(kind), Some(name)) => {
                    observed.add(
                        &String::from_utf8_lossy(kind),
                        OsStr::from_bytes(name).into(),
                    );
                }
                _ => {}
            }
        }
        observed
    }

    fn add(&mut self, kind: &str, name: PathBuf) {
        self.events.entry(kind.to_owned()).or_default().insert(name);
    }

    /// Adds a file whose read was noticed in another way.
    pub fn add_read(&mut self, file: PathBuf) {
        let stamp = stamp(&file);
        self.reads.insert((file, stamp));
    }

    /// Adds the paths and variables of later events.
    pub fn merge(&mut self, later: Self) {
        self.reads.extend(later.reads);
        for (kind, names) in later.events {
            self.events.entry(kind).or_default().extend(names);
        }
    }

    /// Forgets the events that `other` has too. A file must have been read in the same version.
    pub fn subtract(&mut self, other: &Self) {
        self.reads.retain(|read| !other.reads.contains(read));
        for (kind, names) in &mut self.events {
            if let Some(known) = other.events.get(kind) {
                names.retain(|name| !known.contains(name));
            }
        }
    }

    /// Forgets that the covered paths were read or looked for.
    pub fn forget(&mut self, is_covered: impl Fn(&Path) -> bool) {
        self.reads.retain(|(file, _)| !is_covered(file));
        for kind in ["looked", "absent", "sought", "listed", "link"] {
            if let Some(paths) = self.events.get_mut(kind) {
                paths.retain(|path| !is_covered(path));
            }
        }
    }

    /// Returns whether no path and no variable was reported.
    pub fn is_empty(&self) -> bool {
        self.reads.is_empty() && self.events.values().all(BTreeSet::is_empty)
    }

    /// Returns the paths or variables of one kind of event.
    pub fn of(&self, kind: &str) -> impl Iterator<Item = &PathBuf> + use<'_> {
        self.events.get(kind).into_iter().flatten()
    }

    /// Returns whether there is an event of this kind.
    pub fn has(&self, kind: &str) -> bool {
        self.of(kind).next().is_some()
    }

    /// Returns the outside files that were opened for reading, each with its stamp at that time.
    pub fn reads(&self) -> impl Iterator<Item = (PathBuf, String)> {
        self.reads.iter().cloned()
    }

    /// Returns whether an outside file has been opened for writing.
    pub fn has_written(&self, file: &Path) -> bool {
        self.has_made(file) || self.contains("written", file)
    }

    /// Returns whether an outside file has been created, replaced or removed.
    pub fn has_made(&self, file: &Path) -> bool {
        self.contains("made", file)
    }

    fn contains(&self, kind: &str, path: &Path) -> bool {
        self.events.get(kind).is_some_and(|it| it.contains(path))
    }

    /// Counts the files that compiled code has opened for reading and writing as written, if they have changed since.
    pub(crate) fn settle_writable(&mut self) {
        let writable = self.events.remove("writable").unwrap_or_default();
        let changed: Vec<PathBuf> = self
            .reads()
            .filter(|(file, old)| writable.contains(file) && stamp(file) != *old)
            .map(|(file, _)| file)
            .collect();
        for file in changed {
            self.add("written", file);
        }
    }

    /// Returns whether Python has started, and the files that its compiled libraries open are among the events.
    pub fn sees_compiled_code(&self) -> bool {
        self.has("started") && !self.has("blind")
    }

    /// Says how a Python process has failed, if one has that the run depends on.
    pub fn failure(&self) -> Option<String> {
        self.endings.failure()
    }

    /// Returns the variables that the user's own code asked for by name, apart from those of a cluster job.
    pub fn own_variables(&self) -> impl Iterator<Item = &str> {
        let names = self.of("variable").filter_map(|name| name.to_str());
        names.filter(|name| !matches_any(name, JOB))
    }

    /// Returns the variables that have chosen the packages, or that these asked for by name.
    pub fn package_variables(&self) -> Vec<String> {
        let asked = self.of("package-variable").filter_map(|name| name.to_str());
        let search_paths = SEARCH_PATHS.into_iter().filter(|_| self.has("package"));
        asked
            .filter(|name| !matches_any(name, JOB) && !matches_any(name, SESSION))
            .chain(search_paths)
            .map(str::to_owned)
            .collect()
    }
}
