//! The experiment `demo`.

use harness_testkit::one::run;
use sparsified_sgd::PAPER;

/// Returns the last value of a metric.
fn last(metric: &str, axes: &[(&str, &str)]) -> f64 {
    let curve = &run(&PAPER, "demo", axes).records.curves[metric];
    *curve.values.last().expect("a checkpoint")
}

#[test]
fn top_k_with_all_entries_is_dense_sgd() {
    let dense = last("loss", &[("method", "dense")]);
    for feedback in ["true", "false"] {
        let axes = [
            ("method", "top-k"),
            ("density", "1"),
            ("error-feedback", feedback),
        ];
        harness_testkit::near(&[last("loss", &axes)], &[dense], 1e-12);
    }
}

#[test]
fn error_feedback_lowers_the_loss_for_the_same_bits() {
    let with =
        |metric, feedback| last(metric, &[("method", "top-k"), ("error-feedback", feedback)]);
    assert!(with("loss", "true") < 0.8 * with("loss", "false"));
    // 30 steps of 7 entries, at 42 bits each.
    let bits = ["true", "false"].map(|feedback| 1e6 * with("megabits", feedback));
    harness_testkit::near(&bits, &[30.0 * 7.0 * 42.0; 2], 1e-6);
}
