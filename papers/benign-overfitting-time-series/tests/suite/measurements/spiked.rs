//! The interpolator's risk, its ratios to independent data, and their slopes.

use benign_overfitting_time_series::PAPER;
use harness_numerics::kernels::dot;
use harness_numerics::spectrum::symmetric_eigenvalues;
use harness_testkit::{Cells, Metrics};
use libm::{log2, pow};

use super::design::{Design, Problem, SPIKE_DRAWS, Setting, TAIL_DRAWS, axes, correlations};

/// Returns ‖XᵀX/n − I‖ for the standardised spikes.
fn covariance_error(Design { columns, variances }: &Design) -> f64 {
    let n = columns[0].len() as f64;
    let entry = |i: usize, j: usize| {
        dot(&columns[i], &columns[j]) / (n * (variances[i] * variances[j]).sqrt())
    };
    let covariance: Vec<f64> = (0..25).map(|index| entry(index / 5, index % 5)).collect();
    let values = symmetric_eigenvalues(&covariance, 5).expect("finite");
    f64::max(1.0 - values[0], values[4] - 1.0)
}

/// Means over all draws at one length.
#[derive(Default)]
struct Means {
    bias: f64,
    geometric_bias: f64,
    variance: f64,
    risk: f64,
    variance_on_spikes: f64,
    risk_with_alternating_noise: f64,
    covariance_error: f64,
}

impl Means {
    fn of(cells: &Cells, problem: &Problem) -> Self {
        let Problem { target, noise, .. } = problem;
        let weight = 1.0 / (TAIL_DRAWS * SPIKE_DRAWS) as f64;
        let mut means = Self {
            geometric_bias: 1.0,
            ..Self::default()
        };
        for draw in 0..TAIL_DRAWS * SPIKE_DRAWS {
            let mut design = problem.design(cells, draw / SPIKE_DRAWS, draw % SPIKE_DRAWS);
            let [bias, variance] = design.risks(target, noise);
            means.bias += weight * bias;
            means.geometric_bias *= pow(bias, weight);
            means.variance += weight * variance;
            means.risk += weight * (bias + variance);
            means.covariance_error += weight * covariance_error(&design);

            let [_, alternating] = design.risks(target, &format!("alt:{noise}"));
            means.risk_with_alternating_noise += weight * (bias + alternating);
            design.variances[5..].fill(0.0);
            means.variance_on_spikes += weight * design.risks(target, noise)[1];
        }
        means
    }
}

/// Returns Σ tr(ΞᵢΥ)/n², after applying `transform` to the entries of Υ.
fn coherence(problem: &Problem, transform: fn(f64) -> f64) -> f64 {
    let n = problem.n;
    let noise: Vec<f64> = correlations(&problem.noise, n)
        .into_iter()
        .map(transform)
        .collect();
    let traces = problem
        .spikes
        .iter()
        .map(|spike| dot(&correlations(spike, n), &noise));
    traces.sum::<f64>() / (n * n) as f64
}

/// Asserts the metrics that describe the longest series.
fn assert_longest(run: &Metrics, n: usize, dependent: &Means, independent: &Means) {
    let bias_ratio = dependent.geometric_bias / independent.geometric_bias;
    let variance_ratio = dependent.variance / independent.variance;
    run.assert("risk-ratio", dependent.risk / independent.risk);
    run.assert("bias-ratio", bias_ratio);
    run.assert("variance-ratio", variance_ratio);
    run.assert("bias-over-variance", bias_ratio / variance_ratio);
    run.assert("bias-gap", (1.0 - bias_ratio).abs());
    run.assert("variance-gap", (1.0 - variance_ratio).abs());

    run.assert("level", n as f64 * dependent.variance);
    run.assert(
        "alternation-ratio",
        dependent.risk / dependent.risk_with_alternating_noise,
    );
    run.assert("bias-share", dependent.bias / dependent.risk);
    run.assert(
        "bias-rise",
        (dependent.bias - independent.bias) / independent.risk,
    );
    run.assert(
        "variance-rise",
        (dependent.variance - independent.variance) / independent.risk,
    );
}

/// Asserts all metrics of a cell with two or three lengths.
fn assert_cell(setting: Setting, lengths: &[usize]) {
    let cells = Cells::new(&PAPER).with_tolerance(1e-7, 1e-9);
    let last = lengths.len() - 1;
    let steps = &[1, 2, 3][..=last];
    let axes = format!(
        "{} shortest={} lengths={}",
        axes(setting),
        lengths[0],
        lengths.len()
    );
    let run = cells.run("spiked", &axes, steps);

    let mut ratios = Vec::new();
    for (&step, &n) in steps.iter().zip(lengths) {
        let problem = Problem::new(&cells, setting, n);
        let white = Problem::new(&cells, ["white/white/white", setting[1], setting[2]], n);
        let (dependent, independent) = (Means::of(&cells, &problem), Means::of(&cells, &white));

        run.assert_at(step, "samples", n as f64);
        run.assert_at(step, "risk", dependent.risk);
        run.assert_at(step, "variance", dependent.variance);
        run.assert_at(
            step,
            "law",
            coherence(&problem, |x| x) + n as f64 / problem.p as f64,
        );
        run.assert_at(
            step,
            "relative-variance",
            dependent.variance / independent.variance,
        );
        run.assert_at(
            step,
            "relative-bias",
            dependent.geometric_bias / independent.geometric_bias,
        );
        if n == lengths[last] {
            assert_longest(&run, n, &dependent, &independent);
        }

        ratios.push([
            ("excess-slope", dependent.risk / independent.risk),
            (
                "variance-excess-slope",
                dependent.variance / independent.variance,
            ),
            (
                "deviation-excess-slope",
                dependent.covariance_error / independent.covariance_error,
            ),
            (
                "coherence-excess-slope",
                dependent.variance_on_spikes / coherence(&problem, f64::abs),
            ),
            (
                "alternation-slope",
                dependent.risk / dependent.risk_with_alternating_noise,
            ),
        ]);
    }
    run.assert("first-bias-ratio", run.value_at(1, "relative-bias"));

    // The least-squares slope of up to three equally spaced points depends only on the outer two.
    for ((metric, shortest), (_, longest)) in ratios[0].into_iter().zip(ratios[last]) {
        run.assert(metric, log2(longest / shortest) / last as f64);
    }
}

#[test]
fn shared_long_memory_matches_the_naive_fit() {
    assert_cell(["FI:0.4/white/FI:0.3", "square", ""], &[9, 18, 36]);
}

#[test]
fn memory_that_all_series_share_changes_neither_bias_nor_variance() {
    let shared = [("processes", "FI:0.4/FI:0.4/FI:0.4")];
    let run = harness_testkit::one::run(&PAPER, "rates", &shared);
    for gap in ["bias-gap", "variance-gap"] {
        assert!(run.records.scalars[gap] <= 1e-8, "{gap}");
    }
}

#[test]
fn random_short_memories_match_the_naive_fit() {
    assert_cell(["short/short/short", "power-1.5", "one"], &[10, 20]);
}

#[test]
fn random_long_memories_with_alternating_noise_match_the_naive_fit() {
    assert_cell(["long/long/alt:long", "square", "one"], &[9, 18]);
}

#[test]
fn a_degenerate_tail_of_large_variance_matches_the_naive_fit() {
    assert_cell(["AR:0.9/MA:-1/white", "square", "root"], &[9, 18]);
}

#[test]
fn growing_memory_in_few_dimensions_matches_the_naive_fit() {
    assert_cell(["growing/white/growing", "double", "one"], &[9, 18]);
}

#[test]
fn the_excess_slope_is_a_least_squares_fit_to_all_lengths() {
    let cells = Cells::new(&PAPER);
    let [dependent, independent] =
        ["FI:0.45/FI:0.1/FI:0.4", "white/white/white"].map(|processes| {
            let axes = axes([processes, "square", "one"]) + " shortest=8 lengths=4";
            cells.run("spiked", &axes, &[1, 2, 3, 4])
        });
    let slope = |run: &Metrics| {
        let logarithms = [1, 2, 3, 4].map(|step| log2(run.value_at(step, "risk")));
        dot(&[-0.3, -0.1, 0.1, 0.3], &logarithms)
    };

    let excess = slope(&dependent) - slope(&independent);
    dependent.assert("excess-slope", excess);
    dependent.assert_at(4, "rate-change", excess);
    dependent.assert_at(4, "memory", 0.45 + 0.4 - 2.0 * 0.1 - 0.5);
}
