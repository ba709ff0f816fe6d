//! An experiment's `tune`, where it meets the program's other features.

use std::fs;
use std::process::Command;

use crate::cluster::file_in;
use crate::own_programs::Folder;
use crate::world::{assert_same_files, files};

const MANIFEST: &str = r#"schema = 2
worker = { command = ["python3", "experiment.py"], sources = "*.py" }
statement = [{ says = "The new method wins", central = true, claims = "C1" }]

[paper]
title = "Valleys"
confirmation-seed = 7
limits = "The old method reaches {runs/loss[method=old]} at {runs/lr[method=old]}."

[[experiment]]
name = "runs"
axes = { method = ["old", "new"], lr = [0.25, 1, 4, 16, 64], shift = 1, steps = 1 }
tune = "lr"
tune-on = "loss"
replicates = { smoke = 2, quick = 7 }
metrics = { loss = "the loss", twice = "twice the loss" }
record = { every = 1, from-zero = true }
figures = [{ id = "loss", title = "Losses", x = "step", y = "loss", series = "method" }]
tables = [{ id = "end", title = "Final values", metrics = "loss" }]

[[claim]]
id = "C1"
kind = "headline"
says = "The new method has the lower loss."
experiment = "runs"
estimand = "median"
all = [{ ratio = "loss", numerator = { method = "new" }, denominator = { method = "old" }, below = 1 }]
controls = [{ name = "slow", where = { method = "new" }, set = { method = "slow" }, because = "It is worse." }]
"#;

/// The median loss is 10 for `old` at lr = shift, and 1 for `new` at 4 × shift. Pilots have other values.
const EXPERIMENT: &str = "import worker


def runs(cell, method, lr, shift, steps):
    if lr > 50:
        return 'diverged', 1
    best, floor = {'old': (1, 10), 'new': (4, 1), 'slow': (1, 100)}[method]
    noise = 777 if cell.replicate >= 2**31 else 1 + (cell.replicate - 3) / 64
    loss = floor * noise * max(lr / best / shift, best * shift / lr)
    cell.at(0, loss=1000, twice=2000)
    cell.at(1, loss=loss, twice=2 * loss)


worker.serve(runs)
";

fn valleys() -> Folder {
    let folder = Folder::new();
    folder.write("paper.toml", MANIFEST);
    folder.write("experiment.py", EXPERIMENT);
    folder
}

fn read(folder: &Folder, path: &str) -> String {
    fs::read_to_string(folder.path().join(path)).expect(path)
}

/// Returns everything that a command prints, whatever its exit code.
fn printed(folder: &Folder, line: &str) -> String {
    let (_, out, errors) = folder.run(&line.split(' ').collect::<Vec<_>>());
    out + &errors
}

#[track_caller]
fn assert_says(text: &str, phrases: &[&str]) {
    let words = text.split_whitespace().collect::<Vec<_>>().join(" ");
    for phrase in phrases {
        assert!(words.contains(phrase), "{phrase}: {text}");
    }
}

fn commit(folder: &Folder) {
    for line in [
        "init -q",
        "add paper.toml reports",
        "-c user.name=test -c user.email=test@localhost commit -qm next",
    ] {
        let status = Command::new("git")
            .args(line.split(' '))
            .current_dir(folder.path())
            .status();
        assert!(status.expect("git starts").success());
    }
}

#[test]
#[ignore = "needs Python"]
fn the_report_shows_the_winners_and_exports_leave_out_the_pilots() {
    let folder = valleys();
    let out = folder.succeed(&["run"]);
    assert_says(&out, &["Yes", "lr=4 for method=new; lr=1 for method=old."]);
    assert!(!out.contains("warning"), "{out}");

    let report = |name: &str| read(&folder, &format!("reports/quick/halving/{name}"));
    assert_says(&report("README.md"), &["reaches 10", "at 1."]);
    assert_says(
        &report("figures/runs-loss.csv"),
        &[
            "method=new,measured,loss,1,1,",
            "method=old,measured,loss,1,10,",
        ],
    );
    assert_says(&report("claims/C1.md"), &["concern the chosen values"]);
    assert_says(
        &report("experiments/runs.md"),
        &[
            "| `method=slow` | `lr=1` |",
            "× 7 replicates, 35 more for controls, 105 pilots",
        ],
    );
    assert_eq!(report("tables/runs-end.csv").lines().count(), 3);
    let table = report("tables/runs.tuning.csv");
    let count = |label| table.matches(label).count();
    assert_eq!([",chosen:loss,", ",claim-chosen:loss,"].map(count), [2, 1]);
    folder.succeed(&["report", "--check"]);
    folder.succeed(&["verify"]);

    let told = printed(&folder, "export halving --format csv exported");
    assert_says(&told, &["wrote 105 cells"]);
    let exported = files(&folder.path().join("exported"));
    let (_, cells) = exported
        .iter()
        .find(|(name, _)| name.ends_with("cells.csv"))
        .expect("a table");
    assert_eq!(String::from_utf8_lossy(cells).lines().count(), 1 + 105);
}

#[test]
#[ignore = "needs Python"]
fn a_sweep_tunes_each_value_unless_it_sets_the_tuned_axis() {
    let folder = valleys();
    let swept = printed(&folder, "run --set shift=1,4");
    assert_says(
        &swept,
        &[
            "shift method lr loss",
            "4 old 4 10",
            "4 new 16 1",
            "median of 7 runs",
        ],
    );
    assert!(!swept.contains("diverged"), "{swept}");
    assert_says(
        &printed(&folder, "run --set lr=1,4,64"),
        &["1 new 4", "4 new 1", "7 of 7 diverged", "C1 inconclusive"],
    );

    // Two more replicates of 15 grid points, and no more pilots.
    folder.succeed(&["run"]);
    let more = crate::world::json(&folder.succeed(&["run", "--replicates", "9", "--json"]));
    assert_eq!(more["cells"]["ran"], 30);
}

#[test]
#[ignore = "needs Python"]
fn a_narrow_grid_withholds_the_verdict_until_it_is_accepted() {
    let folder = valleys();
    let manifest = MANIFEST.replace("0.25, 1, 4, 16, 64", "1, 4, 16, 64");
    folder.write("paper.toml", &manifest);
    let (remedy, accept) = (
        "add 0.06 and 0.2 for `method=old`",
        "accept = \"grid-edge\"",
    );
    assert_says(&folder.succeed(&["run"]), &["Undecided", remedy, accept]);
    assert_says(
        &read(&folder, "reports/quick/halving/claims/C1.md"),
        &["inconclusive", remedy],
    );
    folder.succeed(&["report", "--check"]);

    let accepted = manifest.replace("[[claim]]", &format!("[[claim]]\n{accept}"));
    folder.write("paper.toml", &accepted);
    assert_says(&printed(&folder, "run"), &["Yes", "edge of its grid"]);
}

#[test]
#[ignore = "needs Python"]
fn other_seeds_confirmations_and_held_out_problems_doubt_a_narrow_grid_too() {
    let folder = valleys();
    let problem = "[[held-out]]\nname = \"Shifted\"\ntests = \"C1\"\nset = { shift = 0.5 }\n";
    let manifest = MANIFEST.replace("0.25, 1, 4, 16, 64", "1, 4, 16, 64") + problem;
    folder.write("paper.toml", &manifest);
    folder.write(".gitignore", "runs\nscratch\n__pycache__\n*.py\n");
    folder.succeed(&["run"]);
    folder.succeed(&["run", "--size", "full"]);
    commit(&folder);

    printed(&folder, "stability --held-out");
    let held_out = read(&folder, "reports/stability/held-out/halving.csv");
    assert_says(&held_out, &[",undecided,", "edge of its grid"]);

    folder.succeed(&["stability", "--seeds", "2"]);
    folder.succeed(&["stability", "--confirm"]);
    let seeds = || read(&folder, "reports/stability/quick/README.md");
    assert_says(
        &seeds(),
        &["| C1 | inconclusive | 0 ✅, 2 ❔, 0 ❌ | 0 of 2 |"],
    );
    let claim = read(&folder, "reports/paper/halving/claims/C1.md");
    assert_says(&claim, &["on new seeds: inconclusive"]);

    // A table of an earlier version has no rows of tuning, and keeps its verdicts.
    let path = "reports/stability/quick/halving.csv";
    let table = read(&folder, path);
    let lines = table.split_inclusive('\n');
    let earlier: String = lines.filter(|line| !line.contains(",,runs.")).collect();
    folder.write(path, &earlier);
    folder.succeed(&["report"]);
    assert_says(&seeds(), &["2 ✅, 0 ❔, 0 ❌"]);
}

#[test]
#[ignore = "needs Python"]
fn a_coarse_grid_gets_values_to_add_and_keeps_its_verdict() {
    let warning = "a finer one could change the verdict of C1: add 1 for `method=old`";
    let folder = valleys();
    let manifest = MANIFEST.replace("0.25, 1, 4, 16, 64", "0.0625, 0.25, 4, 16, 64");
    folder.write("paper.toml", &manifest.replace("below = 1", "below = 0.07"));
    assert_says(&folder.succeed(&["run"]), &["Yes", warning]);
    for (page, link) in [
        ("README.md", "[C1](claims/C1.md)"),
        ("claims/C1.md", "C1"),
        ("experiments/runs.md", "[C1](../claims/C1.md)"),
    ] {
        let text = read(&folder, &format!("reports/quick/halving/{page}"));
        assert_says(&text, &[&warning.replace("C1", link)]);
    }
    assert_says(
        &printed(&valleys(), "run --set lr=64,128"),
        &["diverged at every `lr`: try 8 and 32 for `method=new`"],
    );
}

#[test]
#[ignore = "needs Python"]
fn the_page_marks_a_choice_that_the_measured_replicates_contradict() {
    let folder = valleys();
    folder.write("experiment.py", &EXPERIMENT.replace("777", "1 / lr**2"));
    printed(&folder, "run");
    assert_says(
        &read(&folder, "reports/quick/halving/experiments/runs.md"),
        &["| `method=new` | `lr=16` |", "replicates favour `lr=4`"],
    );
}

#[test]
#[ignore = "needs Python"]
fn shards_give_the_report_of_a_single_run() {
    let [whole, sharded] = [valleys(), valleys()];
    whole.succeed(&["run"]);
    let plan = file_in(&sharded.succeed(&[
        "submit", "slurm", "--shards", "2", "--out", "shards", "--plan",
    ]));
    for shard in ["1/2", "2/2"] {
        sharded.succeed(&["work", "--plan", &plan, "--shard", shard]);
    }
    sharded.succeed(&["merge", "--plan", &plan]);
    for name in ["claims.csv", "cells.csv", "tables/runs.tuning.csv"] {
        let path = format!("reports/quick/halving/{name}");
        assert_eq!(
            read(&whole, &path),
            read(&sharded, &format!("shards/halving/{name}"))
        );
    }
}

#[test]
#[ignore = "needs Python"]
fn an_update_without_the_cache_equals_a_whole_run() {
    let folder = valleys();
    let data = || {
        let mut report = files(&folder.path().join("reports/paper/halving"));
        report.retain(|name, _| name.contains(".csv"));
        report
    };
    folder.succeed(&["run", "--size", "full"]);

    let mut text = MANIFEST.to_owned();
    for (from, to) in [
        ("series = \"method\"", "where = { method = \"old\" }"),
        ("0.25, 1,", "0.25, 2,"),
        ("quick = 7", "quick = 8"),
        (
            "\"the loss\"",
            "{ says = \"the loss\", better = \"higher\" }",
        ),
    ] {
        commit(&folder);
        fs::remove_dir_all(folder.path().join("runs")).expect("a cache");
        text = text.replace(from, to);
        folder.write("paper.toml", &text);
        assert_says(&printed(&folder, "check"), &["stale"]);

        printed(&folder, "update halving");
        let updated = data();
        printed(&folder, "run --size full");
        assert_same_files(&updated, &data());
    }
}

#[test]
#[ignore = "needs Python"]
fn other_seeds_tune_again_and_another_metric_voids_their_tables() {
    let folder = valleys();
    folder.succeed(&["run"]);
    folder.succeed(&["run", "--size", "full"]);
    folder.succeed(&["stability", "--seeds", "2"]);
    folder.succeed(&["stability", "--confirm"]);
    let claim = || read(&folder, "reports/paper/halving/claims/C1.md");
    assert_says(&claim(), &["on new seeds: reproduced"]);
    assert!(!printed(&folder, "check").contains("reports/stability"));

    // This metric makes the same choices here, but need not under another seed.
    folder.write(
        "paper.toml",
        &MANIFEST.replace("tune-on = \"loss\"", "tune-on = \"twice\""),
    );
    folder.succeed(&["run"]);
    folder.succeed(&["run", "--size", "full"]);
    assert!(!claim().contains("Second run"));
    assert_says(
        &printed(&folder, "check"),
        &["reports/stability/quick", "confirm"],
    );
}

#[test]
#[ignore = "needs Python"]
fn a_named_run_outlasts_its_experiment_its_axes_and_their_values() {
    let folder = valleys();
    folder.write("more.toml", "[[claim]]\nid = \"C1\"\nsays = \"It wins.\"\n");
    let run = "run halving/runs --set shift=1,2 --with more.toml --name";
    for name in ["first", "second --out elsewhere"] {
        let line = format!("{run} {name}");
        folder.succeed(&line.split(' ').collect::<Vec<_>>());
    }
    let export = |name: &str, format: &str| {
        let target = folder.path().join("export");
        drop(fs::remove_dir_all(&target));
        folder.succeed(&["export", name, "export", "--format", format]);
        files(&target)
    };
    let formats = ["csv", "junit", "latex"];
    let before = formats.map(|format| export("first", format));

    folder.write("experiment.py", &format!("{EXPERIMENT}# Other keys.\n"));
    for edited in [
        MANIFEST.replace("runs", "walks"),
        MANIFEST.replace("shift = 1, ", ""),
        MANIFEST.replace("0.25, ", ""),
    ] {
        folder.write("paper.toml", &edited);
        for (format, before) in formats.iter().zip(&before) {
            assert_same_files(&export("first", format), before);
        }
        assert_same_files(&export("second", "csv"), &before[0]);
        let opened = folder
            .command(&["open", "first"])
            .env("BROWSER", "cat")
            .output();
        let page = opened.expect("the binary starts").stdout;
        assert_says(&String::from_utf8_lossy(&page), &["Variant first of"]);
        let compared = folder.succeed(&["compare", "first", "second"]);
        assert_says(&compared, &["shift", "first", "second"]);
    }

    // Early releases recorded no manifest.
    folder.write("paper.toml", &MANIFEST.replace("runs", "walks"));
    let copy = "scratch/quick/variant-first/halving/measured-with.toml";
    fs::remove_file(folder.path().join(copy)).expect("a recorded manifest");
    let bare = export("first", "csv");
    for file in ["values.csv", "claims.csv"] {
        assert!(bare[file] == before[0][file], "{file}");
    }
    let refusal = printed(&folder, "export first latex --format latex");
    assert_says(&refusal, &["no verdicts", "allowed: parquet, csv, json"]);
}
