//! Published curves in a Python paper, whose loss is a power law that the expected values are derived from.

use std::fs;

use crate::own_programs::Folder;
use crate::world::{copy_folder, json, repository};

const PAPER: &str = r#"schema = 2
paper.title = "Power laws"
worker = { command = ["python3", "experiment.py"], sources = "*.py" }
defaults.estimand = "deterministic"

[[curve]]
id = "figure-2"
source = "Figure 2"
file = "figure-2.csv"
reading-error = "2 %"

[[experiment]]
name = "descent"
axes = { method = ["slow", "fast"], scale = 1, steps = { smoke = 10, quick = 100 } }
replicates = 1
record = { per-decade = 2 }
metrics = { loss = "the loss", bits = "bits sent" }
figures = [{ id = "loss", title = "Loss", x = "step", y = "loss", series = "method", published = "figure-2" }]
tables = [{ id = "loss", title = "Loss", metrics = "loss", published = "figure-2", at = [4, 25] }]

[[claim]]
id = "M1"
says = "Our losses match."
experiment = "descent"
all = [{ metric = "loss", matches = "figure-2", within = "10 %" }]
controls = [{ name = "twice", set = { scale = 2 }, because = "It doubles the loss." }]
"#;

pub(crate) const EXPERIMENT: &str = "import worker


def descent(cell, method, scale, steps):
    for step in cell.checkpoints:
        cell.at(step, loss=scale / step ** (1 if method == 'fast' else 0.5), bits=8 * step)


worker.serve(descent)
";

/// No position but the first and the last is a checkpoint. Our 0.02 at step 50 is 4.8 % lower than this 0.021.
pub(crate) const POINTS: &str =
    "method,x,y\nfast,1,1\nfast,5,0.2\nfast,50,0.021\nslow,4,0.5\nslow,25,0.2\nslow,100.9,0.1\n";

pub(crate) fn paper(edits: &[(&str, &str)], points: &str) -> Folder {
    let folder = Folder::new();
    let edit = |text: String, (from, to): &(&str, &str)| {
        assert!(text.contains(from), "{from}");
        text.replacen(from, to, 1)
    };
    folder.write("paper.toml", &edits.iter().fold(PAPER.to_owned(), edit));
    folder.write("experiment.py", EXPERIMENT);
    folder.write("figure-2.csv", points);
    folder
}

pub(crate) const NO_TABLE: (&str, &str) = ("tables = ", "# ");

pub(crate) fn page(folder: &Folder, name: &str) -> String {
    fs::read_to_string(folder.path().join("reports/quick/halving").join(name)).expect(name)
}

/// Runs the paper, and returns the verdict of its first claim with the reason.
fn verdict(folder: &Folder, options: &[&str]) -> String {
    let (_, out, errors) = folder.run(&[&["run", "--json"], options].concat());
    assert!(out.starts_with('{'), "{errors}");
    let claim = &json(&out)["papers"][0]["claims"][0];
    let texts = ["verdict", "reason"].map(|key| claim[key].as_str().expect(key).to_owned());
    texts.join(": ")
}

#[track_caller]
pub(crate) fn assert_says(text: &str, phrase: &str) {
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(text.contains(phrase), "no `{phrase}` in {text}");
}

#[test]
#[ignore = "needs Python"]
fn points_appear_in_the_figure_the_table_the_test_and_the_exports() {
    let folder = paper(&[], POINTS);
    let said = folder.succeed(&["run"]);
    assert_says(&said, "We repeated the paper's Figure 2, and it matched.");
    // A match alone does not answer whether the paper holds.
    assert_says(&said, "Does it hold? Not tested");

    let difference = "at step 50 (loss, fast), where the paper has 0.021 and we have 0.02.";
    assert_says(&page(&folder, "README.md"), difference);
    assert_says(
        &page(&folder, "claims/M1.md"),
        "the claim fails under “twice”",
    );
    assert_says(
        &page(&folder, "claims/M1-difference-1.svg"),
        "ours ÷ published",
    );
    assert_says(
        &page(&folder, "experiments/descent.md"),
        "| slow | 25 | 0.20 | 0.20000 | 1.0000 |",
    );
    assert_eq!(
        json(&page(&folder, "conclusion.json"))["figures"][0]["result"],
        "matched"
    );
    // Both series and one entry of the legend have hollow markers.
    let figure = page(&folder, "figures/descent-loss.svg");
    assert_eq!(figure.matches("<path class=\"open").count(), 3);

    let exported = |format: &str, name: &str| {
        folder.succeed(&["export", "halving", format, "--format", format]);
        fs::read_to_string(folder.path().join(format).join(name)).expect(name)
    };
    assert_says(
        &exported("csv", "published.csv"),
        "figure-2,Figure 2,descent,loss,fast,50",
    );
    assert_eq!(exported("ro-crate", "figure-2.csv"), POINTS);
    let latex = exported("latex", "figures/descent-loss.tex");
    assert_says(&latex, "(5.000000e1,2.100000e-2)");
    assert_says(&latex, "Hollow markers are from the paper");
}

#[test]
#[ignore = "needs Python"]
fn a_corrected_point_changes_the_verdict_and_reruns_no_cell() {
    let folder = paper(&[], POINTS);
    folder.succeed(&["run"]);
    folder.write("figure-2.csv", &POINTS.replace("0.021", "0.3"));
    let (code, out, errors) = folder.run(&["report", "--check"]);
    assert_eq!(code, Some(1), "{out}{errors}");

    let (_, out, _) = folder.run(&["run", "--json"]);
    assert_eq!(json(&out)["cells"]["ran"], 0);
    assert_says(&page(&folder, "README.md"), "Figure 2, and it missed");
    assert_says(
        &page(&folder, "README.md"),
        "The worst point is at step 50 (loss, fast), where the paper has 0.3",
    );
}

#[test]
#[ignore = "needs Python"]
fn a_constant_factor_is_named_and_a_fitted_figure_is_counted_apart() {
    let scaled = "method,x,y\nfast,1,80\nfast,10,8\nslow,100,8\n";
    let missed = verdict(&paper(&[NO_TABLE], scaled), &[]);
    assert_says(&missed, "not reproduced: Note: our `loss` is lower");
    assert_says(&missed, "constant factor of 80,");

    let fitted = [("reading-error", "fitted = \"the scale\"\nreading-error")];
    let folder = paper(&fitted, POINTS);
    assert_says(&folder.succeed(&["run"]), "it matched with fitted settings");
    assert_says(
        &page(&folder, "README.md"),
        "We fitted the scale to the published points.",
    );
}

#[test]
#[ignore = "needs Python"]
fn each_kind_of_tolerance_can_fail_on_both_sides() {
    let folder = paper(&[], "");
    for (within, values) in [
        ("\"10 %\"", [0.09, 0.091, 0.111, 0.112]),
        ("\"1.5x\"", [0.066, 0.067, 0.149, 0.151]),
        ("0.01", [0.089, 0.091, 0.109, 0.111]),
    ] {
        let manifest = PAPER.replace("\"10 %\"", within);
        folder.write("paper.toml", &manifest.replace(NO_TABLE.0, NO_TABLE.1));
        let are_met = values.map(|y| {
            folder.write("figure-2.csv", &format!("method,x,y\nfast,10,{y}\n"));
            verdict(&folder, &[]).starts_with("reproduced")
        });
        assert_eq!(are_met, [false, true, true, false], "{within}");
    }
}

#[test]
#[ignore = "needs Python"]
fn x_may_be_a_cost_or_an_axis() {
    let over_bits = [("x = \"step\"", "x = \"bits\""), NO_TABLE];
    let folder = paper(&over_bits, "method,x,y\nfast,40,0.2\nslow,200,0.2\n");
    assert_eq!(verdict(&folder, &[]), "reproduced: ");
    folder.write("figure-2.csv", "method,x,y\nfast,40,0.2\nfast,1600,0.005\n");
    assert_says(
        &verdict(&folder, &[]),
        "outside a run, which covers bits = 8 to 800",
    );

    let over_steps = [
        ("x = \"step\"", "x = \"axis:steps\""),
        ("{ smoke = 10, quick = 100 }", "[1, 9, 100]"),
    ];
    let folder = paper(&over_steps, POINTS);
    assert_eq!(verdict(&folder, &[]), "reproduced: ");
    assert_says(
        &page(&folder, "experiments/descent.md"),
        "| slow | 25 | 0.20 | 0.20000 | 1.0000 |",
    );
}

#[test]
#[ignore = "needs Python"]
fn a_run_that_diverges_spoils_only_the_points_beside_it_on_an_axis() {
    let over_steps = [
        ("x = \"step\"", "x = \"axis:steps\""),
        ("{ smoke = 10, quick = 100 }", "[1, 9, 100, 1000]"),
        NO_TABLE,
    ];
    let folder = paper(&over_steps, "method,x,y\nfast,5,0.2\nslow,100,0.1\n");
    let divergence = "    if steps == 1000:\n        return 'diverged', 1\n    for step";
    folder.write(
        "experiment.py",
        &EXPERIMENT.replace("    for step", divergence),
    );
    assert_eq!(verdict(&folder, &[]), "reproduced: ");

    folder.write("figure-2.csv", "method,x,y\nfast,5,0.2\nslow,400,0.05\n");
    assert_says(&verdict(&folder, &[]), "not reproduced");
}

#[test]
#[ignore = "needs Python"]
fn a_point_that_the_run_cannot_decide_is_never_skipped() {
    let folder = paper(&[], POINTS);
    assert_says(
        &verdict(&folder, &["--size", "smoke"]),
        "untested: this size does not reach the published point method=fast step=50",
    );

    // On linear axes, the line from step 3 to step 10 overestimates 1/5 by a third.
    let linear = [(
        "y = \"loss\",",
        "y = \"loss\", x-scale = \"linear\", y-scale = \"linear\",",
    )];
    let folder = paper(&linear, &POINTS.replace("100.9", "100"));
    assert_says(
        &verdict(&folder, &[]),
        "untested: the points of our curve are too far apart",
    );
}

#[test]
#[ignore = "needs Python"]
fn other_settings_drop_the_points_but_other_seeds_keep_them() {
    let folder = paper(&[], POINTS);
    let figure = |name: &str| {
        let path = format!("scratch/quick/variant-{name}/halving/figures/descent-loss.svg");
        fs::read_to_string(folder.path().join(path)).expect("a figure")
    };
    let changed = verdict(&folder, &["--set", "scale=3", "--name", "a"]);
    assert_says(
        &changed,
        "untested: the published points belong to the paper's own settings",
    );
    assert!(!figure("a").contains(">published<"));

    assert_eq!(
        verdict(&folder, &["--seed", "5", "--name", "b"]),
        "reproduced: "
    );
    assert!(figure("b").contains(">published<"));
}

#[test]
#[ignore = "needs Python"]
fn files_as_tools_save_them_give_the_same_report() {
    let clean = paper(&[], POINTS);
    clean.succeed(&["run"]);
    let expected = page(&clean, "claims.csv");

    let wide = [("reading-error", "columns = \"method\"\nreading-error")];
    let pairs = "fast,,slow,\nX,Y,X,Y\n50,0.021,4,0.5\n1,1,25,0.2\n5,0.2,100.9,0.1\n";
    let shared = "step,slow,fast\n1,,1\n4,0.5,\n5,,0.2\n25,0.2,\n50,,0.021\n100.9,0.1,\n";
    let german = POINTS
        .replace(',', ";")
        .replace('.', ",")
        .replace('\n', "\r\n");
    let utf16 = paper(&[], "");
    let units = format!("\u{feff}{}", POINTS.replace(',', "\t"));
    let bytes: Vec<u8> = units.encode_utf16().flat_map(u16::to_le_bytes).collect();
    fs::write(utf16.path().join("figure-2.csv"), bytes).expect("written");

    for folder in [
        paper(&wide, pairs),
        paper(&wide, shared),
        paper(&[], &german),
        utf16,
    ] {
        folder.succeed(&["run"]);
        assert_eq!(page(&folder, "claims.csv"), expected);
    }

    let one_series = [
        ("all = ", "where = { method = \"fast\" }\nall = "),
        NO_TABLE,
    ];
    let folder = paper(&one_series, "0.99, 1.0\n20, 0.05\n");
    assert_eq!(verdict(&folder, &[]), "reproduced: ");
}

#[test]
#[ignore = "needs Python"]
fn the_example_matches_its_figure_but_not_with_another_step_size() {
    let folder = Folder::new();
    copy_folder(
        &repository().join("examples/published-figure"),
        &folder.path(),
    );
    assert_says(&folder.succeed(&["run"]), "Figure 5, and it matched.");

    let manifest = fs::read_to_string(folder.path().join("paper.toml")).expect("a manifest");
    folder.write("paper.toml", &manifest.replace("0.01 }", "0.005 }"));
    assert_says(&folder.run(&["run"]).1, "Figure 5, and it missed.");
}

#[test]
fn a_header_that_contradicts_the_figure_is_refused() {
    for header in ["method,loss,step", "method,step,bits"] {
        let (code, _, errors) = paper(&[], &POINTS.replace("method,x,y", header)).run(&["run"]);
        assert_eq!(
            (code, errors.matches("error: ").count()),
            (Some(2), 1),
            "{errors}"
        );
        assert_says(&errors, "figure-2.csv:1:1");
    }
}

#[test]
fn a_faulty_file_gets_one_message_with_its_line() {
    for (row, message, remedy) in [
        (
            "Fast,7,0.1",
            "unknown series: axis `method` has no value `Fast`",
            "did you mean `fast`?",
        ),
        (
            "fast,200,0.1",
            "outside the run, which covers step = 1 to 100",
            "`x-range = [1, 100]`",
        ),
        (
            "fast,7,0",
            "a published 0 has no relative tolerance",
            "`within = 0.01`",
        ),
        ("fast,0,2", "outside the run", "`from-zero = true`"),
        ("fast,5,0.3", "two values at step = 5", "the other: line 3"),
        (
            "fast,7,n/a",
            "y is `n/a`, which is not a finite number",
            "delete the row",
        ),
        (
            ",7,0.1",
            "this point has no `method`",
            "allowed: fast, slow",
        ),
    ] {
        let (code, _, errors) = paper(&[], &format!("{POINTS}{row}\n")).run(&["run"]);
        assert_eq!(
            (code, errors.matches("error: ").count()),
            (Some(2), 1),
            "{errors}"
        );
        for phrase in ["figure-2.csv:8:1", message, remedy] {
            assert_says(&errors, phrase);
        }
    }
}

#[test]
fn a_faulty_manifest_gets_one_message() {
    for (from, to, message) in [
        ("\"10 %\"", "\"100 %\"", "this is not a tolerance"),
        ("\"10 %\"", "[0.9, 1.1]", "this is not a tolerance"),
        (
            "matches = \"figure-2\"",
            "matches = \"figure-3\"",
            "unknown curve `figure-3`",
        ),
        (
            "within = ",
            "x-range = [200, 300], within = ",
            "the test selects no point",
        ),
        (
            "within = ",
            "window = [0, 1], within = ",
            "cannot be used with `matches`",
        ),
        (
            "says = ",
            "kind = \"headline\"\nsays = ",
            "does not say whether the paper's results hold",
        ),
        (
            "\"figure-2.csv\"",
            "\"../figure-2.csv\"",
            "outside the paper's folder",
        ),
        (
            "\"figure-2.csv\"",
            "\"gone.csv\"",
            "gone.csv, which line 9 of paper.toml names, does not exist",
        ),
        ("at = [4, 25]", "at = [400]", "does not reach step = 400"),
        ("scale = 1,", "scale = [1, 3],", "cells as one"),
    ] {
        let one_figure = ("series = \"method\"", "series = [\"method\", \"scale\"]");
        let (code, _, errors) = paper(&[(from, to), one_figure], POINTS).run(&["run"]);
        assert_eq!(
            (code, errors.matches("error: ").count()),
            (Some(2), 1),
            "{errors}"
        );
        assert_says(&errors, message);
    }
}
