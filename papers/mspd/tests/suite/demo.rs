//! The experiment `demo`.

use harness_testkit::one::run;
use mspd::PAPER;

/// Returns the last value of a metric.
fn last(metric: &str, axes: &[(&str, &str)]) -> f64 {
    let curve = &run(&PAPER, "demo", axes).records.curves[metric];
    *curve.values.last().expect("a checkpoint")
}

#[test]
fn mspd_is_more_accurate_than_descent_on_a_path() {
    let error = |method| last("error", &[("method", method), ("time", "5000")]);
    assert!(error("mspd") < 0.5 * error("descent"));
}

#[test]
fn every_graph_takes_any_number_of_nodes() {
    let graphs = "complete cycle path star grid barbell erdos-renyi expander";
    for graph in graphs.split(' ') {
        for nodes in ["3", "7"] {
            // The starting point has the loss 1, and the minimum is 0.09.
            let error = last("error", &[("graph", graph), ("nodes", nodes)]);
            assert!((0.0..0.5).contains(&error), "{graph}, {nodes}: {error}");
        }
    }
}

#[test]
fn a_checkpoint_equals_the_end_of_a_shorter_run() {
    for method in ["mspd", "descent"] {
        let long = run(&PAPER, "demo", &[("method", method), ("time", "2000")]);
        let halfway = long.records.curves["error"].values[1];
        let short = last("error", &[("method", method), ("time", "1000")]);
        assert_eq!(halfway.to_bits(), short.to_bits());
    }
}
