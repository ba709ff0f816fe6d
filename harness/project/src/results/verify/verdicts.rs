//! Explains why a stored verdict differs from the one that this version gives on the same runs.

use serde::Deserialize;

/// The part of `claims.json` that every release has written.
#[derive(Default, Deserialize)]
struct Verdicts {
    claims: Vec<Judged>,
}

#[derive(Deserialize)]
struct Judged {
    id: String,
    verdict: String,
    reason: Option<String>,
}

/// Returns a sentence for each claim whose verdict differs between two texts of `claims.json`.
pub(super) fn changed_verdicts(stored: &[u8], fresh: &[u8]) -> Vec<String> {
    let parse = |text| serde_json::from_slice::<Verdicts>(text).unwrap_or_default();
    let (stored, fresh) = (parse(stored), parse(fresh));

    let changed = fresh.claims.iter().filter_map(|new| {
        let old = stored.claims.iter().find(|old| old.id == new.id)?;
        let reason = new.reason.as_deref().filter(|reason| !reason.is_empty());
        let reason = reason.map_or(String::new(), |reason| format!(": {reason}"));
        (old.verdict != new.verdict).then(|| {
            format!(
                "{} is stored as {}, but on the same runs this version finds it {}{reason}",
                new.id, old.verdict, new.verdict
            )
        })
    });
    changed.collect()
}
