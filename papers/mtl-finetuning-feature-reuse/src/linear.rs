//! Experiments on diagonal linear networks. Each struct's fields are its axes.
//!
//! β holds the main task's coefficients and a the auxiliary task's.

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

use crate::diagonal::{Descent, Trained, finetuned, symmetric};
use crate::penalty::{
    Finetuning, checked as check_interpolates, distance, finetuning_order, least_joint_norm,
    measured as measure_penalty, min_l1_on_support, mixed_decades, multi_task_order, readout_only,
};
use crate::tasks::{Counts as FeatureCounts, Tasks};

/// The initialisation scale g of all weights.
pub(crate) const INITIAL_SCALE: f64 = 1e-3;

/// The number of features that the main task uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Features {
    Few,
    /// As many as the auxiliary task.
    All,
}

/// A set-up that draws a pair of tasks.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct TaskPair {
    /// The input dimension D.
    inputs: BoundedInt<2, 100_000>,
    /// The number of samples n of the main task.
    samples: BoundedInt<2, 10_000>,
    /// The number of features of the auxiliary task.
    pretrained_features: BoundedInt<1, 100_000>,
    /// The number of features that `few` means.
    few_features: BoundedInt<1, 100_000>,
    features: Features,
    /// The fraction of the main task's features that the auxiliary task also uses.
    common: Fraction,
}

impl TaskPair {
    fn counts(&self) -> FeatureCounts {
        let auxiliary = self.pretrained_features.size();
        let main = match self.features {
            Features::Few => self.few_features.size(),
            Features::All => auxiliary,
        };
        FeatureCounts {
            dimension: self.inputs.size(),
            auxiliary,
            main,
            common: (*self.common * main as f64) as usize,
        }
    }
}

/// A pair of tasks, and the result of training on the main task alone.
pub(crate) struct PreparedPair {
    tasks: Tasks,
    single_task: Trained,
    /// The minimum ℓ1 norm solution, computed lazily. It does not depend on the strength.
    min_norm: OnceLock<Vec<f64>>,
}

impl Shared for TaskPair {
    const STREAMS: &'static [&'static str] = &["tasks"];

    type Made = PreparedPair;

    fn validate(&self) -> Result<(), AxisError> {
        let counts = self.counts();
        let used_features = counts.auxiliary + counts.main - counts.common;
        if counts.common <= counts.auxiliary && used_features <= counts.dimension {
            return Ok(());
        }
        let message = format!(
            "the two tasks use {used_features} features; raise `inputs`, or change `pretrained-features` or `few-features`"
        );
        Err(AxisError::invalid("inputs", message))
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<PreparedPair, CellError> {
        let rng = &mut setup.stream("tasks")?;
        let tasks = Tasks::draw(self.counts(), self.samples.size(), rng)
            .map_err(|error| CellError::Bug(error.to_string()))?;

        let zero = vec![0.0; self.inputs.size()];
        let g = INITIAL_SCALE;
        let start = vec![[g, g, g, g, 0.0, 0.0]; zero.len()];
        let descent = Descent::new(1.0 / tasks.samples.curvature, TOLERANCE, 200_000);
        let single_task = descent.train::<f32>(&tasks.samples, &start, &zero);

        Ok(PreparedPair {
            tasks,
            single_task,
            min_norm: OnceLock::new(),
        })
    }

    fn bytes(prepared: &PreparedPair) -> usize {
        8 * prepared.tasks.samples.inputs.len()
    }
}

/// The loss at which training stops.
const TOLERANCE: f64 = 1e-6;

fn scaled(vector: &[f64], factor: f64) -> Vec<f64> {
    vector.iter().map(|x| factor * x).collect()
}

/// Returns the largest step size at which descent on both tasks is stable.
fn joint_step_size(tasks: &Tasks, auxiliary: &[f64], main_weight: f64) -> f64 {
    let largest = auxiliary.iter().fold(0.0_f64, |max, a| max.max(a.abs()));
    let curvature = main_weight * tasks.samples.curvature;
    1.0 / (curvature.max(2.0) * (2.0 * largest).max(1.0))
}

/// The number of auxiliary samples in the authors' experiments. It only sets the tasks' weights,
/// since the auxiliary loss here is the population loss.
const AUXILIARY_SAMPLES: f64 = 1024.0;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    SingleTask,
    /// Multi-task learning on the sum of the two mean losses.
    MultiTask,
    /// Multi-task learning on one mean over the samples of both tasks, as in the authors' code.
    MultiTaskPooled,
    Finetuned,
    ReadoutOnly,
    /// Like `ReadoutOnly`, without pretraining.
    SingleTaskReadout,
    /// The solution with minimum Σ |β|, computed without training.
    LeastNorm,
    /// Like `LeastNorm`, with a much larger penalty outside the pretrained features.
    LeastNormPretrained,
    /// The solution with minimum Σ √(β² + a²), computed without training.
    LeastJointNorm,
}

/// Measures the error on the main task.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct DiagonalLearning {
    method: Method,
    /// The strength ρ by which the auxiliary vector is multiplied, after pretraining or from the
    /// start.
    strength: Positive,
}

/// Up to this strength, multi-task learning gives the same result as single-task learning.
const NEGLIGIBLE_STRENGTH: f64 = 0.1;

/// Trains on both tasks from small weights.
fn train_jointly(tasks: &Tasks, auxiliary: &[f64], main_weight: f64) -> Trained {
    let start = vec![[INITIAL_SCALE; 6]; auxiliary.len()];
    let step_size = joint_step_size(tasks, auxiliary, main_weight);
    let descent = Descent::new(step_size, TOLERANCE, 60_000);
    descent.train_weighted::<f32>(&tasks.samples, &start, auxiliary, main_weight)
}

impl DiagonalLearning {
    /// Runs the method. `auxiliary` is already multiplied by the strength.
    fn solve(&self, prepared: &PreparedPair, auxiliary: &[f64]) -> Result<Trained, CellError> {
        let tasks = &prepared.tasks;
        let samples = &tasks.samples;
        let strength = *self.strength;
        let zero = vec![0.0; auxiliary.len()];

        let solution = match self.method {
            Method::MultiTask if strength > NEGLIGIBLE_STRENGTH => {
                return Ok(train_jointly(tasks, auxiliary, 1.0));
            }
            Method::MultiTaskPooled => {
                let main_weight = samples.targets.len() as f64 / AUXILIARY_SAMPLES;
                return Ok(train_jointly(tasks, auxiliary, main_weight));
            }
            Method::SingleTask | Method::MultiTask => return Ok(prepared.single_task.clone()),
            Method::Finetuned => {
                let start = finetuned(&tasks.auxiliary, INITIAL_SCALE, sqrt(strength));
                let step_size = 1.0 / (samples.curvature * strength.max(1.0));
                let descent = Descent::new(step_size, TOLERANCE, 200_000);
                return Ok(descent.train::<f32>(samples, &start, &zero));
            }
            Method::ReadoutOnly => readout_only(samples, &tasks.auxiliary, INITIAL_SCALE),
            Method::SingleTaskReadout => readout_only(samples, &zero, INITIAL_SCALE),
            Method::LeastNorm => prepared
                .min_norm
                .get_or_init(|| least_joint_norm(samples, &zero))
                .clone(),
            Method::LeastNormPretrained => min_l1_on_support(samples, auxiliary),
            Method::LeastJointNorm => least_joint_norm(samples, auxiliary),
        };

        // A direct solver has no training loss or steps.
        Ok(Trained {
            solution: check_interpolates(samples, solution)?,
            ..Trained::default()
        })
    }
}

impl Experiment for DiagonalLearning {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let prepared = cell.shared::<TaskPair>()?;
        let tasks = &prepared.tasks;
        let auxiliary = scaled(&tasks.auxiliary, *self.strength);
        let trained = self.solve(&prepared, &auxiliary)?;

        let on_support: Vec<f64> = trained
            .solution
            .iter()
            .zip(&auxiliary)
            .filter(|(_, a)| a.abs() > 0.0)
            .map(|(x, _)| *x)
            .collect();
        let reused_norm_ratio = norm(&on_support) / norm(&trained.solution);

        cell.scalars(&[
            ("error", tasks.error(&trained.solution)),
            // The fraction of ‖β‖² on the auxiliary task's features.
            ("reused", reused_norm_ratio * reused_norm_ratio),
            ("loss", trained.loss),
            ("steps", trained.steps as f64),
        ])?;
        Ok(Outcome::Done)
    }
}

/// Returns the tasks with the auxiliary coefficients randomly rescaled.
fn with_uneven_auxiliary(cell: &CellContext<'_>, tasks: &Tasks) -> Result<Tasks, CellError> {
    let rng = &mut cell.substream("tasks", "sizes")?;
    let mut tasks = tasks.clone();
    for a in &mut tasks.auxiliary {
        *a *= uniform(rng, 0.3, 2.0);
    }
    Ok(tasks)
}

/// Measures the distance between the finetuned solution and the minimiser of the penalty.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct FinetuningBias {
    /// The factor s by which the pretrained weights are multiplied.
    scaling: Positive,
    /// The product c of the step size and the loss's largest curvature.
    step: Positive,
    /// A multiplier for the penalty's scale k.
    factor: Positive,
    /// Whether both first-layer weights of a feature start at √|a| instead of their pretrained values.
    /// If given, the penalty has the scale k = s²(|a| + g²)/2 of the authors' plotting code.
    symmetric: Option<bool>,
}

impl Experiment for FinetuningBias {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let tasks = with_uneven_auxiliary(cell, &cell.shared::<TaskPair>()?.tasks)?;
        let a = &tasks.auxiliary;
        let g = INITIAL_SCALE;
        let s = *self.scaling;
        let start = if self.symmetric == Some(true) {
            symmetric(a, g, s)
        } else {
            finetuned(a, g, s)
        };

        let mut penalty = match self.symmetric {
            Some(_) => Finetuning::plotted(a, g, s),
            None => Finetuning::new(&start),
        };
        penalty.k = scaled(&penalty.k, *self.factor);
        let minimiser = check_interpolates(&tasks.samples, penalty.minimiser(&tasks.samples))?;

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

/// Measures the distance between the multi-task solution and the minimiser of the joint norm.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct MultiTaskBias {
    weight_decay: NonNegative,
}

impl Experiment for MultiTaskBias {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let tasks = with_uneven_auxiliary(cell, &cell.shared::<TaskPair>()?.tasks)?;
        let minimiser = least_joint_norm(&tasks.samples, &tasks.auxiliary);
        let minimiser = check_interpolates(&tasks.samples, minimiser)?;

        let decay = *self.weight_decay;
        // Weaker weight decay needs more steps.
        let steps = if decay > 0.0 { 120.0 / decay } else { 4e4 };
        let step_size = 0.5 * joint_step_size(&tasks, &tasks.auxiliary, 1.0);
        let descent = Descent {
            momentum: 0.9,
            decay,
            ..Descent::new(step_size, 0.0, steps as usize)
        };

        let start = vec![[INITIAL_SCALE; 6]; minimiser.len()];
        let trained = descent.train::<f64>(&tasks.samples, &start, &tasks.auxiliary);
        cell.scalar("distance", distance(&trained.solution, &minimiser))?;
        Ok(Outcome::Done)
    }
}

/// Measures the order of the penalty on networks with a single coordinate.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct PenaltyOrder {
    /// The ratio a/β.
    ratio: Positive,
    /// The value to which v is reset after pretraining.
    readout: Positive,
}

impl Experiment for PenaltyOrder {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        /// The step in ln a of the central difference.
        const LOG_STEP: f64 = 0.02;

        let exponent = uniform(&mut cell.stream("targets")?, -1.0, 0.5);
        let beta = exp(exponent * std::f64::consts::LN_10);
        let penalty =
            |change: f64| measure_penalty(*self.ratio * beta * exp(change), beta, *self.readout);
        let [value, derivative] = penalty(0.0);
        let order = beta * derivative / value;
        let dependence = log(penalty(LOG_STEP)[0] / penalty(-LOG_STEP)[0]) / (2.0 * LOG_STEP);

        cell.scalars(&[
            // The log-log slopes of the penalty in β (`order`) and in a (`dependence`).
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

/// Counts the decades of auxiliary strength in which finetuning beats every method that favours
/// only sparse or only pretrained features, minus the same count for multi-task learning.
pub(crate) const WINNING_RANGE: Check = Check {
    name: "range",
    evaluate: winning_range,
};

fn winning_range(view: &CheckView<'_>) -> f64 {
    /// A method wins if its error is at most this fraction of the others' minimum error.
    const WIN_RATIO: f64 = 0.75;
    /// The number of strengths per decade.
    const STRENGTHS_PER_DECADE: f64 = 2.0;

    // The minimum errors at each strength: finetuning, multi-task learning, and the others.
    let mut min: BTreeMap<Option<String>, [f64; 3]> = BTreeMap::new();
    for (axes, run) in &view.runs {
        let method = match axes.get("method").and_then(Value::as_text) {
            Some("finetuned") => 0,
            Some("multi-task" | "multi-task-pooled" | "least-joint-norm") => 1,
            _ => 2,
        };
        let strength = axes.get("strength").map(ToString::to_string);
        let min = &mut min.entry(strength).or_insert([f64::INFINITY; 3])[method];
        *min = min.min(run.records.scalars["error"]);
    }

    let mut lead = 0.0;
    for [finetuned, multi_task, others] in min.into_values() {
        lead += f64::from(finetuned <= WIN_RATIO * others);
        lead -= f64::from(multi_task <= WIN_RATIO * others);
    }
    lead / STRENGTHS_PER_DECADE
}
