//! What a study reads from a script, and when it stops.

use std::collections::BTreeSet;

use super::scripts::{calls, shell};
use super::{RUN, assert_contains, edit, page, read};
use crate::own_programs::Folder;
use crate::world::script;

const METRICS: &str = "metrics = {";

pub(super) fn add_keys(folder: &Folder, keys: &str) {
    edit(folder, METRICS, &format!("{keys}\n{METRICS}"));
}

/// Runs a study that must fail, and returns its messages.
pub(super) fn errors(folder: &Folder) -> String {
    let (code, _, errors) = folder.run(&RUN);
    assert_eq!(code, Some(1), "{errors}");
    errors
}

#[test]
fn the_first_run_shows_the_source_of_each_metric() {
    let printed = shell("echo epoch 1 loss: 9; echo epoch 2 loss: 1,250.5", &[]);
    let line = "loss = 1250.5, the last of 2 values, from the line `epoch 2 loss: 1,250.5`";
    assert_eq!(printed.run(&RUN).2.matches(line).count(), 1);
    let written = shell(
        "echo '{\"test\": {\"loss\": 2}}' >$3/m.json",
        &["--results", "{out}/*.json"],
    );
    assert_contains(
        &written.run(&RUN).2,
        &["loss = 2, from `test.loss` in {out}/m.json"],
    );
}

#[test]
fn a_wrong_name_costs_two_runs_which_are_kept() {
    let folder = shell("echo epoch 1 val_loss: $loss", &[]);
    let run = || folder.run(&["--root", "study", "run", "--jobs", "1"]).2;
    assert_contains(&run(), &["printed `val_loss`, `epoch`", "not started"]);
    edit(&folder, "{ loss", "{ test_loss");
    run();
    assert_eq!(calls(&folder), 2);
    edit(&folder, "{ test_loss", "{ val_loss");
    assert_contains(&page(&folder), &["hold? Yes"]);
    assert_eq!(
        calls(&folder),
        13,
        "ten runs, the repeat and the check of each method"
    );
}

#[test]
fn an_ambiguous_name_stops_the_study_with_a_remedy() {
    let folder = shell("echo Test loss: $loss; echo Train loss: 0.$2", &[]);
    let remedy = "pattern = \"Test loss: {loss}\"";
    assert_contains(&errors(&folder), &["two kinds of line", remedy]);
    assert_eq!(calls(&folder), 1);
    add_keys(&folder, remedy);
    assert_contains(&page(&folder), &["hold? Yes"]);
    let body = "for part in train test; do printf 'loss\\n1\\n' >$part.csv; done";
    assert_contains(
        &errors(&shell(body, &["--results", "*.csv"])),
        &["is in both"],
    );
}

#[test]
fn failures_that_all_settings_share_stop_the_study() {
    for keys in ["", "failures = \"diverged\""] {
        let folder = shell("echo \"ValueError: $1\"; exit 1", &[]);
        add_keys(&folder, keys);
        assert_contains(&errors(&folder), &["first 3 runs failed in the same way"]);
        assert_eq!(calls(&folder), 3);
    }
}

#[test]
fn a_crash_or_time_out_can_count_as_a_divergence() {
    for (ending, keys) in [("exit 1", ""), ("sleep 60", "timeout = 2")] {
        let folder = shell(
            &format!("echo loss $loss; [ $4 != 0.1 -o $1 = b ] || {ending}"),
            &[],
        );
        edit(&folder, "{out}\"", "{out} {lr}\"");
        edit(&folder, "\"b\"]", "\"b\"], lr = [0.1, 1]");
        edit(&folder, "replicates = 5", "replicates = 3");
        edit(&folder, "a beats b\"", "a beats b\"\ntune = \"lr\"");
        let remedy = "failures = \"diverged\"";
        if keys.is_empty() {
            assert_contains(&errors(&folder), &[remedy]);
        }
        add_keys(&folder, &format!("{remedy}\n{keys}"));
        assert_contains(&page(&folder), &["hold? Yes", "count as diverged"]);
    }
    let broken = shell(
        "[ $1 = a ] || { echo ModuleNotFoundError; exit 1; }; echo loss $loss",
        &[],
    );
    add_keys(&broken, "failures = \"diverged\"");
    assert_contains(&errors(&broken), &["ModuleNotFoundError"]);
}

#[test]
fn a_run_whose_values_turn_blank_does_not_win() {
    let body = "[ $1 = a ] || last=$loss; printf \"epoch,loss\\n0,$loss\\n1,$last\\n\" >m.csv";
    let folder = shell(body, &["--results", "m.csv"]);
    folder.run(&RUN);
    let page = read(&folder, "study/reports/quick/study/README.md");
    assert!(
        page.contains("diverged") && !page.contains("hold? Yes"),
        "{page}"
    );
}

#[test]
fn a_run_whose_file_says_that_it_failed_does_not_win() {
    let body = "[ $1 = a ] && state=OOM; printf \"status,loss\n${state:-ok},$loss\n\" >m.csv";
    let folder = shell(body, &["--results", "m.csv"]);
    let (_, printed, messages) = folder.run(&RUN);
    assert_contains(&(printed + &messages), &["C1  untested", "`OOM`"]);
}

#[test]
fn runs_in_two_units_get_neither_a_verdict_nor_means() {
    let folder = shell("[ $1 = a ] && echo loss $loss s || echo loss $loss ms", &[]);
    let page = page(&folder);
    assert_contains(&page, &["hold? Undecided", "No means are shown"]);
    assert!(!page.contains("| a | 5 | 1"), "{page}");
}

#[test]
fn a_best_checkpoint_that_is_not_the_last_is_pointed_out() {
    for (last, is_noted) in [("9", true), ("$loss", false)] {
        let history =
            format!(r#"[{{"step": 1, "eval_loss": $loss}}, {{"step": 2, "eval_loss": {last}}}]"#);
        let body = format!(
            "cat >state.json <<END\n{{\"best_metric\": $loss, \"log_history\": {history}}}\nEND"
        );
        let folder = shell(&body, &["--results", "state.json"]);
        edit(&folder, "{ loss", "{ eval_loss");
        assert_eq!(page(&folder).contains("best checkpoint"), is_noted);
    }
}

#[test]
fn one_call_can_print_the_results_of_all_methods() {
    let folder = shell("echo a: 1.$2; echo b: 5.${2}1", &[]);
    edit(&folder, "sh {method}", "sh all");
    assert_contains(&folder.run(&RUN).2, &["in a `pattern`"]);
    add_keys(&folder, "pattern = \"{method}: {loss}\"");
    assert_contains(&page(&folder), &["hold? Yes"]);
    assert_eq!(calls(&folder), 6);
}

#[test]
fn each_running_job_has_a_granted_device_to_itself() {
    let body = "own=$CALLS-$CUDA_VISIBLE_DEVICES; mkdir $own; sleep 0.1; rmdir $own; \
        echo $CUDA_VISIBLE_DEVICES >>$CALLS-seen; echo loss $loss";
    let folder = shell(body, &[]);
    add_keys(&folder, "devices = [0, 1]");
    let run = |granted| {
        folder
            .command(&RUN)
            .env("CUDA_VISIBLE_DEVICES", granted)
            .output()
            .unwrap()
    };
    assert_contains(&String::from_utf8_lossy(&run("").stderr), &["is granted"]);
    assert!(run("4,6,7").status.success());
    let seen = read(&folder, "../calls-seen");
    let seen: BTreeSet<&str> = seen.lines().collect();
    assert_eq!(Vec::from_iter(seen), ["4", "6"]);
}

#[test]
fn visible_gpus_run_one_job_each_unless_the_study_says_otherwise() {
    let body = "own=$CALLS-$CUDA_VISIBLE_DEVICES; mkdir $own || echo clash >>$CALLS-seen; sleep 0.1; rm -rf $own; \
        echo $CUDA_VISIBLE_DEVICES >>$CALLS-seen; echo loss $loss";
    for (granted, keys, expected) in [
        (Some("4,6"), "", &["4", "6"][..]),
        (None, "", &["0"]),
        (Some("4,6"), "devices = []", &["4,6", "clash"]),
    ] {
        let folder = shell(body, &[]);
        add_keys(&folder, keys);
        let tools = folder.path().with_file_name("");
        script(&tools, "nvidia-smi", "echo 'GPU 0: Test (UUID: GPU-f0)'");
        let mut command = folder.command(&RUN);
        command
            .env("PATH", format!("{}:/usr/bin:/bin", tools.display()))
            .env_remove("CUDA_VISIBLE_DEVICES")
            .envs(granted.map(|list| ("CUDA_VISIBLE_DEVICES", list)));
        assert!(command.output().unwrap().status.success());
        let seen = read(&folder, "../calls-seen");
        assert_eq!(
            Vec::from_iter(seen.lines().collect::<BTreeSet<_>>()),
            expected
        );
    }
}

#[test]
fn a_run_that_fails_beside_others_is_repeated_alone() {
    let report = |folder: &Folder| read(folder, "study/reports/quick/study/claims.csv");
    let undisturbed = shell("echo loss $loss", &[]);
    page(&undisturbed);
    // The second script catches its error, and ends without results.
    for (keys, code) in [("", 1), ("failures = \"diverged\"", 1), ("", 0)] {
        let body = format!(
            "mkdir $CALLS-gpu || {{ echo OutOfMemoryError; exit {code}; }}; sleep 0.2; rmdir $CALLS-gpu; echo loss $loss"
        );
        let folder = shell(&body, &[]);
        add_keys(&folder, keys);
        assert_contains(&folder.run(&RUN).2, &["succeeded alone"]);
        assert_eq!(report(&folder), report(&undisturbed));
    }
}
