//! The paper's protocol: train with an arrangement, and count the examples until the quality reaches
//! a target (Section 6.2 and Table 1).

use harness_cell::{CellContext, CellError};
use harness_numerics::normal::normal_vector;

use crate::associations::Associations;
use crate::embeddings::Embeddings;
use crate::minibatches::{Minibatches, Scheme};
use crate::trainer::Model;

/// The number of evaluations in a run that measures a saving.
const EVALUATIONS: u64 = 60;

/// The settings of the paper's trainer.
#[derive(Clone, Copy)]
pub(super) struct Training<'a> {
    pub(super) associations: &'a Associations,
    pub(super) scheme: Scheme,
    pub(super) rate: f64,
    pub(super) dimension: usize,
    /// The standard deviation of the initial coordinates.
    pub(super) initial: f64,
    /// The number of runs whose qualities are averaged.
    pub(super) runs: u64,
}

/// Two measures of quality.
type Qualities = [f64; 2];

impl Training<'_> {
    /// Returns the mean curves of two measures, or `None` if a run diverged.
    pub(super) fn curves(
        &self,
        cell: &CellContext<'_>,
        checkpoints: &[u64],
        measure: &dyn Fn(&Embeddings) -> Qualities,
    ) -> Result<Option<[Curve; 2]>, CellError> {
        let sides = self.associations.sides.each_ref();
        let zeros = checkpoints.iter().map(|examples| [*examples as f64, 0.0]);
        let mut curves = [(); 2].map(|()| Curve(zeros.clone().collect()));

        for run in 0..self.runs {
            let name = format!("training={run}");
            let rng = &mut cell.substream("starts", &name)?;
            let start = sides
                .map(|side| normal_vector(rng, self.initial, side.partners.len() * self.dimension));
            let mut model = Model::new(Embeddings::new(self.dimension, start));
            let order = cell.substream("examples", &name)?;
            let mut minibatches = Minibatches::new(self.associations, self.scheme, order);
            let rng = &mut cell.substream("negatives", &name)?;

            let mut examples = 0;
            for (index, checkpoint) in checkpoints.iter().enumerate() {
                cell.check_stop()?;
                while examples < *checkpoint {
                    let (batch, negatives) = minibatches.draw_with_negatives(rng);
                    model.step(batch, &negatives, self.rate as f32);
                    examples += batch.len() as u64;
                }
                for (curve, quality) in curves.iter_mut().zip(measure(&model.embeddings)) {
                    if !quality.is_finite() {
                        return Ok(None);
                    }
                    curve.0[index][1] += quality / self.runs as f64;
                }
            }
        }
        Ok(Some(curves))
    }

    /// Compares this arrangement with independent pairs in two measures, over `length`/η examples.
    /// Returns `None` if a run diverged.
    pub(super) fn compare(
        &self,
        cell: &CellContext<'_>,
        length: f64,
        measure: &dyn Fn(&Embeddings) -> Qualities,
    ) -> Result<Option<[Comparison; 2]>, CellError> {
        let examples = (length / self.rate).round().clamp(1.0, 1e15) as u64;
        let checkpoints: Vec<u64> = (1..=EVALUATIONS)
            .map(|k| (k * examples).div_ceil(EVALUATIONS))
            .collect();
        let baseline = Self {
            scheme: Scheme::Independent,
            ..*self
        };
        let arranged = self.curves(cell, &checkpoints, measure)?;
        let independent = baseline.curves(cell, &checkpoints, measure)?;
        Ok(arranged.zip(independent).map(|([a, b], [c, d])| {
            [(a, c), (b, d)].map(|(arranged, independent)| Comparison {
                arranged,
                independent,
            })
        }))
    }
}

/// Points of (examples, quality).
pub(super) struct Curve(pub(super) Vec<[f64; 2]>);

impl Curve {
    pub(super) fn peak(&self) -> f64 {
        self.0.iter().map(|point| point[1]).fold(f64::MIN, f64::max)
    }

    /// Returns the examples at which the line from the origin through the points first reaches `level`.
    /// A run that never does counts with its full length.
    pub(super) fn needed(&self, level: f64) -> f64 {
        let [mut x0, mut y0] = [0.0; 2];
        for &[x, y] in &self.0 {
            if y >= level {
                return if y0 < level {
                    x0 + (x - x0) * (level - y0) / (y - y0)
                } else {
                    x
                };
            }
            [x0, y0] = [x, y];
        }
        x0
    }
}

/// The curves of an arrangement and of the baseline. Targets are percentages of the former's peak.
pub(super) struct Comparison {
    pub(super) arranged: Curve,
    pub(super) independent: Curve,
}

impl Comparison {
    pub(super) fn target(&self, percent: u64) -> f64 {
        self.arranged.peak() * (percent as f64 / 100.0)
    }

    /// Returns the examples that independent pairs need.
    pub(super) fn baseline(&self, percent: u64) -> f64 {
        self.independent.needed(self.target(percent))
    }

    /// Returns the fraction of those examples that the arrangement saves: the paper's gain.
    pub(super) fn saving(&self, percent: u64) -> f64 {
        1.0 - self.arranged.needed(self.target(percent)) / self.baseline(percent)
    }
}

#[cfg(test)]
mod tests {
    use super::{Comparison, Curve};

    #[test]
    fn savings_compare_first_crossings_of_the_arrangements_peak() {
        let comparison = Comparison {
            arranged: Curve(vec![[10.0, 1.0], [20.0, 2.0], [30.0, 0.5], [40.0, 1.5]]),
            independent: Curve(vec![[10.0, 0.0], [20.0, 0.5], [30.0, 1.5], [40.0, 1.75]]),
        };
        // At 95 %, the baseline never arrives.
        for (percent, baseline, saving) in [(25, 20.0, 0.75), (50, 25.0, 0.6), (95, 40.0, 0.525)] {
            assert!((comparison.baseline(percent) - baseline).abs() < 1e-12);
            assert!((comparison.saving(percent) - saving).abs() < 1e-12);
        }
    }
}
