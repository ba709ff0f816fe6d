//! What the analysis speaks of, measured along a run: the distance v − x, the constant ξ of
//! Assumption 1, what a selection leaves out of a gradient, and the path-wise bound.

use harness_cell::{CellContext, CellError, CellResult};
use harness_numerics::kernels::{axpy, norm};
use harness_numerics::statistics::quantile;
use kit_optimisers::StepSizes;
use rand_chacha::ChaCha8Rng;

use crate::cluster::{Cluster, Gradients, Seen};
use crate::compressors::{Compressor, Message, Method};
use crate::selection::Selector;

/// What is read off one step.
#[derive(Clone, Copy, Debug)]
pub struct Reading {
    /// t, counted from 1.
    pub step: u64,
    /// ‖α G̃‖.
    pub length: f64,
    /// ‖v − x‖ after the step.
    pub distance: f64,
    /// ξ = ‖`TopK`(mean of what nodes want to send) − mean of what they send‖/‖α G̃‖.
    pub disagreement: f64,
    /// ‖G̃ − Q(G̃)‖/‖G̃‖ over √(1 − K/n), for the method's own selection Q.
    pub error: f64,
}

/// Watches a cluster of which every node sends K of n entries.
pub struct Watch {
    kept: usize,
    selector: Selector,
    compressor: Box<dyn Compressor>,
    random: ChaCha8Rng,
    seen: Seen,
    chosen: Vec<u32>,
    message: Message,
    gradient: Vec<f64>,
    difference: Vec<f64>,
    withheld: Vec<f64>,
    /// What was read so far.
    pub readings: Vec<Reading>,
    /// Followed if every step is watched.
    pub lemma: Option<Lemma>,
}

/// The distance lemma: Bₜ₊₁ = γ Bₜ + (γ + ξₜ) ‖αₜ G̃ₜ‖ from B₀ = 0 bounds ‖vₜ − xₜ‖, γ² = 1 − K/n.
#[derive(Clone, Debug)]
pub struct Lemma {
    /// xₜ: dense SGD with the gradients taken at vₜ.
    auxiliary: Vec<f64>,
    contraction: f64,
    bound: f64,
    /// The largest entry of |(v − x) − mean of what was withheld| at any step.
    pub identity_gap: f64,
    /// The largest ‖v − x‖/B at any step.
    pub tightness: f64,
    /// The largest entry withheld at a node over the smallest one that it sent, at any step.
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

    fn follow(&mut self, cluster: &Cluster, gradient: &[f64], withheld: &[f64], reading: &Reading) {
        axpy(-1.0, gradient, &mut self.auxiliary);
        self.bound *= self.contraction;
        self.bound += (self.contraction + reading.disagreement) * reading.length;
        let pairs = cluster.parameters.iter().zip(&self.auxiliary);
        for ((v, x), withheld) in pairs.zip(withheld) {
            self.identity_gap = self.identity_gap.max(((v - x) - withheld).abs());
        }
        self.tightness = self.tightness.max(reading.distance / self.bound);
        let size = |values: &[f64], pick: fn(f64, f64) -> f64, from: f64| {
            values.iter().fold(from, |found, x| pick(found, x.abs()))
        };
        for node in &cluster.nodes {
            let withheld = size(&node.residual, f64::max, 0.0);
            let sent = size(&node.message.values, f64::min, f64::INFINITY);
            self.disorder = self.disorder.max(withheld / sent);
        }
    }
}

impl Watch {
    /// Of a method with `kept` entries, from `start` on; `random` serves its selection.
    pub fn new(method: Method, kept: usize, start: &[f64], random: ChaCha8Rng) -> Self {
        Self {
            kept,
            selector: Selector::new(),
            compressor: method.compressor(kept),
            random,
            seen: Seen::default(),
            chosen: Vec::new(),
            message: Message::default(),
            gradient: Vec::new(),
            difference: Vec::new(),
            withheld: Vec::new(),
            readings: Vec::new(),
            lemma: Some(Lemma::new(start, kept)),
        }
    }

    /// One step of the cluster.
    pub fn step(&mut self, cluster: &mut Cluster, model: &mut impl Gradients, step_size: f64) {
        let seen = &mut self.seen;
        cluster.note_settled();
        cluster.seen_step(model, step_size, seen);
        self.gradient.clone_from(&seen.wanted);
        axpy(-1.0, &seen.residual, &mut self.gradient);
        let length = norm(&self.gradient);
        self.selector
            .select(&seen.wanted, self.kept, &mut self.chosen);
        for index in &self.chosen {
            seen.sent[*index as usize] -= seen.wanted[*index as usize];
        }
        let (random, message) = (&mut self.random, &mut self.message);
        self.compressor.compress(&self.gradient, random, message);
        self.difference.clone_from(&self.gradient);
        message.subtract_from(&mut self.difference);
        cluster.withheld(&mut self.withheld);
        let left_out = 1.0 - self.kept as f64 / self.gradient.len() as f64;
        let worst = left_out.max(f64::MIN_POSITIVE).sqrt();
        let reading = Reading {
            step: cluster.steps,
            length,
            distance: norm(&self.withheld),
            disagreement: norm(&seen.sent) / length,
            error: norm(&self.difference) / length / worst,
        };
        if let Some(lemma) = &mut self.lemma {
            lemma.follow(cluster, &self.gradient, &self.withheld, &reading);
        }
        self.readings.push(reading);
    }

    /// Readings of the steps after `from` and up to `to`, as shares of the last.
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

    fn disagreement(&self, from: f64, to: f64, share: f64) -> f64 {
        let values = self.within(from, to).map(|reading| reading.disagreement);
        quantile(&values.collect::<Vec<_>>(), share)
    }

    /// The scalars of a run.
    fn summary(&self, cluster: &Cluster) -> Vec<(&'static str, f64)> {
        let distance = |from, to| self.rms(from, to, |reading| reading.distance);
        let errors = || self.readings.iter().map(|reading| reading.error);
        let sparsity = cluster.parameters.len() as f64 / self.kept as f64;
        let mut scalars = vec![
            ("growth", distance(0.75, 1.0) / distance(0.25, 0.5)),
            (
                "impact",
                distance(0.5, 1.0) / self.rms(0.5, 1.0, |reading| reading.length),
            ),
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

/// A run that is watched.
pub struct Watched {
    /// The nodes.
    pub cluster: Cluster,
    /// What looks at them.
    pub watch: Watch,
    /// αₜ.
    pub step_sizes: StepSizes,
    /// Every so many steps are watched.
    pub every: u64,
    /// Steps between one and the next of what the checkpoints count: steps or epochs.
    pub stride: u64,
}

impl Watched {
    /// Runs to the last checkpoint. Records the median ξ and the r.m.s. ‖v − x‖ since the one before,
    /// and the scalars.
    pub fn run(mut self, model: &mut impl Gradients, cell: &CellContext<'_>) -> CellResult {
        if self.every > 1 {
            self.watch.lemma = None;
        }
        let mut fresh = 0;
        for &checkpoint in cell.checkpoints() {
            while self.cluster.steps < checkpoint * self.stride {
                cell.check_stop()?;
                let size = self.step_sizes.at(self.cluster.steps);
                if (self.cluster.steps + 1).is_multiple_of(self.every) {
                    self.watch.step(&mut self.cluster, model, size);
                } else {
                    self.cluster.step(model, size);
                }
            }
            let recent = &self.watch.readings[fresh..];
            fresh = self.watch.readings.len();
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
