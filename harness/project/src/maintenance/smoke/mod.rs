//! Digests of smoke results, which show whether a change to the code affects a full-size report.

pub(crate) mod cells;
mod stand_ins;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

use anyhow::{Context as _, Result};
use harness_core::manifest::{Manifest, NativeArithmetic};
use harness_core::seeds::ROOT_SEED;
use harness_core::{Cell, Outcome, Run, RunTable, Size, grid};
use harness_engine::Work;
use harness_report::write_atomically;
use serde::{Deserialize, Serialize};

use crate::execution::{execute, threads};
use crate::project::observer::Purpose;
use crate::project::scratch::Scratch;
use crate::project::{ParsedPaper, Project};
use crate::verify::native::Samples;

/// The name of the file, beside a full-size report's provenance.
pub(crate) const SMOKE_FILE: &str = "smoke.json";

/// Result digests by experiment and cell id. `None` marks a cell that failed or was skipped.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct SmokeDigests {
    experiments: BTreeMap<String, BTreeMap<String, Option<String>>>,
    /// The numbers behind the digests, for a paper with native arithmetic.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    native: Option<Samples>,
    /// The tolerance of such a paper, in fresh digests.
    #[serde(skip)]
    tolerance: Option<NativeArithmetic>,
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
        loaded: &ParsedPaper,
        jobs: Option<u32>,
    ) -> Result<Self> {
        let manifest = &*loaded.model;
        if manifest.worker.is_some() {
            return Ok(Self::default());
        }
        let chosen = cells::by_experiment(manifest);
        let scratch = Scratch::new(&project.store(), project.observer())?;
        let datasets = scratch.path().join("datasets");
        stand_ins::write(&project.datasets(), manifest, &datasets)?;
        let cells = chosen.values().flatten().cloned().collect();
        let table = run_uncached(project, loaded, cells, datasets, jobs)?;
        let runs = table.runs().iter().filter(|run| has_result(&run.outcome));
        let digests: BTreeMap<&Cell, String> = runs
            .clone()
            .map(|run| (&run.cell, run.records.digest(&run.outcome)))
            .collect();
        let entry = |cell: &Cell| (cell.id().short(), digests.get(cell).cloned());
        let experiments = chosen
            .into_iter()
            .map(|(name, cells)| (name.to_owned(), cells.iter().map(entry).collect()))
            .collect();
        let (tolerance, is_mixed) = (manifest.annotations().native_arithmetic, false);
        Ok(Self {
            experiments,
            native: tolerance.map(|_| Samples::of(runs, is_mixed)),
            tolerance,
        })
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.experiments.is_empty()
    }

    /// Returns whether some cell of an experiment has a digest.
    pub(crate) fn has_results_of(&self, experiment: &str) -> bool {
        let cells = self.experiments.get(experiment);
        cells.is_some_and(|cells| cells.values().any(Option::is_some))
    }

    /// Compares fresh digests with the committed ones, on the cells that both have.
    pub(crate) fn drift_from(&self, committed: &Self) -> Drift {
        let foreign = committed
            .native
            .as_ref()
            .filter(|samples| samples.is_foreign());
        let agree = |before: &str, now: &str| match (foreign, &self.native, self.tolerance) {
            _ if before == now => true,
            (Some(foreign), Some(fresh), Some(tolerance)) => foreign
                .gap_to(before, (fresh, now), tolerance)
                .is_tolerated(),
            _ => false,
        };
        let mut drift = Drift::default();
        for (name, fresh) in &self.experiments {
            let known = committed.experiments.get(name).into_iter().flatten();
            let matches: Vec<bool> = known
                .filter_map(|(id, digest)| Some((digest.as_deref()?, fresh.get(id)?.as_deref())))
                .map(|(before, now)| now.is_some_and(|now| agree(before, now)))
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
        if let Some(samples) = &mut self.native {
            let digests = self.experiments.values().flat_map(BTreeMap::values);
            let digests = digests.flatten().map(String::as_str).collect();
            samples.complete(&digests, committed.native.unwrap_or_default());
        }
        self
    }

    /// Returns whether the digests in a folder come from another processor, and agree with these in every cell.
    fn confirms(&self, folder: &Path) -> bool {
        let ids = |digests: &Self| -> Vec<String> {
            let cells = digests.experiments.values().flat_map(BTreeMap::keys);
            cells.cloned().collect()
        };
        self.tolerance.is_some()
            && Self::read(folder).is_ok_and(|committed| {
                committed.native.as_ref().is_some_and(Samples::is_foreign)
                    && ids(&committed) == ids(self)
                    && self.drift_from(&committed).is_empty()
            })
    }

    /// Writes the digests into a report's folder, unless there are none to write or to replace, or they only confirm
    /// those of another processor.
    pub(crate) fn write(&self, folder: &Path) -> Result<()> {
        let path = folder.join(SMOKE_FILE);
        if (!self.is_empty() || path.exists()) && !self.confirms(folder) {
            let text = serde_json::to_string_pretty(self)? + "\n";
            write_atomically(&path, text.as_bytes())?;
        }
        Ok(())
    }
}

/// Runs cells silently, without cached or recorded results.
pub(crate) fn run_uncached(
    project: &Project,
    loaded: &ParsedPaper,
    cells: Vec<Cell>,
    datasets: PathBuf,
    jobs: Option<u32>,
) -> Result<RunTable> {
    let scratch = Scratch::new(&project.store(), project.observer())?;
    let engine = project.engine(scratch.path().join("store"), datasets)?;
    let engine = engine.with_recorded(Vec::new());
    let plan = engine.plan([Work {
        paper: &loaded.paper,
        manifest: &loaded.model,
        cells,
        root_seed: ROOT_SEED,
    }])?;
    let mut executed = execute(project, &engine, &plan, threads(jobs), Purpose::Smoke, &[])?;
    Ok(executed
        .execution
        .tables
        .remove(loaded.paper.slug)
        .unwrap_or_default())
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
