//! The experiments. Each struct's fields are its axes.

use harness_cell::ranges::{BoundedInt, NonNegative, OpenFraction, Positive};
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::kernels::norm;
use harness_numerics::random::uniform;
use harness_numerics::real::Real;
use harness_numerics::spectrum::SpectrumError;
use kit_nets::Targets;
use kit_tables::Moments;
use kit_training::{Batch, Examples, digits};
use libm::{erfc, exp, log};
use rand::Rng;
use serde::Deserialize;

use crate::fractional::{Factors as L1Coefficients, stability_limit};
use crate::network::{Kind as UpdateRule, Layers as LayerInitialisation, Network, Passes};
use crate::recursion::{Dissipative, Recursion, critical_factor, draw_normal};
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

/// Measures the fraction of the gradient norm that reaches the first layer at initialisation, with
/// unit step sizes.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct GradientRatio {
    network: UpdateRule,
    order: OpenFraction,
    depth: BoundedInt<1, 400>,
    width: BoundedInt<1, 100>,
    images: BoundedInt<1, 1797>,
}

impl Experiment for GradientRatio {
    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let count = self.images.size();
        let [images, _] = digits(cell.dataset("digits")?, count, &mut cell.stream("data")?);

        let kind = (self.network, *self.order);
        let layers = LayerInitialisation::Contracting;
        let widths = [PIXELS, self.width.size(), DIGITS];
        let mut network: Network<f64> =
            Network::new(kind, layers, widths, vec![1.0; self.depth.size()]);
        network.draw(layers, &mut cell.stream("weights")?);

        let mut passes = Passes::default();
        network.forward(&images.inputs, &mut passes);
        let mut output_gradient = passes.outputs.clone();
        Targets::Classes(&images.classes).loss_gradient(
            &mut output_gradient,
            DIGITS,
            1.0 / count as f64,
        );
        network.backward(&output_gradient, &mut passes);

        let gradient_norm_ratio = passes.slope(0) / passes.slope(self.depth.size());
        cell.scalar("slope-left", gradient_norm_ratio)?;
        Ok(Outcome::Done)
    }
}

/// Measures the step size at which the fractional recursion becomes unstable.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct StabilityLimit {
    order: OpenFraction,
    width: BoundedInt<1, 100>,
    time_steps: BoundedInt<8, 10_000>,
    /// The theoretical limit to compare with.
    #[serde(default)]
    theory: TheoreticalLimit,
}

#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum TheoreticalLimit {
    #[default]
    Fractional,
    Euler,
}

impl Experiment for StabilityLimit {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let width = self.width.size();
        let rng = &mut cell.stream("recursion")?;
        let layer = Dissipative::random(width, rng).map_err(as_bug)?;
        let start = draw_normal(width, rng);
        let critical = critical_factor(&layer, &start, *self.order, self.time_steps.size());

        let limit = match self.theory {
            TheoreticalLimit::Fractional => stability_limit(*self.order),
            TheoreticalLimit::Euler => 2.0,
        };
        let ratio = critical / limit;
        cell.scalars(&[
            ("critical", critical),
            ("limit", limit),
            ("over-limit", ratio),
        ])?;
        Ok(Outcome::Done)
    }
}

fn as_bug(error: SpectrumError) -> CellError {
    CellError::Bug(error.to_string())
}

/// Measures the recursion's error at time 1 against the solution of `D^½ u = −λ u`, `u(0) = 1`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Relaxation {
    rule: Discretisation,
    depth: BoundedInt<2, 2000>,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Discretisation {
    L1,
    Released,
}

impl Experiment for Relaxation {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let rng = &mut cell.stream("recursion")?;
        let rate = uniform(rng, 0.5, 2.0);
        let sizes: Vec<f64> = (0..*self.depth).map(|_| uniform(rng, 0.5, 1.5)).collect();
        let sum: f64 = sizes.iter().sum();
        let steps: Vec<f64> = sizes.iter().map(|size| size / sum).collect();

        let mut recursion = Recursion::new(vec![1.0]);
        let mut factors = L1Coefficients::default();
        for step in 0..steps.len() {
            match self.rule {
                Discretisation::L1 => factors.set(&steps[..=step], 0.5),
                Discretisation::Released => factors.set_released(&steps, step, 0.5),
            }
            let layer = [-rate * recursion.state[0]];
            recursion.step(factors.layer, &factors.past, &layer);
        }

        let exact = exp(rate * rate) * erfc(rate);
        cell.scalar("error", (recursion.state[0] / exact - 1.0).abs())?;
        Ok(Outcome::Done)
    }
}

/// Measures how far two states drift apart in dissipative layers with random step sizes.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Contraction {
    depth: BoundedInt<1, 2000>,
    width: BoundedInt<1, 100>,
    largest: FactorBound,
}

/// The upper bound on `τ^γ Γ(2−γ)`, for the step size τ and the fractional order γ.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum FactorBound {
    /// 2γ, up to which the recursion is provably non-expansive.
    Proven,
    /// 4, which is twice the limit of Euler's method.
    TwiceEuler,
}

impl Experiment for Contraction {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let width = self.width.size();
        let rng = &mut cell.stream("recursion")?;
        let order = uniform(rng, 0.1, 0.95);
        let mut states = [(); 2].map(|()| Recursion::new(draw_normal(width, rng)));
        let largest_factor = match self.largest {
            FactorBound::Proven => 2.0 * order,
            FactorBound::TwiceEuler => 4.0,
        };
        let initial_distance = distance(&states[0], &states[1]);

        let mut spread = 1.0_f64;
        let mut steps = Vec::new();
        let mut factors = L1Coefficients::default();
        let mut h = vec![0.0; width];
        for _ in 0..*self.depth {
            let factor = largest_factor * uniform(rng, 0.3, 1.0);
            steps.push(libm::pow(factor / libm::tgamma(2.0 - order), 1.0 / order));
            factors.set(&steps, order);

            let layer = Dissipative::random(width, rng).map_err(as_bug)?;
            for recursion in &mut states {
                layer.apply(&recursion.state, &mut h);
                recursion.step(factors.layer, &factors.past, &h);
            }
            spread = spread.max(distance(&states[0], &states[1]) / initial_distance);
        }

        cell.scalar("spread", spread)?;
        Ok(Outcome::Done)
    }
}

fn distance(one: &Recursion, other: &Recursion) -> f64 {
    let pairs = one.state.iter().zip(&other.state);
    norm(&pairs.map(|(x, y)| x - y).collect::<Vec<_>>())
}
