//! Structural causal models whose equations are GNN layers. They are fitted to a distribution while
//! maximising or minimising a causal effect. If two such fits disagree, the effect is not
//! identifiable.
//!
//! This is the test of Xia et al. (2021). Numbered comments quote the pseudo-code of the paper's
//! page, whose loops over the signs and the steps are in `experiments.rs`.

use harness_numerics::elementary::exp;
use harness_numerics::kernels::inlined::axpy;
use rand::Rng;

use crate::graph::{Graph, Query};
use crate::law::{Distribution, States, bit, sign};
use crate::layer::{Layer, Parameters, Schedule};

impl Model {
    /// Takes one descent step on KL(target ‖ model) − λ · effect.
    pub fn step(&mut self, target: &Distribution) {
        let [step_size, lambda] = self.schedule.advance();
        self.differentiate(target, lambda);

        // 6: take an Adam step on KL(Q ‖ P) − s·λₜ·effect
        for layer in &mut self.layers {
            layer.parameters.step(step_size);
        }
        self.logits.step(step_size);
    }

    /// Accumulates the gradient of KL(target ‖ model) − λ · effect.
    pub fn differentiate(&mut self, target: &Distribution, lambda: f64) {
        self.forward();
        self.backward(target, self.direction * lambda);
    }

    /// Computes the prior and the joint distribution, with and without the factor of X.
    fn forward(&mut self) {
        for (prior, indices) in self.prior.iter_mut().zip(&self.levels) {
            *prior = exp(indices.iter().map(|index| self.logits.values[*index]).sum());
        }
        let total: f64 = self.prior.iter().sum();
        for prior in &mut self.prior {
            *prior /= total;
        }

        // 4: P ← product of these distributions. X's factor comes last, because do(X) omits it.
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

    /// Accumulates the gradient. The weight of a joint probability q is q · ∂loss/∂q.
    fn backward(&mut self, target: &Distribution, lambda: f64) {
        let count = self.prior.len();
        // The divergence KL(Q ‖ P), where P is summed over the confounders.
        for (joint, target) in self.joint.chunks_exact_mut(count).zip(&target.shares) {
            let probability: f64 = joint.iter().sum();
            for weight in joint {
                *weight *= -target / probability;
            }
        }

        self.weigh_effect(lambda);
        self.backward_prior();

        for (node, layer) in self.layers.iter_mut().enumerate() {
            layer.slopes.fill(0.0);
            let Layer {
                table,
                slopes: gradient,
                ..
            } = layer;
            self.states.add_slopes(node, table, &self.joint, gradient);
            if node != self.query.cause {
                self.states.add_slopes(node, table, &self.deleted, gradient);
            }
            layer.backward();
        }
    }

    /// Overwrites `deleted` with its weights in the term −λ · effect.
    fn weigh_effect(&mut self, lambda: f64) {
        let count = self.prior.len();
        // 5: effect ← P(Y = 1 | do(X = 1)) − P(Y = 1 | do(X = 0))
        let nodes = self.layers.len();
        let Query { cause, outcome, .. } = self.query;
        for (state, weights) in self.deleted.chunks_exact_mut(count).enumerate() {
            let derivative =
                -lambda * sign(nodes, state, cause) * bit(nodes, state, outcome) as f64;
            for weight in weights {
                *weight *= derivative;
            }
        }
    }

    /// Accumulates the gradient with respect to the logits of the hidden causes.
    fn backward_prior(&mut self) {
        let count = self.prior.len();
        self.prior_gradient.fill(0.0);
        for weights in [&self.joint, &self.deleted] {
            for weights in weights.chunks_exact(count) {
                axpy(1.0, weights, &mut self.prior_gradient);
            }
        }

        // Backpropagate through the softmax.
        let total: f64 = self.prior_gradient.iter().sum();
        axpy(-total, &self.prior, &mut self.prior_gradient);
        for (derivative, indices) in self.prior_gradient.iter().zip(&self.levels) {
            for index in indices {
                self.logits.gradient[*index] += derivative;
            }
        }
    }

    /// Returns the observational distribution, and the distribution when X is set by a fair coin.
    pub fn laws(&mut self) -> [Distribution; 2] {
        self.forward();
        let trial: Vec<f64> = self.deleted.iter().map(|factor| 0.5 * factor).collect();
        [&self.joint, &trial].map(|joint| self.states.law(joint))
    }

    /// Returns the model's effect, and KL(target ‖ model).
    pub fn measure(&mut self, target: &Distribution) -> [f64; 2] {
        let [distribution, trial] = self.laws();
        let effect = trial.seeing(self.query.cause, self.query.outcome);
        [effect, target.divergence(&distribution)]
    }

    /// Creates a model with K = `levels` per hidden cause and `units` tanh units per layer, to be
    /// trained for `steps` steps.
    pub fn new(
        query: &Query,
        (levels, units): (usize, usize),
        direction: f64,
        steps: u64,
        rng: &mut impl Rng,
    ) -> Self {
        let graph = &query.graph;
        let causes = graph.hidden.len();
        let count = levels.pow(causes as u32);

        // 2: create one network per variable: P(variable = 1 | its parents)
        let mut layers = Vec::new();
        for (node, parents) in graph.parents.iter().enumerate() {
            let messages: Vec<_> = (0..count << parents.len())
                .map(|row| message(graph, node, row / count, row % count, levels))
                .collect();
            layers.push(Layer::new(&messages, units, [1.0; 2], rng));
        }

        let logit_indices = (0..count).map(|state| {
            (0..causes)
                .map(|cause| cause * levels + level(state, cause, levels))
                .collect()
        });
        let joint = vec![0.0; count << graph.parents.len()];
        Self {
            layers,
            logits: Parameters::new(vec![0.0; causes * levels]),
            levels: logit_indices.collect(),
            states: States::new(&graph.parents, count),
            query: query.clone(),
            direction,
            schedule: Schedule::new(steps),
            prior: vec![0.0; count],
            prior_gradient: vec![0.0; count],
            joint: joint.clone(),
            deleted: joint,
        }
    }
}

/// Returns one hidden cause's level in a joint state of all of them.
const fn level(state: usize, cause: usize, levels: usize) -> usize {
    state / levels.pow(cause as u32) % levels
}

/// Returns a node's input: its parents' values, and the one-hot levels of its hidden causes.
fn message(
    graph: &Graph,
    node: usize,
    parent_state: usize,
    hidden_state: usize,
    levels: usize,
) -> Vec<f64> {
    let parents = graph.parents[node].len();
    let mut message: Vec<f64> = (0..parents)
        .map(|parent| sign(parents, parent_state, parent))
        .collect();
    for (cause, children) in graph.hidden.iter().enumerate() {
        if children.contains(&node) {
            let active = level(hidden_state, cause, levels);
            message.extend((0..levels).map(|level| f64::from(level == active)));
        }
    }

    // A layer needs at least one input.
    if message.is_empty() {
        message.push(0.0);
    }
    message
}

/// A trainable causal model.
#[derive(Clone, Debug)]
pub struct Model {
    /// The structural equation of each node.
    pub layers: Vec<Layer>,
    /// One logit per level of each hidden cause. The softmax of their sums is the distribution of
    /// the hidden causes.
    pub logits: Parameters,
    /// For each state of the hidden causes, the indices of its logits.
    levels: Vec<Vec<usize>>,
    states: States,
    query: Query,
    /// The sign s: 1 to maximise the effect, −1 to minimise it, 0 for neither.
    direction: f64,
    schedule: Schedule,
    /// The probability of each state of the hidden causes.
    prior: Vec<f64>,
    /// The gradient of the loss with respect to the log-prior.
    prior_gradient: Vec<f64>,
    /// The joint distribution of nodes and hidden causes. The backward pass overwrites it with
    /// weights.
    joint: Vec<f64>,
    /// The same product without the factor of X, as if the messages into X were deleted.
    deleted: Vec<f64>,
}
