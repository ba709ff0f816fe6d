//! `reports/claims.parquet`, with one row per claim of each paper's largest report.

use harness_core::claims::{Claim, Part};
use harness_core::manifest::Manifest;
use harness_core::size::Size;
use harness_formats::axes_text::encode;
use harness_formats::claims::{part_interval, part_range};
use harness_formats::error::ReportError;
use harness_formats::frame::{FrameBuilder, INTERVAL, RANGE};
use harness_formats::parquet;

use super::PaperList;
use crate::page::text::criterion;
use crate::tuning::Check;

struct Row<'a> {
    manifest: &'a Manifest,
    size: Size,
    claim: &'a Claim,
    verdict: &'static str,
    /// The part whose estimate the pages show beside the verdict.
    lead: Option<&'a Part>,
    /// The group of that part as text, because the papers have few axes in common.
    group: Option<String>,
    criterion: Option<String>,
    /// The warnings about its tuning.
    warnings: Vec<String>,
}

impl PaperList<'_> {
    /// Encodes `reports/claims.parquet`.
    ///
    /// # Errors
    /// [`ReportError::Table`], which is a bug.
    pub fn claims_table(&self) -> Result<Vec<u8>, ReportError> {
        let mut rows = Vec::new();
        for entry in self.papers {
            let manifest = entry.manifest;
            let Some(results) = entry.results.values().next_back() else {
                continue;
            };
            let check = Check::new(manifest, results.size, &results.report, &results.claims);
            for (claim, finding) in results.judged() {
                let warnings = check.of_claim(claim, finding).into_iter();
                let lead = finding
                    .deciding(claim)
                    .filter(|part| !part.estimate.is_nan());
                rows.push(Row {
                    manifest,
                    size: results.size,
                    claim,
                    verdict: finding.verdict.name(),
                    lead,
                    group: lead.map(|part| encode(&part.group)),
                    criterion: lead.map(criterion),
                    warnings: warnings.map(|warning| warning.text).collect(),
                });
            }
        }

        let frame = FrameBuilder::new(&rows)
            .text("paper", |row| row.manifest.paper.slug.as_str())
            .text("size", |row| row.size.name())
            .text("claim", |row| row.claim.id.as_str())
            .text("kind", |row| row.claim.kind.name())
            .text("verdict", |row| row.verdict)
            .flag("revised", |row| row.claim.is_revised())
            .flag("superseded", |row| row.claim.superseded_by.is_some())
            .flag("withdrawn", |row| row.claim.withdrawn.is_some())
            .flag("misread", |row| row.claim.misread.is_some())
            .text("test", |row| row.lead.map(|part| part.test.as_str()))
            .text("group", |row| row.group.as_deref())
            .float("estimate", |row| row.lead.map(|part| part.estimate))
            .ends(INTERVAL, |row| row.lead.and_then(part_interval))
            .ends(RANGE, |row| row.lead.and_then(part_range))
            .text("says", |row| row.claim.says.as_str())
            .text("criterion", |row| row.criterion.as_deref())
            .lines("warnings", |row| {
                Some(&row.warnings).filter(|it| !it.is_empty())
            });
        parquet::write([frame.finish()])
    }
}
