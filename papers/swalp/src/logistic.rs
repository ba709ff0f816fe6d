//! Logistic regression on digits, comparing the average with tuned low-precision SGD.

use std::slice::ChunksExact;

use harness_cell::ranges::BoundedInt;
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared};
use harness_numerics::elementary::{sigmoid, softplus};
use harness_numerics::kernels::{axpy, dot, inlined, squared_norm, vectorised_call};
use harness_numerics::newton::{self, Smooth};
use harness_numerics::random::{shuffle, uniform_below};
use kit_tables::{Labelled, Moments};
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::descent::{Descent, Estimate, LowPrecision, squared_distance};
use crate::method::Swalp;
use crate::rounding::{Grid, Rounder, Rounding, Spacing};

/// The number of columns in a SIMD block.
pub const BLOCK: usize = 8;

/// Binary logistic regression with the penalty ½λ‖w‖².
#[derive(Clone, Debug)]
pub struct Logistic {
    /// The n rows yₙxₙ, zero-padded to whole blocks.
    pub rows: Vec<[f64; BLOCK]>,
    /// The dimension d, a multiple of [`BLOCK`].
    pub dimension: usize,
    /// The penalty weight λ.
    pub penalty: f64,
}

impl Logistic {
    fn rows(&self) -> ChunksExact<'_, f64> {
        self.rows.as_flattened().chunks_exact(self.dimension)
    }

    /// Returns 1/n.
    fn row_weight(&self) -> f64 {
        1.0 / self.rows().len() as f64
    }
}

impl Smooth for Logistic {
    fn value(&mut self, weights: &[f64]) -> f64 {
        let losses: f64 = self.rows().map(|row| softplus(-dot(row, weights))).sum();
        losses * self.row_weight() + 0.5 * self.penalty * squared_norm(weights)
    }

    fn gradient(&mut self, weights: &[f64], out: &mut [f64]) {
        out.fill(0.0);
        vectorised_call(
            #[inline(always)]
            || {
                for row in self.rows() {
                    let coefficient = -sigmoid(-inlined::dot(row, weights));
                    inlined::axpy(coefficient, row, out);
                }
            },
        );

        for (entry, weight) in out.iter_mut().zip(weights) {
            *entry = *entry * self.row_weight() + self.penalty * weight;
        }
    }

    fn hessian(&mut self, weights: &[f64], out: &mut [f64]) {
        out.fill(0.0);
        for row in self.rows() {
            let probability = sigmoid(dot(row, weights));
            let coefficient = probability * (1.0 - probability) * self.row_weight();
            for (entry, sums) in row.iter().zip(out.chunks_exact_mut(self.dimension)) {
                axpy(coefficient * entry, row, sums);
            }
        }

        for entry in out.iter_mut().step_by(self.dimension + 1) {
            *entry += self.penalty;
        }
    }
}

/// The batch size.
const BATCH: usize = 8;

/// An SGD update on a batch of eight rows, sampled with replacement.
#[derive(Clone, Debug)]
pub struct BatchDescent<'a> {
    /// The dataset.
    pub data: &'a Logistic,
    /// The step size α.
    pub step_size: f64,
    /// The generator that samples rows.
    pub order: ChaCha8Rng,
}

impl Descent for BatchDescent<'_> {
    #[expect(
        clippy::inline_always,
        reason = "must be inlined into the loop over steps"
    )]
    #[inline(always)]
    fn descend(&mut self, weights: &mut [f64]) {
        let blocks = self.data.dimension / BLOCK;
        let count = (self.data.rows.len() / blocks) as u32;
        let mut batch: [&[[f64; BLOCK]]; BATCH] = [&[]; BATCH];
        let mut coefficients = [0.0; BATCH];
        for (row, coefficient) in batch.iter_mut().zip(&mut coefficients) {
            let index = uniform_below(&mut self.order, count) as usize;
            *row = &self.data.rows[index * blocks..][..blocks];
            *coefficient = -inlined::dot(row.as_flattened(), weights);
        }
        for coefficient in &mut coefficients {
            *coefficient = self.step_size / BATCH as f64 * sigmoid(*coefficient);
        }

        let shrink = 1.0 - self.step_size * self.data.penalty;
        for (index, weights) in weights.as_chunks_mut::<BLOCK>().0.iter_mut().enumerate() {
            let mut sums = weights.map(|weight| shrink * weight);
            for (row, coefficient) in batch.iter().zip(coefficients) {
                for (sum, x) in sums.iter_mut().zip(&row[index]) {
                    *sum += coefficient * x;
                }
            }
            *weights = sums;
        }
    }
}

/// A grid of step sizes.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum StepGrid {
    /// 1/16, 1/4, 1.
    Coarse,
    /// 1/64, 1/16, 1/4, 1/2, 1, 2.
    Fine,
}

/// A set-up that runs low-precision SGD on digits at each step size of a grid.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Chains {
    spacing: Spacing,
    rounding: Rounding,
    step_grid: StepGrid,
    averaged_steps: BoundedInt<50, 1_000_000_000>,
}

/// The errors of an estimate of the minimiser.
#[derive(Clone, Copy, Default)]
struct Errors {
    /// The squared distance from the minimiser.
    distance: f64,
    /// The squared norm of the gradient.
    gradient: f64,
}

/// The final errors at one step size.
pub(crate) struct FinalErrors {
    step_size: f64,
    average: Errors,
    iterate: Errors,
}

/// A function with its minimiser, against which estimates are measured.
struct Reference {
    function: Logistic,
    minimiser: Vec<f64>,
    gradient: Vec<f64>,
}

impl Reference {
    fn solve(mut function: Logistic) -> Result<Self, CellError> {
        let mut gradient = vec![0.0; function.dimension];
        let start = vec![0.0; function.dimension];
        if let Some(minimiser) = newton::minimise(&mut function, start) {
            function.gradient(&minimiser, &mut gradient);
            if squared_norm(&gradient) <= 1e-14 {
                return Ok(Self {
                    function,
                    minimiser,
                    gradient,
                });
            }
        }
        Err(CellError::Bug(
            "Newton's method did not converge".to_owned(),
        ))
    }

    fn errors(&mut self, weights: &[f64]) -> Errors {
        self.function.gradient(weights, &mut self.gradient);
        Errors {
            distance: squared_distance(weights, &self.minimiser),
            gradient: squared_norm(&self.gradient),
        }
    }
}

impl Chains {
    /// Runs SWALP with one step size.
    fn run_chain(
        &self,
        setup: &Setup<'_, '_>,
        data: &Logistic,
        reference: &mut Reference,
        step_size: f64,
    ) -> Result<FinalErrors, CellError> {
        /// The iterate fluctuates, so its errors are averaged over this many checkpoints.
        const CHECKPOINTS: u64 = 50;

        let sgd = LowPrecision {
            descent: BatchDescent {
                data,
                step_size,
                order: setup.stream("order")?,
            },
            weights: vec![0.0; data.dimension],
            grid: Grid {
                spacing: self.spacing.0,
                limit: 16.0,
            },
            rounder: Rounder::new(self.rounding, setup.stream("rounding")?),
        };
        let warm_up = self.averaged_steps.get() / 5;
        let mut swalp = Swalp::around(sgd).with_warm_up(warm_up);
        swalp.run(warm_up);

        let mut iterate = Errors::default();
        for _ in 0..CHECKPOINTS {
            swalp.run(self.averaged_steps.get() / CHECKPOINTS);
            let errors = reference.errors(swalp.weights());
            iterate.distance += errors.distance / CHECKPOINTS as f64;
            iterate.gradient += errors.gradient / CHECKPOINTS as f64;
        }

        let average = swalp.average().expect("at least 50 iterates are averaged");
        Ok(FinalErrors {
            step_size,
            average: reference.errors(&average),
            iterate,
        })
    }
}

impl Shared for Chains {
    const STREAMS: &'static [&'static str] = &["instance", "order", "rounding"];
    type Made = Vec<FinalErrors>;

    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        let data = two_groups_of_digits(setup)?;
        let mut reference = Reference::solve(data.clone())?;

        let step_sizes: &[f64] = match self.step_grid {
            StepGrid::Coarse => &[0.0625, 0.25, 1.0],
            StepGrid::Fine => &[0.015_625, 0.0625, 0.25, 0.5, 1.0, 2.0],
        };
        step_sizes
            .iter()
            .map(|step_size| self.run_chain(setup, &data, &mut reference, *step_size))
            .collect()
    }

    fn bytes(errors: &Self::Made) -> usize {
        size_of_val(errors.as_slice())
    }
}

/// Builds a task that separates five random classes from the rest. The features are centred means
/// of 2×2 pixels and a constant.
fn two_groups_of_digits(setup: &Setup<'_, '_>) -> Result<Logistic, CellError> {
    let mut images = Labelled::of(setup.dataset("digits")?, 16.0).pooled(2);
    Moments::of(16, images.inputs.chunks_exact(16)).centre(&mut images.inputs);

    let last = images.classes.iter().max().copied().unwrap_or(0);
    let mut classes: Vec<u32> = (0..=last).collect();
    shuffle(&mut setup.stream("instance")?, &mut classes);
    let positive_classes = &classes[..classes.len() / 2];

    let mut rows = Vec::new();
    for image in 0..images.rows() {
        let is_positive = positive_classes.contains(&images.classes[image]);
        let sign = if is_positive { 1.0 } else { -1.0 };
        let mut row = [0.0; 4 * BLOCK];
        for (entry, feature) in row.iter_mut().zip(images.row(image).iter().chain([&1.0])) {
            *entry = sign * feature;
        }
        rows.extend_from_slice(row.as_chunks::<BLOCK>().0);
    }

    Ok(Logistic {
        rows,
        dimension: 4 * BLOCK,
        penalty: 0.01,
    })
}

/// The step size whose run is reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Step {
    /// 1/4.
    Quarter,
    /// The best step size of the grid, chosen separately for each metric.
    Best,
}

/// Measures the final errors of the average and the iterate (E4).
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Digits {
    estimate: Estimate,
    step: Step,
}

impl Experiment for Digits {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let runs = cell.shared::<Chains>()?;

        let mut distance = f64::INFINITY;
        let mut gradient = f64::INFINITY;
        for run in &*runs {
            if self.step == Step::Quarter && run.step_size.to_bits() != 0.25_f64.to_bits() {
                continue;
            }
            let errors = match self.estimate {
                Estimate::Average => run.average,
                Estimate::Iterate => run.iterate,
            };
            distance = distance.min(errors.distance);
            gradient = gradient.min(errors.gradient);
        }

        cell.scalars(&[("distance", distance), ("gradient", gradient)])?;
        Ok(Outcome::Done)
    }
}
