//! Measures and judges a paper with its kind of report.

use harness_core::claims::{self, Finding};
use harness_core::manifest::Manifest;
use harness_core::{Paper, RunTable, Size};
use harness_report::{Context, PaperReport, Report, ReportKind, Results};

use super::Project;

impl Project {
    /// Returns the kind of a manifest's report.
    pub(crate) fn report_kind(&self, manifest: &Manifest) -> &'static dyn ReportKind {
        self.plugin(manifest)
            .map_or(&PaperReport, |plugin| plugin.report())
    }

    /// Measures a paper's runs, with the tables of its kind of report.
    pub fn measure<'a>(
        &self,
        paper: &Paper,
        manifest: &'a Manifest,
        size: Size,
        runs: &RunTable,
        context: &Context,
    ) -> Results<'a> {
        let kind = self.report_kind(manifest);
        Results::measure(manifest, kind, paper.checks, size, runs, context)
    }

    /// Measures only what a paper's verdicts depend on.
    pub(crate) fn measure_claims(
        &self,
        paper: &Paper,
        manifest: &Manifest,
        size: Size,
        runs: &RunTable,
    ) -> Report {
        let measurements = claims::measure(manifest, paper.checks, size, runs);
        Report::for_verdicts(
            manifest,
            self.report_kind(manifest),
            size,
            runs,
            measurements,
        )
    }

    /// Evaluates a report's claims, with the doubts of its kind.
    pub(crate) fn findings(
        &self,
        manifest: &Manifest,
        size: Size,
        report: &Report,
    ) -> Vec<Finding> {
        report.findings(manifest, self.report_kind(manifest), size)
    }

    /// Like [`Self::findings`], and returns the whole results.
    pub(crate) fn judge<'a>(
        &self,
        manifest: &'a Manifest,
        size: Size,
        report: Report,
        context: &Context,
    ) -> Results<'a> {
        Results::judge(manifest, self.report_kind(manifest), size, report, context)
    }
}
