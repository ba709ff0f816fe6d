//! The runners `learning`, `direction` and `first-batches`: splits, preprocessing, batches and metrics.

use harness_numerics::kernels::dot;
use harness_numerics::random::shuffle;
use harness_numerics::real::Real;
use harness_testkit::Cells;
use harness_testkit::conformance::dataset;
use kit_tables::shuffled;
use online_altmin::PAPER;
use online_altmin::altmin::CodeSteps;
use online_altmin::network::{Network, Pass, Start, Units};
use online_altmin::training::{Method, Training};

use super::images::{Images, MNIST_MOMENTS, PIXELS, synthetic_rows};

/// Scales the pixels of digits to [0, 1].
const UNIT_RANGE: [f64; 2] = [0.0, 16.0];

/// A dataset with the random split that its cells make.
struct Split {
    cells: Cells,
    rows: Vec<Vec<f64>>,
    moments: [f64; 2],
    training: Vec<u32>,
    test: Vec<u32>,
}

impl Split {
    fn new(name: &str, rows: Vec<Vec<f64>>, count: usize, moments: [f64; 2]) -> Self {
        let cells = Cells::new(&PAPER).with_rows(name, &rows);
        let mut training = shuffled(rows.len(), &mut cells.stream("images"));
        let test = training.split_off(count);
        Self {
            cells,
            rows,
            moments,
            training,
            test,
        }
    }

    fn digits(moments: [f64; 2]) -> Self {
        let rows = dataset("digits").values.chunks(65).map(Vec::from).collect();
        Self::new("digits", rows, 1408, moments)
    }

    fn select<T: Real>(&self, indices: &[u32]) -> Images<T> {
        Images::select(&self.rows, indices, self.moments)
    }

    fn network<T: Real>(&self, widths: &[usize], units: Units, start: Start) -> Network<T> {
        Network::random(
            widths.to_vec(),
            units,
            start,
            &mut self.cells.stream("weights"),
        )
    }

    /// Iterates over the complete batches of successive epochs, each in a new order.
    fn batches<T: Real>(&self, size: usize) -> impl Iterator<Item = Images<T>> {
        let mut rng = self.cells.stream("order");
        let mut order = self.training.clone();
        (0..order.len() / size).cycle().map(move |batch| {
            if batch == 0 {
                shuffle(&mut rng, &mut order);
            }
            self.select(&order[batch * size..][..size])
        })
    }

    fn assert_epochs<T: Real>(&self, axes: &str, mut training: Training<T>, batch_size: usize) {
        let metrics = self.cells.run("learning", axes, &[0, 1, 2]);
        let test = self.select(&self.test);
        metrics.assert_at(0, "accuracy", test.score(&training.network).accuracy);

        let rng = &mut self.cells.stream("order");
        for epoch in 1..=2 {
            let mut order = self.training.clone();
            shuffle(rng, &mut order);
            for batch in order.chunks(batch_size) {
                training.update(self.select(batch).examples());
            }
            metrics.assert_at(epoch, "accuracy", test.score(&training.network).accuracy);
        }
    }

    fn assert_first_batches(&self, axes: &str, mut training: Training<f32>) {
        let checkpoints = [2, 4, 6, 8, 10];
        let metrics = self.cells.run("first-batches", axes, &checkpoints);
        let test = self.select(&self.test);

        for (step, batch) in (1..=10).zip(self.batches(200)) {
            training.update(batch.examples());
            if checkpoints.contains(&step) {
                metrics.assert_at(step, "accuracy", test.score(&training.network).accuracy);
            }
        }
    }
}

#[test]
fn an_epoch_visits_the_training_digits_once_and_is_scored_on_the_others() {
    let split = Split::digits(UNIT_RANGE);
    for (axes, method, units, batch_size) in [
        ("method=altmin units=relu", Method::Altmin, Units::Relu, 32),
        ("method=adam units=relu", Method::Adam, Units::Relu, 32),
        ("method=frozen units=step", Method::Frozen, Units::Step, 32),
        (
            "method=offline-steps units=tanh",
            Method::OfflineSteps,
            Units::Tanh,
            1408,
        ),
    ] {
        let axes = format!("{axes} layers=2 width=8 first-weights=uniform step-size=0.04");
        let network = split.network::<f32>(&[64, 8, 8, 10], units, Start::Uniform);
        split.assert_epochs(&axes, Training::new(network, method, 0.04), batch_size);
    }
}

#[test]
fn only_offline_methods_use_a_single_batch() {
    assert_eq!(Method::OfflineExact.batch(1408), 1408);
    for method in [
        Method::AltminFull,
        Method::AltminPlain,
        Method::Momentum,
        Method::Sgd,
        Method::Sgd3,
        Method::Sgd10,
    ] {
        assert_eq!(method.batch(1408), 32, "{method:?}");
    }
}

#[test]
fn the_released_method_uses_double_precision_from_three_hidden_layers() {
    let split = Split::digits(UNIT_RANGE);
    let axes = "method=altmin units=tanh layers=3 width=4 first-weights=unit step-size=0.03";
    let network = split.network::<f64>(&[64, 4, 4, 4, 10], Units::Tanh, Start::Unit);
    split.assert_epochs(axes, Training::new(network, Method::Altmin, 0.03), 32);
}

#[test]
fn the_cosine_is_the_smallest_of_the_hidden_layers_after_one_epoch() {
    let split = Split::digits(UNIT_RANGE);
    let network = split.network::<f64>(&[64, 4, 4, 10], Units::Tanh, Start::Uniform);
    let mut training = Training::new(network, Method::Altmin, 0.01);
    for batch in split.batches(32).take(44) {
        training.update(batch.examples());
    }

    let images = split.select(&split.training[..256]);
    let mut pass = Pass::default();
    pass.backpropagate(&training.network, images.examples());
    let gradient = pass.gradient.clone();

    for (name, steps) in [
        ("released", CodeSteps::RELEASED),
        ("0.3", CodeSteps::on_objective(0.3)),
    ] {
        pass.alternate(&training.network, images.examples(), steps);
        let [first, second] = [0..256, 256..272].map(|layer| {
            let (a, b) = (&gradient[layer.clone()], &pass.gradient[layer]);
            dot(a, b) / (dot(a, a) * dot(b, b)).sqrt()
        });

        let axes = format!("code-step={name} units=tanh layers=2 width=4 first-weights=uniform");
        split
            .cells
            .run("direction", &axes, &[])
            .assert("cosine", first.min(second));
    }
}

#[test]
fn every_method_draws_its_first_batches_from_8000_mnist_images() {
    let split = Split::new("mnist-10k", synthetic_rows(8700), 8000, MNIST_MOMENTS);
    let network = || split.network(&[PIXELS, 8, 8, 10], Units::Relu, Start::Uniform);
    for (method, training) in [
        (
            "altmin",
            Training::am_adam(network(), CodeSteps::released(200, 8), 0.1),
        ),
        (
            "altmin-memory",
            Training::am_mem(network(), CodeSteps::on_objective(0.3), 0.1),
        ),
        ("frozen", Training::new(network(), Method::Frozen, 0.1)),
        ("adam", Training::new(network(), Method::Adam, 0.1)),
    ] {
        let axes = format!("images=mnist-10k method={method} width=8 step-size=0.1 code-step=0.3");
        split.assert_first_batches(&axes, training);
    }

    // With the others' step size, SGD would still predict a single class.
    split.assert_first_batches(
        "images=mnist-10k method=sgd width=8 step-size=0.9 code-step=0.3",
        Training::new(network(), Method::Sgd, 0.9),
    );
}
