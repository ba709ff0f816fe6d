//! The custom statistic, on invented runs.

use harness_testkit::near;
use harness_testkit::synthetic::{run_with_curves, statistic};
use online_altmin::PAPER;

#[test]
fn the_remaining_lead_compares_the_best_final_accuracy_of_each_group() {
    // The lead is 0.9 − 0.5. A better initialisation can reduce it or reverse it.
    for (well_initialised, expected) in [(0.8, 0.25), (0.95, -0.125)] {
        let runs = [
            ("method=adam first-weights=uniform", 0.3),
            ("method=adam first-weights=unit", 0.6),
            ("method=adam first-weights=unit", well_initialised),
            ("method=adam first-weights=unit", 0.7),
            ("method=altmin-full first-weights=uniform", 0.9),
            ("method=momentum first-weights=uniform", 0.5),
            ("method=momentum first-weights=uniform", 0.2),
        ];
        let runs = runs.map(|(axes, last)| {
            run_with_curves(axes, &[0, 1, 2], &[("accuracy", &[0.1, 0.99, last])])
        });
        near(&[statistic(&PAPER, "lead-left", &runs)], &[expected], 1e-12);
    }
}
