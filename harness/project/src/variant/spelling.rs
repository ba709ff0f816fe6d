//! Passes axis values from the command line to a user's script as they were typed, since `1.0` and `1` may mean
//! different things to it. A value that is pasted from our output must still find its runs.

use harness_core::manifest::Manifest;
use harness_core::{Size, Value};

/// Parses a value of `--set`, and records its spelling in the plug-in's table.
pub(crate) fn replace_value(manifest: &mut Manifest, size: Size, axis: &str, text: &str) -> Value {
    let value = parse(&known_values(manifest, size, axis), text);
    if let Some(table) = &mut manifest.table {
        table.record_spelling(axis, &value, text);
    }
    value
}

/// Parses a value of `--case`. If the manifest already has the value, its spelling is kept.
pub(crate) fn add_value(manifest: &mut Manifest, size: Size, axis: &str, text: &str) -> Value {
    let known = known_values(manifest, size, axis);
    match parse(&known, text) {
        value if known.contains(&value) => value,
        _ => replace_value(manifest, size, axis, text),
    }
}

/// Returns the values that the manifest of a script or table gives an axis.
fn known_values(manifest: &Manifest, size: Size, axis: &str) -> Vec<Value> {
    let spec = manifest
        .experiments
        .first()
        .filter(|_| manifest.has_external_runs());
    spec.map_or_else(Vec::new, |spec| spec.axis_values(axis, size))
}

/// Parses a value. It stays text if the manifest quotes it, as in `"3.10"`.
fn parse(known: &[Value], text: &str) -> Value {
    let quoted = known.iter().find(|value| value.as_text() == Some(text));
    quoted.cloned().unwrap_or_else(|| Value::parse(text))
}
