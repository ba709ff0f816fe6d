//! Measurements of the quantities in the analysis: the distance ‖v − x‖, the constant ξ of
//! Assumption 1, the compression error, and the pathwise bound.
//!
//! v is the iterate, x is dense SGD with gradients evaluated at v, and α G̃ is the step size times
//! the nodes' mean stochastic gradient.

use harness_cell::{CellContext, CellError, CellResult};
use harness_numerics::kernels::{axpy, norm};
use harness_numerics::statistics::quantile;
use kit_optimisers::StepSizes;
use rand_chacha::ChaCha8Rng;

use crate::fast::cluster::{Cluster, StepMeans};
use crate::fast::compressors::{Compressor, Message, Method};
use crate::fast::selection::Selector;
use crate::problems::gradients::Gradients;

/// The measurements of one step.
#[derive(Clone, Copy, Debug)]
pub struct Reading {
    /// The step t, counted from 1.
    pub step: u64,
    /// The norm ‖α G̃‖ of the uncompressed step.
    pub length: f64,
    /// ‖v − x‖ after the step.
    pub distance: f64,
    /// ξ = ‖top-k(mean of the compressor inputs) − mean of the messages‖/‖α G̃‖.
    pub disagreement: f64,
    /// The compression error ‖G̃ − Q(G̃)‖/‖G̃‖ of the method's own Q, divided by √(1 − K/n).
    pub error: f64,
}

/// A monitor for a cluster in which each node sends K of n entries.
pub struct Watch {
    kept: usize,
    selector: Selector,
    compressor: Box<dyn Compressor>,
    rng: ChaCha8Rng,
    means: StepMeans,
    selected: Vec<u32>,
    message: Message,
    gradient: Vec<f64>,
    difference: Vec<f64>,
    /// The mean residual over nodes, v − x.
    residual: Vec<f64>,
    /// The measurements so far.
    pub readings: Vec<Reading>,
    /// The check of the lemma, which needs every step to be measured.
    pub lemma: Option<Lemma>,
}

/// A check of the distance lemma: ‖vₜ − xₜ‖ ≤ Bₜ for B₀ = 0, Bₜ₊₁ = γ Bₜ + (γ + ξₜ) ‖αₜ G̃ₜ‖ and γ²
/// = 1 − K/n.
#[derive(Clone, Debug)]
pub struct Lemma {
    /// The auxiliary iterate xₜ: dense SGD with gradients evaluated at vₜ.
    auxiliary: Vec<f64>,
    contraction: f64,
    bound: f64,
    /// The largest entry of |(v − x) − mean residual| at any step.
    pub identity_gap: f64,
    /// The largest ‖v − x‖/B at any step.
    pub tightness: f64,
    /// The largest ratio, at any node and step, of a residual entry to a transmitted entry.
    pub disorder: f64,
}

impl Lemma {
    fn new(start: &[f64], kept: usize) -> Self {
        Self {
            auxiliary: start.to_vec(),
            contraction: (1.0 - kept as f64 / start.len() as f64).sqrt(),
            bound: 0.0,
            identity_gap: 0.0,
            tightness: 0.0,
            disorder: 0.0,
        }
    }

    fn update(&mut self, cluster: &Cluster, gradient: &[f64], residual: &[f64], reading: &Reading) {
        axpy(-1.0, gradient, &mut self.auxiliary);
        self.bound *= self.contraction;
        self.bound += (self.contraction + reading.disagreement) * reading.length;
        let pairs = cluster.parameters.iter().zip(&self.auxiliary);
        for ((v, x), residual) in pairs.zip(residual) {
            self.identity_gap = self.identity_gap.max(((v - x) - residual).abs());
        }
        self.tightness = self.tightness.max(reading.distance / self.bound);
        let extreme_magnitude = |values: &[f64], pick: fn(f64, f64) -> f64, from: f64| {
            values
                .iter()
                .fold(from, |extreme, x| pick(extreme, x.abs()))
        };
        for node in &cluster.nodes {
            let residual = extreme_magnitude(&node.residual, f64::max, 0.0);
            let sent = extreme_magnitude(&node.message.values, f64::min, f64::INFINITY);
            self.disorder = self.disorder.max(residual / sent);
        }
    }
}

impl Watch {
    /// Creates a monitor for a run from `start` that sends `kept` entries. A randomised compressor
    /// draws from `rng`.
    pub fn new(method: Method, kept: usize, start: &[f64], rng: ChaCha8Rng) -> Self {
        Self {
            kept,
            selector: Selector::new(),
            compressor: method.compressor(kept),
            rng,
            means: StepMeans::default(),
            selected: Vec::new(),
            message: Message::default(),
            gradient: Vec::new(),
            difference: Vec::new(),
            residual: Vec::new(),
            readings: Vec::new(),
            lemma: Some(Lemma::new(start, kept)),
        }
    }

    /// Advances the cluster by one step and records a [`Reading`].
    pub fn step(&mut self, cluster: &mut Cluster, model: &mut impl Gradients, step_size: f64) {
        let means = &mut self.means;
        cluster.mark_zero_residuals();
        cluster.step_with_means(model, step_size, means);
        self.gradient.clone_from(&means.wanted);
        axpy(-1.0, &means.residual, &mut self.gradient);
        let length = norm(&self.gradient);
        self.selector
            .select(&means.wanted, self.kept, &mut self.selected);
        for index in &self.selected {
            means.sent[*index as usize] -= means.wanted[*index as usize];
        }
        let (rng, message) = (&mut self.rng, &mut self.message);
        self.compressor.compress(&self.gradient, rng, message);
        self.difference.clone_from(&self.gradient);
        message.subtract_from(&mut self.difference);
        cluster.mean_residual(&mut self.residual);
        let dropped_fraction = 1.0 - self.kept as f64 / self.gradient.len() as f64;
        let worst_case_error = dropped_fraction.max(f64::MIN_POSITIVE).sqrt();
        let reading = Reading {
            step: cluster.steps,
            length,
            distance: norm(&self.residual),
            disagreement: norm(&means.sent) / length,
            error: norm(&self.difference) / length / worst_case_error,
        };
        if let Some(lemma) = &mut self.lemma {
            lemma.update(cluster, &self.gradient, &self.residual, &reading);
        }
        self.readings.push(reading);
    }

    /// Returns the readings in the interval (`from`, `to`], given as fractions of the run.
    fn within(&self, from: f64, to: f64) -> impl Iterator<Item = &Reading> {
        let last = self.readings.last().map_or(0.0, |last| last.step as f64);
        let inside = move |reading: &&Reading| {
            let step = reading.step as f64;
            step > from * last && step <= to * last
        };
        self.readings.iter().filter(inside)
    }

    fn rms(&self, from: f64, to: f64, field: fn(&Reading) -> f64) -> f64 {
        let squares: Vec<f64> = self.within(from, to).map(|r| field(r) * field(r)).collect();
        (squares.iter().sum::<f64>() / squares.len() as f64).sqrt()
    }

    fn disagreement(&self, from: f64, to: f64, level: f64) -> f64 {
        let values = self.within(from, to).map(|reading| reading.disagreement);
        quantile(&values.collect::<Vec<_>>(), level)
    }

    /// Returns the summary metrics of a run.
    fn summary(&self, cluster: &Cluster) -> Vec<(&'static str, f64)> {
        let distance = |from, to| self.rms(from, to, |reading| reading.distance);
        let errors = || self.readings.iter().map(|reading| reading.error);
        let sparsity = cluster.parameters.len() as f64 / self.kept as f64;
        let mut scalars = vec![
            // ‖v − x‖ in the last quarter of the run, relative to the second.
            ("growth", distance(0.75, 1.0) / distance(0.25, 0.5)),
            // ‖v − x‖ relative to the uncompressed step, in the second half.
            (
                "impact",
                distance(0.5, 1.0) / self.rms(0.5, 1.0, |reading| reading.length),
            ),
            // The longest delay of any coordinate, in units of n/K steps.
            ("oldest", cluster.longest_wait() as f64 / sparsity),
            ("xi-95", self.disagreement(0.25, 1.0, 0.95)),
            ("xi-median", self.disagreement(0.25, 1.0, 0.5)),
            (
                "xi-drift",
                self.disagreement(0.75, 1.0, 0.5) / self.disagreement(0.0, 0.25, 0.5),
            ),
            (
                "error-mean",
                errors().sum::<f64>() / errors().count() as f64,
            ),
            ("error-max", errors().fold(0.0, f64::max)),
        ];
        if let Some(lemma) = &self.lemma {
            scalars.extend([
                ("identity-gap", lemma.identity_gap),
                ("tightness", lemma.tightness),
                ("disorder", lemma.disorder),
            ]);
        }
        scalars
    }
}

/// A training run with a monitor.
pub struct Watched {
    /// The cluster that is trained.
    pub cluster: Cluster,
    /// The monitor.
    pub watch: Watch,
    /// The step sizes αₜ.
    pub step_sizes: StepSizes,
    /// The number of steps between measurements.
    pub every: u64,
    /// The number of steps per checkpoint unit: 1 for steps, or the length of an epoch.
    pub stride: u64,
}

impl Watched {
    /// Runs to the last checkpoint. Each checkpoint records the median ξ and the root mean square
    /// of ‖v − x‖ since the previous one; the summary metrics are recorded at the end.
    pub fn run(mut self, model: &mut impl Gradients, cell: &CellContext<'_>) -> CellResult {
        if self.every > 1 {
            self.watch.lemma = None;
        }
        let mut first_new = 0;
        for &checkpoint in cell.checkpoints() {
            while self.cluster.steps < checkpoint * self.stride {
                cell.check_stop()?;
                let step_size = self.step_sizes.at(self.cluster.steps);
                if (self.cluster.steps + 1).is_multiple_of(self.every) {
                    self.watch.step(&mut self.cluster, model, step_size);
                } else {
                    self.cluster.step(model, step_size);
                }
            }
            let recent = &self.watch.readings[first_new..];
            first_new = self.watch.readings.len();
            record(checkpoint, recent, cell)?;
        }
        cell.scalars(&self.watch.summary(&self.cluster))?;
        Ok(self.cluster.outcome())
    }
}

fn record(checkpoint: u64, recent: &[Reading], cell: &CellContext<'_>) -> Result<(), CellError> {
    let xi: Vec<f64> = recent.iter().map(|reading| reading.disagreement).collect();
    let squares = recent.iter().map(|r| r.distance * r.distance).sum::<f64>();
    let distance = (squares / recent.len() as f64).sqrt();
    cell.at(
        checkpoint,
        &[("xi", quantile(&xi, 0.5)), ("distance", distance)],
    )
}
