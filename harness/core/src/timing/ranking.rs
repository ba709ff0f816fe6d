//! Ranks the solvers of each problem by their time to a target.

use std::collections::{BTreeMap, BTreeSet};

use super::doubt::shifted;
use crate::axes::Axes;
use crate::model::{ExperimentSpec, Seconds, Target};
use crate::run::{Outcome, Run};
use crate::statistics::{median, median_interval, median_is_bounded};

const LEVEL: f64 = 0.95;

/// The ranking criterion of a timed experiment, and the settings that compete.
#[derive(Clone, Debug)]
pub struct Ranking {
    /// The experiment's first target in seconds.
    pub target: Target,
    /// The axes that define a problem. The others distinguish its solvers.
    pub problem: Vec<String>,
}

/// The result of a solver that has reached the target.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Place {
    /// Its best and its worst possible rank, which differ in a tie. The best is one more than the number of solvers
    /// that are certainly faster.
    pub ranks: [u32; 2],
    /// The number of rounds or replicates that it shares with the fastest solver.
    pub pairs: usize,
    /// The median of its time divided by that of the fastest solver, and the ends of its interval.
    pub ratio: [f64; 3],
}

/// One run's time to the target, which is infinite if it did not arrive.
#[derive(Clone, Copy)]
struct Time {
    measured: f64,
    /// The limits that its checkpoints give.
    recorded: [f64; 2],
    /// The same, with the time that cannot be attributed.
    possible: [f64; 2],
}

/// A solver's times, by round or replicate.
type Times = BTreeMap<u32, Time>;

impl Ranking {
    /// Returns `None` unless the experiment is timed, has a target, and has several methods among these points.
    pub fn of(spec: &ExperimentSpec, points: &[&Axes]) -> Option<Self> {
        let target = spec.timed_targets().next()?.clone();
        let method = method_axis(spec, points)?;
        let methods_at = |points: &mut dyn Iterator<Item = &&Axes>| {
            let methods = points.map(|point| point.get(method));
            methods.collect::<BTreeSet<_>>().len()
        };
        let methods = methods_at(&mut points.iter());

        // An axis is a hyperparameter if it is tuned, or if no value of it is common to all methods.
        let is_common = |axis: &str| {
            let values: BTreeSet<_> = points.iter().filter_map(|it| it.get(axis)).collect();
            values.into_iter().any(|value| {
                methods_at(&mut points.iter().filter(|it| it.get(axis) == Some(value))) == methods
            })
        };
        let is_tuned = |axis: &str| {
            spec.tuning
                .iter()
                .flat_map(|it| &it.axes)
                .any(|it| it == axis)
        };
        let axes = spec.axis_names().into_iter();
        let problem = axes.filter(|axis| !is_tuned(axis) && is_common(axis));
        (spec.seconds == Seconds::Timed && methods > 1).then(|| Self {
            target,
            problem: problem.map(str::to_owned).collect(),
        })
    }

    /// Returns the problem that a grid point solves.
    pub fn problem_of(&self, point: &Axes) -> Axes {
        point.only(self.problem.iter().map(String::as_str))
    }

    /// Returns the place of each setting whose median run arrives. Runs with the same replicate number are paired.
    pub fn places<'a>(
        &self,
        spec: &ExperimentSpec,
        settings: impl IntoIterator<Item = (&'a Axes, &'a [&'a Run])>,
    ) -> BTreeMap<&'a Axes, Place> {
        let mut problems: BTreeMap<Axes, Vec<(f64, &Axes, Times)>> = BTreeMap::new();
        for (point, runs) in settings {
            let time = |run: &&Run| Some((run.cell.replicate, self.time(spec, run)?));
            let times: Times = runs.iter().filter_map(time).collect();
            let typical = median(&times.values().map(|it| it.measured).collect::<Vec<_>>());
            if typical.is_finite() {
                let solvers = problems.entry(self.problem_of(point)).or_default();
                solvers.push((typical, point, times));
            }
        }

        let mut places = BTreeMap::new();
        for mut solvers in problems.into_values() {
            solvers.sort_by(|a, b| a.0.total_cmp(&b.0));
            // Paired ratios are far steadier than the medians of the times, so they choose the fastest solver.
            let reference = solvers[0].2.clone();
            let ratio = |times: &Times| median(&measured_ratios(times, &reference));
            solvers.sort_by(|a, b| ratio(&a.2).total_cmp(&ratio(&b.2)));
            let times: Vec<&Times> = solvers.iter().map(|(.., times)| times).collect();
            for (index, (_, point, _)) in solvers.iter().enumerate() {
                places.insert(*point, place(&times, index));
            }
        }
        places
    }

    /// Returns `None` if the run was not timed.
    fn time(&self, spec: &ExperimentSpec, run: &Run) -> Option<Time> {
        let target = &self.target;
        let arrival = |run: &Run| target.arrival(&run.outcome, &run.records, target.stays);
        let own = arrival(run);
        if matches!(run.outcome, Outcome::Diverged { .. }) || own?.value.is_nan() {
            let never = [f64::INFINITY; 2];
            return Some(Time {
                measured: f64::INFINITY,
                recorded: never,
                possible: never,
            });
        }
        let own = own?;
        let [shortest, longest] = [false, true].map(|it| arrival(&shifted(spec, run, it)));
        Some(Time {
            measured: own.value,
            recorded: [own.earliest, own.latest],
            possible: [shortest?.earliest, longest?.latest],
        })
    }
}

/// Returns the axis that names the solvers: `method`, or else the only axis of words that varies, or else the one whose
/// values have the colours in a figure.
fn method_axis<'a>(spec: &'a ExperimentSpec, points: &[&Axes]) -> Option<&'a str> {
    let mut axes = spec.axis_names();
    if axes.contains(&"method") {
        return Some("method");
    }
    axes.retain(|axis| {
        let words = points.iter().map(|point| point.get(axis)?.as_text());
        let words: Option<BTreeSet<&str>> = words.collect();
        words.is_some_and(|words| words.len() > 1)
    });
    let colours = spec.figures.iter().filter_map(|it| it.series.first());
    let mut colours = colours.map(String::as_str);
    match axes[..] {
        [only] => Some(only),
        _ => colours.find(|axis| axes.contains(axis)),
    }
}

/// Returns the place of one of a problem's solvers, of which the first is the fastest.
fn place(solvers: &[&Times], index: usize) -> Place {
    let own = solvers[index];
    let beats = |one: &Times, other: &Times| interval(other, one, |time| time.possible)[0] > 1.0;
    let faster = solvers.iter().filter(|other| beats(other, own)).count();
    let slower = solvers.iter().filter(|other| beats(own, other)).count();
    let measured = measured_ratios(own, solvers[0]);
    let [low, high] = match index {
        0 => [1.0; 2],
        _ => interval(own, solvers[0], |time| time.recorded),
    };
    Place {
        ranks: [1 + faster, solvers.len() - slower].map(|rank| rank as u32),
        pairs: measured.len(),
        ratio: [median(&measured), low, high],
    }
}

fn measured_ratios(one: &Times, other: &Times) -> Vec<f64> {
    ratios(one, other, 1.0, |a, b| a.measured / b.measured)
}

/// Returns a ratio for each pair of runs. That of two runs that both did not arrive is `undefined`.
fn ratios(
    one: &Times,
    other: &Times,
    undefined: f64,
    ratio: impl Fn(Time, Time) -> f64,
) -> Vec<f64> {
    let pairs = one.iter();
    let ratios = pairs.filter_map(|(key, time)| Some(ratio(*time, *other.get(key)?)));
    ratios
        .map(|it| if it.is_nan() { undefined } else { it })
        .collect()
}

/// Returns the confidence interval of the median ratio of two solvers, wherever each time lies within its `limits`. Too
/// few pairs give their range.
fn interval(one: &Times, other: &Times, limits: fn(Time) -> [f64; 2]) -> [f64; 2] {
    let lows = ratios(one, other, 0.0, |a, b| limits(a)[0] / limits(b)[1]);
    let highs = ratios(one, other, f64::INFINITY, |a, b| {
        limits(a)[1] / limits(b)[0]
    });
    if median_is_bounded(lows.len(), LEVEL) {
        return [
            median_interval(&lows, LEVEL).low,
            median_interval(&highs, LEVEL).high,
        ];
    }
    [
        lows.into_iter().reduce(f64::min).unwrap_or(0.0),
        highs.into_iter().reduce(f64::max).unwrap_or(f64::INFINITY),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns six rounds on a machine whose speed varies by a factor of six. A checkpoint may be `late` by a factor.
    fn rounds(seconds: f64, late: f64, first_call: f64) -> Times {
        let time = |round: u32| {
            let measured = seconds * f64::from(round);
            Time {
                measured,
                recorded: [measured / late, measured],
                possible: [measured / late, measured + first_call],
            }
        };
        (1..=6).map(|round| (round, time(round))).collect()
    }

    fn ranks(solvers: &[Times]) -> Vec<[u32; 2]> {
        let solvers: Vec<&Times> = solvers.iter().collect();
        (0..solvers.len())
            .map(|it| place(&solvers, it).ranks)
            .collect()
    }

    #[test]
    fn the_speed_of_a_round_cancels() {
        let [fast, slow] = [4.0, 5.0].map(|seconds| rounds(seconds, 1.0, 0.0));
        let expected = Place {
            ranks: [2, 2],
            pairs: 6,
            ratio: [1.25; 3],
        };
        assert_eq!(place(&[&fast, &slow], 1), expected);
    }

    #[test]
    fn solvers_tie_if_a_checkpoint_or_a_first_call_could_reverse_them() {
        let exact = |seconds| rounds(seconds, 1.0, 0.0);
        let tie = [[1, 2], [1, 2], [3, 3]];
        assert_eq!(ranks(&[exact(4.0), exact(4.0), exact(9.0)]), tie);
        assert_eq!(ranks(&[exact(4.0), rounds(5.0, 2.0, 0.0), exact(9.0)]), tie);
        assert_eq!(ranks(&[rounds(4.0, 1.0, 2.0), exact(5.0), exact(9.0)]), tie);

        // A doubtful solver ties with two others, whose own order is certain.
        assert_eq!(
            ranks(&[rounds(4.0, 1.0, 100.0), exact(5.0), exact(9.0)]),
            [[1, 3], [1, 2], [2, 3]]
        );
    }
}
