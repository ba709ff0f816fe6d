//! The gain on the page: all methods get the same search on one partition, and are measured on another.

use std::collections::BTreeSet;

use harness_cell::Outcome;
use harness_numerics::random::{standard_normal, unit};
use harness_testkit::conformance::dataset;
use libm::{exp2, log2, pow};
use mspd::method::{Mixing, Mspd, Simulation};
use mspd::problems::LocalFunctions;
use mspd::problems::hard_path::HardPath;
use mspd::problems::hinge::{Hinge, Split, Table};

use super::naive::{PathGossip, Trajectory};
use super::{assert_scalars, cells, run, run_with, stream, tables};
use crate::method::path;

const NODES: usize = 6;
const TRIALS: usize = 90;

/// log₂ of the total step, log₂(1 − β), the power of the decay, ω/(1 + β) and log₂ of the local steps.
type Point = [f64; 5];

struct Case {
    method: &'static str,
    options: &'static str,
    delay: f64,
    messages: f64,
}

impl Case {
    fn axes(&self) -> String {
        let Self {
            method,
            options,
            delay,
            messages,
        } = self;
        format!(
            "graph=path nodes={NODES} table=breast-cancer split=by-class trials={TRIALS} \
             method={method} options={options} delay={delay} descent-steps={messages}"
        )
    }

    fn is_mspd(&self) -> bool {
        ["primal-dual", "one-step"].contains(&self.method)
    }

    /// Runs one setting until the time is up, and returns its metrics. The first is the error.
    fn trial(
        &self,
        f: &dyn LocalFunctions,
        w: &PathGossip,
        point: Point,
    ) -> Vec<(&'static str, f64)> {
        let beta = 1.0 - exp2(point[1]);
        let decay = point[2];
        let omega = point[3] * (1.0 + beta);
        let local = exp2(point[4]).round();
        let mut first_size = exp2(point[0]) * (1.0 - beta);
        if !self.is_mspd() {
            first_size /= local;
        }

        let time = self.messages * (self.delay + 1.0);
        let count = (time / (w.rounds as f64 * self.delay + local)).floor();
        if count < 1.0 {
            return vec![("worst-error", f64::INFINITY)];
        }
        let mut x = Trajectory::new(f);
        for t in 0..count as u32 {
            let size = first_size * pow(1.0 - f64::from(t) / count, decay);
            if self.is_mspd() {
                x.mspd(w, size, local as u64, omega, beta);
            } else if self.method == "exact-diffusion" {
                x.diffusion(w, size, local as u64, omega, beta);
            } else {
                x.heavy_ball(w, size, local as u64, omega * w.fastest_weight(), beta);
            }
        }

        vec![
            ("worst-error", x.worst_error()),
            ("step-size", first_size),
            ("local-steps", local),
            ("momentum", beta),
            ("decay", decay),
            ("relaxation", omega),
            ("gossip-rounds", w.rounds as f64),
        ]
    }

    /// Applies the limits. The standard forms have β = 0 and ω = 1, and standard MSPD has no decay.
    fn restrict(&self, [total, mut damping, mut decay, mut fraction, local]: Point) -> Point {
        if self.options == "standard" {
            damping = 0.0;
            fraction = 1.0;
            if self.is_mspd() {
                decay = 0.0;
            }
        }
        [
            total,
            damping.min(0.0),
            decay.clamp(0.0, 8.0),
            fraction.max(0.1),
            local.clamp(0.0, if self.method == "one-step" { 0.0 } else { 10.0 }),
        ]
    }

    /// Returns total steps from 4/L to 16R/L for R = 5, with 1 or 16 local steps and three momenta.
    fn grid(&self, lipschitz: f64) -> Vec<Point> {
        let mut grid = Vec::new();
        for total in [4.0, f64::sqrt(4.0 * 80.0), 80.0] {
            for local in [1.0, 16.0] {
                for beta in [1.0 / 2.0, 7.0 / 8.0, 31.0 / 32.0] {
                    let point = [
                        log2(total / lipschitz),
                        log2(1.0 - beta),
                        2.0,
                        0.98,
                        log2(local),
                    ];
                    let point = self.restrict(point);
                    if !grid.contains(&point) {
                        grid.push(point);
                    }
                }
            }
        }
        grid
    }

    /// Returns the lowest error of the search, and its setting.
    fn tune<'w>(&self, f: &Hinge, gossips: &'w [PathGossip]) -> (f64, &'w PathGossip, Point) {
        let mut trials = Vec::new();
        for w in gossips {
            for point in self.grid(f.local_lipschitz()) {
                trials.push((self.trial(f, w, point)[0].1, w, point));
            }
        }
        trials.sort_by(|a, b| a.0.total_cmp(&b.0));

        let rng = &mut stream("search");
        let moves = TRIALS - trials.len();
        for index in 0..moves {
            let (_, w, best) = trials[0];
            let shrink = pow(10.0, index as f64 / moves as f64);
            let mut point = best;
            while point.iter().eq(&best) {
                for (axis, stride) in [1.0, 1.0, 1.0, 0.1, 1.5].into_iter().enumerate() {
                    if unit(rng) < 0.5 {
                        point[axis] += stride / shrink * standard_normal(rng);
                    }
                }
                point = self.restrict(point);
            }
            trials.push((self.trial(f, w, point)[0].1, w, point));
            trials.sort_by(|a, b| a.0.total_cmp(&b.0));
        }
        trials[0]
    }
}

#[test]
fn each_method_is_tuned_on_one_partition_and_measured_on_another() {
    let rng = &mut stream("instance");
    let tuning = Hinge::new(
        Table::BreastCancer,
        &tables::small(),
        NODES,
        Split::ByClass,
        rng,
    );
    let held_out = Hinge::new(
        Table::BreastCancer,
        &tables::small(),
        NODES,
        Split::ByClass,
        rng,
    );
    assert_ne!(tuning.signed_rows(), held_out.signed_rows());
    let gossips = PathGossip::all(NODES);

    let mut winning_rounds = BTreeSet::new();
    for method in [
        "primal-dual",
        "subgradient-descent",
        "exact-diffusion",
        "one-step",
    ] {
        for options in ["standard", "best"] {
            // In very short runs different settings can tie, and rounding would then steer the search.
            for (delay, messages) in [(0.0625, 14.0), (2.5, 33.0), (12.0, 20.0), (200.0, 25.0)] {
                let case = Case {
                    method,
                    options,
                    delay,
                    messages,
                };
                let (tuning_error, w, point) = case.tune(&tuning, &gossips);
                winning_rounds.insert(w.rounds);

                let mut expected = case.trial(&held_out, w, point);
                expected.push(("tuning-error", tuning_error));
                for runner in ["gain", "your-table"] {
                    assert_scalars(&run(&format!("{runner} {}", case.axes())), &expected);
                }

                let (tuning_error, ..) = case.tune(&tuning, &gossips[..1]);
                assert_scalars(
                    &run(&format!("gain {} plain-gossip=true", case.axes())),
                    &[("tuning-error", tuning_error), ("gossip-rounds", 1.0)],
                );
            }
        }
    }
    assert_eq!(winning_rounds.len(), 3, "the cases must cover every gossip");
}

#[test]
fn a_hard_function_is_measured_on_its_second_draw_of_weights() {
    let rng = &mut stream("weights");
    let [tuning, held_out] = [(); 2].map(|()| HardPath::random(NODES, 1, false, rng));
    let run = run(&format!(
        "hard-gain graph=path nodes={NODES} pairs=1 trials=54 method=one-step options=best delay=1 descent-steps=12"
    ));

    // Rounding decides the ties of these functions, so the library's form repeats the chosen setting.
    let chosen = |metric: &str| run.records.scalars[metric];
    assert_eq!(chosen("gossip-rounds") as u64, 1);
    let graph = path(NODES);
    for (f, metric) in [(tuning, "tuning-error"), (held_out, "worst-error")] {
        let lipschitz = f.local_lipschitz();
        let mut method = Mspd::new(Mixing::Plain, 12, 1);
        method.step_factor = chosen("step-size") * lipschitz / graph.gap.sqrt();
        method.decay = chosen("decay");
        method.momentum = chosen("momentum");
        method.relaxation = chosen("relaxation");

        let mut network = Simulation::new(&graph, f.dimension(), 1.0, lipschitz, |node, x, out| {
            f.subgradient(node, x, out);
        });
        assert_scalars(&run, &[(metric, method.run(&mut network).error(&f))]);
    }
}

#[test]
fn another_radius_has_its_own_minimum() {
    let cell = "gain graph=path nodes=2 table=breast-cancer split=by-class radius=20 trials=54 \
                method=one-step options=best delay=1 descent-steps=1";
    let run = run_with(cell, &[], &cells(dataset("breast-cancer")));
    // The maximum of the dual problem, from SciPy's L-BFGS-B.
    assert_scalars(&run, &[("radius", 20.0), ("minimum", 0.035_867_090_6)]);
}

#[test]
fn a_budget_without_a_complete_iteration_gives_no_error() {
    let run = run(
        "real-data graph=path nodes=6 table=breast-cancer split=by-class \
                   method=chebyshev-descent delay=50 descent-steps=2",
    );
    assert_eq!(run.outcome, Outcome::OutOfBudget { step: 0 });
}
