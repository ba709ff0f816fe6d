//! The inputs of a program whose processes serve many cells.
//!
//! The file is a list of NUL-terminated entries, `KIND\tFINGERPRINT\tNAME`. Entries are only appended, so several
//! commands can share it, and a killed one loses nothing. An empty fingerprint withdraws the name's earlier entries.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use crate::fingerprint::{content, link, of_names, stamp, stamp_of, variable};
use crate::names::{name_from, names};
use crate::observed::Observed;

/// The size above which a file is compared by its stamp.
const MAX_HASHED_BYTES: u64 = 256 << 20;

/// What a program has found out about a name. The values are stored.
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
}

impl Kind {
    const ALL: [Self; 8] = [
        Self::File,
        Self::Presence,
        Self::Listing,
        Self::Link,
        Self::Variable,
        Self::Package,
        Self::PackageVariable,
        Self::Gap,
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
    /// The files that were read since the ledger was opened, with their stamps at that time.
    recent: BTreeMap<PathBuf, String>,
    /// The files that were opened for writing since then, which may leave them unchanged.
    writable: BTreeSet<PathBuf>,
    /// The files and folders that the program has made or changed since then.
    outputs: BTreeSet<PathBuf>,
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
            recent: BTreeMap::new(),
            writable: BTreeSet::new(),
            outputs: BTreeSet::new(),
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

    /// Adds what a program has observed. What it writes itself is no input, and neither is the folder that holds it.
    pub fn add(&mut self, observed: &Observed, is_output: IsOutput<'_>) {
        let mut reads: Vec<_> = observed.reads().collect();
        reads.retain(|(file, old)| self.recent.get(file) != Some(old));
        for (file, old) in &reads {
            let first = self.recent.entry(file.clone());
            first.or_insert_with(|| old.clone());
        }
        self.add_outputs(observed);

        for (file, old) in reads {
            if !self.outputs.contains(&file) {
                self.add_file(&file, &old);
            }
        }
        for (event, kind) in [
            ("absent", Kind::Presence),
            ("looked", Kind::Presence),
            ("sought", Kind::Presence),
            ("listed", Kind::Listing),
            ("link", Kind::Link),
            ("package", Kind::Package),
        ] {
            for path in observed.of(event) {
                if !self.is_affected(kind, path) {
                    let name = name_from(&self.root, path);
                    self.record(kind, &name, &self.current(kind, &name, is_output));
                }
            }
        }

        for name in observed.own_variables() {
            self.record(Kind::Variable, name.as_ref(), &variable(name).1);
        }
        for name in observed.package_variables() {
            self.record(Kind::PackageVariable, name.as_ref(), &variable(&name).1);
        }
    }

    /// Withdraws the inputs that prove to be the program's own output.
    fn add_outputs(&mut self, observed: &Observed) {
        let opened = observed.of("written").chain(observed.of("writable"));
        self.writable.extend(opened.cloned());
        let changed = self.writable.iter().filter(|file| {
            let read = self.recent.get(*file);
            read.is_some_and(|old| *old != stamp(file))
        });

        let new = observed.of("made").chain(observed.of("ensured"));
        let written: Vec<_> = new.chain(changed).cloned().collect();
        for path in written {
            if self.outputs.insert(path.clone()) {
                self.record(Kind::File, &name_from(&self.root, &path), "");
                for folder in path.ancestors() {
                    self.record(Kind::Presence, &name_from(&self.root, folder), "");
                }
                let folder = name_from(&self.root, path.parent().unwrap_or(&path));
                self.record(Kind::Listing, &folder, "");
            }
        }
    }

    /// Returns whether the program's own output decides that a path exists, or which names it holds.
    fn is_affected(&self, kind: Kind, path: &Path) -> bool {
        let later = self.outputs.range(path.to_owned()..);
        let mut below = later.take_while(|output| output.starts_with(path));
        below.any(|output| kind != Kind::Listing || output.parent() == Some(path))
    }

    /// Adds a file that had the stamp `old` when it was read.
    fn add_file(&mut self, file: &Path, old: &str) {
        let name = name_from(&self.root, file);
        let identity = identity(file);
        let mut known = self.fingerprints(Kind::File, &name);
        if stamp(file) == old && known.any(|it| it.ends_with(&identity)) {
            return;
        }
        drop(known);

        let version = version(file);
        if stamp(file) == old {
            self.record(Kind::File, &name, &(version + &identity));
        } else {
            self.record(Kind::File, &name, "edited during the run");
        }
    }

    fn fingerprints(&self, kind: Kind, name: &Path) -> impl Iterator<Item = &String> + use<'_> {
        self.inputs.get(&(kind, name.into())).into_iter().flatten()
    }

    /// Returns the fingerprint that an input has now.
    fn current(&self, kind: Kind, name: &Path, is_output: IsOutput<'_>) -> String {
        let path = self.root.join(name);
        match kind {
            Kind::File => version(&path),
            Kind::Presence => path.exists().to_string(),
            Kind::Listing => {
                let mut names = names(&path);
                names.retain(|name| !is_output(&path.join(name)));
                of_names(names)
            }
            Kind::Variable | Kind::PackageVariable => variable(&name.to_string_lossy()).1,
            Kind::Link => link(&path),
            Kind::Package => stamp(&path),
            Kind::Gap => String::new(),
        }
    }

    fn changed(&self, kinds: &[Kind], is_output: IsOutput<'_>) -> Vec<(Kind, PathBuf)> {
        let mut changed = Vec::new();
        for ((kind, name), fingerprints) in &self.inputs {
            if !kinds.contains(kind) {
                continue;
            }
            let name = Path::new(name);
            // A file that nobody has touched need not be read.
            let identity = (*kind == Kind::File).then(|| identity(&self.root.join(name)));
            let touched = fingerprints
                .iter()
                .filter(|old| identity.as_ref().is_none_or(|now| !old.ends_with(now)));
            let old: BTreeSet<_> = touched.filter_map(|old| old.split('@').next()).collect();

            if !old.is_empty() && old != BTreeSet::from([&*self.current(*kind, name, is_output)]) {
                changed.push((*kind, name.to_owned()));
            }
        }
        changed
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
            self.record(kind, &name, "");
            self.record(kind, &name, &self.current(kind, &name, &|_| false));
        }
    }

    /// Notes that some results were computed without a complete trace.
    pub fn add_gap(&mut self) {
        self.record(Kind::Gap, Path::new(""), "gap");
    }

    /// Returns whether [`Self::add_gap`] was ever called.
    pub fn has_gap(&self) -> bool {
        self.inputs.contains_key(&(Kind::Gap, OsString::new()))
    }

    /// Returns whether it has no entry.
    pub fn is_empty(&self) -> bool {
        self.inputs.is_empty()
    }

    /// Returns the names of all files that were read.
    pub fn files(&self) -> impl Iterator<Item = String> {
        let files = self.inputs.keys().filter(|(kind, _)| *kind == Kind::File);
        files.map(|(_, name)| name.to_string_lossy().into_owned())
    }

    /// Returns the names of the files that were read since the ledger was opened.
    pub fn recent_files(&self) -> impl Iterator<Item = String> {
        let files = self.recent.keys().filter(|it| !self.outputs.contains(*it));
        files.map(|file| name_from(&self.root, file).display().to_string())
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
mod tests {
    use super::*;

    /// A folder with the file `table`, and a ledger.
    struct Folder(
        PathBuf,
        Ledger,
        #[expect(dead_code, reason = "it removes the folder")] tempfile::TempDir,
    );

    impl Folder {
        fn new() -> Self {
            let temporary = tempfile::tempdir().unwrap();
            let root = temporary.path().canonicalize().unwrap();
            fs::write(root.join("table"), "1").unwrap();
            let ledger = Ledger::open(root.join(".ledger"), &root);
            Self(root, ledger, temporary)
        }

        fn observe(&mut self, events: &[(&str, &str)]) {
            let mut text = String::new();
            for (kind, name) in events {
                let path = self.0.join(name);
                let stamp = if *kind == "data" {
                    stamp(&path)
                } else {
                    String::new()
                };
                text.extend([kind, " ", &stamp, path.to_str().unwrap(), "\0"]);
            }
            self.1.add(&Observed::parse(text.as_bytes()), &|_| false);
            self.1.save().unwrap();
        }

        fn changes_after(&self, name: &str, text: &str) -> Vec<String> {
            fs::write(self.0.join(name), text).unwrap();
            let saved = Ledger::open(self.0.join(".ledger"), &self.0);
            Vec::from_iter(saved.changed_files(&|_| false))
        }
    }

    #[test]
    fn a_file_is_compared_by_its_bytes() {
        let mut folder = Folder::new();
        folder.observe(&[("data", "table")]);
        assert_eq!(folder.changes_after("table", "22"), ["`table`"]);
        assert!(folder.changes_after("table", "1").is_empty());
    }

    #[test]
    fn results_of_two_versions_are_never_current() {
        let mut folder = Folder::new();
        folder.observe(&[("data", "table")]);
        folder.changes_after("table", "22");
        folder.observe(&[("data", "table")]);
        for text in ["1", "22"] {
            assert_eq!(folder.changes_after("table", text), ["`table`"]);
        }
    }

    #[test]
    fn a_new_file_matters_if_it_was_looked_for() {
        let mut folder = Folder::new();
        folder.observe(&[("absent", "settings")]);
        assert!(folder.changes_after("notes", "").is_empty());
        assert_eq!(folder.changes_after("settings", ""), ["`settings`"]);
    }

    #[test]
    fn a_programs_own_output_is_no_input() {
        let mut folder = Folder::new();
        folder.observe(&[
            ("absent", "memo"),
            ("listed", ""),
            ("data", "table"),
            ("writable", "table"),
        ]);
        assert_eq!(folder.changes_after("memo", ""), ["`./`", "`memo`"]);
        folder.changes_after("table", "22");
        folder.observe(&[("made", "memo"), ("data", "memo"), ("listed", "")]);
        assert!(folder.changes_after("memo", "later").is_empty());
    }
}
