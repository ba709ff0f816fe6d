//! The former main claims of a paper, which its published counts keep.
//!
//! The full-size report's `conclusion.json` lists the main claims with which it was written. One that the manifest has
//! since deleted or given another kind is retired, and enters a table before that file is written again.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;
use harness_core::Size;
use harness_core::claims::{Evidence, Kind, RetiredClaim};
use harness_core::manifest::Manifest;
use harness_formats::csv;
use harness_report::{ReportError, write_atomically};
use serde::Deserialize;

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
                    || self.reservations.iter().any(|it| it.name == *id)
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

/// Returns the claims that the table or the full-size report has as main claims, and the manifest has not.
pub(super) fn read(project: &Project, manifest: &Manifest) -> Result<Retired, ReportError> {
    if manifest.statements.is_empty() {
        return Ok(Retired::new());
    }
    let slug = &manifest.paper.slug;
    let mut retired = read_table(&table_path(project, slug))?;

    // The report may be missing, and `check` names a damaged one.
    let path = committed_folder(project, Size::Paper, slug).join("conclusion.json");
    let bytes = fs::read(path).unwrap_or_default();
    let written: WrittenConclusion = serde_json::from_slice(&bytes).unwrap_or_default();
    retired.extend(written.main_claims());

    retired.retain(|id, _| {
        manifest
            .claim(id)
            .is_none_or(|it| it.kind != Kind::Headline)
    });
    Ok(retired)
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
        retired.insert(row.text("claim")?.to_owned(), claim);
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
