//! Laws of binary nodes by enumeration: what is seen, what an intervention does, and exact bounds.

use harness_numerics::elementary::sigmoid;
use harness_numerics::kernels::vectorised_call;
use harness_numerics::random::{uniform, unit};
use rand::Rng;

use crate::graph::{Query, Shape};

/// All states of the nodes. The first node is the most significant bit.
///
/// The *table* of a node has P(node = 1) for each state of its parents (the first parent is the
/// most significant bit), and in it for each state of the hidden causes.
#[derive(Clone, Debug)]
pub struct States {
    nodes: usize,
    /// The number of states of all hidden causes together.
    pub hidden: usize,
    /// The state of each node's parents in each state of the nodes.
    pub of_parents: Vec<Vec<usize>>,
}

impl States {
    /// For nodes with these parents.
    pub fn new(parents: &[Vec<usize>], hidden: usize) -> Self {
        let nodes = parents.len();
        let of_each = |own: &Vec<usize>| {
            let bits = |state| own.iter().map(move |parent| bit(nodes, state, *parent));
            let states = 0..1 << nodes;
            states
                .map(|state| bits(state).fold(0, |row, bit| 2 * row + bit))
                .collect()
        };
        let of_parents = parents.iter().map(of_each).collect();
        Self {
            nodes,
            hidden,
            of_parents,
        }
    }

    /// Multiplies a node's factor into a joint law of nodes and hidden causes.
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

    /// The joint law of nodes and hidden causes, without the factor of one node if one is given.
    pub fn joint(&self, tables: &[Vec<f64>], without: Option<usize>) -> Vec<f64> {
        let mut joint = vec![1.0 / self.hidden as f64; self.hidden << self.nodes];
        for (node, table) in tables.iter().enumerate() {
            if Some(node) != without {
                self.multiply(node, table, &mut joint);
            }
        }
        joint
    }

    /// Adds up the slopes of a node's logits, Σ weight · (value − p): the weights say how the loss
    /// depends on the logarithm of each entry of the joint law.
    pub fn add_slopes(&self, node: usize, table: &[f64], weights: &[f64], slopes: &mut [f64]) {
        vectorised_call(
            #[inline(always)]
            || {
                for (state, weights) in weights.chunks_exact(self.hidden).enumerate() {
                    let start = self.of_parents[node][state] * self.hidden;
                    let value = bit(self.nodes, state, node) as f64;
                    let rows = slopes[start..].iter_mut().zip(&table[start..]);
                    for ((slope, p), weight) in rows.zip(weights) {
                        *slope += weight * (value - p);
                    }
                }
            },
        );
    }

    /// The law of the nodes, of a joint law.
    pub fn law(&self, joint: &[f64]) -> Law {
        let sums = joint
            .chunks_exact(self.hidden)
            .map(|shares| shares.iter().sum());
        Law::new(self.nodes, sums.collect())
    }
}

/// The value of a node in a state.
pub(crate) const fn bit(nodes: usize, state: usize, node: usize) -> usize {
    (state >> (nodes - 1 - node)) & 1
}

/// The value of a node in a state, as −1 or 1.
pub(crate) const fn sign(nodes: usize, state: usize, node: usize) -> f64 {
    2.0 * bit(nodes, state, node) as f64 - 1.0
}

/// P(node = 1) = σ(b + Σ a s) for each state of its causes.
pub(crate) fn additive(bias: f64, sizes: &[f64]) -> Vec<f64> {
    let entry = |state| {
        let terms = sizes.iter().enumerate();
        let terms = terms.map(|(place, size)| size * sign(sizes.len(), state, place));
        sigmoid(bias + terms.sum::<f64>())
    };
    (0..1 << sizes.len()).map(entry).collect()
}

/// The probability of each state of the nodes.
#[derive(Clone, Debug)]
pub struct Law {
    nodes: usize,
    /// They sum to 1.
    pub shares: Vec<f64>,
}

/// Nodes and their values.
type Values = [(usize, usize)];

impl Law {
    /// Of so many nodes.
    pub const fn new(nodes: usize, shares: Vec<f64>) -> Self {
        Self { nodes, shares }
    }

    /// The probability that nodes have these values, where others have those.
    pub fn given(&self, values: &Values, others: &Values) -> f64 {
        let agrees = |state: usize, values: &Values| {
            let mut values = values.iter();
            values.all(|(node, value)| bit(self.nodes, state, *node) == *value)
        };
        let (mut both, mut all) = (0.0, 0.0);
        for (state, share) in self.shares.iter().enumerate() {
            if agrees(state, others) {
                all += share;
                both += if agrees(state, values) { *share } else { 0.0 };
            }
        }
        both / all
    }

    /// P(Y=1|X=1) − P(Y=1|X=0): what is seen. In a randomised trial of X this is the effect.
    pub fn seeing(&self, cause: usize, outcome: usize) -> f64 {
        let [without, with] = [0, 1].map(|x| self.given(&[(outcome, 1)], &[(cause, x)]));
        with - without
    }

    /// The same within each state of all other nodes, on average over these.
    pub fn adjusting(&self, cause: usize, outcome: usize) -> f64 {
        let [x, y] = [cause, outcome].map(|node| 1 << (self.nodes - 1 - node));
        let others = (0..self.shares.len()).filter(|state| state & (x | y) == 0);
        let differences = others.map(|state| {
            let [a, b, c, d] = [0, y, x, x | y].map(|values| self.shares[state | values]);
            (a + b + c + d) * (d / (c + d) - b / (a + b))
        });
        differences.sum()
    }

    /// KL(this ‖ other).
    pub fn divergence(&self, other: &Self) -> f64 {
        let shares = self.shares.iter().zip(&other.shares);
        shares.map(|(p, q)| p * libm::log(p / q)).sum()
    }

    /// The least variance of an estimator of the effect, times the number of samples, where X→Y is
    /// the whole graph.
    pub fn variance(&self) -> f64 {
        let chance = |x| self.given(&[(1, 1)], &[(0, x)]);
        let side = |x| chance(x) * (1.0 - chance(x)) / self.given(&[(0, x)], &[]);
        side(0) + side(1)
    }

    /// The length of the interval of effects that agree with the law, for graphs that do not
    /// identify the effect.
    pub fn width(&self, shape: Shape, query: &Query, covariate: bool) -> f64 {
        let (x, y) = (query.cause, query.outcome);
        let within = |stratum: &Values| match shape {
            Shape::Instrument => instrument_width(|value, cause, instrument| {
                let given = [stratum, &[(x - 1, instrument)]].concat();
                self.given(&[(x, cause), (y, value)], &given)
            }),
            Shape::ExtendedBow => {
                let given = |m| self.given(&[(y, 1)], &[stratum, &[(y - 1, m)]].concat());
                (given(1) - given(0)).abs()
            }
            _ => 1.0,
        };
        if covariate {
            let stratum = |c| self.given(&[(0, c)], &[]) * within(&[(0, c)]);
            stratum(0) + stratum(1)
        } else {
            within(&[])
        }
    }
}

/// The length of Balke and Pearl's bounds for p(y, x, z) = P(Y=y, X=x | I=z).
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

/// What is seen, and what a randomised trial of X would show.
#[derive(Clone, Debug)]
pub struct Truth {
    /// The law of the nodes.
    pub law: Law,
    /// The same where a fair coin decides about X.
    pub trial: Law,
}

impl Truth {
    /// With these tables, where each state of the hidden causes has the same probability.
    pub fn new(query: &Query, tables: &[Vec<f64>]) -> Self {
        let states = States::new(&query.graph.parents, 1 << query.graph.hidden.len());
        let deleted = states.joint(tables, Some(query.cause));
        let trial: Vec<f64> = deleted.iter().map(|share| 0.5 * share).collect();
        Self {
            law: states.law(&states.joint(tables, None)),
            trial: states.law(&trial),
        }
    }

    /// P(node = 1) = σ(b + Σ a s) over parents and hidden causes, which are −1 or 1 with equal
    /// probability; |a| is uniform on (1, 2), and b on (−½, ½).
    pub fn draw(query: &Query, rng: &mut impl Rng) -> Self {
        let graph = &query.graph;
        let tables = graph.parents.iter().enumerate().map(|(node, parents)| {
            let bias = uniform(rng, -0.5, 0.5);
            let mut size = || uniform(rng, 1.0, 2.0).copysign(unit(rng) - 0.5);
            let mut sizes: Vec<f64> = parents.iter().map(|_| size()).collect();
            let hidden = graph.hidden.iter();
            sizes.extend(hidden.map(|on| if on.contains(&node) { size() } else { 0.0 }));
            additive(bias, &sizes)
        });
        Self::new(query, &tables.collect::<Vec<_>>())
    }
}
