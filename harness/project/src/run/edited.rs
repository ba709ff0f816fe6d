//! Names the edits that a variant includes, which its command does not show.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result};
use harness_core::Size;
use harness_report::{code, write_atomically};

use crate::records::inputs::{Inputs, provenance};
use crate::records::privacy::redaction::redact_inputs;
use crate::request::ParsedRequest;
use crate::workspace::Project;

/// Adds the edits below the title of the page in `folder`, whether it is that of a paper, a study or a race.
pub(crate) fn add_to_page(
    project: &Project,
    slug: &str,
    request: &ParsedRequest,
    inputs: &Inputs,
    folder: &Path,
) -> Result<()> {
    if project.is_release() {
        return Ok(());
    }

    let mut notes = Vec::new();
    if !inputs.edits.is_empty() {
        let paths: Vec<String> = inputs.edits.keys().map(|path| code(path)).collect();
        notes.push(format!(
            "**Edited code.** This run includes uncommitted edits of {}.",
            paths.join(", ")
        ));
    }
    // A run with its own claims is not compared with the paper's report.
    if request.own_command().is_none() {
        // The inputs of an imported table list it as a file, and have no code.
        if notes.is_empty() && !inputs.code.is_empty() {
            notes.extend(other_sources(project, slug, request.size));
        }
        notes.extend(other_inputs(project, slug, request.size, inputs, folder));
    }
    if notes.is_empty() {
        return Ok(());
    }

    let path = folder.join("README.md");
    let page =
        fs::read_to_string(&path).with_context(|| format!("cannot read {}", path.display()))?;
    let mut paragraphs: Vec<&str> = page.split("\n\n").collect();
    let title = paragraphs.iter().position(|text| text.starts_with("# "));
    let notes = notes.join("\n\n");
    paragraphs.insert(title.unwrap_or(0) + 1, &notes);
    write_atomically(&path, paragraphs.join("\n\n").as_bytes())?;
    Ok(())
}

fn other_sources(project: &Project, slug: &str, size: Size) -> Option<String> {
    let mut sizes = [Size::Paper, size].into_iter();
    let reference =
        sizes.find_map(|size| provenance(project, &project.reports(size).join(slug)))?;
    let sources = project.source_digest(slug);
    (!reference.stands_for(&sources)).then(|| {
        format!(
            "**Edited code.** The sources of this run, with digest {}, differ from those of the paper's report.",
            code(&sources[..8])
        )
    })
}

fn other_inputs(
    project: &Project,
    slug: &str,
    size: Size,
    inputs: &Inputs,
    folder: &Path,
) -> Option<String> {
    let mut reference = Inputs::cached(project, &project.reports(size).join(slug))?;
    redact_tracked(project, slug, folder, &mut reference);
    let names = reference.differences_besides_code(inputs).join(", ");
    (!names.is_empty())
        .then(|| format!("**Other inputs.** This run differs from the paper's report in {names}."))
}

/// Removes private files and variables from the inputs that a variant records in `folder`.
pub(super) fn redact_tracked(project: &Project, slug: &str, folder: &Path, inputs: &mut Inputs) {
    if !inputs.tracked.is_empty()
        && let Ok(paper) = project.load_one(slug)
    {
        redact_inputs(project, &paper.manifest, folder, &mut inputs.tracked);
    }
}
