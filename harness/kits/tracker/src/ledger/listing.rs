//! The fingerprint of a folder's names, from which single names can be left out later.

use std::collections::BTreeSet;

use crate::fingerprint::of_names;

/// The start of the fingerprint, which is followed by a digest of each name.
const NAMES: &str = "names";

fn digest(name: &str) -> String {
    blake3::hash(name.as_bytes()).to_hex()[..12].to_owned()
}

/// A folder's present names, and those that the program has ever written there.
pub(crate) struct Listing {
    pub(crate) names: Vec<String>,
    pub(crate) outputs: Vec<String>,
}

impl Listing {
    fn digests(names: &[String]) -> BTreeSet<String> {
        names.iter().map(|name| digest(name)).collect()
    }

    pub(crate) fn fingerprint(&self) -> String {
        let digests = &Self::digests(&self.names) - &Self::digests(&self.outputs);
        let words: Vec<_> = [NAMES.to_owned()].into_iter().chain(digests).collect();
        words.join(" ")
    }

    /// Returns whether only the program's own output has appeared or gone since a fingerprint was taken.
    pub(crate) fn matches(&self, fingerprint: &str) -> bool {
        // Version 0.15 stored one digest of all names.
        let Some(old) = fingerprint.strip_prefix(NAMES) else {
            return of_names(self.names.clone()) == fingerprint;
        };
        let old: BTreeSet<String> = old.split_whitespace().map(str::to_owned).collect();
        (&old ^ &Self::digests(&self.names)).is_subset(&Self::digests(&self.outputs))
    }
}
