//! The claims, figures and tables of a report as a LaTeX document.

use harness_core::Size;
use harness_core::manifest::{ExperimentSpec, Figure, Manifest, TableSpec};

use super::text::with_formulas;
use super::{Column, Document, LinePlot, Table};
use crate::figure::Plot;
use crate::page::{costs, fill_in_caption, plots, spread, text, verdict_word};
use crate::race::{self, Leaderboard};
use crate::results::{Results, file_stem};
use crate::study::StudySummary;
use harness_formats::summaries::{Band, TableRows};

impl Document {
    /// Creates a document with the claims, figures and tables of a report.
    pub fn of_results(results: &Results<'_>) -> Self {
        Self::of_command(results, "")
    }

    /// Like [`Self::of_results`]. A race's leaderboard names the overrides in `command`.
    pub(crate) fn of_command(results: &Results<'_>, command: &str) -> Self {
        let manifest = results.manifest;
        let mut document = Self::new(&with_formulas(&manifest.paper.title));
        if let Some(leaderboard) = Leaderboard::new(results) {
            document.race(results, &leaderboard, command);
            // Without further experiments, the claims only repeat the leaderboard.
            if !race::has_checks(manifest) {
                return document;
            }
        }

        let study = StudySummary::new(results);
        if !results.claims.is_empty() {
            for (name, mut table) in [("claims", claims(results)), ("tests", tests(results))] {
                table.is_wide = study.is_some();
                document.table(name, &table);
            }
        }
        if let Some(study) = &study {
            document.study(results, study);
        }

        let note = study.map(|study| study.curves_note()).unwrap_or_default();
        document.experiments(results, &note);
        document
    }

    /// Appends the figures and tables that the manifest declares. `note` ends each figure's caption.
    fn experiments(&mut self, results: &Results<'_>, note: &str) {
        let manifest = results.manifest;
        let mut plots = plots(manifest, &results.report);
        for experiment in &manifest.experiments {
            let replicates = *experiment.replicates.at(results.size);
            for figure in &experiment.figures {
                let stem = file_stem(&experiment.name, &figure.id);
                if let Some(plot) = plots.remove(&stem) {
                    self.plot(&stem, &line_plot(results, figure, plot, replicates, note));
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

pub(super) const fn smoke_warning(results: &Results<'_>) -> &'static str {
    match results.size {
        Size::Smoke => " This size only checks that the code runs; its results are not meaningful.",
        _ => "",
    }
}

fn claims(results: &Results<'_>) -> Table {
    // The readers of a study's paper do not know its sizes.
    let size = match results.manifest.study() {
        Some(_) if results.size != Size::Smoke => String::new(),
        _ => format!(" at size {}", results.size.word()),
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
            Some(part) if finding.reason().is_empty() || results.manifest.study().is_none() => {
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

fn tests(results: &Results<'_>) -> Table {
    let has_tasks = results
        .manifest
        .study()
        .is_some_and(|study| study.tasks.is_some());
    let caption = if has_tasks {
        "Tests of each claim. Brackets give confidence intervals (95 % or higher). Across tasks, n counts the tasks."
    } else {
        "Tests of each claim. Brackets give confidence intervals (95 % or higher) over n replicates."
    };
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
    LinePlot::of_figure(caption.trim_end(), plot)
}

/// Returns a table with a row for each grid point and a column for each varying axis and each metric.
fn summary_table(
    manifest: &Manifest,
    experiment: &ExperimentSpec,
    spec: &TableSpec,
    data: &TableRows,
) -> Table {
    let varying = data.axes.iter().filter(|name| {
        data.rows
            .windows(2)
            .any(|pair| pair[0].axes.get(name) != pair[1].axes.get(name))
    });
    let axes: Vec<&String> = varying.collect();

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

    let targets = &experiment.targets;
    let mut table = Table::new(&caption, header.chain(metrics));
    for rows in data.rows.chunk_by(|a, b| a.axes == b.axes) {
        let values = axes.iter().map(|name| {
            let value = rows[0].axes.get(name);
            value.map_or_else(String::new, |value| {
                display_name(manifest, &value.to_string())
            })
        });
        let numbers = spec.metrics.iter().map(|metric| {
            let row = rows.iter().find(|row| row.metric == *metric);
            match row {
                Some(row) if targets.iter().any(|it| it.name == *metric) => costs(&row.y),
                Some(row) => spread(&row.y),
                None => "–".to_owned(),
            }
        });
        table.row(values.chain(numbers));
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
