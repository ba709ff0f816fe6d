//! Passes axis values from the command line to a study's script as they were typed, since `1.0` and `1` may mean
//! different things to it. A value that is pasted from our output must still find its runs.

use harness_core::manifest::{Manifest, ManifestKind, Study};
use harness_core::{Size, Value};

/// Parses a value of `--set`, and records its spelling if the manifest is a study.
pub(crate) fn replace_value(manifest: &mut Manifest, size: Size, axis: &str, text: &str) -> Value {
    let value = parse(&known_values(manifest, size, axis), text);
    if let ManifestKind::Study(study) = &mut manifest.kind {
        record_spelling(study, axis, &value, text);
    }
    value
}

/// Records that the script must receive `value` as it was `typed`. If the text could have been
/// pasted from a report, the manifest's spelling is kept, so that the existing runs are found.
fn record_spelling(study: &mut Study, axis: &str, value: &Value, typed: &str) {
    let Some(field) = study.axes.iter_mut().find(|field| field.name == axis) else {
        return;
    };
    let shown = value.to_string();
    let is_fraction = matches!(value, Value::Float(_));

    // `0.001` means the manifest's `1e-3`, and `1000` its `1e3`, but `1` does not mean `1.0`.
    if field.spellings.contains_key(&shown) && typed == field.format_value(value) {
        return;
    }
    field.spellings.insert(shown.clone(), typed.to_owned());

    // The manifest does not know this spelling, so the report has to show it.
    if is_fraction && typed != shown {
        study.names.entry(shown).or_insert_with(|| typed.to_owned());
    }
}

/// Parses a value of `--case`. If the manifest already has the value, its spelling is kept.
pub(crate) fn add_value(manifest: &mut Manifest, size: Size, axis: &str, text: &str) -> Value {
    let known = known_values(manifest, size, axis);
    match parse(&known, text) {
        value if known.contains(&value) => value,
        _ => replace_value(manifest, size, axis, text),
    }
}

/// Returns the values that a study's manifest gives an axis.
fn known_values(manifest: &Manifest, size: Size, axis: &str) -> Vec<Value> {
    let spec = manifest.experiment(Study::EXPERIMENT);
    spec.map_or_else(Vec::new, |spec| spec.axis_values(axis, size))
}

/// Parses a value. It stays text if the manifest quotes it, as in `"3.10"`.
fn parse(known: &[Value], text: &str) -> Value {
    let quoted = known.iter().find(|value| value.as_text() == Some(text));
    quoted.cloned().unwrap_or_else(|| Value::parse(text))
}
