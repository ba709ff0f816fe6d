//! The accuracies of the classifiers, and their shortfall from tuned SGD.

use adagrad_norm::PAPER;
use adagrad_norm::digits::squares_of_units;
use adagrad_norm::methods::{Descent, Method};
use harness_cell::Dataset;
use harness_numerics::kernels::squared_norm;
use harness_numerics::random::{uniform_below, unit};
use harness_testkit::Cells;
use harness_testkit::conformance::dataset;
use harness_testkit::synthetic::{run_with_curves, run_with_scalars, statistic};
use kit_nets::{Activation, Network};
use kit_tables::shuffled;
use kit_training::{Batches, Examples, Training, digits};
use kit_vision::{Batch, Images, Layer, Sequential};

use super::mean;
use crate::{near, seeded_rng};

#[test]
fn on_digits_the_accuracy_is_of_the_test_images_and_the_loss_of_the_training_images() {
    let data = dataset("digits");
    let cells = Cells::new(&PAPER).with_dataset(data.clone());
    let split = digits(&data, 1400, &mut cells.stream("instance"));
    let [training, test] = split.each_ref().map(Examples::from);
    let network = Network::dense(&[64, 5, 10], Activation::Tanh);

    for (name, method) in [
        ("unit", Method::Unit),
        ("norm", Method::Norm),
        ("constant", Method::Constant),
        ("decaying", Method::Decaying),
        ("coordinate", Method::Coordinate),
    ] {
        let mut weights = network.normal(1.0, &mut cells.stream("weights"));
        let mut oracle = Training::new(&network, training, Batches::with_replacement(1400, 7));
        let mut descent = Descent::new(method, 0.3, 0.6);
        let rng = &mut cells.stream("noise");
        for _ in 0..12 {
            let gradient = oracle.gradient(&weights, rng);
            if method == Method::Unit {
                let mut squares = gradient.to_vec();
                squares_of_units(&network, gradient, &mut squares);
                descent.step_each(&mut weights, gradient, squares.into_iter());
            } else {
                descent.step(&mut weights, gradient, squared_norm(gradient));
            }
        }

        let axes = format!("method={name} step-size=0.3 start=0.6 hidden=5 batch=7 steps=12");
        let metrics = cells.run("digits", &axes, &[]);
        let workspace = &mut oracle.workspace;
        network.forward(&weights, training.inputs, workspace);
        metrics.assert("loss", training.mean_loss(workspace));
        network.forward(&weights, test.inputs, workspace);
        metrics.assert("accuracy", test.accuracy(workspace));
    }
}

/// Returns 1,800 training and 300 test images of 5 × 5 pixels. Their three classes overlap, so that a small change of
/// the weights changes some prediction.
fn synthetic_mnist() -> Dataset {
    let rng = &mut seeded_rng(1);
    let mut values = Vec::new();
    for _ in 0..2100 {
        let class = uniform_below(rng, 3);
        values.extend((0..25).map(|pixel| 0.5 * unit(rng) + 0.05 * f64::from(pixel % 3 == class)));
        values.push(class.into());
    }
    Dataset {
        name: "mnist".into(),
        rows: 2100,
        columns: 26,
        values,
    }
}

fn standardised(data: &Dataset) -> Images<'_> {
    Images::of(data)
        .expect("square images")
        .normalised(0.1307, 0.3081)
}

#[test]
fn mnist_accuracies_are_means_over_the_last_five_epochs() {
    let data = synthetic_mnist();
    let cells = Cells::new(&PAPER).with_dataset(data.clone());
    let images = standardised(&data);
    let logistic = (&[Layer::Dense(3)][..], vec![25; 3]);
    let two_layer = (
        &[Layer::Dense(100), Layer::Relu, Layer::Dense(3)][..],
        [vec![25; 100], vec![100; 3]].concat(),
    );

    for (setting, (layers, fan_ins), method, start) in [
        ("model=two-layer method=unit", &two_layer, Method::Norm, 0.3),
        (
            "model=two-layer method=constant",
            &two_layer,
            Method::Constant,
            1.6,
        ),
        ("model=logistic method=unit", &logistic, Method::Norm, 0.001),
        (
            "model=logistic method=decaying",
            &logistic,
            Method::Decaying,
            0.3,
        ),
        (
            "model=logistic method=coordinate",
            &logistic,
            Method::Coordinate,
            0.3,
        ),
    ] {
        let mut network = Sequential::without_biases([1, 5, 5], layers);
        let mut weights = network.initial(&mut cells.stream("weights"));
        let mut neurons = vec![Descent::new(method, 1.0, start); fan_ins.len()];
        let (mut batch, mut gradient) = (Batch::default(), weights.clone());
        let (mut training, mut test) = (Vec::new(), Vec::new());

        let rng = &mut cells.stream("noise");
        for _ in 0..7 {
            // The incomplete third batch is dropped.
            for rows in shuffled(600, rng)[..512].chunks(256) {
                let values = rows
                    .iter()
                    .map(|row| data.row(*row as usize))
                    .collect::<Vec<_>>()
                    .concat();
                let selected = Dataset {
                    name: "batch".into(),
                    rows: 256,
                    columns: 26,
                    values,
                };
                training.push(
                    network
                        .evaluate(&weights, &standardised(&selected))
                        .accuracy,
                );

                images.gather(rows, &mut batch);
                network.gradient(&weights, &batch, &mut gradient);
                weights = step_each_neuron(&mut neurons, fan_ins, &weights, &gradient);
            }
            test.push(
                network
                    .evaluate(&weights, &images.slice(1800..2100))
                    .accuracy,
            );
        }

        for (epochs, first) in [(3, 0), (7, 2)] {
            let axes = format!("{setting} start={start} epochs={epochs} examples=600");
            let step = epochs as u64;
            let metrics = cells.run("mnist", &axes, &[step]);
            metrics.assert_at(step, "accuracy", mean(&test[first..epochs]));
            metrics.assert_at(
                step,
                "training-accuracy",
                mean(&training[2 * first..2 * epochs]),
            );
        }
    }
}

/// Returns the weights after a step of a separate double-precision optimiser for each neuron.
fn step_each_neuron(
    neurons: &mut [Descent],
    fan_ins: &[usize],
    weights: &[f32],
    gradient: &[f32],
) -> Vec<f32> {
    let mut next = Vec::new();
    for (neuron, &fan_in) in neurons.iter_mut().zip(fan_ins) {
        let [mut x, g] = [weights, gradient].map(|all| {
            all[next.len()..][..fan_in]
                .iter()
                .copied()
                .map(f64::from)
                .collect::<Vec<_>>()
        });
        neuron.step(&mut x, &g, squared_norm(&g));
        next.extend(x.iter().map(|x| *x as f32));
    }
    next
}

#[test]
fn mnist_training_stops_only_if_every_gradient_entry_is_zero() {
    // A pixel at the mean is standardised to 0, so its weights have no gradient.
    let with_blank_pixels = |count: usize| {
        let mut data = synthetic_mnist();
        data.values
            .chunks_mut(26)
            .for_each(|row| row[..count].fill(0.1307));
        let axes = "model=logistic method=unit start=3 epochs=3 examples=60000";
        Cells::new(&PAPER)
            .with_dataset(data)
            .run("mnist", axes, &[1, 3])
    };
    let learning = with_blank_pixels(1);
    assert!(learning.value_at(3, "training-accuracy") > learning.value_at(1, "training-accuracy"));

    // A dead network predicts class 0, and keeps the accuracies of its first epoch.
    let data = synthetic_mnist();
    let in_class_0 = |rows: &[u32]| {
        mean(
            &rows
                .iter()
                .map(|row| f64::from(data.label(*row as usize) < 0.5))
                .collect::<Vec<_>>(),
        )
    };
    let order = shuffled(1800, &mut Cells::new(&PAPER).stream("noise"));
    let dead = with_blank_pixels(25);
    dead.assert_at(3, "accuracy", in_class_0(&(1800..2100).collect::<Vec<_>>()));
    dead.assert_at(3, "training-accuracy", in_class_0(&order[..7 * 256]));
}

#[test]
fn the_shortfall_compares_the_best_sgd_with_the_worst_start_up_to_one() {
    for (method, worst_start, best_sgd, best_accuracy) in [
        ("unit", 1.0, "method=constant start=10", 0.95),
        ("norm", 1e-6, "method=decaying start=0.3", 0.95),
        ("unit", 0.3, "method=constant start=1", 0.75),
    ] {
        let runs = [
            ("method=constant start=0.01".to_owned(), 0.1),
            (best_sgd.to_owned(), best_accuracy),
            ("method=decaying start=0.01".to_owned(), 0.2),
            (format!("method={method} start=0.01"), 0.99),
            (format!("method={method} start={worst_start}"), 0.8),
            (format!("method={method} start=0.1"), 0.9),
            (format!("method={method} start=1.3"), 0.5),
        ];
        let scalars = runs
            .each_ref()
            .map(|(axes, accuracy)| run_with_scalars(axes, &[("accuracy", *accuracy)]));
        let curves = runs.map(|(axes, accuracy)| {
            run_with_curves(&axes, &[1, 2], &[("accuracy", &[0.97, accuracy])])
        });
        for runs in [scalars, curves] {
            near(
                statistic(&PAPER, "shortfall", &runs),
                best_accuracy - 0.8,
                1e-12,
            );
        }
    }
}
