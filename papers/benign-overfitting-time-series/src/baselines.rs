//! Compares interpolation with the strongest simple baselines: ridge regression, both plain and
//! weighted by the noise correlations (generalised least squares).

use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::kernels::axpy;
use harness_numerics::normal::normal_vector;
use serde::Deserialize;

use crate::axes::{Instance, Processes, SPIKES, stream_name};
use crate::experiments::{Design, Length, spike_series};
use crate::interpolation::mixed_gram;
use crate::matrices::{Lower, gram};
use crate::processes::{Process, colour, colour_columns, is_white, toeplitz};
use crate::ridge::{Covariates, Fit, PENALTIES};

/// The number of response series per draw of the covariates, each with independent noise.
const RESPONSES: usize = 16;

/// The data available to an estimator.
struct Observed {
    /// The Gram matrix of the tail.
    tail: Vec<f64>,
    /// The spikes' series, concatenated.
    spikes: Vec<f64>,
    /// The response series, concatenated.
    responses: Vec<f64>,
}

impl Observed {
    /// Draws X and y = X·β + noise, for the autocorrelations of the spikes, tail and noise.
    fn draw(
        cell: &CellContext<'_>,
        length: &Length,
        index: usize,
        processes: &[Vec<Vec<f64>>; 3],
    ) -> Result<Self, CellError> {
        let [spike_processes, tail_processes, noise] = processes;
        let instance = &length.instance;
        let samples = length.samples;
        let draw = &length.draws[index];
        let name = stream_name(samples, index);

        let tail = if let [process] = &tail_processes[..] {
            gram(&colour_columns(process, draw.factor.dense()), samples)
        } else {
            let mut rng = cell.substream("tail", &(name.clone() + " mixed"))?;
            mixed_gram(tail_processes, length.dimension, &mut rng)
        };

        // Use the first draw of every spike.
        let rows = spike_series(&draw.normals, spike_processes);
        let spikes: Vec<f64> = rows
            .chunks_exact(rows.len() / SPIKES)
            .zip(&instance.variances)
            .flat_map(|(series, variance)| series[..samples].iter().map(|x| x * variance.sqrt()))
            .collect();

        let mut responses = normal_vector(
            &mut cell.substream("noise", &name)?,
            1.0,
            RESPONSES * samples,
        );
        colour(&noise[0], &mut responses);
        for responses in responses.chunks_exact_mut(samples) {
            for (spike, target) in spikes.chunks_exact(samples).zip(&instance.target) {
                axpy(*target, spike, responses);
            }
        }

        Ok(Self {
            tail,
            spikes,
            responses,
        })
    }

    /// Multiplies every series by L⁻¹, where Υ = L Lᵀ is the autocorrelation matrix of `process`.
    /// Ridge regression on the result equals b = Xᵀ(XXᵀ + κΥ)⁻¹y on the original data.
    fn whitened(&self, process: &[f64]) -> Option<Self> {
        let samples = process.len();
        let root = Lower::cholesky(&toeplitz(process), samples)?;
        let whiten = |rows: &[f64]| {
            let count = rows.len() / samples;
            transposed(&root.solve(&transposed(rows, samples), count), count)
        };
        Some(Self {
            tail: root.solve(&whiten(&self.tail), samples),
            spikes: whiten(&self.spikes),
            responses: whiten(&self.responses),
        })
    }

    /// Calls [`Covariates::chosen_risk`] for a tail of the given dimension.
    fn chosen_risk(
        &self,
        instance: &Instance,
        dimension: usize,
        visit: impl FnMut(usize, Option<&Fit<'_>>),
    ) -> f64 {
        let spikes: Vec<&[f64]> = self.spikes.chunks_exact(self.tail.len().isqrt()).collect();
        let covariates = Covariates {
            tail: &self.tail,
            tail_variance: 1.0 / dimension as f64,
            spikes: &spikes,
            variances: &instance.variances,
        };
        covariates.chosen_risk(&instance.target, &self.responses, visit)
    }
}

/// Transposes a matrix with `columns` columns.
fn transposed(matrix: &[f64], columns: usize) -> Vec<f64> {
    (0..columns)
        .flat_map(|first| matrix[first..].iter().step_by(columns))
        .copied()
        .collect()
}

/// Tests whether plain or weighted ridge regression outperforms interpolation.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Ridge {
    processes: Processes,
    /// The noise process that weighted ridge regression assumes. Defaults to the true one.
    assumed: Option<Process>,
}

/// Risks summed over the draws for one length.
#[derive(Default)]
struct Risks {
    /// The expected risk for each penalty.
    expected: [f64; PENALTIES.len()],
    /// The interpolator's risk on the sampled responses.
    exact: f64,
    /// The risk with the penalty chosen by leave-one-out cross-validation for each response.
    chosen: f64,
    /// The same for weighted ridge regression.
    weighted: f64,
}

impl Risks {
    /// Adds one draw, for the true and the assumed autocorrelations of the noise.
    fn add(&mut self, observed: &Observed, length: &Length, noise: &[f64], assumed: &[f64]) {
        let instance = &length.instance;
        let chosen = observed.chosen_risk(instance, length.dimension, |index, fit| {
            let Some(fit) = fit else {
                self.expected[index] = f64::NAN;
                self.exact = f64::NAN;
                return;
            };
            self.expected[index] += fit.risk(&instance.target, noise);

            // The first penalty is 0, which interpolates.
            if index == 0 {
                for responses in observed.responses.chunks_exact(length.samples) {
                    let [_, risk] = fit.errors(&instance.target, responses);
                    self.exact += risk / RESPONSES as f64;
                }
            }
        });
        self.chosen += chosen;

        self.weighted += if is_white(assumed) {
            chosen
        } else if let Some(whitened) = observed.whitened(assumed) {
            whitened.chosen_risk(instance, length.dimension, |_, _| ())
        } else {
            f64::NAN
        };
    }
}

impl Ridge {
    fn risks(&self, cell: &CellContext<'_>, length: &Length) -> Result<Risks, CellError> {
        let processes = self.processes.at(&length.instance, length.samples);
        let [_, _, noise] = &processes;
        let assumed = match self.assumed {
            Some(process) => process.autocorrelations(length.samples),
            None => noise[0].clone(),
        };

        let mut risks = Risks::default();
        for index in 0..length.draws.len() {
            cell.check_stop()?;
            let observed = Observed::draw(cell, length, index, &processes)?;
            risks.add(&observed, length, &noise[0], &assumed);
        }
        Ok(risks)
    }
}

impl Experiment for Ridge {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut last = Vec::new();
        for (index, length) in cell.shared::<Design>()?.iter().enumerate() {
            let risks = self.risks(cell, length)?;
            let draws = length.draws.len() as f64;
            let (ridge, penalty) = risks
                .expected
                .iter()
                .map(|sum| sum / draws)
                .zip(PENALTIES)
                .reduce(|best, other| if other.0 < best.0 { other } else { best })
                .unwrap_or((f64::NAN, f64::NAN));
            let exact = risks.expected[0] / draws;

            let values = [
                ("samples", length.samples as f64),
                ("risk", exact),
                ("ridge-risk", ridge),
                ("weighted-risk", risks.weighted / draws),
            ];
            cell.at(index as u64 + 1, &values)?;
            last = vec![
                ("over-ridge", exact / ridge),
                ("penalty", penalty),
                ("over-chosen", risks.exact / risks.chosen),
                ("over-weighted", risks.exact / risks.weighted),
            ];
        }

        cell.scalars(&last)?;
        Ok(Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use harness_numerics::dense::solve_positive_definite;
    use harness_numerics::kernels::dot;
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::*;

    #[test]
    fn ridge_on_whitened_series_is_generalised_least_squares() {
        let (samples, weak, penalty) = (11, 30, 3.0);
        let mut rng = ChaCha8Rng::seed_from_u64(7);
        let noise = Process::Fractional(0.4).autocorrelations(samples);
        let plain = Observed {
            tail: gram(&normal_vector(&mut rng, 0.2, samples * weak), weak),
            spikes: normal_vector(&mut rng, 1.0, samples),
            responses: normal_vector(&mut rng, 1.0, samples),
        };
        // Compute the risk from the weights (XXᵀ + κΥ)⁻¹y.
        let mut total = gram(&plain.spikes, 1);
        axpy(1.0, &plain.tail, &mut total);
        axpy(penalty, &toeplitz(&noise), &mut total);
        let mut weights = plain.responses.clone();
        assert!(solve_positive_definite(&total, &mut weights));
        let error = dot(&plain.spikes, &weights) - 0.4;
        let expected = 2.0 * error * error + 0.04 * dot(&plain.tail, &gram(&weights, 1));
        let whitened = plain.whitened(&noise).expect("regular");
        let covariates = Covariates {
            tail: &whitened.tail,
            tail_variance: 0.04,
            spikes: &[&whitened.spikes],
            variances: &[2.0],
        };
        let fit = covariates.fit(penalty).expect("regular");
        let [_, risk] = fit.errors(&[0.4], &whitened.responses);
        assert!((risk / expected - 1.0).abs() < 1e-10, "{risk} {expected}");
    }
}
