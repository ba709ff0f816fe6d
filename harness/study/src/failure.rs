//! The ways in which a run of a script can fail.

/// Why a run has no result. Each message may end with the script's last lines and its command.
#[derive(Debug)]
pub(super) enum Failure {
    Interrupted,
    /// The study has stopped, for this reason, so the run was not started.
    Halted(String),
    /// The script ended with an error or ran out of time, as a diverging one may.
    Crash(String, Cause),
    /// The script could not start, or lacks a package, a file or a port.
    Broken(String, Cause),
    /// The script's output lacks a metric.
    Unreadable(String),
    /// No further run can give a usable result.
    Fatal(String),
}

/// How a script ended, and the error that it printed.
#[derive(Debug, Default)]
pub(super) struct Cause {
    ending: String,
    /// Empty if it printed nothing.
    error: String,
}

impl Cause {
    pub(super) fn new(ending: &str, last_lines: &str) -> Self {
        // Hydra ends with advice, after the error.
        let error = last_lines
            .lines()
            .rfind(|line| line.contains("Error"))
            .or_else(|| last_lines.lines().next_back());
        Self {
            ending: ending.to_owned(),
            error: error.unwrap_or_default().trim().to_owned(),
        }
    }

    /// Describes a crash that counts as a divergence. Its numbers are left out, so that runs share the note.
    pub(super) fn note(&self) -> String {
        let cause = if self.error.contains("Error") {
            self.error
                .split(char::is_numeric)
                .next()
                .unwrap_or_default()
        } else {
            &self.ending
        };
        format!(
            "Runs that failed count as diverged: `{}`.",
            cause.trim().replace('`', "")
        )
    }

    /// Keeps only the type of an exception, because its text may quote the setting.
    fn gist(&self) -> String {
        let kind = self.error.split(':').next().unwrap_or_default();
        format!("{}{kind}", self.ending).replace(char::is_numeric, "")
    }
}

impl Failure {
    pub(super) fn message(&self) -> &str {
        match self {
            Self::Interrupted => "",
            Self::Halted(text)
            | Self::Crash(text, _)
            | Self::Broken(text, _)
            | Self::Unreadable(text)
            | Self::Fatal(text) => text,
        }
    }

    /// Appends to the message.
    pub(super) fn with(mut self, details: &str) -> Self {
        if let Self::Crash(text, _)
        | Self::Broken(text, _)
        | Self::Unreadable(text)
        | Self::Fatal(text) = &mut self
        {
            text.push_str(details);
        }
        self
    }

    /// Returns whether two runs failed in the same way.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Unreadable(_), Self::Unreadable(_)) => true,
            (Self::Crash(_, a), Self::Crash(_, b)) | (Self::Broken(_, a), Self::Broken(_, b)) => {
                a.gist() == b.gist()
            }
            _ => false,
        }
    }
}
