//! Converts tables with a column per method, seed or run to one row per run and step.

use foldhash::fast::FixedState;
use indexmap::{IndexMap, IndexSet};

use super::{Column, Columns, check_size, is_failure};
use crate::listed;
use crate::names::Name;
use crate::pattern::Pattern;

/// The placeholder for the name of a metric.
const METRIC: &str = "metric";
const GUESSED_SEEDS: &str = "The number at the end of a run's name is taken as its seed; if it is a setting, move seed to the axes (seed).";

/// A column of results, with the values that its name gives to the new columns.
struct Series {
    index: usize,
    keys: Vec<String>,
    metric: String,
}

/// Groups series by their keys and the number of their copy. Two with the same keys and metric stay apart, as repeated runs.
fn group_by_run(series: &[Series]) -> IndexMap<(&[String], usize), Vec<&Series>, FixedState> {
    let mut runs: IndexMap<_, Vec<&Series>, FixedState> = IndexMap::default();
    for one in series {
        let keys = one.keys.as_slice();
        let copy = (0..series.len())
            .find(|&copy| {
                runs.get(&(keys, copy))
                    .is_none_or(|run| run.iter().all(|other| other.metric != one.metric))
            })
            .unwrap_or_default();
        runs.entry((keys, copy)).or_default().push(one);
    }
    runs
}

/// Returns whether a header is that of a Weights & Biases chart, with a column `RUN - METRIC` for each curve.
pub(super) fn is_chart(names: &[String]) -> bool {
    names
        .iter()
        .any(|name| name.contains(" - ") && name.ends_with("__MIN"))
}

impl Columns {
    /// Unpivots the columns that match a pattern such as `split{fold}_{metric}`, except those that are kept. Without
    /// `{metric}`, their cells go to the column `metric`. In curves, an empty cell only pads a shorter run.
    /// A cell such as `OOM` becomes empty.
    pub(crate) fn unpivot(
        &mut self,
        pattern: &str,
        metric: &str,
        is_kept: &dyn Fn(&str) -> bool,
        has_steps: bool,
    ) -> Result<(), String> {
        let matcher = Pattern::new(pattern);
        let mut names = matcher.placeholders();
        names.retain(|name| name != METRIC);

        let mut series = Vec::new();
        for (index, column) in self.all.iter().enumerate() {
            // A column that was not loaded has fewer cell `ends` than the table has rows.
            let is_result = !is_kept(&column.name)
                && column.ends.len() == self.rows
                && !(column.text.is_empty() && Name::new(&column.name).is_unnamed());
            if !is_result {
                continue;
            }
            let Some(mut values) = matcher.matches(&column.name, &[]).into_iter().next() else {
                continue;
            };

            let named = values.extract_if(.., |(name, _)| name == METRIC).last();
            series.push(Series {
                index,
                metric: named.map_or_else(|| metric.to_owned(), |(_, value)| value),
                keys: values.into_iter().map(|(_, value)| value).collect(),
            });
        }
        if series.is_empty() {
            return Err(format!("no column matches `columns = \"{pattern}\"`"));
        }

        self.remarks.extend(self.failures(&series));
        self.stack(&names, &series, !has_steps)?;
        self.placeholders.extend(names);
        Ok(())
    }

    /// Names the cells that say why they have no result.
    fn failures(&self, series: &[Series]) -> Option<String> {
        let cells = series.iter().flat_map(|one| {
            let column = &self.all[one.index];
            let failures = column.cells().enumerate().filter(|cell| is_failure(cell.1));
            failures
                .map(|(row, cell)| format!("{cell} for {} ({})", column.name, self.position(row)))
        });
        let cells = listed(cells, 20, ", ");
        (!cells.is_empty()).then(|| format!("these cells count as missing runs: {cells}"))
    }

    /// Unpivots a chart to the columns `group`, `seed` and `step`, and one for each metric.
    pub(super) fn unpivot_chart(&mut self) -> Result<(), String> {
        self.all.retain(|column| {
            !["__MIN", "__MAX", " - _step"]
                .iter()
                .any(|end| column.name.ends_with(end))
        });
        "step".clone_into(&mut self.all[0].name);

        let curves: Vec<_> = self
            .all
            .iter()
            .enumerate()
            .filter_map(|(index, column)| Some((index, column.name.rsplit_once(" - ")?)))
            .collect();
        let runs: Vec<RunName<'_>> = curves
            .iter()
            .map(|(_, (run, _))| RunName::new(run))
            .collect();

        let mut has_guessed_seeds = false;
        let mut series = Vec::new();
        for ((index, (full_name, metric)), run) in curves.iter().zip(&runs) {
            let is_seed = run.is_seed.unwrap_or_else(|| {
                !runs
                    .iter()
                    .filter(|other| other.group == run.group)
                    .all(RunName::could_end_in_size)
            });
            has_guessed_seeds |= is_seed && run.is_seed.is_none();
            let keys = if is_seed {
                [run.group, run.number]
            } else {
                [*full_name, ""]
            };
            series.push(Series {
                index: *index,
                keys: keys.map(str::to_owned).to_vec(),
                metric: (*metric).to_owned(),
            });
        }
        if has_guessed_seeds {
            self.guesses.push(GUESSED_SEEDS.to_owned());
        }
        self.stack(&["group", "seed"].map(str::to_owned), &series, false)
    }

    /// Puts the series below each other, and repeats the other columns beside them.
    ///
    /// `names` are the new columns for the series' keys. A row without values is dropped, unless
    /// `keeps_empty` is set and the row's file has one of the run's columns.
    fn stack(
        &mut self,
        names: &[String],
        series: &[Series],
        keeps_empty: bool,
    ) -> Result<(), String> {
        let metrics: IndexSet<&str, FixedState> =
            series.iter().map(|one| one.metric.as_str()).collect();
        let width = self.loaded().count() - series.len() + names.len() + metrics.len();
        let new_names = names
            .iter()
            .map(String::as_str)
            .chain(metrics.iter().copied());
        let mut added: Vec<Column> = new_names.map(Column::new).collect();

        // The original row of each new row, from which the other columns are copied.
        let mut source_rows = Vec::new();
        for ((keys, _), run) in group_by_run(series) {
            let sources: Vec<Option<&Column>> = metrics
                .iter()
                .map(|metric| {
                    let source = run.iter().find(|one| one.metric == *metric)?;
                    Some(&self.all[source.index])
                })
                .collect();

            for row in 0..self.rows {
                let values = sources
                    .iter()
                    .map(|source| source.map_or("", |column| column.cell(row)))
                    .map(|value| if is_failure(value) { "" } else { value });
                let is_in_file = |column: &&Column| column.exists_at(self.origins[row]);
                if keeps_empty && sources.iter().flatten().any(is_in_file)
                    || values.clone().any(|value| !value.is_empty())
                {
                    let cells = keys.iter().map(String::as_str).chain(values);
                    for (column, cell) in added.iter_mut().zip(cells) {
                        column.push(cell);
                    }
                    source_rows.push(row);
                }
            }
            check_size(source_rows.len(), width)?;
        }

        for one in series.iter().rev() {
            self.all.remove(one.index);
        }
        self.select(&source_rows);
        self.all.splice(..0, added);
        Ok(())
    }
}

/// A run's name, split before the number at its end.
struct RunName<'a> {
    group: &'a str,
    number: &'a str,
    /// Whether the number is a seed; `None` if the name does not tell.
    is_seed: Option<bool>,
}

impl<'a> RunName<'a> {
    fn new(run: &'a str) -> Self {
        const SEPARATORS: [char; 5] = ['-', '_', ' ', '=', ':'];
        let stem = run.trim_end_matches(|c: char| c.is_ascii_digit());
        let labelled = stem.trim_end_matches(SEPARATORS);
        let word = labelled.rsplit(SEPARATORS).next().unwrap_or_default();

        let is_exponent = word
            .strip_suffix('e')
            .is_some_and(|rest| rest.ends_with(|c: char| c.is_ascii_digit()));
        let name = Name::new(word);
        let is_seed = if stem == run {
            Some(false)
        } else if name.is_seed() || name.is_run() || labelled.ends_with("seed") {
            Some(true)
        } else {
            // In `lr0.1`, `resnet50`, `depth: 4` or `adam-bs-32`, the number belongs to the setting.
            let is_setting = labelled == stem || stem[labelled.len()..].contains([':', '=']);
            (is_setting || is_exponent || name.is_setting()).then_some(false)
        };

        let group = labelled
            .trim_end_matches("seed")
            .trim_end_matches(SEPARATORS);
        Self {
            group,
            number: &run[stem.len()..],
            is_seed,
        }
    }

    /// Returns whether the number is a power of two. Sizes usually are, but seeds rarely all are.
    fn could_end_in_size(&self) -> bool {
        self.number
            .parse()
            .is_ok_and(|size: u64| size > 2 && size.is_power_of_two())
    }
}
