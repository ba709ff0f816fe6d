//! The errors after the printed schedule, and before the lower bounds.
//!
//! Rounding decides the ties of these functions, so MSPD's iterates come from the form that the
//! experiment runs. `plain.rs` tests the two forms against each other.

use harness_cell::Outcome;
use mspd::fast::fused::PrimalDual;
use mspd::fast::gossip::Gossip;
use mspd::problems::hard_path::HardPath;
use mspd::problems::worst_case::WorstCase;
use mspd::problems::{LocalFunctions, Median};

use super::naive::{PathGossip, Trajectory, root_gap};
use super::plain_run::{conference_on_path, rounds_on_path};
use super::{assert_scalars, maximum, minimum, run, stream};
use crate::method::path;

/// Checks a cell and its two controls against the theorems of both versions, for R = 1.
fn assert_printed_schedule(cell: &str, f: &impl LocalFunctions, epsilon: f64) {
    let [w, chebyshev, _] = PathGossip::all(f.nodes());
    let l = f.local_lipschitz();
    for (control, divisor) in [("", 1.0), ("shorten=3", 3.0), ("at-rest=true", 1.0)] {
        // Both theorems bound the error by a/t + b/M.
        let check = |method: &str, iterates: Vec<Vec<f64>>, [outer, inner, a, b]: [f64; 4]| {
            let mut x = Trajectory::new(f);
            let mut ratios = Vec::new();
            for (t, mut iterate) in (1_u32..).zip(iterates) {
                if control == "at-rest=true" {
                    iterate.fill(0.0);
                }
                x.push(iterate);
                ratios.push(x.error_of_mean() / (a / f64::from(t) + b / inner));
            }

            let worst = maximum(&x.errors_of_averages());
            let expected = [
                ("iterations", outer),
                ("inner", inner),
                ("mean-over-accuracy", x.error_of_mean() / epsilon),
                ("worst-over-accuracy", worst / epsilon),
                ("error-over-bound", maximum(&ratios)),
            ];
            assert_scalars(&run(&format!("{cell} {method} {control}")), &expected);
        };

        let (a, b) = (l / w.gap.sqrt(), l * w.gap.sqrt());
        let [outer, inner] = [a, b].map(|term| (2.0 * term / epsilon / divisor).ceil());
        let iterates = rounds_on_path(f, outer as u64, inner as u64);
        check("", iterates, [outer, inner, a, b]);

        let (count, a) = (
            (4.0 * l / epsilon / divisor).ceil(),
            l / chebyshev.gap.sqrt(),
        );
        let iterates = conference_on_path(f, divisor * epsilon);
        check("method=conference", iterates, [count, count, a, a]);
    }
}

#[test]
fn each_dual_step_exceeds_the_largest_permitted_one_by_its_closed_form() {
    // On a path of 3 nodes, K = 1 and the eigenvalues of P_K(W) are 0, ½ and 3/2. So √γ' = 1/√3.
    let f = Median::random(&[true, false, false], 4, &mut stream("instance"));
    let [_, w, _] = PathGossip::all(3);
    let eta = f64::sqrt(3.0) / f.local_lipschitz();
    let count = (4.0 * f.local_lipschitz() / 0.5).ceil() as u64;

    for (name, excess) in [
        ("printed", 3.0 * eta),
        ("eta-for-tau", 3.0),
        ("corrected", 1.0),
    ] {
        let cell = format!("printed-step graph=path nodes=3 dimension=4 dual-step={name}");
        let mut x = Trajectory::new(&f);
        (0..count).for_each(|_| x.mspd(&w, eta / 3.0, count, excess, 0.0));
        let projected = run(&format!("{cell} projection=true epsilon=0.5"));
        projected.assert("mean-over-accuracy", x.error_of_mean() / 0.5);

        // The linear part of the iteration is stable only for an excess below 4/3.
        let outcome = &run(&format!("{cell} projection=false epsilon=0.1")).outcome;
        assert_eq!(
            matches!(outcome, Outcome::Diverged { .. }),
            excess > 4.0 / 3.0
        );
    }
}

#[test]
fn the_printed_schedule_on_the_worst_case() {
    // Both have ⌊(n + 1)/3⌋ = 3 nodes at each end.
    for nodes in [8, 10] {
        let f = WorstCase::new(nodes, 3, 20, 1.5);
        let cell = format!("worst-case nodes={nodes} horizon=20 delay=1.5");
        assert_printed_schedule(&cell, &f, f.floor() / 2.0);
    }
}

#[test]
fn the_printed_schedule_on_our_hard_function() {
    let f = HardPath::random(6, 2, false, &mut stream("weights"));
    assert_printed_schedule(
        "journal-schedule graph=path nodes=6 pairs=2",
        &f,
        f.accuracy(),
    );
}

#[test]
fn the_rounds_on_the_worst_case_are_those_of_the_first_step_size_that_reaches_half_the_floor() {
    // The horizon 8 gives l = 9, and with a distance of 4 edges this delay gives k = 3.
    let f = WorstCase::new(9, 3, 8, 0.5);
    // With l = k², the floor is δ/k times 1.5/(2√2), and δ = 1/9.
    let epsilon = 0.5 * 1.5 / f64::sqrt(8.0) / 27.0;
    let x = f.local_lipschitz() / epsilon;
    let gossip = Gossip::plain(&path(9));
    let rounds = |inner: f64, factor: f64| {
        let mut method = PrimalDual::with_steps(&f, &gossip, inner as u64, factor);
        let mut x = Trajectory::new(&f);
        let first = (1..1000).find(|_| {
            method.step();
            x.push(method.iterates.last.clone());
            maximum(&x.errors_of_averages()) <= epsilon
        });
        first.map_or(f64::INFINITY, f64::from)
    };

    let printed = (2.0 * x * root_gap(9)).ceil();
    for (method, inner, powers) in [("journal", printed, 0..=0), ("one-step", 1.0, -7..=1)] {
        let all: Vec<f64> = powers
            .map(|power| rounds(inner, libm::ldexp(1.0, power)))
            .collect();
        let run = run(&format!("worst-case-rates nodes=9 pairs=3 method={method}"));
        let expected = [
            ("rounds", minimum(&all)),
            ("rounds", rounds(inner, run.records.scalars["step-factor"])),
            ("time-0", minimum(&all) * inner),
            ("inner", inner),
            ("inverse-accuracy", x),
        ];
        assert_scalars(&run, &expected);
    }
}

const DELAY: f64 = 1.5;

/// Returns the iterations of MSPD with M ≥ γT that fit in the time, and the lowest error after each.
fn mspd_errors(f: &WorstCase, time: f64) -> (f64, Vec<f64>) {
    let graph = path(f.nodes());
    let mut inner = 1.0;
    while inner < graph.gap * time / (inner + DELAY) {
        inner += 1.0;
    }
    let count = (time / (inner + DELAY)).floor();

    let gossip = Gossip::plain(&graph);
    let mut method = PrimalDual::new(f, &gossip, inner as u64);
    let mut x = Trajectory::new(f);
    let mut errors = Vec::new();
    for _ in 0..count as u32 {
        method.step();
        x.push(method.iterates.last.clone());
        errors.push(x.lowest_error());
    }
    (count, errors)
}

/// Returns the same for subgradient descent, with the errors of all five step sizes.
fn descent_errors(f: &WorstCase, time: f64) -> (f64, Vec<f64>) {
    let q = Gossip::plain(&path(f.nodes())).averaging();
    let count = (time / (1.0 + DELAY)).floor();
    let mut errors = Vec::new();
    for first in [0.01, 0.03, 0.1, 0.3, 1.0] {
        let mut x = Trajectory::new(f);
        for t in 1..=count as u32 {
            x.descent(
                &q,
                1.0 / f.local_lipschitz() * (first / f64::from(t).sqrt()),
                1,
            );
            errors.push(x.lowest_error());
        }
    }
    (count, errors)
}

#[test]
fn the_lowest_error_of_any_node_is_compared_with_the_lower_bounds() {
    for (t, control, time) in [
        (2.0, "", 2.0),
        (23.0, "", 23.0),
        (94.0, "", 94.0),
        (23.0, "overrun=40", 920.0),
    ] {
        // A path of 8 nodes has the diameter 7.
        for (theorem, group, network_term) in [
            ("centralised", 1, 1.0 + t / (2.0 * 7.0 * DELAY)),
            ("decentralised", 3, 1.0 + 2.0 * t * root_gap(8) / DELAY),
        ] {
            let bound = f64::sqrt(1.0 / (network_term * network_term) + 1.0 / (1.0 + t)) / 36.0;
            let f = WorstCase::new(8, group, t as u64, DELAY);
            let initial_error = f.average(&vec![0.0; f.dimension()]) - f.optimum();

            for (method, (count, errors)) in [
                ("journal", mspd_errors(&f, time)),
                ("descent", descent_errors(&f, time)),
            ] {
                let lowest = minimum(&errors).min(initial_error);
                let run = run(&format!(
                    "lower-bounds theorem={theorem} method={method} nodes=8 horizon={t} delay={DELAY} {control}"
                ));
                let expected = [
                    ("iterations", count),
                    ("lowest-over-bound", lowest / bound),
                    ("lowest-over-floor", lowest / f.floor()),
                ];
                assert_scalars(&run, &expected);
            }
        }
    }
}
