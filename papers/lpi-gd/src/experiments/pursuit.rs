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

/// Detects a run that diverges or has settled at a wrong point, from its suboptimality whenever its
/// number of steps has doubled.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Progress {
    steps: u64,
    next_check: u64,
    /// The suboptimality at the last check.
    gap: f64,
}

impl Progress {
    /// The largest fraction of the suboptimality that may be left at the next check. Between two checks, even
    /// gradient descent removes 20/√σ of it, which is 2 % at the largest σ.
    const MAX_LEFT: f64 = 0.999;

    /// Starts to watch a run. The first check comes after several of momentum's oscillations, which take about
    /// 3√σ steps for the condition number σ.
    pub(crate) fn new(condition: f64) -> Self {
        Self {
            steps: 0,
            next_check: (20.0 * condition.sqrt() + 1000.0) as u64,
            gap: f64::INFINITY,
        }
    }

    /// Counts further steps, and returns whether the run has stalled. `gap` returns its suboptimality.
    pub(crate) fn has_stalled(&mut self, steps: u64, gap: impl FnOnce() -> f64) -> bool {
        self.steps += steps;
        if self.steps < self.next_check {
            return false;
        }

        let gap = gap();
        let has_fallen = gap < Self::MAX_LEFT * self.gap;
        self.next_check = 2 * self.steps;
        self.gap = gap;
        !has_fallen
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

#[cfg(test)]
mod tests {
    use super::Progress;

    /// Returns the step at which a run with these suboptimalities is abandoned, within 10σ steps.
    fn abandoned(condition: f64, gap: impl Fn(f64) -> f64) -> Option<u32> {
        let mut progress = Progress::new(condition);
        (1..=10 * condition as u32).find(|&step| progress.has_stalled(1, || gap(f64::from(step))))
    }

    #[test]
    fn a_run_that_makes_no_progress_is_abandoned_early() {
        assert_eq!(abandoned(1e4, |_| f64::NAN), Some(3000));
        assert_eq!(abandoned(1e4, |step| step), Some(6000));
        assert_eq!(abandoned(1e4, |step| 0.1 + 1.0 / (step * step)), Some(6000));
    }

    #[test]
    fn gradient_descent_at_its_slowest_is_not_abandoned() {
        for condition in [1e3, 1e6] {
            let gap = |step: f64| libm::exp(-step / condition);
            assert_eq!(abandoned(condition, gap), None);
        }
    }
}
