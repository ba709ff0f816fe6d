//! Writes a paper's report and Parquet tables.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::Result;
use harness_core::claims::Evidence;
use harness_core::diagnostics::listed;
use harness_core::{RunTable, Size};
use harness_report::{
    Context, JudgedClaim, Origin, Report, ReportError, Results, Variant, code, write_runs_parquet,
};
use harness_scheduler::{Execution, join};

use super::destination::{Destination, Role};
use super::outcome::Reference;
use crate::publish::digests::{self, with_digests};
use crate::publish::full_size::with_full_size;
use crate::records::committed::{committed_origin, context_of, methodology_link};
use crate::records::evidence::{failures, retired};
use crate::records::native;
use crate::records::privacy::redaction::redact;
use crate::request::RunKind;
use crate::selection::Selected;
use crate::staleness::messages::MAX_NAMES;
use crate::variant;
use crate::workspace::gitignore::ignore_scratch;

/// A paper's written report.
pub(super) struct WrittenReport {
    /// The folder of its report.
    pub(super) folder: PathBuf,
    pub(super) role: Role,
    pub(super) report: Report,
    pub(super) findings: Vec<JudgedClaim>,
    pub(super) evidence: Arc<Evidence>,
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
        selected: &Selected,

        root_seed: u64,
        execution: &Execution,
    ) -> Result<WrittenReport> {
        let empty = RunTable::default();
        let runs = execution.tables.get(selected.paper.slug).unwrap_or(&empty);
        let folder = &self.report_folder(&selected.manifest, runs);
        if folder.starts_with(self.project.scratch(self.request.size)) {
            ignore_scratch(self.project.scratch_parent());
        }

        let writer = ReportWriter {
            destination: self,
            selected,
            root_seed,
            runs,
            folder,
            role: self.role(folder),
        };

        let (values, report) = join(|| writer.write_values(), || writer.write_report());
        let mut report = report?;
        report.tables = values.and(report.tables);
        Ok(report)
    }
}

/// One paper's runs, and the folder of their report.
struct ReportWriter<'a> {
    destination: &'a Destination<'a>,
    selected: &'a Selected,

    root_seed: u64,
    runs: &'a RunTable,
    folder: &'a Path,
    role: Role,
}

impl ReportWriter<'_> {
    /// Measures and judges the claims, and writes the CSV files, figures, pages and frames.
    fn write_report(&self) -> Result<WrittenReport> {
        let Self {
            destination,
            runs,
            folder,
            role,
            ..
        } = *self;
        let Selected {
            paper, manifest, ..
        } = self.selected;

        let project = destination.project;
        let size = destination.request.size;
        let kind = project.report_kind(manifest);
        let is_changed = self.selected.is_changed;
        let mut report = Report::measure(manifest, kind, paper.checks, size, runs, is_changed);
        let private = redact(project, manifest, folder, &mut report).names;
        if !private.is_empty() {
            let names = listed(private.iter().map(|name| code(name)), MAX_NAMES, ", ");
            project.notice(&format!(
                "the report's notes and errors omit these private paths: {names}"
            ));
        }

        let mut context = self.context(&report)?;
        let mut results = project.judge(manifest, size, report, &context);
        destination.keep_named(paper.slug, &results)?;

        // With native arithmetic, an equivalent report from another processor keeps its numbers, and so its evidence.
        let mut is_kept = false;
        if role == Role::Own
            && let Some(kept) =
                native::equivalent_report(project, manifest, &results, runs, folder, &context)
        {
            context = self.context(&kept.report)?;
            results = project.judge(manifest, size, kept.report, &context);
            is_kept = true;
        }
        results.source_files = project.source_files(manifest);

        let (answer, reference) = if let Some(variant) = destination.variants.get(paper.slug) {
            self.write_variant(variant, &mut results)?
        } else {
            let seeds = context.other_seeds.as_deref();
            let rendered = results.render(kind, &self.origin(), seeds)?;
            let files = with_digests(&results.report, rendered)?;
            if role == Role::Own {
                retired::record(project, paper.slug, &results.evidence)?;
                failures::record(project, &results)?;
            }
            digests::write(&results.report, &files, folder)?;
            (Vec::new(), None)
        };
        if role == Role::Own && !is_kept {
            native::write_samples(
                &results,
                runs,
                folder,
                destination.mixed.contains(&paper.slug),
            )?;
        }

        // By now the texts are redacted, and a variant's report has its sweeps.
        let tables = results.write_frames(kind, runs, &self.tables_folder());
        Ok(WrittenReport {
            folder: folder.to_owned(),
            role,
            report: results.report,
            findings: results.claims,
            evidence: results.evidence,
            answer,
            reference,
            is_kept,
            tables,
        })
    }

    /// Returns the other results to which a report with these numbers refers.
    fn context(&self, report: &Report) -> Result<Context> {
        let Destination {
            project, request, ..
        } = self.destination;
        let evidence = self.destination.evidence(self.selected, report);
        if let RunKind::Committed = request.kind() {
            let manifest = &self.selected.manifest;
            return context_of(
                project,
                manifest,
                &evidence,
                request.size,
                &report.measurements,
            );
        }
        Ok(Context::from(&evidence))
    }

    /// Returns the command, seed and links that the pages show.
    fn origin(&self) -> Origin {
        let Destination {
            project, request, ..
        } = self.destination;
        let slug = self.selected.paper.slug;
        if self.role == Role::Own {
            return committed_origin(project, self.folder, slug, request.size);
        }

        Origin {
            command: variant::published_command(project, slug, request),
            root_seed: self.root_seed,
            also: None,
            method: methodology_link(project, self.folder),
        }
    }

    /// Writes the report of a variant. Returns the answer about the user's table, and the committed results of that size.
    fn write_variant(
        &self,
        variant: &Variant,
        results: &mut Results<'_>,
    ) -> Result<(Vec<String>, Option<Reference>)> {
        let Destination {
            project, request, ..
        } = self.destination;
        let slug = self.selected.paper.slug;
        let size = request.size;
        for sweep in &variant.sweeps {
            if let Some(spec) = results.manifest.experiment(&sweep.experiment) {
                sweep.collect(results.manifest, spec, size, self.runs, &mut results.report);
            }
        }

        let mut original = project.load_one(slug)?;
        let has_answer = request.has_all_claims() && size != Size::Smoke;
        if has_answer {
            original = with_full_size(project, &original, size);
        }

        // A missing or damaged reference must not cost the user their own report.
        let committed = Report::read(&project.reports(size).join(slug))
            .ok()
            .map(|report| {
                self.destination.project.judge(
                    &original.manifest,
                    size,
                    report,
                    &Context::from(&original.evidence),
                )
            });
        let reference = committed.as_ref().map(|committed| Reference {
            answer: committed.headline(),
            statements: committed.statements(),
            claims: committed.claims.clone(),
        });

        let mut variant = variant.clone();

        if has_answer && !results.claims.is_empty() {
            let committed_answer = reference.as_ref().map(|reference| reference.answer.clone());
            variant.holds = Some((results.answer(), committed_answer));
        }
        let answer = variant.write(
            self.destination.project.report_kind(results.manifest),
            (results, self.runs),
            committed.as_ref(),
            &self.origin(),
            self.folder,
        )?;
        Ok((answer, reference))
    }

    /// Writes every recorded value into the cache.
    fn write_values(&self) -> Result<(), ReportError> {
        let folder = self.tables_folder();
        let size = self.destination.request.size;
        let (project, manifest) = (self.destination.project, &self.selected.manifest);
        let kind = project.report_kind(manifest);
        write_runs_parquet(&folder, self.runs, manifest, kind, size)?;

        let Some(plugin) = project.plugin(manifest) else {
            return Ok(());
        };
        let work = self.selected.work(self.root_seed);
        plugin.write_tables(project, &work, self.runs, &folder)
    }

    /// Returns the folder of the Parquet tables. It lies in the cache, because ignored files beside the pages would
    /// contradict them after a `git checkout`.
    fn tables_folder(&self) -> PathBuf {
        self.destination.tables_folder(self.selected.paper.slug)
    }
}
