//! Runs grid points outside the committed grids, for the checks of datasets and named values.

use std::any::Any;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use harness_core::axes::AxisProblem;
use harness_core::manifest::{ExperimentSpec, Manifest};
use harness_core::running::{CellContext, CellInputs};
use harness_core::seeds::{ROOT_SEED, Streams};
use harness_core::setup::{Made, SetupKey, Sharing};
use harness_core::snapshots::NoSnapshots;
use harness_core::{
    Axes, Cell, CellError, Dataset, Outcome, Paper, Recorder, Run, Runner, Size, Value, grid,
};

use crate::tables::{Generated, replacements};

/// The datasets of one cell, by name.
pub(crate) type Group = BTreeMap<String, Dataset>;

/// Values that are computed once. A thread waits only for the value that it needs.
pub(crate) type Memo<K, V> = Mutex<BTreeMap<K, Arc<OnceLock<V>>>>;

pub(crate) fn memoise<K: Ord, V: Clone>(memo: &Memo<K, V>, key: K, make: impl FnOnce() -> V) -> V {
    let mut slots = memo.lock().unwrap_or_else(PoisonError::into_inner);
    let slot = Arc::clone(slots.entry(key).or_default());
    drop(slots);
    slot.get_or_init(make).clone()
}

/// Returns the generated tables for a dataset, which all papers and checks share.
pub(crate) fn tables_for(name: &str) -> Arc<[Generated]> {
    static TABLES: Memo<String, Arc<[Generated]>> = Mutex::new(BTreeMap::new());
    memoise(&TABLES, name.to_owned(), || replacements(name).into())
}

/// Keeps shared set-ups. Their keys do not cover the data, so one cache serves one choice of tables.
#[derive(Default)]
pub(crate) struct SetupCache(RefCell<BTreeMap<SetupKey, Arc<dyn Any + Send + Sync>>>);

impl Sharing for SetupCache {
    fn get(
        &self,
        key: SetupKey,
        make: &mut dyn FnMut() -> Result<Made, CellError>,
    ) -> Result<Arc<dyn Any + Send + Sync>, CellError> {
        if let Some(known) = self.0.borrow().get(&key) {
            return Ok(Arc::clone(known));
        }
        let (value, _) = make()?;
        self.0.borrow_mut().insert(key, Arc::clone(&value));
        Ok(value)
    }
}

/// A grid point of an experiment.
#[derive(Clone, Debug)]
pub(crate) struct Point<'a> {
    pub(crate) paper: &'a Paper,
    pub(crate) spec: &'a ExperimentSpec,
    pub(crate) axes: Axes,
}

/// Returns the grid points of all experiments at a size.
pub(crate) fn points<'a>(paper: &'a Paper, manifest: &'a Manifest, size: Size) -> Vec<Point<'a>> {
    let mut points = Vec::new();
    for spec in &manifest.experiments {
        for axes in grid::points(spec, size) {
            points.push(Point { paper, spec, axes });
        }
    }
    points
}

/// Returns the steps at which a grid point records its curves.
pub(crate) fn checkpoints(spec: &ExperimentSpec, axes: &Axes) -> Vec<u64> {
    let Some(schedule) = &spec.record else {
        return Vec::new();
    };
    let last = axes.get(&schedule.until).and_then(Value::as_f64);
    schedule.steps(last.expect("the last step is a number") as u64)
}

impl<'a> Point<'a> {
    fn runner(&self) -> &'a Runner {
        self.paper.runner(&self.spec.runs).expect("the code has it")
    }

    /// Returns the point's name as it is typed on the command line.
    pub(crate) fn label(&self) -> String {
        format!("{}/{} {}", self.paper.slug, self.spec.name, self.axes)
    }

    pub(crate) fn cell(&self, replicate: u32) -> Cell {
        Cell {
            paper: self.paper.slug.into(),
            experiment: self.spec.name.as_str().into(),
            axes: self.axes.clone(),
            replicate,
        }
    }

    pub(crate) fn datasets(&self) -> Vec<&'static str> {
        (self.runner().datasets)(&self.axes, self.spec.schedule_axis())
    }

    /// Returns the point with one value replaced, unless planning would refuse it.
    pub(crate) fn with(&self, axis: &str, value: &str) -> Option<Self> {
        let axes = self.axes.clone().with(axis, Value::parse(value));
        (self.runner().validate)(&axes, self.spec.schedule_axis()).ok()?;
        let point = Self { axes, ..*self };
        let is_declared = |name: &&str| self.spec.datasets.iter().any(|other| other == name);
        point.datasets().iter().all(is_declared).then_some(point)
    }

    /// Returns the axes that have a name as their value.
    pub(crate) fn named_axes(&self) -> impl Iterator<Item = &str> {
        self.axes
            .iter()
            .filter(|(_, value)| matches!(value, Value::Text(_)))
            .map(|(axis, _)| axis)
    }

    /// Returns the names that `show` offers for an axis: those listed in the error for an unknown name.
    pub(crate) fn offered(&self, axis: &str) -> BTreeSet<String> {
        let unknown = self.axes.clone().with(axis, "?");
        let refusal = (self.runner().validate)(&unknown, self.spec.schedule_axis()).err();
        match refusal.map(|refusal| refusal.problem) {
            Some(AxisProblem::UnknownValue { allowed, .. }) => allowed.into_iter().collect(),
            Some(problem) => problem
                .to_string()
                .split(|c: char| !c.is_ascii_alphanumeric() && c != '-')
                .filter(|word| word.starts_with(|c: char| c.is_ascii_lowercase()))
                .filter(|name| self.with(axis, name).is_some())
                .map(str::to_owned)
                .collect(),
            None => BTreeSet::new(),
        }
    }

    /// Like [`Self::run`] for a point that reads only a generated table. Both checks need such runs, which are their
    /// longest, so each is made once.
    pub(crate) fn run_on(
        &self,
        replicate: u32,
        generated: &Generated,
        setups: &SetupCache,
    ) -> Result<Run, String> {
        static RUNS: Memo<(String, &str), Result<Run, String>> = Mutex::new(BTreeMap::new());

        let Generated {
            table, description, ..
        } = generated;
        let label = self.label();
        // Two papers may have one slug, but then their code or their manifests differ.
        let code = self.runner().run as usize;
        let name = format!("{label} #{replicate} {code} {} {description}", table.name);
        memoise(&RUNS, (name, self.paper.manifest), || {
            let datasets = Group::from([(table.name.clone(), table.clone())]);
            self.run(replicate, &datasets, setups)
        })
    }

    /// Runs one replicate. Panics and failures become errors.
    pub(crate) fn run(
        &self,
        replicate: u32,
        datasets: &Group,
        setups: &SetupCache,
    ) -> Result<Run, String> {
        let cell = self.cell(replicate);
        let checkpoints = checkpoints(self.spec, &self.axes);
        let inputs = CellInputs {
            streams: Streams {
                root: ROOT_SEED,
                cell: &cell,
                scopes: &self.spec.streams,
            },
            schedule_axis: self.spec.schedule_axis(),
            checkpoints: &checkpoints,
            datasets,
            snapshots: &NoSnapshots,
            sharing: setups,
            shares: &self.runner().shares,
        };
        let stop = AtomicBool::new(false);
        let context = CellContext::new(inputs, Recorder::new(&stop));

        let result = catch_unwind(AssertUnwindSafe(|| {
            (self.runner().run)(&self.axes, &context)
        }));
        match result.map_err(|_| "panics".to_owned())? {
            Ok(Outcome::Failed { message }) => Err(format!("fails: {message}")),
            Err(CellError::Interrupted) => Err("claims that it was interrupted".to_owned()),
            Err(error) => Err(format!("fails: {error}")),
            Ok(outcome) => {
                let records = context.finish();
                Ok(Run {
                    cell,
                    outcome,
                    records,
                })
            }
        }
    }
}

/// Returns a hash of a run's outcome and of every recorded bit.
pub(crate) fn digest(run: &Run) -> String {
    run.records.digest(&run.outcome)
}
