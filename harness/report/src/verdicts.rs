//! The one judge of a report's claims: their verdicts, with every doubt that withholds one.
//!
//! Runs, other seeds, confirmations and held-out problems all call [`Report::findings`].

use harness_core::claims::{self, Finding, Measurement};
use harness_core::manifest::Manifest;
use harness_core::tuning::{CANDIDATES, CHOICES};
use harness_core::{RunTable, Size};

use crate::kind::ReportKind;
use crate::results::Report;
use crate::tuning;

impl From<Vec<Measurement>> for Report {
    /// Creates a report without tables of tuning, in which no grid has an open edge.
    fn from(measurements: Vec<Measurement>) -> Self {
        Self {
            measurements,
            ..Self::default()
        }
    }
}

impl Report {
    /// Returns whether verdicts depend on the table with this name.
    pub fn is_for_verdicts(kind: &dyn ReportKind, table: &str) -> bool {
        table.ends_with(CHOICES)
            || table.ends_with(CANDIDATES)
            || kind.tuning_tables().contains(&table)
    }

    /// Collects only what the verdicts depend on: the measurements and the tables of tuning.
    pub fn for_verdicts(
        manifest: &Manifest,
        kind: &dyn ReportKind,
        size: Size,
        runs: &RunTable,
        measurements: Vec<Measurement>,
    ) -> Self {
        let mut collected = Self::default();
        tuning::collect(manifest, size, runs, &mut collected);
        if !kind.tuning_tables().is_empty() {
            kind.collect(manifest, size, runs, &mut collected);
        }

        let mut tables = collected.tables;
        tables.retain(|name, _| Self::is_for_verdicts(kind, name));
        Self {
            tables,
            ..measurements.into()
        }
    }

    /// Evaluates every claim, in the order of the manifest. A claim is inconclusive if a doubt could change its verdict.
    pub fn findings(&self, manifest: &Manifest, kind: &dyn ReportKind, size: Size) -> Vec<Finding> {
        let mut findings = claims::judge_at(manifest, size, &self.measurements);
        let check = tuning::Check::new(manifest, size, self, &[]);
        for (claim, finding) in manifest.claims.iter().zip(&mut findings) {
            check.withhold(claim, finding);
        }
        kind.withhold(manifest, size, self, &mut findings);
        findings
    }
}
