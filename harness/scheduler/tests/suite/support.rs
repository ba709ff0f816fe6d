//! A toy paper, with helpers to plan and run it.

use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use std::path::Path;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use harness_core::experiment::Runner;
use harness_core::manifest::Declared;
use harness_core::manifest::{ExperimentSpec, Manifest, PaperInfo, Schedule, Spacing};
use harness_core::seeds::Scope;
use harness_core::setup::{Setup, Shared};
use harness_core::size::PerSize;
use harness_core::{
    Cell, CellContext, CellError, CellResult, Experiment, Outcome, Paper, RunTable, Size, Value,
};
use harness_scheduler::{
    BuildFacts, Engine, Execution, Finished, Options, PaperFacts, Plan, Progress, Summary, Work,
};
use rand::{Rng, RngExt};
use serde::{Deserialize, Serialize};

/// A random walk of `steps` steps, with increments from the stream `noise` multiplied by `scale`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Walk {
    scale: f64,
    steps: u64,
}

impl Experiment for Walk {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut noise = cell.stream("noise")?;
        let mut position = 0.0;
        let mut checkpoints = cell.checkpoints().iter().peekable();
        for step in 1..=self.steps {
            position += self.scale * (noise.random::<f64>() - 0.5);
            if checkpoints.next_if_eq(&&step).is_some() {
                cell.at(step, &[("place", position)])?;
            }
        }
        cell.scalar("end", position)?;
        Ok(Outcome::Done)
    }
}

/// An experiment that ends as its `kind` axis specifies.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Misbehave {
    kind: String,
}

impl Experiment for Misbehave {
    fn datasets(&self) -> Vec<&'static str> {
        match self.kind.as_str() {
            "absent-data" => vec!["absent"],
            "damaged-data" => vec!["damaged"],
            "data" => vec!["small"],
            "undeclared-data" => vec!["undeclared"],
            _ => Vec::new(),
        }
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        cell.scalar("end", 1.0)?;
        match self.kind.as_str() {
            "panic" => panic!("the walls came in"),
            "bug" => Err(CellError::Bug("a promise was broken".into())),
            "interrupted" => Err(CellError::Interrupted),
            "missing" => Ok(Outcome::Done),
            "diverged" => Ok(Outcome::Diverged { step: 7 }),
            "out-of-budget" => Ok(Outcome::OutOfBudget { step: 8 }),
            "skipped" => Ok(Outcome::Skipped {
                reason: "not today".into(),
            }),
            "data" => {
                cell.scalar("extra", cell.dataset("small")?.row(1)[0])?;
                Ok(Outcome::Done)
            }
            _ => {
                cell.scalar("extra", 2.0)?;
                Ok(Outcome::Done)
            }
        }
    }
}

/// A long random walk that saves snapshots and can interrupt the run on request.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Long {
    steps: u64,
}

/// The step at which [`Long`] sets [`STOP`], or 0 for never.
pub(crate) static INTERRUPT_AT: AtomicU64 = AtomicU64::new(0);
pub(crate) static STOP: AtomicBool = AtomicBool::new(false);
pub(crate) static STEPS_MADE: AtomicU64 = AtomicU64::new(0);

#[derive(Serialize, Deserialize)]
struct LongState {
    step: u64,
    position: f64,
    noise_position: u128,
}

impl Experiment for Long {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut noise = cell.stream("noise")?;
        let (mut step, mut position) = (0, 0.0);
        if let Some(state) = cell.resume::<LongState>() {
            (step, position) = (state.step, state.position);
            noise.set_word_pos(state.noise_position);
        }
        while step < self.steps {
            step += 1;
            position += f64::from(noise.next_u32()) * 1e-10 - 0.2;
            STEPS_MADE.fetch_add(1, Ordering::Relaxed);
            cell.at(step, &[("place", position)])?;
            if step == INTERRUPT_AT.load(Ordering::Relaxed) {
                STOP.store(true, Ordering::Relaxed);
            }
            let state = LongState {
                step,
                position,
                noise_position: noise.get_word_pos(),
            };
            cell.snapshot(&state)?;
        }
        cell.scalar("end", position)?;
        Ok(Outcome::Done)
    }
}

/// Methods that compete on an instance of `size` numbers.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Contest {
    method: u64,
    #[serde(rename = "size")]
    _size: i64,
}

/// The number of instances built.
pub(crate) static MADE: AtomicU64 = AtomicU64::new(0);

#[derive(Deserialize)]
pub(crate) struct Instance {
    size: i64,
}

impl Shared for Instance {
    const STREAMS: &'static [&'static str] = &["noise"];
    type Made = Vec<u64>;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Vec<u64>, CellError> {
        MADE.fetch_add(1, Ordering::Relaxed);
        match self.size {
            -1 => Err(CellError::Bug("no instance of this size".into())),
            -2 => panic!("the instance collapsed"),
            -3 => setup.stream("order").map(|_| Vec::new()),
            size => {
                let mut noise = setup.stream("noise")?;
                Ok((0..size).map(|_| noise.next_u64()).collect())
            }
        }
    }

    fn bytes(made: &Vec<u64>) -> usize {
        8 * made.len()
    }
}

impl Experiment for Contest {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let instance = cell.shared::<Instance>()?;
        let sum = instance
            .iter()
            .fold(self.method, |sum, x| sum.wrapping_add(*x));
        cell.scalar("end", sum as f64)?;
        Ok(Outcome::Done)
    }
}

/// Four methods on instances of these sizes, two replicates.
pub(crate) fn contest(sizes: &[i64]) -> ExperimentSpec {
    let methods = (1..=4).map(Value::from).collect();
    let sizes = sizes.iter().map(|size| Value::from(*size)).collect();
    let noise = Scope::Axes(vec!["size".into()]);
    ExperimentSpec {
        metrics: Declared {
            scalars: vec!["end".into()],
            curves: Vec::new(),
        },
        record: None,
        replicates: PerSize::same(2),
        streams: BTreeMap::from([("noise".into(), noise), ("order".into(), Scope::Paper)]),
        ..experiment("contest", &[("method", methods), ("size", sizes)])
    }
}

pub(crate) static TOY: Paper = Paper {
    slug: "toy",
    manifest: "",
    experiments: &[
        Runner::of::<Walk>("walk"),
        Runner::of::<Walk>("stroll"),
        Runner::of::<Misbehave>("misbehave"),
        Runner::of::<Long>("long"),
        Runner::of::<Contest>("contest").sharing::<Instance>(),
    ],
    checks: &[],
};

/// A manifest of the toy paper with the given experiments.
pub(crate) fn manifest(experiments: Vec<ExperimentSpec>) -> Manifest {
    Manifest {
        paper: PaperInfo {
            slug: "toy".into(),
            title: "Toy".into(),
            authors: vec!["A. Uthor".into()],
            year: 2026,
            venue: "nowhere".into(),
            ..PaperInfo::default()
        },
        experiments,
        ..Manifest::default()
    }
}

fn experiment(name: &str, axes: &[(&str, Vec<Value>)]) -> ExperimentSpec {
    ExperimentSpec {
        name: name.into(),
        runs: name.into(),
        axes: axes
            .iter()
            .map(|(axis, values)| ((*axis).to_owned(), PerSize::same(values.clone())))
            .collect(),
        replicates: PerSize::same(1),
        streams: BTreeMap::from([("noise".into(), Scope::Experiment)]),
        metrics: Declared {
            scalars: vec!["end".into()],
            curves: vec!["place".into()],
        },
        record: Some(Schedule {
            spacing: Spacing::PerDecade(2),
            until: "steps".into(),
            from_zero: false,
        }),
        ..ExperimentSpec::default()
    }
}

/// Two scales, two replicates, a hundred steps.
pub(crate) fn walk() -> ExperimentSpec {
    let scales = vec![Value::from(1), Value::from(2.5)];
    ExperimentSpec {
        replicates: PerSize::same(2),
        ..experiment("walk", &[("scale", scales), ("steps", vec![100.into()])])
    }
}

pub(crate) fn misbehave(kinds: &[&str]) -> ExperimentSpec {
    let kinds = kinds.iter().map(|kind| Value::from(*kind)).collect();
    ExperimentSpec {
        metrics: Declared {
            scalars: vec!["end".into(), "extra".into()],
            curves: Vec::new(),
        },
        record: None,
        datasets: vec!["absent".into(), "damaged".into(), "small".into()],
        ..experiment("misbehave", &[("kind", kinds)])
    }
}

pub(crate) fn long(steps: i64) -> ExperimentSpec {
    experiment("long", &[("steps", vec![steps.into()])])
}

pub(crate) const SEED: u64 = 7;

/// The build facts of the toy paper.
pub(crate) const TOY_FACTS: PaperFacts = PaperFacts {
    slug: "toy",
    sources: "toy",
    shared: "cell",
    packages: "none",
};

/// Build facts that cover only the toy paper.
pub(crate) const FACTS: BuildFacts = BuildFacts {
    papers: &[TOY_FACTS],
    ..BuildFacts::UNSTATED
};

/// Opens an engine on the `runs` and `datasets` subdirectories of `folder`.
pub(crate) fn engine(folder: &Path) -> Engine {
    engine_built_from(folder, FACTS)
}

pub(crate) fn engine_built_from(folder: &Path, facts: BuildFacts) -> Engine {
    Engine::open(folder.join("runs"), folder.join("datasets"), facts).expect("it opens")
}

pub(crate) fn work(manifest: &Manifest) -> Work<'_> {
    Work::whole(&TOY, manifest, Size::Smoke, SEED)
}

pub(crate) fn plan<'a>(engine: &Engine, manifest: &'a Manifest) -> Plan<'a> {
    engine.plan([work(manifest)]).expect("it fits")
}

pub(crate) fn threads(count: usize) -> NonZeroUsize {
    NonZeroUsize::new(count).expect("not zero")
}

/// Opens the store, runs the whole manifest on two threads and closes the store.
pub(crate) fn run(folder: &Path, manifest: &Manifest) -> (RunTable, Summary) {
    let engine = engine(folder);
    run_with(&engine, manifest)
}

pub(crate) fn run_with(engine: &Engine, manifest: &Manifest) -> (RunTable, Summary) {
    let stop = AtomicBool::new(false);
    let options = Options {
        threads: threads(2),
        ..Options::new(&stop)
    };
    let execution = engine
        .execute(&plan(engine, manifest), &options)
        .expect("the store can be written");
    split(execution)
}

pub(crate) fn split(mut execution: Execution) -> (RunTable, Summary) {
    let table = execution.tables.remove("toy").expect("it was planned");
    (table, execution.summary)
}

/// Returns the path of the store's only segment.
pub(crate) fn only_segment(folder: &Path) -> std::path::PathBuf {
    folder.join("runs/segments/000001.log")
}

/// A progress observer that records all events.
#[derive(Default)]
pub(crate) struct Ears {
    pub(crate) finished: Mutex<Vec<(Cell, &'static str, bool)>>,
    pub(crate) notices: Mutex<Vec<String>>,
}

impl Progress for Ears {
    fn finished(&self, finished: &Finished<'_>) {
        let event = (
            finished.cell.clone(),
            finished.outcome.name(),
            finished.cached,
        );
        self.finished.lock().expect("no panic").push(event);
    }

    fn notice(&self, message: &str) {
        self.notices.lock().expect("no panic").push(message.into());
    }
}
