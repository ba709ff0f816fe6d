//! The options that make a run a variant.

use std::path::PathBuf;

use harness_core::seeds::ROOT_SEED;

use super::axis_options::{AddedCase, AxisSet};
use super::{GeneratedManifest, RunRequest, TimingRounds};

/// One way in which a run differs from a paper's own. [`RunRequest`] describes each option.
#[derive(Clone, Debug)]
pub(crate) enum VariantChange {
    Experiment(String),
    Claim(String),
    Cell(String),
    Replicates(u32),
    Seed(u64),
    Set(AxisSet),
    Case(AddedCase),
    Data(String),
    Tune(String),
    TuneOn(String),
    With(PathBuf),
    Generated(GeneratedManifest),
    /// The record of a plug-in's entries, as JSON.
    Entries(String),
    Name(String),
    UntilDecided,
    Time(TimingRounds),
    AllowMixed,
}

impl VariantChange {
    /// Parses all changes of a request. Their order enters stored digests, so it must not change.
    pub(super) fn all(request: &RunRequest) -> Vec<Self> {
        let request = request.clone();
        let mut all = Vec::new();
        all.extend(request.experiment.map(Self::Experiment));
        all.extend(request.claim.map(Self::Claim));
        all.extend(request.cell.map(Self::Cell));
        all.extend(request.replicates.map(Self::Replicates));
        all.extend(request.seed.filter(|it| *it != ROOT_SEED).map(Self::Seed));
        all.extend(request.set.iter().map(|it| Self::Set(AxisSet::parse(it))));
        all.extend(
            request
                .case
                .iter()
                .map(|it| Self::Case(AddedCase::parse(it))),
        );
        all.extend(request.data.into_iter().map(Self::Data));
        all.extend(request.tune.into_iter().map(Self::Tune));
        all.extend(request.tune_on.map(Self::TuneOn));
        all.extend(request.with.map(|with| Self::With(with.path)));
        all.extend(request.generated.map(Self::Generated));
        all.extend(request.entries.map(|it| Self::Entries(it.record)));
        all.extend(request.name.map(Self::Name));
        all.extend(request.until_decided.then_some(Self::UntilDecided));
        all.extend(request.time.map(Self::Time));
        all.extend(request.allow_mixed.then_some(Self::AllowMixed));
        all
    }

    /// Returns the words of a command line that make this change.
    pub(crate) fn words(&self) -> Vec<String> {
        let option = |flag: &str, value: &str| vec![flag.to_owned(), value.to_owned()];
        match self {
            Self::Experiment(name) => option("--experiment", name),
            Self::Claim(id) => option("--claim", id),
            Self::Cell(prefixes) => option("--cell", prefixes),
            Self::Replicates(count) => option("--replicates", &count.to_string()),
            Self::Seed(seed) => option("--seed", &seed.to_string()),
            Self::Set(set) => option("--set", &set.text),
            Self::Case(case) => option("--case", &case.text),
            Self::Data(argument) => option("--data", argument),
            Self::Tune(axis) => option("--tune", axis),
            Self::TuneOn(metric) => option("--tune-on", metric),
            Self::With(path) => option("--with", &path.display().to_string()),
            Self::Generated(GeneratedManifest { text, command }) => [
                option("--generated", text),
                option("--generated-by", command),
            ]
            .concat(),
            Self::Entries(json) => option("--entries", json),
            Self::Name(name) => option("--name", name),
            Self::UntilDecided => vec!["--until-decided".to_owned()],
            Self::Time(TimingRounds::Automatic) => vec!["--time".to_owned()],
            Self::Time(TimingRounds::Exactly(rounds)) => vec![format!("--time={rounds}")],
            Self::AllowMixed => vec!["--allow-mixed".to_owned()],
        }
    }
}
