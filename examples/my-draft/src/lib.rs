//! Stochastic gradient descent on logistic regression.

use harness_cell::dataset::Dataset;
use harness_cell::ranges::Positive;
use harness_cell::{CellContext, CellResult, Experiment, Paper, Runner};
use harness_numerics::elementary::{sigmoid, softplus};
use harness_numerics::kernels::{axpy, dot, norm};
use harness_numerics::random::uniform_below;
use serde::Deserialize;

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "my-paper",
    manifest: include_str!("../paper.toml"),
    experiments: &[Runner::of::<Training>("training")],
    checks: &[],
};

/// Takes one gradient step on the logistic loss of a signed row y·x.
pub fn step(weights: &mut [f64], row: &[f64], step_size: f64) {
    axpy(step_size * sigmoid(-dot(weights, row)), row, weights);
}

/// Returns y·x / ‖x‖ for each row's features x and label y = ±1.
fn signed_rows(table: &Dataset) -> Vec<Vec<f64>> {
    let row = |index: usize| {
        let features = table.features(index);
        let factor = (2.0 * table.label(index) - 1.0) / norm(features);
        features.iter().map(|x| factor * x).collect()
    };
    (0..table.rows).map(row).collect()
}

/// The experiment. Its fields are the axes.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct Training {
    step_size: Positive,
}

impl Experiment for Training {
    fn datasets(&self) -> Vec<&'static str> {
        vec!["breast-cancer"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let rows = signed_rows(cell.dataset("breast-cancer")?);
        let mut rng = cell.stream("rows")?;
        cell.run_steps(
            &mut vec![0.0; rows[0].len()],
            |weights| {
                let row = &rows[uniform_below(&mut rng, rows.len() as u32) as usize];
                step(weights, row, *self.step_size);
            },
            |weights, _step| {
                let total: f64 = rows.iter().map(|row| softplus(-dot(weights, row))).sum();
                [("loss", total / rows.len() as f64)]
            },
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_step_is_half_the_row_times_the_step_size() {
        let mut weights = [0.0; 2];
        step(&mut weights, &[1.0, -2.0], 0.1);
        harness_testkit::near(&weights, &[0.05, -0.1], 1e-15);
    }
}
