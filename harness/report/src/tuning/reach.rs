//! Estimates how far a cost could fall between the values of a grid, or beyond its edge.
//!
//! The trend of the values that lead up to a gap is continued into it. Inside the grid, the trends from both sides must
//! allow a fall, which makes the estimate exact for a V and generous for a parabola.

use std::iter::successors;

use harness_formats::summaries::Summary;

/// The distance for which a trend is continued beyond the edge: two decades.
const HORIZON: f64 = 2.0 * std::f64::consts::LN_10;
/// The least distance over which a trend is measured: a factor of 1.35. Closer candidates differ mostly by noise.
const CLOSE: f64 = 0.3;
/// The number of pieces into which a gap is divided to find its lowest point.
const PIECES: u32 = 16;

/// The transformation of a metric into a cost: lower is better, and the metric's natural limit is infinitely far.
#[derive(Clone, Copy, Debug)]
pub(super) enum Scale {
    /// The logarithm of a positive metric that is minimised.
    Loss,
    /// The negative logit of a positive metric that is maximised. Its ceiling is 1, 100 or ∞.
    Score { ceiling: f64 },
    /// The metric itself, with the sign that makes lower better.
    Linear { sign: f64 },
}

impl Scale {
    /// Creates the scale of a metric whose values lie between `lowest` and `highest`.
    pub(super) fn new(is_maximised: bool, [lowest, highest]: [f64; 2]) -> Self {
        /// The rounding error by which a gap such as f(x) − f* falls below 0.
        const ROUNDING: f64 = 1e-12;

        if lowest < -ROUNDING {
            let sign = if is_maximised { -1.0 } else { 1.0 };
            Self::Linear { sign }
        } else if is_maximised {
            let ceiling = [1.0, 100.0].into_iter().find(|ceiling| highest <= *ceiling);
            Self::Score {
                ceiling: ceiling.unwrap_or(f64::INFINITY),
            }
        } else {
            Self::Loss
        }
    }

    fn cost(self, value: f64) -> f64 {
        let log = |distance: f64| libm::log(distance.max(f64::MIN_POSITIVE));
        match self {
            Self::Loss => log(value),
            Self::Score { ceiling } => log(1.0 / value.max(0.0) - 1.0 / ceiling),
            Self::Linear { sign } => sign * value,
        }
    }

    /// Converts a summary of the metric. One without a finite centre costs +∞.
    pub(super) fn costs(self, summary: Summary) -> Summary {
        if !summary.median.is_finite() {
            return Summary::of_one(f64::INFINITY);
        }
        let [a, b] = [summary.low, summary.high].map(|value| self.cost(value));
        Summary {
            n: summary.n,
            median: self.cost(summary.median),
            low: a.min(b),
            high: a.max(b),
        }
    }

    /// Returns the value whose cost is lower by `gain`.
    pub(super) fn improved(self, value: f64, gain: f64) -> f64 {
        let factor = libm::exp(-gain);
        match self {
            Self::Loss => value * factor,
            Self::Score { ceiling } => 1.0 / (factor / value + (1.0 - factor) / ceiling),
            Self::Linear { sign } => value - sign * gain,
        }
    }

    /// Returns a gain as a fraction of the value, or of its distance from the limit.
    pub(super) fn fraction(self, value: f64, gain: f64) -> f64 {
        match self {
            Self::Loss | Self::Score { .. } => -libm::expm1(-gain),
            Self::Linear { .. } => gain / value.abs(),
        }
    }
}

/// Returns whether one candidate's costs are below another's by more than noise.
pub(super) fn is_clearly_below(better: &Summary, worse: &Summary) -> bool {
    // The standard error of a median. The better half of the range is the one that unstable runs do not inflate.
    let error = |costs: &Summary| {
        let n = costs.n as f64;
        1.25 * (costs.median - costs.low) / (n * libm::log(n).max(0.5)).sqrt()
    };
    let lead = worse.median - better.median;

    // Noise that the candidates share widens both ranges, but then the whole range moves by about the same amount.
    let shifts = [lead, worse.low - better.low, worse.high - better.high];
    let is_shifted = shifts.iter().all(|a| shifts.iter().all(|b| 2.0 * a >= *b));
    lead > 0.0
        && (lead.is_infinite()
            || is_shifted
            || lead > 2.0 * libm::hypot(error(better), error(worse)))
}

/// The fall of the cost in the last step before a gap.
#[derive(Clone, Copy)]
struct Trend {
    drop: f64,
    width: f64,
    /// The rate at which the slope grows; `None` if the drop may be noise.
    growth: Option<f64>,
}

impl Trend {
    /// Returns the further fall over a distance.
    fn fall(self, distance: f64) -> f64 {
        match self.growth {
            Some(rate) if rate.abs() > 1e-9 => {
                self.drop * libm::expm1(rate * distance) / -libm::expm1(-rate * self.width)
            }
            _ => self.drop * distance / self.width,
        }
    }

    /// Returns the fall into a gap from whose other side no trend comes. The cost there is higher by `rise`.
    fn fall_alone(self, width: f64, rise: f64) -> f64 {
        // Two ends that nearly tie are more likely on a plateau than equally far from a minimum.
        if rise.abs() < self.drop / 20.0 {
            return 0.0;
        }
        // Between equal ends, a parabola falls by an eighth of the drop, and a V by a half.
        self.fall(width / 2.0).min(self.drop / 4.0 + rise.max(0.0))
    }
}

/// The costs of the candidates along one axis.
#[derive(Debug)]
pub struct CostLine<'a> {
    /// Ascending, and logarithmic for a geometric grid.
    pub positions: &'a [f64],
    /// `None` where the report has no result.
    pub costs: Vec<Option<Summary>>,
}

impl CostLine<'_> {
    /// Returns the index of a candidate's neighbour; `None` at the edge.
    pub(super) fn next(&self, index: usize, upwards: bool) -> Option<usize> {
        let next = index.checked_add_signed(if upwards { 1 } else { -1 })?;
        (next < self.costs.len()).then_some(next)
    }

    /// Returns the distance between two candidates.
    fn distance(&self, a: usize, b: usize) -> f64 {
        (self.positions[a] - self.positions[b]).abs()
    }

    /// Returns the fall in the step that arrives at a candidate, with the index at which it starts.
    fn step(&self, index: usize, upwards: bool) -> Option<(f64, usize)> {
        let behind = successors(self.next(index, !upwards), |it| self.next(*it, !upwards));
        let is_close = |it: usize| self.distance(index, it) < CLOSE;
        let from = behind.reduce(|near, far| if is_close(near) { far } else { near })?;
        let drop = self.costs[from]?.median - self.costs[index]?.median;
        drop.is_finite().then_some((drop, from))
    }

    /// Returns the trend that arrives at a candidate; `None` without two finite costs.
    fn trend(&self, index: usize, upwards: bool) -> Option<Trend> {
        let (drop, from) = self.step(index, upwards)?;
        let width = self.distance(from, index);

        // While a step size is too small, progress is proportional to it, so the slope may grow as fast as the value.
        let growth = match self.step(from, upwards) {
            Some((earlier_drop, start)) if earlier_drop > 0.0 => {
                let earlier_width = self.distance(start, from);
                let ratio = (drop / width) / (earlier_drop / earlier_width);
                (libm::log(ratio) / width.midpoint(earlier_width)).min(1.0)
            }
            _ => f64::from(u8::from(upwards)),
        };
        let is_clear = is_clearly_below(&self.costs[index]?, &self.costs[from]?);
        Some(Trend {
            drop: drop.max(0.0),
            width,
            growth: is_clear.then_some(growth),
        })
    }

    /// Returns whether the cost clearly falls, or stops being infinite, on the way to a candidate.
    pub(super) fn falls_towards(&self, index: usize, upwards: bool) -> bool {
        let previous = self.next(index, !upwards).and_then(|it| self.costs[it]);
        previous
            .zip(self.costs[index])
            .is_some_and(|(from, to)| is_clearly_below(&to, &from))
    }

    /// Returns whether a candidate lies at an edge, and is clearly better than all that are not close to it. Noise seldom
    /// gives that, unlike a lead over the neighbour alone.
    pub fn falls_to_edge(&self, index: usize, upwards: bool) -> bool {
        let Some(own) = self.costs[index].filter(|_| self.next(index, upwards).is_none()) else {
            return false;
        };
        let behind = successors(self.next(index, !upwards), |it| self.next(*it, !upwards));
        let is_far =
            |it: &usize| self.distance(index, *it) >= CLOSE || self.next(*it, !upwards).is_none();
        let mut others = behind
            .filter(is_far)
            .filter_map(|it| self.costs[it])
            .peekable();
        others.peek().is_some() && others.all(|other| is_clearly_below(&own, &other))
    }

    /// Returns how far below a candidate the cost could fall on one side of it.
    pub fn gain(&self, index: usize, upwards: bool) -> f64 {
        let own = self.trend(index, upwards);
        let Some(next) = self.next(index, upwards) else {
            return match own {
                Some(trend) if trend.growth.is_some() => trend.fall(HORIZON),
                Some(trend) => trend.drop,
                None if self.falls_towards(index, upwards) => f64::INFINITY,
                None => 0.0,
            };
        };
        let (Some(near), Some(far)) = (self.costs[index], self.costs[next]) else {
            return 0.0;
        };

        let width = self.distance(index, next);
        let rise = far.median - near.median;
        let gain = match (own, self.trend(next, !upwards)) {
            // A method is often best just before it diverges.
            (Some(own), _) if rise.is_infinite() => own.fall(width),
            (None, _) if rise.is_infinite() => f64::INFINITY,
            (Some(own), Some(other)) => (1..PIECES)
                .map(|piece| width * f64::from(piece) / f64::from(PIECES))
                .map(|x| own.fall(x).min(other.fall(width - x) - rise))
                .fold(0.0, f64::max),
            (Some(own), None) => own.fall_alone(width, rise),
            (None, Some(other)) => other.fall_alone(width, -rise) - rise,
            (None, None) => 0.0,
        };
        gain.max(0.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the gains below and above one of some exact costs at unit distances.
    fn gains(costs: &[f64], index: usize) -> [f64; 2] {
        let positions: Vec<f64> = (0..costs.len()).map(|index| index as f64).collect();
        let line = CostLine {
            positions: &positions,
            costs: costs.iter().map(|it| Some(Summary::of_one(*it))).collect(),
        };
        [false, true].map(|upwards| line.gain(index, upwards))
    }

    #[track_caller]
    fn assert_close(found: [f64; 2], expected: [f64; 2]) {
        let is_close = |index: usize| (found[index] - expected[index]).abs() < 0.01;
        assert!(is_close(0) && is_close(1), "{found:?}");
    }

    #[test]
    fn the_bottom_of_a_v_is_found_and_a_plateau_has_none() {
        let v = [0.0, 1.0, 2.0, 3.0, 4.0, 5.0, 6.0].map(|x: f64| (x - 3.25).abs());
        assert_close(gains(&v, 3), [0.0, 0.25]);
        assert_close(gains(&[9.0, 1.0, 1.0, 1.0, 1.0, 9.0], 2), [0.0, 0.0]);
        assert_close(gains(&[9.0, 1.001, 1.0], 2), [0.0, 0.0]);
    }

    #[test]
    fn a_trend_continues_to_a_divergence_and_beyond_the_edge() {
        assert_close(gains(&[3.0, 2.0, 1.0, f64::INFINITY], 2), [0.0, 1.0]);
        assert_close(gains(&[3.0, 2.0, 1.0], 2), [0.0, HORIZON]);
        // The falls 1, 0.1, 0.01 … add up to little.
        assert_close(gains(&[2.1, 1.1, 1.0], 2), [0.15, 0.011]);
    }

    #[test]
    fn an_edge_is_open_only_if_it_clearly_beats_the_whole_grid() {
        let is_open = |medians: [f64; 3]| {
            let costs = medians.map(|median| Summary {
                n: 5,
                median,
                low: median - 1.0,
                high: 2.0 * median + 1.0,
            });
            let line = CostLine {
                positions: &[0.0, 1.0, 2.0],
                costs: costs.map(Some).to_vec(),
            };
            line.falls_to_edge(2, true)
        };
        assert!(is_open([9.0, 5.0, 1.0]));
        assert!(!is_open([0.9, 5.0, 1.0]));
        assert!(!is_open([9.0, 1.0, 1.0]));
    }

    #[test]
    fn noise_is_no_trend_unless_the_candidates_share_it() {
        let costs = |low, median, high| Summary {
            n: 10,
            median,
            low,
            high,
        };
        let worse = costs(-1.0, 0.0, 1.0);
        assert!(!is_clearly_below(&costs(-0.8, -0.1, 1.2), &worse));
        assert!(is_clearly_below(&costs(-1.1, -0.1, 0.9), &worse));
        assert!(is_clearly_below(&costs(-3.0, -2.0, 5.0), &worse));
    }
}
