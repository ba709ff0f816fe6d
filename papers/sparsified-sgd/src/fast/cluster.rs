//! Data-parallel SGD on P simulated nodes, with or without error feedback.
//!
//! In each step, node p computes acc ← α G^p(v) + ε^p, sends s^p = Q(acc) and keeps the residual
//! ε^p ← acc − s^p. Then v ← v − (1/P) Σₚ s^p, summed in node order. P = 1 is the sequential
//! version.
//!
//! α is the step size, G^p the node's stochastic gradient, v the parameters and Q the compressor.

use std::mem::{replace, take};

use harness_cell::{CellError, Outcome};
use harness_numerics::kernels;
use rand_chacha::ChaCha8Rng;

use crate::fast::compressors::{Compressor, Message, Method, TopKSigns, VALUE_BITS, index_bits};
pub use crate::fast::sampler::Draws;
use crate::fast::sampler::Sampler;
use crate::problems::gradients::{Gradients, scale};

/// The state of one node.
pub struct Node {
    pub(crate) sampler: Sampler,
    /// The generator of a randomised compressor.
    compressor_rng: ChaCha8Rng,
    /// The compressor Q.
    pub compressor: Box<dyn Compressor>,
    /// The residual ε^p.
    pub residual: Vec<f64>,
    /// The most recent message.
    pub message: Message,
    velocity: Vec<f64>,
    /// For each coordinate, the latest step at which its residual was known to be zero.
    last_zero_step: Vec<u64>,
}

/// The nodes and their shared parameters.
pub struct Cluster {
    /// The parameters v, which are the same on all nodes.
    pub parameters: Vec<f64>,
    /// The nodes, in order.
    pub nodes: Vec<Node>,
    /// The number of completed steps.
    pub steps: u64,
    /// The batch size per node; 0 means its whole partition.
    pub batch: usize,
    /// The sampling scheme for batches.
    pub draws: Draws,
    /// The momentum coefficient. With momentum, a node compresses its velocity instead of its
    /// gradient.
    pub momentum: f64,
    /// The bits received per node. A server broadcasts the mean, whose support is the union of the
    /// messages' supports.
    pub bits_down: u64,
    pub(super) method: Method,
    rows: Vec<u32>,
    /// The buffer for the joint gradient of dense SGD, which is zero between steps.
    gradient: Vec<f64>,
    /// Without error feedback, the mean over nodes of everything that was dropped.
    dropped: Vec<f64>,
    pub(super) bits_sent: u64,
    longest_wait: u64,
    /// For each coordinate, the latest step at which any node sent it.
    last_sent_step: Vec<u64>,
}

/// The means over nodes of the vectors in one step.
#[derive(Clone, Debug, Default)]
pub struct StepMeans {
    /// The residual ε^p before the step.
    pub residual: Vec<f64>,
    /// The compressor input ε^p + α G^p.
    pub wanted: Vec<f64>,
    /// The message s^p.
    pub sent: Vec<f64>,
}

/// A function that returns the random stream for a label and a substream name.
pub type Streams<'a> = &'a dyn Fn(&str, &str) -> Result<ChaCha8Rng, CellError>;

impl Cluster {
    /// Creates one node per partition, with a batch size of 1. Each node may send `kept` entries.
    ///
    /// # Errors
    /// If the stream `batch` or `compressor` is not declared.
    pub fn new(
        start: Vec<f64>,
        partitions: &[Vec<u32>],
        method: Method,
        kept: usize,
        streams: Streams<'_>,
    ) -> Result<Self, CellError> {
        let dimension = start.len();
        let mut nodes = Vec::with_capacity(partitions.len());
        for (node_index, partition) in partitions.iter().enumerate() {
            let name = format!("node={node_index}");
            nodes.push(Node {
                sampler: Sampler::new(partition.clone(), streams("batch", &name)?),
                compressor_rng: streams("compressor", &name)?,
                compressor: method.compressor(kept),
                residual: vec![0.0; dimension],
                message: Message::default(),
                velocity: vec![0.0; dimension],
                last_zero_step: vec![0; dimension],
            });
        }

        Ok(Self {
            nodes,
            parameters: start,
            steps: 0,
            batch: 1,
            draws: Draws::default(),
            momentum: 0.0,
            bits_down: 0,
            method,
            rows: Vec::new(),
            gradient: Vec::new(),
            dropped: vec![0.0; dimension],
            bits_sent: 0,
            longest_wait: 0,
            last_sent_step: vec![0; dimension],
        })
    }

    /// Gives top-k the encoding that QSGD always has. Other methods are unchanged.
    pub(crate) fn encode_compactly(&mut self, kept: usize) {
        if matches!(self.method, Method::TopkEf | Method::TopkNoef) {
            for node in &mut self.nodes {
                node.compressor = Box::new(TopKSigns::new(kept));
            }
        }
    }

    /// Takes one step.
    pub fn step(&mut self, model: &mut impl Gradients, step_size: f64) {
        let is_dense = self.method == Method::Dense && self.momentum <= 0.0;
        if is_dense && self.batch > 0 && model.averages() {
            return self.dense_step(model, step_size);
        }
        self.send(model, step_size, None);
        self.apply();
    }

    /// Takes a step of dense SGD. The mean of the messages is then one gradient over all nodes'
    /// rows.
    fn dense_step(&mut self, model: &mut impl Gradients, step_size: f64) {
        self.rows.clear();
        for node in &mut self.nodes {
            node.sampler
                .sample_rows(self.batch, self.draws, &mut self.rows);
        }

        model.descend(
            &mut self.parameters,
            &self.rows,
            step_size,
            &mut self.gradient,
        );

        self.steps += 1;
        let dense_bits = VALUE_BITS * self.parameters.len() as u64;
        self.bits_sent += dense_bits * self.nodes.len() as u64;
        self.bits_down += dense_bits;
    }

    /// Takes one step and writes its means over nodes to `means`.
    pub fn step_with_means(
        &mut self,
        model: &mut impl Gradients,
        step_size: f64,
        means: &mut StepMeans,
    ) {
        for sum in [&mut means.residual, &mut means.wanted, &mut means.sent] {
            sum.clear();
            sum.resize(self.parameters.len(), 0.0);
        }
        self.send(model, step_size, Some(means));
        self.apply();
    }

    /// Computes and compresses each node's gradient.
    pub(super) fn send(
        &mut self,
        model: &mut impl Gradients,
        step_size: f64,
        mut means: Option<&mut StepMeans>,
    ) {
        let count = self.nodes.len();
        let weight = 1.0 / count as f64;
        for (node_index, node) in self.nodes.iter_mut().enumerate() {
            self.rows.clear();
            node.sampler
                .sample_rows(self.batch, self.draws, &mut self.rows);
            let rows = if self.batch > 0 {
                &self.rows
            } else {
                &node.sampler.partition
            };
            if let Some(means) = &mut means {
                kernels::axpy(weight, &node.residual, &mut means.residual);
            }

            // Without momentum, the gradient goes straight into the residual.
            let (target, factor) = if self.momentum > 0.0 {
                scale(self.momentum, &mut node.velocity);
                (&mut node.velocity, 1.0)
            } else {
                (&mut node.residual, step_size)
            };
            if node_index == 0 {
                model.add_gradient(&self.parameters, rows, factor, target);
            } else {
                model.add_another(&self.parameters, rows, factor, target);
            }

            // The nodes take turns to add the regulariser for all of them.
            if node_index as u64 == self.steps % count as u64 {
                model.add_regulariser(&self.parameters, factor * count as f64, target);
            }
            if self.momentum > 0.0 {
                kernels::axpy(step_size, &node.velocity, &mut node.residual);
            }

            node.compressor
                .compress(&node.residual, &mut node.compressor_rng, &mut node.message);
            if let Some(means) = &mut means {
                kernels::axpy(weight, &node.residual, &mut means.wanted);
                node.message.add_to(weight, &node.residual, &mut means.sent);
            }
        }
    }

    /// Applies the mean of the messages and updates the residuals.
    pub(super) fn apply_messages(&mut self) {
        self.steps += 1;
        let weight = 1.0 / self.nodes.len() as f64;
        for Node {
            message, residual, ..
        } in &mut self.nodes
        {
            message.add_to(-weight, residual, &mut self.parameters);
            message.subtract_from(residual);
            if !self.method.corrects_errors() {
                drop_residual(weight, residual, &mut self.dropped);
            }
            self.bits_sent += message.bits;
        }
    }

    /// Applies the messages, and counts the delays and the received bits.
    fn apply(&mut self) {
        self.apply_messages();

        let now = self.steps;
        let mut longest = self.longest_wait;
        // The number of coordinates that at least one node sent.
        let mut support = 0;
        let mut is_sparse = true;
        for node in &mut self.nodes {
            let message = &node.message;
            let last_zero_step = &mut node.last_zero_step[..];
            let last_sent_step = &mut self.last_sent_step[..];
            for index in &message.indices {
                let index = *index as usize;
                longest = longest.max(now - replace(&mut last_zero_step[index], now));
                support += u64::from(replace(&mut last_sent_step[index], now) != now);
            }
            is_sparse &= message.is_sparse();
        }
        self.longest_wait = longest;

        let dense_bits = VALUE_BITS * self.parameters.len() as u64;
        let sparse_bits = support * (VALUE_BITS + index_bits(self.parameters.len()));
        self.bits_down += if is_sparse {
            sparse_bits.min(dense_bits)
        } else {
            dense_bits
        };
    }

    /// Records a step that the plain form took. Each node sent the non-zero entries of its message.
    pub(crate) fn record_step<'a>(
        &mut self,
        parameters: &[f64],
        messages: impl Iterator<Item = &'a [f64]>,
    ) {
        self.parameters.copy_from_slice(parameters);
        self.steps += 1;

        let now = self.steps;
        let entry_bits = VALUE_BITS + index_bits(parameters.len());
        let mut support = 0;
        for message in messages {
            for (&entry, last_sent_step) in message.iter().zip(&mut self.last_sent_step) {
                if entry != 0.0 {
                    self.bits_sent += entry_bits;
                    support += u64::from(replace(last_sent_step, now) != now);
                }
            }
        }
        self.bits_down += (support * entry_bits).min(VALUE_BITS * parameters.len() as u64);
    }

    /// Returns the mean number of bits sent per node.
    pub fn bits_up(&self) -> f64 {
        self.bits_sent as f64 / self.nodes.len() as f64
    }

    /// Marks the coordinates whose residual is zero, so that they do not count as delayed.
    pub fn mark_zero_residuals(&mut self) {
        let now = self.steps;
        kernels::vectorised_call(
            #[inline(always)]
            || {
                for node in &mut self.nodes {
                    for (last_zero_step, residual) in
                        node.last_zero_step.iter_mut().zip(&node.residual)
                    {
                        // Branch-free, because scattered zeros would cause mispredictions.
                        *last_zero_step =
                            (*last_zero_step).max(now * u64::from(residual.abs() <= 0.0));
                    }
                }
            },
        );
    }

    /// Returns the longest delay, in steps, of any coordinate at any node, including delays still
    /// in progress. Applies to sparse messages only.
    pub fn longest_wait(&self) -> u64 {
        let zero_steps = self.nodes.iter().flat_map(|node| &node.last_zero_step);
        zero_steps.fold(self.longest_wait, |longest, step| {
            longest.max(self.steps - step)
        })
    }

    /// Writes v − x to `out`, where x is dense SGD with gradients evaluated at v. This is the mean
    /// over nodes of everything that has not been sent.
    pub fn mean_residual(&self, out: &mut Vec<f64>) {
        out.clone_from(&self.dropped);
        for node in &self.nodes {
            kernels::axpy(1.0 / self.nodes.len() as f64, &node.residual, out);
        }
    }

    /// Returns `Diverged` if the parameters are not finite.
    pub fn outcome(&self) -> Outcome {
        if kernels::squared_norm(&self.parameters).is_finite() {
            return Outcome::Done;
        }
        Outcome::Diverged { step: self.steps }
    }
}

/// Adds `weight` times the residual to `dropped`, and clears the residual.
fn drop_residual(weight: f64, residual: &mut [f64], dropped: &mut [f64]) {
    const BLOCK: usize = 32;
    kernels::vectorised_call(
        #[inline(always)]
        || {
            let drop = |dropped: &mut [f64], residual: &mut [f64]| {
                for (dropped, residual) in dropped.iter_mut().zip(residual) {
                    *dropped += weight * take(residual);
                }
            };

            let (dropped, dropped_rest) = dropped.as_chunks_mut::<BLOCK>();
            let (residual, residual_rest) = residual.as_chunks_mut::<BLOCK>();
            for (dropped, residual) in dropped.iter_mut().zip(residual) {
                // On sparse rows most blocks are zero, and skipping them saves both stores.
                let bits = residual.iter().map(|value| value.to_bits());
                if bits.fold(0, |all, bits| all | bits) != 0 {
                    drop(dropped, residual);
                }
            }
            drop(dropped_rest, residual_rest);
        },
    );
}
