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

/// The relative distance between two budgets below which the quality between them is taken to be linear.
const RESOLUTION: f64 = 0.025;

/// A budget, and the quality after a training on that many examples.
type Point = [f64; 2];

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
        let train = |budget: f64| self.train(cell, task, budget as u64);

        let mut curve = Vec::new();
        for index in 0..*self.budgets {
            let doublings = index as f64 / *self.per_doubling as f64;
            let budget = (*self.shortest / *self.rate * exp2(doublings)).round();
            let quality = train(budget)?;
            cell.at(index + 1, &[("budget", budget), ("quality", quality)])?;
            curve.push([budget, quality]);
        }

        let bracket = first_bracket(&curve, *self.level);
        let needed = match bracket {
            Ok(bracket) => crossing(bracket, *self.level, train)?,
            Err(end) => end,
        };
        cell.scalars(&[("needed", needed), ("bracketed", bracket.is_ok().into())])?;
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

/// Returns the two points between which a non-empty curve first reaches `level`. If that happens outside the curve,
/// the error is the budget at the nearer end.
fn first_bracket(curve: &[Point], level: f64) -> Result<[Point; 2], f64> {
    match curve.iter().position(|[_, quality]| *quality >= level) {
        None => Err(curve[curve.len() - 1][0]),
        Some(0) => Err(curve[0][0]),
        Some(index) => Ok([curve[index - 1], curve[index]]),
    }
}

/// Returns the budget at which the quality reaches `level`, given a point on either side.
///
/// The quality is S-shaped in the budget, so a chord between distant points misses the crossing. Further trainings
/// therefore bisect the interval down to [`RESOLUTION`] before it is interpolated.
fn crossing(
    [mut below, mut above]: [Point; 2],
    level: f64,
    train: impl Fn(f64) -> Result<f64, CellError>,
) -> Result<f64, CellError> {
    // Budgets are integers, so neighbouring ones cannot be bisected.
    while above[0] - below[0] > (RESOLUTION * below[0]).max(1.0) {
        let budget = below[0].midpoint(above[0]).round();
        let quality = train(budget)?;
        if quality >= level {
            above = [budget, quality];
        } else {
            below = [budget, quality];
        }
    }

    let ([x0, y0], [x1, y1]) = (below, above);
    Ok(x0 + (x1 - x0) * (level - y0) / (y1 - y0))
}

#[cfg(test)]
mod tests {
    use libm::{exp, log};

    use super::{crossing, first_bracket};

    #[test]
    fn the_first_crossing_is_bracketed_or_flagged() {
        let curve = [[10.0, 0.25], [20.0, 0.75], [40.0, 0.25], [80.0, 0.75]];
        let brackets = [0.5, 0.125, 1.0].map(|level| first_bracket(&curve, level));
        assert_eq!(brackets, [Ok([curve[0], curve[1]]), Err(10.0), Err(80.0)]);
    }

    /// The curve resembles that of independent pairs on blocks. The chord between 700,000 and 840,000 misses its
    /// crossing by more than 3 %.
    #[test]
    fn the_crossing_of_a_logistic_curve_is_its_inverse_on_any_grid() {
        let quality = |budget: f64| 0.54 / (1.0 + exp((710_000.0 - budget) / 35_000.0));
        let expected = 710_000.0 + 35_000.0 * log(0.4 / (0.54 - 0.4));

        for budgets in [[700_000.0, 840_000.0], [500_000.0, 1e6], [1.0, 1e7]] {
            let bracket = budgets.map(|budget| [budget, quality(budget)]);
            let needed = crossing(bracket, 0.4, |budget| Ok(quality(budget))).unwrap();
            assert!((needed / expected - 1.0).abs() < 1e-3, "{needed}");
        }
    }

    #[test]
    fn bisection_ends_at_neighbouring_budgets() {
        let square = |budget: f64| Ok(budget * budget);
        let needed = crossing([[0.0, 0.0], [8.0, 64.0]], 6.5, square).unwrap();
        assert!((needed - 2.5).abs() < 1e-12, "{needed}");
    }
}
