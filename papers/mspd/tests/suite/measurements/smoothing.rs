//! The rounds of randomised smoothing, from its plain form on a single node that knows the average function.

use harness_numerics::normal::fill_inverted;
use libm::pow;
use mspd::method::drs::randomised_smoothing;

use super::{assert_scalars, maximum, run, stream};

/// Returns the error and a subgradient at a point.
type Function<'a> = &'a dyn Fn(&[f64]) -> (f64, Vec<f64>);

/// The error rarely rises above ε again. In this dimension it does so in the run with a single sample.
const DIMENSION: usize = 13;

/// Evaluates the maximum of the first `count` coordinates, whose minimum on the ball is −1/√count.
fn largest(count: usize, x: &[f64]) -> (f64, Vec<f64>) {
    let value = maximum(&x[..count]);
    let mut subgradient = vec![0.0; x.len()];
    subgradient[x.iter().position(|x| *x >= value).expect("a maximum")] = 1.0;
    (value + 1.0 / (count as f64).sqrt(), subgradient)
}

/// Returns the error after some rounds, with `width` times the paper's smoothing radius.
fn error_after(rounds: usize, f: Function<'_>, samples: usize, width: f64) -> f64 {
    let mut rng = stream("smoothing");
    let draw = || {
        let mut noise = vec![0.0; samples * DIMENSION];
        fill_inverted(&mut rng, &mut noise);
        noise.iter_mut().for_each(|z| *z *= width);
        noise.chunks(DIMENSION).map(<[f64]>::to_vec).collect()
    };
    f(&randomised_smoothing(
        1,
        |_, x| f(x).1,
        DIMENSION,
        rounds as u64,
        draw,
    ))
    .0
}

/// Checks both smoothing radii under both stopping rules. Returns whether the rules ever differ.
fn assert_rounds(
    axes: &str,
    f: Function<'_>,
    epsilon: f64,
    samples: usize,
    max_rounds: usize,
) -> bool {
    let d = DIMENSION as f64;
    let mut rules_differ = false;
    for (method, width) in [("drs", 1.0), ("no-smoothing", 0.0)] {
        let errors: Vec<f64> = (0..=max_rounds)
            .map(|t| error_after(t, f, samples, width))
            .collect();

        // Round t counts if the error stays within ε until round t, or by default until round 4t.
        let [first_hit, lasting] = [("first-hit=true", 1), ("", 4)].map(|(rule, factor)| {
            let end = |t: usize| max_rounds.min(factor * t);
            let first = (1..=max_rounds).find(|&t| maximum(&errors[t..=end(t)]) <= epsilon);
            let rounds = first.map_or(f64::INFINITY, |t| t as f64);

            let expected = [
                ("rounds", rounds),
                ("rounds-per-dimension", rounds / d),
                ("samples", samples as f64),
                ("inverse-accuracy", 1.0 / epsilon),
            ];
            assert_scalars(
                &run(&format!(
                    "smoothing dimension={d} method={method} {axes} {rule}"
                )),
                &expected,
            );
            first
        });
        rules_differ |= first_hit != lasting;
    }
    rules_differ
}

#[test]
fn rounds_on_the_largest_coordinate() {
    let fourth_root = pow(DIMENSION as f64, 0.25);
    let mut rules_differ = false;
    for (axes, count, samples) in [
        ("shape=largest coordinates=3", 3, None),
        ("shape=largest samples=1", DIMENSION, Some(1)),
        ("shape=largest coordinates=5 samples=2", 5, Some(2)),
    ] {
        // Theorem 2 takes ⌈20d^¼/ε⌉ rounds of ⌈5/(εd^¼)⌉ samples.
        let epsilon = 0.5 / (count as f64).sqrt();
        let max_rounds = (20.0 * fourth_root / epsilon).ceil() as usize;
        let samples = samples.unwrap_or((5.0 / (epsilon * fourth_root)).ceil() as usize);
        rules_differ |= assert_rounds(axes, &|x| largest(count, x), epsilon, samples, max_rounds);
    }
    assert!(rules_differ, "the cases must tell the stopping rules apart");
}

/// No fewer than D steps lower all D coordinates, and D steps of size 1/√D reach the minimiser.
#[test]
fn the_subgradient_method_needs_one_round_per_coordinate() {
    for count in [3.0, 11.0, 40.0] {
        let run = run(&format!(
            "smoothing shape=largest dimension=50 coordinates={count} method=subgradient samples=9"
        ));
        let expected = [
            ("rounds", count),
            ("rounds-per-dimension", count / 50.0),
            ("samples", 1.0),
        ];
        assert_scalars(&run, &expected);
    }
}
