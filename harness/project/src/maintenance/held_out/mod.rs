//! Runs a paper's held-out problems: its frozen tests, once, on other axis values or data.

pub(super) mod check;
mod data;

use anyhow::{Result, bail};
use harness_core::Size;
use harness_core::claims::{self, Measurement, Verdict};
use harness_core::manifest::{HeldOutDigests, HeldOutProblem, Manifest, held_out_manifests};
use harness_core::seeds::ROOT_SEED;
use harness_engine::{Datasets, Work};
use harness_report::held_out::{self, Judged, Summary};

use super::stability::digest::cells;
use super::stability::execution::run_cells;
use super::stability::operation::render_again;
use super::stability::{StabilityRequest, missing_result};
use crate::error::{ErrorKind, unknown, usage_error};
use crate::project::held_out::{FOLDER, data_digest, definition_digest, table_path};
use crate::project::manifest_text::manifest_paths;
use crate::project::writable::unwritable;
use crate::project::{ParsedPaper, Project, git, provenance};
use crate::reports::committed::measurements;
use crate::staleness::warnings::warn_of_report;
use crate::text::quoted;

const SIZE: Size = Size::Paper;

/// The state of some papers' held-out problems after a request.
#[doc(hidden)]
#[derive(Debug, Default)]
pub struct HeldOutOutcome {
    /// The problems of each paper, by slug.
    pub papers: Vec<(&'static str, Summary)>,
    /// One message for each problem that could not run. Nothing was recorded for these.
    pub errors: Vec<String>,
}

/// A paper whose declarations are valid and committed.
struct Prepared {
    paper: ParsedPaper,
    /// The problems to run, each with its manifest.
    pending: Vec<(HeldOutProblem, Manifest)>,
    /// The measurements of its full-size report.
    full_size: Vec<Measurement>,
}

impl Project {
    /// Runs the held-out problems that have no current result, or else those named in `rerun`, and renders the pages
    /// again. Each result is recorded as soon as it is known.
    ///
    /// The request's size and number of seeds are not used.
    #[doc(hidden)]
    pub fn held_out(&self, request: &StabilityRequest, rerun: &[String]) -> Result<HeldOutOutcome> {
        let _files = self.enter_file_scope();
        self.require_own("stability")?;
        self.limit_jobs(request.jobs);

        // All papers are checked first, so that a long run does not stop at a mistake in the last one.
        let papers = selected_papers(self, request, rerun)?.into_iter();
        let papers = papers.map(|paper| prepare(self, paper, rerun));
        let papers: Vec<Prepared> = papers.collect::<Result<_>>()?;

        let mut outcome = HeldOutOutcome::default();
        for prepared in &papers {
            let slug = prepared.paper.slug();
            for (index, (problem, manifest)) in prepared.pending.iter().enumerate() {
                let title = format!("{slug}, “{}”", problem.name);
                let total = prepared.pending.len();
                self.notice(&format!("{title}: problem {} of {total}", index + 1));
                match run(self, prepared, problem, manifest, request.jobs) {
                    Ok(result) => {
                        self.notice(&format!("{title}: {}", held_out::result_name(result)));
                    }
                    Err(error) if ErrorKind::of(&error) == ErrorKind::Interrupted => {
                        return Err(error);
                    }
                    Err(error) => {
                        let place = check::place(self, &prepared.paper, &problem.name);
                        let name = &problem.name;
                        outcome
                            .errors
                            .push(format!("{place}: “{name}” has no result: {error:#}"));
                    }
                }
            }

            // Without a run too, since an interrupted one may have recorded its last result.
            self.forget(slug);
            render_again(self, &[slug.to_owned()])?;
            let summary = summary(&self.parsed_one(slug)?, &prepared.full_size);
            outcome
                .papers
                .extend(summary.map(|summary| (slug, summary)));
        }
        Ok(outcome)
    }
}

fn problems(paper: &ParsedPaper) -> &[HeldOutProblem] {
    let declared = paper.model.annotations().held_out.as_ref();
    declared.map_or(&[], |all| &all.problems)
}

/// Returns a paper's problems with their results, given the measurements of its full-size report.
fn summary(paper: &ParsedPaper, full_size: &[Measurement]) -> Option<Summary> {
    let mut all = paper.model.annotations().held_out.clone()?;
    held_out::compare_measurements(&mut all, full_size);
    Some(Summary::new(all, paper.model.scope(SIZE)))
}

/// Returns the requested papers that have problems. Fails if there are none, or if `rerun` names an unknown problem.
fn selected_papers(
    project: &Project,
    request: &StabilityRequest,
    rerun: &[String],
) -> Result<Vec<ParsedPaper>> {
    let mut papers = project.parsed(&request.papers)?;
    let place = match &papers[..] {
        [only] => project.manifest_name(only.slug()),
        _ => "the selected papers' paper.toml".to_owned(),
    };
    papers.retain(|paper| !problems(paper).is_empty());
    if papers.is_empty() {
        return usage_error(format!(
            "{place} has no held-out problem; add one such as this, and commit it before you run it:\n\
             [[held-out]]\nname = \"More samples\"\ntests = \"C1\"\nset = {{ samples = 3000 }}"
        ));
    }

    let declared = papers.iter().flat_map(problems);
    let known: Vec<&str> = declared.map(|problem| problem.name.as_str()).collect();
    if let Some(name) = rerun.iter().find(|name| !known.contains(&name.as_str())) {
        return usage_error(format!(
            "--rerun: {}",
            unknown("held-out problem", name, &known)
        ));
    }
    Ok(papers)
}

/// Returns the manifest of each of a paper's problems.
fn manifests(project: &Project, paper: &ParsedPaper) -> Result<Vec<Manifest>, String> {
    let datasets = Datasets::new(project.datasets()).names();
    let file = project.manifest_name(paper.slug());
    held_out_manifests(&paper.paper, &file, &datasets).map_err(|errors| errors.to_string())
}

/// Finds the problems to run, and checks that their results can be recorded.
fn prepare(project: &Project, paper: ParsedPaper, rerun: &[String]) -> Result<Prepared> {
    let slug = paper.slug();
    let manifests = manifests(project, &paper).or_else(usage_error)?;
    held_out::read_runs(&table_path(&project.root, slug))?;
    let full_size = measurements(project, SIZE, slug)?;
    if full_size.is_empty() {
        return usage_error(format!(
            "{slug} has no full-size report, to which held-out results belong; run `{} run {slug} --size full` first",
            project.call()
        ));
    }

    let entries = summary(&paper, &full_size)
        .into_iter()
        .flat_map(|all| all.entries);
    let mut pending = Vec::new();
    for ((problem, manifest), entry) in problems(&paper).iter().zip(manifests).zip(entries) {
        if rerun.contains(&problem.name) || rerun.is_empty() && !entry.is_current() {
            pending.push((problem.clone(), manifest));
        }
    }

    if !pending.is_empty() {
        require_committed(project, slug)?;
        if let Some(reason) = unwritable(&project.root.join(FOLDER)) {
            bail!("cannot write into {FOLDER}: {reason}");
        }
        warn_of_report(project, slug, SIZE);
    }
    Ok(Prepared {
        paper,
        pending,
        full_size,
    })
}

/// Fails unless every file of a manifest is as in Git's `HEAD`. That commit shows that the problem and its criteria came
/// before the result.
fn require_committed(project: &Project, slug: &str) -> Result<()> {
    let root = &project.root;
    let mut uncommitted = Vec::new();
    for path in manifest_paths(&project.manifest_file(slug)).unwrap_or_default() {
        let name = path.strip_prefix(root).unwrap_or(&path).to_string_lossy();
        if provenance::committed_text(root, &name).is_none() || provenance::is_modified(root, &name)
        {
            uncommitted.push(quoted(&name));
        }
    }
    if uncommitted.is_empty() {
        return Ok(());
    }

    let files = uncommitted.join(" ");
    let has_repository = git::top(&root.canonicalize()?).is_some();
    let init = if has_repository { "" } else { "git init && " };
    usage_error(format!(
        "held-out problems and their criteria must be committed before they run; in {}, run\n  \
         {init}git add {files} && git commit -m 'Declare held-out problems' {files}",
        std::path::absolute(root)?.display()
    ))
}

/// Runs one problem, and appends its result to the paper's table.
fn run(
    project: &Project,
    prepared: &Prepared,
    problem: &HeldOutProblem,
    manifest: &Manifest,
    jobs: Option<u32>,
) -> Result<Verdict> {
    let paper = &prepared.paper;
    let mut datasets: Vec<String> = manifest
        .experiments
        .iter()
        .flat_map(|spec| spec.datasets.clone())
        .collect();
    datasets.sort();
    datasets.dedup();

    // These describe the start of the run, which may take hours.
    let (commit, is_dirty) = project.revision();
    let library = Datasets::new(project.datasets());
    let data = data_digest(&project.root, &library, problem, &datasets);
    let folder = data::prepare(project, problem, &datasets)?;

    let work = Work {
        paper: &paper.paper,
        manifest,
        cells: cells(manifest, SIZE),
        root_seed: ROOT_SEED,
    };
    let runs = run_cells(project, work, folder, jobs)?;
    if let Some(problem) = runs.runs().iter().find_map(missing_result) {
        bail!(problem);
    }

    let measurements = claims::measure(manifest, paper.paper.checks, SIZE, &runs);
    let judge = |names| claims::judge_at(&manifest.with_tests(names), SIZE, &measurements);
    let (guards, tests) = (judge(&problem.guards), judge(&problem.tests));
    let mut findings = guards.iter().chain(&tests);
    if let Some(finding) = findings.find(|finding| finding.verdict == Verdict::Untested) {
        bail!(
            "claim {} cannot be judged: {}",
            finding.claim,
            finding.reason
        );
    }

    let judged = Judged {
        guards,
        tests,
        measurements,
    };
    let digests = HeldOutDigests {
        definition: definition_digest(&paper.model, problem),
        datasets,
        data: data.unwrap_or_default(),
        measurements: held_out::measurements_digest(problem, &prepared.full_size),
    };
    let revision = format!("{commit:.12}{}", if is_dirty { "-dirty" } else { "" });
    let path = table_path(&project.root, paper.slug());
    held_out::append_run(&path, &problem.name, &revision, &digests, &judged)?;
    Ok(judged.result())
}
