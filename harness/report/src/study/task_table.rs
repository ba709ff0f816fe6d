//! The table of methods by tasks.

use std::collections::BTreeSet;

use harness_core::manifest::Study;

use super::aggregate::MAX_METHODS;
use super::grid::{Grid, Method};
use super::mean::{Mean, legend, with_half_widths};
use super::{Content, Exhibit, MISSING, axis_heading, best_of, scored, with_direction};

/// The number of columns of numbers that fit on a page, and the number of tasks in a table.
const MAX_COLUMNS: usize = 8;
const MAX_TASKS: usize = 200;

/// Returns the table with a row for each method if that is narrower, or else in several parts.
pub(super) fn tables(study: &Study, grid: &Grid, names: &[String]) -> Vec<Exhibit> {
    let methods: Vec<(&String, &Method)> = names.iter().zip(&grid.methods).collect();
    let is_tall = grid.tasks.len() < methods.len() && grid.tasks.len() <= MAX_COLUMNS;
    let parts = methods.chunks(if is_tall { MAX_METHODS } else { MAX_COLUMNS });
    let part = |(methods, number)| {
        let id = match number {
            1 => "tasks".to_owned(),
            _ => format!("tasks-{number}"),
        };
        Exhibit::new(
            id,
            caption(study, grid, methods),
            table(study, grid, methods, is_tall),
        )
    };
    parts.zip(1..).map(part).collect()
}

fn caption(study: &Study, grid: &Grid, methods: &[(&String, &Method)]) -> String {
    let Grid { tasks, tuning, .. } = grid;
    let means = methods.iter().flat_map(|(_, method)| method.means.values());
    let means: Vec<Mean> = means.copied().collect();
    let metric = if has_one_direction(grid) {
        with_direction(study, &tuning.metric)
    } else {
        format!(
            "{} (↑: higher is better; ↓: lower is better)",
            study.display(&tuning.metric.column)
        )
    };
    let mut text = format!(
        "{} on each task. {} The best result of each task is bold.",
        scored(study, &metric),
        legend(study, &means, "± half the width of its"),
    );
    if means.len() < methods.len() * tasks.len() {
        text.push_str(" A dash marks a missing result.");
    }
    text.extend([
        grid.tuning_note(),
        best_of(MAX_METHODS, grid.methods.len(), "methods"),
    ]);
    text.extend(
        (tasks.len() > MAX_TASKS).then(|| format!(" Only the first {MAX_TASKS} tasks are shown.")),
    );
    text
}

fn has_one_direction(grid: &Grid) -> bool {
    let usual = grid.tuning.metric.higher_is_better;
    grid.tasks
        .iter()
        .all(|task| grid.is_higher_better(task) == usual)
}

fn table(study: &Study, grid: &Grid, methods: &[(&String, &Method)], is_tall: bool) -> Content {
    let line = |first: String, cell: &dyn Fn(&String, &Method) -> Option<String>| -> Vec<String> {
        let cells = methods
            .iter()
            .map(|(name, method)| cell(name, method).unwrap_or_else(|| MISSING.to_owned()));
        std::iter::once(first).chain(cells).collect()
    };
    let corner = if is_tall {
        study.display("method").to_owned()
    } else {
        axis_heading(study, &grid.axis, "task")
    };
    let mut rows = vec![line(corner, &|name, _| Some(name.clone()))];
    let (mut bold, has_one_direction) = (BTreeSet::new(), has_one_direction(grid));
    for task in grid.tasks.iter().take(MAX_TASKS) {
        let mean = |method: &Method| method.means.get(task).copied();
        let is_higher = grid.is_higher_better(task);
        let name = study.display(&task.to_string()).to_owned();
        let name = match is_higher {
            _ if has_one_direction => name,
            true => name + " ↑",
            false => name + " ↓",
        };
        let cost =
            |method: &Method| mean(method).map_or(f64::INFINITY, |mean| mean.cost(is_higher));
        let best = grid.methods.iter().map(cost).fold(f64::MAX, f64::min);
        // Equal means may differ by the rounding error of their sums.
        let is_best = |method: &Method| cost(method) - best <= 1e-12 * best.abs();
        for (column, _) in (1..)
            .zip(methods)
            .filter(|(_, (_, method))| is_best(method))
        {
            bold.insert(if is_tall {
                (column, rows.len())
            } else {
                (rows.len(), column)
            });
        }
        // The parts of a wide table share the task's notation.
        let own = methods.iter().map(|(_, method)| *method);
        let means: Vec<_> = own.chain(&grid.methods).map(mean).collect();
        let cells = with_half_widths(&means, is_higher)
            .into_iter()
            .take(methods.len());
        rows.push(std::iter::once(name).chain(cells).collect());
    }
    if grid.ranks.is_some() {
        rows.push(line(study.display("mean rank").to_owned(), &|_, method| {
            Some(format!("{:.2}", method.rank?))
        }));
    }
    if is_tall {
        rows = (0..=methods.len())
            .map(|column| rows.iter().map(|row| row[column].clone()).collect())
            .collect();
    }
    Content::Table {
        rows,
        labels: 1,
        bold,
        has_footer: grid.ranks.is_some() && !is_tall,
    }
}
