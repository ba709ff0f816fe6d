//! Tests of a study's page, on curves that are formulas.

use harness_core::manifest::parse_with;
use harness_core::run::{Curve, Records};
use harness_core::{Cell, Outcome, Run, RunTable, Size, grid};
use harness_report::{Context, Origin, Results};
use harness_study_core::StudyPlugin;
use harness_study_report::StudyReport;

const MANIFEST: &str = r#"schema = 2
paper.title = "Targets"
targets.needed = { metric = "loss", at-most = 0.1 }

[study]
command = "train {method} {seed}"
axes = { method = ["new", "old"] }
replicates = 8
step = "epoch"
metrics = { loss = "lower" }

[[claim]]
id = "C1"
says = "The new method is slower."
experiment = "runs"
estimand = "median"
all = [{ ratio = "needed", numerator.method = "new", denominator.method = "old", above = 1 }]
"#;

/// Simulates a run whose loss drops below the target at one step.
fn run(cell: Cell) -> Run {
    let is_new = cell.axes.get("method") == Some(&"new".into());
    // A baseline that meets the target at its first checkpoint may have needed no step at all.
    let arrival = match cell.replicate {
        _ if is_new => 10,
        0 | 1 => 1,
        _ => 25,
    };
    let noise = 1.0 + 1e-3 * f64::from(cell.replicate);
    let loss = |step| noise * if step < arrival { 1.0 } else { 0.05 };

    let curve = Curve {
        steps: (1..=40).collect(),
        values: (1..=40).map(loss).collect(),
    };
    Run {
        cell,
        outcome: Outcome::Done,
        records: Records {
            curves: [("loss".to_owned(), curve)].into(),
            ..Records::default()
        },
    }
}

#[test]
fn the_page_defines_a_target_and_shows_an_unbounded_interval() {
    let manifest =
        parse_with("targets/paper.toml", MANIFEST, &[&StudyPlugin]).expect("it is valid");
    let target = &manifest.experiments[0].targets[0];
    let runs = grid::cells(&manifest, Size::Quick).into_iter().map(|cell| {
        let mut run = run(cell);
        target
            .derive(&run.outcome, &mut run.records)
            .expect("a cost");
        run
    });
    let runs = RunTable::new(runs.collect());
    let results = Results::measure(
        &manifest,
        &StudyReport,
        &[],
        Size::Quick,
        &runs,
        &Context::default(),
    );

    let origin = Origin::committed("targets", Size::Quick);
    let files = results
        .render(&StudyReport, &origin, None)
        .expect("the template fits");
    let page = String::from_utf8_lossy(&files["README.md"]);
    assert!(page.contains("epochs until loss ≤ 0.1"), "{page}");
    assert!(page.contains("0.4 [0.4, ∞]"), "{page}");
}
