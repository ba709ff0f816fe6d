//! Studies: experiments whose results come from an unchanged script or from a table.

mod field;
mod flags;
mod notation;
mod remedies;
mod rules;
mod steps;

use std::collections::BTreeMap;
use std::sync::Arc;

use harness_core::Axes;
use harness_core::manifest::{Manifest, Scale};

pub use self::field::Field;
pub use self::flags::{Flag, FlagKind};
pub use self::notation::Commas;
pub(crate) use self::rules::{Checkpoint, Scoring, StudyRules};
pub use self::steps::StepLine;

/// The source of a study's results: `[study]`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "independent keys")]
pub struct Study {
    /// The program and its arguments, with placeholders; empty for a table.
    pub command: Vec<String>,
    /// The script's folder, relative to the manifest.
    pub folder: String,
    /// The table, or the file that a run writes; empty if the metrics are printed.
    pub results: String,
    /// The patterns of printed lines.
    pub patterns: Vec<String>,
    /// Whether a script's crash or time-out counts as a divergence.
    pub failures_diverge: bool,
    /// The CUDA devices that a script's runs take, one each; empty if the study lists none.
    pub devices: Vec<u32>,
    /// Whether `devices = []` lets any number of runs use all devices at once.
    pub shares_devices: bool,
    /// The files and folders that a script's runs use in place, relative to its folder.
    pub shared: Vec<String>,
    /// The patterns of the environment variables on which a script's runs do not depend.
    pub ignored_variables: Vec<String>,
    /// The values of `{seed}` for the first replicates; empty if all derive from the root seed.
    pub seeds: Vec<u64>,
    /// The axes, as placeholders or columns.
    pub axes: Vec<Field>,
    /// The metrics, most important first.
    pub metrics: Vec<Field>,
    /// The scalars of `[targets]`, which no script or table provides.
    pub(crate) targets: Vec<Field>,
    /// The column of the axis over which claims aggregate, such as datasets. It is among `axes`.
    pub tasks: Option<String>,
    /// The column of cross-validation folds. It is among `axes`.
    pub folds: Option<String>,
    /// Whether scores are already comparable between tasks.
    pub is_normalised: bool,
    /// The default `differences` of claims across tasks.
    pub(crate) scale: Option<Scale>,
    /// The column that identifies a table's replicates.
    pub seed: Option<String>,
    /// The pattern of a wide table's columns of results, such as `{method}`.
    pub columns: Option<String>,
    /// The columns that have no role, whatever their names and values suggest.
    pub ignore: Vec<String>,
    /// The words of a column such as `status` that mark a finished run, besides the usual ones. An entry
    /// `COLUMN=VALUE` applies to any column, whose other values then mark unfinished runs.
    pub finished: Vec<String>,
    /// The same for a run that failed or is still running.
    pub unfinished: Vec<String>,
    /// Whether the key `decimal` declares commas or points.
    pub has_decimal_commas: Option<bool>,
    /// Whether the key `split-at` divides an ambiguous file name at its last separators, or at its first.
    pub splits_at_last: Option<bool>,
    /// The doubtful choices of `new` that the user has not confirmed, one sentence each.
    pub unconfirmed: Vec<String>,
    /// The column of steps.
    pub step: Option<String>,
    /// The key `step-line`, by the column of each metric that it covers.
    pub step_lines: BTreeMap<String, StepLine>,
    /// The table's missing, repeated or unfinished runs, one sentence each.
    pub notes: Vec<String>,
    /// See [`Imported::doubts`].
    pub(crate) doubts: Vec<DataDoubt>,
    /// See [`Imported::unused_columns`].
    pub unused_columns: Vec<String>,
    /// See [`Imported::unused_folds`].
    pub(crate) unused_folds: Option<String>,
    /// See [`Imported::has_ranked_steps`].
    pub(crate) has_ranked_steps: bool,
    /// The default `at` and `tune-on` of claims.
    pub(crate) scoring: Scoring,
    /// The manifest's `[names]`.
    pub names: BTreeMap<String, String>,
    /// See [`Imported::runs`]; `None` for a script, or until the table has been read.
    pub(crate) runs: Option<Arc<BTreeMap<Axes, Vec<u32>>>>,
}

impl Study {
    /// Returns a copy whose metrics end with the targets.
    #[must_use]
    pub fn with_targets(&self) -> Self {
        let mut study = self.clone();
        study.metrics.append(&mut study.targets);
        study
    }

    /// Returns what the steps of the study's curves count.
    pub(crate) fn step_label(&self) -> String {
        let column = self.display(self.step.as_deref().unwrap_or("step"));
        let prefix = if self.has_ranked_steps {
            "rank of "
        } else {
            ""
        };
        format!("{prefix}{column}")
    }

    /// The key of its table.
    pub const KEY: &str = "study";
    /// The name of a study's experiment.
    pub const EXPERIMENT: &str = "runs";
    /// The random stream behind `{seed}`.
    pub const STREAM: &str = "seed";
    /// A scalar of the one cell that is run twice: 1 if both runs agree to the bit, else 0.
    pub const REPEATS: &str = "study:repeats";
    /// The prefix of a run's scalars that hold the highest value of a counter, such as `epoch`.
    pub const LENGTH: &str = "study:length:";

    /// Returns whether the results come from a table.
    pub const fn is_imported(&self) -> bool {
        self.command.is_empty()
    }

    /// Returns the name under which the manifest's `[names]` shows a column, a value or a header, or else that text.
    pub fn display<'a>(&'a self, text: &'a str) -> &'a str {
        self.names.get(text).map_or(text, String::as_str)
    }

    /// Returns the axis of tasks, if there is one.
    pub fn task_axis(&self) -> Option<&Field> {
        self.axis(self.tasks.as_deref()?)
    }

    /// Returns the axis of cross-validation folds, if there is one.
    pub fn fold_axis(&self) -> Option<&Field> {
        self.axis(self.folds.as_deref()?)
    }

    fn axis(&self, column: &str) -> Option<&Field> {
        self.axes.iter().find(|axis| axis.column == column)
    }

    /// Returns the warning about [`Study::unconfirmed`], if there are any such choices.
    pub fn unconfirmed_note(&self) -> Option<String> {
        let choices = self.unconfirmed.join(" ");
        (!choices.is_empty()).then(|| {
            format!("Warning: the results rest on unconfirmed choices. {choices} Check them in paper.toml, then delete `unconfirmed`.")
        })
    }

    /// Replaces each `{name}` for which `value` returns a text. Other braces stay, as in JSON or Hydra's `${name}`.
    pub fn fill(template: &str, mut value: impl FnMut(&str) -> Option<String>) -> String {
        let mut parts = template.split('{');
        let mut filled = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            if !filled.ends_with('$')
                && let Some((name, rest)) = part.split_once('}')
                && is_placeholder_name(name)
                && let Some(text) = value(name)
            {
                filled.extend([text.as_str(), rest]);
            } else {
                filled.extend(["{", part]);
            }
        }
        filled
    }

    /// Returns the distinct placeholders of some templates, in order.
    pub fn placeholders(templates: &[String]) -> Vec<String> {
        let mut names: Vec<String> = Vec::new();
        for template in templates {
            Self::fill(template, |name| {
                if !names.iter().any(|known| known == name) {
                    names.push(name.to_owned());
                }
                None
            });
        }
        names
    }

    /// Splits a command into arguments at spaces and quotes, as a shell would.
    ///
    /// # Errors
    /// The command is empty, has an open quote or needs a shell.
    pub fn split(command: &str) -> Result<Vec<String>, String> {
        const OPERATORS: [&str; 10] = ["|", "||", "&", "&&", ";", "<", ">", ">>", "2>", "2>&1"];

        let mut words = shlex::split(&command.replace("\\\n", " "))
            .ok_or("the command has an unclosed quote")?;
        if let Some(word) = words.iter().find(|word| OPERATORS.contains(&word.as_str())) {
            return Err(format!(
                "`{word}` needs a shell, but the command is started directly; move it into a shell script"
            ));
        }

        if words.first().ok_or("the command is empty")?.contains('=') {
            words.insert(0, "env".to_owned());
        }
        Ok(words)
    }
}

/// Access to a manifest's `[study]`.
pub trait StudyManifest {
    /// Returns the settings of a study.
    fn study(&self) -> Option<&Study>;
}

impl StudyManifest for Manifest {
    fn study(&self) -> Option<&Study> {
        self.table.as_deref()?.get()
    }
}

fn is_placeholder_name(name: &str) -> bool {
    name.starts_with(char::is_alphabetic)
        && name
            .chars()
            .all(|c| c.is_alphanumeric() || "_-./".contains(c))
}

/// The runs that a study's table holds.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Imported {
    /// The ascending replicates of each grid point. Runs have the same replicate only if they share a seed.
    pub runs: BTreeMap<Axes, Vec<u32>>,
    /// The columns or tags that the manifest does not use.
    pub unused_columns: Vec<String>,
    /// A column of cross-validation folds that the manifest does not use, so that the runs are not independent.
    pub unused_folds: Option<String>,
    /// Whether steps are replaced by their ranks among all steps, because some are fractional or negative.
    pub has_ranked_steps: bool,
    /// See [`Study::notes`].
    pub notes: Vec<String>,
    /// The reasons why no claim on the table can be decided.
    pub doubts: Vec<DataDoubt>,
}

/// A sign that a table does not mean what was read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DataDoubt {
    /// The observation.
    pub fact: String,
    /// The edits that settle it.
    pub remedy: String,
}
