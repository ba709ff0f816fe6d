//! Types that describe the tables and keys of the manifest format.

/// A table with known keys.
#[derive(Debug)]
pub(in crate::manifest) struct Form {
    /// Its name in error messages.
    pub(in crate::manifest) title: &'static str,
    /// Its description.
    pub(in crate::manifest) description: &'static str,
    pub(in crate::manifest) keys: &'static [Key],
}

/// A key of a table.
#[derive(Debug)]
pub(in crate::manifest) struct Key {
    pub(in crate::manifest) name: &'static str,
    pub(in crate::manifest) kind: Kind,
    pub(in crate::manifest) requirement: Requirement,
    /// Its description.
    pub(in crate::manifest) description: &'static str,
    /// An example value, in TOML.
    pub(in crate::manifest) example: &'static str,
    /// The statistics that allow this key; empty means all.
    pub(in crate::manifest) with: &'static [&'static str],
}

/// Whether a key is required, and its default otherwise.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::manifest) enum Requirement {
    Required,
    /// Required unless something else is given.
    Unless(&'static str),
    /// Optional, with this default.
    Default(&'static str),
    /// Optional, without a default.
    Optional,
}

/// The type of a key's value.
#[derive(Debug)]
pub(in crate::manifest) enum Kind {
    /// A non-empty string.
    Text,
    /// A single-line string.
    Line,
    /// Lower-case letters, digits and hyphens.
    Name,
    /// One of these words.
    Words(&'static [&'static str]),
    Flag,
    Number,
    /// An integer with this minimum.
    Integer(i64),
    /// An axis value: a number, a word or a boolean.
    Value,
    /// A table whose keys the author chooses.
    Map(&'static Kind),
    /// An array.
    List(&'static Kind),
    /// A single value or an array.
    OneOrMore(&'static Kind),
    /// One value for all sizes, or a table of values by size that starts at `smoke`.
    Sizes(&'static Kind),
    Table(&'static Form),
    /// Any of these.
    Either(&'static [Kind]),
}

impl Form {
    /// Returns the key with this name.
    pub(in crate::manifest) fn key(&self, name: &str) -> Option<&'static Key> {
        self.keys.iter().find(|key| key.name == name)
    }
}

/// Creates a required key.
pub(super) const fn required(
    name: &'static str,
    kind: Kind,
    description: &'static str,
    example: &'static str,
) -> Key {
    Key {
        name,
        kind,
        requirement: Requirement::Required,
        description,
        example,
        with: &[],
    }
}

/// Creates an optional key.
pub(super) const fn optional(
    name: &'static str,
    kind: Kind,
    description: &'static str,
    example: &'static str,
) -> Key {
    Key {
        requirement: Requirement::Optional,
        ..required(name, kind, description, example)
    }
}

impl Key {
    /// Sets the default.
    pub(super) const fn or(self, default: &'static str) -> Self {
        Self {
            requirement: Requirement::Default(default),
            ..self
        }
    }

    /// Makes the key required unless `other` is given.
    pub(super) const fn unless(self, other: &'static str) -> Self {
        Self {
            requirement: Requirement::Unless(other),
            ..self
        }
    }

    /// Restricts the key to these statistics.
    pub(super) const fn with(self, statistics: &'static [&'static str]) -> Self {
        Self {
            with: statistics,
            ..self
        }
    }
}

/// Returns a form and all forms reachable from it, each once, in key order.
pub(super) fn forms(first: &'static Form) -> Vec<&'static Form> {
    let mut forms = Vec::new();
    add_form(first, &mut forms);
    forms
}

fn add_form(form: &'static Form, forms: &mut Vec<&'static Form>) {
    if forms.iter().any(|other| other.title == form.title) {
        return;
    }
    forms.push(form);
    for key in form.keys {
        add_forms_of(&key.kind, forms);
    }
}

fn add_forms_of(kind: &'static Kind, forms: &mut Vec<&'static Form>) {
    match kind {
        Kind::Map(inner) | Kind::List(inner) | Kind::OneOrMore(inner) | Kind::Sizes(inner) => {
            add_forms_of(inner, forms);
        }
        Kind::Either(kinds) => kinds.iter().for_each(|kind| add_forms_of(kind, forms)),
        Kind::Table(form) => add_form(form, forms),
        _ => {}
    }
}
