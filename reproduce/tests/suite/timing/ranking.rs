//! The ranking of a timed run, on the terminal, the page and in LaTeX. The worker's clocks are counters here too.

use std::fs;

use super::{refusal, report};
use crate::own_programs::Folder;
use crate::world::{files, json};

const PAPER: &str = r#"schema = 2
paper = { title = "Solvers", benchmark = true }
worker = { command = ["python3", "experiment.py"], sources = "*.py" }
targets.needed = { metric = "loss", at-most = 0.01, cost = "seconds" }
targets.steps-needed = { metric = "loss", at-most = 0.01 }

[[experiment]]
name = "solve"
axes = { data = ["dense", "sparse"], steps = 20 }
cases = [{ method = ["plain", "twin", "stuck", "restarted"] }, { method = "tuned", omega = [1, 2, 3] }]
tune = "omega"
tune-on = "steps-needed"
replicates = 1
record = { every = 1 }
metrics = { loss = "the loss" }
tables = [{ id = "running-time", title = "My times", metrics = "needed" }]

[[experiment.figures]]
id = "loss"
title = "My curves"
caption = "My caption."
x = "seconds"
y = "loss"
series = "method"
panels = "data"

[[experiment.figures]]
id = "steps"
title = "Dense and sparse data"
x = "step"
y = "loss"
series = "method"
panels = "data"
"#;

/// Every method but `stuck` can arrive at step 10. A restart with 5 steps is slower than one with 6.
const EXPERIMENT: &str = "import functools, time

import worker

now = 0
time.thread_time_ns = time.process_time_ns = time.perf_counter_ns = lambda: now


def spend(milliseconds):
    global now
    now += milliseconds * 1_000_000


once = functools.cache(spend)


def solve(cell, method, data, steps, omega=2):
    cost = {'tuned': 1 if data == 'dense' else 8, 'restarted': 5}.get(method, 2)
    for step in cell.checkpoints:
        with cell.timed(restart=method == 'restarted'):
            spend(cost * (step + 2 * (step == 5) if method == 'restarted' else 1))
            once(900 * (method == 'stuck' and data == 'sparse'))
        cell.at(step, loss=0.0999 * (1 + abs(omega - 2)) / step + (method == 'stuck'))


worker.serve(solve)
";

fn benchmark() -> Folder {
    let folder = Folder::new();
    folder.write("paper.toml", PAPER);
    folder.write("experiment.py", EXPERIMENT);
    folder
}

fn words(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Checks that a text has these passages, in this order.
fn assert_in_order(text: &str, passages: &[&str]) {
    let text = words(text);
    let mut rest = text.as_str();
    for passage in passages {
        let found = rest.split_once(passage);
        rest = found.unwrap_or_else(|| panic!("{passage}: {text}")).1;
    }
}

#[test]
#[ignore = "needs Python"]
fn each_problem_has_a_ranking_with_ties_that_leads_the_page_and_the_export() {
    let folder = benchmark();
    let text = folder.succeed(&["run", "--time", "--name", "all"]);
    assert_in_order(
        &text,
        &[
            "data=sparse method=stuck was timed at 40 ms, but a first call took 900 ms more",
            "dense 1 tuned 2 10.0 ms 1.00× 10",
            "dense 2–3 (tie) plain 20.0 ms 2.00× 10",
            "dense 2–3 (tie) twin 20.0 ms 2.00× 10",
            "dense 4 restarted 50.0 ms 5.00× 10",
            "dense – stuck not reached –",
            "sparse 1–2 (tie) plain",
            "sparse 4 tuned 2 80.0 ms 4.00×",
            "15 paired rounds",
            "Seconds from different runs cannot be compared",
        ],
    );
    assert!(!text.contains("Does it hold"), "{text}");

    let report = folder.path().join("scratch/quick/variant-all/halving");
    let read = |name: &str| fs::read_to_string(report.join(name)).expect(name);
    assert_in_order(
        &read("README.md"),
        &["| dense | 1 | tuned |", "<picture>", "Seconds are"],
    );
    let figure = read("figures/solve-loss.csv");
    let restarts = figure
        .lines()
        .filter(|it| it.starts_with("dense,method=restarted"));
    let times = restarts.filter_map(|line| line.split(',').nth(4)?.parse().ok());
    let times: Vec<f64> = times.collect();
    assert!(times.len() == 19 && times.is_sorted(), "{figure}");

    folder.succeed(&["export", "all", "paper", "--format", "latex"]);
    let latex = files(&folder.path().join("paper"));
    let read = |name: &str| String::from_utf8_lossy(&latex[name]).into_owned();
    assert_in_order(
        &read("main.tex"),
        &["solve_ranking", "figures/solve-loss", "solve-running-time"],
    );
    assert!(!read("main.tex").contains("running_time"));
    assert_in_order(
        &read("tables/solve_ranking.tex"),
        &[
            "dense & 1 & tuned",
            "\\midrule sparse & 1–2 (tie)",
            "\\end{tabular}",
            "15 paired rounds",
            "Seconds are",
        ],
    );
    assert!(read("figures/solve-loss.tex").contains("15 runs"));
    assert_in_order(
        &read("tables/solve-running-time.tex"),
        &["My times.", "& needed \\\\"],
    );
    let figure = read("figures/solve-loss.tex");
    assert!(figure.contains("My curves. My caption.") && !figure.contains("Seconds are"));
    assert_in_order(
        &read("figures/solve-steps.tex"),
        &["lowest steps needed in a separate run: 2 for dense, tuned; 2 for sparse, tuned."],
    );
}

#[test]
#[ignore = "needs Python"]
fn another_dataset_keeps_every_solver_and_the_json_has_their_places() {
    let folder = benchmark();
    folder.write("mine.csv", "");
    let errors = refusal(&folder, 2, &["run", "--time", "--data", "mine.csv,label=y"]);
    assert!(
        errors.contains("--set data=file:mine.csv:label=y"),
        "{errors}"
    );

    let run = folder.succeed(&["run", "--time=1", "--set", "data=other", "--json"]);
    let run = json(&run);
    let page = folder
        .path()
        .join(report(&run))
        .join("experiments/solve.md");
    let page = fs::read_to_string(page).expect("a page");
    assert!(
        page.contains("My curves") && !page.contains("Dense and sparse"),
        "{page}"
    );

    let rows = run["papers"][0]["table"].as_array().expect("a table");
    let times = rows.iter().filter(|row| row["metric"] == "needed");
    let ranks: Vec<_> = times.map(|row| row["rank"].as_u64()).collect();
    assert_eq!(ranks, [Some(1), Some(1), None, Some(3), Some(4)]);
}
