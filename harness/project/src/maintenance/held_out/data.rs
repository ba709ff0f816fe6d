//! Builds the folder of datasets that a held-out problem reads.

use std::fs;
use std::path::{Path, PathBuf, absolute};

use anyhow::{Context as _, Result, bail};
use harness_core::manifest::HeldOutProblem;
use harness_report::write_atomically;
use harness_scheduler::Datasets;

use crate::maintenance::stability::STORE;
use crate::own_data::{self, link};
use crate::request::{ParsedRequest, RunRequest};
use crate::workspace::Project;
use crate::workspace::layout::VARIANTS;

/// Returns a folder in which `data` has replaced the project's datasets. Fails if one of those that are `read` must be
/// fetched first.
pub(super) fn prepare(
    project: &Project,
    problem: &HeldOutProblem,
    read: &[String],
) -> Result<PathBuf> {
    let library = Datasets::new(project.datasets());
    let mut request = RunRequest::default();
    let mut substitutes = Vec::new();
    for name in read {
        let source = problem.data.get(name).unwrap_or(name);
        if !HeldOutProblem::is_dataset(source) {
            let root = project.root.display().to_string().replace(',', "\\,");
            let file = Path::new(&root).join(source);
            request.data.push(format!("{name}={}", file.display()));
        } else if library.absent(source).is_some() {
            bail!(
                "the dataset `{source}` is missing; run `{} data fetch {source}` first",
                project.call()
            );
        } else if source != name {
            substitutes.push((name.as_str(), source.as_str()));
        }
    }

    let store = project.root.join(STORE);
    let request = ParsedRequest::new(request);
    let converted =
        own_data::converted(project, &store, &request, |summary| project.notice(summary))?;
    if substitutes.is_empty() {
        return Ok(converted);
    }

    let mut key = converted.display().to_string();
    key.extend(
        substitutes
            .iter()
            .flat_map(|(name, source)| [" ", name, "=", source]),
    );
    let digest = blake3::hash(key.as_bytes()).to_hex();
    let folder = store
        .join(VARIANTS)
        .join(format!("{}{}", own_data::PREFIX, &digest[..12]));
    fs::create_dir_all(&folder).with_context(|| folder.display().to_string())?;
    for name in library.names() {
        let entry = folder.join(&name);
        match substitutes.iter().find(|(replaced, _)| *replaced == name) {
            Some((_, source)) => rename(&library.directory().join(source), &entry, &name),
            None => link(&absolute(converted.join(&name))?, &entry).map_err(Into::into),
        }
        .with_context(|| entry.display().to_string())?;
    }
    Ok(folder)
}

/// Gives a dataset another name, by links to its files beside a copy of its `meta.toml`.
fn rename(source: &Path, target: &Path, name: &str) -> Result<()> {
    const META: &str = "meta.toml";
    let is_name = |line: &str| {
        line.split('=')
            .next()
            .is_some_and(|key| key.trim() == "name")
    };
    let text = fs::read_to_string(source.join(META))?;
    let mut lines: Vec<&str> = text.lines().collect();
    let renamed = format!("name = \"{name}\"");
    if let Some(line) = lines.iter_mut().find(|line| is_name(line)) {
        *line = &renamed;
    }
    write_atomically(&target.join(META), lines.join("\n").as_bytes())?;

    for entry in fs::read_dir(source)? {
        let entry = entry?;
        if entry.file_name() != META {
            link(&absolute(entry.path())?, &target.join(entry.file_name()))?;
        }
    }
    Ok(())
}
