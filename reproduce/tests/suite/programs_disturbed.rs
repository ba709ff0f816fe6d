//! Tests of workers under other locales, suspension, kills, edits and deleted folders.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::{Command, Output, Stdio};
use std::thread;
use std::time::Duration;

use crate::own_programs::Folder;
use crate::signals::send;
use crate::world::json;

const MANIFEST: &str = r#"schema = 2
paper = { title = "Small", authors = ["N. N."], year = 2020, venue = "none", summary = "Small." }
worker = { command = ["python3", "experiment.py"], sources = "*.py" }

[[experiment]]
name = "falls"
question = "Does it fall?"
axes = { method = "schräg", steps = 10 }
replicates = 2
record = { per-decade = 1 }
metrics = { loss = "loss" }

[[claim]]
id = "C1"
says = "It falls."
source = "none"
sheet = "none"
tolerance = "none"
experiment = "falls"
estimand = "deterministic"
uncontrolled = "small"
all = [{ metric = "loss", below = 1 }]
"#;

/// Creates a paper whose experiment runs this code before recording a loss.
fn paper(deed: &str) -> Folder {
    let folder = Folder::new();
    folder.write("paper.toml", MANIFEST);
    let program = format!(
        "import os, sys, time, worker

def falls(cell, method, steps):
    loss = 0.5
    {deed}
    for step in cell.checkpoints:
        cell.at(step, loss=loss)

worker.serve(falls)
"
    );
    folder.write("experiment.py", &program);
    folder
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

fn run(folder: &Folder, variables: &[(&str, &str)]) -> Output {
    let mut command = folder.command(&["run", "--jobs", "1"]);
    command.envs(variables.iter().copied());
    command.output().expect("the binary starts")
}

#[test]
#[ignore = "needs Python"]
fn workers_get_utf8_in_any_locale() {
    let folder = paper("loss = 0.5 if method == 'schräg' and open(__file__).read() else 2");
    let latin = [
        ("LC_ALL", "C"),
        ("PYTHONUTF8", "0"),
        ("PYTHONIOENCODING", "latin-1"),
        ("PYTHONCOERCECLOCALE", "0"),
    ];
    let output = run(&folder, &latin);
    assert!(output.status.success(), "{}", text(&output.stderr));
    assert!(text(&output.stdout).contains("C1  reproduced"));
}

#[test]
#[ignore = "needs Python"]
fn reports_contain_no_user_paths() {
    let user = "loss = open(os.path.join(os.getcwd(), 'absent')) if cell.replicate else 1 / 0";
    let folder = paper(user);
    run(&folder, &[]);
    let canonical = folder.path().canonicalize().expect("a folder");
    let above = canonical.parent().expect("a folder above");
    let above = above.to_str().expect("UTF-8");
    let cells = fs::read_to_string(folder.path().join("reports/quick/halving/cells.csv"));
    let cells = cells.expect("a report");
    assert!(cells.contains("the worker reported an error"), "{cells}");
    for (name, bytes) in crate::world::files(&folder.path().join("reports")) {
        assert!(!text(&bytes).contains(above), "{name}");
    }
}

#[test]
#[ignore = "needs Python"]
fn suspension_does_not_count_towards_the_timeout() {
    let folder = paper("time.sleep(2)");
    let timeout = MANIFEST.replace("sources =", "timeout = 10, sources =");
    folder.write("paper.toml", &timeout);
    let mut command = folder.command(&["run", "--jobs", "1"]);
    let mut child = command.stderr(Stdio::null()).spawn().expect("it starts");
    thread::sleep(Duration::from_secs(1));
    send("-STOP", &child);
    thread::sleep(Duration::from_secs(11));
    send("-CONT", &child);
    let status = child.wait().expect("it ends");
    assert!(status.success(), "{status}");
}

/// Counts the live processes in these groups.
fn alive(groups: &str) -> usize {
    let all = Command::new("ps").args(["-eo", "pgid=,stat="]).output();
    let all = text(&all.expect("ps runs").stdout);
    let mut processes = 0;
    for line in all.lines() {
        let (group, state) = line.trim().split_once(' ').expect("two columns");
        let is_of_these = groups.split_whitespace().any(|known| known == group);
        processes += usize::from(is_of_these && !state.trim().starts_with('Z'));
    }
    processes
}

/// Waits up to a minute.
pub(crate) fn wait_until(is_so: impl Fn() -> bool) {
    let came = (0..6000).any(|_| {
        thread::sleep(Duration::from_millis(10));
        is_so()
    });
    assert!(came, "nothing has happened for a minute");
}

#[test]
#[ignore = "needs Python"]
fn no_process_or_temporary_folder_outlives_a_killed_run() {
    let folder = paper(
        "os.fork()
    open('groups', 'a').write(f'{os.getpgrp()} ')
    time.sleep(1000)",
    );
    let groups = || fs::read_to_string(folder.path().join("groups")).unwrap_or_default();
    let temporary = folder.path().with_file_name("temporary");
    fs::create_dir(&temporary).expect("a new folder");
    let temporary_folders = || fs::read_dir(&temporary).expect("a folder").count();
    for signals in [&["-KILL"][..], &["-STOP", "-INT", "-TERM", "-CONT"]] {
        let mut command = folder.command(&["run", "--jobs", "2"]);
        command.env("TMPDIR", &temporary);
        let mut child = command.stderr(Stdio::null()).spawn().expect("it starts");
        wait_until(|| groups().split_whitespace().count() == 4);
        assert_eq!((alive(&groups()), temporary_folders()), (4, 1));
        for signal in signals {
            send(signal, &child);
        }
        child.wait().expect("it ends");
        wait_until(|| alive(&groups()) == 0 && temporary_folders() == 0);
        fs::remove_file(folder.path().join("groups")).expect("it was written");
    }
}

#[test]
#[ignore = "needs Linux and Python"]
fn an_edited_unlisted_file_is_reported() {
    let folder = paper("from lib.model import LOSS; loss = LOSS + float(open('tables/a').read())");
    for (name, content) in [("lib/model.py", "LOSS = 0.25"), ("tables/a", "0.25")] {
        let below = folder.path().join(name);
        fs::create_dir_all(below.parent().expect("a folder")).expect("made");
        folder.write(name, content);
    }
    // Python reads what it compiled in the first run.
    let compiles = [("PYTHONDONTWRITEBYTECODE", "")];
    for _ in 0..2 {
        let first = text(&run(&folder, &compiles).stderr);
        assert!(first.contains("`lib/model.py`, `tables/a`"), "{first}");
        fs::remove_dir_all(folder.path().join("runs")).expect("a store");
    }
    run(&folder, &compiles);
    let again = text(&run(&folder, &[]).stderr);
    assert!(
        !again.contains("lib/model.py"),
        "nothing has changed: {again}"
    );
    folder.write("lib/model.py", "LOSS = 5");
    let changed = text(&run(&folder, &[]).stderr);
    assert!(changed.contains("have since changed"), "{changed}");
    assert!(changed.contains("`lib/model.py`;"), "{changed}");
    let named = MANIFEST.replace("\"*.py\"", "[\"*.py\", \"lib\", \"tables\"]");
    folder.write("paper.toml", &named);
    let output = run(&folder, &[]);
    assert!(text(&output.stdout).contains("C1  not reproduced"));
    assert!(!text(&output.stderr).contains("lib/model.py"));
}

#[test]
#[ignore = "needs Linux and Python"]
fn a_wildcard_never_matches_output_files() {
    let folder = paper("pass");
    folder.write("paper.toml", &MANIFEST.replace("\"*.py\"", "\"*\""));
    let out = ["run", "--json", "--out", "out", "--store", "store"];
    for (arguments, cached) in [(&out[..2], 0), (&out[..2], 2), (&out, 0), (&out[..2], 2)] {
        let ran = json(&folder.succeed(arguments));
        assert_eq!(ran["cells"]["cached"], cached, "{arguments:?}");
    }
    let logs = "import worker
def falls(cell, method, steps):
    open('log', 'a').write('begun')
    for step in cell.checkpoints:
        cell.at(step, loss=0.5)
worker.serve(falls)
";
    folder.write("experiment.py", logs);
    folder.write("log", "");
    let told = text(&run(&folder, &[]).stderr);
    assert!(
        told.contains("were written while the worker ran: `log`;"),
        "{told}"
    );
}

#[test]
fn a_failed_start_names_what_is_missing() {
    let folder = paper("pass");
    let gone = text(&run(&folder, &[("TMPDIR", "/gone/job.1")]).stderr);
    assert!(
        gone.contains("temporary folder `/gone/job.1` is not there"),
        "{gone}"
    );
    let none = text(&run(&folder, &[("PATH", "/gone")]).stderr);
    assert!(
        none.contains("no folder of `PATH` has a program `python3`"),
        "{none}"
    );
    symlink("/gone/python", folder.path().join("python")).expect("a link");
    folder.write("paper.toml", &MANIFEST.replace("python3", "./python"));
    let link = text(&run(&folder, &[]).stderr);
    assert!(
        link.contains("is a link to `/gone/python`, which is not there"),
        "{link}"
    );
    assert!(!Path::new("/gone").exists(), "nothing was made");
}
