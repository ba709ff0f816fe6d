//! The loss that each method reaches on a user's table with a fixed number of bits and rows.

use harness_cell::ranges::{BoundedInt, Fraction, Positive};
use harness_cell::{CellContext, CellError, CellResult, Experiment, Setup, Shared};
use kit_tables::views::BREAST_CANCER;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::fast::cluster::{Cluster, Streams};
use crate::fast::compressors::{Compressor, Message, Method, Percent, TopK, VALUE_BITS, kept};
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

/// Trains until each node has sent as many bits as `budget` dense gradients take, or has read as many
/// rows as the published top-k SGD reads with those bits. The step size falls linearly to 0 on the way.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct EqualBits {
    method: Method,
    percent: Percent,
    step_size: Positive,
    budget: BoundedInt<1, 1_000_000>,
    /// The rows per node in a step of top-k SGD; 1 by default. A method with longer messages takes
    /// fewer steps, and gets larger batches.
    batch: Option<BoundedInt<1, 100_000>>,
    /// The momentum coefficient β. The step size is multiplied by 1 − β.
    momentum: Option<Fraction>,
    /// Whether top-k is encoded as QSGD always is.
    #[serde(default)]
    compact: bool,
}

/// Returns the bits of a message for a vector of ones.
fn message_bits(compressor: &mut dyn Compressor, dimension: usize, rng: &mut ChaCha8Rng) -> f64 {
    let mut message = Message::default();
    compressor.compress(&vec![1.0; dimension], rng, &mut message);
    message.bits as f64
}

/// Limits on what each node may send and read.
struct Budget {
    bits: f64,
    rows: usize,
}

impl EqualBits {
    /// Creates the nodes at the origin.
    fn start(
        &self,
        model: &SparseLogistic,
        kept: usize,
        streams: Streams<'_>,
    ) -> Result<Cluster, CellError> {
        let partitions = partition_randomly(model.labels.len(), NODES, &mut streams("split", "")?);
        let start = vec![0.0; model.features.columns];
        let mut cluster = Cluster::new(start, &partitions, self.method, kept, streams)?;

        cluster.momentum = self.momentum.map_or(0.0, Fraction::get);
        if self.compact {
            cluster.encode_compactly(kept);
        }
        Ok(cluster)
    }

    /// Returns the budget, which is the same for all methods.
    fn budget(&self, dimension: usize, kept: usize, rng: &mut ChaCha8Rng) -> Budget {
        let bits = (*self.budget * VALUE_BITS * dimension as u64) as f64;
        let top_k_steps = (bits / message_bits(&mut TopK::new(kept), dimension, rng)).ceil();
        let rows = self.batch.map_or(1, BoundedInt::size) * top_k_steps as usize;
        Budget { bits, rows }
    }
}

impl Experiment for EqualBits {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (model, minimum) = &*cell.shared::<Table>()?;
        let dimension = model.features.columns;
        let kept = kept(*self.percent, dimension);
        let mut cluster = self.start(model, kept, &|label, name| cell.substream(label, name))?;
        let step_size = *self.step_size * (1.0 - cluster.momentum);

        let rng = &mut cell.substream("compressor", "probe")?;
        let budget = self.budget(dimension, kept, rng);
        let mut bits_per_step = message_bits(&mut cluster.nodes[0].compressor, dimension, rng);

        let mut rows = 0;
        while cluster.bits_up() < budget.bits && rows < budget.rows {
            cell.check_stop()?;
            // The remaining rows are spread evenly over the steps that the remaining bits allow.
            let bits = cluster.bits_up();
            let remaining_steps = ((budget.bits - bits) / bits_per_step).ceil() as usize;
            cluster.batch = ((budget.rows - rows) / remaining_steps).max(1);

            let progress = (bits / budget.bits).max(rows as f64 / budget.rows as f64);
            cluster.step(&mut &*model, step_size * (1.0 - progress));
            rows += cluster.batch;
            bits_per_step = cluster.bits_up() / cluster.steps as f64;
        }

        cell.scalars(&[
            ("excess-loss", model.value(&cluster.parameters) - minimum),
            ("rounds", cluster.steps as f64),
            ("rows-read", rows as f64),
        ])?;
        Ok(cluster.outcome())
    }
}
