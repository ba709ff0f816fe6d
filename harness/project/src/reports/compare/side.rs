//! One side of a comparison: the reports of a size, a variant, a folder or a git revision.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;
use harness_core::Size;
use harness_report::{Compared, Report};

use crate::error::usage_error;
use crate::project::Project;
use crate::project::git;
use crate::project::layout::COMMITTED;
use crate::project::scratch::Scratch;
use crate::reports::inputs::Inputs;
use crate::reports::latest;
use crate::reports::verdicts::verdicts;
use crate::staleness::record::{self, Record};
use crate::variant::{self, PREFIX};

/// A paper and a size.
pub(super) type Key = (String, String);

/// A set of reports.
pub(super) struct ReportSet {
    /// The name that the user gave.
    pub(super) label: String,
    pub(super) reports: BTreeMap<Key, Compared>,
    /// The `claims.json` of each report.
    pub(super) claims: BTreeMap<Key, serde_json::Value>,
    /// The inputs of each report, where they are known.
    pub(super) inputs: BTreeMap<Key, Inputs>,
    /// The record of each report that is no variant.
    pub(super) records: BTreeMap<Key, Record>,
}

impl ReportSet {
    /// Finds the reports with this name. Those of a git revision are unpacked into a temporary folder.
    pub(super) fn find(project: &Project, name: &str) -> Result<Self> {
        let mut side = Self {
            label: name.to_owned(),
            reports: BTreeMap::new(),
            claims: BTreeMap::new(),
            inputs: BTreeMap::new(),
            records: BTreeMap::new(),
        };
        if let Some(folders) = folders(project, name) {
            for folder in folders {
                side.add(project, &folder, 2);
            }
        } else if let Some(commit) = git::commit(&project.root, name)? {
            let scratch = Scratch::new(&project.store(), project.observer())?;
            let is_compared = |path: &Path| {
                let names = ["claims.csv", "claims.json", "cells.csv"];
                path.iter().count() == 4
                    && names
                        .iter()
                        .chain(&record::FILES)
                        .any(|name| path.ends_with(name))
            };
            git::export(
                &project.root,
                (commit.as_str(), "reports"),
                is_compared,
                scratch.path(),
            )?;
            side.add(project, &scratch.path().join("reports"), 2);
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
            let text = fs::read_to_string(folder.join("claims.json")).unwrap_or_default();
            let json: serde_json::Value = serde_json::from_str(&text).unwrap_or_default();
            let field = |key: &str| json[key].as_str().unwrap_or_default().to_owned();
            let mut ancestors = folder.ancestors();
            let report = Compared {
                verdicts: verdicts(folder),
                is_variant: ancestors.any(is_variant),
                report: Report::read(folder).ok(),
            };
            let key = (field("paper"), field("size"));
            // A paper's own report has no options, even if nothing else is known about it.
            let inputs =
                Inputs::read(project, folder).or((!report.is_variant).then(Inputs::default));
            self.inputs
                .extend(inputs.map(|inputs| (key.clone(), inputs)));
            if !report.is_variant
                && let Ok(record) = Record::read(folder, &key.0)
            {
                self.records.insert(key.clone(), record);
            }
            self.reports.insert(key.clone(), report);
            self.claims.insert(key, json);
            return;
        }
        let entries = fs::read_dir(folder).into_iter().flatten().flatten();
        // Variants share a parent folder with ordinary reports but are not part of that set.
        let children = entries
            .map(|entry| entry.path())
            .filter(|path| !is_variant(path));
        for path in children.filter(|path| depth > 0 && path.is_dir()) {
            self.add(project, &path, depth - 1);
        }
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
