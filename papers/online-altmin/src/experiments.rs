//! The experiments. Each struct's fields are its axes.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared};
use harness_numerics::kernels::{dot, norm};
use harness_numerics::real::Real;
use kit_nets::Targets;
use kit_tables::Labelled;
use kit_training::{Batch, Batches, Examples, digits};
use libm::sqrt;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::altmin::CodeSteps;
use crate::network::{Network, Pass, Start as Initialisation, Units as Activation};
use crate::rank_one::{self, Paths as IndependentRuns, Problem};
use crate::training::{Method, Training};

/// The number of training images. The other 389 form the test set.
const TRAINING_IMAGES: usize = 1408;
/// The number of digit classes.
pub(crate) const CLASSES: usize = 10;

/// A set-up with a network that classifies digits.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct DigitsSetup {
    /// The number of hidden layers.
    layers: BoundedInt<1, 100>,
    /// The number of units per hidden layer.
    width: BoundedInt<1, 1024>,
    units: Activation,
    first_weights: Initialisation,
}

/// The initial network with its training and test images.
pub(crate) struct NetworkAndImages {
    network: Network<f64>,
    training_set: Labelled,
    test_set: Labelled,
}

impl Shared for DigitsSetup {
    const STREAMS: &'static [&'static str] = &["images", "weights"];

    type Made = NetworkAndImages;

    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<NetworkAndImages, CellError> {
        let rng = &mut setup.stream("images")?;
        let [training_set, test_set] = digits(setup.dataset("digits")?, TRAINING_IMAGES, rng);

        let mut widths = vec![self.width.size(); self.layers.size() + 2];
        widths[0] = training_set.width;
        widths[self.layers.size() + 1] = CLASSES;
        let rng = &mut setup.stream("weights")?;
        Ok(NetworkAndImages {
            network: Network::random(widths, self.units, self.first_weights, rng),
            training_set,
            test_set,
        })
    }

    fn bytes(digits: &NetworkAndImages) -> usize {
        8 * (digits.network.parameters.len()
            + digits.training_set.inputs.len()
            + digits.test_set.inputs.len())
    }
}

fn rounded<T: Real>(values: &[f64]) -> Vec<T> {
    values.iter().map(|value| T::from_f64(*value)).collect()
}

/// Training state together with the training set.
struct EpochTrainer<'a, T> {
    training: Training<T>,
    images: Vec<T>,
    classes: &'a [u32],
    shuffle_rng: ChaCha8Rng,
}

impl<'a, T: Real> EpochTrainer<'a, T> {
    fn new(
        digits: &'a NetworkAndImages,
        method: Method,
        step_size: f64,
        shuffle_rng: ChaCha8Rng,
    ) -> Self {
        let network = Network {
            widths: digits.network.widths.clone(),
            units: digits.network.units,
            parameters: rounded(&digits.network.parameters),
        };
        Self {
            training: Training::new(network, method, step_size),
            images: rounded(&digits.training_set.inputs),
            classes: &digits.training_set.classes,
            shuffle_rng,
        }
    }

    /// Returns the first `count` images.
    fn examples(&self, count: usize) -> Examples<'_, T> {
        let width = self.images.len() / self.classes.len();
        Examples {
            width,
            inputs: &self.images[..count * width],
            targets: Targets::Classes(&self.classes[..count]),
        }
    }

    /// Trains for one epoch, in random order.
    fn train_epoch(&mut self) {
        let mut batches =
            Batches::of_epochs(TRAINING_IMAGES, self.training.method.batch(TRAINING_IMAGES));
        let mut batch = Batch::default();
        loop {
            let rows = batches.draw(&mut self.shuffle_rng);
            batch.gather(self.examples(TRAINING_IMAGES), rows);
            self.training.update(batch.examples());
            if batches.is_at_start() {
                break;
            }
        }
    }
}

/// Measures a method's test accuracy after each epoch.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct AccuracyByEpoch {
    method: Method,
    step_size: Positive,
}

impl AccuracyByEpoch {
    fn learn<T: Real>(&self, cell: &CellContext<'_>, digits: &NetworkAndImages) -> CellResult {
        let shuffle_rng = cell.stream("order")?;
        let mut learner = EpochTrainer::<T>::new(digits, self.method, *self.step_size, shuffle_rng);
        let test_inputs = rounded(&digits.test_set.inputs);

        cell.run_steps(
            &mut learner,
            EpochTrainer::train_epoch,
            |learner, _epoch| {
                let accuracy = learner
                    .training
                    .accuracy(&test_inputs, &digits.test_set.classes);
                [("accuracy", accuracy)]
            },
        )
    }
}

impl Experiment for AccuracyByEpoch {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let digits = cell.shared::<DigitsSetup>()?;
        // The released steps change the codes by about 5e-4 of the change in the layer above, which
        // single precision would lose two layers down.
        if self.method == Method::Altmin && digits.network.hidden() > 2 {
            return self.learn::<f64>(cell, &digits);
        }
        self.learn::<f32>(cell, &digits)
    }
}

/// Measures the cosine between the weight update and the true gradient, after one epoch of
/// alternating minimisation.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct UpdateDirection {
    code_step: CodeStep,
}

/// The code updates with which the direction is measured.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(
    untagged,
    expecting = "expected a finite number above 0, or `released`"
)]
enum CodeStep {
    /// Gradient steps on the objective with this step size.
    Size(Positive),
    Named(Released),
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Released {
    Released,
}

/// The number of images on which the directions are compared.
const COMPARED_IMAGES: usize = 256;

impl Experiment for UpdateDirection {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let digits = cell.shared::<DigitsSetup>()?;
        let shuffle_rng = cell.stream("order")?;
        let mut learner = EpochTrainer::<f64>::new(&digits, Method::Altmin, 0.01, shuffle_rng);
        learner.train_epoch();
        cell.check_stop()?;

        let network = &learner.training.network;
        let images = learner.examples(COMPARED_IMAGES);
        let steps = match self.code_step {
            CodeStep::Size(size) => CodeSteps::on_objective(*size),
            CodeStep::Named(Released::Released) => CodeSteps::RELEASED,
        };
        let mut altmin = Pass::default();
        altmin.alternate(network, images, steps);
        let mut backprop = Pass::default();
        backprop.backpropagate(network, images);

        // `place` is the index range of a layer's weights.
        let cosines = (0..network.hidden()).map(|layer| {
            let altmin = &altmin.gradient[network.place(layer)];
            let backprop = &backprop.gradient[network.place(layer)];
            dot(altmin, backprop) / (norm(altmin) * norm(backprop))
        });
        // `f64::min` would ignore NaN.
        let min = cosines.reduce(|min, x| if min.is_nan() || x >= min { min } else { x });
        cell.scalar("cosine", min.unwrap_or(f64::NAN))?;
        Ok(Outcome::Done)
    }
}

/// Measures how fast stochastic alternating minimisation approaches a stationary point.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct ConvergenceRates {
    near: StationaryPoint,
    step_sizes: StepSizes,
    /// The maximum dimension of u and v.
    most: BoundedInt<3, 1000>,
    /// The number of independent runs whose squared distances are averaged.
    paths: BoundedInt<1, 10_000>,
}

/// The stationary point near which paths start, and from which distances are measured.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum StationaryPoint {
    Minimiser,
    Saddle,
}

/// The step-size schedule `η_t`, with c = 1.5/ξ and `t_0` = 20c. ξ is a lower bound on the
/// curvature near the minimiser.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum StepSizes {
    /// c/(t + `t_0`).
    Inverse,
    /// c/(`t_0` √(1 + t/`t_0`)).
    InverseRoot,
    /// c/(T/16 + `t_0`), where T is the total number of steps.
    Constant,
}

/// The initial distance from the stationary point, in units of √(`s_i` − λ), as defined in
/// [`rank_one`].
const INITIAL_DISTANCE: f64 = 0.3;

impl Experiment for ConvergenceRates {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut rng = cell.stream("problems")?;
        let count = self.paths.size();
        let problem = Problem::random(*self.most as u32, &mut rng);
        let index = match self.near {
            StationaryPoint::Minimiser => 0,
            StationaryPoint::Saddle => 1,
        };

        let centre = problem.stationary(index);
        let distance = INITIAL_DISTANCE * sqrt(problem.strengths[index] - rank_one::WEIGHT);
        let u_size = problem.left[0].len();
        let mut paths = IndependentRuns::around(&centre, u_size, distance, count, &mut rng);
        let mut examples = rank_one::Examples::new(&problem, count);
        let mut draws = cell.stream("examples")?;

        let c = 1.5 / problem.least_curvature();
        let t_0 = 20.0 * c;
        let total_steps = cell.last_step() as f64;
        let mut t = 0.0;
        cell.run_steps(
            &mut paths,
            |paths| {
                t += 1.0;
                examples.draw(&mut draws);
                let step_size = match self.step_sizes {
                    StepSizes::Inverse => c / (t + t_0),
                    StepSizes::InverseRoot => c / (t_0 * sqrt(1.0 + t / t_0)),
                    StepSizes::Constant => c / (total_steps / 16.0 + t_0),
                };
                paths.step(step_size, &examples.x, &examples.y);
            },
            |paths, _step| [("squared-distance", paths.squared_distance(&centre))],
        )
    }
}
