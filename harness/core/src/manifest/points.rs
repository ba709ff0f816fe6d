//! Turns the rows of a file into published points.
//!
//! Every cell below the header enters a point, or the file is refused. Two blocks of rows are never joined into one curve.

use std::collections::BTreeMap;

use super::points_header::{
    self, Columns, Expected, Header, SeriesColumns, number, starts_like_number,
};
use super::points_text::{MAX_PUBLISHED_POINTS, Row};
use crate::axes::Axes;
use crate::diagnostics::{Problem, Span};
use crate::model::{PublishedPoint, readable};
use crate::value::Value;

const ONE_TABLE: &str =
    "put all curves in one table such as `method,x,y`, or give each its own file and [[curve]]";

/// The points of a file, with the location of each.
#[derive(Default)]
pub(super) struct PointsFile {
    /// The axes that distinguish its series.
    pub(super) axes: Vec<String>,
    /// The headings of x and y, in a file with one point in each row.
    pub(super) names: [String; 2],
    /// The header, or else the first row.
    pub(super) header: Span,
    /// Ordered by series and position.
    pub(super) points: Vec<(PublishedPoint, Span)>,
}

/// Reads the rows of a file. `location` is its name in the manifest.
pub(super) fn read(
    rows: &[Row<'_>],
    expected: &Expected<'_>,
    location: Span,
) -> Result<PointsFile, Box<Problem>> {
    let no_points = || {
        Problem::new(location, "this file has no points").note("give a row `x,y` for each point")
    };
    let header = points_header::read(rows, expected)?.ok_or_else(no_points)?;
    let (above, rows) = rows.split_at(header.end);

    let mut points = Vec::new();
    let mut blocks = Blocks::default();
    for row in rows {
        // Files that were concatenated repeat their header.
        if row.is_break() || above.last().is_some_and(|it| it.cells == row.cells) {
            blocks.pass(row);
            continue;
        }
        for point in header.points(row)? {
            blocks.add(&point, row)?;
            points.push((point, row.span));
        }
        if points.len() > MAX_PUBLISHED_POINTS {
            let message = format!("this file has more than {MAX_PUBLISHED_POINTS} points");
            let note = "keep fewer points of each curve";
            return Err(Problem::new(location, message).note(note).into());
        }
    }
    if points.is_empty() {
        return Err(no_points().into());
    }

    let Columns { x, y, series, .. } = &header.columns[0];
    let (axes, names) = match series {
        SeriesColumns::InRows(columns) => (
            columns.iter().map(|(axis, _)| axis.clone()).collect(),
            [x, y].map(|index| header.names[*index].to_lowercase()),
        ),
        SeriesColumns::InHeader(series) => (
            series.names().map(str::to_owned).collect(),
            Default::default(),
        ),
    };
    Ok(PointsFile {
        axes,
        names,
        header: header.span,
        points: ordered(points, expected.x)?,
    })
}

impl Header {
    /// Reads the points of a row that is not empty.
    fn points(&self, row: &Row<'_>) -> Result<Vec<PublishedPoint>, Box<Problem>> {
        let x = self.columns[0].x;
        if !row.filled().any(starts_like_number) || row.cell(x).eq_ignore_ascii_case(&self.names[x])
        {
            let message = "this row is no point, so the file seems to have several tables";
            let problem = Problem::new(row.span, message).related("the first table", self.span);
            let remark = "start a title or a remark with `#`";
            return Err(problem.note(ONE_TABLE).note(remark).into());
        }

        let is_unnamed = |index: usize| self.names.get(index).is_none_or(String::is_empty);
        let mut cells = row.cells.iter().enumerate();
        if let Some((index, cell)) = cells.find(|(index, it)| !it.is_empty() && is_unnamed(*index))
        {
            let message = format!("`{cell}` is in column {}, which has no heading", index + 1);
            let problem = Problem::new(row.span, message)
                .note("name that column in a header, or delete it")
                .note("with decimal commas, separate the columns by semicolons");
            return Err(problem.into());
        }

        // A series may lack a point, unless it has a cell of its own in this row.
        let shares_x = self.columns.iter().all(|it| it.x == x);
        let has_cell = |columns: &&Columns| {
            let own = [
                Some(columns.y),
                columns.error,
                (!shares_x).then_some(columns.x),
            ];
            own.into_iter().flatten().any(|it| !row.cell(it).is_empty())
        };
        let mut given: Vec<&Columns> = self.columns.iter().filter(has_cell).collect();
        if given.is_empty() {
            given.push(&self.columns[0]);
        }
        given.into_iter().map(|it| it.point(row)).collect()
    }
}

impl Columns {
    fn point(&self, row: &Row<'_>) -> Result<PublishedPoint, Box<Problem>> {
        let series = match &self.series {
            SeriesColumns::InHeader(series) => series.clone(),
            SeriesColumns::InRows(columns) => {
                let given = columns.iter().filter(|(_, it)| !row.cell(*it).is_empty());
                given.fold(Axes::new(), |axes, (axis, index)| {
                    axes.with(axis, Value::parse(row.cell(*index)))
                })
            }
        };

        let read = |name: &str, index: usize| {
            number(row.cell(index)).ok_or_else(|| {
                let message = match row.cell(index) {
                    "" => format!("this point has no {name}"),
                    text => format!("{name} is `{text}`, which is not a finite number"),
                };
                let note = "write a number such as 0.25 or 1e-3, or delete the row";
                Box::new(Problem::new(row.span, message).note(note))
            })
        };
        let (x, y) = (read("x", self.x)?, read("y", self.y)?);

        let error = match self.error.map_or("", |index| row.cell(index)) {
            "" => 0.0,
            text => number(text).filter(|it| *it >= 0.0).ok_or_else(|| {
                let message = format!("the error is `{text}`, which is not a number of at least 0");
                let note = "give half the length of the error bar in the units of y, or leave the cell empty";
                Problem::new(row.span, message).note(note)
            })?,
        };
        Ok(PublishedPoint {
            series,
            x,
            y,
            error,
        })
    }
}

/// Follows the blocks of a file. As in gnuplot, a curve may continue to the right after one empty line. Anything more
/// ends it.
#[derive(Default)]
struct Blocks {
    /// The largest x of each series, and the breaks before its latest point.
    series: BTreeMap<Axes, (f64, Breaks)>,
    breaks: Breaks,
    is_after_break: bool,
}

#[derive(Clone, Copy, Default)]
struct Breaks {
    all: usize,
    /// Those that end every curve.
    ends: usize,
}

impl Blocks {
    /// Passes an empty line, a remark or a repeated header.
    fn pass(&mut self, row: &Row<'_>) {
        self.breaks.all += 1;
        self.breaks.ends += usize::from(self.is_after_break || row.width() > 0);
        self.is_after_break = true;
    }

    fn add(&mut self, point: &PublishedPoint, row: &Row<'_>) -> Result<(), Box<Problem>> {
        self.is_after_break = false;
        let now = self.breaks;
        let entry = self.series.entry(point.series.clone());
        let (last, before) = entry.or_insert((point.x, now));
        if now.ends > before.ends || now.all > before.all && point.x <= *last {
            let message =
                "this file has several tables, and this one would be added to an earlier curve";
            let same = "if it is the same curve, delete the lines between its tables";
            return Err(Problem::new(row.span, message)
                .note(ONE_TABLE)
                .note(same)
                .into());
        }
        (*last, *before) = (last.max(point.x), now);
        Ok(())
    }
}

/// Sorts the points, drops copies, and refuses two values at one position of the quantity `x`.
fn ordered(
    mut points: Vec<(PublishedPoint, Span)>,
    x: &str,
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
            let message = format!("this series has two values at {x} = {}", readable(point.x));
            let problem = Problem::new(*second, message).related("the other", *first);
            Err(problem
                .note("delete one, or add a column such as `method` that tells the series apart")
                .into())
        }
        _ => Ok(points),
    }
}
