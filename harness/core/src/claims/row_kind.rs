//! The kinds of rows in `claims.csv`. Its column `ablation` holds these names, which cannot change.

use std::fmt;

/// The name of [`RowKind::DoingNothing`], which no control may have.
pub const DOING_NOTHING: &str = "doing nothing";

const AUDIT: &str = "audit: ";
const IN_COUNTER: &str = "audit: length in ";
const COUNT: &str = "audit: runs that ";
const READING: &str = "audit: reading ";

/// The subject of a [`Measurement`](super::Measurement). All kinds from `Missing` on are facts for the audit.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RowKind {
    /// The claim's own statistic.
    Claim,
    /// The statistic under the control with this name.
    Control(String),
    /// The statistic with the metric held at its first value.
    DoingNothing,
    /// The number of replicates, if all are copies of one run.
    Identical,
    /// A run that has no value.
    Missing,
    /// A run's length in steps.
    Steps,
    /// A run's length in another counter, such as the epoch.
    InCounter(String),
    /// The number of values that a run printed without a counter.
    Printed,
    /// The number of a run's values after its best one.
    Patience,
    /// Marks a run that ends on a plateau.
    Flat,
    /// Marks a run that was not cut off.
    Complete,
    /// The value at the length that all runs reach.
    AtCommonStep,
    /// A run's value at the peak of another run.
    OffPeak,
    /// Marks a run that diverged after the step that is read.
    DivergedLater,
    /// A run's value of the metric that chooses settings.
    Tuning,
    /// The value of a run on a new seed, which played no part in tuning.
    Confirmation,
    /// A summary of the curve from which a target is derived.
    Curve,
    /// The number of runs with this kind of cost, among those of the claim or of a control.
    Count(CostKind, Box<Self>),
    /// A row of the claim, a control or a confirmation, measured with other costs of its target.
    Bound(CostBound, Box<Self>),
    /// Says what is unclear about the logs, in its reason.
    Unclear,
    /// Says which runs an unused column may mark as failed, in its reason.
    FlagDoubt,
    /// Says in which unused columns the sides differ, in its reason.
    FlagNote,
    /// Says which time cannot be attributed, in its reason.
    Unattributed,
    /// A row under another reading of the logs, with the number of that reading.
    Reading(usize, Box<Self>),
    /// A fact that only another version of the program knows, by its name.
    Unknown(String),
}

/// The costs with which a test of a target is measured again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CostBound {
    /// Those that make its statistic lowest.
    Lowest,
    /// Those that make its statistic highest.
    Highest,
    /// A side that always diverges lasts as long as the longest run.
    Outlasted,
    /// Those that make it lowest, with the running time that cannot be attributed.
    LowestTimes,
    /// Those that make it highest, with that time.
    HighestTimes,
}

impl CostBound {
    pub(super) const OF_TARGETS: [Self; 3] = [Self::Lowest, Self::Highest, Self::Outlasted];
    pub(super) const UNATTRIBUTED: [Self; 2] = [Self::LowestTimes, Self::HighestTimes];

    const fn name(self) -> &'static str {
        match self {
            Self::Lowest => "audit: lowest costs",
            Self::Highest => "audit: highest costs",
            Self::Outlasted => "audit: costs up to the longest run",
            Self::LowestTimes => "audit: lowest times",
            Self::HighestTimes => "audit: highest times",
        }
    }
}

/// The status of a run's cost of reaching a target.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CostKind {
    /// The run diverged.
    Diverged,
    /// It ended without meeting the level.
    Unreached,
    /// It stopped as converged between two checkpoints.
    Stopped,
    /// It missed the level by a rounding error.
    Rounded,
    /// It crossed the level several times, and `stays` cannot be applied fairly.
    Uneven,
    /// It crossed the level several times.
    Left,
    /// It met the level at no cost.
    AtStart,
    /// It met the level at its first checkpoint.
    AtFirst,
    /// It met the level between two checkpoints.
    Between,
    /// Its cost is known.
    Exact,
    /// Its cost starts far above 0. Such a run has one of the kinds above too.
    HeadStart,
    /// Its log seems to hold only improvements. Such a run has one of the kinds above too.
    Improving,
}

impl CostKind {
    const ALL: [Self; 12] = [
        Self::Diverged,
        Self::Unreached,
        Self::Stopped,
        Self::Rounded,
        Self::Uneven,
        Self::Left,
        Self::AtStart,
        Self::AtFirst,
        Self::Between,
        Self::Exact,
        Self::HeadStart,
        Self::Improving,
    ];

    /// Returns the words that follow a number of runs.
    pub(super) const fn fact(self) -> &'static str {
        match self {
            Self::Diverged => "diverged",
            Self::Unreached => "did not reach the target",
            Self::Stopped => "stopped as converged between two checkpoints",
            Self::Rounded => "missed the level by only a rounding error",
            Self::Uneven => "left the target again while the runs are logged unevenly",
            Self::Left => "left the target again",
            Self::AtStart => "met the target at no cost",
            Self::AtFirst => "met the target at their first checkpoint",
            Self::HeadStart => "start at a cost that exceeds all its later growth",
            Self::Improving => "seem to log only their improvements",
            Self::Between => "reached the target between two checkpoints",
            Self::Exact => "reached the target at a known cost",
        }
    }
}

/// The names of the kinds that have no parameter.
static NAMES: [(RowKind, &str); 19] = [
    (RowKind::Claim, ""),
    (RowKind::DoingNothing, DOING_NOTHING),
    (RowKind::Identical, "identical replicates"),
    (RowKind::Missing, "audit: missing run"),
    (RowKind::Steps, "audit: step read"),
    (RowKind::Printed, "audit: values printed"),
    (RowKind::Patience, "audit: values after the best"),
    (RowKind::Flat, "audit: ends on a plateau"),
    (RowKind::Complete, "audit: complete"),
    (RowKind::AtCommonStep, "audit: at the common step"),
    (RowKind::OffPeak, "audit: at another run's peak"),
    (RowKind::DivergedLater, "audit: diverged later"),
    (RowKind::Tuning, "audit: tuning metric"),
    (RowKind::Confirmation, "audit: confirmation"),
    (RowKind::Curve, "audit: weighted mean of the curve"),
    (RowKind::Unclear, "audit: unclear steps"),
    (RowKind::FlagDoubt, "audit: runs that may have failed"),
    (RowKind::FlagNote, "audit: columns that differ"),
    (RowKind::Unattributed, "audit: unattributed time"),
];

impl RowKind {
    /// Returns the kind of the rows under a control, or of the claim itself.
    pub fn under(control: Option<&str>) -> Self {
        control.map_or(Self::Claim, |name| Self::Control(name.to_owned()))
    }

    /// Returns the stored name; `None` for the claim itself.
    pub fn name(&self) -> Option<String> {
        (*self != Self::Claim).then(|| self.to_string())
    }

    /// Returns whether this is a fact for the audit, and no measurement of the claim or of a control.
    pub const fn is_audit(&self) -> bool {
        !matches!(
            self,
            Self::Claim | Self::Control(_) | Self::DoingNothing | Self::Identical
        )
    }

    /// Returns whether the claim's own verdict depends on such rows, unlike on those of its controls.
    pub fn affects_verdict(&self) -> bool {
        match self {
            Self::Control(_) | Self::DoingNothing => false,
            Self::Count(_, inner) | Self::Bound(_, inner) => inner.affects_verdict(),
            _ => true,
        }
    }

    /// Parses a stored name. Printing the result gives that name again.
    pub fn parse(name: &str) -> Self {
        if let Some((kind, _)) = NAMES.iter().find(|(_, known)| *known == name) {
            kind.clone()
        } else if name.starts_with(AUDIT) {
            let known = Self::parse_with_parameter(name).filter(|kind| kind.to_string() == name);
            known.unwrap_or_else(|| Self::Unknown(name.to_owned()))
        } else {
            Self::Control(name.to_owned())
        }
    }

    fn parse_with_parameter(name: &str) -> Option<Self> {
        if let Some(counter) = name.strip_prefix(IN_COUNTER) {
            return Some(Self::InCounter(counter.to_owned()));
        }
        if let Some(rest) = name.strip_prefix(READING) {
            let (number, inner) = rest.split_once(", ").unwrap_or((rest, ""));
            return Some(Self::Reading(
                number.parse().ok()?,
                Self::parse(inner).into(),
            ));
        }
        if let Some(rest) = name.strip_prefix(COUNT) {
            return CostKind::ALL.into_iter().find_map(|kind| {
                let inner = parse_suffix(rest.strip_prefix(kind.fact())?)?;
                Some(Self::Count(kind, inner.into()))
            });
        }
        let mut bounds = CostBound::OF_TARGETS
            .into_iter()
            .chain(CostBound::UNATTRIBUTED);
        bounds.find_map(|bound| {
            let inner = parse_suffix(name.strip_prefix(bound.name())?)?;
            Some(Self::Bound(bound, inner.into()))
        })
    }
}

/// Inverts [`suffix`].
fn parse_suffix(text: &str) -> Option<RowKind> {
    if text.is_empty() {
        return Some(RowKind::Claim);
    }
    let name = text.strip_prefix(" under ").or(text.strip_prefix(", "))?;
    Some(RowKind::parse(name))
}

/// Returns the end of a name that says whose costs a row concerns.
fn suffix(inner: &RowKind) -> String {
    match inner {
        RowKind::Claim => String::new(),
        RowKind::Control(name) => format!(" under {name}"),
        other => format!(", {other}"),
    }
}

impl fmt::Display for RowKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Control(name) | Self::Unknown(name) => f.write_str(name),
            Self::InCounter(counter) => write!(f, "{IN_COUNTER}{counter}"),
            Self::Count(kind, inner) => write!(f, "{COUNT}{}{}", kind.fact(), suffix(inner)),
            Self::Bound(bound, inner) => write!(f, "{}{}", bound.name(), suffix(inner)),
            Self::Reading(number, inner) => write!(f, "{READING}{number}{}", suffix(inner)),
            plain => {
                let name = NAMES.iter().find(|(kind, _)| kind == plain);
                f.write_str(name.ok_or(fmt::Error)?.1)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stored_names_are_read_and_written_again() {
        let control = || RowKind::Control("no damping".to_owned());
        let confirmed = RowKind::Bound(CostBound::Highest, RowKind::Confirmation.into());
        let kinds = [
            (control(), "no damping"),
            (RowKind::InCounter("epoch".into()), "audit: length in epoch"),
            (
                RowKind::Count(CostKind::Left, control().into()),
                "audit: runs that left the target again under no damping",
            ),
            (
                RowKind::Count(CostKind::Uneven, RowKind::Claim.into()),
                "audit: runs that left the target again while the runs are logged unevenly",
            ),
            (
                RowKind::Reading(1, RowKind::Claim.into()),
                "audit: reading 1",
            ),
            (
                RowKind::Reading(12, confirmed.into()),
                "audit: reading 12, audit: highest costs, audit: confirmation",
            ),
            (
                RowKind::Unknown("audit: reading 01".into()),
                "audit: reading 01",
            ),
        ];
        for (kind, name) in kinds.iter().chain(&NAMES) {
            assert_eq!((&RowKind::parse(name), &*kind.to_string()), (kind, *name));
        }
    }
}
