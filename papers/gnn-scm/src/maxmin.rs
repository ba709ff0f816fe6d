//! Structural causal models whose equations are GNN layers, fitted to a law while a causal quantity
//! is pushed up or down: where models with the same law disagree, it is not identifiable.

use harness_numerics::elementary::exp;
use harness_numerics::kernels::inlined::axpy;
use rand::Rng;
use serde::Deserialize;

use crate::graph::Query;
use crate::law::{Law, States, bit, sign};
use crate::layer::{Layer, Parameters, Schedule};

/// What a model says about X and Y.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Quantity {
    /// P(Y=1|do(X=1)) − P(Y=1|do(X=0)).
    #[default]
    Effect,
    /// The share of units with Y=1 if X=1 and Y=0 if X=0. Only for a graph of X and Y alone.
    Helped,
}

/// A model in training.
#[derive(Clone, Debug)]
pub struct Model {
    /// The equation of each node.
    pub layers: Vec<Layer>,
    /// For each level of each hidden cause; the softmax of their sums is the law of the levels.
    pub logits: Parameters,
    /// Where the logits of each state of the hidden causes stand.
    levels: Vec<Vec<usize>>,
    states: States,
    query: Query,
    /// What is pushed, and how hard: up for 1, down for −1, not at all for 0.
    push: (Quantity, f64),
    schedule: Schedule,
    /// The probability of each state of the hidden causes.
    prior: Vec<f64>,
    /// How the loss depends on its logarithm.
    prior_slopes: Vec<f64>,
    /// The joint law of nodes and hidden causes, then weights of its entries.
    joint: Vec<f64>,
    /// The same without the factor of X: messages into X are deleted.
    deleted: Vec<f64>,
}

impl Model {
    /// For a graph, with K levels of each hidden cause, so many tanh units in each layer, and so
    /// many steps.
    pub fn new(
        query: &Query,
        (levels, units): (usize, usize),
        push: (Quantity, f64),
        steps: u64,
        rng: &mut impl Rng,
    ) -> Self {
        let graph = &query.graph;
        let causes = graph.hidden.len();
        let count = levels.pow(causes as u32);
        let place = |state, cause| cause * levels + state / levels.pow(cause as u32) % levels;
        let places = |state| (0..causes).map(|cause| place(state, cause)).collect();
        let layers = graph.parents.iter().enumerate().map(|(node, parents)| {
            // Each parent's value and one-hot levels of the hidden causes.
            let message = |row: usize| {
                let values =
                    (0..parents.len()).map(|parent| sign(parents.len(), row / count, parent));
                let mut message: Vec<f64> = values.collect();
                for (cause, on) in graph.hidden.iter().enumerate() {
                    let own = place(row % count, cause);
                    let one_hot = (0..levels).map(|level| f64::from(cause * levels + level == own));
                    message.extend(one_hot.filter(|_| on.contains(&node)));
                }
                message.resize(message.len().max(1), 0.0);
                message
            };
            let rows: Vec<_> = (0..count << parents.len()).map(message).collect();
            Layer::new(&rows, units, [1.0; 2], rng)
        });
        let joint = vec![0.0; count << graph.parents.len()];
        Self {
            layers: layers.collect(),
            logits: Parameters::new(vec![0.0; causes * levels]),
            levels: (0..count).map(places).collect(),
            states: States::new(&graph.parents, count),
            query: query.clone(),
            push,
            schedule: Schedule::new(steps),
            prior: vec![0.0; count],
            prior_slopes: vec![0.0; count],
            joint: joint.clone(),
            deleted: joint,
        }
    }

    /// One step down KL(target ‖ law) − λ · quantity.
    pub fn step(&mut self, target: &Law) {
        let [step_size, push] = self.schedule.advance();
        self.differentiate(target, push);
        for layer in &mut self.layers {
            layer.parameters.step(step_size);
        }
        self.logits.step(step_size);
    }

    /// Adds the gradient of KL(target ‖ law) − λ · quantity.
    pub fn differentiate(&mut self, target: &Law, push: f64) {
        self.forward();
        self.backward(target, self.push.1 * push);
    }

    fn forward(&mut self) {
        for (prior, places) in self.prior.iter_mut().zip(&self.levels) {
            *prior = exp(places.iter().map(|place| self.logits.values[*place]).sum());
        }
        let total: f64 = self.prior.iter().sum();
        for prior in &mut self.prior {
            *prior /= total;
        }
        for joint in self.deleted.chunks_exact_mut(self.prior.len()) {
            joint.copy_from_slice(&self.prior);
        }
        for (node, layer) in self.layers.iter_mut().enumerate() {
            layer.forward();
            if node != self.query.cause {
                self.states.multiply(node, &layer.table, &mut self.deleted);
            }
        }
        self.joint.copy_from_slice(&self.deleted);
        let table = &self.layers[self.query.cause].table;
        self.states
            .multiply(self.query.cause, table, &mut self.joint);
    }

    /// Adds the gradient. The weight of an entry q of a joint law is q times the slope in q.
    fn backward(&mut self, target: &Law, push: f64) {
        let count = self.prior.len();
        for (joint, target) in self.joint.chunks_exact_mut(count).zip(&target.shares) {
            let law: f64 = joint.iter().sum();
            for weight in joint {
                *weight *= -target / law;
            }
        }
        // A unit is helped by two entries of Y's table, which share one factor of the prior.
        let prior_share = match self.push.0 {
            Quantity::Effect => {
                let (nodes, cause, outcome) =
                    (self.layers.len(), self.query.cause, self.query.outcome);
                for (state, weights) in self.deleted.chunks_exact_mut(count).enumerate() {
                    let slope =
                        -push * sign(nodes, state, cause) * bit(nodes, state, outcome) as f64;
                    for weight in weights {
                        *weight *= slope;
                    }
                }
                1.0
            }
            Quantity::Helped => {
                let (zero, others) = self.deleted.split_at_mut(count);
                let (between, one) = others.split_at_mut(2 * count);
                between.fill(0.0);
                for ((zero, one), prior) in zero.iter_mut().zip(one).zip(&self.prior) {
                    *zero *= -push * *one / prior;
                    *one = *zero;
                }
                0.5
            }
        };
        self.prior_slopes.fill(0.0);
        for (weights, share) in [(&self.joint, 1.0), (&self.deleted, prior_share)] {
            for weights in weights.chunks_exact(count) {
                axpy(share, weights, &mut self.prior_slopes);
            }
        }
        let total: f64 = self.prior_slopes.iter().sum();
        axpy(-total, &self.prior, &mut self.prior_slopes);
        for (slope, places) in self.prior_slopes.iter().zip(&self.levels) {
            for place in places {
                self.logits.gradient[*place] += slope;
            }
        }
        for (node, layer) in self.layers.iter_mut().enumerate() {
            layer.slopes.fill(0.0);
            let Layer { table, slopes, .. } = layer;
            self.states.add_slopes(node, table, &self.joint, slopes);
            if node != self.query.cause {
                self.states.add_slopes(node, table, &self.deleted, slopes);
            }
            layer.backward();
        }
    }

    /// Its law as seen, and where a fair coin decides about X.
    pub fn laws(&mut self) -> [Law; 2] {
        self.forward();
        let trial: Vec<f64> = self.deleted.iter().map(|share| 0.5 * share).collect();
        [&self.joint, &trial].map(|joint| self.states.law(joint))
    }

    /// What it says, and KL(target ‖ law).
    pub fn measure(&mut self, quantity: Quantity, target: &Law) -> [f64; 2] {
        let [law, trial] = self.laws();
        let one = &self.deleted[self.deleted.len() - self.prior.len()..];
        let helped = self.deleted.iter().zip(one).zip(&self.prior);
        let value = match quantity {
            Quantity::Effect => trial.seeing(self.query.cause, self.query.outcome),
            Quantity::Helped => helped.map(|((zero, one), prior)| zero * one / prior).sum(),
        };
        [value, target.divergence(&law)]
    }
}
