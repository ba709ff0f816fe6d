//! The tables of a run's report as Parquet files, which `docs/tables.md` describes.
//!
//! In the report's CSV files, `low` and `high` may be a confidence interval, a range or two quantiles, and some tables
//! keep a row's role in the name of its metric. Here each of these meanings has its own column.

mod figures;
mod published;

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use harness_core::RunTable;
use harness_core::stored_names::PLUGIN_FRAMES;
use harness_formats::error::ReportError;
use harness_formats::frame::{FrameBuilder, RANGE, with_real_axes};
use harness_formats::{claims, parquet};
use polars::prelude::DataFrame;

pub use self::figures::{FigurePoint, figures_frame, row_axes};
use crate::files::write_atomically;
use crate::kind::ReportKind;
use crate::results::Results;
use crate::{own_data, sweep, tuning};

/// The frames of a run, by name.
pub type Frames = BTreeMap<&'static str, DataFrame>;

/// The frames that a paper's run can have. Only these and the [`PLUGIN_FRAMES`] are written and removed.
const NAMES: [&str; 8] = [
    "claims",
    "parts",
    "figures",
    "tables",
    "published",
    "sweep",
    "tuning",
    "methods",
];

impl Results<'_> {
    /// Writes the report's frames into a folder, and removes those that only an earlier run had.
    ///
    /// # Errors
    /// A file that cannot be written or removed.
    pub fn write_frames(
        &self,
        kind: &dyn ReportKind,
        runs: &RunTable,
        folder: &Path,
    ) -> Result<(), ReportError> {
        let mut frames = self.run_frames(runs);
        kind.add_frames(self, runs, &mut frames);

        for name in NAMES.into_iter().chain(PLUGIN_FRAMES) {
            let path = folder.join(format!("{name}.parquet"));
            if let Some(frame) = frames.remove(name) {
                let frame = with_real_axes(frame, &self.manifest.real_axes);
                write_atomically(&path, &parquet::write([frame])?)?;
            } else if path.is_file() {
                fs::remove_file(&path).map_err(ReportError::io("remove", &path))?;
            }
        }
        Ok(())
    }

    /// Returns the frames that do not depend on the kind of report.
    fn run_frames(&self, runs: &RunTable) -> Frames {
        let findings = self.claims.iter().map(|claim| &claim.finding);
        let warnings = self.warnings();
        let marks = self.marks(&warnings);
        let mut frames = Frames::from([
            ("claims", claims::typed_frame(&self.report.measurements)),
            ("parts", claims::typed_parts(findings, &warnings, &marks)),
            ("figures", figures_frame(self, Vec::new())),
            ("tables", self.declared_tables()),
        ]);
        frames.extend(Some("published").zip(self.published_frame()));
        frames.extend(Some("sweep").zip(sweep::frame(&self.report)));
        frames.extend(Some("tuning").zip(tuning::frame(self)));
        frames.extend(Some("methods").zip(own_data::frame(self, runs)));
        frames
    }

    /// Returns one row per entry of the tables that the manifest declares.
    fn declared_tables(&self) -> DataFrame {
        FrameBuilder::new(&self.table_rows())
            .text("experiment", |(experiment, ..)| *experiment)
            .text("table", |(_, id, _)| *id)
            .axes(|(.., row)| &row.axes)
            .text("metric", |(.., row)| row.metric.as_str())
            .float("median", |(.., row)| row.y.median)
            .ends(RANGE, |(.., row)| Some([row.y.low, row.y.high]))
            .count("replicates", |(.., row)| row.y.n)
            .finish()
    }
}
