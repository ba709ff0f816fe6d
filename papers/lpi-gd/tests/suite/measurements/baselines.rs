//! The tuning and the oracle calls of SGD and SVRG.

use harness_numerics::random::uniform_below;
use lpi_gd::fast::stochastic::svrg::Svrg;
use lpi_gd::fast::stochastic::{Sgd, Terms};
use lpi_gd::problems::field::Field;
use lpi_gd::problems::logistic::{Label, Logistic, Rows};

use super::objective::add;
use super::problems::Problem;
use super::stream;

/// Eight checkpoints per decade, within a budget of 3,500 calls.
const CHECKPOINTS: [u64; 13] = [
    100, 133, 178, 237, 316, 422, 562, 750, 1000, 1334, 1778, 2371, 3162,
];

fn problems() -> [Problem; 4] {
    [
        Problem::line("varied", 100.0),
        Problem::line("fitted", 8.0),
        Problem::plane(),
        Problem::photograph(),
    ]
}

fn min(values: &[f64]) -> f64 {
    values.iter().copied().fold(f64::INFINITY, f64::min)
}

fn terms(problem: &Problem) -> Terms {
    let samples = &problem.mean.terms;
    Terms {
        rows: Rows {
            width: 10,
            features: samples.iter().flat_map(|term| term.phi.clone()).collect(),
            labels: samples.iter().map(|term| term.q).collect(),
        },
        order: (0..samples.len() as u32).collect(),
    }
}

/// Returns the mean gap of five runs at each checkpoint, for the last and the averaged iterates of
/// eight schedules.
fn sgd_gaps(problem: &Problem) -> Vec<[f64; 16]> {
    let terms = terms(problem);
    let mut gaps = vec![[0.0; 16]; CHECKPOINTS.len()];
    for run in 0..5 {
        let mut sgd = Sgd::new(
            stream("draws", &format!("sgd={run}")),
            problem.constants,
            10,
        );
        for (calls, gaps) in CHECKPOINTS.into_iter().zip(&mut gaps) {
            sgd.run_to(&terms, calls);
            for (index, gap) in gaps.iter_mut().enumerate() {
                *gap += problem.gap(&sgd.iterate(index)) / 5.0;
            }
        }
    }
    gaps
}

#[test]
fn the_gap_of_sgd_is_that_of_its_best_schedule_unless_it_is_untuned() {
    for problem in problems() {
        let tuned = problem.run("stochastic", "budget=3162");
        let untuned = problem.run("stochastic", "budget=3162 untuned=true");
        assert_eq!(tuned.records.curves["gap"].steps, CHECKPOINTS);
        for (calls, gaps) in CHECKPOINTS.into_iter().zip(sgd_gaps(&problem)) {
            tuned.assert_at(calls, "gap", min(&gaps));
            // The third schedule is the constant 1/L.
            untuned.assert_at(calls, "gap", gaps[2]);
        }
    }
}

/// The targets lie just above and just below the best gap of each checkpoint.
#[test]
fn sgd_arrives_when_its_best_schedule_does_or_spends_its_budget() {
    for problem in problems() {
        let best: Vec<f64> = sgd_gaps(&problem).iter().map(|gaps| min(gaps)).collect();
        for target in best.iter().flat_map(|gap| [0.999 * gap, 1.001 * gap]) {
            let arrival = best.iter().position(|gap| *gap <= target);
            let calls = arrival.map_or(f64::INFINITY, |index| CHECKPOINTS[index] as f64);
            let metrics = problem.race("sgd", target, "budget=3500");
            metrics.assert("calls", calls);
            metrics.assert("iterations", calls);
            metrics.assert("spent", calls.min(3162.0));
        }
    }
}

#[test]
fn sgd_has_a_budget_of_100_000_calls_by_default() {
    Problem::plane()
        .race("sgd", 1e-12, "")
        .assert("spent", 100_000.0);
}

/// Returns the calls and the gaps of one SVRG run, after every n/50 steps and at the end of each
/// epoch, until it reaches `target` or exceeds `max_calls`.
fn svrg(
    problem: &Problem,
    epoch: usize,
    step_size: f64,
    target: f64,
    max_calls: usize,
) -> Vec<(usize, f64)> {
    let f = &problem.mean;
    let rng = &mut stream("draws", "svrg");
    let mut theta = f.origin();
    let mut calls = 0;
    let mut history = Vec::new();
    loop {
        let snapshot = theta.clone();
        let full_gradient = f.gradient(&snapshot);
        calls += problem.distinct;

        for step in 1..=epoch {
            let term = &f.terms[uniform_below(rng, f.terms.len() as u32) as usize];
            let correction = add(&f.oracle(term, &theta), -1.0, &f.oracle(term, &snapshot));
            theta = add(&theta, -step_size, &add(&full_gradient, 1.0, &correction));
            calls += 2;

            if step % (problem.distinct / 50) == 0 || step == epoch {
                let gap = problem.gap(&theta);
                history.push((calls, gap));
                if gap <= target || calls > max_calls {
                    return history;
                }
            }
        }
    }
}

#[test]
fn svrg_takes_the_best_of_sixteen_settings_and_pays_for_its_snapshots() {
    let lines = [2.0, 8.0, 25.0, 100.0, 400.0].map(|sigma| Problem::line("varied", sigma));
    for problem in lines.into_iter().chain([Problem::photograph()]) {
        let [l, mu] = problem.constants;
        let sigma = (l / mu).round() as usize;
        let n = problem.distinct;
        let mut evaluations = Vec::new();
        for epoch in [2 * sigma, 8 * sigma, n.div_ceil(2), 2 * n] {
            for factor in [1.0, 0.5, 0.25, 0.1] {
                evaluations.extend(svrg(&problem, epoch, factor / l, 1e-10, 100 * n));
            }
        }

        for target in (9..30).map(|power| libm::pow(10.0, -f64::from(power) / 3.0)) {
            let arrivals = evaluations
                .iter()
                .filter(|(calls, gap)| *gap <= target && *calls <= 100 * n);
            let calls = arrivals
                .map(|(calls, _)| *calls as f64)
                .fold(f64::INFINITY, f64::min);
            let metrics = problem.race("svrg", target, "");
            metrics.assert("calls", calls);
            metrics.assert("spent", calls);
        }
    }
}

/// This also covers the settings that win on none of the problems above.
#[test]
fn the_grid_of_svrg_has_every_epoch_length_with_every_step_size() {
    let problem = Problem::line("varied", 100.0);
    let terms = terms(&problem);
    // A sum takes its features and labels from the rows, and only its constants from the loss.
    let loss = Logistic::even(
        Field::Cosines(vec![0.0; 10], vec![0.0; 10]),
        Label::Fitted,
        100.0,
    );
    let mean = loss.sum(&terms.rows, &[1.0 / 170.0; 170]);

    let mut runs = Svrg::grid(&stream("draws", "svrg"), &terms.rows, problem.constants).into_iter();
    for epoch in [200, 800, 85, 340] {
        for factor in [1.0, 0.5, 0.25, 0.1] {
            let mut run = runs.next().expect("sixteen runs");
            for (calls, gap) in svrg(&problem, epoch, factor / problem.constants[0], 0.0, 2000) {
                let (counted, theta) = run.advance(&terms, &mean);
                assert_eq!(counted, calls as u64);
                harness_testkit::near(&[problem.gap(&theta)], &[gap], 1e-12);
            }
        }
    }
}
