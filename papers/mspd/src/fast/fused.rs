//! MSPD and subgradient descent on problems with a known minimum, one iteration at a time.
//!
//! The experiments use these forms because they are faster to simulate: gossip is one product with a
//! precomputed matrix, and a problem can fuse its subgradient with the update.

use harness_numerics::kernels::vectorised_call;
use kit_optimisers::StepSizes;

use crate::fast::gossip::Gossip;
use crate::fast::iterates::{Iterates, project};
use crate::fast::primal_dual::{State, Steps, inner_weights};
use crate::problems::LocalFunctions;
use crate::problems::errors::within;
use crate::problems::network::Graph;
use crate::problems::oracle::{Oracle, Simulation};

/// Returns a problem as an [`Oracle`], from which [`crate::method::Mspd`] derives its schedules.
pub(crate) fn simulation(graph: &Graph, problem: &impl LocalFunctions) -> impl Oracle {
    Simulation::new(
        graph,
        problem.dimension(),
        problem.radius(),
        problem.local_lipschitz(),
        |node, x, out| problem.subgradient(node, x, out),
    )
}

/// The number of nodes whose inner steps are interleaved. One step is a serial dependency chain; a
/// few chains overlap in the processor while their rows still fit in the L1 cache.
pub(crate) const INTERLEAVED: usize = 3;

/// MSPD with any gossip matrix: [`Gossip::chebyshev`] gives the conference version and
/// [`Gossip::plain`] the iteration of the journal version.
#[derive(Clone, Debug)]
pub struct PrimalDual<'a, P> {
    steps: FusedSteps<'a, P>,
    state: State,
    /// The iterates Θ.
    pub iterates: Iterates,
}

impl<'a, P: LocalFunctions> PrimalDual<'a, P> {
    /// Creates the method with M = `inner`. The step sizes depend on neither M nor the horizon.
    pub fn new(problem: &'a P, gossip: &'a Gossip, inner: u64) -> Self {
        Self::with_steps(problem, gossip, inner, 1.0)
    }

    /// Like [`new`](Self::new), with η multiplied and σ divided by `factor`.
    pub fn with_steps(problem: &'a P, gossip: &'a Gossip, inner: u64, factor: f64) -> Self {
        let nodes = problem.nodes() as f64;
        let scale = nodes * problem.radius() / problem.local_lipschitz();
        let primal = factor * scale * gossip.root_gap;
        let iterates = Iterates::zeros(problem.nodes(), problem.dimension());
        Self {
            steps: FusedSteps {
                prox: Prox {
                    problem,
                    inner,
                    step_size: primal / nodes,
                },
                gossip,
                subgradient: vec![0.0; problem.dimension()],
            },
            state: State::new(iterates.last.len(), primal, gossip.largest),
            iterates,
        }
    }

    /// Runs one outer iteration: K rounds, then M subgradients at every node.
    pub fn step(&mut self) {
        self.state.step(&mut self.steps, &mut self.iterates);
    }

    /// Runs one outer iteration with the options of [`HeavyBall`](super::heavy_ball::HeavyBall): a
    /// step size η/n of its own, a factor ω on the gossip, and momentum β.
    pub(crate) fn step_with(&mut self, size: f64, omega: f64, beta: f64) {
        let problem = self.steps.prox.problem;
        let largest = self.steps.gossip.largest / omega;
        self.state.set_steps(size * problem.nodes() as f64, largest);
        self.steps.prox.step_size = size;
        self.state
            .step_with_momentum(&mut self.steps, &mut self.iterates, beta, problem.radius());
    }
}

/// [`Steps`] with a precomputed gossip matrix and the problem's own fused updates.
#[derive(Clone, Debug)]
struct FusedSteps<'a, P> {
    prox: Prox<'a, P>,
    gossip: &'a Gossip,
    subgradient: Vec<f64>,
}

impl<P: LocalFunctions> Steps for FusedSteps<'_, P> {
    fn gossip(&mut self, x: &[f64], out: &mut [f64]) {
        self.gossip.apply(x, out);
    }

    #[inline(always)]
    #[expect(clippy::inline_always, reason = "compiled for wider vectors by `step`")]
    fn proximal(&mut self, anchors: &[f64], x: &mut [f64]) {
        let prox = &self.prox;
        if prox
            .problem
            .fused_inner_steps(x, anchors, prox.inner, prox.step_size)
        {
            return;
        }

        // The problem has declined to fuse the steps, so take them one at a time.
        let length = INTERLEAVED * self.subgradient.len();
        let groups = x.chunks_mut(length).zip(anchors.chunks(length));
        for (group, (rows, anchors)) in groups.enumerate() {
            let first = INTERLEAVED * group;
            prox.approach(first, anchors, rows, &mut self.subgradient);
        }
    }
}

/// The approximate proximal step of a node: min `f_i(x)/n + ‖x − C_i‖²/(2η)` by subgradient
/// descent.
#[derive(Clone, Copy, Debug)]
struct Prox<'a, P> {
    problem: &'a P,
    /// The number of inner steps M.
    inner: u64,
    /// η/n.
    step_size: f64,
}

impl<P: LocalFunctions> Prox<'_, P> {
    /// Takes M projected steps of size 2η/(m + 2) on the rows x, which belong to the nodes from
    /// `first` on.
    #[inline(always)]
    #[expect(clippy::inline_always, reason = "compiled for wider vectors by `step`")]
    fn approach(&self, first: usize, anchors: &[f64], x: &mut [f64], work: &mut [f64]) {
        for m in 0..self.inner {
            let weights = inner_weights(m as f64);
            let rows = x.chunks_mut(work.len()).zip(anchors.chunks(work.len()));
            for (node, (x, anchor)) in (first..).zip(rows) {
                self.problem
                    .approach(node, x, anchor, weights, self.step_size, work);
            }
            for x in x.chunks_mut(work.len()) {
                project(x, self.problem.radius());
            }
        }
    }
}

/// Returns the step sizes α₀/√(t + 1).
pub const fn decreasing(first: f64) -> StepSizes {
    StepSizes::InverseRoot { first, decay: 1.0 }
}

/// Decentralised subgradient descent: X ← QX, then ℓ projected local steps. The first subgradient
/// is evaluated before the gossip, so ℓ = 1 is the classical method.
#[derive(Clone, Debug)]
pub struct Descent<'a, P> {
    pub(crate) problem: &'a P,
    averaging: &'a Gossip,
    local: u64,
    /// The unit of the step sizes: `R/L_ℓ` times the caller's factor.
    unit: f64,
    step_sizes: StepSizes,
    /// The iterates X.
    pub iterates: Iterates,
    averaged: Vec<f64>,
    subgradient: Vec<f64>,
}

impl<'a, P: LocalFunctions> Descent<'a, P> {
    /// Creates the method with ℓ = `local` and the step sizes `factor` · `R/L_ℓ` · `step_sizes`. Q
    /// must be an [averaging](Gossip::averaging) matrix.
    pub fn new(
        problem: &'a P,
        averaging: &'a Gossip,
        local: u64,
        factor: f64,
        step_sizes: StepSizes,
    ) -> Self {
        let iterates = Iterates::zeros(problem.nodes(), problem.dimension());
        Self {
            problem,
            averaging,
            local,
            unit: factor * problem.radius() / problem.local_lipschitz(),
            step_sizes,
            averaged: iterates.last.clone(),
            subgradient: vec![0.0; problem.dimension()],
            iterates,
        }
    }

    /// Runs one iteration: a product with Q, then ℓ subgradient steps at every node.
    pub fn step(&mut self) {
        self.step_with(self.step_sizes.at(self.iterates.count));
    }

    /// Like [`step`](Self::step), with this value in place of the next one of `step_sizes`.
    pub(crate) fn step_with(&mut self, step_size: f64) {
        self.averaging
            .apply(&self.iterates.last, &mut self.averaged);
        let size = self.unit * step_size;
        vectorised_call(
            #[inline(always)]
            || self.local_steps(size),
        );
    }

    #[inline(always)]
    #[expect(clippy::inline_always, reason = "compiled for wider vectors by `step`")]
    fn local_steps(&mut self, size: f64) {
        let dimension = self.subgradient.len();
        let work = &mut self.subgradient;
        let rows = self.iterates.last.chunks_exact_mut(dimension);
        for (node, (row, mixed)) in rows.zip(self.averaged.chunks_exact(dimension)).enumerate() {
            for step in 0..self.local {
                if step == 0 {
                    // x ← Qx − αg(x)
                    self.problem
                        .approach(node, row, mixed, [0.0, 1.0], size, work);
                } else {
                    self.problem.descend(node, row, size, work);
                }
                project(row, self.problem.radius());
            }
        }
        self.iterates.record();
    }

    /// Returns whether all nodes' averages, or all their last iterates, have an error of at most
    /// `accuracy`.
    pub fn is_within(&self, accuracy: f64) -> bool {
        self.iterates.are_within(accuracy, self.problem)
            || within(self.problem, &self.iterates.last, 1.0, accuracy)
    }
}

#[cfg(test)]
mod tests {
    use harness_numerics::kernels::inlined::axpy;

    use super::*;
    use crate::method::{Mixing, Mspd};
    use crate::problems::Median;

    #[test]
    fn repeated_gossip_has_the_stated_spectrum() {
        // The eigenvalues of this Laplacian are 0, 1 and 3, so Q has 1, ½ and −½.
        let graph = Graph::from_edges(3, &[(0, 1), (1, 2)]).expect("a path");
        let (gossip, mut out) = (Gossip::plain(&graph).repeated(), [0.0; 3]);
        gossip.apply(&[2.0, 1.0, 0.0], &mut out);
        harness_testkit::near(&out, &[0.75, 0.0, -0.75], 1e-12);
        harness_testkit::near(&[gossip.root_gap], &[0.75_f64.sqrt()], 1e-12);
        assert_eq!(gossip.rounds, 2);
    }

    #[test]
    fn options_give_the_library_form_and_momentum_repeats_the_previous_move() {
        let graph = Graph::from_edges(3, &[(0, 1), (1, 2)]).expect("a path");
        let problem = Median::new(&[1.0; 3], vec![-0.5, 0.3, 0.9]);
        let gossip = Gossip::plain(&graph);
        let run = |steps: u32, beta: f64| {
            let mut method = PrimalDual::new(&problem, &gossip, 5);
            for t in 0..steps {
                let size = gossip.root_gap * (1.0 - f64::from(t) / 8.0);
                method.step_with(size, 1.2, beta);
            }
            method.iterates.last
        };
        let mut library = Mspd::new(Mixing::Plain, 8, 5);
        (library.decay, library.momentum, library.relaxation) = (1.0, 0.4, 1.2);
        let expected = library.run(&mut simulation(&graph, &problem)).last;
        harness_testkit::near(&run(8, 0.4), &expected, 1e-12);

        let mut expected = run(2, 0.0);
        axpy(0.1, &run(1, 0.0), &mut expected);
        harness_testkit::near(&run(2, 0.1), &expected, 1e-12);
    }
}
