//! Chooses the folder of a run's reports, and checks it before anything is computed.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Result, bail};
use harness_core::Size;
use harness_core::claims::Evidence;
use harness_report::{Provenance, Report, Variant, check_place, is_same_file, lock_folder};
use harness_scheduler::Plan;

use crate::error::usage_error;
use crate::records::evidence;
use crate::records::inputs::Inputs;
use crate::request::{self, ParsedRequest, RunKind};
use crate::selection::Selected;
use crate::selection::Selection;
use crate::variant;
use crate::workspace::Project;
use crate::workspace::layout::COMMITTED;
use crate::workspace::writable::unwritable;

/// The role of one paper's new report in the project.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    /// It replaces the committed report.
    Own,
    /// It has the paper's own cells, but goes elsewhere: by request, for its size, or because it is incomplete.
    Aside,
    /// It has the cells of a variant.
    Variant,
}

/// The destination of a run's reports.
pub(super) struct Destination<'a> {
    pub(super) project: &'a Project,
    pub(super) request: &'a ParsedRequest,
    slugs: Vec<&'static str>,
    /// The parent of each paper's report.
    pub(super) folder: PathBuf,
    /// The papers with results of other builds or processors.
    pub(super) mixed: Vec<&'static str>,
    /// The papers that get the page of a variant, by slug.
    pub(super) variants: BTreeMap<&'static str, Variant>,
}

impl<'a> Destination<'a> {
    pub(super) fn new(
        project: &'a Project,
        request: &'a ParsedRequest,
        selection: &Selection,
        variants: BTreeMap<&'static str, Variant>,
    ) -> Self {
        let size = request.size;
        let folder = match (&request.out, request.kind()) {
            (Some(out), _) => out.clone(),
            (None, RunKind::Committed) => project.own_reports(size),
            (None, RunKind::Uncommitted) => project.scratch(size),
            (None, RunKind::Variant(_) | RunKind::Cells { .. }) => {
                variant::reports(project, request)
            }
        };

        Self {
            project,
            request,
            slugs: selection
                .papers
                .iter()
                .map(|selected| selected.paper.slug)
                .collect(),
            folder,
            mixed: Vec::new(),
            variants,
        }
    }

    /// Returns the role of a paper's report in this folder.
    pub(super) fn role(&self, folder: &Path) -> Role {
        match self.request.kind() {
            RunKind::Committed if folder.starts_with(&self.folder) => Role::Own,
            RunKind::Committed | RunKind::Uncommitted => Role::Aside,
            RunKind::Variant(_) | RunKind::Cells { .. } => Role::Variant,
        }
    }

    /// Returns a paper's evidence. That of a full-size run is compared with the run's numbers.
    pub(super) fn evidence(&self, paper: &Selected, report: &Report) -> Arc<Evidence> {
        let mut evidence = Arc::clone(&paper.evidence);
        if self.request.size == Size::Paper && !self.request.is_variant() {
            let evidence = Arc::make_mut(&mut evidence);
            evidence::compare(
                self.project,
                &paper.manifest,
                evidence,
                &report.measurements,
            );
        }
        evidence
    }

    /// Notes the papers for which a plan has adopted results.
    pub(super) fn note_mixed(&mut self, plan: &Plan<'_>) {
        let slugs = self.slugs.iter().copied();
        self.mixed = slugs.filter(|slug| plan.has_adopted(slug)).collect();
    }

    /// Rejects folders that hold something other than a report.
    pub(super) fn check_folders(&self) -> Result<()> {
        if let (Some(name), None) = (&self.request.name, &self.request.out)
            && let Some(other) = other_spelling(&self.folder)
        {
            return usage_error(format!(
                "--name {name}: this file system ignores case, so it would replace {}; choose another name",
                other.display()
            ));
        }

        for slug in &self.slugs {
            let folder = self.folder.join(slug);
            check_place(&folder).or_else(|error| usage_error(error.to_string()))?;
            if let Some(out) = &self.request.out
                && self.replaces_other_report(slug)
            {
                return usage_error(format!(
                    "--out {}: this run would replace the committed report of {slug} with other cells; omit --out, or choose another folder",
                    out.display()
                ));
            }
        }
        Ok(())
    }

    /// Returns whether the folder holds a paper's committed report, although this run is a variant or has another size.
    fn replaces_other_report(&self, slug: &str) -> bool {
        let folder = self.folder.join(slug);
        let is_replaced = |size| {
            (self.request.is_variant() || size != self.request.size)
                && is_same_file(&folder, &self.project.reports(size).join(slug))
        };
        COMMITTED.into_iter().any(is_replaced) && Inputs::of_variant(&folder).is_none()
    }

    /// Rejects folders that are read-only or full.
    pub(super) fn check_writable(&self) -> Result<()> {
        let reason = self
            .slugs
            .iter()
            .find_map(|slug| unwritable(&self.folder.join(slug)));
        match (reason, &self.request.out) {
            (None, _) => Ok(()),
            (Some(reason), Some(out)) => usage_error(format!("--out {}: {reason}", out.display())),
            (Some(reason), None) => bail!("cannot write into {}: {reason}", self.folder.display()),
        }
    }

    /// Warns if a different variant of the same name is about to be replaced, or if the name is a paper's too.
    pub(super) fn warn_replaced(&self) {
        let (Some(name), None) = (&self.request.name, &self.request.out) else {
            return;
        };

        if self.project.has_paper(name)
            && let Some(slug) = self.slugs.first()
        {
            self.project.warn(&format!(
                "`{name}` is also a paper, so `open` and `export` know this run as `{name}/{slug}`"
            ));
        }

        for slug in &self.slugs {
            if let Ok(Provenance { command, .. }) = Provenance::read(&self.tables_folder(slug))
                && command != request::command(self.project, slug, self.request)
                && self.folder.join(slug).is_dir()
            {
                self.project.warn(&format!(
                    "`--name {name}` replaces the report of a different run: {command}"
                ));
            }
        }
    }

    /// Keeps other runs from writing between a variant's report and the record of its inputs. Writing the report
    /// names any problem with the folder.
    pub(super) fn lock_variant(&self) -> Option<File> {
        if !self.request.is_variant() {
            return None;
        }
        fs::create_dir_all(&self.folder).ok()?;
        lock_folder(&self.folder).ok()?
    }

    /// Returns the folder of a paper's Parquet tables.
    pub(super) fn tables_folder(&self, slug: &str) -> PathBuf {
        variant::tables_folder(self.project, self.request).join(slug)
    }
}

/// Returns the existing name of a folder, if it differs from the given one only in case.
fn other_spelling(folder: &Path) -> Option<PathBuf> {
    let entries = folder.parent()?.read_dir().ok()?.flatten();
    entries.map(|entry| entry.path()).find(|other| {
        other != folder
            && other.as_os_str().eq_ignore_ascii_case(folder)
            && is_same_file(other, folder)
    })
}
