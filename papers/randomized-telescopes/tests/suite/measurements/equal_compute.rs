//! The comparisons at equal compute, on the ODE and in learning-rate tuning.

use std::array::from_fn;

use harness_testkit::Cells;
use libm::{log, pow};
use randomized_telescopes::PAPER;
use randomized_telescopes::descent::{Objective, Random};
use randomized_telescopes::ode::{Inference, Solver};
use randomized_telescopes::rates::RateTuning;
use randomized_telescopes::telescope::{Costs, Telescope};

use super::naive_sgd::{Settings, Sgd};

/// The budgets, in full loops. The last one includes a second tuning.
const BUDGETS: [u64; 4] = [0, 1, 3, 9];

/// One setting's metrics at one budget.
#[derive(Clone, Copy)]
struct Score {
    loss: f64,
    step_cost: f64,
    step_size: f64,
    clipped: f64,
}

/// The four problems of a cell.
struct Task<const N: usize> {
    axes: &'static str,
    problems: [Box<dyn Objective<N>>; 4],
    costs: Costs,
    start: [f64; N],
    bounds: [(f64, f64); N],
}

fn problem_rng(index: usize) -> Random {
    Cells::new(&PAPER).substream("problems", &format!("place={index}"))
}

fn ode(solver: Solver) -> Task<12> {
    let (axes, shortest) = match solver {
        Solver::Rk4 => ("problem=ode-rk4 full=16", 2),
        Solver::Euler => ("problem=ode-euler full=128", 16),
    };
    Task {
        axes,
        problems: from_fn(|i| {
            Box::new(Inference::random(solver, shortest, &mut problem_rng(i))) as _
        }),
        costs: Costs {
            last: 3,
            nested: false,
        },
        start: from_fn(|i| [0.0, log(0.1)][i / 6]),
        bounds: from_fn(|i| [(-3.0, 3.0), (-5.0, 0.0)][i / 6]),
    }
}

fn learning_rate() -> Task<2> {
    Task {
        axes: "problem=learning-rate full=128",
        problems: from_fn(|i| Box::new(RateTuning::random([4, 128], &mut problem_rng(i))) as _),
        costs: Costs {
            last: 5,
            nested: true,
        },
        start: [log(0.02), 0.1],
        bounds: [(-6.0, 0.65), (0.0, 3.0)],
    }
}

impl<const N: usize> Task<N> {
    fn scores(&self, settings: &Settings<N>) -> [Score; 4] {
        let full_loop = f64::from(1 << self.costs.last);
        let mut runs = [0, 1, 2, 3].map(|index| Sgd::new(&Cells::new(&PAPER), index, settings));

        BUDGETS.map(|budget| {
            let mut product = 1.0;
            let mut step_cost = 0.0;
            let mut clipped = 0.0;
            for (sgd, problem) in runs.iter_mut().zip(&self.problems) {
                while sgd.compute / full_loop < budget as f64 {
                    sgd.step(&**problem);
                }
                product *= problem.loss(&sgd.x);
                step_cost += sgd.settings.telescope.mean_cost() / full_loop;
                if settings.is_clipped && budget > 0 {
                    clipped += sgd.norms.iter().filter(|norm| **norm > 1.0).count() as f64
                        / sgd.norms.len() as f64;
                }
            }
            Score {
                loss: pow(product, 0.25),
                step_cost: step_cost / 4.0,
                step_size: settings.step_size,
                clipped: clipped / 4.0,
            }
        })
    }

    /// Checks that a cell reports the best of the initial `levels` and `step_sizes` at each budget. Returns the final score.
    fn check(
        &self,
        method: &'static str,
        levels: &[usize],
        axes: &str,
        step_sizes: &[f64],
    ) -> Score {
        let mut candidates = Vec::new();
        for &level in levels {
            for &step_size in step_sizes {
                candidates.push(self.scores(&Settings {
                    method,
                    telescope: match method {
                        "untuned" => Telescope::geometric(1.0, &self.costs),
                        _ => Telescope::fixed(level, &self.costs),
                    },
                    costs: self.costs,
                    step_size,
                    half_life: 20.0,
                    is_clipped: !axes.contains("clipping=false"),
                    start: self.start,
                    bounds: self.bounds,
                }));
            }
        }

        let axes = format!(
            "{} method={method} step-size={} {axes}",
            self.axes, step_sizes[0]
        );
        let metrics = Cells::new(&PAPER)
            .with_tolerance(1e-6, 0.0)
            .run("race", &axes, &BUDGETS);
        let best_at = |index: usize| {
            let scores = candidates.iter().map(|scores| scores[index]);
            scores
                .min_by(|a, b| a.loss.total_cmp(&b.loss))
                .expect("a setting")
        };
        for (index, budget) in BUDGETS.into_iter().enumerate() {
            let best = best_at(index);
            metrics.assert_at(budget, "loss", best.loss);
            metrics.assert_at(budget, "step-cost", best.step_cost);
            metrics.assert_at(budget, "best-step-size", best.step_size);
            if axes.contains("clipping") {
                metrics.assert_at(budget, "clipped", best.clipped);
            }
        }
        best_at(BUDGETS.len() - 1)
    }
}

fn half_decades(smallest: f64, count: u32) -> Vec<f64> {
    (0..count)
        .map(|index| smallest * pow(10.0, f64::from(index) / 2.0))
        .collect()
}

#[test]
fn telescopes_pay_for_their_levels_and_their_tuning() {
    for method in ["single-sample", "roulette", "released-roulette", "untuned"] {
        ode(Solver::Rk4).check(method, &[3], "", &half_decades(0.05, 2));
        learning_rate().check(method, &[5], "", &half_decades(0.05, 2));
    }
}

#[test]
fn fixed_loops_have_the_lengths_that_they_are_named_after() {
    let step_sizes = half_decades(0.05, 2);
    for (method, level) in [("four-steps", 1), ("full", 3)] {
        ode(Solver::Rk4).check(method, &[level], "", &step_sizes);
    }
    for (method, level) in [("sixteen-steps", 0), ("sixty-four-steps", 2), ("full", 3)] {
        ode(Solver::Euler).check(method, &[level], "", &step_sizes);
    }
    for (method, level) in [
        ("sixteenth-of-the-loop", 1),
        ("half-the-loop", 4),
        ("full", 5),
    ] {
        learning_rate().check(method, &[level], "", &step_sizes);
    }
}

#[test]
fn the_best_loop_is_chosen_in_hindsight_from_all_lengths() {
    let levels = [0, 1, 2, 3, 4, 5];
    let best = learning_rate().check("best-loop", &levels, "", &half_decades(0.1, 2));
    assert!(best.step_cost > 1.0 / 32.0 && best.step_cost < 1.0);

    // Many cheap steps win if the step size is tiny, and the full loop wins near the optimum.
    let best = ode(Solver::Rk4).check("best-loop", &levels[..4], "step-sizes=1", &[0.001]);
    assert!(best.step_cost < 0.2);
    let near_optimum = Task {
        axes: "problem=learning-rate full=128 near-optimum=true",
        start: [0.3, 1.3],
        ..learning_rate()
    };
    let best = near_optimum.check("best-loop", &levels, "step-sizes=1", &[0.2]);
    assert!(best.step_cost > 0.9);
}

#[test]
fn clipped_steps_are_counted_at_the_best_step_size() {
    let step_sizes = half_decades(0.03, 5);
    let best = learning_rate().check(
        "single-sample",
        &[5],
        "step-sizes=5 clipping=true",
        &step_sizes,
    );
    assert!(best.clipped > 0.1 && best.clipped < 0.99);
    assert!(step_sizes[1..4].contains(&best.step_size));

    learning_rate().check(
        "single-sample",
        &[5],
        "step-sizes=5 clipping=false",
        &step_sizes,
    );
}

#[test]
fn huge_steps_end_at_the_bounds_of_the_variables() {
    ode(Solver::Rk4).check("full", &[3], "step-sizes=1", &[300.0]);
    learning_rate().check("full", &[5], "step-sizes=1", &[30.0]);
}
