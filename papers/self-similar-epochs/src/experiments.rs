//! Experiments on arrangements. Each struct's fields are its axes.
//!
//! The submodules repeat the paper's experiments. This file has their data, and our own experiments.

pub(crate) mod figure_3;
mod protocol;
pub(crate) mod table_1;
pub(crate) mod table_2;

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::random::uniform_below;
use rand::Rng;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::arrangements::{Arrangement, Examples};
use crate::associations::{COLUMNS, Counts, Instance};
use crate::embeddings::{Embeddings, Update};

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
    /// The paper's block matrix.
    StochasticBlocks,
    Blocks,
    Ratings,
}

/// Returns the number of blocks, which is that of the columns' classes.
fn block_count(instance: &Instance) -> usize {
    instance.classes[COLUMNS].last().map_or(1, |last| last + 1)
}

impl Shared for AssociationSetup {
    const STREAMS: &'static [&'static str] = &["data"];
    type Made = Instance;

    fn validate(&self) -> Result<(), AxisError> {
        let (entities, classes) = (*self.entities, *self.classes);
        if !entities.is_multiple_of(classes) || entities < 2 * classes {
            let message = format!(
                "cannot split `entities` = {entities} into {classes} equal classes of size ≥ 2"
            );
            return Err(AxisError::invalid("classes", message));
        }
        Ok(())
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Instance, CellError> {
        let rng = &mut setup.stream("data")?;
        let draw = match self.data {
            DataKind::StochasticBlocks => Instance::stochastic_blocks,
            DataKind::Blocks => Instance::blocks,
            DataKind::Ratings => Instance::ratings,
        };
        Ok(draw(
            self.entities.size(),
            self.classes.size(),
            self.degree.size(),
            rng,
        ))
    }

    fn bytes(instance: &Instance) -> usize {
        // Each pair is stored once, plus one entry for each of its two entities.
        24 * instance.associations.pairs.len()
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
        let end = pairs.len() + COMPARED_PAIRS;
        while pairs.len() < end {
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
    let within_class = &overlaps[..COMPARED_PAIRS];
    let minima: f64 = within_class.iter().map(|[min, _]| min).sum();
    let maxima: f64 = within_class.iter().map(|[_, max]| max).sum();

    // Two entities without examples have J = 0.
    let jaccard = overlaps
        .iter()
        .map(|[intersection, union_size]| intersection / union_size.max(1.0));
    (minima / maxima, jaccard.collect())
}

fn mean(values: impl ExactSizeIterator<Item = f64>) -> f64 {
    let count = values.len() as f64;
    values.sum::<f64>() / count
}

/// Returns the sample's root mean square error, divided by the standard deviation of the truth.
fn normalised_error(sample: &[f64], truth: &[f64]) -> f64 {
    let centre = mean(truth.iter().copied());
    let variance = mean(truth.iter().map(|j| (j - centre) * (j - centre)));
    let square = mean(sample.iter().zip(truth).map(|(a, b)| (a - b) * (a - b)));
    (square / variance).sqrt()
}

impl Experiment for Similarity {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let instance = cell.shared::<AssociationSetup>()?;
        let associations = &instance.associations;
        let sizes = instance.classes.each_ref().map(Vec::len);

        let length = (*self.epochs * associations.pairs.len() as f64) as usize;
        let rng = cell.stream("examples")?;
        let examples: Vec<_> = Examples::new(associations, self.arrangement, length, rng)
            .take(length)
            .collect();
        // Microbatches preserve the similarities of their focus side. Other arrangements have no
        // focus.
        let has_focus = !matches!(
            self.arrangement,
            Arrangement::Independent | Arrangement::Permuted
        );

        let mut pair_rng = cell.stream("compared")?;
        let mut similarity_ratios = [0.0; 2];
        let mut errors = 0.0;
        for (side, classes) in instance.classes.iter().enumerate() {
            cell.check_stop()?;
            let sampled_pairs = examples
                .iter()
                .filter(|example| !has_focus || example.focus == side)
                .map(|example| example.pair);
            let sample_counts = Counts::new(side, sizes, sampled_pairs);
            let true_counts = Counts::new(side, sizes, associations.pairs.iter().copied());

            let pairs = draw_pairs(classes, &mut pair_rng);
            let (pooled_sample, sample) = similarities(&sample_counts, &pairs);
            let (pooled_truth, truth) = similarities(&true_counts, &pairs);
            similarity_ratios[side] = pooled_sample / pooled_truth;
            errors += normalised_error(&sample, &truth);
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

/// The settings that a group's runs share.
#[derive(Clone, Copy)]
struct GroupSettings {
    arrangement: Arrangement,
    moves: UpdatedSides,
    rate: f64,
    dimension: usize,
    trainings: u64,
    /// The maximum number of examples in a run.
    length: usize,
}

/// The state of one run.
struct Training<'a> {
    embeddings: Embeddings,
    examples: Examples<'a, ChaCha8Rng>,
    negatives_rng: ChaCha8Rng,
}

/// Several runs on the same associations, each with its own initialisation and examples.
struct RunGroup<'a> {
    instance: &'a Instance,
    settings: GroupSettings,
    trainings: Vec<Training<'a>>,
    updates: Vec<Update>,
}

impl<'a> RunGroup<'a> {
    fn new(
        cell: &CellContext<'_>,
        instance: &'a Instance,
        settings: GroupSettings,
    ) -> Result<Self, CellError> {
        let associations = &instance.associations;
        let sizes = associations
            .sides
            .each_ref()
            .map(|side| side.partners.len());

        let mut trainings = Vec::new();
        for index in 0..settings.trainings {
            let name = format!("training={index}");
            let mut start_rng = cell.substream("starts", &name)?;
            let order_rng = cell.substream("examples", &name)?;
            trainings.push(Training {
                embeddings: Embeddings::random(sizes, settings.dimension, &mut start_rng),
                examples: Examples::new(
                    associations,
                    settings.arrangement,
                    settings.length,
                    order_rng,
                ),
                negatives_rng: cell.substream("negatives", &name)?,
            });
        }

        Ok(Self {
            instance,
            settings,
            trainings,
            updates: Vec::new(),
        })
    }

    /// Trains each run on `count` more examples.
    fn learn(&mut self, count: u64) {
        let associations = &self.instance.associations;
        let rate = self.settings.rate as f32;
        let both_sided = self.settings.moves == UpdatedSides::Two;

        for training in &mut self.trainings {
            let examples = training.examples.by_ref().take(count as usize);
            let rng = &mut training.negatives_rng;
            self.updates.clear();
            self.updates
                .extend(examples.map(|example| Update::new(example, associations, rng)));
            training.embeddings.learn(&self.updates, rate, both_sided);
        }
    }

    /// Returns the mean quality over the runs.
    fn quality(&self) -> f64 {
        mean(
            self.trainings
                .iter()
                .map(|training| training.embeddings.quality(&self.instance.classes)),
        )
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
        let instance = cell.shared::<AssociationSetup>()?;
        let settings = GroupSettings {
            arrangement: self.arrangement,
            moves: self.moves,
            rate: *self.rate,
            dimension: self.dimension.size(),
            trainings: *self.trainings,
            length: self.examples.size(),
        };
        let mut group = RunGroup::new(cell, &instance, settings)?;

        let levels = [*self.level * 2.0 / 3.0, *self.level];
        let mut examples_needed = [*self.examples as f64; 2];
        let mut examples_seen = 0;
        let mut previous_quality = group.quality();
        while examples_seen < *self.examples && previous_quality < *self.level {
            cell.check_stop()?;
            let count = (*self.every).min(*self.examples - examples_seen);
            group.learn(count);
            let quality = group.quality();

            // Interpolate the first crossing of each level.
            for (examples_needed, level) in examples_needed.iter_mut().zip(levels) {
                let is_first = *examples_needed >= *self.examples as f64;
                if is_first && previous_quality < level && quality >= level {
                    *examples_needed = examples_seen as f64
                        + count as f64 * (level - previous_quality) / (quality - previous_quality);
                }
            }
            examples_seen += count;
            previous_quality = quality;
        }

        cell.scalars(&[
            // The examples needed for two thirds of the target quality.
            ("needed-early", examples_needed[0]),
            ("needed", examples_needed[1]),
        ])?;
        Ok(Outcome::Done)
    }
}
