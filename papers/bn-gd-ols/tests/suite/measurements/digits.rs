//! The sweeps over learning rates on digits, and the ranges that are read from them.

use bn_gd_ols::PAPER;
use harness_core::Dataset;
use harness_numerics::kernels::squared_norm;
use harness_testkit::conformance::dataset;
use harness_testkit::{Cells, Metrics};
use kit_nets::{Activation, Network, Normalisation, Targets, Workspace};
use kit_tables::{Labelled, one_hot};
use kit_training::{Batches, Examples};
use libm::exp10;

const METHODS: [&str; 7] = [
    "plain",
    "centred",
    "normalised",
    "held",
    "one-rate",
    "adaptive",
    "centred-adaptive",
];
/// Two batches, and a remainder that each epoch omits.
const SAMPLES: usize = 110;
const HIDDEN: usize = 6;

fn first_digits() -> Dataset {
    let mut data = dataset("digits");
    data.rows = 340;
    data.values.truncate(data.rows * data.columns);
    data
}

fn sweep(cells: &Cells, method: &str, steps: usize) -> Metrics {
    let axes = format!(
        "method={method} hidden={HIDDEN} samples={SAMPLES} steps={steps} per-half-decade=3"
    );
    cells.run("digits", &axes, &(1..=31).collect::<Vec<_>>())
}

/// Returns the number of learning rates per decade, and the decimal logarithms of all rates.
fn grid(method: &str) -> (f64, Vec<f64>) {
    if matches!(method, "plain" | "centred") {
        (
            8.0,
            (-12..=4).map(|k| f64::from(k) / 8.0).chain([1.0]).collect(),
        )
    } else {
        (
            6.0,
            (-9..=18)
                .map(|k| f64::from(k) / 6.0)
                .chain([4.0, 5.0, 7.0])
                .collect(),
        )
    }
}

/// Returns the training and test images. Centring subtracts the training mean from both.
fn split(cells: &Cells, centred: bool) -> [Labelled; 2] {
    let mut parts = kit_training::digits(&first_digits(), SAMPLES, &mut cells.stream("samples"));
    if centred {
        for pixel in 0..64 {
            let mean = (0..SAMPLES)
                .map(|row| parts[0].row(row)[pixel])
                .sum::<f64>()
                / SAMPLES as f64;
            for part in &mut parts {
                part.inputs[pixel..]
                    .iter_mut()
                    .step_by(64)
                    .for_each(|x| *x -= mean);
            }
        }
    }
    parts
}

/// Returns the parameters after five steps of a method.
fn trained(
    cells: &Cells,
    network: &Network<f64>,
    images: &Labelled,
    method: &str,
    rate: f64,
) -> Vec<f64> {
    let layers = network.parameter_ranges();
    let mut start = network.normal(1.0, &mut cells.stream("weights"));
    start[layers[0].weights.clone()]
        .iter_mut()
        .for_each(|w| *w *= f64::sqrt(2.0));
    let mut rates = vec![rate; start.len()];
    if matches!(method, "normalised" | "held") {
        for layer in layers {
            rates[layer.scale.start..layer.shift.end].fill(0.1);
        }
    }

    let mut point = start.clone();
    let mut batches = Batches::of_epochs(SAMPLES, 50);
    let mut rng = cells.stream("batches");
    let mut squares = 0.0;
    for _ in 0..5 {
        let batch = images.select(batches.draw(&mut rng));
        let targets = Targets::Values(&one_hot(&batch.classes, 10));
        let mut gradient = vec![0.0; point.len()];
        network.add_gradient(
            &point,
            &batch.inputs,
            targets,
            1.0 / 50.0,
            &mut Workspace::default(),
            &mut gradient,
        );

        squares += squared_norm(&gradient);
        let divisor = if method.ends_with("adaptive") {
            squares.sqrt()
        } else {
            1.0
        };
        for (index, parameter) in point.iter_mut().enumerate() {
            *parameter -= rates[index] * gradient[index] / divisor;
        }

        if method == "held" {
            for (layer, units) in layers.iter().zip([HIDDEN, 10]) {
                let [initial, current] =
                    [&start, &point].map(|all| crate::lengths(&all[layer.weights.clone()], units));
                for (index, weight) in point[layer.weights.clone()].iter_mut().enumerate() {
                    *weight *= initial[index % units] / current[index % units];
                }
            }
        }
    }
    point
}

#[test]
fn every_method_reports_its_training_loss_and_its_error_on_the_other_images() {
    let cells = Cells::new(&PAPER).with_dataset(first_digits());
    for method in METHODS {
        let run = sweep(&cells, method, 5);
        let (_, exponents) = grid(method);
        assert_eq!(run.records.curves["rate"].values.len(), exponents.len());
        for (step, exponent) in (1..).zip(&exponents) {
            run.assert_at(step, "rate", exp10(*exponent));
        }

        let [train, test] = split(&cells, method.starts_with("centred"));
        let mut network =
            Network::dense(&[64, HIDDEN, 10], Activation::Relu { slope_at_zero: 0.0 });
        if matches!(method, "normalised" | "held" | "one-rate") {
            network = network.normalised(
                Normalisation {
                    floor: 0.0,
                    affine: true,
                },
                true,
            );
        }
        let point = trained(&cells, &network, &train, method, exp10(exponents[7]));

        let mut workspace = Workspace::default();
        network.forward(&point, &train.inputs, &mut workspace);
        let targets = Targets::Values(&one_hot(&train.classes, 10));
        run.assert_at(
            8,
            "loss",
            Examples {
                targets,
                ..Examples::from(&train)
            }
            .mean_loss(&mut workspace),
        );

        workspace.hold_statistics(true);
        network.forward(&point, &test.inputs, &mut workspace);
        run.assert_at(
            8,
            "error",
            100.0 - 100.0 * Examples::from(&test).accuracy(&workspace),
        );
    }
}

/// The result at one learning rate.
#[derive(Clone, Copy)]
struct Point {
    rate: f64,
    loss: f64,
    error: f64,
}

/// Returns a sweep's results, from the lowest training loss to the highest.
fn ranked(run: &Metrics) -> Vec<Point> {
    let curve = run.records.curves["rate"].points();
    let mut points: Vec<Point> = curve
        .map(|(step, rate)| Point {
            rate,
            loss: run.value_at(step, "loss"),
            error: run.value_at(step, "error"),
        })
        .collect();
    points.sort_by(|a, b| a.loss.total_cmp(&b.loss));
    points
}

#[test]
fn ranges_count_the_rates_up_to_1000_that_match_a_baseline_tuned_on_its_training_loss() {
    let [
        mut good_beyond_1000,
        mut needs_tolerance,
        mut beats_plain,
        mut tuning_differs,
    ] = [false; 4];
    for (replicate, steps) in [(0, 60), (1, 2), (2, 2), (3, 3), (4, 5), (5, 10)] {
        let cells = Cells::new(&PAPER)
            .with_replicate(replicate)
            .with_dataset(first_digits());
        let runs = METHODS.map(|method| sweep(&cells, method, steps));
        let (plain, centred) = (ranked(&runs[0])[0], ranked(&runs[1])[0]);

        for (method, run) in METHODS.iter().zip(&runs) {
            let points = ranked(run);
            let best = points[0];
            run.assert("best", best.loss);
            run.assert("best-plain", plain.loss);
            run.assert("tuned-error", best.error);
            run.assert("worst", points[points.len() - 1].loss);

            let (per_decade, _) = grid(method);
            let counted = || points.iter().filter(|point| point.rate < 1001.0);
            let as_low = counted()
                .take_while(|point| point.loss <= plain.loss)
                .count();
            let within = |margin| {
                counted()
                    .filter(|point| point.error - centred.error <= margin)
                    .count()
            };
            run.assert("decades", as_low as f64 / per_decade);
            run.assert("accurate-decades", within(1.0) as f64 / per_decade);

            let at_100 = points
                .iter()
                .find(|point| (99.0..101.0).contains(&point.rate));
            let ratio = at_100.map_or(f64::INFINITY, |point| point.loss / best.loss);
            run.assert(
                "loss-at-100",
                if best.loss <= plain.loss {
                    ratio
                } else {
                    f64::NAN
                },
            );

            good_beyond_1000 |= points
                .iter()
                .any(|point| point.rate > 1001.0 && point.error < centred.error);
            needs_tolerance |= within(0.5) < within(1.0) && within(1.0) < within(1.5);
            beats_plain |= as_low > 1 && ratio.is_finite();
            tuning_differs |= points.iter().any(|point| point.error < best.error);
        }
    }
    assert_eq!(
        [
            good_beyond_1000,
            needs_tolerance,
            beats_plain,
            tuning_differs
        ],
        [true; 4]
    );
}

#[test]
fn a_diverged_run_has_an_infinite_loss_and_error() {
    let run = sweep(
        &Cells::new(&PAPER).with_dataset(first_digits()),
        "one-rate",
        60,
    );
    run.assert_at(31, "loss", f64::INFINITY);
    run.assert_at(31, "error", f64::INFINITY);
}
