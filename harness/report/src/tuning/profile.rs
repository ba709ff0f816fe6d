//! The candidates of one choice, and what other values could do to the number that a test reads there.

use std::collections::BTreeMap;

use harness_core::Axes;
use harness_core::claims::Criterion;
use harness_core::manifest::Domain;
use harness_formats::summaries::Summary;

use super::number;
use super::reach::{CostLine, Scale, is_clearly_below};
use super::suggest::Grid;

/// The improvement of a metric that deserves a warning even if no claim reads it.
const MATERIAL: f64 = 0.05;

/// The values that the tuned axes of an experiment accept, if any are known.
pub(super) type Domains<'a> = Option<&'a BTreeMap<String, Domain>>;

/// Summarises the finite values. Their `centre` is NaN unless they are the majority.
pub(super) fn summarise(values: &[f64], centre: fn(&[f64]) -> f64) -> Summary {
    let finite: Vec<f64> = values.iter().copied().filter(|it| it.is_finite()).collect();
    let is_majority = 2 * finite.len() > values.len();
    Summary {
        n: finite.len(),
        median: if is_majority {
            centre(&finite)
        } else {
            f64::NAN
        },
        low: finite.iter().copied().fold(f64::NAN, f64::min),
        high: finite.iter().copied().fold(f64::NAN, f64::max),
    }
}

/// One candidate. A part is `None` if the report does not have it.
pub(super) struct Candidate {
    pub(super) point: Axes,
    /// The quantity that ranks the candidates.
    pub(super) score: Option<Summary>,
    /// The quantity that the test reads.
    pub(super) value: Option<Summary>,
    /// The number of finished runs among those by which tuning chose.
    pub(super) finished: Option<usize>,
}

/// The smallest and largest centres of a comparison, from which its metrics' natural limits are inferred.
#[derive(Clone, Copy)]
pub(super) struct Ranges {
    score: [f64; 2],
    value: [f64; 2],
}

impl Ranges {
    pub(super) fn of(profiles: &[Profile<'_>]) -> Self {
        let range = |part: fn(&Candidate) -> Option<Summary>| {
            let candidates = profiles.iter().flat_map(|profile| &profile.candidates);
            let centres = candidates.filter_map(part).map(|summary| summary.median);
            let centres = centres.filter(|centre| centre.is_finite());
            centres.fold([0.0, 0.0], |[low, high]: [f64; 2], it| {
                [low.min(it), high.max(it)]
            })
        };
        Self {
            score: range(|candidate| candidate.score),
            value: range(|candidate| candidate.value),
        }
    }

    /// Widens the range of the values to pass a criterion in their units, which would not ask for the impossible.
    pub(super) fn passing(mut self, criterion: Criterion) -> Self {
        if criterion.low.is_finite() {
            self.value[1] = self.value[1].max(criterion.low.next_up());
        }
        if criterion.high <= 0.0 {
            self.value[0] = f64::NEG_INFINITY;
        }
        self
    }
}

/// The candidates along one numeric axis, with all other axes fixed.
pub(super) struct Section<'a> {
    pub(super) grid: Grid,
    /// In ascending order of the axis.
    pub(super) candidates: Vec<&'a Candidate>,
    /// The index of the candidate through which it runs.
    index: usize,
}

/// Untried values beside the best candidate, and the result that they could give.
#[derive(Clone, Debug)]
pub(super) struct Opening {
    pub(super) axis: String,
    /// Whether they lie beyond the edge of the grid, and not inside it.
    pub(super) is_edge: bool,
    /// Whether they lie beyond an edge at which the score still improves clearly.
    pub(super) is_open_edge: bool,
    /// The values to add.
    pub(super) additions: Vec<f64>,
    /// See [`Grid::excluding`].
    pub(super) range: Option<String>,
    /// The value that the test could then read.
    pub(super) value: f64,
    /// Whether the score clearly falls towards them, and could improve materially.
    pub(super) is_material: bool,
}

/// The candidates among which one setting was tuned.
pub(super) struct Profile<'a> {
    pub(super) candidates: Vec<Candidate>,
    pub(super) chosen: usize,
    /// Whether the highest score wins.
    pub(super) is_maximised: bool,
    /// Whether the test reads the score itself.
    pub(super) reads_score: bool,
    /// 0 for the method, and from 1 for the baselines.
    pub(super) side: usize,
    pub(super) domains: Domains<'a>,
}

impl Profile<'_> {
    /// Ranks the candidates by what the test reads.
    pub(super) fn ranked_by_value(mut self, is_maximised: bool) -> Self {
        for candidate in &mut self.candidates {
            candidate.score = candidate.value;
        }
        Self {
            is_maximised,
            reads_score: true,
            ..self
        }
    }

    /// Returns the axes on which the candidates differ.
    pub(super) fn tuned_axes(&self) -> Vec<String> {
        let first = &self.candidates[0].point;
        let varies = |axis: &&str| {
            let mut points = self.candidates.iter().map(|candidate| &candidate.point);
            points.any(|point| point.get(axis) != first.get(axis))
        };
        first.names().filter(varies).map(str::to_owned).collect()
    }

    /// Returns a candidate's values on those axes.
    pub(super) fn tuned_values(&self, index: usize) -> Axes {
        let axes = self.tuned_axes();
        self.candidates[index]
            .point
            .only(axes.iter().map(String::as_str))
    }

    /// Returns whether there was a choice, but no candidate finished most of its runs.
    pub(super) fn is_lost(&self) -> bool {
        let count = self.candidates.len();
        count > 1 && (0..count).all(|index| self.value(index).is_nan())
    }

    /// Returns the centre of what the test reads at a candidate; NaN if there is none.
    pub(super) fn value(&self, index: usize) -> f64 {
        let centre = self.candidates[index].value.map(|summary| summary.median);
        centre.filter(|it| it.is_finite()).unwrap_or(f64::NAN)
    }

    fn scale(&self, ranges: Ranges) -> Scale {
        let range = if self.reads_score {
            ranges.value
        } else {
            ranges.score
        };
        Scale::new(self.is_maximised, range)
    }

    /// Returns the index of the candidate that is clearly better than the chosen one, or else that of the chosen one.
    pub(super) fn best(&self, ranges: Ranges) -> usize {
        let scale = self.scale(ranges);
        let costs = |index: usize| Some(scale.costs(self.candidates[index].score?));
        let Some(chosen) = costs(self.chosen) else {
            return self.chosen;
        };
        (0..self.candidates.len())
            .filter(|index| !self.value(*index).is_nan())
            .filter_map(|index| Some((index, costs(index)?)))
            .filter(|(_, costs)| is_clearly_below(costs, &chosen))
            .min_by(|a, b| a.1.median.total_cmp(&b.1.median))
            .map_or(self.chosen, |(index, _)| index)
    }

    /// Returns whether tuning has rejected a candidate because more of its runs were lost.
    pub(super) fn is_ruled_out(&self, index: usize) -> bool {
        let finished = |index: usize| self.candidates[index].finished;
        finished(index).is_some() && finished(index) < finished(self.chosen)
    }

    /// Returns the section through a candidate; `None` unless the axis has several numbers there.
    pub(super) fn section(&self, through: usize, axis: &str) -> Option<Section<'_>> {
        let axis_alone = [axis.to_owned()];
        let point = &self.candidates[through].point;
        let others = point.without(&axis_alone);
        let mut line: Vec<(f64, &Candidate)> = self
            .candidates
            .iter()
            .filter(|candidate| candidate.point.without(&axis_alone) == others)
            .filter_map(|candidate| Some((number(&candidate.point, axis)?, candidate)))
            .collect();
        line.sort_by(|a, b| a.0.total_cmp(&b.0));

        let (values, candidates): (Vec<f64>, Vec<&Candidate>) = line.into_iter().unzip();
        let index = candidates.iter().position(|it| it.point == *point)?;
        let domain = self.domains.and_then(|all| all.get(axis).copied());
        let domain = domain.unwrap_or_default();
        (values.len() > 1).then_some(Section {
            index,
            grid: Grid { values, domain },
            candidates,
        })
    }

    /// Returns the openings on both sides of the `best` candidate, along each axis.
    pub(super) fn openings(&self, best: usize, ranges: Ranges) -> Vec<Opening> {
        let scale = self.scale(ranges);
        let Some(score) = self.candidates[best].score else {
            return Vec::new();
        };

        let mut openings = Vec::new();
        for axis in self.tuned_axes() {
            let Some(section) = self.section(best, &axis) else {
                continue;
            };
            let positions = section.grid.positions();
            let scores = section.line(&positions, scale, |candidate| candidate.score);
            for upwards in [false, true] {
                let gain = scores.gain(section.index, upwards);
                let next = scores.next(section.index, upwards);
                let additions = match next {
                    Some(next) => section.grid.after(next.min(section.index)),
                    None => section.grid.beyond(upwards),
                };
                let value = if self.reads_score {
                    Some(scale.improved(score.median, gain))
                } else {
                    section.other_value(&scores, upwards, ranges)
                };

                if gain > 0.0
                    && !additions.is_empty()
                    && let Some(value) = value.filter(|value| !value.is_nan())
                {
                    openings.push(Opening {
                        axis: axis.clone(),
                        is_edge: next.is_none(),
                        is_open_edge: scores.falls_to_edge(section.index, upwards),
                        range: section.grid.excluding(&additions),
                        additions,
                        value,
                        is_material: scores.falls_towards(section.index, upwards)
                            && scale.fraction(score.median, gain) > MATERIAL,
                    });
                }
            }
        }
        openings
    }
}

impl Section<'_> {
    fn line<'p>(
        &self,
        positions: &'p [f64],
        scale: Scale,
        part: fn(&Candidate) -> Option<Summary>,
    ) -> CostLine<'p> {
        let costs = |candidate: &&Candidate| Some(scale.costs(part(candidate)?));
        CostLine {
            positions,
            costs: self.candidates.iter().map(costs).collect(),
        }
    }

    /// Returns what a better score on one side could do to a quantity other than the score.
    ///
    /// The quantity is taken to improve in the direction in which it differs from the worse neighbour. If it keeps
    /// changing that way through the best candidate, it has no optimum there, and moves halfway to a neighbour.
    fn other_value(&self, scores: &CostLine<'_>, upwards: bool, ranges: Ranges) -> Option<f64> {
        let centre = |index: usize| {
            let summary = self.candidates[index].value?;
            Some(summary.median).filter(|it| it.is_finite())
        };
        let own = centre(self.index)?;
        let (steep_side, _, worse) = [false, true]
            .into_iter()
            .filter(|side| scores.falls_towards(self.index, !side))
            .filter_map(|side| {
                let next = scores.next(self.index, side)?;
                Some((side, scores.costs[next]?.median, centre(next)?))
            })
            .max_by(|a, b| a.1.total_cmp(&b.1))?;

        let scale = Scale::new(own > worse, ranges.value);
        let values = self.line(scores.positions, scale, |candidate| candidate.value);
        let is_monotonic = values
            .next(self.index, !steep_side)
            .is_some_and(|next| values.falls_towards(next, !steep_side));
        if is_monotonic {
            Some(own.midpoint(centre(values.next(self.index, upwards)?)?))
        } else {
            Some(scale.improved(own, values.gain(self.index, upwards)))
        }
    }
}
