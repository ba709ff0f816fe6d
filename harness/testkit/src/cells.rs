//! Runs tiny cells outside the manifest's grids, so that a test can recompute their metrics.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex};

use harness_core::manifest::{DATA_CHECK, ExperimentSpec, Manifest};
use harness_core::running::{CellContext, CellInputs};
use harness_core::seeds::{ROOT_SEED, Scope, Streams};
use harness_core::setup::Shared;
use harness_core::snapshots::NoSnapshots;
use harness_core::{Cell, Dataset, Paper, Recorder, Run, Runner};
use rand_chacha::ChaCha8Rng;

use crate::compare::{Metrics, Tolerance};
use crate::one::manifest_of;
use crate::probe::{Memo, SetupCache, memoise};
use crate::synthetic::parse_axes;

/// Runs a paper's cells with a test's own axes, checkpoints and datasets.
///
/// All cells get the same random streams, whatever scopes the manifest declares, and [`Self::stream`] gives the test a
/// copy. They share their set-ups, as in a real run. Every method panics on invalid input.
pub struct Cells {
    paper: &'static Paper,
    manifest: Arc<Manifest>,
    scopes: BTreeMap<String, Scope>,
    replicate: u32,
    datasets: BTreeMap<String, Dataset>,
    setups: SetupCache,
    tolerance: Tolerance,
}

impl Cells {
    /// Creates a runner for replicate 0, without datasets. Its results are compared to nine digits.
    pub fn new(paper: &'static Paper) -> Self {
        static MANIFESTS: Memo<&str, Arc<Manifest>> = Mutex::new(BTreeMap::new());
        let manifest = memoise(&MANIFESTS, paper.manifest, || Arc::new(manifest_of(paper)));

        let labels = manifest
            .experiments
            .iter()
            .flat_map(|spec| spec.streams.keys());
        Self {
            paper,
            scopes: labels.map(|label| (label.clone(), Scope::Paper)).collect(),
            manifest,
            replicate: 0,
            datasets: BTreeMap::new(),
            setups: SetupCache::default(),
            tolerance: Tolerance {
                relative: 1e-9,
                absolute: 0.0,
            },
        }
    }

    /// Lets a metric differ from its expected value x by `absolute + relative × |x|`.
    #[must_use]
    pub fn with_tolerance(mut self, relative: f64, absolute: f64) -> Self {
        self.tolerance = Tolerance { relative, absolute };
        self
    }

    /// Selects another replicate, which has other random streams.
    #[must_use]
    pub fn with_replicate(mut self, replicate: u32) -> Self {
        self.replicate = replicate;
        self.setups = SetupCache::default();
        self
    }

    /// Offers a dataset to the cells that request its name, such as one from [`crate::conformance::dataset`].
    #[must_use]
    pub fn with_dataset(mut self, dataset: Dataset) -> Self {
        self.datasets.insert(dataset.name.clone(), dataset);
        // The key of a set-up does not cover the data.
        self.setups = SetupCache::default();
        self
    }

    /// Offers these rows in place of the dataset `name`.
    #[must_use]
    pub fn with_rows(self, name: &str, rows: &[Vec<f64>]) -> Self {
        let columns = rows.first().expect("at least one row").len();
        assert!(
            rows.iter().all(|row| row.len() == columns),
            "the rows of `{name}` differ in length"
        );
        self.with_dataset(Dataset {
            name: name.into(),
            rows: rows.len(),
            columns,
            values: rows.concat(),
        })
    }

    /// Runs one of `PAPER.experiments`, with its axes written as `method=sgd step-size=0.3`.
    ///
    /// Curves are recorded at `checkpoints`, and the last one ends the run. An outcome such as a divergence is returned.
    #[track_caller]
    pub fn run(&self, runner: &str, axes: &str, checkpoints: &[u64]) -> Metrics {
        let cell = self.cell(runner, axes);
        let runner = self.runner(&cell);
        if let Err(error) = (runner.validate)(&cell.axes, self.schedule_axis(runner)) {
            panic!("{cell}: {error}");
        }

        let (outcome, records) = self.with_context(&cell, checkpoints, |context| {
            ((runner.run)(&cell.axes, &context), context.finish())
        });
        match outcome {
            Ok(outcome) => Metrics::new(
                Run {
                    cell,
                    outcome,
                    records,
                },
                self.tolerance,
            ),
            Err(error) => panic!("{cell}: {error}"),
        }
    }

    /// Returns the shared set-up that a runner gets. `axes` needs only those that the set-up reads.
    #[track_caller]
    pub fn setup<S: Shared>(&self, runner: &str, axes: &str) -> Arc<S::Made> {
        let cell = self.cell(runner, axes);
        match self.with_context(&cell, &[], |context| context.shared::<S>()) {
            Ok(setup) => setup,
            Err(error) => panic!("{cell}: {error}"),
        }
    }

    /// Returns the generator that a cell gets from `cell.stream(label)`.
    #[track_caller]
    pub fn stream(&self, label: &str) -> ChaCha8Rng {
        self.substream(label, "")
    }

    /// Returns the generator that a cell gets from `cell.substream(label, detail)`.
    #[track_caller]
    pub fn substream(&self, label: &str, detail: &str) -> ChaCha8Rng {
        let Some(rng) = self.streams(&self.cell("", "")).stream(label, detail) else {
            panic!(
                "no experiment of {} declares the stream `{label}`",
                self.paper.slug
            );
        };
        rng
    }

    fn cell(&self, runner: &str, axes: &str) -> Cell {
        Cell {
            paper: self.paper.slug.into(),
            experiment: runner.into(),
            axes: parse_axes(axes),
            replicate: self.replicate,
        }
    }

    #[track_caller]
    fn runner(&self, cell: &Cell) -> &Runner {
        let Some(runner) = self.paper.runner(&cell.experiment) else {
            let names: Vec<_> = self
                .paper
                .experiments
                .iter()
                .map(|runner| runner.name)
                .collect();
            panic!("{cell}: no such runner; choose from {}", names.join(", "));
        };
        runner
    }

    fn schedule_axis(&self, runner: &Runner) -> Option<&str> {
        self.manifest
            .experiments
            .iter()
            .filter(|spec| spec.runs == runner.name)
            .find_map(ExperimentSpec::schedule_axis)
    }

    fn streams<'a>(&'a self, cell: &'a Cell) -> Streams<'a> {
        Streams {
            root: ROOT_SEED,
            cell,
            scopes: &self.scopes,
        }
    }

    /// Calls `work` with a cell's context. As in a real run, that holds only the datasets that the cell requests.
    #[track_caller]
    fn with_context<T>(
        &self,
        cell: &Cell,
        checkpoints: &[u64],
        work: impl FnOnce(CellContext<'_>) -> T,
    ) -> T {
        let runner = self.runner(cell);
        let schedule_axis = self.schedule_axis(runner);

        let mut datasets = BTreeMap::new();
        if runner.name == DATA_CHECK {
            // This runner is given the user's table without requesting it.
            datasets.clone_from(&self.datasets);
        }
        for name in (runner.datasets)(&cell.axes, schedule_axis) {
            let Some(dataset) = self.datasets.get(name) else {
                panic!("{cell}: supply `{name}` by calling `with_dataset` or `with_rows`");
            };
            datasets.insert(name.to_owned(), dataset.clone());
        }

        let inputs = CellInputs {
            streams: self.streams(cell),
            schedule_axis,
            checkpoints,
            datasets: &datasets,
            snapshots: &NoSnapshots,
            sharing: &self.setups,
            shares: &runner.shares,
        };
        work(CellContext::new(
            inputs,
            Recorder::new(&AtomicBool::new(false)),
        ))
    }
}
