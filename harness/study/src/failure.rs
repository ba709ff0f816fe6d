//! The ways in which a run of a script can fail.

use std::io;

use harness_scheduler::ProgramFailure;

/// The start of the cause of a crash that only the log shows.
pub(super) const TRACEBACK: &str = "the script failed, because its log ends in a traceback";

/// Why a run has no result.
#[derive(Debug)]
pub(super) enum Failure {
    Interrupted,
    /// The study has stopped, for this reason, so the run was not started.
    Halted(String),
    /// The script ended with an error, ran out of time or reported a failure, as a diverging one may.
    Crash(Box<ProgramFailure>),
    /// The script could not start, or lacks a package, a file or a port.
    Broken(Box<ProgramFailure>),
    /// The script's output lacks a metric.
    Unreadable(Box<ProgramFailure>),
    /// No further run can give a usable result.
    Fatal(Box<ProgramFailure>),
}

impl Failure {
    pub(super) fn broken(cause: &str, explanation: String) -> Self {
        Self::Broken(ProgramFailure::explained(cause, explanation).into())
    }

    pub(super) fn crash(cause: &str, explanation: String) -> Self {
        Self::Crash(ProgramFailure::explained(cause, explanation).into())
    }

    /// Returns the cause of a crash that only the log shows.
    pub(super) fn traceback(&self) -> Option<&str> {
        match self {
            Self::Crash(details) | Self::Broken(details)
                if details.cause.starts_with(TRACEBACK) =>
            {
                Some(&details.cause)
            }
            _ => None,
        }
    }

    pub(super) fn unreadable(explanation: String) -> Self {
        let cause = "the script's results cannot be read";
        Self::Unreadable(ProgramFailure::explained(cause, explanation).into())
    }

    pub(super) fn fatal(explanation: String) -> Self {
        Self::Fatal(ProgramFailure::explained("the study stopped", explanation).into())
    }

    /// Returns whether two runs failed in the same way.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Unreadable(_), Self::Unreadable(_)) => true,
            (Self::Crash(a), Self::Crash(b)) | (Self::Broken(a), Self::Broken(b)) => {
                gist(a) == gist(b)
            }
            _ => false,
        }
    }
}

/// An I/O error without a more specific message concerns the run's folder, and stops the study.
impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        Self::fatal(format!("cannot write the run's folder: {error}"))
    }
}

/// Returns a failure's cause and the type of its exception, whose text may quote the setting.
fn gist(failure: &ProgramFailure) -> String {
    let kind = failure.error_line().split(':').next().unwrap_or_default();
    format!("{}{kind}", failure.cause).replace(char::is_numeric, "")
}
