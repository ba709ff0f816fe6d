//! A small network trained on digits that are partitioned across the clients.

use harness_cell::ranges::{BoundedInt, Fraction, Positive};
use harness_cell::{AxisError, CellContext, CellResult, Experiment};
use kit_nets::{Activation, Network, Targets};
use kit_tables::{Labelled, shuffled};
use kit_training::Examples;
use serde::Deserialize;

use crate::data::deal as partition;
use crate::local::{Averages, LocalSgd, Method};

/// The number of digit classes.
const CLASSES: usize = 10;

/// The maximum pixel value.
const MAX_PIXEL: f64 = 16.0;

/// Tests whether local steps help when each client sees few classes.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Digits {
    clients: Partition,
    images: BoundedInt<10, 1797>,
    hidden: BoundedInt<1, 4096>,
    /// The number of images per client and round, split into one batch per local step.
    images_per_round: BoundedInt<1, 10_000>,
    local_steps: BoundedInt<1, 1000>,
    step_size: Positive,
    momentum: Fraction,
    #[serde(default)]
    averages: Averages,
}

/// The partition of the images across the clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Partition {
    /// Images of all classes, on as many clients as there are classes.
    AllClasses,
    /// About two classes, on half as many clients.
    TwoClasses,
    /// About one class per client.
    OneClass,
}

impl Experiment for Digits {
    fn validate(&self) -> Result<(), AxisError> {
        let images = *self.images_per_round;
        if images.is_multiple_of(*self.local_steps) {
            return Ok(());
        }
        let message = format!(
            "must be a multiple of `local-steps`, which is {}",
            *self.local_steps
        );
        Err(AxisError::invalid("images-per-round", message))
    }

    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let all = Labelled::of(cell.dataset("digits")?, MAX_PIXEL);
        let mut rows = shuffled(all.rows(), &mut cell.stream("images")?);
        rows.truncate(self.images.size());
        if self.clients != Partition::AllClasses {
            rows.sort_by_key(|row| all.classes[*row as usize]);
        }
        let images = all.select(&rows);
        let inputs: Vec<f32> = images.inputs.iter().map(|pixel| *pixel as f32).collect();
        let examples = Examples {
            width: images.width,
            inputs: &inputs,
            targets: Targets::Classes(&images.classes),
        };

        let classes = all
            .classes
            .iter()
            .max()
            .map_or(1, |last| *last as usize + 1);
        let count = if self.clients == Partition::TwoClasses {
            classes.div_ceil(2)
        } else {
            classes
        };
        let clients = partition(examples, count);

        let relu = Activation::Relu { slope_at_zero: 0.0 };
        let network = Network::dense(&[images.width, self.hidden.size(), CLASSES], relu);
        let weights = network.normal(2.0, &mut cell.stream("weights")?);
        let method = Method {
            step_size: *self.step_size,
            local_steps: self.local_steps.size(),
            momentum: *self.momentum,
            averages: self.averages,
        };
        let mut training = LocalSgd::new(method, &network, &weights, clients);
        let batch = self.images_per_round.size() / self.local_steps.size();
        training.draw_batches(batch, cell.stream("batches")?);

        cell.run_steps(&mut training, LocalSgd::round, |training, _round| {
            let [loss, accuracy] = training.loss_and_accuracy();
            [("loss", loss), ("accuracy", accuracy)]
        })
    }
}
