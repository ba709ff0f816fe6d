//! Claims and figures use the steps that a script or a table reports.

use super::observing::run_with;
use super::scripts::shell;
use super::{assert_contains, edit};

#[test]
fn a_claim_reads_the_printed_step() {
    // `a` is behind at step 2, and ahead in its second line.
    let folder = shell("echo step 2 loss -$loss; echo step 4 loss $loss", &[]);
    edit(&folder, "a beats b\"", "a beats b\"\nat.step = 2");
    assert_contains(&run_with(&folder, &[]), &["C1  not reproduced"]);
}

#[test]
fn steps_that_start_again_get_a_warning() {
    let printed = shell(
        "for step in 5 9 5 9; do echo step $step loss $loss; done",
        &[],
    );
    let written = shell(
        "echo step,loss >m.csv; for step in 5 9 5 9; do echo $step,$loss >>m.csv; done",
        &["--results", "m.csv"],
    );
    for folder in [printed, written] {
        assert_contains(&run_with(&folder, &[]), &["are numbered from 1"]);
    }
}
