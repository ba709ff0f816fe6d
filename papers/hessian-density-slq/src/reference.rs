//! A reference for the smoothed spectrum of a matrix that is too large to diagonalise.
//!
//! A long Lanczos run finds the largest eigenpairs, and each enters with its exact weight 1/n. Only
//! the narrow remainder of the spectrum is sampled, by probes that are orthogonal to those
//! eigenvectors. The result is unbiased, and two independent halves measure its noise.

use harness_numerics::kernels::{axpy, matrix_vector, transposed_vector};
use harness_numerics::normal::normal_vector;
use kit_spectra::{Lanczos, Measure};
use rand::Rng;

use crate::method::quadrature;

/// A Ritz pair counts as an eigenpair if its residual is below this fraction of the matrix's norm.
const TOLERANCE: f64 = 1e-8;
/// The number of probes in each half.
const PROBES: usize = 16;

/// Two estimates of the eigenvalue distribution, which share only the converged eigenvalues.
#[derive(Debug)]
pub(crate) struct Reference {
    pub(crate) halves: [Measure; 2],
    /// The number of converged eigenvalues.
    pub(crate) converged: usize,
    /// The extreme Ritz values of the long run.
    pub(crate) ends: [f64; 2],
}

impl Reference {
    /// Takes `steps` Lanczos steps, and resolves the remainder for kernels of at least this `width`.
    pub(crate) fn new(
        dimension: usize,
        steps: usize,
        width: f64,
        rng: &mut impl Rng,
        mut multiply: impl FnMut(&[f64], &mut [f64]),
    ) -> Self {
        let reorthogonalise = true;
        let mut lanczos = Lanczos::new(&normal_vector(rng, 1.0, dimension), reorthogonalise);
        for _ in 0..steps {
            lanczos.step(&mut multiply);
        }

        // A residual is at most the matrix's norm times the last entry of the small eigenvector.
        let count = lanczos.matrix.diagonal.len();
        let mut last = vec![0.0; count];
        last[count - 1] = 1.0;
        let ritz = lanczos.matrix.eigenvalues(&mut last);
        let is_converged = |entry: &&f64| entry.abs() < TOLERANCE;
        let converged = last[1..].iter().rev().take_while(is_converged).count();
        let (values, vectors) = lanczos.largest(converged);

        // On an interval of radius r, the kernel's Chebyshev coefficient of degree d is about
        // exp(−(d · width / r)² / 2), and m nodes are exact up to the degree 2m − 1.
        let radius = 0.5 * (ritz[count - 1 - converged] - ritz[0]);
        let nodes = (4.0 + 2.5 * radius / width).ceil().min(steps as f64) as u64;

        let mut coefficients = vec![0.0; converged];
        let mut inside = vec![0.0; dimension];
        let mut deflate = |x: &mut [f64]| {
            matrix_vector(&vectors, x, &mut coefficients);
            transposed_vector(&vectors, &coefficients, &mut inside);
            axpy(-1.0, &inside, x);
        };

        let mass = (dimension - converged) as f64 / (dimension * PROBES) as f64;
        let halves = [(); 2].map(|()| {
            let mut half = Measure {
                nodes: values.clone(),
                weights: vec![1.0 / dimension as f64; converged],
            };
            for _ in 0..PROBES {
                let mut probe = normal_vector(rng, 1.0, dimension);
                deflate(&mut probe);
                let rule = quadrature(&probe, nodes, reorthogonalise, |x, out| {
                    multiply(x, out);
                    deflate(out);
                });
                half.nodes.extend(rule.nodes);
                half.weights.extend(rule.weights.iter().map(|w| mass * w));
            }
            half
        });

        Self {
            halves,
            converged,
            ends: [ritz[0], ritz[count - 1]],
        }
    }

    /// Returns the mean of the two halves.
    pub(crate) fn measure(&self) -> Measure {
        let [a, b] = &self.halves;
        Measure {
            nodes: [&a.nodes[..], &b.nodes].concat(),
            weights: a
                .weights
                .iter()
                .chain(&b.weights)
                .map(|w| 0.5 * w)
                .collect(),
        }
    }
}
