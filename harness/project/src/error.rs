//! Errors are [`anyhow::Error`]s with a complete message; [`ErrorKind`] classifies them.

use anyhow::Result;
use harness_performance::PerformanceError;
use harness_scheduler::{EngineError, StoreError};

/// The cause of an error, as far as a caller can act on it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ErrorKind {
    /// The request, a manifest or an input file is invalid.
    Usage,
    /// The [stop flag](crate::Monitor::stop_flag) was set. Finished cells are cached.
    Interrupted,
    /// Anything else, such as a full disk.
    Other,
}

impl ErrorKind {
    /// Classifies an error returned by this crate.
    pub fn of(error: &anyhow::Error) -> Self {
        if error.is::<Interrupted>() {
            return Self::Interrupted;
        }
        if matches!(error.downcast_ref(), Some(EngineError::Store(_))) {
            return Self::Other;
        }
        let performance = error.downcast_ref::<PerformanceError>();
        let is_usage = performance.is_some_and(PerformanceError::is_wrong_input)
            || error.is::<UsageError>()
            || error.is::<EngineError>() && !error.is::<StoreError>();
        if is_usage { Self::Usage } else { Self::Other }
    }
}

/// An error in the user's input.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct UsageError(pub(crate) String);

/// A run that was stopped. The message says how to continue.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct Interrupted(pub(crate) String);

/// Fails with an error of kind [`ErrorKind::Usage`].
pub fn usage_error<T>(message: impl Into<String>) -> Result<T> {
    Err(UsageError(message.into()).into())
}

/// Formats an error with its causes, without repeating any.
pub fn error_text(error: &anyhow::Error) -> String {
    let mut text = String::new();
    for cause in error.chain().map(ToString::to_string) {
        if text.contains(&cause) {
            continue;
        }
        if !text.is_empty() {
            text.push_str(": ");
        }
        text.push_str(&cause);
    }
    if text.starts_with("error") {
        text
    } else {
        format!("error: {text}")
    }
}

/// The maximum number of alternatives that a message lists.
const MAX_SHOWN: usize = 40;

/// A suggestion replaces a list that is longer than this.
const MAX_SHOWN_WITH_HINT: usize = 8;

/// Formats the message for an unknown name, with the nearest match and the allowed names.
pub fn unknown(kind: &str, given: &str, allowed: &[&str]) -> String {
    let near = harness_core::diagnostics::nearest(given, allowed.iter().copied());
    let containing: Vec<&str> = allowed
        .iter()
        .copied()
        .filter(|name| name.contains(given))
        .collect();
    let suggestion = match containing[..] {
        [only] => near.or(Some(only)),
        _ => near,
    };
    let hint = match suggestion {
        Some(name) if allowed.len() > MAX_SHOWN_WITH_HINT => {
            return format!("unknown {kind} `{given}`; did you mean `{name}`?");
        }
        Some(name) => format!("did you mean `{name}`? "),
        None => String::new(),
    };

    let (shown, rest) = allowed.split_at(allowed.len().min(MAX_SHOWN));
    let rest = match rest.len() {
        0 => String::new(),
        count => format!(" and {count} more"),
    };
    let shown = shown.join(", ");
    format!("unknown {kind} `{given}`; {hint}allowed: {shown}{rest}")
}

#[cfg(test)]
mod tests {
    use std::io;

    use super::*;

    #[test]
    fn an_error_says_everything_once() {
        use anyhow::Context as _;
        let gone = || io::Error::other("gone");
        let twice = Err::<(), _>(gone()).context("cannot read x: gone");
        assert_eq!(
            error_text(&twice.expect_err("gone")),
            "error: cannot read x: gone"
        );
        let chain = Err::<(), _>(gone()).context("cannot read x");
        assert_eq!(
            error_text(&chain.expect_err("gone")),
            "error: cannot read x: gone"
        );
        assert_eq!(
            error_text(&anyhow::anyhow!("error: a typo")),
            "error: a typo"
        );
    }
}
