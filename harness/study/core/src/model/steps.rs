//! How a script's runs describe the steps of their curves.

use harness_core::Run;

use super::Study;

/// The line on which a script prints the counter of a value: the key `step-line`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StepLine {
    /// An earlier line.
    Above,
    /// A later line.
    Below,
    /// The value's own line.
    Same,
    /// Nowhere, so that the values are numbered from 1.
    None,
}

impl StepLine {
    pub(crate) const ALL: [Self; 4] = [Self::Above, Self::Below, Self::Same, Self::None];
    pub(crate) const NAMES: [&'static str; 4] = ["above", "below", "same", "none"];

    /// Returns its name in a manifest.
    pub const fn name(self) -> &'static str {
        Self::NAMES[self as usize]
    }
}

impl Study {
    /// The prefix of a run's scalars `METRIC:TEXT`, whose text says why the metric's steps are unclear.
    pub const UNCLEAR: &str = "study:unclear:";
    /// The prefix of the row in the table of means that names the counter of a metric's figure, as `METRIC:COUNTER`.
    pub const COUNTER: &str = "study:counter:";

    /// Returns the counter that ends where a run's curve does. Runs do not record its name, since that would change
    /// the digests of existing results.
    pub fn counter_of<'a>(run: &'a Run, metric: &str) -> Option<&'a str> {
        /// The number of final evaluations that may follow the last step.
        const MAX_FINAL: u64 = 2;

        let &[.., previous, last] = run.records.curves.get(metric)?.steps.as_slice() else {
            return None;
        };
        let ends = last.saturating_sub(MAX_FINAL)..=last.saturating_add(last.abs_diff(previous));
        run.records
            .scalars
            .iter()
            .filter_map(|(name, length)| Some((name.strip_prefix(Self::LENGTH)?, *length as u64)))
            .filter(|(_, length)| ends.contains(length))
            .min_by_key(|(name, length)| {
                (length.abs_diff(last), !name.eq_ignore_ascii_case("step"))
            })
            .map(|(name, _)| name)
    }
}
