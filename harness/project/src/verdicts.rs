//! The verdicts stated in a report's `claims.json`.

use std::collections::BTreeMap;
use std::path::Path;

use serde_json::Value;

/// Verdicts by claim, as a report's `claims.json` states them.
pub type Verdicts = BTreeMap<String, String>;

/// Those that `claims.json` states; none if the text is no such file.
fn stated(text: &str) -> Verdicts {
    let value: Value = serde_json::from_str(text).unwrap_or_default();
    let claims = value["claims"].as_array().into_iter().flatten();
    let word = |claim: &Value, key: &str| claim[key].as_str().map(str::to_owned);
    claims
        .filter_map(|claim| Some((word(claim, "id")?, word(claim, "verdict")?)))
        .collect()
}

/// Those of a report on disk; none if there is no such report.
pub(crate) fn verdicts(folder: &Path) -> Verdicts {
    stated(&std::fs::read_to_string(folder.join("claims.json")).unwrap_or_default())
}
