//! Reads the report from which an update starts. At full size, that is the one in Git's `HEAD`, if there is one.

use std::path::Path;

use anyhow::Result;
use harness_core::Size;
use harness_core::manifest::{Manifest, join_files};
use harness_report::{Provenance, Report};

use crate::error::usage_error;
use crate::records::manifest_copy;
use crate::records::native::Samples;
use crate::staleness::definition::Definition;
use crate::staleness::record::{Record, RecordFile};
use crate::workspace::scratch::Scratch;
use crate::workspace::{LoadedPaper, Project, git};

/// A report, with what produced it.
pub(super) struct CommittedReport {
    pub(super) report: Report,
    /// A quick report records only digests of its manifest, so this is the present one.
    pub(super) manifest: Manifest,
    /// Only a full-size report has one.
    pub(super) provenance: Option<Provenance>,
    pub(super) record: Record,
    pub(super) record_file: Option<RecordFile>,
    pub(super) samples: Option<Samples>,
}

impl CommittedReport {
    /// Reads a paper's report.
    pub(super) fn read(project: &Project, paper: &LoadedPaper, size: Size) -> Result<Self> {
        let slug = paper.slug();
        let on_disk = project.reports(size).join(slug);
        if size != Size::Paper {
            return Self::in_folder(project, paper, &on_disk, Manifest::clone(&paper.manifest));
        }

        let report_name = format!("reports/paper/{slug}");
        let scratch = Scratch::new(&project.store(), project.observer())?;
        let folder = if git::export(&project.root, "HEAD", &report_name, is_data, scratch.path())? {
            scratch.path().join(&report_name)
        } else {
            on_disk
        };

        let manifest_name = project.manifest_name(slug);
        let text = match manifest_copy::read(&folder) {
            // Early releases kept no copy.
            None => manifest_from_history(&project.root, &report_name, manifest_name.as_ref())?,
            text => text,
        };
        let Some(manifest) =
            text.and_then(|text| manifest_copy::parse(slug, &text, &project.tables()))
        else {
            return usage_error(format!(
                "{manifest_name} was invalid when {report_name} was committed; run `{} run {slug} --size full`",
                project.call()
            ));
        };

        let mut committed = Self::in_folder(project, paper, &folder, manifest)?;
        committed.provenance = Some(Provenance::read(&folder)?);
        if committed.record.definition.is_none() {
            committed.record.definition = Definition::of(&committed.manifest, size);
        }
        Ok(committed)
    }

    fn in_folder(
        project: &Project,
        paper: &LoadedPaper,
        folder: &Path,
        manifest: Manifest,
    ) -> Result<Self> {
        let report = Report::read(folder)?;
        let record = Record::read(project, folder, paper.slug())?;
        Ok(Self {
            record: record.with_cells(&paper.manifest, &report),
            report,
            manifest,
            provenance: None,
            record_file: RecordFile::read(folder)?,
            samples: Samples::read(folder)?,
        })
    }
}

fn is_data(path: &Path) -> bool {
    path.extension()
        .is_some_and(|extension| extension != "md" && extension != "svg")
}

/// Returns `manifest` as of the last commit that changed a report's data. Both paths are relative to `root`.
fn manifest_from_history(root: &Path, report: &str, manifest: &Path) -> Result<Option<String>> {
    let data = format!(":(glob){report}/**/*.csv");
    let line = git::text(root, "log -1 --format=%H:%P --", &[&data])?.unwrap_or_default();
    let Some((commit, parents)) = line.split_once(':') else {
        return Ok(None);
    };

    // The first commit of a shallow clone seems to have added every file.
    let is_shallow = git::text(root, "rev-parse --is-shallow-repository", &[])?;
    if parents.is_empty() && is_shallow.as_deref() == Some("true") {
        return usage_error(format!(
            "{report} does not record its manifest, and this shallow clone lacks the history; run `git fetch --unshallow`"
        ));
    }

    let text = text_at(root, commit, manifest)?;
    join_files(text, |name| {
        text_at(root, commit, &manifest.with_file_name(name))
    })
    .map(Some)
}

fn text_at(root: &Path, commit: &str, path: &Path) -> Result<String> {
    let object = format!("{commit}:./{}", path.display());
    git::text(root, "cat-file blob", &[&object]).map(Option::unwrap_or_default)
}
