//! Turns the arguments of `race` and `submit` into a request.

use std::path::{Path, PathBuf};
use std::time::Duration;

use harness_commands::plugin::{EntryArguments, RaceArguments};
use harness_project::{Project, RunRequest};

use crate::prepare::RaceRequest;

/// Builds the request of `race`.
pub(super) fn of_race(project: &Project, arguments: RaceArguments) -> RaceRequest {
    let mut run = RunRequest::default();
    run.papers = arguments.targets;
    run.size = arguments.size;
    run.data = arguments.data;
    run.set = arguments.set;
    run.until_decided = arguments.until_decided;
    run.seed = arguments.seed;
    run.name = arguments.name;
    run.out = arguments.out;
    run.jobs = arguments.jobs;
    run.replicates = arguments.replicates;

    RaceRequest {
        minutes: arguments.minutes,
        ..with_entries(project, run, &arguments.entries)
    }
}

/// Builds a request; those of the run's targets that are files become entries.
pub(crate) fn with_entries(
    project: &Project,
    mut run: RunRequest,
    arguments: &EntryArguments,
) -> RaceRequest {
    let (files, papers): (Vec<_>, _) = std::mem::take(&mut run.papers)
        .into_iter()
        .partition(|target| !project.has_paper(target) && looks_like_entry(target));
    run.papers = papers;

    RaceRequest {
        run,
        entries: files.into_iter().map(PathBuf::from).collect(),
        problem: arguments.problem.clone(),
        python: arguments.python.clone(),
        timeout: arguments
            .timeout
            .map(|seconds| Duration::from_secs(seconds.into())),
        baselines: arguments.baselines.clone(),
        skips_speedups: arguments.no_speedups,
        minutes: None,
        is_confirmation: arguments.confirm,
    }
}

/// Returns whether a target is a file, or is written like a path or like `MODULE:CLASS`.
fn looks_like_entry(target: &str) -> bool {
    let path = Path::new(target);
    path.is_file()
        || path.extension().is_some()
        || target.starts_with(['.', '/'])
        || target.contains(':')
}
