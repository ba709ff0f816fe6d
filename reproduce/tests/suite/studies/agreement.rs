//! All commands agree on which study exists, and on which of its results are current.

use std::fs;

use super::isolation::write;
use super::scripts::{calls, shell};
use super::{assert_contains, page, read, study};
use crate::own_programs::Folder;

/// Runs a command on the study, checks its exit code, and returns all that it prints.
#[track_caller]
pub(super) fn printed(folder: &Folder, line: &str, code: i32) -> String {
    let mut command = folder.command(&["--root", "study"]);
    let output = command
        .args(line.split(' '))
        .env("BROWSER", "true")
        .output()
        .expect("the program starts");
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert_eq!(output.status.code(), Some(code), "{line}: {text}");
    text
}

/// Returns a study whose results depend on the file `level`.
pub(super) fn with_level() -> Folder {
    let folder = shell("echo loss $(cat level)$loss", &[]);
    folder.write("level", "1");
    folder
}

#[test]
fn no_command_takes_outdated_runs_for_current_ones() {
    let folder = with_level();
    page(&folder);
    assert!(!printed(&folder, "open study", 0).contains("stale"));
    printed(&folder, "export study ../first --format csv", 0);
    folder.write("level", "22");
    let before = calls(&folder);
    for (line, code, expected) in [
        ("run --plan", 0, "0 cached, 10 to run"),
        ("explain", 0, "0 cached, 10 to run"),
        ("export study ../tables", 2, "not cached: 10 cells"),
        ("export study/runs ../tables", 2, "not cached: 10 cells"),
        ("open study", 0, "reports/quick/study is stale"),
        ("check", 1, "reports/quick/study is stale"),
    ] {
        assert_contains(
            &printed(&folder, line, code),
            &[expected, "`level` changed"],
        );
    }
    assert_eq!(calls(&folder), before);

    // After the edit is undone, the first runs are valid again, but the cache holds the second results.
    page(&folder);
    folder.write("level", "1");
    assert_contains(&printed(&folder, "explain", 0), &["10 cached"]);
    let before = calls(&folder);
    printed(&folder, "export study ../undone --format csv", 0);
    assert_eq!(calls(&folder), before);
    assert_eq!(
        read(&folder, "../undone/values.csv"),
        read(&folder, "../first/values.csv")
    );
    assert_contains(&printed(&folder, "open study", 0), &["`level` changed"]);
}

#[test]
fn cluster_jobs_do_not_take_outdated_runs_for_current_ones() {
    let folder = with_level();
    page(&folder);
    folder.write("level", "22");
    let before = calls(&folder);
    assert_contains(
        &printed(&folder, "submit slurm --shards 1 --plan", 0),
        &["sbatch"],
    );
    assert_eq!(calls(&folder), before);
    let mut plans = fs::read_dir(folder.path().join("study/runs/shards")).expect("a plan");
    let name = plans.next().expect("a plan").expect("an entry").file_name();
    let plan = format!("--plan study/runs/shards/{}", name.display());
    printed(&folder, &format!("work {plan} --shard 1/1"), 0);
    assert_eq!(calls(&folder), 2 * before);
    folder.write("level", "333");
    assert_contains(
        &printed(&folder, &format!("merge {plan}"), 0),
        &["may be outdated: `level` changed"],
    );
}

#[test]
fn a_named_run_opens_before_any_other_run() {
    let folder = with_level();
    printed(&folder, "run --name first", 0);
    for line in ["open first", "open"] {
        assert_contains(
            &printed(&folder, line, 0),
            &["variant-first/study/index.html"],
        );
    }
}

#[test]
fn an_earlier_named_run_is_exported_with_a_warning() {
    let folder = with_level();
    printed(&folder, "run --name first", 0);
    let export = |into: &str| printed(&folder, &format!("export first ../{into} --format csv"), 0);
    assert!(!export("current").contains("earlier"));
    folder.write("level", "22");
    assert_contains(
        &export("edited"),
        &["`first` is an earlier run", "`level` changed"],
    );
    page(&folder);
    assert_contains(
        &export("rerun"),
        &["`first` is an earlier run", "`level` changed"],
    );
    folder.write("level", "1");
    assert!(!export("undone").contains("earlier"));
    assert_eq!(
        read(&folder, "../current/values.csv"),
        read(&folder, "../rerun/values.csv")
    );
}

#[test]
fn a_named_run_is_exported_with_its_own_manifest_after_the_grid_has_changed() {
    let folder = Folder::new();
    let manifest = "schema = 2\npaper.title = \"Mine\"\n[study]\ncommand = \"sh train.sh {rate} {seed}\"\n\
        axes = { rate = [1, 2] }\nmetrics = { loss = \"lower\" }\nreplicates = 2\n";
    folder.write("paper.toml", manifest);
    folder.write("train.sh", "echo \"loss: $1.$2\"\n");
    folder.succeed(&["run", "--name", "first"]);

    folder.write("paper.toml", &manifest.replace("[1, 2]", "[3, 4]"));
    let (_, _, errors) = folder.run(&["export", "first", "../tables", "--format", "csv"]);
    assert_contains(&errors, &["uses the manifest of that run"]);
}

#[test]
fn a_malformed_manifest_is_an_error_with_its_line() {
    let folder = with_level();
    let valid = read(&folder, "study/paper.toml");
    for (from, to) in [
        ("title = ", "title: "),
        ("title = \"", "title = \"two\nlines "),
        ("[study]", "<<<<<<< HEAD\n[study]"),
        ("[study]", "[Study]"),
        ("[study]", "[stduy]"),
        ("[study]", "[[studies]]"),
        ("[study]", ""),
    ] {
        let text = valid.replace(from, to);
        write(&folder, "study/paper.toml", &text);
        write(&folder, "several/papers/one/paper.toml", &text);
        fs::create_dir_all(folder.path().join("study/below")).expect("a folder");
        for (place, line) in [
            ("study", "run --plan"),
            ("study", "list"),
            ("study/below", "check"),
            ("several", "explain"),
        ] {
            let mut command = folder.command(&line.split(' ').collect::<Vec<_>>());
            let output = command
                .current_dir(folder.path().join(place))
                .output()
                .expect("the program starts");
            let errors = String::from_utf8_lossy(&output.stderr);
            let position = errors.split_once("paper.toml:").unwrap_or_default().1;
            assert!(
                !output.status.success() && position.starts_with(char::is_numeric),
                "{to}, {line}: {errors}"
            );
        }
    }
}

#[test]
fn a_named_run_outlasts_an_edit_of_its_table() {
    let table = "method,seed,loss\na,0,0.125\na,1,0.25\nb,0,0.5\nb,1,0.75\n";
    let folder = study(&[("runs.csv", table)], &["--results", "runs.csv"], &[]);
    printed(&folder, "run --name first", 0);
    folder.write("runs.csv", &table.replace("0.125", "0.375"));
    assert_contains(
        &printed(&folder, "export first old --format csv", 0),
        &["`first` is an earlier run"],
    );
    assert_contains(&read(&folder, "old/values.csv"), &["0.125"]);
    fs::remove_dir_all(folder.path().join("study/runs/tables")).expect("tables");
    assert_contains(
        &printed(&folder, "export first new", 0),
        &["has the current results"],
    );
}
