//! Turns what a run has looked for, listed and asked its environment for into inputs, and checks inputs later.

use std::collections::BTreeSet;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use harness_scheduler::source::matches_pattern;
use kit_tracker::fingerprint::{installed, link};
use kit_tracker::{Observed, expanded_variables, named_variables, observer};

use super::Script;
use super::baseline::SHARED;
use crate::run_folder::{Call, RunFolder};
use crate::workspace::{
    ABSENT, Inputs, LEFT, NAMES, has_extension, is_code, is_current, is_lookup, variable,
    variable_name,
};

/// The variables that have other values in a run than in this process.
const REPLACED: [&str; 3] = ["PWD", "OLDPWD", observer::VARIABLE];

/// The folders whose access times show that a run has listed them.
pub(super) struct ListedFolders {
    /// Those in the run's own copy; `None` if the file system does not record that.
    pub(super) private: Option<Vec<PathBuf>>,
    /// Those in the copies that all runs read.
    pub(super) common: Vec<PathBuf>,
}

impl Script {
    /// Fingerprints the paths that a run has looked for and the folders that it has listed. `name_of` names a path in a
    /// copy. Returns inputs and hints.
    pub(super) fn lookups(
        &self,
        run: &RunFolder,
        observed: &Observed,
        folders: ListedFolders,
        read: &Inputs,
        name_of: &dyn Fn(&Path) -> Option<PathBuf>,
    ) -> (Inputs, Inputs) {
        let listing = &self.listing;
        // What runs have made is output.
        let is_outside =
            |path: &Path| !path.starts_with(run.outputs()) && !observed.made.contains(path);
        let name = |path: &PathBuf| {
            name_of(path).or_else(|| is_outside(path).then(|| listing.name_of(path)))
        };
        let names = |kind| observed.of(kind).filter_map(name);

        let mut inputs = Inputs::new();
        let paths = ["looked", "absent", "sought"].map(|kind| observed.of(kind));
        // A file that was read is an input anyway.
        let paths = paths
            .into_iter()
            .flatten()
            .filter(|path| !observed.has_read(path));
        for name in paths.filter_map(name) {
            inputs.insert(name.clone(), listing.presence(&name).to_owned());
        }
        // An outside file may have appeared since.
        let absent = observed.of("absent").filter(|path| is_outside(path));
        inputs.extend(absent.map(|path| (listing.name_of(path), ABSENT.to_owned())));
        // A run that makes sure of a folder, or replaces a file, does not care whether it was there.
        let ensured: BTreeSet<PathBuf> = names("ensured").collect();
        inputs.retain(|name, _| {
            let mut later = ensured.range(name.clone()..);
            !later.next().is_some_and(|folder| folder.starts_with(name))
        });

        // Python lists the folders of its modules, but only to find these.
        let mut searched: BTreeSet<PathBuf> = names("searched").collect();
        let is_blind = folders.private.is_none();
        let mut listed = [folders.private.unwrap_or_default(), folders.common].concat();
        if !observed.has("started") {
            for file in read.keys() {
                let folder = file.parent().map(Path::to_owned);
                if has_extension(file, &["py"]) {
                    searched.extend(folder);
                } else if is_blind {
                    // Nothing shows which subfolders were listed, so any may have been.
                    listed.extend(folder.filter(|folder| folder.file_name().is_some()));
                }
            }
        }

        // Compiled code may have listed these too, or have looked for a file beside the script.
        let (mut unsure, listed): (Vec<_>, Vec<_>) =
            listed.into_iter().partition(|name| searched.contains(name));
        unsure.push(PathBuf::new());
        let made = observed
            .of("listed")
            .filter(|path| observed.made.contains(*path));
        unsure.extend(made.map(|path| listing.name_of(path)));

        let fingerprint = |name: PathBuf| (name.clone(), self.names_seen(&name, observed));
        let listed: BTreeSet<_> = names("listed").chain(listed).collect();
        inputs.extend(listed.into_iter().map(fingerprint));

        let links = observed.of("link");
        inputs.extend(links.map(|path| (listing.name_of(path), link(path))));
        (inputs, unsure.into_iter().map(fingerprint).collect())
    }

    /// Fingerprints a folder by the names that were in it before the command.
    fn names_seen(&self, folder: &Path, observed: &Observed) -> String {
        let began = self.state().began;
        let is_new = |path: &Path| change_time(path) > began;

        // The run may not have seen an entry that was added during the command.
        let has_grown = is_new(&self.listing.root.join(folder).join("."));
        self.listing.names(folder, &|path| {
            observed.made.contains(path) || has_grown && is_new(path)
        })
    }

    /// Returns the variables that the project's code has read, and the run's hints.
    pub(super) fn variables_and_hints(
        &self,
        observed: &Observed,
        read: &Inputs,
        call: &Call,
    ) -> (Inputs, Inputs) {
        let scripts = read.keys().filter(|name| is_code(name));
        let mut expanded: Vec<String> = scripts
            .flat_map(|name| named_variables(&self.listing.root.join(name)))
            .collect();
        expanded.extend(expanded_variables(&call.arguments.join("\n")).map(str::to_owned));

        let reported = |kind| observed.of(kind).filter_map(|name| name.to_str());
        let is_inherited = |name: &&str| !REPLACED.contains(name);
        let named = expanded
            .iter()
            .map(String::as_str)
            .chain(reported("variable"))
            .filter(is_inherited);
        let named: Inputs = named.map(variable).collect();

        let hinted = reported("hinted-variable").chain(reported("package-variable"));
        let hinted = hinted.filter(is_inherited);
        let of_packages = observed.package_variables();
        let hinted = hinted.chain(of_packages.iter().map(String::as_str));
        let mut hints: Inputs = hinted.chain([observer::VARIABLE]).map(variable).collect();
        for file in observed.of("hint").chain(observed.of("package")) {
            if !observed.has_written(file) && !observed.made.contains(file) {
                hints.insert(self.listing.name_of(file), installed(file, ""));
            }
        }
        hints.retain(|name, _| !read.contains_key(name));
        (named, hints)
    }

    /// Returns the names of the inputs that have changed, for messages.
    pub(super) fn changes(&self, inputs: &Inputs, outputs: &Path) -> Vec<String> {
        let changes = inputs
            .iter()
            .flat_map(|(name, old)| self.changed(name, old, outputs));
        Vec::from_iter(changes.collect::<BTreeSet<_>>())
    }

    /// Returns what has changed in one input. Each is looked at once per command.
    pub(super) fn changed(&self, name: &Path, old: &str, outputs: &Path) -> Vec<String> {
        let baseline = self.baseline(outputs);
        let mut state = self.state();
        let key = (name.to_owned(), old.to_owned());
        if let Some(known) = state.checked.get(&key) {
            return known.clone();
        }

        let mut names = Vec::new();
        let is_same = if let Some(name) = variable_name(name, old) {
            let mut ignored = self.study.ignored_variables.iter();
            variable(name).1 == old || ignored.any(|pattern| matches_pattern(name, pattern))
        } else if old.starts_with(SHARED) {
            names = baseline.changes(name, old, outputs);
            true
        } else if old == LEFT {
            baseline.left.contains(name)
        } else if is_lookup(old) {
            self.listing.presence(name) == old
        } else if old.starts_with(NAMES) {
            let made = state.made.get_or_insert_with(|| observer::made(outputs));
            self.listing.names(name, &|path| made.contains(path)) == old
        } else {
            is_current(&self.listing.root.join(name), old)
        };
        if !is_same {
            names.push(name.to_owned());
        }

        let names = names
            .iter()
            .map(|name| format!("`{}`", display_name(name, old)));
        state.checked.entry(key).or_insert(names.collect()).clone()
    }
}

/// Returns when a path was last created, moved or modified.
fn change_time(path: &Path) -> Option<SystemTime> {
    let file = path.symlink_metadata().ok()?;
    Some(UNIX_EPOCH + Duration::new(file.ctime() as u64, file.ctime_nsec() as u32))
}

/// Returns the names and fingerprints of the inputs that users know: variables, and files and folders that were read.
pub(super) fn named_inputs<'a>(
    inputs: &'a Inputs,
    root: &'a Path,
) -> impl Iterator<Item = (String, &'a str)> {
    inputs
        .iter()
        .filter(|(name, fingerprint)| {
            variable_name(name, fingerprint).is_some()
                || fingerprint.starts_with(SHARED)
                || !is_lookup(fingerprint) && root.join(name).exists()
        })
        .map(|(name, fingerprint)| (display_name(name, fingerprint), fingerprint.as_str()))
}

/// Formats an input's name. That of a listed folder ends with a slash.
pub(super) fn display_name(name: &Path, fingerprint: &str) -> String {
    match name.to_string_lossy() {
        name if name.is_empty() => "./".to_owned(),
        name if fingerprint.starts_with(NAMES) => format!("{}/", name.trim_end_matches('/')),
        name => name.into_owned(),
    }
}
