//! The exact fit of minimum norm, as ridge regression whose penalty κ may be 0.
//!
//! Numbered comments quote the pseudo-code of the paper's page. X consists of a few strong
//! covariates (the spikes) and many weak ones (the tail), of which only the Gram matrix is needed.
//! The estimate b = Xᵀ·weights is therefore represented by its n weights.
//!
//! The page's rates use [`crate::interpolation`], which computes the expected risk for κ = 0 faster.

use harness_numerics::kernels::{axpy, dot, matrix_vector};

use crate::interpolation::filter;
use crate::matrices::{Lower, gram, lag_sums};
use crate::processes::is_white;

impl<'a> Covariates<'a> {
    /// Fits ridge regression with `penalty`, or interpolates if it is 0. Returns `None` if the
    /// regularised Gram matrix is singular to working precision.
    pub fn fit(self, penalty: f64) -> Option<Fit<'a>> {
        // 4: b ← Xᵀ·(X·Xᵀ)⁻¹·y. This computes the inverse, which `Fit::weights` applies to y.
        let samples = self.tail.len().isqrt();
        let mut total = self.tail.to_vec();
        for (time, row) in total.chunks_exact_mut(samples).enumerate() {
            row[time] += penalty;
            for spike in self.spikes {
                axpy(spike[time], spike, row);
            }
        }

        Some(Fit {
            covariates: self,
            penalty,
            inverse: Lower::cholesky(&total, samples)?.inverse(),
        })
    }

    /// Returns the excess risk of b = Xᵀ·weights, where `target` is β on the spikes.
    fn risk(self, target: &[f64], weights: &[f64]) -> f64 {
        // 5: R ← (b − β)ᵀ·Σ·(b − β), first over the tail, where β is 0, and then over the spikes.
        let mut image = vec![0.0; weights.len()];
        matrix_vector(self.tail, weights, &mut image);
        let mut risk = self.tail_variance * dot(weights, &image);

        for ((spike, variance), target) in self.spikes.iter().zip(self.variances).zip(target) {
            let error = dot(spike, weights) - target;
            risk += variance * error * error;
        }
        risk
    }
}

/// One draw of the covariates.
#[derive(Clone, Copy, Debug)]
pub struct Covariates<'a> {
    /// The Gram matrix of the tail.
    pub tail: &'a [f64],
    /// The variance of each of the tail's coordinates.
    pub tail_variance: f64,
    /// The spikes' series.
    pub spikes: &'a [&'a [f64]],
    /// The spikes' variances.
    pub variances: &'a [f64],
}

/// Ridge regression b = Xᵀ(XXᵀ + κI)⁻¹y on these covariates.
#[derive(Clone, Debug)]
pub struct Fit<'a> {
    covariates: Covariates<'a>,
    /// The penalty κ.
    penalty: f64,
    /// M, the inverse of `XXᵀ` + κI.
    inverse: Vec<f64>,
}

impl Fit<'_> {
    /// Returns the weights M·y of the estimate for the responses y.
    fn weights(&self, responses: &[f64]) -> Vec<f64> {
        let mut weights = vec![0.0; responses.len()];
        matrix_vector(&self.inverse, responses, &mut weights);
        weights
    }

    /// Returns the exact expected excess risk for coefficients β on the spikes and noise with the
    /// given autocorrelations.
    pub fn risk(&self, target: &[f64], noise: &[f64]) -> f64 {
        let samples = noise.len();
        let covariates = &self.covariates;
        let spikes = covariates
            .spikes
            .iter()
            .zip(covariates.variances)
            .zip(target);

        // Find the noise's effect on the spikes' coefficients, and the noise-free weights M·X·β.
        let mut signal = vec![0.0; samples];
        let mut on_spikes = 0.0;
        let mut explained = 0.0;
        for ((spike, variance), target) in spikes.clone() {
            let mut image = vec![0.0; samples];
            matrix_vector(&self.inverse, spike, &mut image);
            let square = dot(&image, &filter(noise, &[&image])[0]);
            on_spikes += variance * square;
            explained += square;
            axpy(*target, &image, &mut signal);
        }

        // Add the error of the noise-free estimate of β on the spikes.
        let mut power = 0.0;
        for ((spike, variance), target) in spikes {
            let estimate = dot(spike, &signal);
            on_spikes += variance * (target - estimate) * (target - estimate);
            power += estimate * (target - estimate);
        }

        // M G M = M − κM² − MXXᵀM for the tail's Gram matrix G.
        let mut on_tail = power - self.penalty * dot(&signal, &signal) - explained;
        on_tail += dot(noise, &lag_sums(&self.inverse, samples));
        if self.penalty > 0.0 {
            on_tail -= self.penalty * self.noise_trace(noise);
        }
        on_spikes + covariates.tail_variance * on_tail
    }

    /// Returns tr(ΥM²) for the autocorrelation matrix Υ.
    fn noise_trace(&self, noise: &[f64]) -> f64 {
        let samples = noise.len();
        if !is_white(noise) {
            return dot(noise, &lag_sums(&gram(&self.inverse, samples), samples));
        }

        let mut diagonal = vec![0.0; samples];
        for row in self.inverse.chunks_exact(samples) {
            for (sum, entry) in diagonal.iter_mut().zip(row) {
                *sum += entry * entry;
            }
        }
        diagonal.iter().sum()
    }

    /// Returns the sum of squared leave-one-out errors and the excess risk for these responses.
    pub fn errors(&self, target: &[f64], responses: &[f64]) -> [f64; 2] {
        let weights = self.weights(responses);
        [
            self.leave_one_out_error(&weights),
            self.covariates.risk(target, &weights),
        ]
    }

    /// Returns the sum of squared leave-one-out errors, given the weights M·y.
    fn leave_one_out_error(&self, weights: &[f64]) -> f64 {
        // The leave-one-out error of sample t is (My)_t / M_tt.
        let diagonal = self.inverse.iter().step_by(weights.len() + 1);
        let errors = weights.iter().zip(diagonal).map(|(x, entry)| x / entry);
        errors.map(|error| error * error).sum()
    }
}
