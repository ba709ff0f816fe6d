//! Compares timings with saved ones of the same processor and workload.

use anyhow::Result;
use harness_performance::change::Change;
use harness_performance::history::History;
use harness_performance::limits::MACHINE;
use harness_project::performance::Timings;
use harness_project::{unknown, usage_error};
use serde_json::{Value, json};

use crate::output;

/// The timings, sorted into those that can and cannot be compared.
#[derive(Default)]
pub(super) struct Comparison {
    /// The name of the newest point.
    point: String,
    /// The requested point, or else the last saved one.
    baseline: Option<String>,
    /// Each benchmark with the point that it is compared with, and the change of its median.
    changes: Vec<(String, String, Change)>,
    new: Vec<String>,
    changed_workloads: Vec<String>,
}

impl Comparison {
    /// Compares each timing with the `requested` point, or else with its own last saved timing.
    pub(super) fn new(
        history: &History,
        timings: &Timings,
        requested: Option<&str>,
    ) -> Result<Self> {
        let Some((newest, _)) = timings.points.last() else {
            return Ok(Self::default());
        };

        let names = history.points(&newest.cpu);
        let baseline = match requested {
            Some(name) if names.contains(&name) => Some(name),
            Some(name) if names.is_empty() => {
                return usage_error(format!(
                    "--compare {name}: the history has no results for this processor ({})",
                    newest.cpu
                ));
            }
            Some(name) => return usage_error(unknown("baseline", name, &names)),
            None => history.last_saved(&newest.cpu, &newest.name),
        };

        let mut comparison = Self {
            point: newest.name.clone(),
            baseline: baseline.map(str::to_owned),
            ..Self::default()
        };
        for (point, estimates) in &timings.points {
            // Benchmarks of the machine itself are not compared.
            for now in estimates
                .iter()
                .filter(|one| !one.bench.starts_with(MACHINE))
            {
                let before = match requested {
                    Some(name) => history
                        .point(name, &point.cpu)
                        .find(|row| row.bench == now.bench),
                    None => history.last_saved_row(&now.bench, &point.cpu, &point.name),
                };
                let bench = now.bench.clone();
                match before {
                    Some(before) if before.has_workload(now.elements, &now.work) => {
                        let change = Change::between(before.median(), now.median);
                        comparison
                            .changes
                            .push((bench, before.point.clone(), change));
                    }
                    Some(_) => comparison.changed_workloads.push(bench),
                    None => comparison.new.push(bench),
                }
            }
        }
        Ok(comparison)
    }

    pub(super) fn json(&self) -> Value {
        let rows = self.changes.iter().map(|(bench, baseline, change)| {
            json!({
                "bench": bench, "baseline": baseline,
                "change": change.value, "low": change.low, "high": change.high,
                // Unpaired runs cannot show one; the key stays for scripts that read it.
                "regression": false,
            })
        });
        json!({
            "schema": 1, "point": self.point, "baseline": self.baseline, "changes": rows.collect::<Vec<_>>(),
            "new": self.new, "changed_workloads": self.changed_workloads,
        })
    }

    /// Prints the changes that exceed `threshold`, and the benchmarks that were not compared.
    pub(super) fn print(&self, threshold: f64, compare: &str) -> Result<()> {
        let Some(baseline) = &self.baseline else {
            return output::line(&format!(
                "{}: no saved baseline for this processor",
                self.point
            ));
        };

        let percent = |fraction: f64| format!("{:+.1} %", 100.0 * fraction);
        let mut baselines = vec![baseline.as_str()];
        let mut rows = Vec::new();
        for (bench, point, change) in &self.changes {
            if !baselines.contains(&point.as_str()) {
                baselines.push(point);
            }
            if change.is_regression(threshold) || change.is_improvement(threshold) {
                let interval = format!("[{}, {}]", percent(change.low), percent(change.high));
                rows.push(vec![bench.clone(), percent(change.value), interval]);
            }
        }

        output::line(&format!(
            "{} against {}: {} benchmarks, {} differ by more than {:.0} %",
            self.point,
            baselines.join(", or else "),
            self.changes.len(),
            rows.len(),
            100.0 * threshold
        ))?;
        if !rows.is_empty() {
            output::line(output::columns(&rows).trim_end())?;
            output::line(&format!(
                "The runs are unpaired, so this may be noise; `{compare} REV` tests for a regression."
            ))?;
        }

        for (label, names) in [
            ("new, without a baseline", &self.new),
            (
                "not compared, because the workload changed",
                &self.changed_workloads,
            ),
        ] {
            if !names.is_empty() {
                output::line(&format!("{label}: {}", names.join(", ")))?;
            }
        }
        Ok(())
    }
}
