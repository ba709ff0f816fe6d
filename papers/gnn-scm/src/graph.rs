//! Causal graphs, and the benchmark graphs on which effects are queried.

use serde::Deserialize;

/// A causal graph in topological order: parents precede their children.
#[derive(Clone, Debug)]
pub struct Graph {
    /// The parents of each node.
    pub parents: Vec<Vec<usize>>,
    /// The nodes on which each hidden cause acts.
    pub hidden: Vec<Vec<usize>>,
}

impl Graph {
    /// Parses a graph. `("ZXY", "ZX ZY XY", "XY")` means Z→X, Z→Y, X→Y and a hidden cause of X and
    /// Y.
    pub fn new(nodes: &str, edges: &str, hidden: &str) -> Self {
        let index = |letter| nodes.chars().position(|node| node == letter);
        let indices = |word: &str| word.chars().filter_map(index).collect::<Vec<_>>();
        let mut parents = vec![Vec::new(); nodes.len()];
        for edge in edges.split_whitespace().map(indices) {
            parents[edge[1]].push(edge[0]);
        }
        let hidden = hidden.split_whitespace().map(indices).collect();
        Self { parents, hidden }
    }
}

/// Graphs with a cause X and an outcome Y. In the first four, the effect of X on Y is identifiable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Shape {
    /// Z→X, Z→Y, X→Y.
    Backdoor,
    /// X→M→Y with a hidden cause of X and Y.
    Frontdoor,
    /// X→Y; M shares one hidden cause with X and one with Y.
    M,
    /// W→Z→X→Y; W shares one hidden cause with X and one with Y.
    Napkin,
    /// X→Y with a hidden cause of both.
    Bow,
    /// I→X→Y with a hidden cause of X and Y.
    Instrument,
    /// X→M→Y with a hidden cause of X and M.
    ExtendedBow,
    /// `Backdoor` with a hidden cause of X and Y.
    ConfoundedBackdoor,
    /// X→Y alone.
    Alone,
}

impl Shape {
    /// Returns the nodes, edges, hidden causes, and alternative hidden causes that reverse
    /// identifiability: the first four graphs lose it, and the unidentifiable ones gain it.
    const fn text(self) -> [&'static str; 4] {
        match self {
            Self::Backdoor => ["ZXY", "ZX ZY XY", "", "XY"],
            Self::Frontdoor => ["XMY", "XM MY", "XY", "XMY"],
            Self::M => ["MXY", "XY", "MX MY", "MXY"],
            Self::Napkin => ["WZXY", "WZ ZX XY", "WX WY", "WXY"],
            Self::Bow => ["XY", "XY", "XY", ""],
            Self::Alone => ["XY", "XY", "", "XY"],
            Self::Instrument => ["IXY", "IX XY", "XY", ""],
            Self::ExtendedBow => ["XMY", "XM MY", "XM", ""],
            Self::ConfoundedBackdoor => ["ZXY", "ZX ZY XY", "XY", ""],
        }
    }
}

/// A query for the effect of one node on another.
#[derive(Clone, Debug)]
pub struct Query {
    /// The graph.
    pub graph: Graph,
    /// The index of X.
    pub cause: usize,
    /// The index of Y.
    pub outcome: usize,
}

impl Query {
    /// Creates the query for a shape. If `reversed` is true, uses the hidden causes that reverse
    /// identifiability. If `covariate` is true, prepends a node that acts on all others.
    pub fn new(shape: Shape, reversed: bool, covariate: bool) -> Self {
        let [nodes, edges, usual, alternative] = shape.text();
        let hidden = if reversed { alternative } else { usual };

        let mut all = nodes.to_owned();
        let mut edges = edges.to_owned();
        if covariate {
            all.insert(0, 'C');
            edges.extend(nodes.chars().map(|node| format!(" C{node}")));
        }

        let index = |letter| all.find(letter).unwrap_or_default();
        Self {
            cause: index('X'),
            outcome: index('Y'),
            graph: Graph::new(&all, &edges, hidden),
        }
    }
}
