//! What `--data` says: whose place is taken, by which file, and how that is read.

use anyhow::Result;
use kit_files::{DecimalSign, Separator};

use crate::error::{unknown, usage_error as wrong};
use crate::text::split;

/// All options.
const ALL: [&str; 10] = [
    "decimal",
    "encoding",
    "header",
    "label",
    "row-numbers",
    "separator",
    "standardise",
    "text",
    "white",
    "without",
];

/// `NAME=FILE,OPTION=VALUE,…`
#[derive(Debug)]
pub(crate) struct Given {
    /// The data set whose place is taken.
    pub(crate) name: String,
    pub(super) path: String,
    pub(super) options: Options,
}

/// What is said of the file and of what becomes of it.
#[derive(Debug, Default)]
pub(super) struct Options {
    /// How the file is read where it does not say so itself.
    pub(super) file: kit_files::Options,
    /// The column of the classes: its name, or its number from 1.
    pub(super) label: Option<String>,
    /// The column of the texts, likewise.
    pub(super) text: Option<String>,
    /// Whether the columns are brought to mean 0 and deviation 1.
    pub(super) standardise: bool,
    /// The grey value that white has in the file.
    pub(super) white: Option<f64>,
}

impl Given {
    pub(crate) fn parse(given: &str) -> Result<Self> {
        let refused = |problem: String| wrong(format!("--data {given}: {problem}"));
        let mut parts = split(given).into_iter();
        let place = parts.next().unwrap_or_default();
        let (name, path) = match place.split_once('=') {
            Some((name, path)) if !name.is_empty() && !path.is_empty() => (name, path),
            _ => return refused("expected NAME=FILE".to_owned()),
        };
        let mut options = Options::default();
        options.file.can_be_given = true;
        for part in parts {
            let Some((option, value)) = part.split_once('=') else {
                return refused(format!(
                    "`{part}` is not OPTION=VALUE; a comma in a file's name is written `\\,`"
                ));
            };
            if let Err(problem) = options.set(option, value) {
                return refused(problem);
            }
        }
        Ok(Self {
            name: name.to_owned(),
            path: at_home(path),
            options,
        })
    }
}

impl Options {
    /// # Errors
    /// An option that there is not, or a value that it does not take.
    fn set(&mut self, option: &str, value: &str) -> Result<(), String> {
        let refused = |allowed: &str| format!("`{option}={value}`: {allowed} is allowed");
        let switch = || match value {
            "yes" => Ok(true),
            "no" => Ok(false),
            _ => Err(refused("yes or no")),
        };
        let file = &mut self.file;
        match option {
            "decimal" => {
                let signs = [DecimalSign::Point, DecimalSign::Comma];
                let sign = signs.into_iter().find(|sign| sign.name() == value);
                file.decimal = Some(sign.ok_or_else(|| refused("point or comma"))?);
            }
            "encoding" => file.encoding = Some(value.to_owned()),
            "header" => file.header = Some(switch()?),
            "label" => self.label = Some(value.to_owned()),
            "row-numbers" => file.row_numbers = Some(switch()?),
            "separator" => {
                let names = Separator::ALL.map(Separator::name).join(", ");
                file.separator = Some(Separator::named(value).ok_or_else(|| refused(&names))?);
            }
            "standardise" => self.standardise = switch()?,
            "text" => self.text = Some(value.to_owned()),
            "white" => {
                let white = value.parse().ok().filter(|white: &f64| *white > 0.0);
                self.white = Some(white.ok_or_else(|| refused("a number above 0"))?);
            }
            "without" => file.without.push(value.to_owned()),
            _ => return Err(unknown("option", option, &ALL)),
        }
        Ok(())
    }
}

/// A path from the user's folder on, as `~/…`, which no shell writes out behind `=`.
#[expect(
    clippy::disallowed_methods,
    reason = "it says where a file is; results depend on what is in it"
)]
fn at_home(path: &str) -> String {
    match (path.strip_prefix("~/"), std::env::var("HOME")) {
        (Some(below), Ok(home)) => format!("{home}/{below}"),
        _ => path.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_follow_the_file() {
        let given = Given::parse(r"iris=a\,b=c.csv,label=species,header=no,standardise=yes");
        let Given {
            name,
            path,
            options,
        } = given.expect("it is one");
        assert_eq!((&*name, &*path), ("iris", "a,b=c.csv"));
        assert_eq!(options.label.as_deref(), Some("species"));
        assert_eq!(
            (options.file.header, options.standardise),
            (Some(false), true)
        );
        for (text, says) in [
            ("iris", "expected NAME=FILE"),
            ("iris=,label=a", "expected NAME=FILE"),
            ("iris=a,b.csv", "a comma in a file's name is written"),
            ("iris=a.csv,lable=b", "did you mean `label`?"),
            ("iris=a.csv,header=maybe", "yes or no"),
            ("iris=a.csv,separator=;", "comma, semicolon, tab"),
        ] {
            let refused = Given::parse(text).expect_err(text).to_string();
            assert!(refused.contains(says), "{text}: {refused}");
        }
    }
}
