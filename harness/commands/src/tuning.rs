//! The values that tuning chose, and the warnings about its grids.

use harness_project::PaperRun;
use harness_report::{SweepTable, tuned_values, tuning_warnings};

use crate::output::{self, Colour};

/// Returns the choices of a single paper unless its table has them, and the warnings of all papers.
pub(crate) fn lines(papers: &[PaperRun]) -> Vec<String> {
    let mut lines = Vec::new();
    if let [paper] = papers
        && !paper.tables.iter().any(SweepTable::is_tuned)
    {
        let sentences = tuned_values(&paper.manifest, paper.size, &paper.report);
        lines.extend(
            sentences
                .iter()
                .map(|text| output::wrapped(&text.replace('`', ""))),
        );
    }

    for paper in papers {
        for warning in tuning_warnings(&paper.manifest, paper.size, &paper.report, &paper.claims) {
            let text = format!("warning: {}: {warning}", paper.paper.slug);
            lines.push(output::paint(Colour::Yellow, &output::wrapped(&text)));
        }
    }
    lines
}
