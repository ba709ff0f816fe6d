//! Finds and removes the private names and the output of users' programs in existing reports. Earlier releases recorded
//! them, and a user can tell Git to ignore a file after a run.

use anyhow::Result;
use harness_core::Size;
use harness_core::diagnostics::listed;
use harness_report::{Report, code};

use super::messages::MAX_NAMES;
use super::record::RecordFile;
use super::recording::rewrite_report;
use crate::records::committed::committed_folder;
use crate::records::files::ProgramFiles;
use crate::records::privacy::output::remove_worker_output;
use crate::records::privacy::redaction::redact;
use crate::workspace::{LoadedPaper, Project};

/// Returns a warning if a paper's own report quotes its program or names private files, or if Git cannot tell.
pub(crate) fn warning(project: &Project, paper: &LoadedPaper, size: Size) -> Option<String> {
    let slug = paper.slug();
    let folder = committed_folder(project, size, slug);
    let files = ProgramFiles::new(project, paper, &folder)?;

    let mut report = Report::read(&folder).ok()?;
    if remove_output(project, paper, &mut report) {
        return Some(format!(
            "reports/{size}/{slug} quotes the output of failed runs, which may hold secrets; `{}` removes it, but not \
             from Git's history",
            project.refresh_command(slug)
        ));
    }

    let record = RecordFile::read(&folder).ok()?.unwrap_or_default();
    let in_record = files.private_entries(&record.files.unwrap_or_default());
    let in_texts = redact(project, &paper.manifest, &folder, &mut report);
    if let Some(reason) = in_record.failure.or(in_texts.failure) {
        return Some(format!(
            "reports/{size}/{slug} was not searched for private files, because {reason}"
        ));
    }

    let place = match (in_record.names.is_empty(), in_texts.names.is_empty()) {
        (true, true) => return None,
        (false, true) => "/inputs.json",
        (_, false) => "",
    };
    let names = in_record
        .names
        .union(&in_texts.names)
        .map(|name| code(name));
    Some(format!(
        "reports/{size}/{slug}{place} names private files, which are ignored, hidden or outside the repository: {}; \
         `{}` removes the entries, but not from Git's history",
        listed(names, MAX_NAMES, ", "),
        project.refresh_command(slug)
    ))
}

/// Removes the private names and quoted output from the data of a paper's own report, without a run. Returns whether
/// there were any, in which case the caller must render its pages again.
pub(crate) fn remove(project: &Project, paper: &LoadedPaper, size: Size) -> Result<bool> {
    let slug = paper.slug();
    let folder = committed_folder(project, size, slug);
    let Some(files) = ProgramFiles::new(project, paper, &folder) else {
        return Ok(false);
    };
    // A run replaces a damaged report.
    let (Ok(record), Ok(mut report)) = (RecordFile::read(&folder), Report::read(&folder)) else {
        return Ok(false);
    };

    let mut is_changed = false;
    if let Some(mut record) = record
        && let Some(recorded) = &mut record.files
        && files.remove_private(recorded)
    {
        record.omits_inputs = true;
        record.write(&folder)?;
        is_changed = true;
    }

    let had_output = remove_output(project, paper, &mut report);
    if had_output {
        rewrite_report(project, &report, &folder)?;
        project.warn(&format!(
            "removed the output of failed runs from reports/{size}/{slug}; if you have committed it, it remains in Git's history"
        ));
    }

    let in_texts = redact(project, &paper.manifest, &folder, &mut report);
    if !in_texts.names.is_empty() && in_texts.failure.is_none() {
        rewrite_report(project, &report, &folder)?;
        is_changed = true;
    }

    if is_changed {
        project.warn(&format!(
            "removed the entries of private files from reports/{size}/{slug}; if you have committed them, they remain in Git's history"
        ));
    }
    Ok(is_changed || had_output)
}

/// Removes the output of a paper's program from its report. Returns whether there was any.
fn remove_output(project: &Project, paper: &LoadedPaper, report: &mut Report) -> bool {
    match project.external_runs(&paper.manifest) {
        Some(external) => external.remove_output(report),
        None => remove_worker_output(report),
    }
}
