//! Reruns cells without the cache and compares them with the committed reports.

mod comparison;
pub(crate) mod native;
mod stamp;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::Result;
use harness_core::seeds::ROOT_SEED;
use harness_core::{Cell, RunTable, Size, grid};
use harness_engine::{Identity, Recorded, Work};
use harness_report::{PROVENANCE_FILE, Provenance};

use crate::error::usage_error;
use crate::execution::estimates::estimate;
use crate::execution::{execute, threads};
use crate::maintenance::recorded;
use crate::project::observer::Purpose;
use crate::project::scratch::Scratch;
use crate::project::{ParsedPaper, Project};
use crate::reports::changes::uncommitted;
use crate::reports::committed::{committed_folder, reported_work};
use comparison::DifferenceLog;
use stamp::stamp;

/// The options of a verification. The default is every paper at size quick.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct VerifyRequest {
    /// Slugs; all papers if empty.
    pub papers: Vec<String>,
    /// Quick or full.
    pub size: Size,
    /// Reruns only a sample of cells that takes about this many CPU minutes.
    pub minutes: Option<f64>,
    /// Seeds the choice of that sample.
    pub pick: String,
    /// Records a successful verification in each report's provenance.
    pub stamp: bool,
    /// The number of parallel jobs; one per core by default.
    pub jobs: Option<u32>,
}

/// The result of a verification.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Verification {
    /// The number of cells compared.
    pub cells: usize,
    /// The number of report files compared.
    pub files: usize,
    /// The items that could not be compared, such as cells whose dataset is absent.
    pub not_compared: Vec<String>,
    /// One line per difference.
    pub differences: Vec<String>,
    /// The size of each paper's largest disagreement, including those that native arithmetic tolerates.
    pub notes: Vec<String>,
    /// The reports that were compared with, but differ from Git's `HEAD`.
    #[doc(hidden)]
    pub uncommitted: Vec<String>,
    /// Papers that could not be stamped, with the reason.
    pub unstamped: Vec<(&'static str, String)>,
}

impl Verification {
    /// Returns whether something was compared, nothing differed and no stamp was refused.
    pub const fn is_success(&self) -> bool {
        self.cells > 0 && self.differences.is_empty() && self.unstamped.is_empty()
    }
}

impl Project {
    /// Reruns all committed cells, or a sample, and returns every difference.
    pub fn verify(&self, request: &VerifyRequest) -> Result<Verification> {
        let _files = self.enter_file_scope();
        verify(self, request, None)
    }
}

/// Compares one full-size cell of an experiment with the report.
pub(crate) fn verify_experiment(project: &Project, slug: &str, name: &str) -> Result<Verification> {
    let request = VerifyRequest {
        papers: vec![slug.to_owned()],
        size: Size::Paper,
        minutes: Some(0.0),
        ..VerifyRequest::default()
    };
    verify(project, &request, Some(name))
}

fn verify(
    project: &Project,
    request: &VerifyRequest,
    required: Option<&str>,
) -> Result<Verification> {
    let size = request.size;
    if !matches!(size, Size::Quick | Size::Paper) {
        return usage_error(format!(
            "--size {word}: only quick and full reports are committed",
            word = size.word()
        ));
    }
    let mut papers = project.parsed(&request.papers)?;
    let mut missing = Vec::new();
    papers.retain(|loaded| {
        let slug = loaded.paper.slug;
        let has_report = committed_folder(project, size, slug).is_dir();
        missing.extend((!has_report).then_some(slug));
        has_report
    });
    if !request.papers.is_empty() && !missing.is_empty() {
        let names = missing.join(", ");
        return usage_error(format!(
            "no report of size {word} for {names}",
            word = size.word()
        ));
    }
    if papers.is_empty() {
        return usage_error(format!(
            "none of these papers has a report of size {word}",
            word = size.word()
        ));
    }
    let sample = request.minutes.map(|minutes| CellSample {
        seconds: 60.0 * minutes,
        pick: &request.pick,
        every_experiment: request.stamp,
        required,
    });
    let work: Vec<Work<'_>> = match &sample {
        None => papers
            .iter()
            .map(|loaded| reported_work(project, loaded, size))
            .collect::<Result<_>>()?,
        Some(sample) => sample.choose(project, &papers, size)?,
    };
    let scratch = Scratch::new(&project.store(), project.observer())?;
    let engine = project.engine(scratch.path().join("store"), project.datasets())?;
    let engine = engine.with_recorded(Vec::new());
    let mut plan = engine.plan(work)?;
    estimate(project, size, &mut plan)?;
    if plan.jobs().is_empty() {
        return match request.minutes {
            Some(minutes) => usage_error(format!(
                "--minutes {minutes}: no cell fits in the time budget, so nothing would be compared"
            )),
            None => usage_error("the papers have no cells, so nothing would be compared"),
        };
    }
    let mut notes = vec![format!(
        "{} cells to compare at size {word}",
        plan.jobs().len(),
        word = size.word()
    )];
    let left_out = |slug| {
        format!(
            "{slug} has no report of size {word}, so it is left out",
            word = size.word()
        )
    };
    notes.extend(missing.iter().map(left_out));
    let jobs = threads(request.jobs);
    let execution = execute(project, &engine, &plan, jobs, Purpose::Verify, &notes)?.execution;
    let mut comparison = DifferenceLog::default();
    for loaded in &papers {
        comparison.cells(project, loaded, size, &execution)?;
        if sample.is_none() {
            comparison.files(project, loaded, size, &execution, scratch.path())?;
        }
    }
    let mut verification = Verification {
        cells: comparison.cells,
        files: comparison.files,
        not_compared: comparison.not_compared(),
        notes: comparison.notes(),
        differences: comparison.differences,
        uncommitted: (papers.iter())
            .filter_map(|loaded| uncommitted(project, size, loaded.paper.slug))
            .collect(),
        unstamped: Vec::new(),
    };
    if request.stamp && verification.is_success() {
        for loaded in &papers {
            let table = execution.tables.get(loaded.paper.slug);
            let runs = table.map_or(&[][..], RunTable::runs);
            let problem = stamp(project, loaded, size, runs, request.jobs)?;
            verification
                .unstamped
                .extend(problem.map(|problem| (loaded.paper.slug, problem)));
        }
    }
    Ok(verification)
}

/// A sample of cells that fits a time budget.
struct CellSample<'a> {
    seconds: f64,
    pick: &'a str,
    /// Whether to include one cell of every experiment, regardless of the budget.
    every_experiment: bool,
    /// An experiment of which to include one cell, regardless of the budget.
    required: Option<&'a str>,
}

impl CellSample<'_> {
    /// Takes cells in the order of a hash of their id and `pick` until the budget is used. A cell's
    /// cost is its recorded time, or else its experiment's mean time in the committed provenance.
    fn choose<'p>(
        &self,
        project: &Project,
        papers: &'p [ParsedPaper],
        size: Size,
    ) -> Result<Vec<Work<'p>>> {
        let mut cells = Vec::new();
        for (index, loaded) in papers.iter().enumerate() {
            let folder = committed_folder(project, size, loaded.paper.slug);
            let times = if folder.join(PROVENANCE_FILE).exists() {
                Provenance::read(&folder)?.experiment_seconds
            } else {
                BTreeMap::new()
            };
            let own = grid::cells(&loaded.model, size);
            let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
            for cell in &own {
                *counts.entry(&cell.experiment).or_default() += 1;
            }
            let recorded = recorded::read(project, loaded.paper.slug, size);
            // Replicates may share their tuning, so each costs as much as the slowest of them.
            let mut slowest = BTreeMap::<_, Duration>::new();
            for (cell, duration) in recorded.iter().flat_map(Recorded::durations) {
                let slowest = slowest.entry((cell.experiment, cell.axes)).or_default();
                *slowest = duration.max(*slowest);
            }
            let seconds = |cell: &Cell| {
                let Identity {
                    experiment, axes, ..
                } = cell.into();
                if let Some(duration) = slowest.get(&(experiment, axes)) {
                    return duration.as_secs_f64();
                }
                let all = times.get(cell.experiment.as_str()).copied();
                // The minimum accounts for set-ups, which are not shared here.
                (all.unwrap_or(1.0) / counts[cell.experiment.as_str()] as f64).max(0.05)
            };
            cells.extend(own.iter().map(|cell| {
                let mut hasher = blake3::Hasher::new();
                hasher.update(&cell.id().0);
                hasher.update(self.pick.as_bytes());
                (
                    *hasher.finalize().as_bytes(),
                    seconds(cell),
                    index,
                    cell.clone(),
                )
            }));
        }
        cells.sort_by_key(|(hash, ..)| *hash);
        let mut remaining = self.seconds;
        let mut chosen: Vec<Vec<Cell>> = vec![Vec::new(); papers.len()];
        let mut seen = BTreeSet::new();
        for (_, seconds, index, cell) in cells {
            let is_first = seen.insert((index, cell.experiment.to_string()));
            let is_required = self.every_experiment || self.required == Some(&*cell.experiment);
            if seconds <= remaining || is_first && is_required {
                remaining -= seconds;
                chosen[index].push(cell);
            }
        }
        let work = papers.iter().zip(chosen).map(|(loaded, cells)| Work {
            paper: &loaded.paper,
            manifest: &loaded.model,
            cells,
            root_seed: ROOT_SEED,
        });
        Ok(work.collect())
    }
}

#[cfg(test)]
mod tests {
    use super::Verification;

    #[test]
    fn comparing_nothing_fails() {
        assert!(!Verification::default().is_success());
    }
}
