//! Splits the missing cells of a run into shards and submits them to Slurm.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::path::{PathBuf, absolute};
use std::time::Duration;
use std::{env, io};

use anyhow::{Context as _, Result};
use harness_project::planning::{planned, recheck_workers};
use harness_project::selection::{select, work};
use harness_project::{ParsedRequest, Project, RunRequest, own_data, usage_error, variant};
use harness_scheduler::{Job, Plan};

use super::jobs::JobSettings;
use super::options::take_option;
use super::shards;
use super::slurm::{Cluster, sbatch};

/// A run to submit to Slurm.
#[derive(Clone, Debug)]
pub struct SubmitRequest {
    /// The cells to run.
    pub run: RunRequest,
    /// The maximum number of shards.
    pub shards: u32,
    /// Whether each task keeps its results on its node until it ends.
    pub local_store: bool,
    /// Options for both calls of `sbatch`.
    pub options: Vec<String>,
    /// Returns a shell script instead of calling `sbatch`.
    pub dry_run: bool,
}

/// The result of [`submit`].
#[derive(Clone, Debug)]
pub enum Submission {
    /// Every cell is cached, so nothing was submitted.
    Cached,
    /// The shell script that would submit both jobs.
    Script(String),
    /// Slurm accepted both jobs.
    Queued {
        /// The id of the array job.
        array: String,
        /// The id of the job that writes the reports.
        merge: String,
        /// The cluster that has the jobs, if it is not the current one.
        cluster: Option<String>,
        /// The plan file.
        plan: PathBuf,
        /// The number of cells to run.
        cells: usize,
        /// The number of shards.
        shards: usize,
    },
}

/// Submits an array job with one task per shard, and a dependent job that writes the reports. Both
/// start the current executable, which must have the `work` and `merge` commands of `harness-cli`.
pub fn submit(project: &Project, request: &SubmitRequest) -> Result<Submission> {
    if request.shards == 0 {
        return usage_error("--shards 0: expected at least 1");
    }
    if request.run.time.is_some() {
        return usage_error(
            "--time cannot be submitted, because all times must come from one machine; submit without it, and then use `run --time`",
        );
    }
    if request.run.until_decided {
        return usage_error(
            "--until-decided cannot be submitted: each look depends on the last; use `run`",
        );
    }

    let program = program_file()?;
    let typed = request.run.parse()?;
    let store = absolute(project.store())?;
    let datasets = own_data::datasets(project, &store, &typed)?;
    // Every node reads the copies made here.
    let mut options = typed.options();
    options.data = own_data::copies(&datasets, &typed)?;
    let run = ParsedRequest::new(options);
    let mut engine = project.engine(&store, &datasets)?;
    if engine.store().is_temporary() {
        return usage_error(
            "this build caches no results, so they cannot be gathered from several machines",
        );
    }

    let mut selection = select(project, &run)?;
    let checks_hits = !run.allow_mixed && !run.trust_cache;
    if !request.dry_run {
        recheck_workers(project, &mut engine, &selection, &run)?;
    } else if checks_hits {
        // The printed script must not reuse a study's outdated runs either.
        let cells = selection.papers.iter().map(|paper| paper.cells.clone());
        for warning in engine.set_outdated_aside(work(&selection, cells.collect()))? {
            project.observer().warning(&warning);
        }
    }

    let cells = selection.take_cells();
    let mut plan = planned(project, &engine, &selection, cells, &run)?;
    if request.dry_run {
        plan.look_up_saved_runs(checks_hits);
    }
    let shards = balanced_shards(&plan, request.shards as usize);
    if shards.is_empty() {
        return Ok(Submission::Cached);
    }

    let cluster = if request.dry_run {
        None
    } else {
        check_cluster(&request.options, shards.len())?
    };
    variant::record(project, &datasets, &run)?;
    let papers = selection.papers.iter().map(|selected| selected.paper.slug);
    let file = shards::write(project, &store, &run, papers, &shards)?;

    let jobs = JobSettings {
        program,
        // Without a project, each task unpacks the release and reports in the submitting folder.
        root: if project.is_release() {
            None
        } else {
            Some(absolute(project.root())?)
        },
        store: &store,
        plan: &file,
        shards: shards.len(),
        cpus: run.jobs,
        local_store: request.local_store,
        options: &request.options,
    };
    if request.dry_run {
        return Ok(Submission::Script(jobs.shell_script()));
    }
    queue_jobs(&jobs, cluster.as_deref(), plan.misses().count())
}

/// Submits the array job that runs `cells` cells, and then the reporting job that waits for it.
fn queue_jobs(jobs: &JobSettings<'_>, cluster: Option<&str>, cells: usize) -> Result<Submission> {
    let array = sbatch(&jobs.array(), &[])?;
    if let Some(name) = array.cluster.as_deref().or(cluster) {
        shards::record_cluster(jobs.plan, name)?;
    }

    let mut options = Vec::new();
    if let Some(name) = &array.cluster {
        options.push(format!("--clusters={name}"));
    }
    options.push(format!("--dependency=afterany:{}", array.number));
    let merge = sbatch(&jobs.merge(), &options).with_context(|| {
        format!(
            "job {} was submitted, but the reporting job was not",
            array.number
        )
    })?;

    Ok(Submission::Queued {
        array: array.number,
        merge: merge.number,
        cluster: array.cluster,
        plan: jobs.plan.to_owned(),
        cells,
        shards: jobs.shards,
    })
}

/// Splits the uncached cells into at most `count` shards of about equal duration, by assigning the
/// longest remaining cell to the least loaded shard.
fn balanced_shards(plan: &Plan<'_>, count: usize) -> Vec<Vec<String>> {
    let mut misses: Vec<&Job> = plan.misses().collect();
    let estimates: Vec<Duration> = misses.iter().filter_map(|job| job.estimate).collect();
    let sum: Duration = estimates.iter().sum();
    // A cell without an estimate counts as average.
    let average = sum / u32::try_from(estimates.len().max(1)).unwrap_or(u32::MAX);
    let min_duration = Duration::from_nanos(1);
    let duration = |job: &Job| job.estimate.unwrap_or(average).max(min_duration);
    misses.sort_by_key(|job| Reverse(duration(job)));

    let mut shards = vec![Vec::new(); count.min(misses.len())];
    let empty = (0..shards.len()).map(|shard| Reverse((Duration::ZERO, shard)));
    let mut loads: BinaryHeap<_> = empty.collect();
    for job in misses {
        if let Some(mut lightest) = loads.peek_mut() {
            let Reverse((load, shard)) = &mut *lightest;
            *load += duration(job);
            shards[*shard].push(shards::id_prefix(&job.cell));
        }
    }
    shards
}

/// Returns the target cluster's name, if known. Fails if it does not allow an array this large.
fn check_cluster(options: &[String], shards: usize) -> Result<Option<String>> {
    let (_, name) = take_option(options, 'M', "clusters");
    let name = name.or_else(|| env::var_os("SBATCH_CLUSTERS")?.into_string().ok());
    let Some(cluster) = Cluster::query(name.as_deref()) else {
        return Ok(None);
    };

    let (_, user_array) = take_option(options, 'a', "array");
    match cluster.array_size {
        Some(size) if user_array.is_none() && shards >= size => usage_error(format!(
            "--shards {shards}: the cluster `{}` takes arrays of at most {} tasks (`scontrol show \
             config` says MaxArraySize = {size})",
            cluster.name,
            size.saturating_sub(1)
        )),
        _ => Ok(Some(cluster.name)),
    }
}

/// Returns the path of this executable. After a rebuild, Linux reports the old one as `NAME (deleted)`.
fn program_file() -> io::Result<PathBuf> {
    let path = env::current_exe()?;
    let original = path
        .to_str()
        .and_then(|path| path.strip_suffix(" (deleted)"));
    Ok(match original {
        Some(original) if !path.exists() => original.into(),
        _ => path,
    })
}
