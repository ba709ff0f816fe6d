//! A parsed request: the kind of run, and its changes.

use std::ops::Deref;

use anyhow::Result;
use harness_core::manifest::{AxisValues, ExperimentSpec, Manifest};
use harness_core::{Paper, Value};

use super::axis_options::{AddedCase, AxisSet};
use super::change::VariantChange;
use super::{RunRequest, TimingRounds};
use crate::workspace::Project;
use crate::workspace::layout::COMMITTED;

/// The kind of a run, which decides where its results go.
#[derive(Clone, Debug)]
pub(crate) enum RunKind {
    /// The papers' own cells, whose reports replace the committed ones.
    Committed,
    /// The papers' own cells, with `--out` or at a size whose reports are not committed.
    Uncommitted,
    /// Other cells, or some of a paper's own. Their reports get a folder of their own.
    Variant(NamedChanges),
    /// Single cells, which have no report. They are recorded like a variant, so that `clean` keeps them.
    Cells {
        /// The first digits of their ids.
        prefixes: Vec<String>,
        variant: NamedChanges,
    },
}

/// The changes that define a variant.
#[derive(Clone, Debug)]
pub(crate) struct NamedChanges {
    name: String,
    changes: Vec<VariantChange>,
}

impl NamedChanges {
    /// Without `--name`, the name is `seed-N`, `until-decided` or `timed` if that is the only change, and otherwise a
    /// digest of the changes.
    fn new(options: &RunRequest, changes: Vec<VariantChange>) -> Self {
        let name = match (&options.name, changes.as_slice()) {
            (Some(name), _) => name.clone(),
            (None, [VariantChange::Seed(seed)]) => format!("seed-{seed}"),
            (None, [VariantChange::UntilDecided]) => "until-decided".to_owned(),
            (None, [VariantChange::Time(TimingRounds::Automatic)]) => "timed".to_owned(),
            (None, all) => options.digest(all.iter().flat_map(VariantChange::words)),
        };
        Self { name, changes }
    }
}

/// A [`RunRequest`] whose options have been parsed. It gives read-only access to them, so the two cannot disagree.
#[derive(Clone, Debug)]
pub struct ParsedRequest {
    options: RunRequest,
    kind: RunKind,
    /// Whether it is applied to the manifest that an earlier run recorded, which today's code need not accept.
    pub(crate) is_replay: bool,
}

impl Deref for ParsedRequest {
    type Target = RunRequest;

    fn deref(&self) -> &RunRequest {
        &self.options
    }
}

impl ParsedRequest {
    /// Parses options that were [resolved](RunRequest::resolved) before, such as stored ones. [`RunRequest::parse`] takes
    /// any others.
    pub fn new(options: RunRequest) -> Self {
        let changes = VariantChange::all(&options);
        let kind = if let Some(prefixes) = &options.cell {
            RunKind::Cells {
                prefixes: prefixes.split(',').map(str::to_owned).collect(),
                variant: NamedChanges::new(&options, changes),
            }
        } else if !changes.is_empty() {
            RunKind::Variant(NamedChanges::new(&options, changes))
        } else if COMMITTED.contains(&options.size) && options.out.is_none() {
            RunKind::Committed
        } else {
            RunKind::Uncommitted
        };
        Self {
            options,
            kind,
            is_replay: false,
        }
    }

    /// Returns a copy of the options, from which another request can be made.
    pub fn options(&self) -> RunRequest {
        self.options.clone()
    }

    pub(crate) const fn kind(&self) -> &RunKind {
        &self.kind
    }

    const fn variant(&self) -> Option<&NamedChanges> {
        match &self.kind {
            RunKind::Committed | RunKind::Uncommitted => None,
            RunKind::Variant(variant) | RunKind::Cells { variant, .. } => Some(variant),
        }
    }

    /// Returns whether the cells differ from the papers' own.
    pub const fn is_variant(&self) -> bool {
        self.variant().is_some()
    }

    /// Returns the given or the derived name of a variant; `None` for the papers' own cells.
    pub(crate) fn variant_name(&self) -> Option<&str> {
        self.variant().map(|variant| variant.name.as_str())
    }

    /// Returns the changes of a variant, in a fixed order; empty for the papers' own cells.
    pub(crate) fn changes(&self) -> &[VariantChange] {
        self.variant().map_or(&[], |variant| &variant.changes)
    }

    pub(crate) fn sets(&self) -> impl Iterator<Item = &AxisSet> {
        self.changes().iter().filter_map(|change| match change {
            VariantChange::Set(set) => Some(set),
            _ => None,
        })
    }

    pub(crate) fn cases(&self) -> impl Iterator<Item = &AddedCase> {
        self.changes().iter().filter_map(|change| match change {
            VariantChange::Case(case) => Some(case),
            _ => None,
        })
    }

    /// Returns the axes of an experiment that the request sets, in the order requested.
    pub(crate) fn swept_axes(&self, spec: &ExperimentSpec) -> Vec<String> {
        let in_cases = self.cases().flat_map(|case| &case.names);
        let mut axes: Vec<String> = Vec::new();
        for name in self.sets().map(|set| &set.name).chain(in_cases) {
            let is_meant = name.experiment.as_ref().is_none_or(|it| *it == spec.name);
            let axis = &name.axis;
            if is_meant && !axes.contains(axis) && spec.axis_names().contains(&axis.as_str()) {
                axes.push(axis.clone());
            }
        }
        axes
    }

    /// Returns the [swept axes](Self::swept_axes) of which every value is shown. The others supply values to tune.
    pub(crate) fn shown_axes(&self, spec: &ExperimentSpec) -> Vec<String> {
        let mut axes = self.swept_axes(spec);
        axes.retain(|axis| !self.tunes(axis));
        axes
    }

    /// Returns the experiments that the request names, directly or through a claim.
    pub(crate) fn named_experiments<'a>(&self, manifest: &'a Manifest) -> Vec<&'a str> {
        let mut named = Vec::from_iter(self.experiment.clone());
        if let Some(with) = &self.with {
            named.extend(with.affected_experiments(manifest));
        }
        for claim in &manifest.claims {
            if self.claim.as_ref() == Some(&claim.id) {
                named.extend(claim.tests.iter().map(|test| test.experiment.clone()));
            }
        }
        let first_names = self.cases().filter_map(|case| case.names.first());
        let names = self.sets().map(|set| &set.name).chain(first_names);
        named.extend(names.filter_map(|name| name.experiment.clone()));

        manifest
            .experiments
            .iter()
            .filter(|spec| named.contains(&spec.name))
            .map(|spec| spec.name.as_str())
            .collect()
    }

    /// Returns a paper's manifest with the file of `--with` applied; `None` if there is no such file.
    pub(crate) fn extended(&self, project: &Project, paper: &Paper) -> Result<Option<Manifest>> {
        let Some(with) = &self.with else {
            return Ok(None);
        };
        let values = |set: &AxisSet| AxisValues {
            experiment: (set.name.experiment.clone()).or_else(|| self.experiment.clone()),
            axis: set.name.axis.clone(),
            values: set.values.iter().map(|it| Value::parse(it)).collect(),
        };
        let sets = self.sets().filter(|set| !set.values.is_empty());
        let sets: Vec<AxisValues> = sets.map(values).collect();

        let whole = with.apply_to(project, paper, &sets, self.is_replay)?;
        Ok(Some(whole.requested(&self.named_experiments(&whole))))
    }
}

#[cfg(test)]
mod tests {
    use harness_core::Size;

    use super::*;

    fn parsed(options: &str) -> ParsedRequest {
        let words = format!("run {options}");
        let words = words.split_whitespace().map(str::to_owned);
        ParsedRequest::new(RunRequest::from_words(words).expect("valid options"))
    }

    #[test]
    fn the_options_decide_the_kind_of_run() {
        assert!(matches!(parsed("").kind, RunKind::Committed));
        assert!(matches!(parsed("--out x").kind, RunKind::Uncommitted));
        let smoke = format!("--size {}", Size::Smoke.name());
        assert!(matches!(parsed(&smoke).kind, RunKind::Uncommitted));
        assert!(matches!(parsed("--time").kind, RunKind::Variant(_)));
        let kind = parsed("--cell ab,c --set a=1").kind;
        assert!(matches!(kind, RunKind::Cells { prefixes, .. } if prefixes == ["ab", "c"]));
    }

    /// The names are those of the folders that version 0.14.0 wrote.
    #[test]
    fn the_digest_of_a_variant_keeps_its_value() {
        for (options, name) in [
            (
                "--set step-factor=0.5,1 --experiment rates --tune-on loss --tune step-factor",
                "9810e6b85659",
            ),
            (
                "--set rates.step-factor=0.5 --seed 3 --replicates 2",
                "993b9abecd22",
            ),
        ] {
            assert_eq!(parsed(options).variant_name(), Some(name));
        }
    }

    #[test]
    fn a_single_common_change_names_its_variant() {
        for (options, name) in [
            ("--seed 7", "seed-7"),
            ("--until-decided", "until-decided"),
            ("--time", "timed"),
            ("--time --name mine", "mine"),
        ] {
            assert_eq!(parsed(options).variant_name(), Some(name));
        }
        assert_ne!(parsed("--time=3").variant_name(), Some("timed"));
    }
}
