//! Parses the argument of `--data`.

use std::path::Path;

use anyhow::Result;
use kit_files::obstacles::{Obstacles, shell_quoted};
use kit_files::prepare::Preparation;
use kit_files::{DecimalSign, Separator};

use crate::error::{unknown, usage_error};
use crate::text::split;
use crate::workspace::layout::VARIANTS;

const OPTIONS: [&str; 18] = [
    "categorical",
    "categories",
    "class",
    "decimal",
    "encoding",
    "header",
    "keep",
    "label",
    "missing",
    "positive",
    "row-numbers",
    "separator",
    "standardise",
    "text",
    "thousands",
    "threshold",
    "white",
    "without",
];

/// `[NAME=]FILE,OPTION=VALUE,…`
#[derive(Debug)]
pub(crate) struct DataArgument {
    /// The dataset that is replaced.
    pub(crate) name: String,
    pub(crate) path: String,
    pub(super) options: Options,
    /// The whole argument.
    pub(crate) argument: String,
}

/// The options for reading and converting the file.
#[derive(Debug, Default)]
pub(super) struct Options {
    pub(super) file: kit_files::Options,
    pub(super) preparation: Preparation,
    /// The column of the texts: its name, or its number from 1.
    pub(super) text: Option<String>,
    /// Whether each feature is scaled to mean 0 and standard deviation 1.
    pub(super) standardise: bool,
    /// The pixel value of white in the file.
    pub(super) white: Option<f64>,
}

impl DataArgument {
    /// Returns whether an argument starts with `NAME=`. In `./a=b.csv`, the sign is part of the path.
    pub(super) fn has_name(argument: &str) -> bool {
        let first = argument.find(['=', ',', '/']);
        first.is_some_and(|index| argument[index..].starts_with('='))
    }

    /// Parses an argument that names its dataset.
    pub(crate) fn parse(argument: &str) -> Result<Self> {
        let (name, file) = argument.split_once('=').unwrap_or_default();
        Self::parse_file(name, file, argument)
    }

    /// Parses an argument without a name, which replaces the dataset `name`.
    pub(super) fn parse_for(name: &str, argument: &str) -> Result<Self> {
        Self::parse_file(name, argument, argument)
    }

    /// Parses `FILE,OPTION=VALUE,…`, which is the end of `argument`.
    fn parse_file(name: &str, file: &str, argument: &str) -> Result<Self> {
        let invalid = |problem: String| usage_error(format!("--data {argument}: {problem}"));
        let mut parts = split(file).into_iter();
        let path = parts.next().unwrap_or_default();
        if name.is_empty() || path.is_empty() {
            return invalid("expected NAME=FILE or FILE".to_owned());
        }

        let mut options = Options::default();
        options.file.can_be_given = true;
        options.preparation.keeps_copies = is_cached_copy(Path::new(&path));
        for part in parts {
            let Some((option, value)) = part.split_once('=') else {
                return invalid(format!(
                    "`{part}` is not OPTION=VALUE; a comma in a file's name is written `\\,`"
                ));
            };
            if let Err(problem) = options.set(option, value) {
                return invalid(problem);
            }
        }
        if options.preparation.positive.is_some() && options.preparation.threshold.is_some() {
            return invalid(
                "`positive` and `threshold` both define the classes; pass one".to_owned(),
            );
        }

        Ok(Self {
            name: name.to_owned(),
            path: expand_home(&path),
            options,
            argument: argument.to_owned(),
        })
    }

    /// Returns the name of the file or folder, without the folders above it.
    pub(crate) fn file_name(&self) -> String {
        let path = Path::new(&self.path);
        // The cached copy has the name of the replaced dataset.
        if is_cached_copy(path) {
            return "your data".to_owned();
        }
        let name = path.file_name().map(|name| name.to_string_lossy());
        name.map_or_else(|| self.path.clone(), Into::into)
    }

    /// Formats the file's problems, followed by the argument that resolves them.
    pub(super) fn explain(&self, obstacles: &Obstacles) -> String {
        let problems = format!("`{}`: {obstacles}", self.path);
        if !obstacles.choices().is_empty() {
            let choices: Vec<String> = obstacles
                .choices()
                .iter()
                .map(|choice| self.with_options(choice))
                .collect();
            return format!(
                "{problems}\n  The file can be read in several ways. Choose one:\n    {}",
                choices.join("\n    ")
            );
        }
        if obstacles.options().is_empty() {
            return problems;
        }

        let options: Vec<String> = obstacles
            .options()
            .iter()
            .map(|option| option.replace(',', "\\,"))
            .collect();
        let remedy = self.with_options(&options.join(","));
        format!("{problems}\n  To read it, use: {remedy}")
    }

    /// Returns this argument with further options, as it is typed in a shell.
    fn with_options(&self, options: &str) -> String {
        let argument = shell_quoted(&format!("{},{options}", self.argument));
        format!("--data {argument}")
    }
}

impl Options {
    /// Returns whether an option is set that only applies to numeric tables.
    pub(super) fn is_for_numbers(&self) -> bool {
        let preparation = &self.preparation;
        self.standardise
            || self.white.is_some()
            || preparation.one_hot
            || preparation.drop_missing
            || preparation.missing_as_category
            || preparation.threshold.is_some()
            || preparation.positive.is_some()
            || !preparation.classes.is_empty()
    }

    /// Applies one `option=value`. The options `categorical`, `class`, `keep` and `without` accumulate
    /// their values when they are repeated.
    fn set(&mut self, option: &str, value: &str) -> Result<(), String> {
        let invalid = |allowed: &str| format!("`{option}={value}`: expected {allowed}");
        let boolean = || match value {
            "yes" => Ok(true),
            "no" => Ok(false),
            _ => Err(invalid("yes or no")),
        };
        let sign = || {
            DecimalSign::ALL
                .into_iter()
                .find(|sign| sign.name() == value)
                .ok_or_else(|| invalid("point or comma"))
        };

        let file = &mut self.file;
        let preparation = &mut self.preparation;
        match option {
            "categorical" => {
                preparation.categorical.push(value.to_owned());
                preparation.one_hot = true;
            }
            "categories" => match value {
                "one-hot" => preparation.one_hot = true,
                _ => return Err(invalid("one-hot")),
            },
            "class" => preparation.classes.push(value.to_owned()),
            "decimal" => file.decimal = Some(sign()?),
            "encoding" => file.encoding = Some(value.to_owned()),
            "header" => file.header = Some(boolean()?),
            "keep" => file.keep.push(value.to_owned()),
            "label" => preparation.label = Some(value.to_owned()),
            "missing" => match value {
                "drop" => preparation.drop_missing = true,
                "category" => preparation.missing_as_category = true,
                _ => return Err(invalid("drop or category")),
            },
            "positive" => preparation.positive = Some(value.to_owned()),
            "row-numbers" => file.row_numbers = Some(boolean()?),
            "separator" => {
                let names = Separator::ALL.map(Separator::name).join(", ");
                file.separator = Some(Separator::named(value).ok_or_else(|| invalid(&names))?);
            }
            "standardise" => self.standardise = boolean()?,
            "text" => self.text = Some(value.to_owned()),
            "thousands" => file.thousands = Some(sign()?),
            "threshold" => {
                let threshold = value.parse().ok().filter(|value: &f64| value.is_finite());
                preparation.threshold = Some(threshold.ok_or_else(|| invalid("a number"))?);
            }
            "white" => {
                let white = value.parse().ok().filter(|white: &f64| *white > 0.0);
                self.white = Some(white.ok_or_else(|| invalid("a number above 0"))?);
            }
            "without" => file.without.push(value.to_owned()),
            _ => return Err(unknown("option", option, &OPTIONS)),
        }
        Ok(())
    }
}

/// Returns whether a file is the converted table of an earlier run, which cluster jobs and exports read.
fn is_cached_copy(path: &Path) -> bool {
    path.ancestors()
        .nth(3)
        .is_some_and(|folder| folder.ends_with(VARIANTS))
}

/// Expands `~/`, which shells leave alone after `=`.
#[expect(
    clippy::disallowed_methods,
    reason = "it only locates the file; results depend on the content"
)]
fn expand_home(path: &str) -> String {
    match (path.strip_prefix("~/"), std::env::var("HOME")) {
        (Some(relative), Ok(home)) => format!("{home}/{relative}"),
        _ => path.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_follow_the_file() {
        let argument =
            DataArgument::parse(r"iris=a\,b=c.csv,label=species,header=no,standardise=yes");
        let DataArgument {
            name,
            path,
            options,
            ..
        } = argument.expect("it is valid");
        assert_eq!((&*name, &*path), ("iris", "a,b=c.csv"));
        assert_eq!(options.preparation.label.as_deref(), Some("species"));
        assert_eq!(
            (options.file.header, options.standardise),
            (Some(false), true)
        );
        for (text, expected) in [
            ("iris", "expected NAME=FILE"),
            ("iris=,label=a", "expected NAME=FILE"),
            ("iris=a,b.csv", "a comma in a file's name is written"),
            ("iris=a.csv,lable=b", "did you mean `label`?"),
            ("iris=a.csv,header=maybe", "yes or no"),
            ("iris=a.csv,missing=mean", "expected drop"),
            ("iris=a.csv,threshold=nan", "expected a number"),
            ("iris=a.csv,separator=;", "comma, semicolon, tab"),
        ] {
            let invalid = DataArgument::parse(text).expect_err(text).to_string();
            assert!(invalid.contains(expected), "{text}: {invalid}");
        }
    }
}
