//! The interquartile mean and the performance profile of one method, with percentile bootstrap intervals, as in
//! Agarwal et al. (2021).

use harness_core::statistics::quantile;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

const RESAMPLES: usize = 2_000;

/// The unit that a bootstrap resamples, which its intervals cover.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Resampled {
    /// The runs within each task: the stratified bootstrap.
    Seeds,
    /// Whole tasks.
    Tasks,
}

/// Returns the interquartile mean, followed by the fraction of runs above each ascending threshold. Each is an estimate
/// and the ends of its 95 % confidence interval. All tasks weigh the same, whatever their number of runs.
pub(super) fn aggregates(
    tasks: &[Vec<f64>],
    thresholds: &[f64],
    resampled: Resampled,
) -> Vec<[f64; 3]> {
    // The scores are sorted once, and a resample only changes their weights.
    let mut ascending: Vec<(f64, usize)> = tasks.iter().flatten().copied().zip(0..).collect();
    ascending.sort_by(|a, b| a.0.total_cmp(&b.0));

    // The indices of each task's runs, and the weight of one of them.
    let mut strata = Vec::new();
    let mut weights = Vec::new();
    for runs in tasks {
        let weight = 1.0 / (tasks.len() * runs.len()) as f64;
        strata.push((weights.len()..weights.len() + runs.len(), weight));
        weights.extend(runs.iter().map(|_| weight));
    }

    // Each statistic's first value comes from the data, and the others from the resamples.
    let mut samples = vec![Vec::new(); 1 + thresholds.len()];
    record(&ascending, &weights, thresholds, &mut samples);

    let mut rng = ChaCha8Rng::seed_from_u64(0);
    let mut draw = |count: usize| rng.random_range(0..count as u32) as usize;
    for _ in 0..RESAMPLES {
        weights.fill(0.0);
        for (runs, weight) in &strata {
            if resampled == Resampled::Seeds {
                for _ in runs.clone() {
                    weights[runs.start + draw(runs.len())] += weight;
                }
            } else {
                let (runs, weight) = &strata[draw(strata.len())];
                runs.clone().for_each(|run| weights[run] += weight);
            }
        }
        record(&ascending, &weights, thresholds, &mut samples);
    }

    samples
        .iter()
        .map(|sample| {
            let [low, high] = [0.025, 0.975].map(|level| quantile(&sample[1..], level));
            [sample[0], low, high]
        })
        .collect()
}

/// Appends each statistic of the weighted scores to its sample.
fn record(
    ascending: &[(f64, usize)],
    weights: &[f64],
    thresholds: &[f64],
    samples: &mut [Vec<f64>],
) {
    // A whole number of runs is trimmed, as by `scipy.stats.trim_mean`.
    let trimmed = (ascending.len() / 4) as f64 / ascending.len() as f64;

    // The total weight of the scores so far, their trimmed sum, and the index of the next threshold.
    let mut below = 0.0_f64;
    let mut sum = 0.0;
    let mut next = 0_usize;
    for (score, run) in ascending {
        while thresholds
            .get(next)
            .is_some_and(|threshold| threshold < score)
        {
            next += 1;
            samples[next].push((1.0 - below).max(0.0));
        }
        let above = below + weights[*run];
        sum += score * (above.min(1.0 - trimmed) - below.max(trimmed)).max(0.0);
        below = above;
    }

    samples[next + 1..]
        .iter_mut()
        .for_each(|sample| sample.push(0.0));
    samples[0].push(sum / (1.0 - 2.0 * trimmed));
}

#[cfg(test)]
mod tests {
    use super::*;

    fn scores(runs: u32) -> Vec<Vec<f64>> {
        let score = |i: u32, task| {
            0.4 * f64::from((i * i * 37 + i * 11) % 101) / 101.0 + 0.1 * f64::from(task)
        };
        (0..7)
            .map(|task| (0..runs).map(|run| score(5 * task + run, task)).collect())
            .collect()
    }

    /// The references are rliable 1.2.0's. Its random numbers differ, so the limits agree only up to the resampling
    /// error: a tenth of the half-width, or for a profile one run.
    #[test]
    fn estimates_and_intervals_agree_with_rliable() {
        let over_seeds = aggregates(&scores(5), &[0.3, 0.5, 0.7], Resampled::Seeds);
        let over_tasks = aggregates(&scores(1), &[], Resampled::Tasks);
        for (found, expected, tolerance) in [
            (over_seeds[0], [0.496_769_15, 0.460_81, 0.530_85], 0.0035),
            (over_seeds[1], [0.8, 0.714_29, 0.857_14], 0.029),
            (over_seeds[2], [0.485_714_29, 0.4, 0.542_86], 0.029),
            (over_seeds[3], [0.171_428_57, 0.085_71, 0.257_14], 0.029),
            (over_tasks[0], [0.530_495_05, 0.270_50, 0.773_27], 0.025),
        ] {
            assert!((found[0] - expected[0]).abs() < 1e-8, "{found:?}");
            assert!(
                (1..3).all(|end| (found[end] - expected[end]).abs() < tolerance),
                "{found:?}"
            );
        }
    }

    #[test]
    fn a_task_with_more_runs_weighs_no_more() {
        let found = aggregates(
            &[vec![0.0; 2], vec![1.0; 14]],
            &[0.0, 1.0],
            Resampled::Seeds,
        );
        assert!(
            (found[0][0] - 0.5).abs() + (found[1][0] - 0.5).abs() + found[2][0] < 1e-12,
            "{found:?}"
        );
    }
}
