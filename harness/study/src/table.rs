//! Groups a table's rows into runs.

mod blanks;
mod doubts;
pub(crate) mod files;
mod flags;
mod labels;
mod notes;
mod repeats;
mod restarts;
mod subfolders;
pub(crate) mod totals;
pub(crate) mod unfinished;
mod units;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::Path;

use harness_core::running::CellContext;
use harness_core::statistics::mean;
use harness_core::stored_names;
use harness_core::{Axes, Cell, CellResult, Outcome, Value};
use harness_study_core::{Imported, Study};

use self::files::Files;
use self::notes::Notes;
use crate::columns::{Column, Columns, NONE, Wanted, refine};
use crate::counters::{is_counter, length};
use crate::names::Name;
use crate::output::is_called_in_any_case;
use crate::pattern::Pattern;
use crate::{curve, declared_sign, is_natural};

const MAX_SETTINGS: usize = 50_000;

/// A row's position in the study.
#[derive(Clone, Copy, Debug)]
struct Row {
    setting: u32,
    replicate: u32,
    /// Infinite if the row has none, so that a final evaluation comes last.
    step: f64,
    index: usize,
}

/// A table of results.
#[derive(Debug, Default)]
pub(crate) struct Table {
    study: Study,
    pub(crate) digest: String,
    pub(crate) imported: Imported,
    /// The rows of finished runs, sorted by setting, replicate and step.
    rows: Vec<Row>,
    settings: BTreeMap<Axes, Range<usize>>,
    /// The seed of each replicate. Runs without a seed have later replicates.
    seeds: Vec<Value>,
    /// The distinct steps in ascending order if some are no natural numbers, and otherwise empty.
    ranked_steps: Vec<f64>,
    /// The values of each metric, in the order of the file.
    metrics: Vec<Vec<Option<f64>>>,
    /// The columns that count training, each with the name of a run's length in it; empty if there is only `step`.
    counters: Vec<(String, Vec<Option<f64>>)>,
    /// The names of the scalars that say where a run's steps start again, by its setting and replicate.
    restarts: BTreeMap<(u32, u32), Vec<String>>,
    /// The columns that tell a run's repeated rows apart, and that the study does not name.
    labels: Vec<Column>,
    /// The unused columns that may mark failed runs.
    flags: Vec<Column>,
}

impl Table {
    /// Reads the study's `results`, which are relative to `folder`.
    pub(crate) fn read(
        folder: &Path,
        study: Study,
        is_output: &dyn Fn(&Path) -> bool,
    ) -> Result<Self, String> {
        let named: Vec<&String> = named_columns(&study).collect();
        let is_named = |name: &str| {
            Name::new(name).is_state()
                || named.iter().any(|column| *column == name)
                || Name::new(name).is_fold()
                || study.step.is_some() && study.columns.is_none() && is_counter(name)
        };

        let wide = study.columns.as_deref().map(Pattern::new);
        let is_wide = |name: &str| {
            let is_match = wide
                .as_ref()
                .is_some_and(|wide| !wide.matches(name, &[]).is_empty());
            is_match && !study.ignore.iter().any(|ignored| ignored == name)
        };

        let files = Files {
            folder,
            results: &study.results,
            splits_at_last: study.splits_at_last,
            is_output,
        };
        let is_nested = |name: &str| {
            named
                .iter()
                .any(|column| is_called_in_any_case(name, column))
        };
        let (mut columns, digest) = files.read(Wanted {
            column: &|name| is_named(name) || is_nested(name) || is_wide(name),
            metrics: if wide.is_some() { &[] } else { &study.metrics },
            step: study.step.as_deref(),
            is_run: false,
            decimal: declared_sign(&study),
        })?;

        if wide.is_none() {
            for name in &named {
                columns.shorten(name);
            }
        }
        let indices = [&study.seed, &study.step, &study.tasks, &study.folds];
        totals::remove(&mut columns, &|name| {
            indices.iter().any(|index| index.as_deref() == Some(name))
        });
        if let (Some(pattern), Some(metric)) = (&study.columns, study.metrics.first()) {
            let is_kept = |name: &str| is_named(name) || !is_wide(name);
            columns.unpivot(pattern, &metric.column, &is_kept, study.step.is_some())?;
        }

        Ok(Self {
            digest,
            ..Self::new(&columns, study)?
        })
    }

    /// Groups rows that have been read.
    pub(crate) fn new(columns: &Columns, study: Study) -> Result<Self, String> {
        let metrics = study
            .metrics
            .iter()
            .map(|metric| columns.numbers(&metric.column));
        let mut table = Self {
            metrics: metrics.collect::<Result<_, _>>()?,
            study,
            ..Self::default()
        };

        let points = table.locate_rows(columns)?;
        // Unfinished runs stay listed, so that claims count them as missing.
        for rows in table.rows.chunk_by(|a, b| a.setting == b.setting) {
            let replicates = runs(rows).map(|run| run[0].replicate).collect();
            table
                .imported
                .runs
                .insert(points[rows[0].setting as usize].clone(), replicates);
        }

        unfinished::check_states(columns, &table.study)?;
        let statuses = unfinished::statuses(&table.study, &table.rows, columns);
        let has_steps = table.study.step.is_some();
        let unfinished = unfinished::remove(&mut table.rows, &statuses, has_steps);
        if let Some(last) = unfinished.last().filter(|_| table.rows.is_empty()) {
            let name = &last.column.name;
            return Err(format!(
                "the table has no finished runs, according to `{name}`; if that column means something else, {}",
                table.study.how_to_ignore(name)
            ));
        }
        let names = columns.all.iter().map(|column| &column.name);
        let is_status = |name: &str| statuses.iter().any(|(column, _)| column.name == name);
        let unused = names.filter(|name| !has_role(&table.study, name) && !is_status(name));
        table.imported.unused_columns = unused.cloned().collect();
        units::check(&table, columns)?;

        let mut start = 0;
        for rows in table.rows.chunk_by(|a, b| a.setting == b.setting) {
            let point = points[rows[0].setting as usize].clone();
            table.settings.insert(point, start..start + rows.len());
            start += rows.len();
        }

        if table.has_targets() {
            table.restarts = restarts::find(&table, columns);
        }
        if table.study.step.is_some() {
            blanks::mark_divergence(&table.rows, &columns.origins, &mut table.metrics);
        }
        table.rank_steps();
        table.counters = table.read_counters(columns);
        labels::find(&mut table, columns);
        table.imported.unused_folds = table.unused_folds(columns);
        table.flags = flags::find(&table, columns);

        let notes = Notes {
            table: &table,
            columns,
            points: &points,
        };
        table.imported.notes = notes.all(&unfinished);
        doubts::add(&mut table, columns, &points);
        Ok(table)
    }

    /// Finds the setting, replicate and step of every row. Returns the grid point of each setting.
    fn locate_rows(&mut self, columns: &Columns) -> Result<Vec<Axes>, String> {
        let mut settings = vec![0; columns.rows];
        let mut axes = Vec::new();
        for axis in &self.study.axes {
            let (values, codes) = columns.get(&axis.column)?.levels();
            let finer = refine(&settings, &codes);
            let count = finer.count;
            if count > MAX_SETTINGS {
                let column = &axis.column;
                return Err(format!(
                    "`{column}` gives {count} settings; the limit is {MAX_SETTINGS}, so remove it from `axes`"
                ));
            }
            settings = finer.codes;
            axes.push((&axis.name, values, codes));
        }

        // Settings are numbered in the order of their first rows.
        let mut points = Vec::new();
        for (index, &setting) in settings.iter().enumerate() {
            if setting as usize == points.len() {
                let values = axes.iter().map(|(name, values, codes)| {
                    ((*name).clone(), values[codes[index] as usize].clone())
                });
                points.push(values.collect::<Axes>());
            }
        }

        self.add_rows(columns, &settings, points.len())?;
        Ok(points)
    }

    /// Adds the rows with their replicates and steps, given the setting of each.
    fn add_rows(
        &mut self,
        columns: &Columns,
        settings: &[u32],
        setting_count: usize,
    ) -> Result<(), String> {
        let steps = self
            .study
            .step
            .as_ref()
            .map(|name| columns.numbers(name))
            .transpose()?;
        let mut seed_codes = Vec::new();
        if let Some(name) = &self.study.seed {
            (self.seeds, seed_codes) = columns.get(name)?.levels();
        }
        let no_seed = self.seeds.binary_search(&Value::from(NONE)).ok();

        // The latest row without a seed in each setting.
        let mut latest: Vec<Option<Row>> = vec![None; setting_count];
        let mut unseeded = self.seeds.len() as u32..;
        for (index, &setting) in settings.iter().enumerate() {
            let step = steps
                .as_ref()
                .and_then(|steps| steps[index])
                .filter(|step| !step.is_nan())
                .unwrap_or(f64::INFINITY);
            let seed = seed_codes
                .get(index)
                .copied()
                .filter(|code| Some(*code as usize) != no_seed);

            // Without a seed, a run ends with its file, or where its steps start again.
            let previous = &mut latest[setting as usize];
            let file = |index: usize| columns.origins[index].file;
            let continued = previous
                .filter(|row| steps.is_some() && row.step <= step && file(row.index) == file(index))
                .map(|row| row.replicate);
            let replicate = seed
                .or(continued)
                .or_else(|| unseeded.next())
                .unwrap_or_default();

            let row = Row {
                setting,
                replicate,
                step,
                index,
            };
            if seed.is_none() {
                *previous = Some(row);
            }
            self.rows.push(row);
        }

        self.rows.sort_by(|a, b| {
            (a.setting, a.replicate)
                .cmp(&(b.setting, b.replicate))
                .then(a.step.total_cmp(&b.step))
        });
        Ok(())
    }

    /// Lists the steps if curves cannot hold them. Ranks over the whole table keep equal steps of different runs equal.
    fn rank_steps(&mut self) {
        let steps = self
            .rows
            .iter()
            .map(|row| row.step)
            .filter(|step| step.is_finite());
        if !steps.clone().all(is_natural) {
            self.ranked_steps = steps.collect();
            self.ranked_steps.sort_by(f64::total_cmp);
            self.ranked_steps.dedup();
            self.imported.has_ranked_steps = true;
        }
    }

    /// Returns a row's step, or its rank from 1.
    fn step_number(&self, step: f64) -> f64 {
        if self.ranked_steps.is_empty() {
            return step;
        }
        (self.ranked_steps.partition_point(|other| *other < step) + 1) as f64
    }

    fn has_targets(&self) -> bool {
        self.study.with_targets().metrics.len() > self.study.metrics.len()
    }

    /// Returns whether a column is the seed or an axis.
    fn identifies_runs(&self, name: &str) -> bool {
        self.study.seed.as_deref() == Some(name)
            || self.study.axes.iter().any(|axis| axis.column == name)
    }

    /// Returns a column of folds that the study ignores, although a setting has several runs on one fold.
    fn unused_folds(&self, columns: &Columns) -> Option<String> {
        let column = columns.loaded().find(|column| {
            Name::new(&column.name).is_fold()
                && !self.identifies_runs(&column.name)
                && column.varies()
                && self.repeats_a_fold(column)
        })?;
        Some(column.name.clone())
    }

    /// Returns whether a column's values are numbered, and several runs of a setting have the same one.
    fn repeats_a_fold(&self, column: &Column) -> bool {
        let (values, codes) = column.levels();
        let mut uses: Vec<_> = self
            .rows
            .iter()
            .map(|row| (row.setting, codes[row.index], row.replicate))
            .collect();
        uses.sort_unstable();

        let is_numbered = values
            .iter()
            .all(|value| value.to_string().ends_with(|c: char| c.is_ascii_digit()));
        is_numbered
            && uses.windows(2).any(|pair| {
                (pair[0].0, pair[0].1) == (pair[1].0, pair[1].1) && pair[0].2 != pair[1].2
            })
    }

    /// Reads the columns in which the audit may compare the lengths of runs, such as `epoch` beside `step`.
    fn read_counters(&self, columns: &Columns) -> Vec<(String, Vec<Option<f64>>)> {
        let Some(step) = &self.study.step else {
            return Vec::new();
        };
        let names: Vec<&String> = columns
            .loaded()
            .map(|column| &column.name)
            .filter(|name| *name == step || is_counter(name))
            .collect();
        if names.len() < 2 {
            return Vec::new();
        }

        names
            .into_iter()
            .filter_map(|name| {
                let values = columns.numbers(name).ok()?;
                Some((format!("{}{name}", Study::LENGTH), values))
            })
            .collect()
    }

    /// Returns a run's mean value at each step. Where a step has preferred rows, only those count.
    fn means(
        &self,
        run: &[Row],
        values: &[Option<f64>],
        is_preferred: impl Fn(&Row) -> bool,
    ) -> Vec<(u64, f64)> {
        let mut points = Vec::new();
        let mut repeats = Vec::new();
        let after_last = self.step_number(last_step(run)) + 1.0;
        for rows in steps(run) {
            repeats.clear();
            let preferred = rows.iter().filter(|row| is_preferred(row));
            repeats.extend(preferred.filter_map(|row| values[row.index]));
            if repeats.is_empty() {
                repeats.extend(rows.iter().filter_map(|row| values[row.index]));
            }
            if !repeats.is_empty() {
                let step = self.step_number(rows[0].step).min(after_last);
                points.push((step, mean(&repeats)));
            }
        }
        curve(&points).collect()
    }

    /// Records the metrics of one run.
    pub(crate) fn record(&self, cell: &Cell, context: &CellContext<'_>) -> CellResult {
        let rows = &self.rows[self.settings.get(&cell.axes).cloned().unwrap_or_default()];
        let rows = &rows[rows.partition_point(|row| row.replicate < cell.replicate)..];
        let run = &rows[..rows.partition_point(|row| row.replicate == cell.replicate)];

        let mut labels = Vec::new();
        for column in &self.labels {
            let cells: BTreeSet<&str> = run.iter().map(|row| column.cell(row.index)).collect();
            labels.extend(cells.into_iter().map(|label| (column, label)));
        }

        for (metric, values) in self.study.metrics.iter().zip(&self.metrics) {
            let record = |name: &str, curve: &[(u64, f64)]| {
                curve
                    .iter()
                    .try_for_each(|&(step, value)| match self.study.step {
                        Some(_) => context.at(step, &[(name, value)]),
                        None => context.scalar(name, value),
                    })
            };
            let mut means = self.means(run, values, |_| true);
            for &(column, label) in &labels {
                let other = self.means(run, values, |row| column.cell(row.index) == label);
                if other != means {
                    let reading = format!("{}:{}", column.name, label.replace(':', " "));
                    record(
                        &format!("{}{reading}:{}", stored_names::LATER, metric.name),
                        &other,
                    )?;
                }
            }
            if let Some(later) = repeats::resolve(self, run, values, &mut means) {
                record(&format!("{}:{}", stored_names::LATER, metric.name), &later)?;
            }
            record(&metric.name, &means)?;
        }

        for (name, values) in &self.counters {
            let values: Vec<f64> = run.iter().filter_map(|row| values[row.index]).collect();
            if let Some(length) = length(&values) {
                context.scalar(name, length)?;
            }
        }
        for column in &self.flags {
            if let Some((name, kind)) = flags::scalar(&self.study, column, run) {
                context.scalar(&name, kind)?;
            }
        }
        let key = run.first().map(|row| (row.setting, row.replicate));
        let restarts = key.and_then(|key| self.restarts.get(&key));
        for name in restarts.into_iter().flatten() {
            context.scalar(name, 1.0)?;
        }
        Ok(Outcome::Done)
    }
}

/// Returns whether a study names a column as an axis, a metric, its seed or its step.
fn has_role(study: &Study, name: &str) -> bool {
    named_columns(study).any(|column| column == name)
}

/// Returns the columns of the study's axes, metrics, seed and step.
fn named_columns(study: &Study) -> impl Iterator<Item = &String> {
    let fields = study.axes.iter().chain(&study.metrics);
    let columns = fields.map(|field| &field.column);
    columns.chain(&study.seed).chain(&study.step)
}

/// Returns whether a study neither names nor ignores a column.
fn is_unnamed(study: &Study, name: &String) -> bool {
    !has_role(study, name) && !study.ignore.contains(name)
}

/// Returns the columns that vary, and that the study neither names nor ignores.
fn unnamed<'a>(columns: &'a Columns, study: &Study) -> impl Iterator<Item = (&'a Column, Name)> {
    columns
        .loaded()
        .filter(|column| is_unnamed(study, &column.name))
        .filter(|column| column.varies())
        .map(|column| (column, Name::new(&column.name)))
}

fn runs(rows: &[Row]) -> impl Iterator<Item = &[Row]> + Clone {
    rows.chunk_by(|a, b| (a.setting, a.replicate) == (b.setting, b.replicate))
}

fn steps(run: &[Row]) -> impl Iterator<Item = &[Row]> {
    run.chunk_by(|a, b| a.step.total_cmp(&b.step).is_eq())
}

/// Returns the last step that some row has, or 0.
fn last_step<'a>(rows: impl IntoIterator<Item = &'a Row>) -> f64 {
    let steps = rows.into_iter().map(|row| row.step);
    steps.filter(|step| step.is_finite()).fold(0.0, f64::max)
}
