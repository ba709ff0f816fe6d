//! The ridge baselines and the penalties that they choose.

use benign_overfitting_time_series::PAPER;
use benign_overfitting_time_series::matrices::gram;
use benign_overfitting_time_series::ridge::Covariates;
use harness_numerics::dense::solve_positive_definite;
use harness_numerics::kernels::{axpy, dot};
use harness_numerics::normal::normal_vector;
use harness_testkit::Cells;

use super::design::{Design, Problem, TAIL_DRAWS, axes, correlations, identity, root};
use crate::columns;

const PENALTIES: [f64; 7] = [0.0, 1.0, 4.0, 16.0, 64.0, 256.0, 1024.0];

/// Returns the expected risk, averaged over the draws. A penalty κ is equivalent to the extra
/// columns √κ·I, which do not enter the risk.
fn expected_risk(cells: &Cells, problem: &Problem, penalty: f64) -> f64 {
    let risks = (0..TAIL_DRAWS).flat_map(|draw| {
        let mut design = problem.design(cells, draw, 0);
        let covariates = design.columns.len();
        design.push(&identity(problem.n), "white", penalty);
        design.variances[covariates..].fill(0.0);
        design.risks(&problem.target, &problem.noise)
    });
    risks.sum::<f64>() / TAIL_DRAWS as f64
}

/// Returns the sixteen response series y = Xβ + noise of one draw.
fn responses(cells: &Cells, problem: &Problem, design: &Design, draw: usize) -> Vec<Vec<f64>> {
    let n = problem.n;
    let mut rng = cells.substream("noise", &format!("samples={n} draw={draw}"));
    let white: Vec<Vec<f64>> = normal_vector(&mut rng, 1.0, 16 * n)
        .chunks(n)
        .map(Vec::from)
        .collect();
    let mut series = Design::default();
    series.push(&white, &problem.noise, 1.0);

    for y in &mut series.columns {
        for (beta, spike) in problem.target.iter().zip(&design.columns) {
            axpy(*beta, spike, y);
        }
    }
    series.columns
}

/// Returns the mean risk of b = Xᵀ(XXᵀ + κΥ)⁻¹y for the `assumed` Υ. Each response series gets the
/// penalty with the lowest leave-one-out error on the whitened data.
fn chosen_risk(cells: &Cells, problem: &Problem, assumed: &str, penalties: &[f64]) -> f64 {
    let n = problem.n;
    let (root, noise) = (root(assumed, n), correlations(assumed, n));
    let mut sum = 0.0;
    for draw in 0..TAIL_DRAWS {
        let design = problem.design(cells, draw, 0);
        let width = design.columns.len();
        let x = columns(&design.columns.concat(), n).concat();
        // Leave-one-out errors need only the Gram matrix, so all covariates can count as the tail.
        let whitened = Covariates {
            tail: &gram(&root.solve(&x, width), width),
            tail_variance: 0.0,
            spikes: &[],
            variances: &[],
        };

        for mut y in responses(cells, problem, &design, draw) {
            let error = |penalty| {
                whitened
                    .fit(penalty)
                    .expect("regular")
                    .errors(&[], &root.solve(&y, 1))[0]
            };
            let penalty = penalties
                .iter()
                .min_by(|a, b| error(**a).total_cmp(&error(**b)))
                .expect("a penalty");
            let mut matrix = gram(&x, width);
            axpy(*penalty, &noise, &mut matrix);
            assert!(solve_positive_definite(&matrix, &mut y));

            for (index, column) in design.columns.iter().enumerate() {
                let error = dot(column, &y) - problem.target.get(index).unwrap_or(&0.0);
                sum += design.variances[index] * error * error;
            }
        }
    }
    sum / (16 * TAIL_DRAWS) as f64
}

#[test]
fn ridge_gets_the_best_penalty_in_expectation_or_by_cross_validation() {
    let cells = Cells::new(&PAPER);
    for (processes, assumed) in [
        ("white/white/white", None),
        ("short/short/short", None),
        ("FI:0.4/MA:-1/FI:0.3", Some("AR:0.5")),
        ("AR:0.5/white/FI:0.4", Some("white")),
    ] {
        let setting = [processes, "square", "one"];
        let control = assumed.map_or(String::new(), |process| format!("assumed={process}"));
        let run = cells.run(
            "ridge",
            &format!("{} shortest=9 lengths=2 {control}", axes(setting)),
            &[1, 2],
        );

        for (step, n) in [(1, 9), (2, 18)] {
            let problem = Problem::new(&cells, setting, n);
            let risks = PENALTIES.map(|penalty| expected_risk(&cells, &problem, penalty));
            let best = (0..7)
                .min_by(|a, b| risks[*a].total_cmp(&risks[*b]))
                .unwrap();
            assert!(
                (1..6).contains(&best),
                "the best penalty is at an end of the grid"
            );
            let weighted = chosen_risk(
                &cells,
                &problem,
                assumed.unwrap_or(&problem.noise),
                &PENALTIES,
            );

            run.assert_at(step, "samples", n as f64);
            run.assert_at(step, "risk", risks[0]);
            run.assert_at(step, "ridge-risk", risks[best]);
            run.assert_at(step, "weighted-risk", weighted);

            if step == 2 {
                let exact = chosen_risk(&cells, &problem, "white", &[0.0]);
                run.assert("penalty", PENALTIES[best]);
                run.assert("over-ridge", risks[0] / risks[best]);
                run.assert(
                    "over-chosen",
                    exact / chosen_risk(&cells, &problem, "white", &PENALTIES),
                );
                run.assert("over-weighted", exact / weighted);
            }
        }
    }
}
