//! `[targets]` in a Python paper, a table and a script: what the terminal and the pages say, and what runs again.

use std::fs;

use crate::own_programs::Folder;
use crate::world::json;

const PAPER: &str = r#"schema = 2
paper.title = "Arrivals"
worker = { command = ["python3", "experiment.py"], sources = "*.py" }
targets.steps-to-loss = { metric = "loss", at-most = 0.1 }

[[experiment]]
name = "descent"
axes = { method = ["fast", "stuck"], nodes = [1, 2], steps = 100 }
replicates = 6
record = { every = 1 }
streams = { noise = "experiment" }
metrics = { loss = "the loss" }
tables = [{ id = "steps", title = "Steps", metrics = ["steps-to-loss"] }]
figures = [{ id = "steps", title = "Steps", x = "axis:nodes", y = "steps-to-loss", series = "method" }]

[[claim]]
id = "C1"
says = "It needs fewer steps."
experiment = "descent"
estimand = "median"
where = { nodes = 1 }
all = [{ ratio = "steps-to-loss", numerator.method = "fast", denominator.method = "stuck", at-most = 0.2 }]
"#;

const EXPERIMENT: &str = "import worker


def descent(cell, method, nodes, steps):
    arrival = 10 + cell.replicate if method == 'fast' else 1000
    for step in cell.checkpoints:
        cell.at(step, loss=cell.replicate / 1000 + (1 if step < arrival else 0.01))


worker.serve(descent)
";

const STUDY: &str = r#"schema = 2
paper.title = "Epochs"
targets.needed = { metric = "val_acc", at-least = 0.9 }

[[claim]]
test = "adam beats sgd on needed"

[study]
step = "epoch"
metrics = { val_acc = "higher" }
"#;

fn page(folder: &Folder, name: &str) -> String {
    fs::read_to_string(folder.path().join("reports/quick/halving").join(name)).expect(name)
}

#[track_caller]
fn assert_says(text: &str, phrase: &str) {
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(text.contains(phrase), "{text}");
    assert!(!text.contains("diverged"), "{text}");
}

#[test]
#[ignore = "needs Python"]
fn a_paper_shows_the_bound_and_marks_the_runs_that_never_arrive() {
    let folder = Folder::new();
    folder.write("paper.toml", PAPER);
    folder.write("experiment.py", EXPERIMENT);

    // The slowest run needs 15 steps, and the baseline at least 101.
    for text in [folder.succeed(&["run"]), page(&folder, "claims/C1.md")] {
        assert_says(&text, "at least 6.7× fewer steps");
        assert_says(&text, "did not reach the target");
    }
    let experiment = page(&folder, "experiments/descent.md");
    assert_says(&experiment, "| stuck | 1 | not reached |");
    assert_says(&experiment, "2 of 4 points that did not reach the target");
    let figure = page(&folder, "figures/descent-steps.svg");
    assert_says(&figure, "did not reach the target");
    folder.succeed(&["report", "--check"]);

    folder.write("paper.toml", &PAPER.replace("0.1 }", "0.001 }"));
    // The changed verdict gives exit code 1.
    let run = json(&folder.run(&["run", "--json"]).1);
    assert_eq!(run["cells"]["ran"], 0);
    assert_eq!(run["papers"][0]["claims"][0]["verdict"], "inconclusive");
}

#[test]
fn a_table_shows_the_bound_in_its_own_unit() {
    let mut rows = vec!["method,seed,epoch,val_acc".to_owned()];
    for (method, arrival) in [("adam", 4), ("sgd", 99)] {
        for (seed, epoch) in (0..5).flat_map(|seed| (1..=20).map(move |epoch| (seed, epoch))) {
            let accuracy = if epoch < arrival { "0.5" } else { "0.9" };
            rows.push(format!("{method},{seed},{epoch},{accuracy}{seed}"));
        }
    }
    let folder = Folder::new();
    folder.write("runs.csv", &rows.join("\n"));
    let source = "results = 'runs.csv'\naxes = ['method']\nseed = 'seed'";
    folder.write("paper.toml", &format!("{STUDY}{source}"));

    for text in [folder.succeed(&["run"]), page(&folder, "README.md")] {
        assert_says(&text, "at least 17 fewer epochs");
        assert_says(&text, "not reached in 5 of 5");
    }
    folder.succeed(&["report", "--check"]);
}

#[test]
fn a_resumed_clock_leaves_the_other_claims_their_verdicts() {
    let mut rows = vec!["method,seed,epoch,val_acc,seconds".to_owned()];
    for (method, digit) in [("adam", 9), ("sgd", 5)] {
        for (seed, epoch) in (0..5).flat_map(|seed| (1..=4).map(move |epoch| (seed, epoch))) {
            let seconds = if (seed, epoch) == (3, 4) { 1 } else { epoch };
            rows.push(format!(
                "{method},{seed},{epoch},0.{digit}{},{seconds}",
                seed * digit
            ));
        }
    }
    let folder = Folder::new();
    folder.write("runs.csv", &rows.join("\n"));
    let study = STUDY.replace("0.9 }", "0.9, cost = 'seconds' }");
    let study = study.replace("\"higher\" }", "\"higher\", seconds = 'lower' }");
    let source = "results = 'runs.csv'\naxes = ['method']\nseed = 'seed'";
    let other = "[[claim]]\ntest = 'adam beats sgd on val_acc'";
    folder.write("paper.toml", &format!("{study}{source}\n{other}"));

    let (code, out, errors) = folder.run(&["run"]);
    assert_eq!(code, Some(1), "{out}{errors}");
    assert_says(&out, "C2 reproduced");
    assert_says(&out, "`seconds` falls from 3 to 1 at epoch 4");
    // The note on that run is no setting.
    assert_eq!(page(&folder, "README.md").matches("\n| adam |").count(), 1);
}

#[test]
fn a_note_on_a_set_up_names_its_cost_as_code() {
    let mut rows = vec!["method,seed,epoch,val_acc,seconds".to_owned()];
    for (method, arrival) in [("adam", 3), ("sgd", 9)] {
        for (seed, epoch) in (0..5).flat_map(|seed| (1..=12).map(move |epoch| (seed, epoch))) {
            let accuracy = if epoch < arrival { "0.5" } else { "0.9" };
            let seconds = 30 + seed + 2 * epoch;
            rows.push(format!(
                "{method},{seed},{epoch},{accuracy}{seed},{seconds}"
            ));
        }
    }
    let folder = Folder::new();
    folder.write("runs.csv", &rows.join("\n"));
    let study = STUDY.replace("0.9 }", "0.9, cost = 'seconds' }");
    let study = study.replace("\"higher\" }", "\"higher\", seconds = 'lower' }");
    let source = "results = 'runs.csv'\naxes = ['method']\nseed = 'seed'";
    folder.write("paper.toml", &format!("{study}{source}"));

    assert_says(&folder.succeed(&["run"]), "C1 reproduced");
    assert_says(&page(&folder, "README.md"), "count `seconds` from");
}

#[test]
fn a_target_shows_its_interval_although_the_checkpoints_leave_it_undecided() {
    let mut rows = vec!["method,seed,epoch,val_acc".to_owned()];
    for (method, digit) in [("adam", 1), ("sgd", 2)] {
        for seed in 0..5 {
            rows.push(format!(
                "{method},{seed},10,0.5\n{method},{seed},20,0.9{digit}{seed}"
            ));
        }
    }
    let folder = Folder::new();
    folder.write("runs.csv", &rows.join("\n"));
    let source = "results = 'runs.csv'\naxes = ['method']\nseed = 'seed'";
    folder.write("paper.toml", &format!("{STUDY}{source}"));

    for text in [folder.succeed(&["run"]), page(&folder, "README.md")] {
        assert_says(&text, "log `val_acc` more often");
        assert_says(&text, "Measured: difference in needed: 0");
    }
}

#[test]
#[ignore = "needs Python"]
fn a_rewritten_claim_is_not_compared_with_its_uncommitted_predecessor() {
    let folder = Folder::new();
    folder.write("paper.toml", PAPER);
    folder.write("experiment.py", EXPERIMENT);
    folder.succeed(&["run"]);

    let rewritten = PAPER.replace("It needs fewer steps.", "It arrives at once.");
    folder.write("paper.toml", &rewritten.replace("0.2 }", "0.001 }"));
    let out = folder.succeed(&["run"]);
    assert_says(&out, "C1 inconclusive");
    assert!(!out.contains("Changed verdicts"), "{out}");
}

#[test]
fn epochs_that_start_again_give_a_target_no_verdict() {
    let run = |epochs: [u32; 4]| {
        let mut rows = vec!["method,seed,epoch,val_acc".to_owned()];
        for (method, digit) in [("adam", 9), ("sgd", 5)] {
            for (seed, row) in (0..5).flat_map(|seed| (0..4).map(move |row| (seed, row))) {
                let epoch = epochs[row];
                rows.push(format!(
                    "{method},{seed},{epoch},0.{digit}{row}{}",
                    seed * digit
                ));
            }
        }
        // A logger of learning rates writes rows without an epoch or a metric.
        rows.push("sgd,4,,".to_owned());

        let folder = Folder::new();
        folder.write("runs.csv", &rows.join("\n"));
        let source = "results = 'runs.csv'\naxes = ['method']\nseed = 'seed'";
        let other = "[[claim]]\ntest = 'adam beats sgd on val_acc'";
        folder.write("paper.toml", &format!("{STUDY}{source}\n{other}"));
        folder.run(&["run"]).1
    };

    let out = run([1, 2, 1, 2]);
    assert_says(&out, "C1 untested");
    assert_says(&out, "`epoch` falls from 2 to 1");
    assert_says(&out, "line 4), so `val_acc` has several values at one step");
    assert_says(&out, "C2 reproduced");

    // Neither several rows in each epoch nor a descending order is a restart.
    for epochs in [[1, 1, 2, 2], [4, 3, 2, 1]] {
        let out = run(epochs);
        assert_says(&out, "C1 reproduced");
        assert!(!out.contains("Rows without a step"), "{out}");
    }
}

#[test]
fn a_tuned_baseline_that_never_arrives_has_not_diverged() {
    let mut rows = vec!["method,lr,seed,epoch,val_acc".to_owned()];
    for (method, lr, arrival) in [
        ("adam", 1, 4),
        ("adam", 2, 99),
        ("sgd", 1, 99),
        ("sgd", 2, 99),
    ] {
        for (seed, epoch) in (0..5).flat_map(|seed| (1..=20).map(move |epoch| (seed, epoch))) {
            let accuracy = if epoch < arrival { "0.5" } else { "0.9" };
            rows.push(format!("{method},{lr},{seed},{epoch},{accuracy}{seed}"));
        }
    }
    let folder = Folder::new();
    folder.write("runs.csv", &rows.join("\n"));
    let study = STUDY.replace("on needed\"", "on needed\"\ntune = 'lr'");
    let source = "results = 'runs.csv'\naxes = ['method', 'lr']\nseed = 'seed'";
    folder.write("paper.toml", &format!("{study}{source}"));

    let (_, out, errors) = folder.run(&["run"]);
    let printed = out + &errors;
    assert_says(&printed, "at least 17 fewer epochs");
    assert_says(&printed, "did not reach the target at any tuned value");
}

#[test]
#[ignore = "needs Python"]
fn a_script_that_logs_less_often_does_not_win_by_its_count_of_values() {
    let script = |epoch: &str| {
        format!(
            "import sys\n\
             for step in range(0, 41, 4 if sys.argv[1] == 'adam' else 1):\n    \
             print('epoch', {epoch}, 'val_acc:', step / 30 + int(sys.argv[2]) % 97 / 1e4)\n"
        )
    };
    let folder = Folder::new();
    let source = "command = 'python3 train.py {method} {seed}'\naxes.method = ['adam', 'sgd']";
    folder.write("paper.toml", &format!("{STUDY}{source}"));

    folder.write("train.py", &script("step"));
    assert_says(&folder.succeed(&["run"]), "log `val_acc` more often");

    folder.write("train.py", &script("step / 8"));
    let (code, out, errors) = folder.run(&["run"]);
    assert_eq!(code, Some(1), "{out}{errors}");
    assert_says(&(out + &errors), "log an increasing integer");
}
