//! One side of a comparison: the reports of a size, a variant, a folder or a git revision.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;
use harness_core::Size;
use harness_report::{Compared, Report};

use super::answers;
use crate::error::usage_error;
use crate::records::inputs::Inputs;
use crate::records::latest;
use crate::records::timings::ignore_times;
use crate::records::verdicts::verdicts;
use crate::staleness::record::{self, Record};
use crate::variant::{self, PREFIX};
use crate::workspace::Project;
use crate::workspace::git;
use crate::workspace::layout::COMMITTED;
use crate::workspace::scratch::Scratch;

/// A paper and a size.
pub(super) type Key = (String, String);

/// A set of reports.
#[derive(Default)]
pub(super) struct ReportSet {
    /// The name that the user gave.
    pub(super) label: String,
    pub(super) reports: BTreeMap<Key, Compared>,
    /// The `claims.json` of each report.
    pub(super) claims: BTreeMap<Key, serde_json::Value>,
    /// The `conclusion.json` of each report; null if it has none.
    pub(super) conclusions: BTreeMap<Key, serde_json::Value>,
    /// Each report's answers about the user's table.
    pub(super) answers: BTreeMap<Key, Vec<String>>,
    /// The inputs of each report, where they are known.
    pub(super) inputs: BTreeMap<Key, Inputs>,
    /// The record of each report that is no variant.
    pub(super) records: BTreeMap<Key, Record>,
}

/// The number of folders from `reports` down to a report, as in `reports/quick/mspd`.
const MAX_DEPTH: usize = 2;

/// Returns whether a path `reports/SIZE/PAPER/FILE` is one that a comparison reads.
fn is_compared(path: &Path) -> bool {
    let mut names = ["claims.csv", "claims.json", "cells.csv", "conclusion.json"]
        .iter()
        .chain(&record::FILES);
    path.iter().count() == 4 && names.any(|name| path.ends_with(name))
}

impl ReportSet {
    /// Finds the reports with this name. Those of a git revision are unpacked into a temporary folder.
    pub(super) fn find(project: &Project, name: &str) -> Result<Self> {
        let mut side = Self {
            label: name.to_owned(),
            ..Self::default()
        };

        if let Some(folders) = folders(project, name) {
            for folder in folders {
                side.add(project, &folder, MAX_DEPTH);
            }
        } else if let Some(commit) = git::commit(&project.root, name)? {
            let scratch = Scratch::new(&project.store(), project.observer())?;
            git::export(
                &project.root,
                &commit,
                "reports",
                is_compared,
                scratch.path(),
            )?;
            side.add(project, &scratch.path().join("reports"), MAX_DEPTH);
        } else {
            return usage_error(unknown(project, name));
        }

        if side.reports.is_empty() {
            return usage_error(format!("there are no reports of `{name}`"));
        }
        Ok(side)
    }

    /// Adds the report in a folder, or those below it.
    fn add(&mut self, project: &Project, folder: &Path, depth: usize) {
        if folder.join("claims.csv").is_file() {
            return self.add_report(project, folder);
        }
        if depth == 0 {
            return;
        }

        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            // Variants share a parent folder with ordinary reports but are not part of that set.
            let path = entry.path();
            if path.is_dir() && !is_variant(&path) {
                self.add(project, &path, depth - 1);
            }
        }
    }

    fn add_report(&mut self, project: &Project, folder: &Path) {
        let [claims, conclusion] = ["claims.json", "conclusion.json"].map(|name| {
            let text = fs::read_to_string(folder.join(name)).unwrap_or_default();
            serde_json::from_str::<serde_json::Value>(&text).unwrap_or_default()
        });
        let key: Key = ["paper", "size"]
            .map(|field| claims[field].as_str().unwrap_or_default().to_owned())
            .into();
        let mut report = Compared {
            verdicts: verdicts(folder),
            is_variant: folder.ancestors().any(is_variant),
            report: Report::read(folder).ok(),
        };

        if let Some(report) = &mut report.report {
            ignore_times(folder, &key.0, &mut report.cells);
        }

        let mut inputs = Inputs::read(project, folder);
        if !report.is_variant {
            // A paper's own report has no options, even if nothing else is known about it.
            inputs.get_or_insert_default();
            if let Ok(record) = Record::read(project, folder, &key.0) {
                self.records.insert(key.clone(), record);
            }
        }
        if let Some(inputs) = inputs {
            self.inputs.insert(key.clone(), inputs);
        }

        self.reports.insert(key.clone(), report);
        self.answers
            .insert(key.clone(), answers::read(folder, &conclusion));
        self.conclusions.insert(key.clone(), conclusion);
        self.claims.insert(key, claims);
    }

    /// Returns the papers that `other` lacks. A variant leaves most papers out on purpose, so nothing is missing from it
    /// unless this set is a variant too.
    pub(super) fn papers_missing_from(&self, other: &Self) -> Vec<String> {
        if other.is_variant() && !self.is_variant() {
            return Vec::new();
        }
        self.papers().difference(&other.papers()).cloned().collect()
    }

    fn is_variant(&self) -> bool {
        self.reports.values().all(|report| report.is_variant)
    }

    fn papers(&self) -> BTreeSet<String> {
        self.reports
            .keys()
            .map(|(paper, _)| paper.clone())
            .collect()
    }

    fn sizes(&self) -> BTreeSet<&str> {
        self.reports.keys().map(|(_, size)| size.as_str()).collect()
    }

    /// Returns the key of the counterpart of another side's report. Sizes must match, unless each side has a single size.
    pub(super) fn counterpart(&self, other: &Self, key: &Key) -> Option<Key> {
        let (own, others) = (self.sizes(), other.sizes());
        let size = match (own.len(), others.len()) {
            (1, 1) => own.first().copied()?,
            _ => &key.1,
        };
        Some((key.0.clone(), size.to_owned())).filter(|key| self.reports.contains_key(key))
    }
}

fn is_variant(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default();
    name.to_string_lossy().starts_with(PREFIX)
}

/// Returns the folders with this name's reports; `None` for a git revision or an unknown name.
fn folders(project: &Project, name: &str) -> Option<Vec<PathBuf>> {
    let size = name.parse::<Size>().ok();
    if let Some(size) = size.filter(|size| size.name() == name) {
        return Some(of_size(project, size));
    }
    if Path::new(name).is_dir() {
        return Some(vec![name.into()]);
    }
    let latest = latest::named(project, name);
    if name.contains('/')
        && let Some(folder) = latest::folder(project, name).or_else(|| latest.clone())
    {
        return Some(vec![folder]);
    }
    let mut variants = variant::folders(project.scratch_parent(), name);
    // A run with `--out` is elsewhere. It comes last, so that it overrides an earlier run of this name.
    if latest.is_some() {
        let papers = project.papers().iter();
        variants.extend(
            papers.filter_map(|paper| latest::named(project, &format!("{name}/{}", paper.slug))),
        );
    }
    if !variants.is_empty() {
        return Some(variants);
    }
    // A variant named `full` takes precedence over the size.
    size.map(|size| of_size(project, size))
}

fn of_size(project: &Project, size: Size) -> Vec<PathBuf> {
    if COMMITTED.contains(&size) {
        // If both hold a paper's report, the second wins.
        vec![project.reports(size), project.own_reports(size)]
    } else {
        vec![project.scratch(size)]
    }
}

fn unknown(project: &Project, name: &str) -> String {
    let all = Size::ALL
        .map(|size| fs::read_dir(project.scratch(size)))
        .into_iter()
        .flatten()
        .flatten()
        .flatten();
    let names: BTreeSet<String> = all
        .map(|entry| entry.file_name())
        .filter_map(|name| name.to_str()?.strip_prefix(PREFIX).map(str::to_owned))
        .collect();
    let known: Vec<&str> = names.iter().map(String::as_str).collect();
    format!(
        "`{name}` is not a size, folder, variant or git revision with reports; variants: {}",
        if known.is_empty() {
            "none".to_owned()
        } else {
            known.join(", ")
        }
    )
}
