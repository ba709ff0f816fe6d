//! The training experiment. Its struct's fields are its axes.

use harness_cell::ranges::{BoundedInt, NonNegative, OpenFraction, Positive};
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::real::Real;
use kit_nets::Targets;
use kit_tables::Moments;
use kit_training::{Batch, Examples, digits};
use libm::{exp, log};
use rand::Rng;
use serde::Deserialize;

use crate::network::{Kind as UpdateRule, Layers as LayerInitialisation, Network};
use crate::training::{StepSizes, Training};
use crate::waves;

const IMAGES: usize = 1797;
const PIXELS: usize = 64;
const DIGITS: usize = 10;

/// Measures a network's training loss and test error.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct NetworkTraining {
    data: DataKind,
    layers: LayerInitialisation,
    network: UpdateRule,
    /// The fractional order γ.
    order: OpenFraction,
    depth: BoundedInt<1, 400>,
    width: BoundedInt<1, 100>,
    examples: BoundedInt<1, 100_000>,
    tests: BoundedInt<1, 100_000>,
    batch: BoundedInt<1, 100_000>,
    /// The number of networks trained, each on its own data. Results are geometric means.
    problems: BoundedInt<1, 100>,
    /// The learning rate η.
    rate: Positive,
    step_sizes: StepSizes,
    /// The learning rate of learned steps relative to η. The default depends on `step_sizes`.
    step_rate: Option<NonNegative>,
    /// The horizon T: the initial sum of the small steps, or the initial size of each large step.
    horizon: Positive,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum DataKind {
    Digits,
    Waves,
}

impl Experiment for NetworkTraining {
    fn validate(&self) -> Result<(), AxisError> {
        if self.batch > self.examples {
            return Err(AxisError::invalid("batch", "must not exceed `examples`"));
        }
        if self.data == DataKind::Digits && self.examples.size() + self.tests.size() > IMAGES {
            let message = format!("`tests` + `examples` exceeds the {IMAGES} available images");
            return Err(AxisError::invalid("tests", message));
        }
        let width = self.depth.size() * self.width.size();
        if self.network == UpdateRule::Densenet && width > 5000 {
            let message = "`depth` × `width` must not exceed 5000 for a DenseNet";
            return Err(AxisError::invalid("depth", message));
        }
        Ok(())
    }

    fn datasets(&self) -> Vec<&'static str> {
        match self.data {
            DataKind::Digits => vec!["digits"],
            DataKind::Waves => Vec::new(),
        }
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        match self.layers {
            // The squares of exploding gradients overflow in single precision.
            LayerInitialisation::Expanding => self.train::<f64>(cell),
            LayerInitialisation::Plain | LayerInitialisation::Contracting => {
                self.train::<f32>(cell)
            }
        }
    }
}

impl NetworkTraining {
    /// Trains one network per problem with a linearly decaying learning rate. Records the geometric
    /// means of the loss and test error, and the arithmetic means of the horizon and training error.
    fn train<T: Real>(&self, cell: &CellContext<'_>) -> CellResult {
        let epochs = cell.last_step();
        let problems = *self.problems as f64;

        // The log loss and the horizon at each checkpoint, summed over the problems.
        let mut sums = vec![(0.0, 0.0); cell.checkpoints().len()];
        let mut log_test_error = 0.0;
        let mut training_error = 0.0;
        for problem in 0..*self.problems {
            let name = format!("problem={problem}");
            let (training_set, test_set) =
                self.draw::<T>(cell, &mut cell.substream("data", &name)?)?;
            let examples = training_set.examples();
            let network = self.draw_network(cell, &name)?;
            let mut training = Training::new(network, self.step_sizes, examples, self.batch.size());
            if let Some(step_rate) = self.step_rate {
                training.step_rate = *step_rate;
            }

            let mut shuffle_rng = cell.substream("batches", &name)?;
            let mut epoch = 0;
            for (checkpoint, (log_loss, horizon)) in cell.checkpoints().iter().zip(&mut sums) {
                while epoch < *checkpoint {
                    cell.check_stop()?;
                    let steps = &mut training.network.steps;
                    self.step_sizes
                        .schedule(steps, *self.horizon, epoch, epochs);
                    let remaining = 1.0 - epoch as f64 / epochs as f64;
                    training.epoch(*self.rate * remaining, &mut shuffle_rng);
                    epoch += 1;
                }
                let [loss, _] = training.measure(examples);
                *log_loss += log(loss);
                *horizon += training.network.steps.iter().sum::<f64>();
            }

            let [_, error] = training.measure(test_set.examples());
            log_test_error += log(error);
            let [_, error] = training.measure(examples);
            training_error += error;
        }

        for (checkpoint, (log_loss, horizon)) in cell.checkpoints().iter().zip(sums) {
            let values = [
                ("loss", exp(log_loss / problems)),
                ("steps-sum", horizon / problems),
            ];
            cell.at(*checkpoint, &values)?;
        }
        cell.scalar("test-error", exp(log_test_error / problems))?;
        cell.scalar("training-error", training_error / problems)?;
        Ok(Outcome::Done)
    }

    /// Draws the initial network of the problem called `name`.
    fn draw_network<T: Real>(
        &self,
        cell: &CellContext<'_>,
        name: &str,
    ) -> Result<Network<T>, CellError> {
        let rng = &mut cell.substream("first-steps", name)?;
        let steps = self.step_sizes.start(*self.horizon, self.depth.size(), rng);
        let widths = match self.data {
            DataKind::Digits => [PIXELS, self.width.size(), DIGITS],
            DataKind::Waves => [2 * waves::FREQUENCIES, self.width.size(), waves::LAYERS],
        };

        let mut network = Network::new((self.network, *self.order), self.layers, widths, steps);
        network.draw(self.layers, &mut cell.substream("weights", name)?);
        Ok(network)
    }

    /// Draws the training and test sets.
    fn draw<T: Real>(
        &self,
        cell: &CellContext<'_>,
        rng: &mut impl Rng,
    ) -> Result<(Batch<T>, Batch<T>), CellError> {
        let (examples, tests) = (self.examples.size(), self.tests.size());
        if self.data == DataKind::Digits {
            let [training_set, test_set] = digits(cell.dataset("digits")?, examples, rng);
            let training_classes = Targets::Classes(&training_set.classes);
            let test_classes = Targets::Classes(&test_set.classes);
            return Ok((
                to_batch(&training_set.inputs, PIXELS, training_classes, examples),
                to_batch(&test_set.inputs, PIXELS, test_classes, tests),
            ));
        }

        let width = 2 * waves::FREQUENCIES;
        let mut rows = [examples, tests].map(|count| waves::draw(count, rng));
        let [training_inputs, _] = &rows[0];
        let moments = Moments::of(width, training_inputs.chunks_exact(width));
        let [training_set, test_set] = rows.each_mut().map(|[inputs, targets]| {
            moments.standardise(inputs);
            let targets = rounded(targets);
            let count = inputs.len() / width;
            to_batch(inputs, width, Targets::Values(&targets), count)
        });
        Ok((training_set, test_set))
    }
}

fn rounded<T: Real>(values: &[f64]) -> Vec<T> {
    values.iter().map(|value| T::from_f64(*value)).collect()
}

/// Copies the first `count` examples into a batch.
fn to_batch<T: Real>(
    inputs: &[f64],
    width: usize,
    targets: Targets<'_, T>,
    count: usize,
) -> Batch<T> {
    let inputs = &rounded(inputs);
    let rows: Vec<u32> = (0..count as u32).collect();
    let mut batch = Batch::default();
    batch.gather(
        Examples {
            width,
            inputs,
            targets,
        },
        &rows,
    );
    batch
}
