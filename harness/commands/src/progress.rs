//! Progress display: one bar per paper on a terminal, plain lines otherwise.

mod replays;

use std::collections::{BTreeMap, BTreeSet};
use std::io::IsTerminal as _;
use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::sync::{LazyLock, Mutex};
use std::time::{Duration, Instant};

use harness_core::{Cell, Outcome};
use harness_project::text::{approximate_time, count};
use harness_project::{Batch, Monitor, Observer, Purpose};
use harness_scheduler::{Estimate, Finished, Progress};
use indicatif::{MultiProgress, ProgressBar, ProgressStyle};

use self::replays::ReplayProgress;
use crate::interrupt::{self, StopGuard};
use crate::output;
use crate::status_file::{StatusFile, now};

/// A run of this many papers starts with [`RUN_LESS`].
const MANY_PAPERS: usize = 10;
const RUN_LESS: &str = "To run less, press Ctrl-C (finished cells stay cached) and name a paper: `reproduce PAPER`.\n\
    `reproduce core` runs the core papers, and `reproduce list` shows all.";

/// The bars of [`ProgressMode::Transient`]. They are shared, because several papers may run smoke cells at once.
static TRANSIENT_BARS: LazyLock<MultiProgress> = LazyLock::new(MultiProgress::new);

/// The way in which progress is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ProgressMode {
    /// Bars on a terminal.
    Bars,
    /// Bars that disappear when their cells have ended, and no lines.
    Transient,
    /// A line every few seconds.
    Lines,
    /// Not at all.
    Silent,
}

impl ProgressMode {
    fn choose(quiet: bool) -> Self {
        if quiet {
            Self::Silent
        } else if std::io::stderr().is_terminal() && !MultiProgress::new().is_hidden() {
            Self::Bars
        } else {
            Self::Lines
        }
    }
}

/// Returns whether `REPRODUCE_PROGRESS` asks for progress despite `--json`, as the Python package does.
fn is_progress_requested() -> bool {
    std::env::var_os("REPRODUCE_PROGRESS").is_some_and(|value| value == "1")
}

/// Shows a project's messages and progress on standard error.
pub(crate) struct TerminalObserver {
    pub(crate) quiet: bool,
    pub(crate) json: bool,
}

impl Observer for TerminalObserver {
    fn notice(&self, message: &str) {
        if !self.quiet && !self.json {
            output::error_line(message);
        }
    }

    fn warning(&self, message: &str) {
        output::error_line(message);
    }

    fn temporary_folder(&self, path: &Path) {
        interrupt::remove_on_signal(path.to_owned());
    }

    fn monitor(&self, batch: &Batch<'_, '_>) -> Box<dyn Monitor> {
        let Batch {
            plan,
            jobs,
            purpose,
            ..
        } = *batch;

        let is_quiet = self.quiet || (self.json && !is_progress_requested());
        let mode = match (purpose, ProgressMode::choose(is_quiet)) {
            (Purpose::Shard, _) if !self.quiet => ProgressMode::Lines,
            (Purpose::Smoke, ProgressMode::Bars) => ProgressMode::Transient,
            (Purpose::Shard | Purpose::Read | Purpose::Smoke, _) => ProgressMode::Silent,
            (_, mode) => mode,
        };

        // This installs the stop guard before anything is printed, so an early Ctrl-C still reports progress.
        let mut display = ProgressDisplay::new(mode);
        let misses = plan.misses().count();
        if purpose == Purpose::Shard || (purpose == Purpose::Run && misses > 0) {
            display.status_file = StatusFile::create(batch.store);
        }

        if matches!(purpose, Purpose::Run | Purpose::Shard | Purpose::Verify) {
            display.print(&plan_text(
                plan.jobs().len(),
                plan.misses().filter(|job| !job.is_reused()).count(),
                plan.reasons(),
                plan.estimate(jobs),
                &plan.untimed_axes,
                jobs,
            ));
        }
        if purpose == Purpose::Run {
            let slugs: BTreeSet<&str> = plan.misses().map(|job| job.cell.paper.as_str()).collect();
            if slugs.len() >= MANY_PAPERS {
                display.print(RUN_LESS);
            }
        }
        for note in batch.notes {
            display.print(note);
        }

        if purpose != Purpose::Stability {
            for (slug, (cells, expected)) in pending_by_paper(batch) {
                let replays = ReplayProgress::of(batch, slug);
                display.start(slug, cells, expected, jobs, replays);
            }
        }
        Box::new(display)
    }
}

/// Returns the number of cells that each paper has to run, and their expected CPU time.
fn pending_by_paper<'a>(batch: &'a Batch<'_, '_>) -> BTreeMap<&'a str, (usize, Option<Duration>)> {
    let mut papers = BTreeMap::new();
    for job in batch.plan.jobs() {
        let runs = match batch.purpose {
            Purpose::Timing { calls } => calls,
            _ if job.is_hit() => continue,
            _ => 1,
        };
        let (cells, expected) = papers
            .entry(job.cell.paper.as_str())
            .or_insert((0, Some(Duration::ZERO)));
        *cells += runs as usize;
        // A single cell without an estimate may take as long as all the others.
        *expected = expected
            .zip(job.estimate)
            .map(|(sum, next)| sum + next * runs);
    }
    papers
}

/// Shows the progress and the failures of one batch.
struct ProgressDisplay {
    mode: ProgressMode,
    /// The file that `status` reads.
    status_file: Option<StatusFile>,
    bars: MultiProgress,
    papers: Mutex<BTreeMap<String, PaperProgress>>,
    /// Makes the first signal stop the run cleanly; released when the cells have ended.
    guard: Option<StopGuard>,
    last_printed: Mutex<Instant>,
    /// The failures and skips that have been printed.
    reported: Mutex<BTreeSet<String>>,
}

struct PaperProgress {
    bar: ProgressBar,
    total: usize,
    done: usize,
    /// The finished cells that were skipped, and so say nothing about speed.
    skipped: usize,
    /// The expected CPU time of all cells; `None` if one has no estimate.
    expected: Option<Duration>,
    /// The expected CPU time of the finished cells.
    expected_so_far: Duration,
    /// The actual CPU time of the finished cells.
    cpu_time: Duration,
    /// The measured replays of a timed run, which replace the expected times.
    replays: Option<ReplayProgress>,
    threads: u32,
    started: Instant,
}

/// The minimum time between lines of progress in a log.
const LINE_INTERVAL: Duration = Duration::from_secs(10);

/// The minimum time between updates of the status file.
const STATUS_INTERVAL: Duration = Duration::from_secs(1);

/// Estimates the remaining time from earlier runs, scaled by this run's speed so far.
fn remaining(papers: &BTreeMap<String, PaperProgress>) -> Option<Duration> {
    let papers = || papers.values();
    let threads = papers().map(|paper| paper.threads).max()?;
    let replays = papers().filter_map(|paper| paper.replays.as_ref());
    if replays.clone().next().is_some() {
        return replays::remaining(replays);
    }
    if let Some(expected) = papers()
        .map(|paper| paper.expected)
        .sum::<Option<Duration>>()
    {
        let so_far: Duration = papers().map(|paper| paper.expected_so_far).sum();
        let cpu_time: Duration = papers().map(|paper| paper.cpu_time).sum();
        // Only an experiment's total time may be known, so the first cells say little about speed. As a prior, a
        // tenth of the work counts as having taken the expected time.
        let prior = expected / 10;
        let slowdown = match so_far + prior {
            Duration::ZERO => 1.0,
            so_far => (cpu_time + prior).div_duration_f64(so_far),
        };
        return Some((expected.saturating_sub(so_far) / threads).mul_f64(slowdown));
    }

    let elapsed = papers().map(|paper| paper.started.elapsed()).max()?;
    let total: usize = papers()
        .map(|paper| paper.total.saturating_sub(paper.skipped))
        .sum();
    let done: usize = papers().map(|paper| paper.done - paper.skipped).sum();
    // The longest cells run first, so the early average is misleading.
    (done > total / 2).then(|| elapsed.mul_f64((total - done) as f64 / done as f64))
}

impl PaperProgress {
    fn message(&self, remaining: Option<Duration>) -> String {
        match remaining {
            _ if self.done == self.total => String::new(),
            Some(remaining) => format!("about {} left", approximate_time(remaining)),
            None => String::new(),
        }
    }
}

impl ProgressDisplay {
    fn new(mode: ProgressMode) -> Self {
        let bars = match mode {
            ProgressMode::Transient => TRANSIENT_BARS.clone(),
            _ => MultiProgress::new(),
        };
        if matches!(mode, ProgressMode::Bars | ProgressMode::Transient) {
            output::register_bars(&bars);
        }
        Self {
            mode,
            status_file: None,
            bars,
            papers: Mutex::default(),
            guard: Some(StopGuard::new()),
            last_printed: Mutex::new(now()),
            reported: Mutex::default(),
        }
    }

    /// Adds a paper with its number of cells to run and their expected CPU time.
    fn start(
        &self,
        slug: &str,
        cells: usize,
        expected: Option<Duration>,
        threads: usize,
        replays: Option<ReplayProgress>,
    ) {
        let visible = |unit| {
            let bar = ProgressBar::new(cells as u64).with_style(style(unit));
            self.bars.add(bar)
        };
        let bar = match self.mode {
            ProgressMode::Bars => visible("cells"),
            ProgressMode::Transient => visible("sample cells"),
            ProgressMode::Lines | ProgressMode::Silent => ProgressBar::hidden(),
        };
        bar.set_prefix(slug.to_owned());
        let progress = PaperProgress {
            bar,
            total: cells,
            done: 0,
            skipped: 0,
            expected,
            expected_so_far: Duration::ZERO,
            cpu_time: Duration::ZERO,
            replays,
            threads: u32::try_from(threads.max(1)).unwrap_or(u32::MAX),
            started: now(),
        };

        if let Ok(mut papers) = self.papers.lock() {
            papers.insert(slug.to_owned(), progress);
            let remaining = remaining(&papers);
            for paper in papers.values() {
                paper.bar.set_message(paper.message(remaining));
            }
            self.write_status(&papers);
        }
    }

    /// Counts one finished cell.
    fn finish_cell(&self, finished: &Finished<'_>) {
        let slug: &str = &finished.cell.paper;
        let Ok(mut papers) = self.papers.lock() else {
            return;
        };
        if let Some(paper) = papers.get_mut(slug) {
            paper.done += 1;
            if let Some(replays) = &mut paper.replays {
                replays.add(finished.cell, finished.duration);
            }
            let estimate = finished.estimate.unwrap_or_default();
            if matches!(finished.outcome, Outcome::Skipped { .. }) {
                paper.skipped += 1;
                paper.expected = paper.expected.map(|time| time.saturating_sub(estimate));
            } else {
                paper.expected_so_far += estimate;
                paper.cpu_time += finished.duration;
            }
        }

        self.write_status(&papers);
        let remaining = remaining(&papers);
        let Some(paper) = papers.get_mut(slug) else {
            return;
        };
        paper.bar.set_message(paper.message(remaining));
        paper.bar.inc(1);
        if paper.done == paper.total {
            match self.mode {
                ProgressMode::Transient => paper.bar.finish_and_clear(),
                _ => paper.bar.finish(),
            }
        }
        if self.mode == ProgressMode::Lines {
            self.print_progress(&papers, remaining);
        }
    }

    /// Prints one line for the whole run when it ends, or if the last line is old.
    fn print_progress(
        &self,
        papers: &BTreeMap<String, PaperProgress>,
        remaining: Option<Duration>,
    ) {
        let total: usize = papers.values().map(|paper| paper.total).sum();
        let done: usize = papers.values().map(|paper| paper.done).sum();
        let Ok(mut last_printed) = self.last_printed.lock() else {
            return;
        };
        if done < total && last_printed.elapsed() < LINE_INTERVAL {
            return;
        }
        *last_printed = now();

        let name = match papers.keys().next() {
            Some(slug) if papers.len() == 1 => slug.as_str(),
            _ => "total",
        };
        let time_left = match remaining {
            Some(time) if done < total => format!(", about {} left", approximate_time(time)),
            _ => String::new(),
        };
        self.print(&format!("{name}: {done}/{total} cells{time_left}"));
    }

    /// Updates the status file unless it is recent.
    fn write_status(&self, papers: &BTreeMap<String, PaperProgress>) {
        let Some(file) = &self.status_file else {
            return;
        };
        let remaining = remaining(papers);
        let rows = papers.iter().map(|(slug, paper)| {
            let cells = format!("{}/{} cells", paper.done, paper.total);
            [slug.clone(), cells, paper.message(remaining)]
        });
        file.write_throttled(STATUS_INTERVAL, || rows.collect());
    }

    /// Prints a line above the bars, in the modes that have lines.
    fn print(&self, text: &str) {
        if matches!(self.mode, ProgressMode::Bars | ProgressMode::Lines) {
            output::error_line(text);
        }
    }

    /// Returns whether this is the first cell of its experiment to end with this message.
    fn is_new(&self, cell: &Cell, text: &str) -> bool {
        let text = format!("{}/{}: {text}", cell.paper, cell.experiment);
        self.reported
            .lock()
            .is_ok_and(|mut reported| reported.insert(text))
    }
}

impl Progress for ProgressDisplay {
    fn finished(&self, finished: &Finished<'_>) {
        let cell = finished.cell;
        if finished.cached {
            return;
        }
        self.finish_cell(finished);
        if let Some(failure) = finished.failure {
            if self.is_new(cell, &failure.signature()) {
                output::error_line(&format!("failed: {cell}: {failure}"));
            }
            return;
        }
        match finished.outcome {
            Outcome::Failed { message } if self.is_new(cell, message) => {
                output::error_line(&format!("failed: {cell}: {message}"));
            }
            Outcome::Skipped { reason } if self.is_new(cell, reason) => {
                let text = format!("skipped: {}/{}: {reason}", cell.paper, cell.experiment);
                self.print(&text);
            }
            _ => {}
        }
    }

    fn notice(&self, message: &str) {
        self.print(message);
    }

    fn warning(&self, message: &str) {
        output::error_line(message);
    }
}

impl Monitor for ProgressDisplay {
    fn stop_flag(&self) -> &AtomicBool {
        interrupt::stop_flag()
    }

    fn end(&mut self, is_interrupted: bool) {
        // From here on, a signal ends the process at once.
        drop(self.guard.take());
        if is_interrupted {
            // A closed terminal needs no clearing.
            drop(self.bars.clear());
        }
    }
}

fn style(unit: &str) -> ProgressStyle {
    let template = format!("{{prefix:20}} {{wide_bar}} {{pos}}/{{len}} {unit}  {{msg}}");
    ProgressStyle::with_template(&template).unwrap_or_else(|_| ProgressStyle::default_bar())
}

/// Summarises a plan of `total` cells, of which `misses` have to run, with a line for each of a study's `reasons`.
pub(crate) fn plan_text(
    total: usize,
    misses: usize,
    reasons: &BTreeMap<String, usize>,
    estimate: Estimate,
    untimed_axes: &[String],
    jobs: usize,
) -> String {
    let Estimate {
        wall,
        unknown,
        assumed,
        ..
    } = estimate;
    let threads = if jobs == 1 {
        "one thread"
    } else {
        &format!("{jobs} threads")
    };
    let wall = approximate_time(wall);
    let qualifier = if !untimed_axes.is_empty() {
        &format!(" (estimated for the usual `{}`)", untimed_axes.join("`, `"))
    } else if assumed > 0 {
        " (estimated from recorded runs)"
    } else {
        ""
    };

    let time = match (misses, unknown) {
        (0, _) => String::new(),
        (_, 0) => format!(", about {wall} on {threads}{qualifier}"),
        (_, n) if n == misses || estimate.cpu.is_zero() => ", no time estimate yet".to_owned(),
        (_, n) => format!(", at least {wall} on {threads} ({n} never timed){qualifier}"),
    };

    let cells = count(total, "cell");
    let mut lines = vec![format!(
        "{cells}: {} cached, {misses} to run{time}",
        total - misses
    )];
    lines.extend(
        reasons
            .iter()
            .map(|(reason, count)| format!("  {count} because {reason}")),
    );
    lines.join("\n")
}
