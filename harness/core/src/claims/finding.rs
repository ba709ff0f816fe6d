//! Measurements and the results of judging them.

use std::collections::BTreeMap;

use super::reason::Reason;
use super::row_kind::RowKind;
use crate::axes::Axes;
use crate::diagnostics::first_few;
use crate::model::{Claim, Concern, Criterion, Estimand, Kind, Statistic, Test};
use crate::size::Size;
pub use crate::verdict::Verdict;

/// The likely cause of replicates that are identical.
pub const IDENTICAL_CAUSE: &str = "the likely cause is a fixed seed in the script, such as seed(42), or else a metric at its limit";

/// Receives a row of `claims.csv`: its kind, grid point, replicate and value.
pub type Sink<'s> = &'s mut dyn FnMut(RowKind, &Axes, u32, Measured);

/// One measured number: a row of `claims.csv`.
#[derive(Clone, Debug, PartialEq)]
pub struct Measurement {
    /// The claim's id.
    pub claim: String,
    /// The test's name.
    pub test: String,
    /// The values of the test's `each` axes.
    pub group: Axes,
    /// The subject of the measurement: the claim itself, a control, or a fact for the audit.
    pub kind: RowKind,
    /// The replicate.
    pub replicate: u32,
    /// The number, or why there is none.
    pub value: Measured,
}

impl Measurement {
    /// Returns whether this row measures the claim itself.
    pub const fn is_claim(&self) -> bool {
        matches!(self.kind, RowKind::Claim)
    }

    /// Returns whether two rows differ at most in their replicate and value.
    pub fn is_same_part(&self, other: &Self) -> bool {
        (&self.claim, &self.test, &self.group, &self.kind)
            == (&other.claim, &other.test, &other.group, &other.kind)
    }
}

/// The number of one replicate, or why there is none.
#[derive(Clone, Debug, PartialEq)]
pub enum Measured {
    /// A number. An infinite one is used as it is, and NaN counts as the worst value.
    Number(f64),
    /// A cell diverged, or the statistic is NaN: the worst value.
    Worst(Reason),
    /// A cell ran out of budget: the worst value for a claim, while a control is untested.
    OutOfBudget(String),
    /// A cell was skipped or is absent: the claim is untested.
    Absent(Reason),
    /// A cell failed: the claim is untested and the run is in error.
    Failed(String),
    /// The statistic cannot be computed. This counts as a failed cell on the paper's own grid, and as an
    /// absent one on a changed grid.
    NotComputable(String),
}

impl Measured {
    /// Says why there is no number; empty if there is one.
    pub fn reason(&self) -> String {
        match self {
            Self::Number(_) => String::new(),
            Self::Worst(reason) | Self::Absent(reason) => reason.to_string(),
            Self::OutOfBudget(text) | Self::Failed(text) | Self::NotComputable(text) => {
                text.clone()
            }
        }
    }

    /// Returns whether this is a number or the worst value.
    pub const fn is_usable(&self) -> bool {
        matches!(
            self,
            Self::Number(_) | Self::Worst(_) | Self::OutOfBudget(_)
        )
    }
}

/// The judgement of one claim, or of one claim under a control.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Finding {
    /// The claim's id.
    pub claim: String,
    /// The judgement.
    pub verdict: Verdict,
    /// Why it is untested, or inconclusive whatever its interval says; empty otherwise.
    pub cause: String,
    /// The concern that is its cause, if [`Self::raise`] gave it.
    pub raised: Option<Concern>,
    /// The irregularities of its runs that do not decide the verdict.
    pub notes: Vec<String>,
    /// Whether it is untested because a cell failed or its statistic cannot be computed.
    pub has_failed: bool,
    /// One for each test and combination of its `each` values, in that order.
    pub parts: Vec<Part>,
    /// The finding under each control, by name. It should be *not reproduced*.
    pub controls: Vec<(String, Self)>,
    /// The result of doing nothing, by test; see [`Finding::tests`].
    pub idle: BTreeMap<String, Idle>,
}

/// The result of a test when its metric is held at its first value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Idle {
    /// The test is met by doing nothing.
    Met,
    /// The test is not met by doing nothing.
    NotMet,
    /// The metric is not a curve, so the test is exempt.
    NoStart,
    /// The report has no such measurement.
    NotRead,
}

impl Idle {
    /// Returns the name used in `claims.json`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Met => "met",
            Self::NotMet => "not met",
            Self::NoStart => "no start",
            Self::NotRead => "not read",
        }
    }
}

/// Whether a control makes a test fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Controlled<'a> {
    /// It is missed under a control.
    By {
        /// The control under which most of its parts are missed.
        control: &'a str,
        /// The number of parts that are missed under it, at least 1.
        missed: usize,
        /// The test's parts.
        parts: usize,
    },
    /// No control makes it fail.
    Not {
        /// The reason, if the manifest gives one.
        reason: Option<&'a str>,
    },
    /// Its controls are evaluated at other sizes only, or were not measured.
    NotJudged,
}

/// The results of one test under its controls and under doing nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tested<'a> {
    /// The test's name.
    pub test: &'a str,
    /// Whether a control makes it fail.
    pub controlled: Controlled<'a>,
    /// Whether doing nothing meets it.
    pub idle: Idle,
}

/// One test of a claim at one combination of its `each` values, over all replicates.
#[derive(Clone, Debug, PartialEq)]
pub struct Part {
    /// The test's name.
    pub test: String,
    /// The values of the test's `each` axes.
    pub group: Axes,
    /// The quantity that was evaluated.
    pub estimand: Estimand,
    /// The test's criterion, for the number of one replicate.
    pub criterion: Criterion,
    /// Number of replicates that gave a number or the worst value.
    pub n: usize,
    /// The point estimate: a mean, median or proportion, or for `Surely` the worst value. This and the
    /// following numbers are NaN if a replicate has no usable value.
    pub estimate: f64,
    /// The lower end of the confidence interval, or of the observed range for `Surely` and
    /// `Deterministic`. The level is 95 %, or higher if the experiment declares looks.
    pub low: f64,
    /// The interval's upper end.
    pub high: f64,
    /// The interval's actual coverage; 1 for `Surely`, `Deterministic` and an unbounded interval.
    pub coverage: f64,
    /// The minimum over replicates; the worst value appears as an infinity.
    pub smallest: f64,
    /// The maximum over replicates.
    pub largest: f64,
    /// The distance from the interval to the nearest limit of the criterion: positive inside, negative
    /// wholly outside, and 0 if it contains a limit. `Surely` and `Deterministic` use the worst replicate;
    /// for a proportion the limit is the required proportion.
    pub margin: f64,
    /// Whether the interval meets the criterion.
    pub state: PartState,
    /// The estimated number of replicates that would decide an undecided part.
    pub needed: Option<u64>,
}

/// The position of a confidence interval relative to its criterion.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PartState {
    /// The confidence interval lies inside the criterion.
    Met,
    /// The interval, widened for the claim's number of parts, lies wholly outside.
    Missed,
    /// Neither.
    Undecided,
}

impl Part {
    /// Returns the range in which its estimate must lie: the criterion, or the required proportion.
    pub const fn region(&self) -> Criterion {
        match self.estimand {
            Estimand::Share { at_least } => Criterion::at_least(at_least),
            Estimand::ViolationsAtMost { p } => Criterion::at_most(p),
            _ => self.criterion,
        }
    }

    /// Leaves the part undecided, whatever its interval says.
    pub const fn withhold(&mut self) {
        self.state = PartState::Undecided;
        self.margin = 0.0;
        self.needed = None;
    }
}

impl PartState {
    /// Returns the name used in reports and `claims.json`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Met => "met",
            Self::Missed => "missed",
            Self::Undecided => "undecided",
        }
    }
}

impl Finding {
    /// Joins the first few different notes; empty if there are none.
    pub fn note(&self) -> String {
        first_few(self.notes.iter().cloned(), 3)
    }

    /// Joins the cause and the notes; empty if there is neither.
    pub fn reason(&self) -> String {
        match (self.cause.as_str(), self.note().as_str()) {
            (cause, "") => cause.to_owned(),
            ("", note) => format!("Note: {note}"),
            (cause, note) => format!("{cause}. Note: {note}"),
        }
    }

    /// Returns whether this finding refutes a self-test that is neither withdrawn nor superseded.
    pub fn fails_self_test(&self, claim: &Claim) -> bool {
        self.claim == claim.id
            && self.verdict == Verdict::NotReproduced
            && claim.kind == Kind::SelfTest
            && !claim.is_set_aside()
    }

    /// Returns the verdict of one test alone, even if it is misread.
    pub fn verdict_of_test(&self, test: &Test) -> Verdict {
        if self.verdict == Verdict::Untested {
            return Verdict::Untested;
        }
        super::verdict_of(self.parts_of(test))
    }

    /// Returns the deciding part: the first that is missed, else the first that is undecided, else the one
    /// with the smallest relative margin, preferring the `lead` test.
    pub fn deciding(&self, claim: &Claim) -> Option<&Part> {
        deciding(&self.parts.iter(), claim)
    }

    /// Returns the estimated replicates that would decide all its undecided parts; `None` if one of them has no estimate.
    pub fn needed(&self, claim: &Claim) -> Option<u64> {
        let parts = counted(self.parts.iter(), claim);
        let undecided = parts.filter(|part| part.state == PartState::Undecided);
        let needs: Option<Vec<u64>> = undecided.map(|part| part.needed).collect();
        needs?.into_iter().max()
    }

    /// Returns the deciding part under a control, among the parts that the control changed.
    pub fn deciding_under<'a>(&self, claim: &Claim, under: &'a Self) -> Option<&'a Part> {
        let changed = under.parts.iter().filter(|part| self.is_changed(part));
        deciding(&changed, claim)
    }

    /// Returns the finding under the control with this name.
    pub fn control(&self, name: &str) -> Option<&Self> {
        let mut controls = self.controls.iter();
        controls.find_map(|(control_name, controlled)| (control_name == name).then_some(controlled))
    }

    /// Returns each measured test with its results under the controls of this size and under doing
    /// nothing.
    pub fn tests<'a>(&'a self, claim: &'a Claim, size: Size) -> Vec<Tested<'a>> {
        claim
            .tests
            .iter()
            .filter(|test| self.parts_of(test).next().is_some())
            .map(|test| Tested {
                test: &test.name,
                controlled: self.controlled(claim, test, size),
                idle: self.idle.get(&test.name).copied().unwrap_or(Idle::NotRead),
            })
            .collect()
    }

    /// Returns whether a control must show that a test can fail: the test is met, and the claim is not refuted.
    pub fn needs_control(&self, test: &str) -> bool {
        let mut parts = self.parts.iter().filter(|part| part.test == test);
        self.verdict != Verdict::NotReproduced && parts.all(|part| part.state == PartState::Met)
    }

    fn parts_of(&self, test: &Test) -> impl Iterator<Item = &Part> {
        self.parts.iter().filter(|part| part.test == test.name)
    }

    /// Returns whether a control changed this part. An unchanged part is no evidence about the control,
    /// even if it is missed.
    pub fn is_changed(&self, controlled: &Part) -> bool {
        let bits = |part: &Part| [part.estimate, part.low, part.high].map(f64::to_bits);
        self.parts
            .iter()
            .filter(|original| {
                original.test == controlled.test && original.group == controlled.group
            })
            .all(|original| bits(original) != bits(controlled))
    }

    /// Finds the control under which a test misses the most parts.
    fn controlled<'a>(&'a self, claim: &'a Claim, test: &'a Test, size: Size) -> Controlled<'a> {
        let mut best = None;
        let mut most_missed = 0;
        let mut is_evaluated = false;
        for control in &claim.controls {
            if !control.is_for(&test.name) || !control.is_judged_at(size) {
                continue;
            }
            let Some(controlled) = self.control(&control.name) else {
                continue;
            };
            let parts = controlled.parts_of(test).count();
            if controlled.verdict == Verdict::Untested || parts == 0 {
                continue;
            }

            is_evaluated = true;
            let missed = controlled
                .parts_of(test)
                .filter(|part| part.state == PartState::Missed && self.is_changed(part))
                .count();
            // Ties go to the first control.
            if missed > most_missed {
                most_missed = missed;
                best = Some(Controlled::By {
                    control: &control.name,
                    missed,
                    parts,
                });
            }
        }

        let has_control = claim
            .controls
            .iter()
            .any(|control| control.is_for(&test.name));
        match best {
            Some(best) => best,
            None if has_control && !is_evaluated => Controlled::NotJudged,
            None => Controlled::Not {
                reason: uncontrolled_reason(claim, test),
            },
        }
    }
}

/// Returns the manifest's reason why a test has no control.
fn uncontrolled_reason<'a>(claim: &'a Claim, test: &'a Test) -> Option<&'a str> {
    let of_claim = Some(claim.uncontrolled.as_str()).filter(|reason| !reason.is_empty());
    test.uncontrolled.as_deref().or(of_claim)
}

/// Leaves out the parts of misread tests, unless there are no others, as under a control that is only for such a test.
pub(super) fn counted<'a>(
    parts: impl Iterator<Item = &'a Part> + Clone,
    claim: &Claim,
) -> impl Iterator<Item = &'a Part> + Clone {
    let is_counted = move |part: &Part| !claim.misread_tests.contains_key(&part.test);
    let has_counted = parts.clone().any(is_counted);
    parts.filter(move |part| !has_counted || is_counted(part))
}

fn deciding<'a>(
    parts: &(impl Iterator<Item = &'a Part> + Clone),
    claim: &Claim,
) -> Option<&'a Part> {
    let first = first_deciding(parts, claim)?;
    // A published curve is represented by its largest difference.
    let Some(curve_match) = claim
        .test(&first.test)
        .and_then(|it| it.statistic.curve_match())
    else {
        return Some(first);
    };
    let is_alike = |part: &&Part| part.test == first.test && part.state == first.state;
    curve_match.furthest(parts.clone().filter(is_alike))
}

fn first_deciding<'a>(
    parts: &(impl Iterator<Item = &'a Part> + Clone),
    claim: &Claim,
) -> Option<&'a Part> {
    let parts = counted(parts.clone(), claim);
    for state in [PartState::Missed, PartState::Undecided] {
        if let Some(part) = parts.clone().find(|part| part.state == state) {
            return Some(part);
        }
    }

    let lead_parts = parts
        .clone()
        .filter(|part| claim.lead.as_ref() == Some(&part.test));
    tightest(lead_parts, claim).or_else(|| tightest(parts.clone(), claim))
}

/// Returns the part with the smallest relative margin.
fn tightest<'a>(parts: impl Iterator<Item = &'a Part>, claim: &Claim) -> Option<&'a Part> {
    parts.min_by(|a, b| relative_margin(a, claim).total_cmp(&relative_margin(b, claim)))
}

fn relative_margin(part: &Part, claim: &Claim) -> f64 {
    let test = claim.test(&part.test);
    let scale = test.map_or(1.0, |test| scale(test, part));
    // A criterion of zero width has no relative margin.
    if scale > 0.0 {
        part.margin / scale
    } else {
        f64::INFINITY
    }
}

/// Returns the unit of a part's relative margin; 0 if the criterion is a single number.
pub fn scale(test: &Test, part: &Part) -> f64 {
    let Criterion { low, high, .. } = part.criterion;
    match (part.estimand, &test.statistic) {
        (Estimand::Share { at_least }, _) => 1.0 - at_least,
        (Estimand::ViolationsAtMost { p }, _) => p,
        // The statistic is already relative to the bound.
        (_, Statistic::Bound { .. }) => 1.0,
        _ if low.is_finite() && high.is_finite() => (high - low) / 2.0,
        _ => {
            let limit = if low.is_finite() { low } else { high };
            // A limit of 0 gives no scale, so use the estimate.
            [limit.abs(), part.estimate.abs()]
                .into_iter()
                .find(|magnitude| *magnitude > 0.0 && magnitude.is_finite())
                .unwrap_or(1.0)
        }
    }
}

/// Returns whether two tables, both in manifest order, have the same measurements of a claim, ignoring its
/// controls.
pub fn is_same(claim: &str, one: &[Measurement], other: &[Measurement]) -> bool {
    claim_rows(claim, one).next().is_some() && claim_rows(claim, one).eq(claim_rows(claim, other))
}

fn claim_rows<'a>(
    claim: &'a str,
    rows: &'a [Measurement],
) -> impl Iterator<Item = &'a Measurement> {
    rows.iter()
        .filter(move |row| row.claim == claim && row.is_claim())
}
