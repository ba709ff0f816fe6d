//! Commands say in advance what they cannot do, and start no more jobs than were asked for.

use std::fs;
use std::sync::Arc;

use harness_project::{Batch, Monitor, Observer, Project, RunRequest, Size, UpdateRequest};
use harness_testkit::tempfile::TempDir;

use super::{DATA, Messages, committed, program};

/// Collects warnings, and the purpose and the number of jobs of each batch.
#[derive(Default)]
struct Batches(Messages);

impl Observer for Batches {
    fn warning(&self, message: &str) {
        self.0.warning(message);
    }

    fn monitor(&self, batch: &Batch<'_, '_>) -> Box<dyn Monitor> {
        self.warning(&format!("{:?} on {}", batch.purpose, batch.jobs));
        self.0.monitor(batch)
    }
}

/// Opens the project with a program in which `pixels` has other results.
fn changed(folder: &TempDir) -> (Project, Arc<Batches>) {
    let batches = Arc::new(Batches::default());
    let mut config = program::<1, 2>("changed");
    config.observer = batches.clone();
    (
        Project::open(folder.path(), config).expect("a project"),
        batches,
    )
}

#[test]
fn smoke_cells_use_the_requested_jobs() {
    let folder = committed();
    let (project, batches) = changed(&folder);
    let mut request = RunRequest::new("my-paper", Size::Quick);
    request.jobs = Some(7);
    project.run(&request).expect("it runs");

    let mut smoke = batches.0.take("Smoke");
    smoke.dedup();
    assert_eq!(smoke, ["Smoke on 7"]);
}

#[test]
fn a_refresh_starts_no_run_that_lacks_its_dataset() {
    let folder = committed();
    fs::remove_file(folder.path().join(DATA)).expect("removed");
    let (project, batches) = changed(&folder);
    let error = project.refresh(&[]).expect_err("no data").to_string();
    assert!(
        error.contains("no long run") && error.contains("images"),
        "{error}"
    );
    assert_eq!(batches.0.take("Run on"), [""; 0]);
}

#[test]
fn the_plan_of_an_update_has_the_experiments_whose_results_have_changed() {
    let folder = committed();
    let (project, batches) = changed(&folder);
    let plan = project.plan_update(&UpdateRequest::new("my-paper"));
    let runs = plan.expect("a plan").runs;
    let runs: Vec<_> = runs
        .iter()
        .map(|run| (&*run.target, run.listed_names()))
        .collect();
    assert_eq!(runs, [("report at size full", "pixels".to_owned())]);
    assert_eq!(batches.0.take("stale"), [""; 0]);
}
