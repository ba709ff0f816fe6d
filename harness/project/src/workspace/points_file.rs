//! Reads a file of published points into rows of cells, whatever its encoding, separator and decimal sign.

use std::path::Path;

use harness_core::manifest::{MAX_PUBLISHED_POINTS, PointsRow};
use harness_core::user_file;
use kit_files::number::{self, Evidence};
use kit_files::records::Records;
use kit_files::text::{decode, lines};
use kit_files::{DecimalSign, Options, Separator};

/// Far more than the largest number of points needs.
const MAX_BYTES: usize = 1 << 20;

/// Returns a file's header, if it has one, and its rows.
pub(super) fn read(path: &Path) -> Result<Vec<PointsRow>, String> {
    let too_large =
        || format!("is larger than 1 MiB; a curve has up to {MAX_PUBLISHED_POINTS} points");
    if path
        .metadata()
        .is_ok_and(|file| file.len() > MAX_BYTES as u64)
    {
        return Err(too_large());
    }
    let bytes = user_file::read(&path.to_string_lossy())?;
    let text = decode(&bytes, &Options::default())?.text;
    if text.len() > MAX_BYTES {
        return Err(too_large());
    }
    parse(&text)
}

fn parse(text: &str) -> Result<Vec<PointsRow>, String> {
    let is_name = |cell: &String| !cell.is_empty() && number::evidence(cell).is_none();
    let (mut rows, separator) = match (Records::new(text), first_numbers(text)) {
        (Ok(records), _) if records.names.iter().any(is_name) => {
            (with_header(&records)?, records.separator)
        }
        (_, Some((line, first))) => without_header(text, line, first)?,
        (Ok(_), None) => return Ok(Vec::new()),
        (Err(problem), None) => return Err(problem),
    };

    let sign = decimal_sign(&rows, separator)?;
    for cell in rows.iter_mut().flat_map(|row| &mut row.cells) {
        if let Some(plain) = number::plain(cell, sign) {
            *cell = plain;
        } else if ["TRUE", "FALSE", "True", "False"].contains(&cell.as_str()) {
            cell.make_ascii_lowercase();
        }
    }
    Ok(rows)
}

/// Returns the header and the rows. A column without a name only numbers the rows, or is empty.
fn with_header(records: &Records<'_>) -> Result<Vec<PointsRow>, String> {
    let mut rows = body(records)?;
    let line = rows.first().map_or(1, |row| row.line - 1);
    let cells = records.names.clone();
    rows.insert(0, PointsRow { line, cells });

    for row in &mut rows {
        let mut names = records.names.iter();
        row.cells
            .retain(|_| names.next().is_some_and(|name| !name.is_empty()));
    }
    Ok(rows)
}

/// Returns the rows below the header that are not empty.
fn body(records: &Records<'_>) -> Result<Vec<PointsRow>, String> {
    let mut rows = Vec::new();
    records.for_each(|record| {
        let cells = (0..records.names.len()).map(|index| record.cell(index).to_owned());
        let (line, cells) = (record.line(), cells.collect::<Vec<_>>());
        if cells.iter().any(|cell| !cell.is_empty()) {
            rows.push(PointsRow { line, cells });
        }
        Ok(())
    })?;
    Ok(rows)
}

/// Returns the first line that starts with a number, and its number.
fn first_numbers(text: &str) -> Option<(usize, &str)> {
    lines(text).find(|(_, line)| {
        let digits = line.trim_start_matches([' ', '\t', '"', '+', '-', '−', '.']);
        digits.starts_with(|c: char| c.is_ascii_digit())
    })
}

/// Reads two columns without a header, as digitising tools save them. The reader needs a header, which therefore takes
/// the place of the first row, so that the others keep their lines.
fn without_header(
    text: &str,
    line: usize,
    first: &str,
) -> Result<(Vec<PointsRow>, Separator), String> {
    let separator = [';', '\t', ','].into_iter().find(|it| first.contains(*it));
    let header = format!("x{}y", separator.unwrap_or(' '));
    let others = lines(text).map(|(number, text)| if number == line { &header } else { text });
    let others = others.collect::<Vec<_>>().join("\n");

    let two_columns = |_| {
        format!(
            "line {line}: expected x and y, or else a header such as `method,x,y` that names each column; with decimal commas, \
             separate the columns by semicolons"
        )
    };
    let alone = format!("{header}\n{first}\n");
    let alone = Records::new(&alone).map_err(two_columns)?;
    let mut rows = body(&alone).map_err(two_columns)?;
    if alone.names != ["x", "y"] {
        return Err(two_columns(String::new()));
    }
    rows.iter_mut().for_each(|row| row.line = line);
    rows.extend(body(&Records::new(&others)?)?);
    Ok((rows, alone.separator))
}

/// Returns the decimal sign that the numbers show.
fn decimal_sign(rows: &[PointsRow], separator: Separator) -> Result<DecimalSign, String> {
    let find = |wanted: Evidence| {
        let mut cells = rows
            .iter()
            .flat_map(|row| row.cells.iter().map(|cell| (row.line, cell)));
        cells.find(|(_, cell)| number::evidence(cell) == Some(wanted))
    };
    // Files with semicolons come from countries in which a point may group thousands.
    let ambiguous = find(Evidence::Ambiguous(DecimalSign::Comma))
        .or(find(Evidence::Ambiguous(DecimalSign::Point))
            .filter(|_| separator == Separator::Semicolon));

    match (
        DecimalSign::ALL.map(|sign| find(Evidence::Needs(sign))),
        ambiguous,
    ) {
        ([Some((first, point)), Some((line, comma))], _) => Err(format!(
            "line {line}: `{comma}` has a decimal comma, but `{point}` in line {first} has a point; use one of them"
        )),
        ([None, Some(_)], _) => Ok(DecimalSign::Comma),
        ([None, None], Some((line, cell))) => Err(format!(
            "line {line}: `{cell}` can be read in two ways; write `{cell}0` for a fraction, or `{}` for thousands",
            cell.replace([',', '.'], "")
        )),
        _ => Ok(DecimalSign::Point),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rows(text: &str) -> Vec<String> {
        let rows = parse(text).unwrap_or_else(|problem| panic!("{text:?}: {problem}"));
        let row = |row: PointsRow| format!("{}: {}", row.line, row.cells.join("|"));
        rows.into_iter().map(row).collect()
    }

    #[test]
    fn two_columns_need_no_header() {
        for text in [
            "1,0.5\n20,-0.25\n",
            "1, 0.5\r\n20, -0.25",
            "1; 0,5\n20; -0,25\n",
            "1\t0,5\n20\t−0,25\n\n",
            "1 0.5\n20   -0.25\n",
            "\"1\",\"0,5\"\n\"20\",\"-0,25\"\n",
        ] {
            assert_eq!(rows(text), ["1: 1|0.5", "2: 20|-0.25"], "{text:?}");
        }
        assert_eq!(rows("1,5\n2,4\n3,3\n"), ["1: 1|5", "2: 2|4", "3: 3|3"]);
        assert_eq!(rows("# Read from a figure\n\n3,0.5\n"), ["3: 3|0.5"]);
    }

    #[test]
    fn a_spreadsheet_gives_the_same_rows_as_a_clean_file() {
        let clean = ["1: method|x|y", "2: sgd|1000|0.5", "3: true|2|0.25"];
        for text in [
            "method,x,y\nsgd,1000,0.5\ntrue,2,0.25\n",
            "method;x;y\r\nsgd;1.000;0,5\r\nTRUE;2;0,25\r\n;;\r\n",
            "method,x,y,,\nsgd,\"1,000\",0.5,,\nTRUE,2,0.25,,\n,,,,\n",
            ",method,x,y\n0,sgd,1000,0.5\n1,True,2,0.25\n",
        ] {
            assert_eq!(rows(text), clean, "{text:?}");
        }
    }

    #[test]
    fn a_digitisers_two_header_rows_are_joined() {
        assert_eq!(
            rows("sgd,,adam,\nX,Y,X,Y\n1.5,2,1,3\n2.5,1,,\n"),
            ["2: sgd X|sgd Y|adam X|adam Y", "3: 1.5|2|1|3", "4: 2.5|1||"]
        );
    }

    #[test]
    fn a_file_that_can_be_read_in_two_ways_is_refused_with_its_line() {
        for (text, message) in [
            (
                "x;y\n1;1,250\n",
                "line 2: `1,250` can be read in two ways; write `1,2500`",
            ),
            ("x;y\n1;0.5\n2;0,5\n", "line 3: `0,5` has a decimal comma"),
            ("1,2,0.5\n1,3,0.25\n", "line 1: expected x and y"),
            ("1,5,0,5\n2,5,0,25\n", "line 1: expected x and y"),
        ] {
            let problem = parse(text).expect_err(text);
            assert!(problem.starts_with(message), "{problem}");
        }
    }
}
