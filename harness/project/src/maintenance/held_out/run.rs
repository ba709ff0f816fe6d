//! Takes the looks of one held-out problem, and appends each to its paper's table.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Result, bail};
use harness_core::claims::Verdict;
use harness_core::manifest::{self, HeldOutDigests, HeldOutRun, Manifest, join_files};
use harness_core::shell::quoted;
use harness_report::held_out::{
    Judged, RunLabels, SAME_SETTING, Summary, append_look, setting, take_looks,
};
use harness_scheduler::{Datasets, Work};

use super::{Pending, Prepared, SIZE, data, publish};
use crate::maintenance::stability::execution::run_cells;
use crate::maintenance::stability::{STORE, missing_result};
use crate::records::digest::cells;
use crate::records::evidence::held_out::{
    data_digest, definition_digest, measurements_digest, table_path,
};
use crate::records::evidence::held_out_files::HeldOutFiles;
use crate::workspace::{Project, provenance};

/// Continues a problem's unfinished run, or else starts a new one.
pub(super) fn run(
    project: &Project,
    prepared: &Prepared,
    pending: &Pending,
    jobs: Option<u32>,
) -> Result<()> {
    let (paper, problem) = (&prepared.paper, &pending.problem);
    let (slug, name) = (paper.slug(), &problem.name);
    let table = table_path(&project.root, slug);
    let files = HeldOutFiles::new(project, &paper.paper, &paper.manifest, &table);
    // These describe the start of the run, which may take hours.
    let labels = labels(project, prepared, pending, &files);
    let folder = data::prepare(project, problem, &labels.digests.datasets)?;

    // The files outside `sources` that a worker has read, once the first look has run.
    let read: RefCell<Option<BTreeSet<String>>> = RefCell::default();
    let measure = |manifest: &Manifest| {
        let work = Work {
            manifest,
            ..paper.work(cells(manifest, SIZE))
        };
        let (runs, has_cached) = run_cells(project, work, folder.clone(), jobs)?;
        let is_unobserved = has_cached && read.borrow().is_none();
        let names = unlisted_files(project, slug, is_unobserved);
        read.borrow_mut().get_or_insert_default().extend(names);
        if let Some(problem) = runs.runs().iter().find_map(missing_result) {
            bail!(problem);
        }
        Ok(project.measure_claims(&paper.paper, manifest, SIZE, &runs))
    };
    let record = |look: u32, judged: &Judged| {
        require_judged(judged)?;
        let mut labels = labels.clone();
        let read = read.borrow().clone().unwrap_or_default();
        let cells = cells(&pending.manifest, SIZE);
        labels.files.extend(files.of_worker(&cells, read));
        append_look(&table, &labels, look, judged)?;
        // The user may abandon the problem during its next look.
        let paper = publish(project, slug)?;
        let entries = Summary::of(&paper.manifest, &paper.evidence).map(|all| all.entries);
        if let Some(entry) = entries.iter().flatten().find(|entry| entry.name == *name) {
            project.notice(&format!("{slug}, “{name}”: {}", entry.label()));
        }
        anyhow::Ok(())
    };

    let kind = project.report_kind(&paper.manifest);
    if let Some(unfinished) = pending.entry.unfinished() {
        // The recorded looks are taken again, usually from the cache. They show that this code continues the same run.
        let mut has_changed = false;
        let resumed = take_looks(&pending.manifest, kind, problem, measure, |look, judged| {
            match unfinished.looks.get(look as usize - 1) {
                None => record(look, judged),
                Some(recorded) if *recorded == judged.digest() => Ok(()),
                Some(_) => {
                    has_changed = true;
                    bail!(
                        "look {look} gives other numbers than it recorded; if you corrected the code, start a new \
                         run with `{} stability {slug} --held-out --rerun {}`",
                        project.call(),
                        quoted(name)
                    )
                }
            }
        });
        if !(has_changed && pending.is_named) {
            return resumed;
        }
    }
    take_looks(&pending.manifest, kind, problem, measure, record)
}

/// Returns the files outside `sources` that a worker's latest cells have read. Cells that were cached before this problem
/// began were not observed, so they may have read any file that the cache lists.
fn unlisted_files(project: &Project, slug: &str, is_unobserved: bool) -> BTreeSet<String> {
    let Some(program) = project.papers.program(slug) else {
        return BTreeSet::new();
    };
    let mut names = program.recent_unlisted_names();
    if is_unobserved {
        names.extend(program.unlisted_names(&project.root.join(STORE)));
    }
    names
}

fn require_judged(judged: &Judged) -> Result<()> {
    let mut findings = judged.guards.iter().chain(&judged.tests);
    match findings.find(|finding| finding.verdict == Verdict::Untested) {
        Some(finding) => bail!(
            "claim {} cannot be judged: {}",
            finding.claim,
            finding.cause
        ),
        None => Ok(()),
    }
}

/// Describes the code, definition and data with which a problem runs.
fn labels(
    project: &Project,
    prepared: &Prepared,
    pending: &Pending,
    files: &HeldOutFiles<'_>,
) -> RunLabels {
    let problem = &pending.problem;
    let datasets = pending.datasets();
    let library = Datasets::new(project.datasets());
    let digests = HeldOutDigests {
        definition: definition_digest(&prepared.paper.manifest, problem),
        data: data_digest(&project.root, &library, problem, &datasets).unwrap_or_default(),
        datasets,
        measurements: measurements_digest(problem, &prepared.full_size),
    };

    let first = pending.entry.runs.first();
    let first = first.filter(|first| first.digests.definition != digests.definition);
    let first_setting =
        first.map(
            |first| match setting_of(project, prepared.paper.slug(), first) {
                Some(before) if before == setting(problem) => SAME_SETTING.to_owned(),
                Some(before) => before,
                None => format!("the setting of commit {}", first.revision),
            },
        );

    let (commit, is_dirty) = project.revision();
    RunLabels {
        problem: problem.name.clone(),
        revision: format!("{commit:.12}{}", if is_dirty { "-dirty" } else { "" }),
        digests,
        files: files.named(&cells(&pending.manifest, SIZE)),
        first_setting: first_setting.unwrap_or_default(),
    }
}

/// Returns what a problem changed in an earlier run; `None` if Git lacks the manifest of that run.
fn setting_of(project: &Project, slug: &str, run: &HeldOutRun) -> Option<String> {
    let commit = run.revision.trim_end_matches("-dirty");
    let file = project.manifest_name(slug);
    let read = |path: &Path| provenance::text_at(&project.root, commit, &path.to_string_lossy());
    let path = Path::new(&file);
    let text = join_files(read(path)?, |name| {
        read(&path.with_file_name(name)).ok_or(())
    })
    .ok()?;

    let manifest = manifest::parse_with(&file, &text, &project.tables()).ok()?;
    let problems = manifest.held_out?;
    problems
        .iter()
        .find(|it| it.name == run.problem)
        .map(setting)
}
