//! Digests of smoke results, which show whether a change to the code affects a full-size report.

mod cells;
mod stand_ins;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::{fs, io};

use anyhow::{Context as _, Result};
use harness_core::manifest::Manifest;
use harness_core::seeds::ROOT_SEED;
use harness_core::{Cell, Outcome, Run, Size, grid};
use harness_engine::Work;
use harness_report::write_atomically;
use serde::{Deserialize, Serialize};

use crate::execution::{execute, threads};
use crate::observer::Purpose;
use crate::project::{LoadedPaper, Project};
use crate::scratch::Scratch;

/// The name of the file, beside a full-size report's provenance.
pub(crate) const SMOKE_FILE: &str = "smoke.json";

/// Result digests by experiment and cell id. `None` marks a cell that failed or was skipped.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct SmokeDigests {
    experiments: BTreeMap<String, BTreeMap<String, Option<String>>>,
}

/// The experiments whose full-size results the current code is not known to give.
#[derive(Debug, Default)]
pub(crate) struct Drift {
    /// Experiments with a smoke result that differs.
    pub(crate) changed: BTreeSet<String>,
    /// Experiments of which no smoke result could be compared.
    pub(crate) unknown: BTreeSet<String>,
}

impl Drift {
    pub(crate) fn is_empty(&self) -> bool {
        self.changed.is_empty() && self.unknown.is_empty()
    }

    /// Clears the experiments of which these runs, which agree with the full-size report, cover every grid point.
    /// A sample would not do, because it can miss the one method that changed.
    pub(crate) fn clear_covered(&mut self, manifest: &Manifest, runs: &[Run]) {
        let finished = runs.iter().filter(|run| has_result(&run.outcome));
        let points: BTreeSet<_> = finished
            .map(|run| (&run.cell.experiment, &run.cell.axes))
            .collect();
        let all = grid::cells(manifest, Size::Paper);
        let uncovered: BTreeSet<&str> = all
            .iter()
            .filter(|cell| !points.contains(&(&cell.experiment, &cell.axes)))
            .map(|cell| cell.experiment.as_str())
            .collect();
        for names in [&mut self.changed, &mut self.unknown] {
            names.retain(|name| uncovered.contains(name.as_str()));
        }
    }
}

impl SmokeDigests {
    /// Reads the digests of the report in a folder; empty if it has none.
    pub(crate) fn read(folder: &Path) -> Result<Self> {
        let path = folder.join(SMOKE_FILE);
        let context = || format!("cannot read {}; restore or delete it", path.display());
        match fs::read(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Self::default()),
            bytes => serde_json::from_slice(&bytes.with_context(context)?).with_context(context),
        }
    }

    /// Runs a paper's smoke cells without the cache. The result is empty for an external worker, whose smoke cells
    /// need be neither cheap nor identical across machines.
    pub(crate) fn compute(
        project: &Project,
        loaded: &LoadedPaper,
        jobs: Option<u32>,
    ) -> Result<Self> {
        let LoadedPaper { paper, manifest } = loaded;
        if manifest.worker.is_some() {
            return Ok(Self::default());
        }
        let chosen = cells::by_experiment(manifest);
        let scratch = Scratch::new(&project.store(), project.observer())?;
        let datasets = scratch.path().join("datasets");
        stand_ins::write(&project.datasets(), manifest, &datasets)?;
        let engine = project.engine(scratch.path().join("store"), datasets)?;
        let engine = engine.with_recorded(Vec::new());
        let plan = engine.plan([Work {
            paper,
            manifest,
            cells: chosen.values().flatten().cloned().collect(),
            root_seed: ROOT_SEED,
        }])?;
        let executed = execute(project, &engine, &plan, threads(jobs), Purpose::Smoke, &[])?;
        let tables = executed.execution.tables.values();
        let digests: BTreeMap<&Cell, String> = tables
            .flat_map(harness_core::RunTable::runs)
            .filter(|run| has_result(&run.outcome))
            .map(|run| (&run.cell, run.records.digest(&run.outcome)))
            .collect();
        let entry = |cell: &Cell| (cell.id().short(), digests.get(cell).cloned());
        let experiments = chosen
            .into_iter()
            .map(|(name, cells)| (name.to_owned(), cells.iter().map(entry).collect()))
            .collect();
        Ok(Self { experiments })
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.experiments.is_empty()
    }

    /// Compares fresh digests with the committed ones, on the cells that both have.
    pub(crate) fn drift_from(&self, committed: &Self) -> Drift {
        let mut drift = Drift::default();
        for (name, fresh) in &self.experiments {
            let known = committed.experiments.get(name).into_iter().flatten();
            let matches: Vec<bool> = known
                .filter(|(_, digest)| digest.is_some())
                .filter_map(|(id, digest)| Some(fresh.get(id)? == digest))
                .collect();
            if matches.is_empty() {
                drift.unknown.insert(name.clone());
            } else if matches.contains(&false) {
                drift.changed.insert(name.clone());
            }
        }
        drift
    }

    /// Restores the committed digests of the experiments that drifted, so that they remain stale.
    pub(crate) fn except(mut self, drift: &Drift, mut committed: Self) -> Self {
        for name in drift.changed.iter().chain(&drift.unknown) {
            self.experiments.remove(name);
            self.experiments
                .extend(committed.experiments.remove_entry(name));
        }
        self
    }

    /// Writes the digests into a report's folder, unless there are none to write or to replace.
    pub(crate) fn write(&self, folder: &Path) -> Result<()> {
        let path = folder.join(SMOKE_FILE);
        if !self.is_empty() || path.exists() {
            let text = serde_json::to_string_pretty(self)? + "\n";
            write_atomically(&path, text.as_bytes())?;
        }
        Ok(())
    }
}

/// Returns whether a cell computed something that can be compared.
pub(crate) const fn has_result(outcome: &Outcome) -> bool {
    !matches!(outcome, Outcome::Skipped { .. } | Outcome::Failed { .. })
}

/// Joins experiments' names as `--rerun` takes them.
pub(crate) fn listed(names: &BTreeSet<String>) -> String {
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    names.join(",")
}
