//! Synthetic images, and the scores of a classifier on them.

use harness_numerics::random::{uniform_below, unit};
use harness_numerics::real::Real;
use harness_testkit::Cells;
use kit_nets::Targets;
use kit_training::Examples;
use libm::{exp, log};
use online_altmin::PAPER;
use online_altmin::network::{Network, Pass};

use crate::seeded_rng;

pub(super) const PIXELS: usize = 9;
pub(super) const CLASSES: usize = 4;

/// The mean and standard deviation of MNIST's pixels.
pub(super) const MNIST_MOMENTS: [f64; 2] = [0.1307, 0.3081];

/// Returns rows of pixels followed by a class. Each class brightens one pixel, but the classes overlap.
pub(super) fn synthetic_rows(count: usize) -> Vec<Vec<f64>> {
    let rng = &mut seeded_rng(3);
    let draw = |_| {
        let class = uniform_below(rng, CLASSES as u32);
        let mut row: Vec<f64> = (0..PIXELS).map(|_| 0.6 * unit(rng)).collect();
        row[class as usize] += 0.3;
        row.push(class.into());
        row
    };
    (0..count).map(draw).collect()
}

/// A substitute for MNIST, whose held-out sets are slightly larger than one batch.
pub(super) struct Mnist {
    pub(super) cells: Cells,
    rows: Vec<Vec<f64>>,
}

impl Mnist {
    /// The rows are split 5 : 1 : 1, like MNIST's 70,000.
    pub(super) const TRAINING_IMAGES: usize = 1150;

    pub(super) fn new() -> Self {
        Self::with_rows(1610)
    }

    pub(super) fn with_rows(count: usize) -> Self {
        let rows = synthetic_rows(count);
        let cells = Cells::new(&PAPER)
            .with_rows("mnist", &rows)
            .with_tolerance(1e-5, 0.0);
        Self { cells, rows }
    }

    pub(super) fn select(&self, indices: &[u32]) -> Images<f64> {
        Images::select(&self.rows, indices, MNIST_MOMENTS)
    }

    pub(super) fn held_out(&self, name: &str) -> Images<f64> {
        let range = if name == "test" {
            1380..1610
        } else {
            1150..1380
        };
        self.select(&range.collect::<Vec<_>>())
    }
}

/// Standardised images with their classes.
pub(super) struct Images<T> {
    pub(super) inputs: Vec<T>,
    pub(super) classes: Vec<u32>,
}

impl<T: Real> Images<T> {
    pub(super) fn select(rows: &[Vec<f64>], indices: &[u32], [mean, deviation]: [f64; 2]) -> Self {
        let mut inputs = Vec::new();
        let mut classes = Vec::new();
        for &index in indices {
            let (class, pixels) = rows[index as usize].split_last().expect("a class");
            inputs.extend(pixels.iter().map(|x| T::from_f64((x - mean) / deviation)));
            classes.push(*class as u32);
        }
        Self { inputs, classes }
    }

    pub(super) fn examples(&self) -> Examples<'_, T> {
        Examples {
            width: self.inputs.len() / self.classes.len(),
            inputs: &self.inputs,
            targets: Targets::Classes(&self.classes),
        }
    }

    pub(super) fn score(&self, network: &Network<T>) -> Score {
        let mut pass = Pass::default();
        pass.forward(network, &self.inputs);
        let logits = pass.outputs(network, &self.inputs).iter();
        Score::of(
            &logits.map(|z| z.to_f64()).collect::<Vec<_>>(),
            &self.classes,
        )
    }
}

#[derive(Default)]
pub(super) struct Score {
    pub(super) accuracy: f64,
    /// The mean cross-entropy.
    pub(super) loss: f64,
}

impl Score {
    pub(super) fn of(logits: &[f64], classes: &[u32]) -> Self {
        let count = classes.len() as f64;
        let mut score = Self::default();
        for (logits, &class) in logits.chunks(logits.len() / classes.len()).zip(classes) {
            let own = logits[class as usize];
            score.accuracy += f64::from(logits.iter().all(|&z| z <= own)) / count;
            score.loss += log(logits.iter().map(|z| exp(z - own)).sum()) / count;
        }
        score
    }
}
