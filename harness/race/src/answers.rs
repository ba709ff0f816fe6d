//! The sentences with which a leaderboard answers its question.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::claims::Verdict;
use harness_core::manifest::{Claim, Manifest, Statistic, Test};
use harness_core::value::Value;
use harness_report::{Results, list};
use kit_race::names::STRONG_ADAM;

use super::leaderboard::{Exchange, MAX_COLUMNS};
use super::runs::ScoredRun;
use super::{Comparison, EXPERIMENT, Leaderboard, Standing, display_name, is_entry_claim, unit};

impl Leaderboard<'_> {
    /// Compares each method under test with the baselines, and stores the comparisons and the answers.
    pub(super) fn answer(&mut self, results: &Results<'_>) {
        let mut comparisons = Vec::new();
        let mut answers = Vec::new();
        let mut verdicts = Vec::new();
        answers.extend(self.recipe_answer());
        for candidate in self.under_test() {
            let rows = self.compare_with_baselines(candidate);
            if candidate.is_entry {
                let verdict = self.entry_verdict(results, candidate, &rows);
                if let Some(row) = rows.iter().find(|row| row.baseline == STRONG_ADAM) {
                    let verdict = verdict_of(std::slice::from_ref(row));
                    answers.push(self.entry_answer(candidate, Some(STRONG_ADAM), verdict));
                }
                answers.push(self.entry_answer(candidate, None, verdict));
                verdicts.push(verdict);
            } else {
                answers.push(leader_answer(self.manifest, candidate, &rows));
            }
            comparisons.extend(rows);
        }

        self.verdicts = verdicts;
        self.comparisons = comparisons;
        self.answers = answers.iter().map(Exchange::text).collect();
        self.exchanges = answers;
        self.update_decidedness(results);
    }

    /// Returns whether an entry beats every baseline: its claim's verdict if that is valid, or else the comparisons'.
    fn entry_verdict(
        &self,
        results: &Results<'_>,
        entry: &Standing,
        rows: &[Comparison],
    ) -> Verdict {
        let claim = claim_about(self.manifest, &entry.id);
        match claim.and_then(|claim| results.finding(&claim.id)) {
            Some(finding) if !rows.iter().any(|row| row.lacks_variance) => finding.verdict,
            _ => verdict_of(rows),
        }
    }

    /// Sets [`Self::is_decided`] and [`Self::can_decide`].
    fn update_decidedness(&mut self, results: &Results<'_>) {
        // With entries or a user's problem, claims ask whether a method beats all others.
        let findings = results.claims.iter();
        let findings = findings.filter(|finding| is_entry_claim(&finding.claim));
        let verdicts: Vec<Verdict> = findings.clone().map(|finding| finding.verdict).collect();
        let is_open = verdicts.contains(&Verdict::Inconclusive)
            || self.verdicts.contains(&Verdict::Inconclusive);

        // More replicates do not widen a range.
        let open: Vec<_> = findings
            .filter(|it| it.verdict == Verdict::Inconclusive)
            .collect();
        let is_withheld = !open.is_empty() && open.iter().all(|it| it.raised.is_some());

        self.can_decide = is_open
            && !is_withheld
            && !self.has_identical_replicates()
            && self
                .manifest
                .experiment(EXPERIMENT)
                .is_some_and(|spec| self.replicates < spec.most_replicates(results.size) as usize);
        self.is_decided = if verdicts.is_empty() {
            self.comparisons
                .iter()
                .all(|row| row.verdict != "undecided")
        } else {
            !is_open
        };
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

    /// Describes the problems, budgets and tuning trials in one line.
    pub(super) fn terms(&self, trials: &BTreeSet<&Value>) -> String {
        let count = list(trials);
        let noun = if count == "1" { "trial" } else { "trials" };
        let mut text = format!("{}, {count} tuning {noun}", self.describe_problems());
        if self.is_tuned_once() {
            text.push_str(" shared by all replicates");
        }

        match self.runs.all().next().map(ScoredRun::final_runs) {
            Some(runs) if runs > 1.0 => format!("{text} and {runs} scored runs per replicate"),
            _ => text,
        }
    }

    /// Lists the problems with their budgets, which are named once if all problems share them.
    fn describe_problems(&self) -> String {
        let unit = unit(self.manifest);
        let mut budgets: BTreeMap<&str, BTreeSet<&Value>> = BTreeMap::new();
        for case in self.runs.cases() {
            let of_problem = budgets.entry(&case.problem).or_default();
            of_problem.insert(&case.budget);
        }
        let distinct: BTreeSet<&BTreeSet<&Value>> = budgets.values().collect();
        let shared = if distinct.len() == 1 {
            distinct.first()
        } else {
            None
        };

        let plural = |count: usize| if count == 1 { "" } else { "s" };
        match shared {
            Some(shared) if self.has_loss() => {
                let problems = list(budgets.keys().map(|problem| self.name(problem)));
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
                format!("{} ({} {unit})", self.name(problem), list(budgets))
            })),
        }
    }

    /// Says which methods beat a workload's own recipe, if it has one.
    fn recipe_answer(&self) -> Option<Exchange> {
        let rows = self.recipe_comparisons();
        if rows.is_empty() {
            return None;
        }

        let [winners, open] = ["better", "undecided"].map(|verdict| {
            let rows = rows.iter().filter(|row| row.verdict == verdict);
            list(rows.map(|row| self.name(&row.entry)))
        });
        let answer = match (winners.as_str(), open.as_str()) {
            ("", "") => "No.".to_owned(),
            ("", _) if self.has_identical_replicates() || has_open_edge(&rows) => {
                "Undecided.".to_owned()
            }
            ("", open) => format!("Not significantly. More replicates may decide it for {open}."),
            (winners, "") => format!("Yes: {winners}."),
            (winners, open) => format!("Yes: {winners}. Undecided: {open}."),
        };
        let question = "Does anything beat your recipe".to_owned();
        Some(Exchange { question, answer })
    }

    /// Returns [`Self::answers`], or one answer for all entries if there are many.
    pub fn short_answers(&self) -> Vec<String> {
        self.short_exchanges().iter().map(Exchange::text).collect()
    }

    pub(super) fn short_exchanges(&self) -> Vec<Exchange> {
        if self.verdicts.len() <= MAX_COLUMNS {
            return self.exchanges.clone();
        }

        let against_adam: Option<Vec<Verdict>> = self
            .entries()
            .map(|entry| {
                let row = self.comparison(&entry.method, STRONG_ADAM)?;
                Some(verdict_of(std::slice::from_ref(row)))
            })
            .collect();
        let answers = [
            self.recipe_answer(),
            against_adam.map(|verdicts| self.joint_answer(self.name(STRONG_ADAM), &verdicts)),
            Some(self.joint_answer("every baseline", &self.verdicts)),
        ];
        answers.into_iter().flatten().collect()
    }

    /// Says which entries beat an opponent, given a verdict for each.
    fn joint_answer(&self, opponent: &str, verdicts: &[Verdict]) -> Exchange {
        let [winners, open] = [Verdict::Reproduced, Verdict::Inconclusive].map(|wanted| {
            let entries = self
                .entries()
                .zip(verdicts)
                .filter(|(_, verdict)| **verdict == wanted);
            list(entries.map(|(entry, _)| &entry.method))
        });

        let question = format!("Which of the {} entries beat {opponent}", verdicts.len());
        let mut answer = format!("{}.", if winners.is_empty() { "None" } else { &winners });
        if !open.is_empty() {
            answer.extend([" Undecided: ", &open, "."]);
        }
        if !winners.is_empty()
            && let Some(resolution) = self.stated_resolution()
        {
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
    manifest
        .claims
        .iter()
        .find(|claim| is_entry_claim(&claim.id) && claim.tests.iter().any(is_about))
}

/// Returns whether an entry without a claim beats every baseline.
fn verdict_of(rows: &[Comparison]) -> Verdict {
    let has = |verdict: &str| rows.iter().any(|row| row.verdict == verdict);
    if rows.is_empty() {
        Verdict::Untested
    } else if has("worse") || has("tied") {
        Verdict::NotReproduced
    } else if has("undecided") {
        Verdict::Inconclusive
    } else {
        Verdict::Reproduced
    }
}

fn has_open_edge(rows: &[Comparison]) -> bool {
    rows.iter().any(|row| row.open_edge.is_some())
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
    } else if has_open_edge(rows) {
        format!("The leader is {name}, but its lead over {close} is undecided.")
    } else {
        format!("The leader is {name}, but its lead over {close} is not significant.")
    };
    let question = "Which method is best".to_owned();
    Exchange { question, answer }
}
