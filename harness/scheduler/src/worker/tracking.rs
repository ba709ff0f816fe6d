//! Adds what a worker reads to its ledger, after each cell and before the cell's result is stored.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use harness_core::Cell;
use kit_tracker::{
    Accesses, Ledger, Mentions, Observed, Observer, Region, Scope, Watch, copied_variables,
    name_from, named_variables,
};

use super::Program;
use super::inputs::name_list;
use crate::error::StoreError;
use crate::parallel::lock;
use crate::plan::{Job, Plan, Point};

/// The extensions of files that a user is likely to open during a long run. A watch cannot tell who reads a file.
const DOCUMENTS: [&str; 10] = [
    "err", "html", "ipynb", "log", "md", "out", "pdf", "png", "svg", "tex",
];

/// The state of tracking of one worker.
#[derive(Debug, Default)]
pub(super) struct Tracker {
    /// `None` unless cells are running whose results will be stored.
    batch: Mutex<Option<Batch>>,
    /// The files outside `sources` that cells have read since the last [`Self::reset`].
    recent: Mutex<BTreeSet<String>>,
}

/// The tracking of the cells of one plan.
#[derive(Debug)]
struct Batch {
    root: PathBuf,
    ledger: Ledger,
    observer: Observer,
    /// The watch on the worker's own folder. The observer has that on the other paths that it mentions.
    watch: Watch,
    /// The variables that the worker's text names, until the first cell has ended.
    stated: Observed,
    /// The missing files that it names. It may have looked for those that it has not made by the end.
    missing: Vec<PathBuf>,
    /// The files in its folder that were written.
    written: BTreeSet<PathBuf>,
    /// The files and folders that cache keys cover, besides the sources.
    covered: BTreeSet<PathBuf>,
    /// The files in its folder that axes name. They are tracked, but need no place in `sources`.
    named: Vec<PathBuf>,
    /// The kinds of cells that have ended.
    kinds: BTreeSet<String>,
    /// The extensions of the files that the first cell of a kind has read.
    extensions: BTreeSet<OsString>,
    has_python: bool,
}

impl Tracker {
    pub(super) fn reset(&self) {
        lock(&self.recent).clear();
    }

    /// Prepares a command for observation, and returns the variable that it needs.
    pub(super) fn hook(&self, command: &mut [String]) -> Option<(&'static str, OsString)> {
        let batch = lock(&self.batch);
        let observer = &batch.as_ref()?.observer;
        observer.keep_in(command);
        Some(observer.variable())
    }
}

impl Program {
    /// Starts to track a worker's cells of a plan.
    pub(crate) fn begin_tracking(
        &self,
        plan: &Plan<'_>,
        store: &Path,
        datasets: &Path,
    ) -> Result<(), StoreError> {
        let jobs = plan.of_paper(self.slug);
        let (Some(ledger), Ok(root)) = (self.ledger(store), self.folder.canonicalize()) else {
            return Ok(());
        };

        let mut covered: BTreeSet<PathBuf> = [store, datasets, &root.join("paper.toml")]
            .into_iter()
            .filter_map(|path| path.canonicalize().ok())
            .filter(|path| !root.starts_with(path))
            .collect();
        // The user's own data must not outdate the cells that do not name it.
        let values = jobs.iter().flat_map(|job| job.cell.axes.iter());
        let named: BTreeSet<_> = values
            .filter_map(|(_, value)| value.as_text()?.strip_prefix("file:"))
            .collect();
        let named = named.into_iter().map(kit_files::axis::path_of);
        let named = named.filter_map(|name| Path::new(name).canonicalize().ok());
        let (named, outside): (Vec<_>, Vec<_>) = named.partition(|path| path.starts_with(&root));
        covered.extend(outside.into_iter().filter(|path| path.is_file()));

        let (is_output, skipped) = (self.real_outputs(), covered.clone());
        let is_excluded = move |path: &Path| {
            // A folder with a manifest is another paper.
            path.ancestors().any(|it| skipped.contains(it))
                || path.join("paper.toml").is_file()
                || is_output(path)
        };
        let own = Region::of_folder(&root, &is_excluded);
        let watched = own.clone();
        let is_excluded = move |path: &Path| watched.covers(path) || is_excluded(path);
        let scope = Scope::new(&root, vec![root.clone()], is_excluded, |_, _| Ok(()));
        let missing = scope.add(self.mentions(&root, jobs)).unwrap_or_default();
        let missing = missing
            .iter()
            .filter_map(|path| Some(path.parent()?.canonicalize().ok()?.join(path.file_name()?)));
        let missing = missing.collect();
        let observer = Observer::in_place(Arc::new(scope))
            .map_err(|error| StoreError::write(&std::env::temp_dir(), &error))?;
        covered.extend(observer.folder().canonicalize());
        let mut watch = Watch::default();
        watch.cover(&own);

        *lock(&self.tracker.batch) = Some(Batch {
            root,
            ledger,
            observer,
            watch,
            stated: self.stated_variables(),
            missing,
            written: BTreeSet::new(),
            covered,
            named,
            kinds: BTreeSet::new(),
            extensions: BTreeSet::new(),
            has_python: false,
        });
        Ok(())
    }

    /// Returns the variables that the worker's command and sources read unseen.
    fn stated_variables(&self) -> Observed {
        let mut stated = Observed::default();
        stated.add_command(&self.worker.command.join("\n"));
        let files = self.sources.iter().flat_map(|(sources, _)| sources.paths());
        for name in files.flat_map(|file| [named_variables(file), copied_variables(file)].concat())
        {
            stated.add("variable", name.into());
        }
        stated
    }

    /// Returns the paths that the worker's command, manifest and sources mention for some cells.
    fn mentions(&self, root: &Path, jobs: &[Job]) -> Mentions {
        let mut mentions = Mentions::default();
        mentions.add_command(&self.worker.command);
        mentions.add_file(&root.join("paper.toml"));
        for file in self.sources.iter().flat_map(|(sources, _)| sources.paths()) {
            mentions.add_file(file);
        }

        let mut axes: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
        for (axis, value) in jobs.iter().flat_map(|job| job.cell.axes.iter()) {
            axes.entry(axis).or_default().insert(value.to_string());
        }
        for (axis, values) in &axes {
            mentions.fill(axis, values);
        }
        mentions
    }

    /// Records what has been read until the end of a cell.
    pub(super) fn note_inputs(&self, cell: &Cell, point: &Point<'_>) {
        let mut batch = lock(&self.tracker.batch);
        let Some(batch) = batch.as_mut() else {
            return;
        };

        // Each method or dataset may have files of its own.
        let names = cell.axes.iter().filter_map(|(_, value)| value.as_text());
        let mut kind = point.experiment.runs.clone();
        kind.extend(names.flat_map(|name| [" ", name]));
        let is_first = batch.kinds.insert(kind);

        let observed = self.take_events(batch, is_first);
        if is_first {
            batch.observer.announce_failure(|| ());
        }
        if is_first || !observed.is_empty() {
            self.record(batch, observed);
        }
    }

    /// Returns all new events. The first cell of a kind shows which documents the worker reads.
    fn take_events(&self, batch: &mut Batch, is_first: bool) -> Observed {
        // The hook reports a use before it happens, so it has explained whatever the watches have seen until now.
        let own = batch.watch.take();
        let mentioned = batch.observer.read_watched();
        let mut observed = batch.observer.read_new();
        observed.merge(std::mem::take(&mut batch.stated));
        batch.written.extend(own.written.iter().cloned());

        for accesses in [own, mentioned] {
            let mut accesses: Accesses = batch.observer.unexplained(accesses);
            if is_first {
                let extensions = accesses.read.iter().filter_map(|file| file.extension());
                batch.extensions.extend(extensions.map(OsString::from));
            }
            for files in [
                &mut accesses.read,
                &mut accesses.edited,
                &mut accesses.rewritten,
            ] {
                files.retain(|file| {
                    let extension = file.extension().unwrap_or_default();
                    batch.extensions.contains(extension)
                        || !DOCUMENTS.iter().any(|it| extension == *it)
                });
            }
            // Each start of a process lists the folders of the sources.
            accesses.listed.retain(|folder| {
                let mut sources = self.sources.iter().flat_map(|(sources, _)| sources.paths());
                *folder != batch.root && !sources.any(|file| file.parent() == Some(folder))
            });
            observed.add_accesses(accesses);
        }
        observed
    }

    fn record(&self, batch: &mut Batch, mut observed: Observed) {
        let is_output = self.real_outputs();
        let sources = self.sources.as_ref().map(|(sources, _)| sources);
        observed.forget(|path| {
            sources.is_ok_and(|sources| sources.contains(path))
                || path.ancestors().any(|path| batch.covered.contains(path))
                || is_output(path)
        });
        batch.ledger.add(&observed, &is_output);

        batch.has_python |= observed.has("started");
        if !batch.has_python || observed.has("truncated") || batch.observer.has_gaps() {
            batch.ledger.add_gap();
        }
        // If this fails, the cell's result cannot be stored either.
        drop(batch.ledger.save());
    }

    /// Ends the tracking. Returns warnings about files read outside `sources` and about sources that were written.
    pub(crate) fn end_tracking(&self) -> Vec<String> {
        let (Some(mut batch), Ok((sources, _))) = (lock(&self.tracker.batch).take(), &self.sources)
        else {
            return Vec::new();
        };
        if batch.kinds.is_empty() {
            return Vec::new();
        }

        let mut observed = self.take_events(&mut batch, false);
        for file in batch.missing.drain(..).filter(|file| !file.exists()) {
            observed.add("looked", file);
        }
        self.record(&mut batch, observed);
        batch.ledger.settle();
        // If this fails, the next command does it.
        drop(batch.ledger.save());
        let mut unlisted: Vec<String> = batch.ledger.recent_files().collect();
        unlisted.retain(|name| !batch.named.contains(&batch.root.join(name)));
        lock(&self.tracker.recent).extend(unlisted.iter().cloned());

        let slug = self.slug;
        let read = name_list(unlisted.iter().map(|name| format!("`{name}`")));
        let read = read.map(|names| format!(
            "{slug}: files not listed in `sources` were read while the worker ran: {names}; only this cache tracks them, so add those that results depend on"
        ));
        batch.written.retain(|file| sources.contains(file));
        let written = batch
            .written
            .iter()
            .map(|file| format!("`{}`", name_from(&batch.root, file).display()));
        let written = name_list(written).map(|names| format!(
            "{slug}: files listed in `sources` were written while the worker ran: {names}; every such write invalidates the cached results"
        ));
        read.into_iter().chain(written).collect()
    }

    /// Returns the files outside `sources` that the cells of the latest run have read, unless they were cached.
    pub fn recent_unlisted_names(&self) -> BTreeSet<String> {
        lock(&self.tracker.recent).clone()
    }
}
