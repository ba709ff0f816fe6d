//! Digests of smoke results, which show whether a change to the code affects a report.

mod cells;
mod stand_ins;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

use anyhow::{Context as _, Result};
use harness_core::manifest::{ExperimentSpec, Manifest, NativeArithmetic};
use harness_core::{Cell, Outcome, Run, RunTable, Size, grid};
use harness_report::{Report, write_atomically};
use harness_scheduler::Datasets;
use serde::{Deserialize, Serialize};

pub(crate) use self::cells::by_experiment as representatives;
use crate::execution::{execute, threads};
use crate::records::native::Samples;
use crate::workspace::observer::Purpose;
use crate::workspace::scratch::Scratch;
use crate::workspace::{LoadedPaper, Project};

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

/// The experiments whose reported results the current code is not known to give.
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

    /// Runs the smoke cells that represent a paper's full-size report.
    pub(crate) fn compute(project: &Project, paper: &LoadedPaper) -> Result<Self> {
        Self::compute_for(project, paper, Size::Paper, &RunTable::default())
    }

    /// Runs the smoke cells that represent a report of this size, without the cache, unless they are among the
    /// `finished` runs. The result is empty for an external worker, whose smoke cells need be neither cheap nor identical
    /// across machines.
    pub(crate) fn compute_for(
        project: &Project,
        paper: &LoadedPaper,
        size: Size,
        finished: &RunTable,
    ) -> Result<Self> {
        let manifest = &*paper.manifest;
        if manifest.worker.is_some() {
            return Ok(Self::default());
        }

        let chosen = cells::by_experiment(manifest, size);
        let library = Datasets::new(project.datasets());
        let (reused, to_run): (Vec<Cell>, Vec<Cell>) =
            chosen.values().flatten().cloned().partition(|cell| {
                finished.get(cell).is_some() && !reads_stand_in(manifest, &library, cell)
            });

        let scratch = Scratch::new(&project.store(), project.observer())?;
        let datasets = scratch.path().join("datasets");
        stand_ins::write(&project.datasets(), manifest, &datasets)?;
        let table = run_uncached(project, paper, to_run, datasets)?;

        let runs = table
            .runs()
            .iter()
            .chain(reused.iter().filter_map(|cell| finished.get(cell)));
        Ok(Self::of_runs(&paper.manifest, chosen, runs))
    }

    /// Describes what [`Self::compute_for`] takes from a manifest. Wording, figures and criteria are no part of it.
    pub(crate) fn describe_inputs(manifest: &Manifest, size: Size) -> String {
        let bare = |spec: &ExperimentSpec| ExperimentSpec {
            question: String::new(),
            analysis: String::new(),
            note: None,
            descriptions: BTreeMap::new(),
            figures: Vec::new(),
            tables: Vec::new(),
            ..spec.clone()
        };
        let experiments: Vec<_> = manifest.experiments.iter().map(bare).collect();
        // The cells include those of the claims' controls.
        let cells = cells::by_experiment(manifest, size);
        let arithmetic = manifest.paper.native_arithmetic;
        // The cells of a leaderboard depend on its settings.
        let settings = manifest
            .table
            .as_ref()
            .filter(|_| manifest.has_leaderboard());
        format!("{:?}", (cells, experiments, arithmetic, settings))
    }

    /// Runs one quick cell for each method of each experiment. Returns their digests in the report, and the fresh ones.
    pub(crate) fn of_quick_sample(
        project: &Project,
        paper: &LoadedPaper,
        folder: &Path,
        report: &Report,
    ) -> Result<(Self, Self)> {
        let manifest = &*paper.manifest;
        if manifest.worker.is_some() {
            return Ok(Default::default());
        }

        let digests: BTreeMap<Cell, &String> = report
            .cells
            .iter()
            .filter(|row| has_result(&row.outcome))
            .map(|row| (row.cell(paper.slug()), &row.digest))
            .collect();
        let sample = manifest
            .experiments
            .iter()
            .flat_map(|spec| cells::one_per_named_value(manifest, spec, Size::Quick))
            .filter(|cell| digests.contains_key(cell));
        let table = run_uncached(project, paper, sample.collect(), project.datasets())?;

        let mut reported = Self {
            native: Samples::read(folder)?,
            ..Self::default()
        };
        let mut chosen: BTreeMap<&str, Vec<Cell>> = BTreeMap::new();
        for Run { cell, outcome, .. } in table.runs() {
            let cells = chosen.entry(&cell.experiment).or_default();
            // A cell without its dataset cannot be compared.
            if !matches!(outcome, Outcome::Skipped { .. }) {
                cells.push(cell.clone());
                let experiment = reported
                    .experiments
                    .entry(cell.experiment.to_string())
                    .or_default();
                experiment.insert(cell.id().short(), Some(digests[cell].clone()));
            }
        }
        Ok((
            reported,
            Self::of_runs(&paper.manifest, chosen, table.runs().iter()),
        ))
    }

    /// Digests the runs of the cells that were chosen for each experiment.
    fn of_runs<'a>(
        manifest: &Manifest,
        chosen: BTreeMap<&str, Vec<Cell>>,
        runs: impl Iterator<Item = &'a Run>,
    ) -> Self {
        let runs: BTreeMap<&Cell, &Run> = runs
            .filter(|run| has_result(&run.outcome))
            .map(|run| (&run.cell, run))
            .collect();
        let mut digests = Self::default().with_tolerance_of(manifest);
        for (name, cells) in chosen {
            let experiment = digests.experiments.entry(name.to_owned()).or_default();
            for cell in &cells {
                let digest = runs
                    .get(cell)
                    .map(|run| harness_formats::outcomes::digest(&run.records, &run.outcome));
                experiment.insert(cell.id().short(), digest);
            }
        }

        if digests.tolerance.is_some() {
            let is_mixed = false;
            digests.native = Some(Samples::of(runs.into_values(), is_mixed));
        }
        digests
    }

    /// Marks digests as fresh ones, which are compared under the manifest's tolerance.
    pub(crate) fn with_tolerance_of(mut self, manifest: &Manifest) -> Self {
        self.tolerance = manifest.paper.native_arithmetic;
        self
    }

    /// Keeps the experiments that run at size quick. To keep the record small, one digest then replaces all those of an
    /// experiment, unless another processor needs the numbers of each cell.
    pub(crate) fn for_quick_report(mut self, manifest: &Manifest) -> Self {
        self.experiments.retain(|name, _| {
            manifest
                .experiment(name)
                .is_some_and(|spec| spec.waits_for(Size::Quick).is_none())
        });

        if self.native.is_some() {
            // This drops the samples of the other experiments.
            return self.except(&Drift::default(), Self::default());
        }
        for cells in self.experiments.values_mut() {
            let ids = combine(cells.keys().map(String::as_str));
            let results = combine(
                cells
                    .values()
                    .map(|digest| digest.as_deref().unwrap_or("none")),
            );
            *cells = BTreeMap::from([(ids, Some(results))]);
        }
        self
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
            (Some(foreign), Some(fresh), Some(tolerance)) => {
                foreign.gap_to(before, fresh, now, tolerance).is_tolerated()
            }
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

    /// Returns whether the committed digests come from another processor, and agree with these in every cell.
    pub(crate) fn confirms(&self, committed: &Self) -> bool {
        self.tolerance.is_some()
            && committed.native.as_ref().is_some_and(Samples::is_foreign)
            && committed.cell_ids().eq(self.cell_ids())
            && self.drift_from(committed).is_empty()
    }

    fn cell_ids(&self) -> impl Iterator<Item = &String> {
        self.experiments.values().flat_map(BTreeMap::keys)
    }

    /// Writes the digests into a report's folder, unless there are none to write or to replace, or they only confirm
    /// those of another processor.
    pub(crate) fn write(&self, folder: &Path) -> Result<()> {
        let path = folder.join(SMOKE_FILE);
        let is_confirmed = Self::read(folder).is_ok_and(|committed| self.confirms(&committed));
        if (!self.is_empty() || path.exists()) && !is_confirmed {
            let text = serde_json::to_string_pretty(self)? + "\n";
            write_atomically(&path, text.as_bytes())?;
        }
        Ok(())
    }
}

/// Returns whether a cell may read an optional dataset, which a stand-in replaces in a smoke cell.
fn reads_stand_in(manifest: &Manifest, library: &Datasets, cell: &Cell) -> bool {
    manifest.experiment(&cell.experiment).is_some_and(|spec| {
        spec.datasets
            .iter()
            .any(|name| library.meta(name).is_ok_and(|meta| meta.optional))
    })
}

/// Returns one short digest of several.
fn combine<'a>(digests: impl Iterator<Item = &'a str>) -> String {
    blake3::hash(digests.collect::<String>().as_bytes()).to_hex()[..16].to_owned()
}

/// Runs cells silently, without cached or recorded results.
pub(crate) fn run_uncached(
    project: &Project,
    paper: &LoadedPaper,
    cells: Vec<Cell>,
    datasets: PathBuf,
) -> Result<RunTable> {
    let scratch = Scratch::new(&project.store(), project.observer())?;
    let engine = project.engine(scratch.path().join("store"), datasets)?;
    let engine = engine.with_recorded(Vec::new());
    let plan = engine.plan([paper.work(cells)])?;

    // Reports are written in parallel, so under a limit the papers take turns.
    let limit = project.job_limit();
    let jobs = *limit;
    let _turn = jobs.is_some().then_some(limit);
    let mut executed = execute(project, &engine, &plan, threads(jobs), Purpose::Smoke, &[])?;
    Ok(executed
        .execution
        .tables
        .remove(paper.slug())
        .unwrap_or_default())
}

/// Returns whether a cell computed something that can be compared.
pub const fn has_result(outcome: &Outcome) -> bool {
    !matches!(outcome, Outcome::Skipped { .. } | Outcome::Failed { .. })
}

/// Joins experiments' names as `--rerun` takes them.
pub(crate) fn listed(names: &BTreeSet<String>) -> String {
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    names.join(",")
}
