//! The plan file, which tells every machine what to run.
//!
//! `shards/DIGEST.plan` in the store has a line of JSON with the request and each paper's toolchain and
//! source digest, then one line of cell ids per shard. An empty `DIGEST.I.ended` marks a finished
//! shard, and `DIGEST.cluster` names the Slurm cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::fs;
use std::path::{Path, PathBuf};
use std::str::FromStr;

use anyhow::{Context as _, Result};
use harness_core::Cell;
use harness_project::layout::SHARDS;
use harness_project::{ParsedRequest, Project, RunRequest, usage_error};
use harness_report::write_atomically;
use serde_json::{Value, json};

/// The extension of the file that names the cluster.
const CLUSTER: &str = "cluster";
/// The number of hexadecimal digits in the name of a plan.
pub(super) const DIGEST_LENGTH: usize = 12;

/// Records which cluster has a plan's jobs.
pub(super) fn record_cluster(plan: &Path, name: &str) -> Result<()> {
    write_atomically(&plan.with_extension(CLUSTER), name.as_bytes())?;
    Ok(())
}

/// Returns the cluster that has a plan's jobs, if known.
pub(super) fn cluster(plan: &Path) -> Option<String> {
    fs::read_to_string(plan.with_extension(CLUSTER)).ok()
}

/// Returns the prefix of a cell's id that a plan stores, enough for a billion cells.
pub(super) fn id_prefix(cell: &Cell) -> String {
    cell.id().to_string()[..16].to_owned()
}

/// A shard of a plan, written `I/N` and counted from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shard {
    pub(crate) number: usize,
    pub(crate) total: usize,
}

impl FromStr for Shard {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let numbers = text
            .split_once('/')
            .and_then(|(number, total)| number.parse().ok().zip(total.parse().ok()));
        match numbers {
            Some((number, total)) if (1..=total).contains(&number) => Ok(Self { number, total }),
            _ => Err("expected I/N with I from 1 to N, such as 3/20".to_owned()),
        }
    }
}

impl fmt::Display for Shard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.number, self.total)
    }
}

/// A plan as it was submitted.
pub(super) struct SubmittedPlan {
    path: PathBuf,
    pub(super) request: ParsedRequest,
    /// The space-separated cell ids of each shard.
    pub(super) shards: Vec<String>,
}

/// Writes a plan, named by a digest of its contents.
pub(super) fn write<'a>(
    project: &Project,
    store: &Path,
    request: &RunRequest,
    papers: impl Iterator<Item = &'a str>,
    shards: &[Vec<String>],
) -> Result<PathBuf> {
    let papers: BTreeMap<&str, [String; 2]> = papers
        .map(|slug| (slug, build_identity(project, slug)))
        .collect();
    let mut words = request.to_words();
    if let Some(out) = &request.out {
        words.extend(["--out".to_owned(), out.display().to_string()]);
    }
    if request.fail_on_change {
        words.push("--fail-on-change".to_owned());
    }

    let header = json!({ "schema": 2, "papers": papers, "arguments": words });
    let lines = shards.iter().map(|cells| cells.join(" "));
    let lines: Vec<String> = std::iter::once(header.to_string()).chain(lines).collect();
    let text = lines.join("\n");

    let digest = &blake3::hash(text.as_bytes()).to_hex()[..DIGEST_LENGTH];
    let path = store.join(SHARDS).join(format!("{digest}.plan"));
    write_atomically(&path, text.as_bytes())?;
    SubmittedPlan::clear_markers(&path, shards.len());
    Ok(path)
}

/// Returns a paper's toolchain and source digest.
fn build_identity(project: &Project, slug: &str) -> [String; 2] {
    [project.toolchain(slug), project.source_digest(slug)]
}

/// Says how this program's [`build_identity`] differs from the one that a plan records, if it does.
fn build_difference(project: &Project, slug: &str, recorded: &Value) -> Option<String> {
    let [toolchain, sources] = build_identity(project, slug);
    if recorded[0] != toolchain {
        let before = recorded[0].as_str().unwrap_or_default();
        Some(format!(
            "was made with {before}, but this program uses {toolchain}"
        ))
    } else if recorded[1] != sources {
        Some(format!("was made from other sources of `{slug}`"))
    } else {
        None
    }
}

impl SubmittedPlan {
    /// Reads a plan. Unless `allow_mixed`, it must come from the same toolchain and sources.
    pub(super) fn read(project: &Project, path: &Path, allow_mixed: bool) -> Result<Self> {
        let name = path.display();
        // A pipe or a device may never end.
        let is_file = fs::metadata(path).map(|metadata| metadata.is_file());
        let text = match is_file {
            Ok(false) => Ok(String::new()),
            _ => fs::read_to_string(path),
        };
        let text = text.or_else(|error| usage_error(format!("{name}: {error}")))?;

        let mut lines = text.lines();
        let header: Value =
            serde_json::from_str(lines.next().unwrap_or_default()).unwrap_or_default();
        let (Some(words), Some(papers)) =
            (header["arguments"].as_array(), header["papers"].as_object())
        else {
            return usage_error(format!("{name} is not a plan written by `submit`"));
        };

        if !allow_mixed
            && let Some(difference) = papers
                .iter()
                .find_map(|(slug, recorded)| build_difference(project, slug, recorded))
        {
            return usage_error(format!(
                "{name} {difference}; use the program that submitted it, submit again, or \
                 `merge --allow-mixed`"
            ));
        }

        let words = words.iter().filter_map(Value::as_str).map(str::to_owned);
        let mut options = RunRequest::from_words(words)?;
        options.allow_mixed |= allow_mixed;
        Ok(Self {
            path: path.to_owned(),
            request: ParsedRequest::new(options),
            shards: lines.map(str::to_owned).collect(),
        })
    }

    /// Returns the cell ids of one shard.
    pub(super) fn cells(&self, shard: Shard) -> Result<BTreeSet<&str>> {
        match self.shards.get(shard.number - 1) {
            Some(line) if shard.total == self.shards.len() => Ok(line.split(' ').collect()),
            _ => usage_error(format!(
                "{} has {} shards, not {}",
                self.path.display(),
                self.shards.len(),
                shard.total
            )),
        }
    }

    /// Marks a shard as finished: cells that it did not cache have failed or were skipped.
    pub(super) fn end(&self, number: usize) -> Result<()> {
        let path = marker_path(&self.path, number);
        fs::write(&path, "").with_context(|| path.display().to_string())
    }

    pub(super) fn has_ended(&self, number: usize) -> bool {
        marker_path(&self.path, number).exists()
    }

    /// Removes a completed plan.
    pub(super) fn remove(&self) {
        Self::clear_markers(&self.path, self.shards.len());
        // A leftover file is harmless.
        drop(fs::remove_file(self.path.with_extension(CLUSTER)));
        drop(fs::remove_file(&self.path));
    }

    fn clear_markers(path: &Path, shards: usize) {
        for number in 1..=shards {
            drop(fs::remove_file(marker_path(path, number)));
        }
    }
}

fn marker_path(plan: &Path, number: usize) -> PathBuf {
    plan.with_extension(format!("{number}.ended"))
}
