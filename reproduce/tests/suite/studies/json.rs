//! Studies of JSON and JSON Lines files.

use std::fs;

use super::{CLAIM, RUN, assert_contains, edit, page, read, study};
use crate::own_programs::Folder;

/// The first method's row in the table of means.
const MEAN: &str = "| a | 4 | 92.05 [91.72, 92.38]";

/// Fills in the method `@M`, the seed `@S` and the result `@Y` of each of eight runs.
fn runs(template: &str) -> Vec<String> {
    let results = [
        "92.0", "92.1", "91.8", "92.3", "90.1", "90.0", "90.4", "89.9",
    ];
    let fill = |(index, result): (usize, &str)| {
        let text = template.replace("@M", ["a", "b"][index / 4]);
        text.replace("@S", &(index % 4).to_string())
            .replace("@Y", result)
    };
    results.into_iter().enumerate().map(fill).collect()
}

/// Creates a study of one file per run.
fn imported(template: &str, pattern: &str) -> Folder {
    let folder = Folder::new();
    fs::remove_file(folder.path().join("paper.toml")).expect("a manifest");
    for (name, text) in runs("run-@M-@S.json").iter().zip(runs(template)) {
        folder.write(name, &text);
    }
    folder.succeed(&["new", "study", "--results", pattern]);
    folder
}

#[test]
fn the_usual_layouts_of_a_file_per_run_need_no_edit() {
    for template in [
        r#"{"best_epoch": 20, "test": {"accuracy": @Y}}"#,
        "\u{feff}{\r\n\"acc\": @Y, \"betas\": [0.9, 0.999], \"layers\": [{\"width\": 3}, {\"width\": 4}]}",
        r#"{"epoch": 1, "acc": 5} {"epoch": 2, "acc": @Y}"#,
        r#"{"config": {"name": "x", "lr": 0.1}} {"acc": 5} {"acc": NaN} {"acc": @Y}"#,
        r#"[{"step": 10, "acc": 5}, {"step": 20, "acc": @Y}]"#,
        r#"{"optimiser": "@M", "classes": ["cat", "dog"], "val_acc": [5, 7, @Y]}"#,
        r#"{"epochs": 2, "epoch": [1, 2], "loss": [2, 1], "test_acc": @Y}"#,
        r#"{"epoch": 1.0, "global_step": 8, "best_metric": null, "log_history": [
            {"epoch": 0.25, "learning_rate": 0.2, "loss": 3, "step": 2}, {"epoch": 0.5, "learning_rate": 0.1, "loss": 2, "step": 4},
            {"epoch": 0.5, "eval_accuracy": 3, "eval_samples_per_second": 2.5, "step": 4}, {"epoch": 1.0, "eval_accuracy": @Y, "step": 8}]}"#,
        r#"{"train.loss": {"steps": [1, 2, 3], "values": [3, 2, 1]}, "val.acc": {"steps": [1, 3], "values": [5, @Y]}}"#,
    ] {
        let folder = imported(template, "run-{method}-{seed}.json");
        let manifest = read(&folder, "study/paper.toml");
        assert_contains(&manifest, &["axes = [\"method\"]"]);
        edit(&folder, CLAIM.0, CLAIM.1);
        let page = page(&folder) + template + &manifest;
        assert_contains(&page, &[MEAN, "hold? Yes", "paired by seed"]);
    }
}

#[test]
fn settings_and_seeds_may_be_in_the_files() {
    let template = r#"{"args": {"method": "@M", "seed": @S}, "history": {"acc": [1, @Y]}}"#;
    let folder = imported(template, "run-*.json");
    assert_contains(&page(&folder), &[MEAN]);
    edit(&folder, "\"history.acc\"", "acc");
    assert_contains(&page(&folder), &[MEAN, "| acc (higher is better) |"]);
}

#[test]
fn one_file_may_hold_all_runs() {
    let lines = runs(r#"{"method": "@M", "seed": @S, "acc": @Y}"#);
    let curves = runs(r#"{"method": "@M", "seed": @S, "acc": [1, @Y]}"#);
    let nested = format!(r#"{{"host": "x", "runs": [{}]}}"#, lines.join(","));
    for text in [
        lines.join("\n"),
        format!("[{}]", lines.join(",")),
        curves.join("\n"),
        nested,
    ] {
        let folder = study(&[("runs.json", &text)], &["--results", "runs.json"], &[]);
        assert_contains(&page(&folder), &[MEAN]);
    }
}

#[test]
fn a_bad_file_is_named_with_its_line() {
    let folder = imported(
        r#"{"epoch": [1, 2], "acc": [1, @Y]}"#,
        "run-{method}-{seed}.json",
    );
    for (text, problem) in [
        (
            "{\"epoch\": 1, \"acc\": 1}\n{\"epoch\": 2, \"ac",
            "run-a-0.json: line 2: invalid JSON",
        ),
        (
            "{\"epoch\": 1, \"acc\": 1}\n{\"epoch\": 2, \"acc\": \"high\"}",
            "run-a-0.json, line 2: `high`",
        ),
        (
            r#"{"epoch": [1], "acc": [1, 2, 3]}"#,
            "lists of different lengths",
        ),
    ] {
        folder.write("run-a-0.json", text);
        assert_contains(&folder.run(&RUN).2, &[problem]);
    }
}
