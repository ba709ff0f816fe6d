//! Notes where a run wrote its report, for `open` and `compare`.

use std::fs;
use std::path::{Path, absolute};

use harness_core::manifest::Manifest;
use harness_report::write_atomically;

use crate::records::latest::{name_note, note};
use crate::request::ParsedRequest;
use crate::workspace::Project;

/// Notes a run's report. With a read-only cache this does nothing, and `open` shows the committed report.
pub(super) fn record(
    project: &Project,
    request: &ParsedRequest,
    manifest: &Manifest,
    folder: &Path,
) {
    if request.is_variant() {
        let name = request.name.as_deref().unwrap_or_default();
        drop(write_atomically(
            &name_note(project, folder),
            name.as_bytes(),
        ));
    }

    let slug = &manifest.paper.slug;
    for spec in &manifest.experiments {
        // This run supersedes those of single experiments. Usually there are none.
        drop(fs::remove_file(note(
            project,
            &format!("{slug}/{}", spec.name),
        )));
    }

    let mut targets = vec![slug.clone()];
    if let Some(experiment) = &request.experiment {
        targets.push(format!("{slug}/{experiment}"));
    }
    if let Some(name) = &request.name {
        targets.extend([format!("--name {name}"), format!("--name {name}/{slug}")]);
    }

    let folder = absolute(folder).unwrap_or_default().display().to_string();
    for target in &targets {
        drop(write_atomically(&note(project, target), folder.as_bytes()));
    }
}
