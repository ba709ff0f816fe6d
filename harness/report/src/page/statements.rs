//! A paper's statements and published numbers in words, for its pages, the terminal and `conclusion.json`.

use std::collections::BTreeSet;

use harness_core::Size;
use harness_core::claims::{EarlierFailure, FullSizeStatement, JudgedStatement, Verdict};
use harness_core::manifest::{Published, Statement};

use super::failures::{cause, deciding_test, has_failed_cell};
use super::text;
use super::words::{
    criteria_note, fill_in_intervals, fill_in_numbers, first_number, measured_and_criterion,
};
use crate::figure::axes_label;
use crate::results::Results;
use crate::templates::escape_markdown;

/// One row of the table of statements, as plain text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StatementRow {
    /// The statement and its verdict.
    pub judged: JudgedStatement,
    /// Our numbers, or the reason that there are none; may be empty.
    pub measured: String,
    /// The result with its scope, such as `failed in our setting`.
    pub result: String,
    /// The scope of the result, such as ` in our setting`, with its leading space; may be empty.
    pub qualifier: String,
    /// The numbers of this run, also where the result is the full-size report's; empty if it has none.
    pub own: Vec<String>,
    /// The verdict of this run's own tests, also where the result is the full-size report's.
    pub own_verdict: Verdict,
    /// The numbers that only the full-size report has, if the result is that report's.
    pub shipped: Option<String>,
    /// The ids of the claims whose numbers in this row explain that it did not hold.
    pub causes: Vec<String>,
    /// The same numbers as `own`, but those of a failure first.
    pub failure_first: Vec<String>,
}

impl Results<'_> {
    /// Returns a row for each statement; none if the manifest has no statements.
    pub fn statements(&self) -> Vec<StatementRow> {
        self.conclusion()
            .statements
            .into_iter()
            .enumerate()
            .map(|(index, judged)| self.statement_row(judged, self.evidence.at_full_size(index)))
            .collect()
    }

    fn statement_row(
        &self,
        judged: JudgedStatement,
        full: Option<&FullSizeStatement>,
    ) -> StatementRow {
        let qualifier = qualifier(&judged);
        let mut result = format!("{}{qualifier}", judged.result());
        if judged.at_full_size.is_some() {
            result.push_str(" (from the full-size report)");
        }

        let at_full_size = judged.at_full_size.clone();
        let is_tested = judged.verdict != Verdict::Untested || judged.has_failed_substitute;
        let phrases = phrases(self, &judged.statement, is_tested);
        let shipped = full.and_then(|full| only_at_full_size(&judged, &phrases, full));
        let mut own: Vec<String> = phrases.iter().flatten().cloned().collect();
        let cause = cause(self, &judged, !own.is_empty());
        own.extend(cause.phrase());
        let mut failure_first = Vec::from_iter(cause.phrase());
        failure_first.extend(cause.failure_first(self, &judged.statement, phrases));
        // Without any of the row's numbers, the tests that passed may be only its side conditions.
        let own_verdict = match self.own_verdict(&judged) {
            Verdict::Reproduced if own.is_empty() && at_full_size.is_some() => Verdict::Untested,
            verdict => verdict,
        };
        StatementRow {
            own_verdict,
            shipped,
            causes: cause.claims,
            failure_first,
            measured: at_full_size
                .unwrap_or_else(|| measured(self, &judged.statement, own.clone())),
            own,
            result,
            qualifier,
            judged,
        }
    }

    /// Returns the statement whose numbers represent the paper in lists, if these results have any. It is an untested
    /// one only if the manifest marks that as `lead`.
    pub fn lead_statement(&self) -> Option<StatementRow> {
        let rows = self.statements().into_iter().filter(|row| {
            let is_tested = row.judged.verdict != Verdict::Untested;
            (is_tested || row.judged.statement.is_lead) && !row.own.is_empty()
        });
        rows.min_by_key(|row| {
            let statement = &row.judged.statement;
            (!statement.is_lead, statement.published.is_empty())
        })
    }

    /// Returns the lead statement's published number, which may be empty, and our first number without its criterion.
    pub(crate) fn published_and_measured(&self) -> Option<[String; 2]> {
        let statement = self.lead_statement()?.judged.statement;
        let measured = phrases(self, &statement, false)
            .into_iter()
            .flatten()
            .next()?;
        Some([statement.published, measured])
    }

    /// Returns rows of a statement's numbers in the first run and in the confirmation, in Markdown. `ids` are its claims.
    pub(super) fn both_runs(&self, row: &StatementRow, ids: &[String]) -> Option<Vec<[String; 2]>> {
        let second_run = self.second_run()?;
        let second = phrases(&second_run, &row.judged.statement, true)
            .into_iter()
            .flatten();
        let second = join_phrases(&second.collect::<Vec<_>>());
        if !second.is_empty() {
            return Some(vec![
                [&row.measured, &second].map(|text| escape_markdown(text)),
            ]);
        }

        // The statement quotes tables, but a confirmation repeats only the measurements of claims.
        let claims = self
            .judged()
            .filter(|(claim, _)| ids.contains(&claim.id) && !claim.is_set_aside());
        let pairs = claims.filter_map(|(claim, first)| {
            let id = &claim.id;
            let findings = [&first.finding, self.evidence.second_finding(id)?];
            Some(findings.map(|finding| {
                let (measured, _) = measured_and_criterion(self.manifest, claim, finding);
                format!("[{id}](claims/{id}.md): {measured}")
            }))
        });
        Some(pairs.collect())
    }

    /// Returns the sentences that qualify the answer: differences between the sizes, missed published numbers, and
    /// what a second run confirmed or, without one, the claims that were changed after their results were seen.
    pub fn caveats(&self) -> Vec<String> {
        let mut sentences = self.limitations();
        sentences.extend(self.conclusion().confirmation());
        sentences
    }

    /// Returns the caveats without the confirmation, which the evidence page shows beside the statements.
    pub(super) fn limitations(&self) -> Vec<String> {
        let conclusion = self.conclusion();
        let mut sentences = self.size_notes_and_matches(0);
        if conclusion.confirmation().is_none() {
            sentences.extend(conclusion.changes());
        }
        sentences
    }

    /// Returns the caveats that even a short summary needs: differences between the sizes, and missed published numbers.
    pub fn discrepancies(&self) -> Vec<String> {
        self.size_notes_and_matches(1)
    }

    /// Returns the size notes, and counts the published numbers if at least `min_missed` of them were missed.
    fn size_notes_and_matches(&self, min_missed: usize) -> Vec<String> {
        let mut sentences = Vec::new();
        if self.size == Size::Quick {
            let notes = self
                .manifest
                .statements
                .iter()
                .map(|statement| &statement.size_note);
            sentences.extend(notes.filter(|note| !note.is_empty()).cloned());
        }

        let matches: Vec<bool> = self
            .manifest
            .published
            .iter()
            .filter_map(|row| is_matched(self, row))
            .collect();
        let matched = matches.iter().filter(|is_matched| **is_matched).count();
        let missed = matches.len() - matched;
        if !matches.is_empty() && missed >= min_missed {
            let run = if self.size < Size::Paper {
                "This smaller run"
            } else {
                "Our results"
            };
            let outcome = match (matched, matches.len()) {
                (0, 1) => "missed the only published number".to_owned(),
                (1, 1) => "matched the only published number".to_owned(),
                (_, total) => format!("matched {matched} of the {total} published numbers"),
            };
            sentences.push(format!("{run} {outcome} that we compared."));
        }
        sentences
    }

    /// Returns the evidence page's account of the confirmation and of the changes that preceded it.
    pub(super) fn confirmation_details(&self) -> Option<String> {
        let conclusion = self.conclusion();
        let earlier = self.evidence.earlier_failures().map(earlier_failure);
        let replaced = self
            .evidence
            .confirmation
            .iter()
            .flat_map(|it| &it.replaced);
        let earlier = earlier.chain(replaced.map(|(seed, ids)| {
            let (seed, ids) = (root_seed(*seed), text::list(ids));
            format!("An earlier run on new seeds{seed} no longer counts for {ids}.")
        }));
        let Some(summary) = conclusion.confirmation() else {
            return earlier.reduce(|text, next| format!("{text} {next}"));
        };

        let mut sentences = vec![summary];
        let confirmation = self.evidence.confirmation.iter();
        let seeds: BTreeSet<&u64> = confirmation.flat_map(|it| it.seeds.values()).collect();
        match &seeds.into_iter().map(u64::to_string).collect::<Vec<_>>()[..] {
            [] => {}
            [seed] => sentences.push(format!("Its root seed is {seed}.")),
            seeds => sentences.push(format!("Its root seeds are {}.", text::list(seeds))),
        }
        if self.size == Size::Paper {
            sentences.push(compare_claims(self));
        }
        sentences.extend(earlier.chain(conclusion.changes()));
        Some(sentences.join(" "))
    }
}

/// Describes a failure in a confirmation that no longer gives the claim's verdict.
pub(super) fn earlier_failure(failure: &EarlierFailure) -> String {
    let change = if failure.is_changed {
        ", and was then changed"
    } else {
        ""
    };
    format!(
        "{} failed in an earlier run on new seeds{}{change}.",
        failure.claim,
        root_seed(failure.seed)
    )
}

/// Names the root seed of a run in parentheses, if it is known.
fn root_seed(seed: Option<u64>) -> String {
    seed.map_or_else(String::new, |seed| format!(" (root seed {seed})"))
}

/// Returns the words that follow a statement's result; see [`StatementRow::qualifier`].
fn qualifier(judged: &JudgedStatement) -> String {
    let mut text = String::new();
    if judged.verdict != Verdict::Untested
        && let Some(setting) = judged.statement.setting
    {
        text = format!(" {}", setting.phrase());
        if judged.is_partial && judged.at_full_size.is_none() {
            text.push_str(", as far as tested in this run");
        }
    }

    if let Some(runs) = judged.disagreement() {
        text = format!("{text} ({runs})");
    }
    if judged.is_retest_open {
        text.push_str("; a second test was inconclusive");
    }
    if judged.has_failed_substitute {
        text.push_str("; our substitute failed");
    }
    text
}

/// Compares the deciding claims' verdicts in the full-size report and in the confirmation.
fn compare_claims(results: &Results<'_>) -> String {
    let deciding = results.manifest.deciding_claims();
    let tested = results.claims.iter().filter(|finding| {
        deciding.contains(&*finding.claim) && finding.verdict != Verdict::Untested
    });

    let mut total = 0;
    let mut differing = Vec::new();
    for finding in tested {
        total += 1;
        let id = &finding.claim;
        match results.evidence.second_verdict(id).unwrap_or_default() {
            second if second == finding.verdict => {}
            Verdict::Untested => differing.push(format!("; {id} was not repeated")),
            second => differing.push(format!("; {id} was {} the second time", second.name())),
        }
    }

    let same = total - differing.len();
    format!(
        "Of the {total} deciding claims, {same} kept their verdict{}.",
        differing.concat()
    )
}

/// Returns each of a statement's phrases, or `None` where its numbers were not measured.
///
/// Those of a tested statement name their criteria, so that a reader sees what would have failed.
pub(super) fn phrases(
    results: &Results<'_>,
    statement: &Statement,
    is_tested: bool,
) -> Vec<Option<String>> {
    let sentences = &statement.measured;
    if sentences.is_empty() {
        return deciding_numbers(results, &statement.claims);
    }

    let mut claims: Vec<&str> = Vec::new();
    if is_tested {
        claims.extend(
            statement
                .claims
                .iter()
                .flat_map(|id| results.manifest.lineage(id)),
        );
        claims.retain(|id| !results.manifest.is_withdrawn(id) && !results.manifest.is_misread(id));
    }

    let mut phrases = Vec::new();
    let mut previous_note = String::new();
    for sentence in sentences {
        let mut phrase = fill_in_intervals(results, sentence);
        if let Some(text) = &mut phrase {
            text.truncate(text.trim_end_matches('.').len());
            let note = criteria_note(results, sentence, &claims);
            // Consecutive phrases with the same criterion name it once.
            if note != previous_note {
                text.push_str(&note);
            }
            previous_note = note;
        }
        phrases.push(phrase);
    }
    phrases
}

/// Joins the full-size report's phrases that this run lacks, if the statement's result is that report's.
fn only_at_full_size(
    judged: &JudgedStatement,
    own: &[Option<String>],
    full: &FullSizeStatement,
) -> Option<String> {
    judged.at_full_size.as_ref()?;
    let pairs = own.iter().zip(&full.phrases);
    let missing = pairs.filter(|(own, _)| own.is_none());
    let quoted: Vec<String> = missing.filter_map(|(_, full)| full.clone()).collect();
    (!quoted.is_empty()).then(|| join_phrases(&quoted))
}

/// Joins a statement's phrases, or says why there are none.
fn measured(results: &Results<'_>, statement: &Statement, mut phrases: Vec<String>) -> String {
    if !statement.untested.is_empty() {
        phrases.push(statement.untested.trim_end_matches('.').to_owned());
    }
    if phrases.is_empty() && !statement.measured.is_empty() {
        let reason = if has_failed_cell(results, statement) {
            "not measured, because some of its cells ended in an error"
        } else if results.evidence.is_full_size_stale {
            "it needs the full-size report, which is now out of date"
        } else if results.size < Size::Paper {
            "its measurements need the full size"
        } else {
            "not measured in this run"
        };
        return reason.to_owned();
    }
    join_phrases(&phrases)
}

/// Joins phrases by semicolons, or as sentences where a full stop or a capital letter marks one.
pub fn join_phrases(phrases: &[String]) -> String {
    let mut text = String::new();
    for phrase in phrases {
        if text.ends_with('.') {
            text.push(' ');
        } else if !text.is_empty() {
            let is_sentence = phrase.starts_with(|c: char| c.is_ascii_uppercase());
            text.push_str(if is_sentence { ". " } else { "; " });
        }
        text.push_str(phrase);
    }
    text
}

/// Returns the test that decides each of these claims with its number, for a statement without `measured`.
fn deciding_numbers(results: &Results<'_>, ids: &[String]) -> Vec<Option<String>> {
    let claims = results
        .judged()
        .filter(|(claim, _)| ids.contains(&claim.id));
    let numbers = claims.map(|(claim, finding)| {
        if finding.verdict == Verdict::NotReproduced {
            let test = deciding_test(results.manifest, claim, finding)?;
            return Some(format!("in claim {}, {test}", claim.id));
        }
        let part = finding.deciding(claim)?;
        let group = if part.group.is_empty() {
            String::new()
        } else {
            format!(" ({})", axes_label(results.manifest, &part.group))
        };
        let measured = text::measured_or_bound(results.manifest, claim, part, str::to_owned);
        (part.n > 0 && !part.estimate.is_nan()).then(|| format!("{}{group}: {measured}", part.test))
    });
    numbers.collect()
}

/// Returns whether our number lies within the tolerance of a published one; `None` without a tolerance or a number.
pub(crate) fn is_matched(results: &Results<'_>, row: &Published) -> Option<bool> {
    let tolerance = row.within.as_ref()?;

    // A row that the page cannot show is not counted.
    fill_in_numbers(results, &row.ours)?;
    Some(tolerance.contains(&first_number(results, &row.ours)?))
}
