//! The failure of a user's program: a script or a worker.

use std::fmt;
use std::path::PathBuf;

use harness_core::CellError;

/// A failure of a user's program.
///
/// Whatever a program prints may hold secrets. So only the cause becomes the cell's outcome, from which reports are
/// made. The rest goes to [`Progress::finished`](crate::Progress::finished), and is stored nowhere.
#[derive(Clone, Debug, Default)]
pub struct ProgramFailure {
    /// What happened, in words that quote nothing from the program.
    pub cause: String,
    /// Further details, which may quote the program; empty if there are none.
    pub explanation: String,
    /// The last lines that the program printed.
    pub output: String,
    /// The shell command that repeats the run.
    pub command: Option<String>,
    /// The file with the run's complete output.
    pub log: Option<PathBuf>,
}

impl ProgramFailure {
    /// Creates a failure that has only a cause.
    pub fn new(cause: impl Into<String>) -> Self {
        Self {
            cause: cause.into(),
            ..Self::default()
        }
    }

    /// Creates a failure with an explanation.
    pub fn explained(cause: impl Into<String>, explanation: impl Into<String>) -> Self {
        Self {
            explanation: explanation.into(),
            ..Self::new(cause)
        }
    }

    /// Returns the line of the output that most likely names the error; empty if there is no output.
    pub fn error_line(&self) -> &str {
        // Hydra ends with advice, after the error.
        let error = self.output.lines().rfind(|line| line.contains("Error"));
        let line = error.or_else(|| self.output.lines().next_back());
        line.unwrap_or_default().trim()
    }

    /// Returns a text that is the same for failures that differ only in numbers, such as seeds and losses.
    pub fn signature(&self) -> String {
        [&self.cause, &self.explanation, self.error_line()]
            .join("\n")
            .replace(char::is_numeric, "")
    }
}

impl fmt::Display for ProgramFailure {
    /// Formats all parts, for the terminal.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.cause)?;
        if !self.explanation.is_empty() {
            write!(f, ": {}", self.explanation)?;
        }
        for line in self.output.lines() {
            write!(f, "\n    {line}")?;
        }
        if let Some(command) = &self.command {
            write!(f, "\n  to repeat it: {command}")?;
        }
        if let Some(log) = &self.log {
            write!(f, "\n  log: {}", log.display())?;
        }
        Ok(())
    }
}

/// An error that leaves a cell without a result.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// An interruption, or an error of compiled code.
    #[error(transparent)]
    Cell(#[from] CellError),
    /// A failure of a user's program.
    #[error("{0}")]
    Program(Box<ProgramFailure>),
}

impl From<ProgramFailure> for RunError {
    fn from(failure: ProgramFailure) -> Self {
        Self::Program(Box::new(failure))
    }
}
