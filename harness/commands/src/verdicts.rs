//! Formats the verdicts of single claims.

use std::collections::BTreeSet;
use std::mem::take;

use harness_core::claims::{Claim, Criterion, Estimand, Finding, Part, PartState, Verdict};
use harness_core::manifest::readable;
use harness_project::PaperRun;
use harness_report::{StatementRow, deciding_test, describe_bound, missing_number, wider_interval};

use crate::output::{self, Colour};

/// The number of words in a verdict line, after the claim's id and a verdict of up to two words.
const MAX_WORDS: usize = 22;

/// The claims that a command's output explains, by paper and id, so that none is explained twice.
#[derive(Default)]
pub(crate) struct Shown {
    claims: BTreeSet<(&'static str, String)>,
    /// The papers whose statements were printed with their numbers. Their claims then use the same notation.
    with_statements: BTreeSet<&'static str>,
}

impl Shown {
    /// Remembers that a paper's statements were printed, with the claims that made them fail.
    pub(crate) fn add_statements(&mut self, paper: &PaperRun, statements: &[StatementRow]) {
        let slug = paper.paper.slug;
        let causes = statements.iter().flat_map(|row| &row.causes);
        self.claims.extend(causes.map(|id| (slug, id.clone())));
        self.with_statements.insert(slug);
    }

    /// Remembers that a claim was explained.
    pub(crate) fn add_claim(&mut self, paper: &PaperRun, claim: &Claim) {
        self.claims.insert((paper.paper.slug, claim.id.clone()));
    }

    /// Returns a row for each claim that is selected or has a note, and remembers those claims.
    pub(crate) fn rows(
        &mut self,
        paper: &PaperRun,
        is_selected: impl Fn(&Claim, &Finding) -> bool,
    ) -> Vec<Vec<String>> {
        let claims = select(paper, |claim, finding| {
            is_selected(claim, finding) || !finding.notes.is_empty()
        });
        for (claim, _) in &claims {
            self.add_claim(paper, claim);
        }
        self.format(paper, &claims, paper.manifest.has_own_summary())
    }

    /// Returns a row for each claim whose verdict has changed, unless it has one already.
    pub(crate) fn changed_rows(&self, paper: &PaperRun) -> Vec<Vec<String>> {
        let changed = paper.changed_verdicts();
        let claims = select(paper, |claim, _| {
            changed.iter().any(|(id, ..)| *id == claim.id)
                && !self.claims.contains(&(paper.paper.slug, claim.id.clone()))
        });
        // No list of reasons follows these rows, as it does in a study's summary.
        let has_own_summary = false;
        self.format(paper, &claims, has_own_summary)
    }

    /// Formats each claim's id, verdict and explanation.
    fn format(
        &self,
        paper: &PaperRun,
        claims: &[(&Claim, &Finding)],
        has_own_summary: bool,
    ) -> Vec<Vec<String>> {
        // A variant's claims are compared with the committed ones, in more digits.
        let is_brief = self.with_statements.contains(paper.paper.slug)
            && paper.reference.is_none()
            && paper.replaced.is_empty();

        let mut rows = Vec::new();
        for (claim, finding) in claims {
            let brief = is_brief.then(|| describe_like_statement(paper, claim, finding));
            let sentences = brief
                .flatten()
                .unwrap_or_else(|| describe(paper, claim, finding, !has_own_summary));
            let lines = if has_own_summary {
                verdict_lines(&sentences)
            } else {
                vec![sentences.join(" ")]
            };

            // Only a claim's first line has its id and verdict.
            let mut id = format!("  {}", claim.id);
            let mut verdict = output::paint(colour(finding.verdict), finding.verdict.name());
            for line in lines {
                rows.push(vec![take(&mut id), take(&mut verdict), line]);
            }
        }
        rows
    }
}

/// Returns the selected claims with their findings, failures first.
fn select(
    paper: &PaperRun,
    is_selected: impl Fn(&Claim, &Finding) -> bool,
) -> Vec<(&Claim, &Finding)> {
    let mut claims = Vec::new();
    for finding in &paper.claims {
        if let Some(claim) = paper
            .manifest
            .claims
            .iter()
            .find(|claim| claim.id == finding.claim)
            && is_selected(claim, finding)
        {
            claims.push((claim, &**finding));
        }
    }
    claims.sort_by_key(|(_, finding)| match finding.verdict {
        Verdict::NotReproduced => 0,
        Verdict::Inconclusive => 1,
        Verdict::Untested => 2,
        Verdict::Reproduced => 3,
    });
    claims
}

/// Returns a claim's deciding test in the notation of the statements; `None` if no test decided it.
fn describe_like_statement(
    paper: &PaperRun,
    claim: &Claim,
    finding: &Finding,
) -> Option<Vec<String>> {
    if !finding.reason().is_empty() {
        return None;
    }
    let test = deciding_test(&paper.manifest, claim, finding)?;
    Some(vec![output::one_line(&test)])
}

/// Returns the colour in which a verdict is printed.
pub(crate) const fn colour(verdict: Verdict) -> Colour {
    match verdict {
        Verdict::Reproduced => Colour::Green,
        Verdict::NotReproduced => Colour::Red,
        Verdict::Inconclusive => Colour::Yellow,
        Verdict::Untested => Colour::Dim,
    }
}

/// Packs the sentences of a verdict into short lines.
fn verdict_lines(sentences: &[String]) -> Vec<String> {
    let mut lines: Vec<Vec<&str>> = Vec::new();
    for sentence in sentences {
        let words: Vec<&str> = sentence.split_whitespace().collect();
        match lines.last_mut() {
            Some(line) if line.len() + words.len() <= MAX_WORDS => line.extend(words),
            _ => lines.extend(words.chunks(MAX_WORDS).map(<[&str]>::to_vec)),
        }
    }
    lines.iter().map(|words| words.join(" ")).collect()
}

/// Returns a claim's sentence with the measurement that decided it, or the reason why nothing did. A study lists its
/// reasons and notes after all verdicts instead.
fn describe(paper: &PaperRun, claim: &Claim, finding: &Finding, has_reasons: bool) -> Vec<String> {
    let statement = output::one_line(&claim.says);
    let overall = match paper.manifest.shown_part(claim, finding) {
        Some(part) if finding.cause.is_empty() => part,
        part => {
            let number =
                part.map(|part| format!("Measured: {}.", measured(paper, claim, part, None)));
            let reason = match finding.verdict {
                _ if !has_reasons => "The reason is below.".to_owned(),
                Verdict::Inconclusive => format!("Not decided: {}", finding.reason()),
                _ => format!("Untested: {}", finding.reason()),
            };
            return [statement]
                .into_iter()
                .chain(number)
                .chain([reason])
                .collect();
        }
    };

    // With `--data`, only measurements of the user's data are shown.
    let mut on_user_data = finding.clone();
    on_user_data
        .parts
        .retain(|part| paper.replaced.is_empty() || paper.reads_replaced(claim, part));
    let Some(part) = on_user_data.deciding(claim) else {
        return vec![statement, "This claim does not use your data.".to_owned()];
    };

    let test = claim.tests.iter().find(|test| test.name == part.test);
    let bound = test.and_then(|test| describe_bound(&paper.manifest, test, part));
    let measured = measured(paper, claim, part, bound.as_deref());
    let mut sentences = vec![statement, format!("Measured: {measured}.")];
    sentences.extend(committed(paper, claim, part));
    if part.state != PartState::Met {
        sentences.push(format!("Passes if {}.", criterion(part)));
    }
    sentences.extend(wider_interval(finding, part));
    let is_over_rounds = test.is_some_and(|it| paper.manifest.is_over_rounds(it, paper.size));
    if paper.manifest.worker.is_none() && bound.is_none() {
        sentences.extend(missing_number(part, is_over_rounds));
    } else if let Some(needed) = part.needed.and(on_user_data.needed(claim)) {
        let unit = if is_over_rounds { "rounds" } else { "seeds" };
        sentences.push(format!("About {needed} {unit} would decide it."));
    } else if part.estimate.is_infinite() && !paper.manifest.has_external_runs() && bound.is_none()
    {
        sentences.extend(missing_number(part, is_over_rounds));
    }
    if part.state != overall.state {
        sentences.push("The verdict comes from another dataset.".to_owned());
    }
    if has_reasons && !finding.notes.is_empty() {
        sentences.push(format!("Note: {}.", finding.note()));
    }
    sentences
}

/// Formats a part as `TEST GROUP: ESTIMATE [LOW, HIGH]`, or with the `bound` that replaces its estimate.
fn measured(paper: &PaperRun, claim: &Claim, part: &Part, bound: Option<&str>) -> String {
    // A test may start with the name of its dataset.
    let test = paper
        .replaced
        .iter()
        .find_map(|name| part.test.strip_prefix(&format!("{name}: ")))
        .unwrap_or(&part.test);

    let mut group = claim.shown_group(&part.test, &part.group);
    // The value that selects a replaced dataset has the name of the user's file.
    if !paper.replaced.is_empty() {
        for (axis, value) in part.group.iter() {
            if let Some(name) = value
                .as_text()
                .and_then(|word| paper.manifest.names.get(word))
            {
                group.set(axis, name.as_str());
            }
        }
    }
    let space = if part.group.is_empty() { "" } else { " " };

    let bounds = match part.estimand {
        Estimand::Share { at_least: p } | Estimand::ViolationsAtMost { p } => [p; 2],
        _ => [part.criterion.low, part.criterion.high],
    };
    let number = |value| output::number_distinct_from(value, bounds);
    let estimate = output::estimate([part.estimate, part.low, part.high], number);
    let estimate = bound.map_or(estimate, output::one_line);
    format!("{test}{space}{group}: {estimate}")
}

/// Returns the committed estimate of the same part, if it is another one.
fn committed(paper: &PaperRun, claim: &Claim, part: &Part) -> Option<String> {
    let finding = paper
        .reference
        .as_ref()?
        .claims
        .iter()
        .find(|finding| finding.claim == claim.id)?;
    let same = finding
        .parts
        .iter()
        .find(|other| other.test == part.test && other.group == part.group)?;
    let estimate = output::estimate([same.estimate, same.low, same.high], output::number);
    // An untested claim has no number.
    let differs = !same.estimate.is_nan() && same.estimate.total_cmp(&part.estimate).is_ne();
    differs.then(|| format!("Committed: {estimate}."))
}

/// Formats the criterion of a part.
fn criterion(part: &Part) -> String {
    match part.estimand {
        Estimand::Share { at_least } => {
            format!(
                "met in a fraction of at least {} of the runs",
                readable(at_least)
            )
        }
        Estimand::ViolationsAtMost { p } => {
            format!(
                "missed in a fraction of at most {} of the runs",
                readable(p)
            )
        }
        _ => limits(part.criterion),
    }
}

/// Formats the limits of an estimate.
pub(crate) fn limits(Criterion { low, high, open }: Criterion) -> String {
    let [has_low, has_high] = [low, high].map(f64::is_finite);
    let [low, high] = [low, high].map(readable);
    match (has_low, has_high, open) {
        (true, true, _) => format!("between {low} and {high}"),
        (true, false, true) => format!("above {low}"),
        (true, false, false) => format!("at least {low}"),
        (_, _, true) => format!("below {high}"),
        (_, _, false) => format!("at most {high}"),
    }
}
