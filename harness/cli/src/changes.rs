//! Says whether a run's numbers and verdicts equal those of the committed report.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::claims::Verdict;
use harness_project::text::count;
use harness_project::{Changes, PaperRun, Project, RunOutcome};

use crate::output::{self, Colour};

/// Names the report that a run is compared with.
const fn baseline(project: &Project, paper: &PaperRun) -> &'static str {
    match (project.is_release(), paper.has_commit) {
        (true, _) => "the release",
        (false, true) => "the committed report",
        (false, false) => "the previous run",
    }
}

/// Describes the changed verdicts of each paper. Those on a user's data are no change, unless they fail the run.
pub(crate) fn differences(project: &Project, outcome: &RunOutcome) -> Vec<String> {
    let papers = outcome.papers.iter();
    let papers = papers.filter(|paper| paper.replaced.is_empty() || outcome.request.fail_on_change);
    papers
        .filter_map(|paper| difference(project, paper))
        .collect()
}

/// Describes the changed verdicts in groups, such as `reproduced → inconclusive: C2, C4`; `None` if there are none.
fn difference(project: &Project, paper: &PaperRun) -> Option<String> {
    let mut groups: BTreeMap<(&str, &str), Vec<&str>> = BTreeMap::new();
    for (claim, before, after) in paper.changed_verdicts() {
        groups.entry((before, after)).or_default().push(claim);
    }
    let groups = groups
        .iter()
        .map(|((before, after), ids)| format!("{before} → {after}: {}", ids.join(", ")));
    let changes = groups.collect::<Vec<_>>().join("; ");
    let (slug, baseline) = (paper.paper.slug, baseline(project, paper));
    (!changes.is_empty()).then(|| format!("{slug} differs from {baseline}: {changes}"))
}

/// Returns the lines that end a run. The last one says whether its results are identical, or what has changed.
pub(crate) fn lines(project: &Project, outcome: &RunOutcome) -> Vec<String> {
    let papers = &outcome.papers;
    let paint = |text: String| output::paint(Colour::Yellow, &output::wrapped(&text));
    let mut lines: Vec<String> = differences(project, outcome)
        .into_iter()
        .map(paint)
        .collect();
    let compared = papers
        .iter()
        .filter_map(|paper| Some((paper, paper.changes.as_ref()?)));
    let compared: Vec<_> = compared.collect();
    if compared.is_empty() {
        return lines;
    }
    let new = papers.iter().flat_map(|paper| match &paper.changes {
        None => vec![paper.paper.slug.to_owned()],
        Some(_) => (paper.claims.iter())
            .filter(|finding| finding.verdict != Verdict::Untested)
            .filter(|finding| !paper.committed.contains_key(&finding.claim))
            .map(|finding| format!("{}/{}", paper.paper.slug, finding.claim))
            .collect(),
    });
    let new = new.collect::<Vec<_>>().join(", ");
    lines.extend(
        (!new.is_empty()).then(|| output::wrapped(&format!("New, so not compared: {new}."))),
    );
    let (has_changed, text) = last_line(project, outcome, &compared);
    lines.push(if has_changed {
        paint(text)
    } else {
        output::wrapped(&text)
    });
    lines
}

/// Returns whether anything has changed, and a line that says what.
fn last_line(
    project: &Project,
    outcome: &RunOutcome,
    compared: &[(&PaperRun, &Changes)],
) -> (bool, String) {
    let sum =
        |number: fn(&Changes) -> usize| compared.iter().map(|(_, it)| number(it)).sum::<usize>();
    let (total, differing, unmatched) = (
        sum(|it| it.compared),
        sum(|it| it.differing),
        sum(|it| it.unmatched),
    );
    let names = compared.iter().map(|(paper, _)| baseline(project, paper));
    let names = Vec::from_iter(names.collect::<BTreeSet<_>>()).join(" or ");
    let is_script = |(paper, _): &(&PaperRun, _)| {
        paper
            .model()
            .study()
            .is_some_and(|study| !study.is_imported())
    };
    let (has_script, summary) = (compared.iter().any(is_script), &outcome.summary);
    if has_script && summary.failed > 0 {
        let runs = count(summary.failed, "run");
        return (
            true,
            format!("Not compared with {names}, because {runs} failed."),
        );
    }
    let verdicts: usize = compared
        .iter()
        .map(|(paper, _)| paper.changed_verdicts().len())
        .sum();
    let mut changed = compared.iter();
    let changed =
        changed.find(|(paper, it)| !it.is_empty() || !paper.changed_verdicts().is_empty());
    let Some((paper, changes)) = changed else {
        let cells = count(total, "cell");
        return (
            false,
            match total {
                0 => format!("Nothing was compared with {names}, because no cell has a result."),
                _ if compared.iter().any(|(_, it)| it.is_within_tolerance) => {
                    format!(
                        "Equivalent results: {cells} agree with {names} within the tolerance of native arithmetic."
                    )
                }
                _ if has_script && summary.cached > 0 => format!(
                    "No change from {names}, with {} of {cells} read from the cache.",
                    summary.cached
                ),
                _ => format!("Identical results: 0 of {cells} differ from {names}."),
            },
        );
    };
    if summary.skipped > 0 && differing == 0 && compared.iter().any(|(paper, _)| !paper.is_own) {
        let (cells, skipped) = (count(total, "cell"), count(summary.skipped, "cell"));
        return (
            true,
            format!(
                "Incomplete results: 0 of {cells} differ from {names}, but the run skipped {skipped}."
            ),
        );
    }
    let kind = match (verdicts, differing + unmatched) {
        (0, 0) => "Changed measurements, same verdicts".to_owned(),
        (0, _) if differing == 0 => "Changed grid, same verdicts".to_owned(),
        (0, _) => "Changed numbers, same verdicts".to_owned(),
        _ => format!("Changed verdicts ({verdicts})"),
    };
    let unmatched = (unmatched > 0).then(|| format!(", and {unmatched} were added or removed"));
    let mut command = vec![changes.baseline.clone()];
    // By default, `compare` reads all current reports.
    if changes.baseline != "HEAD" || !paper.is_own {
        let folder = paper.folder.parent().unwrap_or(&outcome.folder);
        command.push(folder.display().to_string());
    }
    let command = shlex::try_join(command.iter().map(String::as_str)).unwrap_or_default();
    let text = format!(
        "{kind}: {differing} of {} differ from {names}{}. `{} compare {command}` shows the changes.",
        count(total, "cell"),
        unmatched.unwrap_or_default(),
        project.call()
    );
    (true, text)
}
