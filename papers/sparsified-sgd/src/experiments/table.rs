//! The loss that each method reaches on a user's table with a fixed number of bits.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellError, CellResult, Experiment, Setup, Shared};
use kit_tables::views::BREAST_CANCER;
use serde::Deserialize;

use crate::fast::cluster::{Cluster, Streams};
use crate::fast::compressors::{Method, Percent, VALUE_BITS, kept};
use crate::problems::documents::Csr;
use crate::problems::logistic::SparseLogistic;
use crate::problems::partition::partition_randomly;

/// The dataset that a user's table replaces.
const DATASET: &str = "breast-cancer";
/// The number of nodes P.
const NODES: usize = 8;

/// Logistic regression on standardised columns and an intercept, with rows of unit length.
#[derive(Debug, Deserialize)]
pub(crate) struct Table {}

impl Shared for Table {
    const STREAMS: &'static [&'static str] = &[];

    /// The model and its minimum loss.
    type Made = (SparseLogistic, f64);

    fn datasets(&self) -> Vec<&'static str> {
        vec![DATASET]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        let classes = BREAST_CANCER.of(setup.dataset(DATASET)?);
        let mut features = Csr::new(classes.width);
        for row in classes.inputs.chunks_exact(classes.width) {
            let entries: Vec<(u32, f64)> = (0..).zip(row.iter().copied()).collect();
            features.push(&entries).map_err(CellError::Bug)?;
        }
        features.normalise_rows();
        let labels = classes.signs;
        let model = SparseLogistic { features, labels };
        let minimum = model.value(&model.minimiser());
        Ok((model, minimum))
    }

    fn bytes((model, _): &Self::Made) -> usize {
        12 * model.features.entries() + 16 * model.labels.len()
    }
}

/// Trains until each node has sent as many bits as `budget` dense gradients take. The step size
/// falls linearly to 0 as the bits are spent.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct EqualBits {
    method: Method,
    percent: Percent,
    step_size: Positive,
    budget: BoundedInt<1, 1_000_000>,
}

impl Experiment for EqualBits {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (model, minimum) = &*cell.shared::<Table>()?;
        let dimension = model.features.columns;
        let streams: Streams<'_> = &|label, name| cell.substream(label, name);
        let partitions = partition_randomly(model.labels.len(), NODES, &mut streams("split", "")?);
        let (start, kept) = (vec![0.0; dimension], kept(*self.percent, dimension));
        let mut run = Cluster::new(start, &partitions, self.method, kept, streams)?;
        let bits = (*self.budget * VALUE_BITS * dimension as u64) as f64;
        // Every message counts as at least one bit, so that a run of empty ones ends too.
        while run.bits_up().max(run.steps as f64) < bits {
            cell.check_stop()?;
            let remaining = 1.0 - run.bits_up() / bits;
            run.step(&mut &*model, *self.step_size * remaining);
        }
        cell.scalars(&[
            ("excess-loss", model.value(&run.parameters) - minimum),
            ("rounds", run.steps as f64),
        ])?;
        Ok(run.outcome())
    }
}
