//! Validates a project and finds stale reports.

use anyhow::Result;
use harness_core::{Size, grid, manifest};
use harness_report::{Context, Report, Results};

use crate::maintenance::requirements;
use crate::maintenance::smoke::listed;
use crate::maintenance::stability::{self, TableState};
use crate::maintenance::{confirm, drift, measured};
use crate::project::layout::COMMITTED;
use crate::project::{ParsedPaper, Project};
use crate::reports::committed::{
    committed_claims, committed_folder, expected_cells, has_current_cells,
};
use crate::verify::native::{NATIVE_FILE, Samples};

/// The result of validating a project.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Checked {
    /// The number of papers.
    pub papers: usize,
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
    /// The smoke cells of each Rust paper run, and must give the results that its full-size report records.
    pub fn check(&self, slugs: &[String]) -> Result<Checked> {
        let _files = self.enter_file_scope();
        check(self, slugs, Staleness::Results)
    }

    /// Like [`Self::check`], but every full-size report must have been run or stamped with the current sources.
    pub fn check_strictly(&self, slugs: &[String]) -> Result<Checked> {
        let _files = self.enter_file_scope();
        check(self, slugs, Staleness::Sources)
    }
}

/// The kind of change that makes a full-size report stale.
#[derive(Clone, Copy, PartialEq)]
enum Staleness {
    Results,
    Sources,
}

fn check(project: &Project, slugs: &[String], rule: Staleness) -> Result<Checked> {
    let papers = project.parsed(slugs)?;
    project.warn_of_ignored_manifest(slugs);
    let mut problems = dataset_problems(project);
    let (mut without_stability, mut warnings) = (Vec::new(), Vec::new());
    let has_requirements = requirements::apply_to(project);
    if has_requirements {
        problems.extend(requirements::unregistered(project));
    }
    if slugs.is_empty() {
        problems.extend(requirements::orphaned_reports(project));
    }
    for loaded in &papers {
        let slug = loaded.paper.slug;
        let file = project.manifest_name(slug);
        if loaded.model.is_draft() {
            let needs = requirements::missing_keys(&loaded.model).join(", ");
            let found = if has_requirements {
                &mut problems
            } else {
                &mut warnings
            };
            found.push(format!(
                "{file} is a draft; publication needs a [[claim]], {needs}; see docs/manifest.md"
            ));
        } else if has_requirements && loaded.model.race().is_none() {
            problems.extend(requirements::unmet(project, loaded));
        } else if let Err(found) = manifest::evidence(&loaded.paper, &file) {
            let found = found.0.iter().map(ToString::to_string);
            warnings.extend(found.map(|text| text.replacen("error: ", "warning: ", 1)));
        }
        match requirements::arithmetic(project, loaded) {
            Some(problem) if has_requirements => problems.push(problem),
            problem => warnings.extend(problem.map(|problem| format!("warning: {problem}"))),
        }
        // This comes first, so that the checks below reuse its smoke results.
        let stale = stale_report(project, loaded, rule)?;
        for size in COMMITTED {
            problems.extend(report_problems(project, loaded, size)?);
            problems.extend(crate::maintenance::recorded::problem(project, loaded, size));
            match stability::table_state(project, loaded, size)? {
                TableState::OutOfDate(problem) => problems.push(problem),
                TableState::Missing
                    if size == Size::Quick
                        && loaded.model.race().is_none()
                        && !loaded
                            .model
                            .study()
                            .is_some_and(manifest::Study::is_imported)
                        && !loaded.model.is_draft() =>
                {
                    without_stability.push(slug);
                }
                TableState::Missing | TableState::Current => {}
            }
        }
        problems.extend(contradictions(project, loaded));
        let algorithm = &loaded.model.annotations().explanation.algorithm;
        let has_sources = loaded.model.worker.is_some()
            || project.manifest_file(slug).with_file_name("src").is_dir();
        if has_sources && !algorithm.is_empty() && !project.root.join(algorithm).is_file() {
            problems.push(format!(
                "{file}: `algorithm` names {algorithm}, which does not exist; give the path from the project's root"
            ));
        }
        problems.extend(confirm::problem(project, loaded)?);
        problems.extend(stale);
    }
    let cells: usize = papers
        .iter()
        .map(|p| grid::cells(&p.model, Size::Quick).len())
        .sum();
    let claims: usize = papers.iter().map(|p| p.model.claims.len()).sum();
    Ok(Checked {
        papers: papers.len(),
        claims,
        cells,
        problems,
        warnings,
        without_stability,
    })
}

/// Checks each dataset that is present.
fn dataset_problems(project: &Project) -> Vec<String> {
    let datasets = harness_engine::Datasets::new(project.datasets());
    let problem = |name: String| match datasets
        .check_size(&name)
        .and_then(|()| datasets.load(&name))
    {
        Ok(_) | Err(harness_core::dataset::DatasetError::Absent { .. }) => None,
        Err(error) => Some(error.to_string()),
    };
    datasets.names().into_iter().filter_map(problem).collect()
}

/// Checks that a committed report matches the manifest's cells, and that its
/// claims are not vacuous (unable to fail).
fn report_problems(project: &Project, loaded: &ParsedPaper, size: Size) -> Result<Vec<String>> {
    let slug = loaded.paper.slug;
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
    let results = Results::judge(
        &loaded.model,
        size,
        Report::read(&folder)?,
        &Context::default(),
    );
    let report = &results.report;
    let cells: Vec<_> = report.cells.iter().map(|row| row.cell(slug)).collect();
    let mut problems = Vec::new();
    if (cells.iter()).any(|cell| loaded.model.is_on_request(&cell.experiment)) {
        problems.push(format!(
            "reports/{size}/{slug} holds an experiment that is `on-request`; `{} report {slug}` takes it out",
            project.call()
        ));
    } else if cells != expected_cells(&loaded.model, size, &report.measurements) {
        problems.push(format!(
            "reports/{size}/{slug} has different cells than the manifest; {command}"
        ));
    }
    if loaded.model.annotations().native_arithmetic.is_some() && Samples::read(&folder)?.is_none() {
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

/// Returns the statements to which the two committed reports give opposite results, without an explanation.
fn contradictions(project: &Project, loaded: &ParsedPaper) -> Vec<String> {
    let (slug, manifest) = (loaded.paper.slug, &loaded.model);
    let [Ok(quick), Ok(full)] = [Size::Quick, Size::Paper]
        .map(|size| committed_claims(project, manifest, size, &Context::default()))
    else {
        return Vec::new();
    };
    let mut found = manifest.contradictions(&quick.claims, &full.claims);
    // An outdated report needs a new run, and no explanation.
    found.retain(|_| !project.is_full_size_outdated(slug));
    let file = project.manifest_name(slug);
    found
        .iter()
        .map(|problem| format!("{file}: {problem}"))
        .collect()
}

/// Returns why a committed report no longer has the paper's results, with the remedy.
fn stale_report(
    project: &Project,
    loaded: &ParsedPaper,
    rule: Staleness,
) -> Result<Option<String>> {
    let (slug, program) = (loaded.paper.slug, project.call());
    if committed_folder(project, Size::Paper, slug).is_dir()
        && let Some(reason) = stale_reason(project, loaded, rule)?
    {
        return Ok(Some(format!("reports/paper/{slug} is stale: {reason}")));
    }
    Ok(quick_reason(project, loaded)?.map(|reason| {
        format!("reports/quick/{slug} is stale: {reason}; `{program} run {slug}` regenerates it")
    }))
}

/// Returns why a quick report is stale.
pub(super) fn quick_reason(project: &Project, loaded: &ParsedPaper) -> Result<Option<String>> {
    let changed = drift::of_quick_sample(project, loaded)?;
    if changed.is_empty() {
        return measured::change(project, loaded, Size::Quick);
    }
    Ok(Some(format!(
        "the results of `{}` have changed",
        listed(&changed)
    )))
}

/// Returns why a full-size report is stale, with the remedy.
fn stale_reason(
    project: &Project,
    loaded: &ParsedPaper,
    rule: Staleness,
) -> Result<Option<String>> {
    let (slug, program) = (loaded.paper.slug, project.call());
    let stamp = format!("`{program} verify {slug} --size full --minutes 1 --stamp`");
    let fix = format!("`{program} check {slug} --fix`");
    let drift = drift::recompute(project, loaded)?;
    if !drift.changed.is_empty() {
        return Ok(Some(format!(
            "the results of `{}` have changed; if that is intended, {fix} reruns them at full size",
            listed(&drift.changed)
        )));
    }
    let needs_stamp = rule == Staleness::Sources || loaded.model.worker.is_some();
    if needs_stamp && !drift::is_stamped(project, slug)? {
        return Ok(Some(format!(
            "sources have changed; `{program} run {slug} --size full` regenerates it, or {stamp} \
             checks on a sample of cells that the results are unchanged"
        )));
    }
    // A changed grid has a message of its own.
    if !has_current_cells(project, loaded, Size::Paper) {
        return Ok(None);
    }
    if !drift.unknown.is_empty() {
        return Ok(Some(format!(
            "no smoke result of `{}` can be compared; {fix} compares a full-size cell of each",
            listed(&drift.unknown)
        )));
    }
    let change = measured::change(project, loaded, Size::Paper)?;
    Ok(change.map(|change| format!("{change}; {fix} measures it")))
}
