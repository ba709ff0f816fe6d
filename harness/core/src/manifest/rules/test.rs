//! Validates a claim's test against its experiment.

use super::grids::{Subject, size_list};
use super::metric::{self, Use};
use super::recorded;
use super::selection::{self, AmbiguousCells};
use crate::axes::Axes;
use crate::grid;
use crate::manifest::reader::Node;
use crate::manifest::test::TestDraft;
use crate::manifest::variation::group_points;
use crate::model::{At, Combine, Reading, Statistic, Test};

/// Checks one test.
pub(super) fn check(draft: &TestDraft<'_>, subject: Subject<'_>) {
    let test = &draft.test;
    let node = draft.node;

    let ((), each_valid) = node.problems.track(|| {
        // The axes of a curve's file are checked with that file.
        let location = draft.locate("each");
        let written = if location.key == "each" {
            location.items().len()
        } else {
            0
        };
        selection::axes(
            subject,
            &test.each[..written.min(test.each.len())],
            location,
        );
    });
    let selected = selection::selection(subject, &test.select, &draft.wheres(), node);
    if !draft.valid {
        return;
    }

    check_metrics(draft, subject);
    if selected && each_valid {
        check_cells(draft, subject);
    }
}

/// Checks that each group of the test has the cells that its statistic needs.
fn check_cells(draft: &TestDraft<'_>, subject: Subject<'_>) {
    let test = &draft.test;
    let each: Vec<&str> = test.each.iter().map(String::as_str).collect();
    match &test.statistic {
        Statistic::Value(Reading { combine, .. })
        | Statistic::Slope { combine, .. }
        | Statistic::Bound { combine, .. }
        | Statistic::Trend {
            combine,
            axis: None,
            ..
        } => {
            check_one_cell(subject, test, *combine, &each, draft.node);
        }
        Statistic::SlopeOverAxis {
            reading,
            axis,
            x_log,
            ..
        } => check_along_axis(draft, subject, axis, *x_log, reading.combine),
        Statistic::Trend {
            axis: Some(axis),
            combine,
            ..
        } => check_along_axis(draft, subject, axis, false, *combine),
        Statistic::Compare {
            reading,
            numerator,
            denominators,
            ..
        } => check_comparison(draft, subject, reading.combine, numerator, denominators),
        Statistic::Match(_) | Statistic::Custom { .. } => {}
    }
}

/// Checks that each metric of the test is recorded as the right kind.
fn check_metrics(draft: &TestDraft<'_>, subject: Subject<'_>) {
    let test = &draft.test;
    let node = draft.node;
    let check = |name: &str, key, usage| metric::metric(subject, name, usage, node.child(key));
    let key = draft.statistic;
    let window_at = node.child("window");

    match &test.statistic {
        Statistic::Value(reading)
        | Statistic::SlopeOverAxis { reading, .. }
        | Statistic::Compare { reading, .. } => {
            check(&reading.metric, key, Use::Any);
            let at = node.child("at");
            if node.has("at") && metric::is_scalar(subject, &reading.metric) {
                let message = format!("`{}` is recorded once: it has no `at`", reading.metric);
                at.at_key().problem(message);
            } else if let At::Step(step) | At::RatioFrom(step) = reading.at {
                recorded::step(subject, &test.select, step, at);
            }
        }
        Statistic::Slope {
            metric,
            against,
            x_log,
            window,
            ..
        } => {
            let against = against.as_deref();
            check(metric, key, Use::Curve);
            check(against.unwrap_or_default(), "against", Use::Curve);
            // Step 0 has no logarithm.
            let first_step = u64::from(*x_log && against.is_none());
            recorded::window(subject, &test.select, *window, first_step, 2, window_at);
        }
        Statistic::Bound {
            metric,
            bound,
            upper,
            window,
            ..
        } => {
            let end = if *upper { "at-most" } else { "at-least" };
            check(metric, key, Use::Any);
            if !metric::is_scalar(subject, metric) {
                check(bound, end, Use::Any);
                recorded::window(subject, &test.select, *window, 0, 1, window_at);
                return;
            }
            check(bound, end, Use::Scalar);
            if node.has("window") {
                let message = format!("`{metric}` is recorded once: it has no `window`");
                window_at.at_key().problem(message);
            }
        }
        Statistic::Trend { metric, axis, .. } => {
            let usage = if axis.is_some() { Use::Any } else { Use::Curve };
            check(metric, key, usage);
        }
        Statistic::Match(_) | Statistic::Custom { .. } => {}
    }
}

/// Checks that each group has exactly one cell, unless the test combines cells.
fn check_one_cell(
    subject: Subject<'_>,
    test: &Test,
    combine: Combine,
    by: &[&str],
    node: Node<'_>,
) {
    if combine != Combine::Only {
        return;
    }
    let read = subject.after_tuning(subject.selected(&test.select), |tuning| {
        tuning.free_in_test(test, &Axes::new())
    });
    if let Some(ambiguous) = AmbiguousCells::find(read, by) {
        report_ambiguous(&ambiguous, node);
    }
}

fn report_ambiguous(ambiguous: &AmbiguousCells, node: Node<'_>) {
    let location = node.child("combine");
    let remedy = "fix them in `where`, range over them with `each`, `tune` them in the experiment, \
                  or give `combine` (max, min, mean, median, spread)";
    ambiguous.report(location, "the test reads", remedy);
}

/// Checks that every group has at least two values of the numeric axis that the statistic runs along.
fn check_along_axis(
    draft: &TestDraft<'_>,
    subject: Subject<'_>,
    axis: &str,
    log: bool,
    combine: Combine,
) {
    let location = draft.node.child("over");
    if !selection::axis(subject, axis, location) {
        return;
    }

    let test = &draft.test;
    if test.each.iter().any(|name| name == axis) {
        let message = format!("the test runs along axis `{axis}` and ranges over it");
        let each = draft.locate("each");
        each.problem(message);
        return;
    }
    selection::numeric(subject, axis, log, location);

    let each: Vec<&str> = test.each.iter().map(String::as_str).collect();
    let mut sizes = Vec::new();
    for (size, points) in subject.selected(&test.select) {
        let has_single_value = group_points(points, &each)
            .into_values()
            .any(|group| group_points(group, &[axis]).len() < 2);
        if has_single_value {
            sizes.push(size);
        }
    }
    if !sizes.is_empty() {
        let message = format!("axis `{axis}` has a single value at {}", size_list(&sizes));
        location.reject(message, "give it at least two values there");
        return;
    }

    let by: Vec<&str> = each.into_iter().chain([axis]).collect();
    check_one_cell(subject, test, combine, &by, draft.node);
}

/// Checks that both sides of a comparison have cells in every group, and that the sides differ.
fn check_comparison(
    draft: &TestDraft<'_>,
    subject: Subject<'_>,
    combine: Combine,
    numerator: &Axes,
    denominators: &[Axes],
) {
    let node = draft.node;
    let test = &draft.test;
    let locations = node.child("denominator");
    if denominators.contains(numerator) {
        locations.problem("both sides of the comparison are the same cells");
        return;
    }

    let mut sides = vec![("numerator", numerator, node.child("numerator"))];
    for (index, side) in denominators.iter().enumerate() {
        sides.push(("denominator", side, locations.nth(index)));
    }

    let each: Vec<&str> = test.each.iter().map(String::as_str).collect();
    let mut ambiguous = None;
    for (key, side, location) in sides {
        let ((), valid) = node
            .problems
            .track(|| check_side_values(test, subject, side, location));
        if !valid {
            continue;
        }

        let mut matching = Vec::new();
        let mut incomplete_sizes = Vec::new();
        for (size, mut points) in subject.selected(&test.select) {
            let group_count = group_points(points.iter().copied(), &each).len();
            points.retain(|point| grid::has(point, side));
            if group_points(points.iter().copied(), &each).len() < group_count {
                incomplete_sizes.push(size);
            }
            matching.push((size, points));
        }

        if incomplete_sizes.is_empty() {
            let read = subject.after_tuning(matching.into_iter(), |tuning| {
                tuning.free_in_test(test, side)
            });
            ambiguous = ambiguous.or_else(|| AmbiguousCells::find(read, &each));
        } else {
            let message = format!(
                "`{key}` selects no cells at {}",
                size_list(&incomplete_sizes)
            );
            let note = "both sides lie within `where`, for every combination of `each`";
            location.reject(message, note);
        }
    }

    if combine == Combine::Only
        && let Some(ambiguous) = ambiguous
    {
        report_ambiguous(&ambiguous, node);
    }
}

/// Checks the axis values of one side of a comparison.
fn check_side_values(test: &Test, subject: Subject<'_>, side: &Axes, location: Node<'_>) {
    for (name, value) in side.iter() {
        let entry = location.child(name);
        if !selection::axis(subject, name, entry.at_key()) {
            continue;
        }
        if test.each.iter().any(|other| other == name) {
            let message = format!("axis `{name}` is fixed here and ranged over by `each`");
            entry.at_key().problem(message);
        } else {
            selection::value(subject, name, value, entry);
        }
    }
}
