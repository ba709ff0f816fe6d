//! Random pairs of tasks: an auxiliary vector a, a main vector b, and samples of b.

use harness_numerics::kernels::{matrix_vector, norm, squared_norm};
use harness_numerics::normal::normal_vector;
use harness_numerics::random::{shuffle, unit};
use harness_numerics::spectrum::{SpectrumError, largest_singular_value};
use libm::sqrt;
use rand::Rng;

use crate::diagonal::Samples;

/// The numbers of features that the tasks use.
#[derive(Clone, Copy, Debug)]
pub struct Counts {
    /// The total number of features D.
    pub dimension: usize,
    /// The number used by the auxiliary task.
    pub auxiliary: usize,
    /// The number used by the main task.
    pub main: usize,
    /// The number used by both.
    pub common: usize,
}

/// A pair of tasks.
#[derive(Clone, Debug)]
pub struct Tasks {
    /// The auxiliary coefficients a.
    pub auxiliary: Vec<f64>,
    /// The main coefficients b.
    pub main: Vec<f64>,
    /// The samples y = Xb.
    pub samples: Samples,
}

impl Tasks {
    /// Draws a pair of tasks. A vector with k non-zero entries has entries ±1/√k, and the rows of X
    /// are uniform on the sphere of radius √D.
    ///
    /// # Errors
    /// Does not fail for finite inputs.
    pub fn draw(counts: Counts, samples: usize, rng: &mut impl Rng) -> Result<Self, SpectrumError> {
        let d = counts.dimension;
        // Draw the inputs first, so that they do not depend on the feature counts.
        let inputs = on_sphere(samples, d, rng);

        let mut indices: Vec<usize> = (0..d).collect();
        shuffle(rng, &mut indices);
        let first_main = counts.auxiliary - counts.common;
        let auxiliary = sparse_signs(d, &indices[..counts.auxiliary], rng);
        let main = sparse_signs(d, &indices[first_main..][..counts.main], rng);

        let mut targets = vec![0.0; samples];
        matrix_vector(&inputs, &main, &mut targets);
        let largest = largest_singular_value(&inputs, samples, d)?;
        let curvature = 2.0 * largest * largest / samples as f64;
        let samples = Samples {
            inputs,
            targets,
            curvature,
        };

        Ok(Self {
            auxiliary,
            main,
            samples,
        })
    }

    /// Returns the error |β − b|², which is 1 for β = 0.
    pub fn error(&self, solution: &[f64]) -> f64 {
        let errors = solution.iter().zip(&self.main).map(|(x, b)| x - b);
        squared_norm(&errors.collect::<Vec<_>>())
    }
}

/// Draws a unit vector whose entries on the `support` have random signs and equal magnitudes.
fn sparse_signs(dimension: usize, support: &[usize], rng: &mut impl Rng) -> Vec<f64> {
    let mut vector = vec![0.0; dimension];
    let size = 1.0 / sqrt(support.len() as f64);
    for index in support {
        vector[*index] = if unit(rng) < 0.5 { -size } else { size };
    }
    vector
}

/// Draws rows uniformly from the sphere of radius √columns.
pub fn on_sphere(rows: usize, columns: usize, rng: &mut impl Rng) -> Vec<f64> {
    let mut entries = normal_vector(rng, 1.0, rows * columns);
    for row in entries.chunks_exact_mut(columns) {
        let scale = sqrt(columns as f64) / norm(row);
        for x in row {
            *x *= scale;
        }
    }
    entries
}
