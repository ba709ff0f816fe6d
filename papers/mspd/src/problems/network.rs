//! Graphs from standard families or from edge lists, and the extreme eigenvalues of their
//! Laplacians.

use std::collections::BTreeSet;

use harness_cell::user_file::excerpt;
use harness_cell::{AxisError, CellError};
use harness_numerics::dense::solve_square;
use harness_numerics::kernels::norm;
use harness_numerics::random::{shuffle, unit};
use harness_numerics::spectrum::symmetric_eigenvalues;
use kit_files::axis;
use kit_files::network::Network as EdgeList;
use rand::Rng;
use serde::Deserialize;
use serde::de::{IntoDeserializer, value};

use crate::problems::scale;

/// The value of the axis `graph`: an undirected, simple, connected graph.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub enum Network {
    /// A member of a family.
    Of(Family),
    /// The edge list in a file, given as `file:PATH`.
    File(String),
}

/// A family of graphs on the nodes 0, 1, …, n − 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Family {
    /// An edge between every pair of nodes.
    Complete,
    /// A path with an edge from the last node to the first.
    Cycle,
    /// An edge from each i to i + 1.
    Path,
    /// An edge from node 0 to every other node.
    Star,
    /// A square lattice of s × s nodes.
    Grid,
    /// Two cliques of equal size, joined by one edge.
    Barbell,
    /// Each edge has probability min(1, 2 ln n / n); the graph is redrawn until it is connected.
    ErdosRenyi,
    /// The union of two random Hamiltonian cycles.
    Expander,
}

impl TryFrom<String> for Network {
    type Error = value::Error;

    fn try_from(word: String) -> Result<Self, value::Error> {
        match word.strip_prefix("file:") {
            Some(path) => Ok(Self::File(path.to_owned())),
            None => Family::deserialize(word.into_deserializer()).map(Self::Of),
        }
    }
}

impl Network {
    /// Checks that the number of nodes is valid for the family, or matches the file.
    ///
    /// # Errors
    /// An error on the axis `nodes`, or on `graph` if the file is not a valid graph.
    pub fn check(&self, nodes: usize) -> Result<(), AxisError> {
        let requirement = match self {
            Self::File(path) => {
                let (count, _) = read(path)
                    .map_err(|problem| AxisError::invalid("graph", format!("{path}: {problem}")))?;
                if count == nodes {
                    return Ok(());
                }
                &format!("the file's network has {count}")
            }
            Self::Of(Family::Cycle | Family::Expander) if nodes < 3 => {
                "this network has at least 3"
            }
            Self::Of(Family::Grid) if nodes.isqrt().pow(2) != nodes => {
                "a grid has a square number of"
            }
            Self::Of(Family::Barbell) if !nodes.is_multiple_of(2) => {
                "a barbell has an even number of"
            }
            Self::Of(_) => return Ok(()),
        };

        let message = format!("{requirement} nodes, not {nodes}; change `nodes` or `graph`");
        Err(AxisError::invalid("nodes", message))
    }

    /// Returns whether the first half of the nodes forms one side of the graph's bottleneck, if it
    /// has one.
    pub const fn is_ordered(&self) -> bool {
        !matches!(
            self,
            Self::File(_) | Self::Of(Family::ErdosRenyi | Family::Expander)
        )
    }
}

impl Family {
    /// Returns the edges of the member with `nodes` nodes, which must be a valid size.
    fn edges(self, nodes: usize, rng: &mut impl Rng) -> Vec<(usize, usize)> {
        let line = (1..nodes).map(|node| (node - 1, node));
        match self {
            Self::Complete => clique(0, nodes).collect(),
            Self::Path => line.collect(),
            Self::Cycle => line.chain([(0, nodes - 1)]).collect(),
            Self::Star => (1..nodes).map(|node| (0, node)).collect(),
            Self::Grid => {
                let side = nodes.isqrt();
                let horizontal = line.filter(|(_, right)| !right.is_multiple_of(side));
                let vertical = (side..nodes).map(|below| (below - side, below));
                horizontal.chain(vertical).collect()
            }
            Self::Barbell => {
                let half = nodes / 2;
                let halves = clique(0, half).chain(clique(half, nodes));
                halves.chain([(half - 1, half)]).collect()
            }
            Self::ErdosRenyi => erdos_renyi(nodes, rng),
            Self::Expander => expander(nodes, rng),
        }
    }
}

/// Returns all edges between the nodes `from..to`.
fn clique(from: usize, to: usize) -> impl Iterator<Item = (usize, usize)> {
    (from..to).flat_map(move |a| (a + 1..to).map(move |b| (a, b)))
}

fn erdos_renyi(nodes: usize, rng: &mut impl Rng) -> Vec<(usize, usize)> {
    // This is twice the threshold for connectivity, so few graphs are redrawn.
    let probability = 2.0 * libm::log(nodes as f64) / nodes as f64;
    loop {
        let mut edges = Vec::new();
        for edge in clique(0, nodes) {
            if unit(rng) < probability {
                edges.push(edge);
            }
        }
        if unreached(nodes, &edges).is_none() {
            return edges;
        }
    }
}

fn expander(nodes: usize, rng: &mut impl Rng) -> Vec<(usize, usize)> {
    let mut edges = Vec::new();
    let mut order: Vec<usize> = (0..nodes).collect();
    for _ in 0..2 {
        shuffle(rng, &mut order);
        let cycle = order.iter().zip(order.iter().cycle().skip(1));
        edges.extend(cycle.map(|(a, b)| (*a.min(b), *a.max(b))));
    }

    edges.sort_unstable();
    edges.dedup();
    edges
}

/// Returns the first node that is not connected to node 0.
fn unreached(nodes: usize, edges: &[(usize, usize)]) -> Option<usize> {
    let mut reached = vec![false; nodes];
    reached[0] = true;
    let mut grows = true;
    while grows {
        grows = false;
        for &(a, b) in edges {
            grows |= reached[a] != reached[b];
            reached[a] |= reached[b];
            reached[b] |= reached[a];
        }
    }
    reached.iter().position(|reached| !reached)
}

/// Reads the number of nodes and the edges from a file.
fn read(path: &str) -> Result<(usize, Vec<(usize, usize)>), String> {
    let remedy = "append `:components=largest` to the path to keep the largest component";
    connected(axis::network(path)?).map_err(|problem| format!("{problem}; {remedy}"))
}

/// Returns the number of nodes and the edges of an edge list, if it is connected.
pub(crate) fn connected(list: EdgeList) -> Result<(usize, Vec<(usize, usize)>), String> {
    let unreachable = list.unreachable();
    let EdgeList { names, edges, .. } = list;
    match unreachable {
        None => Ok((names.len(), edges)),
        Some(isolated) => {
            let isolated = excerpt(&names[isolated]);
            let first = excerpt(&names[0]);
            Err(format!("no path joins node `{isolated}` to node `{first}`"))
        }
    }
}

/// The largest graph that [`Graph::from_edges`] accepts: the spectrum takes O(n³) time.
const MAX_NODES: usize = 4096;

/// The reason why an edge list is not a valid [`Graph`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum GraphError {
    /// There are too few or too many nodes.
    #[error("expected 2 to {MAX_NODES} nodes, found {0}")]
    Size(usize),
    /// An edge names a node that does not exist.
    #[error("an edge names node {node}, but the {nodes} nodes are numbered from 0")]
    UnknownNode {
        /// The index in the edge.
        node: usize,
        /// The number of nodes.
        nodes: usize,
    },
    /// An edge joins a node to itself.
    #[error("an edge joins node {0} to itself; remove it")]
    SelfLoop(usize),
    /// An edge is listed twice, in either direction.
    #[error("the edge between nodes {0} and {1} is listed twice; list each edge once")]
    DuplicateEdge(usize, usize),
    /// A node cannot be reached from node 0.
    #[error("no path joins node {0} to node 0; the graph must be connected")]
    Disconnected(usize),
    /// The eigenvalue solver failed.
    #[error("{0}")]
    Spectrum(String),
}

/// A connected graph with the extreme non-zero eigenvalues of its Laplacian W.
#[derive(Clone, Debug)]
pub struct Graph {
    /// The number of nodes n.
    pub nodes: usize,
    edges: Vec<(usize, usize)>,
    /// The largest eigenvalue `λ_1(W)`, accurate to ten digits.
    pub largest: f64,
    /// The normalised eigengap `γ = λ_{n−1}(W)/λ_1(W)`, in (0, 1].
    pub gap: f64,
    /// A Fiedler vector (an eigenvector of `λ_{n−1}`) whose first entry is at most 0. It is
    /// arbitrary if that eigenvalue is repeated.
    pub fiedler: Vec<f64>,
}

impl Graph {
    /// Builds a graph whose size has been [checked](Network::check). Random families draw from
    /// `rng`.
    ///
    /// # Errors
    /// If the file can no longer be read or the eigenvalue solver does not converge.
    pub fn new(network: &Network, nodes: usize, rng: &mut impl Rng) -> Result<Self, CellError> {
        let edges = match network {
            Network::Of(family) => family.edges(nodes, rng),
            Network::File(path) => read(path).map_err(CellError::Bug)?.1,
        };
        Self::with_spectrum(nodes, edges).map_err(|error| CellError::Bug(error.to_string()))
    }

    /// Creates an undirected graph on the nodes 0, 1, …, `nodes` − 1. List each edge once.
    ///
    /// # Errors
    /// If the graph is not simple and connected, or does not have 2 to 4,096 nodes.
    pub fn from_edges(nodes: usize, edges: &[(usize, usize)]) -> Result<Self, GraphError> {
        if !(2..=MAX_NODES).contains(&nodes) {
            return Err(GraphError::Size(nodes));
        }

        let mut seen = BTreeSet::new();
        for &(a, b) in edges {
            if a.max(b) >= nodes {
                return Err(GraphError::UnknownNode {
                    node: a.max(b),
                    nodes,
                });
            }
            if a == b {
                return Err(GraphError::SelfLoop(a));
            }
            if !seen.insert((a.min(b), a.max(b))) {
                return Err(GraphError::DuplicateEdge(a, b));
            }
        }

        match unreached(nodes, edges) {
            Some(node) => Err(GraphError::Disconnected(node)),
            None => Self::with_spectrum(nodes, edges.to_vec()),
        }
    }

    /// Computes the spectrum of a simple, connected graph.
    fn with_spectrum(nodes: usize, edges: Vec<(usize, usize)>) -> Result<Self, GraphError> {
        let mut graph = Self {
            nodes,
            edges,
            largest: f64::NAN,
            gap: f64::NAN,
            fiedler: Vec::new(),
        };
        let laplacian = graph.laplacian_matrix();
        let values = symmetric_eigenvalues(&laplacian, nodes)
            .map_err(|error| GraphError::Spectrum(error.to_string()))?;

        // The Rayleigh quotient of the Fiedler vector refines the smallest non-zero eigenvalue.
        let vector = eigenvector(&laplacian, nodes, values[1]);
        let difference = |(a, b): &(usize, usize)| vector[*a] - vector[*b];
        let energy: f64 = graph.edges.iter().map(difference).map(|x| x * x).sum();
        graph.largest = values[nodes - 1];
        graph.gap = (energy / graph.largest).min(1.0);
        graph.fiedler = vector;
        Ok(graph)
    }

    /// Writes W X / `λ_1(W)` to `out` for an n × d state X: one round of gossip, normalised as
    /// [`Oracle::gossip`](crate::method::Oracle::gossip) requires.
    pub fn gossip(&self, state: &[f64], out: &mut [f64]) {
        self.laplacian(state, out);
        scale(1.0 / self.largest, out);
    }

    /// Returns the Laplacian W as an n × n matrix.
    pub(crate) fn laplacian_matrix(&self) -> Vec<f64> {
        let mut matrix = vec![0.0; self.nodes * self.nodes];
        self.laplacian(&identity(self.nodes), &mut matrix);
        matrix
    }

    /// Writes W X to `out` for an n × d state X.
    pub(crate) fn laplacian(&self, state: &[f64], out: &mut [f64]) {
        let width = state.len() / self.nodes;
        out.fill(0.0);
        for &(a, b) in &self.edges {
            for column in 0..width {
                let difference = state[a * width + column] - state[b * width + column];
                out[a * width + column] += difference;
                out[b * width + column] -= difference;
            }
        }
    }
}

/// Returns a unit eigenvector for a known eigenvalue, by inverse iteration. Its first entry is at most 0.
fn eigenvector(matrix: &[f64], order: usize, eigenvalue: f64) -> Vec<f64> {
    // The shift is close to the eigenvalue, so three steps suffice. The start has no symmetry.
    let shift = (1.0 - 1e-6) * eigenvalue;
    let mut vector: Vec<f64> = (0..order).map(|i| libm::cos(1.7 * i as f64)).collect();

    for _ in 0..3 {
        let mut shifted = matrix.to_vec();
        for i in 0..order {
            shifted[i * (order + 1)] -= shift;
        }
        solve_square(&mut shifted, &mut vector);
        let length = norm(&vector).copysign(-vector[0]);
        scale(1.0 / length, &mut vector);
    }
    vector
}

/// Returns the identity matrix of the given order.
pub(crate) fn identity(order: usize) -> Vec<f64> {
    let entry = |index| f64::from(u8::from(index % (order + 1) == 0));
    (0..order * order).map(entry).collect()
}
