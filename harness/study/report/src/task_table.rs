//! The table of methods by tasks.

use std::collections::BTreeSet;

use harness_core::Value;
use harness_study_core::Study;

use super::aggregate::MAX_METHODS;
use super::exhibit::{Content, Exhibit, Table};
use super::grid::{Grid, Method};
use super::mean::{Mean, legend, with_half_widths};
use super::wording::{MISSING, axis_heading, best_of, scored, with_direction};

/// The number of columns of numbers that fit on a page, and the number of tasks in a table.
const MAX_COLUMNS: usize = 8;
const MAX_TASKS: usize = 200;

/// Returns the table with a row for each method if that is narrower, or else in several parts.
pub(super) fn tables(study: &Study, grid: &Grid, names: &[String]) -> Vec<Exhibit> {
    let methods: Vec<(&String, &Method)> = names.iter().zip(&grid.methods).collect();
    let is_tall = grid.tasks.len() < methods.len() && grid.tasks.len() <= MAX_COLUMNS;
    let parts = methods.chunks(if is_tall { MAX_METHODS } else { MAX_COLUMNS });

    let exhibits = parts.zip(1..).map(|(methods, number)| {
        let id = match number {
            1 => "tasks".to_owned(),
            _ => format!("tasks-{number}"),
        };
        Exhibit::new(
            id,
            caption(study, grid, methods),
            table(study, grid, methods, is_tall),
        )
    });
    exhibits.collect()
}

fn caption(study: &Study, grid: &Grid, methods: &[(&String, &Method)]) -> String {
    let Grid { tasks, tuning, .. } = grid;
    let means: Vec<Mean> = methods
        .iter()
        .flat_map(|(_, method)| method.means.values())
        .copied()
        .collect();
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
    if tasks.len() > MAX_TASKS {
        text = format!("{text} Only the first {MAX_TASKS} tasks are shown.");
    }
    text
}

fn has_one_direction(grid: &Grid) -> bool {
    let usual = grid.tuning.metric.higher_is_better;
    grid.tasks
        .iter()
        .all(|task| grid.is_higher_better(task) == usual)
}

/// Formats the means of some methods on a task.
fn task_cells(grid: &Grid, methods: &[(&String, &Method)], task: &Value) -> Vec<String> {
    // The parts of a wide table share the task's notation, so all methods decide it.
    let means: Vec<_> = methods
        .iter()
        .map(|(_, method)| *method)
        .chain(&grid.methods)
        .map(|method| method.means.get(task).copied())
        .collect();
    let mut cells = with_half_widths(&means, grid.is_higher_better(task));
    cells.truncate(methods.len());
    cells
}

/// Returns the indices of those of `methods` that no method of the grid beats on a task.
fn winners(grid: &Grid, methods: &[(&String, &Method)], task: &Value) -> Vec<usize> {
    let is_higher = grid.is_higher_better(task);
    let cost = |method: &Method| {
        method
            .means
            .get(task)
            .map_or(f64::INFINITY, |mean| mean.cost(is_higher))
    };
    let best = grid.methods.iter().map(cost).fold(f64::MAX, f64::min);
    // Equal means may differ by the rounding error of their sums.
    (0..methods.len())
        .filter(|index| cost(methods[*index].1) - best <= 1e-12 * best.abs())
        .collect()
}

/// Builds the table with a row for each task, and transposes it if it `is_tall`.
fn table(study: &Study, grid: &Grid, methods: &[(&String, &Method)], is_tall: bool) -> Content {
    let corner = if is_tall {
        study.display("method").to_owned()
    } else {
        axis_heading(study, &grid.axis, "task")
    };
    let mut header = vec![corner];
    header.extend(methods.iter().map(|(name, _)| (*name).clone()));
    let mut rows = vec![header];

    let needs_arrows = !has_one_direction(grid);
    let mut bold = BTreeSet::new();
    for task in grid.tasks.iter().take(MAX_TASKS) {
        let mut name = study.display(&task.to_string()).to_owned();
        if needs_arrows {
            name.push_str(if grid.is_higher_better(task) {
                " ↑"
            } else {
                " ↓"
            });
        }
        for index in winners(grid, methods, task) {
            bold.insert((rows.len(), 1 + index));
        }
        rows.push([vec![name], task_cells(grid, methods, task)].concat());
    }

    if grid.ranks.is_some() {
        let mut footer = vec![study.display("mean rank").to_owned()];
        footer.extend(methods.iter().map(|(_, method)| match method.rank {
            Some(rank) => format!("{rank:.2}"),
            None => MISSING.to_owned(),
        }));
        rows.push(footer);
    }

    if is_tall {
        bold = bold
            .into_iter()
            .map(|(row, column)| (column, row))
            .collect();
        rows = (0..=methods.len())
            .map(|column| rows.iter().map(|row| row[column].clone()).collect())
            .collect();
    }

    Content::Table(Table {
        rows,
        labels: 1,
        bold,
        has_footer: grid.ranks.is_some() && !is_tall,
    })
}
