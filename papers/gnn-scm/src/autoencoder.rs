//! The auto-encoder variant, in which nodes receive their neighbours' latent variables instead of
//! their values.

use harness_numerics::elementary::tanh_in_place;
use harness_numerics::kernels::inlined::axpy;
use harness_numerics::normal::normal_vector;
use rand::Rng;

use crate::graph::Query;
use crate::law::{Distribution, States, Truth, bit, sign};
use crate::layer::{Layer, Parameters, Schedule};

/// A node's first layer: `tanh(Σ a[z])` over the latent variables z that it receives.
#[derive(Clone, Debug)]
pub struct First {
    /// The embeddings a, with one entry per variable, level and unit.
    pub tables: Parameters,
    /// For each row, the offsets of the embeddings that it uses.
    received: Vec<Vec<usize>>,
    /// The activations, one per row and unit.
    values: Vec<f64>,
    gradient: Vec<f64>,
}

impl First {
    fn forward(&mut self) {
        let units = self.values.len() / self.received.len();
        self.values.fill(0.0);
        self.gradient.fill(0.0);
        for (values, received) in self.values.chunks_exact_mut(units).zip(&self.received) {
            for &index in received {
                axpy(1.0, &self.tables.values[index..], values);
            }
        }
        tanh_in_place(&mut self.values);
    }

    fn backward(&mut self) {
        let units = self.values.len() / self.received.len();
        for (derivative, value) in self.gradient.iter_mut().zip(&self.values) {
            *derivative *= 1.0 - value * value;
        }
        for (gradient, received) in self.gradient.chunks_exact(units).zip(&self.received) {
            for &index in received {
                axpy(1.0, gradient, &mut self.tables.gradient[index..]);
            }
        }
    }
}

/// The joint states of the latent variables, which a decoder's rows enumerate twice.
#[derive(Clone, Copy)]
struct Latents {
    levels: usize,
    count: usize,
}

impl Latents {
    fn level(self, row: usize, node: usize) -> usize {
        row % self.count / self.levels.pow(node as u32) % self.levels
    }

    /// Returns the offsets of the embeddings that each row uses, given its senders.
    fn embedding_offsets(self, senders: &[Vec<usize>], units: usize) -> Vec<Vec<usize>> {
        let mut offsets = vec![Vec::new(); senders.len()];
        for (row, senders) in senders.iter().enumerate() {
            for (index, &sender) in senders.iter().enumerate() {
                offsets[row].push((index * self.levels + self.level(row, sender)) * units);
            }
        }
        offsets
    }
}

/// A trainable decoder with two GNN layers. Each node has a latent variable that is uniform on K
/// levels.
///
/// The rows enumerate all latent states twice: once observationally, and once with the messages
/// into X deleted in both layers.
#[derive(Clone, Debug)]
pub struct Decoder {
    /// The first layer of each node.
    pub first: Vec<First>,
    /// The second layer of each node, which reads the first layers of the node and its parents.
    pub second: Vec<Layer>,
    /// For each node and row, the nodes whose messages arrive.
    senders: Vec<Vec<Vec<usize>>>,
    /// Given the latent variables, the nodes are independent.
    states: States,
    units: usize,
    query: Query,
    /// 1 to maximise the effect, −1 to minimise it.
    direction: f64,
    schedule: Schedule,
    /// The joint distribution of nodes and rows. The backward pass overwrites it with weights.
    joint: Vec<f64>,
    /// The observational distribution, and the one with the messages into X deleted.
    pub laws: [Distribution; 2],
}

impl Decoder {
    /// Creates a decoder with K = `levels` and `units` tanh units per layer, to be trained for
    /// `steps` steps.
    pub fn new(
        query: &Query,
        (levels, units): (usize, usize),
        direction: f64,
        steps: u64,
        rng: &mut impl Rng,
    ) -> Self {
        let parents = &query.graph.parents;
        let count = levels.pow(parents.len() as u32);
        let latents = Latents { levels, count };
        let rows = 2 * count;

        let mut first = Vec::new();
        let mut second = Vec::new();
        let mut senders = Vec::new();
        for (node, parents) in parents.iter().enumerate() {
            // A node receives from itself and its parents. In the second half, X receives only from
            // itself.
            let mut node_senders = vec![[&[node], &parents[..]].concat(); rows];
            if node == query.cause {
                node_senders[count..].fill(vec![node]);
            }

            let width = (parents.len() + 1) * units;
            first.push(First {
                tables: Parameters::new(normal_vector(rng, 1.0, levels * width)),
                received: latents.embedding_offsets(&node_senders, units),
                values: vec![0.0; rows * units],
                gradient: vec![0.0; rows * units],
            });
            senders.push(node_senders);

            // The placeholder only identifies distinct rows. A root's input depends only on its own
            // variable.
            let mut messages = vec![vec![0.0; width]; rows];
            for (row, message) in messages.iter_mut().enumerate() {
                let placeholder = if parents.is_empty() {
                    latents.level(row, node)
                } else {
                    row
                };
                message[0] = placeholder as f64;
            }
            let deviations = [1.0 / (units as f64).sqrt(), 0.3];
            second.push(Layer::new(&messages, units, deviations, rng));
        }

        let distribution = Distribution::new(parents.len(), vec![0.0; 1 << parents.len()]);
        Self {
            first,
            second,
            senders,
            states: States::new(&vec![Vec::new(); parents.len()], rows),
            units,
            query: query.clone(),
            direction,
            schedule: Schedule::new(steps),
            joint: vec![0.0; rows << parents.len()],
            laws: [distribution.clone(), distribution],
        }
    }

    /// Computes both distributions.
    pub fn forward(&mut self) {
        let (rows, units) = (self.states.hidden, self.units);
        self.first.iter_mut().for_each(First::forward);

        self.joint.fill(2.0 / rows as f64);
        for (node, (layer, senders)) in self.second.iter_mut().zip(&self.senders).enumerate() {
            let width = layer.messages.len() / layer.rows.len();
            let messages = layer.messages.chunks_exact_mut(width);
            for (messages, &row) in messages.zip(&layer.rows) {
                for (message, &sender) in messages.chunks_exact_mut(units).zip(&senders[row]) {
                    message.copy_from_slice(&self.first[sender].values[row * units..][..units]);
                }
            }
            layer.forward();
            self.states.multiply(node, &layer.table, &mut self.joint);
        }

        for (state, joint) in self.joint.chunks_exact(rows).enumerate() {
            for (distribution, joint) in self.laws.iter_mut().zip(joint.chunks_exact(rows / 2)) {
                distribution.shares[state] = joint.iter().sum();
            }
        }
    }

    /// Takes one descent step on KL(truth ‖ model) − λ · effect. If `with_trial` is true, also fits
    /// the distribution of a randomised trial of X.
    pub fn step(&mut self, truth: &Truth, with_trial: bool) {
        let [step_size, lambda] = self.schedule.advance();
        self.differentiate(truth, with_trial, lambda);
        for (first, second) in self.first.iter_mut().zip(&mut self.second) {
            first.tables.step(step_size);
            second.parameters.step(step_size);
        }
    }

    /// Accumulates the gradient.
    pub fn differentiate(&mut self, truth: &Truth, with_trial: bool, lambda: f64) {
        self.forward();
        self.weigh_joint(truth, with_trial, lambda);
        self.backward();
    }

    /// Multiplies each joint probability by the derivative of the loss with respect to it.
    fn weigh_joint(&mut self, truth: &Truth, with_trial: bool, lambda: f64) {
        let [observational, deleted] = &self.laws;
        let nodes = self.second.len();
        let (x, y) = (self.query.cause, self.query.outcome);
        let probability = [0, 1].map(|value| deleted.given(&[(x, value)], &[]));
        let outcome_probability = [0, 1].map(|value| deleted.given(&[(y, 1)], &[(x, value)]));
        let rows = self.states.hidden;

        for (state, weights) in self.joint.chunks_exact_mut(rows).enumerate() {
            let cause = bit(nodes, state, x);
            let outcome = bit(nodes, state, y) as f64;
            let effect =
                sign(nodes, state, x) * (outcome - outcome_probability[cause]) / probability[cause];
            let trial = f64::from(with_trial) * truth.trial.shares[state];
            let gradient = [
                -truth.law.shares[state] / observational.shares[state],
                -trial / deleted.shares[state] - lambda * self.direction * effect,
            ];
            for (weights, derivative) in weights.chunks_exact_mut(rows / 2).zip(gradient) {
                for weight in weights {
                    *weight *= derivative;
                }
            }
        }
    }

    /// Backpropagates the weights through both layers.
    fn backward(&mut self) {
        let units = self.units;
        for (node, (layer, senders)) in self.second.iter_mut().zip(&self.senders).enumerate() {
            layer.slopes.fill(0.0);
            self.states
                .add_slopes(node, &layer.table, &self.joint, &mut layer.slopes);
            layer.backward();

            let width = layer.messages.len() / layer.rows.len();
            let (messages, distinct) = layer.message_slopes();
            for (messages, &row) in messages.chunks_exact(width).zip(distinct) {
                for (message, &sender) in messages.chunks_exact(units).zip(&senders[row]) {
                    axpy(
                        1.0,
                        message,
                        &mut self.first[sender].gradient[row * units..],
                    );
                }
            }
        }

        self.first.iter_mut().for_each(First::backward);
    }
}
