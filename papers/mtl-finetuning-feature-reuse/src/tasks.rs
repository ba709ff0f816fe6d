//! Random pairs of tasks: an auxiliary vector a, a main vector b, and samples of b.

use harness_numerics::kernels::{matrix_vector, norm, squared_norm};
use harness_numerics::normal::paired;
use harness_numerics::random::{shuffle, unit};
use harness_numerics::spectrum::{SpectrumError, largest_singular_value};
use libm::sqrt;
use rand::Rng;

use crate::diagonal::Samples;

/// How many features each task uses.
#[derive(Clone, Copy, Debug)]
pub struct Counts {
    /// D, in all.
    pub dimension: usize,
    /// By the auxiliary task.
    pub auxiliary: usize,
    /// By the main task.
    pub main: usize,
    /// By both.
    pub common: usize,
}

/// A pair of tasks.
#[derive(Clone, Debug)]
pub struct Tasks {
    /// a.
    pub auxiliary: Vec<f64>,
    /// b.
    pub main: Vec<f64>,
    /// y = Xb.
    pub samples: Samples,
}

impl Tasks {
    /// Active entries are ±1/√(their number), and rows of X uniform on the sphere of radius √D.
    ///
    /// # Errors
    /// None for finite inputs.
    pub fn draw(counts: Counts, samples: usize, rng: &mut impl Rng) -> Result<Self, SpectrumError> {
        let d = counts.dimension;
        // Drawn first, so that tasks with other counts have the same.
        let inputs = on_sphere(samples, d, rng);
        let mut places: Vec<usize> = (0..d).collect();
        shuffle(rng, &mut places);
        let mut vector = |first: usize, count: usize| {
            let mut vector = vec![0.0; d];
            let size = 1.0 / sqrt(count as f64);
            for place in &places[first..first + count] {
                vector[*place] = if unit(rng) < 0.5 { -size } else { size };
            }
            vector
        };
        let auxiliary = vector(0, counts.auxiliary);
        let main = vector(counts.auxiliary - counts.common, counts.main);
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

    /// |β − b|²: 1 is as bad as β = 0.
    pub fn error(&self, solution: &[f64]) -> f64 {
        let errors = solution.iter().zip(&self.main).map(|(x, b)| x - b);
        squared_norm(&errors.collect::<Vec<_>>())
    }
}

/// Rows that are uniform on the sphere of radius √columns.
pub fn on_sphere(rows: usize, columns: usize, rng: &mut impl Rng) -> Vec<f64> {
    let mut entries = paired(rng, 1.0, rows * columns);
    for row in entries.chunks_exact_mut(columns) {
        let scale = sqrt(columns as f64) / norm(row);
        for x in row {
            *x *= scale;
        }
    }
    entries
}
