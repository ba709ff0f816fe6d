//! What is asked of small `ReLU` networks.

use harness_cell::ranges::{BoundedInt, Fraction, Positive};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use kit_spectra::{Matrix, orthonormal};
use libm::{ceil, sqrt};
use serde::Deserialize;

use crate::linear::SMALL;
use crate::relu::{Examples, fitted_readout, random_weights, relative_error, train};
use crate::tasks::on_sphere;

/// The mean squared error at which training ends.
const TOLERANCE: f32 = 1e-4;

const TEST_SAMPLES: usize = 2000;

/// An auxiliary task, and a network that has learnt it.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Pretraining {
    /// d.
    inputs: BoundedInt<2, 1000>,
    /// U: of the network that labels the samples.
    teacher_units: BoundedInt<1, 500>,
    hidden_units: BoundedInt<1, 10_000>,
    auxiliary_samples: BoundedInt<1, 100_000>,
}

pub(crate) struct Pretrained {
    /// The auxiliary task's units, and as many that are orthogonal to them.
    directions: Matrix,
    auxiliary: Examples,
    /// The layer before any training, and a readout for each task.
    start: (Vec<f32>, [Vec<f32>; 2]),
    /// The layer after pretraining.
    hidden: Vec<f32>,
}

/// ±√(2/units), in turns.
fn readout(units: usize) -> Vec<f64> {
    let size = sqrt(2.0 / units as f64);
    let signs = [size, -size].into_iter().cycle();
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
        let start = random_weights(inputs, self.hidden_units.size(), SMALL, rng);
        let (mut hidden, [mut first, _]) = start.clone();
        train(&mut hidden, [&mut first], [&auxiliary], TOLERANCE);
        Ok(Pretrained {
            directions,
            auxiliary,
            start,
            hidden,
        })
    }

    fn bytes(made: &Pretrained) -> usize {
        4 * (made.auxiliary.inputs.len() + 3 * made.hidden.len())
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    SingleTask,
    MultiTask,
    Finetuned,
    ReadoutOnly,
}

/// How well is the main task learnt?
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Learner {
    method: Method,
    inputs: BoundedInt<2, 1000>,
    teacher_units: BoundedInt<1, 500>,
    /// Of each unit of the main task's teacher with one of the auxiliary task's.
    correlation: Fraction,
    /// The share of the auxiliary task's units whose likes the main task has.
    used: Fraction,
    samples: BoundedInt<1, 10_000>,
    /// s: what pretrained weights, and the readout after them, are multiplied by.
    scaling: Positive,
}

impl Experiment for Learner {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let made = cell.shared::<Pretraining>()?;
        let (d, c) = (self.inputs.size(), *self.correlation);
        let units = self.teacher_units.size();
        let used = ceil(*self.used * units as f64).max(1.0) as usize;
        let unit = |place: usize| {
            let [near, far] = [place, units + place].map(|row| made.directions.row(row));
            let mix = |(a, b): (&f64, &f64)| c * a + sqrt(1.0 - c * c) * b;
            near.iter().zip(far).map(mix).collect()
        };
        let teacher: Vec<Vec<f64>> = (0..used).map(unit).collect();
        let examples = |name: &str, count: usize| -> Result<Examples, CellError> {
            let inputs = on_sphere(count, d, &mut cell.substream("networks", name)?);
            Ok(Examples::new(&inputs, &teacher, &readout(used)))
        };
        let main = examples("main", self.samples.size())?;
        let (mut hidden, [mut other, mut last]) = made.start.clone();
        match self.method {
            Method::SingleTask => train(&mut hidden, [&mut last], [&main], TOLERANCE),
            Method::MultiTask => {
                let tasks = [&main, &made.auxiliary];
                train(&mut hidden, [&mut last, &mut other], tasks, TOLERANCE);
            }
            Method::Finetuned => {
                let scaling = *self.scaling as f32;
                hidden = made.hidden.iter().map(|w| scaling * w).collect();
                for weight in &mut last {
                    *weight *= scaling;
                }
                train(&mut hidden, [&mut last], [&main], TOLERANCE);
            }
            Method::ReadoutOnly => {
                hidden.clone_from(&made.hidden);
                last = fitted_readout(&hidden, &main);
            }
        }
        let error = relative_error(&hidden, &last, &examples("test", TEST_SAMPLES)?);
        cell.scalar("error", error)?;
        Ok(Outcome::Done)
    }
}
