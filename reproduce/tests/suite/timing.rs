//! `--time`: what a timed run measures, stores and refuses.
//!
//! No test here depends on the machine's speed. The worker's clocks are replaced by counters that its steps advance.

mod libraries;
mod ranking;

use std::fs;
use std::path::PathBuf;

use serde_json::Value;

use crate::own_programs::Folder;
use crate::world::{World, assert_same_files, files, json};

const PAPER: &str = r#"schema = 2
paper.title = "Two solvers"
worker = { command = ["python3", "experiment.py"], sources = "*.py" }
targets.steps-needed = { metric = "loss", at-most = 0.01 }
targets.time-needed = { metric = "loss", at-most = 0.01, cost = "seconds" }

[[experiment]]
name = "solve"
axes = { method = ["cheap", "costly"], rate = [1, 2, 3], steps = 400 }
tune = "rate"
tune-on = "steps-needed"
replicates = 1
record = { every = 1 }
metrics = { loss = "the loss" }
figures = [{ id = "loss", title = "Loss", x = "step", y = "loss", series = "method" }]

[[claim]]
id = "C1"
says = "The cheap steps win in time."
experiment = "solve"
estimand = "deterministic"
all = [{ name = "ratio", ratio = "time-needed", numerator.method = "cheap", denominator.method = "costly", below = 1 }]
"#;

/// At its best rate, `cheap` needs 200 steps of 1 ms. `costly` needs a set-up of 100 ms and 100 steps of 4 ms.
const EXPERIMENT: &str = "import time

import worker

now = 0
time.thread_time_ns = time.process_time_ns = time.perf_counter_ns = lambda: now


def spend(milliseconds):
    global now
    now += milliseconds * 1_000_000


def solve(cell, method, rate, steps):
    set_up, cost, needed = (0, 1, 200) if method == 'cheap' else (100, 4, 100)
    needed += 30 * abs(rate - 2)
    with cell.timed():
        spend(set_up)
    for step in range(1, steps + 1):
        with cell.timed():
            with cell.timed():
                spend(cost)
        spend(1000)
        cell.at(step, loss=0.00999 * needed / step)


worker.serve(solve)
";

fn solvers() -> Folder {
    let folder = Folder::new();
    folder.write("paper.toml", PAPER);
    folder.write("experiment.py", EXPERIMENT);
    folder
}

fn report(run: &Value) -> PathBuf {
    PathBuf::from(run["reports"].as_str().expect("a folder")).join("halving")
}

/// Returns a method's median of a metric in the table of a run.
fn median(run: &Value, method: &str, metric: &str) -> f64 {
    let rows = run["papers"][0]["table"].as_array().expect("a table");
    let mut rows = rows.iter();
    let row = rows.find(|row| row["axis.method"] == method && row["metric"] == metric);
    row.expect(metric)["median"].as_f64().expect("a number")
}

/// Runs a command that must fail with this code, and returns its message on one line.
fn refusal(folder: &Folder, code: i32, arguments: &[&str]) -> String {
    let (found, _, errors) = folder.run(arguments);
    assert_eq!(found, Some(code), "{errors}");
    errors.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
#[ignore = "needs Python"]
fn the_winners_set_up_and_steps_count_and_nothing_committed_changes() {
    let folder = solvers();
    let untimed = folder.succeed(&["run"]);
    assert!(untimed.contains("Only a timed run tests C1"), "{untimed}");
    assert!(untimed.contains(" --time"), "{untimed}");
    let committed = files(&folder.path().join("reports"));

    let plan = folder.succeed(&["run", "--time", "--plan"]);
    assert!(plan.contains("timing 2 cells"), "{plan}");

    let run = json(&folder.succeed(&["run", "--time", "--json"]));
    assert_eq!(run["cells"]["ran"], 0);
    assert_eq!(run["papers"][0]["claims"][0]["verdict"], "reproduced");
    let found = [
        median(&run, "cheap", "time-needed"),
        median(&run, "costly", "time-needed"),
        median(&run, "costly", "seconds"),
        median(&run, "costly", "steps-needed"),
    ];
    harness_testkit::near(&found, &[0.2, 0.5, 1.7, 100.0], 1e-6);
    assert_same_files(&committed, &files(&folder.path().join("reports")));

    let report = folder.path().join(report(&run));
    let read = |name: &str| fs::read_to_string(report.join(name)).expect(name);
    assert!(read("README.md").contains("figures/solve-loss-seconds.svg"));
    assert!(read("README.md").contains("the CPU time of one thread"));
    let timings = json(&read("timings.json"));
    assert_eq!(
        (&timings["schema"], &timings["rounds"]),
        (&1.into(), &15.into())
    );
    assert_eq!(timings["cells"].as_object().expect("cells").len(), 2);
    // The interval is over the rounds, although the manifest calls the test deterministic.
    assert_eq!(json(&read("claims.json"))["claims"][0]["parts"][0]["n"], 15);
}

#[test]
#[ignore = "needs Python"]
fn noisy_times_get_more_rounds_unless_their_number_is_given() {
    let folder = solvers();
    // Every third replay takes twice as long.
    let noise =
        "    global replays\n    replays += 1\n    cost *= 1 + (replays % 3 == 0)\n    needed +=";
    let experiment = EXPERIMENT.replace("    needed +=", noise);
    let counter = harness_testkit::tempfile::tempdir().expect("a folder");
    let count = format!(
        "replays += 1\n    if cell._stopwatch: print(replays, end='', file=open('{}/replays', 'w'))",
        counter.path().display()
    );
    let experiment = experiment.replace("replays += 1", &count);
    folder.write(
        "experiment.py",
        &experiment.replace("now = 0", "now = replays = 0"),
    );
    for (option, rounds) in [("--time", 30), ("--time=15", 15)] {
        let run = json(&folder.succeed(&["run", option, "--json"]));
        // One worker has served both cells in every call.
        let count = fs::read_to_string(counter.path().join("replays")).expect("a count");
        assert_eq!(count, (2 * (rounds + 1)).to_string());
        let claims = folder.path().join(report(&run)).join("claims.json");
        let claims = json(&fs::read_to_string(claims).expect("claims"));
        assert_eq!(claims["claims"][0]["parts"][0]["n"], rounds);
    }
}

#[test]
#[ignore = "needs Python"]
fn too_few_rounds_leave_a_claim_inconclusive_with_a_remedy() {
    let text = solvers().succeed(&["run", "--time=2"]);
    assert!(text.contains("inconclusive"), "{text}");
    assert!(text.contains("--time=45"), "{text}");
    assert!(
        !text.contains("seeds") && !text.contains("--replicates"),
        "{text}"
    );
    for option in ["--time=0", "--time=4294967295"] {
        let errors = refusal(&solvers(), 2, &["run", option]);
        assert!(errors.contains("expected 1 to 1000 rounds"), "{errors}");
    }
}

#[test]
#[ignore = "needs Python"]
fn several_replicates_give_the_interval_and_a_sweep_times_every_value() {
    let folder = solvers();
    folder.write(
        "paper.toml",
        &PAPER.replace("replicates = 1", "replicates = 6"),
    );
    let run = json(&folder.succeed(&["run", "--time", "--json"]));
    let claims = folder.path().join(report(&run)).join("claims.json");
    let claims = json(&fs::read_to_string(claims).expect("claims"));
    assert_eq!(claims["claims"][0]["verdict"], "reproduced");
    assert_eq!(claims["claims"][0]["parts"][0]["n"], 6);

    let run = json(&folder.succeed(&["run", "--time=1", "--set", "rate=1,2", "--json"]));
    let rows = run["papers"][0]["table"].as_array().expect("a table");
    let times = rows.iter().filter(|row| row["metric"] == "time-needed");
    let times: Vec<f64> = times.filter_map(|row| row["median"].as_f64()).collect();
    harness_testkit::near(&times, &[0.23, 0.62, 0.2, 0.5], 1e-6);
}

#[test]
#[ignore = "needs Python"]
fn an_export_has_the_stored_times_even_without_the_tables() {
    let folder = solvers();
    folder.succeed(&["run", "--time", "--name", "first"]);
    let export = |target: &str| {
        folder.succeed(&["export", "first", target, "--format", "csv"]);
        files(&folder.path().join(target))
    };
    let first = export("one");
    assert!(String::from_utf8_lossy(&first["values.csv"]).contains(",seconds,100,0.5000"));
    assert!(json(&String::from_utf8_lossy(&first["timings.json"]))["processor"].is_string());

    let (code, _, errors) = folder.run(&["export", "first", "current"]);
    assert!(code == Some(0) && !errors.contains("outdated"), "{errors}");

    let stored = "scratch/quick/variant-first/halving/timings.json";
    let intact = fs::read_to_string(folder.path().join(stored)).expect("the times");
    folder.write(
        stored,
        &intact.replace("\"nanoseconds\":[[", "\"nanoseconds\":[[9"),
    );
    let errors = refusal(&folder, 2, &["export", "first", "damaged"]);
    assert!(errors.contains("other times than its report"), "{errors}");
    folder.write(stored, &intact);

    fs::remove_dir_all(folder.path().join("runs/tables")).expect("the tables exist");
    assert_same_files(&first, &export("two"));

    folder.succeed(&["export", "first", "paper", "--format", "latex"]);
    let latex = files(&folder.path().join("paper")).into_values().flatten();
    let latex = String::from_utf8_lossy(&latex.collect::<Vec<_>>()).into_owned();
    for text in [
        "the CPU time of one thread",
        "Running times: Two",
        "200~ms",
        "target 0.01",
    ] {
        assert!(latex.contains(text), "{text}: {latex}");
    }
    assert_eq!(latex.matches("200~ms").count(), 1, "{latex}");

    // Only the times differ from those of an ordinary run.
    folder.succeed(&["run", "--name", "untimed"]);
    let comparison = folder.succeed(&["compare", "untimed", "first"]);
    assert!(!comparison.contains("other results"), "{comparison}");

    folder.write(
        stored,
        r#"{"schema":2,"processor":"","clock":"wall","rounds":0,"cells":{}}"#,
    );
    let errors = refusal(&folder, 2, &["export", "first", "three"]);
    assert!(errors.contains("it has version 2"), "{errors}");
}

#[test]
#[ignore = "needs Python"]
fn work_in_another_thread_puts_every_method_on_the_wall_clock() {
    let folder = solvers();
    let threads = "\ntime.thread_time_ns = lambda: now // 4\n\n\ndef spend";
    folder.write(
        "experiment.py",
        &EXPERIMENT.replace("\n\ndef spend", threads),
    );
    let run = json(&folder.succeed(&["run", "--time=1", "--json"]));
    harness_testkit::near(&[median(&run, "costly", "time-needed")], &[0.5], 1e-6);
    let page = folder.path().join(report(&run)).join("README.md");
    assert!(
        fs::read_to_string(page)
            .expect("a page")
            .contains("wall-clock time")
    );
}

#[test]
#[ignore = "needs Python"]
fn marks_that_would_mislead_are_refused_with_the_remedy() {
    let steps = "        with cell.timed():\n            with cell.timed():\n";
    for (code, problem) in [
        (
            EXPERIMENT.replace("with cell.timed()", "if True"),
            "marks no work, and",
        ),
        (
            EXPERIMENT.replace(steps, "        if True:\n            if True:\n"),
            "marks no work between its checkpoints",
        ),
        (
            EXPERIMENT.replace("        cell.at(", "        with cell.timed(): cell.at("),
            "records metrics inside",
        ),
        (
            EXPERIMENT.replace("spend(set_up)", "cell.once(rest=0)"),
            "records metrics inside",
        ),
    ] {
        let folder = solvers();
        folder.write("experiment.py", &code);
        let errors = refusal(&folder, 2, &["run", "--time"]);
        assert!(errors.contains(problem), "{errors}");
        for mark in ["timed()", "paused()", "timed(restart=True)"] {
            assert!(errors.contains(&format!("`with cell.{mark}:`")), "{errors}");
        }
        assert_eq!(json(&folder.succeed(&["run", "--json"]))["cells"]["ran"], 0);
    }
}

#[test]
#[ignore = "needs Python"]
fn a_metric_that_differs_between_runs_is_named() {
    let folder = solvers();
    let noisy = EXPERIMENT.replace("/ step)", "/ step, lap=time.time_ns() % 10**9)");
    folder.write("experiment.py", &noisy);
    folder.write(
        "paper.toml",
        &PAPER.replace("metrics = {", "metrics = { lap = \"a clock\","),
    );
    folder.succeed(&["run"]);

    for arguments in [&["verify"][..], &["run", "--time"]] {
        let (code, out, errors) = folder.run(arguments);
        let text = (out + &errors)
            .split_whitespace()
            .collect::<Vec<_>>()
            .join(" ");
        assert_eq!(code, Some(1), "{text}");
        assert!(
            text.contains("the metric `lap` differs between two runs"),
            "{text}"
        );
        assert!(text.contains("`--time`"), "{text}");
    }
}

#[test]
#[ignore = "needs Python"]
fn tuning_never_reads_the_clock_and_a_claim_on_seconds_inherits_its_edge() {
    let folder = solvers();
    let errors = refusal(&folder, 2, &["run", "--time", "--tune-on", "time-needed"]);
    assert!(
        errors.contains("write `--tune-on steps-needed`"),
        "{errors}"
    );
    folder.write(
        "paper.toml",
        &PAPER.replace("on = \"steps-needed", "on = \"time-needed"),
    );
    let errors = refusal(&folder, 2, &["run"]);
    assert!(
        errors.contains("write `tune-on = \"steps-needed\"`"),
        "{errors}"
    );

    // The losing method halves its steps with each doubling of the rate, up to the grid's end.
    folder.write("paper.toml", &PAPER.replace("[1, 2, 3]", "[1, 2, 4]"));
    let edge = "needed = needed + 30 * abs(rate - 2) if method == 'cheap' else 160 / rate";
    folder.write(
        "experiment.py",
        &EXPERIMENT.replace("needed += 30 * abs(rate - 2)", edge),
    );
    let run = json(&folder.succeed(&["run", "--time", "--json"]));
    let claim = &run["papers"][0]["claims"][0];
    assert_eq!(claim["verdict"], "inconclusive", "{claim}");
    assert!(claim["reason"].to_string().contains("grid-edge"), "{claim}");
}

#[test]
#[ignore = "needs Python"]
fn a_metric_called_seconds_keeps_its_meaning() {
    let folder = solvers();
    let paper = PAPER.replace("metrics = {", "metrics = { seconds = \"simulated time\",");
    folder.write("paper.toml", &paper);
    let simulated = EXPERIMENT.replace("/ step)", "/ step, seconds=step * cost)");
    folder.write("experiment.py", &simulated);

    let run = json(&folder.succeed(&["run", "--json"]));
    assert_eq!(run["papers"][0]["claims"][0]["verdict"], "reproduced");
    let errors = refusal(&folder, 2, &["run", "--time"]);
    assert!(
        errors.contains("records a metric called `seconds`"),
        "{errors}"
    );
}

#[test]
fn a_rust_demo_is_timed_if_it_marks_its_work() {
    let world = World::new();
    for demo in ["sgd-max-margin/demo", "sparsified-sgd/demo"] {
        let run = json(&world.succeed(&[demo, "--size", "smoke", "--time=1", "--json"]));
        let rows = run["papers"][0]["table"].as_array().expect("a table");
        let times = rows.iter().filter(|row| row["metric"] == "seconds");
        let times: Vec<f64> = times.filter_map(|row| row["median"].as_f64()).collect();
        assert!(
            times.len() == 2 && times.iter().all(|time| *time > 0.0),
            "{run}"
        );
    }

    let errors = world.fail(2, &["mspd/demo", "--size", "smoke", "--time"]);
    assert!(errors.contains("marks no work"), "{errors}");
}
