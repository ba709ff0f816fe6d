//! `--tune` and `--tune-on`, and a file of `--with` beside `--set`.

use std::fs;

use crate::own_programs::Folder;
use crate::world::{World, assert_same_files, files, json};

const MANIFEST: &str = r#"schema = 2
paper.title = "Valleys"
worker = { command = ["python3", "experiment.py"], sources = "*.py" }

[[experiment]]
name = "runs"
axes = { method = ["old", "new"], lr = 1, shift = 1, steps = 1 }
replicates = { smoke = 2, quick = 7 }
metrics = { loss = "the loss", pace = { says = "the step size", better = "higher" }, score = "a score" }
record = { every = 1 }
figures = [{ id = "loss", title = "Losses", x = "step", y = "loss", series = "method" }]
tables = [{ id = "end", title = "Final values", metrics = "loss" }]

[[claim]]
id = "C1"
says = "The new method has the lower loss."
experiment = "runs"
estimand = "median"
all = [{ name = "gain", ratio = "loss", numerator = { method = "new" }, denominator = { method = "old" }, below = 1 }]
controls = [{ name = "slow", where = { method = "new" }, set = { method = "slow" }, because = "It is worse." }]
"#;

/// The median loss is 10 for `old` at lr = shift, and 1 for `new` at 4 × shift.
const EXPERIMENT: &str = "import worker


def runs(cell, method, lr, shift, steps):
    best, floor = {'old': (1, 10), 'new': (4, 1), 'slow': (1, 100)}[method]
    noise = 1 + (cell.replicate % 7 - 3) / 64 if method == 'new' else 1
    cell.at(1, loss=floor * noise * max(lr / best / shift, best * shift / lr), pace=lr, score=0)


worker.serve(runs)
";

const SWEEP: &str = "halving/runs --set shift=1,4 --set lr=0.5,1,2,4,8";

fn valleys() -> Folder {
    let folder = Folder::new();
    folder.write("paper.toml", MANIFEST);
    folder.write("experiment.py", EXPERIMENT);
    folder
}

/// Runs a command that must exit with this code. Returns all that it prints, with single spaces between the words.
#[track_caller]
fn printed(folder: &Folder, code: i32, line: &str) -> String {
    let (found, out, errors) = folder.run(&line.split(' ').collect::<Vec<_>>());
    assert_eq!(found, Some(code), "{line}: {errors}");
    let text = out + &errors;
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn assert_says(text: &str, phrases: &[&str]) {
    for phrase in phrases {
        assert!(text.contains(phrase), "{phrase}: {text}");
    }
}

#[test]
#[ignore = "needs Python"]
fn each_row_has_its_best_value_and_says_if_that_is_at_the_edge() {
    let folder = valleys();
    let line = format!("{SWEEP} --tune lr --tune-on loss --name mine");
    assert_says(
        &printed(&folder, 0, &line),
        &[
            "shift method lr loss 1 old 1 10.000 1 new 4 1.000 [",
            "] 4 old 4 10.000 4 new 8 (edge) 2.000 [",
            "the `lr` that gave the lowest final `loss` in 7 separate runs",
            "C1 reproduced",
        ],
    );
    let page = folder.path().join("scratch/quick/variant-mine/halving");
    let page = fs::read_to_string(page.join("README.md")).expect("a page");
    assert_says(&page, &["8 (edge)", "--tune lr --tune-on loss --name mine"]);

    let line = format!("{line} --json");
    let document = json(&folder.succeed(&line.split(' ').collect::<Vec<_>>()));
    assert_eq!(document["cells"]["ran"], 0);
    let last = &document["papers"][0]["table"][3];
    assert!(
        last["axis.lr"] == 8 && last["at_edge"] == true && last["tuned_on"] == "loss",
        "{last}"
    );

    // The record repeats the tuning: there are 4 winners, with 7 replicates each.
    printed(&folder, 0, "clean --stale");
    printed(&folder, 0, "export mine out --format csv");
    let cells = fs::read_to_string(folder.path().join("out/cells.csv")).expect("a table");
    assert_eq!(cells.matches(",true\n").count(), 4 * 7, "{cells}");

    assert_says(
        &printed(&folder, 0, &format!("{SWEEP} --tune lr --tune-on pace")),
        &["1 old 8 (edge) 80", "highest final `pace`"],
    );
}

#[test]
#[ignore = "needs Python"]
fn the_options_a_file_and_the_manifest_give_the_same_results() {
    let folder = valleys();
    let keys = "tune = \"lr\"\ntune-on = \"loss\"\n";
    let results = |options: &str, name: &str| {
        printed(&folder, 0, &format!("{options} --name {name}"));
        let report = format!("scratch/quick/variant-{name}/halving");
        let mut report = files(&folder.path().join(report));
        report.retain(|name, _| name.contains(".csv") || name.starts_with("figures/"));
        report
    };

    let options = results(&format!("{SWEEP} --tune lr --tune-on loss"), "options");
    folder.write(
        "mine.toml",
        &format!("[[experiment]]\nname = \"runs\"\n{keys}"),
    );
    assert_same_files(
        &results(&format!("{SWEEP} --with mine.toml"), "file"),
        &options,
    );
    assert_says(
        &printed(&folder, 2, "halving/runs --with mine.toml --set shift=1,4"),
        &["nothing to tune", "mine.toml:3"],
    );

    let tuned = MANIFEST
        .replace("lr = 1,", "lr = [0.5, 1, 2, 4, 8],")
        .replace("record =", &format!("{keys}record ="));
    folder.write("paper.toml", &tuned);
    assert_same_files(&results("halving/runs --set shift=1,4", "keys"), &options);
    assert_says(
        &printed(&folder, 0, "halving/runs --tune-on pace"),
        &["old 8 (edge) 80"],
    );
}

#[test]
#[ignore = "needs Python"]
fn an_impossible_tuning_is_refused_with_its_remedy() {
    let folder = valleys();
    for (options, remedy) in [
        ("--tune lr", "nothing to tune; add `--set lr=V1,V2`"),
        ("--tune shifts", "did you mean `shift`?"),
        ("--tune-on loss", "add `--tune AXIS`"),
        (
            "--set lr=1,2 --tune lr",
            "add `--tune-on METRIC`; allowed: loss, pace, score",
        ),
        ("--set lr=1,2 --tune lr --tune-on los", "mean `loss`?"),
        (
            "--set lr=1,2 --tune lr --tune-on score",
            "better = \"higher\"",
        ),
    ] {
        let line = format!("halving/runs {options}");
        assert_says(&printed(&folder, 2, &line), &[remedy]);
    }

    // Without a manifest, the program's own papers and races are selected.
    fs::remove_file(folder.path().join("paper.toml")).expect("a manifest");
    for (target, reason) in [("core", "single paper"), ("optimisers", "own tuning")] {
        let line = format!("run {target} --tune budget --plan");
        assert_says(&printed(&folder, 2, &line), &[reason]);
    }
}

#[test]
fn every_core_demo_has_a_default_metric() {
    let world = World::new();
    for (slug, axis, values, choice) in [
        ("mspd", "local-steps", "2,4", "lowest final `error`"),
        ("sparsified-sgd", "step-size", "1,4", "lowest final `loss`"),
        ("lpi-gd", "grid", "20,50", "final `calls-to-accuracy`"),
        ("sgd-max-margin", "batch", "2,4", "highest final `margin`"),
        ("resnet-scaling", "width", "4,8", "lowest final `loss`"),
    ] {
        let (demo, set) = (format!("{slug}/demo"), format!("{axis}={values}"));
        let text = world.succeed(&[&demo, "--size", "smoke", "--set", &set, "--tune", axis]);
        let words = text.split_whitespace().collect::<Vec<_>>().join(" ");
        assert_says(&words, &[choice, "(edge)"]);
    }
}

const CLAIM: &str = r#"[[claim]]
id = "M1"
says = "The loss is small at a step size of 4."
experiment = "runs"
estimand = "median"
all = [{ metric = "loss", where = { method = "new", lr = 4 }, at-most = 2 }]
"#;

#[test]
#[ignore = "needs Python"]
fn a_files_claim_may_read_the_values_of_set() {
    let folder = valleys();
    let run = "halving/runs --with mine.toml --set";
    folder.write("mine.toml", CLAIM);
    assert_says(
        &printed(&folder, 0, &format!("{run} lr=2,4")),
        &["M1 reproduced"],
    );
    assert_says(
        &printed(&folder, 2, &format!("{run} lr=2,8")),
        &["axis `lr` has no value `4`", "mine.toml:6"],
    );

    folder.write("mine.toml", &CLAIM.replace("\"loss\"", "\"los\""));
    assert_says(
        &printed(&folder, 2, &format!("{run} lr=2,4")),
        &["did you mean `loss`?"],
    );
}

#[test]
#[ignore = "needs Python"]
fn a_files_claim_takes_nothing_from_the_papers_unannounced() {
    let folder = valleys();
    let run = "halving/runs --with mine.toml";
    let clash = CLAIM.replace("M1", "C1").replace("lr = 4", "lr = 1");
    folder.write("mine.toml", &clash);
    let refusal = printed(&folder, 2, run);
    assert_says(
        &refusal,
        &["already has a claim `C1`", "mine.toml:2", "`id = \"M1\"`"],
    );
    assert!(!refusal.contains("paper.toml"), "{refusal}");

    let change = clash.replace("says =", "# says =");
    folder.write("mine.toml", &change);
    assert_says(
        &printed(&folder, 0, run),
        &["changes the paper's claim C1, which keeps its controls"],
    );

    let for_one_test = MANIFEST.replace("because =", "tests = \"gain\", because =");
    folder.write("paper.toml", &for_one_test);
    assert_says(&printed(&folder, 2, run), &["conflicts with mine.toml"]);
}

#[test]
#[ignore = "needs Python"]
fn the_terminal_and_the_exported_table_and_figure_agree() {
    let folder = valleys();
    folder.write(
        "names.toml",
        "names = { old = \"Classic\", lr = \"rate\" }\n",
    );
    let run = "halving/runs --set lr=1,4,8 --tune lr --tune-on loss --with names.toml --name mine";
    let tuning = "that gave the lowest final loss in 7 separate runs";
    let terminal = printed(&folder, 0, run).replace('`', "");
    assert_says(
        &terminal,
        &[
            "method rate loss Classic 1 (edge) 10.000 new 4 1.000 [0.953, 1.047]",
            tuning,
        ],
    );

    folder.succeed(&["export", "mine", "tex", "--format", "latex"]);
    let export = files(&folder.path().join("tex"));
    let [table, figure] = ["tables/runs-end.tex", "figures/runs-loss.tex"]
        .map(|name| String::from_utf8_lossy(&export[name]).into_owned());
    assert_says(
        &table,
        &[
            "\\caption{Loss (the loss). Final values: median of 7 runs. Brackets hold a 95~\\% confidence interval.",
            "method & rate & loss",
            "Classic & 1 (edge) & 10.000",
            "new & 4 & 1.000 [0.953, 1.047]",
        ],
    );
    assert_says(
        &figure,
        &[
            "~Classic",
            "medians of 7 runs",
            ": 4 for new; 1 (edge) for Classic.",
        ],
    );
    for caption in [table, figure] {
        assert_says(
            &caption,
            &[tuning, "edge of the grid", "Fixed: shift = 1, steps = 1."],
        );
    }
}

#[test]
#[ignore = "needs Python"]
fn the_export_of_a_paper_states_its_own_tuning() {
    let folder = valleys();
    let tuned = MANIFEST
        .replace("lr = 1,", "lr = [1, 4, 8],")
        .replace("record =", "tune = \"lr\"\ntune-on = \"loss\"\nrecord =");
    folder.write("paper.toml", &tuned);
    folder.succeed(&["run"]);
    folder.succeed(&["export", "halving", "tex", "--format", "latex"]);
    let table = fs::read_to_string(folder.path().join("tex/tables/runs-end.tex"));
    assert_says(
        &table.expect("a table"),
        &[
            "median of 7 runs. Brackets hold their range. Each row has the lr that gave",
            "old & 1 (edge) & 10.000",
            "new & 4 & 1.000 [0.953, 1.047]",
        ],
    );
}

#[test]
#[ignore = "needs Python"]
fn the_page_of_a_run_shows_the_figure_that_a_file_adds() {
    let folder = valleys();
    folder.write(
        "more.toml",
        "[[experiment]]\nname = \"runs\"\n\
         figures = [{ id = \"pace\", title = \"Pace\", x = \"step\", y = \"pace\", series = \"method\" }]\n",
    );
    printed(&folder, 0, "halving --with more.toml --name mine");
    let report = files(&folder.path().join("scratch/quick/variant-mine/halving"));
    let page = String::from_utf8_lossy(&report["README.md"]);
    assert_says(&page, &["figures/runs-loss.svg", "figures/runs-pace.svg"]);
    assert!(report.contains_key("figures/runs-pace-wide.svg"));
}
