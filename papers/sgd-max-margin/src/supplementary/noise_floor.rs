//! The noise floor of SGD with a constant step size on non-separable data.

use harness_cell::ranges::{AtLeastOne, Positive};
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::kernels::squared_norm;
use serde::Deserialize;

use crate::fast::descent::Descent;
use crate::problems::data::{Change, Kind, SETS, Sets};
use crate::problems::losses::Loss;
use crate::problems::sampler::{Order, Sampler};
use crate::problems::separator::{Rows, separate};
use crate::supplementary::flow::{Proximal, converged_minimiser};

/// Runs single-sample SGD with replacement on eight datasets.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct NoiseFloor {
    step: Positive,
    epochs: AtLeastOne,
    data: Kind,
    #[serde(default)]
    change: Change,
}

/// The number of epochs between evaluations of the loss.
const EPOCHS_BETWEEN: u64 = 50;

/// Returns the minimiser of the logistic loss on non-separable rows.
fn loss_minimiser(rows: &Rows) -> Result<Vec<f64>, CellError> {
    let message = "Newton's method found no minimum of the loss on non-separable data";
    let optimum = converged_minimiser(&mut Proximal::loss(rows), vec![0.0; rows.dimension]);
    optimum.ok_or_else(|| CellError::Bug(message.to_owned()))
}

impl Experiment for NoiseFloor {
    fn validate(&self) -> Result<(), AxisError> {
        if self.change == Change::Contradicted {
            let message =
                "with one contradicting row the loss need not have a minimum; use `opposed`";
            return Err(AxisError::invalid("change", message));
        }
        if (self.data, self.change) == (Kind::Stretched, Change::Opposed) {
            let message = "these data have one support vector, so opposing it leaves the loss without a minimum";
            return Err(AxisError::invalid("data", message));
        }
        Ok(())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let sets = cell.shared::<Sets>()?;
        let sets = &sets[..];
        let loss = Loss::Logistic;
        let minima = sets.iter().map(|set| {
            // Separable data have no minimum: the infimum is 0, and so is the predicted floor.
            if separate(&set.rows).is_ok() {
                return Ok((0.0, 0.0));
            }
            let optimum = loss_minimiser(&set.rows)?;
            let margins = set.rows.margins(&optimum);
            let minimum: f64 = margins.iter().map(|u| loss.value(*u)).sum();
            let pulls = set.rows.each().zip(&margins);
            let squares = pulls.map(|(row, u)| squared_norm(row) * loss.pull(*u) * loss.pull(*u));
            Ok::<_, CellError>((minimum, 0.25 * *self.step * squares.sum::<f64>()))
        });
        let minima: Vec<(f64, f64)> = minima.collect::<Result<_, _>>()?;
        let origin = sets.iter().map(|set| vec![0.0; set.rows.dimension]);
        let mut descent = Descent::new(sets, origin.collect());
        let count = sets[0].rows.count();
        let mut sampler = Sampler::new(Order::WithReplacement, count, 1, cell.stream("order")?);
        // Sums of L − min L over 20–60 % and 60–100 % of the run.
        let mut sums = [[0.0; SETS]; 2];
        let evaluations = (*self.epochs / EPOCHS_BETWEEN).max(5);
        for evaluation in 0..evaluations {
            cell.check_stop()?;
            descent.advance(&mut sampler, loss, &[*self.step; SETS], EPOCHS_BETWEEN);
            let part = match 5 * evaluation / evaluations {
                0 => continue,
                1 | 2 => 0,
                _ => 1,
            };
            for (set, sum) in sums[part].iter_mut().enumerate() {
                *sum += descent.loss(set, loss) - minima[set].0;
            }
        }
        let mean = |values: &dyn Fn(usize) -> f64| (0..SETS).map(values).sum::<f64>() / SETS as f64;
        let floor = |set: usize| (sums[0][set] + sums[1][set]) / (0.8 * evaluations as f64);
        cell.scalars(&[
            ("floor", mean(&floor)),
            // The measured floor divided by the predicted one.
            ("floor-constant", mean(&|set| floor(set) / minima[set].1)),
            // The excess loss in the later part divided by that in the earlier.
            ("later-share", mean(&|set| sums[1][set] / sums[0][set])),
        ])?;
        Ok(Outcome::Done)
    }
}
