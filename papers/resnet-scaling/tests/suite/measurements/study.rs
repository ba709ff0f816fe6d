//! The experiments that train a network at each depth and fit exponents.

use std::ops::RangeBounds;

use harness_testkit::conformance::dataset;

use super::cell::TestCell;
use super::formulas::{PowerLaw, median};
use super::naive_data::{Convolution, Sample, embed, generate_images, project, synthetic};
use super::naive_network::Metrics;
use super::naive_training::Trainer;

/// The expected results at one depth.
#[derive(Clone, Copy)]
struct Row {
    depth: usize,
    loss: f64,
    epochs: usize,
    is_converged: bool,
    metrics: Metrics,
    calibrated_error: f64,
    trend: f64,
    trend_by_sign: f64,
}

/// Trains and measures the cell's networks, which must have these depths.
fn recompute(cell: &TestCell, samples: &[Sample], depths: &[usize]) -> Vec<Row> {
    cell.assert_steps(depths);
    let smoothing = match (cell.text("smoothed"), cell.text("activation")) {
        ("", "relu") => "magnitudes",
        ("", _) => "signed",
        (smoothing, _) => smoothing,
    };

    let mut rows: Vec<Row> = Vec::new();
    for &depth in depths {
        let init = cell.substream("init", &format!("depth={depth}"));
        let order = cell.substream("order", &format!("depth={depth}"));
        let trained = match samples[0].x.len() {
            10 => Trainer::<10, 16>::new(cell, depth, init).train(samples, order),
            _ => Trainer::<25, 32>::new(cell, depth, init).train(samples, order),
        };
        let epochs = trained.losses.len();
        let loss = trained.losses[epochs - 1];
        let calibrated_error = match within(&rows, 16..).first() {
            Some(row) if cell.text("delta") != "layered" => {
                let c = row.depth as f64 * row.metrics.scale;
                trained.network.neural_error(c, samples)
            }
            _ => f64::NAN,
        };
        rows.push(Row {
            depth,
            loss,
            epochs,
            is_converged: loss < cell.number("tolerance"),
            metrics: trained.network.measure(samples),
            calibrated_error,
            trend: trained.network.trend_ratio(smoothing, samples),
            trend_by_sign: trained.network.trend_ratio("by-sign", samples),
        });
    }
    rows
}

fn within(rows: &[Row], depths: impl RangeBounds<usize>) -> Vec<Row> {
    rows.iter()
        .copied()
        .filter(|row| depths.contains(&row.depth))
        .collect()
}

fn converged(rows: &[Row]) -> Vec<Row> {
    rows.iter()
        .copied()
        .filter(|row| row.is_converged)
        .collect()
}

fn fit(rows: &[Row], metric: fn(Metrics) -> f64) -> PowerLaw {
    let points: Vec<_> = rows
        .iter()
        .map(|row| (row.depth as f64, metric(row.metrics)))
        .collect();
    PowerLaw::fit(&points)
}

fn slope(rows: &[Row], metric: fn(Metrics) -> f64) -> f64 {
    fit(rows, metric).exponent
}

fn alpha(rows: &[Row]) -> f64 {
    slope(rows, |m| 1.0 / m.scale)
}

fn beta(rows: &[Row]) -> f64 {
    slope(rows, |m| 1.0 / m.max_norm)
}

fn deepest(rows: &[Row], metric: fn(Metrics) -> f64) -> f64 {
    rows.iter()
        .max_by_key(|row| row.depth)
        .map_or(f64::NAN, |row| metric(row.metrics))
}

/// Checks the metrics that `study` and `power-laws` both record.
fn check_common_metrics(cell: &TestCell, rows: &[Row]) {
    for row in rows {
        cell.assert_at(row.depth, "training-loss", row.loss);
        cell.assert_at(row.depth, "scale", row.metrics.scale);
        cell.assert_at(row.depth, "max-norm", row.metrics.max_norm);
        cell.assert_at(row.depth, "root-sum-of-squares", row.metrics.total_norm);
        cell.assert_at(row.depth, "linear-reading", row.metrics.linear_error);
        cell.assert_at(row.depth, "neural-reading", row.metrics.neural_error);
    }

    cell.assert("unconverged", (rows.len() - converged(rows).len()) as f64);
    cell.assert("alpha-of-all", alpha(rows));
    cell.assert("beta-of-all", beta(rows));
    cell.assert("increment-slope-of-all", slope(rows, |m| m.increment_ratio));
    let ratio = deepest(rows, |m| m.neural_error / m.linear_error);
    cell.assert("neural-over-linear-of-all", ratio);
}

/// Checks all metrics of `study`.
fn check_study(cell: &TestCell, rows: &[Row]) {
    check_common_metrics(cell, rows);
    for row in rows {
        cell.assert_at(row.depth, "epochs", row.epochs as f64);
        cell.assert_at(row.depth, "increment-ratio", row.metrics.increment_ratio);
        cell.assert_at(row.depth, "path-variation", row.metrics.path_variation);
        cell.assert_at(row.depth, "bend", row.metrics.bend);
        cell.assert_at(row.depth, "trend-ratio", row.trend);
    }

    let most_epochs = rows.iter().map(|row| row.epochs).fold(0, usize::max);
    cell.assert("most-epochs", most_epochs as f64);
    cell.assert("alpha-of-converged", alpha(&converged(rows)));
    cell.assert("beta-of-converged", beta(&converged(rows)));
    cell.assert("middle-alpha", alpha(&within(rows, 256..=2580)));
    cell.assert("middle-beta", beta(&within(rows, 256..=2580)));

    // One network above the target loss voids the remaining metrics.
    let is_valid = rows.iter().all(|row| row.is_converged);
    let rows = if is_valid { rows } else { &[] };
    let shallow = within(rows, ..=256);
    let deep = within(rows, 512..);
    cell.assert("beta-fall", beta(&shallow) - beta(&deep));
    match cell.text("depths") {
        "shallow" => check_fits(cell, &shallow),
        "deep" => check_fits(cell, &deep),
        _ => check_fits(cell, rows),
    }
}

/// Checks the metrics that depend on the axis `depths`.
fn check_fits(cell: &TestCell, rows: &[Row]) {
    cell.assert("alpha", alpha(rows));
    cell.assert("beta", beta(rows));
    cell.assert("alpha-plus-beta", -slope(rows, |m| m.scale * m.max_norm));
    cell.assert("increment-slope", slope(rows, |m| m.increment_ratio));
    cell.assert("squares-slope", slope(rows, |m| m.total_norm));
    cell.assert("variation-slope", slope(rows, |m| m.weight_variation));
    cell.assert("path-slope", slope(rows, |m| m.path_variation));
    cell.assert("bend-slope", slope(rows, |m| m.bend));
    cell.assert("deepest-bend", deepest(rows, |m| m.bend));

    let linear_slope = slope(rows, |m| m.linear_error);
    cell.assert("linear-slope", linear_slope);
    cell.assert("linear-rate", linear_slope / (alpha(rows) - 1.0));
    let ratio = deepest(rows, |m| m.neural_error / m.linear_error);
    cell.assert("neural-over-linear", ratio);

    let (trends, by_sign) = within(rows, 64..)
        .iter()
        .map(|row| (row.trend, row.trend_by_sign))
        .unzip();
    cell.assert("own-trend", median(trends));
    cell.assert("own-trend-by-sign", median(by_sign));
}

/// Checks all metrics of `power-laws`.
fn check_power_laws(cell: &TestCell, rows: &[Row]) {
    check_common_metrics(cell, rows);
    for row in rows {
        let mean_norm = row.metrics.sum_norm / row.depth as f64;
        cell.assert_at(row.depth, "mean-norm", mean_norm);
        cell.assert_at(row.depth, "calibrated-reading", row.calibrated_error);
    }
    let last = rows[rows.len() - 1];
    let ratio = last.calibrated_error / last.metrics.linear_error;
    cell.assert("calibrated-over-linear-of-all", ratio);

    let shallow = within(rows, ..=256);
    let deep = within(rows, 512..);
    cell.assert("shallow-beta", beta(&shallow));
    cell.assert("deep-beta", beta(&deep));
    cell.assert("beta-of-sum", 1.0 - slope(rows, |m| m.sum_norm));
    cell.assert("shallow-beta-of-sum", 1.0 - slope(&shallow, |m| m.sum_norm));
    cell.assert("deep-beta-of-sum", 1.0 - slope(&deep, |m| m.sum_norm));

    cell.assert("scale-fit", fit(rows, |m| m.scale).r_squared);
    cell.assert("sum-fit", fit(rows, |m| m.sum_norm).r_squared);
    cell.assert("max-fit", fit(rows, |m| m.max_norm).r_squared);
    cell.assert("squares-slope", slope(rows, |m| m.total_norm));
    let losses = rows.iter().map(|row| row.loss).collect();
    cell.assert("median-loss", median(losses));
}

/// Checks `study` on the synthetic task, and returns the expected results.
fn check_synthetic(axes: &str, depths: &[usize]) -> Vec<Row> {
    let cell = TestCell::run("study", axes);
    let samples = synthetic(1024, 10, &mut cell.stream("data"));
    let rows = recompute(&cell, &samples, depths);
    check_study(&cell, &rows);
    rows
}

#[test]
fn shallow_and_deep_networks_are_fitted_together_and_apart() {
    let axes = "data=synthetic activation=tanh delta=shared steps=released tolerance=0.02 \
                max-epochs=9 min-depth=45 max-depth=724 depth-ratio=1.4142136";
    // The depths include the ends of both ranges, and one between them.
    let rows = check_synthetic(axes, &[45, 64, 90, 128, 181, 256, 362, 512, 724]);
    assert!(rows.iter().all(|row| row.is_converged));

    for range in ["shallow", "deep"] {
        let cell = TestCell::run("study", &format!("{axes} depths={range}"));
        check_study(&cell, &rows);
    }
    check_power_laws(&TestCell::run("power-laws", axes), &rows);
}

const CALIBRATED_NETWORKS: &str =
    "data=synthetic activation=tanh steps=released min-depth=8 max-depth=64 depth-ratio=2";

#[test]
fn the_neural_ode_takes_its_constant_from_16_layers() {
    let axes = format!("{CALIBRATED_NETWORKS} delta=shared tolerance=0.02 max-epochs=9");
    let cell = TestCell::run("odes", &axes);
    let samples = synthetic(1024, 10, &mut cell.stream("data"));
    let rows = recompute(&cell, &samples, &[8, 16, 32, 64]);
    for row in &rows {
        cell.assert_at(row.depth, "linear-reading", row.metrics.linear_error);
        cell.assert_at(row.depth, "neural-reading", row.metrics.neural_error);
        cell.assert_at(row.depth, "calibrated-reading", row.calibrated_error);
        assert_eq!(row.calibrated_error.is_nan(), row.depth <= 16);
    }

    let metrics = rows[3].metrics;
    let errors = [metrics.neural_error, rows[3].calibrated_error];
    cell.assert("neural-over-linear", errors[0] / metrics.linear_error);
    cell.assert("calibrated-over-linear", errors[1] / metrics.linear_error);
}

#[test]
fn the_calibrated_ode_is_exact_if_the_step_is_inverse_to_the_depth() {
    let axes = format!("{CALIBRATED_NETWORKS} delta=held tolerance=1e-9 max-epochs=1");
    let cell = TestCell::run("odes", &axes);
    cell.assert_at(64, "calibrated-reading", 0.0);

    // No network reached the target loss.
    cell.assert("calibrated-over-linear", f64::NAN);
}

#[test]
fn networks_that_miss_the_target_enter_only_the_fits_over_all_depths() {
    let axes = "data=synthetic activation=relu delta=layered steps=released tolerance=0.012 \
                max-epochs=3 min-depth=2 max-depth=64 depth-ratio=2";
    let rows = check_synthetic(axes, &[2, 4, 8, 16, 32, 64]);
    assert!((2..rows.len()).contains(&converged(&rows).len()));
    check_power_laws(&TestCell::run("power-laws", axes), &rows);
}

#[test]
fn a_single_network_above_the_target_voids_the_other_fits() {
    let axes = "data=synthetic activation=tanh delta=shared steps=released max-epochs=1 \
                min-depth=3 max-depth=27 depth-ratio=3";
    let unreachable = format!("{axes} tolerance=1e-9");
    let rows = check_synthetic(&unreachable, &[3, 9, 27]);
    assert!(converged(&rows).is_empty());
    check_power_laws(&TestCell::run("power-laws", &unreachable), &rows);

    let worst_loss = rows.iter().map(|row| row.loss).fold(0.0, f64::max);
    let rows = check_synthetic(&format!("{axes} tolerance={worst_loss}"), &[3, 9, 27]);
    assert_eq!(converged(&rows).len(), 2);
}

#[test]
fn each_architecture_optimiser_and_smoothing_is_applied() {
    for options in [
        "activation=nsp delta=shared steps=root",
        "activation=tanh delta=shared steps=descent",
        "activation=relu delta=one steps=small",
        "activation=identity delta=shared learning-rate=0.004",
        "activation=relu delta=layered steps=root",
        "activation=tanh delta=layered steps=released",
        "activation=tanh delta=layered steps=released smoothed=magnitudes",
    ] {
        let axes = format!(
            "data=synthetic tolerance=0.1 max-epochs=50 min-depth=4 max-depth=400 \
             depth-divisor=4 depth-ratio=3 {options}"
        );
        let rows = check_synthetic(&axes, &[9, 27, 81]);
        assert!(rows.iter().all(|row| row.is_converged), "{options}");
    }
}

#[test]
fn the_middle_fit_ends_at_2580_layers() {
    let axes = "data=synthetic activation=tanh delta=shared steps=released tolerance=0.01 \
                max-epochs=0 min-depth=2048 max-depth=3250 depth-ratio=1.25992105";
    let cell = TestCell::run("study", axes);
    cell.assert_steps(&[2048, 2580, 3250]);

    let samples = synthetic(64, 10, &mut cell.stream("data"));
    let max_norms = [2048, 2580].map(|depth| {
        let init = cell.substream("init", &format!("depth={depth}"));
        let network = Trainer::<10, 16>::new(&cell, depth, init).network();
        (depth as f64, network.measure(&samples).max_norm)
    });
    cell.assert("middle-beta", -PowerLaw::fit(&max_norms).exponent);
}

const SMALL_NETWORKS: &str =
    "activation=tanh delta=shared steps=released min-depth=3 max-depth=9 depth-ratio=3";

#[test]
fn a_trained_constant_moves_by_the_learning_rate_at_every_depth() {
    // While the weights are tiny, the gradient for c keeps its sign and only grows or shrinks slowly.
    // Adam then moves c from 1 by about its learning rate in each of an epoch's 32 steps.
    let axes = "data=synthetic activation=tanh delta=shared learning-rate=1e-4 tolerance=1e-9 \
                max-epochs=1 min-depth=4 max-depth=64 depth-ratio=4";
    let scales = |option: &str| {
        let cell = TestCell::run("study", &format!("{axes} trains-constant={option}"));
        cell.records.curves["scale"].values.clone()
    };

    let (with_constant, with_delta) = (scales("true"), scales("false"));
    assert_eq!(with_constant.len(), 3);
    for (index, depth) in [4.0, 16.0, 64.0].into_iter().enumerate() {
        let constant_steps = (depth * with_constant[index] - 1.0) / 1e-4;
        let delta_steps = (with_delta[index] - 1.0 / depth) / 1e-4;
        assert!((20.0..40.0).contains(&constant_steps), "{constant_steps}");
        crate::near(constant_steps / delta_steps, 1.0, 0.05);
    }
}

#[test]
fn a_given_initial_deviation_does_not_shrink_with_depth() {
    let axes = "data=synthetic activation=tanh delta=shared steps=released tolerance=0.01 \
                max-epochs=0 min-depth=64 max-depth=256 depth-ratio=4 initial-deviation=0.3";
    let cell = TestCell::run("study", axes);
    let norms = &cell.records.curves["root-sum-of-squares"].values;
    assert_eq!(norms.len(), 2);
    for (norm, depth) in norms.iter().zip([64.0_f64, 256.0]) {
        // The sampling error of 6,400 entries is 1 %.
        crate::near(norm / (100.0 * depth).sqrt(), 0.3, 0.01);
    }
}

#[test]
fn training_stops_when_the_loss_stalls() {
    let axes = format!("{SMALL_NETWORKS} data=synthetic tolerance=1e-9 max-epochs=500");
    let rows = check_synthetic(&axes, &[3, 9]);
    assert!(rows.iter().all(|row| row.epochs < 500));
}

#[test]
fn a_loss_that_overflows_ends_training_and_is_not_converged() {
    let axes = "data=synthetic activation=identity delta=shared learning-rate=1e20 tolerance=0.01 \
                max-epochs=9 min-depth=3 max-depth=9 depth-ratio=3";
    let cell = TestCell::run("study", axes);
    cell.assert("most-epochs", 1.0);
    cell.assert("unconverged", 2.0);
}

/// Returns the axes of a short study on other data.
fn axes_for(data: &str) -> String {
    format!("{SMALL_NETWORKS} data={data} tolerance=0.03 max-epochs=4")
}

#[test]
fn the_wide_task_has_the_size_of_the_digits() {
    let cell = TestCell::run("study", &axes_for("wide"));
    let samples = synthetic(1792, 25, &mut cell.stream("data"));
    check_study(&cell, &recompute(&cell, &samples, &[3, 9]));
}

#[test]
fn digits_pass_through_one_convolution() {
    let digits = dataset("digits");
    let cell = TestCell::run_on("study", &axes_for("digits"), Some(&digits));

    let rng = &mut cell.stream("data");
    let layers = [Convolution::draw(4, 1, rng)];
    let samples = embed(&digits, 1792, &layers, rng);
    check_study(&cell, &recompute(&cell, &samples, &[3, 9]));
}

#[test]
fn a_subset_of_mnist_passes_through_two_convolutions() {
    let images = generate_images("mnist-10k", 2100, 28);
    let cell = TestCell::run_on("study", &axes_for("mnist"), Some(&images));

    let rng = &mut cell.stream("data");
    let layers = [Convolution::draw(5, 2, rng), Convolution::draw(3, 2, rng)];
    let samples = embed(&images, 2048, &layers, rng);
    check_study(&cell, &recompute(&cell, &samples, &[3, 9]));
}

#[test]
fn a_table_is_standardised_balanced_and_projected() {
    let table = dataset("breast-cancer");
    let cell = TestCell::run_on("study", &axes_for("table"), Some(&table));
    let samples = project(&table, 896, &mut cell.stream("data"));
    check_study(&cell, &recompute(&cell, &samples, &[3, 9]));
}
