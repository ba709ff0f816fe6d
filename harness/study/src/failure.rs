//! The ways in which a run of a script can fail.

use harness_core::manifest::Study;

/// Why a run has no result. Each message may end with the script's last lines and its command.
#[derive(Debug)]
pub(super) enum Failure {
    Interrupted,
    /// The study has stopped, for this reason, so the run was not started.
    Halted(String),
    /// The script ended with an error or ran out of time, as a diverging one may.
    Crash(String),
    /// The script could not start, or lacks a package, a file or a port.
    Broken(String),
    /// The script's output lacks a metric.
    Unreadable(String),
    /// No further run can give a usable result.
    Fatal(String),
}

impl Failure {
    pub(super) fn message(&self) -> &str {
        match self {
            Self::Interrupted => "",
            Self::Halted(text)
            | Self::Crash(text)
            | Self::Broken(text)
            | Self::Unreadable(text)
            | Self::Fatal(text) => text,
        }
    }

    /// Appends to the message.
    pub(super) fn with(mut self, details: &str) -> Self {
        if let Self::Crash(text) | Self::Broken(text) | Self::Unreadable(text) | Self::Fatal(text) =
            &mut self
        {
            text.push_str(details);
        }
        self
    }

    /// Returns whether two runs failed in the same way. Only the type of an exception counts, because its text may
    /// quote the setting.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        let gist = |message: &str| {
            let short = Study::short_failure(message).unwrap_or_default();
            let (problem, printed) = short.split_once("; it printed: ").unwrap_or((&short, ""));
            format!("{problem}{}", printed.split(':').next().unwrap_or_default())
                .replace(char::is_numeric, "")
        };
        match (self, other) {
            (Self::Unreadable(_), Self::Unreadable(_)) => true,
            (Self::Crash(a), Self::Crash(b)) | (Self::Broken(a), Self::Broken(b)) => {
                gist(a) == gist(b)
            }
            _ => false,
        }
    }
}
