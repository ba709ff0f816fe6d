//! Data-parallel SGD over P simulated nodes, with or without error correction.
//!
//! One step, on every node p: acc ← α G^p(v) + ε^p, send s^p = Q(acc), ε^p ← acc − s^p; then
//! v ← v − (1/P) Σₚ s^p, summed in the order of the nodes. P = 1 is the sequential version.

use std::mem::replace;

use harness_cell::{CellError, Outcome};
use harness_numerics::{kernels, random};
use kit_tables::shuffled;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::compressors::{Compressor, Message, Method, VALUE_BITS, index_bits};
pub use crate::gradients::{Clipped, Gradients};

/// How a node draws rows from its part.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Draws {
    /// Independently, with replacement, as the analysis assumes.
    #[default]
    Independent,
    /// Every row once in an epoch, each time in a new order.
    Reshuffled,
}

/// One node.
pub struct Node {
    part: Vec<u32>,
    /// Rows that are still to come in a reshuffled epoch.
    left: usize,
    /// Which rows are drawn: the same for all methods.
    batch_random: ChaCha8Rng,
    /// What a random compressor does.
    compressor_random: ChaCha8Rng,
    /// Q.
    pub compressor: Box<dyn Compressor>,
    /// ε^p.
    pub residual: Vec<f64>,
    /// What it sent last.
    pub message: Message,
    velocity: Vec<f64>,
    /// The last step known at which nothing of a coordinate was withheld.
    settled: Vec<u64>,
}

impl Node {
    /// Adds so many rows of its part.
    fn draw(&mut self, count: usize, draws: Draws, rows: &mut Vec<u32>) {
        for _ in 0..count {
            let place = match draws {
                Draws::Independent => {
                    random::below(&mut self.batch_random, self.part.len() as u32) as usize
                }
                Draws::Reshuffled => {
                    if self.left == 0 {
                        random::shuffle(&mut self.batch_random, &mut self.part);
                        self.left = self.part.len();
                    }
                    self.left -= 1;
                    self.left
                }
            };
            rows.push(self.part[place]);
        }
    }
}

/// All nodes, and what they share.
pub struct Cluster {
    /// v, the same on all nodes.
    pub parameters: Vec<f64>,
    /// In order.
    pub nodes: Vec<Node>,
    /// Steps made.
    pub steps: u64,
    /// Rows that a node draws from its part in a step; 0 for the whole part.
    pub batch: usize,
    /// How it draws them.
    pub draws: Draws,
    /// How much of its velocity a node keeps; it sends the velocity in the place of the gradient.
    pub momentum: f64,
    /// Bits that one node has received: a server sends the mean, whose support fills in.
    pub bits_down: u64,
    method: Method,
    rows: Vec<u32>,
    /// Of all nodes, where one is computed for them together.
    gradient: Vec<f64>,
    /// Without error correction: the mean over nodes of all that was withheld.
    lost: Vec<f64>,
    bits_sent: u64,
    longest_wait: u64,
    touched: Vec<u64>,
}

/// Means over the nodes in one step.
#[derive(Clone, Debug, Default)]
pub struct Seen {
    /// ε^p before the step.
    pub residual: Vec<f64>,
    /// What the nodes would like to send: ε^p + α G^p.
    pub wanted: Vec<f64>,
    /// What they sent.
    pub sent: Vec<f64>,
}

/// One of several random streams of a label.
pub type Streams<'a> = &'a dyn Fn(&str, &str) -> Result<ChaCha8Rng, CellError>;

impl Cluster {
    /// A node for each part of the rows, of which it draws one a step; they may send `kept` entries.
    ///
    /// # Errors
    /// Streams `batch` and `compressor` that are not declared.
    pub fn new(
        start: Vec<f64>,
        parts: &[Vec<u32>],
        method: Method,
        kept: usize,
        streams: Streams<'_>,
    ) -> Result<Self, CellError> {
        let dimension = start.len();
        let node = |(place, part): (usize, &Vec<u32>)| {
            let name = format!("node={place}");
            Ok(Node {
                part: part.clone(),
                left: 0,
                batch_random: streams("batch", &name)?,
                compressor_random: streams("compressor", &name)?,
                compressor: method.compressor(kept),
                residual: vec![0.0; dimension],
                message: Message::default(),
                velocity: vec![0.0; dimension],
                settled: vec![0; dimension],
            })
        };
        let nodes = parts.iter().enumerate().map(node);
        Ok(Self {
            nodes: nodes.collect::<Result<_, CellError>>()?,
            parameters: start,
            steps: 0,
            batch: 1,
            draws: Draws::default(),
            momentum: 0.0,
            bits_down: 0,
            method,
            rows: Vec::new(),
            gradient: Vec::new(),
            lost: vec![0.0; dimension],
            bits_sent: 0,
            longest_wait: 0,
            touched: vec![0; dimension],
        })
    }

    /// One step.
    pub fn step(&mut self, model: &mut impl Gradients, step_size: f64) {
        let is_plain = self.method == Method::Dense && self.momentum <= 0.0;
        if is_plain && self.batch > 0 && model.averages() {
            return self.plain_step(model, step_size);
        }
        self.send(model, step_size, None);
        self.apply();
    }

    /// A step of plain SGD: the mean of what the nodes send is one gradient over all their rows.
    fn plain_step(&mut self, model: &mut impl Gradients, step_size: f64) {
        self.rows.clear();
        for node in &mut self.nodes {
            node.draw(self.batch, self.draws, &mut self.rows);
        }
        self.gradient.clear();
        self.gradient.resize(self.parameters.len(), 0.0);
        let (at, gradient) = (&self.parameters, &mut self.gradient);
        model.add_gradient(at, &self.rows, step_size, gradient);
        model.add_regulariser(at, step_size, gradient);
        kernels::axpy(-1.0, &self.gradient, &mut self.parameters);
        self.steps += 1;
        let everything = VALUE_BITS * self.parameters.len() as u64;
        self.bits_sent += everything * self.nodes.len() as u64;
        self.bits_down += everything;
    }

    /// One step, of which the means over the nodes are noted.
    pub fn seen_step(&mut self, model: &mut impl Gradients, step_size: f64, seen: &mut Seen) {
        for sum in [&mut seen.residual, &mut seen.wanted, &mut seen.sent] {
            sum.clear();
            sum.resize(self.parameters.len(), 0.0);
        }
        self.send(model, step_size, Some(seen));
        self.apply();
    }

    /// Gradients and compression, node by node.
    fn send(&mut self, model: &mut impl Gradients, step_size: f64, mut seen: Option<&mut Seen>) {
        let count = self.nodes.len();
        let share = 1.0 / count as f64;
        for (place, node) in self.nodes.iter_mut().enumerate() {
            self.rows.clear();
            node.draw(self.batch, self.draws, &mut self.rows);
            let rows = if self.batch > 0 {
                &self.rows
            } else {
                &node.part
            };
            if let Some(seen) = &mut seen {
                kernels::axpy(share, &node.residual, &mut seen.residual);
            }
            let (target, factor) = if self.momentum > 0.0 {
                scale(self.momentum, &mut node.velocity);
                (&mut node.velocity, 1.0)
            } else {
                (&mut node.residual, step_size)
            };
            if place == 0 {
                model.add_gradient(&self.parameters, rows, factor, target);
            } else {
                model.add_another(&self.parameters, rows, factor, target);
            }
            if place as u64 == self.steps % count as u64 {
                model.add_regulariser(&self.parameters, factor * count as f64, target);
            }
            if self.momentum > 0.0 {
                kernels::axpy(step_size, &node.velocity, &mut node.residual);
            }
            let (random, message) = (&mut node.compressor_random, &mut node.message);
            node.compressor.compress(&node.residual, random, message);
            if let Some(seen) = &mut seen {
                kernels::axpy(share, &node.residual, &mut seen.wanted);
                message.add_to(share, &node.residual, &mut seen.sent);
            }
        }
    }

    /// All nodes apply the mean of all messages.
    fn apply(&mut self) {
        self.steps += 1;
        let share = 1.0 / self.nodes.len() as f64;
        let (now, mut longest) = (self.steps, self.longest_wait);
        let (mut support, mut is_sparse) = (0, true);
        for node in &mut self.nodes {
            let Node {
                message, residual, ..
            } = node;
            message.add_to(-share, residual, &mut self.parameters);
            message.subtract_from(residual);
            if !self.method.corrects_errors() {
                lose(share, residual, &mut self.lost);
            }
            let (settled, touched) = (&mut node.settled[..], &mut self.touched[..]);
            for index in &message.indices {
                let index = *index as usize;
                longest = longest.max(now - replace(&mut settled[index], now));
                support += u64::from(replace(&mut touched[index], now) != now);
            }
            self.bits_sent += message.bits;
            is_sparse &= message.is_sparse();
        }
        self.longest_wait = longest;
        let everything = VALUE_BITS * self.parameters.len() as u64;
        let some = support * (VALUE_BITS + index_bits(self.parameters.len()));
        self.bits_down += if is_sparse {
            some.min(everything)
        } else {
            everything
        };
    }

    /// Bits that one node has sent.
    pub fn bits_up(&self) -> f64 {
        self.bits_sent as f64 / self.nodes.len() as f64
    }

    /// Notes which coordinates have nothing withheld at a node: they do not wait.
    pub fn note_settled(&mut self) {
        let now = self.steps;
        kernels::vectorised_call(
            #[inline(always)]
            || {
                for node in &mut self.nodes {
                    for (settled, residual) in node.settled.iter_mut().zip(&node.residual) {
                        // Written without a branch, which zeros here and there would mislead.
                        *settled = (*settled).max(now * u64::from(residual.abs() <= 0.0));
                    }
                }
            },
        );
    }

    /// The most steps that a coordinate has waited at a node to be sent, those still waiting
    /// included, if only some are sent in a step.
    pub fn longest_wait(&self) -> u64 {
        let sent = self.nodes.iter().flat_map(|node| &node.settled);
        sent.fold(self.longest_wait, |most, at| most.max(self.steps - at))
    }

    /// out ← v − x, with x dense SGD whose gradients are taken at v: the mean over nodes of what has
    /// been withheld.
    pub fn withheld(&self, out: &mut Vec<f64>) {
        out.clone_from(&self.lost);
        for node in &self.nodes {
            kernels::axpy(1.0 / self.nodes.len() as f64, &node.residual, out);
        }
    }

    /// Diverged if the parameters are not finite.
    pub fn outcome(&self) -> Outcome {
        if kernels::squared_norm(&self.parameters).is_finite() {
            return Outcome::Done;
        }
        Outcome::Diverged { step: self.steps }
    }
}

/// lost ← lost + share · residual, and nothing stays in the residual.
fn lose(share: f64, residual: &mut [f64], lost: &mut [f64]) {
    kernels::vectorised_call(
        #[inline(always)]
        || {
            for (lost, residual) in lost.iter_mut().zip(&mut *residual) {
                *lost += share * *residual;
                *residual = 0.0;
            }
        },
    );
}

/// x ← factor · x.
pub(crate) fn scale(factor: f64, x: &mut [f64]) {
    for x in x {
        *x *= factor;
    }
}

/// Deals rows to nodes at random.
pub fn dealt(rows: usize, nodes: usize, random: &mut ChaCha8Rng) -> Vec<Vec<u32>> {
    cut(&shuffled(rows, random), nodes)
}

/// Gives each node rows of neighbouring labels, equal ones in their order.
pub fn dealt_sorted(labels: &[f64], nodes: usize) -> Vec<Vec<u32>> {
    let mut order: Vec<u32> = (0..labels.len() as u32).collect();
    order.sort_by(|a, b| labels[*a as usize].total_cmp(&labels[*b as usize]));
    cut(&order, nodes)
}

/// Consecutive parts, the first (rows mod nodes) one row longer.
pub fn cut(order: &[u32], nodes: usize) -> Vec<Vec<u32>> {
    let (size, longer) = (order.len() / nodes, order.len() % nodes);
    let mut rest = order;
    let part = |node| {
        let (part, others) = rest.split_at(size + usize::from(node < longer));
        rest = others;
        part.to_vec()
    };
    (0..nodes).map(part).collect()
}
