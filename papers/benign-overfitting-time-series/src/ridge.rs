//! The strongest simple rival: ridge regression.

use harness_cell::{CellError, Ended, Experiment, Outcome, Running};
use harness_numerics::kernels::{axpy, dot, matrix_vector};
use harness_numerics::normal::paired;
use serde::Deserialize;

use crate::axes::{Processes, SPIKES, stream_name};
use crate::experiments::{Design, Length, coloured};
use crate::interpolation::{filter, mixed_gram};
use crate::matrices::{Lower, gram, lag_sums};
use crate::processes::{colour, colour_columns, is_white};

/// What is added to the Gram matrix; 0 fits exactly. The weak coordinates alone add about 1.
const PENALTIES: [f64; 7] = [0.0, 1.0, 4.0, 16.0, 64.0, 256.0, 1024.0];

/// Responses that are drawn for the same covariates, each with noise of its own.
const RESPONSES: usize = 16;

/// Covariates of one draw.
#[derive(Clone, Copy, Debug)]
pub struct Covariates<'a> {
    /// The Gram matrix of the tail.
    pub tail: &'a [f64],
    /// The variance of each of the tail's coordinates.
    pub tail_variance: f64,
    /// The spikes' series.
    pub spikes: &'a [&'a [f64]],
    /// Their variances.
    pub variances: &'a [f64],
}

/// Ridge regression θ̂ = Xᵀ(XXᵀ + κI)⁻¹y on these covariates.
#[derive(Clone, Debug)]
pub struct Fit<'a> {
    covariates: Covariates<'a>,
    /// κ.
    penalty: f64,
    /// M, the inverse of `XXᵀ` + κI.
    inverse: Vec<f64>,
}

impl<'a> Covariates<'a> {
    /// With this penalty. `None` if the samples depend on each other to working precision.
    pub fn fit(self, penalty: f64) -> Option<Fit<'a>> {
        let samples = self.tail.len().isqrt();
        let mut whole = self.tail.to_vec();
        for (time, row) in whole.chunks_exact_mut(samples).enumerate() {
            row[time] += penalty;
            for spike in self.spikes {
                axpy(spike[time], spike, row);
            }
        }
        Some(Fit {
            covariates: self,
            penalty,
            inverse: Lower::cholesky(&whole, samples)?.inverse(),
        })
    }

    /// The excess risk of θ̂ = Xᵀ · weights.
    fn risk(self, target: &[f64], weights: &[f64]) -> f64 {
        let mut image = vec![0.0; weights.len()];
        matrix_vector(self.tail, weights, &mut image);
        let mut risk = self.tail_variance * dot(weights, &image);
        for ((spike, variance), target) in self.spikes.iter().zip(self.variances).zip(target) {
            let missed = dot(spike, weights) - target;
            risk += variance * missed * missed;
        }
        risk
    }
}

impl Fit<'_> {
    /// The excess risk for coefficients θ* on the spikes and noise with these autocorrelations: an
    /// exact expectation over the noise.
    pub fn risk(&self, target: &[f64], noise: &[f64]) -> f64 {
        let samples = noise.len();
        let all = &self.covariates;
        let mut signal = vec![0.0; samples];
        let mut power = 0.0;
        let [mut on_spikes, mut seen] = [0.0; 2];
        for ((spike, variance), target) in all.spikes.iter().zip(all.variances).zip(target) {
            let mut image = vec![0.0; samples];
            matrix_vector(&self.inverse, spike, &mut image);
            let square = dot(&image, &filter(noise, &[&image])[0]);
            on_spikes += variance * square;
            seen += square;
            axpy(*target, &image, &mut signal);
        }
        // What the estimate makes of θ* without noise, on the spikes.
        for ((spike, variance), target) in all.spikes.iter().zip(all.variances).zip(target) {
            let found = dot(spike, &signal);
            on_spikes += variance * (target - found) * (target - found);
            power += found * (target - found);
        }
        // M G M = M − κM² − MXXᵀM for the tail's Gram matrix G.
        let mut on_tail = power - self.penalty * dot(&signal, &signal) - seen;
        on_tail += dot(noise, &lag_sums(&self.inverse, samples));
        if self.penalty > 0.0 {
            on_tail -= self.penalty * self.noise_in_square(noise);
        }
        on_spikes + all.tail_variance * on_tail
    }

    /// tr(ΥM²) for the autocorrelation matrix Υ.
    fn noise_in_square(&self, noise: &[f64]) -> f64 {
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

    /// For these responses: the sum of squared errors on samples that are left out one by one, and
    /// the excess risk.
    pub fn errors(&self, target: &[f64], responses: &[f64]) -> [f64; 2] {
        let (left_out, weights) = self.left_out(responses);
        [left_out, self.covariates.risk(target, &weights)]
    }

    /// The first of these, and My.
    fn left_out(&self, responses: &[f64]) -> (f64, Vec<f64>) {
        let mut weights = vec![0.0; responses.len()];
        matrix_vector(&self.inverse, responses, &mut weights);
        // Without sample t its error is (My)_t / M_tt.
        let diagonal = self.inverse.iter().step_by(responses.len() + 1);
        let errors = weights.iter().zip(diagonal).map(|(x, own)| x / own);
        (errors.map(|error| error * error).sum(), weights)
    }
}

/// Would a penalty do better than an exact fit?
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Ridge {
    processes: Processes,
}

/// Sums over the draws of one length.
#[derive(Default)]
struct Risks {
    /// The expected risk for each penalty.
    expected: [f64; PENALTIES.len()],
    /// The risk of exact fits on the responses that were drawn,
    exact: f64,
    /// and that with the penalty that leave-one-out chooses for each of them.
    chosen: f64,
}

impl Ridge {
    fn risks(&self, cell: &Running<'_>, length: &Length) -> Result<Risks, CellError> {
        let instance = &cell.shared::<Design>()?.instance;
        let samples = length.samples;
        let [spikes, tail, noise] = self.processes.at(instance, samples);
        let mut risks = Risks::default();
        for (draw, drawn) in length.draws.iter().enumerate() {
            cell.check_stop()?;
            let name = stream_name(samples, draw);
            let tail = if let [one] = &tail[..] {
                gram(&colour_columns(one, drawn.factor.dense()), samples)
            } else {
                let mut random = cell.substream("tail", &(name.clone() + " mixed"))?;
                mixed_gram(&tail, length.dimension, &mut random)
            };
            let mut rows = coloured(&drawn.normals, &spikes);
            let share = rows.len() / SPIKES;
            for (own, variance) in rows.chunks_exact_mut(share).zip(&instance.variances) {
                for entry in own {
                    *entry *= variance.sqrt();
                }
            }
            // The first draw of every spike.
            let spikes: Vec<&[f64]> = rows
                .chunks_exact(share)
                .map(|own| &own[..samples])
                .collect();
            let mut random = cell.substream("noise", &name)?;
            let mut responses = paired(&mut random, 1.0, RESPONSES * samples);
            colour(&noise[0], &mut responses);
            for responses in responses.chunks_exact_mut(samples) {
                for (spike, target) in spikes.iter().zip(&instance.target) {
                    axpy(*target, spike, responses);
                }
            }
            let covariates = Covariates {
                tail: &tail,
                tail_variance: 1.0 / length.dimension as f64,
                spikes: &spikes,
                variances: &instance.variances,
            };
            let mut least = vec![(f64::INFINITY, vec![f64::NAN; samples]); RESPONSES];
            for (sum, penalty) in risks.expected.iter_mut().zip(PENALTIES) {
                let Some(fit) = covariates.fit(penalty) else {
                    [*sum, risks.exact] = [f64::NAN; 2];
                    continue;
                };
                *sum += fit.risk(&instance.target, &noise[0]);
                for (least, responses) in least.iter_mut().zip(responses.chunks_exact(samples)) {
                    let own = fit.left_out(responses);
                    if penalty == 0.0 {
                        risks.exact += covariates.risk(&instance.target, &own.1);
                    }
                    if own.0 < least.0 {
                        *least = own;
                    }
                }
            }
            let chosen = least
                .iter()
                .map(|(_, weights)| covariates.risk(&instance.target, weights));
            risks.chosen += chosen.sum::<f64>();
        }
        Ok(risks)
    }
}

impl Experiment for Ridge {
    fn run(&self, cell: &Running<'_>) -> Ended {
        let drawn = cell.shared::<Design>()?;
        let mut last = [f64::NAN; 3];
        for (place, length) in drawn.lengths.iter().enumerate() {
            let risks = self.risks(cell, length)?;
            let draws = length.draws.len() as f64;
            let pairs = risks.expected.iter().map(|sum| sum / draws).zip(PENALTIES);
            let best = pairs.reduce(|best, other| if other.0 < best.0 { other } else { best });
            let (ridge, penalty) = best.unwrap_or((f64::NAN, f64::NAN));
            let exact = risks.expected[0] / draws;
            let values = [
                ("samples", length.samples as f64),
                ("risk", exact),
                ("ridge-risk", ridge),
            ];
            cell.at(place as u64 + 1, &values)?;
            last = [exact / ridge, penalty, risks.exact / risks.chosen];
        }
        cell.scalars(&[
            ("over-ridge", last[0]),
            ("penalty", last[1]),
            ("over-chosen", last[2]),
        ])?;
        Ok(Outcome::Done)
    }
}
