//! Says whether a run's numbers and verdicts equal those of the committed report.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::claims::Verdict;
use harness_core::diagnostics::listed;
use harness_project::text::count;
use harness_project::{Changes, PaperRun, Project, RunOutcome};

use crate::output::{self, Colour};
use crate::verdicts::Shown;

/// The number of edited files that a run names.
const MAX_EDITS: usize = 5;

/// Names the report that a run is compared with.
const fn baseline(project: &Project, paper: &PaperRun) -> &'static str {
    match (project.is_release(), paper.has_commit) {
        (true, _) => "the release",
        (false, true) => "the committed report",
        (false, false) => "the previous run",
    }
}

/// Lists the changed verdicts of each paper, and explains the claims that the output has not `shown` yet. Verdicts on
/// a user's data are no change, unless they fail the run.
pub(crate) fn differences(project: &Project, outcome: &RunOutcome, shown: &Shown) -> Vec<String> {
    let mut lines = Vec::new();
    for paper in &outcome.papers {
        if !paper.replaced.is_empty() && !outcome.request.fail_on_change {
            continue;
        }
        lines.extend(difference(project, paper).map(|text| highlight(&text)));

        let rows = shown.changed_rows(paper);
        if !rows.is_empty() {
            lines.push(output::columns(&rows));
        }
    }
    lines
}

/// Describes the changed verdicts in groups, such as `reproduced → inconclusive: C2, C4`; `None` if there are none.
fn difference(project: &Project, paper: &PaperRun) -> Option<String> {
    let mut groups: BTreeMap<(&str, &str), Vec<&str>> = BTreeMap::new();
    for (claim, before, after) in paper.changed_verdicts() {
        groups.entry((before, after)).or_default().push(claim);
    }
    if groups.is_empty() {
        return None;
    }

    let groups: Vec<String> = groups
        .iter()
        .map(|((before, after), ids)| format!("{before} → {after}: {}", ids.join(", ")))
        .collect();
    Some(format!(
        "{} differs from {}: {}",
        paper.paper.slug,
        baseline(project, paper),
        groups.join("; ")
    ))
}

/// Names the edited files of the papers whose results have changed.
pub(crate) fn edits(papers: &[PaperRun]) -> Option<String> {
    let changes = papers.iter().filter_map(|paper| paper.changes.as_ref());
    let paths: BTreeSet<&String> = changes.flat_map(|changes| &changes.edits).collect();
    let names = listed(paths.into_iter().cloned(), MAX_EDITS, ", ");
    (!names.is_empty()).then(|| highlight(&format!("Edited since the last commit: {names}")))
}

/// Returns the lines that end a run. The last one says whether its results are identical, or what has changed.
pub(crate) fn lines(project: &Project, outcome: &RunOutcome) -> Vec<String> {
    let mut lines = Vec::new();
    let comparison = RunComparison::new(project, outcome);
    if comparison.papers.is_empty() {
        return lines;
    }

    let new: Vec<String> = outcome.papers.iter().flat_map(new_names).collect();
    if !new.is_empty() {
        lines.push(output::wrapped(&format!(
            "New, so not compared: {}.",
            new.join(", ")
        )));
    }
    lines.push(comparison.last_line(project));
    lines
}

fn highlight(text: &str) -> String {
    output::paint(Colour::Yellow, &output::wrapped(text))
}

/// Names the paper if it has no baseline, and otherwise the tested claims that its baseline lacks.
fn new_names(paper: &PaperRun) -> Vec<String> {
    let slug = paper.paper.slug;
    if paper.changes.is_none() {
        return vec![slug.to_owned()];
    }

    paper
        .claims
        .iter()
        .filter(|finding| finding.verdict != Verdict::Untested)
        .filter(|finding| !paper.committed.contains_key(&finding.claim))
        .map(|finding| format!("{slug}/{}", finding.claim))
        .collect()
}

/// The papers of a run that have a baseline.
struct RunComparison<'a> {
    outcome: &'a RunOutcome,
    papers: Vec<(&'a PaperRun, &'a Changes)>,
    /// The name of their baselines, such as "the committed report".
    baseline: String,
}

impl<'a> RunComparison<'a> {
    fn new(project: &Project, outcome: &'a RunOutcome) -> Self {
        let papers: Vec<_> = outcome
            .papers
            .iter()
            .filter_map(|paper| Some((paper, paper.changes.as_ref()?)))
            .collect();
        let names: BTreeSet<&str> = papers
            .iter()
            .map(|(paper, _)| baseline(project, paper))
            .collect();
        Self {
            outcome,
            papers,
            baseline: Vec::from_iter(names).join(" or "),
        }
    }

    /// Adds up one count of cells over all papers.
    fn total(&self, cells: fn(&Changes) -> usize) -> usize {
        self.papers.iter().map(|(_, changes)| cells(changes)).sum()
    }

    fn has_script(&self) -> bool {
        self.papers
            .iter()
            .any(|(run, _)| run.manifest.runs_script())
    }

    /// Returns whether some worker's cached results were used without being computed again.
    fn has_unchecked_worker(&self, project: &Project) -> bool {
        self.papers.iter().any(|(run, _)| {
            let check = project.coverage(run.paper.slug);
            run.manifest.worker.is_some() && check.is_none_or(|it| it.repeated < it.cached)
        })
    }

    fn last_line(&self, project: &Project) -> String {
        let failed = self.outcome.summary.failed;
        if failed > 0 && self.has_script() {
            return highlight(&format!(
                "Not compared with {}, because {} failed.",
                self.baseline,
                count(failed, "run")
            ));
        }

        let first_changed = self
            .papers
            .iter()
            .find(|(paper, changes)| !changes.is_empty() || !paper.changed_verdicts().is_empty());
        match first_changed {
            None => output::wrapped(&self.describe_agreement(project)),
            Some((paper, changes)) => {
                highlight(&self.describe_changes(&self.compare_command(project, paper, changes)))
            }
        }
    }

    fn describe_agreement(&self, project: &Project) -> String {
        let baseline = &self.baseline;
        let compared = self.total(|changes| changes.compared);
        let cells = count(compared, "cell");
        let cached = self.outcome.summary.cached;

        if compared == 0 {
            format!("Nothing was compared with {baseline}, because no cell has a result.")
        } else if self
            .papers
            .iter()
            .any(|(_, changes)| changes.is_within_tolerance)
        {
            format!(
                "Equivalent results: {cells} agree with {baseline} within the tolerance of native arithmetic."
            )
        } else if cached > 0 && (self.has_script() || self.has_unchecked_worker(project)) {
            let checks = self
                .papers
                .iter()
                .filter_map(|(run, _)| project.coverage(run.paper.slug));
            let repeated: usize = checks.map(|check| check.repeated).sum();
            format!(
                "No change from {baseline}, with {cached} of {cells} read from the cache and {repeated} of those checked."
            )
        } else {
            format!("Identical results: 0 of {cells} differ from {baseline}.")
        }
    }

    /// Says what has changed, and that `command` shows the details.
    fn describe_changes(&self, command: &str) -> String {
        let baseline = &self.baseline;
        let cells = count(self.total(|changes| changes.compared), "cell");
        let differing = self.total(|changes| changes.differing);

        // A report with new gaps goes to `scratch`, and is then not the paper's own.
        let skipped = self.outcome.summary.skipped;
        if skipped > 0 && differing == 0 && self.papers.iter().any(|(paper, _)| !paper.is_own) {
            return format!(
                "Incomplete results: 0 of {cells} differ from {baseline}, but the run skipped {}.",
                count(skipped, "cell")
            );
        }

        let verdicts: usize = self
            .papers
            .iter()
            .map(|(paper, _)| paper.changed_verdicts().len())
            .sum();
        let unmatched = self.total(|changes| changes.unmatched);
        let kind = match (verdicts, differing, unmatched) {
            (0, 0, 0) => "Changed measurements, same verdicts".to_owned(),
            (0, 0, _) => "Changed grid, same verdicts".to_owned(),
            (0, _, _) => "Changed numbers, same verdicts".to_owned(),
            _ => format!("Changed verdicts ({verdicts})"),
        };
        let grid_note = match unmatched {
            0 => String::new(),
            _ => format!(", and {unmatched} were added or removed"),
        };
        format!(
            "{kind}: {differing} of {cells} differ from {baseline}{grid_note}. `{command}` shows the changes."
        )
    }

    /// Returns the command that compares a paper's new report with its baseline.
    fn compare_command(&self, project: &Project, paper: &PaperRun, changes: &Changes) -> String {
        let mut arguments = vec![changes.baseline.clone()];
        // By default, `compare` reads all current reports.
        if changes.baseline != "HEAD" || !paper.is_own {
            let folder = paper.folder.parent().unwrap_or(&self.outcome.folder);
            arguments.push(folder.display().to_string());
        }

        let arguments = shlex::try_join(arguments.iter().map(String::as_str)).unwrap_or_default();
        format!("{} compare {arguments}", crate::call::of(project))
    }
}
