//! The page of a quick run whose paper has a full-size report: what this run found, beside what that one did.

use std::collections::BTreeSet;

use harness_core::Size;
use harness_core::claims::{JudgedStatement, Kind, Verdict};
use harness_core::manifest::{ExperimentSpec, Figure, FullSizeReport, Statement};
use minijinja::{Value, context};

use super::experiment::figure_view;
use super::failures::unconfirmed_failures;
use super::front_figures;
use super::row::{describe, test_links};
use super::text::{self, list, symbol};
use crate::results::{TypedResults, file_stem};
use crate::templates::escape_markdown;

impl TypedResults<'_> {
    /// Returns the current full-size report that this smaller run may quote.
    pub fn full_size(&self) -> Option<&FullSizeReport> {
        self.manifest.annotations().explanation.full_size.as_ref()
    }

    /// Returns whether this is a smaller run of statements that also have a full-size report, current or stale.
    pub fn has_full_size(&self) -> bool {
        let annotations = self.manifest.annotations();
        let is_known = self.full_size().is_some() || annotations.is_full_size_stale;
        is_known && self.size == Size::Quick && !self.conclusion().statements.is_empty()
    }

    /// Counts this run's tests of the statements, as in `All 5 tests that ran here passed; 2 more need the full size`.
    pub fn count_tests(&self) -> String {
        let statements = self.manifest.annotations().statements.iter();
        let mut ids: BTreeSet<&str> = statements.flat_map(|one| self.tests_of(one)).collect();
        // A claim that is declared as untested runs at no size.
        let claims = &self.manifest.claims;
        ids.retain(|id| {
            claims
                .iter()
                .any(|claim| claim.id == *id && !claim.tests.is_empty())
        });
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

        let is_known = |id: &&&str| {
            self.full_size()
                .is_some_and(|full| full.failed.iter().any(|one| one == **id))
        };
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
            (
                failed.len(),
                if failed.iter().all(is_known) {
                    "failed where the full size fails too"
                } else {
                    "failed"
                },
            ),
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
        match (
            untested.len(),
            untested.iter().all(|id| self.needs_full_size(id)),
        ) {
            (1, true) => format!("{start}; 1{more} needs the full size"),
            (count @ 2.., true) => format!("{start}; {count}{more} need the full size"),
            (count @ 1.., false) if ran > 0 => format!("{start}; {count} more had no verdict"),
            _ => start,
        }
    }

    /// Returns whether a claim reads an experiment that does not run at this size.
    fn needs_full_size(&self, id: &str) -> bool {
        let claims = self.manifest.claims.iter().filter(|claim| claim.id == id);
        let tests = claims.flat_map(|claim| &claim.tests);
        let mut specs = tests.filter_map(|test| self.manifest.experiment(&test.experiment));
        specs.any(|spec| spec.waits_for(self.size).is_some())
    }

    /// Returns the ids of the claims that now decide a statement.
    pub(super) fn tests_of<'a>(&'a self, statement: &'a Statement) -> Vec<&'a str> {
        let annotations = self.manifest.annotations();
        let mut ids = Vec::new();
        for id in annotations
            .lineages(statement)
            .iter()
            .filter_map(|all| all.last())
        {
            if !ids.contains(id) && !annotations.withdrawn.contains_key(*id) {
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
    pub(super) fn as_full_size(&self) -> FullSizeReport {
        let rows = self.statements().into_iter().map(|row| {
            let sign = symbol(Kind::Headline, row.judged.verdict);
            format!("{sign} {}", describe(self, &row, None))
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
        let figures = self
            .report
            .figures
            .iter()
            .filter(|(_, rows)| !rows.is_empty());
        FullSizeReport {
            sign: self.answer_sign().to_owned(),
            answer: self.headline(),
            reservations: self.reservations(),
            track_record: self.track_record(),
            failed: failed.map(str::to_owned).collect(),
            rows: rows.collect(),
            figures: figures.map(|(stem, _)| stem.clone()).collect(),
        }
    }
}

/// Returns the template data of the page's figures that have data, or else of the first such figure behind the table.
fn figures_view(results: &TypedResults<'_>) -> Vec<Value> {
    let view = |(experiment, figure): (&ExperimentSpec, &Figure)| {
        let view = figure_view(results, experiment, figure);
        let is_empty = view.get_attr("is_empty").ok()?.is_true();
        let stem = file_stem(&experiment.name, &figure.id);
        let has_twin = results
            .full_size()
            .is_some_and(|full| full.figures.contains(&stem));
        (!is_empty).then(|| context! { has_twin, ..view })
    };

    let manifest = results.manifest;
    let mut views: Vec<Value> = front_figures(manifest)
        .into_iter()
        .filter_map(view)
        .collect();
    if views.is_empty() {
        let deciding = manifest.annotations().deciding_claims();
        let claims = manifest
            .claims
            .iter()
            .filter(|claim| deciding.contains(&*claim.id));
        let tests = claims.flat_map(|claim| &claim.tests);
        let specs = tests.filter_map(|test| manifest.experiment(&test.experiment));
        let mut figures =
            specs.flat_map(|spec| spec.figures.iter().map(move |figure| (spec, figure)));
        views.extend(figures.find_map(view));
    }
    views
}

/// Returns the template data of the sheet; every text is Markdown.
pub(super) fn sheet_view(results: &TypedResults<'_>) -> Value {
    let full = results.full_size();
    let statements = results.statements();
    let mut failures = unconfirmed_failures(results, &statements);
    failures.retain(|claim| !full.is_some_and(|full| full.failed.contains(&claim.id)));
    let failures = failures.into_iter().map(|claim| {
        context! { id => &claim.id, says => text::statement_of(results.manifest, claim) }
    });

    let rows = statements.iter().enumerate().map(|(index, row)| {
        let statement = &row.judged.statement;
        let is_larger = results
            .tests_of(statement)
            .iter()
            .any(|id| results.needs_full_size(id));
        let is_waiting = row.own_verdict == Verdict::Untested
            && (is_larger || row.judged.at_full_size.is_some());
        let own = match symbol(Kind::Headline, row.own_verdict) {
            _ if is_waiting && row.own.is_empty() => "Not run at this size".to_owned(),
            sign => format!("{sign} {}", describe(results, row, None)),
        };
        context! {
            says => escape_markdown(statement.says.trim_end_matches('.')),
            is_central => statement.is_central,
            own,
            tests => test_links(results, row),
            full => full.and_then(|full| full.rows.get(index)),
        }
    });

    context! {
        failures => failures.collect::<Value>(),
        count => results.count_tests(),
        answer => full.map(|full| format!("{}&nbsp;{}", full.sign, full.answer)),
        track_record => full.map(|full| &full.track_record),
        is_stale => results.manifest.annotations().is_full_size_stale,
        rows => rows.collect::<Value>(),
        figures => figures_view(results),
    }
}
