//! Experiments on text classification: the methods' suboptimality and their error-feedback
//! residuals (what the nodes have not yet sent).

use std::sync::OnceLock;

use harness_cell::ranges::{AtLeastOne, BoundedInt, Positive, Within};
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Setup, Shared};
use kit_optimisers::StepSizes;
use serde::Deserialize;

use crate::experiments::watch::{Watch, Watched};
use crate::fast::cluster::{Cluster, Draws, Streams};
use crate::fast::compressors::{Method, Percent, VALUE_BITS, index_bits, kept};
use crate::fast::loss_curve::LossCurve;
use crate::fast::text_cluster::TextCluster;
use crate::problems::documents::{corpus, read, text_like};
use crate::problems::logistic::SparseLogistic;
use crate::problems::partition::{partition_by_label, partition_randomly};
use crate::problems::rcv1;

/// The number of nodes P.
const NODES: usize = 8;
/// The number of intervals at which the dense run's loss is stored.
const LOSS_INTERVALS: u64 = 100;
/// The default initial step size α₀.
const FIRST_STEP_SIZE: f64 = 4.0;
/// The constant step size at which residuals are measured.
const RESIDUAL_STEP_SIZE: f64 = 2.0;
/// The largest ‖∇f‖ at which a minimiser is accepted as the reference.
const MAX_GRADIENT_NORM: f64 = 1e-6;
/// The names of the real corpora and of their datasets.
const NEWS: &str = "bbc-news";
const RCV1: &str = "rcv1-sample";

/// The partition of the rows across the nodes.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Split {
    Uniform,
    /// Sorted by label.
    Sorted,
}

/// A corpus: generated, real, or read from a LIBSVM file.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Text {
    corpus: String,
    terms: BoundedInt<1, 10_000_000>,
    documents: BoundedInt<8, 10_000_000>,
    /// The mean number of words in a document.
    length: Within<1, 500>,
}

impl Text {
    fn path(&self) -> Option<&str> {
        self.corpus.strip_prefix("file:")
    }

    fn read_file(&self, path: &str) -> Result<SparseLogistic, String> {
        let (features, labels) =
            read(path, self.terms.size()).map_err(|problem| format!("{path}: {problem}"))?;
        Ok(SparseLogistic { features, labels })
    }

    fn load(&self, setup: &Setup<'_, '_>) -> Result<SparseLogistic, CellError> {
        if let Some(path) = self.path() {
            return self.read_file(path).map_err(CellError::Bug);
        }

        let (features, labels) = match self.corpus.as_str() {
            NEWS => corpus(setup.dataset(NEWS)?),
            RCV1 => rcv1::rows(setup.dataset(RCV1)?).map_err(CellError::Bug)?,
            _ => {
                let rng = &mut setup.stream("instance")?;
                text_like(self.terms.size(), self.documents.size(), *self.length, rng)
            }
        };
        Ok(SparseLogistic { features, labels })
    }

    /// Checks that the axis `corpus` is a known name, or a file with a row for each node.
    fn check_corpus(&self) -> Result<(), String> {
        if let Some(path) = self.path() {
            let count = self.read_file(path)?.labels.len();
            if count < NODES {
                return Err(format!(
                    "{path}: {count} rows are not enough for {NODES} nodes"
                ));
            }
            return Ok(());
        }

        match self.corpus.as_str() {
            "generated" | NEWS | RCV1 => Ok(()),
            corpus => Err(format!(
                "expected `generated`, `{NEWS}`, `{RCV1}` or `file:PATH`, found `{corpus}`"
            )),
        }
    }
}

impl Shared for Text {
    const STREAMS: &'static [&'static str] = &["instance"];

    type Made = Documents;

    fn validate(&self) -> Result<(), AxisError> {
        const MAX_VALUES: u64 = 200_000_000;
        for (axis, count, size) in [
            ("documents", *self.documents, *self.length as u64),
            ("terms", *self.terms, 4 * NODES as u64),
        ] {
            if count * size > MAX_VALUES {
                let message = format!("{count} × {size} exceeds the limit of {MAX_VALUES} values");
                return Err(AxisError::invalid(axis, message));
            }
        }

        self.check_corpus()
            .map_err(|message| AxisError::invalid("corpus", message))
    }

    fn datasets(&self) -> Vec<&'static str> {
        [NEWS, RCV1]
            .into_iter()
            .filter(|name| self.corpus == *name)
            .collect()
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Documents, CellError> {
        let model = self.load(setup)?;
        let minimiser = model.minimiser();

        let norm = model.gradient_norm(&minimiser);
        if norm.is_nan() || norm > MAX_GRADIENT_NORM {
            let message =
                format!("Newton's method did not converge: the gradient's norm is {norm:e}");
            return Err(CellError::Bug(message));
        }
        Ok(Documents { model, minimiser })
    }

    fn bytes(Documents { model, minimiser }: &Documents) -> usize {
        12 * model.features.entries() + 16 * model.labels.len() + 8 * minimiser.len()
    }
}

/// A labelled corpus with the minimiser of its loss.
pub(crate) struct Documents {
    model: SparseLogistic,
    minimiser: Vec<f64>,
}

/// Returns the step sizes α₀/√(1 + t/t₀) with t₀ = T/10, for a run of T steps.
fn step_sizes(first: Option<Positive>, steps: u64) -> StepSizes {
    StepSizes::InverseRoot {
        first: first.map_or(FIRST_STEP_SIZE, Positive::get),
        decay: steps as f64 / 10.0,
    }
}

fn create_cluster(
    model: &SparseLogistic,
    start: Vec<f64>,
    split: Split,
    method: Method,
    kept: usize,
    streams: Streams<'_>,
) -> Result<Cluster, CellError> {
    let partitions = match split {
        Split::Uniform => partition_randomly(model.labels.len(), NODES, &mut streams("split", "")?),
        Split::Sorted => partition_by_label(&model.labels, NODES),
    };
    Cluster::new(start, &partitions, method, kept, streams)
}

/// The loss of dense SGD at the steps 0, T/100, 2T/100, …, T. The first cell that needs it computes it,
/// because a set-up cannot use the shared corpus.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[expect(dead_code, reason = "the fields tell one run from another")]
pub(crate) struct DenseRun {
    corpus: String,
    terms: BoundedInt<1, 10_000_000>,
    documents: BoundedInt<8, 10_000_000>,
    length: Within<1, 500>,
    split: Split,
    #[serde(default)]
    draws: Draws,
    step_size: Option<Positive>,
    steps: AtLeastOne,
}

impl Shared for DenseRun {
    const STREAMS: &'static [&'static str] = &["instance", "split", "batch", "compressor"];

    /// The number of steps T, and the losses.
    type Made = (u64, OnceLock<Vec<f64>>);

    fn make(&self, _: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        Ok((*self.steps, OnceLock::new()))
    }

    fn bytes(_: &Self::Made) -> usize {
        8 * (LOSS_INTERVALS as usize + 1)
    }
}

/// Measures the suboptimality of a method and of dense SGD on the same samples.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct TextMethods {
    method: Method,
    percent: Percent,
    split: Split,
    #[serde(default)]
    draws: Draws,
    /// The initial step size of both methods.
    step_size: Option<Positive>,
}

impl TextMethods {
    /// Creates the nodes of one method at the origin.
    fn start<'m>(
        &self,
        model: &'m SparseLogistic,
        method: Method,
        kept: usize,
        cell: &CellContext<'_>,
    ) -> Result<TextCluster<'m>, CellError> {
        let streams: Streams<'_> = &|label, name| cell.substream(label, name);
        let start = vec![0.0; model.features.columns];
        let mut cluster = create_cluster(model, start, self.split, method, kept, streams)?;
        cluster.draws = self.draws;
        Ok(TextCluster::new(cluster, model, kept))
    }

    /// Returns the losses of the [`DenseRun`].
    fn dense_losses(
        &self,
        model: &SparseLogistic,
        cell: &CellContext<'_>,
    ) -> Result<Vec<f64>, CellError> {
        let (steps, slot) = &*cell.shared::<DenseRun>()?;
        if let Some(losses) = slot.get() {
            return Ok(losses.clone());
        }

        let mut run = self.start(model, Method::Dense, 1, cell)?;
        let schedule = step_sizes(self.step_size, *steps);
        let losses = slot.get_or_init(|| {
            let mut curve = LossCurve::new(model);
            for point in 0..=LOSS_INTERVALS {
                while run.steps() < point * steps / LOSS_INTERVALS {
                    run.step(schedule.at(run.steps()));
                }
                curve.push(run.parameters());
            }
            curve.finish()
        });
        Ok(losses.clone())
    }
}

impl Experiment for TextMethods {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let Documents { model, minimiser } = &*cell.shared::<Text>()?;
        let minimum = model.value(minimiser);
        let dense_losses = self.dense_losses(model, cell)?;

        let steps = cell.last_step();
        let kept = kept(*self.percent, model.features.columns);
        let mut run = self.start(model, self.method, kept, cell)?;
        let schedule = step_sizes(self.step_size, steps);

        let mut curve = LossCurve::new(model);
        let mut megabits = Vec::new();
        for &checkpoint in cell.checkpoints() {
            while run.steps() < checkpoint {
                cell.check_stop()?;
                run.step(schedule.at(run.steps()));
            }
            curve.push(run.parameters());
            megabits.push(1e-6 * run.bits_up());
        }
        let losses = curve.finish();

        let mut late = LateGaps::default();
        for (index, &step) in cell.checkpoints().iter().enumerate() {
            let gap = losses[index] - minimum;
            let dense_gap = dense_losses[(step * LOSS_INTERVALS / steps) as usize] - minimum;
            if step > steps / 5 * 4 {
                late.add(gap, dense_gap);
            }
            cell.at(
                step,
                &[
                    ("suboptimality", gap),
                    ("dense", dense_gap),
                    ("megabits", megabits[index]),
                ],
            )?;
        }

        cell.scalars(&[
            ("over-dense", late.sum / late.dense_sum),
            ("late", late.sum / late.count),
            ("dense-late", late.dense_sum / late.count),
            ("bits-per-step", run.bits_up() / steps as f64),
            ("row-bits", row_bits(model)),
        ])?;
        Ok(run.outcome())
    }
}

/// The suboptimalities of a method and of dense SGD, summed over the last fifth of a run.
#[derive(Default)]
struct LateGaps {
    sum: f64,
    dense_sum: f64,
    count: f64,
}

impl LateGaps {
    fn add(&mut self, gap: f64, dense_gap: f64) {
        self.sum += gap;
        self.dense_sum += dense_gap;
        self.count += 1.0;
    }
}

/// Returns the bits per step if dense SGD sent only the non-zeros of its sampled row.
fn row_bits(model: &SparseLogistic) -> f64 {
    let entries_per_row = model.features.entries() as f64 / model.labels.len() as f64;
    let entry_bits = VALUE_BITS + index_bits(model.features.columns);
    entries_per_row * entry_bits as f64
}

/// The starting point of a run.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Start {
    #[default]
    Minimiser,
    Zero,
}

/// Measures the error-feedback residuals at a constant step size.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct TextResiduals {
    method: Method,
    percent: Percent,
    /// The number of steps between measurements.
    every: BoundedInt<1, 1000>,
    #[serde(default)]
    start: Start,
}

impl Experiment for TextResiduals {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let Documents { model, minimiser } = &*cell.shared::<Text>()?;
        let start = match self.start {
            Start::Minimiser => minimiser.clone(),
            Start::Zero => vec![0.0; minimiser.len()],
        };

        let streams: Streams<'_> = &|label, name| cell.substream(label, name);
        let kept = kept(*self.percent, model.features.columns);
        let cluster = create_cluster(model, start, Split::Uniform, self.method, kept, streams)?;

        let rng = streams("compressor", "watch")?;
        let watched = Watched {
            watch: Watch::new(self.method, kept, &cluster.parameters, rng),
            cluster,
            step_sizes: StepSizes::Constant(RESIDUAL_STEP_SIZE),
            every: *self.every,
        };
        watched.run(&mut &*model, cell)
    }
}
