//! Deprecated names from earlier releases.

use crate::logistic::Mean;

impl Mean {
    /// Returns a lower bound on [`Mean::excess`].
    #[deprecated(note = "use `excess_range(theta)[0]`")]
    pub fn least_excess(&self, theta: &[f64]) -> f64 {
        self.excess_range(theta)[0]
    }
}
