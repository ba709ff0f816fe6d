//! The result of a repeated figure, from the terminal to the exports, in the Python paper of `published.rs`.

use std::fs;

use crate::own_programs::Folder;
use crate::published::{EXPERIMENT, NO_TABLE, POINTS, assert_says, page, paper};
use crate::world::json;

/// Returns the paper without its claim.
fn draft(edits: &[(&str, &str)], points: &str) -> Folder {
    let folder = paper(edits, points);
    let manifest = read(&folder, "paper.toml");
    let (start, _) = manifest.split_once("[[claim]]").expect("a claim");
    folder.write("paper.toml", start);
    folder
}

fn read(folder: &Folder, name: &str) -> String {
    fs::read_to_string(folder.path().join(name)).expect(name)
}

fn edit(folder: &Folder, name: &str, from: &str, to: &str) {
    let text = read(folder, name);
    assert!(text.contains(from), "{from}");
    folder.write(name, &text.replace(from, to));
}

fn stored_result(folder: &Folder) -> [String; 2] {
    let figure = &json(&page(folder, "conclusion.json"))["figures"][0];
    ["result", "rule"].map(|key| figure[key].as_str().expect(key).to_owned())
}

#[test]
#[ignore = "needs Python"]
fn a_figure_needs_no_claim_and_every_output_has_its_result() {
    let folder = draft(&[], &POINTS.replace("slow,25,0.2", "slow,25,0.9"));
    let said = folder.succeed(&["run"]);
    let worst =
        "The worst point is at step 25 (loss, slow), where the paper has 0.9 and we have 0.2.";
    assert_says(&said, "We repeated the paper's Figure 2, and it missed.");

    assert_says(&said, worst);
    assert_says(&page(&folder, "figures.md"), worst);
    assert_says(&page(&folder, "figures.md"), "(figures/figure-2.band.svg)");
    assert_says(
        &page(&folder, "README.md"),
        "[Figure 2 of the paper: missed](figures.md#figure-2)",
    );
    assert_says(
        &page(&folder, "experiments/descent.md"),
        "missed](../figures.md#figure-2)",
    );
    assert_says(
        &read(&folder, "reports/figures.md"),
        "## Missed ### halving: Figure 2",
    );

    let run = json(&folder.succeed(&["run", "--json"]));
    assert_eq!(
        run["papers"][0]["figures"][0]["worst_point"]["published"],
        0.9
    );
    folder.succeed(&["export", "halving", "csv", "--format", "csv"]);
    assert_eq!(
        read(&folder, "csv/published.csv")
            .matches(",missed,")
            .count(),
        6
    );
    folder.succeed(&["export", "halving", "latex", "--format", "latex"]);
    assert_says(
        &read(&folder, "latex/tables/figures.tex"),
        "Figure 2: missed &",
    );
}

#[test]
#[ignore = "needs Python"]
fn no_tolerance_or_range_of_a_test_changes_the_result() {
    let wrong = POINTS.replace("slow,25,0.2", "slow,25,2");
    for loosened in ["within = \"1000x\"", "within = \"10 %\", x-range = [1, 5]"] {
        let folder = paper(&[("within = \"10 %\"", loosened)], &wrong);
        assert_says(&folder.run(&["run"]).1, "Figure 2, and it missed.");
        assert_eq!(
            json(&page(&folder, "claims.json"))["claims"][0]["verdict"],
            "reproduced"
        );
    }
}

#[test]
#[ignore = "needs Python"]
fn a_revised_test_of_a_figure_gives_no_reservation() {
    let claims = "revised = [{ change = \"We corrected a point.\", earlier-criterion = \"the same\", \
                  earlier-result = \"not reproduced\", failed = true }]\ncontrols = ";
    let folder = paper(&[("controls = ", claims)], POINTS);
    let main = "[[claim]]\nid = \"C1\"\nkind = \"headline\"\nsays = \"It converges.\"\nexperiment = \"descent\"\n\
                all = [{ metric = \"loss\", each = \"method\", at-most = 0.2 }]\n";
    folder.write("paper.toml", &(read(&folder, "paper.toml") + main));
    let said = folder.succeed(&["run"]);
    assert_says(&said, "Does it hold? Yes");
    assert!(!said.contains("reservation"), "{said}");
}

#[test]
#[ignore = "needs Python"]
fn the_advice_names_what_would_decide_a_figure() {
    for (points, advice) in [
        (
            "method,x,y\nfast,0,2\nfast,10,0.1\n",
            "Add `from-zero = true`",
        ),
        (
            "method,x,y\nfast,10,0.1\nfast,500,0.002\n",
            "Extend the runs to step 500.",
        ),
        (
            "method,x,y\nfast,1,1\nfast,20,0.09\nfast,100,0.01\n",
            "Record our curve at step 20.",
        ),
        (
            "1,1\n10,0.1\n",
            "give the file of curve `figure-2` a column `method`.",
        ),
    ] {
        let said = draft(&[NO_TABLE], points).succeed(&["run", "--size", "full"]);
        assert_says(&said, "Figure 2, and it was not tested.");
        assert_says(&said, advice);
    }
}

#[test]
#[ignore = "needs Python"]
fn a_wide_band_asks_for_ten_runs_and_no_more() {
    let noisy = EXPERIMENT.replace("loss=scale", "loss=3 ** (cell.replicate % 3 - 1)");
    for (replicates, advice) in [
        (2, "A band needs 3 runs"),
        (3, "it was inconclusive. Figure 2: The largest"),
        (6, "We recommend `replicates = 10`."),
        (12, "Single runs scatter too much"),
    ] {
        let folder = draft(
            &[("replicates = 1", &format!("replicates = {replicates}"))],
            POINTS,
        );
        folder.write("experiment.py", &noisy);
        assert_says(&folder.succeed(&["run"]), advice);
    }
}

#[test]
#[ignore = "needs Python"]
fn a_stored_report_follows_new_values_and_is_stale_for_new_positions() {
    let folder = draft(&[NO_TABLE], POINTS);
    folder.succeed(&["run"]);
    folder.succeed(&["clean"]);

    edit(&folder, "figure-2.csv", "slow,25,0.2", "slow,25,0.9");
    folder.succeed(&["report"]);
    assert_eq!(stored_result(&folder), ["missed", "band"]);

    edit(&folder, "figure-2.csv", "slow,25,0.9", "slow,16,0.25");
    let (_, out, errors) = folder.run(&["check"]);
    assert_says(
        &(out + &errors),
        "a test, figure or table of `descent` has changed",
    );
    folder.succeed(&["update"]);
    assert_eq!(stored_result(&folder), ["matched", "band"]);
}

#[test]
#[ignore = "needs Python"]
fn a_miss_of_a_test_survives_a_point_that_cannot_be_tested() {
    let linear = (
        "y = \"loss\",",
        "y = \"loss\", x-scale = \"linear\", y-scale = \"linear\",",
    );
    let verdict = |points: &str| {
        let folder = paper(&[linear, NO_TABLE], points);
        folder.run(&["run"]);
        let claim = &json(&page(&folder, "claims.json"))["claims"][0];
        claim["verdict"].as_str().expect("a verdict").to_owned()
    };
    // Our checkpoints are too far apart for step 5, and step 100.4 lies just beyond the run.
    assert_eq!(verdict("method,x,y\nfast,5,0.2\nfast,10,0.1\n"), "untested");
    assert_eq!(
        verdict("method,x,y\nfast,10,0.1\nfast,100.4,0.02\n"),
        "untested"
    );
    assert_eq!(
        verdict("method,x,y\nfast,5,0.2\nfast,10,10\n"),
        "not reproduced"
    );
}

#[test]
#[ignore = "needs Python"]
fn a_diverged_setting_spoils_only_its_own_row_of_a_table() {
    let over_steps = [
        ("x = \"step\"", "x = \"axis:steps\""),
        ("{ smoke = 10, quick = 100 }", "[1, 4, 1000]"),
        (", at = [4, 25]", ""),
    ];
    let folder = draft(&over_steps, "method,x,y\nslow,4,0.5\nslow,1000,0.03\n");
    let divergence = "    if steps == 1000:\n        return 'diverged', 1\n    for step";
    folder.write(
        "experiment.py",
        &EXPERIMENT.replace("    for step", divergence),
    );
    assert_says(&folder.succeed(&["run"]), "most of our runs diverged");
    let table = page(&folder, "tables/descent-loss.csv");
    assert_says(&table, "slow,1,4,loss,1,0.5,");
    assert_says(&table, "slow,1,1000,loss,1,inf,");
}

#[test]
#[ignore = "needs Python"]
fn the_latex_export_starts_with_the_figure_and_lists_few_points() {
    let rows = (1..=100).map(|x| format!("fast,{x},{}\n", 1.0 / f64::from(x)));
    let edits = [
        (
            "paper.title",
            "paper.authors = [\"Example Group\"]\npaper.title",
        ),
        (
            "reading-error",
            "inferred = \"the sizes 2**3 and 2**4\"\nreading-error",
        ),
    ];
    let folder = paper(
        &edits,
        &format!("method,x,y\n{}", rows.collect::<Vec<_>>().concat()),
    );
    folder.succeed(&["run"]);
    folder.succeed(&["export", "halving", "latex", "--format", "latex"]);

    let main = read(&folder, "latex/main.tex");
    let inputs = main
        .lines()
        .filter_map(|line| line.strip_prefix("\\input{")?.strip_suffix('}'));
    let start = [
        "tables/citation",
        "tables/answer",
        "tables/figures",
        "figures/descent-loss",
        "tables/claims",
    ];
    assert_eq!(inputs.skip(1).take(5).collect::<Vec<_>>(), start);
    assert_eq!(
        read(&folder, "latex/tables/tests.tex")
            .matches("M1 &")
            .count(),
        3
    );
    assert_says(&read(&folder, "latex/tables/figures.tex"), "2**3 and 2**4");
}

#[test]
#[ignore = "needs Python"]
fn wide_error_bars_and_diverged_runs_are_named() {
    let wide = draft(&[("\"2 %\"", "\"3x\"")], POINTS);
    assert_says(
        &wide.succeed(&["run"]),
        "The reading errors and error bars alone are too large",
    );

    let folder = draft(&[("replicates = 1", "replicates = 5")], POINTS);
    let divergence = "    if cell.replicate == 0:\n        return 'diverged', 1\n    for step";
    folder.write(
        "experiment.py",
        &EXPERIMENT.replace("    for step", divergence),
    );
    let said = folder.succeed(&["run"]);
    assert_says(&said, "Figure 2, and it matched.");
    assert_says(&said, "The band omits up to 1 of our 5 runs");
}
