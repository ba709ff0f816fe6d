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
    Examples, fitted_readout, random_weights, relative_error, train, train_weighted,
};
use crate::relu_minimiser::{MAX_STEPS, minimise_penalty};
use crate::relu_penalty::network_penalty;
use crate::tasks::on_sphere;

/// The mean squared error at which training stops.
const TOLERANCE: f32 = 1e-4;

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
        let message = format!(
            "must be at least {}, which is twice `teacher-units`",
            2 * self.teacher_units.size()
        );
        Err(AxisError::invalid("inputs", message))
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Pretrained, CellError> {
        let rng = &mut setup.stream("networks")?;
        let (inputs, units) = (self.inputs.size(), self.teacher_units.size());
        let directions = orthonormal(2 * units, inputs, rng);
        let samples = on_sphere(self.auxiliary_samples.size(), inputs, rng);
        let teacher: Vec<Vec<f64>> = (0..units)
            .map(|unit| directions.row(unit).to_vec())
            .collect();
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

impl ReluLearning {
    /// Returns the main teacher's units, which have the correlation c with the auxiliary teacher's.
    fn teacher(&self, directions: &Matrix) -> Vec<Vec<f64>> {
        let c = *self.correlation;
        let units = self.teacher_units.size();
        let used = ceil(*self.used * units as f64).max(1.0) as usize;

        let mix = |(a, b): (&f64, &f64)| c * a + sqrt(1.0 - c * c) * b;
        (0..used)
            .map(|index| {
                let original = directions.row(index);
                let orthogonal = directions.row(units + index);
                original.iter().zip(orthogonal).map(mix).collect()
            })
            .collect()
    }

    /// Draws examples of the main task from the substream called `name`.
    fn examples(
        &self,
        cell: &CellContext<'_>,
        teacher: &[Vec<f64>],
        name: &str,
        count: usize,
    ) -> Result<Examples, CellError> {
        let rng = &mut cell.substream("networks", name)?;
        let inputs = on_sphere(count, self.inputs.size(), rng);
        Ok(Examples::new(&inputs, teacher, &readout(teacher.len())))
    }

    /// Returns the hidden layer and main readout after training. Finetuning begins at the layer `start`.
    fn learn(
        &self,
        pretrained: &Pretrained,
        start: &[f32],
        main: &Examples,
    ) -> (Vec<f32>, Vec<f32>) {
        let (mut hidden, [mut auxiliary_readout, mut main_readout]) =
            pretrained.initial_weights.clone();
        let tasks = [main, &pretrained.auxiliary];

        match self.method {
            Method::SingleTask => train(&mut hidden, [&mut main_readout], [main], TOLERANCE),
            Method::MultiTask => {
                let readouts = [&mut main_readout, &mut auxiliary_readout];
                train(&mut hidden, readouts, tasks, TOLERANCE);
            }
            Method::MultiTaskPooled => {
                let counts = tasks.map(|task| task.targets.len() as f32);
                let weights = counts.map(|count| count / counts[0].max(counts[1]));
                let readouts = [&mut main_readout, &mut auxiliary_readout];
                train_weighted(&mut hidden, readouts, tasks, weights, TOLERANCE);
            }
            Method::Finetuned | Method::MinimumPenalty => {
                hidden = start.to_vec();
                for weight in &mut main_readout {
                    *weight *= *self.scaling as f32;
                }
                train(&mut hidden, [&mut main_readout], [main], TOLERANCE);
            }
            Method::ReadoutOnly => {
                hidden.clone_from(&pretrained.hidden);
                main_readout = fitted_readout(&hidden, main);
            }
        }
        (hidden, main_readout)
    }
}

impl Experiment for ReluLearning {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let pretrained = cell.shared::<Pretraining>()?;
        let teacher = self.teacher(&pretrained.directions);
        let main = self.examples(cell, &teacher, "main", self.samples.size())?;
        let test = self.examples(cell, &teacher, "test", TEST_SAMPLES)?;

        let scaling = *self.scaling as f32;
        let start: Vec<f32> = pretrained.hidden.iter().map(|w| scaling * w).collect();
        let (mut hidden, mut readout) = self.learn(&pretrained, &start, &main);

        if self.method == Method::MinimumPenalty {
            let has_converged = minimise_penalty(&mut hidden, &mut readout, &start, &main);
            if !has_converged {
                return Ok(Outcome::OutOfBudget { step: MAX_STEPS });
            }
            // Both networks must fit the samples to the same tolerance.
            train(&mut hidden, [&mut readout], [&main], TOLERANCE);
        }

        let penalty = network_penalty(&hidden, &readout, &start);
        cell.scalars(&[
            ("error", relative_error(&hidden, &readout, &test)),
            ("penalty", penalty),
            ("training-error", relative_error(&hidden, &readout, &main)),
        ])?;
        Ok(Outcome::Done)
    }
}
