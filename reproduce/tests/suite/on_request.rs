//! Experiments that run only when they are named.

use std::fs;

use crate::own_programs::Folder;
use crate::world::{World, assert_same_files, files, json};

const PAPER: &str = r#"schema = 2
paper.title = "Uniform"
worker = { command = ["python3", "experiment.py"], sources = "*.py" }
defaults = { estimand = "surely", replicates = { smoke = 1 }, streams = { noise = "paper" } }

[[experiment]]
name = "values"
axes = { steps = 1 }
scalars = { noise = "a uniform number" }

[[claim]]
id = "C1"
says = "The number is not negative."
experiment = "values"
all = [{ metric = "noise", at-least = 0 }]
"#;

const EXTRA: &str = r#"
[[experiment]]
name = "extra"
like = "values"
runs = "values"
on-request = true
tables = [{ id = "end", title = "The number", metrics = "noise" }]

[[claim]]
id = "F1"
kind = "finding"
says = "The number is below two."
experiment = "extra"
all = [{ metric = "noise", below = 2 }]
"#;

const EXPERIMENT: &str = "import random

import worker


def values(cell, steps):
    cell.once(noise=random.Random(cell.seeds['noise']).random())


worker.serve(values)
";

/// Returns a paper with both reports and a stability table.
fn published(manifest: &str) -> Folder {
    let folder = Folder::new();
    folder.write("paper.toml", manifest);
    folder.write("experiment.py", EXPERIMENT);
    folder.succeed(&["run", "--size", "full"]);
    folder.succeed(&["run"]);
    folder.succeed(&["stability", "--seeds", "2"]);
    folder.succeed(&["report"]);
    folder
}

#[test]
#[ignore = "needs Python"]
fn adding_one_changes_no_report_and_it_runs_only_by_name() {
    let folder = published(PAPER);
    let reports = || files(&folder.path().join("reports"));
    let before = reports();
    folder.write("paper.toml", &format!("{PAPER}{EXTRA}"));
    for command in [&["check"][..], &["report"], &["verify"], &["run"]] {
        folder.succeed(command);
    }
    for (arguments, claim) in [
        (&["halving", "--seed", "3"][..], "C1"),
        (&["halving", "--set", "steps=2"], "C1"),
        (&["halving/extra"], "F1"),
        (&["halving/extra", "--set", "steps=2"], "F1"),
        (&["halving", "--set", "extra.steps=2"], "F1"),
        (&["halving", "--claim", "F1"], "F1"),
    ] {
        let run = json(&folder.succeed(&[&["run", "--json"], arguments].concat()));
        let claims = run["papers"][0]["claims"].as_array().expect("a list");
        let ids: Vec<_> = claims.iter().map(|claim| &claim["id"]).collect();
        assert_eq!(ids, [claim], "{arguments:?}");
    }
    assert_same_files(&before, &reports());
}

#[test]
#[ignore = "needs Python"]
fn marking_one_runs_nothing_and_keeps_its_full_size_result_on_the_page() {
    let marked = format!("{PAPER}{EXTRA}");
    let folder = published(&marked.replace("on-request = true\n", ""));
    folder.write("paper.toml", &marked);
    let (code, _, errors) = folder.run(&["check"]);
    assert!(
        code == Some(1) && errors.contains("report halving"),
        "{errors}"
    );

    fs::remove_dir_all(folder.path().join("runs")).expect("a cache");
    folder.succeed(&["report"]);
    assert!(files(&folder.path().join("runs/segments")).is_empty());
    folder.succeed(&["check"]);
    folder.succeed(&["report", "--check"]);
    folder.succeed(&["verify", "--size", "full"]);
    let reports = files(&folder.path().join("reports"));
    assert!(reports.keys().all(|name| !name.contains("extra")));
    let page = String::from_utf8_lossy(&reports["paper/halving/README.md"]);
    assert!(
        page.contains("| F1 | **Confirmed:** The number is below two. |"),
        "{page}"
    );
}

#[test]
#[ignore = "needs Python"]
fn one_cannot_decide_the_answer() {
    let folder = Folder::new();
    let statement = "[[statement]]\nsays = 'It is small.'\ncentral = true\nclaims = 'F1'\n";
    folder.write("paper.toml", &format!("{PAPER}{EXTRA}{statement}"));
    let (code, _, errors) = folder.run(&["run"]);
    let message = "claim `F1` decides the answer, but runs only on request";
    assert!(code == Some(2) && errors.contains(message), "{errors}");
}

#[test]
fn a_demo_is_known_to_explain_and_takes_a_table() {
    let world = World::new();
    let planned = json(&world.succeed(&["run", "mspd/demo", "--plan", "--json"]));
    let explained = json(&world.succeed(&["explain", "mspd/demo", "--json"]));
    assert_eq!(
        explained["cells"],
        planned["cells"].as_array().expect("a list").len()
    );
    let table = "x,y,label\n".to_owned() + &"1.5,2.5,a\n3.5,0.5,b\n1,2,a\n3,1,b\n".repeat(16);
    fs::write(world.path().join("mine.csv"), table).expect("a new file");
    world.succeed(&["run", "mspd/demo", "--data", "mine.csv", "--plan"]);
    assert!(
        world
            .fail(2, &["verify", "mspd/demo"])
            .contains("takes a whole paper")
    );
    assert!(world.fail(2, &["run", "mspd/dmeo"]).contains("`demo`"));
}
