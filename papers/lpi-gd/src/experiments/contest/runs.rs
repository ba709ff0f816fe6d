//! The runs of the contest, which differ only in the points whose gradients make up a step.

use harness_numerics::kernels::widest_call;
use harness_numerics::random::unit;
use rand::Rng;
use rand_chacha::ChaCha8Rng;

use crate::fast::sweep::Sweep;
use crate::problems::logistic::{Logistic, Rows};
use crate::problems::points::Points;

/// The weighted terms of a loss.
pub(super) struct WeightedTerms {
    rows: Rows,
    weights: Vec<f64>,
    /// The running sum of the weights.
    cumulative: Vec<f64>,
}

impl WeightedTerms {
    /// Computes the points' features and labels. Points without weight are left out.
    pub(super) fn new(loss: &Logistic, points: &Points, weights: &[f64]) -> Self {
        let used = || (0..weights.len()).filter(|index| weights[*index].abs() > 0.0);
        let weights: Vec<f64> = used().map(|index| weights[index]).collect();
        let cumulative = weights.iter().scan(0.0, |sum, weight| {
            *sum += weight;
            Some(*sum)
        });
        Self {
            rows: loss.rows(&points.select(used())),
            cumulative: cumulative.collect(),
            weights,
        }
    }

    pub(super) const fn count(&self) -> u64 {
        self.weights.len() as u64
    }

    /// Returns one term's features and label.
    #[inline(always)]
    fn get(&self, index: usize) -> (&[f64], f64) {
        let width = self.rows.width;
        let features = &self.rows.features[index * width..][..width];
        (features, self.rows.labels[index])
    }

    /// Returns the term at a quantile in [0, 1]. The weights must be positive.
    #[inline(always)]
    fn at(&self, quantile: f64) -> (&[f64], f64) {
        let index = self.cumulative.partition_point(|sum| *sum <= quantile);
        self.get(index.min(self.weights.len() - 1))
    }

    #[inline(always)]
    fn add_all(&self, sweep: &mut Sweep) {
        for (index, weight) in self.weights.iter().enumerate() {
            let (features, label) = self.get(index);
            sweep.add(features, label, *weight);
        }
    }
}

/// A sequence of quantiles, each of which is uniform on [0, 1].
#[derive(Clone, Debug)]
pub(super) enum Quantiles {
    Independent(Box<ChaCha8Rng>),
    /// The van der Corput sequence, shifted at random and folded at ½. Each aligned block of 2ᵏ
    /// quantiles covers [0, 1] evenly and symmetrically.
    Stratified {
        shift: f64,
        index: u32,
    },
}

impl Quantiles {
    pub(super) fn stratified(rng: &mut impl Rng) -> Self {
        let shift = unit(rng);
        Self::Stratified { shift, index: 0 }
    }

    #[inline(always)]
    fn draw(&mut self) -> f64 {
        match self {
            Self::Independent(rng) => unit(&mut **rng),
            Self::Stratified { shift, index } => {
                let position = f64::from(index.reverse_bits()) / (1_u64 << u32::BITS) as f64;
                *index = index.wrapping_add(1);
                1.0 - (2.0 * (position + *shift).fract() - 1.0).abs()
            }
        }
    }
}

/// The way in which a step estimates the gradient.
#[derive(Clone, Debug)]
pub(super) enum Estimator {
    /// All terms, with their weights.
    Full,
    Sgd {
        quantiles: Quantiles,
        batch: u64,
    },
    /// SVRG with `epoch` steps between snapshots.
    Svrg {
        quantiles: Quantiles,
        batch: u64,
        epoch: u64,
    },
}

/// One estimator with every step size and momentum.
pub(super) struct Run {
    pub(super) sweep: Sweep,
    estimator: Estimator,
    steps: u64,
    calls: u64,
}

impl Run {
    pub(super) const fn new(sweep: Sweep, estimator: Estimator) -> Self {
        Self {
            sweep,
            estimator,
            steps: 0,
            calls: 0,
        }
    }

    /// Returns the number of points in one step.
    pub(super) const fn batch(&self, terms: &WeightedTerms) -> u64 {
        match self.estimator {
            Estimator::Full => terms.count(),
            Estimator::Sgd { batch, .. } | Estimator::Svrg { batch, .. } => batch,
        }
    }

    /// Returns the oracle calls of the next step, including a snapshot if one is due.
    const fn next_cost(&self, terms: &WeightedTerms) -> u64 {
        match self.estimator {
            Estimator::Svrg { batch, epoch, .. } if self.steps.is_multiple_of(epoch) => {
                terms.count() + 2 * batch
            }
            Estimator::Svrg { batch, .. } => 2 * batch,
            Estimator::Full | Estimator::Sgd { .. } => self.batch(terms),
        }
    }

    /// Takes all steps that fit into a total of `calls` oracle calls.
    pub(super) fn advance_to(&mut self, calls: u64, terms: &WeightedTerms) {
        widest_call(
            #[inline(always)]
            || {
                while self.calls + self.next_cost(terms) <= calls {
                    self.calls += self.next_cost(terms);
                    self.step(terms);
                }
            },
        );
    }

    #[inline(always)]
    fn step(&mut self, terms: &WeightedTerms) {
        let sweep = &mut self.sweep;
        match &mut self.estimator {
            Estimator::Full => terms.add_all(sweep),
            Estimator::Sgd { quantiles, batch } => {
                for _ in 0..*batch {
                    let (features, label) = terms.at(quantiles.draw());
                    sweep.add(features, label, 1.0 / *batch as f64);
                }
            }
            Estimator::Svrg {
                quantiles,
                batch,
                epoch,
            } => {
                if self.steps.is_multiple_of(*epoch) {
                    sweep.take_snapshot(
                        #[inline(always)]
                        |sweep| terms.add_all(sweep),
                    );
                }
                for _ in 0..*batch {
                    let (features, label) = terms.at(quantiles.draw());
                    sweep.add(features, label, 1.0 / *batch as f64);
                    sweep.subtract_at_snapshot(features, label, 1.0 / *batch as f64);
                }
            }
        }
        sweep.step();
        self.steps += 1;
    }
}
