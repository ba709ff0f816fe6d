use Verdict::{Inconclusive, NotReproduced, Reproduced, Untested};
use harness_core::manifest::{HeldOutTest, TestName};

use super::*;
use crate::held_out::SAME_SETTING;

fn run(problem: char, result: Verdict) -> HeldOutRun {
    let guard = HeldOutTest {
        name: TestName {
            claim: "C1".to_owned(),
            test: "trains".to_owned(),
        },
        is_guard: true,
        state: if result == Untested { "missed" } else { "met" }.to_owned(),
        group: String::new(),
        groups: [1, 1],
        replicates: 0,
        estimate: [0.0; 3],
        range: [0.0; 2],
        has_worst: false,
        measured: String::new(),
        criterion: "at most 1".to_owned(),
        cause: String::new(),
        lost: None,
        is_undecidable: false,
    };
    HeldOutRun {
        problem: problem.to_string(),
        result,
        looks: vec![String::new()],
        tests: vec![guard],
        ..HeldOutRun::default()
    }
}

/// Creates problems named A, B, … from the results of their runs. Those in `outdated` have changed since.
fn summary(results: &[&[Verdict]], outdated: &str) -> Summary {
    let (mut problems, mut runs) = (Vec::new(), Vec::new());
    for (name, results) in ('A'..).zip(results) {
        problems.push(HeldOutProblem {
            name: name.to_string(),
            ..HeldOutProblem::default()
        });
        let changed = outdated.contains(name).then_some(HeldOutChange::Data);
        runs.extend(results.iter().map(|result| HeldOutRun {
            changed: changed.into_iter().collect(),
            ..run(name, *result)
        }));
    }
    Summary::new(&problems, &runs, None)
}

#[test]
fn every_problem_is_counted_once_and_every_miss_is_named() {
    let results: [&[Verdict]; 8] = [
        &[Reproduced],
        &[NotReproduced, Reproduced],
        &[NotReproduced],
        &[Inconclusive],
        &[Untested],
        &[Reproduced],
        &[],
        &[Reproduced, NotReproduced],
    ];
    let summary = summary(&results, "F");
    let counts = "1 passed, 1 passed after our correction, 1 failed, 1 failed on a rerun, 1 inconclusive, \
                  1 not tested, 1 outdated, 1 not run";
    assert_eq!(summary.counts(), counts);
    assert_eq!(
        summary.sentences(str::to_owned),
        format!(
            "Held-out problems: {counts}. Passed after our correction: B (first result: failed). Failed: C. \
             Failed on a rerun: H (first result: passed). Inconclusive: D. Not tested: E. \
             Outdated: F (first result: passed). Not run: G."
        )
    );

    let stored: Vec<String> = summary.entries.iter().map(Entry::result).collect();
    assert_eq!(
        stored.join(" | "),
        "held | failed; held after a revision | failed | inconclusive | not tested | \
         outdated; first result: held | not run | held; failed after a revision"
    );
}

#[test]
fn no_sequence_of_reruns_hides_a_failure_or_makes_a_plain_pass() {
    let all = [Reproduced, NotReproduced, Inconclusive, Untested];
    for index in 0..64 {
        let results = [index % 4, index / 4 % 4, index / 16].map(|digit| all[digit]);
        let has_failed = results.contains(&NotReproduced);
        let current = summary(&[&results], "");
        let counts = current.counts();
        if has_failed {
            let is_shown = counts.contains("failed") || counts.contains("correction");
            assert!(is_shown, "{results:?}: {counts}");
        }
        let has_passed = results[0] == Reproduced && results[2] == Reproduced && !has_failed;
        assert_eq!(counts == "1 passed", has_passed, "{results:?}");

        // Outdating keeps a failure. A correction stays one, unless the data have changed since.
        let mut entry = current.entries[0].clone();
        assert_eq!(entry.has_failed(), counts.contains("failed"));
        for (change, stands) in [
            (HeldOutChange::Undeclared, counts.contains("failed")),
            (HeldOutChange::Measurements, counts.contains("failed")),
            (HeldOutChange::Data, has_failed),
        ] {
            for run in &mut entry.runs {
                run.changed = [change].into();
            }
            assert_eq!(entry.has_failed(), stands, "{results:?} {change:?}");
        }

        for summary in [current, summary(&[&results], "A")] {
            let sentences = summary.sentences(str::to_owned);
            assert_eq!(sentences.contains("failed"), has_failed, "{sentences}");
        }
    }
}

#[test]
fn only_a_pass_with_the_same_definition_and_data_is_a_correction() {
    let label = |edit: fn(&mut HeldOutRun)| {
        let mut entry = summary(&[&[NotReproduced, Reproduced]], "")
            .entries
            .remove(0);
        for run in &mut entry.runs {
            run.files.insert("start.txt".to_owned(), "1".to_owned());
        }
        edit(&mut entry.runs[1]);
        entry.label()
    };
    assert_eq!(
        label(|run| run.digests.measurements.push('x')),
        "passed after our correction; first result: failed"
    );

    let revised = "failed; passed after a revision";
    assert_eq!(label(|run| run.digests.definition.push('x')), revised);
    assert_eq!(label(|run| run.digests.data.push('x')), revised);
    assert_eq!(
        label(|run| run.files.values_mut().for_each(String::clear)),
        revised
    );
    let other_experiment = label(|run| {
        run.digests.definition.push('x');
        run.first_setting = SAME_SETTING.to_owned();
    });
    assert_eq!(other_experiment, revised);
}

#[test]
fn undoing_the_edit_under_which_a_problem_failed_is_no_correction() {
    let mut summary = summary(&[&[Reproduced, NotReproduced, Reproduced]], "");
    summary.entries[0].runs[1].digests.definition.push('x');
    assert_eq!(summary.counts(), "1 failed on a rerun");
}

#[test]
fn an_undecided_guard_leaves_a_problem_inconclusive() {
    let mut summary = summary(&[&[Untested]], "");
    assert!(summary.entries[0].unfinished().is_none());

    summary.entries[0].runs[0].tests[0].state = "undecided".to_owned();
    assert_eq!(summary.counts(), "1 inconclusive");
    let entry = &summary.entries[0];
    assert_eq!(entry.label(), "inconclusive after 1 of 4 looks");
    assert_eq!(entry.result(), "not tested");
    assert!(entry.unfinished().is_some());
}

#[test]
fn the_sentences_say_if_nothing_ran_or_if_our_substitutes_did() {
    let sentences = |results: &[&[Verdict]]| summary(results, "").sentences(str::to_owned);
    assert_eq!(sentences(&[]), "No held-out problems.");
    assert_eq!(sentences(&[&[]]), "Held-out problem: 1 not run.");

    let mut summary = summary(&[&[Reproduced]], "");
    summary.has_stand_ins = true;
    assert_eq!(
        summary.sentences(str::to_owned),
        "Held-out problem, with our substitute methods: 1 passed."
    );
}
