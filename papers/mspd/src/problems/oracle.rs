//! The interface between a method and a decentralised problem.

use crate::problems::network::Graph;

/// A decentralised problem, as the methods see it. Matrices are n × d, with one row per node.
pub trait Oracle {
    /// Returns the number of nodes n.
    fn nodes(&self) -> usize;

    /// Returns the dimension d of the variable.
    fn dimension(&self) -> usize;

    /// Returns the radius R of the feasible ball around 0.
    fn radius(&self) -> f64;

    /// Returns `L_ℓ`, the root mean square of the Lipschitz constants of the nodes' functions.
    fn lipschitz(&self) -> f64;

    /// Returns the eigengap γ in (0, 1]: the smallest non-zero eigenvalue of the gossip matrix W.
    fn eigengap(&self) -> f64;

    /// Writes to row i of `out` a subgradient of `f_i` at row i of `x`. Takes one unit of time.
    fn subgradients(&mut self, x: &[f64], out: &mut [f64]);

    /// Writes W X to `out`, in one communication round.
    ///
    /// W is symmetric and positive semidefinite, its kernel is the constant vectors, and its largest
    /// eigenvalue is 1. [`Graph::gossip`] multiplies by such a matrix.
    fn gossip(&mut self, x: &[f64], out: &mut [f64]);
}

/// An [`Oracle`] that simulates all nodes in this process and counts the calls.
#[derive(Clone, Debug)]
pub struct Simulation<'a, F> {
    graph: &'a Graph,
    dimension: usize,
    radius: f64,
    lipschitz: f64,
    subgradient: F,
    evaluations: u64,
    rounds: u64,
}

impl<'a, F: FnMut(usize, &[f64], &mut [f64])> Simulation<'a, F> {
    /// Creates a problem in which `subgradient(i, x, out)` overwrites `out` with a subgradient of
    /// `f_i` at x.
    ///
    /// # Panics
    /// If the dimension is 0, or the radius or the Lipschitz constant is not positive and finite.
    pub fn new(
        graph: &'a Graph,
        dimension: usize,
        radius: f64,
        lipschitz: f64,
        subgradient: F,
    ) -> Self {
        assert!(dimension > 0, "the dimension must be at least 1");
        assert!(
            [radius, lipschitz]
                .iter()
                .all(|x| x.is_finite() && *x > 0.0),
            "the radius and the Lipschitz constant must be positive and finite"
        );
        Self {
            graph,
            dimension,
            radius,
            lipschitz,
            subgradient,
            evaluations: 0,
            rounds: 0,
        }
    }

    /// Returns the time used so far, if a subgradient takes 1 and a communication round `delay`.
    pub fn time(&self, delay: f64) -> f64 {
        self.evaluations as f64 + delay * self.rounds as f64
    }
}

impl<F: FnMut(usize, &[f64], &mut [f64])> Oracle for Simulation<'_, F> {
    fn nodes(&self) -> usize {
        self.graph.nodes
    }

    fn dimension(&self) -> usize {
        self.dimension
    }

    fn radius(&self) -> f64 {
        self.radius
    }

    fn lipschitz(&self) -> f64 {
        self.lipschitz
    }

    fn eigengap(&self) -> f64 {
        self.graph.gap
    }

    fn subgradients(&mut self, x: &[f64], out: &mut [f64]) {
        self.evaluations += 1;
        let rows = x.chunks_exact(self.dimension);
        for (node, (x, out)) in rows.zip(out.chunks_exact_mut(self.dimension)).enumerate() {
            (self.subgradient)(node, x, out);
        }
    }

    fn gossip(&mut self, x: &[f64], out: &mut [f64]) {
        self.rounds += 1;
        self.graph.gossip(x, out);
    }
}
