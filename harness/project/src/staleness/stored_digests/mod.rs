//! Pins the digests that users have committed in `inputs.json`, stability tables and confirmations.
//!
//! A failure here means that their reports would become stale, so fix the code and leave the JSON files as they are.
//! A new key must change no digest while it is unset. Pin its digests with a new manifest.

use harness_core::claims::{Measured, Measurement, RowKind};
use harness_core::manifest;
use harness_core::{Axes, Size};
use harness_study_core::StudyPlugin;
use serde_json::{Value, json};

use crate::records::digest::{digest, legacy_digest, without_controls};
use crate::records::evidence::confirmation::legacy::frozen_digest;
use crate::staleness::definition::Definition;

/// Returns one measurement of each kind, in a group that has each kind of axis value.
fn measurements() -> Vec<Measurement> {
    let group = Axes::new()
        .with("method", "naïve \"SGD\"")
        .with("rate", 1e-7)
        .with("shift", -2)
        .with("warm", true);
    let numbers = [1.0, -0.0, 0.1, 1e-4, 9e-5, 1e16, f64::INFINITY, f64::NAN].map(Measured::Number);
    let reason = "it's\ta\nreason: x̄";
    let others = [
        Measured::Worst(reason.into()),
        Measured::OutOfBudget(reason.into()),
        Measured::Absent(reason.into()),
        Measured::Failed(reason.into()),
        Measured::NotComputable(reason.into()),
    ];

    (0..)
        .zip(numbers.into_iter().chain(others))
        .map(|(replicate, value)| Measurement {
            claim: "C1".to_owned(),
            test: "last".to_owned(),
            group: group.clone(),
            kind: RowKind::Claim,
            replicate,
            value,
        })
        .collect()
}

fn assert_pinned(text: &str, pinned: &str) {
    let manifest = manifest::parse_with("pinned/paper.toml", text, &[&StudyPlugin])
        .unwrap_or_else(|error| panic!("{error}"));
    let stripped = without_controls(&manifest);
    let digests = json!({
        "quick": Definition::of(&manifest, Size::Quick),
        "full": Definition::of(&manifest, Size::Paper),
        "confirmation": frozen_digest(&manifest),
        "stability": digest(&stripped, Size::Paper, &measurements()),
        "legacy-stability": legacy_digest(&stripped, Size::Quick, &measurements()),
    });

    let pinned: Value = serde_json::from_str(pinned).unwrap();
    assert!(digests == pinned, "the digests are now {digests}");
}

#[test]
fn a_worker_keeps_its_digests() {
    assert_pinned(include_str!("worker.toml"), include_str!("worker.json"));
}

#[test]
fn a_study_of_printed_metrics_keeps_its_digests() {
    assert_pinned(include_str!("printing.toml"), include_str!("printing.json"));
}

#[test]
fn a_study_of_tasks_keeps_its_digests() {
    assert_pinned(include_str!("tasks.toml"), include_str!("tasks.json"));
}
