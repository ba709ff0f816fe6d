//! Installs the hook in `python`, and reads what it has appended.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::fs::{self, File};
use std::io::{Read as _, Seek as _, SeekFrom, Write as _};
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, Weak};
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use std::{env, io, thread};

use kit_process::TemporaryFolder;

use crate::fingerprint::stamp;
use crate::mentions::CONFIGURATIONS;
use crate::names::{SYSTEM, wide_folders};
use crate::observed::{Accesses, Observed};
use crate::scope::{Scope, lock};
use crate::watch::Watch;

/// The variable through which Python finds the hook.
pub const VARIABLE: &str = "PYTHONPATH";
/// The file, beside the folders of runs, that lists the outside paths that runs have made. Once a run has ended, its
/// files are listed again, each after its stamp.
const WRITTEN: &str = ".written";
/// The same for the other paths that runs have written. Unlike those, they remain protected.
const CHANGED: &str = ".changed";
/// The number of entries of a folder that are searched for a child's output.
const MAX_SEARCHED: usize = 10_000;

/// The longest wait between two looks for the hook's requests, which often come in bursts.
const MAX_PAUSE: Duration = Duration::from_millis(16);

/// The hook's package, and the files of the hook.
const PACKAGE: &str = "_reproduce_observer";
const MODULES: [(&str, &str); 10] = [
    (
        "__init__.py",
        include_str!("../python/_reproduce_observer/__init__.py"),
    ),
    (
        "callers.py",
        include_str!("../python/_reproduce_observer/callers.py"),
    ),
    (
        "events.py",
        include_str!("../python/_reproduce_observer/events.py"),
    ),
    (
        "exits.py",
        include_str!("../python/_reproduce_observer/exits.py"),
    ),
    (
        "handover.py",
        include_str!("../python/_reproduce_observer/handover.py"),
    ),
    (
        "imports.py",
        include_str!("../python/_reproduce_observer/imports.py"),
    ),
    (
        "paths.py",
        include_str!("../python/_reproduce_observer/paths.py"),
    ),
    (
        "reads.py",
        include_str!("../python/_reproduce_observer/reads.py"),
    ),
    (
        "wrappers.py",
        include_str!("../python/_reproduce_observer/wrappers.py"),
    ),
    (
        "writes.py",
        include_str!("../python/_reproduce_observer/writes.py"),
    ),
];

/// The places of a run that works in a copy of the user's folder. All paths are real.
#[derive(Debug)]
pub struct Isolation<'a> {
    /// The folder that holds all runs.
    pub outputs: &'a Path,
    /// The folder whose modules are imported from the copy.
    pub project: &'a Path,
    /// The top of the copy.
    pub copy: &'a Path,
    /// The working directory in the copy.
    pub directory: &'a Path,
    /// The folder that keeps the contents of the user's files that compiled code may overwrite.
    pub originals: &'a Path,
    /// The paths that the run may overwrite.
    pub shared: &'a [PathBuf],
    /// The other paths that are not copied.
    pub in_place: &'a [PathBuf],
    /// When the command began. The run may also overwrite the files that were modified since, unless they have a copy.
    pub began: SystemTime,
}

/// The hook of some processes. On drop, its files are removed.
#[derive(Debug)]
pub struct Observer {
    folder: PathBuf,
    outputs: PathBuf,
    /// The number of bytes of events that have been read.
    offset: u64,
    began: SystemTime,
    watch: Arc<Mutex<Watch>>,
    /// The paths that were as runs had left them when it was installed.
    left: BTreeSet<PathBuf>,
    scope: Arc<Scope>,
    has_missed_accesses: bool,
    /// The paths about which the hook's events say more than a watch can.
    explained: BTreeSet<OsString>,
    /// The guard of `folder`, if that is a temporary one.
    temporary: Option<TemporaryFolder>,
}

/// Encodes entries as a NUL-terminated list.
fn list(entries: impl IntoIterator<Item = impl AsRef<OsStr>>) -> Vec<u8> {
    entries
        .into_iter()
        .flat_map(|entry| [entry.as_ref().as_bytes(), b"\0"].concat())
        .collect()
}

/// Returns the paths in a list, each with its latest stamp.
pub fn logged(log: &Path) -> BTreeMap<PathBuf, String> {
    let bytes = fs::read(log).unwrap_or_default();
    let entries = bytes.split(|byte| *byte == 0);
    entries.filter_map(split_stamp).collect()
}

/// Returns the paths in a list that no other program has written since runs did.
fn untouched(log: &Path) -> BTreeSet<PathBuf> {
    let mut last = logged(log);
    last.retain(|path, old| old.is_empty() || stamp(path) == *old);
    last.into_keys().collect()
}

/// Splits an entry into an absolute path, and the stamp that precedes it.
pub(crate) fn split_stamp(entry: &[u8]) -> Option<(PathBuf, String)> {
    let (stamp, path) = entry.split_at(entry.iter().position(|byte| *byte == b'/')?);
    let stamp = String::from_utf8_lossy(stamp).into_owned();
    Some((OsStr::from_bytes(path).into(), stamp))
}

/// Appends bytes to a list. If this fails, the run's record cannot be written either.
fn append(list: &Path, bytes: &[u8]) {
    if !bytes.is_empty() {
        let file = File::options().append(true).create(true).open(list);
        drop(file.and_then(|mut file| file.write_all(bytes)));
    }
}

/// Appends files to a list, with their present stamps.
fn log<'a>(log: &Path, files: impl Iterator<Item = &'a PathBuf>) {
    let stamped = |file: &PathBuf| OsString::from_iter([stamp(file).as_ref(), file.as_os_str()]);
    append(log, &list(files.map(stamped)));
}

/// Answers the requests of the hook in `folder` while its watch exists. Each is a link to a path, which is removed as
/// the answer. If a file cannot be kept, the program goes on waiting until the study stops it.
fn serve(folder: &Path, scope: &Weak<Scope>, watch: &Weak<Mutex<Watch>>) {
    let mut pause = MAX_PAUSE / 16;
    while watch.strong_count() > 0 {
        for request in fs::read_dir(folder.join("requests"))
            .into_iter()
            .flatten()
            .flatten()
        {
            let name = request.file_name().to_string_lossy().into_owned();
            if let (Some(scope), Some(watch)) = (scope.upgrade(), watch.upgrade())
                && let (Some((kind, _)), Ok(path)) =
                    (name.split_once(' '), request.path().read_link())
                && scope.answer(kind, &path).is_ok()
            {
                lock(&watch).cover(&lock(&scope.region));
                let answer = OsString::from_iter([kind.as_ref(), " ".as_ref(), path.as_os_str()]);
                append(&folder.join("answered"), &list([&answer]));
                lock(&scope.answered).insert(answer);
                drop(fs::remove_file(request.path()));
                pause = MAX_PAUSE / 32;
            }
        }
        thread::sleep(pause);
        pause = MAX_PAUSE.min(2 * pause);
    }
}

/// Returns the files below a folder that have been made or changed since some time, as far as a quick search finds them.
fn changed_files(folder: &Path, since: SystemTime) -> Vec<PathBuf> {
    let since = since.duration_since(UNIX_EPOCH).unwrap_or_default();
    let since = (since.as_secs() as i64, i64::from(since.subsec_nanos()));
    let mut changed = Vec::new();
    let mut pending = vec![folder.to_owned()];
    for _ in 0..MAX_SEARCHED {
        let Some(path) = pending.pop() else { break };
        match path.symlink_metadata() {
            Ok(status) if status.is_dir() => {
                let entries = fs::read_dir(&path).into_iter().flatten().flatten();
                pending.extend(entries.take(MAX_SEARCHED).map(|entry| entry.path()));
            }
            Ok(status) if (status.ctime(), status.ctime_nsec()) > since => changed.push(path),
            _ => {}
        }
    }
    changed
}

/// Returns whether a file has come into being after some time. Not every file system records more than its last change.
pub fn is_newer(file: &Path, time: SystemTime) -> bool {
    let birth = file
        .metadata()
        .and_then(|it| it.created().or(it.modified()));
    birth.is_ok_and(|birth| birth > time)
}

/// Returns the outside paths that runs have made, and that no other program has written since.
pub fn made(outputs: &Path) -> BTreeSet<PathBuf> {
    untouched(&outputs.join(WRITTEN))
}

/// Returns all outside paths that are as runs have left them.
pub fn left_by_runs(outputs: &Path) -> BTreeSet<PathBuf> {
    &made(outputs) | &untouched(&outputs.join(CHANGED))
}

/// Notes that runs have left these files in their present state.
pub fn note_left(outputs: &Path, files: &BTreeSet<PathBuf>) {
    log(&outputs.join(CHANGED), files.iter());
}

/// Returns a list of folders that starts with `first`, and goes on with the user's value of a variable.
pub fn prepended(first: &Path, variable: &str) -> OsString {
    let mut path = first.as_os_str().to_owned();
    if let Some(inherited) = env::var_os(variable)
        && !inherited.is_empty()
    {
        path.extend([OsStr::new(":"), &inherited]);
    }
    path
}

impl Observer {
    /// Installs the hook in a new `folder`, for one run that works in a copy.
    pub fn isolated(
        folder: PathBuf,
        isolation: &Isolation<'_>,
        scope: Arc<Scope>,
    ) -> io::Result<Self> {
        Self::install(folder, "isolated", isolation, scope)
    }

    /// Installs the hook in a temporary folder, for processes that work in the program's own folder and may write anywhere.
    pub fn in_place(scope: Arc<Scope>) -> io::Result<Self> {
        let root = &scope.root.clone();
        let temporary = TemporaryFolder::new()?;
        let folder = temporary.path().to_owned();
        let isolation = Isolation {
            outputs: &folder,
            project: root,
            copy: root,
            directory: root,
            originals: &folder,
            shared: &["/".into()],
            in_place: &[],
            began: folder.metadata()?.modified()?,
        };
        let mut observer = Self::install(folder.clone(), "in-place", &isolation, scope)?;
        observer.temporary = Some(temporary);
        Ok(observer)
    }

    fn install(
        folder: PathBuf,
        mode: &str,
        isolation: &Isolation<'_>,
        scope: Arc<Scope>,
    ) -> io::Result<Self> {
        let outputs = isolation.outputs;
        let observer = Self {
            folder,
            outputs: outputs.to_owned(),
            offset: 0,
            began: isolation.began,
            watch: Arc::default(),
            left: left_by_runs(outputs),
            scope,
            has_missed_accesses: false,
            explained: BTreeSet::new(),
            temporary: None,
        };

        let Self { folder, scope, .. } = &observer;
        let began = isolation.began.duration_since(UNIX_EPOCH);
        let began = began.unwrap_or_default().as_nanos().to_string();
        // The hook unpacks these in the same order.
        let settings: [&Path; 10] = [
            mode.as_ref(),
            began.as_ref(),
            &outputs.join(WRITTEN),
            &outputs.join(CHANGED),
            isolation.originals,
            outputs,
            &scope.root,
            isolation.project,
            isolation.copy,
            isolation.directory,
        ];
        let in_place = isolation.in_place.iter().chain(isolation.shared);

        let mut unfinished = logged(&outputs.join(WRITTEN));
        unfinished.retain(|_, stamp| stamp.is_empty());

        fs::create_dir_all(folder.join(PACKAGE))?;
        fs::create_dir_all(folder.join("requests"))?;
        for (name, bytes) in [
            ("settings", list(settings)),
            ("shared", list(isolation.shared)),
            ("in-place", list(in_place.map(|path| path.join("")))),
            ("made", list(made(outputs))),
            ("unfinished", list(unfinished.keys())),
            ("system", list(SYSTEM.split(' '))),
            ("wide", list(wide_folders(&scope.root))),
            ("configurations", list(CONFIGURATIONS)),
            ("answered", list(&*lock(&scope.answered))),
            (
                "sitecustomize.py",
                include_bytes!("../python/sitecustomize.py").into(),
            ),
        ] {
            fs::write(folder.join(name), bytes)?;
        }
        for (name, source) in MODULES {
            fs::write(folder.join(PACKAGE).join(name), source)?;
        }

        lock(&observer.watch).cover(&lock(&scope.region));
        let (folder, scope) = (folder.clone(), Arc::downgrade(scope));
        let watch = Arc::downgrade(&observer.watch);
        thread::Builder::new().spawn(move || serve(&folder, &scope, &watch))?;
        Ok(observer)
    }

    /// Returns the folder of the hook.
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Returns the variable that installs the hook.
    pub fn variable(&self) -> (&'static str, OsString) {
        (VARIABLE, prepended(&self.folder, VARIABLE))
    }

    /// Calls `warn` if a Python process cannot load the hook. That process waits until this has happened.
    pub fn announce_failure(&self, warn: impl FnOnce()) {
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
    pub fn keep_in(&self, command: &mut [String]) {
        for word in command {
            if let Some(folders) = word.strip_prefix("PYTHONPATH=") {
                *word = format!("{VARIABLE}={}:{folders}", self.folder.display());
            }
        }
    }

    /// Returns what is new in the watched paths, apart from what the events of [`Self::read_new`] have explained.
    pub fn read_watched(&mut self) -> Accesses {
        let accesses = lock(&self.watch).take();
        self.unexplained(accesses)
    }

    /// Removes what the hook has explained from the accesses of any watch.
    pub fn unexplained(&mut self, mut accesses: Accesses) -> Accesses {
        self.has_missed_accesses |= accesses.has_gaps;
        let is_new = |path: &PathBuf| !self.explained.contains(path.as_os_str());
        for paths in [
            &mut accesses.read,
            &mut accesses.edited,
            &mut accesses.listed,
        ] {
            paths.retain(is_new);
        }
        // Python's read of a file does not explain that a child has written it first. A study finds that out itself.
        let is_produced =
            |file: &PathBuf| self.temporary.is_some() && accesses.produced.contains(file);
        accesses
            .rewritten
            .retain(|file| is_new(file) || is_produced(file));
        accesses
            .listed
            .retain(|folder| !folder.ends_with(crate::region::BYTECODE));
        accesses
    }

    /// Returns the hook's events since the last call.
    pub fn read_new(&mut self) -> Observed {
        let mut bytes = Vec::new();
        // The file is missing until a Python process starts.
        if let Ok(mut file) = File::open(self.folder.join("events"))
            && file.seek(SeekFrom::Start(self.offset)).is_ok()
        {
            drop(file.read_to_end(&mut bytes));
        }
        // A process may be in the middle of an entry.
        let end = bytes.iter().rposition(|byte| *byte == 0);
        bytes.truncate(end.map_or(0, |end| end + 1));
        self.offset += bytes.len() as u64;
        let observed = Observed::parse(&bytes);
        self.explained.extend(observed.explained().map(Into::into));
        observed
    }

    /// Returns whether the hook has failed in a process or could not start, or the watch has missed something.
    pub fn has_gaps(&self) -> bool {
        let marks = ["failed", "unobserved", "unobserved-announced"];
        self.has_missed_accesses || marks.iter().any(|mark| self.folder.join(mark).exists())
    }

    /// Reads the events of a run that has ended, and notes the state in which it has left its outside files.
    pub fn finish(mut self) -> Observed {
        let mut observed = self.read_new();
        let mut accesses = self.read_watched();
        // After a run, the study itself lists the folders of its output, which the watches of other runs see.
        for output in observed.of("folder").chain(observed.of("filled")) {
            if accesses.written.iter().any(|it| it.starts_with(output)) {
                accesses.listed.retain(|it| !it.starts_with(output));
            }
        }
        // Runs may go on writing these. A watch that starts while one is open takes its closing for a read.
        let is_left = |file: &Path| self.left.contains(file) || is_newer(file, self.began);
        let is_fresh = |file: &Path| {
            let modified = file.metadata().and_then(|it| it.modified());
            modified.is_ok_and(|time| time > self.began)
        };
        let read = std::mem::take(&mut accesses.read).into_iter();
        let (outputs, inputs) = read.partition(|it| is_left(it) && is_fresh(it));
        accesses.read = inputs;
        accesses.rewritten.extend::<BTreeSet<_>>(outputs);
        observed.add_accesses(accesses);
        observed.settle_built(is_left);
        if observed.has("writable") || observed.has("saved") {
            let made = logged(&self.outputs.join(WRITTEN));
            observed.settle_writable(|file| {
                let modified = file.metadata().and_then(|it| it.modified());
                made.contains_key(file) && !modified.is_ok_and(|time| time <= self.began)
            });
        }

        log(&self.outputs.join(WRITTEN), observed.of("made"));
        log(&self.outputs.join(CHANGED), observed.of("written"));
        let filled = observed
            .of("filled")
            .flat_map(|it| changed_files(it, self.began));
        log(
            &self.outputs.join(CHANGED),
            filled.collect::<Vec<_>>().iter(),
        );
        observed.made = made(&self.outputs);
        observed.has_gaps = self.has_gaps();
        observed
    }
}

impl Drop for Observer {
    fn drop(&mut self) {
        if self.temporary.is_none() {
            // A leftover only takes space.
            drop(fs::remove_dir_all(&self.folder));
        }
    }
}
