//! The three series of the page's figure of the interpolation.

use harness_testkit::near;

use super::problems::Problem;
use super::replacements::nodes;

#[test]
fn the_figure_shows_the_gradients_and_their_interpolation() {
    let problem = Problem::line("varied", 100.0);
    let gradient = |points: &[(Vec<f64>, f64)]| {
        let objective = problem.surrogate(points);
        objective.gradient(&objective.origin())[0]
    };
    let mut samples: Vec<f64> = problem.data.iter().map(|(x, _)| x[0]).collect();
    samples.sort_by(f64::total_cmp);
    let grid: Vec<f64> = (1..=20).map(|node| f64::from(node) / 20.0).collect();

    for (shown, points) in [
        ("at-samples", &samples),
        ("fit", &samples),
        ("at-nodes", &grid),
    ] {
        let run = problem.run("idea", &format!("shown={shown} per-axis=20 degree=3"));
        let curves = &run.records.curves;
        near(&curves["feature"].values, points, 1e-12);
        assert_eq!(curves["gradient"].values.len(), points.len());

        for (x, found) in points.iter().zip(&curves["gradient"].values) {
            let point = [(vec![*x], 1.0)];
            let expected = match shown {
                "fit" => gradient(&nodes(&point, 1, 20, 3)),
                _ => gradient(&point),
            };
            // The fit is rounded to five decimals.
            assert!((found - expected).abs() < 6e-6, "{shown} at {x}");
        }
    }
}
