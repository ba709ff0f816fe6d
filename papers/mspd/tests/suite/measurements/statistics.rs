//! The custom statistics, on synthetic runs that do not follow their models exactly.

use harness_cell::Axes;
use harness_testkit::conformance::valid_manifest;
use harness_testkit::near;
use libm::{exp, log, pow};
use mspd::PAPER;

use super::maximum;
use crate::statistic;

#[test]
fn each_exponent_is_the_least_squares_slope_of_its_own_metrics() {
    for (name, x, y) in [
        ("rounds-in-inverse-accuracy", "inverse-accuracy", "rounds"),
        (
            "subgradients-in-inverse-accuracy",
            "inverse-accuracy",
            "time-0",
        ),
        (
            "floor-factor-in-inverse-accuracy",
            "inverse-accuracy",
            "time-over-floor",
        ),
        ("rounds-in-gap", "gap", "rounds"),
    ] {
        let slope = |last: f64| {
            let logarithms = [(1.0, 9.0), (2.0, 4.0), (4.0, 5.0), (5.0, last)];
            statistic(
                name,
                &logarithms.map(|(u, v)| (Axes::new(), vec![(x, exp(u)), (y, exp(v))])),
            )
        };
        // The centred abscissae are −2, −1, 1 and 2.
        near(&[slope(2.0)], &[(-18.0 - 4.0 + 5.0 + 4.0) / 10.0], 1e-12);
        assert!(
            slope(f64::INFINITY).is_nan(),
            "a run that missed its target must not be dropped"
        );
    }
}

type Synthetic = (Axes, Vec<(&'static str, f64)>);

/// Returns a run on the hard function with k pairs, for a path of nine nodes unless `gap` differs.
fn hard_run(k: f64, gap: f64, costs: impl Fn(f64) -> [f64; 2]) -> Synthetic {
    let min_steps = 3.0 * (4.0 * k + 3.0) * (2.0 * k + 1.0);
    let min_rounds = 4.0 * (2.0 * k - 1.0);
    let x = f64::sqrt(12.5 * min_steps);
    let [steps, rounds] = costs(x);

    let mut scalars = vec![("inverse-accuracy", x), ("gap", gap)];
    let mut ratios = Vec::new();
    for name in
        "time-0 time-1 time-3 time-10 time-30 time-100 time-300 time-1000".split_whitespace()
    {
        let delay: f64 = name["time-".len()..].parse().expect("a number");
        let time = steps + delay * rounds;
        scalars.push((name, time));
        ratios.push(time / min_steps.max(delay * min_rounds));
    }
    scalars.push(("time-over-floor", maximum(&ratios)));
    (Axes::new(), scalars)
}

/// Returns whether a value meets the criterion of a test in the manifest.
fn passes(claim: &str, test: &str, value: f64) -> bool {
    let manifest = valid_manifest(&PAPER);
    let tests = &manifest.claim(claim).expect("a claim").tests;
    let test = tests.iter().find(|other| other.name == test);
    test.expect("a test").criterion.holds(value)
}

#[test]
fn nearly_quadratic_rounds_fail_only_against_the_optimal_rate() {
    // The journal version takes about 1.38 X² steps, and 98 rounds at k = 1, where X = 28.
    let runs = |power: f64| {
        let costs = |x: f64| [1.38 * x * x, 98.0 * pow(x / 28.0, power)];
        [1.0, 2.0, 3.0, 4.0].map(|k| hard_run(k, 0.03, costs))
    };
    let linear = statistic("rate-factor-in-inverse-accuracy", &runs(1.0));
    let steep = statistic("rate-factor-in-inverse-accuracy", &runs(1.9));
    near(&[linear, steep], &[0.0, 0.9], 0.02);
    for test in ["journal, accuracy", "conference, accuracy"] {
        assert!(passes("R1", test, linear) && !passes("R1", test, steep));
    }

    // Our lower bound itself grows almost as fast as these rounds.
    let over_floor = statistic("floor-factor-in-inverse-accuracy", &runs(1.9));
    assert!(passes("J3", "growth with the accuracy", over_floor));
}

#[test]
fn a_network_that_slows_the_steps_or_costs_more_rounds_fails() {
    for (steps, rounds, expected) in [(0.0, 0.5, 0.0), (0.5, 0.5, 0.5), (0.0, 1.0, 0.5)] {
        let runs = [0.03, 0.008, 0.003].map(|gap| {
            hard_run(1.0, gap, |x| {
                [x * x * pow(gap, -steps), x * pow(gap, -rounds)]
            })
        });
        let exponent = statistic("rate-factor-in-inverse-gap", &runs);
        near(&[exponent], &[expected], 0.02);
        for test in ["journal, network", "conference, network"] {
            assert_eq!(passes("R1", test, exponent), expected < 0.1);
        }
    }
}

#[test]
fn the_time_of_smoothing_has_its_largest_exponent_over_three_delays() {
    // Each run has d, 1/ε, rounds and samples. The largest slopes are at Δτ = 0, 10 and 100, in this order.
    for pair in [
        [[20.0, 6.0, 30.0, 4.0], [90.0, 14.0, 70.0, 50.0]],
        [[20.0, 6.0, 30.0, 300.0], [90.0, 14.0, 70.0, 600.0]],
        [[20.0, 6.0, 30.0, 7.0], [90.0, 14.0, 70.0, 9.0]],
    ] {
        let growth = [0.0, 10.0, 100.0].map(|delay| {
            let [first, second] = pair.map(|[_, inverse, rounds, samples]| {
                (rounds * samples + 2.0 * rounds * delay)
                    / (inverse * inverse / 4.0 + inverse * delay)
            });
            log(second / first)
        });
        let runs = pair.map(|[d, inverse, rounds, samples]| {
            let scalars = vec![
                ("rounds", rounds),
                ("rounds-per-dimension", rounds / d),
                ("inverse-accuracy", inverse),
                ("samples", samples),
            ];
            (Axes::new(), scalars)
        });
        for (name, range) in [
            ("time-in-dimension", 90.0 / 20.0),
            ("time-in-inverse-accuracy", 14.0 / 6.0),
        ] {
            near(
                &[statistic(name, &runs)],
                &[maximum(&growth) / log(range)],
                1e-12,
            );
        }
    }
}

/// Minimises Σ (A a + B b − 1)² over A, B ≥ 0 by coordinate descent, and returns the worst factor.
fn worst_factor(terms: &[[f64; 2]]) -> f64 {
    let mut fit = [0.0; 2];
    for (i, other) in [(0, 1), (1, 0)].repeat(5000) {
        let product: f64 = terms
            .iter()
            .map(|t| t[i] * (1.0 - fit[other] * t[other]))
            .sum();
        let square: f64 = terms.iter().map(|t| t[i] * t[i]).sum();
        fit[i] = (product / square).max(0.0);
    }
    let misses: Vec<f64> = terms
        .iter()
        .map(|[a, b]| log(fit[0] * a + fit[1] * b).abs())
        .collect();
    exp(maximum(&misses))
}

#[test]
fn the_model_factor_is_the_worst_miss_of_a_non_negative_fit() {
    let times: [fn(f64, f64) -> f64; 3] = [
        |x, delay| x * x * (2.0 + delay),
        |x, delay| x * (40.0 + 30.0 * delay.sqrt()),
        // An unconstrained fit would have B < 0.
        |x, delay| x * x * (900.0 - delay),
    ];
    for time in times {
        let mut runs = Vec::new();
        let mut terms = Vec::new();
        for (x, root_gap) in [(30.0, 0.2), (50.0, 0.1), (80.0, 0.3)] {
            let mut scalars = vec![("inverse-accuracy", x), ("gap", root_gap * root_gap)];
            for name in [
                "time-0", "time-3", "time-10", "time-30", "time-100", "time-300",
            ] {
                let delay: f64 = name["time-".len()..].parse().expect("a number");
                scalars.push((name, time(x, delay)));
                terms.push([x * x, x * delay / root_gap].map(|term| term / time(x, delay)));
            }
            runs.push((Axes::new(), scalars));
        }
        near(
            &[statistic("model-factor", &runs)],
            &[worst_factor(&terms)],
            1e-9,
        );
    }
}

#[test]
fn the_slowdown_is_compared_between_the_extreme_accuracies() {
    let mut runs = Vec::new();
    for (pairs, path, complete) in [
        (3, 70.0, 10.0),
        (5, 90.0, 30.0),
        (2, 20.0, 4.0),
        (4, 8.0, 4.0),
    ] {
        for (graph, time) in [("path", path), ("complete", complete)] {
            runs.push((
                Axes::new().with("pairs", pairs).with("graph", graph),
                vec![("time-10", time)],
            ));
        }
    }
    near(&[statistic("price-fall", &runs)], &[3.0 / 5.0], 1e-12);
}
