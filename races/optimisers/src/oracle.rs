//! The interface between an optimiser and a problem.

use harness_cell::CellError;
use kit_race::problem::{Batch, Layer, Objective};
use kit_race::{Attempt, Settings, Stop, finite, seeded};
use rand_chacha::ChaCha8Rng;

/// An optimiser: spends the budget and returns its final parameters.
pub type MethodFn = fn(&mut dyn Oracle, &Settings<'_>) -> Result<Vec<f64>, Stop>;

/// A problem, as an optimiser sees it.
pub trait Oracle {
    /// Returns a copy of the starting point.
    fn start(&self) -> Vec<f64>;

    /// Returns the number of gradients that the method may request.
    fn budget(&self) -> u64;

    /// Returns the shapes of the parameter tensors, in storage order.
    fn shapes(&self) -> &[Vec<usize>];

    /// Returns the parameter tensors with their names and roles.
    fn layers(&self) -> Vec<Layer> {
        Layer::from_shapes(self.shapes())
    }

    /// Returns a seeded generator for the method's own use.
    fn rng(&mut self) -> &mut ChaCha8Rng;

    /// Writes the gradient of batch number `batch`, or of the next batch, and returns its loss.
    ///
    /// # Errors
    /// The end of the run. Pass it on with `?`.
    fn batch_gradient(
        &mut self,
        x: &[f64],
        batch: Option<u64>,
        out: &mut [f64],
    ) -> Result<f64, Stop>;

    /// Writes the gradient of the next batch and returns its loss. Batches are numbered from 0.
    ///
    /// # Errors
    /// The end of the run. Pass it on with `?`.
    fn gradient(&mut self, x: &[f64], out: &mut [f64]) -> Result<f64, Stop> {
        self.batch_gradient(x, None, out)
    }
}

/// The oracle that counts gradients and records the error at the queried points.
pub(crate) struct MeteredOracle<'a, 'b> {
    objective: &'a mut dyn Objective,
    pub(crate) attempt: &'a mut Attempt<'b>,
    pub(crate) check_stop: &'a dyn Fn() -> Result<(), CellError>,
    rng: ChaCha8Rng,
    spent: u64,
    next_batch: u64,
}

impl<'a, 'b> MeteredOracle<'a, 'b> {
    pub(crate) fn new(
        objective: &'a mut dyn Objective,
        attempt: &'a mut Attempt<'b>,
        check_stop: &'a dyn Fn() -> Result<(), CellError>,
    ) -> Result<Self, Stop> {
        attempt.begin(|| objective.initial_error())?;
        Ok(Self {
            rng: seeded(attempt.seeds.method, 0),
            objective,
            attempt,
            check_stop,
            spent: 0,
            next_batch: 0,
        })
    }

    /// Returns the error of the method's answer.
    pub(crate) fn finish(self, answer: &[f64]) -> Result<f64, Stop> {
        finite(answer)?;
        self.attempt
            .record_accuracy(|| self.objective.accuracy(answer));
        Ok(self.objective.error(answer)?)
    }
}

impl Oracle for MeteredOracle<'_, '_> {
    fn start(&self) -> Vec<f64> {
        self.objective.start().to_vec()
    }

    fn budget(&self) -> u64 {
        self.attempt.budget
    }

    fn shapes(&self) -> &[Vec<usize>] {
        self.objective.shapes()
    }

    fn layers(&self) -> Vec<Layer> {
        self.objective.layers()
    }

    fn rng(&mut self) -> &mut ChaCha8Rng {
        &mut self.rng
    }

    fn batch_gradient(
        &mut self,
        x: &[f64],
        batch: Option<u64>,
        out: &mut [f64],
    ) -> Result<f64, Stop> {
        (self.check_stop)()?;
        self.spent += 1;
        if self.spent > self.attempt.budget {
            return Err(Stop::Overspent);
        }

        finite(x)?;
        self.attempt
            .observe(self.spent as f64, || self.objective.interim_error(x))?;

        let index = batch.unwrap_or(self.next_batch);
        self.next_batch += u64::from(batch.is_none());
        let batch = Batch {
            seed: self.attempt.seeds.batches,
            index,
            node: 0,
            nodes: 1,
        };
        // An infinite loss is passed on: a line search may recover from it.
        Ok(self.objective.gradient(x, batch, out)?)
    }
}
