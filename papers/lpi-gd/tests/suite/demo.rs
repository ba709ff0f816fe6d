//! The experiment `demo`.

use harness_testkit::one::run;
use lpi_gd::PAPER;

fn calls(axes: &[(&str, &str)]) -> f64 {
    let axes = [axes, &[("steps", "2000"), ("condition", "100")]].concat();
    run(&PAPER, "demo", &axes).records.scalars["calls-to-accuracy"]
}

/// Both methods take about the same steps, with 100 and 1,000 calls each.
#[test]
fn interpolation_saves_the_ratio_of_samples_to_nodes() {
    for acceleration in ["none", "nesterov", "similar-triangles", "catalyst"] {
        let of = |method| {
            calls(&[
                ("method", method),
                ("acceleration", acceleration),
                ("grid", "100"),
            ])
        };
        super::close(of("exact") / of("interpolated"), 10.0, 0.1);
    }
}

#[test]
fn a_coarse_grid_never_reaches_the_accuracy() {
    assert!(calls(&[("method", "interpolated"), ("grid", "5")]).is_infinite());
}

#[test]
fn momentum_saves_calls() {
    let of = |acceleration| calls(&[("method", "interpolated"), ("acceleration", acceleration)]);
    assert!(of("none").is_finite() && of("none") > 3.0 * of("nesterov"));
}
