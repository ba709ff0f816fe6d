//! The execution plan: which cells are cached, which must run, and how long they will take.

mod builder;
mod data_check;
mod point;

use std::cell::LazyCell;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use harness_core::grid;
use harness_core::manifest::Manifest;
use harness_core::user_file::FileScope;
use harness_core::{Cell, Paper, Size};

use self::builder::PointBuilder;
pub use self::data_check::{DataChecks, check_data};
pub(crate) use self::point::Point;
use crate::datasets::Datasets;
use crate::error::PlanError;
use crate::key::{BuildFacts, Key, KeyParts};
use crate::parallel::par_map;
use crate::store::{Index, Location};
use crate::worker::Program;

/// Cells of one paper to be planned.
#[derive(Clone, Debug)]
pub struct Work<'a> {
    /// The paper's code.
    pub paper: &'a Paper,
    /// Its manifest, with the user's overrides applied.
    pub manifest: &'a Manifest,
    /// The cells, in any order.
    pub cells: Vec<Cell>,
    /// The seed from which every stream is derived.
    pub root_seed: u64,
}

impl<'a> Work<'a> {
    /// Selects every cell that the manifest defines at `size`, including controls.
    pub fn whole(paper: &'a Paper, manifest: &'a Manifest, size: Size, root_seed: u64) -> Self {
        Self {
            paper,
            manifest,
            cells: grid::cells(manifest, size),
            root_seed,
        }
    }
}

/// Build facts and external workers.
#[derive(Clone, Copy)]
pub(crate) struct BuildInfo<'b> {
    pub(crate) facts: &'b BuildFacts,
    pub(crate) processor: &'b str,
    pub(crate) programs: &'b [Arc<Program>],
    pub(crate) store: &'b Path,
    pub(crate) data_checks: &'b DataChecks,
}

/// The cells of one or more papers, each with the location of its cached result or the means to
/// compute it.
#[derive(Debug)]
pub struct Plan<'a> {
    pub(crate) points: Vec<Point<'a>>,
    pub(crate) jobs: Vec<Job>,
    /// The users' files as they entered the keys.
    pub(crate) files: FileScope,
    /// The number of cells that start a study's script, for each reason.
    pub(crate) reasons: BTreeMap<String, usize>,
    /// The changed axes whose effect on the time is missing from the estimate.
    pub untimed_axes: Vec<String>,
}

/// One planned cell.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub struct Job {
    /// The cell to run.
    pub cell: Cell,
    /// The cache key of its result.
    pub key: Key,
    /// The components of the key.
    pub parts: KeyParts,
    pub(crate) point: usize,
    pub(crate) location: Option<Location>,
    /// The estimated duration, based on similar cells, or `None` if there are none. It is zero if the cell will be
    /// skipped for a missing dataset.
    pub estimate: Option<Duration>,
    /// Whether the estimate was [assumed](Plan::assume).
    is_assumed: bool,
    /// Whether the store has the time of a cell with the same axis values, apart from the last step.
    is_timed: bool,
    /// Whether the result is a run of a study's table, which is read directly and never stored.
    is_imported: bool,
    /// Whether the result comes from another build or processor.
    pub(crate) is_adopted: bool,
    /// The duration of the script's saved run from which the result is read, if there is one.
    pub(crate) saved: Option<Duration>,
}

impl Job {
    /// Returns whether the result is cached or imported.
    pub const fn is_hit(&self) -> bool {
        self.location.is_some() || self.is_imported
    }

    /// Returns whether the result needs no computation: it is a hit, or is read from a script's saved run.
    pub const fn is_reused(&self) -> bool {
        self.is_hit() || self.saved.is_some()
    }

    /// Returns whether it has to run, and its estimate comes from cells with other axis values.
    pub const fn is_extrapolated(&self) -> bool {
        self.estimate.is_some() && !self.is_timed && !self.is_reused()
    }

    /// Takes a stored result of another build or processor as this job's.
    pub(crate) const fn adopt(&mut self, key: Key, location: Location) {
        self.key = key;
        self.location = Some(location);
        self.is_adopted = true;
    }
}

/// The estimated time to run the uncached cells.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Estimate {
    /// The wall-clock time of the cells that have an estimate.
    pub wall: Duration,
    /// The total CPU time of those cells.
    pub cpu: Duration,
    /// The number of cells without an estimate.
    pub unknown: usize,
    /// The number of cells whose estimate was [assumed](Plan::assume).
    pub assumed: usize,
}

impl<'a> Plan<'a> {
    /// Returns all jobs, sorted by paper, experiment, axes and replicate.
    pub fn jobs(&self) -> &[Job] {
        &self.jobs
    }

    /// Iterates over the jobs whose results are cached.
    pub fn hits(&self) -> impl Iterator<Item = &Job> {
        self.jobs.iter().filter(|job| job.is_hit())
    }

    /// Iterates over the jobs that must run.
    pub fn misses(&self) -> impl Iterator<Item = &Job> {
        self.jobs.iter().filter(|job| !job.is_hit())
    }

    /// Returns the jobs that will be skipped, because an optional dataset has not been fetched.
    pub fn skipped(&self) -> Vec<&Job> {
        let lacks_data = |job: &&Job| self.point(job).lacks_data;
        self.misses().filter(lacks_data).collect()
    }

    /// Returns one job of each grid point that has a job without an estimate.
    pub fn unestimated(&self) -> Vec<&Job> {
        let points = self.jobs.chunk_by(|a, b| a.point == b.point);
        points
            .filter_map(|jobs| jobs.iter().find(|job| job.estimate.is_none()))
            .collect()
    }

    /// Returns the datasets that one of the plan's jobs reads.
    pub fn datasets_of(&self, job: &Job) -> &[&'static str] {
        &self.point(job).datasets
    }

    /// Returns the jobs of one paper.
    pub fn of_paper(&self, slug: &str) -> &[Job] {
        let start = self.jobs.partition_point(|job| *job.cell.paper < *slug);
        let end = self.jobs.partition_point(|job| *job.cell.paper <= *slug);
        &self.jobs[start..end]
    }

    /// Returns whether some result of a paper was adopted from another build or processor.
    pub fn has_adopted(&self, slug: &str) -> bool {
        self.of_paper(slug).iter().any(|job| job.is_adopted)
    }

    /// Estimates the time to run the cache misses on `threads` threads.
    pub fn estimate(&self, threads: usize) -> Estimate {
        let mut estimate = Estimate::default();
        let mut longest = Duration::ZERO;
        for job in self.misses() {
            estimate.assumed += usize::from(job.is_assumed);
            match job.estimate {
                Some(time) => {
                    estimate.cpu = estimate.cpu.saturating_add(time);
                    longest = longest.max(time);
                }
                None => estimate.unknown += 1,
            }
        }

        let threads = u32::try_from(threads.max(1)).unwrap_or(u32::MAX);
        estimate.wall = longest.max(estimate.cpu / threads);
        estimate
    }

    /// Supplies fallback durations for the cells that have no estimate. The replicates of a grid point get the same one.
    pub fn assume(&mut self, duration: &dyn Fn(&Cell) -> Option<Duration>) {
        for replicates in self.jobs.chunk_by_mut(|a, b| a.point == b.point) {
            if replicates.iter().all(|job| job.estimate.is_some()) {
                continue;
            }
            let assumed = duration(&replicates[0].cell);
            for job in replicates.iter_mut().filter(|job| job.estimate.is_none()) {
                job.estimate = assumed;
                job.is_assumed = assumed.is_some();
            }
        }
    }

    /// Replaces estimates by durations that were measured for these very cells.
    pub fn set_estimates(&mut self, duration: impl Fn(&Cell) -> Option<Duration>) {
        for job in &mut self.jobs {
            let will_be_skipped = !job.is_hit() && self.points[job.point].lacks_data;
            if !will_be_skipped {
                job.estimate = duration(&job.cell).or(job.estimate);
            }
        }
    }

    pub(crate) fn point(&self, job: &Job) -> &Point<'a> {
        &self.points[job.point]
    }

    /// Plans the cells of several papers. Duplicate cells are planned once.
    pub(crate) fn make(
        work: Vec<Work<'a>>,
        build: BuildInfo<'_>,
        datasets: &Datasets,
        index: &Index,
    ) -> Result<Self, PlanError> {
        let _files = FileScope::current().unwrap_or_default().enter();
        let mut parts =
            par_map(work, |work| Self::of_work(work, build, datasets, index)).into_iter();

        // Reuse the first plan, so that a single paper needs no copying.
        let mut plan = parts.next().unwrap_or_else(|| Ok(Self::empty()))?;
        for part in parts {
            let mut part = part?;
            for job in &mut part.jobs {
                job.point += plan.points.len();
            }
            plan.points.append(&mut part.points);
            plan.jobs.append(&mut part.jobs);
        }

        if !plan.jobs.is_sorted_by(|a, b| a.cell < b.cell) {
            plan.jobs.sort_by(|a, b| a.cell.cmp(&b.cell));
            plan.jobs.dedup_by(|a, b| a.cell == b.cell);
        }
        Ok(plan)
    }

    fn empty() -> Self {
        Self {
            points: Vec::new(),
            jobs: Vec::new(),
            files: FileScope::current().unwrap_or_default(),
            reasons: BTreeMap::new(),
            untimed_axes: Vec::new(),
        }
    }

    /// Plans the cells of one paper.
    fn of_work(
        work: Work<'a>,
        build: BuildInfo<'_>,
        datasets: &Datasets,
        index: &Index,
    ) -> Result<Self, PlanError> {
        let mut builder = PointBuilder::new(&work, build, datasets)?;
        let mut cells = work.cells;
        // The cells are usually sorted already, and checking saves many comparisons.
        if !cells.is_sorted_by(|a, b| a < b) {
            cells.sort_unstable();
            cells.dedup();
        }

        let mut plan = Self::empty();
        plan.jobs.reserve_exact(cells.len());
        for replicates in cells.chunk_by(|a, b| a.experiment == b.experiment && a.axes == b.axes) {
            let point = builder.point(&replicates[0])?;
            plan.add_jobs(&point, replicates, index);
            plan.points.push(point);
        }
        Ok(plan)
    }

    /// Adds a job for each replicate of `point`, which must be the next point to be added.
    fn add_jobs(&mut self, point: &Point<'_>, replicates: &[Cell], index: &Index) {
        let digests = point.digests(&replicates[0]);
        let key_of = |replicate| {
            let digests = digests(replicate);
            (digests.key(), digests.parts())
        };
        // Imported runs need no keys of their own, which would take longer than reading them.
        let common_key = point.is_imported().then(|| key_of(u32::MAX));
        let expected = LazyCell::new(|| index.estimate(point.work));

        for cell in replicates {
            let (key, parts) = common_key.unwrap_or_else(|| key_of(cell.replicate));
            let location = index.find(&key);
            let estimate = match location {
                Some(location) => Some(Duration::from_nanos(location.duration_ns)),
                None if point.lacks_data => Some(Duration::ZERO),
                None => expected.duration,
            };
            self.jobs.push(Job {
                cell: cell.clone(),
                key,
                parts,
                point: self.points.len(),
                location,
                estimate,
                is_assumed: false,
                is_timed: location.is_some() || point.lacks_data || expected.is_timed,
                is_adopted: false,
                saved: None,
                is_imported: common_key.is_some(),
            });
        }
    }
}
