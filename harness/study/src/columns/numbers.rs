//! Reads the cells of a table of results as numbers.

use harness_core::user_file::excerpt;
use kit_files::DecimalSign;
use kit_files::missing::is_missing;
use kit_files::number::{Evidence, evidence, unsupported_notation, value};

use super::Columns;
use crate::states::State;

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
    let is_unclear = bare.contains(',')
        && (element.is_some() || evidence(bare) != Some(Evidence::Needs(DecimalSign::Point)));
    value(bare, DecimalSign::Point).filter(|_| !is_unclear)
}

pub(crate) fn is_empty(cell: &str) -> bool {
    ["-", "--", "–", "—"].contains(&cell) || is_missing(cell)
}

/// Returns whether a cell says why a run gave no result, as the tables of papers do.
pub(crate) fn is_failure(cell: &str) -> bool {
    State::usual(cell) == Some(State::Failed)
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

/// Says why a cell is not a number.
fn why_unreadable(cell: &str) -> String {
    let notation = unsupported_notation(cell);
    let problem = if is_summary(cell) {
        "is a mean ± standard deviation, which lacks the seeds behind it; give each run its own row, \
         or keep only the means if there are several datasets"
    } else if let Some(evidence) = evidence(cell.trim_end_matches(['%', ' '])) {
        match evidence {
            Evidence::Ambiguous(_) => {
                "could have a decimal comma or group digits; write numbers as 1234.5, or add `decimal = \"comma\"` or `decimal = \"point\"` to [study]"
            }
            _ => "has a decimal comma, but other numbers have a point; use one decimal sign",
        }
    } else if let Some(notation) = &notation {
        notation
    } else {
        "is not a number; each cell needs the result of one run, `nan` if it diverged, or nothing if it is missing"
    };
    problem.to_owned()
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
}

#[cfg(test)]
mod tests {
    use rand::{RngExt as _, SeedableRng as _};

    use super::*;
    use crate::columns::Wanted;

    fn last_column(text: &str) -> Result<Vec<f64>, String> {
        let mut columns = Columns::read(text.as_bytes(), Wanted::ALL)?;
        columns.normalise_numbers(Wanted::ALL)?;
        let numbers = columns.numbers("y")?;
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
            (
                "x;y\n1;0.5\n2;0,5\n",
                "line 3: `0,5` in column `y` has a decimal comma, but",
            ),
            ("x;y\n0.5;1,234\n", "`decimal = \"comma\"`"),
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
