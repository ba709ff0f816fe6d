//! The record of what produced a report, and the files that store it.
//!
//! | Report | Files |
//! |---|---|
//! | Quick | `inputs.json` |
//! | Full size | `measured-with.toml`, `smoke.json`, `provenance.json`, and `inputs.json` for a program's files |
//! | Variant | `measured-with.toml`, whose first comment holds its [`Inputs`] |

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::{fs, io};

use anyhow::{Context as _, Result};
use harness_core::manifest::Manifest;
use harness_core::{Cell, Size};
use harness_report::{PROVENANCE_FILE, Provenance, Report, write_atomically};
use serde::{Deserialize, Serialize};

use super::change::Change;
use super::definition::{Definition, command_digest};
use crate::records::file_state::{FileDigests, RECORD_FILE};
use crate::records::inputs::Inputs;
use crate::records::manifest_copy::{self, data_digest};
use crate::staleness::smoke::{SMOKE_FILE, SmokeDigests};
use crate::workspace::Project;

/// All files from which a record is read.
pub(crate) const FILES: [&str; 4] = [
    RECORD_FILE,
    manifest_copy::FILE,
    SMOKE_FILE,
    PROVENANCE_FILE,
];
/// The version of [`RecordFile`] and of the digests in it.
const SCHEMA: u32 = 1;

/// The inputs of a report, or those that a run would have now. An empty part is not known.
#[derive(Debug, Default)]
pub(crate) struct Record {
    /// The cells of each experiment.
    pub(crate) cells: BTreeMap<String, Vec<Cell>>,
    /// The parts of the manifest on which the numbers depend.
    pub(crate) definition: Option<Definition>,
    /// The results of some cheap cells, which represent Rust code and its datasets.
    pub(crate) results: SmokeDigests,
    /// The files that a worker or a script read, or that a variant's options name.
    pub(crate) files: Option<FileDigests>,
    /// Whether the runs read more than `files`, such as files that Git ignores.
    pub(crate) omits_inputs: bool,
    /// The digest of the command with which a full-size report was run or stamped.
    pub(crate) command: Option<String>,
    /// The versions with which a full-size report was run.
    pub(crate) versions: String,
    /// The digests of the sources with which the report was run and stamped.
    pub(crate) sources: BTreeSet<String>,
}

impl Record {
    /// Reads the record of a paper's own report, without its cells.
    pub(crate) fn read(project: &Project, folder: &Path, slug: &str) -> Result<Self> {
        let file = RecordFile::read(folder)?.unwrap_or_default();
        let mut record = Self {
            definition: file.definition,
            results: file.smoke,
            files: file.files,
            omits_inputs: file.omits_inputs,
            ..Self::default()
        };

        // Only a full-size report has provenance.
        if folder.join(PROVENANCE_FILE).exists() {
            let provenance = Provenance::read(folder)?;
            record.sources.insert(provenance.source_digest);
            record
                .sources
                .extend(provenance.verified.map(|stamp| stamp.source_digest));
            record.results = SmokeDigests::read(folder)?;
            record.versions = provenance.toolchain;

            if let Some(manifest) = manifest_copy::read(folder)
                .and_then(|text| manifest_copy::parse(slug, &text, &project.tables()))
            {
                record.definition = Definition::of(&manifest, Size::Paper);
                record.command = file.command.or_else(|| command_digest(&manifest));
            }
        }
        Ok(record)
    }

    /// Returns the record of a variant, without its cells.
    pub(crate) fn of_variant(project: &Project, inputs: &Inputs, slug: &str, size: Size) -> Self {
        let mut record = Self {
            definition: Definition::parse(slug, &inputs.manifest, size, &project.tables()),
            files: Some(inputs.files.clone()),
            ..Self::default()
        };
        if !inputs.code.is_empty() {
            record.sources.insert(inputs.code.clone());
        }
        record
    }

    /// Adds a report's cells, except those that have become `on-request`, which `report` removes without a run.
    pub(crate) fn with_cells(mut self, manifest: &Manifest, report: &Report) -> Self {
        self.cells = by_experiment(
            report
                .cells
                .iter()
                .map(|row| row.cell(&manifest.paper.slug)),
        );
        self.cells.retain(|name, _| !manifest.is_on_request(name));
        self
    }
}

/// Says why the record in a report's folder cannot be read.
pub(super) fn damage(folder: &Path, error: &anyhow::Error) -> Change {
    conflict(folder).unwrap_or_else(|| Change::Damaged(format!("{error:#}")))
}

/// Finds a merge conflict in the record or the data of a report.
pub(super) fn conflict(folder: &Path) -> Option<Change> {
    FILES
        .iter()
        .chain(&["claims.csv", "cells.csv"])
        .find_map(|name| {
            let text = fs::read_to_string(folder.join(name)).ok()?;
            let line = 1 + text.lines().position(|line| line.starts_with("<<<<<<< "))?;
            Some(Change::Damaged(format!(
                "`{name}` has a merge conflict in line {line}"
            )))
        })
}

/// Groups cells by their experiment.
pub(super) fn by_experiment(cells: impl IntoIterator<Item = Cell>) -> BTreeMap<String, Vec<Cell>> {
    let mut groups: BTreeMap<String, Vec<Cell>> = BTreeMap::new();
    for cell in cells {
        groups
            .entry(cell.experiment.to_string())
            .or_default()
            .push(cell);
    }
    groups
}

/// The contents of `inputs.json`. It is committed, so it holds no private file, absolute path, time or variable's value.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct RecordFile {
    schema: u32,
    /// Identifies the report's data, which a release that does not know this file may have replaced.
    report: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) definition: Option<Definition>,
    #[serde(skip_serializing_if = "SmokeDigests::is_empty")]
    pub(super) smoke: SmokeDigests,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) files: Option<FileDigests>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) omits_inputs: bool,
    /// See [`Record::command`]. After a stamp or an update, it may differ from that in the manifest's copy.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) command: Option<String>,
}

impl RecordFile {
    /// Reads the file in a report's folder; `None` if it is absent or belongs to other data.
    pub(crate) fn read(folder: &Path) -> Result<Option<Self>> {
        let path = folder.join(RECORD_FILE);
        let context = || format!("cannot read {}", path.display());
        let bytes = match fs::read(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            bytes => bytes.with_context(context)?,
        };

        let file: Self = serde_json::from_slice(&bytes).with_context(context)?;
        Ok((file.schema == SCHEMA && file.report == data_digest(folder)).then_some(file))
    }

    /// Writes the file for the data that is now in a report's folder.
    pub(crate) fn write(mut self, folder: &Path) -> Result<()> {
        self.schema = SCHEMA;
        self.report = data_digest(folder);
        let text = serde_json::to_string_pretty(&self)? + "\n";
        write_atomically(&folder.join(RECORD_FILE), text.as_bytes())?;
        Ok(())
    }
}

/// Returns whether the report in a folder has a [`RecordFile`] that describes its data. Those of early releases have none.
pub fn has_record(folder: &Path) -> Result<bool> {
    Ok(RecordFile::read(folder)?.is_some())
}
