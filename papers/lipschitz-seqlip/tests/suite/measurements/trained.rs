//! The bounds of networks that are trained on a smooth function or on digits.

use std::f64::consts::TAU;

use harness_numerics::kernels::norm;
use harness_numerics::normal::normal_vector;
use harness_numerics::random::{standard_normal, unit};
use harness_testkit::{Cells, conformance};
use kit_nets::loss::count_correct;
use kit_nets::{Activation, Network, Targets, Workspace};
use kit_optimisers::{Adam, Betas};
use kit_training::{Batches, Examples, Training, digits};
use libm::{cos, log};
use lipschitz_seqlip::PAPER;
use lipschitz_seqlip::interface::Interface;
use lipschitz_seqlip::networks::Perceptron;

use super::naive::{autolip, corrected, estimate, searchless, seqlip, theorem};

const SMOOTH: &str = "weights=trained layers=5 width=7 samples=70 training-steps=6";

/// Takes six Adam steps from He initialisation, with four hidden layers of seven units.
fn train(cells: &Cells, examples: Examples<'_, f64>, outputs: usize, step_size: f64) -> Perceptron {
    let mut rng = cells.substream("weights", "layers=5");
    let widths = [examples.width, 7, 7, 7, 7, outputs];
    let network = Network::dense(&widths, Activation::Relu { slope_at_zero: 0.0 });
    let mut parameters = network.normal(2.0, &mut rng);

    let mut training = Training::new(
        &network,
        examples,
        Batches::with_replacement(examples.rows(), 64),
    );
    let mut adam = Adam::new(parameters.len(), step_size, Betas::DEFAULT, 1e-8);
    for _ in 0..6 {
        let gradient = training.gradient(&parameters, &mut rng);
        adam.begin();
        adam.update(0, &mut parameters, gradient);
    }
    Perceptron {
        network,
        parameters,
    }
}

/// Fits a sum of 256 random waves with unit variance, and returns the network and its inputs.
fn fit_smooth_function(cells: &Cells) -> (Perceptron, Vec<f64>) {
    let mut rng = cells.stream("data");
    let inputs = normal_vector(&mut rng, 2.0, 2 * 70);
    let mut targets = [0.0; 70];
    for _ in 0..256 {
        let [amplitude, a, b] = [(); 3].map(|()| standard_normal(&mut rng));
        let phase = TAU * unit(&mut rng);
        for (target, x) in targets.iter_mut().zip(inputs.chunks(2)) {
            *target += amplitude * cos(a * x[0] + b * x[1] + phase) / 128.0_f64.sqrt();
        }
    }

    let examples = Examples {
        width: 2,
        inputs: &inputs,
        targets: Targets::Values(&targets),
    };
    (train(cells, examples, 1, 0.005), inputs)
}

pub(super) fn all_active(interface: &Interface) -> f64 {
    interface.product(&vec![1.0; interface.units()]).norm()
}

#[test]
fn each_bound_on_the_smooth_function_follows_its_definition() {
    let grid: Vec<f64> = (-20..=20)
        .flat_map(|i| (-20..=20).flat_map(move |j| [i, j]))
        .map(|k| 0.3 * f64::from(k))
        .collect();
    let mut has_unsampled_maximum = false;

    for replicate in 0..4 {
        let cells = Cells::new(&PAPER).with_replicate(replicate);
        let (model, inputs) = fit_smooth_function(&cells);
        let maps = model.maps();
        let [autolip, seqlip, searchless, corrected] =
            [autolip, seqlip, searchless, corrected].map(|bound| bound(&maps));
        let frobenius: f64 = maps.iter().map(|map| norm(&map.entries)).product();

        let exact = model.lipschitz_on_square();
        let on_data = inputs
            .chunks(2)
            .map(|x| model.largest_gradient(x))
            .fold(0.0, f64::max);
        let on_grid = model.largest_gradient(&grid);
        let sampled = on_data.max(on_grid);
        has_unsampled_maximum |= sampled < 0.999 * exact;
        let ratios = [
            sampled / exact,
            exact / seqlip,
            seqlip / autolip,
            autolip / frobenius,
        ];

        let metrics = cells.run(
            "smooth-function",
            &format!("{SMOOTH} bases=own search=greedy"),
            &[],
        );
        for (metric, expected) in [
            ("frobenius", frobenius),
            ("autolip", autolip),
            ("released", corrected),
            ("searchless", searchless),
            ("seqlip", seqlip),
            ("lipschitz", exact),
            ("on-grid", on_grid),
            ("on-data", on_data),
            ("gain", autolip / seqlip),
            ("seqlip-over-lipschitz", seqlip / exact),
            ("searchless-over-seqlip", searchless / seqlip),
            ("released-over-searchless", corrected / searchless),
            ("log-searchless", log(searchless) - log(seqlip)),
            ("log-released", log(corrected) - log(searchless)),
            ("seqlip-over-theorem", seqlip / autolip / theorem(&maps)),
            ("disorder", ratios.into_iter().fold(0.0, f64::max)),
        ] {
            metrics.assert(metric, expected);
        }
    }
    assert!(has_unsampled_maximum);
}

#[test]
fn a_search_loses_a_fraction_of_the_exact_bound() {
    // Narrower networks rarely have local maxima that separate the searches.
    let axes = "weights=trained layers=4 width=16 samples=5 training-steps=0 bases=own";
    let mut searches_differ = false;

    for replicate in 0..12 {
        let cells = Cells::new(&PAPER)
            .with_replicate(replicate)
            .with_tolerance(0.0, 1e-9);
        let maps =
            Perceptron::new([2, 16, 1], 4, &mut cells.substream("weights", "layers=4")).maps();
        let exact = estimate(&maps, 16, Interface::exact);
        let losses = [Interface::greedy, Interface::sweep, all_active]
            .map(|search| (exact - estimate(&maps, 16, search)) / exact);
        searches_differ |= losses[0] > 1e-4 && (losses[0] - losses[1]).abs() > 1e-4;

        for (search, loss) in ["greedy", "sweep", "nothing"].into_iter().zip(losses) {
            let metrics = cells.run("smooth-function", &format!("{axes} search={search}"), &[]);
            metrics.assert("search-loss", loss);
            metrics.assert("gain", autolip(&maps) / exact);
        }
    }
    assert!(searches_differ);
}

#[test]
fn an_aligned_network_gains_nothing_at_the_published_depths() {
    for (layers, published) in [(4, 1.54), (5, 1.84), (7, 2.26), (10, 7.8)] {
        let axes = format!("{SMOOTH} layers={layers} bases=aligned search=greedy");
        let metrics = Cells::new(&PAPER).run("smooth-function", &axes, &[]);
        metrics.assert("gain", 1.0);
        metrics.assert("published-gain", published);
    }
}

#[test]
fn digit_classifiers_are_bounded_after_training_and_scored_on_other_images() {
    let data = conformance::dataset("digits");
    let mut greedy_misses = false;

    for replicate in 0..20 {
        let cells = Cells::new(&PAPER)
            .with_replicate(replicate)
            .with_dataset(data.clone())
            .with_tolerance(0.0, 1e-9);
        let [training, test] = digits(&data, 1400, &mut cells.stream("data"));
        let model = train(&cells, Examples::from(&training), 10, 0.002);
        let mut workspace = Workspace::default();
        model
            .network
            .forward(&model.parameters, &test.inputs, &mut workspace);
        let accuracy = count_correct(workspace.values(4), 10, &test.classes) as f64 / 397.0;

        let maps = model.maps();
        let (exact, greedy) = (seqlip(&maps), estimate(&maps, 7, Interface::greedy));
        greedy_misses |= greedy < 0.9999 * exact;

        let run = |axes: &str| {
            let axes = format!("layers=5 width=7 training-steps=6 bases=own {axes}");
            cells.run("digits", &axes, &[])
        };
        let metrics = run("is-searched=true");
        metrics.assert("accuracy", accuracy);
        metrics.assert("gain", autolip(&maps) / exact);
        metrics.assert("searchless-over-seqlip", searchless(&maps) / exact);
        metrics.assert("search-loss", 1.0 - greedy / exact);

        run("is-searched=false")
            .assert("search-loss", 1.0 - estimate(&maps, 7, all_active) / exact);
        run("is-searched=true bases=aligned").assert("gain", 1.0);
    }
    assert!(greedy_misses);
}
