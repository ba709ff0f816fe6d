//! Reads `[[curve]]`, and the tests that match one.

use super::experiment::ExperimentDraft;
use super::figure::{horizontal, scale};
use super::keys::CURVE;
use super::plugin;
use super::points::{self, PointsFile};
use super::points_header::Expected;
use super::points_text::{is_local, sections};
use super::range::read_interval;
use super::reader::{Node, Table, forbid};
use crate::interpolation::Scales;
use crate::model::{CurveMatch, Figure, PublishedCurve, PublishedPoints, Selection, Tolerance};
use crate::size::Size;
use crate::value::Value;

/// A curve with its source node, and the locations of its points.
pub(super) struct CurveDraft<'a> {
    pub(super) curve: PublishedCurve,
    pub(super) node: Node<'a>,
    pub(super) file: PointsFile,
}

/// Reads all curves. `text` is the manifest's own, which holds their points.
pub(super) fn curves<'a>(
    file: &Table<'a>,
    text: &str,
    experiments: &[ExperimentDraft<'_>],
) -> Vec<CurveDraft<'a>> {
    let Some(node) = file.get("curve") else {
        return Vec::new();
    };
    if plugin::has_table(file.node) {
        forbid(
            file.node,
            &["curve"],
            "is only for papers, not for a race or a study",
        );
        return Vec::new();
    }
    if node.span.start > text.len() {
        let note = "move it to the paper's own paper.toml";
        node.reject("a file for `--with` cannot declare a curve", note);
        return Vec::new();
    }

    let tables = file.tables("curve", &CURVE).into_iter();
    tables
        .map(|table| curve(&table, text, experiments))
        .collect()
}

fn curve<'a>(table: &Table<'a>, text: &str, experiments: &[ExperimentDraft<'_>]) -> CurveDraft<'a> {
    let id = table.name("id");
    let mut figures = experiments.iter().flat_map(|draft| &draft.spec.figures);
    let figure = figures.find(|figure| figure.published.as_ref() == Some(&id));
    let x = table.get("x").and_then(horizontal);
    let x = x.or(figure.map(|it| it.x.clone())).unwrap_or_default();
    let file = points_file(table, text, x.name(), experiments).unwrap_or_default();

    let log = |key: &str, of_figure: fn(&Figure) -> bool| match figure {
        Some(figure) if !table.node.has(key) => of_figure(figure),
        _ => scale(table, key),
    };
    let data = PublishedPoints {
        x,
        scales: Scales {
            x_log: log("x-scale", |figure| figure.x_log),
            y_log: log("y-scale", |figure| figure.y_log),
        },
        points: file.points.iter().map(|(point, _)| point.clone()).collect(),
    };

    let phrase = |key| {
        Some(
            table
                .optional_text(key)?
                .trim()
                .trim_end_matches('.')
                .to_owned(),
        )
    };
    let curve = PublishedCurve {
        id,
        source: table.line("source"),
        reading_error: match table.get("reading-error") {
            Some(node) if !node.value.is_str() => {
                node.number().map(|it| Value::from(it).to_string())
            }
            _ => phrase("reading-error"),
        },
        averaged: table.integer("averaged", 1, u32::MAX.into()).unwrap_or(1) as u32,
        inferred: phrase("inferred"),
        fitted: phrase("fitted"),
        claims: table.lines("claims"),
        data,
    };
    CurveDraft {
        curve,
        node: table.node,
        file,
    }
}

/// Reads a curve's points; `None` if they are invalid, or if the text lacks them.
fn points_file(
    table: &Table<'_>,
    text: &str,
    x: &str,
    experiments: &[ExperimentDraft<'_>],
) -> Option<PointsFile> {
    let node = table.get("file")?;
    let name = node.line()?;
    if !is_local(name) {
        let note = "name a file beside or below paper.toml, such as \"published/figure-2.csv\"";
        node.reject(format!("`{name}` is outside the paper's folder"), note);
        return None;
    }

    let wide = table.optional_name("columns");
    let section = sections(text).into_iter().find(|it| it.name == name)?;
    let mut names = Vec::new();
    for ExperimentDraft { spec, .. } in experiments {
        match &wide {
            Some(axis) => names.extend(
                spec.axis_values(axis, Size::Paper)
                    .iter()
                    .map(Value::to_string),
            ),
            None => names.extend(spec.axis_names().into_iter().map(str::to_owned)),
        }
    }
    let wide = wide.as_deref();
    let file = points::read(&section.rows(), &Expected { wide, names, x }, node.span);
    file.map_err(|problem| node.push(*problem)).ok()
}

/// Returns the curve that a key names, and reports an unknown one.
pub(super) fn named<'c, 'a>(
    curves: &'c [CurveDraft<'a>],
    node: Node<'_>,
) -> Option<&'c CurveDraft<'a>> {
    let id = node.name()?;
    let found = curves.iter().find(|draft| draft.curve.id == id);
    if found.is_none() {
        node.unknown("curve", id, curves.iter().map(|it| it.curve.id.as_str()));
    }
    found
}

/// Reads a test with `matches`, and adds the axes of the curve's series to `each`.
pub(super) fn curve_match(
    table: &Table<'_>,
    curves: &[CurveDraft<'_>],
    select: &Selection,
    each: &mut Vec<String>,
) -> Option<CurveMatch> {
    let others = [
        "at-least", "at-most", "above", "below", "slack", "at", "combine", "window",
    ];
    forbid(
        table.node,
        &others,
        "cannot be used with `matches`, which takes `within` and `x-range`",
    );
    let tolerance = tolerance(table);
    let node = table.get("matches")?;
    let draft = named(curves, node)?;

    let mut published = draft.curve.data.clone();
    let range = table.get("x-range").and_then(read_interval);
    published.points.retain(|point| {
        point.is_in(select) && range.is_none_or(|(low, high)| (low..=high).contains(&point.x))
    });
    if published.points.is_empty() && !draft.curve.data.points.is_empty() {
        let message = format!("the test selects no point of curve `{}`", draft.curve.id);
        node.reject(message, "widen its `x-range` or its `where`");
    }

    for axis in &draft.file.axes {
        if !each.contains(axis) {
            each.push(axis.clone());
        }
    }
    Some(CurveMatch {
        metric: table.name("metric"),
        curve: draft.curve.id.clone(),
        published,
        tolerance: tolerance?,
    })
}

/// Reads `within = "15 %" | "2x" | 0.01`.
fn tolerance(table: &Table<'_>) -> Option<Tolerance> {
    const NOTE: &str = "write `within = \"15 %\"` (below 100 %), a factor such as `within = \"2x\"`, or a difference \
                        such as `within = 0.01`";
    let Some(node) = table.get("within") else {
        table.node.reject("`matches` needs a tolerance", NOTE);
        return None;
    };

    let tolerance = if node.value.is_integer() || node.value.is_float() {
        Some(node.number()?)
            .filter(|it| *it > 0.0)
            .map(Tolerance::Absolute)
    } else {
        // From 100 % on, no positive curve could be too low.
        let parsed = node.value.as_str().and_then(Tolerance::parse);
        parsed.filter(|it| it.is_ratio() && it.criterion().low > 0.0)
    };
    if tolerance.is_none() {
        node.reject("this is not a tolerance", NOTE);
    }
    tolerance
}
