//! The solvers' ridge and restart. The module `inference` tests which iterate they return.

use deq_fixed_point::solvers::{Rule, Solver};
use harness_testkit::near;

#[test]
fn andersons_ridge_is_relative_to_the_mean_squared_residual() {
    // The first two residuals, r and s, are so close that the ridge decides their weights.
    let mut solver: Solver<f64> = Solver::new(Rule::Anderson, 1);
    for _ in 0..2 {
        solver.evaluate(|x, next| next[0] = x[0].map(|x| 3.0 + 0.9999 * x));
    }

    // The weight w of s minimises ((1 − w) r + w s)² + ridge ((1 − w)² + w²).
    let (r, s) = (3.0, 2.9997);
    let ridge = 1e-8 * f64::midpoint(r * r, s * s);
    let w = (r * (r - s) + ridge) / ((r - s) * (r - s) + 2.0 * ridge);
    near(&[solver.state[0][0] / (r + w * s)], &[1.0], 1e-6);
}

#[test]
fn a_restarted_solver_equals_a_new_one() {
    let solve = |solver: &mut Solver<f64>, evaluations| {
        for _ in 0..evaluations {
            solver.evaluate(|x, next| next[0] = x[0].map(libm::cos));
        }
        [solver.state[0][0], solver.best[0][0], solver.residual[0]]
    };

    for rule in [Rule::Plain, Rule::Anderson, Rule::Broyden] {
        let mut used = Solver::new(rule, 1);
        solve(&mut used, 5);
        used.restart();
        near(
            &solve(&mut used, 3),
            &solve(&mut Solver::new(rule, 1), 3),
            0.0,
        );
    }
}
