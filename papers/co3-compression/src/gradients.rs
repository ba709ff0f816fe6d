//! Experiments on which distribution a network's gradients follow, and what fitting it gains.

use harness_cell::ranges::BoundedInt;
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::random::{uniform_below, unit};
use kit_nets::{Activation, Network};
use kit_optimisers::descend;
use kit_training::{Batches, Training, digits};
use libm::{exp, exp2, log, log2};
use rand::Rng;
use serde::Deserialize;

use crate::laws::{Family, root};
use crate::quantise::{
    MAGNITUDES, SYMBOLS, code_lengths, count_symbols, entropy, expected_symbols, levels,
    mean_length, nearest, relative_error, scale,
};
use crate::training::{CLASSES, TRAINING_IMAGES};

/// A set-up that samples the weight gradients of a network during training.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct GradientSamples {
    phase: TrainingPhase,
    least_width: BoundedInt<1, 1024>,
    most_width: BoundedInt<1, 1024>,
}

/// The stage of training at which gradients are sampled.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum TrainingPhase {
    /// After 10 to 100 steps.
    Early,
    /// After 30 to 600 steps.
    Late,
}

impl TrainingPhase {
    const fn sample_steps(self) -> &'static [u32] {
        match self {
            Self::Early => &[10, 20, 40, 70, 100],
            Self::Late => &[30, 100, 300, 600],
        }
    }
}

impl GradientSamples {
    /// Draws a ReLU classifier with two or three hidden layers of random widths.
    fn draw_network(&self, inputs: usize, rng: &mut impl Rng) -> Network<f64> {
        let (min, max) = (self.least_width.get() as u32, self.most_width.get() as u32);
        let hidden = 2 + uniform_below(rng, 2);
        let mut widths = vec![inputs];
        widths.extend((0..hidden).map(|_| (min + uniform_below(rng, max - min + 1)) as usize));
        widths.push(CLASSES);
        Network::dense(&widths, Activation::Relu { slope_at_zero: 0.0 })
    }
}

impl Shared for GradientSamples {
    const STREAMS: &'static [&'static str] = &["network", "batches"];

    /// The non-zero entries of each weight gradient at each sampled step, in ascending order.
    type Made = Vec<Vec<f64>>;

    fn validate(&self) -> Result<(), AxisError> {
        if self.least_width > self.most_width {
            return Err(AxisError::invalid(
                "most-width",
                "must be at least `least-width`",
            ));
        }
        Ok(())
    }

    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        const BATCH: usize = 32;
        const STEP_SIZE: f64 = 0.2;
        const MIN_ENTRIES: usize = 100;

        let mut rng = setup.stream("network")?;
        let [images, _] = digits(setup.dataset("digits")?, TRAINING_IMAGES, &mut rng);
        let network = self.draw_network(images.width, &mut rng);
        let mut parameters = network.normal(2.0, &mut rng);
        let batches = Batches::with_replacement(images.rows(), BATCH);
        let mut training = Training::new(&network, (&images).into(), batches);
        let mut batch_rng = setup.stream("batches")?;

        let sample_steps = self.phase.sample_steps();
        let mut matrices = Vec::new();
        for step in 0..=sample_steps[sample_steps.len() - 1] {
            let gradient = training.gradient(&parameters, &mut batch_rng);
            if sample_steps.contains(&step) {
                for ranges in network.parameter_ranges() {
                    let mut entries: Vec<f64> = gradient[ranges.weights.clone()]
                        .iter()
                        .copied()
                        .filter(|x| x.abs() > 0.0)
                        .collect();
                    entries.sort_by(f64::total_cmp);
                    matrices.push(entries);
                }
            }
            descend(STEP_SIZE, &mut parameters, gradient);
        }

        matrices.retain(|entries| entries.len() >= MIN_ENTRIES);
        Ok(matrices)
    }

    fn bytes(shared: &Self::Made) -> usize {
        shared.iter().map(|entries| 8 * entries.len()).sum()
    }
}

/// Returns the geometric mean of each statistic over all matrices.
fn geometric_mean<const N: usize>(
    matrices: &[Vec<f64>],
    statistics: impl FnMut(&Vec<f64>) -> Option<[f64; N]>,
) -> [f64; N] {
    let all: Vec<[f64; N]> = matrices.iter().filter_map(statistics).collect();
    std::array::from_fn(|index| {
        let logarithms = all.iter().map(|statistics| log(statistics[index]));
        exp(logarithms.sum::<f64>() / all.len() as f64)
    })
}

/// Returns the entries standardised to mean 0 and variance 1.
fn standardised(entries: &[f64]) -> Vec<f64> {
    let count = entries.len() as f64;
    let mean = entries.iter().sum::<f64>() / count;
    let variance = entries.iter().map(|x| (x - mean) * (x - mean)).sum::<f64>() / count;
    entries
        .iter()
        .map(|x| (x - mean) / variance.sqrt())
        .collect()
}

/// Measures the distance between the gradient entries and a fitted distribution.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct DistributionFit {
    /// The family of distributions that is fitted.
    law: Family,
    /// If set, the entries are replaced with equally many samples from this distribution.
    drawn_from: Option<Family>,
}

impl Experiment for DistributionFit {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let matrices = cell.shared::<GradientSamples>()?;
        let mut rng = cell.stream("draws")?;
        let [distance] = geometric_mean(&matrices, |entries| {
            let mut entries = standardised(entries);
            if let Some(family) = self.drawn_from {
                let mut draws: Vec<f64> = entries.iter().map(|_| unit(&mut rng)).collect();
                draws.sort_by(f64::total_cmp);
                entries = standardised(&family.fit(&entries)?.quantiles(draws));
            }
            Some([self.law.fit(&entries)?.distance(&entries)])
        });
        cell.scalar("distance", distance)?;
        Ok(Outcome::Done)
    }
}

/// Measures the cost of designing the scale and code for a fitted distribution rather than for the
/// actual entries.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct DesignMismatch {
    /// The family of distributions that is fitted.
    law: Family,
}

impl Experiment for DesignMismatch {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let matrices = cell.shared::<GradientSamples>()?;
        let [error, length] = geometric_mean(&matrices, |entries| {
            let distribution = self.law.fit(entries)?;
            let scale = scale(&distribution);
            let levels = levels(MAGNITUDES, scale);
            let error = relative_error(entries, |x| nearest(&levels, x));

            let counts = symbols(&levels, entries);
            let [designed, optimal] = [expected_symbols(&levels, &distribution), counts]
                .map(|frequencies| mean_length(&counts, &code_lengths(&frequencies)));
            Some([
                error / min_error(MAGNITUDES, scale, entries),
                designed / optimal,
            ])
        });
        cell.scalars(&[("error-excess", error), ("length-excess", length)])?;
        Ok(Outcome::Done)
    }
}

/// Counts how often each symbol is sent.
fn symbols(levels: &[f64; 6], entries: &[f64]) -> [f64; SYMBOLS] {
    let rounded: Vec<f64> = entries.iter().map(|x| nearest(levels, *x)).collect();
    let mut counts = [0.0; SYMBOLS];
    count_symbols(levels, &rounded, &mut counts);
    counts
}

/// Returns the minimum relative error over 33 scales from `scale`/4 to 4 · `scale`.
fn min_error(magnitudes: [f64; 6], scale: f64, entries: &[f64]) -> f64 {
    let errors = (-16..=16).map(|index| {
        let levels = levels(magnitudes, scale * exp2(f64::from(index) / 8.0));
        relative_error(entries, |x| nearest(&levels, x))
    });
    errors.fold(f64::INFINITY, f64::min)
}

/// A quantisation scheme.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Quantiser {
    /// 4-bit floats scaled for the fitted distribution, with a Huffman code.
    Co3,
    /// Uniform quantisation with unboundedly many levels, with a Huffman code.
    Multiples,
    /// Lloyd–Max levels for the fitted double Weibull distribution, without entropy coding.
    LloydMax,
}

/// Returns the relative error and bits per entry of 4-bit floats.
fn four_bits(entries: &[f64], scale: f64) -> [f64; 2] {
    let levels = levels(MAGNITUDES, scale);
    let counts = symbols(&levels, entries);
    let error = relative_error(entries, |x| nearest(&levels, x));
    [error, mean_length(&counts, &code_lengths(&counts))]
}

/// Counts the entries that round to each multiple of `step`. The entries must be sorted.
fn multiples(entries: &[f64], step: f64) -> Vec<f64> {
    let index = |x: &f64| (x / step).round() as i64;
    let equal = entries.chunk_by(|a, b| index(a) == index(b));
    equal.map(|entries| entries.len() as f64).collect()
}

/// Returns the relative error and bits per entry of uniform quantisation.
fn uniform(entries: &[f64], step: f64) -> [f64; 2] {
    let counts = multiples(entries, step);
    let error = relative_error(entries, |x| (x / step).round() * step);
    [error, mean_length(&counts, &code_lengths(&counts))]
}

/// Returns the relative error and bits per entry of `count` Lloyd–Max levels and their negatives.
fn lloyd_max(entries: &[f64], count: usize) -> Option<[f64; 2]> {
    let levels = Family::Weibull.fit(entries)?.lloyd_max(count);
    let error = relative_error(entries, |x| nearest(&levels, x));
    Some([error, log2((2 * count) as f64)])
}

/// Compares the errors of the quantisers.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct QuantiserErrors {
    quantiser: Quantiser,
    /// The bit width of the Lloyd–Max quantiser. Defaults to 3.
    bits: Option<BoundedInt<1, 6>>,
}

impl Experiment for QuantiserErrors {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let matrices = cell.shared::<GradientSamples>()?;
        let [error, length] = geometric_mean(&matrices, |entries| {
            let scale = scale(&Family::Gennorm.fit(entries)?);
            match self.quantiser {
                Quantiser::Co3 => Some(four_bits(entries, scale)),
                Quantiser::Multiples => {
                    // Find the step size whose entropy matches that of the 4-bit floats.
                    let target = entropy(&symbols(&levels(MAGNITUDES, scale), entries));
                    let step = exp2(root([-10.0, 10.0], |power| {
                        entropy(&multiples(entries, exp2(power) / scale)) - target
                    }));
                    Some(uniform(entries, step / scale))
                }
                Quantiser::LloydMax => {
                    lloyd_max(entries, 1 << (self.bits.map_or(3, BoundedInt::get) - 1))
                }
            }
        });

        cell.scalars(&[("error", error), ("length", length)])?;
        Ok(Outcome::Done)
    }
}
