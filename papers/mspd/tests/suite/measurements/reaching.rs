//! The rounds, subgradients and time until every node is within ε.
//!
//! Rounding decides the ties of the hard functions, so MSPD's iterates come from the form that the
//! experiment runs. `plain.rs` tests the two forms against each other.

use harness_testkit::near;
use mspd::fast::fused::{Descent, PrimalDual, decreasing};
use mspd::fast::gossip::Gossip;
use mspd::problems::LocalFunctions;
use mspd::problems::hard_path::HardPath;
use mspd::problems::network::{Graph, Network};

use super::naive::Trajectory;
use super::plain_run::{conference_on_path, rounds_on_path};
use super::{assert_scalars, cells, maximum, minimum, run, run_with, stream, tables};
use crate::method::{medians, path};

struct Instance {
    cell: String,
    graph: Graph,
    f: HardPath,
}

impl Instance {
    fn new(graph: &str, nodes: usize, pairs: usize, communication_alone: bool) -> Self {
        let network = Network::try_from(graph.to_owned()).expect("a family");
        let rng = &mut stream("weights");
        Self {
            cell: format!(
                "reach graph={graph} nodes={nodes} pairs={pairs} communication-alone={communication_alone}"
            ),
            f: HardPath::random(nodes, pairs, communication_alone, rng),
            graph: Graph::new(&network, nodes, rng).expect("a valid size"),
        }
    }

    /// Counts MSPD's iterations until every node's average is within ε.
    fn mspd_iterations(&self, gossip: &Gossip, inner: u64) -> u64 {
        let mut method = PrimalDual::new(&self.f, gossip, inner);
        let mut x = Trajectory::new(&self.f);
        let first = (1..10_000).find(|_| {
            method.step();
            x.push(method.iterates.last.clone());
            maximum(&x.errors_of_averages()) <= self.f.accuracy()
        });
        first.expect("MSPD converges")
    }

    /// Counts the iterations of descent with the best schedule. `sizes(t)` has each schedule's step size in
    /// iteration t ≥ 1, in units of R/L.
    fn descent_iterations(&self, q: &Gossip, local: u64, sizes: &dyn Fn(f64) -> Vec<f64>) -> u64 {
        let unit = 1.0 / self.f.local_lipschitz();
        let mut runs: Vec<_> = sizes(1.0)
            .iter()
            .map(|_| Trajectory::new(&self.f))
            .collect();
        for t in 1..10_000 {
            for (x, size) in runs.iter_mut().zip(sizes(t as f64)) {
                x.descent(q, unit * size, local);
                if x.worst_error() <= self.f.accuracy() {
                    return t;
                }
            }
        }
        panic!(
            "{}: descent with {local} local steps does not converge",
            self.cell
        )
    }

    /// Checks all metrics, given the rounds per iteration, and each run's local steps and iterations.
    fn assert_costs(&self, method: &str, rounds: u64, runs: &[(u64, u64)]) {
        let run = run(&format!("{} method={method}", self.cell));
        let d = self.f.least_subgradients() as u64;

        let mut ratios = Vec::new();
        for delay in [0, 1, 3, 10, 30, 100, 300, 1000] {
            let times: Vec<f64> = runs
                .iter()
                .map(|(local, t)| (t * local + t * rounds * delay) as f64)
                .collect();
            assert_scalars(&run, &[(&format!("time-{delay}"), minimum(&times))]);
            ratios.push(minimum(&times) / d.max(delay * self.f.wall()) as f64);
        }

        let iterations = runs.iter().map(|(_, t)| *t).min().expect("a run");
        let expected = [
            ("iterations", iterations as f64),
            ("rounds", (iterations * rounds) as f64),
            ("subgradients-per-dimension", ratios[0]),
            ("time-over-floor", maximum(&ratios)),
            (
                "inverse-accuracy",
                self.f.local_lipschitz() / self.f.accuracy(),
            ),
            ("gap", self.graph.gap),
        ];
        assert_scalars(&run, &expected);
    }
}

#[test]
fn the_costs_of_the_plain_forms() {
    for (nodes, pairs, k) in [(9, 1, 5), (6, 2, 3)] {
        let mut instance = Instance::new("path", nodes, pairs, false);
        instance.cell.insert_str(0, "plain-");
        let Instance { f, graph, .. } = &instance;
        let x = f.local_lipschitz() / f.accuracy();
        let inner = (2.0 * x * graph.gap.sqrt()).ceil() as u64;

        for (method, rounds, inner, iterates) in [
            ("journal", 1, inner, rounds_on_path(f, 400, inner)),
            (
                "conference",
                k,
                (4.0 * x).ceil() as u64,
                conference_on_path(f, f.accuracy()),
            ),
        ] {
            let mut x = Trajectory::new(f);
            let earlier = iterates.into_iter().position(|iterate| {
                x.push(iterate);
                maximum(&x.errors_of_averages()) <= f.accuracy()
            });
            let iterations = earlier.expect("MSPD converges") as u64 + 1;
            instance.assert_costs(method, rounds, &[(inner, iterations)]);
        }
    }
}

#[test]
fn the_costs_of_each_version_of_mspd() {
    // K = ⌊1/√γ⌋ is 5 on a path of 9 nodes, 3 on one of 6, and 2 on a star of 6.
    for (instance, k) in [
        (Instance::new("path", 9, 2, false), 5),
        (Instance::new("path", 6, 3, true), 3),
        (Instance::new("star", 6, 1, false), 2),
    ] {
        let Instance { graph, f, .. } = &instance;
        let x = f.local_lipschitz() / f.accuracy();
        for (rule, m) in [("", x), ("inner-steps=quadratic", x * x / 29.0)] {
            for (method, gossip, rounds, m) in [
                (
                    "journal",
                    Gossip::plain(graph),
                    1,
                    2.0 * m * graph.gap.sqrt(),
                ),
                ("single-step", Gossip::plain(graph), 1, m),
                ("mspd", Gossip::chebyshev(graph), k, m),
                ("conference", Gossip::chebyshev(graph), k, 4.0 * m),
            ] {
                let inner = m.ceil() as u64;
                let iterations = instance.mspd_iterations(&gossip, inner);
                instance.assert_costs(&format!("{method} {rule}"), rounds, &[(inner, iterations)]);
            }
        }
    }
}

#[test]
fn the_costs_of_descent_with_plain_averaging() {
    for communication_alone in [false, true] {
        let instance = Instance::new("path", 6, 1, communication_alone);
        let q = Gossip::plain(&instance.graph).averaging();
        let sizes = |t: f64| [1.0, 0.3, 0.1].map(|first| first / t.sqrt()).to_vec();
        let iterations = instance.descent_iterations(&q, 1, &sizes);
        instance.assert_costs("descent", 1, &[(1, iterations)]);
    }
}

#[test]
fn each_cost_of_descent_with_chebyshev_gossip_is_the_best_of_its_grid() {
    for (instance, k) in [
        (Instance::new("path", 9, 1, false), 5),
        (Instance::new("path", 6, 2, false), 3),
        (Instance::new("complete", 6, 1, false), 1),
        (Instance::new("star", 3, 1, false), 1),
    ] {
        let q = Gossip::chebyshev(&instance.graph).averaging();
        let d = instance.f.least_subgradients() as f64;
        let mut runs = Vec::new();
        for local in [1, 4, 16, 64] {
            let m = local as f64;
            let sizes = |t: f64| {
                let mut sizes = [0.25, 0.35, 0.5].map(|c| c * d.sqrt() / (m * t)).to_vec();
                if local <= 16 {
                    sizes.extend([1.0, 0.3].map(|c| c / (m * t).sqrt()));
                    sizes.extend([0.1, 0.03].map(|c| c / m.sqrt()));
                }
                sizes
            };
            runs.push((local, instance.descent_iterations(&q, local, &sizes)));
        }
        instance.assert_costs("chebyshev-descent", k, &runs);
    }
}

#[test]
fn descent_may_return_its_averages_or_its_last_iterates() {
    let f = medians(4);
    let q = Gossip::plain(&path(4)).averaging();
    // Short steps leave the averages behind, and long ones make the last iterates oscillate.
    for first in [0.01, 3.0] {
        let mut method = Descent::new(&f, &q, 1, 1.0, decreasing(first));
        let mut x = Trajectory::new(&f);
        for _ in 0..20 {
            method.step();
            x.push(method.iterates.last.clone());
            let error = x.worst_error();
            assert!(method.is_within(error + 1e-9) && !method.is_within(error - 1e-9));
            near(&[method.iterates.error(&f)], &[error], 1e-12);
        }
        let averages_are_better = maximum(&x.errors_of_averages()) <= x.worst_error();
        assert_eq!(averages_are_better, first > 1.0);
    }
}

#[test]
fn cells_reuse_only_the_costs_of_identical_runs() {
    let cache = cells(tables::small());
    for change in [
        "",
        "graph=star",
        "nodes=3",
        "pairs=2",
        "method=mspd",
        "inner-steps=quadratic",
        "communication-alone=true",
        "",
    ] {
        let cell = format!("reach graph=path nodes=6 pairs=1 method=journal {change}");
        assert_eq!(*run_with(&cell, &[], &cache), *run(&cell));
    }
}
