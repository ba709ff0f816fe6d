//! Remembers in the cache where the latest run of a paper wrote its report, for `open`.

use std::fs;
use std::path::{Path, PathBuf, absolute};

use harness_report::write_atomically;

use crate::project::Project;

/// Returns the file that names the latest report of `PAPER` or `PAPER/EXPERIMENT`.
pub(crate) fn note(project: &Project, target: &str) -> PathBuf {
    // Several folders may share the cache.
    let digest = blake3::hash(format!("{}\n{target}", project.owner()).as_bytes());
    let name = format!("report-{}", &digest.to_hex()[..12]);
    project.store().join("last-run").join(name)
}

pub(crate) fn record(project: &Project, slug: &str, experiment: Option<&str>, folder: &Path) {
    let folder = absolute(folder).unwrap_or_default().display().to_string();
    let experiment = experiment.map(|name| format!("{slug}/{name}"));
    for target in experiment.as_deref().into_iter().chain([slug]) {
        // With a read-only cache, `open` shows the committed report.
        drop(write_atomically(&note(project, target), folder.as_bytes()));
    }
}

/// Returns the absolute folder of the latest report, if it still exists.
pub(crate) fn folder(project: &Project, target: &str) -> Option<PathBuf> {
    let folder = PathBuf::from(fs::read_to_string(note(project, target)).ok()?);
    folder.join("README.md").is_file().then_some(folder)
}
