//! The confirmation of frozen statements on a new root seed.

use std::fs;

use crate::own_programs::Folder;
use crate::world::json;

const MANIFEST: &str = r#"schema = 2

[paper]
title = "Uniform"
confirmation-seed = 1001

[paper.answers]
holds = { claims = "C1", says = "It does." }
gain = { claims = "C1", says = "Little." }
use = { claims = "C1", says = "Always." }

[worker]
command = ["python3", "experiment.py"]
sources = "*.py"

[[statement]]
says = "It is not negative."
central = true
claims = "C1"

[[statement]]
says = "It has one value."
claims = "C2"

[[experiment]]
name = "values"
axes = { steps = 1 }
replicates = { smoke = 1 }
streams = { noise = "paper" }
scalars = { noise = "a uniform number" }

[[claim]]
id = "C1"
says = "The number is not negative."
experiment = "values"
estimand = "surely"
all = [{ metric = "noise", at-least = 0 }]

[[claim]]
id = "C2"
says = "The number lies in a range."
experiment = "values"
estimand = "surely"
all = [{ metric = "noise", within = [0, 1] }]
revised = { change = "The range follows the first result." }
"#;

const EXPERIMENT: &str = "import random

import worker


def values(cell, steps):
    cell.once(noise=random.Random(cell.seeds['noise']).random())


worker.serve(values)
";

fn uniform() -> Folder {
    let folder = Folder::new();
    folder.write("paper.toml", MANIFEST);
    folder.write("experiment.py", EXPERIMENT);
    folder
}

fn report(folder: &Folder, size: &str, name: &str) -> String {
    let path = folder.path().join(format!("reports/{size}/halving/{name}"));
    fs::read_to_string(path).expect("a file of the report")
}

#[test]
#[ignore = "needs Python"]
fn a_confirmation_replaces_the_counts_of_revisions_until_a_criterion_changes() {
    let folder = uniform();
    let (code, _, errors) = folder.run(&["stability", "--confirm"]);
    assert!(
        code == Some(2) && errors.contains("--size full"),
        "{errors}"
    );
    folder.succeed(&["run", "--size", "full"]);
    folder.succeed(&["run"]);
    let (changes, confirmed) = ("1 revised", "no outcome in the table changed");
    assert!(report(&folder, "paper", "evidence.md").contains(changes));
    assert!(!report(&folder, "paper", "README.md").contains(confirmed));

    folder.succeed(&["stability", "--confirm"]);
    let page = report(&folder, "paper", "README.md");
    assert!(
        page.contains(confirmed) && !page.contains(changes),
        "{page}"
    );
    let evidence = report(&folder, "paper", "evidence.md");
    for words in [changes, "root seed is 1001", "2 kept their verdict"] {
        assert!(evidence.contains(words), "{evidence}");
    }
    folder.succeed(&["report", "--check"]);

    let problems = |manifest: String| {
        folder.write("paper.toml", &manifest);
        let (_, out, errors) = folder.run(&["check"]);
        out + &errors
    };
    let outdated = "confirmation/halving.csv is out of date";
    assert!(!problems(MANIFEST.replace("one value", "a range")).contains(outdated));
    assert!(!problems(MANIFEST.replace("claims = \"C2\"", "claims = \"C1\"")).contains(outdated));
    assert!(problems(MANIFEST.replace("[0, 1]", "[0, 2]")).contains(outdated));
    folder.succeed(&["report"]);
    let uncovered = "That run did not cover the table’s second result.";
    assert!(report(&folder, "paper", "README.md").contains(uncovered));

    // `update` needs no commit, and confirms the changed claim on the next seed.
    folder.succeed(&["update"]);
    assert!(!report(&folder, "paper", "README.md").contains(uncovered));
    assert!(report(&folder, "paper", "evidence.md").contains("seeds are 1001 and 1002"));
}

#[test]
#[ignore = "needs Python"]
fn other_seeds_count_only_for_the_numbers_that_they_repeated() {
    let folder = uniform();
    let run = || ["full", "quick"].map(|size| folder.run(&["run", "--size", size]));
    run();
    folder.succeed(&["stability", "--confirm"]);
    folder.succeed(&["stability", "--seeds", "2"]);
    let assert_counted = |is_counted: bool| {
        for size in ["quick", "paper"] {
            let page = report(&folder, size, "evidence.md");
            assert_eq!(page.contains("second full-size run"), is_counted, "{page}");
            let page = report(&folder, size, "claims/C1.md");
            assert_eq!(page.contains("2 other seeds"), is_counted, "{page}");
        }
        let page = report(&folder, "paper", "README.md");
        let sentence = "repeated the tests on new seeds, and no outcome in the table changed";
        assert_eq!(page.contains(sentence), is_counted, "{page}");
    };
    assert_counted(true);

    for (code, answer) in [
        (EXPERIMENT.replace("noise=random", "noise=-random"), "No"),
        (EXPERIMENT.to_owned(), "Yes"),
    ] {
        folder.write("experiment.py", &code);
        folder.run(&["run"]);
        let [(_, text, errors), _] = run();
        let answer = format!("Does it hold? {answer}");
        assert!(text.contains(&answer), "{text}");
        assert!(report(&folder, "paper", "README.md").contains(&answer));

        let is_original = code == EXPERIMENT;
        assert_eq!(errors.contains("ignores it"), !is_original, "{errors}");
        assert_counted(is_original);
        let (_, out, errors) = folder.run(&["report", "--check"]);
        assert!(!(out + &errors).contains("/halving/"), "{errors}");
    }
}

#[test]
#[ignore = "needs Python"]
fn a_criterion_that_was_fitted_to_the_first_seed_becomes_inconclusive() {
    let folder = uniform();
    folder.succeed(&["run", "--size", "full"]);
    let rows = report(&folder, "paper", "claims.csv");
    let value = rows.lines().nth(1).and_then(|row| row.split(',').nth(6));
    let value: f64 = value.expect("a measurement").parse().expect("a number");
    let range = format!("[{}, {}]", value - 1e-9, value + 1e-9);
    folder.write("paper.toml", &MANIFEST.replace("[0, 1]", &range));
    folder.succeed(&["run"]);

    let printed = folder.succeed(&["stability", "--confirm"]);
    assert!(printed.contains("C2 is reproduced; other seeds give not reproduced"));
    for (size, words) in [
        ("paper", "Does it hold? Undecided"),
        ("paper", "The two runs disagreed on"),
        ("quick", "gives our answer: ❔&nbsp;Undecided"),
    ] {
        let page = report(&folder, size, "README.md");
        assert!(page.contains(words), "{page}");
    }
    for size in ["quick", "paper"] {
        let page = report(&folder, size, "evidence.md");
        for words in [
            "(first run: held; second run: failed)",
            "same result for 1 of 2 tested statements and another for 1",
        ] {
            assert!(page.contains(words), "{page}");
        }
    }
    // The confirmation says nothing about a variant.
    let variant = folder.succeed(&["run", "--size", "full", "--name", "mine"]);
    assert!(!variant.contains("second"), "{variant}");

    // An edit outdates the confirmation, but its failure stands.
    let fitted = MANIFEST.replace("[0, 1]", &range);
    for (from, to) in [
        ("at-least = 0", "at-least = -1"),
        ("1001", "1002"),
        ("confirmation-seed = 1001", ""),
        (&range, "[0, 1]"),
        ("\"noise\", within", "\"noise\", name = \"new\", within"),
        ("C2", "C3"),
    ] {
        folder.write("paper.toml", &fitted.replace(from, to));
        folder.succeed(&["run", "--size", "full"]);
        let conclusion = report(&folder, "paper", "conclusion.json");
        assert!(conclusion.contains("\"Undecided\""), "{to}: {conclusion}");
    }

    // Only a new confirmation replaces the failure.
    folder.write("paper.toml", &MANIFEST.replace("1001", "1002"));
    folder.succeed(&["run", "--size", "full"]);
    folder.succeed(&["stability", "--confirm"]);
    assert!(report(&folder, "paper", "README.md").contains("Does it hold? Yes"));
    assert!(report(&folder, "paper", "evidence.md").contains("C2 failed in an earlier run"));
}

#[test]
#[ignore = "needs Python"]
fn corrected_code_is_confirmed_on_the_same_seed_and_gives_no_reservation() {
    let folder = uniform();
    folder.write("experiment.py", &EXPERIMENT.replace("=random", "=-random"));
    folder.run(&["run", "--size", "full"]);
    folder.succeed(&["stability", "--confirm"]);
    let conclusion = || json(&report(&folder, "paper", "conclusion.json"));
    assert_eq!(conclusion()["answer"], "No");

    folder.write("experiment.py", EXPERIMENT);
    folder.succeed(&["update"]);
    let evidence = report(&folder, "paper", "evidence.md");
    for words in ["Its root seed is 1001.", "C1 failed in an earlier run"] {
        assert!(evidence.contains(words), "{evidence}");
    }
    assert_eq!(conclusion()["answer"], "Yes, in these tests");
    assert_eq!(conclusion()["reservations"], serde_json::json!([]));
}

#[test]
#[ignore = "needs Python"]
fn a_row_names_its_criterion_and_the_second_run_has_numbers() {
    let folder = uniform();
    let table = r#"tables = [{ id = "ends", title = "Values", metrics = "noise" }]"#;
    let manifest = MANIFEST
        .replace("smoke = 1 }", &format!("smoke = 7 }}\n{table}"))
        .replace("= 1001", "= 1001\nresult = \"First {C2.noise}[CI], then {C2.noise[run=second]}[CI].\"")
        .replace("\"surely\"", "\"median\"")
        .replace("within = [0, 1]", "within = [0.0001, 2]")
        .replace("central = true", "central = true\nmeasured = \"{values/noise}\"")
        .replace(
            "one value.\"",
            "one value.\"\npublished = \"2\"\nmeasured = [\"{C2.noise}\", \"{1 / C2.noise}\", \"{C1.noise} too\"]",
        );
    folder.write("paper.toml", &manifest);
    folder.succeed(&["run", "--size", "full"]);
    folder.succeed(&["stability", "--confirm"]);
    let summary = report(&folder, "paper", "README.md");
    assert!(
        !summary.contains("| Second run |") && !summary.contains("passes if"),
        "{summary}"
    );
    let page = report(&folder, "paper", "evidence.md");
    // The box has the same two numbers as the evidence.
    let quoted = summary
        .split_once("First ")
        .and_then(|(_, rest)| rest.split_once(".\n"));
    let (first, second) = quoted
        .and_then(|(text, _)| text.split_once(", then "))
        .expect(&summary);
    assert!(
        page.contains(&format!("| It has one value | ✅ {first} ")),
        "{first}: {page}"
    );
    assert!(
        first != second && page.contains(&format!("too | ✅ {second} ")),
        "{second}: {page}"
    );
    // C1 does not decide the second statement, so its criterion is not shown there.
    for words in [
        "] (passes if between 10⁻⁴ and 2); ",
        "] (passes if between 0.5 and 10",
        "] too |",
    ] {
        assert!(page.contains(words), "{words}: {page}");
    }
    // The first statement quotes a table, which the second run does not have.
    let row = page
        .lines()
        .find(|line| line.starts_with("| It is not negative"));
    let cells: Vec<&str> = row.expect("the second run").split('|').collect();
    let start = " ✅ [C1](claims/C1.md): noise: 0.";
    assert!(
        cells[2..4].iter().all(|cell| cell.starts_with(start)),
        "{page}"
    );
    assert_ne!(cells[2], cells[3]);
}

#[test]
#[ignore = "needs Python"]
fn a_confirmation_needs_a_new_seed() {
    let folder = uniform();
    for (line, message) in [
        ("", "has no `confirmation-seed`"),
        ("confirmation-seed = 20261124", "choose another one"),
    ] {
        let manifest = MANIFEST.replace("confirmation-seed = 1001", line);
        folder.write("paper.toml", &manifest);
        let (code, _, errors) = folder.run(&["stability", "--confirm"]);
        assert!(code == Some(2) && errors.contains(message), "{errors}");
    }
}

#[test]
#[ignore = "needs Python"]
fn a_declared_failure_gives_a_reservation_and_outdates_nothing() {
    let folder = uniform();
    folder.succeed(&["run", "--size", "full"]);
    folder.succeed(&["stability", "--confirm"]);
    folder.succeed(&["run"]);
    let reservations =
        |size| json(&report(&folder, size, "conclusion.json"))["reservations"].take();
    assert_eq!(reservations("paper"), serde_json::json!([]));
    let checked = folder.run(&["check"]);

    let declared = MANIFEST.replace("first result.\" }", "first result.\", failed = true }");
    folder.write("paper.toml", &declared);
    folder.succeed(&["report"]);
    assert_eq!(folder.run(&["check"]), checked);
    for size in ["paper", "quick"] {
        let expected = serde_json::json!([{ "kind": "changed-test", "name": "C2" }]);
        assert_eq!(reservations(size), expected);
    }
    for (name, words) in [
        ("README.md", "with reservations"),
        ("README.md", "[C2](claims/C2.md) after it had failed"),
        ("claims/C2.md", "The test had failed."),
        ("conclusion.json", "\"failed\": true"),
        ("evidence.md", "2 kept their verdict"),
    ] {
        let text = report(&folder, "paper", name);
        assert!(text.contains(words), "{text}");
    }
    let printed = folder
        .succeed(&["run", "--size", "full"])
        .replace('\n', " ");
    assert!(printed.contains("changed a failed test"), "{printed}");
}
