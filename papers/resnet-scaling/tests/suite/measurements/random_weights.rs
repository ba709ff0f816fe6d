//! Networks whose weights contain noise.

use libm::{pow, tanh};
use rand::Rng;

use super::cell::TestCell;
use super::formulas::{
    activate, activation, add, covariance, distance, dot, mean, multiply, normals,
    root_mean_square, scale,
};
use super::smooth_weights::SmoothWeights;

#[test]
fn pure_noise_gives_the_mean_without_signs_and_the_variance_with_them() {
    for name in ["relu", "nsp"] {
        let axes = format!("activation={name} paths=5 min-depth=4 max-depth=16");
        let cell = TestCell::run("noise-alone", &axes);
        cell.assert_steps(&[4, 8, 16]);

        for depth in [4, 8, 16] {
            let rng = &mut cell.substream("paths", &format!("depth={depth}"));
            let mut sums = Vec::new();
            let mut signed_sums = Vec::new();
            for _ in 0..5 {
                let biases = scale(pow(depth as f64, -0.5), &normals(depth, rng));
                let steps = activate(activation(name), &biases);
                let signs: Vec<f64> = (0..depth)
                    .map(|_| [1.0, -1.0][rng.next_u32() as usize % 2])
                    .collect();
                sums.push(steps.iter().sum());
                signed_sums.push(dot(&signs, &steps));
            }
            cell.assert_at(depth, "displacement", mean(&sums));
            cell.assert_at(depth, "variance", covariance(&signed_sums, &signed_sums));
        }
    }
}

/// Returns a 3 × 3 Brownian motion at t = 0, 1/16, …, 1, given standard normal draws.
fn brownian_motion(draws: &[f64]) -> Vec<Vec<f64>> {
    let mut motion = vec![vec![0.0; 9]];
    for (n, draws) in draws.chunks(9).enumerate() {
        motion.push(add(&motion[n], 0.25, draws));
    }
    motion
}

/// Returns the output for (α, β) = (0.3, 0.7), with half of the motion's increment added to each Aₖ.
fn output(weights: &SmoothWeights, motion: &[Vec<f64>], depth: usize) -> Vec<f64> {
    let l = depth as f64;
    let mut h = weights.x.clone();
    for k in 0..depth {
        let increment = add(&motion[(k + 1) * 16 / depth], -1.0, &motion[k * 16 / depth]);
        let trend = scale(pow(l, -0.7), &weights.affine(k as f64 / l, &h));
        let z = add(&trend, 0.5, &multiply(&increment, &h));
        h = add(&h, pow(l, -0.3), &activate(tanh, &z));
    }
    h
}

#[test]
fn the_effect_of_noise_is_measured_on_the_same_paths_at_every_depth() {
    let cell = TestCell::run(
        "noisy-weights",
        "alpha=0.3 paths=5 min-depth=4 max-depth=16",
    );
    cell.assert_steps(&[4, 8, 16]);
    let weights = SmoothWeights::draw(3, &mut cell.stream("coefficients"));

    for depth in [4, 8, 16] {
        let noiseless = output(&weights, &brownian_motion(&[0.0; 16 * 9]), depth);
        let rng = &mut cell.stream("paths");
        let mut distances = Vec::new();
        for _ in 0..5 {
            let motion = brownian_motion(&normals(16 * 9, rng));
            distances.push(distance(&output(&weights, &motion, depth), &noiseless));
        }
        cell.assert_at(depth, "noise", root_mean_square(&distances));
    }
}
