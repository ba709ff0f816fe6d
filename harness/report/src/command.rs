//! The command line that produced a report.

/// Options that change no result.
const NEUTRAL: [&str; 3] = ["--size", "--name", "--out"];

/// A command, as words that keep their shell quoting.
#[derive(Debug)]
pub struct Command<'a>(Vec<&'a str>);

impl<'a> Command<'a> {
    /// Splits a command whose words are plain or in single quotes.
    pub fn parse(text: &'a str) -> Self {
        let mut is_quoted = false;
        let mut is_escaped = false;
        let words = text.split(|c: char| {
            if c == '\'' && !is_escaped {
                is_quoted = !is_quoted;
            }
            is_escaped = c == '\\' && !is_quoted;
            c == ' ' && !is_quoted
        });
        Self(words.collect())
    }

    /// Returns the index of the subcommand.
    fn verb(&self) -> Option<usize> {
        self.0
            .iter()
            .position(|word| ["run", "race"].contains(word))
    }

    /// Returns the words that start the program.
    pub(crate) fn program(&self) -> String {
        self.0[..self.verb().unwrap_or(self.0.len())].join(" ")
    }

    /// Returns whether the command runs one claim or single cells.
    pub fn is_partial(&self) -> bool {
        self.0.contains(&"--claim") || self.0.contains(&"--cell")
    }

    /// Returns whether `--claim` or `--experiment` may be appended.
    pub(crate) fn can_select(&self) -> bool {
        !self.is_partial() && self.verb().is_none_or(|verb| self.0[verb] == "run")
    }

    /// Returns the options that change results, each with its value.
    pub fn overrides(&self) -> Vec<String> {
        let arguments = &self.0[self.verb().unwrap_or_default()..];
        let options = arguments.chunk_by(|_, word| !word.starts_with("--"));
        options
            .filter(|words| words[0].starts_with("--") && !NEUTRAL.contains(&words[0]))
            .map(|words| words.join(" "))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overrides_keep_their_values_and_quotes() {
        let command = Command::parse(
            r"cargo reproduce race optimisers a.py --size full --seed 7 --data 'x=it'\''s --claim.csv' --name n --until-decided",
        );
        let data = r"--data 'x=it'\''s --claim.csv'";
        assert_eq!(command.overrides(), ["--seed 7", data, "--until-decided"]);
        assert_eq!(command.program(), "cargo reproduce");
        assert!(!command.is_partial() && !command.can_select());
        assert!(Command::parse("reproduce run race --size quick").can_select());
        assert!(!Command::parse("reproduce run a --claim C1").can_select());
        assert!(Command::parse("").overrides().is_empty());
    }
}
