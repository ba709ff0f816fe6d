//! Validates published curves against the figures, tables and tests that use them.

use std::collections::BTreeSet;

use super::grids::{Grids, Subject};
use super::metric::{Use, metric};
use super::selection::{self, AmbiguousCells};
use super::{coverage, unique};
use crate::axes::Axes;
use crate::claims::Uncovered;
use crate::diagnostics::{Problem, Span, list};
use crate::grid;
use crate::manifest::claim::ClaimDraft;
use crate::manifest::curve::{CurveDraft, named};
use crate::manifest::paper::Draft;
use crate::manifest::reader::Node;
use crate::manifest::test::TestDraft;
use crate::model::{Figure, FigureX, Kind, POSITION, PublishedPoint, TableSpec, readable};
use crate::size::Size;
use crate::value::Value;

/// Checks every use of a curve, in the experiments that are used. Each curve gets at most one message per experiment
/// about its file.
pub(super) fn check(draft: &Draft<'_>, grids: &Grids, is_used: impl Fn(&String) -> bool) {
    let curves = draft.curves.iter();
    unique(
        "curve",
        curves.map(|it| (&it.curve.id, it.node.child("id"))),
    );
    let mut used = BTreeSet::new();

    for experiment in &draft.experiments {
        let subject = grids.subject(experiment);
        let uses = uses(draft, subject);
        used.extend(uses.iter().map(|(curve, _)| &curve.curve.id));
        if !is_used(&experiment.spec.name) || subject.points.is_none() {
            continue;
        }

        for curve in &draft.curves {
            let mut uses = uses
                .iter()
                .filter(|(it, _)| it.curve.id == curve.curve.id)
                .peekable();
            if uses.peek().is_none() {
                continue;
            }
            let mut metrics = uses.clone().filter_map(|(_, usage)| usage.metric());
            let header = metrics.try_for_each(|metric| check_header(curve, subject, metric));
            match header.and_then(|()| check_series(curve, subject)) {
                Ok(()) => uses.for_each(|(_, usage)| usage.check(curve, subject)),
                Err(problem) => curve.node.push(*problem),
            }
        }
    }

    for CurveDraft { curve, node, .. } in &draft.curves {
        coverage::claims(draft, &curve.claims, node.child("claims"));
        // A broken reference is the likelier cause, and has its own message.
        if !used.contains(&curve.id) && node.problems.is_empty() {
            let note = format!("add `published = \"{}\"` to a figure", curve.id);
            node.child("id")
                .reject(format!("nothing uses curve `{}`", curve.id), note);
        }
    }
    for claim in &draft.claims {
        check_decides_nothing(draft, claim);
    }
}

/// One use of a curve in an experiment.
enum Usage<'d, 'a> {
    Figure(&'d Figure, Node<'a>),
    Table(&'d TableSpec, Node<'a>),
    Test(&'d TestDraft<'a>),
}

/// Returns the uses of curves in one experiment, and reports unknown ids.
fn uses<'d, 'a>(
    draft: &'d Draft<'a>,
    subject: Subject<'d>,
) -> Vec<(&'d CurveDraft<'a>, Usage<'d, 'd>)> {
    let spec = &subject.draft.spec;
    let curve_of = |node: Node<'_>| named(&draft.curves, node.get("published")?);
    let mut uses = Vec::new();
    for (figure, node) in subject.draft.locate("figures").zip(&spec.figures) {
        uses.extend(curve_of(node).map(|curve| (curve, Usage::Figure(figure, node))));
    }
    for (table, node) in subject.draft.locate("tables").zip(&spec.tables) {
        uses.extend(curve_of(node).map(|curve| (curve, Usage::Table(table, node))));
    }

    for test in draft.claims.iter().flat_map(|claim| &claim.tests) {
        if let Some(curve_match) = test.test.statistic.curve_match()
            && test.test.experiment == spec.name
            && let Some(curve) = draft
                .curves
                .iter()
                .find(|it| it.curve.id == curve_match.curve)
        {
            uses.push((curve, Usage::Test(test)));
        }
    }
    uses
}

impl Usage<'_, '_> {
    /// Returns the metric that it sets beside the curve.
    fn metric(&self) -> Option<&str> {
        match self {
            Self::Figure(figure, _) => Some(&figure.y),
            Self::Table(table, _) => table.metrics.first().map(String::as_str),
            Self::Test(draft) => draft.test.statistic.metric(),
        }
    }

    fn check(&self, curve: &CurveDraft<'_>, subject: Subject<'_>) {
        match self {
            Self::Figure(figure, node) if figure.x != curve.curve.data.x => {
                let message = format!("curve `{}` has another x than this figure", curve.curve.id);
                let note = "its `x`, and that of every figure which shows it, must be the same";
                node.child("x").reject(message, note);
            }
            Self::Figure(..) => {}
            Self::Table(table, node) => check_table(curve, subject, table, *node),
            Self::Test(test) => check_test(curve, subject, test),
        }
    }
}

/// Checks that the columns x and y of a file are not named after other quantities of the experiment.
fn check_header(
    curve: &CurveDraft<'_>,
    subject: Subject<'_>,
    metric: &str,
) -> Result<(), Box<Problem>> {
    let spec = &subject.draft.spec;
    let x = curve.curve.data.x.name();
    for ((role, expected), name) in [("x", x), ("y", metric)].into_iter().zip(&curve.file.names) {
        let is_known = [x, "step"].contains(&name.as_str()) || spec.descriptions.contains_key(name);
        if is_known && name != expected && name != role {
            let message = format!("the column `{name}` would be read as `{expected}`");
            let note = format!("call the column of `{x}` x, and that of `{metric}` y");
            return Err(Problem::new(curve.file.header, message).note(note).into());
        }
    }
    Ok(())
}

/// Checks that the experiment has every series of a file at full size.
fn check_series(curve: &CurveDraft<'_>, subject: Subject<'_>) -> Result<(), Box<Problem>> {
    let spec = &subject.draft.spec;
    let file = &curve.file;
    if let Some(axis) = file.axes.iter().find(|axis| !subject.has_axis(axis)) {
        let message = format!("experiment `{}` has no axis `{axis}`", spec.name);
        let span = curve.node.get("columns").map_or(file.header, |it| it.span);
        return Err(Problem::new(span, message).suggest(axis, spec.axis_names()).note(
            "name each column before x and y after an axis; if each series has its own columns, add their axis to \
             the [[curve]], as in `columns = \"method\"`",
        ).into());
    }

    let grid = grid::points(spec, Size::Paper);
    for series in file.points.chunk_by(|a, b| a.0.series == b.0.series) {
        let (point, span) = &series[0];
        for axis in &file.axes {
            let known = spec.axis_values(axis, Size::Paper);
            match point.series.get(axis) {
                None if !spec.is_partial_axis(axis) => {
                    let problem = Problem::new(*span, format!("this point has no `{axis}`"));
                    return Err(problem.note(format!("allowed: {}", list(&known))).into());
                }
                Some(value) if !known.contains(value) => {
                    // The heading of a wide file names the series.
                    let span = if curve.node.has("columns") {
                        file.header
                    } else {
                        *span
                    };
                    let message = format!(
                        "unknown series: axis `{axis}` has no value `{value}` at full size"
                    );
                    let known: Vec<String> = known.iter().map(Value::to_string).collect();
                    let known = known.iter().map(String::as_str);
                    return Err(Problem::new(span, message)
                        .suggest(&value.to_string(), known)
                        .into());
                }
                _ => {}
            }
        }
        if !grid.iter().any(|axes| point.belongs_to(axes)) {
            let message = format!(
                "unknown series: experiment `{}` has no case {}",
                spec.name, point.series
            );
            return Err(Problem::new(*span, message)
                .note("add that case, or delete the series")
                .into());
        }
    }
    Ok(())
}

/// Checks that a metric can be read at the positions of a curve, and returns whether it can.
fn check_reading(
    curve: &CurveDraft<'_>,
    subject: Subject<'_>,
    name: &str,
    location: Node<'_>,
) -> bool {
    let spec = &subject.draft.spec;
    let x = curve.node.get("x").unwrap_or(location);
    let ((), is_valid) = location.problems.track(|| match &curve.curve.data.x {
        FigureX::Axis(axis) => {
            metric(subject, name, Use::Any, location);
            if selection::axis(subject, axis, x) {
                selection::numeric(subject, axis, false, x);
            }
        }
        FigureX::Metric(cost) if spec.is_time(cost) => {
            x.reject(
                "times depend on the machine, so they match no published curve",
                "compare over steps",
            );
        }
        FigureX::Metric(cost) => {
            metric(subject, name, Use::Curve, location);
            metric(subject, cost, Use::Curve, x);
        }
        FigureX::Step => metric(subject, name, Use::Curve, location),
    });
    is_valid
}

fn check_table(curve: &CurveDraft<'_>, subject: Subject<'_>, table: &TableSpec, node: Node<'_>) {
    let [name] = &table.metrics[..] else {
        let note = "keep the metric that the published points measure";
        return node
            .child("metrics")
            .reject("a table with `published` has one metric", note);
    };
    check_reading(curve, subject, name, node.child("metrics"));

    let data = &curve.curve.data;
    for (x, location) in node.child("at").zip(&table.at) {
        let is_covered = data
            .series()
            .any(|(_, points)| data.scales.interpolate(&points, *x).is_some());
        if !is_covered && !data.points.is_empty() {
            let message = format!(
                "curve `{}` does not reach {} = {}",
                curve.curve.id,
                data.x.name(),
                readable(*x)
            );
            location.reject(
                message,
                "remove this position, or omit `at` to show every point",
            );
        }
    }
}

fn check_test(curve: &CurveDraft<'_>, subject: Subject<'_>, draft: &TestDraft<'_>) {
    let test = &draft.test;
    let Some(curve_match) = test.statistic.curve_match() else {
        return;
    };
    let points = &curve_match.published.points;
    let is_readable = check_reading(curve, subject, &curve_match.metric, draft.statistic_node());
    if !is_readable || !draft.valid || points.is_empty() {
        return;
    }

    if test.each.iter().any(|axis| axis == POSITION) {
        let message = format!("an axis called `{POSITION}` cannot tell published series apart");
        return draft.locate("each").reject(message, "fix it with `where`");
    }
    if test.estimand.is_proportion() {
        let note = "write `estimand = \"median\"`";
        return draft
            .locate("estimand")
            .reject("a match cannot test a proportion", note);
    }
    if !check_one_curve(subject, draft) {
        return;
    }

    let zero = points.iter().find(|point| point.y == 0.0);
    if let Some(point) = zero.filter(|_| curve_match.tolerance.is_ratio()) {
        let problem = Problem::new(
            locate(curve, point),
            "a published 0 has no relative tolerance",
        );
        let note = format!(
            "give test `{}` a difference, such as `within = 0.01`, or an `x-range` without this point",
            test.name
        );
        curve.node.push(problem.note(note));
    } else if let Some(Uncovered { point, range }) =
        test.uncovered(&subject.draft.spec, Size::Paper)
    {
        let problem = match range.map(|(first, last)| [first, last].map(Value::from)) {
            Some([first, last]) => {
                let is_start = point.x == 0.0 && curve_match.published.x == FigureX::Step;
                let extend = if is_start {
                    "add `from-zero = true` to `record` and record step 0"
                } else {
                    "extend the experiment"
                };
                let message = format!(
                    "this point lies outside the run, which covers {} = {first} to {last} at full size",
                    curve_match.published.x.name()
                );
                Problem::new(locate(curve, point), message).note(format!(
                    "{extend}, or add `x-range = [{first}, {last}]` to test `{}`",
                    test.name
                ))
            }
            None => Problem::new(
                locate(curve, point),
                format!("test `{}` reads no cell of this series", test.name),
            )
            .note("name the series that it compares in its `where`"),
        };
        curve.node.push(problem);
    }
}

/// Checks that each series of a test is one curve of ours, and returns whether it is.
fn check_one_curve(subject: Subject<'_>, draft: &TestDraft<'_>) -> bool {
    let test = &draft.test;
    let by = test.each.iter().map(String::as_str);
    let by: Vec<&str> = by.chain(test.statistic.along()).collect();
    let read = subject.after_tuning(subject.selected(&test.select), |tuning| {
        tuning.free_in_test(test, &Axes::new())
    });
    let ambiguous = AmbiguousCells::find(read, &by);
    if let Some(ambiguous) = &ambiguous {
        let remedy = "add them to the file as columns before x and y, or name the series of its points in `where`";
        ambiguous.report(draft.node.child("matches"), "the test reads", remedy);
    }
    ambiguous.is_none()
}

fn locate(curve: &CurveDraft<'_>, point: &PublishedPoint) -> Span {
    let mut points = curve.file.points.iter();
    points
        .find(|(it, _)| it == point)
        .map_or(curve.node.span, |(_, span)| *span)
}

/// Checks that a claim which matches a curve enters neither the paper's answer nor a held-out problem.
fn check_decides_nothing(draft: &Draft<'_>, claim: &ClaimDraft<'_>) {
    let mut tests = claim.tests.iter();
    let Some(test) = tests.find(|it| it.test.statistic.curve_match().is_some()) else {
        return;
    };
    let id = claim.claim.id.as_str();
    let mut problems = draft.manifest.held_out.iter().flatten();
    let remedy = if claim.claim.kind == Kind::Headline {
        "remove its `kind`"
    } else if draft.manifest.deciding_claims().contains(id) {
        "remove it from its [[statement]]"
    } else if problems.any(|problem| problem.reads(id, &test.test.name)) {
        "remove it from its held-out problem"
    } else {
        return;
    };
    let message = format!(
        "claim `{id}` matches a figure, which does not say whether the paper's results hold"
    );
    test.node.child("matches").reject(message, remedy);
}
