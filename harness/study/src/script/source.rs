//! A script as the source of a study's results.

use std::path::Path;

use harness_core::manifest::{ExperimentSpec, ImportedData, PluginTable};
use harness_core::running::CellContext;
use harness_core::{Axes, Outcome, Run};
use harness_formats::csv;
use harness_scheduler::RunError;
use harness_scheduler::source::{Digest, Outlook, Recheck, Source, Task, digest};
use harness_study_core::Study;

use super::inputs::named_inputs;
use super::{Script, is_first_run};
use crate::SCRIPT_READERS;
use crate::run_folder::RunFolder;
use crate::workspace::variable_name;

impl Source for Script {
    fn imported(&self) -> Option<&ImportedData> {
        None
    }

    /// Covers how the script's output becomes metrics.
    fn reading(
        &self,
        experiment: &ExperimentSpec,
        point: &Axes,
        table: Option<&dyn PluginTable>,
    ) -> Option<Digest> {
        let arguments = self.arguments(table, point, 0);
        let is_repeated = super::is_repeated(experiment, point);
        let details = format!("{arguments:?} {is_repeated} {:?}", self.study.seeds);
        let Study {
            finished,
            unfinished,
            ignore,
            has_decimal_commas,
            ..
        } = &self.study;
        let declared = format!("{:?}", (finished, unfinished, ignore, has_decimal_commas));
        Some(digest([
            &declared,
            SCRIPT_READERS,
            &details,
            &self.reading_keys(),
            &self.divergence_keys(),
        ]))
    }

    fn recheck(&self, store: &Path, tasks: &[Task<'_>], has_cached: bool) -> Recheck {
        Self::recheck(self, store, tasks, has_cached)
    }

    fn merge_runs(&self, store: &Path, other: &Path) -> std::io::Result<()> {
        Self::merge_runs(self, store, other)
    }

    fn run(&self, task: &Task<'_>, context: &CellContext<'_>) -> Result<Outcome, RunError> {
        Self::run(self, task, context)
    }

    fn outlook(&self, task: &Task<'_>) -> Outlook {
        let run = self.run_folder(task);
        let Some((reason, saved, record)) = self.nearest(&run) else {
            return Outlook::New;
        };

        let lacks_repeat = || record.crash.is_none() && self.valid_run(&run.again()).is_none();
        match reason {
            Some(reason) => {
                Outlook::Outdated(reason, record.crash.is_none().then_some(record.duration))
            }
            None if is_first_run(task) && lacks_repeat() => {
                Outlook::Outdated("the first run is made twice".to_owned(), None)
            }
            None if saved.0 != run.0 => Outlook::SetAside(record.duration),
            None => Outlook::Saved(record.duration),
        }
    }

    fn tracked(&self, task: &Task<'_>) -> Vec<(String, String)> {
        let Some((_, record)) = self.valid_run(&self.run_folder(task)) else {
            return Vec::new();
        };
        named_inputs(&record.inputs, &self.listing.root)
            .map(|(name, fingerprint)| (name, fingerprint.to_owned()))
            .collect()
    }

    fn has_only_other_variables(&self, task: &Task<'_>) -> Option<bool> {
        let (Some(_), run, mut record) = self.nearest(&self.run_folder(task))? else {
            return None;
        };
        record
            .inputs
            .retain(|name, fingerprint| variable_name(name, fingerprint).is_none());
        Some(self.obstacle(&run, &record).is_none())
    }

    fn changed_packages(&self, task: &Task<'_>) -> Vec<String> {
        Self::changed_packages(self, task)
    }

    fn accept_changes(&self, store: &Path) {
        Self::accept_changes(self, store);
    }

    fn remove_outdated(&self, store: &Path) -> std::io::Result<()> {
        Self::remove_outdated(self, store)
    }

    /// Returns a CSV file with each run's settings, seed, metrics, outcome and folder. The metrics are read under the
    /// study's `at`, as in the table of means.
    fn list(&self, runs: &[(Task<'_>, &Run)]) -> Option<Vec<u8>> {
        let Study { axes, metrics, .. } = &self.study;
        let mut header: Vec<String> = axes.iter().map(|axis| axis.column.clone()).collect();
        header.push("seed".to_owned());
        header.extend(metrics.iter().map(|metric| metric.column.clone()));
        header.extend(["outcome", "folder"].map(str::to_owned));

        let rows = runs.iter().map(|(task, run)| self.row(task, run));
        Some(csv::write_texts(std::iter::once(header).chain(rows)))
    }
}

impl Script {
    pub(super) fn run_folder(&self, task: &Task<'_>) -> RunFolder {
        let (name, _) = self.call(task, &task.cell.axes, task.cell.replicate);
        RunFolder(self.folder(task.store).join(name))
    }

    fn row(&self, task: &Task<'_>, run: &Run) -> Vec<String> {
        let seed = self.seed(task, run.cell.replicate);
        let mut row = Vec::new();
        for axis in &self.study.axes {
            let placeholder = format!("{{{}}}", axis.column);
            row.push(self.fill(&placeholder, task.table, &run.cell.axes, seed));
        }
        row.push(seed.to_string());

        for metric in &self.study.metrics {
            let score = self.study.score(run, metric);
            row.push(score.map(csv::number).unwrap_or_default());
        }
        row.push(run.outcome.name().to_owned());

        let RunFolder(folder) = self.run_folder(task);
        row.push(if folder.is_dir() {
            folder.display().to_string()
        } else {
            String::new()
        });
        row
    }
}
