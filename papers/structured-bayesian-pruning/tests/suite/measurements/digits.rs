//! The runners `results` and `removal`, for every kind of noise and pruning.

use harness_numerics::random::uniform_below;
use harness_testkit::Metrics;

use super::trained::{Problem, Trained};
use super::units::highest;

/// Returns the weights that connect a kept unit to a kept unit or an output. Each costs one multiplication.
fn remaining_weights(problem: &Problem, trained: &Trained, is_kept: &[bool]) -> Vec<f64> {
    let mut masks = problem.by_layer(is_kept);
    masks.push(&[true; 10]);

    let mut weights = Vec::new();
    for (layer, masks) in trained.network.layers.iter().zip(masks.windows(2)) {
        for (unit, is_kept) in layer.units.iter().zip(masks[0]) {
            weights.extend(
                (0..unit.len())
                    .filter(|&j| *is_kept && masks[1][j])
                    .map(|j| unit[j]),
            );
        }
    }
    weights
}

fn assert_results(problem: &Problem, axes: &str, trained: &Trained) -> Metrics {
    let metrics = problem.run("results", axes, &[]);
    let Trained {
        network, is_kept, ..
    } = trained;

    let pruned = network.pruned(is_kept);
    let accuracy = pruned.accuracy(&problem.test);
    metrics.assert("accuracy", accuracy);
    metrics.assert("change", accuracy - network.accuracy(&problem.test));
    metrics.assert("training-accuracy", pruned.accuracy(&problem.task.images));
    metrics.assert("difference", 0.0);

    let removed = |units: &[bool]| {
        units.iter().filter(|is_kept| !**is_kept).count() as f64 / units.len() as f64
    };
    metrics.assert("removed", removed(is_kept));
    metrics.assert("hidden-removed", removed(&is_kept[64..]));

    let all = remaining_weights(problem, trained, &vec![true; is_kept.len()]);
    let remaining = remaining_weights(problem, trained, is_kept);
    let nonzero = remaining.iter().filter(|weight| weight.abs() > 0.0).count();
    metrics.assert("factor", all.len() as f64 / remaining.len() as f64);
    metrics.assert(
        "factor-over-sparsity",
        nonzero as f64 / remaining.len() as f64,
    );
    metrics
}

fn assert_own_rule(problem: &Problem, axes: &str, trained: &Trained) -> Metrics {
    let metrics = assert_results(problem, &format!("{axes} pruning=own"), trained);
    let above = |limit| {
        trained
            .strengths
            .iter()
            .filter(|strength| **strength > limit)
            .count() as f64
    };
    metrics.assert("separation", above(2.0) / above(0.5));
    metrics
}

#[test]
fn sbp_removes_noisy_units_and_scales_the_others_by_their_mean() {
    let mut ratios = Vec::new();
    for depth in 1..=3 {
        let problem = Problem::with_hidden_layers(depth);
        let trained = problem.sbp();
        let metrics = assert_own_rule(&problem, "noise=units", &trained);
        assert!(metrics.value("hidden-removed") > 0.0 && metrics.value("accuracy") > 0.5);
        ratios.extend(trained.strengths);
    }

    for range in [0.9..1.0, 1.0..1.1] {
        assert!(
            ratios.iter().any(|ratio| range.contains(ratio)),
            "no unit tests the threshold in {range:?}"
        );
    }
}

#[test]
fn per_weight_noise_saves_only_the_multiplications_of_disconnected_units() {
    let problem = Problem::with_hidden_layers(1);
    let metrics = assert_own_rule(
        &problem,
        "noise=weights divergence-weight=0.6",
        &problem.weight_noise(0.6),
    );
    assert!(metrics.value("hidden-removed") > 0.0 && metrics.value("factor-over-sparsity") < 0.9);
}

#[test]
fn a_plain_network_keeps_all_units_unless_the_weakest_are_removed() {
    let problem = Problem::with_hidden_layers(2);
    let mut trained = problem.plain();
    assert_own_rule(&problem, "noise=none", &trained);

    trained.is_kept = highest(&trained.strengths, trained.strengths.len() * 60 / 100);
    let metrics = assert_results(&problem, "noise=none pruning=weakest", &trained);
    assert!(metrics.value("change") < 0.0);
}

#[test]
fn random_labels_replace_only_those_of_the_training_images() {
    let mut problem = Problem::with_hidden_layers(2);
    let rng = &mut problem.cells.substream("images", "labels");
    problem
        .task
        .images
        .classes
        .fill_with(|| uniform_below(rng, 10));
    assert_own_rule(&problem, "noise=none labels=random", &problem.plain());
}

#[test]
fn the_baselines_get_the_widths_that_sbp_chose() {
    let problem = Problem::with_hidden_layers(2);
    let sbp = problem.sbp();
    let widths = problem.kept_widths(&sbp.is_kept);
    assert_results(
        &problem,
        "noise=units pruning=scores",
        &problem.magnitude_pruned(&widths, true),
    );
    assert_results(
        &problem,
        "noise=units pruning=scores-untuned",
        &problem.magnitude_pruned(&widths, false),
    );

    let network = problem.retrained(&sbp.is_kept);
    assert_results(
        &problem,
        "noise=units pruning=from-scratch",
        &Trained { network, ..sbp },
    );
}

#[test]
fn uniform_pruning_keeps_the_largest_fraction_that_costs_no_more_than_sbp() {
    let cost = |widths: &[usize]| -> usize {
        widths
            .iter()
            .zip(widths[1..].iter().chain(&[10]))
            .map(|(m, n)| m * n)
            .sum()
    };
    for depth in [2, 3] {
        let problem = Problem::with_hidden_layers(depth);
        let budget = cost(&problem.kept_widths(&problem.sbp().is_kept));

        let candidates = (0..=1000).map(|per_mille| {
            let shrink = |width: &usize| ((width * per_mille) as f64 / 1000.0).round() as usize;
            problem.widths[..=depth]
                .iter()
                .map(shrink)
                .collect::<Vec<_>>()
        });
        let widths = candidates
            .filter(|widths| cost(widths) <= budget)
            .max()
            .expect("a candidate");
        assert_results(
            &problem,
            "noise=units pruning=equal-shares",
            &problem.magnitude_pruned(&widths, true),
        );
    }
}

#[test]
fn the_untuned_curve_removes_the_weakest_units_of_the_whole_network() {
    let problem = Problem::with_hidden_layers(2);
    for (noise, trained) in [("units", problem.sbp()), ("none", problem.plain())] {
        let metrics = problem.run(
            "removal",
            &format!("noise={noise} tuning=untuned"),
            &[37, 71],
        );
        for percent in [37, 71] {
            let count = (trained.strengths.len() * (100 - percent as usize)).div_ceil(100);
            let is_kept = highest(&trained.strengths, count);
            let remaining = trained
                .strengths
                .iter()
                .zip(&is_kept)
                .filter(|unit| *unit.1);

            metrics.assert_at(
                percent,
                "strength",
                remaining.fold(f64::INFINITY, |min, unit| unit.0.min(min)),
            );
            metrics.assert_at(
                percent,
                "accuracy",
                trained.network.pruned(&is_kept).accuracy(&problem.test),
            );
        }
    }
}

#[test]
fn the_tuned_curve_shrinks_every_layer_of_the_same_half_trained_network() {
    let problem = Problem::with_hidden_layers(2);
    let metrics = problem.run("removal", "noise=none tuning=tuned", &[23, 47, 71]);
    for percent in [23, 47, 71] {
        let shrink = |width: &usize| (width * (100 - percent as usize)).div_ceil(100);
        let widths: Vec<usize> = problem.widths.iter().map(shrink).collect();
        let Trained {
            network, is_kept, ..
        } = problem.magnitude_pruned(&widths, true);
        metrics.assert_at(
            percent,
            "accuracy",
            network.pruned(&is_kept).accuracy(&problem.test),
        );
    }
}
