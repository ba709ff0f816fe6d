//! `stability --held-out` on a paper in Python. The library's tests cover each result and each wrong declaration.

use std::fs;
use std::process::{Command, Stdio};

use crate::own_programs::Folder;
use crate::programs_disturbed::wait_until;
use crate::world::json;

const MANIFEST: &str = r#"schema = 2
paper.title = "Rows"

[worker]
command = ["python3", "experiment.py"]
sources = "*.py"

[[experiment]]
name = "rows"
axes = { copies = 1 }
datasets = "iris"
replicates = 3
scalars = { rows = "the rows of all copies" }

[[claim]]
id = "C1"
kind = "headline"
says = "There are many rows."
experiment = "rows"
estimand = "deterministic"
all = [{ metric = "rows", at-least = 100 }]

[[held-out]]
name = "Two *copies*"
tests = "C1"
set = { copies = 2 }

[[held-out]]
name = "My table"
tests = "C1"
set = { copies = 3 }
data = { iris = "mine.csv" }
"#;

/// The last cell waits while the script is locked. Unlike a file or a variable, a lock is no input of the run.
const EXPERIMENT: &str = "import fcntl
from pathlib import Path

import worker


def rows(cell, copies):
    if copies == 3 and cell.replicate == 2:
        with open(__file__) as script:
            fcntl.flock(script, fcntl.LOCK_SH)
    lines = Path(cell.datasets['iris'], 'iris.csv').read_text().splitlines()
    cell.once(rows=copies * (len(lines) - 1))


worker.serve(rows)
";

pub(crate) fn shell(folder: &Folder, line: &str) {
    let mut shell = Command::new("sh");
    shell.current_dir(folder.path()).args(["-c", line]);
    for role in ["AUTHOR", "COMMITTER"] {
        shell.env(format!("GIT_{role}_NAME"), "test");
        shell.env(format!("GIT_{role}_EMAIL"), "test@localhost");
    }
    let output = shell.output().expect("a shell starts");
    assert!(output.status.success(), "{line}: {output:?}");
}

fn paper() -> Folder {
    let folder = Folder::new();
    folder.write("paper.toml", MANIFEST);
    folder.write("experiment.py", EXPERIMENT);
    let rows: Vec<String> = (0..10)
        .map(|row| format!("{row}.5,{},{}", row % 3, row % 2))
        .collect();
    folder.write("mine.csv", &format!("x,y,class\n{}\n", rows.join("\n")));
    folder.succeed(&["run", "--size", "full"]);
    folder
}

#[test]
#[ignore = "needs Python"]
fn committed_problems_run_and_every_answer_quotes_them() {
    let folder = paper();
    let (code, _, errors) = folder.run(&["stability", "--held-out"]);
    assert_eq!(code, Some(2), "{errors}");
    shell(&folder, errors.lines().last().expect("a remedy"));

    let counts = "1 passed, 1 failed";
    let words = |text: String| text.split_whitespace().collect::<Vec<_>>().join(" ");
    for arguments in [
        &["stability", "--held-out"][..],
        &["run"],
        &["run", "--size", "full"],
    ] {
        let printed = words(folder.succeed(arguments));
        assert!(printed.contains(counts), "{arguments:?}: {printed}");
    }
    let page = fs::read_to_string(folder.path().join("reports/quick/halving/README.md"));
    let page = page.expect("a page");
    for text in [
        counts,
        "| Two \\*copies\\* | ✅&nbsp;passed |",
        "| 300",
        "| 30",
    ] {
        assert!(page.contains(text), "{text}: {page}");
    }
    folder.succeed(&["check"]);
    folder.succeed(&["report", "--check"]);

    let printed = json(&folder.succeed(&["stability", "--held-out", "--json"]));
    assert_eq!(printed["papers"][0]["problems"][1]["result"], "failed");
    let printed = words(folder.succeed(&["stability", "--held-out"]));
    assert!(printed.contains("missed its criterion by 70"), "{printed}");
    // The results say nothing about a variant.
    assert!(!folder.succeed(&["run", "--seed", "7"]).contains(counts));

    folder.write("paper.toml", &MANIFEST.replace("mine.csv", "wine"));
    let (code, _, errors) = folder.run(&["stability", "--held-out"]);
    assert!(
        code == Some(2) && errors.contains("only a file can replace it"),
        "{errors}"
    );
}

#[test]
#[ignore = "needs Python"]
fn edited_code_runs_no_problem() {
    let folder = paper();
    shell(&folder, "git init && git add -A && git commit -m problems");
    folder.write(
        "experiment.py",
        &EXPERIMENT.replace("rows=copies", "rows=9 * copies"),
    );
    let (code, _, errors) = folder.run(&["stability", "--held-out"]);
    assert!(code == Some(2) && errors.contains("is stale"), "{errors}");
    assert!(!folder.path().join("reports/stability/held-out").exists());
}

#[test]
#[ignore = "needs Python"]
fn a_merge_conflict_stops_a_run_and_its_remedy_keeps_both_sides() {
    let folder = paper();
    shell(
        &folder,
        "git init && git add paper.toml && git commit -m problems",
    );
    folder.succeed(&["stability", "--held-out"]);
    let name = "reports/stability/held-out/halving.csv";
    let table = fs::read_to_string(folder.path().join(name)).expect("a table");
    let lines: Vec<&str> = table.split_inclusive('\n').collect();
    // Both branches have created the table, and one has run both problems.
    let (header, first) = (lines[0], lines[1]);
    folder.write(
        name,
        &format!("<<<<<<< HEAD\n{header}{first}=======\n{table}>>>>>>> other\n"),
    );

    let (code, _, errors) = folder.run(&["run", "--size", "full"]);
    assert!(
        code == Some(2) && errors.contains("halving.csv:1"),
        "{errors}"
    );
    let remedy = errors
        .lines()
        .last()
        .and_then(|line| line.split(" && ").next());
    shell(&folder, remedy.expect("a remedy"));
    folder.run(&["run", "--size", "quick"]);
    folder.succeed(&["report"]);
    folder.succeed(&["check"]);
    let printed = json(&folder.succeed(&["stability", "--held-out", "--json"]));
    let problems = &printed["papers"][0]["problems"];
    assert_eq!(problems[0]["looks"], 1);
    assert_eq!(problems[1]["result"], "failed");
}

/// The mean is 100 at every look, which is the limit.
#[test]
#[ignore = "needs Python"]
fn an_inconclusive_problem_takes_four_looks() {
    let folder = Folder::new();
    let manifest = MANIFEST
        .split("[[held-out]]\nname = \"My")
        .next()
        .expect("a start");
    let manifest = manifest.replace("deterministic", "mean");
    folder.write(
        "paper.toml",
        &manifest.replace("replicates = 3", "replicates = 4"),
    );
    let rows = "200 // copies + (-1) ** cell.replicate";
    folder.write(
        "experiment.py",
        &EXPERIMENT.replace("copies * (len(lines) - 1)", rows),
    );
    folder.succeed(&["run", "--size", "full"]);

    let plan = json(&folder.succeed(&["stability", "--held-out", "--plan", "--json"]));
    assert_eq!(plan["problems"][0]["next"]["cells"], 4);
    assert_eq!(plan["problems"][0]["at_most"]["cells"], 32);

    shell(
        &folder,
        "git init && git add paper.toml && git commit -m problems",
    );
    let printed = json(&folder.succeed(&["stability", "--held-out", "--json"]));
    let problem = &printed["papers"][0]["problems"][0];
    assert_eq!(problem["result"], "inconclusive");
    assert_eq!(problem["looks"], 4);
    let plan = folder.succeed(&["stability", "--held-out", "--plan"]);
    assert_eq!(plan.trim(), "No held-out problem would run.");
}

#[test]
#[ignore = "needs Python"]
fn a_killed_run_keeps_its_results_and_resumes() {
    let folder = paper();
    shell(
        &folder,
        "git init && git add paper.toml && git commit -m problems",
    );

    let table = || fs::read_to_string(folder.path().join("reports/stability/held-out/halving.csv"));
    let script = fs::File::open(folder.path().join("experiment.py")).expect("the script");
    script.lock().expect("locked");
    let mut command = folder.command(&["stability", "--held-out", "--jobs", "1"]);
    command.stdout(Stdio::null()).stderr(Stdio::null());
    let mut killed = command.spawn().expect("it starts");
    wait_until(|| table().is_ok_and(|text| text.lines().count() > 1));
    killed.kill().expect("killed");
    assert_eq!(killed.wait().expect("a status").code(), None);
    drop(script);

    let before = table().expect("the first result");
    assert_eq!(before.lines().count(), 2, "{before}");
    let (code, _, errors) = folder.run(&["stability", "--held-out"]);
    assert!(
        code == Some(0) && errors.contains("“My table”: problem 1 of 1"),
        "{errors}"
    );
    let after = table().expect("both results");
    assert!(
        after.starts_with(&before) && after.lines().count() == 3,
        "{after}"
    );
}
