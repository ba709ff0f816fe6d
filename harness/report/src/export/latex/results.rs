//! The results of a paper as a LaTeX document, and its tables of claims.

use harness_core::Size;
use harness_core::claims::{Claim, Finding, Part};

use super::text::with_formulas;
use super::{Column, Document, Table};
use crate::kind::PaperReport;
use crate::page::{text, verdict_word};
use crate::results::Results;
use crate::sweep::Sweep;

/// The number of points that the table of tests lists for a published curve.
const WORST_POINTS: usize = 3;

/// The wording and width of the tables of claims and of tests.
#[derive(Clone, Copy, Debug)]
pub struct ClaimsLayout {
    /// Whether the caption of the claims names the size.
    pub names_size: bool,
    /// Whether a finding's reason follows the estimate of its deciding test.
    pub has_reasons: bool,
    /// Whether the tables span both columns of a two-column paper.
    pub is_wide: bool,
    /// The caption of the tests.
    pub tests_caption: &'static str,
}

impl ClaimsLayout {
    /// The layout for a paper.
    pub const PAPER: Self = Self {
        names_size: true,
        has_reasons: false,
        is_wide: false,
        tests_caption: "Tests of each claim. Brackets give confidence intervals (95 % or higher) over n replicates.",
    };
}

impl Document {
    /// Creates a document with the claims, figures and tables of a paper. The report must have the tables of the
    /// `sweeps`.
    pub fn of_paper(results: &Results<'_>, sweeps: &[Sweep]) -> Self {
        let mut document = Self::new(&results.manifest.paper.title);
        document.claims(results, ClaimsLayout::PAPER);
        document.swept_experiments(results, &PaperReport, sweeps, "");
        document
    }

    /// Appends a table of the claims and one of their tests, if there are claims.
    pub fn claims(&mut self, results: &Results<'_>, layout: ClaimsLayout) {
        if results.claims.is_empty() {
            return;
        }
        let tables = [
            ("claims", claims(results, layout)),
            ("tests", tests(results, layout.tests_caption)),
        ];
        for (name, mut table) in tables {
            table.is_wide = layout.is_wide;
            self.table(name, &table);
        }
    }
}

/// Returns a sentence for the captions of a smoke run, after a space; empty at other sizes.
pub const fn smoke_warning(results: &Results<'_>) -> &'static str {
    match results.size {
        Size::Smoke => " This size only checks that the code runs; its results are not meaningful.",
        _ => "",
    }
}

fn claims(results: &Results<'_>, layout: ClaimsLayout) -> Table {
    let size = if layout.names_size {
        format!(" at size {}", results.size.word())
    } else {
        String::new()
    };
    let marks = results.marks(&results.warnings());
    let mut caption = format!(
        "Claims and verdicts{size}.{} The last column gives the deciding test and its estimate, \
         with a confidence interval (95 % or higher) in brackets.",
        smoke_warning(results)
    );
    let mut verdicts = Column::Left;
    if !marks.is_empty() {
        caption += " The words in parentheses qualify a verdict.";
        verdicts = Column::Wrapped(0.17);
    }
    for sentence in results.discrepancies() {
        caption.extend([" ", &with_formulas(&sentence)]);
    }
    let header = [
        ("Claim", Column::Left),
        ("Statement", Column::Wrapped(0.4)),
        ("Verdict", verdicts),
        ("Deciding test", Column::Wrapped(0.28)),
    ];

    let mut table = Table::new(&caption, header);
    for (claim, finding) in results.judged() {
        let estimate = |part| text::measured_or_bound(results.manifest, claim, part, str::to_owned);
        // The interval of a time does not show why its verdict was withheld.
        let is_timed = claim.tests.iter().any(|it| results.manifest.tests_time(it));
        let measured = match finding.deciding(claim) {
            Some(part) if finding.reason().is_empty() || !(layout.has_reasons || is_timed) => {
                format!("{}: {}", part.test, estimate(part))
            }
            Some(part) => format!("{}: {}; {}", part.test, estimate(part), finding.reason()),
            None if claim.untested.is_some() => with_formulas(&finding.cause),
            None => finding.reason(),
        };
        let mut verdict = verdict_word(claim.kind, finding.verdict).to_owned();
        if let Some(marks) = marks.get(&claim.id) {
            verdict.extend([" (", &marks.join("; "), ")"]);
        }
        let says = if claim.has_literal_statement() {
            claim.says.clone()
        } else {
            with_formulas(&claim.says)
        };
        table.row([claim.id.as_str(), &says, &verdict, &measured]);
    }
    table
}

/// Returns the parts of a claim, without all but the worst points of each published curve.
fn listed_parts<'a>(claim: &Claim, finding: &'a Finding) -> Vec<&'a Part> {
    let mut listed = Vec::new();
    for parts in finding.parts.chunk_by(|a, b| a.test == b.test) {
        let mut parts: Vec<&Part> = parts.iter().collect();
        let test = claim.test(&parts[0].test);
        if let Some(curve_match) = test.and_then(|it| it.statistic.curve_match()) {
            let distance = |part: &Part| curve_match.tolerance.needed_for(part.estimate);
            parts.sort_by(|a, b| distance(b).total_cmp(&distance(a)));
            parts.truncate(WORST_POINTS);
        }
        listed.extend(parts);
    }
    listed
}

fn tests(results: &Results<'_>, caption: &str) -> Table {
    let header = [
        ("Claim", Column::Left),
        ("Test", Column::Wrapped(0.28)),
        ("Criterion", Column::Wrapped(0.18)),
        ("Estimate", Column::Wrapped(0.25)),
        ("Result", Column::Left),
    ];

    let mut caption = caption.to_owned();
    if results
        .judged()
        .any(|(claim, finding)| listed_parts(claim, finding).len() < finding.parts.len())
    {
        caption.extend([format!(
            " A test of a published curve lists only its {WORST_POINTS} worst points."
        )]);
    }

    let mut table = Table::new(&caption, header);
    for (claim, finding) in results.judged() {
        for part in listed_parts(claim, finding) {
            let mut name = part.test.clone();
            if !part.group.is_empty() {
                name.extend([
                    ", ",
                    &text::axes(
                        results.manifest,
                        &claim.shown_group(&part.test, &part.group),
                        str::to_owned,
                    ),
                ]);
            }
            let mut result = part.state.name().to_owned();
            if claim.misread.is_some() || claim.misread_tests.contains_key(&part.test) {
                result += " (misread)";
            }
            table.row([
                finding.claim.as_str(),
                &name,
                &text::criterion(part),
                &text::measured_or_bound(results.manifest, claim, part, str::to_owned),
                &result,
            ]);
        }
    }
    table
}
