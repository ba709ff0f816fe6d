//! The parts of pages that come from the project, and not from a race's own runs.

use harness_core::Size;
use harness_core::manifest::Manifest;
use harness_project::{LoadedPaper, Project};
use harness_race_core::RaceManifest as _;
use harness_scheduler::Datasets;

/// Lists the optional datasets that a race's page tells its readers to fetch. Recorded results need none.
pub(crate) fn add_optional_datasets(project: &Project, manifest: &mut Manifest) {
    if manifest.race().is_none_or(|race| race.is_recorded) {
        return;
    }

    let library = Datasets::new(project.datasets());
    let experiments = &manifest.experiments;
    let is_read = |name: &String| experiments.iter().any(|spec| spec.datasets.contains(name));
    let mut names = library.names();
    names.retain(|name| is_read(name) && library.meta(name).is_ok_and(|meta| meta.optional));
    manifest.optional_datasets = names;
}

/// Links to the largest report of each race; `None` if no race has one.
pub(crate) fn index_links(project: &Project, papers: &[LoadedPaper]) -> Option<String> {
    let reports = project.root().join("reports");
    let link = |paper: &LoadedPaper| {
        let slug = paper.slug();
        let pages = [Size::Paper, Size::Quick].map(|size| format!("{size}/{slug}/README.md"));
        let page = pages.iter().find(|page| reports.join(page).is_file())?;
        Some(format!("[{slug}]({page})"))
    };

    let races = papers.iter().filter(|it| it.manifest.has_leaderboard());
    let links: Vec<String> = races.filter_map(link).collect();
    (!links.is_empty()).then(|| format!("the leaderboards ({})", links.join(", ")))
}
