//! Tells what this run computed from what it quotes of the committed full-size reports.

use harness_core::Size;
use harness_project::{CORE, PaperRun, Project};

use crate::output;

/// Returns a paper's answer, one published number beside this run's, and how many statements this run decided.
pub(crate) fn answer_with_numbers(paper: &PaperRun, answer: &str) -> String {
    let (model, results) = (paper.model(), paper.results());
    let results = results.typed(&model);
    let mut rows = Vec::new();
    if let Some(row) = results.lead_statement() {
        let statement = &row.judged.statement;
        rows.extend([
            ("Statement", statement.says.clone()),
            ("Published", statement.published.clone()),
        ]);
        rows.push(("This run", row.own[0].clone()));
        let mut committed = paper.reference.iter().flat_map(|it| &it.statements);
        let same = committed.find(|it| it.judged.statement.says == statement.says);
        rows.extend(same.and_then(|it| Some(("Committed", it.own.first()?.clone()))));
    }
    let conclusion = results.conclusion();
    let counts =
        conclusion
            .statement_counts()
            .map(|counts| match conclusion.decided_and_shipped() {
                (decided, 0) => format!("{counts} (this run decided {decided})"),
                _ => counts,
            });
    rows.push((
        "In all",
        counts.unwrap_or_else(|| conclusion.main.to_string()),
    ));
    let rows = rows.iter().filter(|(_, text)| !text.is_empty());
    let rows = rows.map(|(label, text)| vec![format!("  {label}"), output::one_line(text)]);
    let heading = output::wrapped(&format!("{}: {answer}", paper.paper.slug));
    format!("{heading}\n{}", output::columns(&rows.collect::<Vec<_>>()))
}

/// Names the outdated full-size reports, and the commands that compute the shipped results.
pub(crate) fn notes(project: &Project, papers: &[PaperRun]) -> Option<String> {
    let own = papers
        .iter()
        .filter(|it| it.is_own && it.size == Size::Quick);
    let own = own.filter(|paper| !paper.conclusion().statements.is_empty());
    let (outdated, current): (Vec<_>, Vec<_>) =
        own.partition(|it| project.is_full_size_outdated(it.paper.slug));
    let outdated = outdated.iter().map(|paper| {
        let (call, slug) = (project.call(), paper.paper.slug);
        format!(
            "The full-size report of {slug} comes from older code, so it is not quoted. \
             `{call} run {slug} --size full` computes it again."
        )
    });
    let lines = outdated.chain(computing_the_rest(project, current));
    let text: String = lines.map(|line| output::wrapped(&line) + "\n").collect();
    (!text.is_empty()).then_some(text)
}

/// Says which commands compute the shipped results of these papers, and how long they take.
fn computing_the_rest(project: &Project, mut papers: Vec<&PaperRun>) -> Vec<String> {
    let is_quoting = |paper: &&PaperRun| paper.conclusion().decided_and_shipped().1 > 0;
    if !papers.iter().any(is_quoting) {
        return Vec::new();
    }
    // `core` needs no build of the other papers.
    let core = project.core_slugs();
    let is_core =
        core.len() == papers.len() && papers.iter().all(|it| core.contains(&it.paper.slug));
    papers.retain(|paper| is_core || is_quoting(paper));
    let slugs: Vec<&str> = papers.iter().map(|paper| paper.paper.slug).collect();
    let target = if is_core && slugs.len() > 1 {
        CORE.to_owned()
    } else {
        slugs.join(" ")
    };
    let manifests: Vec<_> = papers.iter().map(|paper| &paper.manifest).collect();
    let (time, absent) = project.full_size_cost(&manifests);
    let (call, absent) = (project.call(), Vec::from_iter(absent).join(" "));
    let mut lines = vec![format!(
        "A shipped result comes from the committed full-size report, because its test needs more runs or an optional \
         dataset. To compute the full size, in about {}:",
        output::time(time)
    )];
    lines.extend((!absent.is_empty()).then(|| format!("  {call} data fetch {absent}")));
    lines.push(format!("  {call} run {target} --size full"));
    let mut changes = papers.iter().filter_map(|paper| paper.changes.as_ref());
    if changes.any(|changes| changes.differing > 0) {
        lines.push(
            "This run's numbers have changed, so the shipped results may be outdated.".to_owned(),
        );
    }
    lines
}
