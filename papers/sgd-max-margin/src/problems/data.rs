//! Random datasets with their maximum-margin separators, in groups of eight.
//!
//! ŵ is the separator, and the αₙ are the Lagrange multipliers of its support vectors.

use harness_cell::ranges::BoundedInt;
use harness_cell::setup::{Setup, Shared};
use harness_cell::{AxisError, CellError};
use harness_numerics::dense::solve_lower;
use harness_numerics::elementary::{exp, ln};
use harness_numerics::kernels::{axpy, dot, norm};
use harness_numerics::random::{standard_normal, uniform, uniform_below};
use harness_numerics::spectrum::largest_singular_value;
use kit_linalg::{cholesky, qr};
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::problems::losses::Loss;
use crate::problems::separator::{NoSeparator, Rows, Separator, separate, transposed};

/// The number of datasets that a cell processes in SIMD lanes.
pub const SETS: usize = 8;

/// One value per dataset.
pub type Eight = [f64; SETS];

/// The range of the curvatures λᵢ of planted data, around the curvature 1 along ŵ.
pub(crate) const CURVATURES: [f64; 2] = [0.5, 2.0];
/// Larger curvatures spread the support vectors so far that their gradients conflict.
const CONFLICTING_CURVATURES: [f64; 2] = [4.0, 9.0];
/// The limit on |ln γ| for planted data, whose margins thus range from about ½ to 2.
const MAX_LOG_MARGIN: f64 = 0.7;

/// The kind of random dataset.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// Planted optimality conditions, with support vectors that span the space.
    Planted,
    /// Like `Planted`, with fewer support vectors than dimensions.
    PlantedPart,
    /// Like `Planted`, with support vectors whose gradients conflict.
    Conflicting,
    /// Gaussian rows labelled by a random linear teacher.
    Gaussian,
}

/// A modification that is made after the separator is computed. It replaces the row
/// with the largest margin.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Change {
    /// No modification.
    #[default]
    None,
    /// Uses the negative of the support vector with the largest multiplier, which makes the data
    /// non-separable.
    Contradicted,
    /// Uses a row on the margin, outside the span of the support vectors and with multiplier 0. The
    /// paper's "almost all datasets" excludes this case.
    Touching,
}

/// A dataset with the quantities that the theory needs.
#[derive(Clone, Debug)]
pub struct Instance {
    /// The rows, after any modification.
    pub rows: Rows,
    /// The separator of the unmodified rows. `Touching` leaves it unchanged; after `Contradicted`
    /// none exists.
    pub separator: Separator,
    /// The largest singular value σ.
    pub sigma: f64,
    /// The index of the replaced row.
    pub replaced: usize,
}

/// Eight random datasets with the same number of rows.
#[derive(Clone, Copy, Debug, Deserialize)]
pub struct Sets {
    data: Kind,
    /// The maximum dimension. Each planted dataset draws its own d; the Gaussian ones of a
    /// replicate share one.
    dimension: Option<BoundedInt<2, 64>>,
    /// The number of rows N of planted datasets.
    rows: Option<BoundedInt<3, 128>>,
    #[serde(default)]
    change: Change,
}

impl Shared for Sets {
    const STREAMS: &'static [&'static str] = &["instance"];

    type Made = Vec<Instance>;

    fn validate(&self) -> Result<(), AxisError> {
        let planted = self.data != Kind::Gaussian;
        let invalid = |axis: &str, reason: &str| Err(AxisError::invalid(axis, reason));
        let touches = self.change == Change::Touching;

        match (self.dimension, self.rows) {
            _ if touches && self.data != Kind::PlantedPart => invalid(
                "change",
                "a row off the support's span needs the data `planted-part`",
            ),
            (None, _) => invalid("dimension", "this value of `data` requires it"),
            (_, None) if planted => invalid("rows", "this value of `data` requires it"),
            (_, Some(_)) if !planted => invalid("rows", "this value of `data` has a fixed number"),
            (Some(dimension), Some(rows)) if *rows <= *dimension => {
                invalid("rows", "must exceed `dimension`")
            }
            _ => Ok(()),
        }
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Vec<Instance>, CellError> {
        let shape = self.draw_gaussian_shape(&mut setup.substream("instance", "shape")?);
        let mut sets = Vec::new();
        for set in 0..SETS {
            let rng = &mut setup.substream("instance", &format!("set={set}"))?;
            let rows = self.draw_rows(shape, rng);
            sets.push(Instance::new(rows, self.change, rng).map_err(CellError::Bug)?);
        }
        Ok(sets)
    }

    fn bytes(sets: &Vec<Instance>) -> usize {
        let values = sets.iter().map(|set| &set.rows.values[..]);
        values.map(size_of_val).sum()
    }
}

/// The size of a dataset.
#[derive(Clone, Copy)]
struct Shape {
    dimension: usize,
    rows: usize,
}

impl Sets {
    fn max_dimension(&self) -> usize {
        self.dimension.map_or(2, BoundedInt::size)
    }

    /// Draws d log-uniformly from 2 to its maximum, and N uniformly from d + 2 to 3d + 2.
    fn draw_gaussian_shape(&self, rng: &mut impl Rng) -> Shape {
        let d = exp(uniform(rng, ln(2.0), ln(self.max_dimension() as f64 + 1.0))) as usize;
        Shape {
            dimension: d,
            rows: between(d + 2, 3 * d + 2, rng),
        }
    }

    fn draw_rows(&self, gaussian_shape: Shape, rng: &mut impl Rng) -> Rows {
        let rows = self.rows.map_or(0, BoundedInt::size);
        match self.data {
            Kind::Planted => {
                let d = between(2, self.max_dimension(), rng);
                planted([d, d, rows], CURVATURES, rng)
            }
            Kind::PlantedPart => {
                let d = between(2, self.max_dimension(), rng);
                planted([d, between(1, d - 1, rng), rows], CURVATURES, rng)
            }
            Kind::Conflicting => {
                let d = between(2, self.max_dimension(), rng);
                planted([d, d, rows], CONFLICTING_CURVATURES, rng)
            }
            Kind::Gaussian => gaussian(gaussian_shape.dimension, gaussian_shape.rows, rng),
        }
    }
}

impl Instance {
    /// Computes the separator and then modifies the rows.
    ///
    /// # Errors
    /// If the original rows are not separable.
    pub fn new(mut rows: Rows, change: Change, rng: &mut impl Rng) -> Result<Self, String> {
        let separator = separate(&rows).map_err(|reason| match reason {
            NoSeparator::Combination(_) => {
                "no plane through the origin (the means, if columns are standardised) separates the classes"
            },
            NoSeparator::Rounding => "rounding hides whether a plane separates the two classes",
        })?;

        let margins = rows.margins(&separator.weights);
        let replaced =
            (0..rows.count()).fold(0, |a, b| if margins[b] > margins[a] { b } else { a });
        change.apply(&mut rows, replaced, &separator, rng);

        let sigma = largest_singular_value(&rows.values, rows.count(), rows.dimension);
        Ok(Self {
            sigma: sigma.map_err(|error| error.to_string())?,
            rows,
            separator,
            replaced,
        })
    }

    /// Like [`Self::new`] without a modification, for rows that are separable by construction.
    pub(crate) fn unchanged(rows: Rows) -> Result<Self, CellError> {
        let unused = &mut ChaCha8Rng::seed_from_u64(0);
        Self::new(rows, Change::None, unused).map_err(CellError::Bug)
    }

    /// Returns the loss L = Σ ℓ(w·xₙ).
    pub(crate) fn loss(&self, loss: Loss, weights: &[f64]) -> f64 {
        self.rows.each().map(|x| loss.value(dot(x, weights))).sum()
    }
}

impl Change {
    /// Modifies the rows. `replaced` is the index of the row with the largest margin.
    fn apply(self, rows: &mut Rows, replaced: usize, separator: &Separator, rng: &mut impl Rng) {
        let replacement = match self {
            Self::None => return,
            Self::Contradicted => {
                let (heaviest, _) = separator
                    .support
                    .iter()
                    .fold((0, 0.0), |a, b| if b.1 > a.1 { *b } else { a });
                negative(rows.row(heaviest))
            }
            Self::Touching => touching_row(rows, separator, rng),
        };

        rows.values[replaced * rows.dimension..][..rows.dimension].copy_from_slice(&replacement);
    }
}

fn negative(row: &[f64]) -> Vec<f64> {
    row.iter().map(|x| -x).collect()
}

/// Draws γ²ŵ + z, where z is orthogonal to the support vectors and has a norm of ½ to 3/2.
fn touching_row(rows: &Rows, separator: &Separator, rng: &mut impl Rng) -> Vec<f64> {
    let mut z = normals(rows.dimension, rng);
    let within_span = separator.project(rows, &z);
    axpy(-1.0, &within_span, &mut z);
    let scale = uniform(rng, 0.5, 1.5) / norm(&z);

    let gamma = separator.margin;
    separator
        .weights
        .iter()
        .zip(&z)
        .map(|(w, z)| w * gamma * gamma + scale * z)
        .collect()
}

/// Draws an integer uniformly from `min..=max`.
fn between(min: usize, max: usize, rng: &mut impl Rng) -> usize {
    min + uniform_below(rng, (max - min + 1) as u32) as usize
}

/// Draws independent standard normal numbers.
pub(crate) fn normals(count: usize, rng: &mut impl Rng) -> Vec<f64> {
    (0..count).map(|_| standard_normal(rng)).collect()
}

pub(crate) fn planar(rows: &[[f64; 2]]) -> Rows {
    Rows {
        dimension: 2,
        values: rows.as_flattened().to_vec(),
    }
}

/// Draws N rows in d dimensions with k planted support vectors, for k ≤ d < N.
///
/// Before scaling, ŵ is a random unit vector e. The support vectors are e + P zₙ, with multipliers
/// αₙ that sum to 1, Σ αₙzₙ = 0 and Σ αₙzₙzₙᵀ = diag(λ). The λᵢ are log-uniform between the two
/// `curvatures`. All other rows lie at twice the margin or more.
pub fn planted([d, k, count]: [usize; 3], curvatures: [f64; 2], rng: &mut impl Rng) -> Rows {
    let basis = orthonormal(d, rng);
    let margin = exp(uniform(rng, -MAX_LOG_MARGIN, MAX_LOG_MARGIN));

    let mut values = Vec::with_capacity(count * d);
    for offset in support_offsets(k, curvatures, rng) {
        values.extend(row_in_basis(&basis, margin, 1.0, &offset));
    }
    for _ in k..count {
        let along = uniform(rng, 2.0, 3.0);
        let across: Vec<f64> = normals(d - 1, rng).iter().map(|x| 0.5 * x).collect();
        values.extend(row_in_basis(&basis, margin, along, &across));
    }
    Rows {
        dimension: d,
        values,
    }
}

/// Draws the offsets zₙ of [`planted`] for k support vectors.
fn support_offsets(k: usize, curvatures: [f64; 2], rng: &mut impl Rng) -> Vec<Vec<f64>> {
    let weights: Vec<f64> = (0..k).map(|_| uniform(rng, 0.5, 1.5)).collect();
    let sum: f64 = weights.iter().sum();
    let multipliers: Vec<f64> = weights.iter().map(|weight| weight / sum).collect();

    // The last offset balances the others, so that Σ αₙzₙ = 0.
    let mut offsets: Vec<Vec<f64>> = (1..k).map(|_| normals(k - 1, rng)).collect();
    let mut last = vec![0.0; k - 1];
    for (offset, multiplier) in offsets.iter().zip(&multipliers) {
        axpy(-multiplier / multipliers[k - 1], offset, &mut last);
    }
    offsets.push(last);

    // Make Σ αₙzₙzₙᵀ the identity, and then stretch coordinate i by √λᵢ.
    whiten(&mut offsets, &multipliers);
    for index in 0..k - 1 {
        let [min, max] = curvatures.map(ln);
        let length = exp(0.5 * uniform(rng, min, max));
        for offset in &mut offsets {
            offset[index] *= length;
        }
    }
    offsets
}

/// Returns `scale` times the vector whose first coordinate is `along`, and whose next ones are `across`.
fn row_in_basis(basis: &[Vec<f64>], scale: f64, along: f64, across: &[f64]) -> Vec<f64> {
    let mut row = vec![0.0; basis.len()];
    axpy(scale * along, &basis[0], &mut row);
    for (coordinate, direction) in across.iter().zip(&basis[1..]) {
        axpy(scale * coordinate, direction, &mut row);
    }
    row
}

/// Draws a uniformly random orthonormal basis.
fn orthonormal(dimension: usize, rng: &mut impl Rng) -> Vec<Vec<f64>> {
    let vectors = (0..dimension).flat_map(|_| normals(dimension, rng));
    let columns = transposed(&vectors.collect::<Vec<_>>(), dimension);
    let factors = qr(&columns, dimension, dimension).expect("Gaussian vectors are independent");
    let basis = transposed(&factors.q, dimension);
    basis.chunks(dimension).map(<[f64]>::to_vec).collect()
}

/// Transforms the offsets so that Σ αₙzₙzₙᵀ = I, which is almost surely possible for Gaussian
/// offsets.
fn whiten(offsets: &mut [Vec<f64>], multipliers: &[f64]) {
    let width = offsets.len() - 1;
    let mut covariance = vec![0.0; width * width];
    for (offset, multiplier) in offsets.iter().zip(multipliers) {
        for (index, height) in offset.iter().enumerate() {
            let row = &mut covariance[index * width..][..width];
            axpy(multiplier * height, offset, row);
        }
    }

    if let Ok(factor) = cholesky(&covariance, width) {
        for offset in offsets {
            solve_lower(&factor, offset);
        }
    }
}

fn gaussian(dimension: usize, count: usize, rng: &mut impl Rng) -> Rows {
    let teacher = normals(dimension, rng);
    let mut values = Vec::with_capacity(count * dimension);
    for _ in 0..count {
        let row = normals(dimension, rng);
        let sign = if dot(&row, &teacher) < 0.0 { -1.0 } else { 1.0 };
        values.extend(row.iter().map(|x| sign * x));
    }
    Rows { dimension, values }
}
