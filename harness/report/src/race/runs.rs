//! The table of a race's runs, and its aggregation with polars.

use std::collections::BTreeMap;

use harness_core::run::Run;
use harness_core::value::Value;
use polars::prelude::{ChunkCompareEq as _, DataFrame, GroupsIndicator, PolarsResult};

use crate::tables::summaries::{Summary, TableRow, TableRows};
use crate::tables::{column, table};

const KEYS: [&str; 4] = ["budget", "method", "problem", "replicate"];

/// Lists every scalar of every run.
pub(crate) fn runs_table<'a>(runs: impl Iterator<Item = &'a Run>) -> TableRows {
    let rows = runs.flat_map(|run| {
        let axes = run
            .cell
            .axes
            .only(KEYS)
            .with("replicate", i64::from(run.cell.replicate));
        run.records
            .scalars
            .iter()
            .map(move |(metric, value)| TableRow {
                axes: axes.clone(),
                metric: metric.clone(),
                y: Summary::of_one(*value),
            })
    });
    TableRows {
        axes: KEYS.map(str::to_owned).into(),
        rows: rows.collect(),
    }
}

/// The table of runs as a data frame: the keys as text, `metric` and `value`.
#[derive(Clone, Debug)]
pub(super) struct Runs(DataFrame);

impl Runs {
    pub(super) fn new(runs: &TableRows) -> Self {
        let key = |name| {
            let values = runs
                .rows
                .iter()
                .map(|row| row.axes.get(name).map(Value::to_string));
            column(name, values.map(Option::unwrap_or_default))
        };
        let mut columns = Vec::from(KEYS.map(key));
        columns.push(column(
            "metric",
            runs.rows.iter().map(|row| row.metric.as_str()),
        ));
        columns.push(column("value", runs.rows.iter().map(|row| row.y.median)));
        Self(table(columns))
    }

    /// Returns the names of the metrics that start with a prefix, sorted.
    pub(super) fn metrics(&self, prefix: &str) -> Vec<String> {
        let names = self
            .0
            .column("metric")
            .and_then(|names| names.str())
            .expect("made as text");
        let mut names: Vec<&str> = names
            .iter()
            .flatten()
            .filter(|name| name.starts_with(prefix))
            .collect();
        names.sort_unstable();
        names.dedup();
        names.into_iter().map(str::to_owned).collect()
    }

    /// Groups the values of a metric by some keys. Each group keeps the order of the table, so
    /// that sums over it have the same bits everywhere.
    pub(super) fn grouped<const N: usize>(
        &self,
        metric: &str,
        keys: [&str; N],
    ) -> BTreeMap<[String; N], Vec<f64>> {
        let group = || -> PolarsResult<_> {
            let rows = self
                .0
                .filter(&self.0.column("metric")?.str()?.equal(metric))?;
            let values = rows.column("value")?.f64()?;
            let mut groups = BTreeMap::new();
            if rows.height() == 0 {
                return Ok(groups);
            }
            let key_columns: Vec<_> = keys
                .iter()
                .map(|key| rows.column(key)?.str())
                .collect::<PolarsResult<_>>()?;
            for group in rows.group_by_stable(keys)?.get_groups().iter() {
                let first = group.first();
                let key = |index: usize| {
                    key_columns[index]
                        .get(first as usize)
                        .unwrap_or_default()
                        .to_owned()
                };
                let mut members = match group {
                    GroupsIndicator::Idx((_, members)) => members.to_vec(),
                    GroupsIndicator::Slice([start, length]) => (start..start + length).collect(),
                };
                members.sort_unstable();
                let values = members
                    .into_iter()
                    .filter_map(|row| values.get(row as usize));
                groups.insert(std::array::from_fn(key), values.collect());
            }
            Ok(groups)
        };
        group().expect("the columns exist and have these types")
    }
}
