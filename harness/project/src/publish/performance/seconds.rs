//! Records the CPU time of each experiment.

use std::time::Duration;

use anyhow::Result;
use harness_core::Size;
use harness_core::seeds::ROOT_SEED;
use harness_performance::seconds::{self, ExperimentSeconds, SECONDS_FILE};
use harness_report::{Sweep, write_atomically};
use harness_scheduler::{Job, Work};

use super::page::{performance_page, point};
use crate::error::usage_error;
use crate::workspace::Project;

/// Records the durations of every paper whose quick cells are all cached. Returns the slugs of the
/// other papers, which keep their earlier rows. A demo that is not cached keeps its row too.
pub fn record_seconds(project: &Project) -> Result<Vec<&'static str>> {
    let own = project.load(&[])?;
    let whole = own.iter().map(|paper| project.load_whole(paper.slug()));
    let papers = whole.collect::<Result<Vec<_>>>()?;
    let engine = project.engine(project.store(), project.datasets())?;
    let work = papers
        .iter()
        .map(|paper| Work::whole(&paper.paper, &paper.manifest, Size::Quick, ROOT_SEED));
    let plan = engine.plan(work)?;

    let folder = super::recording_folder(project)?;
    let earlier_rows = seconds::read(&folder)?;
    let current_run = point(project, None)?;

    let mut rows = Vec::new();
    let mut missing = Vec::new();
    for paper in &papers {
        let slug = paper.slug();
        let jobs = plan.of_paper(slug);
        let is_optional = |job: &Job| paper.manifest.is_on_request(&job.cell.experiment);
        if !jobs.iter().all(|job| job.is_hit() || is_optional(job)) {
            missing.push(slug);
            rows.extend(earlier_rows.iter().filter(|row| row.paper == slug).cloned());
            continue;
        }

        let is_demo = |job: &Job| job.cell.experiment == Sweep::DEMO;
        let is_demo_cached = jobs.iter().filter(|job| is_demo(job)).all(Job::is_hit);
        if !is_demo_cached {
            let earlier = earlier_rows.iter().filter(|row| row.paper == slug);
            rows.extend(earlier.filter(|row| row.experiment == Sweep::DEMO).cloned());
        }

        let experiments = jobs
            .chunk_by(|a, b| a.cell.experiment == b.cell.experiment)
            .filter(|jobs| !is_optional(&jobs[0]) || (is_demo(&jobs[0]) && is_demo_cached));
        rows.extend(experiments.map(|jobs| {
            let time: Duration = jobs.iter().filter_map(|job| job.estimate).sum();
            ExperimentSeconds {
                paper: slug.to_owned(),
                experiment: jobs[0].cell.experiment.to_string(),
                // More digits would only make the file longer.
                seconds: libm::round(time.as_secs_f64() * 1e3) / 1e3,
                date: current_run.date.clone(),
                revision: current_run.revision.clone(),
                cpu: current_run.cpu.clone(),
            }
        }));
    }

    if missing.len() == papers.len() {
        return usage_error(
            "no paper is fully cached at size quick; run `cargo reproduce run` first",
        );
    }

    for paper_rows in rows.chunk_by_mut(|a, b| a.paper == b.paper) {
        keep_origin_if_unchanged(paper_rows, &earlier_rows);
    }

    write_atomically(&folder.join(SECONDS_FILE), &seconds::to_csv(&rows)?)?;
    let check_only = false;
    performance_page(project, check_only)?;
    Ok(missing)
}

/// Restores the date, revision and processor of a paper's rows if none of its durations has changed. They then come
/// from cached or recorded results, and are not a new measurement.
fn keep_origin_if_unchanged(rows: &mut [ExperimentSeconds], earlier_rows: &[ExperimentSeconds]) {
    let mut unchanged = Vec::new();
    for row in &*rows {
        let earlier = earlier_rows.iter().find(|earlier| {
            earlier.paper == row.paper
                && earlier.experiment == row.experiment
                && earlier.seconds.total_cmp(&row.seconds).is_eq()
        });
        unchanged.extend(earlier.cloned());
    }

    if unchanged.len() == rows.len() {
        rows.clone_from_slice(&unchanged);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(experiment: &str, seconds: f64, revision: &str) -> ExperimentSeconds {
        ExperimentSeconds {
            paper: "paper".to_owned(),
            experiment: experiment.to_owned(),
            seconds,
            date: String::new(),
            revision: revision.to_owned(),
            cpu: String::new(),
        }
    }

    #[test]
    fn only_a_new_measurement_gets_the_new_revision() {
        let earlier = [row("a", 1.0, "old"), row("b", 2.0, "old")];
        for (seconds, expected) in [(2.0, "old"), (2.5, "new")] {
            let mut rows = [row("a", 1.0, "new"), row("b", seconds, "new")];
            keep_origin_if_unchanged(&mut rows, &earlier);
            assert_eq!(rows.map(|row| row.revision), [expected; 2]);
        }
    }
}
