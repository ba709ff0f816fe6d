//! The report of a study: the mean of every setting, the ranks across tasks, and their page, figures and LaTeX.
//!
//! [`StudyReport`] supplies these to `harness-report`, and [`StudySummary`] holds their numbers.

mod aggregate;
mod alignment;
mod bootstrap;
mod collect;
mod counter;
mod exhibit;
mod figure;
mod frames;
mod grid;
mod labels;
mod latex;
mod mean;
mod ranks;
mod stored;
mod summary;
mod task_table;
mod tasks;
mod wording;

use harness_core::manifest::{ExperimentSpec, Manifest};
use harness_core::{Axes, RunTable, Size};
use harness_report::figure::Plot;
use harness_report::frames::Frames;
use harness_report::latex::Document;
use harness_report::{PlotSource, Renderer, Report, ReportError, ReportKind, Results};
use harness_study_core::{StudyManifest as _, unrejected};
use minijinja::context;

use self::exhibit::Content;
pub use self::summary::StudySummary;

/// The report of a study.
#[derive(Clone, Copy, Debug)]
pub struct StudyReport;

impl ReportKind for StudyReport {
    fn collect(&self, manifest: &Manifest, size: Size, runs: &RunTable, report: &mut Report) {
        collect::collect(manifest, size, runs, report);
    }

    fn winners(
        &self,
        manifest: &Manifest,
        size: Size,
        spec: &ExperimentSpec,
        runs: &RunTable,
    ) -> Option<Vec<Axes>> {
        unrejected(manifest, size, spec, runs)
    }

    fn adjust_plot(&self, source: &PlotSource<'_>, plot: &mut Plot) {
        if let Some(study) = source.manifest.study() {
            labels::adapt(source.manifest, study, source.figure, source.rows, plot);
            counter::name_counter(study, source.report, source.figure, plot);
        }
    }

    fn front_page(&self, renderer: &mut Renderer<'_>) -> Result<(), ReportError> {
        let results = renderer.results;
        let Some(summary) = StudySummary::new(results) else {
            return renderer.add_paper_front_page();
        };

        let exhibits = summary.exhibits(results);
        for exhibit in &exhibits {
            let path = format!("figures/{}.svg", exhibit.id);
            match &exhibit.content {
                Content::Table(_) => {}
                Content::Sketch(sketch) => {
                    renderer.add_scene(&path, &sketch.scene(&exhibit.caption))?;
                }
                Content::Plot(plot) => {
                    renderer.add_plot(&path, plot, plot.width())?;
                    renderer.label_points(aggregate::PROFILES, plot);
                }
            }
        }

        let study = summary.view(results, &exhibits);
        renderer.add_front_page(include_str!("../templates/study.md.j2"), context! { study })
    }

    fn add_frames(&self, results: &Results<'_>, _: &RunTable, frames: &mut Frames) {
        if let Some(study) = results.manifest.study() {
            frames::add(results, &study.with_targets(), frames);
        }
    }

    fn latex(&self, results: &Results<'_>, _: &str) -> Document {
        let summary = StudySummary::new(results);
        let mut document = Document::new(&results.manifest.paper.title);
        document.claims(results, latex::claims_layout(results, summary.is_some()));
        if let Some(summary) = &summary {
            latex::add_exhibits(&mut document, results, summary);
        }

        let note = summary.map(|summary| summary.curves_note());
        document.experiments(results, self, &note.unwrap_or_default());
        document
    }
}
