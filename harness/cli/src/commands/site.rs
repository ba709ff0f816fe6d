//! `reproduce site`: the committed pages and reports as a static site.

use std::path::Path;

use anyhow::Result;
use harness_engine::par_map;
use harness_report::{IndexEntry, numbers};
use harness_site::Pictures;
use serde_json::json;

use crate::Status;
use crate::args::Common;
use crate::commands::overview::entries;
use crate::committed::committed_results;
use crate::output;
use crate::project::{Project, wrong};
use crate::release::Places;

/// Writes the site and says where it begins.
pub(crate) fn site(common: &Common, out: Option<&Path>) -> Result<Status> {
    let project = Project::find(common.root.as_deref())?;
    let folder = out.map_or_else(|| project.site(), Path::to_owned);
    let files = make(&project, &folder, None)?;
    let index = folder.join("index.html");
    let value = json!({ "schema": 1, "index": index, "files": files });
    let words = format!("wrote {files} files; open {}", index.display());
    output::done(common, &value, &words)?;
    Ok(Status::Fine)
}

/// Writes the site into a folder, with a page to which no other need lead; gives back how many files it
/// has.
pub(super) fn make(project: &Project, folder: &Path, also: Option<&str>) -> Result<usize> {
    if let Err(error) = harness_site::listed(folder) {
        return wrong(format!("--out: {error}"));
    }
    let papers = project.load(&[])?;
    let entries = entries(project, &papers)?;
    let mut pictures = Pictures::new();
    for paper in par_map(&entries, |entry| pictures_of(project, entry)) {
        pictures.extend(paper?);
    }
    let joined = project.places.as_ref().map(Places::joined).transpose()?;
    let root = joined.as_ref().map_or(&project.root, |(_, root)| root);
    let files = harness_site::render(root, &entries, &pictures, also)?;
    harness_site::write(folder, &files)?;
    Ok(files.len())
}

/// The numbers behind the pictures of a paper's reports, by their path in the repository.
fn pictures_of(project: &Project, entry: &IndexEntry<'_>) -> Result<Pictures> {
    let slug = &entry.manifest.paper.slug;
    let mut pictures = Pictures::new();
    for size in entry.results.keys() {
        let numbers = numbers(&committed_results(project, entry.manifest, *size)?)?;
        let place = |(name, numbers)| (format!("reports/{size}/{slug}/{name}"), numbers);
        pictures.extend(numbers.into_iter().map(place));
    }
    Ok(pictures)
}
