//! Experiments on outlier eigenvalues, gradient concentration and training speed.
//!
//! The concentration is the fraction of the gradient's squared norm in the top ten eigenvectors.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellError, CellResult, End, Experiment, Outcome};
use harness_numerics::kernels::axpy;
use harness_numerics::normal::normal_vector;
use kit_spectra::{Lanczos, Measure};
use serde::Deserialize;

use crate::setups::{MAX_STEPS, NetworkSetup, train};
use crate::training::{
    CLASSES, Descent, Landscape, Path as TrainingResult, Problem, READING as LOSS_INTERVAL,
    Statistics,
};

/// The network, and how derivatives treat its normalisation statistics.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum NetworkVariant {
    /// Without normalisation.
    Plain,
    /// With batch normalisation.
    Normalised,
    /// With batch normalisation, whose statistics are held constant in derivatives.
    Held,
}

/// Whether the last steps before the measurement use mini-batches.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum MiniBatchNoise {
    On,
    /// They use the full-batch gradient.
    Off,
}

/// The number of iterates over which the concentration is measured. Without noise, this many
/// full-batch steps follow, and their second half is used.
pub(crate) const ITERATES: usize = 20;

/// The spectrum and the gradient's concentration at a given training loss.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct SpectrumAtLoss {
    network: NetworkVariant,
    step_size: Positive,
    /// The loss at which training stops.
    loss: Positive,
    noise: MiniBatchNoise,
    /// The number of Lanczos steps.
    products: BoundedInt<20, 1000>,
}

impl Experiment for SpectrumAtLoss {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let problem = cell.shared::<NetworkSetup>()?;
        let shuffle_rng = cell.stream("order")?;
        let descent = Descent::new(&problem, *self.step_size, Statistics::Batch, shuffle_rng);
        let mut trained = match train(descent, *self.loss, ITERATES, MAX_STEPS) {
            Ok(trained) => trained,
            Err(outcome) => return Ok(outcome),
        };
        if self.noise == MiniBatchNoise::Off {
            self.continue_full_batch(&problem, &mut trained);
        }

        let freeze_batch_statistics = self.network == NetworkVariant::Held;
        let mut landscape = Landscape::new(&problem, freeze_batch_statistics);
        let top = TopEigenpairs::at_last_iterate(cell, &trained, &mut landscape, *self.products)?;
        let renew_statistics = false;
        let concentration =
            landscape.concentration(&trained.iterates, &top.vectors, renew_statistics);
        // Statistics that are not held are already recomputed at each iterate.
        let renewed = if freeze_batch_statistics {
            let renew_statistics = true;
            landscape.concentration(&trained.iterates, &top.vectors, renew_statistics)
        } else {
            concentration
        };

        let negative = top.rule.integral(|l| (-l).max(0.0)) / top.rule.integral(f64::abs);
        cell.scalars(&[
            ("training-loss", top.loss),
            ("steps", trained.steps as f64),
            ("largest", top.values[0]),
            ("eleventh", top.values[CLASSES]),
            ("twentieth", top.values[19]),
            ("isolation", top.isolation()),
            ("concentration", concentration),
            ("concentration-renewed", renewed),
            ("noise-law", top.predicted_concentration(*self.step_size)),
            ("random-space", top.random_subspace_fraction()),
            ("negative-share", negative),
        ])?;
        Ok(Outcome::Done)
    }
}

/// The largest eigenvalues at the end of a run.
struct TopEigenpairs {
    /// The training loss.
    loss: f64,
    /// The top twenty eigenvalues, in descending order.
    values: Vec<f64>,
    /// The top ten eigenvectors, concatenated.
    vectors: Vec<f64>,
    rule: Measure,
}

impl TopEigenpairs {
    fn at_last_iterate(
        cell: &CellContext<'_>,
        trained: &TrainingResult,
        landscape: &mut Landscape<'_>,
        products: u64,
    ) -> Result<Self, CellError> {
        let point = &trained.iterates[trained.iterates.len() - 1];
        let loss = landscape.visit(point);

        let probe = normal_vector(&mut cell.stream("probe")?, 1.0, point.len());
        let reorthogonalise = true;
        let mut lanczos = Lanczos::new(&probe, reorthogonalise);
        for _ in 0..products {
            cell.check_stop()?;
            lanczos.step(|x, out| landscape.multiply(x, out));
        }

        let (values, mut vectors) = lanczos.largest(20);
        vectors.truncate(CLASSES * point.len());
        Ok(Self {
            loss,
            values,
            vectors,
            rule: lanczos.rule(),
        })
    }

    /// Returns the largest eigenvalue divided by the eleventh largest.
    fn isolation(&self) -> f64 {
        self.values[0] / self.values[CLASSES]
    }

    /// Returns the expected fraction of a squared norm in a random ten-dimensional subspace.
    fn random_subspace_fraction(&self) -> f64 {
        (CLASSES * CLASSES) as f64 / self.vectors.len() as f64
    }

    /// Returns the concentration on a quadratic whose gradient noise has a covariance proportional
    /// to the Hessian, where E `g_i²` ∝ `λ_i²/(2 − ηλ_i)`. The bulk is summed by the probe's
    /// quadrature rule. Returns 1 if an eigenvalue reaches 2/η.
    fn predicted_concentration(&self, step_size: f64) -> f64 {
        let top = &self.values[..CLASSES];
        let energy = |value: f64| value * value / (2.0 - step_size * value);
        if top[0] * step_size >= 2.0 {
            return 1.0;
        }

        let inside: f64 = top.iter().map(|value| energy(*value)).sum();
        let edge = top[top.len() - 1];
        let bulk = |value: f64| {
            if value > 0.0 && value < edge {
                energy(value)
            } else {
                0.0
            }
        };
        let count = self.vectors.len() / CLASSES;
        inside / (inside + count as f64 * self.rule.integral(bulk))
    }
}

impl SpectrumAtLoss {
    /// Continues with full-batch steps and keeps the second half of these iterates.
    fn continue_full_batch(&self, problem: &Problem, trained: &mut TrainingResult) {
        let freeze_batch_statistics = false;
        let mut landscape = Landscape::new(problem, freeze_batch_statistics);
        let mut point = trained.iterates.pop_back().unwrap_or_default();
        let mut gradient = vec![0.0; point.len()];

        trained.iterates.clear();
        for step in 0..ITERATES {
            landscape.visit(&point);
            landscape.gradient(&mut gradient);
            axpy(-*self.step_size, &gradient, &mut point);
            if step >= ITERATES / 2 {
                trained.iterates.push_back(point.clone());
            }
        }
    }
}

/// The step sizes to try. The usual best comes first, since it limits the other runs.
const STEP_SIZES: [f64; 4] = [1.0, 3.0, 0.3, 0.1];

/// The number of steps to a target loss, at the best step size.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct TrainingSpeed {
    network: Statistics,
    /// The target loss.
    target: Positive,
    /// The number of entries of [`STEP_SIZES`] that are tried.
    step_sizes: BoundedInt<1, 4>,
    /// The maximum number of steps per step size.
    most_steps: BoundedInt<10, 1_000_000>,
}

impl Experiment for TrainingSpeed {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let problem = cell.shared::<NetworkSetup>()?;
        let mut fastest = None;
        let mut limit = *self.most_steps;
        for step_size in &STEP_SIZES[..self.step_sizes.size()] {
            cell.check_stop()?;
            let shuffle_rng = cell.stream("order")?;
            let descent = Descent::new(&problem, *step_size, self.network, shuffle_rng);
            if let Ok(trained) = train(descent, *self.target, 1, limit) {
                fastest = Some((trained.steps, *step_size));
                // Stop the next run once it can no longer be faster.
                limit = trained.steps.saturating_sub(LOSS_INTERVAL);
            }
        }

        let Some((steps, step_size)) = fastest else {
            return Ok(End::OutOfBudget.at(*self.most_steps));
        };
        cell.scalars(&[("steps", steps as f64), ("best-step-size", step_size)])?;
        Ok(Outcome::Done)
    }
}
