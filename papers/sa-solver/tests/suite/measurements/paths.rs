//! The strong error against a fine solution with the same noise.

use harness_numerics::kernels::{axpy, dot, norm};
use harness_numerics::normal::{fill_inverted, normal_vector};
use harness_testkit::Cells;
use libm::exp;
use sa_solver::PAPER;
use sa_solver::adams::Prediction;
use sa_solver::mixture::Mixture;
use sa_solver::schedule::Grid;

use super::samplers::{ADAMS_METHODS, denoised};
use crate::adams;

const PARTICLES: usize = 7;
const FINE_STEPS: usize = 24;

/// Returns each coarse step's ξ: the fine ones, decayed until its end, and scaled to variance 1.
fn coarse_noise(cells: &Cells, tau: f64, steps: usize) -> Vec<Vec<f64>> {
    let mut draws = [[0.0; PARTICLES]; FINE_STEPS];
    fill_inverted(&mut cells.stream("noise"), draws.as_flattened_mut());

    let merged = FINE_STEPS / steps;
    let fine = Grid::Lambda.points(FINE_STEPS);
    let decay = |k: usize| exp(-tau * tau * (fine[merged] - fine[k]));
    let weights: Vec<f64> = (1..=merged).map(decay).collect();

    let mut sums = vec![vec![0.0; PARTICLES]; steps];
    for (k, row) in draws.iter().enumerate() {
        let weight = weights[k % merged] / norm(&weights);
        axpy(weight, row, &mut sums[k / merged]);
    }
    sums
}

/// Runs the page's pseudo-code on each particle, at full order up to the last step.
fn endpoints(
    cells: &Cells,
    mixture: &Mixture,
    tau: f64,
    [predictor, corrector]: [usize; 2],
    steps: usize,
) -> Vec<f64> {
    let solver = adams(tau, Prediction::Data, predictor, corrector);
    let grid = Grid::Lambda.points(steps);
    let draws = coarse_noise(cells, tau, steps);

    let mut particles = normal_vector(&mut cells.stream("start"), 1.0, PARTICLES);
    for (particle, x) in particles.iter_mut().enumerate() {
        let mut history = denoised(mixture, grid[0], &[*x]);
        for (step, draws) in grid.windows(2).zip(&draws) {
            let (s, t) = (step[0], step[1]);
            let integral = |history: &[f64], count: usize| -> f64 {
                let used = history.len().saturating_sub(count)..history.len();
                let nodes = &grid[used.clone()];
                let values = history[used].iter().enumerate();
                values
                    .map(|(k, value)| solver.coefficient(nodes, k, [s, t]) * value)
                    .sum()
            };

            let base = dot(&solver.factors(s, t), &[*x, draws[particle]]);
            *x = base + integral(&history, predictor);
            history.extend(denoised(mixture, t, &[*x]));
            if corrector > 0 {
                *x = base + integral(&history, corrector);
            }
        }
    }
    particles
}

#[test]
fn path_errors_are_distances_from_the_fine_solution() {
    let cells = Cells::new(&PAPER);
    let wide = Mixture::draw(4, [0.1, 0.4], &mut cells.stream("data"));
    let sharp = Mixture::draw(8, [0.017, 0.1], &mut cells.stream("data"));
    for (data, mixture, tau) in [
        ("", &wide, 0.0),
        ("", &wide, 0.05),
        ("", &wide, 0.7),
        (" data=sharp-mixture", &sharp, 0.7),
    ] {
        let reference = endpoints(&cells, mixture, tau, [3, 4], FINE_STEPS);
        for (method, orders) in ADAMS_METHODS {
            let pairs = reference
                .iter()
                .zip(endpoints(&cells, mixture, tau, orders, 8));
            let mut errors: Vec<f64> = pairs.map(|(x, y)| (x - y).abs()).collect();
            errors.sort_by(f64::total_cmp);

            let axes = format!(
                "method={method} noise-level={tau} particles={PARTICLES} \
                 reference-steps={FINE_STEPS} steps=8{data}"
            );
            let metrics = cells.run("path-error", &axes, &[]);
            metrics.assert("rms-error", norm(&errors) / (PARTICLES as f64).sqrt());
            metrics.assert("typical-error", errors[PARTICLES / 2]);
        }
    }
}
