//! The page of a quick run whose paper has a full-size report: what this run found, beside what that one did.

use std::collections::BTreeSet;

use harness_core::Size;
use harness_core::claims::{FullSizeReport, FullSizeStatement, JudgedStatement, Kind, Verdict};
use harness_core::manifest::{Claim, Statement};
use minijinja::{Value, context};

use super::experiment::figure_view;
use super::failures::{deciding_test, failed_self_tests, unconfirmed_failures};
use super::front_figures;
use super::row::{describe, test_links};
use super::statements::{StatementRow, phrases};
use super::text::{self, list, symbol};
use crate::kind::PaperReport;
use crate::results::{Results, file_stem};
use crate::templates::escape_markdown;

impl Results<'_> {
    /// Returns the current full-size report that this smaller run may quote.
    pub fn full_size(&self) -> Option<&FullSizeReport> {
        self.evidence.full_size.as_ref()
    }

    /// Returns whether this is a smaller run of statements that also have a full-size report, current or stale.
    pub fn has_full_size(&self) -> bool {
        let is_known = self.full_size().is_some() || self.evidence.is_full_size_stale;
        is_known && self.size == Size::Quick && !self.conclusion().statements.is_empty()
    }

    /// Counts this run's tests of the statements, as in `All 5 tests that ran here passed; 2 more need the full size`.
    pub fn count_tests(&self) -> String {
        let statements = self.manifest.statements.iter();
        let mut ids: BTreeSet<&str> = statements.flat_map(|one| self.tests_of(one)).collect();
        // A claim that is declared as untested runs at no size.
        let has_tests = |claim: &Claim| !claim.tests.is_empty();
        ids.retain(|id| self.manifest.claim(id).is_some_and(has_tests));
        let [passed, inconclusive, failed, untested] = [
            Verdict::Reproduced,
            Verdict::Inconclusive,
            Verdict::NotReproduced,
            Verdict::Untested,
        ]
        .map(|verdict| {
            ids.iter()
                .filter(|id| self.verdict(id) == verdict)
                .collect::<Vec<_>>()
        });

        let outcomes = [
            (passed.len(), "passed"),
            (
                inconclusive.len(),
                if inconclusive.len() == 1 {
                    "was inconclusive"
                } else {
                    "were inconclusive"
                },
            ),
            (failed.len(), "failed"),
        ];
        let outcomes: Vec<_> = outcomes
            .into_iter()
            .filter(|(count, _)| *count > 0)
            .collect();
        let ran = ids.len() - untested.len();
        let start = match outcomes[..] {
            [] => "No test of the paper’s results has a verdict here".to_owned(),
            [(1, outcome)] => format!("The one test that ran here {outcome}"),
            [(_, outcome)] => format!("All {ran} tests that ran here {outcome}"),
            _ => {
                let counts = outcomes
                    .iter()
                    .map(|(count, outcome)| format!("{count} {outcome}"));
                format!("Of {ran} tests that ran here, {}", list(counts))
            }
        };

        // A test also lacks a verdict if its runs end in an error, or if its precondition fails.
        let more = if ran == 0 { "" } else { " more" };
        let count = match (
            untested.len(),
            untested.iter().all(|id| self.needs_full_size(id)),
        ) {
            (1, true) => format!("{start}; 1{more} needs the full size"),
            (count @ 2.., true) => format!("{start}; {count}{more} need the full size"),
            (count @ 1.., false) if ran > 0 => format!("{start}; {count} more had no verdict"),
            _ => start,
        };

        let is_known = |id: &&&str| {
            self.full_size()
                .is_some_and(|full| full.failed.iter().any(|one| one == **id))
        };
        match (failed.len(), failed.iter().all(is_known)) {
            (1, true) => format!("{count}. The failed test does not pass at full size either"),
            (2.., true) => format!("{count}. The failed tests do not pass at full size either"),
            _ => count,
        }
    }

    /// Returns whether a claim reads an experiment that does not run at this size.
    fn needs_full_size(&self, id: &str) -> bool {
        let tests = self.manifest.claim(id).into_iter().flat_map(|it| &it.tests);
        let mut specs = tests.filter_map(|test| self.manifest.experiment(&test.experiment));
        specs.any(|spec| spec.waits_for(self.size).is_some())
    }

    /// Returns the ids of the claims that now decide a statement.
    pub(super) fn tests_of<'a>(&'a self, statement: &'a Statement) -> Vec<&'a str> {
        let mut ids = Vec::new();
        for id in statement.lineages().iter().filter_map(|all| all.last()) {
            if !ids.contains(id) && !self.manifest.is_withdrawn(id) {
                ids.push(*id);
            }
        }
        ids
    }

    /// Returns the worst verdict of a statement's tests in this run, whatever the full-size report says.
    pub(super) fn own_verdict(&self, judged: &JudgedStatement) -> Verdict {
        if judged.verdict == Verdict::Untested {
            return Verdict::Untested;
        }
        let ids = self.tests_of(&judged.statement);
        let mut worst_first = [
            Verdict::NotReproduced,
            Verdict::Inconclusive,
            Verdict::Reproduced,
        ]
        .into_iter();
        let found = worst_first.find(|verdict| ids.iter().any(|id| self.verdict(id) == *verdict));
        found.unwrap_or(Verdict::Untested)
    }

    fn verdict(&self, id: &str) -> Verdict {
        self.finding(id)
            .map_or(Verdict::Untested, |finding| finding.verdict)
    }

    /// Returns what a smaller run shows of these full-size results.
    pub fn as_full_size(&self) -> FullSizeReport {
        let rows = self.statements().into_iter().map(|row| {
            let sign = symbol(Kind::Headline, row.judged.verdict);
            FullSizeStatement {
                row: format!("{sign} {}", describe(self, &row, None)),
                phrases: phrases(self, &row.judged.statement, true),
                verdict: row.judged.verdict,
                is_partial: row.judged.is_partial,
                is_retest_open: row.judged.is_retest_open,
                runs: row.judged.runs,
                measured: row.measured,
            }
        });
        let mut statements = self.conclusion().statements;
        statements.retain(|judged| judged.verdict == Verdict::NotReproduced);
        let tests = statements
            .iter()
            .flat_map(|judged| self.tests_of(&judged.statement));
        let failed = tests.filter(|id| {
            matches!(
                self.verdict(id),
                Verdict::NotReproduced | Verdict::Inconclusive
            )
        });
        let figures = self.repeated_figures().into_iter();
        FullSizeReport {
            sign: self.answer_sign().to_owned(),
            answer: self.headline(),
            reservations: self.reservations(),
            track_record: self.track_record(),
            failed: failed.map(str::to_owned).collect(),
            statements: rows.collect(),
            figures: figures
                .map(|it| (it.source.to_owned(), it.result()))
                .collect(),
            figure_counts: self.describe_figures(),
        }
    }
}

/// Returns the template data of the page's figures that this run can draw completely.
fn figures_view(results: &Results<'_>, failures: &[&Claim]) -> Value {
    let manifest = results.manifest;
    let failed = [failed_self_tests(results).as_slice(), failures].concat();
    let figures = front_figures(manifest).into_iter();
    let views = figures.filter_map(|(experiment, figure)| {
        let view = figure_view(results, &PaperReport, experiment, figure);
        let is_drawn = |name: &String| *name == experiment.name || figure.with.contains(name);
        let mut drawn = manifest.experiments.iter().filter(|it| is_drawn(&it.name));
        let is_complete = !view.get_attr("is_empty").ok()?.is_true()
            && drawn.all(|spec| spec.waits_for(results.size).is_none());

        let mut tests = failed.iter().flat_map(|claim| &claim.tests);
        let has_failed = tests.any(|test| is_drawn(&test.experiment));
        let caption = format!("Drawn at the quick size. {}", view.get_attr("lines").ok()?);
        let stem = file_stem(&experiment.name, &figure.id);
        is_complete.then(|| context! { has_failed, caption, stem, ..view })
    });
    views.collect()
}

/// Returns a statement's sign, numbers and links in this run. If tests failed, it has only their numbers, because
/// the statement's own phrases may quote those that passed.
fn own_result(results: &Results<'_>, row: &StatementRow) -> String {
    let ids = results.tests_of(&row.judged.statement);
    let failed = results.judged().filter(|(claim, finding)| {
        finding.verdict == Verdict::NotReproduced && ids.contains(&claim.id.as_str())
    });
    let failures: Vec<String> = failed
        .filter_map(|(claim, finding)| {
            let test = escape_markdown(&deciding_test(results.manifest, claim, finding)?);
            Some(format!("[{0}](claims/{0}.md) failed: {test}", claim.id))
        })
        .collect();
    if !failures.is_empty() {
        return format!("❌ {}", failures.join(". "));
    }

    let is_larger = ids.iter().any(|id| results.needs_full_size(id));
    let is_waiting = is_larger || row.judged.at_full_size.is_some();
    if is_waiting && row.own_verdict == Verdict::Untested && row.own.is_empty() {
        return "Needs the full size".to_owned();
    }
    let sign = symbol(Kind::Headline, row.own_verdict);
    let mut parts = vec![describe(results, row, None), test_links(results, row)];
    parts.retain(|part| !part.is_empty());
    format!("{sign} {}", parts.join(". "))
}

/// Returns the template data of the sheet; every text is Markdown.
pub(super) fn sheet_view(results: &Results<'_>) -> Value {
    let full = results.full_size();
    let statements = results.statements();
    let mut failures = unconfirmed_failures(results, &statements);
    failures.retain(|claim| !full.is_some_and(|full| full.failed.contains(&claim.id)));
    let figures = figures_view(results, &failures);
    let failures = failures.into_iter().map(|claim| {
        context! { id => &claim.id, says => text::statement(claim) }
    });

    let rows = statements.iter().enumerate().map(|(index, row)| {
        let statement = &row.judged.statement;
        context! {
            says => escape_markdown(statement.says.trim_end_matches('.')),
            is_central => statement.is_central,
            own => own_result(results, row),
            full => results.evidence.at_full_size(index).map(|full| &full.row),
        }
    });

    context! {
        failures => failures.collect::<Value>(),
        count => results.count_tests(),
        answer => full.map(|full| format!("{}&nbsp;{}", full.sign, full.answer)),
        track_record => full.map(|full| &full.track_record),
        is_stale => results.evidence.is_full_size_stale,
        rows => rows.collect::<Value>(),
        figures,
    }
}
