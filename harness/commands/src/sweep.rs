//! Prints the table of a sweep.

use harness_project::PaperRun;
use harness_report::{Sweep, SweepTable};

use crate::output;

/// The number of experiments whose tables are printed without `--verbose`.
const MAX_TABLES: usize = 2;
/// The number of blocks into which a wide table is broken without `--verbose`.
const MAX_BLOCKS: usize = 2;

/// Returns the changes of a run and the table of each experiment; nothing if it has no tables to print.
pub(crate) fn lines(paper: &PaperRun, verbose: bool) -> Vec<String> {
    let (shown, others) = split(&paper.tables, verbose);
    let mut lines = Vec::new();
    for table in shown {
        let Some(spec) = paper.manifest.experiment(&table.experiment) else {
            continue;
        };

        let ranked = table.ranked();
        let table = ranked.as_ref().unwrap_or(table);

        let question = output::one_line(&spec.question);
        let title = format!("{}/{}: {question}", paper.paper.slug, spec.name);
        lines.push(output::wrapped(title.trim_end_matches([':', ' '])));
        let is_first = lines.len() == 1;

        // A demo's caption describes its problem. Other captions need their figure.
        if spec.name == Sweep::DEMO
            && let Some(figure) = spec.figures.first()
            && !figure.caption.is_empty()
        {
            lines.push(output::wrapped(&output::one_line(&figure.caption)));
        }
        let fixed = table.fixed();
        if !fixed.is_empty() {
            lines.push(output::wrapped(&format!("Fixed: {fixed}.")));
        }
        if is_first && !paper.changed.is_empty() {
            let changed = paper.changed.join("; ").replace('`', "");
            lines.push(output::wrapped(&format!("Changed: {changed}.")));
        }

        if let Some(note) = &spec.note {
            lines.push(output::wrapped(&output::one_line(note)));
        }

        let (text, count) = fitted(table, verbose);
        let metrics = table.metrics[..count].iter().filter_map(|name| {
            let description = output::one_line(spec.descriptions.get(name)?);
            Some(vec![format!("  {name}"), description])
        });
        lines.push(format!(
            "\n{text}{}",
            output::columns(&metrics.collect::<Vec<_>>())
        ));
    }
    lines.extend(others);
    lines
}

/// Returns whether the run was timed, and ranks the solvers of some experiment.
pub(crate) fn has_ranking(paper: &PaperRun) -> bool {
    paper.tables.iter().any(|table| table.ranked().is_some())
}

/// Returns the tables to print, and a line that names the others.
pub(crate) fn split(tables: &[SweepTable], verbose: bool) -> (&[SweepTable], Option<String>) {
    if verbose || tables.len() <= MAX_TABLES {
        return (tables, None);
    }

    let (shown, others) = tables.split_at(MAX_TABLES);
    let names: Vec<&str> = others
        .iter()
        .map(|table| table.experiment.as_str())
        .collect();
    let text = format!("--verbose adds the tables of {}.", names.join(", "));
    (shown, Some(output::wrapped(&text) + "\n"))
}

/// Formats a table and its note, and returns the number of metrics shown. Metrics that do not fit into the terminal
/// continue in another block.
pub(crate) fn fitted(table: &SweepTable, verbose: bool) -> (String, usize) {
    let width = output::width().unwrap_or(usize::MAX);
    let block = |metrics: &[String]| output::unbroken_columns(&table.texts(metrics));
    let fits = |text: &str| {
        text.lines()
            .all(|line| console::measure_text_width(line) <= width)
    };

    let mut blocks = Vec::new();
    let mut rest = table.metrics.as_slice();
    while !rest.is_empty() && (verbose || blocks.len() < MAX_BLOCKS) {
        let count = (2..=rest.len()).rfind(|count| fits(&block(&rest[..*count])));
        let (first, others) = rest.split_at(count.unwrap_or(1));
        // Beside long names, even one metric may not fit.
        blocks.push(output::columns(&table.texts(first)));
        rest = others;
    }

    let mut note = table.note();
    if !rest.is_empty() {
        note = format!("{note} --verbose adds {}.", rest.join(", "));
    }
    let text = format!("{}\n{}\n", blocks.join("\n"), output::wrapped(&note));
    (text, table.metrics.len() - rest.len())
}
