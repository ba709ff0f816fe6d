//! Finds the header of a file of points, and what each of its columns holds.

use super::points_text::Row;
use crate::axes::Axes;
use crate::diagnostics::{Problem, Span};
use crate::value::Value;

/// Keeps the work for a row small.
const MAX_COLUMNS: usize = 300;
const ADD_COLUMNS: &str = "if each series has its own columns, add their axis to the [[curve]], as in \
                           `columns = \"method\"`";
const REMARK: &str = "start a title or a remark with `#`";

/// The layout of a file of points, as the manifest declares it.
pub(super) struct Expected<'a> {
    /// The axis whose values head the columns, if each series has its own.
    pub(super) wide: Option<&'a str>,
    /// The names that a heading may stand for: the values of that axis, or else all axes.
    pub(super) names: Vec<String>,
    /// The quantity that x stands for.
    pub(super) x: &'a str,
}

/// The meaning of a file's columns.
pub(super) struct Header {
    /// The row that names the series, or else the first point.
    pub(super) span: Span,
    /// The heading of each column; empty if it has none, and must therefore be empty itself.
    pub(super) names: Vec<String>,
    /// One entry, unless each series has its own columns.
    pub(super) columns: Vec<Columns>,
    /// The index of the first row below it.
    pub(super) end: usize,
}

/// The columns that give one point in each row.
pub(super) struct Columns {
    pub(super) x: usize,
    pub(super) y: usize,
    pub(super) error: Option<usize>,
    pub(super) series: SeriesColumns,
}

/// The source of a point's axis values.
pub(super) enum SeriesColumns {
    /// The cells of these columns, by axis.
    InRows(Vec<(String, usize)>),
    /// The heading of its column. Such a series may have fewer points than others.
    InHeader(Axes),
}

/// Reads the header of a file; `None` if the file has only titles.
pub(super) fn read(
    rows: &[Row<'_>],
    expected: &Expected<'_>,
) -> Result<Option<Header>, Box<Problem>> {
    let Some(mut header) = find(rows, expected.wide.is_some())? else {
        return Ok(None);
    };
    if header.names.len() > MAX_COLUMNS {
        let message = format!("this file has {} columns", header.names.len());
        let note = format!("allowed: up to {MAX_COLUMNS}");
        return Err(Problem::new(header.span, message).note(note).into());
    }

    let mut named: Vec<usize> = (0..header.names.len()).collect();
    named.retain(|index| !header.names[*index].is_empty());
    if header.names[0].is_empty() {
        header.name_first_column(&rows[header.end..], &mut named, expected);
    }
    header.columns = match expected.wide {
        Some(axis) => header.wide_columns(&named, axis, expected)?,
        None => vec![header.long_columns(named, expected)?],
    };
    Ok(Some(header))
}

/// Finds the headings: in the row that names x and y, or else in the first row below the titles.
fn find(rows: &[Row<'_>], is_wide: bool) -> Result<Option<Header>, Box<Problem>> {
    let header = |row: &Row<'_>, mut names: Vec<String>, end| {
        names.truncate(names.iter().rposition(|it| !it.is_empty())? + 1);
        Some(Header {
            span: row.span,
            names,
            columns: Vec::new(),
            end,
        })
    };
    let cells = |row: &Row<'_>| row.cells.iter().map(|it| (*it).to_owned()).collect();

    let has = |row: &Row<'_>, name| row.cells.iter().any(|it| it.eq_ignore_ascii_case(name));
    if let Some(index) = rows.iter().position(|row| has(row, "x") && has(row, "y")) {
        let row = &rows[index];
        let is_role = |cell: &str| ["x", "y", "error"].contains(&&*cell.to_lowercase());
        let has_groups = is_wide && row.filled().all(is_role);
        let above = rows[..index].iter().rposition(|row| !row.is_break());
        let groups = above.filter(|_| has_groups);

        let mut titles = rows[..groups.unwrap_or(index)].iter();
        if let Some(title) = titles.find(|row| row.filled().any(|it| number(it).is_some())) {
            let problem =
                Problem::new(title.span, "this row has a number, but is above the header");
            return Err(problem.note(REMARK).note(ADD_COLUMNS).into());
        }
        return match groups {
            Some(groups) => Ok(header(&rows[groups], joined(&rows[groups], row), index + 1)),
            None if has_groups => Err(no_series(row)),
            None => Ok(header(row, cells(row), index + 1)),
        };
    }

    let is_title = |row: &Row<'_>| row.width() <= 1 && !row.filled().any(starts_like_number);
    let Some(index) = rows.iter().position(|row| !is_title(row)) else {
        return Ok(None);
    };
    let row = &rows[index];
    // Only the values of an axis make headings that are numbers. Any other number is a point, perhaps a mistyped one.
    let is_point = if is_wide {
        starts_like_number(row.cell(0))
    } else {
        row.filled().any(|it| number(it).is_some()) || row.filled().all(starts_like_number)
    };
    match (is_point, is_wide) {
        (false, _) => Ok(header(row, cells(row), index + 1)),
        (true, true) => Err(no_series(row)),
        (true, false) if row.width() == 2 => Ok(header(row, vec!["x".into(), "y".into()], index)),
        (true, false) => Err(not_two_columns(row.span)),
    }
}

/// Joins a row of series and the row `X,Y,X,Y` below it. A name stands above its X, and may be repeated beside it.
fn joined(groups: &Row<'_>, roles: &Row<'_>) -> Vec<String> {
    let mut group = "";
    let names = roles.cells.iter().enumerate().map(|(index, role)| {
        if role.eq_ignore_ascii_case("x") || !groups.cell(index).is_empty() {
            group = groups.cell(index);
        }
        match *role {
            "" => String::new(),
            role => format!("{group} {role}"),
        }
    });
    names.collect()
}

fn no_series(row: &Row<'_>) -> Box<Problem> {
    let note = "add a header such as `x,sgd,adam` above it, or remove `columns` from its [[curve]]";
    Box::new(Problem::new(row.span, "no row above this one names the series").note(note))
}

fn not_two_columns(span: Span) -> Box<Problem> {
    let problem = Problem::new(span, "expected two columns, x and y")
        .note("for several series, start with a header such as `method,x,y`")
        .note(ADD_COLUMNS)
        .note("with decimal commas, separate the columns by semicolons");
    Box::new(problem)
}

impl Header {
    /// Accounts for a first column without a heading, as pandas writes its index. It is x if no other column can be,
    /// and is ignored if it only numbers the rows.
    fn name_first_column(
        &mut self,
        rows: &[Row<'_>],
        named: &mut Vec<usize>,
        expected: &Expected<'_>,
    ) {
        let rows = rows.iter().filter(|row| !row.is_break());
        let mut cells = rows.map(|row| row.cell(0));
        let counts_from = |first: usize| {
            let mut pairs = cells.clone().zip(first..);
            pairs.all(|(cell, count)| cell.parse() == Ok(count))
        };
        let is_x = |name: &String| {
            let name = plain(name);
            name == "x" || name == expected.x || name.ends_with("-x")
        };

        if self.names.iter().any(is_x) {
            if counts_from(0) || counts_from(1) {
                self.names[0] = "index".into();
            }
        } else if (expected.wide.is_some() || named.len() == 1) && cells.any(|it| !it.is_empty()) {
            self.names[0] = "x".into();
            named.insert(0, 0);
        }
    }

    fn position(&self, among: &[usize], name: &str) -> Option<usize> {
        let mut indices = among.iter().copied();
        indices.find(|index| self.names[*index].eq_ignore_ascii_case(name))
    }

    /// Returns the columns of a file with one point in each row: those called x and y, or else the last two.
    fn long_columns(
        &self,
        mut named: Vec<usize>,
        expected: &Expected<'_>,
    ) -> Result<Columns, Box<Problem>> {
        let name = |index: usize| expected.spelling(&self.names[index]);
        self.check_distinct(named.iter().map(|index| name(*index)).collect())?;

        // Without a column y, `error` is the name of a metric.
        let [x, y] = ["x", "y"].map(|role| self.position(&named, role));
        let error = y.and(self.position(&named, "error"));
        named.retain(|index| Some(*index) != error);
        let (x, y) = match (x.zip(y), &named[..]) {
            (Some(both), _) => both,
            (None, &[.., left, right]) if y == Some(left) || x == Some(right) => (right, left),
            (None, &[.., left, right]) => (left, right),
            _ => return Err(not_two_columns(self.span)),
        };

        named.retain(|index| ![x, y].contains(index));
        let axes = named.into_iter().map(|it| (name(it).to_owned(), it));
        let series = SeriesColumns::InRows(axes.collect());
        Ok(Columns {
            x,
            y,
            error,
            series,
        })
    }

    /// Returns the columns of each series: `NAME X` and `NAME Y`, or else one column beside a shared x.
    fn wide_columns(
        &self,
        named: &[usize],
        axis: &str,
        expected: &Expected<'_>,
    ) -> Result<Vec<Columns>, Box<Problem>> {
        if self.names.iter().any(|name| plain(name) == plain(axis)) {
            let message = format!("this file names its series in the column `{axis}`");
            let problem = Problem::new(self.span, message);
            return Err(problem.note("remove `columns` from its [[curve]]").into());
        }

        let all = self.pairs(named).unwrap_or_else(|| {
            let x = self.position(named, "x").unwrap_or(named[0]);
            let others = named.iter().filter(|y| **y != x);
            others.map(|&y| (&*self.names[y], x, y, None)).collect()
        });
        let value = |name| Value::parse(expected.spelling(name));
        self.check_distinct(all.iter().map(|(name, ..)| value(name)).collect())?;
        if all.is_empty() {
            return Err(not_two_columns(self.span));
        }

        let columns = all.iter().map(|&(name, x, y, error)| {
            let series = SeriesColumns::InHeader(Axes::new().with(axis, value(name)));
            Columns {
                x,
                y,
                error,
                series,
            }
        });
        Ok(columns.collect())
    }

    /// Returns the name, x, y and error of each series; `None` unless every column belongs to one.
    fn pairs(&self, named: &[usize]) -> Option<Vec<NamedColumns<'_>>> {
        let stem = |index: usize, role: &str| {
            let (stem, last) = self.names[index].rsplit_once(' ')?;
            last.eq_ignore_ascii_case(role).then_some(stem)
        };
        let mut pairs = Vec::new();
        let mut rest = named.iter().copied().peekable();
        while let Some(x) = rest.next() {
            let name = stem(x, "x")?;
            let y = rest.next_if(|it| stem(*it, "y") == Some(name))?;
            let error = rest.next_if(|it| stem(*it, "error") == Some(name));
            pairs.push((name, x, y, error));
        }
        Some(pairs)
    }

    fn check_distinct<T: Ord + std::fmt::Display>(
        &self,
        mut names: Vec<T>,
    ) -> Result<(), Box<Problem>> {
        names.sort();
        let Some(pair) = names.windows(2).find(|pair| pair[0] == pair[1]) else {
            return Ok(());
        };
        let problem = Problem::new(self.span, format!("two columns are called `{}`", pair[0]));
        Err(problem
            .note("rename or delete one")
            .note(ADD_COLUMNS)
            .into())
    }
}

/// A series' heading, and its columns x, y and error.
type NamedColumns<'a> = (&'a str, usize, usize, Option<usize>);

impl Expected<'_> {
    /// Returns a heading as the manifest spells it, such as `step-size` for `Step size`.
    fn spelling<'a>(&'a self, heading: &'a str) -> &'a str {
        let known = || self.names.iter().map(String::as_str);
        let exact = known().find(|name| *name == heading);
        let alike = || known().find(|name| plain(name) == plain(heading));
        exact.or_else(alike).unwrap_or(heading)
    }
}

fn plain(name: &str) -> String {
    name.to_lowercase().replace([' ', '_'], "-")
}

/// Parses a finite number.
pub(super) fn number(cell: &str) -> Option<f64> {
    Value::parse(cell).as_f64()
}

/// Returns whether a cell is a number, or may be a mistyped one.
pub(super) fn starts_like_number(cell: &str) -> bool {
    let digits = cell.trim_start_matches(['+', '-', '−', '.']);
    digits.starts_with(|c: char| c.is_ascii_digit())
}
