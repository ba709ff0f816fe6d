//! The auto-encoder form: nodes see their neighbours' latent variables, never their values.

use harness_numerics::elementary::tanh_in_place;
use harness_numerics::kernels::inlined::axpy;
use harness_numerics::normal::paired;
use rand::Rng;

use crate::graph::Query;
use crate::law::{Law, States, Truth, bit, sign};
use crate::layer::{Layer, Parameters, Schedule};

/// The first layer of a node: `tanh(Σ a[z])` over the latent variables z that it hears.
#[derive(Clone, Debug)]
pub struct First {
    /// The numbers a for each level of each variable, one for each unit.
    pub tables: Parameters,
    /// Where they stand for each row.
    heard: Vec<Vec<usize>>,
    /// One number for each unit in each row.
    values: Vec<f64>,
    slopes: Vec<f64>,
}

impl First {
    fn forward(&mut self) {
        let units = self.values.len() / self.heard.len();
        self.values.fill(0.0);
        self.slopes.fill(0.0);
        for (values, heard) in self.values.chunks_exact_mut(units).zip(&self.heard) {
            for &place in heard {
                axpy(1.0, &self.tables.values[place..], values);
            }
        }
        tanh_in_place(&mut self.values);
    }

    fn backward(&mut self) {
        let units = self.values.len() / self.heard.len();
        for (slope, value) in self.slopes.iter_mut().zip(&self.values) {
            *slope *= 1.0 - value * value;
        }
        for (slopes, heard) in self.slopes.chunks_exact(units).zip(&self.heard) {
            for &place in heard {
                axpy(1.0, slopes, &mut self.tables.gradient[place..]);
            }
        }
    }
}

/// A decoder of two GNN layers in training. Each node has a latent variable, uniform on K levels.
///
/// Rows are all states of the latent variables, twice: as seen, and with the messages into X
/// deleted in both layers.
#[derive(Clone, Debug)]
pub struct Decoder {
    /// The first layer of each node.
    pub first: Vec<First>,
    /// The second layer, which hears the first ones of a node and of its parents.
    pub second: Vec<Layer>,
    /// For each node and row the nodes that are heard; one that is not has no place.
    senders: Vec<Vec<Vec<usize>>>,
    /// Given the latent variables, the nodes are independent.
    states: States,
    units: usize,
    query: Query,
    /// Up for 1, down for −1.
    push: f64,
    schedule: Schedule,
    /// The joint law of nodes and rows, then weights of its entries.
    joint: Vec<f64>,
    /// The law as seen, and with the messages into X deleted.
    pub laws: [Law; 2],
}

impl Decoder {
    /// With K levels, so many tanh units in each layer, and so many steps.
    pub fn new(
        query: &Query,
        (levels, units): (usize, usize),
        push: f64,
        steps: u64,
        rng: &mut impl Rng,
    ) -> Self {
        let parents = &query.graph.parents;
        let half = levels.pow(parents.len() as u32);
        let (mut first, mut second, mut senders) = (Vec::new(), Vec::new(), Vec::new());
        for (node, parents) in parents.iter().enumerate() {
            // Itself, then its parents, whose messages into X are deleted in the second half.
            let heard = |row| {
                let arrives = row < half || node != query.cause;
                let count = if arrives { parents.len() } else { 0 };
                [&[node], &parents[..count]].concat()
            };
            let level = |row: usize, sender: usize| row % half / levels.pow(sender as u32) % levels;
            let places = |row: usize| {
                let senders = heard(row).into_iter().enumerate();
                let place = |(place, sender)| (place * levels + level(row, sender)) * units;
                senders.map(place).collect()
            };
            let width = (parents.len() + 1) * units;
            first.push(First {
                tables: Parameters::new(paired(rng, 1.0, levels * width)),
                heard: (0..2 * half).map(places).collect(),
                values: vec![0.0; 2 * half * units],
                slopes: vec![0.0; 2 * half * units],
            });
            // The first number is replaced; what a root hears depends on its own variable only.
            let messages = (0..2 * half).map(|row| {
                let mut message = vec![0.0; width];
                message[0] = [row, level(row, node)][usize::from(parents.is_empty())] as f64;
                message
            });
            let messages: Vec<_> = messages.collect();
            let deviations = [1.0 / (units as f64).sqrt(), 0.3];
            second.push(Layer::new(&messages, units, deviations, rng));
            senders.push((0..2 * half).map(heard).collect());
        }
        let law = Law::new(parents.len(), vec![0.0; 1 << parents.len()]);
        Self {
            first,
            second,
            senders,
            states: States::new(&vec![Vec::new(); parents.len()], 2 * half),
            units,
            query: query.clone(),
            push,
            schedule: Schedule::new(steps),
            joint: vec![0.0; (2 * half) << parents.len()],
            laws: [law.clone(), law],
        }
    }

    /// Computes the laws.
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
            for (law, joint) in self.laws.iter_mut().zip(joint.chunks_exact(rows / 2)) {
                law.shares[state] = joint.iter().sum();
            }
        }
    }

    /// One step down KL(law ‖ model) − λ · effect. With a randomised trial of X its law is fitted,
    /// too.
    pub fn step(&mut self, truth: &Truth, with_trial: bool) {
        let [step_size, push] = self.schedule.advance();
        self.differentiate(truth, with_trial, push);
        for (first, second) in self.first.iter_mut().zip(&mut self.second) {
            first.tables.step(step_size);
            second.parameters.step(step_size);
        }
    }

    /// Adds the gradient.
    pub fn differentiate(&mut self, truth: &Truth, with_trial: bool, push: f64) {
        self.forward();
        let [seen, deleted] = &self.laws;
        let (nodes, x, y) = (self.second.len(), self.query.cause, self.query.outcome);
        let share = [0, 1].map(|value| deleted.given(&[(x, value)], &[]));
        let chance = [0, 1].map(|value| deleted.given(&[(y, 1)], &[(x, value)]));
        let (rows, units) = (self.states.hidden, self.units);
        for (state, weights) in self.joint.chunks_exact_mut(rows).enumerate() {
            let (cause, outcome) = (bit(nodes, state, x), bit(nodes, state, y) as f64);
            let effect = sign(nodes, state, x) * (outcome - chance[cause]) / share[cause];
            let trial = f64::from(with_trial) * truth.trial.shares[state];
            let slopes = [
                -truth.law.shares[state] / seen.shares[state],
                -trial / deleted.shares[state] - push * self.push * effect,
            ];
            for (weights, slope) in weights.chunks_exact_mut(rows / 2).zip(slopes) {
                for weight in weights {
                    *weight *= slope;
                }
            }
        }
        for (node, (layer, senders)) in self.second.iter_mut().zip(&self.senders).enumerate() {
            let Layer { table, slopes, .. } = &mut *layer;
            slopes.fill(0.0);
            self.states.add_slopes(node, table, &self.joint, slopes);
            layer.backward();
            let width = layer.messages.len() / layer.rows.len();
            let (messages, distinct) = layer.message_slopes();
            for (messages, &row) in messages.chunks_exact(width).zip(distinct) {
                for (message, &sender) in messages.chunks_exact(units).zip(&senders[row]) {
                    axpy(1.0, message, &mut self.first[sender].slopes[row * units..]);
                }
            }
        }
        self.first.iter_mut().for_each(First::backward);
    }
}
