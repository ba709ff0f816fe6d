//! Sources of data points: synthetic, the colours of a photograph, or a user's table.

use harness_cell::user_file::{self, excerpt};
use harness_cell::{AxisError, CellContext, CellResult, Dataset, Experiment, Outcome};
use kit_files::axis::{Numbers, numbers};
use serde::Deserialize;

use crate::problems::points::{MARGIN, MOST_DIMENSION, Points, into_margins};
use crate::problems::table;

/// The valid values, for error messages.
const ALLOWED: &str = "uniform, clusters, china, flower, file:PATH";
/// The number of pixels in a photograph.
const PIXELS: u64 = 273_280;

/// A dataset's name. The alias stops serde from borrowing it from the input.
type Name = &'static str;

/// The value of the axis `data`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub(crate) enum Data {
    /// Uniform random points.
    Uniform,
    /// Random points in eight tight clusters.
    Clusters,
    /// The red and green values of a photograph's pixels.
    Photograph(Name),
    /// A table of 1 to 4 columns.
    File(String),
    /// The table that is given with `--data`, with at most `samples` rows.
    Table,
}

impl TryFrom<String> for Data {
    type Error = String;

    fn try_from(word: String) -> Result<Self, String> {
        Ok(match (word.strip_prefix("file:"), word.as_str()) {
            (Some(path), _) => Self::File(path.to_owned()),
            (_, "uniform") => Self::Uniform,
            (_, "clusters") => Self::Clusters,
            (_, "table") => Self::Table,
            (_, "china") => Self::Photograph("china"),
            (_, "flower") => Self::Photograph("flower"),
            _ => return Err(format!("`{word}` is unknown; allowed: {ALLOWED}")),
        })
    }
}

impl Data {
    /// Returns the dimension, if the data determine it.
    ///
    /// # Errors
    /// If the file is not a valid table or `samples` does not match the data.
    pub(crate) fn dimension(&self, samples: u64) -> Result<Option<usize>, AxisError> {
        match self {
            Self::Uniform | Self::Clusters | Self::Table => Ok(None),
            Self::Photograph(_) if samples > PIXELS => {
                let message = format!("{samples} is more than the photograph's {PIXELS} pixels");
                Err(AxisError::invalid("samples", message))
            }
            Self::Photograph(_) => Ok(Some(2)),
            Self::File(path) => {
                let points =
                    read(path, samples).map_err(|message| AxisError::invalid("data", message))?;
                let rows = points.count();
                if rows as u64 == samples {
                    return Ok(Some(points.dimension()));
                }
                let message = format!("{samples} is not the number of rows of `{path}`: {rows}");
                Err(AxisError::invalid("samples", message))
            }
        }
    }
}

/// Refuses a user's table with too many features, and a photograph unless `samples` covers all of its
/// pixels.
#[derive(Debug, Deserialize)]
pub(crate) struct DataCheck {
    data: Data,
    samples: u64,
}

impl Experiment for DataCheck {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        if self.data == Data::Table {
            let refusal = table::points(cell.dataset(table::DATASET)?, self.samples).err();
            return Ok(refusal.map_or(Outcome::Done, |reason| Outcome::Skipped { reason }));
        }

        let Data::Photograph(name) = self.data else {
            return Ok(Outcome::Done);
        };
        let pixels = cell.dataset(name)?.rows as u64;
        let samples = self.samples;
        if pixels == samples {
            return Ok(Outcome::Done);
        }

        let remedy = if pixels <= PIXELS {
            format!("add --set samples={pixels}")
        } else {
            format!("resize it to {PIXELS} pixels, or pass its colours with --set data=file:PATH")
        };
        let reason = format!("it reads {samples} pixels, and `{name}` has {pixels}; {remedy}");
        Ok(Outcome::Skipped { reason })
    }
}

/// Returns how often each pair of red and green occurs in the first pixels, and those pairs in sorted
/// order, scaled from 0…255 to [0.1, 0.9]. Returns `None` without pixels.
pub(crate) fn colours(photograph: &Dataset, pixels: usize) -> Option<(Vec<u32>, Points)> {
    let mut counts = vec![0_u32; 1 << 16];
    let rows = photograph.values.chunks_exact(photograph.columns);
    for row in rows.take(pixels) {
        counts[usize::from(u16::from_be_bytes([row[0] as u8, row[1] as u8]))] += 1;
    }

    let coordinates = (0..=u16::MAX)
        .filter(|colour| counts[usize::from(*colour)] > 0)
        .flat_map(u16::to_be_bytes)
        .map(|level| into_margins(f64::from(level) / 255.0))
        .collect();
    counts.retain(|count| *count > 0);
    Some((counts, Points::new(2, coordinates)?))
}

/// Reads a numeric table of `samples` rows. Columns outside [0.1, 0.9] are rescaled to that range,
/// with one notice on standard error.
///
/// # Errors
/// If the file cannot be read or is not such a table.
pub(crate) fn read(path: &str, samples: u64) -> Result<Points, String> {
    let in_file = |problem| format!("`{}`: {problem}", excerpt(path));
    let table = numbers(path, samples).map_err(in_file)?;
    let (points, scaled) = points(table).map_err(in_file)?;
    if scaled {
        let message = "columns are scaled to [0.1, 0.9], where the method's theory holds";
        user_file::remark(path, message);
    }
    Ok(points)
}

/// Returns the points, and whether a column was rescaled.
fn points(Numbers { width, mut values }: Numbers) -> Result<(Points, bool), String> {
    if !(1..=MOST_DIMENSION).contains(&width) {
        return Err(format!(
            "expected 1 to {MOST_DIMENSION} columns, found {width}"
        ));
    }

    let mut scaled = false;
    for column in 0..width {
        scaled |= scale(&mut values, column, width)
            .map_err(|span| format!("column {} spans {span}", column + 1))?;
    }

    let points = Points::new(width, values).ok_or("has no rows")?;
    Ok((points, scaled))
}

/// Rescales one column to [0.1, 0.9] if it leaves that range, and returns whether it did.
fn scale(values: &mut [f64], first: usize, width: usize) -> Result<bool, String> {
    let column = values.iter().copied().skip(first).step_by(width);
    let low = column.clone().fold(f64::INFINITY, f64::min);
    let high = column.fold(f64::NEG_INFINITY, f64::max);
    if low >= MARGIN && high <= 1.0 - MARGIN {
        return Ok(false);
    }

    let span = if high > low { high - low } else { 1.0 };
    if !span.is_finite() {
        return Err(format!("{low:e} to {high:e}, a range that overflows"));
    }
    for value in values.iter_mut().skip(first).step_by(width) {
        *value = into_margins((*value - low) / span);
    }
    Ok(true)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table(width: usize, values: &[f64]) -> Numbers {
        let values = values.to_vec();
        Numbers { width, values }
    }

    #[test]
    fn only_columns_that_leave_the_margin_are_scaled() {
        let (points, scaled) = points(table(2, &[0.2, 5.0, 0.8, 7.0, 0.5, 6.0])).expect("points");
        assert!(scaled);
        let expected = [[0.2, 0.1], [0.8, 0.9], [0.5, 0.5]];
        assert!(points.iter().eq(expected.iter().map(|row| &row[..])));
        let (points, scaled) = super::points(table(1, &[0.3, 0.4, 0.5])).expect("points");
        assert_eq!((points.count(), scaled), (3, false));
    }

    #[test]
    fn a_table_of_another_form_is_refused() {
        for (table, message) in [
            (table(5, &[1.0; 5]), "expected 1 to 4 columns, found 5"),
            (table(1, &[]), "has no rows"),
            (
                table(2, &[0.5, -1e308, 0.5, 1e308]),
                "column 2 spans -1e308 to 1e308",
            ),
        ] {
            assert!(points(table).expect_err(message).starts_with(message));
        }
    }
}
