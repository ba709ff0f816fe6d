//! Tests of the solvers against their textbook updates, and against the reference solution.

use faer::linalg::solvers::Solve;
use faer::mat;
use harness_testkit::conformance::dataset;
use harness_testkit::{Cells, near};

use super::*;
use crate::solvers::{Step, gradient_descent, lbfgs, nesterov, sgd, svrg};

/// No parameter is 0 or 1, which could hide a missing factor.
const LAMBDA: f64 = 0.3;
const ALPHA: f64 = 0.7;

fn tiny() -> Problem {
    Problem {
        examples: mat![[1.0, -0.5, 0.3], [0.2, 0.8, -0.4]],
        lambda: LAMBDA,
    }
}

fn oracle(problem: &Problem) -> Oracle<'_> {
    Oracle::new(problem, ChaCha8Rng::seed_from_u64(1))
}

/// Returns ∇fᵢ(x) of the tiny problem from its definition.
fn gradient_of(i: usize, x: &Col<f64>) -> Col<f64> {
    let a = tiny().examples.col(i).to_owned();
    LAMBDA * x - &a / (1.0 + (a.transpose() * x).exp())
}

fn gradient(x: &Col<f64>) -> Col<f64> {
    (gradient_of(0, x) + gradient_of(1, x) + gradient_of(2, x)) / 3.0
}

/// Asserts a solver's iterate and its passes after three steps on the tiny problem.
#[track_caller]
fn assert_three_steps(start: impl Fn(&mut Oracle<'_>) -> Step, expected: &Col<f64>, passes: f64) {
    let problem = tiny();
    let (f, mut x) = (&mut oracle(&problem), Col::zeros(2));
    let mut step = start(f);
    (0..3).for_each(|_| step(f, &mut x));
    near(
        &[x[0], x[1], f.passes()],
        &[expected[0], expected[1], passes],
        1e-9,
    );
}

#[test]
fn gradient_descent_and_nesterov_follow_their_updates() {
    let mut x = Col::zeros(2);
    (0..3).for_each(|_| x -= ALPHA * gradient(&x));
    assert_three_steps(|f| gradient_descent(f, ALPHA), &x, 3.0);

    // The condition number is 1/αλ if α is the reciprocal of the smoothness.
    let root = (1.0 / (ALPHA * LAMBDA)).sqrt();
    let (mut x, mut previous) = (Col::zeros(2), Col::zeros(2));
    for _ in 0..3 {
        let y = &x + (root - 1.0) / (root + 1.0) * (&x - &previous);
        previous = x;
        x = &y - ALPHA * gradient(&y);
    }
    assert_three_steps(|f| nesterov(f, ALPHA), &x, 3.0);
}

#[test]
fn sgd_and_svrg_follow_their_updates() {
    let problem = tiny();
    let (mut shuffler, mut order) = (oracle(&problem), [0, 1, 2]);
    let (mut plain, mut reduced) = (Col::zeros(2), Col::zeros(2));
    for k in [1.0, 2.0, 3.0] {
        shuffler.shuffle(&mut order);
        let y = reduced.clone();
        for i in order {
            plain -= ALPHA / k * gradient_of(i, &plain);
            reduced -= ALPHA * (gradient_of(i, &reduced) - gradient_of(i, &y) + gradient(&y));
        }
    }
    assert_three_steps(|f| sgd(f, ALPHA), &plain, 3.0);
    assert_three_steps(|f| svrg(f, ALPHA), &reduced, 6.0);
}

#[test]
fn newton_solves_with_the_derivative_of_the_gradient() {
    let mut x = Col::zeros(2);
    for _ in 0..3 {
        let h = Mat::from_fn(2, 2, |i, j| {
            let e = Col::from_fn(2, |k| if k == j { 1e-5 } else { 0.0 });
            (gradient(&(&x + &e))[i] - gradient(&(&x - &e))[i]) / 2e-5
        });
        x -= h.partial_piv_lu().solve(gradient(&x));
    }
    // A pass for the first gradient, and then two for each step.
    assert_three_steps(newton, &x, 7.0);
}

#[test]
fn lbfgs_moves_along_the_direction_of_dense_bfgs() {
    let problem = tiny();
    let (f, mut x) = (&mut oracle(&problem), Col::zeros(2));
    let mut step = lbfgs(f);
    let identity = Mat::<f64>::identity(2, 2);
    let mut pairs: Vec<(Col<f64>, Col<f64>)> = Vec::new();
    for _ in 0..4 {
        let scale = |(s, y): &(Col<f64>, Col<f64>)| s.transpose() * y / y.squared_norm_l2();
        let mut h = pairs.last().map_or(1.0, scale) * &identity;
        for (s, y) in &pairs {
            let rho = 1.0 / (s.transpose() * y);
            let v = &identity - rho * (y * s.transpose());
            h = v.transpose() * h * &v + rho * (s * s.transpose());
        }

        let before = x.clone();
        step(f, &mut x);
        let (s, p) = (&x - &before, -(h * gradient(&before)));
        assert!((&s / s.norm_l2() - &p / p.norm_l2()).norm_l2() < 1e-9);
        assert!(problem.value(&x) < problem.value(&before));
        pairs.push((s, gradient(&x) - gradient(&before)));
    }
}

#[test]
fn the_reference_has_the_closed_form_of_one_example() {
    // f′(x) = λx − 1/(1 + eˣ) vanishes at x = ln 3 if λ = 1/(4 ln 3).
    let x = 3.0_f64.ln();
    let problem = Problem {
        examples: mat![[1.0]],
        lambda: 0.25 / x,
    };
    let expected = (4.0_f64 / 3.0).ln() + x / 8.0;
    near(&[minimum(&problem).unwrap()], &[expected], 1e-12);
}

/// This also tests every solver that you add.
#[test]
fn every_solver_approaches_the_reference() {
    let cells = Cells::new(&PAPER).with_dataset(dataset("breast-cancer"));
    let problem = "data=breast-cancer lambda=0.1";
    let minimum = cells.setup::<Instance>("logistic", problem).minimum;
    for (name, solver) in Solver::CHOICES {
        let step_size = match solver {
            Solver::Tuned(_) => "step-size=0.5",
            Solver::Untuned(_) => "",
        };
        let metrics = cells.run(
            "logistic",
            &format!("{problem} method={name} {step_size}"),
            &[0, 300],
        );
        metrics.assert_at(0, "suboptimality", 2.0_f64.ln() - minimum);
        let gap = metrics.value_at(300, "suboptimality");
        assert!(gap < 1e-5, "{name}: {gap}");
    }
}
