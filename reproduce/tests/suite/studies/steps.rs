//! Claims and figures use the steps that a script or a table reports.

use super::observing::run_with;
use super::remedies::suggested;
use super::scripts::shell;
use super::{CLAIM, assert_contains, edit, page, read, study};
use crate::own_programs::Folder;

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

#[test]
fn a_figure_summarises_runs_that_log_at_different_steps() {
    let mut rows = vec!["method,seed,step,loss".to_owned()];
    for method in ["a", "b"] {
        for (seed, loss) in [(0, 1), (1, 2), (2, 9)] {
            rows.extend([0, 10, 20].map(|step| format!("{method},{seed},{},{loss}", step + seed)));
        }
    }
    let folder = study(
        &[("runs.csv", &rows.join("\n"))],
        &["--results", "runs.csv"],
        &[],
    );
    page(&folder);

    let figure = read(&folder, "study/reports/quick/study/figures/runs-loss.csv");
    let mut lines = figure.lines();
    let column = lines
        .next()
        .unwrap()
        .split(',')
        .position(|name| name == "median")
        .unwrap();
    let medians: Vec<_> = lines
        .map(|line| line.split(',').nth(column).unwrap())
        .collect();
    assert_eq!(medians, ["2"; 14], "{figure}");
}

#[test]
fn a_claim_at_a_step_needs_the_tables_steps() {
    let table = "method,seed,loss\na,0,1\na,1,2\nb,0,3\nb,1,5\n";
    let folder = study(&[("runs.csv", table)], &["--results", "runs.csv"], &[CLAIM]);
    edit(&folder, "a beats b\"", "a beats b\"\nat.step = 2");
    assert_contains(&run_with(&folder, &[]), &["needs a column of steps"]);
}

#[test]
fn an_unclear_step_is_inconclusive_until_the_study_says_where_it_is() {
    let body = "echo epoch 1; echo loss -$loss; echo epoch 2; echo loss $loss; echo epoch 3";
    let folder = shell(body, &[]);
    edit(&folder, "a beats b\"", "a beats b\"\nat.step = 2");
    assert_contains(
        &run_with(&folder, &[]),
        &["C1  inconclusive", "probably at step 2"],
    );
    assert_contains(&page(&folder), &["step-line", "loss by epoch"]);
    folder.succeed(&["--root", "study", "check"]);

    edit(&folder, "[study]", "[study]\nstep-line = \"below\"");
    let (_, printed, messages) = folder.run(&["--root", "study", "check"]);
    assert_contains(&(printed + &messages), &["`step-line`"]);
    assert_contains(
        &run_with(&folder, &[]),
        &[
            "C1  not reproduced",
            "at step 3, by the counter `epoch` below",
        ],
    );

    edit(&folder, "step-line", "step-line.los");
    assert_contains(&run_with(&folder, &[]), &["unknown metric `los`"]);
}

#[test]
fn folds_within_a_run_are_refused_with_a_remedy_that_scores_them_all() {
    let folder = shell(
        "for n in 1 2 3; do echo Fold $n/3; echo loss: $loss$n; done",
        &[],
    );
    let messages = run_with(&folder, &[])
        .split_whitespace()
        .collect::<Vec<_>>()
        .join(" ");
    assert_contains(&messages, &["scores only `Fold 3`"]);

    let [axis, folds, pattern] = ["fold", "folds", "pattern"].map(|key| suggested(&messages, key));
    edit(&folder, "method = [", &format!("{axis}, method = ["));
    edit(&folder, "[study]", &format!("[study]\n{folds}\n{pattern}"));
    let page = page(&folder);
    assert!(
        page.contains("3-fold") && !page.contains("scores only"),
        "{page}"
    );
}

/// Returns what a study prints about the same logs as a table, and as a script's results. Each side's log has these steps
/// and losses, to which the seed adds a little.
fn as_table_and_from_script(logs: [&[(u32, u32)]; 2]) -> [String; 2] {
    let folder = Folder::new();
    for (side, (method, log)) in (1..).zip(["a", "b"].into_iter().zip(logs)) {
        for seed in 0..3 {
            let row = |(step, loss): &(u32, u32)| format!("{step},{loss}.0{}\n", side * seed);
            let rows: String = log.iter().map(row).collect();
            folder.write(
                &format!("{method}-{seed}.csv"),
                &format!("step,loss\n{rows}"),
            );
        }
    }
    [
        "results = '{method}-{seed}.csv'\naxes = ['method']\nseed = 'seed'",
        "command = 'cp {method}-{seed}.csv {out}/log.csv'\nresults = '{out}/log.csv'\naxes.method = ['a', 'b']\nseeds = [0, 1, 2]\nstep-line = 'same'",
    ]
    .map(|source| {
        let keys = "schema = 2\npaper.title = 'Logs'\n[[claim]]\ntest = 'a beats b'\n[study]\nstep = 'step'\nmetrics.loss = 'lower'";
        folder.write("paper.toml", &format!("{keys}\n{source}"));
        let printed = folder.succeed(&["run"]);
        printed.split_whitespace().collect::<Vec<_>>().join(" ")
    })
}

#[test]
fn a_table_reads_a_repeated_step_as_a_script_does() {
    let baseline = [(1, 6), (2, 5), (3, 4)];
    for log in [
        // The best checkpoint is evaluated again.
        &[(1, 6), (2, 2), (3, 9), (3, 2)][..],
        // The run is resumed.
        &[(1, 6), (2, 5), (2, 4), (3, 2)],
        &[(1, 6), (2, 5), (1, 7), (2, 4), (3, 2)],
        &[(1, 6), (2, 5), (3, 3), (2, 4), (3, 2)],
    ] {
        for printed in as_table_and_from_script([log, &baseline]) {
            assert_contains(&printed, &["C1 reproduced", "loss: -2.01"]);
        }
    }
}

#[test]
fn a_table_is_undecided_if_its_mean_and_its_later_row_give_different_verdicts() {
    let baseline = [(1, 6), (2, 5), (3, 4)];
    for log in [
        &[(1, 9), (1, 6), (2, 9), (2, 5), (3, 9), (3, 2)][..],
        &[(1, 6), (2, 2), (3, 9), (2, 2)],
        // The run ends with three test episodes.
        &[(1, 6), (2, 5), (3, 9), (3, 8), (3, 2)],
    ] {
        let [table, _] = as_table_and_from_script([log, &baseline]);
        assert_contains(&table, &["C1 inconclusive", "in `axes` or `step`"]);
    }

    // The order of a reordered table says nothing about its steps.
    let [table, _] = as_table_and_from_script([&[(3, 2), (3, 2), (2, 7), (1, 8)], &baseline]);
    assert_contains(&table, &["C1 reproduced", "loss: -2.01"]);
}

/// Returns what a study with these keys prints about a table in which each run of `a` has these rows of `epoch,phase,loss`.
/// The loss of `b` is always 5.
fn with_rows(keys: &str, rows: &[&str]) -> String {
    let mut lines = vec!["method,seed,epoch,phase,loss".to_owned()];
    for seed in 0..3 {
        for row in rows {
            let (labels, _) = row.rsplit_once(',').expect("a loss");
            lines.push(format!("a,{seed},{row}.0{seed}\nb,{seed},{labels},5"));
        }
    }
    let folder = Folder::new();
    folder.write("runs.csv", &(lines.join("\n") + "\n"));
    let study = "schema = 2\npaper.title = 'Logs'\n[[claim]]\ntest = 'a beats b'\n[study]\nresults = 'runs.csv'\nseed = 'seed'\nmetrics.loss = 'lower'";
    folder.write("paper.toml", &format!("{study}\n{keys}"));
    let printed = folder.succeed(&["run"]);
    printed.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn a_table_without_steps_is_undecided_if_its_last_row_gives_another_verdict() {
    let rows = ["1,val,1", "2,val,1", "3,val,7"];
    let printed = with_rows("axes = 'method'", &rows);
    assert_contains(&printed, &["C1 inconclusive", "in `axes` or `step`"]);
    let printed = with_rows("axes = 'method'\nstep = 'epoch'", &rows);
    assert_contains(&printed, &["C1 not reproduced"]);

    let printed = with_rows("axes = 'method'", &["1,val,1", "2,val,3"]);
    assert_contains(&printed, &["C1 reproduced", "loss: -2.99"]);
}

#[test]
fn a_table_is_undecided_if_its_splits_give_different_verdicts() {
    for keys in ["axes = 'method'", "axes = 'method'\nstep = 'epoch'"] {
        // The mean and the later row both favour `a`.
        let printed = with_rows(keys, &["1,val,6", "2,val,6", "2,test,1"]);
        assert_contains(&printed, &["C1 inconclusive", "add `phase` to `axes`"]);
        let printed = with_rows(keys, &["1,val,4", "2,val,3", "2,test,1"]);
        assert_contains(&printed, &["C1 reproduced"]);
    }

    let keys = "axes = ['method', 'phase']\nstep = 'epoch'";
    let printed = with_rows(keys, &["1,val,6", "2,val,6", "2,test,1"]);
    assert_contains(&printed, &["C1 not reproduced"]);
}
