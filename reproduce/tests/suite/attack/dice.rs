//! Seeded random choices and mutations.

use std::ops::Range;

/// Fragments of malformed input, separated by `|`.
const PIECES: &str = "|0|-1|1e400|nan|inf|true|[]|{}|\"\"|= =|]|}|,|\n|\r\n|\u{feff}|\u{0}|é|\u{1b}[2J|#|:|\
                      1979-05-27|99999999999999999999";

/// The random number generator of one trial.
pub(crate) struct Dice(u64);

impl Dice {
    /// Creates an independent generator for each seed, kind and trial number.
    pub(crate) fn new(seed: u64, kind: &str, number: u64) -> Self {
        let mut dice = Self(seed);
        for part in kind.bytes().map(u64::from).chain([number]) {
            dice.0 = dice.next() ^ part;
        }
        dice
    }

    /// Returns the next output of `SplitMix64`.
    pub(crate) fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    /// Returns a number below `count`, which must be positive.
    pub(crate) fn below(&mut self, count: usize) -> usize {
        (self.next() % count as u64) as usize
    }

    pub(crate) fn one_of<'a, T>(&mut self, items: &'a [T]) -> &'a T {
        &items[self.below(items.len())]
    }

    /// Applies one to four mutations: a flipped bit, a deletion, a duplication, zeros, truncation, foreign syntax,
    /// or a word copied from elsewhere.
    pub(super) fn damaged(&mut self, bytes: &[u8]) -> Vec<u8> {
        let mut bytes = bytes.to_vec();
        for _ in 0..=self.below(4) {
            let begin = self.below(bytes.len() + 1);
            let length = 1 << self.below(8);
            let range = begin..(begin + self.below(length) + 1).min(bytes.len());
            let elsewhere = self.below(bytes.len() + 1);
            match self.below(8) {
                0 if begin < bytes.len() => bytes[begin] ^= 1 << self.below(8),
                1 => drop(bytes.drain(range)),
                2 => {
                    let piece = bytes[range].to_vec();
                    bytes.splice(elsewhere..elsewhere, piece);
                }
                3 => bytes[range].fill(0),
                4 if self.below(4) == 0 => bytes.truncate(begin),
                5 => {
                    let pieces: Vec<&str> = PIECES.split('|').collect();
                    bytes.splice(begin..begin, self.one_of(&pieces).bytes());
                }
                _ => {
                    let word = bytes[word_at(&bytes, elsewhere)].to_vec();
                    bytes.splice(word_at(&bytes, begin), word);
                }
            }
        }
        bytes
    }

    /// Like `damaged`, for text.
    pub(super) fn damaged_text(&mut self, text: &str) -> String {
        String::from_utf8_lossy(&self.damaged(text.as_bytes())).into_owned()
    }
}

/// Returns the range of the word around an offset.
fn word_at(bytes: &[u8], offset: usize) -> Range<usize> {
    let is_between = |byte: &u8| b" \n,:=".contains(byte);
    let begin = bytes[..offset].iter().rposition(is_between);
    let end = bytes[offset..].iter().position(is_between);
    begin.map_or(0, |before| before + 1)..end.map_or(bytes.len(), |length| offset + length)
}
