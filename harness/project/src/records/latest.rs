//! Looks up in the cache where the latest run of a paper wrote its report, for `open` and `compare`.

use std::fs;
use std::path::{Path, PathBuf};

use crate::records::inputs::Inputs;
use crate::workspace::Project;

/// Returns the file that names the latest report of `PAPER` or `PAPER/EXPERIMENT`.
pub(crate) fn note(project: &Project, target: &str) -> PathBuf {
    // Several folders may share the cache.
    let digest = blake3::hash(format!("{}\n{target}", project.owner()).as_bytes());
    let name = format!("report-{}", &digest.to_hex()[..12]);
    project.store().join("last-run").join(name)
}

/// Returns the file with the `--name` of the variant in a folder. The variant's own data does not depend on its name.
pub(crate) fn name_note(project: &Project, folder: &Path) -> PathBuf {
    note(
        project,
        &folder.canonicalize().unwrap_or_default().to_string_lossy(),
    )
}

/// Returns the `--name` of the variant in a folder, if it has one.
pub(crate) fn name_of(project: &Project, folder: &Path) -> Option<String> {
    Inputs::of_variant(folder)?;
    fs::read_to_string(name_note(project, folder))
        .ok()
        .filter(|name| !name.is_empty())
}

/// Returns the page that `open` shows for a paper, an experiment or a name, as a report's absolute folder and a file
/// in it. A project with one paper needs no target.
pub(crate) fn page(project: &Project, target: Option<&str>) -> Option<(PathBuf, String)> {
    let target = match (target, project.papers()) {
        (None, [only]) => only.slug,
        _ => target?,
    };

    let by_name = || (!project.has_paper(target)).then(|| named(project, target))?;
    if let Some(folder) = folder(project, target).or_else(by_name) {
        return Some((folder, "README.md".to_owned()));
    }

    let (slug, experiment) = target.split_once('/')?;
    let folder = folder(project, slug)?;
    let file = format!("experiments/{experiment}.md");
    folder.join(&file).is_file().then_some((folder, file))
}

/// Returns the latest report of `NAME` or `NAME/PAPER`, unless another run has since written to the same `--out`.
pub(crate) fn named(project: &Project, target: &str) -> Option<PathBuf> {
    let folder = folder(project, &format!("--name {target}"))?;
    (name_of(project, &folder).as_deref() == target.split('/').next()).then_some(folder)
}

/// Returns the absolute folder of the latest report, if it still exists.
pub(crate) fn folder(project: &Project, target: &str) -> Option<PathBuf> {
    let folder = PathBuf::from(fs::read_to_string(note(project, target)).ok()?);
    folder.join("README.md").is_file().then_some(folder)
}
