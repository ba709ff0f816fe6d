//! The one rule that judges every repeated figure; section 11 of `docs/methodology.md` states it.
//!
//! Our runs give a band in which the paper's curve should lie if the paper had run our code. [`summarise`] reduces the
//! runs to what a report stores, and [`judge`] compares that with the published values.

use std::collections::BTreeMap;

use crate::interpolation::Scales;
use crate::model::{PublishedPoint, PublishedPoints, Tolerance};
use crate::statistics::{mean, median, standard_deviation, student_t_quantile};

/// The probability that a run of our own code leaves the band at any point of a figure.
const ALPHA: f64 = 0.05;
/// The cap on Student's quantile, without which three runs could miss nothing.
const MAX_T: f64 = 10.0;
/// The number of random runs that a band needs.
pub const MIN_RUNS: usize = 3;
/// The fraction of the height that is added to each side of a band.
const SLACK: f64 = 0.01;
/// The largest gap of a close figure, as a fraction of the height.
const CLOSE: f64 = 0.03;
/// The largest median width of a conclusive band, as a fraction of the height.
pub const WIDE: f64 = 0.25;
/// The smallest height: a difference of natural logarithms, or a fraction of the largest value.
const MIN_HEIGHT: f64 = 0.1;
/// The reading error in x, as a fraction of the published range.
const X_ERROR: f64 = 0.005;
/// Positions that differ by less than this fraction are the same.
const ROUNDING: f64 = 1e-9;

/// One of our runs.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RunCurve {
    /// Its positions and values, ordered by position.
    pub points: Vec<(f64, f64)>,
    /// Whether it has no finite value after its last point.
    pub has_diverged: bool,
}

/// The properties of an experiment that the rule needs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Design {
    /// Whether the published positions have no reading error, as in a table or a bar chart.
    pub has_exact_positions: bool,
    /// Whether each of our positions is a separate setting, so that nothing is known between them.
    pub is_over_settings: bool,
    /// Whether a repeated run would give the same values.
    pub is_deterministic: bool,
}

/// How our runs cover a published position, from the best to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Coverage {
    /// They have a value there.
    Recorded,
    /// It lies between two checkpoints.
    BetweenCheckpoints,
    /// It lies between two settings.
    BetweenSettings,
    /// It lies beyond an end, but within the reading error.
    NearEnd,
    /// It lies further beyond an end.
    Beyond,
}

/// Our runs at one published position. On a logarithmic axis, the values are natural logarithms.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Ours {
    /// How the runs cover the position.
    pub coverage: Coverage,
    /// The number of runs.
    pub runs: usize,
    /// The number of those with a finite value.
    pub finite: usize,
    /// Whether a repeated run would give the same value.
    pub is_deterministic: bool,
    /// The mean of the finite values.
    pub mean: f64,
    /// Their sample standard deviation.
    pub deviation: f64,
    /// The lowest and the highest change of the mean within the reading error in x.
    pub stretch: [f64; 2],
    /// Our nearest positions on both sides, in the units of the file. Beyond an end, both are that end.
    pub neighbour_x: [f64; 2],
    /// The means at those positions.
    pub neighbours: [f64; 2],
    /// The means at x − 1 and x + 1; NaN beyond our runs.
    pub shifted: [f64; 2],
}

impl Ours {
    /// The summary of no runs.
    pub const ABSENT: Self = Self {
        coverage: Coverage::Beyond,
        runs: 0,
        finite: 0,
        is_deterministic: false,
        mean: f64::NAN,
        deviation: f64::NAN,
        stretch: [0.0; 2],
        neighbour_x: [f64::NAN; 2],
        neighbours: [f64::NAN; 2],
        shifted: [f64::NAN; 2],
    };
}

/// Summarises the runs of one series at each of its `positions`. `published` is the whole curve.
pub fn summarise(
    published: &PublishedPoints,
    positions: &[f64],
    design: Design,
    runs: &[RunCurve],
) -> Vec<Ours> {
    let scales = published.picture_scales();
    let all = published.points.iter();
    let width = range(all.map(|point| scaled(point.x, scales.x_log)));
    let x_error = if design.has_exact_positions {
        0.0
    } else {
        X_ERROR * width
    };

    let reader = Reader {
        scales,
        x_error,
        design,
    };
    let summaries = positions.iter().map(|x| reader.summarise(runs, *x));
    summaries.collect()
}

/// Interpolates runs in the scales of the paper's picture.
struct Reader {
    scales: Scales,
    x_error: f64,
    design: Design,
}

/// One run at one position.
struct Sample {
    coverage: Coverage,
    value: f64,
    /// The recorded positions and the scaled values on both sides.
    neighbours: [(f64, f64); 2],
}

impl Reader {
    fn summarise(&self, runs: &[RunCurve], x: f64) -> Ours {
        let position = scaled(x, self.scales.x_log);
        let mut samples: Vec<_> = runs
            .iter()
            .map(|it| (it, self.read(it, position)))
            .collect();

        // Costs and early ends differ between runs, so the majority decides.
        let mut coverages: Vec<Coverage> = samples.iter().map(|(_, it)| it.coverage).collect();
        coverages.sort_unstable();
        let Some(&coverage) = coverages.get(coverages.len() / 2) else {
            return Ours::ABSENT;
        };
        samples.retain(|(_, it)| it.coverage < Coverage::Beyond || coverage == Coverage::Beyond);

        let finite = |number: &dyn Fn(&RunCurve, &Sample) -> f64| -> Vec<f64> {
            let numbers = samples.iter().map(|(run, sample)| number(run, sample));
            numbers.filter(|it| it.is_finite()).collect()
        };
        let values = finite(&|_, sample| sample.value);
        let [before, after] = [-self.x_error, self.x_error].map(|step| {
            mean(&finite(&|run, sample| {
                self.read(run, position + step).value - sample.value
            }))
        });
        let shifted = [x - 1.0, x + 1.0].map(|x| {
            mean(&finite(&|run, _| {
                let sample = self.read(run, scaled(x, self.scales.x_log));
                let is_inside = sample.coverage < Coverage::NearEnd;
                if is_inside { sample.value } else { f64::NAN }
            }))
        });

        Ours {
            coverage,
            runs: samples.len(),
            finite: values.len(),
            is_deterministic: self.design.is_deterministic,
            mean: mean(&values),
            deviation: standard_deviation(&values),
            // `min` and `max` ignore the NaN of a side without finite values.
            stretch: [before.min(after).min(0.0), before.max(after).max(0.0)],
            neighbour_x: [0, 1].map(|side| median(&finite(&|_, it| it.neighbours[side].0))),
            neighbours: [0, 1].map(|side| mean(&finite(&|_, it| it.neighbours[side].1))),
            shifted,
        }
    }

    /// Interpolates a run linearly at a scaled position, and continues it flat beyond its ends.
    fn read(&self, run: &RunCurve, position: f64) -> Sample {
        let Scales { x_log, y_log } = self.scales;
        let sample = |coverage, left: (f64, f64), right: (f64, f64), fraction: f64| {
            let neighbours = [left, right].map(|(x, y)| (x, scaled(y, y_log)));
            let value = neighbours[0].1 + fraction * (neighbours[1].1 - neighbours[0].1);
            Sample {
                coverage,
                value,
                neighbours,
            }
        };
        let at = |coverage, point| sample(coverage, point, point, 0.0);
        let nothing = (f64::NAN, f64::NAN);

        // A logarithmic axis has nothing between 0 and the first positive position.
        let (zeros, points) = run
            .points
            .split_at(run.points.partition_point(|it| x_log && it.0 <= 0.0));
        if let Some(&zero) = zeros.last().filter(|_| position == f64::NEG_INFINITY) {
            return at(Coverage::Recorded, zero);
        }

        let next = points.partition_point(|it| scaled(it.0, x_log) < position);
        let sides = [points[..next].last(), points.get(next)].map(Option::<&_>::copied);
        let distance = |point: (f64, f64)| (scaled(point.0, x_log) - position).abs();
        let is_same = |point: &(f64, f64)| {
            position.is_finite() && distance(*point) <= ROUNDING * position.abs()
        };
        if let Some(point) = sides.into_iter().flatten().find(is_same) {
            return at(Coverage::Recorded, point);
        }

        match sides {
            [Some(left), Some(right)] => {
                let coverage = if self.design.is_over_settings {
                    Coverage::BetweenSettings
                } else {
                    Coverage::BetweenCheckpoints
                };
                let fraction = distance(left) / (distance(left) + distance(right));
                sample(coverage, left, right, fraction)
            }
            [_, None] if run.has_diverged => at(Coverage::Recorded, nothing),
            [Some(end), None] | [None, Some(end)] if distance(end) <= self.x_error => {
                at(Coverage::NearEnd, end)
            }
            [left, right] => at(Coverage::Beyond, left.or(right).unwrap_or(nothing)),
        }
    }
}

/// A published curve, with our runs at each of its points.
#[derive(Clone, Debug)]
pub struct Curve {
    /// The paper's points.
    pub published: PublishedPoints,
    /// Our runs, in the order of the points.
    pub ours: Vec<Ours>,
    /// The number of our runs that one published point averages.
    pub averaged: u32,
    /// The error with which the values were read.
    pub reading_error: Option<Tolerance>,
}

/// The result of a figure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// Every point lies inside the band.
    Matched,
    /// A point lies outside the band, but none by much.
    Close,
    /// A point lies clearly outside the band.
    Missed,
    /// The band is too wide to tell.
    Inconclusive,
    /// No point misses, but one could not be tested.
    Untested,
}

/// The reason why a point could not be tested.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Untested {
    /// Its series has no runs.
    NoRuns,
    /// Its series has too few random runs for a band.
    FewRuns,
    /// It lies beyond our runs.
    Beyond,
    /// It may lie outside the band only because we interpolated.
    Interpolated,
}

/// A published point beside our band.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Comparison {
    /// The mean of our runs in the picture's scale, converted to the units of the file.
    pub ours: f64,
    /// The ends of the band, in the units of the file.
    pub band: [f64; 2],
    /// The width of the band, over the height.
    pub width: f64,
    /// The part of that width which the scatter of our runs causes.
    pub scatter: f64,
    /// The point's distance from our mean, over the height.
    pub difference: f64,
    /// The point's distance outside the band, over the height. It is infinite if most runs diverged.
    pub gap: Result<f64, Untested>,
}

/// The result of a figure, with the numbers that decide it.
#[derive(Clone, Debug, PartialEq)]
pub struct Judgement {
    /// The result.
    pub outcome: Outcome,
    /// The largest gap of a tested point.
    pub gap: f64,
    /// The median width of the band.
    pub width: f64,
    /// The comparison of each point of each curve.
    pub curves: Vec<Vec<Comparison>>,
}

/// Judges a figure, which is all curves with one source.
pub fn judge(figure: &[Curve]) -> Judgement {
    let points = count_points(figure);
    let curves: Vec<_> = figure.iter().map(|curve| curve.compare(points)).collect();

    let all = || curves.iter().flatten();
    let gap = all().filter_map(|it| it.gap.ok()).fold(0.0, f64::max);
    let width = median(&all().map(|it| it.width).collect::<Vec<_>>());
    let outcome = if gap > CLOSE {
        Outcome::Missed
    } else if all().any(|it| it.gap.is_err()) {
        Outcome::Untested
    } else if width > WIDE {
        Outcome::Inconclusive
    } else if gap > 0.0 {
        Outcome::Close
    } else {
        Outcome::Matched
    };
    Judgement {
        outcome,
        gap,
        width,
        curves,
    }
}

/// Returns the number of points of a figure.
pub fn count_points(figure: &[Curve]) -> usize {
    figure.iter().map(|it| it.published.points.len()).sum()
}

impl Curve {
    /// Returns the range of the published values in the picture's scale, or the minimum height if that is more.
    pub fn height(&self) -> f64 {
        let is_log = self.published.picture_scales().y_log;
        let values = || self.published.points.iter().map(|it| scaled(it.y, is_log));
        let unit = if is_log {
            1.0
        } else {
            values().map(f64::abs).fold(0.0, f64::max)
        };
        let height = range(values()).max(MIN_HEIGHT * unit);
        if height > 0.0 { height } else { 1.0 }
    }

    /// Compares each point with our band, in a figure with this number of `points`.
    pub(super) fn compare(&self, points: usize) -> Vec<Comparison> {
        let (is_log, height) = (self.published.picture_scales().y_log, self.height());
        let mut quantiles = BTreeMap::new();
        let mut noise = |ours: &Ours| match ours.finite {
            _ if ours.is_deterministic => 0.0,
            ..MIN_RUNS => f64::INFINITY,
            n => {
                let t = *quantiles.entry(n).or_insert_with(|| {
                    student_t_quantile(1.0 - ALPHA / (2 * points) as f64, (n - 1) as f64).min(MAX_T)
                });
                t * ours.deviation * (1.0 / f64::from(self.averaged) + 1.0 / n as f64).sqrt()
            }
        };

        let pairs = self.published.points.iter().zip(&self.ours);
        let compare = |(point, ours): (&PublishedPoint, &Ours)| {
            let y = scaled(point.y, is_log);
            let misread = scaled(point.y + self.error_of(point), is_log) - y;
            let scatter = noise(ours);
            let half = scatter + misread + SLACK * height;
            let [low, high] = [ours.stretch[0] - half, ours.stretch[1] + half];
            let band = [ours.mean + low, ours.mean + high];

            let outside = (band[0] - y).max(y - band[1]).max(0.0) / height;
            let [left, right] = ours.neighbours;
            let is_between_bands = (left.min(right) - half..=left.max(right) + half).contains(&y);
            Comparison {
                ours: unscaled(ours.mean, is_log),
                band: band.map(|end| unscaled(end, is_log)),
                width: (high - low) / height,
                scatter: 2.0 * scatter / height,
                difference: (y - ours.mean).abs() / height,
                gap: gap(ours, outside, is_between_bands),
            }
        };
        pairs.map(compare).collect()
    }

    /// Returns the reading error of a point plus its error bar, in the units of the file.
    fn error_of(&self, point: &PublishedPoint) -> f64 {
        let reading_error = match self.reading_error {
            None => 0.0,
            Some(Tolerance::Absolute(difference)) => difference,
            Some(Tolerance::Relative(fraction)) => fraction * point.y.abs(),
            Some(Tolerance::Factor(factor)) => (factor - 1.0) * point.y.abs(),
        };
        reading_error + point.error
    }
}

/// Returns the gap of a point that lies this far `outside` the band, unless our runs cannot test it.
fn gap(ours: &Ours, outside: f64, is_between_bands: bool) -> Result<f64, Untested> {
    let has_diverged = 2 * ours.finite < ours.runs;
    let is_outside = outside > 0.0;
    match ours.coverage {
        _ if ours.runs == 0 => Err(Untested::NoRuns),
        Coverage::Beyond => Err(Untested::Beyond),
        Coverage::NearEnd if is_outside || has_diverged => Err(Untested::Beyond),
        _ if has_diverged => Ok(f64::INFINITY),
        _ if ours.finite < MIN_RUNS && !ours.is_deterministic => Err(Untested::FewRuns),
        Coverage::BetweenSettings if is_outside => Err(Untested::Interpolated),
        Coverage::BetweenCheckpoints if is_outside && is_between_bands => {
            Err(Untested::Interpolated)
        }
        _ => Ok(outside),
    }
}

fn scaled(value: f64, is_log: bool) -> f64 {
    if is_log { libm::log(value) } else { value }
}

fn unscaled(value: f64, is_log: bool) -> f64 {
    if is_log { libm::exp(value) } else { value }
}

/// Returns the distance between the smallest and the largest finite value; 0 if there is none.
fn range(values: impl Iterator<Item = f64> + Clone) -> f64 {
    let finite = values.filter(|it| it.is_finite());
    let ends = finite.clone().reduce(f64::min).zip(finite.reduce(f64::max));
    ends.map_or(0.0, |(low, high)| high - low)
}
