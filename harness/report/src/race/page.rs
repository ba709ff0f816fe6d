//! The template data for a race's page.

use harness_core::manifest::ExperimentSpec;
use minijinja::{Value, context};

use super::answers::Exchange;
use super::figures::RaceFigure;
use super::leaderboard::is_entry_claim;
use super::tables::TextTable;
use super::{
    CHART, EXPERIMENT, Leaderboard, REFERENCE_RUNS, TRIALS, bibtex, has_checks, made_by, tables,
};
use crate::figure::BarChart;
use crate::results::TypedResults;
use crate::templates::{escape_literal, escape_markdown, escape_outside_code};

/// Returns what the template `race.md` shows, as Markdown.
pub(crate) fn view(
    results: &TypedResults<'_>,
    board: &Leaderboard<'_>,
    (chart, figures): (&BarChart, &[RaceFigure]),
    command: &str,
) -> Value {
    let manifest = results.manifest;
    let tables = tables(board);
    let table = |id: &str| tables.iter().find(|table| table.id == id).map(table_view);
    let picture = |title: &str, stem: &str, caption: &str| {
        context! { title => escape_literal(title), stem, caption => escape_outside_code(caption) }
    };
    let pictures = |kind: &str| -> Value {
        let figures = figures.iter().filter(|figure| figure.stem.contains(kind));
        let view = |it: &RaceFigure| {
            picture(
                &it.plot.title,
                &it.stem,
                &(it.caption.clone() + &it.plot.omitted()),
            )
        };
        figures.map(view).collect()
    };
    let answer = |Exchange { question, answer }: &Exchange| {
        context! { question => escape_literal(question), answer => escape_literal(answer) }
    };
    let warnings = board.standings.iter().flat_map(|row| board.warnings(row));
    let (leaderboard, others): (Vec<&ExperimentSpec>, Vec<&ExperimentSpec>) =
        (manifest.experiments.iter()).partition(|spec| spec.name == EXPERIMENT);
    let claims = manifest.claims.iter().map(|claim| &claim.id);
    let checks = claims.filter(|id| has_checks(manifest) && !is_entry_claim(id));
    context! {
        standings => table("leaderboard"),
        entries => table("entries"),
        scores => table("scores"),
        settings => table("settings"),
        answers => board.short_exchanges().iter().map(answer).collect::<Value>(),
        caveats => board.caveats().iter().map(|text| escape_literal(text)).collect::<Value>(),
        scope => manifest.race().map(|race| escape_markdown(race.scope.trim())),
        resolution => board.measured_resolution(&results.report).map(|text| escape_literal(&text)),
        can_decide => board.can_decide,
        has_loss => board.has_loss(),
        terms => escape_literal(&board.terms),
        made_by => escape_markdown(&made_by(command)),
        bibtex => bibtex(),
        chart => picture(&chart.title, CHART, &chart.caption),
        curves => pictures("curves"),
        profiles => pictures("profile"),
        sensitivities => pictures("tuning"),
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

fn table_view(table: &TextTable) -> Value {
    // Keep an interval, or a number and its unit, on one line.
    let markdown = |text: &String| {
        escape_literal(text)
            .replace(" %", "\u{a0}%")
            .replace(" [", "\u{a0}[")
    };
    let line = |cells: &Vec<String>| cells.iter().map(markdown).collect::<Value>();
    context! {
        caption => escape_outside_code(&table.caption),
        header => line(&table.header),
        rows => table.rows.iter().map(line).collect::<Value>(),
        labels => table.labels,
        phrases => table.phrases,
    }
}
