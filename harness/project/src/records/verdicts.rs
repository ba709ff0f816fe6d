//! The verdicts stated in a report's `claims.json`.

use std::collections::BTreeMap;
use std::path::Path;

use serde_json::Value;

/// Verdicts by claim, as a report's `claims.json` states them.
pub type Verdicts = BTreeMap<String, String>;

/// Parses the verdicts in a `claims.json`; empty if the text is invalid.
pub(crate) fn parse_verdicts(text: &str) -> Verdicts {
    parse_texts(text, "verdict")
}

/// Parses the text that each claim has under a key.
pub(crate) fn parse_texts(text: &str, key: &str) -> BTreeMap<String, String> {
    let value: Value = serde_json::from_str(text).unwrap_or_default();
    let claims = value["claims"].as_array().into_iter().flatten();
    let word = |claim: &Value, key: &str| claim[key].as_str().map(str::to_owned);
    claims
        .filter_map(|claim| Some((word(claim, "id")?, word(claim, key)?)))
        .collect()
}

/// Reads a report's verdicts; empty if there is no report.
pub(crate) fn verdicts(folder: &Path) -> Verdicts {
    parse_verdicts(&std::fs::read_to_string(folder.join("claims.json")).unwrap_or_default())
}
