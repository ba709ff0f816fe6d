//! Adapts claims and figures to a grid that `--set`, `--case` or `--with` has changed.

use std::collections::{BTreeMap, BTreeSet};

use crate::axes::Axes;
use crate::claims::{Group, groups};
use crate::diagnostics::list;
use crate::grid;
use crate::model::{
    Choice, Combine, Control, ExperimentSpec, Figure, FigureX, Manifest, Statistic, Test,
};
use crate::paper::Paper;
use crate::size::Size;
use crate::value::Value;

/// Prevents pooling of cells that the paper's own grid keeps separate. If an axis had one value and now has
/// several, it is added to each test's `each` and to each figure's series or panels, unless it is tuned.
pub fn judge_apart(original: &Manifest, changed: &mut Manifest, size: Size) {
    let specs = changed.experiments.iter();
    let tunings: BTreeMap<_, _> = specs
        .filter_map(|spec| Some((spec.name.clone(), spec.tuning.clone()?)))
        .collect();

    for claim in &mut changed.claims {
        for test in &mut claim.tests {
            let before = original.experiment(&test.experiment);
            let after = experiment_of(test, &changed.experiments);
            let (Some(before), Some(after)) = (before, after) else {
                continue;
            };
            let tuning = tunings.get(&test.experiment);
            let tuned =
                tuning.map_or_else(Vec::new, |tuning| tuning.free_in_test(test, &Axes::new()));
            if claim.untested.is_none() {
                claim.untested = lost_cells(before, after, test, &tuned, size);
            }
            separate_in_test(test, before, after, &tuned, size);
        }
    }

    for spec in &mut changed.experiments {
        let Some(original_spec) = original.experiment(&spec.name) else {
            continue;
        };
        let before = grid::points(original_spec, size);
        let after = grid::points(spec, size);
        let tuning = tunings.get(&spec.name);
        for figure in &mut spec.figures {
            let tuned = tuning.map_or_else(Vec::new, |tuning| tuning.free_in_figure(figure));
            separate_in_figure(figure, &before, &after, &tuned);
        }
    }
}

fn experiment_of<'a>(test: &Test, experiments: &'a [ExperimentSpec]) -> Option<&'a ExperimentSpec> {
    experiments.iter().find(|spec| spec.name == test.experiment)
}

/// Makes a test judge each value of a newly varying axis separately.
fn separate_in_test(
    test: &mut Test,
    before: &ExperimentSpec,
    after: &ExperimentSpec,
    tuned: &[String],
    size: Size,
) {
    let mixed_before = mixed_axes(before, test, size);
    for axis in mixed_axes(after, test, size) {
        let is_changed = before.axis_values(&axis, size) != after.axis_values(&axis, size);
        let is_new = !mixed_before.contains(&axis) || (is_changed && applies_to_all_cells(test));
        if !is_new || tuned.contains(&axis) {
            continue;
        }

        // A comparison that names a value of this axis takes its other side at the same value.
        if let Some(value) = compared_value(&test.statistic, &axis) {
            test.select.0.insert(axis, Choice::Values(vec![value]));
        } else {
            test.each.push(axis);
        }
    }
}

/// Gives each value of a newly varying axis its own panel or line.
fn separate_in_figure(figure: &mut Figure, before: &[Axes], after: &[Axes], tuned: &[String]) {
    let pooled_before = pooled(before, figure);
    for axis in pooled(after, figure) {
        if pooled_before.contains(&axis) || tuned.contains(&axis) {
            continue;
        }

        // Prefer panels, so that each panel still compares the methods.
        let values: BTreeSet<_> = after.iter().map(|point| point.get(&axis)).collect();
        let can_add_panels = figure.panels.is_none() && values.len() <= MAX_PANELS;
        if can_add_panels && !figure.series.is_empty() {
            figure.panels = Some(axis);
        } else {
            figure.series.push(axis);
        }
    }
}

/// Returns the value of an axis that the sides of a comparison name, if they name exactly one.
fn compared_value(statistic: &Statistic, axis: &str) -> Option<Value> {
    let Statistic::Compare {
        numerator,
        denominators,
        ..
    } = statistic
    else {
        return None;
    };

    let sides = std::iter::once(numerator).chain(denominators);
    let mut values = sides.filter_map(|side| side.get(axis));
    let first = values.next()?;
    values.all(|value| value == first).then(|| first.clone())
}

/// Explains why a paper's own statistic cannot be used on a reduced grid: it fits a numeric axis that has
/// one value left, or it compares named values of which some were dropped.
fn lost_cells(
    before: &ExperimentSpec,
    after: &ExperimentSpec,
    test: &Test,
    tuned: &[String],
    size: Size,
) -> Option<String> {
    let Statistic::Custom { check } = &test.statistic else {
        return None;
    };

    for axis in mixed_axes(before, test, size) {
        if tuned.contains(&axis) {
            continue;
        }
        let old = selected_values(before, test, &axis, size);
        let new = selected_values(after, test, &axis, size);
        if old.iter().all(|value| value.as_f64().is_some()) {
            if new.len() == 1 {
                return Some(format!("`{check}` needs two numbers on axis `{axis}`"));
            }
        } else if new.is_subset(&old)
            && let Some(dropped) = old.difference(&new).next()
        {
            return Some(format!("`{check}` needs cells with {axis} = {dropped}"));
        }
    }
    None
}

/// Returns the values of an axis in the cells that a test reads.
fn selected_values(spec: &ExperimentSpec, test: &Test, axis: &str, size: Size) -> BTreeSet<Value> {
    grid::points(spec, size)
        .iter()
        .filter(|point| test.select.takes(point))
        .filter_map(|point| point.get(axis).cloned())
        .collect()
}

/// The maximum number of panels; beyond it, series are easier to read.
const MAX_PANELS: usize = 4;

/// Returns the axes that vary among the cells that a test reads as one.
fn mixed_axes(spec: &ExperimentSpec, test: &Test, size: Size) -> BTreeSet<String> {
    let along = test.statistic.along();
    groups(spec, test, size)
        .iter()
        .flat_map(|group| std::iter::once(&group.points).chain(&group.against))
        .flat_map(|points| varying_axes(points.iter()))
        .filter(|axis| Some(axis.as_str()) != along)
        .collect()
}

/// Returns the axes that vary among the points that a figure draws as one line.
pub fn pooled(points: &[Axes], figure: &Figure) -> BTreeSet<String> {
    let mut distinguishing: Vec<&str> = figure.series.iter().map(String::as_str).collect();
    distinguishing.extend(figure.panels.as_deref());
    if let FigureX::Axis(axis) = &figure.x {
        distinguishing.push(axis);
    }

    let drawn = points.iter().filter(|point| figure.select.takes(point));
    group_points(drawn, &distinguishing)
        .into_values()
        .flat_map(|points| varying_axes(points.into_iter()))
        .collect()
}

/// Groups points by the values of some axes.
pub(super) fn group_points<'a>(
    points: impl IntoIterator<Item = &'a Axes>,
    by: &[&str],
) -> BTreeMap<Axes, Vec<&'a Axes>> {
    let mut groups: BTreeMap<Axes, Vec<&Axes>> = BTreeMap::new();
    for point in points {
        let label = point.only(by.iter().copied());
        groups.entry(label).or_default().push(point);
    }
    groups
}

/// Returns the axes that vary among these points.
pub fn varying_axes<'a>(mut points: impl Iterator<Item = &'a Axes>) -> BTreeSet<String> {
    let Some(first) = points.next() else {
        return BTreeSet::new();
    };
    let differing = |point: &'a Axes| {
        let names = point.names().chain(first.names());
        names.filter(move |name| point.get(name) != first.get(name))
    };
    points.flat_map(differing).map(str::to_owned).collect()
}

/// Returns whether a test reads the extreme over several cells, and so applies to each of them.
fn applies_to_all_cells(test: &Test) -> bool {
    let combine = match &test.statistic {
        Statistic::Value(reading) => reading.combine,
        Statistic::Slope { combine, .. } | Statistic::Bound { combine, .. } => *combine,
        _ => return false,
    };
    match combine {
        Combine::Max => test.criterion.low.is_infinite(),
        Combine::Min => test.criterion.high.is_infinite(),
        _ => false,
    }
}

/// Marks claims whose experiments or cells are missing as untested, with the reason. Also removes the paper's
/// answers, which depend on its complete grid.
pub fn leave_untested(manifest: &mut Manifest, size: Size) {
    manifest.forget_own_grid();

    let experiments = &manifest.experiments;
    for claim in &mut manifest.claims {
        let missing_cells =
            claim
                .tests
                .iter()
                .find_map(|test| match experiment_of(test, experiments) {
                    Some(spec) => missing_cells(spec, test, size),
                    None => Some(format!("experiment `{}` was not run", test.experiment)),
                });
        if missing_cells.is_some() {
            claim.untested = missing_cells;
        }

        if claim.untested.is_some() {
            claim.lead = None;
            claim.tests.clear();
            claim.controls.clear();
        }
    }
}

/// Drops the controls that have no effect on a changed grid, or that the paper's code rejects there.
pub fn drop_controls(manifest: &mut Manifest, paper: &Paper, size: Size) {
    let experiments = &manifest.experiments;
    for claim in &mut manifest.claims {
        let tests = &claim.tests;
        claim.controls.retain(|control| {
            let changes: Option<Vec<bool>> = tests
                .iter()
                .filter(|test| control.is_for(&test.name))
                .filter_map(|test| Some((test, experiment_of(test, experiments)?)))
                .map(|(test, spec)| changes_cells(paper, spec, test, control, size))
                .collect();
            changes.is_some_and(|changes| changes.contains(&true))
        });
    }
}

/// Returns whether a control changes cells that a test reads; `None` if the code rejects one of them.
fn changes_cells(
    paper: &Paper,
    spec: &ExperimentSpec,
    test: &Test,
    control: &Control,
    size: Size,
) -> Option<bool> {
    let runner = paper.runner(&spec.runs)?;
    let mut changes = false;
    for point in grid::points(spec, size) {
        let other = control.apply(&spec.name, &point);
        if test.select.takes(&point) && other != point {
            (runner.validate)(&other, spec.schedule_axis()).ok()?;
            changes = true;
        }
    }
    Some(changes)
}

/// Describes what a test needs that the grid lacks.
pub(super) fn missing_cells(spec: &ExperimentSpec, test: &Test, size: Size) -> Option<String> {
    let all = grid::points(spec, size);
    let mut points = all.clone();
    let mut conditions = Vec::new();
    for (axis, choice) in &test.select.0 {
        let is_chosen = |point: &Axes| point.get(axis).is_some_and(|value| choice.takes(value));
        // A condition that no cell meets is reported alone.
        if !all.iter().any(is_chosen) {
            conditions.clear();
        }
        conditions.push(match choice {
            Choice::Values(values) => format!("{axis} = {}", list(values)),
            Choice::Range { low, high, .. } => format!("{axis} = {low} to {high}"),
        });
        points.retain(is_chosen);
        if points.is_empty() {
            return Some(format!("no cell has {}", conditions.join(" and ")));
        }
    }

    let groups = groups(spec, test, size);
    for group in &groups {
        let Some(side) = empty_side(&test.statistic, group) else {
            continue;
        };
        if !all.iter().any(|point| grid::has(point, side)) {
            return Some(format!("no cell has {side}, which it compares"));
        }
        for (axis, value) in group.values.iter() {
            conditions.push(format!("{axis} = {value}"));
        }
        return Some(format!(
            "it compares {side} at {}, and no cell has both",
            conditions.join(" and ")
        ));
    }

    let axis = test.statistic.along()?;
    if groups
        .iter()
        .all(|group| has_two_numbers(&group.points, axis))
    {
        return None;
    }
    Some(format!("it needs two numbers on axis `{axis}`"))
}

/// Returns the axis values of the first side of a comparison that has no cells in a group.
fn empty_side<'a>(statistic: &'a Statistic, group: &Group) -> Option<&'a Axes> {
    let Statistic::Compare {
        numerator,
        denominators,
        ..
    } = statistic
    else {
        return None;
    };

    if group.points.is_empty() {
        return Some(numerator);
    }
    let index = group.against.iter().position(Vec::is_empty)?;
    denominators.get(index)
}

/// Returns whether an axis is numeric and has at least two values among these points.
fn has_two_numbers(points: &[Axes], axis: &str) -> bool {
    let values: BTreeSet<_> = points.iter().filter_map(|point| point.get(axis)).collect();
    values.len() >= 2 && values.iter().all(|value| value.as_f64().is_some())
}
