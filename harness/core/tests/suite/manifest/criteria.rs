//! Whether each form of criterion includes its limits.

use harness_core::manifest::parse;

/// Returns whether a criterion accepts the number just below `limit`, the limit itself, and the number just above it.
fn accepts_around(criterion: &str, limit: f64) -> [bool; 3] {
    let text = format!(
        r#"
schema = 2
paper = {{ title = "Small" }}
experiment = [{{ name = "e", replicates = 4, axes = {{ n = 1 }}, scalars = {{ x = "x" }} }}]

[[claim]]
id = "C1"
says = "It is in range."
all = [{{ experiment = "e", metric = "x", estimand = "mean", {criterion} }}]
"#
    );
    let manifest = parse("small.toml", &text).unwrap_or_else(|problems| panic!("{problems}"));
    let criterion = manifest.claims[0].tests[0].criterion;
    [limit.next_down(), limit, limit.next_up()].map(|number| criterion.holds(number))
}

#[test]
fn below_and_above_reject_their_limit() {
    assert_eq!(accepts_around("below = 2", 2.0), [true, false, false]);
    assert_eq!(accepts_around("above = 2", 2.0), [false, false, true]);
}

#[test]
fn at_most_and_at_least_accept_their_limit() {
    assert_eq!(accepts_around("at-most = 2", 2.0), [true, true, false]);
    assert_eq!(accepts_around("at-least = 2", 2.0), [false, true, true]);
}

#[test]
fn within_accepts_both_limits() {
    assert_eq!(accepts_around("within = [1, 2]", 1.0), [false, true, true]);
    assert_eq!(accepts_around("within = [1, 2]", 2.0), [true, true, false]);
    assert_eq!(accepts_around("within = [2, 2]", 2.0), [false, true, false]);
}
