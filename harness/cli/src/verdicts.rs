//! Formats the verdicts of single claims and statements.

use harness_core::claims::{Claim, Criterion, Estimand, Finding, Part, PartState, Verdict};
use harness_project::PaperRun;
use harness_report::{StatementRow, missing_number};

use crate::output::{self, Colour};

/// Returns a row for each selected claim, failures first.
pub(crate) fn rows(
    paper: &PaperRun,
    is_shown: impl Fn(&Claim, Verdict) -> bool,
) -> Vec<Vec<String>> {
    let claims = paper.claims.iter().filter_map(|finding| {
        let claim = paper
            .manifest
            .claims
            .iter()
            .find(|claim| claim.id == finding.claim)?;
        (is_shown(claim, finding.verdict) || !finding.note().is_empty()).then_some((claim, finding))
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

/// Returns the rows of the page's table of statements, with the numbers below each statement. Those of the
/// `committed` rows follow, if there are any.
pub(crate) fn statement_rows(
    statements: &[StatementRow],
    committed: &[StatementRow],
) -> Vec<Vec<String>> {
    let mut rows = Vec::new();
    for (index, row) in statements.iter().enumerate() {
        let (statement, word) = (&row.judged.statement, row.judged.result());
        let central = if statement.is_central {
            "Central: "
        } else {
            ""
        };
        rows.push(vec![
            output::paint(colour(row.judged.verdict), word),
            format!("{central}{}", output::one_line(&statement.says)),
        ]);
        let mut lines = Vec::new();
        if !statement.published.is_empty() {
            lines.push(format!("Published: {}", statement.published));
        }
        if row.judged.at_full_size.is_some() {
            lines
                .extend((!row.own.is_empty()).then(|| format!("This run: {}", row.own.join("; "))));
            let numbers = row.shipped.as_ref().map(|numbers| format!(": {numbers}"));
            lines.push(format!(
                "Shipped result{}{}",
                row.qualifier,
                numbers.unwrap_or_default()
            ));
        } else if row.judged.verdict == Verdict::Untested {
            lines.extend((!row.measured.is_empty()).then(|| format!("({})", row.measured)));
        } else if !row.measured.is_empty() {
            lines.push(format!("Measured{}: {}", row.qualifier, row.measured));
        }
        if let Some(before) = committed.get(index).filter(|it| !it.own.is_empty()) {
            let result = before.judged.result();
            let other = (result != word).then(|| format!(" ({result})"));
            lines.push(format!(
                "Committed{}: {}",
                other.unwrap_or_default(),
                before.own.join("; ")
            ));
        }
        let lines = lines.iter().map(|line| output::one_line(line));
        rows.extend(lines.map(|line| vec![String::new(), line]));
    }
    rows
}

const fn colour(verdict: Verdict) -> Colour {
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
        sentences.push(format!("Criterion: {}.", criterion(part)));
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
        (true, true, _) => format!("{low} to {high}"),
        (true, false, true) => format!("above {low}"),
        (true, false, false) => format!("at least {low}"),
        (_, _, true) => format!("below {high}"),
        (_, _, false) => format!("at most {high}"),
    }
}
