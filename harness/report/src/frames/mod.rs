//! The tables of a run's report as Parquet files, which `docs/tables.md` describes.
//!
//! In the report's CSV files, `low` and `high` may be a confidence interval, a range or two quantiles, and some tables
//! keep a row's role in the name of its metric. Here each of these meanings has its own column.

mod figures;

use std::fs;
use std::path::Path;

use harness_core::RunTable;
use harness_formats::error::ReportError;
use harness_formats::frame::{FrameBuilder, RANGE, with_real_axes};
use harness_formats::{claims, parquet};
use polars::prelude::DataFrame;

pub(crate) use self::figures::{FigurePoint, row_axes};
use crate::files::write_atomically;
use crate::results::{Results, file_stem};
use crate::{own_data, race, study, sweep, tuning};

impl Results<'_> {
    /// Writes the report's frames into a folder, and removes those that only an earlier run had.
    ///
    /// # Errors
    /// A file that cannot be written or removed.
    pub fn write_frames(&self, runs: &RunTable, folder: &Path) -> Result<(), ReportError> {
        for (name, frame) in self.run_frames(runs) {
            let path = folder.join(format!("{name}.parquet"));
            if let Some(frame) = frame {
                let frame = with_real_axes(frame, &self.manifest.real_axes);
                write_atomically(&path, &parquet::write([frame])?)?;
            } else if path.is_file() {
                fs::remove_file(&path).map_err(ReportError::io("remove", &path))?;
            }
        }
        Ok(())
    }

    /// Returns the name of every frame that any run can have, with the frame if this run has it.
    fn run_frames(&self, runs: &RunTable) -> Vec<(&'static str, Option<DataFrame>)> {
        let findings = self.claims.iter().map(|claim| &claim.finding);
        let measurements = &self.report.measurements;
        // A race tunes inside its cells, so its experiments cannot declare `tune`.
        let tuning = tuning::frame(self).or_else(|| race::frames::trials(self, runs));

        let mut frames = vec![
            ("claims", Some(claims::typed_frame(measurements))),
            (
                "parts",
                Some(claims::typed_parts(findings, &self.warnings())),
            ),
            ("figures", Some(figures::frame(self))),
            ("tables", Some(self.declared_tables())),
            ("sweep", sweep::frame(&self.report)),
            ("tuning", tuning),
            ("methods", own_data::frame(self, runs)),
        ];
        frames.extend(study::frames(self));
        frames.extend(race::frames::standings(self));
        frames
    }

    /// Returns one row per entry of the tables that the manifest declares.
    fn declared_tables(&self) -> DataFrame {
        let mut rows = Vec::new();
        for spec in &self.manifest.experiments {
            for id in spec.tables.iter().map(|table| table.id.as_str()) {
                if let Some(table) = self.report.tables.get(&file_stem(&spec.name, id)) {
                    rows.extend(table.rows.iter().map(|row| (spec.name.as_str(), id, row)));
                }
            }
        }

        FrameBuilder::new(&rows)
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
