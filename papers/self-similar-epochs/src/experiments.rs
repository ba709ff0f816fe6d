//! Experiments on arrangements. Each struct's fields are its axes.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::random::uniform_below;
use rand::Rng;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::arrangements::{Arrangement, Examples};
use crate::associations::{Counts, Instance};
use crate::embeddings::{Embeddings, Update};
use crate::task::Task;

// ── Data ─────────────────────────────────────────────────────────────────────────────────────────

/// A set-up with synthetic associations, shared by all arrangements.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct AssociationSetup {
    data: DataKind,
    /// The number of rows, and also of columns.
    entities: BoundedInt<20, 10_000>,
    /// The number of equally large classes or topics.
    classes: BoundedInt<2, 1000>,
    /// The number of draws per row.
    degree: BoundedInt<1, 10_000>,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum DataKind {
    Blocks,
    Ratings,
}

impl Shared for AssociationSetup {
    const STREAMS: &'static [&'static str] = &["data"];
    type Made = Instance;

    fn validate(&self) -> Result<(), AxisError> {
        let (entities, classes) = (*self.entities, *self.classes);
        if !entities.is_multiple_of(classes) || entities < 2 * classes {
            let message = format!(
                "cannot split {entities} entities into {classes} equal classes of size ≥ 2"
            );
            return Err(AxisError::invalid("classes", message));
        }
        Ok(())
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Instance, CellError> {
        let rng = &mut setup.stream("data")?;
        let draw = match self.data {
            DataKind::Blocks => Instance::blocks,
            DataKind::Ratings => Instance::ratings,
        };
        let sizes = [self.entities.size(), self.classes.size()];
        Ok(draw(sizes[0], sizes[1], self.degree.size(), rng))
    }

    fn bytes(instance: &Instance) -> usize {
        // Each pair is stored once, plus one entry for each of its two entities.
        40 * instance.associations.pairs.len()
    }
}

// ── Similarities ─────────────────────────────────────────────────────────────────────────────────

/// Measures how well a subsequence of examples preserves the similarities between entities.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Similarity {
    arrangement: Arrangement,
    /// The length of the subsequence in epochs.
    epochs: Positive,
}

/// The number of within-class pairs that are compared, and also of between-class pairs.
const COMPARED_PAIRS: usize = 1000;

/// Draws random within-class pairs of entities, followed by between-class pairs.
fn draw_pairs(classes: &[usize], rng: &mut impl Rng) -> Vec<[usize; 2]> {
    let count = classes.len() as u32;
    let mut pairs = Vec::with_capacity(2 * COMPARED_PAIRS);
    for same_class in [true, false] {
        while pairs.len()
            < if same_class {
                COMPARED_PAIRS
            } else {
                2 * COMPARED_PAIRS
            }
        {
            let [one, other] = [(); 2].map(|()| uniform_below(rng, count) as usize);
            if one != other && (classes[one] == classes[other]) == same_class {
                pairs.push([one, other]);
            }
        }
    }
    pairs
}

/// Returns the pooled Σ min/Σ max of the within-class pairs, and the weighted Jaccard similarity J
/// of every pair.
fn similarities(counts: &Counts, pairs: &[[usize; 2]]) -> (f64, Vec<f64>) {
    let overlaps: Vec<[f64; 2]> = pairs.iter().map(|pair| counts.overlap(*pair)).collect();
    let sum = |index: usize| {
        overlaps[..COMPARED_PAIRS]
            .iter()
            .map(|overlap| overlap[index])
            .sum::<f64>()
    };
    // Two entities without examples have J = 0.
    let jaccard = overlaps
        .iter()
        .map(|[intersection, union_size]| intersection / union_size.max(1.0));
    (sum(0) / sum(1), jaccard.collect())
}

fn mean(values: impl ExactSizeIterator<Item = f64>) -> f64 {
    let count = values.len() as f64;
    values.sum::<f64>() / count
}

impl Experiment for Similarity {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let instance = cell.shared::<AssociationSetup>()?;
        let associations = &instance.associations;
        let sizes = instance.classes.each_ref().map(Vec::len);
        let length = (*self.epochs * associations.pairs.len() as f64) as usize;
        let rng = cell.stream("examples")?;
        let examples = Examples::new(associations, self.arrangement, length, rng);
        let examples: Vec<_> = examples.take(length).collect();
        // Microbatches preserve the similarities of their focus side. Other arrangements have no
        // focus.
        let has_focus = !matches!(
            self.arrangement,
            Arrangement::Independent | Arrangement::Permuted
        );
        let mut pairs = cell.stream("compared")?;
        let (mut similarity_ratios, mut errors) = ([0.0; 2], 0.0);
        for (side, classes) in instance.classes.iter().enumerate() {
            cell.check_stop()?;
            let sample = examples.iter();
            let sample = sample.filter(|example| !has_focus || example.focus == side);
            let sample = Counts::new(side, sizes, sample.map(|example| example.pair));
            let truth = Counts::new(side, sizes, associations.pairs.iter().copied());
            let pairs = draw_pairs(classes, &mut pairs);
            let (pooled_sample, sample) = similarities(&sample, &pairs);
            let (pooled_truth, truth) = similarities(&truth, &pairs);
            similarity_ratios[side] = pooled_sample / pooled_truth;
            let centre = mean(truth.iter().copied());
            let variance = mean(truth.iter().map(|j| (j - centre) * (j - centre)));
            let square = mean(sample.iter().zip(&truth).map(|(a, b)| (a - b) * (a - b)));
            errors += (square / variance).sqrt();
        }
        let [rows, columns] = similarity_ratios;
        cell.scalars(&[
            // The subsequence's within-class similarity divided by the true one.
            ("kept-rows", rows),
            ("kept-columns", columns),
            ("error", errors),
        ])?;
        Ok(Outcome::Done)
    }
}

// ── Training ─────────────────────────────────────────────────────────────────────────────────────

/// The embedding dimension.
type Dimension = BoundedInt<1, 1000>;

/// The number of embeddings that an example updates.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum UpdatedSides {
    One,
    Two,
}

/// Several runs on the same associations, each with its own initialisation and examples.
struct RunGroup<'a> {
    task: &'a dyn Task,
    rate: f64,
    moves: UpdatedSides,
    trainings: Vec<(Embeddings, Examples<'a, ChaCha8Rng>, ChaCha8Rng)>,
    updates: Vec<Update>,
}

impl<'a> RunGroup<'a> {
    fn new(
        cell: &CellContext<'_>,
        task: &'a dyn Task,
        arrangement: Arrangement,
        (rate, moves): (f64, UpdatedSides),
        [trainings, dimension, length]: [u64; 3],
    ) -> Result<Self, CellError> {
        let associations = task.associations();
        let sizes = associations
            .sides
            .each_ref()
            .map(|side| side.partners.len());
        let start_run = |training| {
            let rng = |label| cell.substream(label, &format!("training={training}"));
            let start = Embeddings::random(sizes, dimension as usize, &mut rng("starts")?);
            let order = rng("examples")?;
            let examples = Examples::new(associations, arrangement, length as usize, order);
            Ok((start, examples, rng("negatives")?))
        };
        Ok(Self {
            task,
            rate,
            moves,
            trainings: (0..trainings)
                .map(start_run)
                .collect::<Result<_, CellError>>()?,
            updates: Vec::new(),
        })
    }

    /// Trains each run on `count` more examples.
    fn learn(&mut self, count: u64) {
        for (embeddings, examples, negatives) in &mut self.trainings {
            let examples = examples.take(count as usize);
            let update = |example| Update::new(example, self.task.associations(), negatives);
            self.updates.clear();
            self.updates.extend(examples.map(update));
            let both_sided = self.moves == UpdatedSides::Two;
            embeddings.learn(&self.updates, self.rate as f32, both_sided);
        }
    }

    /// Returns the mean quality over the runs.
    fn quality(&self) -> f64 {
        let run_quality = |(embeddings, ..): &(Embeddings, _, _)| self.task.quality(embeddings);
        mean(self.trainings.iter().map(run_quality))
    }
}

/// Measures the number of examples needed to reach a given quality.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct ExamplesToTarget {
    arrangement: Arrangement,
    moves: UpdatedSides,
    /// The learning rate η.
    rate: Positive,
    dimension: Dimension,
    /// The number of runs that are averaged.
    trainings: BoundedInt<1, 1000>,
    /// The maximum number of examples.
    examples: BoundedInt<1, 100_000_000>,
    /// The number of examples between evaluations.
    every: BoundedInt<1, 100_000_000>,
    /// The target quality.
    level: Positive,
}

impl Experiment for ExamplesToTarget {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        self.run_on(cell, &*cell.shared::<AssociationSetup>()?)?;
        Ok(Outcome::Done)
    }
}

impl ExamplesToTarget {
    /// Records the examples needed, and returns the quality at which training stopped.
    pub(crate) fn run_on(&self, cell: &CellContext<'_>, task: &dyn Task) -> Result<f64, CellError> {
        let sizes = [*self.trainings, *self.dimension, *self.examples];
        let step = (*self.rate, self.moves);
        let mut group = RunGroup::new(cell, task, self.arrangement, step, sizes)?;
        let levels = [*self.level * 2.0 / 3.0, *self.level];
        let mut examples_needed = [*self.examples as f64; 2];
        let (mut examples_seen, mut previous_quality) = (0, group.quality());
        while examples_seen < *self.examples && previous_quality < *self.level {
            cell.check_stop()?;
            let count = (*self.every).min(*self.examples - examples_seen);
            group.learn(count);
            let quality = group.quality();
            for (examples_needed, level) in examples_needed.iter_mut().zip(levels) {
                if previous_quality < level
                    && quality >= level
                    && *examples_needed >= *self.examples as f64
                {
                    *examples_needed = examples_seen as f64
                        + count as f64 * (level - previous_quality) / (quality - previous_quality);
                }
            }
            (examples_seen, previous_quality) = (examples_seen + count, quality);
        }
        cell.scalars(&[
            // The examples needed for two thirds of the target quality.
            ("needed-early", examples_needed[0]),
            ("needed", examples_needed[1]),
        ])?;
        Ok(previous_quality)
    }
}

/// Records the quality against the number of examples.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct QualityCurve {
    arrangement: Arrangement,
    moves: UpdatedSides,
    rate: Positive,
    dimension: Dimension,
    trainings: BoundedInt<1, 1000>,
}

impl Experiment for QualityCurve {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let instance = cell.shared::<AssociationSetup>()?;
        let sizes = [*self.trainings, *self.dimension, cell.last_step()];
        let step = (*self.rate, self.moves);
        let mut group = RunGroup::new(cell, &*instance, self.arrangement, step, sizes)?;
        let mut examples_seen = 0;
        for examples in cell.checkpoints() {
            group.learn(*examples - examples_seen);
            examples_seen = *examples;
            cell.at(examples_seen, &[("quality", group.quality())])?;
        }
        Ok(Outcome::Done)
    }
}
