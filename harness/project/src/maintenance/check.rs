//! Validates a project and finds stale reports.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::Result;
use harness_core::diagnostics::listed;
use harness_core::{Size, grid, manifest};
use harness_report::{Context, Report};

use crate::maintenance::{held_out, requirements};
use crate::records::committed::{committed_claims, committed_folder};
use crate::records::evidence::confirmation;
use crate::records::evidence::stability::{self, TableState};
use crate::records::native::{NATIVE_FILE, Samples};
use crate::records::privacy::partial;
use crate::results::verify::altered::{altered_files, remedy};
use crate::results::verify::repetition;
use crate::staleness::change::{Change, Unknown};
use crate::staleness::{Stamp, leaks, memo, messages, report_changes, version_leaks};
use crate::workspace::layout::COMMITTED;
use crate::workspace::{LoadedPaper, Project};

/// The result of validating a project.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Checked {
    /// The number of papers.
    pub papers: usize,
    /// The number of benchmarks, which are not among the papers.
    pub benchmarks: usize,
    /// The number of claims.
    pub claims: usize,
    /// The number of cells at size quick.
    pub cells: usize,
    /// One message per problem.
    pub problems: Vec<String>,
    /// Weaknesses of claims as evidence, which do not prevent a run.
    pub warnings: Vec<String>,
    /// Papers whose verdicts have not been tested under other root seeds.
    pub without_stability: Vec<&'static str>,
}

impl Project {
    /// Validates the manifests, datasets and committed reports of some papers, or of all.
    ///
    /// The smoke cells of each Rust paper run, and must give the results that its reports record.
    pub fn check(&self, slugs: &[String]) -> Result<Checked> {
        let _files = self.enter_file_scope();
        check(self, slugs, Stamp::Optional)
    }

    /// Like [`Self::check`], but every full-size report must have been run or stamped with the current sources.
    pub fn check_strictly(&self, slugs: &[String]) -> Result<Checked> {
        let _files = self.enter_file_scope();
        check(self, slugs, Stamp::Required)
    }
}

fn check(project: &Project, slugs: &[String], stamp: Stamp) -> Result<Checked> {
    let papers = project.load(slugs)?;
    project.warn_of_ignored_manifest(slugs);
    let benchmarks = papers
        .iter()
        .filter(|it| it.manifest.paper.is_benchmark)
        .count();
    let mut checked = Checked {
        papers: papers.len() - benchmarks,
        benchmarks,
        claims: papers.iter().map(|paper| paper.manifest.claims.len()).sum(),
        cells: papers
            .iter()
            .map(|paper| grid::cells(&paper.manifest, Size::Quick).len())
            .sum(),
        problems: dataset_problems(project),
        warnings: Vec::new(),
        without_stability: Vec::new(),
    };

    if project.is_main_repository() {
        checked.problems.extend(requirements::unregistered(project));
    }
    if slugs.is_empty() {
        checked
            .problems
            .extend(requirements::orphaned_reports(project));
    }

    for paper in &papers {
        memo::forget(project, paper);
        checked.check_manifest(project, paper);
        checked.check_reports(project, paper, stamp)?;
        checked.warn(version_leaks::warning(project, paper.slug()));
    }
    Ok(checked)
}

impl Checked {
    /// Checks that a manifest is fit for publication. In a user's own project, most shortcomings are only warnings.
    fn check_manifest(&mut self, project: &Project, paper: &LoadedPaper) {
        let slug = paper.slug();
        let file = project.manifest_name(slug);
        let has_requirements = project.is_main_repository();
        let is_benchmark = paper.manifest.paper.is_benchmark;

        if paper.manifest.is_draft() && !is_benchmark {
            let needs = requirements::missing_keys(&paper.manifest).join(", ");
            let message = format!(
                "{file} is a draft; publication needs a [[claim]], {needs}; see docs/manifest.md"
            );
            if has_requirements {
                self.problems.push(message);
            } else {
                self.warnings.push(message);
            }
        }
        let is_reproduction =
            !(is_benchmark || paper.manifest.is_draft() || paper.manifest.has_leaderboard());
        if has_requirements && is_reproduction {
            self.problems.extend(requirements::unmet(project, paper));
        } else if let Err(diagnostics) = manifest::evidence(&paper.paper, &file, &project.tables())
        {
            for diagnostic in &diagnostics.0 {
                self.warnings
                    .push(diagnostic.to_string().replacen("error: ", "warning: ", 1));
            }
        }

        match requirements::arithmetic(project, paper) {
            Some(problem) if has_requirements => self.problems.push(problem),
            Some(problem) => self.warnings.push(format!("warning: {problem}")),
            None => {}
        }

        let algorithm = &paper.manifest.paper.explanation.algorithm;
        let has_sources = paper.manifest.worker.is_some()
            || project.manifest_file(slug).with_file_name("src").is_dir();
        if has_sources && !algorithm.is_empty() && !project.root.join(algorithm).is_file() {
            self.problems.push(format!(
"{file}: `algorithm` names {algorithm}, which does not exist; give the path from the project's root"
));
        }
    }

    /// Checks that a paper's reports and stability tables are current and consistent.
    fn check_reports(
        &mut self,
        project: &Project,
        paper: &LoadedPaper,
        stamp: Stamp,
    ) -> Result<()> {
        let slug = paper.slug();
        let mut are_current = true;
        let mut are_readable = true;
        // Reports with the same doubts share one warning.
        let mut doubts: BTreeMap<Vec<Change>, Vec<Size>> = BTreeMap::new();
        for size in COMMITTED {
            match partial::find(&committed_folder(project, size, slug)) {
                Some(report) if report.is_unreadable => {
                    self.problems.push(report.message);
                    return Ok(());
                }
                report => self.warn(report.map(|report| report.message)),
            }

            let changes = report_changes(project, paper, size, stamp)?;
            if let Some(problem) = messages::stale(project, slug, size, &changes) {
                let is_suspected = |name: &str| changes.contains(&Change::Results(name.to_owned()));
                if let Some(cause) = repetition::in_smoke_cells(project, paper, is_suspected)? {
                    self.problems.push(cause);
                    return Ok(());
                }
                self.problems.push(problem);
                are_current = false;
            } else if stamp == Stamp::Required
                && changes.contains(&Change::Unknown(Unknown::Sources))
            {
                self.problems
                    .extend(messages::doubts(project, slug, &[size], &changes));
            } else {
                doubts.entry(changes.clone()).or_default().push(size);
            }
            if matches!(changes[..], [Change::Damaged(_)]) {
                are_readable = false;
                continue;
            }

            self.warn(leaks::warning(project, paper, size));
            self.problems.extend(report_problems(project, paper, size)?);
            self.problems.extend(altered_problem(project, slug, size)?);
            let shipped = project.shipped_results(&paper.manifest);
            self.problems.extend(shipped.problem(project, paper, size));
        }

        for (changes, sizes) in &doubts {
            self.warn(messages::doubts(project, slug, sizes, changes));
        }

        // A stale report needs a new run, and no explanation.
        if are_current {
            self.problems.extend(contradictions(project, paper));
        }
        if are_readable {
            self.check_other_seeds(project, paper)?;
            let messages = held_out::check::check(project, paper);
            self.problems.extend(messages.problems);
            self.warnings.extend(messages.warnings);
        }
        Ok(())
    }

    fn warn(&mut self, message: Option<String>) {
        self.warnings
            .extend(message.map(|message| format!("warning: {message}")));
    }

    /// Checks that a paper's stability tables and its confirmation belong to its reports.
    fn check_other_seeds(&mut self, project: &Project, paper: &LoadedPaper) -> Result<()> {
        let expects_table = paper.manifest.has_stability_table();
        for size in COMMITTED {
            match stability::table_state(project, paper, size)? {
                TableState::OutOfDate(problem) => self.problems.push(problem),
                TableState::Missing if size == Size::Quick && expects_table => {
                    self.without_stability.push(paper.slug());
                }
                TableState::Missing | TableState::Current => {}
            }
        }

        self.problems.extend(confirmation::problem(project, paper)?);
        Ok(())
    }
}

/// Checks each dataset that is present.
fn dataset_problems(project: &Project) -> Vec<String> {
    let datasets = harness_scheduler::Datasets::new(project.datasets());
    let problem = |name: String| match datasets
        .check_size(&name)
        .and_then(|()| datasets.load(&name))
    {
        Ok(_) | Err(harness_core::dataset::DatasetError::Absent { .. }) => None,
        Err(error) => Some(error.to_string()),
    };
    datasets.names().into_iter().filter_map(problem).collect()
}

/// Checks that a committed report is complete, and that its claims are not vacuous (unable to fail).
fn report_problems(project: &Project, paper: &LoadedPaper, size: Size) -> Result<Vec<String>> {
    let slug = paper.slug();
    let folder = committed_folder(project, size, slug);
    let command = format!(
        "`{} run {slug} --size {word}` regenerates it",
        project.call(),
        word = size.word()
    );
    if !folder.is_dir() && size == Size::Paper {
        // A new paper's full report may take hours, so it is optional; the index shows the gap.
        return Ok(Vec::new());
    }
    if !folder.is_dir() {
        return Ok(vec![format!("reports/{size}/{slug} is missing; {command}")]);
    }
    let results = project.judge(
        &paper.manifest,
        size,
        Report::read(&folder)?,
        &Context::default(),
    );

    let mut problems = Vec::new();
    if results
        .report
        .cells
        .iter()
        .any(|row| paper.manifest.is_on_request(&row.experiment))
    {
        problems.push(format!(
"reports/{size}/{slug} holds an experiment that is `on-request`; `{} report {slug}` takes it out",
project.call()
));
    }
    if paper.manifest.paper.native_arithmetic.is_some() && Samples::read(&folder)?.is_none() {
        problems.push(format!(
            "reports/{size}/{slug} has no {NATIVE_FILE}, which other processors compare with; {command}"
        ));
    }
    let found = results.problems(size).into_iter();
    problems.extend(
        found.map(|problem| format!("{slug} at size {word}: {problem}", word = size.word())),
    );
    Ok(problems)
}

/// Names the files of a report that are no longer as they were written. Only `verify` can vouch for its CSV files.
fn altered_problem(project: &Project, slug: &str, size: Size) -> Result<Option<String>> {
    let mut altered = altered_files(project, slug, size)?;
    altered.retain(|name, _| Path::new(name).extension() != Some("csv".as_ref()));
    let lines = altered
        .iter()
        .map(|(name, how)| format!("reports/{size}/{slug}/{name}: {how}"));
    let lines = listed(lines, messages::MAX_NAMES, "; ");
    Ok((!altered.is_empty()).then(|| format!("{lines}; {}", remedy(project, slug, size))))
}

/// Returns the statements to which the two committed reports give opposite results, without an explanation.
fn contradictions(project: &Project, paper: &LoadedPaper) -> Vec<String> {
    let slug = paper.slug();
    let manifest = &paper.manifest;
    let [Ok(quick), Ok(full)] = [Size::Quick, Size::Paper]
        .map(|size| committed_claims(project, paper, size, &Context::default()))
    else {
        return Vec::new();
    };

    let file = project.manifest_name(slug);
    manifest
        .contradictions(&quick.claims, &full.claims)
        .iter()
        .map(|problem| format!("{file}: {problem}"))
        .collect()
}
