//! The events that the hook has reported.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt as _;
use std::path::{Path, PathBuf};

use crate::ending::Endings;
use crate::fingerprint::stamp;
use crate::names::{expanded_variables, matches_pattern};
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

/// The stamp of a read that came before the file's present version.
const EARLIER: &str = "earlier";

/// What a watch has seen, by real path.
#[derive(Debug, Default)]
pub struct Accesses {
    /// The files that were read and never written.
    pub read: BTreeSet<PathBuf>,
    /// The files that were written.
    pub written: BTreeSet<PathBuf>,
    /// The files that were written once after a read, perhaps by the user.
    pub edited: BTreeSet<PathBuf>,
    /// The other files that were both read and written.
    pub rewritten: BTreeSet<PathBuf>,
    /// Those of them that were written before any read.
    pub produced: BTreeSet<PathBuf>,
    /// The folders that were listed.
    pub listed: BTreeSet<PathBuf>,
    /// The links that lead to what was read or listed.
    pub links: BTreeSet<PathBuf>,
    /// Whether the watch may have missed something.
    pub has_gaps: bool,
}

/// The real paths and the variables that Python has reported, by the kinds of event in `python`.
#[derive(Debug, Default)]
pub struct Observed {
    events: BTreeMap<String, BTreeSet<PathBuf>>,
    reads: BTreeSet<(PathBuf, String)>,
    /// The files that were made before any read of them.
    replaced: BTreeSet<PathBuf>,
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
        let mut mentioned = BTreeMap::new();
        for entry in bytes.split(|byte| *byte == 0) {
            let mut parts = entry.splitn(2, |byte| *byte == b' ');
            match (parts.next(), parts.next()) {
                (Some(b"module" | b"data"), Some(read)) => observed.reads.extend(split_stamp(read)),
                (Some(b"mentioned"), Some(read)) => mentioned.extend(split_stamp(read)),
                (Some(b"made"), Some(name)) => {
                    // Its path was prepared for this write, and not for a read.
                    let file = PathBuf::from(OsStr::from_bytes(name));
                    mentioned.remove(&file);
                    observed.add("made", file);
                }
                (Some(b"expected"), Some(name)) => {
                    let file = PathBuf::from(OsStr::from_bytes(name));
                    observed.add(if file.is_file() { "made" } else { "looked" }, file);
                }
                (Some(b"command"), Some(text)) => {
                    observed.add_command(&String::from_utf8_lossy(text));
                }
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
        observed.reads.extend(mentioned);
        observed
    }

    /// Adds an event.
    pub fn add(&mut self, kind: &str, name: PathBuf) {
        if matches!(kind, "made" | "saved") && !self.has_read(&name) {
            self.replaced.insert(name.clone());
        }
        self.events.entry(kind.to_owned()).or_default().insert(name);
    }

    /// Adds what a watch has seen.
    pub fn add_accesses(&mut self, accesses: Accesses) {
        for file in accesses.read {
            let stamp = stamp(&file);
            self.reads.insert((file, stamp));
        }
        for file in accesses.edited {
            self.reads.insert((file, EARLIER.to_owned()));
        }
        for file in accesses.rewritten {
            self.reads.insert((file.clone(), EARLIER.to_owned()));
            self.add("written", file);
        }
        for (kind, paths) in [("listed", accesses.listed), ("link", accesses.links)] {
            paths.into_iter().for_each(|path| self.add(kind, path));
        }
    }

    /// Adds the variables that a shell's command expands.
    pub fn add_command(&mut self, text: &str) {
        expanded_variables(text).for_each(|name| self.add("variable", name.into()));
    }

    /// Adds that the command's own process has succeeded, however its Python has ended.
    pub fn add_success(&mut self, process: u32) {
        self.endings.add(&format!("exited {process} 0"));
    }

    /// Returns whether an outside file was read.
    pub fn has_read(&self, file: &Path) -> bool {
        let mut later = self.reads.range((file.to_owned(), String::new())..);
        later.next().is_some_and(|(other, _)| other == file)
    }

    /// Returns whether a file was made before any read of it.
    pub(crate) fn has_replaced_unread(&self, file: &Path) -> bool {
        self.replaced.contains(file)
    }

    /// Returns the files and folders whose use the hook has explained, and about which a watch knows less.
    pub(crate) fn explained(&self) -> impl Iterator<Item = &PathBuf> {
        let kinds = ["made", "saved", "package", "searched"].into_iter();
        let reads = self.reads.iter().map(|(file, _)| file);
        reads.chain(kinds.flat_map(|kind| self.of(kind)))
    }

    /// Adds the paths and variables of later events.
    pub fn merge(&mut self, later: Self) {
        let mut replaced = later.replaced;
        replaced.retain(|file| !self.has_read(file));
        self.replaced.extend(replaced);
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
        for kind in ["looked", "absent", "sought", "listed", "link", "built"] {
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

    /// Returns whether there is an event of this kind for a path.
    pub fn contains(&self, kind: &str, path: &Path) -> bool {
        self.events.get(kind).is_some_and(|it| it.contains(path))
    }

    /// Turns the files whose paths were built into inputs, or into outputs if runs have left them.
    pub(crate) fn settle_built(&mut self, is_left: impl Fn(&Path) -> bool) {
        let is_unused = |file: &&PathBuf| !self.has_read(file) && !self.has_made(file);
        let files: Vec<_> = self.of("built").filter(is_unused).cloned().collect();
        for file in files {
            if is_left(&file) {
                self.add("writable", file);
            } else {
                self.reads.insert((file.clone(), stamp(&file)));
            }
        }
    }

    /// Decides about the files that compiled code may have written. Those that have changed since they were read count
    /// as written. Those that `is_new_output` accepts, such as a database that all runs fill, are no inputs.
    pub(crate) fn settle_writable(&mut self, is_new_output: impl Fn(&Path) -> bool) {
        let files: Vec<PathBuf> = self
            .of("writable")
            .chain(self.of("saved"))
            .cloned()
            .collect();
        for file in files {
            let versions = self.reads.range((file.clone(), String::new())..);
            let versions: Vec<_> = versions
                .take_while(|(it, _)| *it == file)
                .cloned()
                .collect();
            if versions.is_empty() || versions.iter().any(|(_, old)| stamp(&file) != *old) {
                self.add("written", file.clone());
            }
            if is_new_output(&file) {
                for version in &versions {
                    self.reads.remove(version);
                }
                self.add("made", file);
            }
        }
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
