//! Finds and removes the output of `version` in existing reports. Versions up to 0.14 copied all of it into the
//! provenance of a full-size report, and into the inputs of a variant.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;
use harness_core::Size;
use harness_core::diagnostics::listed;
use harness_report::Provenance;

use super::messages::MAX_NAMES;
use crate::records::committed::committed_folder;
use crate::records::inputs::Inputs;
use crate::workspace::versions::publishable;
use crate::workspace::{Project, layout};

/// The records of a report that quoted the output, with that output replaced.
struct Cleaned {
    folder: PathBuf,
    provenance: Option<Provenance>,
    inputs: Option<Inputs>,
}

/// Returns a warning if any report of a paper quotes the output.
pub(crate) fn warning(project: &Project, slug: &str) -> Option<String> {
    let reports = find(project, slug);
    (!reports.is_empty()).then(|| {
        format!(
            "the output of `version`, which may hold secrets, is quoted in {}; `{}` replaces it with a digest, but not in \
             Git's history",
            names(project, &reports),
            project.refresh_command(slug)
        )
    })
}

/// Replaces the output in all reports of a paper, without a run.
pub(crate) fn remove(project: &Project, slug: &str) -> Result<()> {
    let reports = find(project, slug);
    for report in &reports {
        if let Some(provenance) = &report.provenance {
            provenance.write(&report.folder)?;
        }
        if let Some(inputs) = &report.inputs {
            inputs.write(&report.folder, &report.folder)?;
        }
    }

    if !reports.is_empty() {
        project.warn(&format!(
            "replaced the output of `version` with a digest in {}; if you have committed it, it remains in Git's history",
            names(project, &reports)
        ));
    }
    Ok(())
}

fn find(project: &Project, slug: &str) -> Vec<Cleaned> {
    let Some(command) = project.papers.version_command(slug) else {
        return Vec::new();
    };
    // Returns whether it has changed the text.
    let replace = |output: &mut String| {
        let published = publishable(output, command);
        published != std::mem::replace(output, published.clone())
    };

    let mut reports = Vec::new();
    for folder in report_folders(project, slug) {
        let mut provenance = Provenance::read(&folder).ok();
        let mut inputs = Inputs::of_variant(&folder);
        let provenance = provenance.take_if(|it| replace(&mut it.toolchain));
        let inputs = inputs.take_if(|it| replace(&mut it.toolchain));
        if provenance.is_some() || inputs.is_some() {
            reports.push(Cleaned {
                folder,
                provenance,
                inputs,
            });
        }
    }
    reports
}

/// Returns the possible folders of a paper's own reports and of its variants.
fn report_folders(project: &Project, slug: &str) -> Vec<PathBuf> {
    let mut variants = Vec::new();
    for size in Size::ALL {
        let entries = fs::read_dir(project.scratch(size)).into_iter().flatten();
        variants.extend(entries.flatten().map(|entry| entry.path().join(slug)));
    }
    variants.sort();

    let own = layout::COMMITTED.map(|size| committed_folder(project, size, slug));
    own.into_iter().chain(variants).collect()
}

fn names(project: &Project, reports: &[Cleaned]) -> String {
    let name = |folder: &Path| {
        let relative = folder.strip_prefix(&project.root).unwrap_or(folder);
        relative.display().to_string()
    };
    listed(reports.iter().map(|it| name(&it.folder)), MAX_NAMES, ", ")
}
