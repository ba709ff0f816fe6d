//! Makes the shipped datasets available to a project whose papers are all external programs (workers),
//! such as Python scripts.

use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf, absolute};

use anyhow::{Context as _, Result};
use harness_scheduler::Datasets;

use crate::workspace::config::Config;
use crate::workspace::papers::Papers;
use crate::workspace::release::Installation;

/// Returns the project's `datasets` folder or, if its workers name a dataset that is not there, a folder
/// in the cache with links to the project's datasets and the shipped ones.
pub(crate) fn folder(root: &Path, papers: &Papers, config: &Config) -> Result<PathBuf> {
    let project_folder = root.join("datasets");
    if papers.has_builtin_paper {
        return Ok(project_folder);
    }

    let project_names = Datasets::new(&project_folder).names();
    let mut manifests = papers
        .all
        .iter()
        .filter_map(|paper| toml::from_str(paper.manifest).ok());
    if !manifests.any(|manifest| names_unknown_dataset(&manifest, &project_names)) {
        return Ok(project_folder);
    }

    let Some(installation) = Installation::open(config, root)? else {
        return Ok(project_folder);
    };
    let shipped = installation.release.join("datasets");
    if project_names.is_empty() {
        return Ok(shipped);
    }

    let project_folder = absolute(project_folder)?;
    let digest = blake3::hash(
        format!("{}\n{}", project_folder.display(), project_names.join("\n")).as_bytes(),
    );
    // Inside the unpacked release in the cache, so that `clean` removes both.
    let linked = installation
        .release
        .join(format!("datasets-{}", &digest.to_hex()[..12]));
    link_datasets(&[project_folder, shipped], &linked)
        .with_context(|| linked.display().to_string())?;
    Ok(linked)
}

/// Links the datasets of several folders into one. Of two with the same name, the first is used.
fn link_datasets(sources: &[PathBuf], target: &Path) -> io::Result<()> {
    fs::create_dir_all(target)?;
    for source in sources {
        for name in Datasets::new(source).names() {
            if let Err(error) = symlink(source.join(&name), target.join(&name))
                && error.kind() != ErrorKind::AlreadyExists
            {
                return Err(error);
            }
        }
    }
    Ok(())
}

/// Returns whether a `datasets` key anywhere in a manifest names a dataset that is not `known`.
fn names_unknown_dataset(value: &toml::Value, known: &[String]) -> bool {
    match value {
        toml::Value::Table(table) => table.iter().any(|(key, value)| match key.as_str() {
            "datasets" => has_unknown_name(value, known),
            _ => names_unknown_dataset(value, known),
        }),
        toml::Value::Array(items) => items.iter().any(|item| names_unknown_dataset(item, known)),
        _ => false,
    }
}

fn has_unknown_name(value: &toml::Value, known: &[String]) -> bool {
    match value {
        toml::Value::String(name) => !known.contains(name),
        toml::Value::Array(items) => items.iter().any(|item| has_unknown_name(item, known)),
        toml::Value::Table(table) => table
            .get("name")
            .is_some_and(|name| has_unknown_name(name, known)),
        _ => false,
    }
}
