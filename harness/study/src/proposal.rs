//! Proposes the axes, seed, step and metrics of a table, and lists the choices that rest on weak evidence.

mod candidate;
mod members;
mod redundant;
mod roles;
mod steps;
mod tasks;
mod wide;

use std::path::Path;

use harness_core::Value;
use harness_study_core::{DataDoubt, Field, Study};

use self::candidate::{Candidate, candidates};
use crate::columns::{Columns, Wanted, is_empty};
use crate::listed;
use crate::states::State;
use crate::table::files::Files;
use crate::table::{Table, totals, unfinished};

const MAX_METRICS: usize = 8;
/// The words that put a metric first, in order of their weight.
const PREFERRED_WORDS: [&str; 4] = [
    "test",
    "val valid validation eval dev",
    "reward rew return returns",
    "accuracy acc loss",
];

/// A first description of a table, for the user to correct.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Proposal {
    /// The number of rows.
    pub rows: usize,
    /// The columns that identify a setting, with their values.
    pub axes: Vec<(String, Vec<Value>)>,
    /// The column of seeds or run identifiers.
    pub seed: Option<String>,
    /// The column of steps.
    pub step: Option<String>,
    /// The metrics, and whether higher values are better if the name tells.
    pub metrics: Vec<(String, Option<bool>)>,
    /// The other columns.
    pub unused: Vec<String>,
    /// The axis of datasets.
    pub tasks: Option<String>,
    /// Whether differences across tasks are relative, rather than absolute.
    pub is_relative: bool,
    /// For each metric, the tasks on which it has the opposite direction.
    pub reversed: Vec<(String, Vec<Value>)>,
    /// The column of cross-validation folds.
    pub folds: Option<String>,
    /// The pattern of a wide table's columns.
    pub columns: Option<String>,
    /// The columns that match that pattern but hold no results.
    pub ignore: Vec<String>,
    /// The unfamiliar states that are taken to mark a finished run.
    pub finished: Vec<String>,
    /// Those that are taken to mark another run.
    pub unfinished: Vec<String>,
    /// Whether a file's name matches the pattern in two ways.
    pub has_ambiguous_names: bool,
    /// The validation metric on which settings are chosen, and whether it can also choose each run's step.
    pub validation: Option<(String, bool)>,
    /// The doubtful choices, one sentence each.
    pub unconfirmed: Vec<String>,
    /// Notes on missing or irregular data under these choices, one sentence each.
    pub notes: Vec<String>,
}

impl Proposal {
    /// Reads a table, or the files that match a pattern.
    ///
    /// # Errors
    /// A file is unreadable, no column can be a metric, or the proposed study could not be imported.
    pub fn read(path: &Path) -> Result<Self, String> {
        let results = path.to_string_lossy();
        let files = Files {
            folder: Path::new(""),
            results: &results,
            splits_at_last: None,
            is_output: &|_| false,
        };
        let (mut columns, _) = files.read(Wanted::ALL)?;
        totals::remove(&mut columns, &|_| false);

        let mut proposal = Self {
            rows: columns.rows,
            unconfirmed: std::mem::take(&mut columns.guesses),
            ..Self::default()
        };
        if let Some(DataDoubt { fact, .. }) = &columns.doubt {
            proposal.has_ambiguous_names = true;
            let doubt = format!(
                "{fact}, and is split at its first separators rather than its last (split-at)."
            );
            proposal.unconfirmed.push(doubt);
        }
        let wide = wide::detect(&columns, path);
        if let Some(wide) = &wide {
            wide.apply(&mut columns, &mut proposal)?;
        }

        let mut rest = proposal.choose_roles(&columns, candidates(&columns));
        if let Some(wide) = &wide {
            rest.retain(|candidate| wide.allows_metric(&candidate.column.name));
        }
        proposal.choose_metrics(&columns, rest)?;
        if let Some(wide) = &wide {
            wide.choose_tasks(&mut proposal);
        }
        let directions = proposal.choose_directions(&columns);
        proposal.is_relative = proposal.has_relative_scale(&columns);

        let names = columns.all.iter().map(|column| &column.name);
        proposal.unused = names.filter(|name| !proposal.uses(name)).cloned().collect();
        if let Some(wide) = wide {
            wide.ignore_others(&mut proposal, directions);
        }
        proposal.doubt_directions();
        proposal.doubt_states(&columns);
        proposal.notes = Table::new(&columns, proposal.study())?.imported.notes;
        Ok(proposal)
    }

    fn uses(&self, column: &str) -> bool {
        let names = self
            .axes
            .iter()
            .map(|axis| &axis.0)
            .chain(self.metrics.iter().map(|metric| &metric.0));
        names
            .chain([&self.seed, &self.step, &self.folds].into_iter().flatten())
            .any(|name| name == column)
    }

    /// Returns the proposed study, as far as importing needs it.
    fn study(&self) -> Study {
        let mut study = Study::default();
        study.axes = self
            .axes
            .iter()
            .map(|axis| &axis.0)
            .chain(&self.folds)
            .map(|column| field(column))
            .collect();
        study.metrics = self.metrics.iter().map(|metric| field(&metric.0)).collect();
        study.seed.clone_from(&self.seed);
        study.step.clone_from(&self.step);
        study.folds.clone_from(&self.folds);
        study.tasks.clone_from(&self.tasks);
        study.ignore.clone_from(&self.ignore);
        study.finished.clone_from(&self.finished);
        study.unfinished.clone_from(&self.unfinished);
        study
    }

    /// Chooses the metrics: test results first, costs last. Names that tell no direction are a last resort.
    fn choose_metrics(
        &mut self,
        columns: &Columns,
        mut rest: Vec<Candidate<'_>>,
    ) -> Result<(), String> {
        rest.retain(|candidate| self.could_be_metric(candidate));
        keep_likeliest_metrics(&mut rest);
        rest.sort_by_key(|Candidate { name, .. }| {
            (
                name.is_cost(),
                !name.is_result(),
                PREFERRED_WORDS.map(|words| !name.has(words)),
            )
        });

        let first = rest.first().ok_or(
            "no column of results was found; the table needs a header, and a row of numbers for each run or step",
        )?;
        columns.numbers(&first.column.name)?;
        rest.retain(|candidate| columns.numbers(&candidate.column.name).is_ok());

        if let Some(index) = validation(&rest) {
            // The test metric can be read at the best validation step only if it was logged there.
            let mut cells = rest[index].column.cells().zip(rest[0].column.cells());
            let has_curves = self.step.is_some()
                && cells.all(|(validation, test)| is_empty(validation) || !is_empty(test));
            self.validation = Some((rest[index].column.name.clone(), has_curves));
            rest[1..=index].rotate_right(1);
        }

        rest.truncate(MAX_METRICS);
        self.metrics = rest
            .iter()
            .map(|metric| (metric.column.name.clone(), metric.direction()))
            .collect();
        Ok(())
    }

    fn could_be_metric(&self, candidate: &Candidate<'_>) -> bool {
        let name = &candidate.name;
        // scikit-learn's means repeat the results of its folds.
        let is_derived =
            self.columns.is_some() && name.whole.starts_with("mean-") && name.is_result();
        // Sacred stores a metric's steps beside its values.
        let holds_steps = candidate.column.name.strip_suffix(".steps").is_some();

        candidate.is_numeric
            && !name.is_setting()
            && !name.has("start end rank")
            && !is_derived
            && !holds_steps
    }

    /// Takes unfamiliar states for failures if a familiar one marks success, and marks that choice.
    fn doubt_states(&mut self, columns: &Columns) {
        let unknown = unfinished::unknown_states(columns, &self.study());
        let Some((column, _)) = unknown.values().next() else {
            return;
        };

        let is_finished = |word| is_empty(word) || State::usual(word) == Some(State::Finished);
        let (meaning, words) = if column.cells().any(is_finished) {
            ("unfinished", &mut self.unfinished)
        } else {
            ("finished", &mut self.finished)
        };
        words.extend(unknown.keys().map(|word| (*word).to_owned()));
        self.unconfirmed.push(format!(
            "Runs whose {} is {} are assumed to be {meaning} (finished, unfinished).",
            column.name,
            listed(words.iter().cloned(), 8, ", ")
        ));
    }

    /// Marks the metrics whose direction is only assumed.
    fn doubt_directions(&mut self) {
        let unknown: Vec<&str> = self
            .metrics
            .iter()
            .filter(|(_, direction)| direction.is_none())
            .map(|(name, _)| name.as_str())
            .collect();
        if !unknown.is_empty() {
            let names = unknown.join(", ");
            self.unconfirmed.push(format!(
                "Higher values of {names} are assumed to be better (metrics)."
            ));
        }
    }
}

fn field(column: &str) -> Field {
    let mut field = Field::default();
    column.clone_into(&mut field.name);
    column.clone_into(&mut field.column);
    field
}

/// Removes counters, constants and columns with unfamiliar names, each only if something better remains.
fn keep_likeliest_metrics(candidates: &mut Vec<Candidate<'_>>) {
    if candidates
        .iter()
        .any(|candidate| !candidate.name.is_counter())
    {
        candidates.retain(|candidate| !candidate.name.is_counter());
    }
    if candidates.iter().any(|candidate| candidate.column.varies()) {
        candidates.retain(|candidate| candidate.column.varies());
    }

    let is_quality =
        |candidate: &Candidate<'_>| candidate.name.is_result() && !candidate.name.is_cost();
    if candidates
        .iter()
        .any(|candidate| is_quality(candidate) && candidate.direction().is_some())
    {
        candidates.retain(|candidate| candidate.direction().is_some());
    } else if candidates.iter().any(is_quality) {
        candidates.retain(|candidate| candidate.name.is_result());
    }
}

/// Returns the index of the validation metric that goes with the first metric, if that is a test metric.
fn validation(metrics: &[Candidate<'_>]) -> Option<usize> {
    let test = &metrics.first().filter(|first| first.name.has("test"))?.name;
    (1..metrics.len())
        .filter(|&index| {
            let metric = &metrics[index];
            metric.name.has("val valid validation dev")
                && !metric.name.is_cost()
                && metric.direction().is_some()
        })
        .min_by_key(|index| metrics[*index].name.quantity() != test.quantity())
}
