//! Chooses the columns that identify a row: seed, fold, axes and step.

use super::Proposal;
use super::candidate::{Candidate, take_named};
use super::steps::{self, FEW_STEPS};
use crate::columns::{Column, Columns, Partition, refine};
use crate::names::{Name, RUNS, SEEDS};

/// A column of numbers with an unfamiliar name is no axis if it has more values than this.
const MAX_LEVELS: usize = 30;
/// The settings that often change during a run.
const SCHEDULED: &str = "lr learning momentum epsilon eps temperature alpha beta";

/// The rows, grouped by the columns chosen so far.
pub(super) struct Groups {
    /// The rows of each setting.
    pub(super) settings: Partition,
    /// Each row's seed and fold, if these vary.
    pub(super) replicates: Option<Vec<u32>>,
    /// Each row's step, or the likeliest.
    steps: Option<Vec<u32>>,
}

impl Groups {
    /// Divides these settings into their runs.
    pub(super) fn runs(&self, settings: &[u32]) -> Partition {
        refine(settings, self.replicates.as_deref().unwrap_or(settings))
    }

    /// Returns the number of rows that setting, replicate and step tell apart.
    pub(super) fn distinct(&self, settings: &[u32]) -> usize {
        let Partition { count, codes: runs } = self.runs(settings);
        self.steps
            .as_ref()
            .map_or(count, |steps| refine(&runs, steps).count)
    }

    /// Returns whether a finer division into settings tells more rows apart.
    fn separates_rows(&self, finer: &[u32]) -> bool {
        self.distinct(finer) > self.distinct(&self.settings.codes)
    }

    /// Returns whether a column has one value per step, apart from its empty cells, and whether that changes within runs.
    fn course(&self, column: &Column) -> (bool, bool) {
        let Some(steps) = &self.steps else {
            return (false, false);
        };

        let runs = in_filled_rows(column, &self.runs(&self.settings.codes).codes);
        let values = in_filled_rows(column, &column.levels().1);
        let points = refine(&runs, &in_filled_rows(column, steps));
        let changes = refine(&runs, &values).count > refine(&runs, &runs).count;
        (
            refine(&points.codes, &values).count == points.count,
            changes,
        )
    }
}

/// Returns the codes of the rows in which a column is not empty.
fn in_filled_rows(column: &Column, codes: &[u32]) -> Vec<u32> {
    codes
        .iter()
        .zip(column.cells())
        .filter(|(_, cell)| !cell.is_empty())
        .map(|(code, _)| *code)
        .collect()
}

/// Returns a code for each row's combination of values in some columns; `None` if there are no columns.
fn combined_codes<'a>(columns: impl Iterator<Item = &'a Column>) -> Option<Vec<u32>> {
    columns
        .map(|column| column.levels().1)
        .reduce(|a, b| refine(&a, &b).codes)
}

fn is_fold(candidate: &Candidate<'_>) -> bool {
    let is_numbered = candidate
        .column
        .cells()
        .all(|cell| cell.ends_with(|c: char| c.is_ascii_digit()));
    candidate.name.is_fold() && is_numbered && candidate.column.varies()
}

/// Returns whether a column's name or type suggests an axis.
fn is_familiar_axis(candidate: &Candidate<'_>) -> bool {
    candidate.is_placeholder
        || !candidate.is_numeric
        || candidate.name.is_task()
        || candidate.name.is_setting() && !candidate.name.is_step()
}

/// Returns whether Optuna or scikit-learn has marked a column as a tuned parameter.
fn is_tuned(candidate: &Candidate<'_>) -> bool {
    ["param_", "params_", "params "]
        .iter()
        .any(|start| candidate.column.name.starts_with(start))
        && candidate.name.is_parameter()
}

impl Proposal {
    /// Chooses all roles but the metrics, and returns the remaining columns.
    pub(super) fn choose_roles<'a>(
        &mut self,
        columns: &Columns,
        mut rest: Vec<Candidate<'a>>,
    ) -> Vec<Candidate<'a>> {
        let folds = rest
            .iter()
            .position(is_fold)
            .map(|index| rest.remove(index).column);
        let seed = self.take_seed(&mut rest);
        self.seed = seed.map(|seed| seed.name.clone());
        self.folds = folds.map(|folds| folds.name.clone());

        let replicates = seed
            .into_iter()
            .chain(folds)
            .filter(|column| column.varies());
        let named_steps = rest
            .iter()
            .filter(|candidate| candidate.name.is_step() && !candidate.name.is_setting());
        let mut groups = Groups {
            settings: Partition::single(columns.rows),
            replicates: combined_codes(replicates),
            steps: combined_codes(named_steps.map(|step| step.column)),
        };
        self.choose_axes(&mut rest, &mut groups, &is_familiar_axis);

        // The familiar axes delimit the runs in which a step must rise. The step then shows which other axes are needed.
        let files: Vec<u32> = columns.origins.iter().map(|origin| origin.file).collect();
        let runs = refine(&groups.runs(&groups.settings.codes).codes, &files).codes;
        let is_complete = seed.is_some() || files.last() > Some(&0);
        let step = steps::choose(&rest, &runs, is_complete)
            .map(|(index, is_certain)| (rest.remove(index).column, is_certain));
        groups.steps = step.map(|(step, _)| step.levels().1);
        self.choose_axes(&mut rest, &mut groups, &|candidate| {
            steps::rank(candidate).is_none()
        });
        if let Some((step, is_certain)) = step {
            self.step = Some(step.name.clone());
            if !is_certain {
                self.unconfirmed.push(format!(
                    "{} is taken as the step; it could be a setting or a result (step).",
                    step.name
                ));
            }
        }

        self.drop_redundant_axes(columns, &mut groups);
        self.check_runs(columns.rows, &groups, &rest);
        self.tasks = self.task_axis();
        self.drop_axes_of_tasks(columns);
        rest
    }

    /// Returns the axis that is named like tasks, if another axis varies too.
    fn task_axis(&self) -> Option<String> {
        let mut varying = self
            .axes
            .iter()
            .filter(|(_, values)| values.len() > 1)
            .map(|(name, _)| name);
        if varying.clone().count() < 2 {
            return None;
        }
        varying.find(|name| Name::new(name).is_task()).cloned()
    }

    /// Removes the columns of seeds and run identifiers, and returns the best.
    fn take_seed<'a>(&mut self, rest: &mut Vec<Candidate<'a>>) -> Option<&'a Column> {
        let mut seeds = take_named(rest, SEEDS);
        seeds.extend(rest.extract_if(.., |candidate| candidate.name.is_seed()));
        let (ids, labels): (Vec<_>, Vec<_>) = take_named(rest, RUNS)
            .into_iter()
            .partition(|id| id.name.is_run());
        rest.extend(labels);

        if let Some(seed) = seeds
            .iter()
            .find(|seed| seed.column.varies())
            .or(seeds.first())
            .or(ids.first())
        {
            return Some(seed.column);
        }

        // Some authors number their repetitions as iterations.
        let index = rest.iter().position(|candidate| {
            candidate.name.is("iteration iter")
                && (2..=FEW_STEPS).contains(&candidate.column.levels().0.len())
        })?;
        let seed = rest.remove(index).column;

        let doubt = format!(
            "{} is taken to number repetitions; it could be the step (seed).",
            seed.name
        );
        self.unconfirmed.push(doubt);
        Some(seed)
    }

    /// Moves the eligible columns that tell settings apart from `rest` to the axes.
    fn choose_axes(
        &mut self,
        rest: &mut Vec<Candidate<'_>>,
        groups: &mut Groups,
        is_eligible: &dyn Fn(&Candidate<'_>) -> bool,
    ) {
        let rows = groups.settings.codes.len();
        let mut eligible: Vec<_> = rest
            .iter()
            .filter(|candidate| !candidate.is_result() && is_eligible(candidate))
            .map(|candidate| (candidate, candidate.column.levels()))
            .collect();
        // Run names come last, since they usually repeat the other columns.
        eligible.sort_by_key(|(candidate, (values, _))| {
            let is_label = candidate.name.is(RUNS) || 2 * values.len() > rows;
            (!candidate.is_placeholder, is_label, candidate.is_numeric)
        });

        for (candidate, (values, codes)) in eligible {
            let name = &candidate.name;
            let finer = refine(&groups.settings.codes, &codes);
            let is_certain = candidate.is_placeholder || is_tuned(candidate);
            let is_axis = if is_certain || name.is_task() {
                true
            } else if candidate.is_numeric {
                self.is_numeric_axis(candidate, values.len(), groups, &finer)
            } else {
                self.is_text_axis(&codes, values.len(), groups, &finer)
            };
            let adds_settings =
                finer.count > groups.settings.count || is_certain && values.len() > 1;
            if !is_axis || !adds_settings {
                continue;
            }

            let column = &candidate.column.name;
            let is_known =
                is_certain || !candidate.is_numeric || name.is_setting() || name.is_task();
            let completes_rows =
                groups.separates_rows(&finer.codes) && groups.distinct(&finer.codes) == rows;
            if !is_known && !completes_rows {
                self.unconfirmed.push(format!("{column} has few values, so it is taken as a setting; it could be a result (axes)."));
            }
            groups.settings = finer;
            self.axes.push((column.clone(), values));
        }

        rest.retain(|candidate| !candidate.is_placeholder && !self.uses(&candidate.column.name));
    }

    /// Returns whether a column of text, which has `levels` values and would give the `finer` settings, is an axis.
    fn is_text_axis(
        &self,
        codes: &[u32],
        levels: usize,
        groups: &Groups,
        finer: &Partition,
    ) -> bool {
        if let Some(seeds) = &groups.replicates {
            // A value that occurs with only one seed is the name of a run.
            return refine(codes, seeds).count != levels;
        }

        let names_runs = 2 * levels > codes.len();
        !names_runs
            || self.axes.is_empty()
            || groups.separates_rows(&finer.codes) && self.columns.is_some()
    }

    /// Like [`Self::is_text_axis`], for a column of numbers.
    fn is_numeric_axis(
        &self,
        candidate: &Candidate<'_>,
        levels: usize,
        groups: &Groups,
        finer: &Partition,
    ) -> bool {
        let name = &candidate.name;
        let rows = finer.codes.len();
        let runs = if groups.replicates.is_some() {
            groups.runs(&finer.codes).count
        } else {
            rows
        };
        let has_replicates = 2 * runs >= 3 * finer.count;
        let separates_rows = || groups.separates_rows(&finer.codes);

        if name.is_setting() {
            let is_schedule = groups.steps.is_some()
                && name.has(SCHEDULED)
                && (!separates_rows() && runs > groups.runs(&groups.settings.codes).count
                    || groups.course(candidate.column) == (true, true));
            return !is_schedule
                && (levels <= MAX_LEVELS || !has_replicates || groups.steps.is_none());
        }

        // Other numbers are settings if rows need them to differ. Run identifiers hide that need.
        let has_ids = groups
            .replicates
            .as_ref()
            .is_some_and(|codes| refine(codes, codes).count == runs);
        let is_logged = || groups.course(candidate.column).0;
        let is_needed = separates_rows() && !is_logged() || has_ids && !name.is_counter();
        // The rows of a wide table are rarely repeated runs.
        let is_plausible = has_replicates || self.columns.is_some() && separates_rows();
        levels <= MAX_LEVELS.min(rows / 2) && is_plausible && is_needed
    }

    /// Adds a doubt if the rows may not be the runs that they are taken for.
    fn check_runs(&mut self, rows: usize, groups: &Groups, rest: &[Candidate<'_>]) {
        if self.step.is_some() {
            return;
        }

        let runs = groups.distinct(&groups.settings.codes);
        let could_be_step = |candidate: &Candidate<'_>| {
            steps::rank(candidate).is_some() && candidate.column.varies()
        };
        if self.seed.is_some() || self.folds.is_some() {
            if 2 * rows >= 3 * runs {
                let doubt = "No step was found, so the rows of each setting and seed are averaged (step, axes).";
                self.unconfirmed.push(doubt.to_owned());
            }
        } else if rows > 2 * FEW_STEPS * runs || rows > runs && rest.iter().any(could_be_step) {
            let doubt = "No seed or step was found, so each row is taken as an independent run (seed, step).";
            self.unconfirmed.push(doubt.to_owned());
        }
    }
}
