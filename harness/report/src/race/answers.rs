//! The sentences with which a leaderboard answers its question.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::claims::Verdict;
use harness_core::manifest::{Claim, Manifest, Statistic, Test};
use harness_core::value::Value;
use kit_race::names::STRONG_ADAM;

use super::leaderboard::{MAX_COLUMNS, is_entry_claim};
use super::runs::ScoredRun;
use super::{Comparison, EXPERIMENT, Leaderboard, Standing, display_name, list, unit};
use crate::results::Results;

/// A question and its answer.
#[derive(Clone, Debug)]
pub(super) struct Exchange {
    /// Without the question mark.
    pub(super) question: String,
    pub(super) answer: String,
}

impl Exchange {
    fn text(&self) -> String {
        format!("{}? {}", self.question, self.answer)
    }
}

impl Leaderboard<'_> {
    pub(super) fn answer(&mut self, results: &Results<'_>) {
        let (mut comparisons, mut answers, mut verdicts) = (Vec::new(), Vec::new(), Vec::new());
        answers.extend(self.recipe_answer());
        for candidate in self.under_test() {
            let rows = self.compare_with_baselines(candidate);
            if candidate.is_entry {
                let claim = claim_about(&self.manifest, &candidate.id);
                let finding = claim.and_then(|claim| results.finding(&claim.id));
                let finding = finding.filter(|_| !rows.iter().any(|row| row.lacks_variance));
                let verdict = finding.map_or_else(|| verdict_of(&rows), |it| it.verdict);
                if let Some(row) = rows.iter().find(|row| row.baseline == STRONG_ADAM) {
                    let verdict = verdict_of(std::slice::from_ref(row));
                    answers.push(self.entry_answer(candidate, Some(STRONG_ADAM), verdict));
                }
                answers.push(self.entry_answer(candidate, None, verdict));
                verdicts.push(verdict);
            } else {
                answers.push(leader_answer(&self.manifest, candidate, &rows));
            }
            comparisons.extend(rows);
        }
        self.verdicts = verdicts;
        // With entries or a user's problem, claims ask whether a method beats all others.
        let findings = results.claims.iter();
        let verdicts: Vec<Verdict> = findings
            .filter(|finding| is_entry_claim(&finding.claim))
            .map(|finding| finding.verdict)
            .collect();
        let is_open = [&verdicts, &self.verdicts]
            .iter()
            .any(|verdicts| verdicts.contains(&Verdict::Inconclusive));
        let annotations = self.manifest.annotations();
        self.can_decide = is_open
            && !self.has_identical_replicates()
            && self.manifest.experiment(EXPERIMENT).is_some_and(|spec| {
                self.replicates < annotations.most_replicates(spec, results.size) as usize
            });
        self.is_decided = if verdicts.is_empty() {
            comparisons.iter().all(|row| row.verdict != "undecided")
        } else {
            !is_open
        };
        self.answers = answers.iter().map(Exchange::text).collect();
        (self.comparisons, self.exchanges) = (comparisons, answers);
    }

    /// Says whether an entry beats one baseline, or else all of them.
    fn entry_answer(&self, entry: &Standing, baseline: Option<&str>, verdict: Verdict) -> Exchange {
        let opponent = baseline.map_or("every baseline", |id| self.name(id));
        let question = format!("Does {} beat {opponent}", entry.method);
        let mut answer = format!("{}.", answer_word(verdict));
        if verdict == Verdict::Reproduced
            && let Some(remark) = self.resolution_remark(entry, baseline)
        {
            answer.extend([" ", &remark]);
        }
        Exchange { question, answer }
    }

    pub(super) fn terms(&self, trials: &BTreeSet<&Value>) -> String {
        let unit = unit(&self.manifest);
        let mut budgets: BTreeMap<&str, BTreeSet<&Value>> = BTreeMap::new();
        for case in self.runs.cases() {
            let of_problem = budgets.entry(&case.problem).or_default();
            of_problem.insert(&case.budget);
        }
        let distinct: BTreeSet<&BTreeSet<&Value>> = budgets.values().collect();
        let name = |problem| display_name(&self.manifest, problem);
        let plural = |count: usize| if count == 1 { "" } else { "s" };
        let problems =
            match distinct.first().filter(|_| distinct.len() == 1) {
                Some(shared) if self.has_loss() => {
                    let problems = list(budgets.keys().copied().map(name));
                    format!("{problems}, {} {unit}", list(*shared))
                }
                Some(shared) => format!(
                    "{} problem{}, budget{} of {} {unit}",
                    budgets.len(),
                    plural(budgets.len()),
                    plural(shared.len()),
                    list(*shared)
                ),
                None => list(budgets.iter().map(|(problem, budgets)| {
                    format!("{} ({} {unit})", name(problem), list(budgets))
                })),
            };
        let count = list(trials);
        let plural = if count == "1" { "" } else { "s" };
        let once = if self.is_tuned_once() {
            " shared by all replicates"
        } else {
            ""
        };
        let averaged = self
            .runs
            .all()
            .next()
            .map(ScoredRun::final_runs)
            .filter(|runs| *runs > 1.0);
        let averaged = averaged
            .map(|runs| format!(" and {runs} scored runs per replicate"))
            .unwrap_or_default();
        format!("{problems}, {count} tuning trial{plural}{once}{averaged}")
    }

    /// Says which methods beat a workload's own recipe, if it has one.
    fn recipe_answer(&self) -> Option<Exchange> {
        let rows = self.recipe_comparisons();
        let with = |verdict: &str| {
            let rows = rows.iter().filter(|row| row.verdict == verdict);
            list(rows.map(|row| self.name(&row.entry)))
        };
        let answer = match (&*with("better"), &*with("undecided")) {
            ("", "") => "No.".to_owned(),
            ("", _) if self.has_identical_replicates() => "Undecided.".to_owned(),
            ("", open) => format!("Not significantly. More replicates may decide it for {open}."),
            (winners, "") => format!("Yes: {winners}."),
            (winners, open) => format!("Yes: {winners}. Undecided: {open}."),
        };
        let question = "Does anything beat your recipe".to_owned();
        (!rows.is_empty()).then_some(Exchange { question, answer })
    }

    /// Returns [`Self::answers`], or one answer for all entries if there are many.
    pub fn short_answers(&self) -> Vec<String> {
        self.short_exchanges().iter().map(Exchange::text).collect()
    }

    pub(super) fn short_exchanges(&self) -> Vec<Exchange> {
        if self.verdicts.len() <= MAX_COLUMNS {
            return self.exchanges.clone();
        }
        let against_adam = |entry: &Standing| {
            let row = self.comparison(&entry.method, STRONG_ADAM)?;
            Some(verdict_of(std::slice::from_ref(row)))
        };
        let verdicts: Option<Vec<Verdict>> = self.entries().map(against_adam).collect();
        let answers = [
            self.recipe_answer(),
            verdicts.map(|verdicts| self.joint_answer(self.name(STRONG_ADAM), &verdicts)),
            Some(self.joint_answer("every baseline", &self.verdicts)),
        ];
        answers.into_iter().flatten().collect()
    }

    /// Says which entries beat an opponent, given a verdict for each.
    fn joint_answer(&self, opponent: &str, verdicts: &[Verdict]) -> Exchange {
        let with = |wanted: Verdict| {
            let entries = self.entries().zip(verdicts);
            let entries = entries.filter(|(_, verdict)| **verdict == wanted);
            list(entries.map(|(entry, _)| &entry.method))
        };
        let (winners, open) = (with(Verdict::Reproduced), with(Verdict::Inconclusive));
        let question = format!("Which of the {} entries beat {opponent}", verdicts.len());
        let mut answer = format!("{}.", if winners.is_empty() { "None" } else { &winners });
        if !open.is_empty() {
            answer.extend([" Undecided: ", &open, "."]);
        }
        if let Some(resolution) = self.stated_resolution().filter(|_| !winners.is_empty()) {
            answer.extend([" ", &resolution]);
        }
        Exchange { question, answer }
    }
}

/// Returns the claim that a method beats every baseline.
fn claim_about<'a>(manifest: &'a Manifest, id: &str) -> Option<&'a Claim> {
    let is_about = |test: &Test| {
        matches!(&test.statistic, Statistic::Compare { numerator, .. }
            if numerator.get("method").and_then(Value::as_text) == Some(id))
    };
    let mut claims = manifest.claims.iter();
    claims.find(|claim| is_entry_claim(&claim.id) && claim.tests.iter().any(is_about))
}

/// Returns whether an entry without a claim beats every baseline.
fn verdict_of(rows: &[Comparison]) -> Verdict {
    let has = |verdict: &str| rows.iter().any(|row| row.verdict == verdict);
    match () {
        () if rows.is_empty() => Verdict::Untested,
        () if has("worse") || has("tied") => Verdict::NotReproduced,
        () if has("undecided") => Verdict::Inconclusive,
        () => Verdict::Reproduced,
    }
}

const fn answer_word(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Reproduced => "Yes",
        Verdict::NotReproduced => "No",
        Verdict::Inconclusive => "Undecided",
        Verdict::Untested => "Not tested",
    }
}

fn leader_answer(manifest: &Manifest, leader: &Standing, rows: &[Comparison]) -> Exchange {
    let close = rows.iter().filter(|row| row.verdict != "better");
    let close = list(close.map(|row| display_name(manifest, &row.baseline)));
    let name = display_name(manifest, &leader.id);
    let answer = if rows.is_empty() {
        format!("Only {name} ran.")
    } else if close.is_empty() {
        format!("The leader is {name}. It is significantly ahead of all others.")
    } else {
        format!("The leader is {name}, but its lead over {close} is not significant.")
    };
    let question = "Which method is best".to_owned();
    Exchange { question, answer }
}
