//! Derivatives of random networks at the input 0, where every unit is at its kink.

use harness_numerics::kernels::dot;
use harness_numerics::normal::fill_inverted;
use harness_testkit::Cells;
use rand::Rng;
use relu_prime_backprop::PAPER;

const WIDTH: usize = 3;
const COUNT: u32 = 400;

/// Evaluates a network at the input 1, with one activation for the first layer and one for the rest.
fn evaluate(weights: &[f64], first: &dyn Fn(usize, f64) -> f64, rest: &dyn Fn(f64) -> f64) -> f64 {
    let rows: Vec<_> = weights.chunks(WIDTH).collect();
    let mut units: Vec<f64> = (0..WIDTH).map(|unit| first(unit, rows[0][unit])).collect();
    for matrix in rows[1..].chunks_exact(WIDTH) {
        units = matrix.iter().map(|row| rest(dot(row, &units))).collect();
    }
    dot(rows[rows.len() - 1], &units)
}

#[test]
fn a_wrong_derivative_lies_beyond_both_one_sided_derivatives() {
    let cells = Cells::new(&PAPER).with_tolerance(0.0, 1e-12);
    for (depth, s) in [(1, 0.0), (1, 0.5), (2, 0.0), (2, 0.3), (2, 1.0), (3, 0.5)] {
        let mut rng = cells.stream("data");
        let mut weights = vec![0.0; WIDTH * (2 + (depth - 1) * WIDTH)];
        let (mut outside, mut changed) = (0.0, 0.0);

        for _ in 0..COUNT {
            fill_inverted(&mut rng, &mut weights);
            let f = |t: f64| evaluate(&weights, &|_, w| (w * t).max(0.0), &|z| z.max(0.0));
            let [left, right] = [-0.01, 0.01].map(|t| f(t) / t);

            // The chain rule treats relu as the factor s, and relu2 as 1 − s.
            let [plain, rewritten] = [0, rng.next_u32()].map(|bits| {
                let factor = |unit| {
                    if bits >> unit & 1_u32 == 0 {
                        s
                    } else {
                        1.0 - s
                    }
                };
                evaluate(&weights, &|unit, w| factor(unit) * w, &|z| s * z)
            });
            outside += f64::from((plain - left) * (plain - right) > 1e-12);
            changed += f64::from((plain - rewritten).abs() > 1e-12);
        }

        let axes =
            format!("count={COUNT} width={WIDTH} hidden-layers={depth} slope-at-zero={s} point=0");
        let metrics = cells.run("programs", &axes, &[]);
        metrics.assert("outside", outside / f64::from(COUNT));
        metrics.assert("changed", changed / f64::from(COUNT));
        metrics.assert("table-gap", 0.0);
        metrics.assert("mode-gap", 0.0);
    }
}

#[test]
fn beside_the_kink_every_program_gives_the_derivative() {
    let axes = "count=50 width=3 hidden-layers=2 slope-at-zero=0.3 point=0.37";
    let metrics = Cells::new(&PAPER)
        .with_tolerance(0.0, 1e-12)
        .run("programs", axes, &[]);
    metrics.assert("outside", 0.0);
    metrics.assert("changed", 0.0);
    metrics.assert("table-gap", 0.7);
    metrics.assert("mode-gap", 0.0);
}
