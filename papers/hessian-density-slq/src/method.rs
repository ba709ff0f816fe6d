//! Stochastic Lanczos quadrature (SLQ) for your own matrix.
//!
//! Numbered comments quote the pseudo-code of the paper's page. The Lanczos step itself is
//! [`Lanczos::step`] in the crate `kit-spectra`.
//!
#![doc = include_str!("../EXAMPLE.md")]

use harness_numerics::normal::normal_vector;
use kit_spectra::{Lanczos, Measure};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use crate::density::{Grid, density};

/// Estimates the spectrum of a symmetric matrix H from `probes` Gaussian vectors, with `steps`
/// Lanczos iterations each. `matvec(x, out)` must overwrite `out` with H x.
///
/// The iteration is fully reorthogonalised, so it stores `steps` vectors. It stops early when the
/// norm of the residual falls below 10⁻¹², so rescale a matrix whose entries are that small.
///
/// # Panics
/// If `dimension`, `steps` or `probes` is 0.
pub fn slq(
    dimension: usize,
    steps: usize,
    probes: usize,
    seed: u64,
    mut matvec: impl FnMut(&[f64], &mut [f64]),
) -> SpectralEstimate {
    assert!(
        dimension > 0 && steps > 0 && probes > 0,
        "`dimension`, `steps` and `probes` must be at least 1"
    );

    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    let mut measure = Measure::default();
    // 1: for each of k random unit vectors v₁:
    for _ in 0..probes {
        let probe = normal_vector(&mut rng, 1.0, dimension);
        let reorthogonalise = true;
        let rule = quadrature(
            &probe,
            steps.min(dimension) as u64,
            reorthogonalise,
            &mut matvec,
        );

        // 7: density(t) += Σᵢ U[0, i]²·gaussian(t − λᵢ) / k. `density` applies the Gaussian later.
        measure.nodes.extend(rule.nodes);
        measure
            .weights
            .extend(rule.weights.iter().map(|weight| weight / probes as f64));
    }
    SpectralEstimate { dimension, measure }
}

/// Returns the Gauss quadrature rule of one probe.
pub(crate) fn quadrature(
    probe: &[f64],
    steps: u64,
    reorthogonalise: bool,
    mut matvec: impl FnMut(&[f64], &mut [f64]),
) -> Measure {
    let mut lanczos = Lanczos::new(probe, reorthogonalise);
    // 2: for j = 1, …, m:
    for _ in 0..steps {
        // 3: w ← H·vⱼ;  aⱼ ← wᵀvⱼ
        // 4: orthogonalise w against v₁, …, vⱼ
        // 5: bⱼ ← ‖w‖;  vⱼ₊₁ ← w / bⱼ
        lanczos.step(&mut matvec);
    }

    // 6: λ, U ← eigh(tridiagonal(a, b)). The nodes are λ, and the weights U[0, i]².
    lanczos.rule()
}

/// An estimate of a matrix's eigenvalue distribution, as weighted nodes.
#[derive(Clone, Debug)]
pub struct SpectralEstimate {
    dimension: usize,
    measure: Measure,
}

impl SpectralEstimate {
    /// Returns the Ritz values of all probes. The extreme ones approximate the extreme eigenvalues.
    pub fn nodes(&self) -> &[f64] {
        &self.measure.nodes
    }

    /// Returns the weights of the nodes, which sum to 1.
    pub fn weights(&self) -> &[f64] {
        &self.measure.weights
    }

    /// Returns the eigenvalue density at a point, smoothed by a Gaussian of standard deviation `width`.
    pub fn density(&self, point: f64, width: f64) -> f64 {
        let grid = Grid {
            first: point,
            spacing: width,
            count: 1,
        };
        density(&self.measure, width, &grid)[0]
    }

    /// Returns the estimate of tr f(H). For example, f = ln gives the log-determinant.
    pub fn trace(&self, function: impl Fn(f64) -> f64) -> f64 {
        self.dimension as f64 * self.measure.integral(function)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn more_steps_than_dimensions_give_the_exact_eigenvalues() {
        let estimate = slq(3, 50, 2, 0, |x, out| {
            out.copy_from_slice(&[-1e9 * x[0], 2e9 * x[1], 5e9 * x[2]]);
        });
        assert_eq!(estimate.nodes().len(), 6);
        for (node, exact) in estimate.nodes().iter().zip([-1e9, 2e9, 5e9].iter().cycle()) {
            assert!((node / exact - 1.0).abs() < 1e-12);
        }
        assert!((estimate.trace(|_| 1.0) - 3.0).abs() < 1e-12);
    }
}
