//! The network of Appendix B: one hidden layer, trained on a sample of MNIST.
//!
//! The paper gives the widths and the number of images. We inferred ReLU and the final loss, and
//! chose the preprocessing, the initialisation and the optimiser.

use harness_cell::ranges::{AtLeastOne, BoundedInt, Positive};
use harness_cell::{CellError, End, Outcome, Setup};
use kit_nets::{Activation, Network};
use kit_tables::{Labelled, shuffled};
use kit_vision::Images;

use crate::training::{Descent, Path, Problem, Statistics};

/// The random streams of a set-up that trains this network and draws a probe.
pub(super) const STREAMS: &[&str] = &["digits", "weights", "order", "probe"];
const STEP_SIZE: f64 = 0.1;

pub(super) type Samples = BoundedInt<25, 60_000>;
pub(super) type Hidden = BoundedInt<1, 1000>;

/// Trains until the loss is at most `loss`, or for `step_limit` steps, and returns a problem that
/// starts at the trained parameters. The inner error is the outcome of a refused or diverged run.
pub(super) fn trained(
    setup: &Setup<'_, '_>,
    samples: Samples,
    hidden: Hidden,
    loss: Positive,
    step_limit: AtLeastOne,
) -> Result<Result<Problem, Outcome>, CellError> {
    let data = setup.dataset("mnist")?;
    let [images, _] = match Images::of(data) {
        Ok(images) => images.split(),
        Err(reason) => return Ok(Err(Outcome::Skipped { reason })),
    };
    let rows = shuffled(images.rows(), &mut setup.stream("digits")?);
    let Some(rows) = rows.get(..samples.size()) else {
        let reason = "the dataset has too few training images; lower `samples`".to_owned();
        return Ok(Err(Outcome::Skipped { reason }));
    };
    let rows = rows.iter().map(|row| *row as usize);
    let sample = Labelled {
        width: images.pixels(),
        inputs: rows
            .clone()
            .flat_map(|row| data.features(row))
            .copied()
            .collect(),
        classes: rows.map(|row| images.label(row).into()).collect(),
    };

    let widths = [images.pixels(), hidden.size(), images.classes()];
    let network = Network::dense(&widths, Activation::Relu { slope_at_zero: 0.0 });
    let problem = Problem {
        start: network.normal(2.0, &mut setup.stream("weights")?),
        network,
        images: sample,
    };
    let descent = Descent::new(
        &problem,
        STEP_SIZE,
        Statistics::Batch,
        setup.stream("order")?,
    );
    let mut path = Path::until(descent, *loss, 1, *step_limit);
    if !path.loss.is_finite() {
        return Ok(Err(End::Diverged.at(0)));
    }
    Ok(Ok(Problem {
        start: path.iterates.pop_back().unwrap_or_default(),
        ..problem
    }))
}
