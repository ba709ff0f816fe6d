//! Checks a table that replaces a dataset of ratings.

use kit_files::table::Table;

const NEEDED: &str =
    "expected four columns of numbers, in this order: user, item, rating from 0 to 5, and time";
const MAX_RATING: f64 = 5.0;

/// Refuses any other layout, which an experiment would read by position.
pub(super) fn check(table: &Table) -> Result<(), String> {
    let width = table.columns.len();
    if width != 4 {
        return Err(format!("{NEEDED}; found {width} columns"));
    }

    let is_identifier = |value: f64| f64::from(value as u32).total_cmp(&value).is_eq();
    for (index, column) in table.columns.iter().enumerate() {
        let values = table
            .numbers(index)
            .map_err(|problem| format!("{problem}; {NEEDED}"))?;
        let unfit = values.iter().find(|value| match index {
            0 | 1 => !is_identifier(**value),
            2 => !(0.0..=MAX_RATING).contains(*value),
            _ => false,
        });
        if let Some(value) = unfit {
            return Err(format!(
                "column {} holds {value}; {NEEDED}. Users and items are integers from 0 to {}",
                column.shown(),
                u32::MAX
            ));
        }
    }
    Ok(())
}
