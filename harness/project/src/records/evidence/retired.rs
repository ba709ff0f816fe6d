//! The former main claims of a paper, which its published counts keep.
//!
//! The full-size report's `conclusion.json` lists the main claims with which it was written. One that the manifest has
//! since deleted or given another kind is retired, and enters a table before that file is written again.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;
use harness_core::Size;
use harness_core::claims::{Evidence, Kind, RecordedFailure, RetiredClaim};
use harness_core::manifest::Manifest;
use harness_formats::csv;
use harness_report::{ReportError, write_atomically};
use serde::Deserialize;

use super::damaged;
use crate::records::committed::committed_folder;
use crate::workspace::Project;

const COLUMNS: [&str; 3] = ["claim", "revised", "failed"];

type Retired = BTreeMap<String, RetiredClaim>;

/// The parts of `conclusion.json` that describe the main claims.
#[derive(Default, Deserialize)]
#[serde(default)]
struct WrittenConclusion {
    /// The ids of the main claims by verdict, and those that are revised.
    main: BTreeMap<String, Vec<String>>,
    reservations: Vec<Reservation>,
    revisions: Vec<Revision>,
}

#[derive(Deserialize)]
struct Reservation {
    kind: String,
    name: String,
}

#[derive(Deserialize)]
struct Revision {
    claim: String,
    failed: Option<bool>,
}

impl WrittenConclusion {
    fn main_claims(&self) -> impl Iterator<Item = (String, RetiredClaim)> {
        let has = |list: &str, id| self.main.get(list).is_some_and(|ids| ids.contains(id));
        self.main.values().flatten().map(move |id| {
            let mut revisions = self.revisions.iter().filter(|it| it.claim == *id);
            let claim = RetiredClaim {
                is_revised: has("revised", id),
                has_failed: has("not_reproduced", id)
                    || self
                        .reservations
                        .iter()
                        .any(|it| it.name == *id && it.kind.ends_with("-test"))
                    || revisions.any(|it| it.failed == Some(true)),
            };
            (id.clone(), claim)
        })
    }
}

fn table_path(project: &Project, slug: &str) -> PathBuf {
    let folder = project.root.join("reports/stability/retired");
    folder.join(format!("{slug}.csv"))
}

/// Returns the claims that the table or the full-size report has as main claims, and the manifest has not. One that had
/// failed stays even if a main claim takes its id.
pub(super) fn read(
    project: &Project,
    manifest: &Manifest,
    failures: &[RecordedFailure],
) -> Result<Retired, String> {
    if manifest.statements.is_empty() {
        return Ok(Retired::new());
    }
    let slug = &manifest.paper.slug;
    let path = table_path(project, slug);
    let mut retired = read_table(&path).map_err(|error| damaged(project, &path, &error))?;
    let is_main = |id: &str| {
        manifest
            .claim(id)
            .is_some_and(|it| it.kind == Kind::Headline)
    };
    retired.retain(|id, claim| claim.has_failed || !is_main(id));

    // The report may be missing, and `check` names a damaged one.
    let path = committed_folder(project, Size::Paper, slug).join("conclusion.json");
    let bytes = fs::read(path).unwrap_or_default();
    let written: WrittenConclusion = serde_json::from_slice(&bytes).unwrap_or_default();
    for (id, mut claim) in written.main_claims().filter(|(id, _)| !is_main(id)) {
        // A test that only has another id or kind keeps its failure, which a correction of the code can still end.
        let mut own = failures.iter().filter(|it| it.recorded_claim == id);
        claim.has_failed &= !own.any(|it| it.still_counts(manifest, None));
        add(&mut retired, id, claim);
    }
    Ok(retired)
}

/// Adds a claim, without losing what is known of an earlier one with its id.
fn add(retired: &mut Retired, id: String, claim: RetiredClaim) {
    let known = retired.entry(id).or_default();
    known.is_revised |= claim.is_revised;
    known.has_failed |= claim.has_failed;
}

fn read_table(path: &Path) -> Result<Retired, ReportError> {
    let mut retired = Retired::new();
    let Some(bytes) = harness_report::read_if_present(path)? else {
        return Ok(retired);
    };
    for row in csv::rows(path, &bytes, &COLUMNS)? {
        let claim = RetiredClaim {
            is_revised: row.value("revised")?,
            has_failed: row.value("failed")?,
        };
        add(&mut retired, row.text("claim")?.to_owned(), claim);
    }
    Ok(retired)
}

/// Records a paper's retired claims. Call it before its full-size report is written.
pub(crate) fn record(project: &Project, slug: &str, evidence: &Evidence) -> Result<()> {
    if evidence.retired.is_empty() || project.is_release() {
        return Ok(());
    }
    let rows = evidence.retired.iter().map(|(id, claim)| {
        let [revised, failed] = [claim.is_revised, claim.has_failed].map(|it| it.to_string());
        [id.clone(), revised, failed]
    });
    let text = csv::write_texts([COLUMNS.map(str::to_owned)].into_iter().chain(rows));
    write_atomically(&table_path(project, slug), &text)?;
    Ok(())
}
