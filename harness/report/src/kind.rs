//! The parts of a report that depend on what its manifest describes.

use harness_core::claims::Finding;
use harness_core::manifest::{ExperimentSpec, Manifest};
use harness_core::{Axes, RunTable, Size};
use harness_formats::error::ReportError;
use harness_formats::escape::escape_markdown;

use crate::export::latex::Document;
use crate::figure::Plot;
use crate::files::Files;
use crate::frames::Frames;
use crate::page::{Chart, PlotSource, Renderer};
use crate::results::{Report, Results};

/// The parts of a report that a race or a study replaces. Each method defaults to what a paper needs.
pub trait ReportKind: Sync {
    /// Adds the tables and figures that the manifest does not declare.
    fn collect(&self, _: &Manifest, _: Size, _: &RunTable, _: &mut Report) {}

    /// Returns the names of the collected tables that [`Self::withhold`] reads.
    fn tuning_tables(&self) -> &'static [&'static str] {
        &[]
    }

    /// Leaves the findings undecided that its own doubts could change. They are in the order of the manifest's claims.
    fn withhold(&self, _: &Manifest, _: Size, _: &Report, _: &mut [Finding]) {}

    /// Returns the grid points that exports mark as winners, if it tunes an experiment that has no `tune` of its own.
    fn winners(
        &self,
        _: &Manifest,
        _: Size,
        _: &ExperimentSpec,
        _: &RunTable,
    ) -> Option<Vec<Axes>> {
        None
    }

    /// Returns the names under which pages and archives present the results.
    fn names(&self, results: &Results<'_>) -> ReportNames {
        let title = &results.manifest.paper.title;
        ReportNames {
            heading: escape_markdown(title),
            dataset: format!("{title}, run again at size {}", results.size.word()),
            subject_type: "ScholarlyArticle",
        }
    }

    /// Adjusts the plot of a figure that the manifest declares.
    fn adjust_plot(&self, source: &PlotSource<'_>, plot: &mut Plot) {
        source.adjust_to_sweep(plot);
    }

    /// Adds the first page, and the figures that only it shows.
    fn front_page(&self, renderer: &mut Renderer<'_>) -> Result<(), ReportError> {
        renderer.add_paper_front_page()
    }

    /// Returns the figures of the first page that the site draws as interactive charts, besides the declared ones.
    fn charts(&self, _: &Results<'_>) -> Vec<Chart> {
        Vec::new()
    }

    /// Adds or replaces tables of a run, which are written as Parquet.
    fn add_frames(&self, _: &Results<'_>, _: &RunTable, _: &mut Frames) {}

    /// Returns the tables and figures as LaTeX. `command` produced the results, and is empty if it is unknown.
    fn latex(&self, results: &Results<'_>, _command: &str) -> Document {
        Document::of_paper(results, &[])
    }

    /// Returns the files that accompany every export of the results of this command.
    fn export_notes(&self, _command: &str) -> Files {
        Files::new()
    }
}

/// The names of a report.
#[derive(Clone, Debug)]
pub struct ReportNames {
    /// The title of its pages, in Markdown.
    pub heading: String,
    /// The name of its RO-Crate.
    pub dataset: String,
    /// The schema.org type of the work that the RO-Crate is about.
    pub subject_type: &'static str,
}

/// The report of a paper.
#[derive(Clone, Copy, Debug)]
pub struct PaperReport;

impl ReportKind for PaperReport {}
