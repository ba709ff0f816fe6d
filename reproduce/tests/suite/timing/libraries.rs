//! Solvers that own their loop, and time that cannot be attributed. The worker's clocks are counters here too.

use std::fs;

use harness_testkit::near;
use serde_json::Value;

use super::{median, report};
use crate::own_programs::Folder;
use crate::world::{files, json};

const PAPER: &str = r#"schema = 2
paper.title = "Two solvers"
worker = { command = ["python3", "experiment.py"], sources = "*.py" }
targets.needed = { metric = "loss", at-most = 0.01, cost = "seconds" }

[[experiment]]
name = "solve"
axes = { method = ["new", "old"], steps = 20 }
replicates = 6
record = { every = 1 }
metrics = { loss = "the loss" }

[[claim]]
id = "C1"
says = "The new solver arrives first."
experiment = "solve"
estimand = "median"
all = [{ ratio = "needed", numerator.method = "new", denominator.method = "old", below = 1 }]

[[claim]]
id = "C2"
says = "The old solver ends first."
experiment = "solve"
estimand = "median"
all = [{ ratio = "seconds", numerator.method = "old", denominator.method = "new", below = 1 }]
"#;

/// Both solvers arrive at step 10, and the old one needs 10 ms for each step. A test supplies the body of `new`.
const EXPERIMENT: &str = "import functools, sys, time, types

import worker

now = elsewhere = tick = 0


def wall():
    global now
    now += tick
    return now


time.perf_counter_ns = wall
time.thread_time_ns = lambda: now
time.process_time_ns = lambda: now + elsewhere


def spend(milliseconds, in_another_thread=False):
    global now, elsewhere
    now += milliseconds * 1_000_000
    elsewhere += milliseconds * 1_000_000 * in_another_thread


once = functools.cache(spend)


def evaluate(cell, step):
    spend(100)
    cell.at(step, loss=0.0999 / step)


def loop(cell, milliseconds, between=lambda: None):
    for step in cell.checkpoints:
        with cell.timed():
            spend(milliseconds)
        between()
        evaluate(cell, step)


def solve(cell, method, steps):
    return new(cell) if method == 'new' else loop(cell, 10)


def new(cell):
    BODY


worker.serve(solve)
";

/// Times the old solver against one with these lines, and returns the results.
fn timed_in(folder: &Folder, paper: &str, lines: &[&str]) -> Value {
    folder.write("paper.toml", paper);
    folder.write(
        "experiment.py",
        &EXPERIMENT.replace("BODY", &lines.join("\n    ")),
    );
    json(&folder.succeed(&["run", "--time=1", "--jobs", "1", "--json"]))
}

fn timed(lines: &[&str]) -> Value {
    timed_in(&Folder::new(), PAPER, lines)
}

fn claims(run: &Value, key: &str) -> [String; 2] {
    [0, 1].map(|index| {
        let text = run["papers"][0]["claims"][index][key].as_str();
        text.expect(key).replace('\u{a0}', " ")
    })
}

/// Checks that the new solver has this time to the target, and wins.
fn assert_wins_in(run: &Value, seconds: f64) {
    near(&[median(run, "new", "needed")], &[seconds], 1e-5);
    assert_eq!(claims(run, "verdict"), ["reproduced", "not reproduced"]);
}

/// Checks that both claims are withheld, and that each one's reason has its amounts and the remedy.
fn assert_withheld(run: &Value, amounts: [&str; 2], remedy: &str) {
    assert_eq!(claims(run, "verdict"), ["inconclusive"; 2], "{run}");
    for (reason, amount) in claims(run, "reason").iter().zip(amounts) {
        assert!(
            reason.contains(amount) && reason.contains(remedy),
            "{reason}"
        );
    }
}

#[test]
#[ignore = "needs Python"]
fn a_callback_evaluates_in_a_pause() {
    let run = timed(&[
        "with cell.timed():",
        "    for step in cell.checkpoints:",
        "        spend(9)",
        "        with cell.paused():",
        "            evaluate(cell, step)",
    ]);
    // Consecutive steps give exact times, so a tenth decides.
    near(&[median(&run, "new", "needed")], &[0.09], 1e-5);
    assert_eq!(claims(&run, "verdict")[0], "reproduced");
}

#[test]
#[ignore = "needs Python"]
fn only_the_latest_restart_counts_with_the_shared_set_up() {
    let run = timed(&[
        "with cell.timed():",
        "    spend(5)",
        "for step in cell.checkpoints:",
        "    with cell.timed(restart=True):",
        "        spend(30 if step == 9 else 1)",
        "    with cell.timed(restart=True):",
        "        spend(2 * step)",
        "    evaluate(cell, step)",
    ]);
    assert_wins_in(&run, 0.026);
}

#[test]
#[ignore = "needs Python"]
fn a_direct_solver_has_an_exact_time() {
    let run = timed(&[
        "with cell.timed():",
        "    spend(4000)",
        "cell.at(1, loss=0)",
        "return 'converged', 1",
    ]);
    assert_eq!(claims(&run, "verdict"), ["not reproduced", "reproduced"]);
}

#[test]
#[ignore = "needs Python"]
fn a_solver_that_stops_short_has_not_arrived() {
    let lines = [
        "cell.checkpoints = [1, 2]",
        "loop(cell, 1)",
        "return 'converged', 3",
    ];
    let run = timed(&lines);
    let rows = run["papers"][0]["table"].as_array().expect("a table");
    let mut rows = rows.iter().filter(|row| row["axis.method"] == "new");
    let row = rows.find(|row| row["metric"] == "needed").expect("a row");
    assert_eq!(row["median"], "inf");
    assert_eq!(claims(&run, "verdict")[0], "inconclusive");
}

#[test]
#[ignore = "needs Python"]
fn a_first_call_s_extra_work_decides_nothing_unless_it_is_declared() {
    // Only the first replicate fills the cache.
    let cached = ["with cell.timed():", "    once(300)", "loop(cell, 2)"];
    let amounts = [
        "method=new was timed at 20 ms, but a first call took 300 ms more",
        "timed at 40 ms, but a first call took 300 ms more",
    ];
    assert_withheld(&timed(&cached), amounts, "`with cell.warm_up():`");

    let folder = Folder::new();
    let declared = [
        &["with cell.warm_up(), cell.timed():", "    once(300)"],
        &cached[..],
    ]
    .concat();
    let run = timed_in(&folder, PAPER, &declared);
    assert_wins_in(&run, 0.02);
    let page = folder
        .path()
        .join(report(&run))
        .join("tables/solve-uncounted-time.csv");
    let table = fs::read_to_string(page).expect("a table");
    for text in ["warm-up seconds,6,0.3000", "unmarked seconds,6,2.0"] {
        assert!(table.contains(text), "{table}");
    }
}

#[test]
#[ignore = "needs Python"]
fn extra_work_that_reverses_nothing_withholds_nothing() {
    let run = timed(&["with cell.timed():", "    once(70)", "loop(cell, 2)"]);
    assert_wins_in(&run, 0.02);

    // The loser's extra work only adds to its loss.
    let run = timed(&["with cell.timed():", "    once(9000)", "loop(cell, 15)"]);
    assert_eq!(claims(&run, "verdict"), ["not reproduced", "reproduced"]);
}

#[test]
#[ignore = "needs Python"]
fn a_cache_that_the_first_restart_fills_is_found() {
    let run = timed(&[
        "for step in cell.checkpoints:",
        "    with cell.timed(restart=True):",
        "        once(300), spend(step)",
        "    evaluate(cell, step)",
    ]);
    assert_withheld(&run, ["took 300 ms more"; 2], "remove the cache");
}

#[test]
#[ignore = "needs Python"]
fn asynchronous_work_decides_nothing() {
    let run = timed(&["loop(cell, 1, lambda: spend(30, in_another_thread=True))"]);
    let amounts = [
        "took 300 ms between its marks",
        "took 600 ms between its marks",
    ];
    assert_withheld(&run, amounts, "`block_until_ready`");
}

#[test]
#[ignore = "needs Python"]
fn the_cost_of_tiny_marks_decides_nothing_and_is_not_taken_for_threads() {
    let folder = Folder::new();
    folder.write("paper.toml", PAPER);
    let code = EXPERIMENT.replace(
        "now = elsewhere = tick = 0",
        "now, elsewhere, tick = 0, 0, 1_000_000",
    );
    let body = "def empty():\n        for _ in range(20):\n            with cell.timed():\n                pass\n    loop(cell, 8, empty)";
    folder.write("experiment.py", &code.replace("BODY", body));
    let run = json(&folder.succeed(&["run", "--time=1", "--name", "short", "--json"]));
    assert_withheld(
        &run,
        ["its marks are so short"; 2],
        "several steps into each mark",
    );

    let page = folder.path().join(report(&run)).join("README.md");
    let page = fs::read_to_string(page).expect("a page");
    assert!(page.contains("the CPU time of one thread"), "{page}");
    assert!(page.contains("Some times are uncertain"), "{page}");

    folder.succeed(&["export", "short", "paper", "--format", "latex"]);
    let claims = fs::read_to_string(folder.path().join("paper/tables/claims.tex"));
    assert!(claims.expect("a table").contains("its marks are so short"));
}

#[test]
#[ignore = "needs Python"]
fn a_mark_waits_for_every_gpu_that_pytorch_uses() {
    // The work is on the second GPU, and the third has not been started.
    let run = timed(&[
        "queue = []",
        "def synchronize(index):",
        "    assert index != 2",
        "    while queue and index == 1:",
        "        spend(queue.pop())",
        "sys.modules['torch.cuda'] = types.SimpleNamespace(",
        "    is_initialized=lambda: True, synchronize=synchronize, device_count=lambda: 3,",
        "    current_device=lambda: 0, memory_reserved=lambda index: index == 1)",
        "for step in cell.checkpoints:",
        "    queue.append(1000)",
        "    with cell.timed():",
        "        queue.append(3)",
        "    evaluate(cell, step)",
    ]);
    assert_wins_in(&run, 0.03);
}

#[test]
#[ignore = "needs Python"]
fn no_collection_in_a_mark_scans_the_imported_objects() {
    let run = timed(&[
        "import gc",
        "with cell.timed():",
        "    spend(300 * any(it is globals() for it in gc.get_objects()))",
        "loop(cell, 2)",
    ]);
    assert_wins_in(&run, 0.02);
}

#[test]
#[ignore = "needs Python"]
fn a_worker_that_sends_only_the_two_clocks_is_timed() {
    let folder = Folder::new();
    let lines = [
        "loop(cell, 2)",
        "times = lambda step: {'thread': step * 10**6, 'wall': step * 10**6}",
        "laps = [(step, times(step)) for step in cell.checkpoints]",
        "worker.Stopwatch.reading = lambda _, own=worker.Stopwatch.reading: (",
        "    {'laps': laps, 'total': times(20)} if _ is cell._stopwatch else own(_))",
    ];
    assert_wins_in(&timed_in(&folder, PAPER, &lines), 0.01);
}

#[test]
#[ignore = "needs Python"]
fn the_caption_of_a_figure_names_the_setting_that_it_selects() {
    let folder = Folder::new();
    let figure = "figures = [{ id = \"new\", title = \"One\", x = \"seconds\", y = \"loss\", where.method = \"new\" }]\nmetrics =";
    timed_in(
        &folder,
        &PAPER.replace("metrics =", figure),
        &["loop(cell, 2)"],
    );
    folder.succeed(&["run", "--time=1", "--name", "both"]);
    folder.succeed(&["export", "both", "paper", "--format", "latex"]);
    let latex = files(&folder.path().join("paper"));
    let figure = String::from_utf8_lossy(&latex["figures/solve-new.tex"]);
    assert!(
        figure.contains("Fixed: method = new, steps = 20."),
        "{figure}"
    );
}
