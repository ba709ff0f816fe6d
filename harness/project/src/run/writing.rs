//! Writes a paper's report and Parquet tables.

use std::path::{Path, PathBuf};

use anyhow::Result;
use harness_core::manifest::Model;
use harness_core::{RunTable, Size};
use harness_engine::{Execution, join};
use harness_report::{
    Context, JudgedClaim, Origin, Report, ReportError, Results, TypedResults, Variant,
    write_parquet,
};

use super::destination::Destination;
use super::outcome::Reference;
use crate::reports::committed::{committed_origin, context, methodology_link};
use crate::reports::full_size::with_full_size;
use crate::request::selection::Selected;
use crate::study::script::write_runs;
use crate::variant;
use crate::verify::native;

/// A paper's written report.
pub(super) struct WrittenReport {
    /// The folder of its report.
    pub(super) folder: PathBuf,
    pub(super) report: Report,
    pub(super) findings: Vec<JudgedClaim>,
    /// The answer about the user's table; see [`Variant::write`].
    pub(super) answer: Vec<String>,
    /// The committed results, if this is a variant.
    pub(super) reference: Option<Reference>,
    /// Whether the report of another processor was kept, because the run agrees with it.
    pub(super) is_kept: bool,
    /// The outcome of writing the Parquet tables.
    pub(super) tables: Result<(), ReportError>,
}

impl Destination<'_> {
    /// Writes a paper's report and its Parquet tables in parallel.
    pub(super) fn write(
        &self,
        (selected, model): (&Selected, &Model<'_>),
        root_seed: u64,
        execution: &Execution,
    ) -> Result<WrittenReport> {
        let paper = &selected.paper;
        let (slug, size) = (paper.slug, self.request.size);
        let empty = RunTable::default();
        let table = execution.tables.get(slug).unwrap_or(&empty);
        let folder = self.report_folder(model, table);
        let report = || {
            let context = if self.is_committed {
                context(self.project, model, size)?
            } else {
                Context {
                    is_changed_grid: selected.is_changed,
                    ..Context::default()
                }
            };
            let results = Results::measure(model, paper.checks, size, table, &context);
            self.keep_named(slug, &results)?;
            let is_own = self.is_committed && folder.starts_with(&self.folder);
            let kept =
                || native::confirmed(self.project, (model, &results), table, (&folder, &context));
            let kept = is_own.then(kept).flatten();
            let is_kept = kept.is_some();
            let mut results = kept.unwrap_or(results);
            let origin = if is_own {
                committed_origin(self.project, &folder, slug, size)
            } else {
                Origin {
                    command: variant::command(self.project, slug, self.request),
                    root_seed,
                    also: None,
                    method: methodology_link(self.project, &folder),
                }
            };
            let (answer, reference) = if let Some(variant) = self.variants.get(slug) {
                for sweep in &variant.sweeps {
                    if let Some(spec) = model.experiment(&sweep.experiment) {
                        sweep.collect(spec, size, table, &mut results.report);
                    }
                }
                self.write_variant(variant, (&results.typed(model), table), &origin, &folder)?
            } else {
                results
                    .typed(model)
                    .write(&folder, &origin, context.other_seeds.as_deref())?;
                (Vec::new(), None)
            };
            if is_own && !is_kept {
                native::write_samples(&results, table, &folder, self.mixed.contains(&slug))?;
            }
            anyhow::Ok((results.report, results.claims, answer, reference, is_kept))
        };
        let tables = || match model.study() {
            // The user has these numbers as a table already. A named run must outlast an edit of it.
            Some(study) if study.is_imported() && self.request.name.is_none() => Ok(()),
            _ => {
                let folder = self.tables_folder(slug);
                write_parquet(&folder, table)?;
                write_runs(self.project, (selected, root_seed), table, &folder)
            }
        };
        let (tables, results) = join(tables, report);
        let (report, findings, answer, reference, is_kept) = results?;
        Ok(WrittenReport {
            folder,
            report,
            findings,
            answer,
            reference,
            is_kept,
            tables,
        })
    }

    /// Writes the report of a variant, with the published one of the same size as its reference.
    fn write_variant(
        &self,
        variant: &Variant,
        (results, runs): (&TypedResults<'_>, &RunTable),
        origin: &Origin,
        folder: &Path,
    ) -> Result<(Vec<String>, Option<Reference>)> {
        let (slug, size) = (&results.manifest.paper.slug, self.request.size);
        let mut original = self.project.parsed_one(slug)?.model;
        let has_answer = self.request.has_all_claims() && size != Size::Smoke;
        if has_answer {
            original = with_full_size(self.project, &original, size).into();
        }
        let published = self.project.reports(size).join(slug);
        // A missing or damaged reference must not cost the user their own report.
        let report = Report::read(&published).ok();
        let committed = report.map(|it| Results::judge(&original, size, it, &Context::default()));
        let reference = committed.as_ref().map(|committed| Reference {
            answer: committed.typed(&original).conclusion().headline(),
            statements: committed.typed(&original).statements(),
            claims: committed.claims.clone(),
        });
        let mut variant = variant.clone();
        if has_answer && !results.claims.is_empty() {
            let answer = reference.as_ref().map(|it| it.answer.clone());
            variant.holds = Some((results.answer(), answer));
        }
        let answer = variant.write((results, runs), committed.as_ref(), origin, folder)?;
        Ok((answer, reference))
    }
}
