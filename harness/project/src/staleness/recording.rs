//! Writes the record of a paper's own report.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::Result;
use harness_core::{RunTable, Size};
use harness_report::{Files, Report};
use harness_scheduler::Work;
use harness_scheduler::source::is_code;

use super::definition::{Definition, command_digest};
use super::local::LocalRecord;
use super::record::RecordFile;
use super::{current, memo};
use crate::records::committed::committed_folder;
use crate::records::files::ProgramFiles;
use crate::records::manifest_copy;
use crate::records::privacy::is_committable;
use crate::staleness::smoke::SmokeDigests;
use crate::workspace::{LoadedPaper, Project};

/// Writes `inputs.json` for the report that was just measured on the runs of `work`.
pub(crate) fn record_run(
    project: &Project,
    work: &Work<'_>,
    size: Size,
    runs: &RunTable,
    folder: &Path,
) -> Result<()> {
    let paper = &project.load_one(work.paper.slug)?;
    // If `claims.csv` and `cells.csv` are unchanged, the earlier record can be read. It keeps the files of runs whose
    // logs are gone, and the smoke results of another processor. A damaged one is replaced.
    let mut record = RecordFile::read(folder).ok().flatten().unwrap_or_default();
    record.command = None;
    record_files(project, paper, work, folder, &mut record);

    if size == Size::Paper {
        memo::forget_full_size(project, work.paper.slug);
        // The report's other files hold the rest.
        if record.files.is_some() {
            record.write(folder)?;
        }
        return Ok(());
    }

    record.definition = Definition::of(&paper.manifest, size);
    let smoke = quick_smoke_results(project, paper, runs)?;
    if !smoke.confirms(&record.smoke) {
        record.smoke = smoke;
    }
    record.write(folder)?;
    memo::mark_current(project, paper, size);
    Ok(())
}

/// Puts the public files that the runs have read into `record`, and writes all of them into the cache's record.
fn record_files(
    project: &Project,
    paper: &LoadedPaper,
    work: &Work<'_>,
    folder: &Path,
    record: &mut RecordFile,
) {
    let slug = paper.slug();
    let Some(files) = ProgramFiles::new(project, paper, folder) else {
        return;
    };
    let names = match project.external_runs(&paper.manifest) {
        Some(external) => external.files(project, work, &|name| files.exists(name)),
        None => read_by_worker(project, slug, folder, &files, record),
    };
    let Some(names) = names else {
        if let Some(recorded) = &mut record.files {
            record.omits_inputs |= files.remove_private(recorded);
        }
        return;
    };

    let snapshot = files.snapshot(names);
    if let Some(reason) = &snapshot.failure {
        project.warn(&format!(
            "the report of {slug} records only its code, because {reason}"
        ));
    } else if !snapshot.private.is_empty()
        && LocalRecord::path(project, folder)
            .is_some_and(|path| is_committable(&path) == Some(true))
    {
        project.warn(&format!(
            "the cache {} names files that Git ignores, but is not ignored itself; add it to .gitignore",
            project.store().display()
        ));
    }

    record.files = Some(snapshot.public.clone());
    record.omits_inputs = snapshot.omits_inputs;
    LocalRecord::new(snapshot.public, snapshot.private).write(project, folder);
}

/// Returns the files that a worker has read for the report in `folder`.
///
/// The cache lists them for all sizes and variants together. An `earlier` list of this report is more exact, so while
/// it holds, it only gains the files that this command's cells have read.
fn read_by_worker(
    project: &Project,
    slug: &str,
    folder: &Path,
    files: &ProgramFiles<'_>,
    earlier: &RecordFile,
) -> Option<BTreeSet<String>> {
    let program = project.papers.program(slug)?;
    let private = LocalRecord::read(project, folder)
        .unwrap_or_default()
        .private;
    let is_complete = !earlier.omits_inputs || !private.is_empty();

    let mut names = program.recent_unlisted_names();
    match &earlier.files {
        Some(recorded) if is_complete && files.present(recorded) == *recorded => {
            names.extend(recorded.keys().cloned().chain(private.into_keys()));
        }
        _ => names.extend(program.unlisted_names(&project.store())),
    }

    // A worker runs in its own folder, so it may read back a file that it has just written there.
    names.retain(|name| files.exists(name) && (is_code(name.as_ref()) || !files.is_edited(name)));
    Some(names)
}

/// Returns the smoke results for a quick report, with as few new runs as possible.
fn quick_smoke_results(
    project: &Project,
    paper: &LoadedPaper,
    runs: &RunTable,
) -> Result<SmokeDigests> {
    if committed_folder(project, Size::Paper, paper.slug()).is_dir() {
        return current::smoke_results(project, paper, Size::Quick);
    }
    Ok(memo::smoke_results(project, paper, Size::Quick, runs)?.for_quick_report(&paper.manifest))
}

/// Writes the smoke digests of a paper's full-size report.
pub(crate) fn record_smoke_results(
    project: &Project,
    slug: &str,
    digests: &SmokeDigests,
) -> Result<()> {
    memo::forget_full_size(project, slug);
    digests.write(&committed_folder(project, Size::Paper, slug))
}

/// Records the current contents of a program's files, after a verification has shown that they give the same results.
pub(crate) fn stamp_files(project: &Project, paper: &LoadedPaper, folder: &Path) -> Result<()> {
    let Some(mut record) = RecordFile::read(folder)? else {
        return Ok(());
    };
    if let Some(files) = ProgramFiles::new(project, paper, folder)
        && let Some(recorded) = &mut record.files
    {
        record.omits_inputs |= files.remove_private(recorded);
        recorded.extend(files.present(recorded));
        record.command = command_digest(&paper.manifest);

        if let Some(LocalRecord {
            public,
            mut private,
            ..
        }) = LocalRecord::read(project, folder)
        {
            private.extend(public);
            private.retain(|name, _| !recorded.contains_key(name));
            LocalRecord::new(recorded.clone(), files.digest_again(&private)).write(project, folder);
        }
    }
    record.write(folder)
}

/// Replaces a report's data. Its records name that data by a digest, so they are written again too.
pub(crate) fn rewrite_report(project: &Project, report: &Report, folder: &Path) -> Result<()> {
    let measured_with = manifest_copy::read(folder);
    let record_file = RecordFile::read(folder)?;
    let local = LocalRecord::read(project, folder);

    report.write_with(folder, &Files::new())?;
    if let Some(text) = measured_with {
        manifest_copy::write(folder, &text)?;
    }
    if let Some(file) = record_file {
        file.write(folder)?;
    }
    if let Some(local) = local {
        local.write(project, folder);
    }
    Ok(())
}
