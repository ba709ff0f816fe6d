//! Tells what this run computed from what it quotes of the committed full-size reports.

use harness_core::Size;
use harness_project::text::approximate_time;
use harness_project::{CORE, PaperRun, Project};

use crate::output;

/// Names the stale full-size reports, and the commands that compute the quoted results.
pub(crate) fn notes(project: &Project, papers: &[PaperRun]) -> Option<String> {
    let (outdated, current): (Vec<_>, Vec<_>) = papers
        .iter()
        .filter(|run| run.is_own && run.size == Size::Quick)
        .partition(|run| project.is_full_size_outdated(run.paper.slug));

    let outdated = outdated.iter().map(|paper| {
        let slug = paper.paper.slug;
        format!(
            "reports/paper/{slug} is stale, so it is not quoted. If the change is intended, `{}` regenerates it.",
            project.refresh_command(slug)
        )
    });
    let lines = outdated.chain(full_size_advice(project, current));
    let text: String = lines.map(|line| output::wrapped(&line) + "\n").collect();
    (!text.is_empty()).then_some(text)
}

/// Says which commands compute the quoted results of these papers, and how long they take.
fn full_size_advice(project: &Project, mut papers: Vec<&PaperRun>) -> Vec<String> {
    let is_quoting = |paper: &&PaperRun| paper.conclusion().quotes_full_size();
    if !papers.iter().any(is_quoting) {
        return Vec::new();
    }

    // `core` needs no build of the other papers.
    let core = project.core_slugs();
    let is_core =
        core.len() == papers.len() && papers.iter().all(|run| core.contains(&run.paper.slug));
    papers.retain(|paper| is_core || is_quoting(paper));
    let slugs: Vec<&str> = papers.iter().map(|paper| paper.paper.slug).collect();
    let target = if is_core && slugs.len() > 1 {
        CORE.to_owned()
    } else {
        slugs.join(" ")
    };

    let manifests: Vec<_> = papers.iter().map(|paper| &paper.manifest).collect();
    let (time, absent) = project.full_size_cost(&manifests);
    let call = crate::call::of(project);
    let absent = Vec::from_iter(absent).join(" ");
    let mut lines = vec![format!(
        "This was the quick size. The full size runs every test, and takes about {}:",
        approximate_time(time)
    )];
    if !absent.is_empty() {
        lines.push(format!("  {call} data fetch {absent}"));
    }
    lines.push(format!("  {call} run {target} --size full"));

    let mut changes = papers.iter().filter_map(|paper| paper.changes.as_ref());
    if changes.any(|changes| changes.differing > 0) {
        lines.push(
            "This run's numbers have changed, so the quoted results may be outdated.".to_owned(),
        );
    }
    lines
}
