//! Experiments on rescaled networks. Each struct's fields are its axes.

use harness_cell::ranges::{BoundedInt, OpenFraction, Positive};
use harness_cell::{AxisError, CellContext, CellResult, Experiment, Outcome};
use harness_numerics::elementary::{exp, ln};
use harness_numerics::normal::normal_vector;
use harness_numerics::random::{uniform, uniform_below};
use harness_numerics::statistics::median;
use kit_nets::Targets;
use kit_training::{Examples, digits};
use libm::exp2;
use rand::Rng;
use serde::Deserialize;

use crate::criterion::Criterion;
use crate::kernel::unevenness;
use crate::methods::{Method, layer_means};
use crate::network::{Initial as Initialisation, ReluNetwork, Rescaling};
use crate::prediction::{from_equal_norms, from_expected_energies};
use crate::training::{moons, steps_on_batches, steps_to_levels};

fn geometric_mean(values: &[f64]) -> f64 {
    exp(values.iter().map(|value| ln(*value)).sum::<f64>() / values.len() as f64)
}

/// Returns ‖after − before‖/‖before‖.
fn relative_change(before: &[f64], after: &[f64]) -> f64 {
    let changes = before.iter().zip(after).map(|(x, y)| (x - y) * (x - y));
    let squares = before.iter().map(|x| x * x);
    (changes.sum::<f64>() / squares.sum::<f64>()).sqrt()
}

// ── Training ─────────────────────────────────────────────────────────────────────────────────────

/// Returns the widths for two inputs, four hidden layers and two classes.
fn moons_widths(width: usize) -> [usize; 6] {
    [2, width, width, width, width, 2]
}

/// Measures the number of gradient descent steps needed on the two-moons dataset.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct MoonsTraining {
    width: BoundedInt<1, 1000>,
    examples: BoundedInt<2, 100_000>,
    /// The number of datasets and networks over which step counts are averaged.
    instances: BoundedInt<1, 100>,
    method: Method,
    /// An index that distinguishes several random transformations of one network.
    copy: BoundedInt<0, 1000>,
    /// Random rescaling factors lie between this number and its inverse.
    largest_factor: Positive,
    step_size: Positive,
    most_steps: BoundedInt<1, 1_000_000>,
    /// The loss at which training stops. Steps are counted to each of the [`LOSS_LEVELS`] down to
    /// this loss.
    last_loss: OpenFraction,
}

const LOSS_LEVELS: [f64; 5] = [0.3, 0.25, 0.2, 0.15, 0.1];

impl Experiment for MoonsTraining {
    fn validate(&self) -> Result<(), AxisError> {
        if *self.last_loss > LOSS_LEVELS[0] {
            return Err(AxisError::invalid("last-loss", "must be 0.3 or less"));
        }
        Ok(())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut levels = LOSS_LEVELS.to_vec();
        levels.retain(|level| *level >= *self.last_loss);

        let mut steps = Vec::new();
        let mut first_steps = Vec::new();
        for instance in 0..self.instances.get() {
            cell.check_stop()?;
            let name = format!("instance={instance}");
            let (inputs, classes) =
                moons(self.examples.size(), &mut cell.substream("data", &name)?);
            let examples = Examples {
                width: 2,
                inputs: &inputs,
                targets: Targets::Classes(&classes),
            };

            let network = ReluNetwork::random(
                &moons_widths(self.width.size()),
                Initialisation::Uniform,
                1.0,
                &mut cell.substream("networks", &name)?,
            );
            let copy = format!("{name} copy={}", self.copy.get());
            let mut factors = cell.substream("factors", &copy)?;
            let start = self
                .method
                .start(&network, *self.largest_factor, &mut factors);

            let steps_per_level = steps_to_levels(
                &start,
                examples,
                *self.step_size as f32,
                &levels,
                self.most_steps.get(),
            );
            steps.extend(steps_per_level.iter().map(|steps| *steps as f64));
            first_steps.push(steps_per_level[0] as f64);
        }

        cell.scalars(&[
            ("steps", geometric_mean(&steps)),
            ("first-steps", geometric_mean(&first_steps)),
        ])?;
        Ok(Outcome::Done)
    }
}

/// Measures the number of SGD steps needed on digits.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct DigitsTraining {
    width: BoundedInt<1, 1000>,
    method: Method,
    step_size: Positive,
    most_steps: BoundedInt<1, 1_000_000>,
    last_loss: OpenFraction,
}

/// The range of random factors on the digits, as on the moons.
const LARGEST_FACTOR: f64 = 8.0;
/// The number of digits in the training set.
const TRAINING_IMAGES: usize = 1400;
/// The number of training images on which the loss is monitored.
const MONITORED_IMAGES: usize = 200;

/// Returns the widths for 8 × 8 pixels, three hidden layers and ten classes.
fn digits_widths(width: usize) -> [usize; 5] {
    [64, width, width, width, 10]
}

impl Experiment for DigitsTraining {
    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let [images, _] = digits(
            cell.dataset("digits")?,
            TRAINING_IMAGES,
            &mut cell.stream("data")?,
        );
        let pixels: Vec<f32> = images.inputs.iter().map(|x| *x as f32).collect();
        let first_images = |count: usize| Examples {
            width: images.width,
            inputs: &pixels[..count * images.width],
            targets: Targets::Classes(&images.classes[..count]),
        };

        let widths = digits_widths(self.width.size());
        let mut rng = cell.stream("networks")?;
        let network = ReluNetwork::random(&widths, Initialisation::Uniform, 1.0, &mut rng);
        let start = self
            .method
            .start(&network, LARGEST_FACTOR, &mut cell.stream("factors")?);

        let steps = steps_on_batches(
            &start,
            [first_images(images.rows()), first_images(MONITORED_IMAGES)],
            *self.step_size as f32,
            *self.last_loss,
            self.most_steps.get(),
            &mut cell.stream("batches")?,
        );
        cell.scalar("steps", steps as f64)?;
        Ok(Outcome::Done)
    }
}

// ── Small random networks ────────────────────────────────────────────────────────────────────────

/// The inclusive ranges from which a network's shape is drawn.
struct ShapeRanges {
    inputs: [usize; 2],
    hidden_layers: [usize; 2],
    hidden: [usize; 2],
    outputs: [usize; 2],
}

impl ShapeRanges {
    fn draw(&self, rng: &mut impl Rng) -> Vec<usize> {
        let mut widths = vec![draw_integer(self.inputs, rng)];
        let hidden_layers = draw_integer(self.hidden_layers, rng);
        widths.extend((0..hidden_layers).map(|_| draw_integer(self.hidden, rng)));
        widths.push(draw_integer(self.outputs, rng));
        widths
    }
}

fn draw_integer([min, max]: [usize; 2], rng: &mut impl Rng) -> usize {
    min + uniform_below(rng, (max - min + 1) as u32) as usize
}

/// Alternates between the two initialisations.
const fn alternating_initialisation(index: u64) -> Initialisation {
    if index.is_multiple_of(2) {
        Initialisation::Uniform
    } else {
        Initialisation::He
    }
}

/// Measures the unevenness of the full path kernel's spectrum.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct KernelUnevenness {
    networks: BoundedInt<1, 1000>,
    hidden_layers: BoundedInt<1, 5>,
    least_width: BoundedInt<1, 20>,
    most_width: BoundedInt<1, 20>,
    method: Method,
    /// Random rescaling factors lie between this number and its inverse.
    largest_factor: Positive,
}

impl Experiment for KernelUnevenness {
    fn validate(&self) -> Result<(), AxisError> {
        if self.least_width > self.most_width {
            return Err(AxisError::invalid(
                "least-width",
                "must be at most `most-width`",
            ));
        }
        Ok(())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let sizes = ShapeRanges {
            inputs: [2, 8],
            hidden_layers: [self.hidden_layers.size(); 2],
            hidden: [self.least_width.size(), self.most_width.size()],
            outputs: [2, 4],
        };
        let mut rng = cell.stream("networks")?;
        let mut factors = cell.stream("factors")?;

        let mut values = Vec::new();
        let mut largest_change = 0.0_f64;
        for index in 0..self.networks.get() {
            cell.check_stop()?;
            let widths = sizes.draw(&mut rng);
            let network =
                ReluNetwork::random(&widths, alternating_initialisation(index), 1.0, &mut rng);
            let start = self
                .method
                .start(&network, *self.largest_factor, &mut factors);
            values.push(unevenness(&start));

            let inputs = normal_vector(&mut rng, 1.0, 10 * widths[0]);
            let change = relative_change(&network.outputs(&inputs), &start.outputs(&inputs));
            largest_change = largest_change.max(change);
        }

        cell.scalars(&[
            ("unevenness", geometric_mean(&values)),
            ("output-change", largest_change),
        ])?;
        Ok(Outcome::Done)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Solver {
    TenSweeps,
    OneSweep,
    /// Ten steps, with one step size tuned over all networks.
    GradientDescent,
}

impl Solver {
    /// Returns the solver's last iterate. Only gradient descent uses `step_size`.
    fn solve(self, criterion: &Criterion, step_size: f64) -> Rescaling {
        match self {
            Self::TenSweeps => criterion.path_cond(),
            Self::OneSweep => criterion.minimise(1, 0.0),
            Self::GradientDescent => criterion.descend(10, step_size),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum NetworkFamily {
    /// Random networks with at least 8 inputs.
    Random,
    /// The two-moons network.
    Moons,
}

/// Measures how close a solver gets to the minimum of the criterion.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct SolverAccuracy {
    family: NetworkFamily,
    networks: BoundedInt<1, 1000>,
    least_hidden_layers: BoundedInt<1, 20>,
    most_hidden_layers: BoundedInt<1, 20>,
    /// The width of the two-moons network.
    width: BoundedInt<1, 1000>,
    solver: Solver,
}

impl SolverAccuracy {
    /// Draws the networks, and returns the criterion of each with its minimiser.
    fn draw_problems(&self, rng: &mut impl Rng) -> Vec<(Criterion, Rescaling)> {
        let sizes = ShapeRanges {
            inputs: [8, 64],
            hidden_layers: [
                self.least_hidden_layers.size(),
                self.most_hidden_layers.size(),
            ],
            hidden: [8, 40],
            outputs: [2, 10],
        };
        let shapes = match self.family {
            NetworkFamily::Moons => vec![(
                moons_widths(self.width.size()).to_vec(),
                Initialisation::Uniform,
            )],
            NetworkFamily::Random => (0..self.networks.get())
                .map(|index| (sizes.draw(rng), alternating_initialisation(index)))
                .collect(),
        };

        shapes
            .into_iter()
            .map(|(widths, initial)| {
                let network = ReluNetwork::random(&widths, initial, 1.0, rng);
                let criterion = Criterion::of(&network);
                let minimiser = criterion.solve(300, 1e-4);
                (criterion, minimiser)
            })
            .collect()
    }
}

impl Experiment for SolverAccuracy {
    fn validate(&self) -> Result<(), AxisError> {
        if self.least_hidden_layers > self.most_hidden_layers {
            let message = "must be at most `most-hidden-layers`";
            return Err(AxisError::invalid("least-hidden-layers", message));
        }
        Ok(())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let problems = self.draw_problems(&mut cell.stream("networks")?);
        let step_sizes = match self.solver {
            Solver::GradientDescent => (-3..=5).map(|power| exp2(f64::from(power))).collect(),
            _ => vec![1.0],
        };

        let mut best_gap = f64::INFINITY;
        let mut best_distance = f64::NAN;
        for step_size in step_sizes {
            cell.check_stop()?;
            let mut gaps = 0.0;
            let mut distances = Vec::new();
            for (criterion, minimiser) in &problems {
                let z = self.solver.solve(criterion, step_size);
                let start = criterion.value(&criterion.no_rescaling());
                let minimum = criterion.value(minimiser);
                gaps += (criterion.value(&z) - minimum) / (start - minimum);
                distances.push(relative_change(&minimiser.concat(), &z.concat()));
            }

            let gap = gaps / problems.len() as f64;
            // A NaN gap indicates overflow, and is never selected.
            if gap < best_gap {
                best_gap = gap;
                best_distance = median(&distances);
            }
        }

        // The remaining fraction of the initial gap, and the relative distance from the minimiser.
        cell.scalars(&[("gap-left", best_gap), ("distance", best_distance)])?;
        Ok(Outcome::Done)
    }
}

// ── What decides the rescaling ───────────────────────────────────────────────────────────────────

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum WidthProfile {
    /// All layers have the same width.
    Constant,
    /// Like `Constant`, but 1.5 times as wide.
    Wider,
    /// Every second hidden layer has a quarter of the width.
    Varying,
}

/// Measures how much the minimiser rescales a network.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct RescalingByShape {
    width: BoundedInt<4, 1000>,
    shape: WidthProfile,
    scale: Positive,
}

impl Experiment for RescalingByShape {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let w = self.width.size();
        let widths = match self.shape {
            WidthProfile::Constant => [w; 6],
            WidthProfile::Wider => [3 * w / 2; 6],
            WidthProfile::Varying => [w, w / 4, w, w / 4, w, w],
        };
        let mut rng = cell.stream("networks")?;
        let network = ReluNetwork::random(&widths, Initialisation::He, *self.scale, &mut rng);

        let z = Criterion::of(&network).converged().concat();
        let squares: f64 = z.iter().map(|z| 0.25 * z * z).sum();
        // The root mean square of the logarithms of the hidden neurons' factors.
        cell.scalar("rescaling", (squares / network.hidden() as f64).sqrt())?;
        Ok(Outcome::Done)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Prediction {
    ExpectedEnergies,
    EqualNorms,
}

/// Tests whether each layer's rescaling can be predicted before the weights are drawn.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct PredictedRescaling {
    width: BoundedInt<4, 1000>,
    networks: BoundedInt<1, 1000>,
    prediction: Prediction,
}

impl Experiment for PredictedRescaling {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let w = self.width.size();
        let sizes = ShapeRanges {
            inputs: [w / 4, 2 * w - 1],
            hidden_layers: [2, 4],
            hidden: [w / 2, 2 * w - 1],
            outputs: [2, w - 1],
        };
        let mut rng = cell.stream("networks")?;

        let mut measured = Vec::new();
        let mut predicted = Vec::new();
        for index in 0..self.networks.get() {
            cell.check_stop()?;
            let widths = sizes.draw(&mut rng);
            let initial = alternating_initialisation(index);
            let scale = exp(uniform(&mut rng, ln(0.3), 0.0));
            let network = ReluNetwork::random(&widths, initial, scale, &mut rng);

            measured.extend(layer_means(&Criterion::of(&network).converged()));
            predicted.extend(match self.prediction {
                Prediction::ExpectedEnergies => from_expected_energies(&widths, initial, scale),
                Prediction::EqualNorms => from_equal_norms(&widths, initial),
            });
        }

        cell.scalar("prediction-error", relative_change(&measured, &predicted))?;
        Ok(Outcome::Done)
    }
}
