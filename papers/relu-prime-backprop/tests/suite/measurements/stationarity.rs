//! SGD on the regression with 17 weights, and at the spurious critical point.

use std::array::from_fn;

use harness_numerics::kernels::{axpy, dot, norm};
use harness_numerics::normal::Paired;
use harness_numerics::random::{uniform, uniform_below, unit};
use harness_testkit::{Cells, near};
use libm::{pow, sin};
use relu_prime_backprop::PAPER;
use relu_prime_backprop::arithmetic::{Arithmetic, Bits, FewBits};

use super::relu_prime;

type Vector = [f64; 17];

/// The derivatives at 0 of the even units, the odd units, the output and the absolute value.
type Kinks = [f64; 4];
const PLAIN: Kinks = [0.0, 0.0, 1.0, 0.0];

/// Returns the gradient of the mean absolute error.
fn gradient(theta: &Vector, points: &[[f64; 3]], kinks: Kinks) -> Vector {
    let mut mean = [0.0; 17];
    for [x, y, target] in points {
        let mut jacobian = [1.0; 17];
        for j in 0..4 {
            let z = theta[j] * x + theta[4 + j] * y + theta[8 + j];
            jacobian[8 + j] = theta[12 + j] * relu_prime(z, kinks[j % 2]);
            jacobian[j] = x * jacobian[8 + j];
            jacobian[4 + j] = y * jacobian[8 + j];
            jacobian[12 + j] = z.max(0.0);
        }

        let output = dot(&theta[12..], &jacobian[12..]);
        let residual = output - target;
        let inner = if output == 0.0 { kinks[2] } else { 1.0 };
        let outer = if residual == 0.0 {
            kinks[3]
        } else {
            residual.signum()
        };
        axpy(outer * inner / points.len() as f64, &jacobian, &mut mean);
    }
    mean
}

/// Returns the distance from 0 to a convex hull, by moving weight between pairs of vertices.
fn distance_to_hull(vertices: &[Vector]) -> f64 {
    let mut weights = vec![0.0_f64; vertices.len()];
    weights[0] = 1.0;
    let mut point = vertices[0];

    for _ in 0..20_000 {
        let products: Vec<f64> = vertices.iter().map(|vertex| dot(vertex, &point)).collect();
        let order = |a: &usize, b: &usize| products[*a].total_cmp(&products[*b]);
        let to = (0..vertices.len()).min_by(order).expect("a vertex");
        let from = (0..vertices.len())
            .filter(|k| weights[*k] > 0.0)
            .max_by(order)
            .expect("a weight");
        // A separating hyperplane certifies the result.
        if products[to] >= (1.0 - 1e-4) * dot(&point, &point) {
            return norm(&point);
        }

        let edge: Vector = from_fn(|i| vertices[to][i] - vertices[from][i]);
        let moved = weights[from].min(-dot(&point, &edge) / dot(&edge, &edge));
        weights[from] -= moved;
        weights[to] += moved;
        axpy(moved, &edge, &mut point);
    }
    panic!("no certificate at the distance {}", norm(&point));
}

struct Regression<'a> {
    cells: &'a Cells,
    points: Vec<[f64; 3]>,
    start: Vector,
}

impl<'a> Regression<'a> {
    fn draw(cells: &'a Cells, round: fn(f64) -> f64) -> Self {
        let label = |[x, y, noise]: [f64; 3]| sin(2.0 * x) + y.abs() / 2.0 + 0.3 * noise;
        Self::with_labels(cells, 40, label, round)
    }

    fn with_labels(
        cells: &'a Cells,
        count: usize,
        label: fn([f64; 3]) -> f64,
        round: fn(f64) -> f64,
    ) -> Self {
        let normals = |stream, count| -> Vec<f64> {
            let (mut rng, mut normal) = (cells.stream(stream), Paired::default());
            (0..count).map(|_| normal.draw(&mut rng)).collect()
        };
        let (data, start) = (normals("data", 3 * count), normals("start", 17));

        let draws = data.as_chunks::<3>().0.iter();
        let points = draws.map(|&[x, y, noise]| [x, y, label([x, y, noise])].map(round));
        Self {
            cells,
            points: points.collect(),
            start: from_fn(|i| round(0.7 * start[i])),
        }
    }

    fn sgd(&self, steps: u64, step_size: fn(f64) -> f64, kinks: Kinks) -> Vector {
        let mut rng = self.cells.stream("batches");
        let count = self.points.len() as u32;
        let mut theta = self.start;
        for k in 0..steps {
            let batch = [(); 4].map(|()| self.points[uniform_below(&mut rng, count) as usize]);
            axpy(
                -step_size(k as f64),
                &gradient(&theta, &batch, kinks),
                &mut theta,
            );
        }
        theta
    }

    /// Samples six gradients per parameter, uniformly in a ball.
    fn stationarity(&self, theta: &Vector, radius: f64) -> f64 {
        let (mut rng, mut normal) = (self.cells.stream("around"), Paired::default());
        distance_to_hull(&[(); 102].map(|()| {
            let direction: Vector = from_fn(|_| normal.draw(&mut rng));
            let scale = radius * pow(unit(&mut rng), 1.0 / 17.0) / norm(&direction);
            gradient(
                &from_fn(|i| theta[i] + scale * direction[i]),
                &self.points,
                PLAIN,
            )
        }))
    }
}

#[test]
fn stationarity_is_the_distance_to_the_hull_of_nearby_gradients() {
    let cells = Cells::new(&PAPER);
    let regression = Regression::draw(&cells, |value| value);
    let schedules: [fn(f64) -> f64; 3] = [
        |k| 30.0 / (300.0 + k),
        |_| 0.1,
        |k| 40.0 / pow(20.0 + k, 2.0),
    ];

    for (name, schedule) in ["vanishing", "constant", "summable"]
        .into_iter()
        .zip(schedules)
    {
        let checkpoints = [0, 30, 300, 3000];
        let metrics = cells.run(
            "approach",
            &format!("program=plain step-sizes={name} radius=0.03"),
            &checkpoints,
        );
        for step in checkpoints {
            let theta = regression.sgd(step, schedule, PLAIN);
            metrics.assert_at(step, "length", norm(&theta));

            let expected = regression.stationarity(&theta, 0.03);
            near(
                &[metrics.value_at(step, "stationarity")],
                &[expected],
                1e-3 * expected,
            );
        }
    }
}

#[test]
fn optional_axes_change_the_points_and_their_labels() {
    let cells = Cells::new(&PAPER);
    let label = |[x, y, noise]: [f64; 3]| x * y + 0.1 * noise;
    let regression = Regression::with_labels(&cells, 25, label, |value| value);
    let theta = regression.sgd(30, |_| 0.1, PLAIN);

    let axes = "program=plain step-sizes=constant radius=0.03 points=25 noise=0.1 target=product";
    let metrics = cells.run("approach", axes, &[30]);
    metrics.assert_at(30, "length", norm(&theta));
    let expected = regression.stationarity(&theta, 0.03);
    near(
        &[metrics.value_at(30, "stationarity")],
        &[expected],
        1e-3 * expected,
    );
}

#[test]
fn on_a_grid_the_first_step_depends_on_the_program() {
    let programs = [
        ("plain", PLAIN),
        ("slope-one", [1.0, 1.0, 1.0, 0.0]),
        ("rewritten", [1.0, 0.5, 0.0, -1.0]),
    ];
    let mut programs_differ = false;

    for replicate in 0..6 {
        let cells = Cells::new(&PAPER).with_replicate(replicate);
        let regression = Regression::draw(&cells, |value| (2.0 * value).round() / 2.0);
        let [a, b, c] = programs.map(|(program, kinks)| {
            let axes = format!("program={program} step-sizes=vanishing radius=0.03 spacing=0.5");
            let length = norm(&regression.sgd(1, |_| 0.1, kinks));
            cells
                .run("approach", &axes, &[1])
                .assert_at(1, "length", length);
            length.to_bits()
        });
        programs_differ |= a != b && b != c && c != a;
    }
    assert!(programs_differ);
}

#[test]
fn a_run_is_stuck_only_if_it_lands_exactly_on_zero() {
    let cells = Cells::new(&PAPER);
    for bits in [6, 53] {
        let format = FewBits::<f64>::new(Bits::try_from(f64::from(bits)).expect("a precision"));
        let mut rng = cells.stream("data");
        let (mut stuck, mut through) = (0.0, 0.0);

        for _ in 0..500 {
            let mut t = format.kept(uniform(&mut rng, 0.5, 1.0));
            let step_size = uniform(&mut rng, 0.01, 0.02);
            for _ in 0..55 {
                // The computed derivative is 1 for t > 0, and 0 at t = 0.
                if t >= 0.0 {
                    let step = format.kept(step_size * uniform(&mut rng, 0.5, 1.5));
                    t = format.kept(t - step * f64::from(t > 0.0));
                }
            }
            stuck += f64::from(t == 0.0) / 500.0;
            through += f64::from(t < 0.0) / 500.0;
        }
        assert!(stuck + through < 0.9, "some runs exhaust their steps");
        assert_eq!(stuck > 0.0, bits == 6);

        let metrics = cells.run(
            "artefact",
            &format!("runs=500 most-steps=55 bits={bits}"),
            &[],
        );
        metrics.assert("stuck", stuck);
        metrics.assert("through", through);
    }
}
