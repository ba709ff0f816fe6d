//! Brings the parts of a paper's and a study's claims into the one form that the check of tuning reads.

use harness_core::Axes;
use harness_core::claims::{
    At, Comparison as Operation, Estimand, Part, Statistic, Test, TunedPart, TunedSide,
};
use harness_core::manifest::Manifest;
use harness_core::statistics::{mean, median};
use harness_core::tuning::{Pool, Quantity, Tuner};

use super::Choices;
use super::candidates::Candidates;
use super::doubt::{Comparison, Shift};
use super::profile::{Candidate, Domains, Profile, summarise};

/// An experiment with `tune`, as a report stores it.
pub(super) struct TunedExperiment<'a> {
    pub(super) choices: Choices<'a>,
    pub(super) candidates: Candidates<'a>,
    pub(super) domains: Domains<'a>,
}

impl<'a> TunedExperiment<'a> {
    /// Returns the profile of a pool in the metric that tunes; `None` if nothing was chosen there.
    pub(super) fn profile(&self, pool: &[Axes]) -> Option<Profile<'a>> {
        let tuner = &self.choices.tuner;
        let last = tuner.quantity(&tuner.spec.metric, &At::Last);
        self.profile_of(pool, 0, &last, &last)
    }

    /// Returns the profile of a pool in the metric that tunes or, if that is a target without costs, in its curve.
    pub(super) fn guide(&self, manifest: &Manifest, pool: &[Axes]) -> Option<Profile<'a>> {
        let tuner = &self.choices.tuner;
        let own = self.profile(pool)?;
        let target = manifest.target(&tuner.experiment.name, &tuner.spec.metric);
        let Some(target) = target.filter(|_| own.is_lost()) else {
            return Some(own);
        };
        let (curve, is_maximised) = target.curve();
        let last = tuner.quantity(curve, &At::Last);
        Some(Profile {
            is_maximised,
            ..self.profile_of(pool, 0, &last, &last)?
        })
    }

    fn profile_of(
        &self,
        pool: &[Axes],
        side: usize,
        ranking: &Quantity,
        judged: &Quantity,
    ) -> Option<Profile<'a>> {
        let winner = self.choices.winner(pool)?;
        let candidate = |point| {
            self.candidates
                .candidate(point, &ranking.name, &judged.name)
        };
        Some(Profile {
            candidates: pool.iter().map(candidate).collect(),
            chosen: pool.iter().position(|point| *point == winner)?,
            is_maximised: self.is_maximised(ranking.metric(), pool, &winner),
            reads_score: ranking == judged,
            side,
            domains: self.domains,
        })
    }

    /// Returns whether higher values of a metric are better. Unless it tunes, the winner's final value shows that.
    fn is_maximised(&self, metric: &str, pool: &[Axes], winner: &Axes) -> bool {
        let spec = &self.choices.tuner.spec;
        if metric == spec.metric {
            return spec.larger_is_better;
        }
        let last = |point| self.candidates.get(point, metric).map(|it| it.median);
        let all: Vec<f64> = pool
            .iter()
            .filter_map(last)
            .filter(|it| it.is_finite())
            .collect();
        last(winner).is_some_and(|own| own > median(&all))
    }

    /// Returns one part of a test, whose estimate is given; `None` if it counts outcomes, or a choice is missing.
    /// `ranking` orders the candidates.
    pub(super) fn comparison<'c>(
        &'c self,
        test: &'c Test,
        part: &Part,
        estimate: f64,
        ranking: &Quantity,
    ) -> Option<Comparison<'c>> {
        let tuner = &self.choices.tuner;
        let is_custom = matches!(test.statistic, Statistic::Custom { .. });
        // Only the winners are timed, so the metric that tunes stands in for the other candidates' times.
        let is_timed = tuner.experiment.tests_time(test);
        let judged = if is_custom || is_timed {
            ranking.clone()
        } else {
            tuner.judged_by(test)?
        };

        let sides: Vec<Vec<Pool>> = tuner.part_pools(test, &part.group);
        let mut profiles = Vec::new();
        for (side, pools) in sides.iter().enumerate() {
            for pool in pools {
                profiles.push(self.profile_of(pool, side, ranking, &judged)?);
            }
        }

        let is_ratio_of_costs = test.statistic.comparison() == Some(Operation::Ratio)
            && tuner.experiment.is_target(judged.metric());
        let shift = if is_custom || is_timed && !is_ratio_of_costs {
            proportional_shift(&profiles, part, estimate)
        } else {
            statistic_shift(tuner, test, &profiles, estimate)
        };
        let is_in_units = matches!(
            test.statistic,
            Statistic::Value(_) | Statistic::Slope { .. } | Statistic::Bound { .. }
        );
        Some(Comparison {
            profiles,
            criterion: (is_in_units && !is_timed).then_some(part.criterion),
            shift,
            influence: None,
        })
    }
}

fn chosen_values(profiles: &[Profile<'_>]) -> Vec<f64> {
    profiles.iter().map(|it| it.value(it.chosen)).collect()
}

/// Evaluates a test's statistic on the profiles' values.
fn statistic_shift<'a>(
    tuner: &'a Tuner<'a>,
    test: &'a Test,
    profiles: &[Profile<'_>],
    estimate: f64,
) -> Shift<'a> {
    let chosen = chosen_values(profiles);
    let points: Vec<(usize, Axes)> = profiles
        .iter()
        .map(|it| (it.side, it.candidates[it.chosen].point.clone()))
        .collect();
    // A setting without a value never moves, and any constant in its place cancels out.
    let constant = chosen
        .iter()
        .copied()
        .find(|it| !it.is_nan())
        .unwrap_or(f64::NAN);

    let statistic = move |values: &[f64]| {
        let mut sides: Vec<Vec<(&Axes, f64)>> = Vec::new();
        for ((side, point), value) in points.iter().zip(values) {
            sides.resize_with(sides.len().max(side + 1), Vec::new);
            sides[*side].push((point, if value.is_nan() { constant } else { *value }));
        }
        tuner.statistic_at(test, &sides)
    };
    let before = statistic(&chosen);
    let is_ratio = test.statistic.comparison() == Some(Operation::Ratio);
    Box::new(move |values| {
        if is_ratio {
            estimate * (statistic(values) / before - 1.0)
        } else {
            statistic(values) - before
        }
    })
}

/// Takes a statistic in the paper's own code to change by the same factor as the metric that tunes, towards its limit.
fn proportional_shift(profiles: &[Profile<'_>], part: &Part, estimate: f64) -> Shift<'static> {
    let chosen = chosen_values(profiles);
    let [to_low, to_high] = [part.criterion.low, part.criterion.high].map(|it| it - estimate);
    let distance = if to_low.abs() < to_high.abs() {
        to_low
    } else {
        to_high
    };

    Box::new(move |values| {
        // An estimate on its limit is a count or a flag, which has no such factor.
        if distance == 0.0 {
            return 0.0;
        }
        let changes = values
            .iter()
            .zip(&chosen)
            .map(|(new, old)| (new / old - 1.0).abs());
        (estimate * changes.fold(0.0, f64::max)).copysign(distance)
    })
}

/// Returns one part of a one-line claim whose own `tune` chose its settings.
pub(super) fn of_one_line<'a>(
    part: &TunedPart,
    judged: &Part,
    domains: Domains<'a>,
) -> Comparison<'a> {
    let sides = || part.tasks.iter().flat_map(|task| task.iter().enumerate());
    let profiles: Vec<_> = sides()
        .map(|(side, it)| profile_of_side(side, it, domains))
        .collect();
    let chosen = chosen_values(&profiles);
    let per_task = part.tasks.first().map_or(1, Vec::len);
    let estimand_is_median = judged.estimand == Estimand::Median;

    let shift = |centre: fn(&[f64]) -> f64| -> Shift<'static> {
        let signs: Vec<f64> = part
            .tasks
            .iter()
            .map(|task| {
                if task[0].is_higher_better == part.rises_with_lead {
                    1.0
                } else {
                    -1.0
                }
            })
            .collect();
        let subtract = part.difference;
        // A comparison with a number has only one side.
        let difference =
            move |sides: &[f64]| subtract(sides[0], sides.get(1).copied().unwrap_or(0.0));
        let statistic = move |values: &[f64]| {
            let tasks = values.chunks(per_task).zip(&signs);
            let differences = tasks.map(|(sides, sign)| sign * difference(sides));
            centre(&differences.filter(|it| !it.is_nan()).collect::<Vec<_>>())
        };
        let before = statistic(&chosen);
        Box::new(move |values| statistic(values) - before)
    };

    Comparison {
        criterion: (per_task == 1).then_some(judged.criterion),
        shift: shift(if estimand_is_median { median } else { mean }),
        influence: estimand_is_median.then(|| shift(mean)),
        profiles,
    }
}

fn profile_of_side<'a>(side: usize, tuned: &TunedSide, domains: Domains<'a>) -> Profile<'a> {
    let candidates = tuned.settings.iter().map(|setting| {
        let score = summarise(&setting.scores, mean);
        Candidate {
            point: setting.point.clone(),
            score: Some(score),
            value: Some(summarise(&setting.values, mean)),
            // Any divergence rules a setting out, whatever its number of seeds.
            finished: Some(usize::from(score.n == setting.scores.len())),
        }
    });
    Profile {
        candidates: candidates.collect(),
        chosen: tuned.chosen,
        is_maximised: tuned
            .is_higher_score_better
            .unwrap_or(tuned.is_higher_better),
        reads_score: tuned.is_higher_score_better.is_none(),
        side,
        domains,
    }
}

/// Returns the profile of a side in the curve of its target.
pub(super) fn guide_of_side<'a>(
    tuned: &TunedSide,
    is_maximised: bool,
    domains: Domains<'a>,
) -> Profile<'a> {
    let mut guide = profile_of_side(0, tuned, domains).ranked_by_value(is_maximised);
    for (candidate, setting) in guide.candidates.iter_mut().zip(&tuned.settings) {
        candidate.value = Some(summarise(&setting.curves, mean));
        candidate.score = candidate.value;
    }
    guide
}
