//! Tests against the fact sheet's reference values, a naive implementation and identities, and of
//! invalid axis values.

mod measurements;
mod reference;

use harness_cell::{Axes, CheckView, Run};
use harness_testkit::near;
use harness_testkit::one::refuses_nonsense;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use width_noise_scale::PAPER;
use width_noise_scale::network::{Network, Parameterisation};
use width_noise_scale::sweep::{best_setting, train};
use width_noise_scale::tasks::{Examples, Task};

fn seeded_rng(seed: u64) -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(seed)
}

fn wide(values: &[f32]) -> Vec<f64> {
    values.iter().copied().map(f64::from).collect()
}

#[test]
fn a_small_network_has_its_reference_values() {
    let one = Examples {
        dimension: 2,
        inputs: vec![1.0, 2.0],
        classes: vec![0],
    };
    for (parameterisation, rate) in [
        (Parameterisation::Ntk, 0.5),
        (Parameterisation::Standard, 0.25),
    ] {
        let weights: [&[f32]; 2] = [&[1.0, -0.5, 0.5, 1.0], &[0.8, -0.3, 0.2, 0.6]];
        let mut network = Network::<2>::new(2, weights);
        for (steps, expected) in [
            (0, [1.9, 0.3]),
            (1, [2.344_561_80, -0.096_267_09]),
            (9, [3.412_835_77, -0.960_455_48]),
        ] {
            let rates = parameterisation.rates(rate, 2, 2);
            assert!(network.learn(&one, &vec![0; steps], 1, rates));
            near(&wide(&network.outputs(&[1.0, 2.0])), &expected, 1e-5);
        }
    }
}

/// Computes the mean loss naively, with W and V in one vector.
fn loss(weights: &[f64], width: usize, examples: &Examples) -> f64 {
    let (w, v) = weights.split_at(examples.dimension * width);
    let losses = examples.classes.iter().enumerate().map(|(example, class)| {
        let mut outputs = [0.0; 3];
        for unit in 0..width {
            let inputs = examples.input(example).iter().enumerate();
            let sum: f64 = inputs
                .map(|(i, u)| f64::from(*u) * w[i * width + unit])
                .sum();
            for (class, output) in outputs.iter_mut().enumerate() {
                *output += sum.max(0.0) * v[unit * 3 + class];
            }
        }
        let powers: f64 = outputs.iter().map(|output| libm::exp(*output)).sum();
        libm::log(powers) - outputs[*class]
    });
    losses.sum::<f64>() / examples.classes.len() as f64
}

#[test]
fn a_step_goes_along_the_differences_of_the_loss() {
    const WIDTH: usize = 11;
    let [examples, _] = Task::Teacher.draw(5, [4, 1], &mut seeded_rng(1));
    let draw =
        |seed, count| harness_numerics::normal::normal_vector(&mut seeded_rng(seed), 0.7, count);
    let start = [draw(2, 5 * WIDTH), draw(3, 3 * WIDTH)];
    let [w, v] = start.each_ref().map(|weights| {
        let weights = weights.iter().map(|weight| *weight as f32);
        weights.collect::<Vec<f32>>()
    });
    let mut network = Network::<3>::new(5, [&w, &v]);
    assert!(network.learn(&examples, &[0, 1, 2, 3], 4, [0.3, 0.2]));

    let weights = [wide(&w), wide(&v)].concat();
    let stepped = (0..weights.len()).map(|index| {
        let at = |distance: f64| {
            let mut weights = weights.clone();
            weights[index] += distance;
            loss(&weights, WIDTH, &examples)
        };
        let rate = if index < w.len() { 0.3 } else { 0.2 };
        (weights[index] - rate * (at(1e-5) - at(-1e-5)) / 2e-5) as f32
    });
    let stepped: Vec<f32> = stepped.collect();
    let (w, v) = stepped.split_at(w.len());
    let mut expected = Network::<3>::new(5, [w, v]);
    for example in 0..4 {
        let input = examples.input(example);
        let expected = wide(&expected.outputs(input));
        near(&wide(&network.outputs(input)), &expected, 1e-4);
    }
}

#[test]
fn parameterisations_agree_on_square_layers_and_full_batches_have_no_order() {
    let [examples, _] = Task::Product.draw(8, [64, 1], &mut seeded_rng(4));
    let start = Network::<2>::random([8, 8], 2.0, &mut seeded_rng(5));
    let order: Vec<usize> = (0..64).collect();
    let reversed: Vec<usize> = order.iter().rev().copied().collect();
    let outputs = |parameterisation: Parameterisation, rate, order: &[usize], batch| {
        let mut network = start.clone();
        let rates = parameterisation.rates(rate, 8, 8);
        assert!(network.learn(&examples, order, batch, rates));
        let outputs = (0..64).flat_map(|example| wide(&network.outputs(examples.input(example))));
        outputs.collect::<Vec<f64>>()
    };
    let ntk = outputs(Parameterisation::Ntk, 0.5, &order, 1);
    let standard = outputs(Parameterisation::Standard, 0.5 / 8.0, &order, 1);
    near(&ntk, &standard, 1e-5);
    let forwards = outputs(Parameterisation::Ntk, 8.0, &order, 64);
    let backwards = outputs(Parameterisation::Ntk, 8.0, &reversed, 64);
    near(&forwards, &backwards, 1e-4);
}

#[test]
fn a_training_that_diverges_counts_as_chance() {
    let data = Task::Teacher.draw(4, [20, 100], &mut seeded_rng(6));
    let network = Network::<3>::random([4, 8], 2.0, &mut seeded_rng(7));
    let order: Vec<usize> = (0..20).cycle().take(200).collect();
    let accuracy = train(network, &data, &order, 1, [1e30; 2]);
    near(&[accuracy], &[1.0 / 3.0], 1e-12);
}

fn accuracies(axes: &str) -> Vec<f64> {
    let axes = axes.split(' ').filter_map(|axis| axis.split_once('='));
    let run = harness_testkit::run(&PAPER, "batches", &axes.collect::<Vec<_>>());
    run.records.curves["accuracy"].values[1..].to_vec()
}

#[test]
fn accuracies_are_those_of_another_implementation() {
    let quick = "inputs=8 examples=128 tests=1000 epochs=40 smallest=0.0625 rates=7";
    let narrow = accuracies(&format!("{quick} width=8 networks=128"));
    let expected = [0.757, 0.851, 0.878, 0.871, 0.719, 0.512, 0.500];
    near(&narrow, &expected, 0.02);
    let wide = accuracies(&format!("{quick} width=128 networks=48"));
    let expected = [0.744, 0.788, 0.817, 0.834, 0.845, 0.858, 0.697];
    near(&wide, &expected, 0.02);
}

#[test]
fn the_best_setting_has_its_reference_value() {
    let settings = [0.25, 0.5, 1.0, 2.0, 4.0];
    let best = best_setting(&settings, &[0.70, 0.80, 0.81, 0.795, 0.50]);
    near(&[best], &[0.905_723_66], 1e-8);
    assert!(best_setting(&settings, &[0.1, 0.2, 0.3, 0.4, 0.5]).is_nan());
}

/// Builds a sweep whose accuracy peaks at an index from 1 to 6. The scales are ¼, ½, 1, …
fn sweep(batch: f64, width: f64, (index, highest): (usize, f64)) -> (Axes, Run) {
    let mut run = harness_testkit::run(&PAPER, "batches", &[]);
    for (name, unit) in [("scale", 1.0), ("rate", batch), ("accuracy", 0.0)] {
        let curve = run.records.curves.get_mut(name).expect("recorded");
        for (number, value) in curve.values.iter_mut().enumerate().skip(1) {
            *value = unit * libm::ldexp(1.0, number as i32 - 3);
        }
        if name == "accuracy" {
            curve.values[index + 1] = highest;
        }
    }
    (Axes::new().with("batch", batch).with("width", width), run)
}

#[test]
fn statistics_of_made_up_sweeps_are_known() {
    let value = |name: &str, runs: &[(Axes, Run)]| {
        let check = PAPER.checks.iter().find(|check| check.name == name);
        let runs = runs.iter().map(|(label, run)| (label.clone(), run));
        let runs = runs.collect();
        (check.expect("it is there").evaluate)(&CheckView { runs })
    };
    // At batch size 16 the best scale is half that at batch size 1, so the best rate is 8 times
    // larger.
    let sweeps = [
        sweep(1.0, 8.0, (2, 0.7)),
        sweep(1.0, 32.0, (4, 0.8)),
        sweep(16.0, 8.0, (1, 0.75)),
        sweep(16.0, 32.0, (3, 0.9)),
    ];
    near(&[value("power-of-batch", &sweeps)], &[0.75], 1e-12);
    // 16 times half the scale at both widths.
    near(&[value("power-of-largest-batch", &sweeps)], &[0.0], 1e-12);
    let batches = [&sweeps[0], &sweeps[2]].map(Clone::clone);
    near(&[value("largest-difference", &batches)], &[0.75], 1e-12);
    let widths = [&sweeps[0], &sweeps[1], &sweeps[3]].map(Clone::clone);
    near(&[value("gain-of-widest", &widths)], &[0.2], 1e-12);
    near(&[value("last-gain", &widths)], &[0.1], 1e-12);
}

/// The manifest and the fact sheet quote these exponents of the paper's points.
#[test]
fn the_published_optima_have_the_exponents_that_we_quote() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/published/figure-1.csv");
    let table = std::fs::read_to_string(path).unwrap();
    let logarithm = |text: &str| libm::log(text.parse().unwrap());
    let rows = table
        .lines()
        .skip(1)
        .map(|row| row.split_once(',').unwrap());
    let points: Vec<_> = rows.map(|(x, y)| (logarithm(x), logarithm(y))).collect();

    let slope = |points: &[_]| harness_numerics::line::fit_line(points).unwrap().slope;
    assert!((slope(&points) - 0.66).abs() < 0.006);
    assert!((slope(&[points[0], points[2], points[4]]) - 0.70).abs() < 0.006);
}

#[test]
fn nonsense_is_refused_by_name() {
    refuses_nonsense(
        &PAPER,
        &[
            ("inputs", &[0.0, 1.0, 1e5]),
            ("examples", &[0.0, 1.5]),
            ("tests", &[0.0, 1.5]),
            ("epochs", &[0.0, 1.5]),
            ("width", &[0.0, 1.5]),
            ("hidden-layers", &[0.0, 1.5]),
            ("variance", &[0.0, -1.0]),
            ("batch", &[0.0, 1.5]),
            ("smallest", &[0.0, -1.0]),
            ("rates", &[0.0, 1.5]),
            ("networks", &[0.0, 1.5]),
            ("enlarged", &[0.0, 1.5]),
            ("centre", &[0.0, -1.0]),
            ("growth", &[0.0, -1.0]),
            ("central-epochs", &[0.0, -1.0]),
            ("learning-rate", &[0.0, -1.0]),
            ("smallest-batch", &[1.0, 2.5]),
            ("batch-sizes", &[0.0, 1.5]),
        ],
    );
}

#[test]
fn a_synthetic_sweep_refuses_unequal_batches_and_tenths() {
    let point = harness_testkit::run(&PAPER, "batches", &[]).cell.axes;
    let runner = PAPER.runner("sweep").expect("it is there");
    for (axis, value) in [("batch", 3), ("epochs", 15)] {
        let refusal = (runner.validate)(&point.clone().with(axis, value), Some("rates"));
        assert_eq!(
            refusal.err().and_then(|error| error.axis).as_deref(),
            Some(axis)
        );
    }
}
