//! The template data for a race's page.

use harness_core::manifest::ExperimentSpec;
use harness_formats::escape::{escape_literal, escape_markdown, escape_outside_code};
use harness_formats::trials::TRIALS;
use harness_race_core::RaceManifest as _;
use harness_report::{Chart, Results};
use minijinja::{Value, context};

use super::chart::CHART;
use super::citation::{bibtex, made_by};
use super::leaderboard::Exchange;
use super::tables::{TextTable, tables};
use super::{EXPERIMENT, Leaderboard, REFERENCE_RUNS, has_checks, is_entry_claim};
use crate::bars::BarChart;

/// Returns what the template `race.md` shows, as Markdown.
pub(crate) fn view(
    results: &Results<'_>,
    board: &Leaderboard<'_>,
    chart: &BarChart,
    figures: &[Chart],
    command: &str,
) -> Value {
    let manifest = results.manifest;
    let tables = tables(board);
    let table = |id: &str| tables.iter().find(|table| table.id == id).map(table_view);
    let answers = board
        .short_exchanges()
        .into_iter()
        .map(|Exchange { question, answer }| {
            context! { question => escape_literal(&question), answer => escape_literal(&answer) }
        });
    let warnings = board.standings.iter().flat_map(|row| board.warnings(row));
    let (leaderboard, others): (Vec<&ExperimentSpec>, Vec<&ExperimentSpec>) = manifest
        .experiments
        .iter()
        .partition(|spec| spec.name == EXPERIMENT);
    let checks = manifest
        .claims
        .iter()
        .map(|claim| &claim.id)
        .filter(|id| has_checks(manifest) && !is_entry_claim(id));

    context! {
        standings => table("leaderboard"),
        entries => table("entries"),
        scores => table("scores"),
        settings => table("settings"),
        answers => answers.collect::<Value>(),
        caveats => board.caveats().iter().map(|text| escape_literal(text)).collect::<Value>(),
        scope => manifest.race().map(|race| escape_markdown(race.scope.trim())),
        resolution => board.measured_resolution(&results.report).map(|text| escape_literal(&text)),
        can_decide => board.can_decide,
        has_loss => board.has_loss(),
        terms => escape_literal(&board.terms),
        made_by => escape_markdown(&made_by(command)),
        bibtex => bibtex(),
        chart => picture(&chart.title, CHART, &chart.caption),
        curves => pictures(figures, "curves"),
        profiles => pictures(figures, "profile"),
        sensitivities => pictures(figures, "tuning"),
        warnings => warnings.map(|text| escape_outside_code(&text)).collect::<Value>(),
        problems => manifest.race().map(|race| escape_markdown(race.problems.trim())),
        checks => checks.collect::<Value>(),
        further => others.iter().map(|spec| &spec.name).collect::<Value>(),
        // Package versions and replaced data.
        notes => leaderboard.first().map(|spec| escape_markdown(&spec.analysis)),
        has_trials => results.report.tables.contains_key(TRIALS),
        has_reference => results.report.tables.contains_key(REFERENCE_RUNS),
        slug => &manifest.paper.slug,
    }
}

fn picture(title: &str, stem: &str, caption: &str) -> Value {
    context! { title => escape_literal(title), stem, caption => escape_outside_code(caption) }
}

/// Returns the template data of the figures whose file name contains `kind`.
fn pictures(figures: &[Chart], kind: &str) -> Value {
    figures
        .iter()
        .filter(|figure| figure.stem.contains(kind))
        .map(|figure| {
            let caption = figure.caption.clone() + &figure.plot.omitted();
            picture(&figure.plot.title, &figure.stem, &caption)
        })
        .collect()
}

/// Escapes the cells of a row. An interval, or a number and its unit, stays on one line.
fn row_view(cells: &[String]) -> Value {
    cells
        .iter()
        .map(|text| {
            escape_literal(text)
                .replace(" %", "\u{a0}%")
                .replace(" [", "\u{a0}[")
        })
        .collect()
}

fn table_view(table: &TextTable) -> Value {
    context! {
        caption => escape_outside_code(&table.caption),
        header => row_view(&table.header),
        rows => table.rows.iter().map(|row| row_view(row)).collect::<Value>(),
        labels => table.labels,
        phrases => table.phrases,
    }
}
