//! Names the runs of a table that are missing, repeated, short or unfinished.

use std::collections::BTreeMap;

use harness_core::Axes;
use harness_core::user_file::excerpt;

use super::doubts::equal_runs;
use super::unfinished::Removed;
use super::{Row, Table, last_step, runs, steps};
use crate::columns::Columns;
use crate::listed;
use crate::states::State;

/// The number of runs that one note names.
const MAX_NAMED: usize = 50;
/// Beyond this number, runs that lack a metric are counted by setting.
const FEW: usize = 10;

/// A table, with what its notes need to name a run.
pub(super) struct Notes<'a> {
    pub(super) table: &'a Table,
    pub(super) columns: &'a Columns,
    /// The grid point of each setting.
    pub(super) points: &'a [Axes],
}

impl Notes<'_> {
    pub(super) fn all(&self, unfinished: &[Removed<'_>]) -> Vec<String> {
        let unfinished = unfinished.iter().map(|Removed { row, column }| {
            let (run, cell) = (self.name(row), excerpt(column.cell(row.index)));
            match State::usual(&cell) {
                Some(_) => format!("{run}, {cell}"),
                None => format!("{run}, {}={cell}", column.name),
            }
        });

        let mut notes = vec![
            note("On reading", self.columns.remarks.iter().cloned()),
            note("Unfinished runs are not used", unfinished),
            self.ranked_steps(),
            self.repeated(),
            self.copies(),
            self.short(),
            self.without_step(),
        ];
        notes.extend(self.missing());
        for (metric, values) in self.table.study.metrics.iter().zip(&self.table.metrics) {
            notes.extend(self.lacking(&metric.column, values));
        }
        notes.into_iter().flatten().collect()
    }

    fn name(&self, row: &Row) -> String {
        let seed = self.table.seeds.get(row.replicate as usize);
        let seed = seed.map_or_else(String::new, |seed| format!(" seed {seed}"));
        let point = &self.points[row.setting as usize];
        let position = self.columns.position(row.index);
        format!("{point}{seed} ({position})").trim().to_owned()
    }

    /// Names the seeds that a setting lacks although at least half of the settings have them. A setting with seeds
    /// of its own, or with only the first few, is named if it has fewer runs than is usual.
    fn missing(&self) -> [Option<String>; 2] {
        let all = &self.table.imported.runs;
        let seeds = &self.table.seeds;
        let mut uses = vec![0; seeds.len()];
        for replicate in all.values().flatten() {
            if let Some(count) = uses.get_mut(*replicate as usize) {
                *count += 1;
            }
        }

        let usual: Vec<u32> = (0..uses.len() as u32)
            .filter(|seed| 2 * uses[*seed as usize] >= all.len())
            .collect();
        let mut sizes: Vec<usize> = all.values().map(Vec::len).collect();
        sizes.sort_unstable();
        let size = sizes[sizes.len() / 2];

        let mut missing = Vec::new();
        let mut fewer = Vec::new();
        for (point, replicates) in all {
            let shares_seeds = replicates
                .iter()
                .any(|seed| uses.get(*seed as usize).is_some_and(|count| *count > 1));
            let is_planned = !shares_seeds
                || usual.starts_with(replicates) && 4 * replicates.len() < 3 * usual.len();
            let absent = usual
                .iter()
                .filter(|seed| !is_planned && replicates.binary_search(seed).is_err())
                .map(|seed| seeds[*seed as usize].to_string());
            let absent = listed(absent, 10, ", ");

            if !absent.is_empty() {
                missing.push(format!("{point} seed {absent}"));
            } else if replicates.len() < size {
                fewer.push(format!("{point} has {}", replicates.len()));
            }
        }

        [
            note("Missing runs", missing.into_iter()),
            note(
                &format!("Settings with fewer than the usual {size} runs"),
                fewer.into_iter(),
            ),
        ]
    }

    fn ranked_steps(&self) -> Option<String> {
        let column = self.table.study.step.as_ref()?;
        let steps = &self.table.ranked_steps;
        Some(format!(
            "Steps are the ranks of {column}, which has fractional or negative values: step 1 is {column} {}, and step {} is {column} {}.",
            steps.first()?,
            steps.len(),
            steps.last()?
        ))
    }

    fn repeated(&self) -> Option<String> {
        let Table { rows, metrics, .. } = self.table;
        let repeated = runs(rows).filter_map(|run| {
            let rows = steps(run).find(|rows| {
                rows.len() > 1 && metrics.iter().any(|values| count(rows, values) > 1)
            })?;
            Some(self.name(&rows[1]))
        });
        let title = match self.table.study.step {
            Some(_) => {
                "Rows that repeat a step are averaged, unless they evaluate a run again at its end"
            }
            None => "Repeated runs are averaged and count once",
        };
        note(title, repeated)
    }

    /// Names the runs without a seed that equal an earlier run of their setting. Equal scores can be real, so they stay.
    fn copies(&self) -> Option<String> {
        let mut copies = Vec::new();
        for range in self.table.settings.values() {
            for group in equal_runs(self.table, &self.table.rows[range.clone()]) {
                let first = self.columns.position(group[0].index);
                copies.extend(
                    group[1..]
                        .iter()
                        .map(|row| format!("{} equals {first}", self.name(row))),
                );
            }
        }
        note("Identical runs count separately", copies.into_iter())
    }

    fn short(&self) -> Option<String> {
        let short = self.table.settings.values().flat_map(|range| {
            let rows = &self.table.rows[range.clone()];
            let last = last_step(rows);
            let short = runs(rows).filter(move |run| last_step(*run) < last);
            short.map(move |run| format!("{} at {} of {last}", self.name(&run[0]), last_step(run)))
        });
        note("Runs that end early", short)
    }

    /// Names the rows that a target cannot place on a curve.
    fn without_step(&self) -> Option<String> {
        let Table { rows, metrics, .. } = self.table;
        let has_targets = self.table.has_targets();
        let has_metric = |row: &Row| metrics.iter().any(|values| values[row.index].is_some());
        let rows = rows
            .iter()
            .filter(|row| has_targets && row.step.is_infinite() && has_metric(row));
        note(
            "Rows without a step count for no target",
            rows.map(|row| self.name(row)),
        )
    }

    /// Names the runs that lack a metric in all or in some of their rows.
    fn lacking(&self, metric: &str, values: &[Option<f64>]) -> [Option<String>; 2] {
        let Table { rows, study, .. } = self.table;
        let lacking = runs(rows).filter(|run| count(run, values) == 0);
        let mut names: Vec<String> = lacking
            .clone()
            .take(FEW + 1)
            .map(|run| self.name(&run[0]))
            .collect();
        if names.len() > FEW {
            let folds = Vec::from_iter(study.fold_axis().map(|axis| axis.name.clone()));
            let mut counts = BTreeMap::<Axes, usize>::new();
            for run in lacking {
                *counts
                    .entry(self.points[run[0].setting as usize].without(&folds))
                    .or_default() += 1;
            }
            names = counts
                .iter()
                .map(|(point, count)| format!("{count} of {point}"))
                .collect();
        }

        // With steps, a metric need not be logged in every row.
        let partial = runs(rows)
            .filter(|run| study.step.is_none() && (1..run.len()).contains(&count(run, values)))
            .map(|run| {
                format!(
                    "{} has {} of {}",
                    self.name(&run[0]),
                    count(run, values),
                    run.len()
                )
            });

        [
            note(
                &format!("Runs with missing {metric} are left out of that metric"),
                names.into_iter(),
            ),
            note(&format!("Some rows of a run lack {metric}"), partial),
        ]
    }
}

fn count(rows: &[Row], values: &[Option<f64>]) -> usize {
    rows.iter()
        .filter(|row| values[row.index].is_some())
        .count()
}

fn note(title: &str, names: impl Iterator<Item = String>) -> Option<String> {
    let names = listed(names, MAX_NAMED, "; ");
    (!names.is_empty()).then(|| format!("{title}: {names}."))
}
