//! Applies the check of tuning to the claims and experiments of a report.

use std::collections::BTreeSet;

use harness_core::claims::{
    Claim, Combine, Concern, Finding, Part, PartState, Test, Verdict, tuned_parts,
};
use harness_core::manifest::{ExperimentSpec, Manifest};
use harness_core::tuning::{Pool, combine_of};
use harness_core::{Axes, Size};

use super::Choices;
use super::candidates::Candidates;
use super::comparisons::TunedExperiment;
use super::part::{PartCheck, Remarks, edges};
use super::profile::{Profile, Ranges};
use super::warnings::{Remark, Warning, Wording, describe_open_edges, sentences};
use crate::results::{JudgedClaim, Report, Results};

/// Returns the warnings about the tuning of a report, as sentences of Markdown. Those about controls appear only on
/// the experiment's page.
pub fn tuning_warnings(
    manifest: &Manifest,
    size: Size,
    report: &Report,
    findings: &[JudgedClaim],
) -> Vec<String> {
    let warnings = Check::new(manifest, size, report, findings).all();
    warnings.into_iter().map(|warning| warning.text).collect()
}

/// The check of one report.
pub(crate) struct Check<'a> {
    manifest: &'a Manifest,
    size: Size,
    report: &'a Report,
    findings: &'a [JudgedClaim],
}

impl<'a> Check<'a> {
    pub(crate) const fn new(
        manifest: &'a Manifest,
        size: Size,
        report: &'a Report,
        findings: &'a [JudgedClaim],
    ) -> Self {
        Self {
            manifest,
            size,
            report,
            findings,
        }
    }

    pub(crate) fn of(results: &'a Results<'_>) -> Self {
        let (report, findings) = (&results.report, &results.claims);
        Self::new(results.manifest, results.size, report, findings)
    }

    fn judged(&self) -> impl Iterator<Item = (&'a Claim, &'a JudgedClaim)> + use<'a> {
        self.manifest.claims.iter().zip(self.findings)
    }

    fn wording(&self, experiment: &'a ExperimentSpec) -> Wording<'a> {
        Wording {
            manifest: self.manifest,
            experiment,
            size: self.size,
            report: self.report,
        }
    }

    /// Returns `None` if the experiment has no choices, or is a smoke test, which is too short to show the best value.
    fn tuned(&self, experiment: &'a ExperimentSpec) -> Option<TunedExperiment<'a>> {
        let choices = Choices::read(self.manifest, experiment, self.size, self.report)?;
        (self.size != Size::Smoke).then(|| TunedExperiment {
            candidates: Candidates::read(&choices, self.report),
            domains: Some(&experiment.domains),
            choices,
        })
    }

    /// Returns the warnings about the claims, and then those about the experiments' own grids.
    pub(crate) fn all(&self) -> Vec<Warning> {
        let mut warnings = self.of_claims();
        for experiment in &self.manifest.experiments {
            warnings.extend(self.of_choices(experiment, false));
        }
        let mut seen = BTreeSet::new();
        warnings.retain(|warning| seen.insert(warning.text.clone()));
        warnings
    }

    /// Returns the warnings about one experiment, including its controls.
    pub(crate) fn of_experiment(&self, experiment: &'a ExperimentSpec) -> Vec<Warning> {
        let mut warnings = self.of_claims();
        warnings.retain(|warning| warning.experiment == experiment.name);
        warnings.extend(self.of_choices(experiment, true));
        warnings
    }

    pub(crate) fn of_claims(&self) -> Vec<Warning> {
        let of_claim = |(claim, finding): (_, &JudgedClaim)| self.of_claim(claim, finding);
        self.judged().flat_map(of_claim).collect()
    }

    /// Checks each part of a tested claim, in the order of its finding.
    fn of_parts(&self, claim: &Claim, finding: &Finding) -> Vec<Remarks> {
        let mut all = Vec::new();
        for parts in finding.parts.chunk_by(|a, b| a.test == b.test) {
            let test = claim.test(&parts[0].test);
            let experiment = test.and_then(|test| self.manifest.experiment(&test.experiment));
            let Some((test, experiment)) = test.zip(experiment) else {
                all.extend(parts.iter().map(|_| Remarks::default()));
                continue;
            };
            let tuned = self.tuned(experiment);
            let one_line = match tuned {
                Some(_) => Vec::new(),
                None => tuned_parts(self.manifest, self.size, claim, &self.report.measurements),
            };

            for part in parts {
                let check = PartCheck {
                    wording: self.wording(experiment),
                    claim,
                    test,
                    part,
                };
                let own = one_line.iter().find(|it| it.group == part.group);
                all.push(match (&tuned, own) {
                    (Some(tuned), _) => {
                        let mut remarks = check.in_experiment(tuned);
                        remarks
                            .facts
                            .extend(self.idle_combine(tuned, claim, test, part));
                        remarks
                    }
                    (None, Some(own)) => check.in_one_line(own),
                    (None, None) => Remarks::default(),
                });
            }
        }
        all
    }

    /// Leaves the parts of a claim undecided that rest on an open edge of a grid, or on a mean of ratios.
    pub(crate) fn withhold(&self, claim: &Claim, finding: &mut Finding) {
        let is_decided = |part: &Part| part.state != PartState::Undecided;
        if self.size == Size::Smoke
            || finding.verdict == Verdict::Untested
            || !finding.parts.iter().any(is_decided)
        {
            return;
        }

        let mut parts = Vec::new();
        let mut open_edges = Vec::new();
        for (index, remarks) in self.of_parts(claim, finding).into_iter().enumerate() {
            parts.extend((!remarks.open_edges.is_empty()).then_some(index));
            open_edges.extend(remarks.open_edges);
        }
        if !parts.is_empty() {
            let (fact, remedy) = describe_open_edges(self.manifest, &open_edges);
            finding.raise(claim, Concern::GridEdge, &parts, fact, &remedy);
        }

        if finding.verdict != Verdict::Inconclusive
            && let Some(geometric) = self.disagreeing_geometric(claim, finding)
        {
            let pairs = finding.parts.iter().zip(&geometric.parts).enumerate();
            let changed = pairs.filter(|(_, (own, other))| own.state != other.state);
            let parts: Vec<usize> = changed.map(|(index, _)| index).collect();
            let fact =
                "a mean of ratios exceeds 1 even for equal methods, unlike their geometric mean";
            let remedy = "write `estimand = \"median\"`, or ";
            finding.raise(
                claim,
                Concern::MeanOfRatios,
                &parts,
                fact.to_owned(),
                remedy,
            );
        }
    }

    /// Returns a claim's finding with the geometric mean of its ratios, if that has another verdict.
    fn disagreeing_geometric(&self, claim: &Claim, finding: &Finding) -> Option<Finding> {
        let measurements = &self.report.measurements;
        let geometric = self
            .manifest
            .geometric_finding(self.size, claim, measurements)?;
        (geometric.verdict != finding.verdict).then_some(geometric)
    }

    /// Warns of whatever else tuning left untried or unchosen that could change a claim's verdict, and of a mean of
    /// ratios that leaves it inconclusive.
    pub(crate) fn of_claim(&self, claim: &Claim, finding: &Finding) -> Vec<Warning> {
        if self.size == Size::Smoke || finding.verdict == Verdict::Untested {
            return Vec::new();
        }

        // A claim stays refuted unless every missed part could change. One with a cause is open for another reason.
        let is_refuted = finding.verdict == Verdict::NotReproduced;
        let mut could_change = finding.cause.is_empty();
        let mut remarks = Vec::new();
        let mut doubts = Vec::new();
        for (part, found) in finding.parts.iter().zip(self.of_parts(claim, finding)) {
            remarks.extend(found.facts);
            if !is_refuted || part.state == PartState::Missed {
                could_change &= !(is_refuted && found.doubts.is_empty());
                doubts.extend(found.doubts);
            }
        }

        if could_change {
            remarks.extend(doubts);
        }
        // The finding's cause or note names these edges.
        if finding.raised == Some(Concern::GridEdge) || claim.rules.accepts(Concern::GridEdge) {
            remarks.retain(|remark| !remark.is_edge());
        }

        let mut warnings = sentences(self.manifest, Some(&claim.id), &remarks);
        if finding.verdict == Verdict::Inconclusive
            && finding.cause.is_empty()
            && let Some(geometric) = self.disagreeing_geometric(claim, finding)
        {
            warnings.push(Warning::mean_of_ratios(claim, geometric.verdict));
        }
        warnings
    }

    /// Notes a `combine` that has nothing to combine, because tuning leaves one cell.
    fn idle_combine(
        &self,
        tuned: &TunedExperiment<'a>,
        claim: &Claim,
        test: &Test,
        part: &Part,
    ) -> Option<Remark> {
        let combine = combine_of(&test.statistic)?;
        if combine == Combine::Only || claim.is_one_line {
            return None;
        }
        let along = test.statistic.along();
        let has_single_cells = |pools: &Vec<Pool>| {
            let groups: BTreeSet<Axes> = pools.iter().map(|pool| pool[0].only(along)).collect();
            groups.len() == pools.len()
        };

        let tuner = &tuned.choices.tuner;
        let sides = tuner.part_pools(test, &part.group);
        let pool = sides.iter().flatten().find(|pool| pool.len() > 1)?;
        let axes = tuned.profile(pool)?.tuned_axes();
        let wording = self.wording(tuner.experiment);
        sides
            .iter()
            .all(has_single_cells)
            .then(|| wording.idle_combine(&axes))
    }

    /// Warns of choices that could not be made, and of doubtful ones that no claim reads.
    fn of_choices(&self, experiment: &'a ExperimentSpec, has_controls: bool) -> Vec<Warning> {
        let wording = self.wording(experiment);
        let mut remarks = wording.failed_pilots();
        let Some(tuned) = self.tuned(experiment) else {
            return sentences(self.manifest, None, &remarks);
        };

        let tuner = &tuned.choices.tuner;
        let mut read = BTreeSet::new();
        let tested = self
            .judged()
            .filter(|(_, it)| it.verdict != Verdict::Untested);
        for (claim, finding) in tested {
            for test in &claim.tests {
                if test.experiment == experiment.name && !test.statistic.reads_outcomes() {
                    let parts = finding.parts.iter().filter(|part| part.test == test.name);
                    read.extend(parts.flat_map(|it| tuner.part_pools(test, &it.group).concat()));
                }
            }
        }

        let pools = if has_controls {
            tuner.all_pools(&self.manifest.claims)
        } else {
            tuner.grid_pools()
        };
        for pool in &pools {
            let Some((choice, profile)) = tuned.choices.among(pool).zip(tuned.profile(pool)) else {
                continue;
            };
            // A candidate that stopped later than the chosen one was slower.
            let stop = |point| tuned.candidates.stop(point).unwrap_or(f64::INFINITY);
            let faster = (0..pool.len()).filter(|index| stop(&pool[*index]) < stop(choice.point));
            remarks
                .extend(faster.map(|index| wording.stopped(&profile, index, &tuner.spec.metric)));

            if !choice.pilots.median.is_finite() {
                let target = self.manifest.target(&experiment.name, &tuner.spec.metric);
                remarks.push(wording.lost(&profile, target.is_some()));
                let is_unread = target.is_some() && !read.contains(pool);
                let guide = tuned.guide(self.manifest, pool).filter(|_| is_unread);
                remarks.extend(guide.iter().flat_map(|it| edges(&wording, it)));
            } else if !read.contains(pool) {
                remarks.extend(describe_unread(&wording, &profile, &read));
            }
        }
        sentences(self.manifest, None, &remarks)
    }

    /// Returns the choices of an experiment that lie at an edge of their grid, beyond which the metric still improves.
    pub(crate) fn at_edge(&self, experiment: &'a ExperimentSpec) -> BTreeSet<Axes> {
        let Some(tuned) = self.tuned(experiment) else {
            return BTreeSet::new();
        };
        let is_at_edge = |profile: &Profile<'_>| {
            let openings =
                profile.openings(profile.chosen, Ranges::of(std::slice::from_ref(profile)));
            openings.iter().any(|opening| opening.is_edge)
        };
        let pools = tuned.choices.tuner.all_pools(&self.manifest.claims);
        let profiles = pools.iter().filter_map(|pool| tuned.profile(pool));
        profiles
            .filter(is_at_edge)
            .map(|it| it.candidates[it.chosen].point.clone())
            .collect()
    }
}

/// Describes what would materially improve a choice that no claim reads.
fn describe_unread(
    wording: &Wording<'_>,
    profile: &Profile<'_>,
    read: &BTreeSet<Pool>,
) -> Vec<Remark> {
    let best = profile.best(Ranges::of(std::slice::from_ref(profile)));
    let mut remarks = edges(wording, profile);
    let is_named = read.contains(std::slice::from_ref(&profile.candidates[best].point));
    if profile.is_ruled_out(best) && !is_named {
        remarks.push(wording.better(profile, best, None, wording.showing(profile, best)));
    }
    remarks
}
