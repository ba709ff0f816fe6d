//! Adds what a worker reads to its ledger, after each cell and before the cell's result is stored.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use harness_core::Cell;
use kit_tracker::{Ledger, Observed, Observer, Watch, name_from};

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
    watch: Option<Watch>,
    /// The files and folders that cache keys cover, besides the sources.
    covered: BTreeSet<PathBuf>,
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
    /// Starts to track a worker, if the plan has uncached cells of it.
    pub(crate) fn begin_tracking(
        &self,
        plan: &Plan<'_>,
        store: &Path,
        datasets: &Path,
    ) -> Result<(), StoreError> {
        let jobs = plan.of_paper(self.slug);
        if jobs.iter().all(Job::is_hit) {
            return Ok(());
        }
        let (Some(ledger), Ok(root)) = (self.ledger(store), self.folder.canonicalize()) else {
            return Ok(());
        };

        // A folder with a manifest is another paper.
        let watch = Watch::start(&self.folder, |path| {
            path == datasets || path.join("paper.toml").is_file() || (self.is_output.0)(path)
        });
        let observer = Observer::in_place(&root)
            .map_err(|error| StoreError::write(&std::env::temp_dir(), &error))?;
        let mut covered: BTreeSet<PathBuf> =
            [store, datasets, &root.join("paper.toml"), observer.folder()]
                .into_iter()
                .filter_map(|path| path.canonicalize().ok())
                .filter(|path| !root.starts_with(path))
                .collect();
        // The user's own data must not outdate the cells that do not name it.
        let values = jobs.iter().flat_map(|job| job.cell.axes.iter());
        let named: BTreeSet<_> = values
            .filter_map(|(_, value)| value.as_text()?.strip_prefix("file:"))
            .collect();
        let named = named
            .into_iter()
            .filter_map(|name| Path::new(name).canonicalize().ok());
        covered.extend(named.filter(|path| path.is_file() && !path.starts_with(&root)));

        *lock(&self.tracker.batch) = Some(Batch {
            root,
            ledger,
            observer,
            watch,
            covered,
            kinds: BTreeSet::new(),
            extensions: BTreeSet::new(),
            has_python: false,
        });
        Ok(())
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

        let mut observed = batch.observer.read_new();
        if is_first {
            // This cell has loaded code and data, which are digested before the user can edit them.
            let [read, _] = batch.watch.as_mut().map(Watch::take).unwrap_or_default();
            for file in read {
                batch
                    .extensions
                    .extend(file.extension().map(OsString::from));
                observed.add_read(file);
            }
            batch.observer.announce_failure(|| ());
        } else if let Some(watch) = &mut batch.watch {
            watch.poll();
        }

        if is_first || !observed.is_empty() {
            self.record(batch, observed);
        }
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
        if !batch.has_python || observed.has("blind") || batch.observer.has_gaps() {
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

        let mut observed = batch.observer.read_new();
        let [read, mut written] = batch.watch.as_mut().map(Watch::take).unwrap_or_default();
        for file in read {
            let extension = file.extension().unwrap_or_default();
            if batch.extensions.contains(extension) || !DOCUMENTS.iter().any(|it| extension == *it)
            {
                observed.add_read(file);
            }
        }
        self.record(&mut batch, observed);
        lock(&self.tracker.recent).extend(batch.ledger.recent_files());

        let slug = self.slug;
        let read = name_list(batch.ledger.recent_files().map(|name| format!("`{name}`")));
        let read = read.map(|names| format!(
            "{slug}: files not listed in `sources` were read while the worker ran: {names}; only this cache tracks them, so add those that results depend on"
        ));
        written.retain(|file| sources.contains(file));
        let written = written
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
