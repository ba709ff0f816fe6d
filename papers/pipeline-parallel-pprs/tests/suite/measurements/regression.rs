//! The errors of a regression after equal time.

use std::collections::BTreeSet;

use harness_numerics::kernels::{axpy, dot, norm};
use harness_numerics::normal::normal_vector;
use harness_numerics::spectrum::symmetric_eigenvalues;
use harness_testkit::{Cells, Metrics, near};
use libm::{exp10, pow};
use pipeline_parallel_pprs::pprs::{Momentum, Objective, Plan, Pprs, simulated_ticks};
use pipeline_parallel_pprs::regression::{Error, Regression};

use super::{argmax, argmin, cells, max, min, normals};
use crate::PLAIN;

// Both end in a partial block of the blocked product.
const ROWS: usize = 37;
const COLUMNS: usize = 10;
const STAGES: usize = 3;

/// Returns the rows of A, and the solution.
fn draw_system(cells: &Cells) -> (Vec<Vec<f64>>, Vec<f64>) {
    let rng = &mut cells.stream("instance");
    let unit = |vector: &[f64]| vector.iter().map(|x| x / norm(vector)).collect::<Vec<_>>();
    let rows = normal_vector(rng, 1.0, ROWS * COLUMNS)
        .chunks(COLUMNS)
        .map(unit)
        .collect();
    (rows, unit(&normal_vector(rng, 1.0, COLUMNS)))
}

#[test]
fn the_objective_aggregates_the_absolute_residuals_of_unit_rows() {
    let cells = cells(0);
    let (rows, solution) = draw_system(&cells);
    let [mut largest, mut mean] = [Error::Largest, Error::Mean]
        .map(|error| Regression::draw(error, ROWS, COLUMNS, &mut cells.stream("instance")));

    // Each row has the largest residual once, with either sign.
    for (row, offset) in rows.iter().zip([0.7, -1.3].into_iter().cycle()) {
        let mut point = solution.clone();
        axpy(offset, row, &mut point);
        let residuals: Vec<f64> = rows
            .iter()
            .map(|other| (offset * dot(row, other)).abs())
            .collect();
        assert_eq!(&rows[argmax(&residuals)], row);
        let expected = [max(&residuals), residuals.iter().sum::<f64>() / ROWS as f64];

        for (f, value) in [&mut largest, &mut mean].into_iter().zip(expected) {
            near(&[f.value(&point)], &[value], 1e-12);
            let mut sum = [2.0; COLUMNS];
            f.add_subgradient(&point, 0.3, &mut sum);
            for column in 0..COLUMNS {
                let mut shifted = point.clone();
                shifted[column] += 1e-7;
                near(
                    &[sum[column]],
                    &[2.0 + 0.3 * (f.value(&shifted) - value) / 1e-7],
                    1e-7,
                );
            }
        }
    }
}

#[test]
fn a_plan_may_use_the_whole_budget_but_no_more() {
    // With d = 16, nine sweeps have K = 3, and take 2(3 + 5 − 1) ticks each.
    let plan = Plan::within(126, 5, 16, 0.4);
    assert_eq!((plan.sweeps, plan.copies), (9, 3));
    near(&[plan.radius, plan.step_size], &[0.05, 0.125], 1e-15);
    assert_eq!(Plan::within(125, 5, 16, 0.4).sweeps, 8);
}

/// One problem and its time budget.
struct Comparison {
    cells: Cells,
    axes: String,
    f: Regression,
    lipschitz: f64,
    budget: u64,
}

impl Comparison {
    fn new(error: Error, budget: u64) -> Self {
        let cells = cells(0);
        let (rows, _) = draw_system(&cells);
        let second_moments: Vec<f64> = (0..COLUMNS * COLUMNS)
            .map(|i| {
                rows.iter()
                    .map(|row| row[i / COLUMNS] * row[i % COLUMNS])
                    .sum()
            })
            .collect();
        let spectral_norm =
            max(&symmetric_eigenvalues(&second_moments, COLUMNS).expect("finite")).sqrt();
        let (name, lipschitz) = match error {
            Error::Largest => ("largest", 1.0),
            Error::Mean => ("mean", spectral_norm / (ROWS as f64).sqrt()),
        };

        Self {
            axes: format!(
                "error={name} rows={ROWS} dimension={COLUMNS} stages={STAGES} budget={budget}"
            ),
            f: Regression::draw(error, ROWS, COLUMNS, &mut cells.stream("instance")),
            cells,
            lipschitz,
            budget,
        }
    }

    fn run(&self, axes: &str) -> Metrics {
        self.cells
            .run("regression", &format!("{} {axes}", self.axes), &[])
    }

    /// Returns the errors of the last and the mean iterate, at a multiple of the method's nominal step size.
    fn errors(&mut self, method: &str, factor: f64) -> [f64; 2] {
        let plan = Plan::within(self.budget, STAGES as u64, COLUMNS, 1.0);
        let naive_sweeps = self.budget / simulated_ticks(1, STAGES);
        let (sweeps, copies, nominal, momentum) = match method {
            "pprs" => (plan.sweeps, plan.copies, plan.radius, Momentum::GROWING),
            "unsmoothed" => (plan.sweeps, 0, plan.radius, Momentum::GROWING),
            "nag" => (
                naive_sweeps,
                0,
                1.0 / naive_sweeps as f64,
                Momentum::GROWING,
            ),
            _ => (naive_sweeps, 0, pow(naive_sweeps as f64, -0.5), PLAIN),
        };

        let mut sum = [0.0; COLUMNS];
        let mut run = Pprs::new(
            &sum,
            factor * nominal / self.lipschitz,
            plan.radius,
            momentum,
        );
        let rng = &mut self.cells.stream("noise");
        for _ in 0..sweeps {
            axpy(1.0, run.point(), &mut sum);
            run.step(&mut self.f, &normals(rng, copies as usize * COLUMNS));
        }
        [
            self.f.value(run.point()),
            self.f.value(&sum.map(|x| x / sweeps as f64)),
        ]
    }
}

#[test]
fn each_method_gets_the_best_step_size_of_its_own_grid() {
    let mut has_mean_won = false;
    for (method, factors) in [
        ("pprs", &[1.0, 3.0, 10.0][..]),
        ("unsmoothed", &[1.0, 3.0, 10.0]),
        ("subgradient", &[0.03, 0.1, 0.3, 1.0, 3.0]),
        ("nag", &[0.1, 0.3, 1.0, 3.0, 10.0]),
    ] {
        let mut winners = BTreeSet::new();
        for error in [Error::Largest, Error::Mean] {
            for budget in [20, 45, 100, 310, 1501, 6500] {
                let mut comparison = Comparison::new(error, budget);
                let mut errors = Vec::new();
                let mut last_errors = Vec::new();
                for &factor in factors {
                    let [last, mean] = comparison.errors(method, factor);
                    let is_baseline = ["subgradient", "nag"].contains(&method);
                    errors.push(if is_baseline { last.min(mean) } else { last });
                    last_errors.push(last);
                }
                winners.insert(argmin(&errors));
                has_mean_won |= min(&errors) < min(&last_errors);

                let metrics = comparison.run(&format!("method={method}"));
                metrics.assert("error", min(&errors));
                metrics.assert(
                    "share-left",
                    min(&errors) / comparison.f.value(&[0.0; COLUMNS]),
                );
            }
        }
        assert!(winners.len() > 1, "{method}");
    }
    assert!(has_mean_won);
}

#[test]
fn a_long_run_of_a_baseline_takes_its_smallest_step_size() {
    let mut comparison = Comparison::new(Error::Mean, 60_000);
    for (method, factor) in [("subgradient", 0.03), ("nag", 0.1)] {
        let [last, _] = comparison.errors(method, factor);
        comparison
            .run(&format!("method={method}"))
            .assert("error", last);
    }
}

#[test]
fn the_common_search_refines_the_best_half_decade() {
    let mut winners = Vec::new();
    for method in ["pprs", "subgradient", "nag"] {
        for budget in [45, 100, 310, 6500] {
            let mut comparison = Comparison::new(Error::Largest, budget);
            let metrics = comparison.run(&format!("method={method} refinements=3"));

            // Exponents are in sixteenths of a decade.
            let factor = |exponent: i32| exp10(f64::from(exponent) / 16.0);
            let mut error = |exponent| min(&comparison.errors(method, factor(exponent)));
            let coarse = [-48, -40, -32, -24, -16, -8, 0, 8, 16, 24];
            let mut best = coarse[argmin(&coarse.map(&mut error))];
            for spacing in [4, 2, 1] {
                let candidates = [best, best - spacing, best + spacing];
                best = candidates[argmin(&candidates.map(&mut error))];
            }

            metrics.assert("step-factor", factor(best));
            metrics.assert("error", error(best));
            winners.push(best);
        }
    }
    assert!(
        winners.iter().any(|best| best % 2 != 0),
        "the last refinement matters"
    );
}

#[test]
fn polyak_steps_report_the_best_iterate_within_the_budget() {
    for error in [Error::Largest, Error::Mean] {
        let mut f = Comparison::new(error, 0).f;
        let mut x = [0.0; COLUMNS];
        let mut values = vec![f.value(&x)];

        for sweeps in 1..15 {
            let mut gradient = [0.0; COLUMNS];
            f.add_subgradient(&x, 1.0, &mut gradient);
            axpy(-f.value(&x) / dot(&gradient, &gradient), &gradient, &mut x);
            values.push(f.value(&x));
            Comparison::new(error, 6 * sweeps + 5)
                .run("method=polyak")
                .assert("error", min(&values));
        }
        assert!(error == Error::Mean || values.windows(2).any(|pair| pair[1] > pair[0]));
    }
}
