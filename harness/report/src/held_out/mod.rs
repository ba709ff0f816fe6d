//! The results of held-out problems: their stored table, and their counts in words.

mod table;

use std::collections::BTreeSet;

use harness_core::Size;
use harness_core::claims::{Measured, Measurement, Verdict};
use harness_core::encoding::Encode;
use harness_core::manifest::{HeldOut, HeldOutChange, HeldOutProblem, HeldOutRun, Scope};

pub use self::table::{Judged, append_run, read_runs};
use crate::results::TypedResults;

const RESULTS: [Verdict; 4] = [
    Verdict::Reproduced,
    Verdict::NotReproduced,
    Verdict::Inconclusive,
    Verdict::Untested,
];

/// Returns the word for a run's result. It is stored, so it cannot change.
pub const fn result_name(result: Verdict) -> &'static str {
    match result {
        Verdict::Reproduced => "held",
        Verdict::NotReproduced => "failed",
        Verdict::Inconclusive => "inconclusive",
        Verdict::Untested => "not tested",
    }
}

/// Returns a digest of what the full-size report measured for a problem's tests.
pub fn measurements_digest(problem: &HeldOutProblem, full_size: &[Measurement]) -> String {
    let own = full_size.iter().filter(|row| {
        row.control.is_none()
            && !matches!(row.value, Measured::Absent(_))
            && problem.reads(&row.claim, &row.test)
    });
    // Sorted, so that claims can be reordered.
    let rows: BTreeSet<String> = own.map(Encode::encoded).collect();
    let text: String = rows.into_iter().collect();
    blake3::hash(text.as_bytes()).to_hex()[..16].to_owned()
}

/// Notes for each run whether it belongs to these measurements of the full-size report.
pub fn compare_measurements(held_out: &mut HeldOut, full_size: &[Measurement]) {
    for problem in &held_out.problems {
        let digest = measurements_digest(problem, full_size);
        let runs = held_out.runs.iter_mut();
        for run in runs.filter(|run| run.problem == problem.name) {
            if run.digests.measurements == digest {
                run.changed.remove(&HeldOutChange::Measurements);
            } else {
                run.changed.insert(HeldOutChange::Measurements);
            }
        }
    }
}

/// The category in which a problem is counted, in the order in which they are listed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Standing {
    /// The result of its first run, if its latest run is current.
    Result(Verdict),
    Outdated,
    NotRun,
}

impl Standing {
    const fn name(self) -> &'static str {
        match self {
            Self::Result(result) => result_name(result),
            Self::Outdated => "outdated",
            Self::NotRun => "not run",
        }
    }
}

/// A problem that is declared or recorded.
#[derive(Clone, Debug)]
pub struct Entry {
    /// The problem's name.
    pub name: String,
    pub(crate) declared: Option<HeldOutProblem>,
    /// Oldest first.
    pub(crate) runs: Vec<HeldOutRun>,
}

impl Entry {
    pub(crate) fn standing(&self) -> Standing {
        match (self.runs.first(), self.runs.last()) {
            (Some(first), Some(latest)) if latest.changed.is_empty() => {
                Standing::Result(first.result)
            }
            (Some(_), _) => Standing::Outdated,
            (None, _) => Standing::NotRun,
        }
    }

    /// Returns what qualifies its standing: another result of a rerun, or the first result if that is outdated.
    pub(crate) fn remark(&self) -> Option<String> {
        let (first, latest) = (self.runs.first()?.result, self.runs.last()?.result);
        match self.standing() {
            Standing::Outdated => Some(format!("first result: {}", result_name(first))),
            _ if first == latest => None,
            _ => Some(format!("{} after a revision", result_name(latest))),
        }
    }

    /// Returns its result in words, such as `failed; held after a revision`.
    pub fn result(&self) -> String {
        let name = self.standing().name();
        match self.remark() {
            Some(remark) => format!("{name}; {remark}"),
            None => name.to_owned(),
        }
    }

    /// Returns the reasons why its latest run is outdated.
    pub fn changes(&self) -> impl Iterator<Item = HeldOutChange> {
        self.runs
            .last()
            .into_iter()
            .flat_map(|run| run.changed.iter().copied())
    }

    /// Returns whether it has a result that is not outdated.
    pub fn is_current(&self) -> bool {
        matches!(self.standing(), Standing::Result(_))
    }
}

/// All held-out problems of a paper.
#[derive(Clone, Debug)]
pub struct Summary {
    /// The declared problems in order, then those that are only recorded.
    pub entries: Vec<Entry>,
    /// Whether the paper's own method was not run, so that the results concern our substitutes.
    has_stand_ins: bool,
}

impl Summary {
    /// Joins the problems with their runs. `scope` is that of the full size.
    pub fn new(held_out: HeldOut, scope: Option<&Scope>) -> Self {
        let declared = held_out.problems.into_iter().map(|problem| Entry {
            name: problem.name.clone(),
            declared: Some(problem),
            runs: Vec::new(),
        });
        let mut entries: Vec<Entry> = declared.collect();
        for run in held_out.runs {
            match entries.iter_mut().find(|entry| entry.name == run.problem) {
                Some(entry) => entry.runs.push(run),
                None => entries.push(Entry {
                    name: run.problem.clone(),
                    declared: None,
                    runs: vec![run],
                }),
            }
        }
        Self {
            entries,
            has_stand_ins: matches!(scope, Some(Scope::NotRun(_))),
        }
    }

    fn with(&self, standing: Standing) -> impl Iterator<Item = &Entry> {
        let entries = self.entries.iter();
        entries.filter(move |entry| entry.standing() == standing)
    }

    /// Returns each category other than *held* that has problems, with them.
    fn others(&self) -> impl Iterator<Item = (Standing, Vec<&Entry>)> {
        let results = RESULTS[1..].iter().copied().map(Standing::Result);
        results
            .chain([Standing::Outdated, Standing::NotRun])
            .map(|standing| (standing, self.with(standing).collect::<Vec<_>>()))
            .filter(|(_, entries)| !entries.is_empty())
    }

    /// Returns the fraction that held, such as `5 of 6`; `None` if no problem has a current result.
    pub(crate) fn held(&self) -> Option<String> {
        let held = self.with(Standing::Result(Verdict::Reproduced)).count();
        let has_result = self.entries.iter().any(Entry::is_current);
        has_result.then(|| format!("{held} of {}", self.entries.len()))
    }

    /// Counts the problems for a table, as in `held on 3 of 6, 1 failed, 2 not tested`.
    pub fn counts(&self) -> String {
        if self.entries.is_empty() {
            return "none".to_owned();
        }
        let subject = if self.has_stand_ins {
            "our stand-ins "
        } else {
            ""
        };
        let held = self.held().map(|held| format!("{subject}held on {held}"));
        let others = self
            .others()
            .map(|(standing, entries)| format!("{} {}", entries.len(), standing.name()));
        held.into_iter()
            .chain(others)
            .collect::<Vec<_>>()
            .join(", ")
    }

    /// Counts the problems that held and names all others, as in `Held on 5 of 6 held-out problems. Failed: Wine.`
    /// `escape` is applied to the names.
    pub fn sentences(&self, escape: impl Fn(&str) -> String) -> String {
        let noun = match self.entries.len() {
            0 => return "No held-out problems.".to_owned(),
            1 => "problem",
            _ => "problems",
        };
        let Some(held) = self.held() else {
            return format!("Held-out {noun}: {}.", self.counts());
        };

        let verb = if self.has_stand_ins {
            "Our stand-ins held"
        } else {
            "Held"
        };
        let mut sentences = vec![format!("{verb} on {held} held-out {noun}.")];
        let name = |entry: &Entry| match entry.remark() {
            Some(remark) => format!("{} ({remark})", escape(&entry.name)),
            None => escape(&entry.name),
        };
        let mut list = |label: &str, entries: &[&Entry]| {
            let names: Vec<String> = entries.iter().copied().map(name).collect();
            let (initial, rest) = label.split_at(1);
            sentences.push(format!(
                "{}{rest}: {}.",
                initial.to_uppercase(),
                names.join("; ")
            ));
        };

        // A later miss is named although the first result counts.
        let mut revised: Vec<&Entry> = self.with(Standing::Result(Verdict::Reproduced)).collect();
        revised.retain(|entry| entry.remark().is_some());
        if !revised.is_empty() {
            list("held at first", &revised);
        }
        for (standing, entries) in self.others() {
            list(standing.name(), &entries);
        }
        sentences.join(" ")
    }
}

impl TypedResults<'_> {
    /// Returns the paper's held-out problems; `None` if it lacks the key, or if this is not its own report.
    pub fn held_out(&self) -> Option<Summary> {
        let mut held_out = self.manifest.annotations().held_out.clone()?;
        match self.size {
            Size::Paper => compare_measurements(&mut held_out, &self.report.measurements),
            // The project has compared the runs with the full-size report, if that is current.
            Size::Quick => {}
            _ => return None,
        }
        Some(Summary::new(held_out, self.manifest.scope(Size::Paper)))
    }
}

#[cfg(test)]
mod tests {
    use Verdict::{Inconclusive, NotReproduced, Reproduced, Untested};

    use super::*;

    /// Creates problems named A, B, … from the results of their runs. Those in `outdated` have changed since.
    fn summary(results: &[&[Verdict]], outdated: &str) -> Summary {
        let mut held_out = HeldOut::default();
        for (name, results) in ('A'..).zip(results) {
            held_out.problems.push(HeldOutProblem {
                name: name.to_string(),
                ..HeldOutProblem::default()
            });
            let changed = outdated.contains(name).then_some(HeldOutChange::Data);
            held_out
                .runs
                .extend(results.iter().map(|result| HeldOutRun {
                    problem: name.to_string(),
                    result: *result,
                    changed: changed.into_iter().collect(),
                    ..HeldOutRun::default()
                }));
        }
        Summary::new(held_out, None)
    }

    #[test]
    fn every_problem_is_counted_once_and_every_miss_is_named() {
        let results: [&[Verdict]; 8] = [
            &[Reproduced],
            &[NotReproduced, Reproduced],
            &[NotReproduced],
            &[Inconclusive],
            &[Untested],
            &[Reproduced],
            &[],
            &[Reproduced, NotReproduced],
        ];
        let summary = summary(&results, "F");
        assert_eq!(
            summary.sentences(str::to_owned),
            "Held on 2 of 8 held-out problems. Held at first: H (failed after a revision). \
             Failed: B (held after a revision); C. Inconclusive: D. Not tested: E. \
             Outdated: F (first result: held). Not run: G."
        );
        assert_eq!(
            summary.counts(),
            "held on 2 of 8, 2 failed, 1 inconclusive, 1 not tested, 1 outdated, 1 not run"
        );
        assert_eq!(summary.entries[1].result(), "failed; held after a revision");
    }

    #[test]
    fn no_count_of_held_problems_is_given_without_a_current_result() {
        let sentences = |results: &[&[Verdict]]| summary(results, "A").sentences(str::to_owned);
        assert_eq!(sentences(&[]), "No held-out problems.");
        assert_eq!(sentences(&[&[]]), "Held-out problem: 1 not run.");
        assert_eq!(
            sentences(&[&[Reproduced], &[]]),
            "Held-out problems: 1 outdated, 1 not run."
        );
    }

    #[test]
    fn a_count_says_if_it_concerns_stand_ins() {
        let mut summary = summary(&[&[Reproduced]], "");
        summary.has_stand_ins = true;
        assert_eq!(
            summary.sentences(str::to_owned),
            "Our stand-ins held on 1 of 1 held-out problem."
        );
        assert_eq!(summary.counts(), "our stand-ins held on 1 of 1");
    }
}
