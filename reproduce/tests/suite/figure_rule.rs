//! The rule for figures tells the method of sgd-max-margin's Figure 2 from its neighbours.
//!
//! The runs come from a scalar implementation of that experiment, which can vary the step size and the batch, and takes
//! milliseconds where the paper's plain form takes seconds.

use harness_core::manifest::Manifest;
use harness_core::published::rule::{Curve, Design, Outcome, RunCurve, judge, summarise};
use harness_project::{BuildFacts, Config, Project};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

/// The products y·x of the figure's panel A. Their maximum margin is √2.
#[rustfmt::skip]
const SAMPLES: [[f64; 2]; 16] = [
    [0.5, 1.5], [0.5, 1.5], [1.5, 0.5], [1.5, 0.5], [1.44, 1.04], [2.84, 1.77], [1.54, 1.63], [1.86, 1.97],
    [1.87, 2.07], [1.74, 1.78], [2.18, 1.61], [1.28, 1.08], [2.48, 1.01], [1.09, 1.96], [2.76, 2.02], [1.08, 2.17],
];
const EPOCHS: u32 = 500_000;
const RUNS: u64 = 10;

type Weights = [f64; 2];

fn dot(a: Weights, b: Weights) -> f64 {
    a[0] * b[0] + a[1] * b[1]
}

/// Returns the square of the samples' largest singular value.
fn sigma_squared() -> f64 {
    let entry = |i: usize, j: usize| SAMPLES.iter().map(|x| x[i] * x[j]).sum::<f64>();
    let (a, b, d) = (entry(0, 0), entry(0, 1), entry(1, 1));
    f64::midpoint(a, d) + ((a - d) * (a - d) / 4.0 + b * b).sqrt()
}

/// Returns the weights after the first 100 epochs, and then every 5 %. Without a `seed`, each step takes all samples.
fn path(step_factor: f64, momentum: f64, seed: Option<u64>) -> Vec<(f64, Weights)> {
    let mut rng = seed.map(ChaCha8Rng::seed_from_u64);
    let batch = if rng.is_some() { 4 } else { SAMPLES.len() };
    let rate = step_factor / sigma_squared();

    let (mut w, mut velocity) = ([0.0; 2], [0.0; 2]);
    let (mut path, mut next) = (Vec::new(), 1);
    for epoch in 1..=EPOCHS {
        for _ in 0..SAMPLES.len() / batch {
            let mut step = [0.0; 2];
            for index in 0..batch {
                let x = SAMPLES[rng
                    .as_mut()
                    .map_or(index, |it| it.random_range(0..SAMPLES.len()))];
                let weight = rate / (1.0 + libm::exp(dot(w, x)));
                step = [0, 1].map(|i| step[i] + weight * x[i]);
            }
            velocity = [0, 1].map(|i| momentum * velocity[i] + (1.0 - momentum) * step[i]);
            w = [0, 1].map(|i| w[i] + velocity[i]);
        }
        if epoch == next {
            path.push((f64::from(epoch), w));
            next = EPOCHS.min(epoch + if epoch < 100 { 1 } else { epoch / 20 });
        }
    }
    path
}

/// Returns the metric of a curve at the weights `w` of a run that ends at `last`.
fn metric(curve: &str, w: Weights, last: Weights) -> f64 {
    let margins = SAMPLES.iter().map(|x| dot(w, *x));
    match curve {
        "figure-2-loss" => margins.map(|it| libm::log1p(libm::exp(-it))).sum::<f64>() / 16.0,
        "figure-2-norm" => (dot(w, w) / dot(last, last)).sqrt(),
        "figure-2-margin" => {
            2_f64.sqrt() - margins.fold(f64::INFINITY, f64::min) / dot(w, w).sqrt()
        }
        _ => panic!("unknown curve {curve}"),
    }
}

/// Judges all three curves against SGD, or against full-batch descent, each with and without momentum.
fn outcome(manifest: &Manifest, step_factor: f64, is_full_batch: bool) -> Outcome {
    let seeds: Vec<Option<u64>> = if is_full_batch {
        vec![None]
    } else {
        (0..RUNS).map(Some).collect()
    };
    let paths = |momentum| -> Vec<_> {
        seeds
            .iter()
            .map(|it| path(step_factor, momentum, *it))
            .collect()
    };
    let (plain, with_momentum) = (paths(0.0), paths(0.9));
    let design = Design {
        is_deterministic: is_full_batch,
        ..Design::default()
    };

    let curves = manifest.curves.iter().filter(|it| it.source == "Figure 2");
    let curves = curves.map(|curve| {
        let run = |path: &Vec<(f64, Weights)>| {
            let last = path[path.len() - 1].1;
            let points = path
                .iter()
                .map(|(epoch, w)| (*epoch, metric(&curve.id, *w, last)));
            RunCurve {
                points: points.collect(),
                has_diverged: false,
            }
        };
        let ours = curve.data.series().flat_map(|(series, points)| {
            let is_plain = series.get("method").and_then(|it| it.as_text()) == Some("sgd");
            let paths = if is_plain { &plain } else { &with_momentum };
            let positions: Vec<f64> = points.iter().map(|(x, _)| *x).collect();
            summarise(
                &curve.data,
                &positions,
                design,
                &paths.iter().map(run).collect::<Vec<_>>(),
            )
        });
        Curve {
            published: curve.data.clone(),
            ours: ours.collect(),
            averaged: curve.averaged,
            reading_error: curve.reading_tolerance(),
        }
    });
    let curves: Vec<Curve> = curves.collect();
    assert_eq!(curves.len(), 3);
    judge(&curves).outcome
}

#[test]
fn only_the_papers_method_and_step_size_match_its_figure() {
    let config = Config::new(&[&sgd_max_margin::PAPER], BuildFacts::UNSTATED);
    let project = Project::discover(config).expect("the repository");
    let manifest = project.load_one("sgd-max-margin").expect("valid").manifest;

    let methods = [(1.0, false), (1.0, true), (0.5, false), (2.0, false)];
    let outcomes =
        methods.map(|(step_factor, is_full_batch)| outcome(&manifest, step_factor, is_full_batch));
    assert_eq!(
        outcomes,
        [
            Outcome::Matched,
            Outcome::Missed,
            Outcome::Missed,
            Outcome::Missed
        ]
    );
}
