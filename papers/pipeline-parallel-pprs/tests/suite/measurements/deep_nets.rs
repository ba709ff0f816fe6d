//! The loss of a deep network after equal time.

use std::collections::BTreeSet;

use harness_numerics::random::uniform_below;
use pipeline_parallel_pprs::deep_nets::DeepNet;
use pipeline_parallel_pprs::noise::fill_normal;
use pipeline_parallel_pprs::pprs::{Momentum, Objective, Pprs, simulated_ticks};

use super::{argmin, cells, min, normals};
use crate::{near, seeded_rng};

#[test]
fn the_loss_is_the_mean_absolute_error_of_a_network_with_he_initialisation() {
    let rng = &mut seeded_rng(7);
    let samples = [(); 7].map(|()| (normals(rng, 8), f64::from(2 * uniform_below(rng, 2)) - 1.0));
    let draws = normals(rng, 20 * 256);

    let mut total = 0.0;
    for (mut x, label) in samples {
        let output = |x: &[f64], layer: usize, unit: usize, gain: f64| {
            let weights = draws[256 * layer + unit..].iter().step_by(16);
            (gain / x.len() as f64).sqrt() * x.iter().zip(weights).map(|(x, w)| x * w).sum::<f64>()
        };
        for layer in 0..19 {
            x = (0..16)
                .map(|unit| output(&x, layer, unit, 2.0).max(0.0))
                .collect();
        }
        total += (output(&x, 19, 0, 1.0) - label).abs();
    }

    let (net, weights) = DeepNet::draw(7, &mut seeded_rng(7));
    near(net.loss(&weights), total / 7.0, 1e-6);
}

#[test]
fn every_layer_gets_its_weighted_gradient() {
    let (mut net, weights) = DeepNet::draw(7, &mut seeded_rng(7));
    let mut gradient = vec![0.0; weights.len()];
    net.add_subgradient(&weights, 0.25, &mut gradient);

    // Scaling any layer scales the output alike, and the loss is locally linear in that scale.
    let mut scaled = weights.clone();
    scaled[..256].iter_mut().for_each(|weight| *weight *= 1.02);
    let derivative = (net.loss(&scaled) - net.loss(&weights)) / 0.02;
    for (layer, gradient) in weights.chunks(256).zip(gradient.chunks(256)) {
        let product: f32 = layer.iter().zip(gradient).map(|(w, g)| w * g).sum();
        near(f64::from(product) / derivative, 0.25, 0.002);
    }
}

/// Returns the mean loss on three samples over the last tenth of the sweeps, for each step size.
fn final_losses(replicate: u32, method: &str, budget: u64, step_sizes: &[f32]) -> Vec<f64> {
    let (perturbations, examples, momentum) = match method {
        "pprs" => (4, 12, 0.9),
        "nag" => (0, 3, 0.9),
        _ => (0, 3, 0.0),
    };
    let (mut net, start) = DeepNet::draw(3, &mut cells(replicate).stream("instance"));
    let sweeps = (budget / simulated_ticks(examples, 20)) as usize;
    let rng = &mut cells(replicate).stream("noise");
    let mut noises = vec![vec![0.0; perturbations * start.len()]; sweeps];
    noises.iter_mut().for_each(|noise| fill_normal(rng, noise));

    let mut means = Vec::new();
    for &step_size in step_sizes {
        let mut run = Pprs::new(&start, step_size, 0.003, Momentum::Constant(momentum));
        let mut losses = Vec::new();
        for noise in &noises {
            run.step(&mut net, noise);
            losses.push(net.loss(run.point()));
        }
        means.push(losses.iter().rev().take(sweeps / 10).sum::<f64>() / (sweeps / 10) as f64);
    }
    means
}

const WITH_MOMENTUM: [f32; 5] = [0.0003, 0.001, 0.003, 0.01, 0.03];

#[test]
fn each_method_reports_its_best_mean_loss_over_the_last_tenth_of_its_sweeps() {
    for (method, replicates, step_sizes) in [
        ("gradient-descent", 4, [0.001, 0.003, 0.01, 0.03, 0.1]),
        ("nag", 4, WITH_MOMENTUM),
        ("pprs", 1, WITH_MOMENTUM),
    ] {
        let mut winners = BTreeSet::new();
        for replicate in 0..replicates {
            let losses = final_losses(replicate, method, 1370, &step_sizes);
            let metrics = cells(replicate).run(
                "deep-nets",
                &format!("samples=3 budget=1370 method={method}"),
                &[],
            );
            metrics.assert("loss", min(&losses));
            winners.insert(argmin(&losses));
        }
        assert!(
            winners.iter().any(|winner| (1..4).contains(winner)),
            "{method}"
        );
    }
}
