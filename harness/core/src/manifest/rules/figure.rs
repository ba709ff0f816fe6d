//! Validates figures and tables against their experiments.

use std::collections::BTreeSet;

use super::grids::{Grids, Subject};
use super::metric::{Use, metric};
use super::selection::{self, AmbiguousCells};
use crate::manifest::paper::Draft;
use crate::manifest::reader::Node;
use crate::model::{Figure, FigureX, TableSpec};
use crate::size::Size;

/// The pseudo-axis that distinguishes experiments in a figure that shows several.
const EXPERIMENT: &str = "experiment";

/// Checks one figure, against every experiment that it shows.
pub(super) fn figure(
    draft: &Draft<'_>,
    grids: &Grids,
    subject: Subject<'_>,
    figure: &Figure,
    node: Node<'_>,
) {
    // Generated figures pool folds on purpose.
    if draft.manifest.has_own_summary() {
        return;
    }

    // The figure of `[own-data]` shows only the best value of each tuned axis.
    let tuned: &[String] = match &draft.manifest.own_data {
        Some(own_data) if own_data.experiment == subject.draft.spec.name => &own_data.tune,
        _ => &[],
    };
    check_against_experiment(subject, figure, node, tuned);

    check_points(draft, subject, figure, node);

    let location = node.child("with");
    let separates_experiments = figure
        .series
        .iter()
        .chain(&figure.panels)
        .any(|name| name == EXPERIMENT);
    if !figure.with.is_empty() && !separates_experiments {
        let note = "name `experiment` in `series` or `panels`";
        location.reject("the experiments are drawn as one", note);
    }

    for (name, location) in location.zip(&figure.with) {
        match draft.experiment(name) {
            Some(other) if *name != subject.draft.spec.name => {
                check_against_experiment(grids.subject(other), figure, node, &[]);
            }
            Some(_) => location.problem("the figure draws its own experiment anyway"),
            None => super::unknown_experiment(draft, name, location),
        }
    }
}

/// Checks that each value of `points` belongs to an axis of `series`.
fn check_points(draft: &Draft<'_>, subject: Subject<'_>, figure: &Figure, node: Node<'_>) {
    let own = &subject.draft.spec;
    if figure.points.is_empty() {
        return;
    }
    let location = node.child("points");
    if figure.series.is_empty() {
        return location.problem("`points` names values of `series`, so the figure needs that key");
    }

    let others = figure.with.iter().filter_map(|name| draft.experiment(name));
    let mut known = BTreeSet::new();
    for spec in others.map(|other| &other.spec).chain([own]) {
        for axis in &figure.series {
            if axis == EXPERIMENT {
                known.insert(spec.name.clone());
            }
            let values = Size::ALL
                .iter()
                .flat_map(|size| spec.axis_values(axis, *size));
            known.extend(values.map(|value| value.to_string()));
        }
    }
    for (index, value) in figure.points.iter().map(ToString::to_string).enumerate() {
        if !known.contains(&value) {
            let known = known.iter().map(String::as_str);
            location.nth(index).unknown("series", &value, known);
        }
    }
}

/// Checks a figure against one experiment.
fn check_against_experiment(
    subject: Subject<'_>,
    figure: &Figure,
    node: Node<'_>,
    tuned: &[String],
) {
    let x = node.child("x");
    let is_over_scalar = figure.is_over_scalar(&subject.draft.spec);
    let ((), x_valid) = node.problems.track(|| match &figure.x {
        FigureX::Step => {}
        FigureX::Metric(_) if is_over_scalar => {}
        FigureX::Metric(name) => metric(subject, name, Use::Abscissa, x),
        FigureX::Axis(name) => {
            if selection::axis(subject, name, x) {
                selection::numeric(subject, name, figure.x_log, x);
            }
        }
    });
    // An empty metric marks an `x` that failed to parse.
    let x_known = x_valid && figure.x != FigureX::Metric(String::new());

    let usage = match figure.x {
        FigureX::Step | FigureX::Metric(_) if x_known && !is_over_scalar => Use::Curve,
        _ => Use::Any,
    };
    let y = node.child("y");
    metric(subject, &figure.y, usage, y);
    for overlay in &figure.overlays {
        let entry = node.child("overlays").child(&overlay.metric);
        metric(subject, &overlay.metric, usage, entry.at_key());
    }

    // These axes must distinguish all selected cells.
    let mut by: Vec<&str> = figure.series.iter().map(String::as_str).collect();
    by.extend(figure.panels.as_deref());
    if let FigureX::Axis(name) = &figure.x {
        by.push(name);
    }
    let ((), by_valid) = node.problems.track(|| {
        for (index, name) in figure.series.iter().enumerate() {
            check_grouping_axis(subject, figure, name, node.child("series").nth(index));
        }
        if let Some(name) = &figure.panels {
            check_grouping_axis(subject, figure, name, node.child("panels"));
        }
        report_duplicate_axes(&by, node);
    });

    by.extend(tuned.iter().map(String::as_str));
    let selected = selection::selection(subject, &figure.select, &[node.child("where")], node);
    let drawn = subject.after_tuning(subject.selected(&figure.select), |tuning| {
        tuning.free_in_figure(figure)
    });
    if selected
        && x_known
        && by_valid
        && let Some(ambiguous) = AmbiguousCells::find(drawn, &by)
        // A line over a scalar has a point for each value of the remaining axis.
        && !(is_over_scalar && ambiguous.free.len() == 1)
    {
        let remedy = "name them in `series` or `panels`, or fix them in `where`";
        ambiguous.report(node, "the figure draws", remedy);
    }
}

/// Checks an axis of `series` or `panels`.
fn check_grouping_axis(subject: Subject<'_>, figure: &Figure, name: &str, location: Node<'_>) {
    if figure.with.is_empty() || name != EXPERIMENT {
        selection::axis(subject, name, location);
    }
}

/// Reports an axis that a figure uses in two roles.
fn report_duplicate_axes(by: &[&str], node: Node<'_>) {
    for (index, name) in by.iter().enumerate() {
        if by[..index].contains(name) {
            let message = format!("the figure shows axis `{name}` in two ways");
            node.reject(message, "an axis is one of `x`, `series` and `panels`");
        }
    }
}

/// Checks one table.
pub(super) fn table(subject: Subject<'_>, table: &TableSpec, node: Node<'_>) {
    for (name, location) in node.child("metrics").zip(&table.metrics) {
        metric(subject, name, Use::Any, location);
    }
    selection::selection(subject, &table.select, &[node.child("where")], node);
}
