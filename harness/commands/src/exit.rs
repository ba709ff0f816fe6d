//! Exit statuses.

/// The status of a command that returned no error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    /// Exit code 0.
    Success,
    /// Exit code 1: a difference, a failed cell or a vacuous claim (one that could not fail).
    Difference,
    /// Exit code 128 plus the number of the signal.
    Interrupted,
}

impl Status {
    /// Returns [`Self::Success`] or [`Self::Difference`].
    pub const fn success_if(is_success: bool) -> Self {
        if is_success {
            Self::Success
        } else {
            Self::Difference
        }
    }
}
