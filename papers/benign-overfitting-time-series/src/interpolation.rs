//! The risk of the minimum-norm interpolator b = Xᵀ(XXᵀ)⁻¹y for a few spikes and a flat tail.
//!
//! Only the tail's Gram matrix matters, and it is sampled exactly at a cost independent of the
//! tail's dimension. Bias and variance are exact expectations over the noise, conditional on the
//! covariates.

use harness_numerics::dense::solve_positive_definite;
use harness_numerics::kernels::{axpy, dot, matrix_vector};
use harness_numerics::normal::{fill_inverted, normal_vector};
use harness_numerics::random::{standard_normal, unit};
use libm::{exp, log, pow};
use rand::Rng;

use crate::matrices::{Lower, gram};
use crate::processes::{colour_columns, is_white, whitening};
use crate::symmetric::Symmetric;

/// The interpolator for one draw of the spikes.
#[derive(Clone, Debug)]
pub struct Interpolator<'a> {
    tail: &'a Tail,
    eigenvalues: &'a [f64],
    /// G⁻¹x for every spike x.
    images: Vec<&'a [f64]>,
    /// The rows of J = (I + XᵀG⁻¹X)⁻¹, which maps the spikes' coefficients to their estimation
    /// error.
    error_map: Vec<Vec<f64>>,
}

impl<'a> Interpolator<'a> {
    /// Creates the interpolator from the spikes' series, their variances (`eigenvalues`) and their
    /// images under [`Tail::apply`].
    pub fn new(
        tail: &'a Tail,
        eigenvalues: &'a [f64],
        spikes: &[&[f64]],
        images: Vec<&'a [f64]>,
    ) -> Self {
        let order = spikes.len();
        let mut matrix = Vec::with_capacity(order * order);
        for (row, spike) in spikes.iter().enumerate() {
            for (column, image) in images.iter().take(order).enumerate() {
                matrix.push(dot(spike, image) + f64::from(row == column));
            }
        }

        // J is symmetric, so its columns are also its rows.
        let mut error_map = vec![vec![0.0; order]; order];
        for (index, column) in error_map.iter_mut().enumerate() {
            column[index] = 1.0;
            if !solve_positive_definite(&matrix, column) {
                column.fill(f64::NAN);
            }
        }

        Self {
            tail,
            eigenvalues,
            images,
            error_map,
        }
    }

    /// Returns the noise-free excess risk for coefficients β on the spikes.
    pub fn bias(&self, target: &[f64]) -> f64 {
        let errors = self.error_map.iter().map(|row| dot(row, target));
        errors
            .zip(target.iter().zip(self.eigenvalues))
            .map(|(error, (target, eigenvalue))| {
                eigenvalue * error * error + self.tail.variance * error * (target - error)
            })
            .sum()
    }

    /// Returns the excess risk due to noise with the given autocorrelations, split into the
    /// contributions of the spikes and the tail.
    pub fn variances(&self, noise: &[f64]) -> [f64; 2] {
        let filtered: Vec<Vec<f64>> = filter(noise, &self.images);
        // S = HᵀΥH for the images H and the autocorrelation matrix Υ of the noise.
        let products: Vec<Vec<f64>> = self
            .images
            .iter()
            .map(|image| filtered.iter().map(|x| dot(image, x)).collect())
            .collect();

        let mut spikes = 0.0;
        let mut explained = 0.0;
        for ((index, row), eigenvalue) in self.error_map.iter().enumerate().zip(self.eigenvalues) {
            let image: Vec<f64> = products.iter().map(|product| dot(product, row)).collect();
            let square = dot(row, &image);
            spikes += eigenvalue * square;
            explained += image[index] + square;
        }

        let total = dot(noise, &self.tail.lag_sums);
        [spikes, self.tail.variance * (total - explained)]
    }
}

/// The sample statistics of the tail, whose variances sum to 1.
#[derive(Clone, Debug)]
pub struct Tail {
    /// G⁻¹ for the Gram matrix G of the tail.
    inverse: Symmetric,
    /// The sums of G⁻¹ at each distance from the diagonal.
    lag_sums: Vec<f64>,
    /// 1/p, the variance of each coordinate.
    variance: f64,
}

impl Tail {
    /// Creates the tail from a factor A of the Gram matrix A Aᵀ of p white coordinates, and their
    /// common autocorrelations.
    pub fn new(factor: &Lower, autocorrelations: &[f64], dimension: usize) -> Self {
        let inverse = if is_white(autocorrelations) {
            factor.symmetric_inverse()
        } else {
            factor.symmetric_inverse_gram(&whitening(autocorrelations))
        };
        Self::of_inverse(inverse, dimension)
    }

    /// Creates the tail from G⁻¹.
    pub(crate) fn of_inverse(inverse: Symmetric, dimension: usize) -> Self {
        Self {
            lag_sums: inverse.lag_sums(),
            inverse,
            variance: 1.0 / dimension as f64,
        }
    }

    /// Returns G⁻¹x for each row x.
    pub fn apply(&self, rows: &[f64]) -> Vec<f64> {
        self.inverse.apply(rows)
    }
}

/// Draws the Gram matrix of p coordinates with total variance 1, split into equal groups, one per
/// process.
pub fn mixed_gram(processes: &[Vec<f64>], dimension: usize, rng: &mut impl Rng) -> Vec<f64> {
    let columns = dimension / processes.len();
    let grams = processes.iter().map(|process| {
        let white = wishart_factor(process.len(), columns, 1.0 / dimension as f64, rng);
        gram(&colour_columns(process, white), process.len())
    });
    grams
        .reduce(|mut total, part| {
            axpy(1.0, &part, &mut total);
            total
        })
        .unwrap_or_default()
}

/// Draws a lower triangular A such that A Aᵀ is distributed as s Z Zᵀ, where Z is standard normal
/// of shape (order, columns). This is the Bartlett decomposition, and requires columns ≥ order.
pub fn wishart_factor(order: usize, columns: usize, s: f64, rng: &mut impl Rng) -> Vec<f64> {
    let mut factor = vec![0.0; order * order];
    for (index, row) in factor.chunks_exact_mut(order).enumerate() {
        wishart_row(&mut row[..=index], columns, s, rng);
    }
    factor
}

/// Draws one row of [`wishart_factor`], up to the diagonal.
pub(crate) fn wishart_row(row: &mut [f64], columns: usize, s: f64, rng: &mut impl Rng) {
    let index = row.len() - 1;
    fill_inverted(rng, &mut row[..index]);
    row[index] = chi_squared((columns - index) as f64, rng).sqrt();
    for entry in row {
        *entry *= s.sqrt();
    }
}

/// Draws a χ² sample with any ν > 0 degrees of freedom, by the method of Marsaglia and Tsang (2000)
/// for ν + 2, multiplied by a power of a uniform sample.
pub fn chi_squared(degrees: f64, rng: &mut impl Rng) -> f64 {
    let shape = 0.5 * degrees;
    let scale = shape + 2.0 / 3.0;
    let cube = loop {
        let normal = standard_normal(rng);
        let root = 1.0 + normal / (9.0 * scale).sqrt();
        let cube = root * root * root;
        let bound = 0.5 * normal * normal + scale * (1.0 - cube + log(cube));
        if root > 0.0 && log(unit(rng)) < bound {
            break cube;
        }
    };
    2.0 * scale * cube * pow(1.0 - unit(rng), 1.0 / shape)
}

/// Returns Υx for each series x, where Υ is the autocorrelation matrix.
pub(crate) fn filter(autocorrelations: &[f64], series: &[&[f64]]) -> Vec<Vec<f64>> {
    let mut filtered: Vec<Vec<f64>> = series.iter().map(|x| x.to_vec()).collect();
    if is_white(autocorrelations) {
        return filtered;
    }

    let samples = autocorrelations.len();
    let past = autocorrelations[1..].iter().rev();
    let mirrored: Vec<f64> = past.chain(autocorrelations).copied().collect();
    let all = series.concat();
    let mut entries = vec![0.0; series.len()];
    for (time, row) in mirrored.windows(samples).rev().enumerate() {
        matrix_vector(&all, row, &mut entries);
        for (filtered, entry) in filtered.iter_mut().zip(&entries) {
            filtered[time] = *entry;
        }
    }
    filtered
}

/// Draws a uniformly random unit vector.
pub fn direction(dimension: usize, rng: &mut impl Rng) -> Vec<f64> {
    let mut vector = normal_vector(rng, 1.0, dimension);
    let length = dot(&vector, &vector).sqrt();
    for entry in &mut vector {
        *entry /= length;
    }
    vector
}

/// Returns the spectral norm ‖XᵀX/n − I‖ for the given columns of X.
pub fn deviation(columns: &[&[f64]]) -> f64 {
    let order = columns.len();
    let mut power: Vec<f64> = (0..order * order)
        .map(|index| {
            let (row, column) = (index / order, index % order);
            let product = dot(columns[row], columns[column]) / columns[row].len() as f64;
            product - f64::from(u8::from(row == column))
        })
        .collect();

    // ‖A‖ is the limit of |Aᵐ|^(1/m). Evaluate it at m = 2²³ by repeated squaring.
    let mut logarithm = 0.0;
    let mut exponent = 1.0;
    for _ in 0..24 {
        let length = power.iter().map(|x| x * x).sum::<f64>().sqrt();
        logarithm += exponent * log(length);
        exponent *= 0.5;
        power = (0..order * order)
            .map(|index| {
                let (row, column) = (index / order, index % order);
                let terms = (0..order).map(|k| power[row * order + k] * power[k * order + column]);
                terms.sum::<f64>() / (length * length)
            })
            .collect();
    }
    exp(logarithm)
}
