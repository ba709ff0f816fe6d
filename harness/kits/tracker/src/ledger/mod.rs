//! The inputs of a program whose processes serve many cells.
//!
//! The file is a list of NUL-terminated entries, `KIND\tFINGERPRINT\tNAME`. Entries are only appended, so several
//! commands can share it, and a killed one loses nothing. An empty fingerprint withdraws the name's earlier entries.

mod listing;
mod recording;

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use self::listing::Listing;
use self::recording::Session;
use crate::fingerprint::{content, installed, link, stamp_of, variable};
use crate::names::names;

/// The size above which a file is compared by its stamp.
const MAX_HASHED_BYTES: u64 = 256 << 20;
/// The fingerprint of a file that a running or killed program has written. It matches any state.
const BEING_WRITTEN: &str = "being written";

/// The result of looking up a name. The values are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
enum Kind {
    File = b'f',
    Presence = b'p',
    Listing = b'l',
    Link = b's',
    Variable = b'v',
    Package = b'i',
    PackageVariable = b'e',
    /// Not an input, but the mark that some were not observed.
    Gap = b'g',
    /// Not an input, but the mark that the program was observed, even if it had no inputs.
    Tracked = b't',
    /// A path that the program has made or changed.
    Output = b'o',
}

impl Kind {
    const ALL: [Self; 10] = [
        Self::File,
        Self::Presence,
        Self::Listing,
        Self::Link,
        Self::Variable,
        Self::Package,
        Self::PackageVariable,
        Self::Gap,
        Self::Tracked,
        Self::Output,
    ];
}

/// A test for the entries of a listed folder that the harness itself writes.
type IsOutput<'a> = &'a dyn Fn(&Path) -> bool;

/// Everything that the cells behind some cached results have read.
#[derive(Debug)]
pub struct Ledger {
    file: PathBuf,
    root: PathBuf,
    /// The fingerprints of each input. It has several if cells have seen several versions.
    inputs: BTreeMap<(Kind, OsString), BTreeSet<String>>,
    /// The entries that the file lacks.
    unsaved: Vec<u8>,
    session: Session,
}

impl Ledger {
    /// Reads a ledger; empty if there is none. Paths near the real path `root` are stored relative to it.
    pub fn open(file: PathBuf, root: &Path) -> Self {
        let bytes = fs::read(&file).unwrap_or_default();
        let mut ledger = Self {
            file,
            root: root.to_owned(),
            inputs: BTreeMap::new(),
            unsaved: Vec::new(),
            session: Session::default(),
        };
        for entry in bytes.split(|byte| *byte == 0) {
            let fields: Vec<&[u8]> = entry.splitn(3, |byte| *byte == b'\t').collect();
            if let [&[code], fingerprint, name] = fields[..]
                && let Some(kind) = Kind::ALL.into_iter().find(|kind| *kind as u8 == code)
            {
                let fingerprint = String::from_utf8_lossy(fingerprint);
                ledger.apply(kind, OsStr::from_bytes(name), &fingerprint);
            }
        }
        ledger
    }

    /// Applies an entry, and returns whether that has changed anything.
    fn apply(&mut self, kind: Kind, name: &OsStr, fingerprint: &str) -> bool {
        let key = (kind, name.to_owned());
        if fingerprint.is_empty() {
            return self.inputs.remove(&key).is_some();
        }
        let fingerprints = self.inputs.entry(key).or_default();
        fingerprints.insert(fingerprint.to_owned())
    }

    fn record(&mut self, kind: Kind, name: &Path, fingerprint: &str) {
        let name = name.as_os_str();
        if self.apply(kind, name, fingerprint) {
            // The first NUL ends an entry that a full disk has cut short.
            self.unsaved.extend([0, kind as u8, b'\t']);
            let rest = [fingerprint.as_bytes(), b"\t", name.as_bytes(), b"\0"];
            self.unsaved.extend(rest.concat());
        }
    }

    /// Appends the new entries to the file.
    pub fn save(&mut self) -> io::Result<()> {
        if !self.unsaved.is_empty() {
            fs::create_dir_all(self.file.parent().unwrap_or(&self.file))?;
            let mut file = File::options().append(true).create(true).open(&self.file)?;
            file.write_all(&self.unsaved)?;
            self.unsaved.clear();
        }
        Ok(())
    }

    /// Adds the entries of the ledger in the file `other` to that in `file`, whose store has taken the other's results.
    pub fn merge(file: PathBuf, other: PathBuf) -> io::Result<()> {
        let mut ledger = Self::open(file, Path::new("/"));
        for ((kind, name), fingerprints) in Self::open(other, Path::new("/")).inputs {
            for fingerprint in fingerprints {
                ledger.record(kind, name.as_ref(), &fingerprint);
            }
        }
        ledger.save()
    }

    fn fingerprints(&self, kind: Kind, name: &Path) -> impl Iterator<Item = &String> + use<'_> {
        self.inputs.get(&(kind, name.into())).into_iter().flatten()
    }

    fn has(&self, kind: Kind, name: &Path) -> bool {
        self.inputs.contains_key(&(kind, name.into()))
    }

    /// Returns the names of one kind that start with these bytes.
    fn names_from(&self, kind: Kind, start: OsString) -> impl Iterator<Item = &Path> {
        let later = self
            .inputs
            .range((kind, start.clone())..)
            .map(|(key, _)| key);
        later
            .take_while(move |(other, name)| {
                *other == kind && name.as_bytes().starts_with(start.as_bytes())
            })
            .map(|(_, name)| Path::new(name))
    }

    fn names(&self, kind: Kind) -> impl Iterator<Item = &Path> {
        self.names_from(kind, OsString::new())
    }

    /// Returns the program's outputs at or below a name.
    fn outputs_below<'a>(&'a self, name: &'a Path) -> impl Iterator<Item = &'a Path> {
        let own = self.has(Kind::Output, name).then_some(name);
        own.into_iter()
            .chain(self.names_from(Kind::Output, name.join("").into()))
    }

    fn listing(&self, name: &Path, is_output: IsOutput<'_>) -> Listing {
        let folder = self.root.join(name);
        let mut names = names(&folder);
        names.retain(|name| !is_output(&folder.join(name)));
        let outputs = self
            .outputs_below(name)
            .filter(|it| it.parent() == Some(name));
        let outputs = outputs.filter_map(|it| Some(it.file_name()?.to_str()?.to_owned()));
        Listing {
            names,
            outputs: outputs.collect(),
        }
    }

    /// Returns the fingerprint that an input has now.
    fn current(&self, kind: Kind, name: &Path, is_output: IsOutput<'_>) -> String {
        let path = self.root.join(name);
        match kind {
            Kind::File => version(&path),
            Kind::Presence => path.exists().to_string(),
            Kind::Listing => self.listing(name, is_output).fingerprint(),
            Kind::Variable | Kind::PackageVariable => variable(&name.to_string_lossy()).1,
            Kind::Link => link(&path),
            Kind::Package => installed(
                &path,
                self.fingerprints(kind, name).last().map_or("", |it| it),
            ),
            Kind::Gap | Kind::Tracked | Kind::Output => String::new(),
        }
    }

    /// Returns whether some cell has seen an input in another state than its present one.
    fn has_changed(&self, kind: Kind, name: &Path, is_output: IsOutput<'_>) -> bool {
        let mut fingerprints = self.fingerprints(kind, name);
        if kind == Kind::Listing {
            let listing = self.listing(name, is_output);
            return fingerprints.any(|old| !listing.matches(old));
        }

        // An unmodified file need not be read.
        let identity = (kind == Kind::File).then(|| identity(&self.root.join(name)));
        let touched = fingerprints.filter(|old| {
            *old != BEING_WRITTEN && identity.as_ref().is_none_or(|now| !old.ends_with(now))
        });
        let old: BTreeSet<_> = touched.filter_map(|old| old.split('@').next()).collect();
        !old.is_empty()
            && old
                != self
                    .current(kind, name, is_output)
                    .split('@')
                    .take(1)
                    .collect()
    }

    fn changed(&self, kinds: &[Kind], is_output: IsOutput<'_>) -> Vec<(Kind, PathBuf)> {
        let inputs = kinds
            .iter()
            .flat_map(|kind| self.names(*kind).map(|name| (*kind, name)));
        let changed = inputs.filter(|(kind, name)| self.has_changed(*kind, name, is_output));
        changed
            .map(|(kind, name)| (kind, name.to_owned()))
            .collect()
    }

    fn describe(&self, kinds: &[Kind], is_output: IsOutput<'_>) -> BTreeSet<String> {
        let describe = |(kind, name): (Kind, PathBuf)| match kind {
            Kind::Variable | Kind::PackageVariable => format!("`${}`", name.display()),
            Kind::Listing if name == Path::new("") => "`./`".to_owned(),
            Kind::Listing => format!("`{}`", name.join("").display()),
            _ => format!("`{}`", name.display()),
        };
        let changed = self.changed(kinds, is_output).into_iter();
        changed.map(describe).collect()
    }

    /// Names the files and folders that have changed, appeared or gone, for a message.
    pub fn changed_files(&self, is_output: IsOutput<'_>) -> BTreeSet<String> {
        let kinds = [Kind::File, Kind::Presence, Kind::Listing, Kind::Link];
        self.describe(&kinds, is_output)
    }

    /// Names the changed variables that the user's own code reads.
    pub fn changed_variables(&self) -> BTreeSet<String> {
        self.describe(&[Kind::Variable], &|_| false)
    }

    /// Names the changed variables that packages read.
    pub fn changed_package_variables(&self) -> BTreeSet<String> {
        self.describe(&[Kind::PackageVariable], &|_| false)
    }

    /// Names the changed files of installed packages.
    pub fn changed_packages(&self) -> BTreeSet<String> {
        self.describe(&[Kind::Package], &|_| false)
    }

    const ENVIRONMENT: [Kind; 3] = [Kind::Variable, Kind::Package, Kind::PackageVariable];

    /// Names all changed packages and variables, including the variables that packages read.
    pub fn changed_environment(&self) -> BTreeSet<String> {
        self.describe(&Self::ENVIRONMENT, &|_| false)
    }

    /// Declares the results valid under the present packages and variables.
    pub fn accept_environment(&mut self) {
        for (kind, name) in self.changed(&Self::ENVIRONMENT, &|_| false) {
            let current = self.current(kind, &name, &|_| false);
            self.record(kind, &name, "");
            self.record(kind, &name, &current);
        }
    }

    /// Notes that some results were computed without a complete trace.
    pub fn add_gap(&mut self) {
        self.record(Kind::Gap, Path::new(""), "gap");
    }

    /// Returns whether [`Self::add_gap`] was ever called.
    pub fn has_gap(&self) -> bool {
        self.has(Kind::Gap, Path::new(""))
    }

    /// Returns whether it has no entry.
    pub fn is_empty(&self) -> bool {
        self.inputs.is_empty()
    }

    /// Returns the names of all files that were read, apart from the program's own output.
    pub fn files(&self) -> impl Iterator<Item = String> {
        let files = self
            .names(Kind::File)
            .filter(|it| !self.has(Kind::Output, it));
        files.map(|name| name.to_string_lossy().into_owned())
    }
}

/// Fingerprints a file by its bytes, or by its stamp if it is large or missing.
fn version(file: &Path) -> String {
    match file.metadata() {
        Ok(status) if status.len() <= MAX_HASHED_BYTES => content(file),
        status => stamp_of(status.ok().as_ref()),
    }
}

/// Returns a text, starting with `@`, that any write or replacement of a file changes.
fn identity(file: &Path) -> String {
    let describe = |it: fs::Metadata| (it.ino(), it.len(), it.ctime(), it.ctime_nsec());
    format!("@{:?}", file.metadata().map(describe).ok())
}

#[cfg(test)]
mod tests;
