//! Compares sets of reports.

mod answers;
mod estimates;
mod regressions;
mod side;
mod verdicts;

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use harness_core::Size;
use harness_core::diagnostics::listed;
use harness_report::{Differences, Pair, Report, SweepTable, code, differences};

pub use self::estimates::ChangedEstimate;
pub use self::regressions::Regressions;
use self::side::{Key, ReportSet};
pub use self::verdicts::{ChangedClaim, ChangedConclusion, ChangedStatement, DecidingTest};
use self::verdicts::{changed_claims, changed_conclusion};
use crate::records::inputs::Inputs;
use crate::staleness::compare::changes;
use crate::staleness::messages::{MAX_NAMES, differing_inputs};
use crate::staleness::warnings::warn_of_report;
use crate::workspace::layout::COMMITTED;
use crate::workspace::{Project, edits};

/// The differences between two sets of reports.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Comparison {
    /// The name of the baseline.
    pub was: String,
    /// The name of the other set.
    pub is: String,
    /// The number of reports that both sets have.
    pub reports: usize,
    /// Tables of differences. The first lists the changed verdicts.
    pub tables: Vec<Differences>,
    /// Papers that only the baseline has; empty if only the other set is a variant.
    pub only_was: Vec<String>,
    /// Papers that only the other set has; empty if only the baseline is a variant.
    pub only_is: Vec<String>,
    /// The scores and verdicts that got worse.
    pub regressions: Regressions,
    /// The answers about the user's table in the baseline and in the other set, for each paper that has any.
    pub answers: BTreeMap<String, [Vec<String>; 2]>,
    /// The table of each swept experiment with the rows of both sets, by paper.
    pub sweeps: Vec<(String, Vec<SweepTable>)>,
    /// The papers whose answers or statements have other results.
    pub conclusions: Vec<ChangedConclusion>,
    /// The claims with other verdicts.
    pub claims: Vec<ChangedClaim>,
    /// The estimates that changed most.
    pub estimates: Vec<ChangedEstimate>,
    /// The inputs that differ, as phrases with code spans.
    pub inputs: Vec<String>,
    /// The papers whose plug-in the program lacks, and whether their reports differ. The plug-in would compare more.
    pub without_plugin: BTreeMap<String, bool>,
}

impl Comparison {
    /// Returns the number of verdicts that changed.
    pub fn changed_verdicts(&self) -> usize {
        self.tables.first().map_or(0, |table| table.rows().len())
    }
}

impl Project {
    /// Compares a baseline with each of the others, or with the working tree's reports if there are
    /// none. Each is a size, the name of a variant, a folder or a git revision.
    pub fn compare(&self, baseline: &str, others: &[String]) -> Result<Vec<Comparison>> {
        let _files = self.enter_file_scope();
        let first = ReportSet::find(self, baseline)?;
        let sides = others.iter().map(|name| ReportSet::find(self, name));
        let sides: Vec<ReportSet> = sides.collect::<Result<_>>()?;
        if sides.is_empty() {
            let mut present = ReportSet::find(self, &self.root.join("reports").to_string_lossy())?;
            "the current reports".clone_into(&mut present.label);
            for paper in self.papers() {
                for size in COMMITTED {
                    warn_of_report(self, paper.slug, size);
                }
            }

            let mut comparison = self.compare_named(&first, &present);
            if baseline == "HEAD" {
                comparison
                    .inputs
                    .extend(self.edits_behind(&first, &present));
            }
            return Ok(vec![comparison]);
        }
        let compared = sides.iter().map(|other| self.compare_named(&first, other));
        Ok(compared.collect())
    }

    /// Compares two sets of reports. The tables of a known paper get its display names, as in `run`.
    fn compare_named(&self, one: &ReportSet, other: &ReportSet) -> Comparison {
        let mut comparison = compare(self, one, other);
        for (slug, tables) in &mut comparison.sweeps {
            if !tables.is_empty()
                && let Ok(paper) = self.load_whole(slug)
            {
                for table in tables {
                    table.use_names(&paper.manifest);
                }
            }
        }
        comparison
    }

    /// Names the uncommitted edits of the papers whose results differ from those in Git's `HEAD`.
    fn edits_behind(&self, head: &ReportSet, present: &ReportSet) -> Option<String> {
        let mut paths = BTreeSet::new();
        for (pair, [(slug, _), _]) in pairs(head, present) {
            let [was, is] = [pair.was, pair.is].map(|side| {
                let report = side.report.as_ref();
                (&side.verdicts, report.map(|report| &report.cells))
            });
            if was != is
                && let Ok(paper) = self.load_one(&slug)
            {
                paths.extend(edits::of_paper(self, &paper.manifest));
            }
        }

        let names = listed(paths.iter().map(|path| code(path)), MAX_NAMES, ", ");
        (!paths.is_empty()).then(|| format!("uncommitted edits of {names}"))
    }
}

fn compare(project: &Project, one: &ReportSet, other: &ReportSet) -> Comparison {
    let (pairs, keys): (Vec<_>, Vec<_>) = pairs(one, other).into_iter().unzip();
    let estimates = pairs.iter().zip(&keys).flat_map(|(pair, [was, is])| {
        estimates::changed(&pair.paper, &one.claims[was], &other.claims[is])
    });
    let sweeps = pairs.iter().filter_map(|pair| {
        let was = (one.label.as_str(), pair.was.report.as_ref()?);
        let is = (other.label.as_str(), pair.is.report.as_ref()?);
        Some((pair.paper.clone(), SweepTable::of_pair([was, is])))
    });

    let mut answers = BTreeMap::new();
    let mut conclusions = Vec::new();
    let mut claims = Vec::new();
    for (pair, [was, is]) in pairs.iter().zip(&keys) {
        let (before, now) = (&one.conclusions[was], &other.conclusions[is]);
        conclusions.extend(changed_conclusion(&pair.paper, before, now));
        claims.extend(changed_claims(
            &pair.paper,
            &one.claims[was],
            &other.claims[is],
        ));

        let both = [one.answers[was].clone(), other.answers[is].clone()];
        if both.iter().any(|paragraphs| !paragraphs.is_empty()) {
            answers.insert(pair.paper.clone(), both);
        }
    }

    let mut tables = differences(&pairs);
    let plugins = project.plugins();
    tables.extend(
        plugins
            .iter()
            .filter_map(|plugin| plugin.differences(&pairs)),
    );
    let mut without_plugin = BTreeMap::new();
    for (Pair { was, is, .. }, [(slug, _), _]) in pairs.iter().zip(&keys) {
        if project.lacks_plugin_of_uncompiled(slug) {
            let [was, is] = [was, is].map(|side| side.report.as_ref());
            *without_plugin.entry(slug.clone()).or_default() |= has_other_files(was, is);
        }
    }
    let only_was = one.papers_missing_from(other);
    Comparison {
        was: one.label.clone(),
        is: other.label.clone(),
        reports: pairs.len(),
        tables,
        answers,
        conclusions,
        claims,
        sweeps: sweeps.collect(),
        estimates: estimates.collect(),
        inputs: changed_inputs(one, other, &keys),
        regressions: Regressions::new(plugins, &pairs, &only_was),
        without_plugin,
        only_was,
        only_is: other.papers_missing_from(one),
    }
}

/// Returns whether two reports differ in a file that both have. A revision is read without its tables and figures.
fn has_other_files(was: Option<&Report>, is: Option<&Report>) -> bool {
    let (Some(was), Some(is)) = (was, is) else {
        return was.is_some() != is.is_some();
    };
    // A table may hold NaN, which differs from itself, so the bytes are compared.
    let is = is.files();
    let differs = |(name, bytes)| is.get(name).is_some_and(|other| other != bytes);
    was.files().iter().any(differs)
}

/// Names each input that differs in some pair of reports.
fn changed_inputs(one: &ReportSet, other: &ReportSet, keys: &[[Key; 2]]) -> Vec<String> {
    let mut differences = Vec::new();
    let mut recorded = Vec::new();
    for [was, is] in keys {
        if was.1 != is.1 {
            differences.push("the size".to_owned());
        } else if let (Some(before), Some(now)) = (one.records.get(was), other.records.get(is)) {
            recorded.extend(changes(before, now));
        }
        if let (Some(before), Some(now)) = (one.inputs.get(was), other.inputs.get(is)) {
            differences.extend(Inputs::differences([
                (&one.label, before),
                (&other.label, now),
            ]));
        }
    }

    // The inputs of a named run may name a file that the records name too.
    recorded.retain(|change| {
        let alone = differing_inputs(vec![change.clone()]);
        !alone.iter().any(|phrase| differences.contains(phrase))
    });
    differences.extend(differing_inputs(recorded));

    let mut seen = BTreeSet::new();
    differences.retain(|input| seen.insert(input.clone()));
    differences
}

/// Pairs the reports of the papers that both sides have, and returns the keys of each pair too.
fn pairs<'a>(one: &'a ReportSet, other: &'a ReportSet) -> Vec<(Pair<'a>, [Key; 2])> {
    let pair = |(key, is): (&Key, &'a _)| {
        let (paper, size) = key;
        let sizes = other.reports.keys().filter(|(own, _)| own == paper);
        let paper = match size.parse::<Size>() {
            _ if sizes.count() == 1 => paper.clone(),
            Ok(size) => format!("{paper} {}", size.word()),
            Err(_) => format!("{paper} {size}"),
        };
        let earlier = one.counterpart(other, key)?;
        let was = &one.reports[&earlier];
        Some((Pair { paper, was, is }, [earlier, key.clone()]))
    };
    other.reports.iter().filter_map(pair).collect()
}
