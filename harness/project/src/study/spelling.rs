//! Passes axis values from the command line to a study's script as they were typed, since `1.0` and `1` may mean
//! different things to it.

use harness_core::manifest::{Manifest, Study};
use harness_core::{Size, Value};

/// Parses a value of `--set`, and records its spelling if the manifest is a study.
pub(crate) fn replace_value(manifest: &mut Manifest, size: Size, axis: &str, text: &str) -> Value {
    let value = parse(&known_values(manifest, size, axis), text);
    if manifest.worker.is_some() {
        manifest.edit(|_, annotations| {
            let mut axes = annotations
                .study
                .iter_mut()
                .flat_map(|study| &mut study.axes);
            if let Some(field) = axes.find(|field| field.name == axis) {
                field.spellings.insert(value.to_string(), text.to_owned());
            }
        });
    }
    value
}

/// Parses a value of `--case`. One that other cases have too keeps their spelling.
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
