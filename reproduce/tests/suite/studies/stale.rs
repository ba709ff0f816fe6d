//! `check` finds a study's stale reports without starting a run, and no failed run replaces a table.

use std::fs;

use super::agreement::{printed, with_level};
use super::scripts::{calls, shell};
use super::{CLAIM, assert_contains, edit, page, read, study};

#[test]
fn an_edited_claim_outdates_the_full_size_report() {
    let folder = shell("echo loss: -$loss; echo loss: $loss", &[]);
    page(&folder);
    printed(&folder, "run --size full", 0);
    let full = || read(&folder, "study/reports/paper/study/README.md");
    assert_contains(&full(), &["hold? Yes"]);
    fs::remove_dir_all(folder.path().join("study/runs")).expect("a cache");
    let before = calls(&folder);
    edit(&folder, "schema = 2", "# A comment.\nschema = 2");
    printed(&folder, "check", 0);
    edit(&folder, "\"a beats b\"", "\"a beats b\"\nat = { step = 1 }");
    assert_contains(
        &printed(&folder, "check", 1),
        &["reports/paper/study is stale"],
    );
    assert_eq!(calls(&folder), before);
    printed(&folder, "check --fix", 0);
    assert_contains(&full(), &["hold? No"]);
}

#[test]
fn fixing_reruns_both_sizes_after_an_edit_of_a_script_or_its_data() {
    let folder = with_level();
    page(&folder);
    printed(&folder, "run --size full", 0);
    printed(&folder, "verify --size full --stamp", 0);
    let script = read(&folder, "train.sh").replace("loss $(", "loss 3$(");
    for (name, text) in [("level", "22"), ("train.sh", &script)] {
        folder.write(name, text);
        printed(&folder, "check", 1);
        printed(&folder, "check --fix", 0);
        printed(&folder, "verify", 0);
        printed(&folder, "verify --size full", 0);
    }
}

#[test]
fn a_table_is_compared_by_its_numbers() {
    let table = "method,seed,loss\na,0,0.125\na,1,0.25\nb,0,0.5\nb,1,0.75\n";
    let folder = study(&[("runs.csv", table)], &["--results", "runs.csv"], &[CLAIM]);
    page(&folder);
    fs::remove_dir_all(folder.path().join("study/runs")).expect("a cache");
    folder.write("runs.csv", &table.replace("0.125", "0.1250"));
    assert!(!printed(&folder, "check", 0).contains("stability"));
    folder.write("runs.csv", &table.replace("0.125", "0.375"));
    assert_contains(
        &printed(&folder, "check", 1),
        &["reports/quick/study is stale"],
    );
}

#[test]
fn neither_failed_runs_nor_a_stale_report_replace_a_stability_table() {
    let folder = shell("[ ! -f $CALLS-broken ]; echo loss $loss", &[]);
    page(&folder);
    assert_contains(
        &printed(&folder, "stability --seeds 1", 0),
        &["No verdict changed under 1 other seed."],
    );
    let table = || read(&folder, "study/reports/stability/quick/study.csv");
    let before = table();

    folder.write("../calls-broken", "");
    assert_contains(
        &printed(&folder, "stability --seeds 2", 1),
        &["study.csv is unchanged"],
    );
    folder.write("train.sh", "echo loss $2");
    assert_contains(&printed(&folder, "stability --seeds 1", 2), &["is stale"]);
    assert_eq!(table(), before);
}

#[test]
fn a_variable_of_the_shell_gets_only_a_warning() {
    let folder = with_level();
    page(&folder);
    let before = calls(&folder);
    // The script reads this variable, but it belongs to the shell and not to the project.
    let output = folder
        .command(&["--root", "study", "check"])
        .env("EMPTY", "/")
        .output()
        .expect("the program starts");
    assert_contains(
        &String::from_utf8_lossy(&output.stderr),
        &["`$EMPTY` changed"],
    );
    assert!(output.status.success());
    assert_eq!(calls(&folder), before);
}

#[test]
fn an_edit_is_stale_until_the_next_run_with_or_without_the_cache() {
    let folder = with_level();
    page(&folder);
    let script = read(&folder, "train.sh") + "\n# A comment.\n";
    let manifest =
        read(&folder, "study/paper.toml").replace("[study]", "[study]\npattern = \"loss {loss}\"");
    // None of these changes a result, but only a run can show that.
    for (name, text, cause) in [
        ("level", "1\n", "`level` changed"),
        ("train.sh", &script, "`train.sh` changed"),
        ("study/paper.toml", &manifest, "`pattern` changed"),
    ] {
        folder.write(name, text);
        let before = calls(&folder);
        let with_cache = printed(&folder, "check", 1);
        assert_contains(
            &with_cache,
            &[cause, "`reproduce check study --fix --root study`"],
        );
        let without_cache = printed(&folder, "check --store ../empty", 1);
        assert_eq!(without_cache.replace(" --store ../empty", ""), with_cache);
        assert_eq!(calls(&folder), before);
        printed(&folder, "check --fix", 0);
    }

    let record = read(&folder, "study/reports/quick/study/inputs.json");
    assert!(!record.contains("\"/") && !record.contains('$'), "{record}");
}

#[test]
fn the_order_of_values_and_a_checkouts_line_endings_do_not_count() {
    let folder = with_level();
    page(&folder);
    edit(&folder, r#""a", "b""#, r#""b", "a""#);
    printed(&folder, "check", 0);

    folder.write("train.sh", &read(&folder, "train.sh").replace('\n', "\r\n"));
    printed(&folder, "check --store ../empty", 0);
}

#[test]
fn absent_data_fails_only_beside_the_cache() {
    let folder = with_level();
    page(&folder);
    fs::remove_file(folder.path().join("level")).expect("removed");
    assert_contains(&printed(&folder, "check", 1), &["`level` changed"]);
    assert_contains(
        &printed(&folder, "check --store ../empty", 0),
        &["cannot tell whether", "`level` could not be found"],
    );
}

#[test]
fn reading_saved_runs_never_starts_one_whose_log_is_gone() {
    let folder = shell("[ $1 = b ] || cat level; echo; echo loss $loss", &[]);
    for level in ["1", "22"] {
        folder.write("level", level);
        page(&folder);
    }
    // The first runs of `a` are valid again, and those of `b` remain only as cached results.
    folder.write("level", "1");
    let entries = |path| {
        fs::read_dir(path)
            .into_iter()
            .flatten()
            .flatten()
            .map(|entry| entry.path())
    };
    for run in entries(folder.path().join("study/runs/script-runs")).flat_map(entries) {
        if run.is_dir() && run.to_string_lossy().contains("method-b") {
            fs::remove_dir_all(run).expect("a run");
        }
    }
    let before = calls(&folder);
    let output = folder
        .command(&["--root", "study", "export", "study", "../tables"])
        .output()
        .expect("the program starts");
    assert_eq!(calls(&folder), before);
    assert_contains(&String::from_utf8_lossy(&output.stderr), &["not cached"]);
}
