//! Groups a table's rows into runs, and names the runs that are missing, repeated or unfinished.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

use harness_core::manifest::{Imported, Study};
use harness_core::running::CellContext;
use harness_core::statistics::mean;
use harness_core::{Axes, Cell, CellResult, Outcome, Value, user_file};

use super::columns::{Columns, NONE, refined};
use super::{curve, listed};

pub(super) const MAX_ROWS: usize = 50_000_000;
const MAX_SETTINGS: usize = 50_000;
/// The number of runs that one note names.
const MAX_NAMED: usize = 50;
/// The states of runs whose metrics are not final, in Weights & Biases, `MLflow` and Optuna.
const UNFINISHED: [&str; 9] = [
    "crashed",
    "fail",
    "failed",
    "killed",
    "pending",
    "preempted",
    "pruned",
    "running",
    "scheduled",
];

fn is_state(column: &str) -> bool {
    ["state", "status"]
        .iter()
        .any(|name| column.eq_ignore_ascii_case(name))
}

/// A row's position in the study.
#[derive(Clone, Copy, Debug)]
struct Row {
    setting: u32,
    replicate: u32,
    step: f64,
    index: usize,
}

/// A table of results.
#[derive(Debug)]
pub(crate) struct Table {
    study: Study,
    pub(super) digest: String,
    pub(crate) imported: Imported,
    /// Sorted by setting, replicate and step.
    rows: Vec<Row>,
    settings: BTreeMap<Axes, Range<usize>>,
    /// The seed of each replicate. Runs without a seed have later replicates.
    seeds: Vec<Value>,
    /// The values of each metric, in the order of the file.
    metrics: Vec<Vec<Option<f64>>>,
}

impl Table {
    pub(super) fn read(path: &Path, study: Study) -> Result<Self, String> {
        let bytes = user_file::read(&path.to_string_lossy())?;
        let is_wanted = |name: &str| {
            let fields = study
                .axes
                .iter()
                .chain(&study.metrics)
                .map(|field| &field.column);
            is_state(name)
                || fields
                    .chain(&study.seed)
                    .chain(&study.step)
                    .any(|column| column == name)
        };
        let columns = Columns::read(&bytes, &is_wanted)?;
        let metrics = study
            .metrics
            .iter()
            .map(|metric| columns.get(&metric.column)?.numbers());
        let mut table = Self {
            digest: blake3::hash(&bytes).to_hex()[..32].to_owned(),
            metrics: metrics.collect::<Result<_, _>>()?,
            imported: Imported::default(),
            rows: Vec::new(),
            settings: BTreeMap::new(),
            seeds: Vec::new(),
            study,
        };
        drop(bytes);
        let points = table.locate_rows(&columns)?;
        table.remove_unfinished(&columns, &points);
        if table.rows.is_empty() {
            return Err("the table has no finished runs".to_owned());
        }
        let mut start = 0;
        for rows in table.rows.chunk_by(|a, b| a.setting == b.setting) {
            let point = &points[rows[0].setting as usize];
            table
                .settings
                .insert(point.clone(), start..start + rows.len());
            table.imported.runs.insert(
                point.clone(),
                runs(rows).map(|run| run[0].replicate).collect(),
            );
            start += rows.len();
        }
        let notes = [table.missing(), table.irregular(&points)].concat();
        table.imported.notes.extend(notes);
        Ok(table)
    }

    /// Finds the setting, replicate and step of every row. Returns the grid point of each setting.
    fn locate_rows(&mut self, columns: &Columns) -> Result<Vec<Axes>, String> {
        let (mut settings, mut axes) = (vec![0; columns.rows], Vec::new());
        for axis in &self.study.axes {
            let (values, codes) = columns.get(&axis.column)?.levels();
            let count;
            (count, settings) = refined(&settings, &codes);
            if count > MAX_SETTINGS {
                let column = &axis.column;
                return Err(format!(
                    "`{column}` gives {count} settings; the limit is {MAX_SETTINGS}, so remove it from `axes`"
                ));
            }
            axes.push((&axis.name, values, codes));
        }
        let steps = self
            .study
            .step
            .as_ref()
            .map(|name| columns.get(name)?.numbers())
            .transpose()?;
        let mut seed_codes = Vec::new();
        if let Some(name) = &self.study.seed {
            (self.seeds, seed_codes) = columns.get(name)?.levels();
        }
        let no_seed = self.seeds.binary_search(&Value::from(NONE)).ok();
        let (mut points, mut latest) = (Vec::new(), Vec::<Option<Row>>::new());
        let mut unseeded = self.seeds.len() as u32..;
        for (index, setting) in settings.into_iter().enumerate() {
            if setting as usize == points.len() {
                let values = axes.iter().map(|(name, values, codes)| {
                    ((*name).clone(), values[codes[index] as usize].clone())
                });
                points.push(values.collect::<Axes>());
                latest.push(None);
            }
            // A row without a step, such as a final evaluation, comes last.
            let step = steps
                .as_ref()
                .and_then(|steps| steps[index])
                .filter(|step| !step.is_nan());
            let step = step.unwrap_or(f64::INFINITY);
            let seed = seed_codes
                .get(index)
                .copied()
                .filter(|code| Some(*code as usize) != no_seed);
            // Without a seed, a run ends where its steps start again.
            let previous = &mut latest[setting as usize];
            let continued = previous
                .filter(|row| steps.is_some() && row.step <= step)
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
            *previous = seed.is_none().then_some(row).or(*previous);
            self.rows.push(row);
        }
        self.rows.sort_by(|a, b| {
            (a.setting, a.replicate)
                .cmp(&(b.setting, b.replicate))
                .then(a.step.total_cmp(&b.step))
        });
        Ok(points)
    }

    fn remove_unfinished(&mut self, columns: &Columns, points: &[Axes]) {
        let is_axis = |name: &str| self.study.axes.iter().any(|axis| axis.column == name);
        let names = columns.all.iter().map(|column| &column.name);
        let Some(states) = names
            .filter(|name| is_state(name) && !is_axis(name))
            .find_map(|name| columns.get(name).ok())
        else {
            return;
        };
        let is_unfinished = |row: &mut Row| {
            UNFINISHED
                .iter()
                .any(|state| state.eq_ignore_ascii_case(states.cell(row.index)))
        };
        let removed: Vec<Row> = self.rows.extract_if(.., is_unfinished).collect();
        let names = runs(&removed).map(|run| {
            format!(
                "{}, {}",
                self.name(&run[0], points),
                states.cell(run[0].index)
            )
        });
        let note = note("Unfinished runs are not used", names);
        self.imported.notes.extend(note);
    }

    fn name(&self, row: &Row, points: &[Axes]) -> String {
        let seed = self
            .seeds
            .get(row.replicate as usize)
            .map_or_else(String::new, |seed| format!(" seed {seed}"));
        format!(
            "{}{seed} (line {})",
            points[row.setting as usize],
            row.index + 2
        )
        .trim()
        .to_owned()
    }

    /// Names the seeds that a setting lacks although at least half of the settings have them. A setting with seeds
    /// of its own is named only if it has fewer runs than is usual.
    fn missing(&self) -> Vec<String> {
        let all = &self.imported.runs;
        let mut uses = vec![0; self.seeds.len()];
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
        let names = all.iter().filter_map(|(point, own)| {
            let shares_seeds = own
                .iter()
                .any(|seed| uses.get(*seed as usize).is_some_and(|count| *count > 1));
            let absent = usual
                .iter()
                .filter(|seed| shares_seeds && own.binary_search(seed).is_err());
            match listed(
                absent.map(|seed| self.seeds[*seed as usize].to_string()),
                10,
                ", ",
            )
            .as_str()
            {
                "" => (own.len() < size).then(|| format!("{point} has {} of {size}", own.len())),
                seeds => Some(format!("{point} seed {seeds}")),
            }
        });
        note("Missing runs", names).into_iter().collect()
    }

    /// Names the runs that are repeated, end early or lack a metric.
    fn irregular(&self, points: &[Axes]) -> Vec<String> {
        let count = |rows: &[Row], values: &[Option<f64>]| {
            rows.iter()
                .filter(|row| values[row.index].is_some())
                .count()
        };
        let repeated = runs(&self.rows).filter_map(|run| {
            let rows = steps(run).find(|rows| {
                rows.len() > 1 && self.metrics.iter().any(|values| count(rows, values) > 1)
            })?;
            Some(self.name(&rows[1], points))
        });
        let mut notes = vec![note(
            "Repeated runs are averaged and count once; if they differ in a setting, add its column to `axes`",
            repeated,
        )];
        let end = |rows: &[Row]| {
            rows.iter()
                .map(|row| row.step)
                .filter(|step| step.is_finite())
                .fold(0.0, f64::max)
        };
        let short = self.settings.values().flat_map(|range| {
            let rows = &self.rows[range.clone()];
            let last = end(rows);
            let short = runs(rows).filter(move |run| end(run) < last);
            short
                .map(move |run| format!("{} at {} of {last}", self.name(&run[0], points), end(run)))
        });
        notes.push(note(
            "Runs that end early are read at their own last step",
            short,
        ));
        for (metric, values) in self.study.metrics.iter().zip(&self.metrics) {
            let lacking = runs(&self.rows).filter(|run| count(run, values) == 0);
            let title = format!(
                "Runs with missing {} are left out of that metric",
                metric.column
            );
            notes.push(note(&title, lacking.map(|run| self.name(&run[0], points))));
            // With steps, a metric need not be logged in every row.
            let partial = runs(&self.rows).filter(|run| {
                self.study.step.is_none() && (1..run.len()).contains(&count(run, values))
            });
            let names = partial.map(|run| {
                format!(
                    "{} has {} of {}",
                    self.name(&run[0], points),
                    count(run, values),
                    run.len()
                )
            });
            notes.push(note(
                &format!("Some rows of a run lack {}", metric.column),
                names,
            ));
        }
        notes.into_iter().flatten().collect()
    }

    /// Records the metrics of one run.
    pub(super) fn record(&self, cell: &Cell, context: &CellContext<'_>) -> CellResult {
        let rows = &self.rows[self.settings.get(&cell.axes).cloned().unwrap_or_default()];
        let rows = &rows[rows.partition_point(|row| row.replicate < cell.replicate)..];
        let run = &rows[..rows.partition_point(|row| row.replicate == cell.replicate)];
        let (mut points, mut repeats) = (Vec::new(), Vec::new());
        for (metric, values) in self.study.metrics.iter().zip(&self.metrics) {
            points.clear();
            for rows in steps(run) {
                repeats.clear();
                repeats.extend(rows.iter().filter_map(|row| values[row.index]));
                points.extend((!repeats.is_empty()).then(|| (rows[0].step, mean(&repeats))));
            }
            for (step, value) in curve(&points) {
                match self.study.step {
                    Some(_) => context.at(step, &[(&metric.name, value)])?,
                    None => context.scalar(&metric.name, value)?,
                }
            }
        }
        Ok(Outcome::Done)
    }
}

fn runs(rows: &[Row]) -> impl Iterator<Item = &[Row]> {
    rows.chunk_by(|a, b| (a.setting, a.replicate) == (b.setting, b.replicate))
}

fn steps(run: &[Row]) -> impl Iterator<Item = &[Row]> {
    run.chunk_by(|a, b| a.step.total_cmp(&b.step).is_eq())
}

fn note(title: &str, names: impl Iterator<Item = String>) -> Option<String> {
    let names = listed(names, MAX_NAMED, "; ");
    (!names.is_empty()).then(|| format!("{title}: {names}."))
}
