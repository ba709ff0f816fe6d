//! The experiments. Each struct's fields are its axes.

use std::collections::BTreeMap;
use std::slice::from_ref;

use harness_cell::ranges::BoundedInt;
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Runner};
use harness_cell::{Setup, Shared};
use harness_numerics::line::fit_line;
use harness_numerics::normal::normal_vector;
use libm::{exp, log};
use serde::Deserialize;

use crate::axes::{
    Dimension, Instance, Lengths, Processes, SPIKES, Shortest, TailVariance, lengths, stream_name,
};
use crate::dyadic::Dyadic;
use crate::interpolation::{Interpolator, Tail, deviation, mixed_gram, wishart_row};
use crate::matrices::Lower;
use crate::processes::{Process, alternate, coherence, colour, is_white, whitening};

pub(crate) const ALL: &[Runner] = &[
    Runner::with_setup::<Design, Spiked>("spiked"),
    Runner::of::<Dyadic>("dyadic"),
];

/// A set-up with the random draws that all processes share, and their risks for independent data.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Design {
    shortest: Shortest,
    lengths: Lengths,
    dimension: Dimension,
    tail_variance: Option<TailVariance>,
    tail_draws: BoundedInt<1, 64>,
    spike_draws: BoundedInt<1, 100>,
}

/// The draws for one series length.
pub(crate) struct Length {
    pub(crate) instance: Instance,
    pub(crate) samples: usize,
    pub(crate) dimension: usize,
    pub(crate) draws: Vec<Draw>,
    independent: Risks,
}

pub(crate) struct Draw {
    /// The Cholesky factor of a white tail's Gram matrix.
    pub(crate) factor: Lower,
    tail: Tail,
    /// The white noise from which the spikes are generated, ordered by spike and then by draw.
    pub(crate) normals: Vec<f64>,
}

impl Design {
    /// Makes the draws for one series length, and computes their risks for independent data.
    fn draw_length(
        &self,
        setup: &Setup<'_, '_>,
        instance: &Instance,
        samples: usize,
    ) -> Result<Length, CellError> {
        let instance = instance.rescaled(self.tail_variance.unwrap_or_default().at(samples));
        let dimension = self.dimension.at(samples);
        let white = Process::White.autocorrelations(samples);
        let variance = 1.0 / dimension as f64;

        let mut draws = Vec::new();
        for draw in 0..self.tail_draws.size() {
            let name = stream_name(samples, draw);
            let mut rng = setup.substream("tail", &name)?;
            let factor = Lower::by_rows(samples, |row| {
                wishart_row(row, dimension, variance, &mut rng);
            });
            let count = SPIKES * self.spike_draws.size() * samples;
            draws.push(Draw {
                tail: Tail::new(&factor, &white, dimension),
                factor,
                normals: normal_vector(&mut setup.substream("spikes", &name)?, 1.0, count),
            });
        }

        let mut independent = Risks::default();
        for Draw { tail, normals, .. } in &draws {
            independent.add(&instance, tail, normals, from_ref(&white), &white);
        }

        Ok(Length {
            instance,
            samples,
            dimension,
            draws,
            independent,
        })
    }
}

impl Shared for Design {
    const STREAMS: &'static [&'static str] = &["instance", "spikes", "tail"];
    type Made = Vec<Length>;

    fn validate(&self) -> Result<(), AxisError> {
        lengths(self.shortest, self.lengths).map(|_| ())
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Vec<Length>, CellError> {
        let instance = Instance::new(&mut setup.stream("instance")?);
        let lengths = lengths(self.shortest, self.lengths).unwrap_or_default();
        lengths
            .into_iter()
            .map(|samples| self.draw_length(setup, &instance, samples))
            .collect()
    }

    fn bytes(shared: &Vec<Length>) -> usize {
        let mut entries = 0;
        for length in shared {
            for draw in &length.draws {
                entries += length.samples * length.samples + draw.normals.len();
            }
        }
        entries * size_of::<f64>()
    }
}

/// Risk statistics, summed over draws.
#[derive(Clone, Copy, Debug, Default)]
struct Risks {
    draws: f64,
    bias: f64,
    log_bias: f64,
    variance: f64,
    /// The spikes' contribution to the variance.
    on_spikes: f64,
    /// The variance when the noise is multiplied by (−1)^t.
    alternated: f64,
    /// ‖XᵀX/n − I‖ for the spikes, standardised to unit variance.
    deviation: f64,
}

impl Risks {
    /// Accumulates all draws of the spikes for one draw of the tail.
    fn add(
        &mut self,
        instance: &Instance,
        tail: &Tail,
        normals: &[f64],
        spikes: &[Vec<f64>],
        noise: &[f64],
    ) {
        let samples = noise.len();
        let mut alternated = noise.to_vec();
        alternate(&mut alternated);

        // Measure the deviation while the spikes still have unit variance.
        let mut rows = spike_series(normals, spikes);
        let draws = rows.len() / samples / SPIKES;
        for draw in 0..draws {
            self.deviation += deviation(&pick(&rows, samples, draw, draws));
        }

        let chunk_len = rows.len() / SPIKES;
        for (variance, series) in instance
            .variances
            .iter()
            .zip(rows.chunks_exact_mut(chunk_len))
        {
            for entry in series {
                *entry *= variance.sqrt();
            }
        }

        let images = tail.apply(&rows);
        for draw in 0..draws {
            let [spikes, images] = [&rows, &images].map(|all| pick(all, samples, draw, draws));
            let interpolator = Interpolator::new(tail, &instance.variances, &spikes, images);
            let bias = interpolator.bias(&instance.target);
            let [on_spikes, on_tail] = interpolator.variances(noise);

            self.draws += 1.0;
            self.bias += bias;
            self.log_bias += log(bias);
            self.on_spikes += on_spikes;
            self.variance += on_spikes + on_tail;
            self.alternated += if is_white(noise) {
                on_spikes + on_tail
            } else {
                interpolator.variances(&alternated).iter().sum()
            };
        }
    }

    fn risk(&self) -> f64 {
        (self.bias + self.variance) / self.draws
    }
}

/// Turns white noise into the spikes' series, with one common process or one per spike.
pub(crate) fn spike_series(normals: &[f64], spikes: &[Vec<f64>]) -> Vec<f64> {
    let mut rows = normals.to_vec();
    let chunk_len = rows.len() / spikes.len();
    for (process, series) in spikes.iter().zip(rows.chunks_exact_mut(chunk_len)) {
        colour(process, series);
    }
    rows
}

/// Returns each spike's series for one draw.
fn pick(rows: &[f64], samples: usize, draw: usize, draws: usize) -> Vec<&[f64]> {
    rows.chunks_exact(samples)
        .skip(draw)
        .step_by(draws)
        .collect()
}

/// Measures the interpolator's excess risk and its decay with the series length.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Spiked {
    processes: Processes,
}

/// Computes the risks for the given autocorrelations of the spikes, tail and noise.
fn risks(
    cell: &CellContext<'_>,
    length: &Length,
    spikes: &[Vec<f64>],
    tail: &[Vec<f64>],
    noise: &[f64],
) -> Result<Risks, CellError> {
    let samples = length.samples;
    let mut risks = Risks::default();
    let whitening = match tail {
        [one] if !is_white(one) => whitening(one),
        _ => Vec::new(),
    };

    for (draw, drawn) in length.draws.iter().enumerate() {
        cell.check_stop()?;
        let inverse = match tail {
            [one] if is_white(one) => None,
            [_] => Some(drawn.factor.symmetric_inverse_gram(&whitening)),
            halves => {
                let name = stream_name(samples, draw) + " mixed";
                let mut rng = cell.substream("tail", &name)?;
                let gram = mixed_gram(halves, length.dimension, &mut rng);
                let factor = Lower::cholesky(&gram, samples)
                    .ok_or_else(|| CellError::Bug("the tail's Gram matrix is singular".into()))?;
                Some(factor.symmetric_inverse())
            }
        };

        let correlated_tail = inverse.map(|inverse| Tail::of_inverse(inverse, length.dimension));
        let tail = correlated_tail.as_ref().unwrap_or(&drawn.tail);
        risks.add(&length.instance, tail, &drawn.normals, spikes, noise);
    }
    Ok(risks)
}

/// Returns the coherence with the noise, summed over the spikes, which may share one process.
fn total_coherence(spikes: &[Vec<f64>], noise: &[f64]) -> f64 {
    let multiplicity = SPIKES as f64 / spikes.len() as f64;
    let terms = spikes.iter().map(|process| coherence(process, noise));
    multiplicity * terms.sum::<f64>()
}

/// The values of each statistic, by series length.
#[derive(Default)]
struct Statistics(BTreeMap<&'static str, Vec<f64>>);

impl Statistics {
    fn push(&mut self, values: &[(&'static str, f64)]) {
        for &(name, value) in values {
            self.0.entry(name).or_default().push(value);
        }
    }

    /// Returns a statistic's log-log slope against the series length.
    fn slope(&self, name: &str) -> f64 {
        let points: Vec<(f64, f64)> = self.0["samples"]
            .iter()
            .zip(&self.0[name])
            .map(|(x, y)| (log(*x), log(*y)))
            .collect();
        fit_line(&points).map_or(f64::NAN, |line| line.slope)
    }

    /// Returns a statistic's value for the longest series.
    fn last(&self, name: &str) -> f64 {
        self.0[name].last().copied().unwrap_or(f64::NAN)
    }

    fn record_summary(&self, cell: &CellContext<'_>) -> Result<(), CellError> {
        let bias = self.last("relative-bias");
        let variance = self.last("relative-variance");

        // An excess slope is the log-log slope, against n, of a ratio to independent data or to the
        // predicted coherence. `level` is n times the variance.
        cell.scalars(&[
            ("excess-slope", self.slope("relative-risk")),
            ("variance-excess-slope", self.slope("relative-variance")),
            ("deviation-excess-slope", self.slope("deviation")),
            ("coherence-excess-slope", self.slope("spikes")),
            ("alternation-slope", self.slope("alternated")),
            ("alternation-ratio", self.last("alternated")),
            ("level", self.last("samples") * self.last("variance")),
            ("risk-ratio", self.last("relative-risk")),
            ("variance-ratio", variance),
            ("bias-ratio", bias),
            ("first-bias-ratio", self.0["relative-bias"][0]),
            ("bias-over-variance", bias / variance),
            ("bias-gap", (bias - 1.0).abs()),
            ("variance-gap", (variance - 1.0).abs()),
            ("bias-share", self.last("bias-share")),
            ("bias-rise", self.last("bias-rise")),
            ("variance-rise", self.last("variance-rise")),
        ])
    }
}

impl Experiment for Spiked {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let lengths = cell.shared::<Design>()?;
        let mut statistics = Statistics::default();
        for (index, length) in lengths.iter().enumerate() {
            let [spikes, tail, noise] = self.processes.at(&length.instance, length.samples);
            let noise = &noise[0];
            let dependent = risks(cell, length, &spikes, &tail, noise)?;
            let baseline = &length.independent;

            let samples = length.samples as f64;
            let predicted = total_coherence(&spikes, noise) + samples / length.dimension as f64;
            let relative_bias = exp((dependent.log_bias - baseline.log_bias) / dependent.draws);
            let curves = [
                ("samples", samples),
                ("risk", dependent.risk()),
                ("variance", dependent.variance / dependent.draws),
                ("law", predicted),
                ("relative-variance", dependent.variance / baseline.variance),
                ("relative-bias", relative_bias),
            ];
            cell.at(index as u64 + 1, &curves)?;
            statistics.push(&curves);

            // The remaining statistics enter only the summary.
            let magnitudes: Vec<f64> = noise.iter().map(|value| value.abs()).collect();
            let alternated = (dependent.bias + dependent.alternated) / dependent.draws;
            let total = baseline.bias + baseline.variance;
            statistics.push(&[
                (
                    "bias-share",
                    dependent.bias / (dependent.bias + dependent.variance),
                ),
                ("bias-rise", (dependent.bias - baseline.bias) / total),
                (
                    "variance-rise",
                    (dependent.variance - baseline.variance) / total,
                ),
                ("relative-risk", dependent.risk() / baseline.risk()),
                ("deviation", dependent.deviation / baseline.deviation),
                (
                    "spikes",
                    dependent.on_spikes / dependent.draws / total_coherence(&spikes, &magnitudes),
                ),
                ("alternated", dependent.risk() / alternated),
            ]);
        }
        statistics.record_summary(cell)?;

        // Record one point for the figure of convergence rates.
        let beyond = self.processes.memory(&lengths[0].instance) - 0.5;
        let point = [
            ("memory", beyond),
            ("rate-change", statistics.slope("relative-risk")),
        ];
        cell.at(lengths.len() as u64, &point)?;
        Ok(Outcome::Done)
    }
}
