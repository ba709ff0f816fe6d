//! The experiment with the released trainer. Its learning rate decays over the run, so each budget of examples is a
//! separate training.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::random::uniform;
use libm::exp2;
use rand::Rng;
use serde::Deserialize;

use crate::arrangements::{Arrangement, Examples};
use crate::experiments::AssociationSetup;
use crate::task::Task;
use crate::word2vec::{JOB, Word2Vec, decayed};

/// Records the final quality against the budget, and the budget that reaches a target quality.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct BudgetSweep {
    arrangement: Arrangement,
    /// The initial learning rate η.
    rate: Positive,
    /// The smallest budget times η.
    shortest: Positive,
    /// The number of budgets.
    budgets: BoundedInt<2, 100>,
    /// The number of budgets per factor of 2.
    per_doubling: BoundedInt<1, 100>,
    /// The target quality.
    level: Positive,
}

impl Experiment for BudgetSweep {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        self.run_on(cell, &*cell.shared::<AssociationSetup>()?)
    }
}

impl BudgetSweep {
    pub(crate) fn run_on(&self, cell: &CellContext<'_>, task: &dyn Task) -> CellResult {
        let mut curve = Vec::new();
        for index in 0..*self.budgets {
            let doublings = index as f64 / *self.per_doubling as f64;
            let budget = (*self.shortest / *self.rate * exp2(doublings)).round();
            let quality = self.train(cell, task, budget as u64)?;
            cell.at(index + 1, &[("budget", budget), ("quality", quality)])?;
            curve.push([budget, quality]);
        }

        let needed = first_crossing(&curve, *self.level);
        cell.scalars(&[
            ("needed", needed.unwrap_or_else(|end| end)),
            ("bracketed", needed.is_ok().into()),
        ])?;
        Ok(Outcome::Done)
    }

    /// Returns the quality after a training on `budget` examples.
    fn train(
        &self,
        cell: &CellContext<'_>,
        task: &dyn Task,
        budget: u64,
    ) -> Result<f64, CellError> {
        let associations = task.associations();
        let starts = &mut cell.stream("starts")?;
        let mut model = Word2Vec::new(associations, || uniform(starts, -1.0, 1.0));

        let length = budget as usize;
        let examples = Examples::new(
            associations,
            self.arrangement,
            length,
            cell.stream("examples")?,
        );
        let mut pairs = examples.take(length).map(|example| example.pair);

        let mut seeds = cell.stream("negatives")?;
        for job in 0..budget.div_ceil(JOB) {
            cell.check_stop()?;
            let rate = decayed(*self.rate, (job * JOB) as f64 / budget as f64);
            model.learn(
                pairs.by_ref().take(JOB as usize),
                rate,
                seeds.next_u64() >> 16,
            );
        }
        Ok(task.word2vec_quality(&model))
    }
}

/// Interpolates the budget at which a non-empty curve of (budget, quality) first reaches `level`. If that lies outside
/// the curve, the error is the nearer end.
fn first_crossing(curve: &[[f64; 2]], level: f64) -> Result<f64, f64> {
    match curve.iter().position(|[_, quality]| *quality >= level) {
        None => Err(curve[curve.len() - 1][0]),
        Some(0) => Err(curve[0][0]),
        Some(index) => {
            let [x0, y0] = curve[index - 1];
            let [x1, y1] = curve[index];
            Ok(x0 + (x1 - x0) * (level - y0) / (y1 - y0))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::first_crossing;

    #[test]
    fn the_first_crossing_is_interpolated_or_flagged() {
        let curve = [[10.0, 0.25], [20.0, 0.75], [40.0, 0.25], [80.0, 0.75]];
        let crossings = [0.5, 0.125, 1.0].map(|level| first_crossing(&curve, level));
        assert_eq!(crossings, [Ok(15.0), Err(10.0), Err(80.0)]);
    }
}
