//! The runner `sweep`: its learning rates, its averages and its best settings.

use harness_numerics::normal::normal_vector;
use harness_numerics::random::shuffle;
use harness_testkit::{Cells, near};
use width_noise_scale::PAPER;
use width_noise_scale::network::Network;
use width_noise_scale::tasks::{Examples, Task};

use super::peak::{argmax, centre};
use crate::{seeded_rng, wide};

const AXES: &str =
    "inputs=3 examples=12 tests=50 epochs=20 variance=3 smallest=0.15 rates=2 networks=2";

/// Returns the accuracy, with ties going to the first class.
fn accuracy<const C: usize>(network: &mut Network<C>, tests: &Examples) -> f64 {
    let correct = tests.classes.iter().enumerate().filter(|(row, class)| {
        let outputs = network.outputs(tests.input(*row));
        let is_max = |z: &f32| outputs.iter().all(|other| other <= z);
        outputs.iter().position(is_max) == Some(**class)
    });
    correct.count() as f64 / tests.classes.len() as f64
}

/// The settings that the axes of a cell should give, at its smallest noise scale.
struct Expected {
    task: Task,
    width: usize,
    networks: usize,
    batch: usize,
    scale: f64,
    rate: f64,
    /// The divisors of the rate in the two layers.
    divisors: [f64; 2],
}

const PRODUCT: Expected = Expected {
    task: Task::Product,
    width: 32,
    networks: 4,
    batch: 4,
    scale: 0.15,
    rate: 0.6,
    divisors: [3.0, 32.0],
};

impl Expected {
    /// Returns one network's mean test accuracy after 16, 18 and 20 epochs.
    fn late_accuracy<const C: usize>(&self, cells: &Cells, index: usize, rate: f64) -> f64 {
        let stream = |label| cells.substream(label, &format!("network={index}"));
        let [training, tests] = self.task.draw(3, [12, 50], &mut stream("data"));
        let mut network = Network::<C>::random([3, self.width], 3.0, &mut stream("starts"));
        if rate <= 0.0 {
            return accuracy(&mut network, &tests);
        }

        let rng = &mut stream("orders");
        let mut order: Vec<usize> = (0..12).collect();
        let mut mean = 0.0;
        for epoch in 1..=20 {
            shuffle(rng, &mut order);
            assert!(network.learn(
                &training,
                &order,
                self.batch,
                self.divisors.map(|n| rate / n)
            ));
            if matches!(epoch, 16 | 18 | 20) {
                mean += accuracy(&mut network, &tests) / 3.0;
            }
        }
        mean
    }

    fn assert_matches<const C: usize>(&self, axes: &str) {
        let cells = Cells::new(&PAPER);
        let metrics = cells.run("sweep", &format!("{AXES} {axes}"), &[0, 1, 2]);
        for (point, factor) in [(0, 0.0), (1, 1.0), (2, 2.0)] {
            let rate = factor * self.rate;
            let accuracies =
                (0..self.networks).map(|index| self.late_accuracy::<C>(&cells, index, rate));
            metrics.assert_at(point, "scale", factor * self.scale);
            metrics.assert_at(point, "rate", rate);
            metrics.assert_at(
                point,
                "accuracy",
                accuracies.sum::<f64>() / self.networks as f64,
            );
        }
    }
}

#[test]
fn the_ntk_rate_is_the_noise_scale_times_the_batch_size() {
    PRODUCT.assert_matches::<2>("task=product parameterisation=ntk width=32 batch=4");
}

#[test]
fn the_standard_rate_is_also_divided_by_the_width() {
    let expected = Expected {
        task: Task::Teacher,
        width: 75,
        networks: 2,
        rate: 0.008,
        divisors: [1.0; 2],
        ..PRODUCT
    };
    expected.assert_matches::<3>("task=teacher parameterisation=standard width=75 batch=4");
}

#[test]
fn eight_narrow_networks_are_averaged_and_a_full_batch_has_all_examples() {
    let expected = Expected {
        width: 5,
        networks: 8,
        batch: 12,
        rate: 1.8,
        divisors: [3.0, 5.0],
        ..PRODUCT
    };
    expected.assert_matches::<2>("task=product parameterisation=ntk width=40 narrower=8 batch=all");
}

#[test]
fn the_best_settings_are_the_centre_of_the_peak() {
    let cells = Cells::new(&PAPER);
    let run = |control: &str| {
        let axes = format!(
            "{AXES} task=product parameterisation=standard width=20 batch=4 examples=40 rates=9 {control}"
        );
        cells.run("sweep", &axes, &(0..=9).collect::<Vec<_>>())
    };
    let metrics = run("");
    let scales = [0.15, 0.3, 0.6, 1.2, 2.4, 4.8, 9.6, 19.2, 38.4];
    near(&metrics.records.curves["scale"].values[1..], &scales, 1e-12);

    let accuracies = &metrics.records.curves["accuracy"].values[1..];
    let best = argmax(accuracies);
    let best_scale = centre(&scales, accuracies, 0.02);
    assert!((2..8).contains(&best) && (best_scale - scales[best]).abs() > 0.01);

    metrics.assert("best-scale", best_scale);
    metrics.assert("best-rate", best_scale * 4.0 / 20.0);
    metrics.assert("best-accuracy", accuracies[best]);
    run("below-best=2").assert("best-accuracy", accuracies[best - 2]);
}

#[test]
fn a_random_network_is_the_ntk_network_of_standard_normal_weights() {
    const WIDTH: usize = 37;
    let rng = &mut seeded_rng(1);
    let [w, v] = [2 * WIDTH, 3 * WIDTH].map(|count| normal_vector(rng, 1.0, count));

    // Each of the two layers has the factor √(5/fan-in).
    let factor = 5.0 / (2.0 * WIDTH as f64).sqrt();
    let mut network = Network::<3>::random([2, WIDTH], 5.0, &mut seeded_rng(1));

    // Every unit is active for one of the two inputs.
    for [x, y] in [[0.5, -1.25], [-0.5, 1.25]] {
        let hidden = |unit: usize| (x * w[unit] + y * w[WIDTH + unit]).max(0.0);
        let expected = [0, 1, 2].map(|class| {
            (0..WIDTH)
                .map(|unit| factor * hidden(unit) * v[3 * unit + class])
                .sum()
        });
        near(
            &wide(&network.outputs(&[x as f32, y as f32])),
            &expected,
            1e-5,
        );
    }
}
