//! Line integrals by the midpoint rule, with forward-mode derivatives.

use std::array::from_fn;

use harness_numerics::kernels::{dot, norm};
use harness_numerics::random::{standard_normal, uniform_below, unit};
use harness_testkit::Cells;
use rand_chacha::ChaCha8Rng;
use relu_prime_backprop::PAPER;

use super::relu_prime;

type Weights = [f64; 6 * 4];

fn ternary(rng: &mut ChaCha8Rng) -> f64 {
    [-1.0, 0.0, 1.0][uniform_below(rng, 3) as usize]
}

/// A loss with a closed path of the first layer's weights.
struct Triangle {
    inputs: [[f64; 4]; 3],
    second: [[f64; 6]; 4],
    last: [f64; 4],
    targets: [f64; 3],
    corners: [Weights; 3],
}

impl Triangle {
    fn draw(rng: &mut ChaCha8Rng) -> Self {
        let mut triangle = Self {
            inputs: from_fn(|_| from_fn(|_| ternary(rng))),
            second: from_fn(|_| from_fn(|_| ternary(rng))),
            last: from_fn(|_| [-1.0, 1.0][uniform_below(rng, 2) as usize]),
            targets: from_fn(|_| standard_normal(rng)),
            corners: [from_fn(|_| ternary(rng)); 3],
        };
        for k in 1..3 {
            triangle.corners[k] =
                triangle.corners[k - 1].map(|old| if unit(rng) < 0.3 { ternary(rng) } else { old });
        }
        triangle
    }

    /// Returns the loss and its directional derivative. The first layer uses s for |z| ≤ `radius`.
    fn loss(&self, weights: &Weights, direction: &Weights, s: f64, radius: f64) -> [f64; 2] {
        let (mut loss, mut derivative) = (0.0, 0.0);
        for (x, target) in self.inputs.iter().zip(self.targets) {
            let (mut h, mut dh) = ([0.0; 6], [0.0; 6]);
            for i in 0..6 {
                let z = dot(&weights[4 * i..][..4], x);
                let slope = if z.abs() <= radius {
                    s
                } else {
                    relu_prime(z, s)
                };
                (h[i], dh[i]) = (z.max(0.0), slope * dot(&direction[4 * i..][..4], x));
            }

            let (mut r, mut dr) = (-target, 0.0);
            for (row, weight) in self.second.iter().zip(self.last) {
                let z = dot(row, &h);
                r += weight * z.max(0.0);
                dr += weight * relu_prime(z, s) * dot(row, &dh);
            }
            loss += r * r / 2.0;
            derivative += r * dr;
        }
        [loss, derivative]
    }

    fn edge(&self, k: usize) -> Weights {
        from_fn(|i| self.corners[(k + 1) % 3][i] - self.corners[k][i])
    }

    /// Averages over an edge. With a power of two as `count`, units at their kinks are exactly 0.
    fn mean(&self, k: usize, count: u32, function: &dyn Fn(&Weights) -> f64) -> f64 {
        let edge = self.edge(k);
        let midpoints = (0..count).map(|j| (f64::from(j) + 0.5) / f64::from(count));
        let values = midpoints.map(|t| function(&from_fn(|i| self.corners[k][i] + t * edge[i])));
        values.sum::<f64>() / f64::from(count)
    }
}

#[test]
fn the_chain_rule_holds_for_any_derivative_at_zero() {
    let cells = Cells::new(&PAPER).with_tolerance(0.0, 1e-11);
    for s in [-10.0, 0.0, 0.5] {
        let metrics = cells.run(
            "paths",
            &format!("loops=2 segments=7 slope-at-zero={s} kink=thin"),
            &[],
        );
        metrics.assert("error", 0.0);
        metrics.assert("loop-error", 0.0);
    }
}

#[test]
fn a_thick_kink_has_the_error_of_a_numerical_integral() {
    for replicate in 0..2 {
        let cells = Cells::new(&PAPER)
            .with_replicate(replicate)
            .with_tolerance(0.02, 0.0);
        let triangle = Triangle::draw(&mut cells.stream("data"));
        let losses = triangle
            .corners
            .map(|corner| triangle.loss(&corner, &corner, 0.0, 0.0)[0]);
        let integrals = [0, 1, 2].map(|k| {
            let edge = triangle.edge(k);
            triangle.mean(k, 8192, &|weights| {
                triangle.loss(weights, &edge, 3.0, 0.01)[1]
            })
        });
        let errors = (0..3)
            .map(|k| (losses[k] + integrals[k] - losses[(k + 1) % 3]).abs() / (1.0 + losses[k]));

        let metrics = cells.run(
            "paths",
            "loops=1 segments=3 slope-at-zero=3 kink=thick",
            &[],
        );
        metrics.assert("error", errors.fold(0.0, f64::max));
        metrics.assert(
            "loop-error",
            integrals.iter().sum::<f64>().abs() / (1.0 + losses[2]),
        );
    }
}

#[test]
fn the_ambiguous_fraction_of_a_path_is_weighted_by_length() {
    // Different gradients have different derivatives in a generic direction.
    let direction = from_fn(|i| libm::sin((1 + i * i) as f64));
    let mut has_partial_path = false;

    for replicate in 0..12 {
        let cells = Cells::new(&PAPER)
            .with_replicate(replicate)
            .with_tolerance(0.0, 3e-3);
        let triangle = Triangle::draw(&mut cells.stream("data"));
        let is_ambiguous = |weights: &Weights| {
            let [a, b] = [0.0, 1.0].map(|s| triangle.loss(weights, &direction, s, 0.0)[1]);
            f64::from((a - b).abs() > 1e-12)
        };
        let lengths = [0, 1, 2].map(|k| norm(&triangle.edge(k)));
        let fractions = [0, 1, 2].map(|k| triangle.mean(k, 128, &is_ambiguous));
        let expected = dot(&lengths, &fractions) / lengths.iter().sum::<f64>();
        has_partial_path |= (0.1..0.9).contains(&expected);

        let metrics = cells.run("paths", "loops=1 segments=3 slope-at-zero=0 kink=thin", &[]);
        metrics.assert("decided", expected);
    }
    assert!(has_partial_path);
}
