//! What is asked of diagonal linear networks: one struct for each question. The fields are the axes.

use std::collections::BTreeMap;
use std::sync::OnceLock;

use harness_cell::ranges::{BoundedInt, Fraction, NonNegative, Positive};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Check, CheckView, Experiment, Outcome, Setup,
    Shared, Value,
};
use harness_numerics::elementary::exp;
use harness_numerics::kernels::norm;
use harness_numerics::random::uniform;
use libm::{log, sqrt};
use serde::Deserialize;

use crate::diagonal::{Descent, Trained, finetuned};
use crate::penalty::{
    Finetuning, checked, distance, finetuning_order, least_joint_norm, measured, mixed_decades,
    multi_task_order, readout_only,
};
use crate::tasks::{Counts, Tasks};

/// g: the size of all weights before any training.
pub(crate) const SMALL: f64 = 1e-3;

/// How many features the main task uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Features {
    Few,
    /// As many as the auxiliary task.
    All,
}

/// A pair of tasks.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Pair {
    /// D.
    inputs: BoundedInt<2, 100_000>,
    /// n.
    samples: BoundedInt<2, 10_000>,
    /// Of the auxiliary task.
    pretrained_features: BoundedInt<1, 100_000>,
    /// What `few` is.
    few_features: BoundedInt<1, 100_000>,
    features: Features,
    /// The share of these that the auxiliary task uses, too.
    common: Fraction,
}

impl Pair {
    fn counts(&self) -> Counts {
        let auxiliary = self.pretrained_features.size();
        let main = match self.features {
            Features::Few => self.few_features.size(),
            Features::All => auxiliary,
        };
        Counts {
            dimension: self.inputs.size(),
            auxiliary,
            main,
            common: (*self.common * main as f64) as usize,
        }
    }
}

/// A pair of tasks, and what is learnt from the main task alone.
pub(crate) struct Made {
    tasks: Tasks,
    single_task: Trained,
    /// The same at every strength; found when it is first asked for.
    least_norm: OnceLock<Vec<f64>>,
}

impl Shared for Pair {
    const STREAMS: &'static [&'static str] = &["tasks"];

    type Made = Made;

    fn validate(&self) -> Result<(), AxisError> {
        let counts = self.counts();
        let used = counts.auxiliary + counts.main - counts.common;
        if counts.common <= counts.auxiliary && used <= counts.dimension {
            return Ok(());
        }
        let message = format!("both tasks need {used} features");
        Err(AxisError::invalid("inputs", message))
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Made, CellError> {
        let rng = &mut setup.stream("tasks")?;
        let tasks = Tasks::draw(self.counts(), self.samples.size(), rng)
            .map_err(|error| CellError::Bug(error.to_string()))?;
        let zero = vec![0.0; self.inputs.size()];
        let start = vec![[SMALL, SMALL, SMALL, SMALL, 0.0, 0.0]; zero.len()];
        let descent = Descent::new(1.0 / tasks.samples.curvature, TOLERANCE, 200_000);
        let single_task = descent.train::<f32>(&tasks.samples, &start, &zero);
        Ok(Made {
            tasks,
            single_task,
            least_norm: OnceLock::new(),
        })
    }

    fn bytes(made: &Made) -> usize {
        8 * made.tasks.samples.inputs.len()
    }
}

/// The loss at which training ends.
const TOLERANCE: f64 = 1e-6;

fn scaled(vector: &[f64], factor: f64) -> Vec<f64> {
    vector.iter().map(|x| factor * x).collect()
}

/// The largest step size for which descent on both tasks is stable.
fn joint_step_size(tasks: &Tasks, auxiliary: &[f64]) -> f64 {
    let largest = auxiliary.iter().fold(0.0_f64, |most, a| most.max(a.abs()));
    1.0 / (tasks.samples.curvature.max(2.0) * (2.0 * largest).max(1.0))
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    SingleTask,
    MultiTask,
    Finetuned,
    ReadoutOnly,
    /// Not trained: the least Σ |β|.
    LeastNorm,
    /// Not trained: the least Σ √(β² + a²).
    LeastJointNorm,
}

/// How well is the main task learnt?
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Learn {
    method: Method,
    /// ρ: what the auxiliary vector is multiplied by, after pretraining or from the start.
    strength: Positive,
}

/// Up to this strength, learning both tasks at once gives the same as learning the main one alone.
const NEGLIGIBLE: f64 = 0.1;

impl Experiment for Learn {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let made = cell.shared::<Pair>()?;
        let (tasks, samples) = (&made.tasks, &made.tasks.samples);
        let strength = *self.strength;
        let auxiliary = scaled(&tasks.auxiliary, strength);
        let zero = vec![0.0; auxiliary.len()];
        let direct = |solution| {
            checked(samples, solution).map(|solution| Trained {
                solution,
                ..Trained::default()
            })
        };
        let trained = match self.method {
            Method::MultiTask if strength > NEGLIGIBLE => {
                let start = vec![[SMALL; 6]; zero.len()];
                let step_size = joint_step_size(tasks, &auxiliary);
                let descent = Descent::new(step_size, TOLERANCE, 60_000);
                descent.train::<f32>(samples, &start, &auxiliary)
            }
            Method::SingleTask | Method::MultiTask => made.single_task.clone(),
            Method::Finetuned => {
                let start = finetuned(&tasks.auxiliary, SMALL, sqrt(strength));
                let step_size = 1.0 / (samples.curvature * strength.max(1.0));
                let descent = Descent::new(step_size, TOLERANCE, 200_000);
                descent.train::<f32>(samples, &start, &zero)
            }
            Method::ReadoutOnly => direct(readout_only(samples, &tasks.auxiliary, SMALL))?,
            Method::LeastNorm => {
                let find = || least_joint_norm(samples, &zero);
                direct(made.least_norm.get_or_init(find).clone())?
            }
            Method::LeastJointNorm => direct(least_joint_norm(samples, &auxiliary))?,
        };
        let known = trained.solution.iter().zip(&auxiliary);
        let known: Vec<f64> = known
            .filter(|(_, a)| a.abs() > 0.0)
            .map(|(x, _)| *x)
            .collect();
        let reused = norm(&known) / norm(&trained.solution);
        cell.scalars(&[
            ("error", tasks.error(&trained.solution)),
            ("reused", reused * reused),
            ("loss", trained.loss),
            ("steps", trained.steps as f64),
        ])?;
        Ok(Outcome::Done)
    }
}

/// The tasks with features of the auxiliary task that differ in size.
fn with_uneven_auxiliary(cell: &CellContext<'_>, tasks: &Tasks) -> Result<Tasks, CellError> {
    let rng = &mut cell.substream("tasks", "sizes")?;
    let mut tasks = tasks.clone();
    for a in &mut tasks.auxiliary {
        *a *= uniform(rng, 0.3, 2.0);
    }
    Ok(tasks)
}

/// How far from the least penalty does finetuning end?
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Minimise {
    /// s: what pretrained weights are multiplied by.
    scaling: Positive,
    /// c: the step size times the loss's largest curvature.
    step: Positive,
    /// What k is multiplied by.
    factor: Positive,
}

impl Experiment for Minimise {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let tasks = with_uneven_auxiliary(cell, &cell.shared::<Pair>()?.tasks)?;
        let start = finetuned(&tasks.auxiliary, SMALL, *self.scaling);
        let mut penalty = Finetuning::new(&start);
        penalty.k = scaled(&penalty.k, *self.factor);
        let minimiser = checked(&tasks.samples, penalty.minimiser(&tasks.samples))?;
        let descent = Descent::new(*self.step / tasks.samples.curvature, 1e-12, 400_000);
        let zero = vec![0.0; start.len()];
        let trained = descent.train::<f64>(&tasks.samples, &start, &zero);
        cell.scalars(&[
            ("distance", distance(&trained.solution, &minimiser)),
            ("steps", trained.steps as f64),
        ])?;
        Ok(Outcome::Done)
    }
}

/// How far from the least joint norm do both tasks at once end?
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Decay {
    weight_decay: NonNegative,
}

impl Experiment for Decay {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let tasks = with_uneven_auxiliary(cell, &cell.shared::<Pair>()?.tasks)?;
        let minimiser = least_joint_norm(&tasks.samples, &tasks.auxiliary);
        let minimiser = checked(&tasks.samples, minimiser)?;
        let decay = *self.weight_decay;
        // The less it decays, the longer it takes.
        let steps = if decay > 0.0 { 120.0 / decay } else { 4e4 };
        let step_size = 0.5 * joint_step_size(&tasks, &tasks.auxiliary);
        let descent = Descent {
            momentum: 0.9,
            decay,
            ..Descent::new(step_size, 0.0, steps as usize)
        };
        let start = vec![[SMALL; 6]; minimiser.len()];
        let trained = descent.train::<f64>(&tasks.samples, &start, &tasks.auxiliary);
        cell.scalar("distance", distance(&trained.solution, &minimiser))?;
        Ok(Outcome::Done)
    }
}

/// What are the orders of a penalty that is measured on networks of one weight?
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Order {
    /// a/β.
    ratio: Positive,
    /// What v is reset to after pretraining.
    readout: Positive,
}

impl Experiment for Order {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        /// Half the difference of ln a in a difference quotient.
        const CHANGE: f64 = 0.02;
        let exponent = uniform(&mut cell.stream("targets")?, -1.0, 0.5);
        let beta = exp(exponent * std::f64::consts::LN_10);
        let penalty = |change: f64| measured(*self.ratio * beta * exp(change), beta, *self.readout);
        let [value, slope] = penalty(0.0);
        let order = beta * slope / value;
        let dependence = log(penalty(CHANGE)[0] / penalty(-CHANGE)[0]) / (2.0 * CHANGE);
        cell.scalars(&[
            ("order", order),
            ("dependence", dependence),
            ("gap", (order + dependence - 1.0).abs()),
            ("finetuning-formula", finetuning_order(*self.ratio)),
            ("multi-task-formula", multi_task_order(*self.ratio)),
            ("finetuning-decades", mixed_decades(finetuning_order)),
            ("multi-task-decades", mixed_decades(multi_task_order)),
        ])?;
        Ok(Outcome::Done)
    }
}

/// In how many more decades of the auxiliary task's strength finetuning beats all methods that look
/// for sparse features or for pretrained ones only, than learning both tasks at once does.
pub(crate) const RANGE: Check = Check {
    name: "range",
    evaluate: range,
};

fn range(view: &CheckView<'_>) -> f64 {
    /// Of the least error of the others.
    const BETTER: f64 = 0.75;
    /// Strengths in a decade.
    const DENSITY: f64 = 2.0;
    // The least errors by strength: finetuning, both tasks at once, the others.
    let mut least: BTreeMap<Option<String>, [f64; 3]> = BTreeMap::new();
    for (axes, run) in &view.runs {
        let method = match axes.get("method").and_then(Value::as_text) {
            Some("finetuned") => 0,
            Some("multi-task" | "least-joint-norm") => 1,
            _ => 2,
        };
        let strength = axes.get("strength").map(ToString::to_string);
        let least = &mut least.entry(strength).or_insert([f64::INFINITY; 3])[method];
        *least = least.min(run.records.scalars["error"]);
    }
    let is_better = |method: usize| move |e: &&[f64; 3]| e[method] <= BETTER * e[2];
    let wins = |method: usize| least.values().filter(is_better(method)).count() as f64;
    (wins(0) - wins(1)) / DENSITY
}
