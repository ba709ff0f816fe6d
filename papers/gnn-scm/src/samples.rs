//! Mechanisms learnt from samples of a known graph, using one GNN layer per node, one layer shared
//! by all nodes, or a baseline.

use harness_numerics::normal::Paired;
use harness_numerics::order::nan_first;
use harness_numerics::random::{select_front, uniform, uniform_below, unit};
use rand::Rng;
use serde::Deserialize;

use crate::graph::Graph;
use crate::law::{States, additive, sign};
use crate::layer::{Layer, Schedule};

/// Bayesian networks without hidden causes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Network {
    /// A random network whose logits are additive in the parents.
    Additive,
    /// A random network whose conditional probabilities are uniform on (0.1, 0.9).
    Table,
    /// Lauritzen and Spiegelhalter's lung disease network.
    Asia,
    /// Pearl's burglar alarm network.
    Earthquake,
}

/// A structural causal model without hidden causes.
#[derive(Clone, Debug)]
pub struct Scm {
    /// The parents of each node, which precede it.
    pub parents: Vec<Vec<usize>>,
    /// P(node = 1) for each state of its parents.
    pub tables: Vec<Vec<f64>>,
}

/// The counts of the values 0 and 1, for each node and each state of its parents.
pub type Counts = Vec<Vec<[f64; 2]>>;

impl Network {
    /// Builds the model. A random one has `nodes` nodes with at most `max_parents` parents each.
    pub fn scm(self, nodes: usize, max_parents: usize, rng: &mut impl Rng) -> Scm {
        let (nodes, edges, tables): (_, _, &[&[f64]]) = match self {
            Self::Additive | Self::Table => return self.draw(nodes, max_parents, rng),
            Self::Asia => (
                "ASTLBEXD",
                "AT SL SB TE LE EX ED BD",
                &[
                    &[0.01],
                    &[0.5],
                    &[0.01, 0.05],
                    &[0.01, 0.1],
                    &[0.3, 0.6],
                    &[0.0, 1.0, 1.0, 1.0],
                    &[0.05, 0.98],
                    &[0.1, 0.8, 0.7, 0.9],
                ],
            ),
            Self::Earthquake => (
                "BEAJM",
                "BA EA AJ AM",
                &[
                    &[0.001],
                    &[0.002],
                    &[0.001, 0.29, 0.94, 0.95],
                    &[0.05, 0.9],
                    &[0.01, 0.7],
                ],
            ),
        };

        Scm {
            parents: Graph::new(nodes, edges, "").parents,
            tables: tables.iter().map(|table| table.to_vec()).collect(),
        }
    }

    /// Draws a random model.
    fn draw(self, nodes: usize, max_parents: usize, rng: &mut impl Rng) -> Scm {
        let mut parents = Vec::new();
        let mut tables = Vec::new();
        let mut normal = Paired::default();
        for node in 0..nodes {
            let node_parents = draw_parents(node, max_parents, rng);
            tables.push(if self == Self::Additive && node > 0 {
                let deviation = 1.5 / (node_parents.len() as f64).sqrt();
                let bias = 0.5 * normal.draw(rng);
                let coefficients = node_parents.iter().map(|_| deviation * normal.draw(rng));
                additive(bias, &coefficients.collect::<Vec<_>>())
            } else {
                let entries = 0..1 << node_parents.len();
                entries.map(|_| uniform(rng, 0.1, 0.9)).collect()
            });
            parents.push(node_parents);
        }
        Scm { parents, tables }
    }
}

/// Makes each earlier node a parent with probability 0.6. Every node but the first gets at least one.
fn draw_parents(node: usize, max_parents: usize, rng: &mut impl Rng) -> Vec<usize> {
    let mut node_parents = Vec::new();
    for earlier in 0..node {
        if unit(rng) < 0.6 {
            node_parents.push(earlier);
        }
    }
    if node_parents.is_empty() && node > 0 {
        node_parents.push(uniform_below(rng, node as u32) as usize);
    }

    select_front(rng, &mut node_parents, max_parents);
    node_parents.truncate(max_parents);
    node_parents.sort_unstable();
    node_parents
}

impl Scm {
    /// Draws `samples` samples and returns their counts.
    pub fn sample(&self, samples: u64, rng: &mut impl Rng) -> Counts {
        let states = States::new(&self.parents, 1);
        let mut counts: Counts = self
            .tables
            .iter()
            .map(|table| vec![[0.0; 2]; table.len()])
            .collect();

        for _ in 0..samples {
            let mut state = 0;
            for (node, counts) in counts.iter_mut().enumerate() {
                let row = states.of_parents[node][state];
                let value = usize::from(unit(rng) < self.tables[node][row]);
                counts[row][value] += 1.0;
                state |= value << (self.parents.len() - 1 - node);
            }
        }
        counts
    }
}

/// The method for estimating effects.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Method {
    /// A GNN layer for each node.
    Gnn,
    /// The same fit, but conditioning instead of intervening: no message is deleted.
    Seeing,
    /// A logistic regression for each node.
    Logistic,
    /// Smoothed frequencies for each state of the parents.
    Frequencies,
    /// All effects are estimated as 0.
    NoEffect,
    /// One layer for all nodes, whose messages identify sender and receiver.
    SharedNamed,
    /// One layer that sees the receiver and the numbers of parents that are 0 and 1.
    SharedReceiver,
    /// One layer that sees only the numbers of parents that are 0 and 1.
    SharedAnonymous,
}

impl Method {
    /// Fits a model to the counts. `size` is the number of units per layer and the number of steps.
    pub fn fit(
        self,
        parents: &[Vec<usize>],
        counts: &Counts,
        size: (usize, u64),
        rng: &mut impl Rng,
    ) -> Scm {
        let (units, steps) = size;
        let rows: Vec<_> = (0..parents.len())
            .map(|node| self.messages(parents, node))
            .collect();

        let tables = match self {
            Self::Frequencies | Self::NoEffect => frequencies(counts),
            Self::SharedNamed | Self::SharedReceiver | Self::SharedAnonymous => {
                // Fit one layer to the rows of all nodes, and divide its table among them.
                let mut table =
                    fit(&rows.concat(), &counts.concat(), units, steps, rng).into_iter();
                counts
                    .iter()
                    .map(|counts| table.by_ref().take(counts.len()).collect())
                    .collect()
            }
            Self::Gnn | Self::Seeing | Self::Logistic => rows
                .iter()
                .zip(counts)
                .map(|(rows, counts)| {
                    let is_linear = self == Self::Logistic || rows.len() == 1;
                    let units = if is_linear { 0 } else { units };
                    fit(rows, counts, units, steps, rng)
                })
                .collect(),
        };

        let parents = parents.to_vec();
        Scm { parents, tables }
    }

    /// Returns the input of a node's layer for each state of its parents.
    fn messages(self, parents: &[Vec<usize>], node: usize) -> Vec<Vec<f64>> {
        (0..1 << parents[node].len())
            .map(|state| self.message(parents, node, state))
            .collect()
    }

    fn message(self, parents: &[Vec<usize>], node: usize, state: usize) -> Vec<f64> {
        let node_parents = &parents[node];
        let values: Vec<f64> = (0..node_parents.len())
            .map(|index| sign(node_parents.len(), state, index))
            .collect();
        let ones = f64::from(state.count_ones());
        let numbers = [node_parents.len() as f64 - ones, ones];

        let mut receiver = vec![0.0; parents.len()];
        let mut senders = vec![0.0; parents.len()];
        receiver[node] = 1.0;
        for (parent, value) in node_parents.iter().zip(&values) {
            senders[*parent] = *value;
        }

        match self {
            Self::SharedNamed => [receiver, senders].concat(),
            Self::SharedReceiver => [&receiver[..], &numbers].concat(),
            Self::SharedAnonymous => numbers.to_vec(),
            _ if node_parents.is_empty() => vec![0.0],
            _ => values,
        }
    }

    /// Returns the row-major matrix of effects P(j=1|do(i=1)) − P(j=1|do(i=0)).
    pub fn effects(self, scm: &Scm) -> Vec<f64> {
        let nodes = scm.parents.len();
        let states = States::new(&scm.parents, 1);
        let mut effects = Vec::new();
        for cause in 0..nodes {
            // Without the cause's factor, both of its values have weight 1, which cancels.
            let deleted = (self != Self::Seeing).then_some(cause);
            let distribution = states.law(&states.joint(&scm.tables, deleted));
            effects.extend((0..nodes).map(|outcome| {
                let acts = outcome != cause && self != Self::NoEffect;
                if acts {
                    distribution.seeing(cause, outcome)
                } else {
                    0.0
                }
            }));
        }
        effects
    }
}

/// Fits a layer with inputs `rows` by maximum likelihood, and returns its table.
fn fit(
    rows: &[Vec<f64>],
    counts: &[[f64; 2]],
    units: usize,
    steps: u64,
    rng: &mut impl Rng,
) -> Vec<f64> {
    let deviation = 1.0 / (rows[0].len() as f64 + 1.0).sqrt();
    let mut layer = Layer::new(rows, units, [deviation; 2], rng);
    let samples: f64 = counts.iter().flatten().sum();

    let mut schedule = Schedule::new(steps);
    for _ in 0..steps {
        let [step_size, _] = schedule.advance();
        layer.forward();
        for (row, [zeros, ones]) in counts.iter().enumerate() {
            layer.slopes[row] = ((zeros + ones) * layer.table[row] - ones) / samples;
        }
        layer.backward();
        layer.parameters.step(step_size);
    }

    layer.forward();
    layer.table
}

/// Returns the smoothed frequencies (n₁ + α)/(n₀ + n₁ + 2α), with α chosen by leave-one-out
/// likelihood.
fn frequencies(counts: &Counts) -> Vec<Vec<f64>> {
    let alpha = [0.1, 0.25, 0.5, 1.0, 2.0, 4.0]
        .into_iter()
        .map(|alpha| (leave_one_out_likelihood(counts, alpha), alpha))
        .max_by(|a, b| nan_first(&a.0, &b.0))
        .map_or(1.0, |(_, alpha)| alpha);
    counts
        .iter()
        .map(|rows| rows.iter().map(|row| smooth(*row, alpha)).collect())
        .collect()
}

fn smooth([zeros, ones]: [f64; 2], alpha: f64) -> f64 {
    (ones + alpha) / (zeros + ones + 2.0 * alpha)
}

/// Sums the log-probability of each observed value under the frequencies of the other samples.
fn leave_one_out_likelihood(counts: &Counts, alpha: f64) -> f64 {
    let mut sum = 0.0;
    for &[zeros, ones] in counts.iter().flatten() {
        for [others, count] in [[zeros, ones], [ones, zeros]] {
            if count > 0.0 {
                sum += count * libm::log(smooth([others, count - 1.0], alpha));
            }
        }
    }
    sum
}
