//! Experiments on small ReLU networks.

use harness_cell::ranges::{BoundedInt, Fraction, Positive};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use kit_spectra::{Matrix, orthonormal};
use libm::{ceil, sqrt};
use serde::Deserialize;

use crate::linear::INITIAL_SCALE;
use crate::relu::{
    Examples, fitted_readout, random_weights, relative_error, train, train_towards, train_weighted,
};
use crate::relu_penalty::network_penalty;
use crate::tasks::on_sphere;

/// The mean squared error at which training stops.
const TOLERANCE: f32 = 1e-4;

/// The decreasing weights λ of the explicit penalty, each with four times the steps in which it decays a weight by e.
const PENALTY_PATH: [(f32, usize); 2] = [(5e-3, 4000), (1e-3, 20_000)];

const TEST_SAMPLES: usize = 2000;

/// A set-up with an auxiliary task and a network pretrained on it.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Pretraining {
    /// The input dimension d.
    inputs: BoundedInt<2, 1000>,
    /// The number of units U of the teacher network that labels the samples.
    teacher_units: BoundedInt<1, 500>,
    hidden_units: BoundedInt<1, 10_000>,
    auxiliary_samples: BoundedInt<1, 100_000>,
}

pub(crate) struct Pretrained {
    /// The auxiliary teacher's units, followed by equally many that are orthogonal to them.
    directions: Matrix,
    auxiliary: Examples,
    /// The initial hidden layer, and an initial readout for each task.
    initial_weights: (Vec<f32>, [Vec<f32>; 2]),
    /// The hidden layer after pretraining.
    hidden: Vec<f32>,
}

/// Returns a readout of alternating weights ±√(2/units).
fn readout(units: usize) -> Vec<f64> {
    let magnitude = sqrt(2.0 / units as f64);
    let signs = [magnitude, -magnitude].into_iter().cycle();
    signs.take(units).collect()
}

impl Shared for Pretraining {
    const STREAMS: &'static [&'static str] = &["networks"];

    type Made = Pretrained;

    fn validate(&self) -> Result<(), AxisError> {
        if 2 * self.teacher_units.size() <= self.inputs.size() {
            return Ok(());
        }
        let message = format!("two teachers need {} inputs", 2 * self.teacher_units.size());
        Err(AxisError::invalid("inputs", message))
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Pretrained, CellError> {
        let rng = &mut setup.stream("networks")?;
        let (inputs, units) = (self.inputs.size(), self.teacher_units.size());
        let directions = orthonormal(2 * units, inputs, rng);
        let samples = on_sphere(self.auxiliary_samples.size(), inputs, rng);
        let teacher = (0..units).map(|unit| directions.row(unit).to_vec());
        let teacher: Vec<Vec<f64>> = teacher.collect();
        let auxiliary = Examples::new(&samples, &teacher, &readout(units));
        let initial_weights = random_weights(inputs, self.hidden_units.size(), INITIAL_SCALE, rng);
        let (mut hidden, [mut auxiliary_readout, _]) = initial_weights.clone();
        train(
            &mut hidden,
            [&mut auxiliary_readout],
            [&auxiliary],
            TOLERANCE,
        );
        Ok(Pretrained {
            directions,
            auxiliary,
            initial_weights,
            hidden,
        })
    }

    fn bytes(pretrained: &Pretrained) -> usize {
        4 * (pretrained.auxiliary.inputs.len() + 3 * pretrained.hidden.len())
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    SingleTask,
    /// Multi-task learning on the sum of the two mean losses.
    MultiTask,
    /// Multi-task learning with each task weighted by its number of samples, as in the authors' code.
    MultiTaskPooled,
    Finetuned,
    /// Finetuning, followed by an explicit minimisation of its penalty among the networks that fit the samples.
    MinimumPenalty,
    ReadoutOnly,
}

/// Measures the test error on the main task.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct ReluLearning {
    method: Method,
    inputs: BoundedInt<2, 1000>,
    teacher_units: BoundedInt<1, 500>,
    /// The correlation of each unit of the main teacher with its counterpart in the auxiliary
    /// teacher.
    correlation: Fraction,
    /// The fraction of the auxiliary teacher's units that have a counterpart in the main teacher.
    used: Fraction,
    samples: BoundedInt<1, 10_000>,
    /// The factor s by which the pretrained weights and the new readout are multiplied.
    scaling: Positive,
}

impl Experiment for ReluLearning {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let pretrained = cell.shared::<Pretraining>()?;
        let (d, c) = (self.inputs.size(), *self.correlation);
        let units = self.teacher_units.size();
        let used = ceil(*self.used * units as f64).max(1.0) as usize;
        let unit = |index: usize| {
            let [original, orthogonal] =
                [index, units + index].map(|row| pretrained.directions.row(row));
            let mix = |(a, b): (&f64, &f64)| c * a + sqrt(1.0 - c * c) * b;
            original.iter().zip(orthogonal).map(mix).collect()
        };
        let teacher: Vec<Vec<f64>> = (0..used).map(unit).collect();
        let examples = |name: &str, count: usize| -> Result<Examples, CellError> {
            let inputs = on_sphere(count, d, &mut cell.substream("networks", name)?);
            Ok(Examples::new(&inputs, &teacher, &readout(used)))
        };
        let main = examples("main", self.samples.size())?;
        let (mut hidden, [mut auxiliary_readout, mut main_readout]) =
            pretrained.initial_weights.clone();
        match self.method {
            Method::SingleTask => train(&mut hidden, [&mut main_readout], [&main], TOLERANCE),
            Method::MultiTask => {
                let tasks = [&main, &pretrained.auxiliary];
                train(
                    &mut hidden,
                    [&mut main_readout, &mut auxiliary_readout],
                    tasks,
                    TOLERANCE,
                );
            }
            Method::MultiTaskPooled => {
                let tasks = [&main, &pretrained.auxiliary];
                let counts = tasks.map(|task| task.targets.len() as f32);
                let weights = counts.map(|count| count / counts[0].max(counts[1]));
                let readouts = [&mut main_readout, &mut auxiliary_readout];
                train_weighted(&mut hidden, readouts, tasks, weights, TOLERANCE);
            }
            Method::Finetuned | Method::MinimumPenalty => {
                let scaling = *self.scaling as f32;
                hidden = pretrained.hidden.iter().map(|w| scaling * w).collect();
                for weight in &mut main_readout {
                    *weight *= scaling;
                }
                let start = hidden.clone();
                train(&mut hidden, [&mut main_readout], [&main], TOLERANCE);
                if self.method == Method::MinimumPenalty {
                    for stage in PENALTY_PATH {
                        train_towards(&mut hidden, &mut main_readout, &start, &main, stage);
                    }
                    train(&mut hidden, [&mut main_readout], [&main], TOLERANCE);
                }
            }
            Method::ReadoutOnly => {
                hidden.clone_from(&pretrained.hidden);
                main_readout = fitted_readout(&hidden, &main);
            }
        }
        let error = relative_error(&hidden, &main_readout, &examples("test", TEST_SAMPLES)?);
        cell.scalar("error", error)?;
        let start: Vec<f32> = pretrained
            .hidden
            .iter()
            .map(|w| *self.scaling as f32 * w)
            .collect();
        cell.scalar("penalty", network_penalty(&hidden, &main_readout, &start))?;
        cell.scalar(
            "training-error",
            relative_error(&hidden, &main_readout, &main),
        )?;
        Ok(Outcome::Done)
    }
}
