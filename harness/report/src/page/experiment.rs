//! The template data for one experiment.

use harness_core::axes::Axes;
use harness_core::diagnostics::nonzero_counts;
use harness_core::grid;
use harness_core::manifest::{ExperimentSpec, Figure, SECONDS, TableSpec};
use harness_core::run::Outcome;
use harness_core::size::Size;
use harness_core::tuning::is_pilot;
use minijinja::{Value, context};

use super::lines::{explain_lines, published_marks};
use super::plots::PlotSource;
use super::published::linked_caption;
use crate::figure::Styles;
use crate::kind::ReportKind;
use crate::names::Medium;
use crate::number::{join_interval, significant};
use crate::results::{Results, file_stem};
use crate::table::{DeclaredTable, varying_axes};
use crate::templates::{code, escape_literal, escape_markdown};
use harness_formats::outcomes::CellRow;
use harness_formats::summaries::{Summary, TableRows};

/// Tables with more rows than this are folded.
const LONG_TABLE: usize = 16;

/// Returns the template data of an experiment; every text is Markdown.
pub(super) fn experiment_view(
    results: &Results<'_>,
    kind: &dyn ReportKind,
    experiment: &ExperimentSpec,
) -> Value {
    let size = results.size;
    let mut fixed = Axes::new();
    let mut axes = Vec::new();
    for name in experiment.axis_names() {
        match experiment.axis_values(name, size).as_slice() {
            [] => {}
            [only] if !experiment.is_partial_axis(name) => fixed.set(name, only.clone()),
            values => {
                let words: Vec<String> = values.iter().map(|one| code(&one.to_string())).collect();
                axes.push(context! { name, values => words.join(", ") });
            }
        }
    }

    let cells = results
        .report
        .cells
        .iter()
        .filter(|cell| cell.experiment == experiment.name);
    let figures = experiment
        .figures
        .iter()
        .map(|figure| figure_view(results, kind, experiment, figure));
    let tables = experiment
        .tables
        .iter()
        .filter_map(|spec| table_view(results, experiment, spec));
    let metrics = experiment
        .descriptions
        .iter()
        .map(|(name, text)| (name, escape_markdown(text)));
    let claims = results.manifest.claims.iter();
    let claims = claims.filter(|claim| claim.reads(&experiment.name));

    context! {
        name => &experiment.name,
        source_file => results.source_files.get(&experiment.runs),
        rerun => super::commands::for_experiments(results, &[experiment]),
        question => escape_markdown(experiment.question.trim()),
        analysis => escape_markdown(&experiment.analysis),
        note => note(experiment),
        // Axes that take one value, and those that take several.
        fixed => (!fixed.is_empty()).then(|| code(&fixed.to_string())),
        axes,
        cases => cases(experiment),
        cells => if results.manifest.has_imported_runs() {
            // A table's settings need not have the same replicates.
            outcomes(cells)
        } else {
            describe_cells(experiment, size, &cells.collect::<Vec<_>>())
        },
        tuning => super::tuning::choices_view(results, experiment),
        figures => figures.collect::<Value>(),
        tables => tables.collect::<Value>(),
        metrics => metrics.collect::<Value>(),
        claims => claims.map(|claim| &claim.id).collect::<Value>(),
    }
}

/// Returns an experiment's note as Markdown.
pub(super) fn note(experiment: &ExperimentSpec) -> Option<String> {
    experiment.note.as_deref().map(escape_markdown)
}

/// Returns the cases, unless the lists of axis values already describe them.
fn cases(experiment: &ExperimentSpec) -> Vec<String> {
    const MAX_CASES: usize = 8;
    let joint = experiment.cases.iter().any(|case| case.names().count() > 1);
    if joint && experiment.cases.len() <= MAX_CASES {
        experiment
            .cases
            .iter()
            .map(|case| escape_literal(&case.to_string()))
            .collect()
    } else {
        Vec::new()
    }
}

/// Returns the number of replicates in the report, which further looks may have raised.
pub(super) fn replicates<'a>(
    experiment: &ExperimentSpec,
    size: Size,
    cells: impl Iterator<Item = &'a CellRow>,
) -> u32 {
    let matching =
        cells.filter(|cell| cell.experiment == experiment.name && !is_pilot(cell.replicate));
    matching
        .map(|cell| cell.replicate + 1)
        .fold(*experiment.replicates.at(size), u32::max)
}

fn counted(count: usize, noun: &str) -> String {
    match count {
        1 => format!("1 {noun}"),
        _ => format!("{count} {noun}s"),
    }
}

/// Describes the grid, as in `12 grid points × 10 replicates, 20 more for controls; 140 cells, all done`.
fn describe_cells(experiment: &ExperimentSpec, size: Size, cells: &[&CellRow]) -> String {
    let points = grid::points(experiment, size).len();
    let replicates = replicates(experiment, size, cells.iter().copied()) as usize;
    let mut text = format!(
        "{} × {}",
        counted(points, "grid point"),
        counted(replicates, "replicate")
    );

    let pilots = cells.iter().filter(|cell| is_pilot(cell.replicate)).count();
    let control_cells = cells.len().saturating_sub(points * replicates + pilots);
    if control_cells > 0 {
        text.extend([", ", &control_cells.to_string(), " more for controls"]);
    }
    if pilots > 0 {
        text.extend([", ", &counted(pilots, "pilot")]);
    }
    format!("{text}; {}", outcomes(cells.iter().copied()))
}

/// Counts the cells by outcome, as in `120 cells: 118 done, 2 diverged`.
pub(super) fn outcomes<'a>(cells: impl Iterator<Item = &'a CellRow>) -> String {
    let names: Vec<&str> = cells.map(|cell| cell.outcome.name()).collect();
    let count = |name| (names.iter().filter(|other| **other == name).count(), name);
    let counts = nonzero_counts(Outcome::NAMES.map(count));

    match names.len() {
        0 => "no cells".to_owned(),
        all if count(Outcome::Done.name()).0 == all => format!("{all} cells, all done"),
        all => format!("{all} cells: {}", counts.join(", ")),
    }
}

/// Returns the template data of a figure and its caption.
pub(super) fn figure_view(
    results: &Results<'_>,
    kind: &dyn ReportKind,
    experiment: &ExperimentSpec,
    figure: &Figure,
) -> Value {
    let stem = file_stem(&experiment.name, &figure.id);
    let rows = results
        .report
        .figures
        .get(&stem)
        .map_or(&[][..], Vec::as_slice);
    let source = PlotSource {
        manifest: results.manifest,
        report: &results.report,
        experiment,
        figure,
        rows,
    };
    let plot = source.plot(kind, &Styles::default());

    let caption = super::fill_in_caption(results, &figure.caption);
    let explanation = explain_lines(results, experiment, figure, rows, Medium::Screen);
    let missing = plot.omitted();
    let mut lines = escape_markdown(&format!("{explanation}{missing}"));
    if let Some(curve) = results.manifest.curve_of_figure(figure) {
        lines.extend([" ", &linked_caption(results, curve, published_marks(&plot))]);
    }
    context! {
        title => escape_markdown(plot.title.trim_end_matches('.')),
        // Unescaped, for HTML attributes.
        plain_title => &plot.title,
        file => format!("figures/{stem}.svg"),
        // Whether there is nothing to draw at this size.
        is_empty => !plot.shows_something(),
        needs_time => experiment.draws_time(figure) && experiment.lacks_time(SECONDS),
        omitted => escape_markdown(&missing),
        // The sheet of a smaller run uses this, because the manifest's caption describes the full-size run.
        lines => &lines,
        caption => format!("{} {lines}", escape_markdown(caption.trim())).trim_matches(' '),
    }
}

/// Returns the template data of a table; `None` if the report was written without it.
fn table_view(
    results: &Results<'_>,
    experiment: &ExperimentSpec,
    spec: &TableSpec,
) -> Option<Value> {
    let stem = file_stem(&experiment.name, &spec.id);
    let table = results.report.tables.get(&stem)?;
    // A paper's own table spells the values as its claims select them.
    let (axes, rows) = if results.report.has_sweep(&experiment.name) || spec.published.is_some() {
        let named = DeclaredTable::new(results, experiment, spec, table, Medium::Screen);
        let mut rows = named.rows;
        for text in rows
            .iter_mut()
            .flat_map(|row| &mut row[..named.headings.len()])
        {
            *text = escape_literal(text);
        }
        let headings = named.headings.iter().map(|text| escape_literal(text));
        (headings.collect(), rows)
    } else {
        table_cells(experiment, spec, table)
    };

    Some(context! {
        title => escape_markdown(spec.title.trim_end_matches('.')),
        axes => Value::from_iter(axes),
        metrics => spec.columns(),
        published => results.describe_table(experiment, spec).map(|(ours, curve, subject)| {
            format!("{} {}", escape_markdown(&ours), linked_caption(results, curve, subject))
        }),
        rows => rows.iter().map(Value::from_iter).collect::<Value>(),
        // Whether it is long enough to be folded away.
        long => rows.len() > LONG_TABLE,
        file => format!("tables/{stem}.csv"),
    })
}

/// Returns the axes that vary in a table, and one row per grid point with their values and then the metrics.
fn table_cells(
    experiment: &ExperimentSpec,
    spec: &TableSpec,
    table: &TableRows,
) -> (Vec<String>, Vec<Vec<String>>) {
    let (axes, columns) = (varying_axes(table), spec.columns());
    let rows = table.rows.chunk_by(|a, b| a.axes == b.axes).map(|rows| {
        let values = axes.iter().map(|name| {
            let value = rows[0].axes.get(name);
            value.map_or_else(String::new, |value| escape_literal(&value.to_string()))
        });
        let numbers = columns.iter().map(|metric| {
            let row = rows.iter().find(|row| row.metric == *metric);
            match row {
                Some(row) if experiment.is_target(metric) => costs(&row.y),
                Some(row) => spread(&row.y),
                None => "–".to_owned(),
            }
        });
        values.chain(numbers).collect()
    });
    let rows = rows.collect();
    (axes.into_iter().map(str::to_owned).collect(), rows)
}

/// Like [`spread`], for the costs of reaching a target. A run that diverged has not reached it either.
pub(super) fn costs(summary: &Summary) -> String {
    let cost = |value: f64| {
        if value.is_finite() {
            significant(value, 3)
        } else {
            "not reached".to_owned()
        }
    };
    join_interval([summary.median, summary.low, summary.high].map(cost))
}

/// Formats a median with its band, as in `0.55 [0.51, 0.60]`.
pub(super) fn spread(summary: &Summary) -> String {
    join_interval([summary.median, summary.low, summary.high].map(|value| significant(value, 3)))
}
