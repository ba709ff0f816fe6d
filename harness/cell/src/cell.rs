//! The cell, which is the smallest unit of work, and its identifier.

use std::cmp::Ordering;
use std::fmt;
use std::ops::Deref;
use std::sync::Arc;

use crate::axes::Axes;

/// The name of a paper or an experiment, reference-counted so that cells can share it.
#[derive(Clone, Eq)]
pub struct Name(Arc<str>);

impl Name {
    /// Returns the name as a string slice.
    pub fn as_str(&self) -> &str {
        self
    }
}

impl Deref for Name {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

impl Ord for Name {
    fn cmp(&self, other: &Self) -> Ordering {
        if Arc::ptr_eq(&self.0, &other.0) {
            Ordering::Equal
        } else {
            self.0.cmp(&other.0)
        }
    }
}

impl PartialOrd for Name {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Name {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl PartialEq<str> for Name {
    fn eq(&self, other: &str) -> bool {
        **self == *other
    }
}

impl PartialEq<&str> for Name {
    fn eq(&self, other: &&str) -> bool {
        **self == **other
    }
}

impl PartialEq<String> for Name {
    fn eq(&self, other: &String) -> bool {
        **self == **other
    }
}

impl PartialEq<Name> for String {
    fn eq(&self, other: &Name) -> bool {
        **self == **other
    }
}

impl From<&str> for Name {
    fn from(text: &str) -> Self {
        Self(text.into())
    }
}

impl From<String> for Name {
    fn from(text: String) -> Self {
        Self(text.into())
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&**self, f)
    }
}

impl fmt::Debug for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&**self, f)
    }
}

/// A unit of work. Its result is a pure function of these four fields, the root seed and the data.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Cell {
    /// The paper's slug.
    pub paper: Name,
    /// The experiment's name.
    pub experiment: Name,
    /// One value for every axis of the experiment.
    pub axes: Axes,
    /// The zero-based replicate index.
    pub replicate: u32,
}

impl Cell {
    /// Returns the cell's identifier: a hash of names and canonical values, independent of their
    /// order in the manifest.
    pub fn id(&self) -> CellId {
        let mut hasher = blake3::Hasher::new_derive_key("optimisation-claims cell v1");
        for part in [&*self.paper, &*self.experiment, &*self.axes.to_string()] {
            hash_text(&mut hasher, part);
        }
        hasher.update(&self.replicate.to_le_bytes());
        CellId(*hasher.finalize().as_bytes())
    }
}

/// Formats as `paper/experiment axis=value … replicate=3`.
impl fmt::Display for Cell {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{}/{} {} replicate={}",
            self.paper, self.experiment, self.axes, self.replicate
        )
    }
}

/// Hashes a string with a length prefix, so that different lists of strings never yield the same
/// bytes.
pub fn hash_text(hasher: &mut blake3::Hasher, text: &str) {
    hasher.update(&(text.len() as u64).to_le_bytes());
    hasher.update(text.as_bytes());
}

/// A cell's identifier, displayed in hexadecimal. The first twelve digits are its short form.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct CellId(pub [u8; 32]);

impl CellId {
    /// Returns the twelve-digit prefix used to display and select a cell.
    pub fn short(&self) -> String {
        self.to_string()[..12].to_owned()
    }
}

impl fmt::Display for CellId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

impl fmt::Debug for CellId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "CellId({})", self.short())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn identity_is_by_name_and_value() {
        let cell = |axes: Axes, replicate| Cell {
            paper: "p".into(),
            experiment: "e".into(),
            axes,
            replicate,
        };
        let one = cell(Axes::new().with("a", 1).with("b", "x"), 0).id();
        assert_eq!(one, cell(Axes::new().with("b", "x").with("a", 1.0), 0).id());
        assert_ne!(one, cell(Axes::new().with("a", 1).with("b", "x"), 1).id());
        assert_ne!(one, cell(Axes::new().with("a", 1).with("b", "y"), 0).id());
    }
}
