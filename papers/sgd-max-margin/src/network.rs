//! A small homogeneous network on digits: odd against even.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_cell::ranges::{AtLeastOne, BoundedInt, Positive};
use harness_cell::{AxisError, CellContext, CellResult, Experiment};
use harness_numerics::elementary::{sigmoid, softplus};
use harness_numerics::kernels::{inlined, vectorised_call};
use harness_numerics::random::standard_normal;
use kit_training::digits;
use rand::Rng;
use serde::{Deserialize, Serialize};

use crate::descent::{Order, Sampler, each};
use crate::stochastic::Scaling;

/// Units of the hidden layer.
pub const UNITS: usize = 16;

/// A number for each unit.
pub type Units = [f64; UNITS];

/// The entries of an image that are not 0, which are half of them, with their places.
pub type Image = Vec<(usize, f64)>;

/// The images that are the rows of a table.
pub fn images(width: usize, table: &[f64]) -> Vec<Image> {
    let image = |row: &[f64]| {
        let entries = row.iter().copied().enumerate();
        entries.filter(|(_, x)| *x != 0.0).collect()
    };
    table.chunks_exact(width).map(image).collect()
}

/// f(x) = Σ aⱼ max(vⱼ·x, 0), without biases: 2-homogeneous in its weights.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Network {
    /// Entry i of every vⱼ, for each i.
    pub hidden: Vec<Units>,
    /// aⱼ.
    pub outer: Units,
}

impl Network {
    /// Entries of vⱼ from N(0, 2/d), aⱼ from N(0, 1/16).
    pub fn draw(dimension: usize, rng: &mut impl Rng) -> Self {
        let mut draw = |deviation: f64| std::array::from_fn(|_| deviation * standard_normal(rng));
        let deviation = (2.0 / dimension as f64).sqrt();
        Self {
            hidden: (0..dimension).map(|_| draw(deviation)).collect(),
            outer: draw(0.25),
        }
    }

    /// f(x) and max(vⱼ·x, 0).
    #[inline(always)]
    fn forward(&self, image: &Image) -> (f64, Units) {
        let mut units = [0.0; UNITS];
        for (place, x) in image {
            let (sums, weights) = (units, self.hidden[*place]);
            units = each(|unit| sums[unit] + x * weights[unit]);
        }
        for unit in &mut units {
            *unit = if *unit < 0.0 { 0.0 } else { *unit };
        }
        (inlined::dot(&units, &self.outer), units)
    }

    /// Σ ln(1 + e^(−y f(x))).
    pub fn loss(&self, images: &[Image], labels: &[f64]) -> f64 {
        let loss = |(image, label): (&Image, &f64)| softplus(-label * self.forward(image).0);
        images.iter().zip(labels).map(loss).sum()
    }

    /// One epoch of stochastic gradient descent on the logistic loss, batch after batch.
    pub fn epoch(
        &mut self,
        images: &[Image],
        labels: &[f64],
        step: f64,
        batch: usize,
        order: &[u32],
    ) {
        // What each image of a batch does: s(−ℓ′(y f(x))) y, and its units.
        let mut pushes = vec![(0.0, [0.0; UNITS]); batch];
        vectorised_call(
            #[inline(always)]
            || {
                for batch in order.chunks_exact(batch) {
                    for (push, row) in pushes.iter_mut().zip(batch) {
                        let label = labels[*row as usize];
                        let (output, units) = self.forward(&images[*row as usize]);
                        *push = (step * sigmoid(-label * output) * label, units);
                    }
                    let outer = self.outer;
                    for ((push, units), row) in pushes.iter().zip(batch) {
                        let pull = |unit: usize| {
                            if units[unit] > 0.0 {
                                push * outer[unit]
                            } else {
                                0.0
                            }
                        };
                        let pulls: Units = std::array::from_fn(pull);
                        for (place, x) in &images[*row as usize] {
                            let old = self.hidden[*place];
                            self.hidden[*place] = each(|unit| old[unit] + x * pulls[unit]);
                        }
                        inlined::axpy(*push, units, &mut self.outer);
                    }
                }
            },
        );
    }
}

/// Training on 200 digits.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Digits {
    sampler: Order,
    batch: AtLeastOne,
    #[serde(default)]
    scaling: Scaling,
    /// s at batches of one.
    step: Positive,
    /// How many rows are repeated with the other label; 0 if left out.
    contradictions: Option<BoundedInt<0, 200>>,
}

/// Rows of the training set.
const ROWS: usize = 200;

impl Digits {
    fn contradictions(&self) -> usize {
        self.contradictions.map_or(0, BoundedInt::size)
    }
}

impl Experiment for Digits {
    fn validate(&self) -> Result<(), AxisError> {
        self.sampler.is_not_adverse()?;
        let rows = ROWS + self.contradictions();
        if rows.is_multiple_of(self.batch.size()) {
            return Ok(());
        }
        let message = format!("{} does not divide the {rows} rows", *self.batch);
        Err(AxisError::invalid("batch", message))
    }

    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let rng = &mut cell.stream("instance")?;
        let [mut digits, _] = digits(cell.dataset("digits")?, ROWS, rng);
        let repeated = self.contradictions();
        digits.inputs.extend_from_within(..repeated * digits.width);
        digits.classes.extend_from_within(..repeated);
        let sign = |(row, class): (usize, &u32)| {
            let is_odd = class % 2 == 1;
            if is_odd == (row < ROWS) { 1.0 } else { -1.0 }
        };
        let labels: Vec<f64> = digits.classes.iter().enumerate().map(sign).collect();
        let images = images(digits.width, &digits.inputs);
        let batch = self.sampler.batch(self.batch.size(), images.len());
        let step = *self.step / self.scaling.shrink(batch);
        let network = Network::draw(digits.width, rng);
        let sampler = Sampler::new(self.sampler, images.len(), batch, cell.stream("order")?);
        // Losses at earlier records.
        let past: Vec<(u64, f64)> = Vec::new();
        let mut state = (network, sampler, past);
        cell.run_steps_resumable(
            &mut state,
            |(network, sampler, _)| {
                network.epoch(&images, &labels, step, batch, sampler.next_epoch());
            },
            |(network, _, past), epoch| {
                let loss = network.loss(&images, &labels);
                let earlier = past.iter().rev().find(|(earlier, _)| earlier * 9 <= epoch);
                let fall = earlier.map_or(1.0, |(_, earlier)| loss / earlier);
                past.push((epoch, loss));
                [("loss", loss), ("fall", fall)]
            },
        )
    }
}
