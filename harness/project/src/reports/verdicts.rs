//! The verdicts stated in a report's `claims.json`.

use std::collections::BTreeMap;
use std::path::Path;

use harness_core::Size;
use serde_json::Value;

use crate::project::Project;
use crate::project::provenance::{committed_text, is_modified};

/// Verdicts by claim, as a report's `claims.json` states them.
pub type Verdicts = BTreeMap<String, String>;

/// Parses the verdicts in a `claims.json`; empty if the text is invalid.
fn parse_verdicts(text: &str) -> Verdicts {
    let value: Value = serde_json::from_str(text).unwrap_or_default();
    let claims = value["claims"].as_array().into_iter().flatten();
    let word = |claim: &Value, key: &str| claim[key].as_str().map(str::to_owned);
    claims
        .filter_map(|claim| Some((word(claim, "id")?, word(claim, "verdict")?)))
        .collect()
}

/// Reads a report's verdicts; empty if there is no report.
pub(crate) fn verdicts(folder: &Path) -> Verdicts {
    parse_verdicts(&std::fs::read_to_string(folder.join("claims.json")).unwrap_or_default())
}

/// The verdicts with which a run is compared.
#[derive(Debug, Default)]
pub(crate) struct Baseline {
    pub(crate) verdicts: Verdicts,
    /// Whether they come from Git or the release, and not from the files of an earlier run.
    pub(crate) is_committed: bool,
}

impl Baseline {
    /// Reads a paper's verdicts from the release or from `HEAD`, or else from its report on disk.
    pub(crate) fn read(project: &Project, size: Size, slug: &str) -> Self {
        let on_disk = |is_committed| Self {
            verdicts: verdicts(&project.reports(size).join(slug)),
            is_committed,
        };
        if project.is_release() {
            return on_disk(true);
        }
        let path = format!("reports/{}/{slug}/claims.json", size.name());
        committed_text(&project.root, &path).map_or_else(
            || on_disk(false),
            |text| Self {
                verdicts: parse_verdicts(&text),
                is_committed: true,
            },
        )
    }
}

/// Warns that a report on disk, with which `verify` compares, is no longer the committed one.
pub(crate) fn warn_if_rewritten(project: &Project, size: Size, slug: &str) {
    let folder = format!("reports/{}/{slug}", size.name());
    if !project.is_release() && is_modified(&project.root, &format!("{folder}/cells.csv")) {
        project.warn(&format!(
            "comparing with the results in {folder}, which differ from those in Git; \
             `git diff HEAD {folder}` shows how"
        ));
    }
}
