//! Tests that an answer comes with the evidence that explains it, and with one tally.

use std::fs;
use std::path::Path;

use crate::held_out::shell;
use crate::own_programs::Folder;
use crate::untracked::quick_pages;
use crate::world::{copy_folder, repository};

const MANIFEST: &str = r#"schema = 2
defaults.estimand = "mean"

[paper]
title = "Levels"
basis = "abstract"
answers.holds = { claims = "C1", says = "It does." }
answers.gain = { claims = "C3", says = "An error of {C3.error}." }
answers.use = { claims = "C1", says = "Always." }

[worker]
command = ["python3", "experiment.py"]
sources = "*.py"

[[statement]]
says = "The error is small."
central = true
claims = ["C1", "C3"]
measured = ["small {C1.error}", "large {C3.error}"]

[[statement]]
says = "The error vanishes."
claims = "C2"

[[experiment]]
name = "errors"
axes = { scale = 1 }
replicates = 8
streams = { noise = "experiment" }
scalars = { error = "the final error" }

[[experiment]]
name = "large"
like = "errors"
runs = "errors"
axes = { scale = 3 }
from = "paper"

[[claim]]
id = "C1"
says = "The error is at most 10."
experiment = "errors"
all = [{ name = "error", metric = "error", at-most = 10 }]

[[claim]]
id = "C2"
basis = "recalled"
says = "The error is at most 0.1."
experiment = "errors"
all = [{ name = "error", metric = "error", at-most = 0.1 }]

[[claim]]
id = "C3"
says = "The error is at most 10 at a larger scale."
experiment = "large"
all = [{ name = "error", metric = "error", at-most = 10 }]
"#;

const EXPERIMENT: &str = "import worker


def errors(cell, scale):
    cell.once(error=scale + (-1) ** cell.replicate / 2)


worker.serve(errors)
";

const REASON: &str = "The main result held.** Failed: “The error vanishes”.";

fn levels() -> Folder {
    let folder = Folder::new();
    folder.write("paper.toml", MANIFEST);
    folder.write("experiment.py", EXPERIMENT);
    folder.succeed(&["run", "--size", "full"]);
    folder
}

fn assert_contains(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part}\n{text}");
    }
}

#[test]
#[ignore = "needs Python"]
fn show_counts_what_the_page_quotes_or_draws_as_behind_it() {
    let figure = r#"figures = [{ id = "a", title = "A", x = "axis:scale", y = "error", with = "joined", series = "experiment" }]"#;
    let table = r#"tables = [{ id = "b", title = "B", metrics = "error" }]"#;
    let extra = [
        ("drawn", figure),
        ("joined", ""),
        ("quoted", table),
        ("unused", ""),
    ];
    let extra = extra.map(|(name, keys)| {
        format!(
            "[[experiment]]\nname = \"{name}\"\nlike = \"errors\"\nruns = \"errors\"\n\
             axes = {{ scale = [1, 2] }}\n{keys}\n"
        )
    });
    let keys = "[paper]\nlead = \"drawn/a\"\nwhy = \"{quoted/error[scale=2]}\"";
    let folder = Folder::new();
    folder.write(
        "paper.toml",
        &(MANIFEST.replace("[paper]", keys) + &extra.concat()),
    );
    folder.write("experiment.py", EXPERIMENT);
    let text = folder.succeed(&["show", "halving"]);
    assert_contains(&text, &["Not behind the page: unused."]);
}

#[test]
#[ignore = "needs Python"]
fn claims_are_shown_only_if_they_are_requested_changed_or_broken() {
    let folder = levels();
    let text = folder.succeed(&["run"]);
    let answer =
        "1 failed; 1 more needs the full size. The failed test does not pass at full size either";
    assert_contains(&text, &[answer, "The main result held."]);
    assert_eq!(text.matches("The error vanishes").count(), 1, "{text}");
    assert_contains(&text, &["in claim C2, the test “error” gave 1.0"]);
    assert!(
        !text.contains("  C2") && !text.contains("reproduced"),
        "{text}"
    );
    let verbose = folder.succeed(&["run", "--verbose"]);
    assert_contains(&verbose, &["C2  not reproduced", "1 of 3 reproduced"]);
    let named = folder.succeed(&["run", "--claim", "C2"]);
    assert_contains(&named, &["C2  not reproduced", "Passes if at most 0.1."]);

    for (error, shown) in [
        ("100 +", "reproduced → not reproduced: C1"),
        ("1 / 0 +", "C1  untested"),
    ] {
        folder.write("experiment.py", &EXPERIMENT.replace("scale +", error));
        let (code, text, _) = folder.run(&["run"]);
        assert!(code == Some(1) && text.contains(shown), "{text}");
    }
}

#[test]
#[ignore = "needs Python"]
fn a_broken_method_names_the_sentence_and_the_test_that_failed() {
    let folder = levels();
    folder.succeed(&["run"]);
    let quick = folder.path().join("reports/quick");
    copy_folder(&quick, &folder.path().join("before"));

    let diverging = EXPERIMENT.replace("scale +", "(scale if cell.replicate else float('inf')) +");
    folder.write("experiment.py", &diverging);
    let (code, run, _) = folder.run(&["run"]);
    assert_eq!(code, Some(1), "{run}");
    let (_, comparison, _) = folder.run(&["compare", "before", "quick"]);
    let page = fs::read_to_string(quick.join("halving/README.md")).expect("a page");

    for text in [&run, &comparison, &page] {
        assert_contains(text, &["the test “error” gave no finite value"]);
        assert!(!text.contains("not measured"), "{text}");
    }
    assert!(!run.contains("C1  not reproduced"), "{run}");
    let explanations = comparison.matches("The error is at most 10. Measured: error");
    assert_eq!(explanations.count(), 1, "{comparison}");
    let lead: Vec<&str> = comparison.lines().skip(2).take(3).collect();
    let changes = [
        "the answer changed from “Partly” to “No”",
        "held → failed  Main result: The error is small.",
    ];
    assert_contains(&lead.join("\n"), &changes);
}

const CHECKED: &str = r#"
[[claim]]
id = "C4"
says = "The error is at most 5."
experiment = "errors"
all = [{ name = "error", metric = "error", at-most = 5 }]

[[claim]]
id = "K1"
kind = "self-test"
says = "The implementation gives an error of at most 2."
experiment = "errors"
all = [{ name = "error", metric = "error", at-most = 2 }]
"#;

#[test]
#[ignore = "needs Python"]
fn a_broken_edit_starts_with_what_failed_in_words() {
    let folder = Folder::new();
    folder.write("paper.toml", &format!("{MANIFEST}{CHECKED}"));
    folder.write("experiment.py", EXPERIMENT);
    assert!(!folder.succeed(&["run"]).contains("est failed:"));

    folder.write("experiment.py", &EXPERIMENT.replace("scale +", "7 +"));
    let self_test = "Self-test failed: The implementation gives an error of at most 2. (K1)\n";
    let (code, text, _) = folder.run(&["run"]);
    assert_eq!(code, Some(1), "{text}");
    let start = format!("{self_test}Test failed: The error is at most 5. (C4)\n\n");
    assert!(text.starts_with(&start), "{text}");
    assert!(!text.contains("K1  not reproduced"), "{text}");

    // The self-test is named for as long as it fails.
    let (_, text, _) = folder.run(&["run"]);
    assert!(text.starts_with(&format!("{self_test}\n")), "{text}");
}

#[test]
#[ignore = "needs Python"]
fn a_run_of_several_papers_names_the_self_test_of_one_without_statements() {
    let (head, rest) = MANIFEST.split_once("[[statement]]").expect("a statement");
    let experiments = &rest[rest.find("[[experiment]]").expect("an experiment")..];
    let bare = format!("{head}{experiments}{CHECKED}");

    let folder = Folder::new();
    fs::remove_file(folder.path().join("paper.toml")).expect("removed");
    for (slug, manifest) in [("stated", MANIFEST), ("bare", &bare)] {
        let paper = folder.path().join("papers").join(slug);
        fs::create_dir_all(&paper).expect("a folder");
        fs::copy(folder.path().join("worker.py"), paper.join("worker.py")).expect("a client");
        folder.write(&format!("papers/{slug}/paper.toml"), manifest);
        let experiment = EXPERIMENT.replace("scale +", "7 +");
        folder.write(&format!("papers/{slug}/experiment.py"), &experiment);
    }

    let text = folder.succeed(&["run"]);
    let line = "bare: Self-test failed: The implementation gives an error of at most 2. (K1)\n";
    assert!(text.starts_with(line), "{text}");
    assert_contains(&text, &["stated: ", "Claims  1 of 4 reproduced"]);
}

#[test]
#[ignore = "needs Python"]
fn controls_are_not_discussed_when_an_edit_makes_a_claim_fail() {
    let control = r#"
[[claim]]
id = "C4"
says = "The error is at least 0."
experiment = "errors"
all = [{ name = "error", metric = "error", at-least = 0 }]
controls = [{ name = "negative", set = { scale = -5 }, because = "The error is negative." }]
"#;
    let folder = Folder::new();
    folder.write("paper.toml", &format!("{MANIFEST}{control}"));
    folder.write("experiment.py", EXPERIMENT);
    folder.succeed(&["run"]);

    // Both edits ignore the control's axis, but only the second makes C1 fail.
    for (level, is_discussed) in [("1 +", true), ("100 +", false)] {
        folder.write("experiment.py", &EXPERIMENT.replace("scale +", level));
        let (code, _, errors) = folder.run(&["run"]);
        assert_eq!(code, Some(1), "{errors}");
        assert_eq!(errors.contains("vacuous"), is_discussed, "{errors}");
    }
}

#[test]
#[ignore = "needs Python"]
fn a_failed_statement_does_not_show_only_numbers_that_passed() {
    let folder = Folder::new();
    let manifest = MANIFEST.replace(r#"["C1", "C3"]"#, r#"["C1", "C2", "C3"]"#);
    folder.write("paper.toml", &manifest);
    folder.write("experiment.py", EXPERIMENT);
    let parts = [
        "Measured in our setting: in claim C2, the test “error” gave 1.0",
        "; small 1.0",
    ];
    assert_contains(&folder.succeed(&["run"]), &parts);
}

#[test]
#[ignore = "needs Python"]
fn a_failed_substitute_is_named_beside_an_untested_statement() {
    let folder = Folder::new();
    let manifest = MANIFEST.replace(
        "basis = \"abstract\"",
        "scope.not-run = \"We ran another.\"",
    );
    folder.write("paper.toml", &manifest);
    folder.write("experiment.py", &EXPERIMENT.replace("scale +", "100 +"));
    let answer = "Our substitute for the main result failed.";
    let lines = [
        "Not tested as published. 0 of 2 statements held, 1 failed, 1 not tested.",
        answer,
        "not tested  Main result: The error is small.",
        "Measured instead: small 100.0 [99.6, 100.4] (passes if at most 10)",
    ];
    assert_contains(&folder.succeed(&["run"]), &lines);

    let page = fs::read_to_string(folder.path().join("reports/quick/halving/README.md"));
    let parts = [
        answer,
        "➖ Not tested, and our substitute failed: small 100",
    ];
    assert_contains(&page.expect("a page"), &parts);
}

#[test]
#[ignore = "needs Python"]
fn close_numbers_of_one_sentence_keep_their_gap() {
    let folder = Folder::new();
    let manifest = MANIFEST.replace(
        "An error of {C3.error}.",
        "{C1.error:%} against {C3.error:%}.",
    );
    folder.write("paper.toml", &manifest);
    let error = "(0.9748 if scale == 1 else 0.9773) + (-1) ** cell.replicate / 50";
    let code = EXPERIMENT.replace("scale + (-1) ** cell.replicate / 2", error);
    folder.write("experiment.py", &code);
    folder.succeed(&["run", "--size", "full"]);
    let page = fs::read_to_string(folder.path().join("reports/paper/halving/README.md"));
    let page = page.expect("a page").replace('\u{a0}', " ");
    assert_contains(&page, &["97.5 % against 97.7 %."]);
}

#[test]
#[ignore = "needs Python"]
fn several_papers_name_what_held_and_what_failed() {
    let folder = Folder::new();
    let worker = fs::read_to_string(folder.path().join("worker.py")).expect("the client");
    fs::remove_file(folder.path().join("paper.toml")).expect("a manifest");
    for slug in ["one", "two"] {
        fs::create_dir_all(folder.path().join("papers").join(slug)).expect("a new folder");
        for (name, text) in [
            ("paper.toml", MANIFEST),
            ("experiment.py", EXPERIMENT),
            ("worker.py", &worker),
        ] {
            folder.write(&format!("papers/{slug}/{name}"), text);
        }
    }
    let lines = [
        "two: Levels\n",
        "Does it hold?  Partly, in our setting. 1 of 2 statements held, 1 failed.\n",
        "Held           Main result: The error is small.\n",
        "Failed         The error vanishes.\n",
    ];
    let verbose = ["run", "one", "two", "--verbose"];
    assert_contains(&folder.succeed(&verbose), &lines);

    let table = "Paper  Does it hold?\none    Partly, in our setting\ntwo    Partly, in our setting\n\nIdentical results";
    assert_contains(&folder.succeed(&verbose), &[table]);

    let short = folder.succeed(&["run", "one", "two"]);
    let paragraph = "two: ⚠️ Partly, in our setting. The main result held.
  The paper says  The error is small.
  We measured     small 1.0 [0.6, 1.4].
  Failed          The error vanishes.
";
    assert_contains(
        &folder.succeed(&["list"]),
        &["Partly; the main result held"],
    );
    assert_contains(&short, &[paragraph, "quick/<paper>/README.md\nIdentical"]);
    assert_eq!(short.lines().count(), 13, "{short}");
}

#[test]
#[ignore = "needs Python"]
fn the_lists_quote_what_was_found_and_name_a_replaced_test() {
    let folder = Folder::new();
    let keys = "[paper]\nfeatured = 1\nshort-title = \"Errors\"\nsays = \"Errors stay small.\"\nfound = \"The error was {C1.error}.\"\n\
        against-baseline = \"No, its error was {C1.error}.\"";
    let manifest = MANIFEST
        .replace("[paper]", keys)
        .replace("id = \"C2\"", "id = \"C2\"\nsuperseded-by = \"C4\"");
    let successor = r#"
[[experiment]]
name = "again"
like = "errors"
runs = "errors"

[[claim]]
id = "C4"
says = "The error is at most 5."
experiment = "again"
all = [{ name = "error", metric = "error", at-most = 5 }]
"#;
    folder.write("paper.toml", &(manifest + successor));
    folder.write("experiment.py", EXPERIMENT);
    folder.succeed(&["run", "--size", "full"]);

    let read = |name: &str| fs::read_to_string(folder.path().join(name)).expect("a page");
    let answer = "Yes, in these tests, with reservations";
    let row = format!(
        "(`halving`, *text not read*)<br>Errors stay small. | ☑️ **{answer}.**<br>The error was 1. |\n"
    );
    assert_contains(&read("README.md"), &["| [**Errors**](reports/paper/", &row]);
    let legend = format!("| ☑️ {answer} | 1 | ");
    let parts = ["| [**Levels**](paper/", &row, &legend, "| ❌ No | 0 | "];
    assert_contains(&read("reports/README.md"), &parts);
    let page = read("reports/paper/halving/README.md");
    assert_contains(
        &page,
        &[
            &format!("> ☑️ **Does it hold? {answer}.**"),
            "We replaced a failed test.",
        ],
    );

    // A quick run labels the answer as the full-size report's, and stored answers keep their words.
    let text = folder.succeed(&["run"]).replace('\n', " ");
    assert!(
        text.contains("All 2 tests that ran here passed; 1 more needs the full size. "),
        "{text}"
    );
    assert_contains(
        &text,
        &[&format!("The full-size report answers: ☑️ {answer}.")],
    );
    let reservations = serde_json::json!([{ "kind": "replaced-test", "name": "C2" }]);
    let parse = |text: String| serde_json::from_str::<serde_json::Value>(&text).expect("JSON");
    for stored in [
        parse(read("reports/paper/halving/conclusion.json")),
        parse(read("reports/quick/halving/conclusion.json")),
        parse(folder.succeed(&["list", "--json"]))["papers"][0].take(),
    ] {
        assert_eq!(stored["answer"], "Yes, in these tests");
        assert_eq!(stored["reservations"], reservations);
    }
    let run = parse(folder.succeed(&["run", "--json"]));
    assert_eq!(run["papers"][0]["reservations"], reservations);
}

#[test]
#[ignore = "needs Python"]
fn another_seed_shows_two_sets_of_numbers() {
    let folder = levels();
    folder.succeed(&["run"]);
    let lines = [
        "Measured: small 1.0 [0.6, 1.4] (passes if at most 10)\n",
        "In the committed report: small 1.0 [0.6, 1.4] (passes if at most 10)\n",
        "From the full-size report: held in our setting\n",
    ];
    assert_contains(&folder.succeed(&["run", "--seed", "7"]), &lines);
}

#[test]
#[ignore = "needs Python"]
fn a_quick_page_reports_its_own_run_beside_the_full_size_one() {
    let folder = levels();
    folder.succeed(&["run"]);
    let read = |size: &str| {
        let page = folder
            .path()
            .join(format!("reports/{size}/halving/README.md"));
        fs::read_to_string(page).expect("a page")
    };
    let parts = [
        "Of 2 tests that ran here, 1 passed and 1 failed; 1 more needs the full size. The failed test does not pass at full size either.",
        "| *This run:* ✅ small 1.0 [0.6, 1.4]. Tests: [1](claims/C1.md), [2](claims/C3.md)<br><br>*Full size:* ✅ small 1.0 [0.6, 1.4]; large 3.0 [2.6, 3.4] |",
    ];
    assert_contains(&read("quick"), &parts);
    let sources = "We read the abstract, but not the full text. Some details rest on a language model’s memory";
    assert_contains(&read("paper"), &[REASON, sources]);
}

#[test]
#[ignore = "needs Python"]
fn the_readme_neither_loses_a_missing_report_nor_counts_an_unfinished_paper() {
    let folder = Folder::new();
    let read = |name: &str| fs::read_to_string(folder.path().join(name)).expect("a file");
    let worker = read("worker.py");
    fs::remove_file(folder.path().join("paper.toml")).expect("a manifest");
    for (slug, keys) in [
        ("one", "featured = 1"),
        ("two", "featured = 2"),
        ("fresh", ""),
    ] {
        fs::create_dir_all(folder.path().join("papers").join(slug)).expect("a new folder");
        let manifest = MANIFEST.replace("[paper]", &format!("[paper]\n{keys}"));
        for (name, text) in [
            ("paper.toml", manifest.as_str()),
            ("experiment.py", EXPERIMENT),
            ("worker.py", &worker),
        ] {
            folder.write(&format!("papers/{slug}/{name}"), text);
        }
    }
    let markers = ["papers", "counts"]
        .map(|name| format!("<!-- begin {name} (generated) -->\n<!-- end {name} -->\n"));
    folder.write("README.md", &markers.concat());
    folder.succeed(&["run", "one", "two", "--size", "full"]);
    let readme = read("README.md");
    assert_contains(&readme, &["(`one`, ", "(`two`, ", "only 0 of the 2 papers"]);

    folder.succeed(&["run", "fresh"]);
    assert_eq!(read("README.md"), readme);
    assert_contains(&read("reports/README.md"), &["(`fresh`, "]);

    fs::remove_dir_all(folder.path().join("reports")).expect("the reports");
    let (_, _, errors) = folder.run(&["run", "one", "--size", "full"]);
    assert_contains(&errors, &["reports/paper/two/"]);
    assert_eq!(read("README.md"), readme);
}

#[test]
#[ignore = "needs Python"]
fn a_new_problem_that_has_not_run_is_only_declared() {
    let folder = Folder::new();
    let problem = "\n[[held-out]]\nname = \"Larger\"\ntests = \"C1\"\nset = { scale = 2 }\n";
    folder.write("paper.toml", &format!("{MANIFEST}{problem}"));
    folder.write("experiment.py", EXPERIMENT);
    folder.succeed(&["run", "--size", "full"]);
    let page = fs::read_to_string(folder.path().join("reports/paper/halving/README.md"));
    let page = page.expect("a page");
    let sentence =
        "- We declared 1 [new problem](evidence.md#held-out-problems) that has not run yet.";
    assert!(
        page.contains(sentence) && !page.contains("also tested"),
        "{page}"
    );
}

#[test]
#[ignore = "needs Python"]
fn a_main_result_that_held_comes_with_the_new_problems_that_failed() {
    let folder = Folder::new();
    let problem = "\n[[held-out]]\nname = \"Larger\"\ntests = \"C1\"\nset = { scale = 50 }\n";
    folder.write("paper.toml", &format!("{MANIFEST}{problem}"));
    folder.write("experiment.py", EXPERIMENT);
    folder.succeed(&["run", "--size", "full"]);
    // The first call prints the command that commits the problem.
    let (_, _, errors) = folder.run(&["stability", "--held-out"]);
    shell(&folder, errors.lines().last().expect("a remedy"));
    folder.succeed(&["stability", "--held-out"]);
    let page = fs::read_to_string(folder.path().join("reports/paper/halving/README.md"));
    let sentence = "The main result held, but a new problem failed.**";
    assert_contains(&page.expect("a page"), &[sentence]);
}

#[test]
fn the_core_answers_keep_the_conditions_of_their_numbers() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let assert_line = |folder: &str, marker: &str, parts: &[&str]| {
        let page = fs::read_to_string(root.join(folder).join("README.md")).expect("a page");
        let line = page.lines().find(|line| line.contains(marker));
        assert_contains(line.expect(marker), parts);
    };
    let unread = "`lpi-gd`, *text not read*)<br>";
    assert_line(".", unread, &["Not tested as published"]);
    assert_line("reports", unread, &["Not tested as published"]);
    assert_line("reports", "`sparsified-sgd`)<br>", &["with reservations."]);
    assert_line(
        "reports/paper/mspd",
        "We trained linear classifiers",
        &["variant", "except in the shortest runs", "exact diffusion"],
    );
    assert_line(
        "reports/paper/resnet-scaling",
        "from 256 to 2,580 layers",
        &["0.87", "the neural ODE, nearly"],
    );
    assert_line(
        "reports/paper/sparsified-sgd",
        "Does it hold?",
        &["at a density of 10", "slower at 0.1", "large network"],
    );
}

#[test]
fn a_page_fetches_the_optional_datasets_of_its_command() {
    let report = repository().join("reports/paper/sparsified-sgd");
    let quick_page = quick_pages("sparsified-sgd");
    for name in ["README", "evidence", "claims/R6", "experiments/rcv1-sample"] {
        let file = format!("{name}.md");
        let quick = quick_page(&file);
        let full = fs::read_to_string(report.join(file)).expect("a page");
        // The short page may offer only the quick size.
        if name == "README" && !full.contains("--size full\n") {
            continue;
        }
        let fetch = "\njust reproduce data fetch ";
        assert_contains(&full, &[fetch, " rcv1-sample\njust reproduce run "]);
        // The claim and the experiment have no quick cells, so their pages give the full-size command.
        assert_eq!(quick.contains(fetch), name.contains('/'), "{quick}");
    }
}
