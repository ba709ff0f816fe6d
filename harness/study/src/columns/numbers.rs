//! Parses numbers as programs print them and as spreadsheets save them.

use harness_core::user_file::excerpt;
use kit_files::Separator;
use kit_files::missing::is_missing;
use kit_files::number::unsupported_notation;

use super::{Column, Columns};

/// The characters besides points and commas that group thousands.
const GROUP_MARKS: [char; 4] = [' ', '\u{a0}', '\u{202f}', '\''];
/// The calls that libraries print around a number.
const WRAPPERS: [&str; 6] = [
    "tensor(",
    "np.float32(",
    "np.float64(",
    "array(",
    "Array(",
    "tf.Tensor(",
];

/// Parses a number, which may be a percentage, a printed tensor or `1,234.5`. `NaN` is a number: that of a
/// diverged run.
pub(crate) fn number(cell: &str) -> Option<f64> {
    if let Ok(plain) = cell.parse() {
        return Some(plain);
    }

    let bare = match WRAPPERS.iter().find_map(|start| cell.strip_prefix(start)) {
        Some(arguments) => arguments.split([',', ')']).next()?,
        None => cell,
    };
    let element = bare
        .strip_prefix('[')
        .and_then(|rest| rest.strip_suffix(']'));
    let bare = element.or(bare.strip_suffix('%')).unwrap_or(bare).trim();

    // `[64,128]` is a list, and `1,234` could be a fraction.
    let is_grouped =
        element.is_none() && bare.contains(',') && decimal_sign(bare) == Some(Sign::Point);
    if is_grouped {
        canonical(bare, '.').parse().ok()
    } else if bare.contains('−') {
        bare.replace('−', "-").parse().ok()
    } else {
        bare.parse().ok()
    }
}

pub(crate) fn is_empty(cell: &str) -> bool {
    ["-", "--", "–", "—"].contains(&cell) || is_missing(cell)
}

/// Returns whether a cell says why a run gave no result, as the tables of papers do.
pub(crate) fn is_failure(cell: &str) -> bool {
    const WORDS: &str =
        "oom,oot,out of memory,out of time,timeout,time-out,t/o,dnf,fail,failed,crash,crashed";
    cell.starts_with(char::is_alphabetic)
        && WORDS.split(',').any(|word| word.eq_ignore_ascii_case(cell))
}

/// Returns whether a cell is a mean with its spread, such as `91.2 ± 0.3` or `91.2 (0.3)`.
pub(crate) fn is_summary(cell: &str) -> bool {
    let is_number = |text: &str| {
        let bare = text.trim_matches([' ', '$', '(', ')', '*']);
        number(&bare.replace(',', ".")).is_some()
    };
    let mut parts = ["±", "+/-", "+-", "\\pm", "("]
        .into_iter()
        .filter_map(|mark| cell.split_once(mark));
    parts.any(|(mean, spread)| is_number(mean) && is_number(spread))
}

/// A number's evidence about the decimal sign.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Sign {
    Point,
    Comma,
    /// Its one point or comma could also group thousands, as in `1,234`.
    Either(char),
    /// It is an integer.
    Absent,
}

/// Returns `None` if the cell is no number with either decimal sign.
fn decimal_sign(cell: &str) -> Option<Sign> {
    let digits = cell
        .trim_start_matches(['-', '+', '−'])
        .trim_end_matches(['%', ' ']);
    if !digits.starts_with(|c: char| c.is_ascii_digit() || c == '.') {
        return None;
    }

    match (
        is_valid_with(digits, '.', ','),
        is_valid_with(digits, ',', '.'),
    ) {
        (true, true) => Some(
            digits
                .chars()
                .find(|c| ".,".contains(*c))
                .map_or(Sign::Absent, Sign::Either),
        ),
        (true, false) => Some(Sign::Point),
        (false, true) => Some(Sign::Comma),
        (false, false) => None,
    }
}

/// Returns whether `digits` are a number with this decimal sign and this separator of thousands.
fn is_valid_with(digits: &str, decimal: char, thousands: char) -> bool {
    let is_separator = |c: char| c == thousands || GROUP_MARKS.contains(&c);
    let (integer, fraction) = digits.split_once(decimal).unwrap_or((digits, ""));

    let mut groups = integer.split(is_separator);
    let first = groups.next().unwrap_or_default();
    let is_grouped = (1..=3).contains(&first.len())
        && !first.starts_with('0')
        && groups.all(|group| group.len() == 3 && group.bytes().all(|byte| byte.is_ascii_digit()));

    (first == integer || is_grouped)
        && !fraction.contains(is_separator)
        && canonical(digits, decimal).parse::<f64>().is_ok()
}

/// Rewrites a number with a decimal point and without groups.
fn canonical(cell: &str, decimal: char) -> String {
    let convert = |c: char| match c {
        _ if c == decimal => Some('.'),
        '−' => Some('-'),
        _ => (!".,".contains(c) && !GROUP_MARKS.contains(&c)).then_some(c),
    };
    cell.chars().filter_map(convert).collect()
}

/// Says why a cell is not a number.
fn why_unreadable(cell: &str) -> String {
    let notation = unsupported_notation(cell);
    let problem = if is_summary(cell) {
        "is a mean ± standard deviation, which lacks the seeds behind it; give each run its own row, \
         or keep only the means if there are several datasets"
    } else if decimal_sign(cell).is_some() {
        "could have a decimal comma or group digits; write numbers as 1234.5"
    } else if let Some(notation) = &notation {
        notation
    } else {
        "is not a number; each cell needs the result of one run, `nan` if it diverged, or nothing if it is missing"
    };
    problem.to_owned()
}

/// Returns whether some number in a column has a comma or groups its digits.
fn has_marked_number(column: &Column) -> bool {
    let is_mark = |c: char| c == ',' || GROUP_MARKS.contains(&c);
    column.text.contains(is_mark)
        && column
            .cells()
            .any(|cell| cell.contains(is_mark) && decimal_sign(cell).is_some())
}

fn first_row_with(column: &Column, sign: Sign) -> Option<usize> {
    column
        .cells()
        .position(|cell| decimal_sign(cell) == Some(sign))
}

impl Columns {
    /// Parses every cell of a column; `None` is an empty one.
    pub(crate) fn numbers(&self, name: &str) -> Result<Vec<Option<f64>>, String> {
        self.get(name)?
            .cells()
            .enumerate()
            .map(|(row, cell)| match number(cell) {
                None if !is_empty(cell) => Err(format!(
                    "{}: `{}` in column `{name}` {}",
                    self.position(row),
                    excerpt(cell),
                    why_unreadable(cell)
                )),
                parsed => Ok(parsed),
            })
            .collect()
    }

    /// Removes decimal commas and thousands separators where the column or the file shows which is which.
    pub(super) fn normalise_numbers(&mut self, separator: Separator) -> Result<(), String> {
        if !self.loaded().any(has_marked_number) {
            return Ok(());
        }

        // Only unambiguous cells count: `0.5` shows a decimal point, but `1.234` does not.
        let signs: Vec<[bool; 2]> = self
            .all
            .iter()
            .map(|column| {
                [Sign::Point, Sign::Comma].map(|sign| first_row_with(column, sign).is_some())
            })
            .collect();
        let file_has_points = signs.iter().any(|[has_points, _]| *has_points);
        let file_has_commas = signs.iter().any(|[_, has_commas]| *has_commas);
        // Spreadsheets separate cells with semicolons where the comma is the decimal sign.
        let is_continental = separator == Separator::Semicolon;

        for (index, [has_points, has_commas]) in signs.into_iter().enumerate() {
            let column = &self.all[index];
            let decimal = match (has_points, has_commas) {
                (true, false) => '.',
                (true, true) if is_continental => ',',
                // Beside decimal points, `64,32` is a list.
                (false, true) if is_continental || !file_has_points => ',',
                // The column itself shows neither sign, so the rest of the file decides.
                (false, false) if file_has_points && !(file_has_commas && is_continental) => '.',
                (false, false) if file_has_commas || is_continental => {
                    match first_row_with(column, Sign::Either('.')) {
                        None => ',',
                        Some(_) if file_has_points => '.',
                        Some(row) => return Err(self.ambiguous_point(column, row)),
                    }
                }
                _ => continue,
            };

            let cells = column.cells().map(|cell| match decimal_sign(cell) {
                // In a column with both signs, decimal points must not be removed as group marks.
                Some(Sign::Point | Sign::Either('.')) if has_points => canonical(cell, '.'),
                Some(_) => canonical(cell, decimal),
                None => cell.to_owned(),
            });
            self.all[index] = Column::from_cells(&column.name, cells);
        }
        Ok(())
    }

    fn ambiguous_point(&self, column: &Column, row: usize) -> String {
        format!(
            "{}: the point in `{}` could be a decimal sign or group thousands; \
             remove thousands separators, and use one decimal sign",
            self.position(row),
            column.cell(row)
        )
    }
}

#[cfg(test)]
mod tests {
    use rand::{RngExt as _, SeedableRng as _};

    use super::*;
    use crate::columns::Wanted;

    fn last_column(text: &str) -> Result<Vec<f64>, String> {
        let numbers = Columns::read(text.as_bytes(), Wanted::ALL)?.numbers("y")?;
        Ok(numbers.into_iter().flatten().collect())
    }

    #[test]
    fn printed_numbers_are_parsed() {
        for cell in [
            "1234.5",
            "1,234.5",
            "1234.5 %",
            "[1234.5]",
            "tensor([1234.5], device='cuda:0')",
            "np.float32(1234.5)",
        ] {
            assert_eq!(number(cell), Some(1234.5), "{cell}");
        }
        assert_eq!(number("−2"), Some(-2.0));
        for cell in [
            "1,234",
            "0,5",
            "[64,128,256]",
            "tensor([1., 2.])",
            "1 ± 2",
            "12,34.5",
        ] {
            assert_eq!(number(cell), None, "{cell}");
        }
    }

    #[test]
    fn ambiguous_numbers_and_summaries_are_refused() {
        for (text, expected) in [
            (
                "m,y\na,\"1,234\"\n",
                "line 2: `1,234` in column `y` could have a decimal comma",
            ),
            ("x;y\n0,5;1.234\n", "line 2: the point in `1.234`"),
            (
                "# a\n# b\nm,y\na,91.2 ± 0.3\n",
                "line 4: `91.2 ± 0.3` in column `y` is a mean",
            ),
            ("m,y\na,91.2 (0.3)\n", "is a mean"),
            ("m,y\na,(0.3)\n", "is in parentheses"),
        ] {
            let problem = last_column(text).unwrap_err();
            assert!(problem.contains(expected), "{problem}");
        }
    }

    #[test]
    fn every_locale_gives_the_same_numbers() {
        let mut rng = rand_chacha::ChaCha8Rng::seed_from_u64(0);
        for _ in 0..300 {
            let (group, decimal) =
                [(",", "."), (".", ","), (" ", ","), ("'", "."), ("", ",")][rng.random_range(0..5)];
            let separator = [',', ';', '\t', '|'][rng.random_range(0..4)];
            let (mut text, mut expected) = (format!("m{separator}y\n"), Vec::new());
            for row in 0..rng.random_range(1..6) {
                let [thousands, units, hundredths] =
                    [99, 999, 99].map(|end| rng.random_range(1..=end));
                let fraction = if row % 2 == 0 {
                    format!("{decimal}{hundredths:02}")
                } else {
                    String::new()
                };
                text.extend([format!(
                    "a{separator}\"-{thousands}{group}{units:03}{fraction}\"\n"
                )]);
                let plain = format!("-{thousands}{units:03}{}", fraction.replace(',', "."));
                expected.push(plain.parse().unwrap());
            }
            assert_eq!(last_column(&text), Ok(expected), "{text}");
        }
    }
}
