//! Formats the verdicts of single claims.

use harness_core::claims::{Claim, Criterion, Estimand, Finding, Part, PartState, Verdict};
use harness_project::PaperRun;
use harness_report::missing_number;

use crate::output::{self, Colour};

/// Returns a row for each selected claim, failures first.
pub(crate) fn rows(
    paper: &PaperRun,
    is_shown: impl Fn(&Claim, &Finding) -> bool,
) -> Vec<Vec<String>> {
    let claims = paper.claims.iter().filter_map(|finding| {
        let claim = paper
            .manifest
            .claims
            .iter()
            .find(|claim| claim.id == finding.claim)?;
        (is_shown(claim, finding) || !finding.note().is_empty()).then_some((claim, finding))
    });
    let mut claims: Vec<_> = claims.collect();
    claims.sort_by_key(|(_, finding)| match finding.verdict {
        Verdict::NotReproduced => 0,
        Verdict::Inconclusive => 1,
        Verdict::Untested => 2,
        Verdict::Reproduced => 3,
    });
    let (is_study, mut rows) = (paper.model().study().is_some(), Vec::new());
    for (claim, finding) in claims {
        let mut start = vec![
            format!("  {}", claim.id),
            output::paint(colour(finding.verdict), finding.verdict.name()),
        ];
        let sentences = describe(paper, claim, finding, !is_study);
        let lines = if is_study {
            crate::study::verdict_lines(&sentences)
        } else {
            vec![sentences.join(" ")]
        };
        for line in lines {
            start.push(line);
            rows.push(std::mem::replace(&mut start, vec![String::new(); 2]));
        }
    }
    rows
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

/// Returns a claim's sentence with the measurement that decided it, or the reason why nothing did. A study lists its
/// reasons and notes after all verdicts instead.
fn describe(paper: &PaperRun, claim: &Claim, finding: &Finding, has_reasons: bool) -> Vec<String> {
    let statement = output::one_line(&claim.says);
    let Some(overall) = finding
        .deciding(claim)
        .filter(|_| finding.cause().is_empty())
    else {
        if !has_reasons {
            return vec![statement, "The reason is below.".to_owned()];
        }
        let state = if finding.verdict == Verdict::Inconclusive {
            "Not decided"
        } else {
            "Untested"
        };
        return vec![statement, format!("{state}: {}", finding.reason)];
    };
    // With `--data`, only measurements of the user's data are shown.
    let mut on_user_data = finding.clone();
    on_user_data
        .parts
        .retain(|part| paper.replaced.is_empty() || paper.reads_replaced(claim, part));
    let Some(part) = on_user_data.deciding(claim) else {
        return vec![statement, "This claim does not use your data.".to_owned()];
    };
    let mut sentences = vec![statement, format!("Measured: {}.", measured(paper, part))];
    sentences.extend(committed(paper, claim, part));
    if part.state != PartState::Met {
        sentences.push(format!("Passes if {}.", criterion(part)));
    }
    if let Some(reason) = missing_number(part).filter(|_| paper.manifest.worker.is_none()) {
        sentences.push(reason);
    }
    if let Some(needed) = part.needed.filter(|_| paper.manifest.worker.is_some()) {
        sentences.push(format!("About {needed} seeds would decide it."));
    }
    if part.state != overall.state {
        sentences.push("The verdict comes from another dataset.".to_owned());
    }
    if has_reasons && !finding.note().is_empty() {
        sentences.push(format!("Note: {}.", finding.note()));
    }
    sentences
}

/// Formats a part as `TEST GROUP: ESTIMATE [LOW, HIGH]`.
fn measured(paper: &PaperRun, part: &Part) -> String {
    // A test may start with the name of its dataset.
    let mut names = paper.replaced.iter();
    let test = names.find_map(|name| part.test.strip_prefix(&format!("{name}: ")));
    let test = test.unwrap_or(&part.test);
    let mut group = part.group.clone();
    // The value that selects a replaced dataset has the name of the user's file.
    for (axis, value) in part.group.iter().filter(|_| !paper.replaced.is_empty()) {
        if let Some(name) = value
            .as_text()
            .and_then(|word| paper.manifest.names.get(word))
        {
            group.set(axis, name.as_str());
        }
    }
    let space = if part.group.is_empty() { "" } else { " " };
    let bounds = match part.estimand {
        Estimand::Share { at_least: p } | Estimand::ViolationsAtMost { p } => [p; 2],
        _ => [part.criterion.low, part.criterion.high],
    };
    let number = |value| output::number_distinct_from(value, bounds);
    let estimate = output::estimate([part.estimate, part.low, part.high], number);
    format!("{test}{space}{group}: {estimate}")
}

/// Returns the committed estimate of the same part, if it is another one.
fn committed(paper: &PaperRun, claim: &Claim, part: &Part) -> Option<String> {
    let mut findings = paper.reference.as_ref()?.claims.iter();
    let mut parts = findings.find(|it| it.claim == claim.id)?.parts.iter();
    let same = parts.find(|it| (&it.test, &it.group) == (&part.test, &part.group))?;
    let estimate = output::estimate([same.estimate, same.low, same.high], output::number);
    (same.estimate.total_cmp(&part.estimate).is_ne()).then(|| format!("Committed: {estimate}."))
}

/// Formats the criterion of a part.
fn criterion(part: &Part) -> String {
    let Criterion { low, high, open } = part.criterion;
    match part.estimand {
        Estimand::Share { at_least } => {
            return format!("met in a fraction of at least {at_least} of the runs");
        }
        Estimand::ViolationsAtMost { p } => {
            return format!("missed in a fraction of at most {p} of the runs");
        }
        _ => {}
    }
    match (low.is_finite(), high.is_finite(), open) {
        (true, true, _) => format!("between {low} and {high}"),
        (true, false, true) => format!("above {low}"),
        (true, false, false) => format!("at least {low}"),
        (_, _, true) => format!("below {high}"),
        (_, _, false) => format!("at most {high}"),
    }
}
