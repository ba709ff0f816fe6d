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
use crate::supplementary::minimum::{LogisticLoss, converged_minimiser};

/// Runs single-sample SGD with replacement on eight datasets.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct NoiseFloor {
    step: Positive,
    epochs: AtLeastOne,
    #[serde(rename = "data")]
    _data: Kind,
    #[serde(default)]
    change: Change,
}

/// The number of epochs between evaluations of the loss.
const EPOCHS_BETWEEN: u64 = 50;

/// The minimum of a dataset's loss, and the excess over it that the theory predicts for SGD.
#[derive(Default)]
struct Prediction {
    minimum: f64,
    /// (s/4) Σ ‖∇ℓₙ‖² at the minimiser, for the step size s.
    floor: f64,
}

fn predict(rows: &Rows, step: f64) -> Result<Prediction, CellError> {
    // Separable data have no minimum: the infimum is 0, and so is the predicted floor.
    if separate(rows).is_ok() {
        return Ok(Prediction::default());
    }

    let origin = vec![0.0; rows.dimension];
    let Some(minimiser) = converged_minimiser(&mut LogisticLoss(rows), origin) else {
        let message = "Newton's method found no minimum of the loss on non-separable data";
        return Err(CellError::Bug(message.to_owned()));
    };

    let loss = Loss::Logistic;
    let margins = rows.margins(&minimiser);
    let squared_gradients: f64 = rows
        .each()
        .zip(&margins)
        .map(|(row, u)| squared_norm(row) * loss.pull(*u) * loss.pull(*u))
        .sum();
    Ok(Prediction {
        minimum: margins.iter().map(|u| loss.value(*u)).sum(),
        floor: 0.25 * step * squared_gradients,
    })
}

/// Returns the mean of a quantity over the datasets.
fn mean(of_set: impl Fn(usize) -> f64) -> f64 {
    (0..SETS).map(of_set).sum::<f64>() / SETS as f64
}

impl Experiment for NoiseFloor {
    fn validate(&self) -> Result<(), AxisError> {
        if self.change == Change::Contradicted {
            let message =
                "with one contradicting row the loss need not have a minimum; use `opposed`";
            return Err(AxisError::invalid("change", message));
        }
        Ok(())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let sets = &cell.shared::<Sets>()?[..];
        let predictions: Vec<Prediction> = sets
            .iter()
            .map(|set| predict(&set.rows, *self.step))
            .collect::<Result<_, _>>()?;

        let loss = Loss::Logistic;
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
                *sum += descent.loss(set, loss) - predictions[set].minimum;
            }
        }

        let floor = |set: usize| (sums[0][set] + sums[1][set]) / (0.8 * evaluations as f64);
        cell.scalars(&[
            ("floor", mean(floor)),
            (
                "floor-constant",
                mean(|set| floor(set) / predictions[set].floor),
            ),
            // The excess loss in the later part divided by that in the earlier.
            ("later-share", mean(|set| sums[1][set] / sums[0][set])),
        ])?;
        Ok(Outcome::Done)
    }
}
