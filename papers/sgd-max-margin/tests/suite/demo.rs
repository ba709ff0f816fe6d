//! The experiment `demo`.

use harness_testkit::one::run;
use sgd_max_margin::PAPER;

/// Returns the last value of a metric.
fn last(metric: &str, axes: &[(&str, &str)]) -> f64 {
    let curve = &run(&PAPER, "demo", axes).records.curves[metric];
    *curve.values.last().expect("a checkpoint")
}

#[test]
fn the_methods_share_their_first_epoch() {
    let loss = |method| last("loss", &[("method", method), ("epochs", "1")]);
    harness_testkit::near(&[loss("constant")], &[loss("decaying")], 1e-15);
}

#[test]
fn a_fixed_learning_rate_gives_the_lower_loss_and_separates_the_data() {
    for sampling in ["with-replacement", "reshuffled"] {
        let of = |metric, method| last(metric, &[("method", method), ("sampling", sampling)]);
        assert!(of("loss", "constant") < 0.5 * of("loss", "decaying"));
        assert!((0.5..=1.0).contains(&of("margin", "constant")));
    }
}
