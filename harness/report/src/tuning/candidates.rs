//! The results of every candidate, stored as `tables/EXPERIMENT.candidates.csv` for the check of tuning.
//!
//! Each row has the median and range of the runs that finished. A candidate that lost half of its runs has no median.

use std::collections::BTreeMap;
use std::ops::Range;

use harness_core::claims::At;
use harness_core::manifest::Manifest;
use harness_core::statistics::median;
use harness_core::tuning::{Quantity, Tuner};
use harness_core::{Axes, Outcome, RunTable, Size};
use harness_formats::summaries::{Summary, TableRow};

use super::label::Role;
use super::profile::{Candidate, summarise};
use super::{Choices, insert_table};
use crate::results::Report;

/// The name of the rows that summarise the pilots.
const PILOTS: &str = "pilots:";
/// The name of the rows that summarise the steps at which pilots converged, if they have no value there.
const STOPPED: &str = "stopped:";

/// Adds the table of each experiment in which tuning has chosen a value.
pub(crate) fn collect(manifest: &Manifest, size: Size, runs: &RunTable, report: &mut Report) {
    for experiment in &manifest.experiments {
        let Some(tuner) = Tuner::new(manifest, experiment, size) else {
            continue;
        };
        let row = |point: &Axes, name: String, quantity: &Quantity, replicates: Range<u32>| {
            let values: Vec<f64> = replicates
                .filter_map(|replicate| tuner.run(point, replicate, runs).ok())
                .map(|run| quantity.of(run).unwrap_or(f64::NAN))
                .collect();
            (!values.is_empty()).then(|| TableRow {
                axes: point.clone(),
                metric: name,
                y: summarise(&values, median),
            })
        };

        let measured = 0..*experiment.replicates.at(size);
        let mut rows = Vec::new();
        for ((point, name), quantity) in tuner.candidate_quantities(&manifest.claims) {
            if quantity == tuner.quantity(&tuner.spec.metric, &At::Last) {
                let name = format!("{PILOTS}{name}");
                rows.extend(row(&point, name, &quantity, tuner.pilots()));
                rows.extend(stopped(&tuner, &point, runs));
            }
            rows.extend(row(&point, name, &quantity, measured.clone()));
        }

        // If no candidate reaches the target, only its curve shows where to search.
        if let Some(target) = manifest.target(&experiment.name, &tuner.spec.metric) {
            let curve = tuner.quantity(target.curve().0, &At::Last);
            for pool in tuner.grid_pools() {
                let of_pool = |name: &str| {
                    let own = rows.iter().filter(|it| pool.contains(&it.axes));
                    let named = own.filter(|it| it.metric == name);
                    named.map(|it| it.y.median).collect::<Vec<f64>>()
                };
                let costs = of_pool(&target.name);
                let is_lost = !costs.is_empty() && costs.iter().all(|cost| cost.is_nan());
                if is_lost && of_pool(&curve.name).is_empty() {
                    let last = |point| row(point, curve.name.clone(), &curve, measured.clone());
                    rows.extend(pool.iter().filter_map(last));
                }
            }
        }
        insert_table(report, tuner.candidates_table_name(), rows);
    }
}

/// Returns a row if some pilots of a candidate converged after the last value of the curve that ranks them.
fn stopped(tuner: &Tuner<'_>, point: &Axes, runs: &RunTable) -> Option<TableRow> {
    let step = |replicate| {
        let run = tuner.run(point, replicate, runs).ok()?;
        let last = run.records.curves.get(&tuner.spec.metric)?.steps.last()?;
        match run.outcome {
            Outcome::Converged { step } if step > *last => Some(step as f64),
            _ => None,
        }
    };
    let steps: Vec<f64> = tuner.pilots().filter_map(step).collect();
    (!steps.is_empty()).then(|| TableRow {
        axes: point.clone(),
        metric: STOPPED.to_owned(),
        y: summarise(&steps, median),
    })
}

/// The stored results of the candidates of one experiment, by grid point and quantity.
pub(super) struct Candidates<'a> {
    rows: BTreeMap<(&'a Axes, &'a str), Summary>,
    pilots: String,
}

impl<'a> Candidates<'a> {
    /// Reads the table of candidates. A report of version 0.9 has only the chosen ones and their neighbours.
    pub(super) fn read(choices: &Choices<'a>, report: &'a Report) -> Self {
        let rows = match report.tables.get(&choices.tuner.candidates_table_name()) {
            Some(table) => table
                .rows
                .iter()
                .map(|row| ((&row.axes, row.metric.as_str()), row.y))
                .collect(),
            None => (choices.all.iter())
                .flat_map(|choice| choice.labelled())
                .filter(|(label, _)| label.role != Role::Pilots)
                .map(|(label, row)| ((&row.axes, label.metric), row.y))
                .collect(),
        };
        Self {
            rows,
            pilots: format!("{PILOTS}{}", choices.tuner.spec.metric),
        }
    }

    pub(super) fn get(&self, point: &Axes, name: &str) -> Option<Summary> {
        let rows: &BTreeMap<(&Axes, &str), Summary> = &self.rows;
        rows.get(&(point, name)).copied()
    }

    /// Returns the median step at which a candidate's pilots converged without recording the metric that tunes.
    pub(super) fn stop(&self, point: &Axes) -> Option<f64> {
        Some(self.get(point, STOPPED)?.median)
    }

    /// Returns a candidate with the quantities that rank it and that a test reads.
    pub(super) fn candidate(&self, point: &Axes, ranking: &str, judged: &str) -> Candidate {
        Candidate {
            point: point.clone(),
            score: self.get(point, ranking),
            value: self.get(point, judged),
            finished: self.get(point, &self.pilots).map(|pilots| pilots.n),
        }
    }
}
