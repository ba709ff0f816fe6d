//! The declaration that a paper's last bits depend on the processor.

/// The tolerance within which a paper's results agree between processors: `|a − b| ≤ absolute + relative × max(|a|, |b|)`.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct NativeArithmetic {
    /// The tolerated fraction of the larger number.
    pub relative: f64,
    /// The difference that is tolerated besides.
    pub absolute: f64,
}
