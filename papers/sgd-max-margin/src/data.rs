//! Random data sets with their separators, in groups of eight.

use harness_cell::ranges::BoundedInt;
use harness_cell::setup::{Setup, Shared};
use harness_cell::{AxisError, CellError};
use harness_numerics::dense::{cholesky, solve_lower};
use harness_numerics::elementary::{exp, ln};
use harness_numerics::kernels::{axpy, dot, norm};
use harness_numerics::random::{below, standard_normal, uniform};
use harness_numerics::spectrum::largest_singular_value;
use rand::Rng;
use serde::Deserialize;

use crate::separator::{NoSeparator, Rows, Separator, separate};

/// How many data sets a cell works on side by side.
pub const SETS: usize = 8;

/// A number for each of them.
pub type Eight = [f64; SETS];

/// Kinds of random data sets.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// Planted optimality conditions; the support spans the space.
    Planted,
    /// The same with a support of fewer vectors than dimensions.
    PlantedPart,
    /// As `Planted`, with support vectors that pull in opposite ways.
    Conflicting,
    /// Normal rows with a random teacher's labels: nothing planted.
    Gaussian,
    /// Eight points of the plane with ŵ = (½, ½) and α = (0.1, 0.4).
    Asymmetric,
    /// The published figure's sixteen points, with ŵ = (½, ½) by symmetry.
    Symmetric,
    /// These with the second coordinate twenty times as large.
    Stretched,
    /// Two fixed points of the plane: (1, 4) and (1, −2).
    Pair,
}

impl Kind {
    /// Refuses data that need not be points of the plane.
    ///
    /// # Errors
    /// On axis `data`.
    pub(crate) fn is_planar(self) -> Result<(), AxisError> {
        match self {
            Self::Planted | Self::PlantedPart | Self::Conflicting | Self::Gaussian => {
                let message = "this experiment needs points of the plane";
                Err(AxisError::invalid("data", message))
            }
            Self::Asymmetric | Self::Symmetric | Self::Stretched | Self::Pair => Ok(()),
        }
    }
}

/// What is changed once the separator is known. All but `Opposed` replace the row that is furthest
/// beyond the margin.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Change {
    /// Nothing.
    #[default]
    None,
    /// By the negative of the support vector with the largest multiplier: nothing separates them.
    Contradicted,
    /// By a row on the margin off the support's span, with multiplier 0: what "almost all" leaves out.
    Touching,
    /// By twice that row.
    TouchingDoubled,
    /// The negatives of the support vectors are added, so that the loss has a minimum.
    Opposed,
}

/// A data set with what the theory asks of it.
#[derive(Clone, Debug)]
pub struct Instance {
    /// The rows, changed as asked.
    pub rows: Rows,
    /// Of the rows before any change. `Touching` rows do not move it; contradicted ones have none.
    pub separator: Separator,
    /// σ, the largest singular value.
    pub sigma: f64,
    /// The row that was replaced.
    pub replaced: usize,
}

/// Eight random data sets with equally many rows.
#[derive(Clone, Copy, Debug, Deserialize)]
pub struct Sets {
    data: Kind,
    /// The largest d; each planted set has its own, all Gaussian ones of a replicate the same.
    dimension: Option<BoundedInt<2, 64>>,
    /// N of planted sets.
    rows: Option<BoundedInt<3, 128>>,
    #[serde(default)]
    change: Change,
}

impl Shared for Sets {
    const STREAMS: &'static [&'static str] = &["instance"];

    type Made = Vec<Instance>;

    fn validate(&self) -> Result<(), AxisError> {
        let sized = self.data.is_planar().is_err();
        let planted = sized && self.data != Kind::Gaussian;
        let wrong = |axis: &str, says: &str| Err(AxisError::invalid(axis, says));
        let touches = matches!(self.change, Change::Touching | Change::TouchingDoubled);
        match (self.dimension, self.rows) {
            _ if touches && self.data != Kind::PlantedPart => wrong(
                "change",
                "a row off the support's span needs the data `planted-part`",
            ),
            _ if sized && self.change == Change::Opposed => wrong(
                "change",
                "opposed rows need points of the plane, so that all sets stay equally long",
            ),
            (None, _) if sized => wrong("dimension", "these data need it"),
            (Some(_), _) if !sized => wrong("dimension", "these data are points of the plane"),
            (_, None) if planted => wrong("rows", "these data need it"),
            (_, Some(_)) if !planted => wrong("rows", "these data have a number of their own"),
            (Some(dimension), Some(rows)) if *rows <= *dimension => {
                wrong("rows", "there must be more of them than dimensions")
            }
            _ => Ok(()),
        }
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Vec<Instance>, CellError> {
        let shape = &mut setup.substream("instance", "shape")?;
        let largest = self.dimension.map_or(2, BoundedInt::size);
        // Of Gaussian sets: d log-uniform on 2..=largest, N uniform on d + 2..=3d + 2.
        let dimension = exp(uniform(shape, ln(2.0), ln(largest as f64 + 1.0))) as usize;
        let count = dimension + 2 + below(shape, 2 * dimension as u32 + 1) as usize;
        let set = |set: usize| {
            let rng = &mut setup.substream("instance", &format!("set={set}"))?;
            let rows = self.rows.map_or(0, BoundedInt::size);
            let rows = match self.data {
                Kind::Planted => {
                    let d = between(2, largest, rng);
                    planted([d, d, rows], [0.5, 2.0], rng)
                }
                Kind::PlantedPart => {
                    let d = between(2, largest, rng);
                    planted([d, between(1, d - 1, rng), rows], [0.5, 2.0], rng)
                }
                Kind::Conflicting => {
                    let d = between(2, largest, rng);
                    planted([d, d, rows], [4.0, 9.0], rng)
                }
                Kind::Gaussian => gaussian(dimension, count, rng),
                Kind::Asymmetric => asymmetric(rng),
                Kind::Symmetric => symmetric(1.0, rng),
                Kind::Stretched => symmetric(20.0, rng),
                Kind::Pair => planar(&[[1.0, 4.0], [1.0, -2.0]]),
            };
            Instance::new(rows, self.change, rng).map_err(CellError::Bug)
        };
        (0..SETS).map(set).collect()
    }

    fn bytes(made: &Vec<Instance>) -> usize {
        let values = made.iter().map(|set| &set.rows.values[..]);
        values.map(size_of_val).sum()
    }
}

impl Instance {
    /// Separates the rows, then changes them.
    ///
    /// # Errors
    /// Rows that cannot be separated to begin with.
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
        let support = separator.support.iter();
        let heaviest = support
            .clone()
            .fold((0, 0.0), |a, b| if b.1 > a.1 { *b } else { a });
        let negative = |row: usize| rows.row(row).iter().map(|x| -x).collect::<Vec<_>>();
        let row = match change {
            Change::None => rows.row(replaced).to_vec(),
            Change::Contradicted => negative(heaviest.0),
            Change::Opposed => {
                let added: Vec<f64> = support.flat_map(|(row, _)| negative(*row)).collect();
                rows.values.extend(added);
                rows.row(replaced).to_vec()
            }
            Change::Touching | Change::TouchingDoubled => {
                let factor = if change == Change::Touching { 1.0 } else { 2.0 };
                let mut off: Vec<f64> = normals(rows.dimension, rng);
                let within = separator.project(&rows, &off);
                axpy(-1.0, &within, &mut off);
                let length = uniform(rng, 0.5, 1.5) / norm(&off);
                let margin = separator.margin;
                let foot = separator.weights.iter().map(|w| w * margin * margin);
                let both = foot.zip(&off);
                both.map(|(foot, off)| factor * (foot + length * off))
                    .collect()
            }
        };
        let dimension = rows.dimension;
        rows.values[replaced * dimension..][..dimension].copy_from_slice(&row);
        let sigma = largest_singular_value(&rows.values, rows.count(), dimension);
        Ok(Self {
            sigma: sigma.map_err(|error| error.to_string())?,
            rows,
            separator,
            replaced,
        })
    }
}

/// A uniform whole number, both ends included.
fn between(least: usize, most: usize, rng: &mut impl Rng) -> usize {
    least + below(rng, (most - least + 1) as u32) as usize
}

/// Independent standard normal numbers.
pub(crate) fn normals(count: usize, rng: &mut impl Rng) -> Vec<f64> {
    (0..count).map(|_| standard_normal(rng)).collect()
}

fn planar(rows: &[[f64; 2]]) -> Rows {
    Rows {
        dimension: 2,
        values: rows.as_flattened().to_vec(),
    }
}

/// Planted optimality conditions for d dimensions, k support vectors and N rows, k ≤ d < N.
///
/// Before scaling, ŵ is a random unit vector e. Support vectors are e + P zₙ with multipliers αₙ of
/// sum 1, Σ αₙzₙ = 0 and Σ αₙzₙzₙᵀ = diag(λ), ln λᵢ uniform between those of the `curvatures`; the
/// others lie at 2 or more times the margin.
pub fn planted([d, k, count]: [usize; 3], curvatures: [f64; 2], rng: &mut impl Rng) -> Rows {
    let basis = orthonormal(d, rng);
    let scale = exp(uniform(rng, -0.7, 0.7));
    let weights: Vec<f64> = (0..k).map(|_| uniform(rng, 0.5, 1.5)).collect();
    let sum: f64 = weights.iter().sum();
    let multipliers: Vec<f64> = weights.iter().map(|weight| weight / sum).collect();
    let mut offsets: Vec<Vec<f64>> = (1..k).map(|_| normals(k - 1, rng)).collect();
    let mut last = vec![0.0; k - 1];
    for (offset, multiplier) in offsets.iter().zip(&multipliers) {
        axpy(-multiplier / multipliers[k - 1], offset, &mut last);
    }
    offsets.push(last);
    whiten(&mut offsets, &multipliers);
    for place in 0..k - 1 {
        let [least, most] = curvatures.map(ln);
        let length = exp(0.5 * uniform(rng, least, most));
        for offset in &mut offsets {
            offset[place] *= length;
        }
    }
    let mut values = Vec::with_capacity(count * d);
    let mut place = |along: f64, across: &[f64]| {
        let mut row = vec![0.0; d];
        axpy(scale * along, &basis[0], &mut row);
        for (height, direction) in across.iter().zip(&basis[1..]) {
            axpy(scale * height, direction, &mut row);
        }
        values.extend(row);
    };
    for offset in &offsets {
        place(1.0, offset);
    }
    for _ in k..count {
        let along = uniform(rng, 2.0, 3.0);
        let across: Vec<f64> = normals(d - 1, rng).iter().map(|x| 0.5 * x).collect();
        place(along, &across);
    }
    Rows {
        dimension: d,
        values,
    }
}

/// Gram–Schmidt on normal vectors, twice.
fn orthonormal(dimension: usize, rng: &mut impl Rng) -> Vec<Vec<f64>> {
    let mut basis: Vec<Vec<f64>> = Vec::new();
    for _ in 0..dimension {
        let mut next = normals(dimension, rng);
        for _ in 0..2 {
            for known in &basis {
                axpy(-dot(known, &next), known, &mut next);
            }
            let length = norm(&next);
            for entry in &mut next {
                *entry /= length;
            }
        }
        basis.push(next);
    }
    basis
}

/// Makes Σ αₙzₙzₙᵀ the identity. Almost surely possible for normal offsets.
fn whiten(offsets: &mut [Vec<f64>], multipliers: &[f64]) {
    let width = offsets.len() - 1;
    let mut covariance = vec![0.0; width * width];
    for (offset, multiplier) in offsets.iter().zip(multipliers) {
        for (place, height) in offset.iter().enumerate() {
            let row = &mut covariance[place * width..][..width];
            axpy(multiplier * height, offset, row);
        }
    }
    if let Some(factor) = cholesky(&covariance, width) {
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

/// A point at u along the diagonal and v across it.
fn diagonal(u: [f64; 2], rng: &mut impl Rng) -> [f64; 2] {
    let (u, v) = (uniform(rng, u[0], u[1]), uniform(rng, -0.5, 0.5));
    [u - v, u + v]
}

/// Two support vectors at unequal distances from the separator's foot, and six points beyond.
pub fn asymmetric(rng: &mut impl Rng) -> Rows {
    let mut rows = vec![[-1.0, 3.0], [1.5, 0.5]];
    rows.extend((0..6).map(|_| diagonal([2.0, 2.5], rng)));
    planar(&rows)
}

/// Four support vectors, which absorbing the labels makes two double ones, and twelve points beyond.
fn symmetric(stretch: f64, rng: &mut impl Rng) -> Rows {
    let mut rows = vec![[0.5, 1.5], [0.5, 1.5], [1.5, 0.5], [1.5, 0.5]];
    rows.extend((0..12).map(|_| diagonal([1.2, 3.0], rng)));
    for row in &mut rows {
        row[1] *= stretch;
    }
    planar(&rows)
}
