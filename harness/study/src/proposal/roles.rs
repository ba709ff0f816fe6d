//! Chooses the columns that identify a row: seed, fold, axes and step.

use super::Proposal;
use super::candidate::{Candidate, take_named};
use super::steps::{self, FEW_STEPS};
use crate::columns::{Column, Columns, refined};
use crate::names::{Name, RUNS, SEEDS};

/// A column of numbers with an unfamiliar name is no axis if it has more values than this.
const MAX_LEVELS: usize = 30;
/// The settings that often change during a run.
const SCHEDULED: &str = "lr learning momentum epsilon eps temperature alpha beta";

/// The rows, grouped by the columns chosen so far.
pub(super) struct Groups {
    /// The number of settings, and each row's setting.
    pub(super) settings: (usize, Vec<u32>),
    /// Each row's seed and fold, if these vary.
    pub(super) replicates: Option<Vec<u32>>,
    /// Each row's step, or the likeliest.
    steps: Option<Vec<u32>>,
}

impl Groups {
    /// Returns the number of runs with these settings, and each row's run.
    pub(super) fn runs(&self, settings: &[u32]) -> (usize, Vec<u32>) {
        refined(settings, self.replicates.as_deref().unwrap_or(settings))
    }

    /// Returns the number of rows that setting, replicate and step tell apart.
    pub(super) fn distinct(&self, settings: &[u32]) -> usize {
        let (count, runs) = self.runs(settings);
        self.steps
            .as_ref()
            .map_or(count, |steps| refined(&runs, steps).0)
    }

    /// Returns whether a column has one value per step, apart from its empty cells, and whether that changes within runs.
    fn course(&self, column: &Column) -> (bool, bool) {
        let filled = |codes: &[u32]| -> Vec<u32> {
            let cells = codes.iter().zip(column.cells());
            let cells = cells.filter(|cell| !cell.1.is_empty());
            cells.map(|cell| *cell.0).collect()
        };
        let Some(steps) = &self.steps else {
            return (false, false);
        };
        let runs = filled(&self.runs(&self.settings.1).1);
        let values = filled(&column.levels().1);
        let (count, points) = refined(&runs, &filled(steps));
        let changes = refined(&runs, &values).0 > refined(&runs, &runs).0;
        (refined(&points, &values).0 == count, changes)
    }
}

impl Proposal {
    /// Chooses all roles but the metrics, and returns the remaining columns.
    pub(super) fn choose_roles<'a>(
        &mut self,
        columns: &Columns,
        mut rest: Vec<Candidate<'a>>,
    ) -> Vec<Candidate<'a>> {
        let is_fold = |candidate: &Candidate<'_>| {
            let is_numbered = candidate
                .column
                .cells()
                .all(|cell| cell.ends_with(|c: char| c.is_ascii_digit()));
            candidate.name.is_fold() && is_numbered && candidate.column.varies()
        };
        let folds = rest
            .iter()
            .position(is_fold)
            .map(|index| rest.remove(index).column);
        let seed = self.take_seed(columns, &mut rest);
        (self.seed, self.folds) = (
            seed.map(|seed| seed.name.clone()),
            folds.map(|folds| folds.name.clone()),
        );
        let replicates = seed.iter().chain(&folds).filter(|column| column.varies());
        let named_steps = rest
            .iter()
            .filter(|candidate| candidate.name.is_step() && !candidate.name.is_setting());
        let combined = |a: Vec<u32>, b: Vec<u32>| refined(&a, &b).1;
        let mut groups = Groups {
            settings: (1, vec![0; columns.rows]),
            replicates: replicates.map(|column| column.levels().1).reduce(combined),
            steps: named_steps
                .map(|step| step.column.levels().1)
                .reduce(combined),
        };

        let is_familiar = |candidate: &Candidate<'_>| {
            candidate.is_placeholder
                || !candidate.is_numeric
                || candidate.name.is_task()
                || candidate.name.is_setting() && !candidate.name.is_step()
        };
        self.choose_axes(&mut rest, &mut groups, &is_familiar);
        let files: Vec<u32> = columns.origins.iter().map(|origin| origin.file).collect();
        let runs = refined(&groups.runs(&groups.settings.1).1, &files).1;
        let is_complete = seed.is_some() || files.last() > Some(&0);
        let step = steps::choose(&rest, &runs, is_complete)
            .map(|(index, is_certain)| (rest.remove(index).column, is_certain));
        groups.steps = step.map(|(step, _)| step.levels().1);
        self.choose_axes(&mut rest, &mut groups, &|candidate| {
            steps::rank(candidate).is_none()
        });
        if let Some((step, is_certain)) = step {
            self.step = Some(step.name.clone());
            self.unconfirmed.extend((!is_certain).then(|| {
                format!(
                    "{} is taken as the step; it could be a setting or a result (step).",
                    step.name
                )
            }));
        }
        self.drop_redundant_axes(columns, &mut groups);
        self.check_runs(columns.rows, &groups, &rest);
        let is_task = |name: &&String| Name::new(name).is_task();
        let varying: Vec<&String> = self
            .axes
            .iter()
            .filter(|axis| axis.1.len() > 1)
            .map(|axis| &axis.0)
            .collect();
        self.tasks = varying
            .iter()
            .copied()
            .find(is_task)
            .filter(|_| varying.len() > 1)
            .cloned();
        self.drop_axes_of_tasks(columns);
        rest
    }

    /// Removes the columns of seeds and run identifiers, and returns the best.
    fn take_seed<'a>(
        &mut self,
        columns: &Columns,
        rest: &mut Vec<Candidate<'a>>,
    ) -> Option<&'a Column> {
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
            self.unconfirmed.extend(columns.has_guessed_seeds.then(|| {
                "The number at the end of a run's name is taken as its seed; if it is a setting, move seed to the axes (seed).".to_owned()
            }));
            return Some(seed.column);
        }
        // Some authors number their repetitions as iterations.
        let is_repetition = |candidate: &Candidate<'_>| {
            candidate.name.is("iteration iter")
                && (2..=FEW_STEPS).contains(&candidate.column.levels().0.len())
        };
        let seed = rest.remove(rest.iter().position(is_repetition)?).column;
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
        let rows = groups.settings.1.len();
        let eligible = rest
            .iter()
            .filter(|candidate| !candidate.is_result() && is_eligible(candidate));
        let mut eligible: Vec<_> = eligible
            .map(|candidate| (candidate, candidate.column.levels()))
            .collect();
        // Run names come last, since they usually repeat the other columns.
        eligible.sort_by_key(|(candidate, (values, _))| {
            let is_label = candidate.name.is(RUNS) || 2 * values.len() > rows;
            (!candidate.is_placeholder, is_label, candidate.is_numeric)
        });
        for (candidate, (values, codes)) in eligible {
            let (name, finer) = (&candidate.name, refined(&groups.settings.1, &codes));
            let runs = groups
                .replicates
                .as_ref()
                .map_or(rows, |_| groups.runs(&finer.1).0);
            let has_replicates = 2 * runs >= 3 * finer.0;
            let separates_rows = || groups.distinct(&finer.1) > groups.distinct(&groups.settings.1);
            // Optuna and scikit-learn mark every tuned parameter.
            let is_tuned = ["param_", "params_", "params "]
                .iter()
                .any(|start| candidate.column.name.starts_with(start))
                && name.is_parameter();
            let is_certain = candidate.is_placeholder || is_tuned;
            let is_axis = if is_certain || name.is_task() {
                true
            } else if !candidate.is_numeric {
                let names_runs = groups
                    .replicates
                    .as_ref()
                    .map_or(2 * values.len() > rows, |seeds| {
                        refined(&codes, seeds).0 == values.len()
                    });
                !names_runs
                    || groups.replicates.is_none()
                        && (self.axes.is_empty() || separates_rows() && self.columns.is_some())
            } else if name.is_setting() {
                let is_schedule = groups.steps.is_some()
                    && name.has(SCHEDULED)
                    && (!separates_rows() && runs > groups.runs(&groups.settings.1).0
                        || groups.course(candidate.column) == (true, true));
                !is_schedule
                    && (values.len() <= MAX_LEVELS || !has_replicates || groups.steps.is_none())
            } else {
                // Other numbers are settings if rows need them to differ. Run identifiers hide that need.
                let has_ids = groups
                    .replicates
                    .as_ref()
                    .is_some_and(|codes| refined(codes, codes).0 == runs);
                let is_logged = || groups.course(candidate.column).0;
                let is_needed = separates_rows() && !is_logged() || has_ids && !name.is_counter();
                // The rows of a wide table are rarely repeated runs.
                let is_plausible = has_replicates || self.columns.is_some() && separates_rows();
                values.len() <= MAX_LEVELS.min(rows / 2) && is_plausible && is_needed
            };
            if is_axis && (finer.0 > groups.settings.0 || is_certain && values.len() > 1) {
                let is_known =
                    is_certain || !candidate.is_numeric || name.is_setting() || name.is_task();
                let completes_rows = separates_rows() && groups.distinct(&finer.1) == rows;
                let is_doubtful = !(is_known || completes_rows);
                let column = &candidate.column.name;
                self.unconfirmed.extend(is_doubtful.then(|| format!("{column} has few values, so it is taken as a setting; it could be a result (axes).")));
                groups.settings = finer;
                self.axes.push((column.clone(), values));
            }
        }
        rest.retain(|candidate| !candidate.is_placeholder && !self.uses(&candidate.column.name));
    }

    /// Adds a doubt if the rows may not be the runs that they are taken for.
    fn check_runs(&mut self, rows: usize, groups: &Groups, rest: &[Candidate<'_>]) {
        if self.step.is_some() {
            return;
        }
        let runs = groups.distinct(&groups.settings.1);
        let could_be_step = |candidate: &Candidate<'_>| {
            steps::rank(candidate).is_some() && candidate.column.varies()
        };
        if self.seed.is_some() || self.folds.is_some() {
            self.unconfirmed.extend((2 * rows >= 3 * runs).then(|| {
                "No step was found, so the rows of each setting and seed are averaged (step, axes).".to_owned()
            }));
        } else if rows > 2 * FEW_STEPS * runs || rows > runs && rest.iter().any(could_be_step) {
            let doubt = "No seed or step was found, so each row is taken as an independent run (seed, step).";
            self.unconfirmed.push(doubt.to_owned());
        }
    }
}
