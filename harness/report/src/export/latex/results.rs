//! The claims, figures and tables of a report as a LaTeX document.

use harness_core::Size;
use harness_core::manifest::{ExperimentSpec, Figure, Manifest, TableSpec};

use super::text::with_formulas;
use super::{Column, Document, LinePlot, Table};
use crate::figure::{Plot, Styles};
use crate::kind::{PaperReport, ReportKind};
use crate::page::{explain_bars, fill_in_caption, plots, table_cells, text, verdict_word};
use crate::results::{Results, file_stem};
use harness_formats::summaries::{Band, TableRows};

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
    /// Creates a document with the claims, figures and tables of a paper.
    pub(crate) fn of_paper(results: &Results<'_>) -> Self {
        let mut document = Self::new(&results.manifest.paper.title);
        document.claims(results, ClaimsLayout::PAPER);
        document.experiments(results, &PaperReport, "");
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

    /// Appends the figures and tables that the manifest declares. `note` ends each figure's caption.
    pub fn experiments(&mut self, results: &Results<'_>, kind: &dyn ReportKind, note: &str) {
        let manifest = results.manifest;
        let mut plots = plots(results, kind, Styles::default());
        for experiment in &manifest.experiments {
            let replicates = *experiment.replicates.at(results.size);
            for figure in &experiment.figures {
                let stem = file_stem(&experiment.name, &figure.id);
                if let Some(plot) = plots.remove(&stem) {
                    let rows = &results.report.figures[&stem];
                    let bars = explain_bars(rows, Band::for_replicates(replicates));
                    let note = format!("{bars}{note}");
                    self.plot(&stem, &line_plot(results, figure, plot, replicates, &note));
                }
            }

            for spec in &experiment.tables {
                let stem = file_stem(&experiment.name, &spec.id);
                let rows = results.report.tables.get(&stem);
                if let Some(rows) = rows.filter(|table| !table.rows.is_empty()) {
                    self.table(&stem, &summary_table(manifest, experiment, spec, rows));
                }
            }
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
    let caption = format!(
        "Claims and verdicts{size}.{} The last column gives the deciding test and its estimate, \
         with a confidence interval (95 % or higher) in brackets.",
        smoke_warning(results)
    );
    let header = [
        ("Claim", Column::Left),
        ("Statement", Column::Wrapped(0.4)),
        ("Verdict", Column::Left),
        ("Deciding test", Column::Wrapped(0.28)),
    ];

    let mut table = Table::new(&caption, header);
    for (claim, finding) in results.judged() {
        let estimate = |part| text::measured_or_bound(results.manifest, claim, part, str::to_owned);
        let measured = match finding.deciding(claim) {
            Some(part) if finding.reason().is_empty() || !layout.has_reasons => {
                format!("{}: {}", part.test, estimate(part))
            }
            Some(part) => format!("{}: {}; {}", part.test, estimate(part), finding.reason()),
            None if claim.untested.is_some() => with_formulas(&finding.cause),
            None => finding.reason(),
        };
        let verdict = verdict_word(claim.kind, finding.verdict);
        let says = if claim.has_literal_statement() {
            claim.says.clone()
        } else {
            with_formulas(&claim.says)
        };
        table.row([claim.id.as_str(), &says, verdict, &measured]);
    }
    table
}

fn tests(results: &Results<'_>, caption: &str) -> Table {
    let header = [
        ("Claim", Column::Left),
        ("Test", Column::Wrapped(0.28)),
        ("Criterion", Column::Wrapped(0.18)),
        ("Estimate", Column::Wrapped(0.25)),
        ("Result", Column::Left),
    ];

    let mut table = Table::new(caption, header);
    for (claim, finding) in results.judged() {
        for part in &finding.parts {
            let mut name = part.test.clone();
            if !part.group.is_empty() {
                name.extend([
                    ", ",
                    &text::axes(results.manifest, &part.group, str::to_owned),
                ]);
            }
            table.row([
                finding.claim.as_str(),
                &name,
                &text::criterion(part),
                &text::measured_or_bound(results.manifest, claim, part, str::to_owned),
                part.state.name(),
            ]);
        }
    }
    table
}

fn line_plot(
    results: &Results<'_>,
    figure: &Figure,
    plot: Plot,
    replicates: u32,
    note: &str,
) -> LinePlot {
    let spread = match Band::for_replicates(replicates) {
        _ if replicates < 2 => "",
        Band::Range => "Lines show the median over replicates, and bands the range.",
        Band::Deciles => "Lines show the median over replicates, and bands the 10–90 % quantiles.",
    };
    let title = with_formulas(plot.title.trim_end_matches('.'));
    let caption = with_formulas(&fill_in_caption(results, &figure.caption));
    let caption = format!("{title}. {caption} {spread}{note}");
    LinePlot::new(caption.trim_end(), plot)
}

/// Returns a table with a row for each grid point and a column for each varying axis and each metric.
fn summary_table(
    manifest: &Manifest,
    experiment: &ExperimentSpec,
    spec: &TableSpec,
    data: &TableRows,
) -> Table {
    let (axes, rows) = table_cells(experiment, spec, data, |text| display_name(manifest, text));
    let header = axes
        .iter()
        .map(|name| (display_name(manifest, name), Column::Left));
    let metrics = spec
        .metrics
        .iter()
        .map(|name| (name.clone(), Column::Right));
    let caption = format!(
        "{}. Experiment `{}`: the median over replicates, with the range in brackets.",
        with_formulas(spec.title.trim_end_matches('.')),
        experiment.name
    );

    let mut table = Table::new(&caption, header.chain(metrics));
    for row in rows {
        table.row(row);
    }
    table
}

fn display_name(manifest: &Manifest, word: &str) -> String {
    manifest
        .names
        .get(word)
        .map_or(word, String::as_str)
        .to_owned()
}
