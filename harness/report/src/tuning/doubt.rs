//! Decides whether better tuning could change one part of a claim. Papers and studies share this check.

use harness_core::claims::{Criterion, Estimand, Measured, Measurement, Part, PartState};
use harness_core::statistics::sorted;

use super::profile::{Opening, Profile, Ranges};

/// Returns the change of a part's estimate if each profile's value were replaced by the one given.
pub(super) type Shift<'a> = Box<dyn Fn(&[f64]) -> f64 + 'a>;

/// One part of a claim, with the tuned settings that it reads.
pub(super) struct Comparison<'a> {
    pub(super) profiles: Vec<Profile<'a>>,
    /// The criterion, if it is in the units of the profiles' values.
    pub(super) criterion: Option<Criterion>,
    pub(super) shift: Shift<'a>,
    /// Takes the place of `shift` in finding the profiles that matter, if that is a median which none moves alone.
    pub(super) influence: Option<Shift<'a>>,
}

/// Something that tuning has not tried or not chosen, and that helps to change a part.
#[derive(Clone, Debug)]
pub(super) enum Doubt {
    /// The candidate with this index is better than the chosen one.
    Better(usize),
    Untried(Opening),
}

/// The shifts of its estimate that would change a part: one below 0, and one above.
pub(super) fn limits(part: &Part, estimate: f64) -> [Option<f64>; 2] {
    let [to_low, to_high] = [part.criterion.low, part.criterion.high].map(|it| it - estimate);
    let limits = match part.state {
        PartState::Met => [Some(to_low), Some(to_high)],
        PartState::Missed => [
            (to_high <= 0.0).then_some(to_high),
            (to_low >= 0.0).then_some(to_low),
        ],
        // A proportion's interval is on another scale.
        PartState::Undecided if part.estimand.is_proportion() => [None, None],
        // Noise left it open, so tuning matters only if it outweighs the noise.
        PartState::Undecided => {
            let width = 2.0 * (estimate - part.low).min(part.high - estimate);
            [-width, width].map(|shift| (width > 0.0).then_some(shift))
        }
    };
    limits.map(|shift| shift.filter(|shift| shift.is_finite()))
}

/// Returns a part's estimate or, for a proportion, the value of the replicate that must just meet the criterion.
pub(super) fn deciding_value(claim: &str, part: &Part, measurements: &[Measurement]) -> f64 {
    let violations = match part.estimand {
        Estimand::Share { at_least } => 1.0 - at_least,
        Estimand::ViolationsAtMost { p } => p,
        _ => return part.estimate,
    };
    let is_of_part = |row: &&Measurement| {
        row.claim == claim && row.is_claim() && row.test == part.test && row.group == part.group
    };
    let margin = |value: f64| (value - part.criterion.low).min(part.criterion.high - value);

    let rows = measurements.iter().filter(is_of_part);
    let values: Vec<f64> = rows
        .filter_map(|row| match row.value {
            Measured::Number(value) => Some(value),
            _ => None,
        })
        .collect();
    let lost = part.n.saturating_sub(values.len());
    let mut values = sorted(&values);
    values.sort_by(|a, b| margin(*a).total_cmp(&margin(*b)));

    let rank = ((violations * part.n as f64) as usize).checked_sub(lost);
    rank.and_then(|rank| values.get(rank).copied())
        .unwrap_or(f64::NAN)
}

impl Comparison<'_> {
    /// Returns the doubts that together could shift the estimate past one of its `limits`, each with the index of its
    /// profile; none if nothing could. Only the openings that pass `counts` are tried.
    pub(super) fn doubts(
        &self,
        limits: [Option<f64>; 2],
        counts: fn(&Opening) -> bool,
    ) -> Vec<(usize, Doubt)> {
        let ranges = Ranges::of(&self.profiles);
        let ranges = self.criterion.map_or(ranges, |it| ranges.passing(it));
        let best: Vec<usize> = self.profiles.iter().map(|it| it.best(ranges)).collect();
        let openings: Vec<Vec<Opening>> = (self.profiles.iter().zip(&best))
            .map(|(profile, best)| profile.openings(*best, ranges))
            .map(|all| all.into_iter().filter(counts).collect())
            .collect();

        let limits = [-1.0, 1.0].into_iter().zip(limits);
        limits
            .filter_map(|(sign, limit)| {
                Some(self.doubts_towards(sign, sign * limit?, &best, &openings))
            })
            .flatten()
            .collect()
    }

    /// Returns the candidates that are better than the chosen ones, each with the index of its profile, if together they
    /// could change a part.
    pub(super) fn better(&self, part: &Part, estimate: f64) -> Vec<(usize, usize)> {
        let ranges = Ranges::of(&self.profiles);
        let profiles = self.profiles.iter();
        let best: Vec<usize> = profiles.clone().map(|it| it.best(ranges)).collect();
        let values = profiles
            .clone()
            .zip(&best)
            .map(|(it, best)| it.value(*best));
        let shift = (self.shift)(&values.collect::<Vec<_>>());

        // A part is no longer met once its interval touches a limit.
        let [mut down, mut up] = limits(part, estimate);
        if part.state == PartState::Met && !part.estimand.is_proportion() {
            down = down.map(|_| part.criterion.low - part.low);
            up = up.map(|_| part.criterion.high - part.high);
        }
        let passes = down.is_some_and(|it| shift < it) || up.is_some_and(|it| shift > it);

        let better = profiles.zip(best).enumerate();
        // The shift does not include a setting that had no value.
        let better = better.filter(|(_, (profile, best))| {
            profile.chosen != *best && (passes || profile.value(profile.chosen).is_nan())
        });
        better.map(|(index, (_, best))| (index, best)).collect()
    }

    /// Returns the doubts that could shift the estimate by more than `needed` in the direction of `sign`.
    fn doubts_towards(
        &self,
        sign: f64,
        needed: f64,
        best: &[usize],
        openings: &[Vec<Opening>],
    ) -> Vec<(usize, Doubt)> {
        let profiles = self.profiles.iter().zip(best);
        let at_best: Vec<f64> = profiles.clone().map(|(it, best)| it.value(*best)).collect();
        let better = profiles
            .enumerate()
            .filter(|(_, (profile, best))| profile.chosen != **best)
            .map(|(index, (_, best))| (index, Doubt::Better(*best)));

        // A better candidate is a fact, which counts for either side. An untried value counts only against the verdict.
        let mut doubts: Vec<(usize, Doubt)> = better.collect();
        let remaining = needed - sign * (self.shift)(&at_best);
        if remaining < 0.0 {
            return doubts;
        }
        if remaining >= needed {
            doubts.clear();
        }

        let influence = self.influence.as_ref().unwrap_or(&self.shift);
        let before = influence(&at_best);
        let mut worst = at_best.clone();
        let mut effects = Vec::new();
        for (index, openings) in openings.iter().enumerate() {
            let mut values = at_best.clone();
            let mut largest = 0.0;
            for opening in openings {
                values[index] = opening.value;
                let effect = sign * (influence(&values) - before);
                if effect > 0.0 {
                    effects.push((effect, index, opening));
                }
                if effect > largest {
                    largest = effect;
                    worst[index] = opening.value;
                }
            }
        }

        if sign * (self.shift)(&worst) > needed {
            // The openings that are left out cannot supply half of the shift between them.
            let largest = effects.iter().map(|it| it.0).fold(0.0, f64::max);
            let relevant = largest.min(remaining / (2 * self.profiles.len()) as f64);
            effects.retain(|(effect, ..)| *effect >= relevant);
            let untried = effects.into_iter();
            doubts.extend(
                untried.map(|(_, index, opening)| (index, Doubt::Untried(opening.clone()))),
            );
            doubts
        } else {
            Vec::new()
        }
    }
}
