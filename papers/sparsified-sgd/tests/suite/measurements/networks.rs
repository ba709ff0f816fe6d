//! The experiments on a network with one hidden layer: `training`, `digits-methods` and `arrival`.
//!
//! Gradients come from `FusedClassifier`, which has its own tests, because other rounding errors
//! could change the entries that top-k selects.

use std::f64::consts::PI;

use harness_testkit::{Cells, Metrics};
use kit_tables::Labelled;
use libm::log;
use sparsified_sgd::fast::fused_classifier::FusedClassifier;
use sparsified_sgd::problems::gradients::Gradients;

use super::naive_sgd::{Sgd, random_shards};
use super::vector::{add, gaussian, max, norm, scale, softmax};
use super::{cells, first_rows, stream};

/// The number of images. The 328 for training fill five steps of eight nodes with batches of eight.
const ROWS: usize = 410;
pub(super) const HIDDEN: usize = 6;
const PARAMETERS: usize = 65 * HIDDEN + (HIDDEN + 1) * 10;
const AXES: &str = "hidden=6 epochs=25 schedule=cosine step-size=0.2 percent=2";

/// The intended meaning of the axes.
#[derive(Clone, Copy)]
struct Setting {
    method: &'static str,
    /// The entries in a message; nine are 2 % of the 460 parameters.
    kept: usize,
    batch: usize,
    steps_per_epoch: f64,
    step_factor: f64,
    is_cosine: bool,
    momentum: f64,
    max_norm: f64,
    warms_up: bool,
}

const TOP_K: Setting = Setting {
    method: "topk-ef",
    kept: 9,
    batch: 8,
    steps_per_epoch: 5.0,
    step_factor: 1.0,
    is_cosine: true,
    momentum: 0.0,
    max_norm: f64::INFINITY,
    warms_up: false,
};
const DENSE: Setting = Setting {
    method: "dense",
    ..TOP_K
};

/// The state at the end of an epoch.
struct Epoch {
    loss: f64,
    accuracy: f64,
    steps: u64,
    bits_up: f64,
    bits_both: f64,
}

/// Returns the training and the test images. Every fifth image is for testing.
pub(super) fn split_digits() -> [Labelled; 2] {
    let mut parts = [(); 2].map(|()| Labelled {
        width: 64,
        inputs: Vec::new(),
        classes: Vec::new(),
    });
    for (index, row) in first_rows("digits", ROWS).iter().enumerate() {
        let part = &mut parts[usize::from(index % 5 == 4)];
        part.inputs.extend(scale(1.0 / 16.0, &row[..64]));
        part.classes.push(row[64] as u32);
    }
    parts
}

/// Draws He initialisation.
pub(super) fn initial_parameters() -> Vec<f64> {
    let rng = &mut stream("start", "");
    let mut v = Vec::new();
    for (inputs, outputs) in [(64, HIDDEN), (HIDDEN, 10)] {
        let weights = scale(
            (2.0 / inputs as f64).sqrt(),
            &gaussian(inputs * outputs, rng),
        );
        v.extend(weights.iter().map(|weight| f64::from(*weight as f32)));
        v.extend(vec![0.0; outputs]);
    }
    v
}

fn start(setting: Setting) -> Sgd {
    let v = initial_parameters();
    Sgd {
        batch: setting.batch,
        momentum: setting.momentum,
        ..Sgd::new(&v, &random_shards(328, 8), setting.method, setting.kept)
    }
}

/// Applies a layer that has one row of weights for each input, and then its biases.
fn affine(layer: &[f64], inputs: &[f64]) -> Vec<f64> {
    let width = layer.len() / (inputs.len() + 1);
    let mut outputs = layer[width * inputs.len()..].to_vec();
    for (input, weights) in inputs.iter().zip(layer.chunks(width)) {
        outputs = add(&outputs, *input, weights);
    }
    outputs
}

pub(super) fn loss_and_accuracy(v: &[f64], images: &Labelled) -> (f64, f64) {
    let (first, second) = v.split_at(65 * HIDDEN);
    let count = images.classes.len() as f64;
    let mut loss = 0.0;
    let mut correct = 0.0;
    for (pixels, &class) in images.inputs.chunks(64).zip(&images.classes) {
        let hidden: Vec<f64> = affine(first, pixels).iter().map(|x| x.max(0.0)).collect();
        let p = softmax(&affine(second, &hidden));
        let prediction = p.iter().position(|other| *other >= max(&p));
        loss -= log(p[class as usize]);
        correct += f64::from(prediction == Some(class as usize));
    }
    (loss / count, correct / count)
}

pub(super) fn gradient(model: &mut FusedClassifier, v: &[f64], rows: &[u32]) -> Vec<f64> {
    let mut g = vec![0.0; PARAMETERS];
    model.add_gradient(v, rows, 1.0, &mut g);
    g
}

fn cosine_step_size(step: u64, steps: u64) -> f64 {
    0.2 * (1.0 + libm::cos(PI * step as f64 / steps as f64)) + 0.003
}

/// Returns the states after 0 to 25 epochs.
fn train(setting: Setting) -> Vec<Epoch> {
    let [training, test] = split_digits();
    let mut model = FusedClassifier::new(&training, HIDDEN);
    let mut sgd = start(setting);
    let steps_in = |epochs: u32| (f64::from(epochs) * setting.steps_per_epoch) as u64;

    let mut history = Vec::new();
    for epoch in 0..=25 {
        if setting.warms_up {
            for node in &mut sgd.nodes {
                node.compressor.k = (PARAMETERS / 4_usize.pow(epoch)).max(9);
            }
        }
        for t in sgd.steps..steps_in(epoch) {
            let alpha = if setting.is_cosine {
                cosine_step_size(t, steps_in(25))
            } else {
                0.2
            };
            sgd.step(setting.step_factor * alpha, &mut |v, rows| {
                let g = gradient(&mut model, v, rows);
                scale((setting.max_norm / norm(&g)).min(1.0), &g)
            });
        }

        history.push(Epoch {
            loss: loss_and_accuracy(&sgd.v, &training).0,
            accuracy: loss_and_accuracy(&sgd.v, &test).1,
            steps: sgd.steps,
            bits_up: sgd.bits_up,
            bits_both: sgd.bits_up + sgd.bits_down,
        });
    }
    history
}

pub(super) fn digit_cells() -> Cells {
    cells().with_rows("digits", &first_rows("digits", ROWS))
}

fn assert_curves(metrics: &Metrics, history: &[Epoch], checkpoints: &[u64]) {
    for &epoch in checkpoints {
        let expected = &history[epoch as usize];
        metrics.assert_at(epoch, "loss", expected.loss);
        metrics.assert_at(epoch, "accuracy", expected.accuracy);
        metrics.assert_at(epoch, "megabits", expected.bits_up / 1e6);
    }
    metrics.assert(
        "bits-per-step",
        history[25].bits_up / history[25].steps as f64,
    );
}

fn assert_training(cells: &Cells, options: &str, setting: Setting) {
    let axes = format!("{AXES} method={} {options}", setting.method);
    let metrics = cells.run("training", &axes, &[0, 3, 25]);
    assert_curves(&metrics, &train(setting), &[0, 3, 25]);
}

#[test]
fn loss_is_measured_on_the_training_images_and_accuracy_on_the_others() {
    for method in [
        "dense",
        "topk-ef",
        "topk-noef",
        "randk-ef",
        "onebit-ef",
        "qsgd-1",
        "qsgd-7",
    ] {
        assert_training(&digit_cells(), "", Setting { method, ..TOP_K });
    }
}

#[test]
fn schedules_and_heuristics_take_effect() {
    let cells = digit_cells();
    assert_training(
        &cells,
        "schedule=constant",
        Setting {
            is_cosine: false,
            ..TOP_K
        },
    );
    assert_training(
        &cells,
        "heuristic=density-warm-up",
        Setting {
            warms_up: true,
            ..TOP_K
        },
    );
    for setting in [TOP_K, DENSE] {
        assert_training(
            &cells,
            "heuristic=clipping",
            Setting {
                max_norm: 0.5,
                ..setting
            },
        );
    }
}

#[test]
fn larger_batches_take_fewer_steps_that_are_at_most_four_times_as_long() {
    let setting = Setting {
        batch: 64,
        steps_per_epoch: 5.0 / 8.0,
        step_factor: 4.0,
        ..DENSE
    };
    assert_training(&digit_cells(), "larger=8", setting);
}

#[test]
fn mnist_has_scaled_pixels_and_batches_of_sixteen() {
    let rows: Vec<_> = first_rows("digits", ROWS)
        .iter()
        .map(|row| [scale(1.0 / 16.0, &row[..64]), vec![row[64]]].concat())
        .collect();
    let setting = Setting {
        batch: 16,
        steps_per_epoch: 2.0,
        ..TOP_K
    };
    assert_training(
        &cells().with_rows("mnist-10k", &rows),
        "images=mnist-10k",
        setting,
    );
}

/// Asserts the bits at which the logarithm of the loss, joined linearly between the checkpoints,
/// first reaches that of the target.
fn assert_crossing(metrics: &Metrics, history: &[Epoch], checkpoints: &[u64], target: f64) {
    let states: Vec<_> = checkpoints
        .iter()
        .map(|epoch| &history[*epoch as usize])
        .collect();
    let index = states
        .iter()
        .position(|state| state.loss <= target)
        .expect("the run reaches the target");
    let [before, after] = [states[index - 1], states[index]];
    let weight = (log(target) - log(after.loss)) / (log(before.loss) - log(after.loss));
    let megabits = |before: f64, after: f64| (weight * before + (1.0 - weight) * after) / 1e6;
    metrics.assert("megabits-up", megabits(before.bits_up, after.bits_up));
    metrics.assert("megabits-both", megabits(before.bits_both, after.bits_both));
}

#[test]
fn tuned_methods_count_bits_until_a_multiple_of_the_loss_of_untuned_dense_sgd() {
    let cells = digit_cells();
    let dense_loss = train(DENSE)[25].loss;
    let every_epoch: Vec<u64> = (0..=25).collect();
    let tenths = [0, 3, 5, 8, 10, 13, 15, 18, 20, 23, 25];

    for (options, method, multiple) in [
        ("method=dense compact=false", "dense", 2.0),
        ("method=topk-ef compact=false target=2.5", "topk-ef", 2.5),
        ("method=topk-ef compact=true target=2.5", "signs-ef", 2.5),
        ("method=qsgd-1 compact=true target=3", "qsgd-1", 3.0),
    ] {
        let axes = format!("{AXES} larger=2 momentum=0.4 step-factor=0.6 {options}");
        let history = train(Setting {
            method,
            batch: 16,
            steps_per_epoch: 2.5,
            step_factor: 1.2,
            momentum: 0.4,
            ..TOP_K
        });
        let target = multiple * dense_loss;

        let metrics = cells.run("digits-methods", &axes, &every_epoch);
        assert_curves(&metrics, &history, &every_epoch);
        assert_crossing(&metrics, &history, &every_epoch, target);
        assert_crossing(&cells.run("arrival", &axes, &[]), &history, &tenths, target);
    }
}

#[test]
fn the_plain_form_has_the_same_losses_and_bits() {
    let every_epoch: Vec<u64> = (0..=25).collect();
    // A run with momentum must stay with the optimised form, because the plain one has none.
    for (option, momentum) in [("", 0.0), ("momentum=0.4", 0.4)] {
        let history = train(Setting {
            kept: 1,
            momentum,
            ..TOP_K
        });
        let target = f64::midpoint(history[0].loss, history[25].loss);
        let multiple = target / train(DENSE)[25].loss;

        let axes = format!("{AXES} method=topk-ef percent=0.1 target={multiple} {option}");
        let metrics = digit_cells().run("plain-digits", &axes, &every_epoch);
        assert_curves(&metrics, &history, &every_epoch);
        assert_crossing(&metrics, &history, &every_epoch, target);
    }
}

#[test]
fn a_missed_target_costs_infinitely_many_bits() {
    for runner in ["digits-methods", "arrival"] {
        let metrics =
            digit_cells().run(runner, &format!("{AXES} method=dense target=0.5"), &[0, 25]);
        metrics.assert("megabits-up", f64::INFINITY);
        metrics.assert("megabits-both", f64::INFINITY);
    }
}
