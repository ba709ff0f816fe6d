//! Parses axis values from the command line. For a paper this is [`Value::parse`].

use harness_core::manifest::Manifest;
use harness_core::manifest::plugin::TypedValue;
use harness_core::{Size, Value};

/// Parses a value of `--set`.
pub(crate) fn replace_value(manifest: &mut Manifest, size: Size, axis: &str, text: &str) -> Value {
    parse(manifest, size, axis, TypedValue::Replacing(text))
}

/// Parses a value of `--case`.
pub(crate) fn add_value(manifest: &mut Manifest, size: Size, axis: &str, text: &str) -> Value {
    parse(manifest, size, axis, TypedValue::Added(text))
}

fn parse(manifest: &mut Manifest, size: Size, axis: &str, typed: TypedValue<'_>) -> Value {
    match &mut manifest.table {
        Some(table) => table.read_value(&manifest.experiments, size, axis, typed),
        None => Value::parse(typed.text()),
    }
}
