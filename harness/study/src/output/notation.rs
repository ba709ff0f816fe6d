//! Checks that the values of a metric in one run have one unit.

use harness_study_core::Commas;

use super::Output;
use crate::log::shortened;

/// How a run wrote a metric. The audit compares that between runs.
#[derive(Debug)]
pub(crate) struct Notation<'a> {
    pub(crate) unit: Option<&'a str>,
    pub(crate) commas: Option<Commas>,
}

impl Output {
    pub(crate) fn push_unit(&mut self, name: &str, row: usize, unit: &str) {
        let units = self.units.entry(name.to_owned()).or_default();
        units.insert(row, unit.to_owned());
    }

    /// Returns the notation of these values of a column.
    ///
    /// # Errors
    /// They differ in their unit.
    pub(super) fn notation(
        &self,
        column: &str,
        values: &[(usize, f64)],
    ) -> Result<Notation<'_>, String> {
        let units = self.units.get(column);
        let unit_of = |row: usize| Some(units?.get(&row)?.as_str());
        let mut finite = values.iter().filter(|(_, value)| value.is_finite());
        let first = finite.next();
        let unit = first.and_then(|(row, _)| unit_of(*row));

        if let Some((first, other)) = first.zip(finite.find(|(row, _)| unit_of(*row) != unit)) {
            let [first, other] = [first, other].map(|&(row, value)| match self.lines.get(row) {
                Some(line) => shortened(line),
                None => format!("{value}{}", unit_of(row).unwrap_or_default()),
            });
            return Err(format!(
                "`{column}` has two units, in `{first}` and in `{other}`; report it in one unit"
            ));
        }
        Ok(Notation {
            unit,
            commas: self.commas.get(column).copied(),
        })
    }
}
