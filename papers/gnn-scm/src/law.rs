//! Distributions of binary nodes by enumeration: observational, interventional, and exact bounds on
//! effects.

use harness_numerics::elementary::sigmoid;
use harness_numerics::kernels::vectorised_call;
use harness_numerics::random::{uniform, unit};
use rand::Rng;

use crate::graph::{Query, Shape};

/// An enumeration of the nodes' joint states. The first node is the most significant bit.
///
/// A node's *table* holds P(node = 1), indexed by the state of its parents (the first parent is the
/// most significant bit) and then by the state of the hidden causes.
#[derive(Clone, Debug)]
pub struct States {
    nodes: usize,
    /// The number of joint states of the hidden causes.
    pub hidden: usize,
    /// For each node and joint state, the state of the node's parents.
    pub of_parents: Vec<Vec<usize>>,
}

impl States {
    /// Creates the enumeration for nodes with the given parents.
    pub fn new(parents: &[Vec<usize>], hidden: usize) -> Self {
        let nodes = parents.len();
        let of_parents = parents
            .iter()
            .map(|parents| parent_states(nodes, parents))
            .collect();
        Self {
            nodes,
            hidden,
            of_parents,
        }
    }

    /// Multiplies a node's factor into a joint distribution of nodes and hidden causes.
    pub fn multiply(&self, node: usize, table: &[f64], joint: &mut [f64]) {
        vectorised_call(
            #[inline(always)]
            || {
                for (state, joint) in joint.chunks_exact_mut(self.hidden).enumerate() {
                    let start = self.of_parents[node][state] * self.hidden;
                    // p or 1 − p.
                    let [base, sign] = [[1.0, -1.0], [0.0, 1.0]][bit(self.nodes, state, node)];
                    for (q, p) in joint.iter_mut().zip(&table[start..]) {
                        *q *= base + sign * p;
                    }
                }
            },
        );
    }

    /// Returns the joint distribution of nodes and hidden causes, omitting the factor of node
    /// `without` if given.
    pub fn joint(&self, tables: &[Vec<f64>], without: Option<usize>) -> Vec<f64> {
        let mut joint = vec![1.0 / self.hidden as f64; self.hidden << self.nodes];
        for (node, table) in tables.iter().enumerate() {
            if Some(node) != without {
                self.multiply(node, table, &mut joint);
            }
        }
        joint
    }

    /// Accumulates the gradient with respect to a node's logits, Σ weight · (value − p). Each
    /// weight is the derivative of the loss with respect to the logarithm of a joint probability.
    pub fn add_slopes(&self, node: usize, table: &[f64], weights: &[f64], gradient: &mut [f64]) {
        vectorised_call(
            #[inline(always)]
            || {
                for (state, weights) in weights.chunks_exact(self.hidden).enumerate() {
                    let start = self.of_parents[node][state] * self.hidden;
                    let value = bit(self.nodes, state, node) as f64;
                    let rows = gradient[start..].iter_mut().zip(&table[start..]);
                    for ((derivative, p), weight) in rows.zip(weights) {
                        *derivative += weight * (value - p);
                    }
                }
            },
        );
    }

    /// Marginalises the hidden causes out of a joint distribution.
    pub fn law(&self, joint: &[f64]) -> Distribution {
        let sums = joint
            .chunks_exact(self.hidden)
            .map(|probabilities| probabilities.iter().sum());
        Distribution::new(self.nodes, sums.collect())
    }
}

/// Returns the state of one node's parents in each joint state.
fn parent_states(nodes: usize, parents: &[usize]) -> Vec<usize> {
    (0..1 << nodes)
        .map(|state| {
            parents
                .iter()
                .fold(0, |row, parent| 2 * row + bit(nodes, state, *parent))
        })
        .collect()
}

/// Returns a node's value in a state.
pub(crate) const fn bit(nodes: usize, state: usize, node: usize) -> usize {
    (state >> (nodes - 1 - node)) & 1
}

/// Returns a node's value in a state as −1 or 1.
pub(crate) const fn sign(nodes: usize, state: usize, node: usize) -> f64 {
    2.0 * bit(nodes, state, node) as f64 - 1.0
}

/// Returns P(node = 1) = σ(b + Σ a s) for each state of the node's causes s = ±1. Here σ is the
/// sigmoid, b the bias and a the coefficients.
pub(crate) fn additive(bias: f64, coefficients: &[f64]) -> Vec<f64> {
    let causes = coefficients.len();
    (0..1 << causes)
        .map(|state| {
            let terms = (0..causes).map(|cause| coefficients[cause] * sign(causes, state, cause));
            sigmoid(bias + terms.sum::<f64>())
        })
        .collect()
}

/// A probability distribution over the nodes' joint states.
#[derive(Clone, Debug)]
pub struct Distribution {
    nodes: usize,
    /// The probabilities, which sum to 1.
    pub shares: Vec<f64>,
}

/// Assignments of values to nodes.
type Values = [(usize, usize)];

impl Distribution {
    /// Creates a distribution over `nodes` nodes.
    pub const fn new(nodes: usize, probabilities: Vec<f64>) -> Self {
        Self {
            nodes,
            shares: probabilities,
        }
    }

    /// Returns the conditional probability of `values` given `others`.
    pub fn given(&self, values: &Values, others: &Values) -> f64 {
        let mut joint = 0.0;
        let mut marginal = 0.0;
        for (state, probability) in self.shares.iter().enumerate() {
            if self.agrees(state, others) {
                marginal += probability;
                if self.agrees(state, values) {
                    joint += probability;
                }
            }
        }
        joint / marginal
    }

    /// Returns whether the nodes have the given values in a state.
    fn agrees(&self, state: usize, values: &Values) -> bool {
        values
            .iter()
            .all(|(node, value)| bit(self.nodes, state, *node) == *value)
    }

    /// Returns the observed association P(Y=1|X=1) − P(Y=1|X=0). In a randomised trial of X, this
    /// is the causal effect.
    pub fn seeing(&self, cause: usize, outcome: usize) -> f64 {
        let [without, with] = [0, 1].map(|x| self.given(&[(outcome, 1)], &[(cause, x)]));
        with - without
    }

    /// Returns the association adjusted for all other nodes: computed within each of their states,
    /// then averaged.
    pub fn adjusting(&self, cause: usize, outcome: usize) -> f64 {
        let [x, y] = [cause, outcome].map(|node| 1 << (self.nodes - 1 - node));
        let others = (0..self.shares.len()).filter(|state| state & (x | y) == 0);
        let differences = others.map(|state| {
            let [a, b, c, d] = [0, y, x, x | y].map(|values| self.shares[state | values]);
            (a + b + c + d) * (d / (c + d) - b / (a + b))
        });
        differences.sum()
    }

    /// Returns KL(self ‖ other).
    pub fn divergence(&self, other: &Self) -> f64 {
        let probabilities = self.shares.iter().zip(&other.shares);
        probabilities.map(|(p, q)| p * libm::log(p / q)).sum()
    }

    /// Returns the minimum variance of an effect estimator times the sample size, for the graph
    /// X→Y.
    pub fn variance(&self) -> f64 {
        let [untreated, treated] = [0, 1].map(|x| {
            let p = self.given(&[(1, 1)], &[(0, x)]);
            p * (1.0 - p) / self.given(&[(0, x)], &[])
        });
        untreated + treated
    }

    /// Returns the width of the interval of effects consistent with this distribution, for graphs
    /// in which the effect is not identifiable.
    pub fn width(&self, shape: Shape, query: &Query, covariate: bool) -> f64 {
        if !covariate {
            return self.stratum_width(shape, query, &[]);
        }

        // Average over the covariate, which is node 0.
        let [without, with] = [0, 1].map(|value| {
            let stratum = [(0, value)];
            self.given(&stratum, &[]) * self.stratum_width(shape, query, &stratum)
        });
        without + with
    }

    /// Returns that width conditional on the values in `stratum`.
    fn stratum_width(&self, shape: Shape, query: &Query, stratum: &Values) -> f64 {
        let (x, y) = (query.cause, query.outcome);
        match shape {
            Shape::Instrument => instrument_width(|value, cause, instrument| {
                let given = [stratum, &[(x - 1, instrument)]].concat();
                self.given(&[(x, cause), (y, value)], &given)
            }),
            Shape::ExtendedBow => {
                let given = |m| self.given(&[(y, 1)], &[stratum, &[(y - 1, m)]].concat());
                (given(1) - given(0)).abs()
            }
            _ => 1.0,
        }
    }
}

/// Returns the width of the Balke–Pearl bounds for p(y, x, z) = P(Y=y, X=x | I=z).
pub fn instrument_width(p: impl Fn(usize, usize, usize) -> f64) -> f64 {
    let (mut low, mut high) = (f64::NEG_INFINITY, f64::INFINITY);
    for (z, w) in [(0, 1), (1, 0)] {
        let [a, b, c, d] = [p(0, 0, z), p(0, 1, z), p(1, 0, z), p(1, 1, z)];
        let [e, f, g, h] = [p(0, 0, w), p(0, 1, w), p(1, 0, w), p(1, 1, w)];
        for bound in [d + e - 1.0, -b - c, d - h - g - b - c, a - b - c - f - e] {
            low = low.max(bound);
        }
        for bound in [1.0 - b - g, d + a, f - b + e + d + a, d - c + a + h + g] {
            high = high.min(bound);
        }
    }
    high - low
}

/// The true observational distribution, and that of a randomised trial of X.
#[derive(Clone, Debug)]
pub struct Truth {
    /// The observational distribution.
    pub law: Distribution,
    /// The distribution when X is set by a fair coin.
    pub trial: Distribution,
}

impl Truth {
    /// Computes both distributions from the nodes' tables, with uniformly distributed hidden
    /// causes.
    pub fn new(query: &Query, tables: &[Vec<f64>]) -> Self {
        let states = States::new(&query.graph.parents, 1 << query.graph.hidden.len());
        let deleted = states.joint(tables, Some(query.cause));
        let trial: Vec<f64> = deleted
            .iter()
            .map(|probability| 0.5 * probability)
            .collect();
        Self {
            law: states.law(&states.joint(tables, None)),
            trial: states.law(&trial),
        }
    }

    /// Draws a model with P(node = 1) = σ(b + Σ a s), summing over parents and hidden causes.
    /// Hidden causes are ±1 with equal probability, |a| is uniform on (1, 2), and b is uniform on
    /// (−½, ½).
    pub fn draw(query: &Query, rng: &mut impl Rng) -> Self {
        let graph = &query.graph;
        let mut tables = Vec::new();
        for (node, parents) in graph.parents.iter().enumerate() {
            let bias = uniform(rng, -0.5, 0.5);
            let mut coefficients: Vec<f64> =
                parents.iter().map(|_| draw_coefficient(rng)).collect();
            for children in &graph.hidden {
                let acts = children.contains(&node);
                coefficients.push(if acts { draw_coefficient(rng) } else { 0.0 });
            }
            tables.push(additive(bias, &coefficients));
        }
        Self::new(query, &tables)
    }
}

fn draw_coefficient(rng: &mut impl Rng) -> f64 {
    uniform(rng, 1.0, 2.0).copysign(unit(rng) - 0.5)
}
