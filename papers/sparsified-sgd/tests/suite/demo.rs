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
        harness_testkit::near(&[last("loss", &axes)], &[dense], 1e-9);
    }
}

#[test]
fn error_feedback_lowers_the_loss_for_the_same_bits() {
    let with = |metric, feedback| {
        let axes = [
            ("method", "top-k"),
            ("error-feedback", feedback),
            ("steps", "500"),
        ];
        last(metric, &axes)
    };
    assert!(with("loss", "true") < 0.8 * with("loss", "false"));
    // 500 steps of 7 entries, at 42 bits each.
    let bits = ["true", "false"].map(|feedback| 1e6 * with("megabits", feedback));
    harness_testkit::near(&bits, &[500.0 * 7.0 * 42.0; 2], 1e-6);
}

#[test]
fn a_compressor_of_signs_is_charged_its_own_bits() {
    let bits = 1e6 * last("megabits", &[("method", "top-k-signs"), ("steps", "20")]);
    // Each step sends 7 signs with their indices, and one magnitude.
    harness_testkit::near(&[bits], &[20.0 * (7.0 * 11.0 + 32.0)], 1e-6);
}

#[test]
fn the_default_step_size_beats_a_much_smaller_and_a_much_larger_one() {
    for method in ["top-k", "dense"] {
        let axes = [("method", method), ("steps", "500")];
        for step_size in ["0.5", "32"] {
            let other = last("loss", &[axes[0], axes[1], ("step-size", step_size)]);
            assert!(last("loss", &axes) < other, "{method}, {step_size}");
        }
    }
}
