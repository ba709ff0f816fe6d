//! The text that is hashed into committed digests.
//!
//! Users commit digests of their manifests and measurements, so this text is a stored format: one other byte makes
//! their reports stale. It resembles Rust's derived `Debug` output, which the first releases hashed. That output is
//! not stable, and changes when a field is renamed, so every name and separator is written out here. Only numbers and
//! strings are formatted by the standard library.
//!
//! To cover a new manifest key, append its text only if the key is set. The tests in
//! `project/src/staleness/stored_digests` pin the resulting digests.

mod model;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

/// A value that can enter a committed digest.
pub trait Encode {
    /// Appends the value's text.
    fn encode(&self, out: &mut String);

    /// Returns the value's text.
    fn encoded(&self) -> String {
        let mut out = String::new();
        self.encode(&mut out);
        out
    }
}

/// Appends `Name(first, second)`.
fn tuple(out: &mut String, name: &str, items: &[&dyn Encode]) {
    out.push_str(name);
    sequence(out, "(", items, ")");
}

/// Appends `Name { field: value, other: value }`.
fn structure(out: &mut String, name: &str, fields: &[(&str, &dyn Encode)]) {
    let entries = fields.iter().map(|(name, value)| Entry(Word(name), value));
    out.push_str(name);
    sequence(out, " { ", entries, " }");
}

/// Appends `{key: value, other: value}`.
fn map(out: &mut String, pairs: impl Iterator<Item = (impl Encode, impl Encode)>) {
    sequence(out, "{", pairs.map(|(key, value)| Entry(key, value)), "}");
}

fn sequence(out: &mut String, open: &str, items: impl IntoIterator<Item: Encode>, close: &str) {
    out.push_str(open);
    for (index, item) in items.into_iter().enumerate() {
        if index > 0 {
            out.push_str(", ");
        }
        item.encode(out);
    }
    out.push_str(close);
}

/// Text without quotes.
struct Word<'a>(&'a str);

impl Encode for Word<'_> {
    fn encode(&self, out: &mut String) {
        out.push_str(self.0);
    }
}

/// A key or a field name, with its value.
struct Entry<K, V>(K, V);

impl<K: Encode, V: Encode> Encode for Entry<K, V> {
    fn encode(&self, out: &mut String) {
        self.0.encode(out);
        out.push_str(": ");
        self.1.encode(out);
    }
}

macro_rules! encode_as_literal {
    ($($primitive:ty),+) => {$(
        impl Encode for $primitive {
            fn encode(&self, out: &mut String) {
                // Writing to a string cannot fail.
                let _ = write!(out, "{self:?}");
            }
        }
    )+};
}

encode_as_literal!(bool, u32, u64, i64, f64, str, String);

impl<T: Encode + ?Sized> Encode for &T {
    fn encode(&self, out: &mut String) {
        (**self).encode(out);
    }
}

impl<T: Encode> Encode for Option<T> {
    fn encode(&self, out: &mut String) {
        match self {
            Some(value) => tuple(out, "Some", &[value]),
            None => out.push_str("None"),
        }
    }
}

impl<T: Encode> Encode for Vec<T> {
    fn encode(&self, out: &mut String) {
        sequence(out, "[", self, "]");
    }
}

impl<T: Encode> Encode for BTreeSet<T> {
    fn encode(&self, out: &mut String) {
        sequence(out, "{", self, "}");
    }
}

impl<K: Encode, V: Encode> Encode for BTreeMap<K, V> {
    fn encode(&self, out: &mut String) {
        map(out, self.iter());
    }
}

impl<A: Encode, B: Encode> Encode for (A, B) {
    fn encode(&self, out: &mut String) {
        tuple(out, "", &[&self.0, &self.1]);
    }
}

impl<A: Encode, B: Encode, C: Encode> Encode for (A, B, C) {
    fn encode(&self, out: &mut String) {
        tuple(out, "", &[&self.0, &self.1, &self.2]);
    }
}

impl<A: Encode, B: Encode, C: Encode, D: Encode> Encode for (A, B, C, D) {
    fn encode(&self, out: &mut String) {
        tuple(out, "", &[&self.0, &self.1, &self.2, &self.3]);
    }
}
