//! The result of judging one part, with its doubts.

use super::finding::{Part, PartState};
use crate::axes::Axes;
use crate::model::{Concern, Rules};

/// One judged part of a claim.
#[derive(Clone, Debug)]
pub struct Comparison {
    /// Its numbers and state.
    pub part: Part,
    /// Why the runs cannot decide it.
    pub cause: Option<String>,
    /// Whether the cause is that runs diverged.
    pub is_diverged: bool,
    /// The irregularities that do not decide it.
    pub notes: Vec<String>,
    /// For each task, the index of each side's setting; `None` if that side has none.
    pub chosen: Vec<[Option<usize>; 2]>,
    /// The axis values of those settings, if there is one task.
    pub settings: Vec<Axes>,
    /// The settings and the interval, in a sentence.
    pub description: String,
}

impl Comparison {
    /// Creates a comparison without notes or settings.
    pub const fn new(part: Part, cause: Option<String>) -> Self {
        Self {
            part,
            cause,
            is_diverged: false,
            notes: Vec::new(),
            chosen: Vec::new(),
            settings: Vec::new(),
            description: String::new(),
        }
    }

    /// Returns whether the part is met or missed.
    pub fn is_decided(&self) -> bool {
        self.part.state != PartState::Undecided
    }

    /// Withholds the result for this cause.
    pub fn leave_undecided(&mut self, cause: String) {
        self.cause = Some(cause);
        self.part.withhold();
    }

    /// Records an irregularity. `survives` returns whether the given result holds without its possible effect.
    pub fn raise(
        &mut self,
        rules: &Rules,
        concern: Concern,
        fact: String,
        other_remedy: &str,
        survives: impl FnOnce(PartState) -> bool,
    ) {
        if self.is_decided() && !rules.accepts(concern) && !survives(self.part.state) {
            self.leave_undecided(concern.cause(rules, &fact, other_remedy));
        } else {
            self.notes.push(fact);
        }
    }
}
