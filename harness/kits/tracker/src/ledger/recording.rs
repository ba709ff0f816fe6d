//! Adds a program's events to its ledger.
//!
//! A file that the program both depends on and writes is compared with the state in which the program has left it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::{BEING_WRITTEN, IsOutput, Kind, Ledger, identity, version};
use crate::fingerprint::{stamp, variable};
use crate::names::name_from;
use crate::observed::Observed;

/// File accesses since the ledger was opened, by real path.
#[derive(Debug, Default)]
pub(super) struct Session {
    /// The files that it has read, with their stamps at that time.
    reads: BTreeMap<PathBuf, String>,
    /// The same for the files whose paths it has built, perhaps in order to write them.
    built: BTreeMap<PathBuf, String>,
    /// The files that it has opened for writing, which may leave them unchanged.
    writable: BTreeSet<PathBuf>,
    /// The files and folders that it has made or changed.
    outputs: BTreeSet<PathBuf>,
    /// The paths that it has looked for or listed.
    probed: BTreeSet<PathBuf>,
}

impl Session {
    /// Returns whether the program has checked if a file exists, as it does before it reuses its own earlier output.
    fn has_probed(&self, file: &Path) -> bool {
        file.ancestors().take(2).any(|it| self.probed.contains(it))
    }
}

impl Ledger {
    /// Adds what a program has observed. Call [`Self::settle`] once the program has ended.
    pub fn add(&mut self, observed: &Observed, is_output: IsOutput<'_>) {
        self.record(Kind::Tracked, Path::new(""), "tracked");
        self.add_files(observed);

        for (event, kind) in [
            ("absent", Kind::Presence),
            ("looked", Kind::Presence),
            ("sought", Kind::Presence),
            ("listed", Kind::Listing),
            ("link", Kind::Link),
            ("package", Kind::Package),
        ] {
            for path in observed.of(event) {
                let name = name_from(&self.root, path);
                let is_known = match kind {
                    // The program's own output decides whether the path exists.
                    Kind::Presence => self.outputs_below(&name).next().is_some(),
                    Kind::Listing => {
                        self.has(kind, &name) && !self.has_changed(kind, &name, is_output)
                    }
                    _ => false,
                };
                if !is_known {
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

    fn add_files(&mut self, observed: &Observed) {
        let session = &mut self.session;
        let probed = ["absent", "looked", "listed"].map(|kind| observed.of(kind));
        session.probed.extend(probed.into_iter().flatten().cloned());
        let opened = observed.of("written").chain(observed.of("writable"));
        session.writable.extend(opened.cloned());

        let mut reads: Vec<_> = observed.reads().collect();
        reads.retain(|(file, old)| session.reads.get(file) != Some(old));
        for (file, old) in reads {
            let session = &mut self.session;
            let first = session.reads.entry(file.clone());
            let first = first.or_insert_with(|| old.clone()).clone();

            let is_replaced =
                session.outputs.contains(&file) || observed.has_replaced_unread(&file);
            if is_replaced {
                // Otherwise it is a scratch file, whose earlier contents make no difference.
                if session.has_probed(&file) {
                    self.mark_as_being_written(&file);
                }
            } else if observed.has_made(&file)
                || session.writable.contains(&file) && (old != first || stamp(&file) != first)
            {
                self.mark_as_being_written(&file);
                self.add_output(&file);
            } else {
                self.add_file(&file, &old);
            }
        }

        for path in ["made", "saved", "ensured"]
            .into_iter()
            .flat_map(|kind| observed.of(kind))
        {
            self.add_output(path);
        }
        for file in observed.of("built").filter(|it| it.is_file()) {
            let old = stamp(file);
            if !self.has(Kind::Output, &name_from(&self.root, file)) {
                self.add_file(file, &old);
            }
            self.session.built.entry(file.clone()).or_insert(old);
        }
    }

    /// Adds a path that the program has made or changed.
    fn add_output(&mut self, path: &Path) {
        if !self.session.outputs.insert(path.to_owned()) {
            return;
        }
        let name = name_from(&self.root, path);
        self.record(Kind::Output, &name, "made");
        if self.has(Kind::File, &name) {
            self.mark_as_being_written(path);
        }
        for folder in path.ancestors() {
            self.record(Kind::Presence, &name_from(&self.root, folder), "");
        }
    }

    fn mark_as_being_written(&mut self, file: &Path) {
        let name = name_from(&self.root, file);
        if !self.is_being_written(&name) {
            self.record(Kind::File, &name, "");
            self.record(Kind::File, &name, BEING_WRITTEN);
        }
    }

    fn is_being_written(&self, name: &Path) -> bool {
        self.fingerprints(Kind::File, name).eq([BEING_WRITTEN])
    }

    /// Adds a file that had the stamp `old` when it was read.
    fn add_file(&mut self, file: &Path, old: &str) {
        let name = name_from(&self.root, file);
        let identity = identity(file);
        let is_known = self
            .fingerprints(Kind::File, &name)
            .any(|it| it.ends_with(&identity));
        if self.is_being_written(&name) || is_known && stamp(file) == old {
            return;
        }

        let version = version(file);
        if stamp(file) == old {
            self.record(Kind::File, &name, &(version + &identity));
        } else {
            self.record(Kind::File, &name, "edited during the run");
        }
    }

    /// Records the state in which the program, or a killed one before it, has left the files that it depends on.
    pub fn settle(&mut self) {
        let session = &self.session;
        let mut changed: Vec<PathBuf> = session.writable.iter().cloned().collect();
        changed.retain(|file| {
            self.has(Kind::File, &name_from(&self.root, file))
                && session.reads.get(file) != Some(&stamp(file))
        });
        let built = session.built.iter();
        let built =
            built.filter(|(file, old)| !session.reads.contains_key(*file) && stamp(file) != **old);
        changed.extend(built.map(|(file, _)| file.clone()));
        for file in changed {
            self.add_output(&file);
        }
        // Another command may have settled these while the program was still writing.
        let outputs = self.session.outputs.iter();
        let mut names: BTreeSet<PathBuf> = outputs.map(|it| name_from(&self.root, it)).collect();
        names.retain(|name| self.has(Kind::File, name));
        names.extend(
            self.names(Kind::File)
                .filter(|it| self.is_being_written(it))
                .map(Path::to_owned),
        );

        for name in names {
            let file = self.root.join(&name);
            self.record(Kind::File, &name, "");
            if file.is_file() {
                self.record(Kind::File, &name, &(version(&file) + &identity(&file)));
            }
        }
    }

    /// Returns the names of the files that were read since the ledger was opened, apart from the program's own output.
    pub fn recent_files(&self) -> impl Iterator<Item = String> {
        let names = self
            .session
            .reads
            .keys()
            .map(|it| name_from(&self.root, it));
        let names = names.filter(|name| !self.has(Kind::Output, name));
        names.map(|name| name.display().to_string())
    }
}
