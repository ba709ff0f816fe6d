//! The time to reach accuracy ε on the cone.

use harness_numerics::kernels::{axpy, norm};
use harness_numerics::random::uniform;
use harness_testkit::{Cells, Metrics, near};
use libm::pow;
use pipeline_parallel_pprs::cone::Cone;
use pipeline_parallel_pprs::pprs::{Momentum, Objective, Pprs, simulated_ticks};

use super::{argmax, cells, max, min, normals};
use crate::PLAIN;

/// The maximum of the faces wⱼxⱼ and of ‖x‖ − 1 − a.
struct NaiveCone {
    weights: Vec<f64>,
    depth: f64,
    accuracy: f64,
    outer_gradients: f64,
}

impl NaiveCone {
    fn draw(cells: &Cells, dimension: usize, min_slope: f64, relative_accuracy: f64) -> Self {
        let rng = &mut cells.stream("instance");
        let draws: Vec<f64> = (0..dimension)
            .map(|_| uniform(rng, min_slope, 1.0))
            .collect();
        let weights: Vec<f64> = draws.iter().map(|draw| draw / max(&draws)).collect();

        // The minimiser −a/w has unit norm.
        let depth = 1.0 / norm(&weights.iter().map(|w| 1.0 / w).collect::<Vec<_>>());
        Self {
            weights,
            depth,
            accuracy: relative_accuracy * depth,
            outer_gradients: 0.0,
        }
    }

    fn pieces(&self, x: &[f64]) -> Vec<f64> {
        let faces = self.weights.iter().zip(x).map(|(w, x)| w * x);
        faces.chain([norm(x) - 1.0 - self.depth]).collect()
    }

    fn is_solved(&self, x: &[f64]) -> bool {
        max(&self.pieces(x)) <= self.accuracy - self.depth
    }

    /// Returns T = ⌈d^¼/ε⌉.
    fn horizon(&self) -> f64 {
        (pow(self.weights.len() as f64, 0.25) / self.accuracy).ceil()
    }

    fn accelerated_sweeps(&mut self, cells: &Cells, perturbations: usize) -> f64 {
        let d = self.weights.len();
        let gamma = pow(d as f64, -0.25) / (self.horizon() + 1.0);
        let mut run = Pprs::new(&vec![0.0; d], gamma, gamma, Momentum::GROWING);
        let rng = &mut cells.stream("noise");

        let solved = (1..=12 * self.horizon() as u32).find(|_| {
            run.step(self, &normals(rng, perturbations * d));
            self.is_solved(run.point())
        });
        solved.map_or(f64::INFINITY, f64::from)
    }

    fn subgradient_sweeps(&mut self, step_size: f64) -> f64 {
        let mut sum = vec![0.0; self.weights.len()];
        let mut run = Pprs::new(&sum, step_size, 0.0, PLAIN);

        let solved = (1..=12 * self.horizon() as u32).find(|&count| {
            axpy(1.0, run.point(), &mut sum);
            let mean: Vec<f64> = sum.iter().map(|sum| sum / f64::from(count)).collect();
            run.step(self, &[]);
            self.is_solved(run.point()) || self.is_solved(&mean)
        });
        solved.map_or(f64::INFINITY, f64::from)
    }

    /// Checks a cell with 30 stages and a checkpoint at 7.
    fn assert_costs(&self, metrics: &Metrics, sweeps: f64, copies: usize) {
        let d = self.weights.len() as f64;
        let depth_term = pow(d, 0.25) / self.accuracy;
        let work_term = pow(self.accuracy, -2.0);
        metrics.assert("depth-term", depth_term);
        metrics.assert("work-term", work_term);

        metrics.assert("sweeps", sweeps);
        metrics.assert("points", sweeps * copies as f64);
        metrics.assert("points-per-variable", sweeps * copies as f64 / d);
        metrics.assert("gradients-of-norm", self.outer_gradients);

        let time = |stages| sweeps * simulated_ticks(copies as u64, stages) as f64;
        metrics.assert_at(7, "time", time(7));
        metrics.assert_at(7, "law", 18.9 * depth_term + 2.6 * work_term);
        metrics.assert_at(7, "floor", 14.0 * d);
        metrics.assert("over-floor", time(30) / (60.0 * d));

        // A ratio of affine functions of Δ is largest at an end of the range.
        let ends = [
            time(1) / (d + d.sqrt()),
            time(1000) / (d + 1000.0 * d.sqrt()),
        ];
        metrics.assert("over-yardstick", max(&ends) / 2.0);
    }
}

impl Objective for NaiveCone {
    fn add_subgradient(&mut self, x: &[f64], weight: f64, sum: &mut [f64]) {
        let piece = argmax(&self.pieces(x));
        if piece < x.len() {
            sum[piece] += weight * self.weights[piece];
        } else {
            self.outer_gradients += 1.0;
            axpy(weight / norm(x), x, sum);
        }
    }
}

#[test]
fn each_method_pays_for_its_sweeps_and_points() {
    let problems = [
        ("dimension=37 variables=all", 37, 0.5, 0.5),
        ("dimension=12 variables=all", 12, 0.5, 0.5),
        ("dimension=5 variables=all", 5, 0.5, 0.5),
        ("dimension=44 variables=quarter", 11, 0.5, 0.25),
        ("dimension=20 variables=quarter", 5, 0.5, 0.25),
        ("dimension=12 variables=all least-slope=0.7", 12, 0.7, 0.5),
    ];
    for (replicate, (axes, dimension, min_slope, relative_accuracy)) in (0..).zip(problems) {
        let cells = cells(replicate);
        let draw = || NaiveCone::draw(&cells, dimension, min_slope, relative_accuracy);
        let run = |method| {
            cells.run(
                "cone",
                &format!("{axes} stages=30 method={method}"),
                &[7, 30],
            )
        };
        let copies = ((draw().horizon() + 1.0) / (dimension as f64).sqrt()).ceil() as usize;

        for (method, perturbations) in [("pprs", copies), ("one-copy", 1), ("unsmoothed", 0)] {
            let mut cone = draw();
            let sweeps = cone.accelerated_sweeps(&cells, perturbations);
            assert!(method != "pprs" || sweeps.is_finite());
            cone.assert_costs(&run(method), sweeps, perturbations.max(1));
        }

        let mut cone = draw();
        let sweeps = [1.0, 2.0, 4.0].map(|factor| cone.subgradient_sweeps(factor * cone.accuracy));
        cone.assert_costs(&run("subgradient"), min(&sweeps), 1);
    }
}

#[test]
fn far_from_the_origin_the_gradient_is_that_of_the_norm() {
    let mut sum = [1.0, 2.0];
    Cone::new(vec![1.0, 0.75]).add_subgradient(&[-3.0, -4.0], 0.5, &mut sum);
    near(&sum, &[0.7, 1.6], 1e-15);
}
