//! Sweeps on small digits in place of MNIST, repeated with the dense network of `kit-vision`.

use harness_cell::Dataset;
use harness_numerics::normal::normal_vector;
use harness_numerics::random::shuffle;
use harness_testkit::conformance::dataset;
use harness_testkit::{Cells, Metrics};
use kit_vision::{Batch, Images, Layer, Sequential};
use libm::{exp2, pow};
use width_noise_scale::PAPER;

use super::peak::argmax;

/// The test images are the last seventh of the 1797 digits.
pub(super) const FIRST_TEST_IMAGE: usize = 1541;

/// No batch size divides this number.
const EXAMPLES: usize = 131;
const WIDTH: usize = 20;

pub(super) fn digits() -> Dataset {
    let mut data = dataset("digits");
    data.name = "mnist".into();
    for row in data.values.chunks_mut(65) {
        row[..64].iter_mut().for_each(|pixel| *pixel /= 16.0);
    }
    data
}

/// Returns the cell's random subset of the training images.
fn training_set(cells: &Cells, data: &Dataset) -> Dataset {
    let mut rows: Vec<&[f64]> = data.values.chunks(65).take(FIRST_TEST_IMAGE).collect();
    shuffle(&mut cells.stream("data"), &mut rows);
    Dataset {
        name: "subset".into(),
        rows: EXAMPLES,
        columns: 65,
        values: rows[..EXAMPLES].concat(),
    }
}

/// The axes that differ between the tests.
#[derive(Clone, Copy)]
pub(super) struct Sweep {
    pub(super) parameterisation: &'static str,
    pub(super) hidden_layers: usize,
    pub(super) enlarged: usize,
    pub(super) centre: f64,
    pub(super) rates: u64,
}

pub(super) const STANDARD: Sweep = Sweep {
    parameterisation: "standard",
    hidden_layers: 1,
    enlarged: 1,
    centre: 2.1,
    rates: 5,
};
pub(super) const NTK: Sweep = Sweep {
    parameterisation: "ntk",
    centre: 3.3,
    ..STANDARD
};

struct Accuracies {
    test: f64,
    training: f64,
}

impl Sweep {
    pub(super) fn run(self, cells: &Cells) -> Metrics {
        let Self {
            parameterisation,
            hidden_layers,
            enlarged,
            centre,
            rates,
        } = self;
        // The manifest relies on the default depth.
        let depth = match hidden_layers {
            1 => String::new(),
            _ => format!("hidden-layers={hidden_layers}"),
        };
        let axes = format!(
            "parameterisation={parameterisation} {depth} width={WIDTH} examples={EXAMPLES} batch=6 \
             enlarged={enlarged} centre={centre} growth=0.7 central-epochs=2.6 rates={rates}"
        );
        cells.run("mnist", &axes, &(1..=rates).collect::<Vec<_>>())
    }

    /// Returns the ε/B that gives a noise scale.
    pub(super) fn ratio(self, scale: f64) -> f64 {
        if self.parameterisation == "ntk" {
            scale
        } else {
            scale / WIDTH as f64
        }
    }

    /// Returns the network, its initial weights, and the fan-in of each weight.
    fn network(self, cells: &Cells) -> (Sequential, Vec<f32>, Vec<usize>) {
        let mut layers = [Layer::Dense(WIDTH), Layer::Relu].repeat(self.hidden_layers);
        layers.push(Layer::Dense(10));

        let rng = &mut cells.stream("starts");
        let mut weights = Vec::new();
        let mut fan_ins = Vec::new();
        for layer in 0..=self.hidden_layers {
            let n = if layer == 0 { 64 } else { WIDTH };
            let units = if layer == self.hidden_layers {
                10
            } else {
                WIDTH
            };
            let draws = normal_vector(rng, (2.0 / n as f64).sqrt(), n * units);
            for i in 0..draws.len() {
                // With one hidden layer, the cell draws the transposed matrices.
                let index = if self.hidden_layers == 1 {
                    i % n * units + i / n
                } else {
                    i
                };
                weights.push(draws[index] as f32);
                fan_ins.push(n);
            }
        }
        (
            Sequential::without_biases([64, 1, 1], &layers),
            weights,
            fan_ins,
        )
    }

    fn train(
        self,
        cells: &Cells,
        [training, test]: &[Images<'_>; 2],
        scale: f64,
        steps: usize,
    ) -> Accuracies {
        let (mut network, mut weights, fan_ins) = self.network(cells);
        let size = 6 * self.enlarged;
        let epsilon = self.ratio(scale) * size as f64;
        let rate = |n: &usize| match self.parameterisation {
            "ntk" => (epsilon / *n as f64) as f32,
            _ => epsilon as f32,
        };
        let rates: Vec<f32> = fan_ins.iter().map(rate).collect();

        let rng = &mut cells.stream("orders");
        let mut order: Vec<u32> = (0..EXAMPLES as u32).collect();
        let mut batch = Batch::default();
        let mut gradient = weights.clone();
        let mut late_accuracy = 0.0;
        for (step, index) in (1..=steps).zip((0..EXAMPLES / size).cycle()) {
            if index == 0 {
                shuffle(rng, &mut order);
            }
            training.gather(&order[index * size..][..size], &mut batch);
            network.gradient(&weights, &batch, &mut gradient);
            for (i, weight) in weights.iter_mut().enumerate() {
                *weight -= rates[i] * gradient[i];
            }

            if [8 * steps, 9 * steps, 10 * steps].contains(&(10 * step)) {
                late_accuracy += network.evaluate(&weights, test).accuracy / 3.0;
            }
        }
        Accuracies {
            test: late_accuracy,
            training: network.evaluate(&weights, training).accuracy,
        }
    }

    /// Compares the curves and the training accuracy with the dense network's. Returns the indices of the best
    /// test accuracy and the best training accuracy.
    pub(super) fn assert_matches(self) -> [usize; 2] {
        let data = digits();
        let cells = Cells::new(&PAPER).with_dataset(data.clone());
        let metrics = self.run(&cells);

        let subset = training_set(&cells, &data);
        let [training, all] = [&subset, &data].map(|data| Images::of(data).expect("images"));
        let images = [training, all.slice(FIRST_TEST_IMAGE..data.rows)];

        let central_scale = self.centre * pow(WIDTH as f64 / 64.0, 0.7) / self.enlarged as f64;
        let central_steps = 2.6 * EXAMPLES as f64 / 6.0;
        let best = argmax(&metrics.records.curves["accuracy"].values);
        let mut training = Vec::new();
        for point in 1..=self.rates {
            let factor = exp2((point as f64 - (self.rates + 1) as f64 / 2.0) / 2.0);
            let steps = 10 * (central_steps / factor / 10.0).round() as usize;
            let accuracies = self.train(&cells, &images, central_scale * factor, steps);

            metrics.assert_at(point, "scale", central_scale * factor);
            metrics.assert_at(point, "accuracy", accuracies.test);
            training.push(accuracies.training);
        }

        metrics.assert("training-accuracy", training[best]);
        [best, argmax(&training)]
    }
}
