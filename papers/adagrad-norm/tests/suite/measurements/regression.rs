//! Linear regression: the gradient norms of the paper's figures, and the steps to a tolerance.

use adagrad_norm::PAPER;
use adagrad_norm::methods::{Descent, Method, Problem, Run, Seen};
use adagrad_norm::quadratics::Diagonal;
use harness_cell::Outcome;
use harness_numerics::kernels::{axpy, dot, norm, squared_norm};
use harness_numerics::normal::normal_vector;
use harness_numerics::random::{select_front, uniform_below, unit};
use harness_numerics::spectrum::symmetric_eigenvalues;
use harness_testkit::Cells;
use libm::{exp2, pow};
use rand_chacha::ChaCha8Rng;

use super::{min, normals};

const ROWS: usize = 21;

/// ‖Ax − y‖²/(2m) as a function of the error x − x♮, which needs no targets.
#[derive(Clone)]
struct LeastSquares {
    rows: Vec<Vec<f64>>,
    initial_error: Vec<f64>,
    batch: usize,
    replacement: bool,
    rng: ChaCha8Rng,
}

impl LeastSquares {
    /// Draws a problem with x₀ = 0.
    fn draw(cells: &Cells, rng: &mut ChaCha8Rng, unknowns: usize, batch: usize) -> Self {
        let matrix = normal_vector(rng, 1.0, ROWS * unknowns);
        Self {
            rows: matrix.chunks(unknowns).map(<[_]>::to_vec).collect(),
            initial_error: normal_vector(rng, 1.0, unknowns)
                .iter()
                .map(|x| -x)
                .collect(),
            batch,
            replacement: false,
            rng: cells.stream("noise"),
        }
    }

    /// Returns the mean gradient of the first `count` rows.
    fn gradient(&self, count: usize, error: &[f64]) -> Vec<f64> {
        let mut gradient = vec![0.0; error.len()];
        for row in &self.rows[..count] {
            axpy(dot(row, error) / count as f64, row, &mut gradient);
        }
        gradient
    }
}

impl Problem for LeastSquares {
    fn start(&self) -> Vec<f64> {
        self.initial_error.clone()
    }

    fn sample(&mut self, step: u64, error: &[f64], gradient: &mut [f64]) -> Seen {
        if self.replacement {
            gradient.fill(0.0);
            for _ in 0..self.batch {
                let row = &self.rows[uniform_below(&mut self.rng, ROWS as u32) as usize];
                axpy(dot(row, error) / self.batch as f64, row, gradient);
            }
        } else {
            select_front(&mut self.rng, &mut self.rows, self.batch);
            gradient.copy_from_slice(&self.gradient(self.batch, error));
        }
        let full = step.is_multiple_of(5).then(|| self.gradient(ROWS, error));
        Seen {
            square: squared_norm(gradient),
            exact: full.map(|g| [dot(&g, error) / 2.0, squared_norm(&g)]),
        }
    }
}

#[test]
fn the_published_gradient_norm_is_that_of_all_rows_after_the_last_step() {
    let cells = Cells::new(&PAPER);
    for (setting, method, batch) in [
        ("method=norm batch=6", Method::Norm, 6),
        ("method=norm", Method::Norm, ROWS),
        ("method=constant batch=6", Method::Constant, 6),
        ("method=decaying", Method::Decaying, ROWS),
        ("method=coordinate batch=6", Method::Coordinate, 6),
    ] {
        let rng = &mut cells.stream("instance");
        let mut problem = LeastSquares::draw(&cells, rng, 34, batch);
        problem.replacement = batch < ROWS;
        problem
            .initial_error
            .iter_mut()
            .for_each(|error| *error += unit(rng));
        let run = Run::new(&mut problem, Descent::new(method, 2.5, 0.4), 0.0, 9);
        let [first, last] =
            [&problem.initial_error, &run.point].map(|x| norm(&problem.gradient(ROWS, x)));

        let axes = format!("{setting} rows={ROWS} unknowns=34 step-size=2.5 start=0.4 steps=9");
        let metrics = cells.run("published", &axes, &[]);
        metrics.assert("initial-loss", run.first);
        metrics.assert("gradient-norm", last);
        metrics.assert("relative-norm", last / first);
        metrics.assert("effective-step", 2.5 / run.descent.root());
    }
}

#[test]
fn a_run_with_an_exploding_gradient_has_diverged() {
    let axes = "method=constant rows=21 unknowns=34 step-size=650 start=0.01 steps=9";
    let metrics = Cells::new(&PAPER).run("published", axes, &[]);
    assert!(matches!(metrics.outcome, Outcome::Diverged { .. }));
}

/// The problems of the experiment `regression`.
struct Instance {
    mini_batch: LeastSquares,
    exact: Diagonal,
    smoothness: f64,
    gap: f64,
}

impl Instance {
    fn draw(cells: &Cells, unknowns: usize) -> Self {
        let rng = &mut cells.stream("instance");
        let mini_batch = LeastSquares::draw(cells, rng, unknowns, ROWS / 5);
        let rows = &mini_batch.rows;
        let gram: Vec<_> = rows
            .iter()
            .flat_map(|a| rows.iter().map(|b| dot(a, b)))
            .collect();
        let spectrum = symmetric_eigenvalues(&gram, ROWS).expect("a finite matrix");
        let eigenvalues: Vec<_> = spectrum.iter().map(|value| value / ROWS as f64).collect();
        let start = normals(rng, ROWS);
        Self {
            smoothness: super::max(eigenvalues.clone()),
            gap: eigenvalues
                .iter()
                .zip(&start)
                .map(|(h, x)| h * x * x / 2.0)
                .sum(),
            exact: Diagonal { eigenvalues, start },
            mini_batch,
        }
    }

    fn mini_batch_steps(&self, descent: Descent, tolerance: f64, limit: u64) -> f64 {
        Run::new(&mut self.mini_batch.clone(), descent, tolerance, limit).steps
    }

    fn tuned_mini_batch_steps(&self) -> f64 {
        min((-12..=4).map(|quarters| {
            let step_size = exp2(f64::from(quarters) / 4.0) / self.smoothness;
            self.mini_batch_steps(Descent::new(Method::Constant, step_size, 1.0), 1e-8, 600)
        }))
    }

    /// Returns the steps of exact gradient descent to a tolerance of 10⁻⁸, from the closed form of its gradients.
    fn descent_steps(&self, step_size: f64) -> f64 {
        let square = |steps: f64| -> f64 {
            let axes = self.exact.eigenvalues.iter().zip(&self.exact.start);
            axes.map(|(h, x)| h * h * x * x * pow(1.0 - step_size * h, 2.0 * steps))
                .sum()
        };
        let steps: Vec<_> = (0..4000).map(f64::from).collect();
        steps[steps.partition_point(|steps| square(*steps) >= 1e-8 * square(0.0))]
    }
}

#[test]
fn exact_steps_are_relative_to_the_best_constant_step_between_one_and_two_over_l() {
    let cells = Cells::new(&PAPER);
    // The best step size approaches 2/L as the matrix becomes square.
    for unknowns in [32, 42, 60, 200] {
        let instance = Instance::draw(&cells, unknowns);
        let Instance {
            smoothness: l, gap, ..
        } = instance;
        let tuned = min(
            (20..40).map(|twentieths| instance.descent_steps(f64::from(twentieths) / 20.0 / l))
        );

        let u = (gap / l).sqrt();
        for (setting, method, eta, start) in [
            (
                "method=norm measure=gap start=0.02",
                Method::Norm,
                0.6 * gap,
                0.02 * 0.6 * gap * l,
            ),
            (
                "method=late measure=root start=2.1",
                Method::Late,
                0.6 * u,
                2.1 * u * l,
            ),
        ] {
            let run = Run::new(
                &mut instance.exact.clone(),
                Descent::new(method, eta, start),
                1e-6,
                5000,
            );
            let root = run.descent.root();
            let axes = instance.exact.eigenvalues.iter().zip(&run.point);
            let last: f64 = axes.map(|(h, x)| h * x * x / 2.0).sum();
            assert!(run.steps.is_finite());

            let axes = format!(
                "{setting} rows={ROWS} unknowns={unknowns} step-size=0.6 tolerance=1e-6 mini-batch=false"
            );
            let metrics = cells.run("regression", &axes, &[]);
            metrics.assert("steps", run.steps);
            metrics.assert("tuned-steps", tuned);
            metrics.assert("relative-steps", run.steps / tuned);
            metrics.assert("law", 1.9 * tuned * (start / eta / l).max(1.0));
            metrics.assert("final-root", root / eta / l);
            metrics.assert("final-step", l * eta / root);
            metrics.assert("flow", 2.0 * eta * (root - start) / (gap - last));
        }
    }
}

#[test]
fn mini_batch_steps_are_relative_to_tuned_sgd_and_end_at_ten_times_its_steps() {
    let cells = Cells::new(&PAPER);
    let instance = Instance::draw(&cells, 90);
    let Instance {
        smoothness: l, gap, ..
    } = instance;
    let tuned = instance.tuned_mini_batch_steps();

    for (start, range) in [(0.02, 0.5..4.0), (32.0, 9.0..10.0), (36.0, 10.0..11.0)] {
        let ratio = instance.mini_batch_steps(
            Descent::new(Method::Norm, 0.3 * gap, start * 0.3 * gap * l),
            1e-7,
            10_000,
        ) / tuned;
        assert!(range.contains(&ratio), "{ratio}");

        let axes = format!(
            "method=norm measure=gap rows={ROWS} unknowns=90 step-size=0.3 start={start} \
             tolerance=1e-7 mini-batch=true"
        );
        let metrics = cells.run("regression", &axes, &[]);
        metrics.assert("tuned-steps", tuned);
        metrics.assert(
            "relative-steps",
            if ratio < 10.0 { ratio } else { f64::INFINITY },
        );
    }
}

#[test]
fn mini_batch_sgd_is_tuned_on_four_step_sizes_per_doubling() {
    let cells = Cells::new(&PAPER);
    // The best step size falls as the rows become orthogonal.
    for unknowns in [42, 60, 150, 400] {
        let axes = format!(
            "method=norm measure=gap rows={ROWS} unknowns={unknowns} step-size=0.3 start=0.02 \
             tolerance=0.1 mini-batch=true"
        );
        let tuned = Instance::draw(&cells, unknowns).tuned_mini_batch_steps();
        cells
            .run("regression", &axes, &[])
            .assert("tuned-steps", tuned);
    }
}
