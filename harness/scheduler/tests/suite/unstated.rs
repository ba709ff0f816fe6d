//! Tests of programs without build facts.

use harness_core::experiment::Runner;
use harness_core::{CellContext, CellResult, Experiment, Outcome, Paper, RunTable, Size};
use harness_scheduler::{BuildFacts, Engine, EngineError, Options, PaperFacts, PlanError, Work};
use harness_testkit::tempfile::tempdir;
use serde::Deserialize;

use crate::support::{FACTS, SEED, engine, engine_built_from, manifest, run, walk};

/// A different algorithm registered under the toy paper's name.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Changed {
    scale: f64,
}

impl Experiment for Changed {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        for &step in cell.checkpoints() {
            cell.at(step, &[("place", 1000.0)])?;
        }
        cell.scalar("end", 1000.0 * self.scale)?;
        Ok(Outcome::Done)
    }
}

static CHANGED: Paper = Paper {
    slug: "toy",
    manifest: "",
    experiments: &[Runner::of::<Changed>("walk")],
    checks: &[],
};

fn run_changed(engine: &Engine) -> RunTable {
    let manifest = manifest(vec![walk()]);
    let plan = engine.plan([Work::whole(&CHANGED, &manifest, Size::Smoke, SEED)]);
    let stop = std::sync::atomic::AtomicBool::new(false);
    let execution = engine.execute(&plan.expect("it fits"), &Options::new(&stop));
    let mut execution = execution.expect("a store that can be written");
    execution.tables.remove("toy").expect("it was planned")
}

fn ends(table: &RunTable) -> Vec<f64> {
    let runs = table.runs().iter();
    runs.map(|run| run.records.scalars["end"]).collect()
}

#[test]
fn a_changed_algorithm_never_gets_a_stale_result() {
    let folder = tempdir().expect("a folder");
    // Earlier results exist, from programs both with and without build facts.
    run(folder.path(), &manifest(vec![walk()]));
    let yesterday = engine_built_from(folder.path(), BuildFacts::UNSTATED);
    assert!(yesterday.store().is_temporary());
    assert!(yesterday.store().is_empty());
    let expected = [1000.0, 1000.0, 2500.0, 2500.0];
    assert_eq!(ends(&run_changed(&yesterday)), expected);
    assert_eq!(
        yesterday.store().papers_by_key().len(),
        4,
        "kept for as long as it lives"
    );

    let today = engine_built_from(folder.path(), BuildFacts::UNSTATED);
    assert_eq!(ends(&run_changed(&today)), expected);
    assert_eq!(
        engine(folder.path()).store().papers_by_key().len(),
        4,
        "and never on the disk"
    );
    assert!(!engine(folder.path()).store().is_temporary());
}

#[test]
fn nothing_is_written_where_the_store_would_be() {
    let folder = tempdir().expect("a folder");
    let engine = engine_built_from(folder.path(), BuildFacts::UNSTATED);
    run_changed(&engine);
    assert!(!folder.path().join("runs").exists());
    let directory = engine.store().directory().to_owned();
    assert!(directory.join("segments").is_dir());
    drop(engine);
    assert!(!directory.exists(), "gone with the engine");
}

#[test]
fn a_paper_that_the_build_does_not_state_is_refused() {
    const OTHER: BuildFacts = BuildFacts {
        papers: &[PaperFacts {
            slug: "other",
            ..FACTS.papers[0]
        }],
        ..FACTS
    };
    let folder = tempdir().expect("a folder");
    let engine = engine_built_from(folder.path(), OTHER);
    let manifest = manifest(vec![walk()]);
    let plan = engine.plan([Work::whole(&CHANGED, &manifest, Size::Smoke, SEED)]);
    let error = plan.expect_err("it is not stated");
    assert!(matches!(error, EngineError::Plan(PlanError::Mismatch(_))));
    assert!(error.to_string().contains("`toy`"), "{error}");
}
