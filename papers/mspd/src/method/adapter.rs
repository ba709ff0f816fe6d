//! Connects the plain forms to the experiments' graphs and problems.

use faer::{Mat, MatMut};

use crate::method::conference::{self, Parameters};
use crate::method::plain::{self, Schedule};
use crate::method::{Graph, Iterates};
use crate::problems::LocalFunctions;

/// The nodes' estimates after an outer iteration, with one row per node.
pub(crate) type Estimates = Mat<f64>;

/// The plain form of the journal's MSPD on one problem.
pub(crate) struct PlainMspd<'a, F> {
    functions: &'a F,
    w: Mat<f64>,
    pub(crate) schedule: Schedule,
}

impl<'a, F: LocalFunctions> PlainMspd<'a, F> {
    /// Chooses the printed schedule for the error ε.
    pub(crate) fn new(graph: &Graph, functions: &'a F, epsilon: f64) -> Self {
        let (radius, lipschitz) = (functions.radius(), functions.local_lipschitz());
        Self {
            functions,
            w: gossip_matrix(graph),
            schedule: Schedule::new(radius, lipschitz, graph.gap, epsilon),
        }
    }

    /// Yields X after each round.
    pub(crate) fn rounds(&self) -> impl Iterator<Item = Estimates> {
        // With a trait object, faer's operations are compiled once for all problems.
        let f = self.functions;
        let g: Subgradients<'a> = Box::new(move |x| subgradients(f, x));
        plain::rounds(&self.w, g, f.dimension(), f.radius(), self.schedule)
    }
}

/// The plain form of the conference version on one problem.
pub(crate) struct PlainConference<'a, F> {
    functions: &'a F,
    gossip: Mat<f64>,
    /// The radius of the projection.
    pub(crate) radius: f64,
    pub(crate) parameters: Parameters,
}

impl<'a, F: LocalFunctions> PlainConference<'a, F> {
    /// Chooses the constants of Algorithm 2 for the error ε.
    pub(crate) fn new(graph: &Graph, functions: &'a F, epsilon: f64) -> Self {
        let (radius, lipschitz) = (functions.radius(), functions.local_lipschitz());
        let parameters = Parameters::new(graph.nodes, radius, lipschitz, graph.gap, epsilon);
        let w = gossip_matrix(graph);
        Self {
            functions,
            gossip: conference::accelerated_gossip(&w, graph.gap, parameters.rounds),
            radius,
            parameters,
        }
    }

    /// Yields Θ after each outer iteration.
    pub(crate) fn rounds(&self) -> impl Iterator<Item = Estimates> {
        let f = self.functions;
        let g: Subgradients<'a> = Box::new(move |theta| column_subgradients(f, theta));
        conference::iterates(&self.gossip, g, f.dimension(), self.radius, self.parameters)
            .map(|theta| theta.transpose().to_owned())
    }
}

/// Yields the solution after each round, and records X in `iterates`.
pub(crate) fn solutions(
    rounds: impl Iterator<Item = Estimates>,
    iterates: &mut Iterates,
) -> impl Iterator<Item = Vec<f64>> {
    let dimension = iterates.dimension;
    plain::running_mean(rounds.inspect(|x| record(x, iterates)), dimension)
        .map(|mean| mean.iter().copied().collect())
}

type Subgradients<'a> = Box<dyn Fn(&Mat<f64>) -> Mat<f64> + 'a>;

/// Returns W: the Laplacian divided by its largest eigenvalue.
pub fn gossip_matrix(graph: &Graph) -> Mat<f64> {
    let n = graph.nodes;
    let laplacian = graph.laplacian_matrix();
    Mat::from_fn(n, n, |i, j| laplacian[i * n + j] / graph.largest)
}

/// Returns G(X), whose row i is a subgradient of node i's function at row i of X.
pub(crate) fn subgradients(f: &impl LocalFunctions, x: &Mat<f64>) -> Mat<f64> {
    // faer stores columns contiguously, so each node gets a column.
    let g = column_subgradients(f, &x.transpose().to_owned());
    g.transpose().to_owned()
}

/// Returns G(Θ), whose column i is a subgradient of node i's function at column i of Θ.
pub fn column_subgradients(f: &impl LocalFunctions, theta: &Mat<f64>) -> Mat<f64> {
    let mut g = Mat::<f64>::zeros(f.dimension(), f.nodes());
    for node in 0..f.nodes() {
        f.subgradient(node, theta.col_as_slice(node), g.col_as_slice_mut(node));
    }
    g
}

/// Adds X to the running average of each node.
pub(crate) fn record(x: &Mat<f64>, iterates: &mut Iterates) {
    MatMut::from_row_major_slice_mut(&mut iterates.last, x.nrows(), x.ncols()).copy_from(x);
    iterates.record();
}
