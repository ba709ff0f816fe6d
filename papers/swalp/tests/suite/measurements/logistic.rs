//! Logistic regression on digits: its features, its errors and the tuning of its step size.

use harness_numerics::kernels::{axpy, dot, squared_norm};
use harness_numerics::newton::minimise;
use harness_numerics::random::{shuffle, uniform_below};
use harness_testkit::Cells;
use harness_testkit::conformance::dataset;
use swalp::PAPER;
use swalp::logistic::Logistic;
use swalp::rounding::{Grid, Rounder, Rounding};

use super::{average, minimum, squared_distance};

const IMAGES: usize = 53;
/// The 17 features are padded with zeros, which consume random numbers when they are rounded.
const DIMENSION: usize = 32;
const PENALTY: f64 = 0.01;

/// The first digits, as a task with two classes.
struct Task {
    cells: Cells,
    /// The features of each image, multiplied by its label ±1.
    rows: Vec<Vec<f64>>,
    minimiser: Vec<f64>,
}

impl Task {
    fn new() -> Self {
        let mut digits = dataset("digits");
        digits.rows = IMAGES;
        digits.values.truncate(IMAGES * digits.columns);
        let cells = Cells::new(&PAPER)
            .with_dataset(digits.clone())
            .with_tolerance(1e-6, 0.0);

        // A feature is the mean of 2 × 2 pixels, whose values go up to 16.
        let mut rows = vec![vec![0.0; DIMENSION]; IMAGES];
        for (image, row) in rows.iter_mut().enumerate() {
            for (pixel, value) in digits.features(image).iter().enumerate() {
                row[pixel / 16 * 4 + pixel % 8 / 2] += value / 64.0;
            }
        }

        let centre = average(&rows);
        let mut classes: Vec<u32> = (0..10).collect();
        shuffle(&mut cells.stream("instance"), &mut classes);
        for (image, row) in rows.iter_mut().enumerate() {
            axpy(-1.0, &centre, row);
            row[16] = 1.0;
            if classes[5..].contains(&(digits.label(image) as u32)) {
                row.iter_mut().for_each(|x| *x = -*x);
            }
        }

        let mut function = Logistic {
            rows: rows.concat().as_chunks().0.to_vec(),
            dimension: DIMENSION,
            penalty: PENALTY,
        };
        let minimiser = minimise(&mut function, vec![0.0; DIMENSION]).expect("it is convex");
        Self {
            cells,
            rows,
            minimiser,
        }
    }

    fn gradient(&self, w: &[f64], batch: impl ExactSizeIterator<Item = usize>) -> Vec<f64> {
        let size = batch.len() as f64;
        let mut gradient = vec![0.0; DIMENSION];
        axpy(PENALTY, w, &mut gradient);
        for row in batch.map(|index| &self.rows[index]) {
            let error_probability = 1.0 / (1.0 + libm::exp(dot(row, w)));
            axpy(-error_probability / size, row, &mut gradient);
        }
        gradient
    }

    /// Returns ‖w − w*‖² and ‖∇f‖².
    fn errors(&self, w: &[f64]) -> Vec<f64> {
        let gradient = self.gradient(w, 0..IMAGES);
        vec![
            squared_distance(w, &self.minimiser),
            squared_norm(&gradient),
        ]
    }

    /// Returns the errors of the average, and the iterate's mean errors over 50 checkpoints.
    fn train(
        &self,
        spacing: f64,
        rounding: Rounding,
        steps: usize,
        step_size: f64,
    ) -> [Vec<f64>; 2] {
        let grid = Grid {
            spacing,
            limit: 16.0,
        };
        let mut order = self.cells.stream("order");
        let mut rounder = Rounder::new(rounding, self.cells.stream("rounding"));

        let mut w = vec![0.0; DIMENSION];
        let mut iterates = Vec::new();
        for _ in 0..steps / 5 + steps {
            let batch = (0..8).map(|_| uniform_below(&mut order, IMAGES as u32) as usize);
            axpy(-step_size, &self.gradient(&w, batch), &mut w);
            rounder.onto_grid(&grid, &mut w);
            iterates.push(w.clone());
        }
        iterates.drain(..steps / 5);

        let checkpoints = iterates.iter().rev().step_by(steps / 50);
        let errors: Vec<_> = checkpoints.map(|w| self.errors(w)).collect();
        [self.errors(&average(&iterates)), average(&errors)]
    }
}

#[test]
fn each_error_is_reported_at_a_quarter_or_at_its_best_step_size() {
    const STEP_SIZES: [f64; 6] = [0.015_625, 0.0625, 0.25, 0.5, 1.0, 2.0];
    let selections = [
        ("step=quarter step-grid=fine", &[2][..]),
        ("step=best step-grid=coarse", &[1, 2, 4]),
        ("step=best step-grid=fine", &[0, 1, 2, 3, 4, 5]),
    ];
    let task = Task::new();
    assert!(task.errors(&task.minimiser)[1] < 1e-14);

    let mut wins = [0; 6];
    for (spacing, name, rounding, steps) in [
        (0.0625, "stochastic", Rounding::Stochastic, 150),
        (0.015_625, "nearest", Rounding::Nearest, 100),
        (0.003_906_25, "stochastic", Rounding::Stochastic, 3000),
        (0.0625, "none", Rounding::None, 40_000),
        (2.0, "stochastic", Rounding::Stochastic, 100),
    ] {
        let errors = STEP_SIZES.map(|step_size| task.train(spacing, rounding, steps, step_size));
        let chain = format!("spacing={spacing} rounding={name} averaged-steps={steps}");

        for (selection, candidates) in selections {
            for (row, estimate) in ["average", "iterate"].into_iter().enumerate() {
                let axes = format!("{chain} {selection} estimate={estimate}");
                let metrics = task.cells.run("digits", &axes, &[]);

                for (column, metric) in ["distance", "gradient"].into_iter().enumerate() {
                    let error = |k: usize| errors[k][row][column];
                    let best = minimum(candidates.iter().copied().map(error));
                    metrics.assert(metric, best);
                    if candidates.len() == 6 {
                        wins[(0..6).position(|k| error(k) <= best).unwrap()] += 1;
                    }
                }
            }
        }
    }
    assert!(!wins.contains(&0), "a step size never wins: {wins:?}");
}
