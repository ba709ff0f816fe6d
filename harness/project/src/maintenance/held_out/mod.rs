//! Runs a paper's held-out problems: its frozen tests, on other axis values or data.

pub(super) mod check;
mod data;
mod plan;
mod run;

use std::path::Path;

use anyhow::{Result, bail};
use harness_core::Size;
use harness_core::claims::Measurement;
use harness_core::manifest::{HeldOutProblem, Manifest, held_out_manifests};
use harness_core::shell::quoted;
use harness_report::held_out::{Entry, Summary};
use harness_scheduler::Datasets;

pub use self::plan::HeldOutPlan;
use super::stability::StabilityRequest;
use crate::error::{ErrorKind, unknown, usage_error};
use crate::publish::render::render_again;
use crate::records::committed::measurements;
use crate::records::evidence::held_out::FOLDER;
use crate::staleness::warnings::warn_of_report;
use crate::staleness::{Stamp, messages, report_changes};
use crate::workspace::manifest_text::manifest_paths;
use crate::workspace::writable::unwritable;
use crate::workspace::{LoadedPaper, Project, git, provenance};

const SIZE: Size = Size::Paper;

/// The state of some papers' held-out problems after a request.
#[derive(Debug, Default)]
pub struct HeldOutOutcome {
    /// The problems of each paper, by slug.
    pub papers: Vec<(&'static str, Summary)>,
    /// The size of each failure, with the slug of its paper.
    pub misses: Vec<(&'static str, String)>,
    /// One message for each problem that did not finish. Its finished looks were recorded.
    pub errors: Vec<String>,
}

/// A problem that is to run, or to take further looks.
struct Pending {
    problem: HeldOutProblem,
    manifest: Manifest,
    /// Its earlier runs.
    entry: Entry,
    /// Whether `--rerun` names it.
    is_named: bool,
}

impl Pending {
    /// Returns the names of the datasets that its cells read.
    fn datasets(&self) -> Vec<String> {
        let specs = self.manifest.experiments.iter();
        let mut names: Vec<String> = specs.flat_map(|spec| spec.datasets.clone()).collect();
        names.sort();
        names.dedup();
        names
    }
}

/// A paper whose declarations are valid.
struct Prepared {
    paper: LoadedPaper,
    pending: Vec<Pending>,
    /// The measurements of its full-size report.
    full_size: Vec<Measurement>,
}

impl Project {
    /// Runs the held-out problems that have no current result or have looks left, or else those named in `rerun`, and
    /// renders the pages again. Each look is recorded as soon as it is judged.
    ///
    /// The request's size and number of seeds are not used.
    pub fn held_out(&self, request: &StabilityRequest, rerun: &[String]) -> Result<HeldOutOutcome> {
        let _files = self.enter_file_scope();
        self.require_own("stability")?;
        self.limit_jobs(request.jobs);

        // All papers are checked first, so that a long run does not stop at a mistake in the last one.
        let papers = prepare_all(self, request, rerun)?;
        for prepared in papers.iter().filter(|it| !it.pending.is_empty()) {
            require_recordable(self, &prepared.paper)?;
        }

        let mut outcome = HeldOutOutcome::default();
        for prepared in &papers {
            let slug = prepared.paper.slug();
            for (index, pending) in prepared.pending.iter().enumerate() {
                let (name, total) = (&pending.problem.name, prepared.pending.len());
                self.notice(&format!(
                    "{slug}, “{name}”: problem {} of {total}",
                    index + 1
                ));
                if let Err(error) = run::run(self, prepared, pending, request.jobs) {
                    if ErrorKind::of(&error) == ErrorKind::Interrupted {
                        return Err(error);
                    }
                    let place = check::place(self, &prepared.paper, name);
                    let message = format!("{place}: “{name}” did not finish: {error:#}");
                    outcome.errors.push(message);
                }
            }

            // Without a run too, since a killed one may have recorded its last look.
            let paper = publish(self, slug)?;
            let summary = Summary::of(&paper.manifest, &paper.evidence);
            for entry in summary.iter().flat_map(|all| &all.entries) {
                let miss = entry.miss(&paper.manifest);
                let miss = miss.map(|miss| (slug, format!("{}: {miss}", entry.name)));
                outcome.misses.extend(miss);
            }
            outcome.papers.extend(summary.map(|all| (slug, all)));
        }
        Ok(outcome)
    }
}

/// Renders a paper's pages with the runs that its table has now, and returns the paper with those runs.
fn publish(project: &Project, slug: &str) -> Result<LoadedPaper> {
    project.forget(slug);
    render_again(project, &[slug.to_owned()])?;
    project.load_one(slug)
}

fn problems(paper: &LoadedPaper) -> &[HeldOutProblem] {
    paper.manifest.held_out.as_deref().unwrap_or_default()
}

/// Returns the requested papers that have problems. Fails if there are none, or if `rerun` names an unknown problem.
fn selected_papers(
    project: &Project,
    request: &StabilityRequest,
    rerun: &[String],
) -> Result<Vec<LoadedPaper>> {
    let mut papers = project.load(&request.papers)?;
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
fn manifests(project: &Project, paper: &LoadedPaper) -> Result<Vec<Manifest>, String> {
    let datasets = Datasets::new(project.datasets()).names();
    let file = project.manifest_name(paper.slug());
    held_out_manifests(&paper.paper, &file, &datasets, &project.tables())
        .map_err(|errors| errors.to_string())
}

/// Finds the problems to run in each requested paper.
fn prepare_all(
    project: &Project,
    request: &StabilityRequest,
    rerun: &[String],
) -> Result<Vec<Prepared>> {
    let papers = selected_papers(project, request, rerun)?.into_iter();
    papers.map(|paper| prepare(project, paper, rerun)).collect()
}

fn prepare(project: &Project, paper: LoadedPaper, rerun: &[String]) -> Result<Prepared> {
    let slug = paper.slug();
    let manifests = manifests(project, &paper).or_else(usage_error)?;
    let full_size = measurements(project, SIZE, slug)?;
    if full_size.is_empty() {
        return usage_error(format!(
            "{slug} has no full-size report, to which held-out results belong; run `{} run {slug} --size full` first",
            project.call()
        ));
    }

    let entries = Summary::of(&paper.manifest, &paper.evidence).into_iter();
    let entries = entries.flat_map(|all| all.entries);
    let mut pending = Vec::new();
    for ((problem, manifest), entry) in problems(&paper).iter().zip(manifests).zip(entries) {
        let is_named = rerun.contains(&problem.name);
        let is_due = !entry.is_current() || entry.unfinished().is_some();
        if is_named || rerun.is_empty() && is_due {
            pending.push(Pending {
                problem: problem.clone(),
                manifest,
                entry,
                is_named,
            });
        }
    }
    Ok(Prepared {
        paper,
        pending,
        full_size,
    })
}

/// Checks that a paper's results can be recorded, and that they would belong to its full-size report.
fn require_recordable(project: &Project, paper: &LoadedPaper) -> Result<()> {
    let slug = paper.slug();
    require_committed(project, slug)?;
    if let Some(reason) = unwritable(&project.root.join(FOLDER)) {
        bail!("cannot write into {FOLDER}: {reason}");
    }

    let changes = report_changes(project, paper, SIZE, Stamp::Optional)?;
    if let Some(stale) = messages::stale(project, slug, SIZE, &changes) {
        return usage_error(format!(
            "held-out problems run only with the code and files of the full-size report, but {stale}"
        ));
    }
    warn_of_report(project, slug, SIZE);
    Ok(())
}

/// Fails unless a paper's manifest and sources are as in Git's `HEAD`. That commit shows that the problem and its
/// criteria came before the result.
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
    // The smoke cells of a Rust paper may miss an edit that only a held-out setting reaches.
    let sources = Path::new(&project.manifest_name(slug)).with_file_name("src");
    let sources = sources.to_string_lossy();
    let library = format!("{sources}/lib.rs");
    let is_untracked =
        root.join(&library).is_file() && provenance::committed_hash(root, &library).is_empty();
    if is_untracked || provenance::is_modified(root, &sources) {
        uncommitted.push(quoted(&sources));
    }
    if uncommitted.is_empty() {
        return Ok(());
    }

    let files = uncommitted.join(" ");
    let has_repository = git::top(&root.canonicalize()?).is_some();
    let init = if has_repository { "" } else { "git init && " };
    usage_error(format!(
        "held-out problems, their criteria and their code must be committed before they run; in {}, run\n  \
         {init}git add {files} && git commit -m 'Declare held-out problems' {files}",
        std::path::absolute(root)?.display()
    ))
}
