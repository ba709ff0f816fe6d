//! Reruns cells without the cache and compares them with the committed reports.

pub(crate) mod altered;
mod comparison;
pub(crate) mod repetition;
mod sample;
mod stamp;
mod verdicts;

use anyhow::Result;
use harness_core::{RunTable, Size};
use harness_scheduler::{Execution, Work};

use crate::error::usage_error;
use crate::execution::estimates::estimate;
use crate::execution::{execute, threads};
use crate::publish::changes::uncommitted;
use crate::records::committed::{committed_folder, reported_work};
use crate::workspace::observer::Purpose;
use crate::workspace::scratch::Scratch;
use crate::workspace::{LoadedPaper, Project};
use comparison::DifferenceLog;
use sample::CellSample;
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
        self.limit_jobs(request.jobs);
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

/// Like [`Project::verify`], but a sample always includes a cell of the `required` experiment.
fn verify(
    project: &Project,
    request: &VerifyRequest,
    required: Option<&str>,
) -> Result<Verification> {
    let size = request.size;
    let (papers, left_out) = papers_with_reports(project, request)?;
    let work = match request.minutes {
        None => papers
            .iter()
            .map(|paper| reported_work(project, paper, size))
            .collect::<Result<_>>()?,
        Some(minutes) => {
            let sample = CellSample {
                seconds: 60.0 * minutes,
                pick: &request.pick,
                every_experiment: request.stamp,
                required,
            };
            sample.choose(project, &papers, size)?
        }
    };

    let scratch = Scratch::new(&project.store(), project.observer())?;
    let execution = run_without_cache(project, request, work, &scratch, &left_out)?;

    let mut comparison = DifferenceLog::default();
    for paper in &papers {
        comparison.alterations(project, paper.slug(), size)?;
        comparison.cells(project, paper, size, &execution)?;
        let suspects = std::mem::take(&mut comparison.first_differing);
        if let Some(problem) = repetition::after(project, paper, suspects.values())? {
            comparison.differences.insert(0, problem);
        }
        // A sample cannot give the whole report.
        if request.minutes.is_none() {
            comparison.files(project, paper, size, &execution)?;
        }
    }
    let mut verification = Verification {
        cells: comparison.cells,
        files: comparison.files,
        not_compared: comparison.not_compared(),
        notes: comparison.notes(),
        differences: comparison.differences,
        uncommitted: papers
            .iter()
            .filter_map(|paper| uncommitted(project, size, paper.slug()))
            .collect(),
        unstamped: Vec::new(),
    };

    if request.stamp && verification.is_success() {
        for paper in &papers {
            let slug = paper.slug();
            let runs = execution.tables.get(slug).map_or(&[][..], RunTable::runs);
            if let Some(problem) = stamp(project, paper, size, runs)? {
                verification.unstamped.push((slug, problem));
            }
        }
    }
    Ok(verification)
}

/// Returns the requested papers that have a report, and the slugs of the others. A paper that is named must have one.
fn papers_with_reports(
    project: &Project,
    request: &VerifyRequest,
) -> Result<(Vec<LoadedPaper>, Vec<&'static str>)> {
    let word = request.size.word();
    if !matches!(request.size, Size::Quick | Size::Paper) {
        return usage_error(format!(
            "--size {word}: only quick and full reports are committed"
        ));
    }

    let (papers, others): (Vec<_>, Vec<_>) = project
        .load(&request.papers)?
        .into_iter()
        .partition(|paper| committed_folder(project, request.size, paper.slug()).is_dir());
    let left_out: Vec<&str> = others.iter().map(LoadedPaper::slug).collect();
    if !request.papers.is_empty() && !left_out.is_empty() {
        return usage_error(format!(
            "no report of size {word} for {}",
            left_out.join(", ")
        ));
    }
    if papers.is_empty() {
        return usage_error(format!("none of these papers has a report of size {word}"));
    }
    Ok((papers, left_out))
}

/// Runs cells with an empty store in `scratch`, and without recorded results.
fn run_without_cache(
    project: &Project,
    request: &VerifyRequest,
    work: Vec<Work<'_>>,
    scratch: &Scratch,
    left_out: &[&str],
) -> Result<Execution> {
    let engine = project
        .engine(scratch.path().join("store"), project.datasets())?
        .with_recorded(Vec::new());
    let mut plan = engine.plan(work)?;
    estimate(project, request.size, &mut plan)?;
    if plan.jobs().is_empty() {
        return match request.minutes {
            Some(minutes) => usage_error(format!(
                "--minutes {minutes}: no cell fits in the time budget, so nothing would be compared"
            )),
            None => usage_error("the papers have no cells, so nothing would be compared"),
        };
    }

    let word = request.size.word();
    let mut notes = vec![format!(
        "{} cells to compare at size {word}",
        plan.jobs().len()
    )];
    for slug in left_out {
        notes.push(format!(
            "{slug} has no report of size {word}, so it is left out"
        ));
    }
    Ok(execute(
        project,
        &engine,
        &plan,
        threads(request.jobs),
        Purpose::Verify,
        &notes,
    )?
    .execution)
}

#[cfg(test)]
mod tests {
    use super::Verification;

    #[test]
    fn comparing_nothing_fails() {
        assert!(!Verification::default().is_success());
    }
}
