//! Invalid axis values and invalid user tables.

use harness_cell::Outcome;
use harness_testkit::one::{point, refuses_nonsense, run};
use lpi_gd::PAPER;
use lpi_gd::fast::interpolation::{Grid, GridError};
use lpi_gd::problems::points::Points;

#[test]
fn axes_take_no_nonsense() {
    const COUNT: &[f64] = &[0.0, -1.0, 2.5, 1e300];
    const POSITIVE: &[f64] = &[0.0, -1.0, 1e-310];
    refuses_nonsense(
        &PAPER,
        &[
            ("budget", COUNT),
            ("clusters", &[-1.0, 2.5, 1001.0]),
            ("coarsest", &[1.0, -1.0, 2.5, 1e8]),
            ("condition", &[1.0, 0.0, -1.0, 1e7, 1e300]),
            ("degree", &[-1.0, 0.5, 10.0]),
            ("dimension", &[0.0, -1.0, 1.5, 4.0]),
            ("finest", &[1.0, -1.0, 2.5, 3.0, 1e8]),
            ("grid", &[4.0, -1.0, 5.5, 1e8]),
            ("grid-factor", &[0.0, -1.0, 1e-310, 1e-3, 1e7]),
            ("margin", &[0.0, -0.1, 0.5, 1.0]),
            ("max-steps", COUNT),
            ("momentum", &[-1.0]),
            ("parameters", &[0.0, -2.0, 3.0, 2.5, 1e6]),
            ("per-axis", &[1.0, -1.0, 2.5, 1e8]),
            ("ratio", &[1.0, 0.0, -1.25, 1e-310]),
            ("samples", &[1.0, -1.0, 2.5, 1e300]),
            ("smoothness", POSITIVE),
            ("step-size", POSITIVE),
            ("steps", COUNT),
            ("subsets", &[0.0, -1.0, 2.5, 1e6]),
            ("target", POSITIVE),
        ],
    );
}

/// Returns the validation error for some axes, or `None` if they are valid.
fn refusal(experiment: &str, axes: &[(&str, &str)]) -> Option<String> {
    let runs = if experiment == "plane-grids" {
        "nodes"
    } else {
        "race"
    };
    let runner = PAPER.runner(runs).expect("the code has it");
    let refusal = (runner.validate)(&point(&PAPER, experiment, axes), None);
    refusal.err().map(|error| error.to_string())
}

#[test]
fn axes_that_do_not_go_together_are_refused() {
    for (experiment, axes, says) in [
        ("plane-grids", "degree=3 coarsest=4", "coarsest`: 4 nodes"),
        ("plane-grids", "dimension=3 finest=300", "finest`: 2"),
        (
            "race",
            "loss=coordinate data=clusters",
            "loss`: this loss does not support this value of `data`",
        ),
        ("race", "loss=coordinate grid-factor=2e3", "grid-factor`: "),
        (
            "race",
            "method=gd momentum-for=10",
            "momentum-for`: applies only if `method`",
        ),
        ("race", "data=file:/none.csv", "data`: `/none.csv`: "),
        ("photographs", "samples=273281", "samples`: 273281 is"),
    ] {
        let pairs = axes.split(' ').filter_map(|axis| axis.split_once('='));
        let text = refusal(experiment, &pairs.collect::<Vec<_>>());
        let text = text.expect("they do not go together");
        assert!(text.starts_with(&format!("axis `{says}")), "{text}");
    }
}

#[test]
fn points_outside_the_cube_and_no_points_are_refused() {
    assert_eq!(Points::new(1, vec![]), None);
    assert_eq!(Points::new(1, vec![0.5, 1.5]), None);
    assert_eq!(Points::new(2, vec![0.5, f64::NAN]), None);
    assert_eq!(Points::new(2, vec![0.5]), None);
    assert_eq!(Points::new(0, vec![]), None);
    assert!(Points::new(1, vec![0.0, 1.0]).is_some());
    assert_eq!(Grid::new(9, 5, 1), Err(GridError::Unsupported));
    assert_eq!(Grid::new(12, 1, 10), Err(GridError::Unsupported));
    assert_eq!(Grid::new(216, 3, 1), Err(GridError::TooManyNodes(216)));
}

#[test]
fn a_users_table_is_used_whole_or_not_at_all() {
    let _notes = harness_testkit::capture_file_notes();
    let folder = harness_testkit::tempfile::tempdir().expect("a folder");
    let path = folder.path().join("own.csv");
    let row = |i: usize| format!("{},{}\n", i % 50, (i * 7) % 11);
    std::fs::write(&path, (0..500).map(row).collect::<String>()).expect("written");
    let data = format!("file:{}", path.display());
    for samples in ["100", "499", "501", "10000"] {
        let axes = [("data", &*data), ("samples", samples)];
        let text = refusal("race", &axes).expect("another number of rows");
        let says = format!("axis `samples`: {samples} is not the number of rows of");
        assert!(text.starts_with(&says) && text.ends_with(": 500"), "{text}");
    }
    // Its two columns make a grid of m² nodes, and the last one may be the label.
    for loss in ["fitted", "coordinate"] {
        let mut axes = vec![("data", &*data), ("samples", "500"), ("loss", loss)];
        axes.extend([
            ("method", "lpi-agd"),
            ("target", "1e-3"),
            ("grid-factor", "8"),
        ]);
        assert_eq!(refusal("race", &axes), None);
        let run = run(&PAPER, "race", &axes);
        assert_eq!(run.outcome, Outcome::Done);
        let scalar = |name: &str| run.records.scalars[name];
        assert!(scalar("floor") < 0.5 && scalar("iterations") >= 1.0);
        assert!((scalar("calls") / scalar("iterations") - 361.0).abs() < 1e-9);
    }
}

#[test]
fn a_tuned_grid_is_coarser_than_the_rules_and_still_fine_enough() {
    for method in ["lpi-agd", "coreset-agd"] {
        let [rule, tuned] = ["rule", "tuned"].map(|grid| {
            let axes = [
                ("method", method),
                ("grid", grid),
                ("degree", "4"),
                ("target", "1e-4"),
            ];
            run(&PAPER, "race", &axes).records.scalars
        });
        assert!(tuned["points"] < rule["points"], "{method}");
        assert!(
            tuned["floor"] <= 0.5 && tuned["calls"].is_finite(),
            "{method}"
        );
    }
}

#[test]
fn sgd_that_does_not_arrive_has_spent_its_budget() {
    let axes = [("method", "sgd"), ("target", "1e-9"), ("budget", "1000")];
    let scalars = run(&PAPER, "race", &axes).records.scalars;
    assert!(scalars["calls"].is_infinite());
    assert!((scalars["spent"] - 1000.0).abs() < 0.5);
}
