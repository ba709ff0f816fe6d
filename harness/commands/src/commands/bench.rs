//! `reproduce bench`: records benchmark results and checks instruction counts.

mod comparison;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use anyhow::Result;
use harness_performance::history::{HISTORY_FILE, History, Point};
use harness_performance::instructions::{self, ALLOWED_GROWTH, LIMITS_FILE};
use harness_performance::origin::Origin;
use harness_performance::trend::{TREND_FILE, Trend};
use harness_project::Project;
use harness_project::performance::{
    Timings, performance_page, point as describe_current_run, record_seconds, recording_folder,
    timings,
};
use harness_project::text;
use harness_report::write_atomically;

use self::comparison::Comparison;
use crate::args::BenchArguments;
use crate::exit::Status;
use crate::output;
use crate::session::Session;

/// The default of `--bar`. Benchmarks vary by about this fraction from day to day.
const DEFAULT_THRESHOLD: f64 = 0.1;

/// Reads the estimates (or the instruction counts), compares, and writes the performance report.
pub(crate) fn bench(session: &Session, arguments: &BenchArguments) -> Result<Status> {
    let project = session.project()?;
    // An unpacked release is read-only.
    project.require_own("bench")?;

    if arguments.instructions {
        let target = target_folder(project.root(), arguments);
        return check_instructions(session, project, &target, arguments.accept);
    }
    if arguments.seconds {
        return seconds(session, project);
    }
    if arguments.stamp {
        let check_only = false;
        performance_page(project, check_only)?;
        return Ok(Status::Success);
    }
    record_timings(session, project, arguments)
}

/// Compares criterion's timings with the history, and adds them to it unless this is a dry run.
fn record_timings(
    session: &Session,
    project: &Project,
    arguments: &BenchArguments,
) -> Result<Status> {
    let current_run = describe_current_run(project, arguments.save.as_deref())?;
    let home = match env::var_os("CRITERION_HOME") {
        Some(home) if arguments.target.is_none() => project.root().join(home),
        _ => target_folder(project.root(), arguments).join("criterion"),
    };
    if arguments.target.is_none() {
        warn_of_stray_timings(project.root());
    }
    let timings = timings(project, &home, &current_run)?;
    let folder = recording_folder(project)?;
    let mut history = History::read(&folder)?;
    let comparison = Comparison::new(&history, &timings, arguments.compare.as_deref())?;

    if !arguments.dry_run {
        for (point, estimates) in &timings.points {
            history.add(point, estimates);
        }
        let rows = history.to_csv(&folder)?;
        write_atomically(&folder.join(HISTORY_FILE), &rows)?;
        let check_only = false;
        performance_page(project, check_only)?;
    }

    warn_of_old_timings(&timings, &current_run);
    if session.json {
        output::line(&comparison.json().to_string())?;
    } else if !session.quiet {
        let percent = arguments.bar;
        let threshold = percent.map_or(DEFAULT_THRESHOLD, |percent| percent / 100.0);
        comparison.print(threshold, &compare_command(project.root()))?;
    }
    Ok(Status::Success)
}

/// Returns the command that times two revisions in pairs.
fn compare_command(root: &Path) -> String {
    let scripts = ["harness/performance/compare.py", "scripts/compare.py"];
    match scripts.iter().find(|script| root.join(script).is_file()) {
        Some(script) if crate::call::launcher().is_none() => format!("python3 {script}"),
        _ => "just bench-compare".to_owned(),
    }
}

/// Warns of timings that criterion wrote below a crate, where it resolves a relative folder.
fn warn_of_stray_timings(root: &Path) {
    let setting = |name| Some((name, PathBuf::from(env::var_os(name)?)));
    let in_target =
        || setting("CARGO_TARGET_DIR").map(|(name, path)| (name, path.join("criterion")));
    let home = setting("CRITERION_HOME").or_else(in_target);
    let Some((name, home)) = home.filter(|(_, home)| home.is_relative()) else {
        return;
    };

    let parents = ["papers", "races", "harness", "harness/kits"];
    let crates = parents
        .iter()
        .flat_map(|name| fs::read_dir(root.join(name)));
    let folders = crates
        .flatten()
        .flatten()
        .map(|entry| entry.path().join(&home));
    if let Some(folder) = folders.filter(|folder| folder.is_dir()).min() {
        output::error_line(&format!(
            "warning: the timings in {} are not read; criterion wrote them there because {name} is relative, so \
             make it absolute and run the benchmarks again",
            folder.display()
        ));
    }
}

/// Returns the folder of `--target`, or else the target folder as criterion finds it.
fn target_folder(root: &Path, arguments: &BenchArguments) -> PathBuf {
    let target = arguments
        .target
        .clone()
        .or_else(|| env::var_os("CARGO_TARGET_DIR").map(PathBuf::from))
        .or_else(|| target_from_metadata(root))
        .unwrap_or_else(|| "target".into());
    root.join(target)
}

fn target_from_metadata(root: &Path) -> Option<PathBuf> {
    let output = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()))
        .args(["metadata", "--no-deps", "--format-version=1"])
        .arg("--manifest-path=Cargo.toml")
        .current_dir(root)
        .output()
        .ok()?;
    let metadata: serde_json::Value = serde_json::from_slice(&output.stdout).ok()?;
    Some(metadata["target_directory"].as_str()?.into())
}

/// Names the timings that do not describe the working tree on this machine.
fn warn_of_old_timings(timings: &Timings, current_run: &Point) {
    for (point, estimates) in timings
        .points
        .iter()
        .filter(|(point, _)| point != current_run)
    {
        let names: Vec<&str> = estimates.iter().map(|one| one.bench.as_str()).collect();
        output::error_line(&format!(
            "warning: measured earlier, at {} on {}, and listed as such: {}",
            point.revision,
            point.cpu,
            names.join(", ")
        ));
    }

    if !timings.ignored.is_empty() {
        output::error_line(&format!(
            "warning: ignored timings that are older than the sources or the last run: {}",
            timings.ignored.join(", ")
        ));
    }
}

/// Checks the instruction counts against their limits, or accepts them.
fn check_instructions(
    session: &Session,
    project: &Project,
    target: &Path,
    accept: bool,
) -> Result<Status> {
    let mut profiles = target.join("callgrind");
    if !profiles.is_dir() {
        profiles = target.join("gungraun");
    }
    let counts = instructions::read_counts(&profiles)?;
    let folder = recording_folder(project)?;
    let limits = instructions::read_limits(&folder)?;

    if accept {
        // Keep the limits of the crates that were not measured.
        let mut new_limits = instructions::of_other_crates(&limits, &counts);
        new_limits.extend(counts.clone());
        let Point { date, revision, .. } = describe_current_run(project, None)?;
        let mut trend = Trend::read(&folder)?;
        trend.add(&Origin { date, revision }, &new_limits);

        let bytes = instructions::limits_csv(&new_limits)?;
        write_atomically(&folder.join(LIMITS_FILE), &bytes)?;
        write_atomically(&folder.join(TREND_FILE), &trend.to_csv()?)?;
        let check_only = false;
        performance_page(project, check_only)?;
        if !session.quiet {
            output::line(&format!("{} limits written", counts.len()))?;
        }
        return Ok(Status::Success);
    }

    let breaches = instructions::breaches(&limits, &counts);
    for breach in &breaches {
        output::error_line(breach);
    }
    if !breaches.is_empty() {
        output::error_line(
            "`cargo reproduce bench --instructions --accept` makes the current counts the limits",
        );
        return Ok(Status::Difference);
    }

    if !session.quiet {
        output::line(&format!(
            "{} benchmarks within {:.0} % of their instruction limits",
            counts.len(),
            100.0 * ALLOWED_GROWTH
        ))?;
    }
    Ok(Status::Success)
}

/// Records the durations of the cached cells.
fn seconds(session: &Session, project: &Project) -> Result<Status> {
    let missing = record_seconds(project)?;
    if !session.quiet {
        let count = text::count(project.papers().len() - missing.len(), "paper");
        let uncached = match missing.as_slice() {
            [] => String::new(),
            missing => format!("; not fully cached: {}", missing.join(", ")),
        };
        output::line(&format!("recorded the durations of {count}{uncached}"))?;
    }
    Ok(Status::Success)
}
