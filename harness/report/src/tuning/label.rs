//! The meaning of a row of a tuning table, which is stored in its column `metric`, as in `chosen:loss`.

use std::fmt;

/// The start of the labels of a choice that only a claim or its control needs.
const FOR_CLAIM: &str = "claim-";

/// The runs that a row summarises.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    /// The pilots of the chosen candidate. This row starts a choice.
    Pilots,
    /// The measured replicates of the chosen candidate.
    Chosen,
    /// Those of a candidate next to it in the grid.
    Neighbour,
    /// Those of another candidate, which the measured replicates would have chosen.
    Hindsight,
}

impl Role {
    const ALL: [Self; 4] = [Self::Pilots, Self::Chosen, Self::Neighbour, Self::Hindsight];

    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Pilots => "pilots",
            Self::Chosen => "chosen",
            Self::Neighbour => "neighbour",
            Self::Hindsight => "hindsight",
        }
    }
}

/// The label of one row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Label<'a> {
    /// Whether the candidates are those of a claim or a control, and not those of the experiment's grid.
    pub(super) is_for_claim: bool,
    pub(super) role: Role,
    pub(super) metric: &'a str,
}

impl<'a> Label<'a> {
    /// Returns `None` for text that no report writes.
    pub(super) fn parse(text: &'a str) -> Option<Self> {
        let rest = text.strip_prefix(FOR_CLAIM);
        let (name, metric) = rest.unwrap_or(text).split_once(':')?;
        Some(Self {
            is_for_claim: rest.is_some(),
            role: Role::ALL.into_iter().find(|role| role.name() == name)?,
            metric,
        })
    }
}

impl fmt::Display for Label<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let prefix = if self.is_for_claim { FOR_CLAIM } else { "" };
        write!(f, "{prefix}{}:{}", self.role.name(), self.metric)
    }
}
