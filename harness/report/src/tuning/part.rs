//! Checks the tuning of one part of a claim.

use harness_core::claims::{Claim, Part, PartState, Statistic, Test, TunedPart};
use harness_core::final_value::Directions;
use harness_core::tuning::Quantity;

use super::comparisons::{TunedExperiment, guide_of_side, of_one_line};
use super::doubt::{Comparison, Doubt, deciding_value, limits};
use super::profile::{Opening, Profile, Ranges};
use super::warnings::{Remark, Wording};

/// The check's findings in one part.
#[derive(Default)]
pub(super) struct Remarks {
    /// Those that hold whatever the verdict.
    pub(super) facts: Vec<Remark>,
    /// Those that could change the part.
    pub(super) doubts: Vec<Remark>,
    /// The edges at which the metric still improves, if they alone could change a decided part.
    pub(super) open_edges: Vec<Remark>,
}

/// The check of one part.
pub(super) struct PartCheck<'a> {
    pub(super) wording: Wording<'a>,
    pub(super) claim: &'a Claim,
    pub(super) test: &'a Test,
    pub(super) part: &'a Part,
}

impl PartCheck<'_> {
    /// Checks a part whose experiment has `tune`.
    pub(super) fn in_experiment(&self, tuned: &TunedExperiment<'_>) -> Remarks {
        let Self { test, part, .. } = *self;
        let (manifest, tuner) = (self.wording.manifest, &tuned.choices.tuner);
        let is_target = manifest.target_of(test).is_some();
        let estimate = self.estimate();
        let ranking = tuner.ranking_for(test);
        let Some(comparison) = tuned.comparison(test, part, estimate, &ranking) else {
            return Remarks::default();
        };

        let pools = tuner.part_pools(test, &part.group).concat();
        let unreached = (pools.iter().zip(&comparison.profiles))
            .filter(|(_, profile)| is_target && profile.value(profile.chosen).is_nan());
        let mut remarks = self.remarks(&comparison, Some(&ranking));
        for (pool, profile) in unreached {
            if let Some(guide) = tuned.guide(manifest, pool) {
                self.follow_guide(&guide, profile.side, &mut remarks);
            }
        }

        if let Some(judged) = tuner.judged_by(test)
            && judged.metric() != ranking.metric()
            && (is_target || matches!(test.statistic, Statistic::Compare { .. }))
            && let Some(mut own) = tuned.comparison(test, part, estimate, &judged)
        {
            let is_declared =
                Directions::new(manifest, &test.experiment).is_maximised(judged.metric());
            for profile in &mut own.profiles {
                profile.is_maximised = is_declared || profile.is_maximised && !is_target;
            }
            remarks
                .doubts
                .extend(self.other_metric(&own, ranking.metric()));
        }
        remarks
    }

    /// Checks a part of a one-line claim whose own `tune` chose its settings.
    pub(super) fn in_one_line(&self, tuned: &TunedPart) -> Remarks {
        let manifest = self.wording.manifest;
        let domains = manifest
            .experiment(&self.test.experiment)
            .map(|spec| &spec.domains);
        let target = manifest.target_of(self.test);
        let mut comparison = of_one_line(tuned, self.part, domains);

        let mut remarks = self.remarks(&comparison, None);
        for (profile, side) in comparison.profiles.iter().zip(tuned.tasks.iter().flatten()) {
            if profile.is_lost() {
                remarks
                    .facts
                    .push(self.wording.lost(profile, target.is_some()));
            }
            if let Some(target) = &target
                && profile.value(profile.chosen).is_nan()
            {
                let guide = guide_of_side(side, target.curve().1, domains);
                self.follow_guide(&guide, profile.side, &mut remarks);
            }
        }

        // A study's `tune-on` usually names a validation metric, and choosing on the test metric would be a mistake.
        if let Some(metric) = &tuned.tuning_metric
            && (target.is_some() || metric.is_target)
        {
            let sides = comparison
                .profiles
                .into_iter()
                .zip(tuned.tasks.iter().flatten());
            let ranked =
                sides.map(|(profile, side)| profile.ranked_by_value(side.is_higher_better));
            comparison.profiles = ranked.collect();
            remarks
                .doubts
                .extend(self.other_metric(&comparison, &metric.column));
        }
        remarks
    }

    /// Returns the number that tuning must shift. If a missing cost leaves no estimate, that is the proven bound.
    fn estimate(&self) -> f64 {
        let Self { part, wording, .. } = self;
        let value = deciding_value(&self.claim.id, part, &wording.report.measurements);
        if part.estimate.is_finite() || wording.manifest.target_of(self.test).is_none() {
            return value;
        }
        let bound = [part.low, part.high].into_iter().find(|it| it.is_finite());
        bound.unwrap_or(value)
    }

    /// Says how to make the claim read one candidate.
    fn naming(&self, comparison: &Comparison<'_>, profile: &Profile<'_>, best: usize) -> String {
        let side = comparison
            .profiles
            .iter()
            .filter(|it| it.side == profile.side);
        let is_alone = side.count() == 1 && self.test.each.is_empty();
        (self.wording).naming(self.claim, self.test, profile, best, is_alone)
    }

    /// Describes the values that tuning has not tried or not chosen, and that could change the part.
    fn remarks(&self, comparison: &Comparison<'_>, ranking: Option<&Quantity>) -> Remarks {
        let describe = |(index, doubt): (usize, Doubt)| {
            let profile = &comparison.profiles[index];
            match doubt {
                Doubt::Untried(opening) => self.wording.untried(profile, &opening),
                Doubt::Better(best) => {
                    let remedy = self.naming(comparison, profile, best);
                    self.wording.better(profile, best, ranking, remedy)
                }
            }
        };
        let limits = limits(self.part, self.estimate());
        let doubts = comparison.doubts(limits, |_| true);

        let mut open_edges = Vec::new();
        if self.is_decided() && !doubts.is_empty() {
            open_edges = comparison.doubts(limits, |opening| opening.is_open_edge);
            open_edges.retain(|(_, doubt)| matches!(doubt, Doubt::Untried(_)));
        }
        Remarks {
            facts: Vec::new(),
            doubts: doubts.into_iter().map(describe).collect(),
            open_edges: open_edges.into_iter().map(describe).collect(),
        }
    }

    fn is_decided(&self) -> bool {
        self.part.state != PartState::Undecided
    }

    /// Adds the values towards which the curve of a side improves, if that side has not reached its target. Nothing
    /// bounds its cost beyond an open edge.
    fn follow_guide(&self, guide: &Profile<'_>, side: usize, remarks: &mut Remarks) {
        // A lower cost of the first side lowers the estimate, and one of a baseline raises it.
        let [down, up] = limits(self.part, self.estimate());
        let could_change = self.is_decided() && if side == 0 { down } else { up }.is_some();

        for opening in material_openings(guide) {
            remarks.facts.push(self.wording.untried(guide, &opening));
            if could_change && opening.is_open_edge {
                remarks
                    .open_edges
                    .push(self.wording.untried(guide, &opening));
            }
        }
    }

    /// Describes the candidates that would change the part, had the test's own metric tuned in place of another.
    fn other_metric(&self, comparison: &Comparison<'_>, tuned_on: &str) -> Vec<Remark> {
        let manifest = self.wording.manifest;
        let read = self.test.statistic.metric().unwrap_or_default();
        let describe = |(index, best): (usize, usize)| {
            let profile = &comparison.profiles[index];
            let remedy = if manifest.tunes_in_claims() {
                format!("add `tune-on = {read:?}` to the claim")
            } else if manifest.target_of(self.test).is_some() {
                format!("write `tune-on = {read:?}` in the experiment")
            } else {
                self.naming(comparison, profile, best)
            };
            (self.wording).other_metric(profile, best, [tuned_on, read], remedy)
        };
        let better = comparison.better(self.part, self.estimate());
        better.into_iter().map(describe).collect()
    }
}

/// Returns the untried values towards which a profile materially improves.
fn material_openings(profile: &Profile<'_>) -> Vec<Opening> {
    let ranges = Ranges::of(std::slice::from_ref(profile));
    let mut openings = profile.openings(profile.best(ranges), ranges);
    openings.retain(|opening| opening.is_material);
    openings
}

/// Describes the edges beyond which a profile materially improves.
pub(super) fn edges(wording: &Wording<'_>, profile: &Profile<'_>) -> Vec<Remark> {
    let edges = material_openings(profile)
        .into_iter()
        .filter(|it| it.is_edge);
    edges.map(|it| wording.untried(profile, &it)).collect()
}
