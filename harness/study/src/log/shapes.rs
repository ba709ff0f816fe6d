//! Reuses the analysis of a line for all lines that differ from it only in their digits.
//!
//! A long log repeats a few kinds of line with other numbers. Looking a line up is much faster than capturing the
//! groups of a regular expression in it.

use foldhash::fast::FixedState;
use indexmap::IndexMap;

/// The total length of the shapes that are kept, which bounds the memory for a log whose lines all differ.
const MAX_BYTES: usize = 1 << 24;

/// Results by the shape of a text, which is that text with every digit replaced by 0.
#[derive(Default)]
pub(super) struct Shapes<T> {
    known: IndexMap<Vec<u8>, T, FixedState>,
    bytes: usize,
    /// A buffer for the current key.
    key: Vec<u8>,
}

impl<T> Shapes<T> {
    /// Returns the result for a text's shape and some offsets in it, and computes it if that combination is new.
    pub(super) fn get_or_insert_with(
        &mut self,
        text: &str,
        offsets: impl IntoIterator<Item = usize>,
        compute: impl FnOnce() -> T,
    ) -> &T {
        let mask = |byte: &u8| if byte.is_ascii_digit() { b'0' } else { *byte };
        self.key.clear();
        self.key.extend(text.as_bytes().iter().map(mask));
        self.key.push(b'\n');
        for offset in offsets {
            self.key.extend_from_slice(&offset.to_le_bytes());
        }
        if let Some(index) = self.known.get_index_of(&self.key) {
            return &self.known[index];
        }

        if self.bytes > MAX_BYTES {
            self.known.clear();
            self.bytes = 0;
        }
        self.bytes += self.key.len();
        self.known.entry(self.key.clone()).or_insert_with(compute)
    }
}
