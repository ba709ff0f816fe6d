//! Warnings about claims that include failed runs.

use harness_core::Size;
use harness_project::PaperRun;
use harness_report::find_suspects;

use crate::output::{self, Colour};

const ADVICE: &str =
    "Check these runs. If a claim is meant to include them, say why in its `expects-failed-runs`.";

/// Returns one warning for the claims that share such runs, and the advice.
pub(crate) fn warnings(papers: &[PaperRun]) -> Vec<String> {
    let mut lines = Vec::new();
    // A smoke test is too short to leave chance level.
    for paper in papers.iter().filter(|paper| paper.size != Size::Smoke) {
        let suspects = find_suspects(&paper.manifest, paper.size, &paper.report);
        let unexpected = suspects
            .iter()
            .filter(|suspect| suspect.expected.is_none())
            .map(|suspect| (&*suspect.claim, suspect.summary()));
        for (claims, runs) in output::grouped(unexpected) {
            let verb = if claims.len() > 1 {
                "include"
            } else {
                "includes"
            };
            let slug = paper.paper.slug;
            let claims = claims.join(", ");
            let text = format!("warning: {slug} {claims} {verb} failed runs in {runs}");
            lines.push(output::paint(Colour::Yellow, &output::wrapped(&text)));
        }
    }

    if !lines.is_empty() {
        lines.push(output::wrapped(ADVICE));
    }
    lines
}
