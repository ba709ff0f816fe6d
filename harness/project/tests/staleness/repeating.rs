//! Cells that run more than once: `check` on a result that varies, and the set-ups of a timed run.

use std::num::NonZeroU32;
use std::sync::atomic::{AtomicU32, Ordering};

use harness_core::setup::{Setup, Shared};
use harness_core::{CellContext, CellError, CellResult, Experiment, Outcome, Paper, Runner};
use harness_project::{Config, Project, RunRequest, Size, TimingRounds};
use harness_testkit::tempfile::{TempDir, tempdir};

use super::{MANIFEST_FILE, write};
use crate::FACTS;

const MANIFEST: &str = r#"schema = 2
paper.title = "Repetition"

[[experiment]]
name = "kernel"
axes = { x = 1 }
replicates = 1
scalars = { y = "output", elapsed = "a clock" }
"#;

fn project(runner: Runner) -> (TempDir, Project) {
    let folder = tempdir().expect("a folder");
    write(&folder, MANIFEST_FILE, MANIFEST);
    let paper: &Paper = Box::leak(Box::new(Paper {
        slug: "my-paper",
        manifest: MANIFEST,
        experiments: vec![runner].leak(),
        checks: &[],
    }));
    let project = Project::open(folder.path(), Config::new(&[paper], FACTS));
    (folder, project.expect("a project"))
}

#[derive(serde::Deserialize)]
struct Ticking {
    x: f64,
}

impl Experiment for Ticking {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        static CLOCK: AtomicU32 = AtomicU32::new(0);
        let now = f64::from(CLOCK.fetch_add(1, Ordering::Relaxed));
        cell.scalars(&[("y", self.x), ("elapsed", now)])?;
        Ok(Outcome::Done)
    }
}

#[test]
fn check_names_a_metric_that_no_rerun_would_settle() {
    let (_folder, project) = project(Runner::of::<Ticking>("kernel"));
    let request = RunRequest::new("my-paper", Size::Quick);
    project.run(&request).expect("it runs");

    let problems = project.check(&[]).expect("it checks").problems;
    let [problem] = &problems[..] else {
        panic!("{problems:?}");
    };
    assert!(
        problem.starts_with("the metric `elapsed` differs between two runs"),
        "{problem}"
    );
    assert!(problem.contains("`--time`"), "{problem}");
}

/// The number of times that the set-up with each index was built.
static BUILT: [AtomicU32; 2] = [const { AtomicU32::new(0) }; 2];

#[derive(serde::Deserialize)]
struct Counted<const INDEX: usize> {
    x: f64,
}

impl<const INDEX: usize> Shared for Counted<INDEX> {
    const STREAMS: &'static [&'static str] = &[];

    type Made = f64;

    fn make(&self, _setup: &Setup<'_, '_>) -> Result<f64, CellError> {
        BUILT[INDEX].fetch_add(1, Ordering::Relaxed);
        Ok(self.x)
    }

    fn bytes(_value: &f64) -> usize {
        size_of::<f64>()
    }
}

#[derive(serde::Deserialize)]
struct Prepared {
    x: f64,
}

impl Experiment for Prepared {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let problem = cell.shared::<Counted<0>>()?;
        let weights = cell.timed(|| cell.shared::<Counted<1>>())?;
        cell.scalars(&[("y", self.x + *problem + *weights), ("elapsed", 0.0)])?;
        Ok(Outcome::Done)
    }
}

#[test]
fn every_replay_pays_for_the_set_ups_inside_its_marks() {
    let runner = Runner::of::<Prepared>("kernel");
    let (_folder, project) = project(runner.sharing::<Counted<0>>().sharing::<Counted<1>>());
    let mut request = RunRequest::new("my-paper", Size::Quick);
    request.time = NonZeroU32::new(4).map(TimingRounds::Exactly);
    let outcome = project.run(&request).expect("it runs");

    // The ordinary run builds both. The warm-up and the four rounds then share only the problem.
    let built = BUILT.each_ref().map(|count| count.load(Ordering::Relaxed));
    assert_eq!(built, [2, 6]);
    assert!(outcome.papers[0].runs.runs()[0].records.scalars["seconds"] > 0.0);
}
