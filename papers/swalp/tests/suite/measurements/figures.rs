//! The paper's three experiments, written out in double precision.

use harness_numerics::kernels::{axpy, dot, norm};
use harness_numerics::normal::normal_vector;
use harness_numerics::random::{shuffle, standard_normal, uniform, uniform_below};
use harness_testkit::Cells;
use harness_testkit::conformance::dataset;
use swalp::PAPER;
use swalp::regression::Regression;
use swalp::rounding::{Grid, Rounder, Rounding};

use super::{average, squared_distance};

const METHODS: [(&str, &str, Rounding); 2] = [
    ("sgd", "swa", Rounding::None),
    ("lp-sgd", "swalp", Rounding::Stochastic),
];

#[test]
fn linear_regression_follows_appendix_g() {
    let cells = Cells::new(&PAPER);
    let rng = &mut cells.stream("instance");
    let inputs = normal_vector(rng, 1.0, 48 * 3);
    let truth = [(); 3].map(|()| uniform(rng, -1.0, 1.0));
    let targets = inputs
        .chunks(3)
        .map(|x| dot(x, &truth) + standard_normal(rng));
    let data = Regression::solve(inputs.clone(), targets.collect()).unwrap();

    // Each neighbour is as likely as the weight is far from the other one.
    let variance = |w: &f64| {
        let below = w - (64.0 * w).floor() / 64.0;
        let above = 1.0 / 64.0 - below;
        64.0 * (above * below * below + below * above * above)
    };
    let rounded: f64 = data.minimiser.iter().map(variance).sum();

    for (last, averaged, rounding) in METHODS {
        let mut order = cells.stream("order");
        let mut rounder = Rounder::new(rounding, cells.stream("rounding"));
        let mut w = vec![0.0; 3];
        let mut iterates = Vec::new();
        for _ in 0..50 {
            let row = uniform_below(&mut order, 48) as usize;
            let x = &inputs[3 * row..][..3];
            axpy(-0.05 * 2.0 * (dot(x, &w) - data.targets[row]), x, &mut w);
            rounder.onto_grid(&Grid::word(1.0 / 64.0, 8), &mut w);
            iterates.push(w.clone());
        }

        for (method, estimate) in [(last, w), (averaged, average(&iterates))] {
            let axes = format!("method={method} dimension=3 step-size=0.05");
            let metrics = cells.run("figure-2-left", &axes, &[7, 50]);
            let distance = squared_distance(&estimate, &data.minimiser);
            metrics.assert_at(50, "distance", distance);
            metrics.assert_at(50, "rounded-solution", rounded);
            metrics.assert_at(50, "against-rounded", distance / rounded);

            let axes = format!("{axes} steps-per-iteration=5");
            let metrics = cells.run("figure-2-left", &axes, &[3, 10]);
            metrics.assert_at(10, "distance", distance);
        }
    }
}

const TRAINING: usize = 60;
const IMAGES: usize = 70;
/// The 64 pixels and the bias are padded with zeros, which consume random numbers.
const WIDTH: usize = 80;

/// Softmax regression on the first 8 × 8 digits.
struct Softmax {
    cells: Cells,
    /// The pixels of each image, and its class.
    rows: Vec<Vec<f64>>,
}

impl Softmax {
    fn new() -> Self {
        let digits = dataset("digits");
        let row = |image| {
            let pixels = digits.features(image).iter().map(|pixel| pixel / 8.0);
            pixels.chain([digits.label(image)]).collect()
        };
        let rows: Vec<Vec<f64>> = (0..IMAGES).map(row).collect();
        let cells = Cells::new(&PAPER).with_rows("mnist", &rows);
        let cells = cells.with_tolerance(1e-4, 0.0);
        Self { cells, rows }
    }

    fn logits(&self, w: &[f64], image: usize) -> Vec<f64> {
        let logit = |w: &[f64]| dot(&w[..64], &self.rows[image][..64]) + w[64];
        w.chunks(WIDTH).map(logit).collect()
    }

    fn gradient(&self, w: &[f64], image: usize) -> Vec<f64> {
        let odds: Vec<f64> = self.logits(w, image).into_iter().map(libm::exp).collect();
        let mut gradient = vec![0.0; w.len()];
        for (class, (g, w)) in gradient.chunks_mut(WIDTH).zip(w.chunks(WIDTH)).enumerate() {
            let is_correct = class == self.rows[image][64] as usize;
            let residual = odds[class] / odds.iter().sum::<f64>() - f64::from(is_correct);
            axpy(residual, &self.rows[image][..64], g);
            axpy(1e-4, &w[..64], g);
            g[64] = residual;
        }
        gradient
    }

    /// Returns the start and all iterates.
    fn train(&self, bits: u32, rounding: Rounding, steps: usize) -> Vec<Vec<f64>> {
        let spacing = libm::exp2(-f64::from(bits));
        let mut order = self.cells.stream("order");
        let mut rounder = Rounder::new(rounding, self.cells.stream("rounding"));
        let mut iterates = vec![vec![0.0; 10 * WIDTH]];
        let mut images: Vec<usize> = (0..TRAINING).collect();
        for step in 0..steps {
            if step % TRAINING == 0 {
                shuffle(&mut order, &mut images);
            }
            let mut w = iterates[step].clone();
            let image = images[step % TRAINING];
            axpy(-0.01, &self.gradient(&w, image), &mut w);
            rounder.onto_grid(
                &Grid {
                    spacing,
                    limit: 2.0,
                },
                &mut w,
            );
            iterates.push(w);
        }
        iterates
    }

    /// Returns the training error and the test error.
    fn errors(&self, w: &[f64]) -> Vec<f64> {
        let is_wrong = |image: &usize| {
            let logits = self.logits(w, *image);
            // A tie goes to the last class.
            let best = (0..10).rfind(|class| logits.iter().all(|z| *z <= logits[*class]));
            best != Some(self.rows[*image][64] as usize)
        };
        let error = |images: std::ops::Range<usize>| {
            100.0 / images.len() as f64 * images.filter(is_wrong).count() as f64
        };
        vec![error(0..TRAINING), error(TRAINING..IMAGES)]
    }
}

#[test]
fn the_gradient_norm_is_that_of_the_penalised_training_loss() {
    let task = Softmax::new();
    for (last, averaged, rounding) in METHODS {
        let iterates = task.train(2, rounding, 1200);
        let clips = iterates.iter().flatten().any(|w| *w == 1.75);
        assert_eq!(clips, rounding == Rounding::Stochastic);

        for (method, w) in [
            (last, &iterates[1200]),
            (averaged, &average(&iterates[600..])),
        ] {
            let gradients: Vec<_> = (0..TRAINING).map(|image| task.gradient(w, image)).collect();
            let axes = format!("method={method}");
            let metrics = task.cells.run("figure-2-middle", &axes, &[100, 700, 1200]);
            metrics.assert_at(1200, "gradient-norm", norm(&average(&gradients)));
        }
    }
}

#[test]
fn table_4_has_the_errors_of_the_average_and_of_the_last_iterates() {
    let task = Softmax::new();
    for (last, averaged, rounding) in METHODS {
        let iterates = task.train(3, rounding, 120);
        let late: Vec<_> = iterates[101..].iter().map(|w| task.errors(w)).collect();
        let of_average = task.errors(&average(&iterates[24..]));

        for (method, errors, at_end) in [
            (last, &average(&late), &late[19]),
            (averaged, &of_average, &of_average),
        ] {
            let axes = format!("method={method} fractional-bits=3 steps=120");
            let metrics = task.cells.run("table-4", &axes, &[]);
            metrics.assert("training-error", errors[0]);
            metrics.assert("test-error", errors[1]);
            metrics.assert("last-training-error", at_end[0]);
            metrics.assert("last-test-error", at_end[1]);
        }
    }
}
