//! A sequential search that brackets the step size and then narrows the bracket.
//!
//! With few trials it is far more precise than a fixed design, and it needs only a rough starting
//! point. About half of the trials bracket the step size. The other parameters then move one at a
//! time between neighbouring levels, and the remaining trials refine the step size.

use harness_cell::CellError;

use crate::names::step_size_rank;
use crate::tuning::{Parameter, Range, Trial, best_trial};

/// The levels of a numeric parameter other than the step size, as quantiles of its range.
const QUANTILES: [f64; 5] = [0.1, 0.3, 0.5, 0.7, 0.9];

/// The factor by which the step size moves once it has been bracketed.
const FINE_FACTOR: f64 = 1.6;

/// Step sizes count as equal if their logarithms differ by at most this much.
const LOG_TOLERANCE: f64 = 1e-9;

/// The shorter part of a golden section, (3 − √5)/2.
const GOLDEN_SECTION: f64 = 0.382;

/// Tries `count` settings. The step size starts near the centre of its range, displaced by `jitter`
/// in [0, 1), moves by `factor` at first, and never leaves the range.
pub(crate) fn search(
    parameters: &[Parameter],
    count: usize,
    jitter: f64,
    factor: f64,
    mut error_of: impl FnMut(&[f64]) -> Result<f64, CellError>,
) -> Result<Vec<Trial>, CellError> {
    let mut values = middle(parameters);
    if let Some(Line { index, low, high }) = Line::of(parameters) {
        values[index] = (values[index] * libm::pow(factor, jitter - 0.5)).clamp(low, high);
    }

    let error = error_of(&values)?;
    narrow(
        parameters,
        vec![Trial { values, error }],
        count.div_ceil(2),
        count,
        factor,
        error_of,
    )
}

/// Returns the middle level of each parameter.
pub(crate) fn middle(parameters: &[Parameter]) -> Vec<f64> {
    parameters
        .iter()
        .map(|parameter| levels(&parameter.range))
        .map(|levels| levels[levels.len() / 2])
        .collect()
}

/// Returns the indices of the parameters that can vary, except the step size. They are sorted by name, so that the
/// order of their declaration does not matter.
pub(crate) fn others(parameters: &[Parameter]) -> Vec<usize> {
    let step_size = Line::of(parameters).map(|line| line.index);
    let mut others: Vec<usize> = (0..parameters.len())
        .filter(|&index| Some(index) != step_size && levels(&parameters[index].range).len() > 1)
        .collect();
    others.sort_by_key(|index| &parameters[*index].name);
    others
}

/// Continues a search until it has `count` trials. Those up to number `bracketing` move only the step size, unless
/// the other parameters need them.
pub(crate) fn narrow(
    parameters: &[Parameter],
    mut trials: Vec<Trial>,
    bracketing: usize,
    count: usize,
    factor: f64,
    mut error_of: impl FnMut(&[f64]) -> Result<f64, CellError>,
) -> Result<Vec<Trial>, CellError> {
    let line = Line::of(parameters);
    let others = others(parameters);
    let bracketing = bracketing.min(count.saturating_sub(others.len()));
    let mut evaluate = |values: Vec<f64>| error_of(&values).map(|error| Trial { values, error });

    while let Some((values, is_bracketed)) = line.and_then(|line| line.next(&trials, factor)) {
        if trials.len() >= count || is_bracketed && trials.len() >= bracketing {
            break;
        }
        trials.push(evaluate(values)?);
    }

    // The best step size depends on the other parameters, so it keeps the last trial if there is room.
    let reserved = usize::from(line.is_some() && trials.len() + others.len().max(2) < count);
    let mut turns_without_move = 0;
    for index in others.iter().cycle() {
        if turns_without_move == others.len() || trials.len() + reserved >= count {
            break;
        }
        if let Some(values) = neighbour(&trials, *index, &levels(&parameters[*index].range)) {
            trials.push(evaluate(values)?);
            turns_without_move = 0;
        } else {
            turns_without_move += 1;
        }
    }

    while trials.len() < count
        && let Some((values, _)) = line.and_then(|line| line.next(&trials, FINE_FACTOR))
    {
        trials.push(evaluate(values)?);
    }
    Ok(trials)
}

fn levels(range: &Range) -> Vec<f64> {
    match range {
        Range::Choice(choices) => (0..choices.len()).map(|index| index as f64).collect(),
        _ => QUANTILES.map(|quantile| range.at_quantile(quantile)).into(),
    }
}

/// Returns the best setting with one parameter moved to a neighbouring level that is still untried.
fn neighbour(trials: &[Trial], index: usize, levels: &[f64]) -> Option<Vec<f64>> {
    let mut values = best_trial(trials).values.clone();
    let is_at = |values: &[f64], level: f64| values[index].total_cmp(&level).is_eq();
    let current = levels.iter().position(|level| is_at(&values, *level))?;

    values[index] = [current.wrapping_sub(1), current + 1]
        .into_iter()
        .filter_map(|position| levels.get(position).copied())
        .find(|level| !trials.iter().any(|trial| is_at(&trial.values, *level)))?;
    Some(values)
}

/// A trial's error against the logarithm x of its step size.
#[derive(Clone, Copy)]
struct Point {
    x: f64,
    error: f64,
}

/// The step size's position among the parameters, and its range.
#[derive(Clone, Copy)]
pub(crate) struct Line {
    pub(crate) index: usize,
    pub(crate) low: f64,
    pub(crate) high: f64,
}

impl Line {
    /// Finds the step size by its name, or else takes the first logarithmic range by name.
    pub(crate) fn of(parameters: &[Parameter]) -> Option<Self> {
        let lines = parameters
            .iter()
            .enumerate()
            .filter_map(|(index, parameter)| match parameter.range {
                Range::Log(low, high) => Some(Self { index, low, high }),
                _ => None,
            });
        lines.min_by_key(|line| {
            let name = &parameters[line.index].name;
            (step_size_rank(name).unwrap_or(u8::MAX), name)
        })
    }

    /// Returns whether two trials differ at most in their step size.
    fn connects(self, trial: &Trial, other: &Trial) -> bool {
        trial
            .values
            .iter()
            .zip(&other.values)
            .enumerate()
            .all(|(index, (a, b))| index == self.index || a.total_cmp(b).is_eq())
    }

    fn point(self, trial: &Trial) -> Point {
        Point {
            x: libm::log(trial.values[self.index]),
            error: trial.error,
        }
    }

    /// Returns the points of the trials that differ from `anchor` at most in their step size.
    fn points_through(self, trials: &[Trial], anchor: &Trial) -> Vec<Point> {
        trials
            .iter()
            .filter(|trial| self.connects(trial, anchor))
            .map(|trial| self.point(trial))
            .collect()
    }

    /// Returns what the trials show of the error at other step sizes than the best one's, in ascending order of x.
    fn profile(self, trials: &[Trial], best: &Trial) -> Vec<Point> {
        let mut points = self.points_through(trials, best);

        // Other parameters mostly shift the curve, so the first trials still show its shape.
        if !self.connects(&trials[0], best) {
            let first = self.points_through(trials, &trials[0]);
            let lowest = first
                .iter()
                .fold(f64::INFINITY, |lowest, point| point.error.min(lowest));
            for Point { x, error } in first {
                if error > lowest {
                    let error = error - lowest + best.error;
                    points.push(Point { x, error });
                }
            }
        }

        points.sort_by(|a, b| a.x.total_cmp(&b.x));
        points
    }

    /// Returns the best setting with the next step size to try, and whether the best one is bracketed.
    fn next(self, trials: &[Trial], factor: f64) -> Option<(Vec<f64>, bool)> {
        let best = best_trial(trials);
        let points = self.profile(trials, best);
        // If every trial diverged, the smallest step size is the best guess.
        let centre = if best.error.is_finite() {
            self.point(best)
        } else {
            points[0]
        };
        let below = points.iter().rev().find(|point| point.x < centre.x);
        let above = points.iter().find(|point| point.x > centre.x);

        let (low, high) = (libm::log(self.low), libm::log(self.high));
        // A long march in one direction speeds up.
        let stride = libm::log(factor) * if points.len() > 2 { 1.5 } else { 1.0 };
        let (next, is_bracketed) = match (below, above) {
            (None, _) if centre.error.is_infinite() => (centre.x - 2.0 * stride, false),
            (Some(below), Some(above)) => (interior_point(*below, centre, *above), true),
            (_, None) if centre.x < high - LOG_TOLERANCE => (centre.x + stride, false),
            (None, _) if centre.x > low + LOG_TOLERANCE => (centre.x - stride, false),
            // The best step size is a bound of the range.
            _ => (f64::midpoint(centre.x, below.or(above)?.x), true),
        };
        let next = next.clamp(low, high);

        let mut values = best.values.clone();
        values[self.index] = libm::exp(next).clamp(self.low, self.high);
        let is_new = points
            .iter()
            .all(|point| (point.x - next).abs() > LOG_TOLERANCE);
        is_new.then_some((values, is_bracketed))
    }
}

/// Returns the vertex of the parabola through a bracket, or a golden section of one side if that
/// vertex would teach little: the much longer side, or else the one that ends lower.
fn interior_point(below: Point, best: Point, above: Point) -> f64 {
    let left = best.x - below.x;
    let right = above.x - best.x;
    let left_slope = (below.error - best.error) / left;
    let right_slope = (above.error - best.error) / right;
    let offset = (left_slope * right - right_slope * left) / (2.0 * (left_slope + right_slope));

    // Above the best step size the error rises abruptly, which would pull the vertex too far down.
    let is_smooth = right_slope < 4.0 * left_slope;
    if is_smooth && offset.abs() > 0.15 * left.max(right) {
        return best.x + offset;
    }

    let is_right = right > 1.7 * left || left <= 1.7 * right && above.error < below.error;
    let side = if is_right { right } else { -left };
    best.x + GOLDEN_SECTION * side
}

#[cfg(test)]
mod tests {
    use super::*;

    const PARAMETERS: [Parameter; 2] = [
        Parameter::linear("momentum", 0.0, 1.0),
        Parameter::log("rate", 1e-6, 1e2),
    ];

    /// A valley in log(rate) that diverges at eight times the best rate.
    fn error(values: &[f64], best_rate: f64) -> f64 {
        let distance = libm::log(values[1] / best_rate);
        let error = distance * distance + (values[0] - 0.3).abs();
        if values[1] > 8.0 * best_rate {
            f64::INFINITY
        } else {
            error
        }
    }

    #[test]
    fn eight_trials_come_within_a_factor_of_two_from_seventy_times_too_low_or_high() {
        for step in -20..=20 {
            let best_rate = 1e-2 * libm::pow(70.0, f64::from(step) / 20.0);
            for jitter in [0.0, 0.3, 0.6, 0.99] {
                let error_of = |values: &[f64]| Ok(error(values, best_rate));
                let trials = search(&PARAMETERS, 8, jitter, 4.0, error_of).expect("no failure");
                let ratio = best_trial(&trials).values[1] / best_rate;
                assert_eq!(trials.len(), 8);
                assert!((0.5..2.0).contains(&ratio), "{step}, {jitter}: {trials:?}");
            }
        }
    }

    #[test]
    fn other_parameters_move_to_their_best_level() {
        let error_of = |values: &[f64]| Ok(error(values, 0.02));
        let trials = search(&PARAMETERS, 8, 0.5, 4.0, error_of).expect("no failure");
        assert!((best_trial(&trials).values[0] - 0.3).abs() < 1e-12);
    }

    #[test]
    fn five_settings_all_vary_and_their_order_changes_nothing() {
        let mut parameters = PARAMETERS.to_vec();
        parameters.extend(["z", "beta", "eps"].map(|name| Parameter::linear(name, 0.0, 1.0)));
        let tried = |shift: usize| {
            let (mut rotated, mut tried) = (parameters.clone(), Vec::new());
            rotated.rotate_left(shift);
            let error_of = |values: &[f64]| {
                let mut values = values.to_vec();
                values.rotate_right(shift);
                tried.push(values.clone());
                Ok(error(&values, 0.02) + values[2] - values[3])
            };
            search(&rotated, 8, 0.5, 4.0, error_of).expect("no failure");
            tried
        };
        let first = tried(0);
        for index in 0..5 {
            assert_eq!(tried(index), first);
            assert!(
                first
                    .iter()
                    .any(|it| (it[index] - first[0][index]).abs() > 0.0)
            );
        }
    }

    #[test]
    fn the_search_stays_in_the_range_and_ends_if_nothing_works() {
        for best_rate in [1e-12, 1e9] {
            let error_of = |values: &[f64]| Ok(error(values, best_rate));
            let trials = search(&PARAMETERS, 30, 0.5, 4.0, error_of).expect("no failure");
            assert!(trials.iter().all(|it| (1e-6..=1e2).contains(&it.values[1])));
        }
        let trials = search(&[], 8, 0.5, 4.0, |_| Ok(1.0)).expect("no failure");
        assert_eq!(trials.len(), 1);
    }
}
