//! Supplies a race's parts of a report.

use harness_core::claims::Finding;
use harness_core::manifest::Manifest;
use harness_core::{RunTable, Size};
use harness_formats::escape::escape_link_text;
use harness_formats::trials::TRIALS;
use harness_report::figure::{WIDE, WIDTH};
use harness_report::frames::Frames;
use harness_report::latex::{ClaimsLayout, Document};
use harness_report::{
    Chart, Command, Files, PaperReport, Renderer, Report, ReportError, ReportKind, ReportNames,
    Results,
};

use crate::chart::{CHART, chart};
use crate::figures::figures;
use crate::{Leaderboard, RUNS, citation, collect, edges, frames, has_checks, latex, page};

/// The report of a race. It looks like a paper's until the leaderboard is complete.
#[derive(Clone, Copy, Debug)]
pub struct RaceReport;

impl ReportKind for RaceReport {
    fn collect(&self, manifest: &Manifest, size: Size, runs: &RunTable, report: &mut Report) {
        collect::collect(manifest, size, runs, report);
    }

    fn tuning_tables(&self) -> &'static [&'static str] {
        &[RUNS, TRIALS]
    }

    fn withhold(&self, manifest: &Manifest, size: Size, report: &Report, findings: &mut [Finding]) {
        edges::withhold(manifest, size, report, findings);
    }

    fn names(&self, results: &Results<'_>) -> ReportNames {
        let title = &results.manifest.paper.title;
        ReportNames {
            // The title may name the user's problem.
            heading: escape_link_text(title),
            dataset: format!("{title}, size {}", results.size.word()),
            subject_type: "CreativeWork",
        }
    }

    fn front_page(&self, renderer: &mut Renderer<'_>) -> Result<(), ReportError> {
        let (results, command) = (renderer.results, &renderer.origin.command);
        // The cells of one claim are no leaderboard.
        let is_partial = Command::parse(command).is_partial();
        let Some(board) = Leaderboard::new(results).filter(|_| !is_partial) else {
            return renderer.add_paper_front_page();
        };

        let chart = chart(&board);
        for (suffix, width) in [("", WIDTH), ("-wide", WIDE)] {
            renderer.add_scene(&format!("figures/{CHART}{suffix}.svg"), &chart.scene(width))?;
        }

        let figures = figures(results, &board);
        for figure in &figures {
            let stem = &figure.stem;
            renderer.add_plot(&format!("figures/{stem}.svg"), &figure.plot, WIDTH)?;
            // The site draws wide versions for the race's own reports, which keeps those small.
            if board.standings.iter().any(|row| row.is_entry) {
                renderer.add_plot(&format!("figures/{stem}-wide.svg"), &figure.plot, WIDE)?;
            }
        }

        let view = page::view(results, &board, &chart, &figures, command);
        renderer.add_front_page(include_str!("../templates/race.md.j2"), view)
    }

    fn charts(&self, results: &Results<'_>) -> Vec<Chart> {
        let board = Leaderboard::new(results);
        board.map_or_else(Vec::new, |board| figures(results, &board))
    }

    fn add_frames(&self, results: &Results<'_>, runs: &RunTable, frames: &mut Frames) {
        frames::add(results, runs, frames);
    }

    fn latex(&self, results: &Results<'_>, command: &str) -> Document {
        let Some(board) = Leaderboard::new(results) else {
            return PaperReport.latex(results, command);
        };

        let mut document = Document::new(&results.manifest.paper.title);
        latex::add_leaderboard(&mut document, results, &board, command);
        // Without further experiments, the claims only repeat the leaderboard.
        if has_checks(results.manifest) {
            document.claims(results, ClaimsLayout::PAPER);
            document.experiments(results, self, "");
        }
        document
    }

    fn export_notes(&self, command: &str) -> Files {
        citation::about(command)
    }
}
