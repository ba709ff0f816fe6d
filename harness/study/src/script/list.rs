//! Looks up a script's runs without starting any.

use harness_core::Run;
use harness_formats::csv;
use harness_scheduler::source::{Outlook, Task};

use super::inputs::named_inputs;
use super::{Script, is_repeated};
use crate::run_folder::RunFolder;

impl Script {
    pub(super) fn run_folder(&self, task: &Task<'_>) -> RunFolder {
        let (name, _) = self.call(task, &task.cell.axes, task.cell.replicate);
        RunFolder(self.folder(task.store).join(name))
    }

    pub(crate) fn outlook(&self, task: &Task<'_>) -> Outlook {
        let run = self.run_folder(task);
        let Some((reason, saved, record)) = self.nearest(&run) else {
            return Outlook::New;
        };
        let is_first = task.cell.replicate == 0 && is_repeated(task.experiment, &task.cell.axes);
        let lacks_repeat =
            || record.crash.is_none() && !matches!(self.nearest(&run.again()), Some((None, ..)));
        match reason {
            Some(reason) => {
                Outlook::Outdated(reason, record.crash.is_none().then_some(record.duration))
            }
            None if is_first && lacks_repeat() => {
                Outlook::Outdated("the first run is made twice".to_owned(), None)
            }
            None if saved.0 != run.0 => Outlook::SetAside(record.duration),
            None => Outlook::Saved(record.duration),
        }
    }

    pub(crate) fn tracked(&self, task: &Task<'_>) -> Vec<(String, String)> {
        let Some((None, _, record)) = self.nearest(&self.run_folder(task)) else {
            return Vec::new();
        };
        let inputs = named_inputs(&record.inputs, &self.listing.root);
        inputs
            .map(|(name, fingerprint)| (name, fingerprint.to_owned()))
            .collect()
    }

    /// Returns a CSV file with each run's settings, seed, metrics, outcome and folder. The metrics are read under the
    /// study's `at`, as in the table of means.
    pub(crate) fn list(&self, runs: &[(Task<'_>, &Run)]) -> Vec<u8> {
        let (axes, metrics) = (&self.study.axes, &self.study.metrics);
        let header = (axes.iter().map(|axis| axis.column.clone()))
            .chain(["seed".to_owned()])
            .chain(metrics.iter().map(|metric| metric.column.clone()))
            .chain(["outcome", "folder"].map(str::to_owned));
        let row = |(task, run): &(Task<'_>, &Run)| {
            let seed = self.seed(task, run.cell.replicate);
            let value = |column: &str| {
                self.fill(&format!("{{{column}}}"), task.study, &run.cell.axes, seed)
            };
            let scores = metrics.iter().map(|metric| self.study.score(run, metric));
            let folder = self.run_folder(task).0;
            let folder = folder.is_dir().then(|| folder.display().to_string());
            (axes.iter().map(|axis| value(&axis.column)))
                .chain([seed.to_string()])
                .chain(scores.map(|score| score.map(csv::number).unwrap_or_default()))
                .chain([run.outcome.name().to_owned(), folder.unwrap_or_default()])
                .collect()
        };
        csv::write_texts(std::iter::once(header.collect()).chain(runs.iter().map(row)))
    }
}
