//! Types that describe the tables and keys of the manifest format.

/// A table with known keys.
#[derive(Clone, Copy, Debug)]
pub struct Form {
    /// Its name in error messages.
    pub title: &'static str,
    /// Its description.
    pub description: &'static str,
    /// Its keys.
    pub keys: &'static [Key],
}

/// A key of a table.
#[derive(Clone, Copy, Debug)]
pub struct Key {
    /// Its name.
    pub name: &'static str,
    /// The type of its value.
    pub kind: Kind,
    /// Whether it is required.
    pub requirement: Requirement,
    /// Its description.
    pub description: &'static str,
    /// An example value, in TOML.
    pub example: &'static str,
    /// The statistics that allow this key; empty means all.
    pub with: &'static [&'static str],
}

/// Whether a key is required, and its default otherwise.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Requirement {
    /// Always required.
    Required,
    /// Required unless something else is given.
    Unless(&'static str),
    /// Optional, with this default.
    Default(&'static str),
    /// Optional, without a default.
    Optional,
}

/// The type of a key's value.
#[derive(Clone, Copy, Debug)]
pub enum Kind {
    /// A non-empty string.
    Text,
    /// A single-line string.
    Line,
    /// Lower-case letters, digits and hyphens.
    Name,
    /// One of these words.
    Words(&'static [&'static str]),
    /// A boolean.
    Flag,
    /// Any number.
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
    /// A table with known keys.
    Table(&'static Form),
    /// Any of these.
    Either(&'static [Kind]),
}

impl Form {
    /// Returns the key with this name.
    pub fn key(&self, name: &str) -> Option<&'static Key> {
        self.keys.iter().find(|key| key.name == name)
    }
}

/// Creates a required key.
pub const fn required(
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
pub const fn optional(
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
    #[must_use]
    pub const fn or(self, default: &'static str) -> Self {
        Self {
            requirement: Requirement::Default(default),
            ..self
        }
    }

    /// Makes the key required unless `other` is given.
    #[must_use]
    pub const fn unless(self, other: &'static str) -> Self {
        Self {
            requirement: Requirement::Unless(other),
            ..self
        }
    }

    /// Restricts the key to these statistics.
    #[must_use]
    pub const fn with(self, statistics: &'static [&'static str]) -> Self {
        Self {
            with: statistics,
            ..self
        }
    }
}
