//! Adapts claims and figures to a grid that `--set`, `--case` or `--with` has changed.

use std::collections::{BTreeMap, BTreeSet};

use crate::axes::Axes;
use crate::claims::groups;
use crate::grid;
use crate::model::{
    Choice, Combine, Control, ExperimentSpec, Figure, FigureX, Manifest, Statistic, Test,
};
use crate::paper::Paper;
use crate::size::Size;
use crate::value::Value;

/// Prevents pooling of cells that the paper's own grid keeps separate. If an axis had one value and now has
/// several, it is added to each test's `each` and to each figure's series or panels.
pub fn judge_apart(original: &Manifest, changed: &mut Manifest, size: Size) {
    let experiments = changed.experiments.clone();
    let specs = |name: &str| {
        let after = experiments.iter().find(|spec| spec.name == name);
        original.experiment(name).zip(after)
    };
    for claim in changed.claims.iter_mut().filter(|c| c.untested.is_none()) {
        claim.untested = claim.tests.iter().find_map(|test| {
            let (before, after) = specs(&test.experiment)?;
            lost_cells(before, after, test, size)
        });
    }
    for test in changed.claims.iter_mut().flat_map(|claim| &mut claim.tests) {
        let Some((before, after)) = specs(&test.experiment) else {
            continue;
        };
        let mixed = mixed_axes(before, test, size);
        let is_new = |axis: &String| {
            let is_changed = || before.axis_values(axis, size) != after.axis_values(axis, size);
            !mixed.contains(axis) || applies_to_all_cells(test) && is_changed()
        };
        let new: Vec<String> = mixed_axes(after, test, size)
            .into_iter()
            .filter(is_new)
            .collect();
        for axis in new {
            // A comparison that names a value of this axis takes its other side at the same value.
            if let Some(value) = compared_value(&test.statistic, &axis) {
                test.select.0.insert(axis, Choice::Values(vec![value]));
            } else {
                test.each.push(axis);
            }
        }
    }
    for spec in &mut changed.experiments {
        let Some((before, after)) = specs(&spec.name) else {
            continue;
        };
        let (before, after) = (grid::points(before, size), grid::points(after, size));
        for figure in &mut spec.figures {
            let mixed = pooled(&before, figure);
            for axis in pooled(&after, figure) {
                if mixed.contains(&axis) {
                    continue;
                }
                let values: BTreeSet<_> = after.iter().map(|point| point.get(&axis)).collect();
                // Prefer panels, so that each panel still compares the methods.
                let can_add_panels = figure.panels.is_none() && values.len() <= MAX_PANELS;
                if can_add_panels && !figure.series.is_empty() {
                    figure.panels = Some(axis);
                } else {
                    figure.series.push(axis);
                }
            }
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
    size: Size,
) -> Option<String> {
    let Statistic::Custom { check } = &test.statistic else {
        return None;
    };
    mixed_axes(before, test, size).into_iter().find_map(|axis| {
        let values = |spec| -> BTreeSet<Value> {
            let points = grid::points(spec, size).into_iter();
            let read = points.filter(|point| test.select.takes(point));
            read.filter_map(|point| point.get(&axis).cloned()).collect()
        };
        let (old, new) = (values(before), values(after));
        if old.iter().all(|value| value.as_f64().is_some()) {
            return (new.len() == 1)
                .then(|| format!("`{check}` needs two numbers on axis `{axis}`"));
        }
        let dropped = old
            .difference(&new)
            .next()
            .filter(|_| new.is_subset(&old))?;
        Some(format!("`{check}` needs cells with {axis} = {dropped}"))
    })
}

/// The maximum number of panels; beyond it, series are easier to read.
const MAX_PANELS: usize = 4;

/// Returns the axes that vary among the cells that a test reads as one.
fn mixed_axes(spec: &ExperimentSpec, test: &Test, size: Size) -> BTreeSet<String> {
    let along = along(&test.statistic);
    let groups = groups(spec, test, size);
    let sides = groups
        .iter()
        .flat_map(|group| std::iter::once(&group.points).chain(&group.against));
    let axes = sides.flat_map(|points| differing(points.iter()));
    axes.filter(|axis| Some(axis.as_str()) != along).collect()
}

/// Returns the axes that vary among the points that a figure draws as one line.
pub fn pooled(points: &[Axes], figure: &Figure) -> BTreeSet<String> {
    let mut distinguishing: Vec<&str> = figure.series.iter().map(String::as_str).collect();
    distinguishing.extend(figure.panels.as_deref());
    if let FigureX::Axis(axis) = &figure.x {
        distinguishing.push(axis);
    }
    let mut lines: BTreeMap<Axes, Vec<&Axes>> = BTreeMap::new();
    for point in points.iter().filter(|point| figure.select.takes(point)) {
        let line = point.only(distinguishing.iter().copied());
        lines.entry(line).or_default().push(point);
    }
    let lines = lines.into_values();
    lines
        .flat_map(|points| differing(points.into_iter()))
        .collect()
}

/// Returns the axes that vary among these points.
pub(super) fn differing<'a>(mut points: impl Iterator<Item = &'a Axes>) -> BTreeSet<String> {
    let Some(first) = points.next() else {
        return BTreeSet::new();
    };
    let others = points
        .flat_map(Axes::iter)
        .filter(|(name, value)| first.get(name) != Some(value));
    others.map(|(name, _)| name.to_owned()).collect()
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

/// Returns the axis along which a statistic reads its cells.
fn along(statistic: &Statistic) -> Option<&str> {
    match statistic {
        Statistic::SlopeOverAxis { axis, .. } => Some(axis),
        Statistic::Trend { axis, .. } => axis.as_deref(),
        _ => None,
    }
}

/// Marks claims whose experiments or cells are missing as untested, with the reason. Also removes the paper's
/// answers, which depend on its complete grid.
pub fn leave_untested(manifest: &mut Manifest, size: Size) {
    manifest.edit(Manifest::forget_own_grid);
    let experiments = &manifest.experiments;
    for claim in &mut manifest.claims {
        let spec = |test: &Test| experiments.iter().find(|spec| spec.name == test.experiment);
        let missing_cells = claim.tests.iter().find_map(|test| match spec(test) {
            Some(spec) => missing_cells(spec, test, size),
            None => Some(format!("experiment `{}` was not run", test.experiment)),
        });
        if let Some(reason) = missing_cells.or_else(|| claim.untested.take()) {
            claim.untested = Some(reason);
            claim.lead = None;
            claim.tests.clear();
            claim.controls.clear();
        }
    }
}

/// Drops the controls that have no effect on a changed grid, or that the paper's code rejects there.
pub fn drop_controls(manifest: &mut Manifest, paper: &Paper, size: Size) {
    let experiments = &manifest.experiments;
    let spec = |test: &Test| experiments.iter().find(|spec| spec.name == test.experiment);
    for claim in &mut manifest.claims {
        let tests = &claim.tests;
        claim.controls.retain(|control| {
            let tests = tests.iter().filter(|test| control.is_for(&test.name));
            let specs = tests.filter_map(|test| Some((test, spec(test)?)));
            let changes: Option<Vec<bool>> = specs
                .map(|(test, spec)| changes(paper, spec, test, control, size))
                .collect();
            changes.is_some_and(|changes| changes.contains(&true))
        });
    }
}

/// Returns whether a control changes cells that a test reads; `None` if the code rejects one of them.
fn changes(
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
    let (mut points, mut conditions) = (all.clone(), Vec::new());
    for (axis, choice) in &test.select.0 {
        let is_chosen = |point: &Axes| point.get(axis).is_some_and(|value| choice.takes(value));
        if !all.iter().any(is_chosen) {
            conditions.clear();
        }
        conditions.push(match choice {
            Choice::Values(values) => format!("{axis} = {}", crate::diagnostics::list(values)),
            Choice::Range { low, high, .. } => format!("{axis} = {low} to {high}"),
        });
        points.retain(is_chosen);
        if points.is_empty() {
            return Some(format!("no cell has {}", conditions.join(" and ")));
        }
    }
    let groups = groups(spec, test, size);
    if let Statistic::Compare {
        numerator,
        denominators,
        ..
    } = &test.statistic
    {
        for group in &groups {
            let against = group.against.iter().zip(denominators);
            let mut sides = std::iter::once((&group.points, numerator)).chain(against);
            if let Some((_, side)) = sides.find(|(points, _)| points.is_empty()) {
                if !all.iter().any(|point| grid::has(point, side)) {
                    return Some(format!("no cell has {side}, which it compares"));
                }
                let values = group.values.iter();
                conditions.extend(values.map(|(axis, value)| format!("{axis} = {value}")));
                return Some(format!(
                    "it compares {side} at {}, and no cell has both",
                    conditions.join(" and ")
                ));
            }
        }
    }
    let axis = along(&test.statistic)?;
    let is_short = |points: &[Axes]| {
        let values: BTreeSet<_> = points.iter().filter_map(|point| point.get(axis)).collect();
        values.len() < 2 || values.iter().any(|value| value.as_f64().is_none())
    };
    let mut groups = groups.iter();
    let is_short = groups.any(|group| is_short(&group.points));
    is_short.then(|| format!("it needs two numbers on axis `{axis}`"))
}
