//! Mistakes in a claim's tests: statistic, criterion and estimand.

use harness_tools::insta::assert_snapshot;

use super::{Slip, messages};

/// Mistakes in a statistic.
const STATISTICS: &[Slip] = &[
    ("no statistic", &[("slope = \"loss\"\nagainst", "against")]),
    (
        "an unknown statistic",
        &[("slope = \"loss\"", "slop = \"loss\"")],
    ),
    (
        "two statistics",
        &[("slope = \"loss\"", "slope = \"loss\"\nmetric = \"loss\"")],
    ),
    (
        "a key of another statistic",
        &[("above = 0", "above = 0\nover = \"samples\"")],
    ),
    (
        "a window without a bound",
        &[("below = 0.1", "below = 0.1\nwindow = [0, 1]")],
    ),
    (
        "an unknown metric",
        &[("slope = \"loss\"\nagainst", "slope = \"los\"\nagainst")],
    ),
    (
        "a slope of a scalar",
        &[(
            "slope = \"loss\"\nagainst",
            "slope = \"tail-share\"\nagainst",
        )],
    ),
    (
        "a slope over steps and over an axis",
        &[("at = \"min\"", "window = [0.1, 1]")],
    ),
    (
        "a slope against nothing recorded",
        &[("against = \"distance\"", "against = \"steps\"")],
    ),
    (
        "a window that is reversed",
        &[("window = [0.1, 1.0]", "window = [1.0, 0.1]")],
    ),
    (
        "a window in steps",
        &[("window = [0.1, 1.0]", "window = [100, 1000]")],
    ),
    (
        "a window of one number",
        &[("window = [0.1, 1.0]", "window = [0.1]")],
    ),
    (
        "a window without two steps",
        &[("window = [0.1, 1.0]", "window = [0.95, 1.0]")],
    ),
    (
        "a window without a step",
        &[
            ("window = [0.5, 1.0]", "window = [0.0, 0.0]"),
            ("from-zero = true", "from-zero = false"),
        ],
    ),
    ("an unknown place", &[("at = \"min\"", "at = \"minimum\"")]),
    (
        "a place with two keys",
        &[("at = { share = 0.5 }", "at = { share = 0.5, step = 2 }")],
    ),
    (
        "a place with an unknown key",
        &[("at = { share = 0.5 }", "at = { shares = 0.5 }")],
    ),
    (
        "a place beyond the run",
        &[("at = { share = 0.5 }", "at = { share = 1.5 }")],
    ),
    (
        "a place of a scalar",
        &[(
            "metric = \"tail-share\"\nwhere = { data = \"asym\", s",
            "metric = \"tail-share\"\nat = \"max\"\nwhere = { data = \"asym\", s",
        )],
    ),
    (
        "a step that is not recorded",
        &[("at = { step = 100 }", "at = { step = 99 }")],
    ),
    (
        "a step beyond smoke",
        &[("at = { ratio-from = 10 }", "at = { ratio-from = 1000 }")],
    ),
    (
        "an unknown combination",
        &[("combine = \"median\"", "combine = \"medium\"")],
    ),
    (
        "a bound and a number",
        &[("slack = 1e-12", "slack = 1e-12\nabove = 0")],
    ),
    (
        "slack without a bound",
        &[("below = 0.1", "below = 0.1\nslack = 0.1")],
    ),
    (
        "a lower bound that cannot fail",
        &[
            ("at-most = \"loss-bound\"", "at-least = \"loss-bound\""),
            ("slack = 1e-12", "slack = 1"),
        ],
    ),
    (
        "an upper bound that cannot be met",
        &[("slack = 1e-12", "slack = -1")],
    ),
    (
        "a metric as its own bound",
        &[("at-most = \"loss-bound\"", "at-most = \"loss\"")],
    ),
    (
        "a bound that is not recorded",
        &[("at-most = \"loss-bound\"", "at-most = \"loss-bond\"")],
    ),
    (
        "a scalar against a curve",
        &[(
            "metric = \"loss\"\nat-most",
            "metric = \"tail-share\"\nat-most",
        )],
    ),
    (
        "a trend of one point",
        &[("points = [0.01, 0.1, 1.0]", "points = [1.0]")],
    ),
    (
        "a trend along nothing",
        &[("points = [0.01, 0.1, 1.0]\n", "")],
    ),
    (
        "a trend along a word",
        &[
            ("over = \"samples\"\nwhere", "over = \"data\"\nwhere"),
            (
                "each = [\"sampler\"]\nestimand = \"mean\"",
                "each = [\"samples\"]\nestimand = \"mean\"",
            ),
        ],
    ),
    (
        "an unknown outcome",
        &[("outcome:diverged", "outcome:diverges")],
    ),
    (
        "outcomes over the steps of a run",
        &[
            (
                "slope = \"loss\"\nagainst",
                "slope = \"outcome:done\"\nagainst",
            ),
            ("decreasing = \"loss\"", "decreasing = \"outcome:done\""),
        ],
    ),
    (
        "a ratio of one side",
        &[("denominator = { sampler = \"rr\" }\n", "")],
    ),
    (
        "against something else",
        &[("against = \"best\"", "against = \"worst\"")],
    ),
];

#[test]
fn statistics() {
    assert_snapshot!("statistics", messages(STATISTICS));
}

/// Mistakes in a criterion or an estimand.
const CRITERIA: &[Slip] = &[
    ("no criterion", &[("within = [-1.1, -0.9]\n", "")]),
    (
        "two criteria",
        &[("within = [-1.1, -0.9]", "at-least = -1.1\nat-most = -0.9")],
    ),
    (
        "an impossible interval",
        &[("within = [-1.1, -0.9]", "within = [-0.9, -1.1]")],
    ),
    (
        "an interval of three",
        &[("within = [-1.1, -0.9]", "within = [-1.1, -1.0, -0.9]")],
    ),
    ("not a number", &[("below = 0.1", "below = nan")]),
    ("infinitely much", &[("at-most = 0.5", "at-most = inf")]),
    ("words", &[("below = 0.1", "below = \"0.1\"")]),
    (
        "an outcome that cannot be",
        &[("at-least = 1\n", "at-least = 2\n")],
    ),
    (
        "an outcome that cannot fail",
        &[("at-least = 1\n", "at-least = 0\n")],
    ),
    (
        "the spread of outcomes",
        &[(
            "combine = \"min\"\nestimand = \"surely\"",
            "combine = \"spread\"\nestimand = \"surely\"",
        )],
    ),
    ("no estimand", &[("[defaults]\nestimand = \"mean\"\n", "")]),
    (
        "an unknown estimand",
        &[("estimand = \"median\"", "estimand = \"medium\"")],
    ),
    (
        "an estimand that is a number",
        &[("estimand = { share = 0.5 }", "estimand = 0.5")],
    ),
    (
        "an unknown share",
        &[("estimand = { share = 0.5 }", "estimand = { shore = 0.5 }")],
    ),
    (
        "a share of everything",
        &[("estimand = { share = 0.5 }", "estimand = { share = 1.0 }")],
    ),
    (
        "too few replicates for a median",
        &[("quick = 10, paper = 20", "quick = 5, paper = 20")],
    ),
    (
        "too few replicates for a share",
        &[("estimand = { share = 0.5 }", "estimand = { share = 0.9 }")],
    ),
    (
        "a share that cannot be refuted",
        &[("estimand = { share = 0.5 }", "estimand = { share = 0.05 }")],
    ),
];

#[test]
fn criteria() {
    assert_snapshot!("criteria", messages(CRITERIA));
}
