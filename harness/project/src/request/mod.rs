//! The request for a run.
//!
//! A caller fills in a [`RunRequest`], whose fields are the options as typed. Each operation parses it once, and all later
//! steps take the [`ParsedRequest`].

pub(crate) mod axis_options;
mod change;
mod command;
pub(crate) mod extension;
mod loading;
mod parsed;

use std::num::NonZeroU32;
use std::path::PathBuf;

use anyhow::Result;
use harness_core::Size;

pub(crate) use self::change::VariantChange;
pub(crate) use self::command::command;
use self::extension::Extension;
pub use self::parsed::ParsedRequest;
pub(crate) use self::parsed::RunKind;
use crate::error::usage_error;
use crate::workspace::plugin::Entries;

/// The cells to run and where to report them. Each field is the `run` option of the same name.
///
/// The default runs every paper at size quick. A request with changed settings or a subset of the cells
/// is a *variant*, which is reported under `scratch/` and never over the committed reports.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "independent options")]
pub struct RunRequest {
    /// Slugs, or a single `PAPER/EXPERIMENT`; all papers if empty.
    pub papers: Vec<String>,
    /// The problem size.
    pub size: Size,
    /// Runs only this experiment.
    pub experiment: Option<String>,
    /// Runs only the cells that this claim reads, including its controls.
    pub claim: Option<String>,
    /// Runs only the cells whose id starts with one of these comma-separated prefixes.
    pub cell: Option<String>,
    /// Overrides the number of replicates.
    pub replicates: Option<u32>,
    /// Overrides the root seed.
    pub seed: Option<u64>,
    /// The number of parallel jobs; one per core by default.
    pub jobs: Option<u32>,
    /// Axis overrides, each `[EXPERIMENT.]AXIS=V1,V2`.
    pub set: Vec<String>,
    /// Additional cases, each `AXIS=V,AXIS=V`.
    pub case: Vec<String>,
    /// The axes on which each combination of the other axes gets its best value, besides those of the manifest.
    pub tune: Vec<String>,
    /// Overrides the metric by which tuning chooses.
    pub tune_on: Option<String>,
    /// Replacements for datasets, each `[NAME=]FILE[,OPTION=VALUE]…`.
    pub data: Vec<String>,
    /// A file that extends the manifest.
    pub with: Option<Extension>,
    /// A manifest that replaces the one on disk. Requires exactly one paper.
    pub generated: Option<GeneratedManifest>,
    /// A user's programs that the paper's plug-in has prepared, such as the methods in a race.
    pub entries: Option<Entries>,
    /// Doubles the replicates of inconclusive claims until they are decided or no look is left.
    pub until_decided: bool,
    /// Measures the running time of the work that the cells mark.
    pub time: Option<TimingRounds>,
    /// The name of the variant.
    pub name: Option<String>,
    /// Accepts cached results of other toolchains and revisions.
    pub allow_mixed: bool,
    /// Uses workers' cached results without running a sample again, and native results of other processors. No
    /// option sets it.
    pub trust_cache: bool,
    /// Overrides the folder of the reports.
    pub out: Option<PathBuf>,
    /// Counts a verdict that differs from the committed one as a failure, even in a variant.
    pub fail_on_change: bool,
}

/// The number of times that a timed run replays each cell, after a warm-up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimingRounds {
    /// As many as the intervals need, or fewer for long cells.
    Automatic,
    /// This many.
    Exactly(NonZeroU32),
}

/// A complete manifest that was built in memory.
///
/// It is recorded with the variant, so `export`, `clean --stale` and cluster jobs see the same cells.
#[derive(Clone, Debug)]
pub struct GeneratedManifest {
    /// The manifest, in the format of `paper.toml`.
    pub text: String,
    /// The command that repeats the run, which its report shows.
    pub command: String,
}

impl RunRequest {
    /// Creates a request for `PAPER` or `PAPER/EXPERIMENT`.
    pub fn new(target: &str, size: Size) -> Self {
        Self {
            papers: vec![target.to_owned()],
            size,
            ..Self::default()
        }
    }

    /// Validates the request, and decides what kind of run it asks for.
    pub fn parse(&self) -> Result<ParsedRequest> {
        Ok(ParsedRequest::new(self.resolved()?))
    }

    /// Validates the request, splits `PAPER/EXPERIMENT` and adds the paper that `with` names.
    pub fn resolved(&self) -> Result<Self> {
        if let Some(name) = &self.name {
            variant_name(name)
                .or_else(|problem| usage_error(format!("--name {name}: {problem}")))?;
        }
        if self.replicates == Some(0) {
            return usage_error("--replicates 0: expected at least 1");
        }
        if self.until_decided && self.cell.is_some() {
            return usage_error(
                "--until-decided needs whole claims and cannot be combined with --cell",
            );
        }

        if self.time.is_some() && (self.until_decided || self.cell.is_some()) {
            return usage_error("--time cannot be combined with --until-decided or --cell");
        }

        let mut request = self.clone();
        if let (Some(with), []) = (&self.with, self.papers.as_slice()) {
            request.papers.push(with.paper()?);
        }

        let Some(target) = self.papers.iter().find(|paper| paper.contains('/')) else {
            return Ok(request);
        };
        let (paper, experiment) = target.split_once('/').unwrap_or_default();
        let other_paper = self.papers.iter().find(|other| *other != target);
        let other_experiment = self.experiment.as_ref().filter(|name| *name != experiment);
        if let Some(other) = other_paper.or(other_experiment) {
            return usage_error(format!(
                "unexpected `{other}`: {target} selects one experiment, and nothing else can be selected with it"
            ));
        }
        request.experiment = Some(experiment.to_owned());
        request.papers = vec![paper.to_owned()];
        Ok(request)
    }

    /// Returns whether the request changes or tunes the values of an axis.
    pub const fn is_sweep(&self) -> bool {
        !self.set.is_empty() || !self.case.is_empty() || self.has_tuning()
    }

    /// Returns whether the result is a table of final values for each experiment.
    pub(crate) const fn prints_tables(&self) -> bool {
        self.is_sweep() || self.experiment.is_some() || self.time.is_some()
    }

    pub(crate) const fn has_tuning(&self) -> bool {
        !self.tune.is_empty() || self.tune_on.is_some()
    }

    /// Returns whether `--tune` or the file of `--with` tunes an axis.
    pub(crate) fn tunes(&self, axis: &str) -> bool {
        let in_file = self.with.iter().flat_map(|with| &with.extends.tuned);
        self.tune.iter().chain(in_file).any(|name| name == axis)
    }

    /// Returns whether the request judges all claims on the papers' own grids and data, perhaps with other seeds.
    pub fn has_all_claims(&self) -> bool {
        let is_partial = self.experiment.is_some() || self.claim.is_some() || self.cell.is_some();
        let has_own_input = !self.data.is_empty() || self.with.is_some();
        !is_partial && !has_own_input && !self.is_sweep() && self.own_command().is_none()
    }

    /// Returns the command of a request that brings its own claims, which describe this very run.
    pub(crate) fn own_command(&self) -> Option<&str> {
        match (&self.entries, &self.generated) {
            (Some(entries), _) => Some(&entries.command),
            (None, Some(generated)) => Some(&generated.command),
            (None, None) => None,
        }
    }

    /// Returns the options that make this a variant, in a fixed order.
    pub fn flags(&self) -> Vec<String> {
        let changes = VariantChange::all(self);
        changes.iter().flat_map(VariantChange::words).collect()
    }

    /// Digests some words, together with the contents of the file of `--with`.
    pub(crate) fn digest(&self, words: impl IntoIterator<Item = String>) -> String {
        let mut hasher = blake3::Hasher::new();
        if let Some(with) = &self.with {
            hasher.update(with.text.as_bytes());
        }
        for word in words {
            hasher.update(&(word.len() as u64).to_le_bytes());
            hasher.update(word.as_bytes());
        }
        hasher.finalize().to_hex()[..12].to_owned()
    }

    /// Serialises the choice of cells, as stored in variant records and cluster plans.
    pub fn to_words(&self) -> Vec<String> {
        let size = ["run", "--size", self.size.name()].map(str::to_owned);
        let words = size.into_iter().chain(self.flags());
        words.chain(self.papers.iter().cloned()).collect()
    }

    /// Parses the output of [`Self::to_words`], optionally with `--out` and `--fail-on-change`.
    pub fn from_words(words: impl IntoIterator<Item = String>) -> Result<Self> {
        let mut words = words.into_iter();
        if words.next().as_deref() != Some("run") {
            return usage_error("expected the arguments of `run`");
        }

        let mut request = Self::default();
        while let Some(word) = words.next() {
            match word.as_str() {
                "--allow-mixed" => request.allow_mixed = true,
                "--until-decided" => request.until_decided = true,
                "--fail-on-change" => request.fail_on_change = true,
                "--time" => request.time = Some(TimingRounds::Automatic),
                flag if let Some(Ok(rounds)) = flag.strip_prefix("--time=").map(str::parse) => {
                    request.time = Some(TimingRounds::Exactly(rounds));
                }
                flag if flag.starts_with('-') => {
                    let Some(value) = words.next() else {
                        return usage_error(format!("{flag}: missing value"));
                    };
                    if let Err(problem) = request.set_option(flag, value) {
                        return usage_error(format!("{flag}: {problem}"));
                    }
                }
                _ => request.papers.push(word),
            }
        }
        Ok(request)
    }

    fn set_option(&mut self, flag: &str, value: String) -> Result<(), String> {
        match flag {
            "--size" => self.size = parse(&value)?,
            "--experiment" => self.experiment = Some(value),
            "--claim" => self.claim = Some(value),
            "--cell" => self.cell = Some(value),
            "--replicates" => self.replicates = Some(parse::<NonZeroU32>(&value)?.get()),
            "--seed" => self.seed = Some(parse(&value)?),
            "--set" => self.set.push(value),
            "--case" => self.case.push(value),
            "--data" => self.data.push(value),
            "--tune" => self.tune.push(value),
            "--tune-on" => self.tune_on = Some(value),
            "--with" => self.with = Some(Extension::read(&value)?),
            "--generated" => {
                self.generated = Some(GeneratedManifest {
                    text: value,
                    command: String::new(),
                });
            }
            "--generated-by" => self.generated.as_mut().ok_or("no manifest")?.command = value,
            "--entries" => {
                self.entries =
                    Some(Entries::from_record(value).map_err(|error| error.to_string())?);
            }
            "--name" => self.name = Some(variant_name(&value)?),
            "--out" => self.out = Some(value.into()),
            _ => return Err("unknown option".to_owned()),
        }
        Ok(())
    }
}

fn parse<T: std::str::FromStr<Err: ToString>>(text: &str) -> Result<T, String> {
    text.parse().map_err(|error: T::Err| error.to_string())
}

/// Validates the name of a variant, which becomes part of a folder name.
pub fn variant_name(text: &str) -> Result<String, String> {
    if Size::ALL.iter().any(|size| size.name() == text) {
        return Err("this name is reserved for a size".to_owned());
    }

    let is_allowed = |c: char| c.is_alphanumeric() || "-_.".contains(c);
    if !text.starts_with(char::is_alphanumeric) || !text.chars().all(is_allowed) {
        return Err(
            "expected letters, digits and any of - _ . starting with a letter or digit".to_owned(),
        );
    }
    Ok(text.to_owned())
}
