//! Collects every problem of a file, so that one message can name them all.

use std::fmt;

/// The number of items that a message lists before it abbreviates.
const LISTED: usize = 12;

/// The problems that prevent a file from being used, and the options that resolve them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Obstacles {
    problems: Vec<String>,
    options: Vec<String>,
    /// Options of which the user must choose one, because each reads the file as something else.
    choices: Vec<String>,
    /// A sentence that follows the problems.
    note: Option<String>,
}

impl Obstacles {
    pub(crate) fn add<T: Into<String>>(
        &mut self,
        problem: String,
        options: impl IntoIterator<Item = T>,
    ) {
        self.problems.push(problem);
        self.options.extend(options.into_iter().map(Into::into));
    }

    /// Adds a problem that no option resolves.
    pub(crate) fn add_problem(&mut self, problem: String) {
        self.problems.push(problem);
    }

    /// Offers alternatives for the last problem, unless an earlier decision is still open.
    pub(crate) fn offer(&mut self, choices: impl IntoIterator<Item = String>) {
        if self.choices.is_empty() {
            self.choices.extend(choices.into_iter().take(LISTED));
        }
    }

    /// Returns the options of which the user must choose one. If there are any, [`Self::options`] rests on a guess.
    pub fn choices(&self) -> &[String] {
        &self.choices
    }

    pub(crate) fn with_note(mut self, note: String) -> Self {
        self.note = Some(note);
        self
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.problems.is_empty()
    }

    /// Returns the suggested options, each as `NAME=VALUE`.
    pub fn options(&self) -> &[String] {
        &self.options
    }
}

impl From<String> for Obstacles {
    fn from(problem: String) -> Self {
        Self {
            problems: vec![problem],
            ..Self::default()
        }
    }
}

/// Writes the problems, without the options.
impl fmt::Display for Obstacles {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let [problem] = self.problems.as_slice() {
            f.write_str(problem)?;
        } else {
            write!(f, "{} problems", self.problems.len())?;
            for problem in &self.problems {
                write!(f, "\n  - {problem}")?;
            }
        }

        if let Some(note) = &self.note {
            write!(f, "\n  {note}")?;
        }
        Ok(())
    }
}

/// Joins items with commas, and abbreviates a long list.
pub(crate) fn list(items: impl IntoIterator<Item = String>) -> String {
    let mut items = items.into_iter();
    let listed = items.by_ref().take(LISTED).collect::<Vec<_>>().join(", ");
    match items.count() {
        0 => listed,
        more => format!("{listed} and {more} more"),
    }
}

/// Quotes an argument for a POSIX shell where necessary.
pub fn shell_quoted(argument: &str) -> String {
    let is_safe = |c: char| c.is_alphanumeric() || "_-+.,:/=@~".contains(c);
    if argument.chars().all(is_safe) {
        argument.to_owned()
    } else {
        format!("'{}'", argument.replace('\'', "'\\''"))
    }
}
