//! Turns the rows of a file into published points.

use super::points_text::{MAX_PUBLISHED_POINTS, Row};
use crate::axes::Axes;
use crate::diagnostics::{Problem, Span};
use crate::model::PublishedPoint;
use crate::value::Value;

/// The points of a file, with the location of each.
#[derive(Default)]
pub(super) struct PointsFile {
    /// The axes that distinguish its series.
    pub(super) axes: Vec<String>,
    /// The headings of x and y, in a file with one point in each row.
    pub(super) names: [String; 2],
    /// The first row.
    pub(super) header: Span,
    /// Ordered by series and position.
    pub(super) points: Vec<(PublishedPoint, Span)>,
}

/// The columns that give one point in each row.
struct Columns<'a> {
    x: usize,
    y: usize,
    series: SeriesColumns<'a>,
}

/// The source of a point's axis values.
enum SeriesColumns<'a> {
    /// The cells of these columns, by axis.
    InRows(Vec<(&'a str, usize)>),
    /// The heading of its column. Such a series may have fewer points than others.
    InHeader(Axes),
}

/// Reads the rows of a file. `wide` names the axis whose values head the columns, if each series has its own.
pub(super) fn read(
    rows: &[Row<'_>],
    wide: Option<&str>,
    location: Span,
) -> Result<PointsFile, Box<Problem>> {
    let no_points = || {
        Problem::new(location, "this file has no points").note("give a row `x,y` for each point")
    };
    let (first, below) = rows.split_first().ok_or_else(no_points)?;
    let has_header = first.cells.iter().any(|cell| number(cell).is_none());
    let (names, rows) = if has_header {
        (&first.cells[..], below)
    } else {
        (&["x", "y"][..], rows)
    };
    if first.cells.len() < 2 || first.cells.len() != names.len() {
        let problem = Problem::new(first.span, "expected two columns, x and y");
        return Err(problem
            .note("for several series, start with a header such as `method,x,y`")
            .into());
    }

    if let Some(axis) = wide.filter(|axis| names.contains(axis)) {
        let problem = Problem::new(
            first.span,
            format!("this file names its series in the column `{axis}`"),
        );
        return Err(problem.note("remove `columns` from its [[curve]]").into());
    }

    let all = wide.map_or_else(
        || vec![long_columns(names)],
        |axis| wide_columns(names, axis),
    );
    let mut points = Vec::new();
    for row in rows {
        for columns in &all {
            points.extend(columns.point(row)?.map(|point| (point, row.span)));
        }
    }
    if points.is_empty() {
        return Err(no_points().into());
    }
    if points.len() > MAX_PUBLISHED_POINTS {
        let problem = Problem::new(location, format!("this file has {} points", points.len()));
        return Err(problem
            .note(format!("allowed: up to {MAX_PUBLISHED_POINTS}"))
            .into());
    }

    let axes = match &all[0].series {
        SeriesColumns::InRows(columns) => columns.iter().map(|(axis, _)| *axis).collect(),
        SeriesColumns::InHeader(_) => Vec::from_iter(wide),
    };
    Ok(PointsFile {
        axes: axes.into_iter().map(str::to_owned).collect(),
        names: match wide {
            Some(_) => Default::default(),
            None => [all[0].x, all[0].y].map(|index| names[index].to_lowercase()),
        },
        header: first.span,
        points: ordered(points)?,
    })
}

/// Returns the columns of a file with one point in each row: those called x and y, or else the last two.
fn long_columns<'a>(names: &[&'a str]) -> Columns<'a> {
    let find = |name: &str| names.iter().position(|it| it.eq_ignore_ascii_case(name));
    let last_two = (names.len() - 2, names.len() - 1);
    let (x, y) = find("x").zip(find("y")).unwrap_or(last_two);
    let others = names.iter().copied().zip(0..);
    let others = others.filter(|(_, index)| ![x, y].contains(index));
    let series = SeriesColumns::InRows(others.collect());
    Columns { x, y, series }
}

/// Returns the columns of each series: a pair `NAME X` and `NAME Y`, or else one column beside a shared first one.
fn wide_columns(names: &[&str], axis: &str) -> Vec<Columns<'static>> {
    let columns = |x, y, name: &str| Columns {
        x,
        y,
        series: SeriesColumns::InHeader(Axes::new().with(axis, Value::parse(name))),
    };
    let pairs = names.chunks(2).zip((0..).step_by(2)).map(|(pair, x)| {
        let stem = |index: usize, letters: [char; 2]| {
            pair.get(index)?.strip_suffix(letters)?.strip_suffix(' ')
        };
        let name = stem(0, ['x', 'X']).filter(|name| Some(*name) == stem(1, ['y', 'Y']))?;
        Some(columns(x, x + 1, name))
    });
    let shared = || (1..names.len()).map(|y| columns(0, y, names[y])).collect();
    pairs.collect::<Option<_>>().unwrap_or_else(shared)
}

impl Columns<'_> {
    /// Reads one row's point; `None` if this series has none there.
    fn point(&self, row: &Row<'_>) -> Result<Option<PublishedPoint>, Box<Problem>> {
        let cell = |index: usize| row.cells.get(index).copied().unwrap_or_default();
        let series = match &self.series {
            SeriesColumns::InHeader(_) if cell(self.y).is_empty() => return Ok(None),
            SeriesColumns::InHeader(series) => series.clone(),
            SeriesColumns::InRows(columns) => {
                let given = columns.iter().filter(|(_, index)| !cell(*index).is_empty());
                given.fold(Axes::new(), |axes, (axis, index)| {
                    axes.with(*axis, Value::parse(cell(*index)))
                })
            }
        };

        let read = |name: &str, index: usize| {
            number(cell(index)).ok_or_else(|| {
                let message = match cell(index) {
                    "" => format!("this point has no {name}"),
                    text => format!("{name} is `{text}`, which is not a finite number"),
                };
                let note = "write a number such as 0.25 or 1e-3, or delete the row";
                Box::new(Problem::new(row.span, message).note(note))
            })
        };
        let (x, y) = (read("x", self.x)?, read("y", self.y)?);
        Ok(Some(PublishedPoint {
            series,
            x,
            y,
            error: 0.0,
        }))
    }
}

fn number(cell: &str) -> Option<f64> {
    Value::parse(cell).as_f64()
}

/// Sorts the points, drops copies, and refuses two values at one position.
fn ordered(
    mut points: Vec<(PublishedPoint, Span)>,
) -> Result<Vec<(PublishedPoint, Span)>, Box<Problem>> {
    let order =
        |a: &PublishedPoint, b: &PublishedPoint| a.series.cmp(&b.series).then(a.x.total_cmp(&b.x));
    points.sort_by(|a, b| order(&a.0, &b.0));
    points.dedup_by(|a, b| a.0 == b.0);

    match points
        .windows(2)
        .find(|it| order(&it[0].0, &it[1].0).is_eq())
    {
        Some([(point, first), (_, second)]) => {
            let message = format!("this series has two values at x = {}", Value::from(point.x));
            let problem = Problem::new(*second, message).related("the other", *first);
            Err(problem
                .note("delete one, or add a column such as `method` that tells the series apart")
                .into())
        }
        _ => Ok(points),
    }
}
