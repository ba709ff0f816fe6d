//! Pages and the terminal show runs that failed without an error, and curves below zero.

use std::fs;

use crate::own_programs::Folder;

const MANIFEST: &str = r#"schema = 2
paper = { title = "Steps", authors = ["Test Author"], year = 2020, venue = "an example" }
worker = { command = ["python3", "experiment.py"], sources = "*.py" }
defaults = { estimand = "median" }
claim = [
  { id = "C1", says = "All.", experiment = "train", each = "rate", all = [{ metric = "norm", at-most = 2 }] },
  { id = "C2", says = "Tuned.", experiment = "train", all = [{ metric = "loss", combine = "min", at-most = 0.1 }] },
  { id = "C3", says = "Sound.", experiment = "train", where = { rate = 1 }, all = [{ metric = "norm", at-most = 2 }] },
  { id = "C4", says = "Worst.", experiment = "train", expects-failed-runs = "It tests stability.", all = [{ metric = "loss", combine = "max", at-most = 0.1 }] },
]

[[experiment]]
name = "train"
axes = { rate = [1, 2, 3], steps = 10 }
replicates = 12
record = { every = 1 }
streams = { noise = ["steps"] }
chance = { auc = 0.5 }
metrics = { loss = "loss", reward = "reward" }
scalars = { norm = "norm", auc = "area under the curve" }
figures = [
  { id = "default", title = "Reward", x = "step", y = "reward", series = "rate" },
  { id = "log", title = "Reward", x = "step", y = "reward", series = "rate", y-scale = "log" },
]
"#;

const EXPERIMENT: &str = "import random

import worker


def train(cell, rate, steps):
    noise = random.Random(cell.seeds['noise']).random()
    factor = 2 if (rate, cell.replicate) == (3, 5) else 0.5
    for step in cell.checkpoints:
        cell.at(step, loss=(1 + noise) * factor**step, reward=(rate - 1.5) * step)
    cell.once(norm=noise, auc=0.5 if rate == 2 else 0.9)


worker.serve(train)
";

fn trained() -> (Folder, String) {
    let folder = Folder::new();
    folder.write("paper.toml", MANIFEST);
    folder.write("experiment.py", EXPERIMENT);
    let printed = folder.succeed(&["run"]);
    (folder, printed)
}

fn page(folder: &Folder, name: &str) -> String {
    fs::read_to_string(folder.path().join("reports/quick/halving").join(name)).expect(name)
}

#[test]
#[ignore = "needs Python"]
fn only_claims_that_depend_on_failed_runs_get_a_warning() {
    let (folder, printed) = trained();
    assert_eq!(
        printed.matches("includes failed runs").count(),
        1,
        "{printed}"
    );
    assert_eq!(
        page(&folder, "README.md")
            .matches("Includes failed runs")
            .count(),
        1
    );
    for text in [
        printed,
        page(&folder, "README.md"),
        page(&folder, "claims/C1.md"),
    ] {
        let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(
            text.contains("`train rate=2`: all 12 runs ended near or below chance"),
            "{text}"
        );
        assert!(
            text.contains("`train rate=3`: at least one of 12 runs blew up"),
            "{text}"
        );
    }
    let expected = page(&folder, "claims/C4.md");
    assert!(
        expected.contains("It tests stability.") && !expected.contains('⚠'),
        "{expected}"
    );
    // The stored report alone gives the same warnings.
    folder.succeed(&["report", "--check"]);
    folder.write("paper.toml", &MANIFEST.replace("auc = 0.5", "aux = 0.5"));
    assert!(folder.run(&["run"]).2.contains("unknown metric `aux`"));
}

#[test]
#[ignore = "needs Python"]
fn only_a_declared_logarithmic_axis_hides_a_negative_curve() {
    let (folder, _) = trained();
    assert_eq!(
        page(&folder, "experiments/train.md")
            .matches("Not shown")
            .count(),
        1
    );
    assert!(page(&folder, "figures/train-default.svg").contains(">−5<"));
}
