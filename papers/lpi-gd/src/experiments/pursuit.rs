//! Runs that continue until they reach a target accuracy.

use harness_cell::CellError;

use crate::problems::logistic::Mean;

/// A run that is extended on demand, so that it serves every target accuracy.
#[derive(Clone, Debug)]
pub struct Pursuit<M> {
    method: M,
    /// The iterates evaluated so far, with their oracle calls.
    history: Vec<(u64, Vec<f64>)>,
}

impl<M> Pursuit<M> {
    /// Wraps a method that has not started yet.
    pub const fn new(method: M) -> Self {
        let history = Vec::new();
        Self { method, history }
    }

    /// Returns the oracle calls until the first evaluated iterate whose suboptimality is at most
    /// `gap`, or `None` if that takes more than `max_calls`. `advance` must move to the next
    /// iterate to be evaluated and return it with its calls.
    ///
    /// # Errors
    /// Any error of `advance`.
    pub fn calls_to(
        &mut self,
        (mean, gap): (&Mean, f64),
        max_calls: u64,
        mut advance: impl FnMut(&mut M) -> Result<(u64, Vec<f64>), CellError>,
    ) -> Result<Option<u64>, CellError> {
        let mut index = 0;
        loop {
            if index == self.history.len() {
                self.history.push(advance(&mut self.method)?);
            }

            let (calls, theta) = &self.history[index];
            if *calls > max_calls {
                return Ok(None);
            }
            if mean.is_within(gap, theta) {
                return Ok(Some(*calls));
            }
            index += 1;
        }
    }
}

/// Returns the steps until the next evaluation: 1 for the first 200 steps, then about 1 % of the
/// steps taken.
pub const fn until_next_test(steps: u64) -> u64 {
    let mut next = steps + 1;
    while next >= 200 && !next.is_multiple_of(next / 100) {
        next += 1;
    }
    next - steps
}
