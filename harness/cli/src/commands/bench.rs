//! `reproduce bench`: records benchmark results and checks instruction counts.

use std::path::Path;

use anyhow::Result;
use harness_performance::change::Change;
use harness_performance::estimates::{self, Estimate};
use harness_performance::history::{HISTORY_FILE, History, Point};
use harness_performance::instructions::{self, ALLOWED_GROWTH, LIMITS_FILE};
use harness_performance::limits::MACHINE as MACHINE_BENCH_PREFIX;
use harness_performance::origin::Origin;
use harness_performance::trend::{TREND_FILE, Trend};
use harness_project::performance::{
    BAR as DEFAULT_THRESHOLD, performance_page, point as describe_current_run, record_seconds,
};
use harness_project::text;
use harness_project::{Project, unknown, usage_error};
use harness_report::write_atomically;
use serde_json::json;

use crate::args::BenchArguments;
use crate::exit::Status;
use crate::output;
use crate::session::Session;

/// Reads the estimates (or the instruction counts), compares, and writes the performance report.
pub(crate) fn bench(session: &Session, arguments: &BenchArguments) -> Result<Status> {
    let project = session.project()?;
    // An unpacked release is read-only.
    project.require_own("bench")?;
    let target = project.root().join(&arguments.target);
    if arguments.instructions {
        return check_instructions(session, project, &target, arguments.accept);
    }
    if arguments.seconds {
        return seconds(session, project);
    }
    let results = estimates::read(&target.join("criterion"))?;
    let folder = project.performance_folder();
    let mut history = History::read(&folder)?;
    let current_run = describe_current_run(project, arguments.save.as_deref())?;
    let baseline = baseline(&history, &current_run, arguments.compare.as_deref())?;
    let changes = changes(
        &history,
        &results.current,
        &current_run.cpu,
        baseline.as_deref(),
    );
    let is_new = |name: &&str| {
        !name.starts_with(MACHINE_BENCH_PREFIX)
            && !changes.iter().any(|(compared, _)| compared == name)
    };
    let names = results
        .current
        .iter()
        .map(|estimate| estimate.bench.as_str());
    let new: Vec<&str> = names.filter(is_new).collect();
    if !arguments.dry_run {
        history.add(&current_run, &results.current);
        let rows = history.to_csv(&folder)?;
        write_atomically(&folder.join(HISTORY_FILE), &rows)?;
        let check_only = false;
        performance_page(project, check_only)?;
    }
    let threshold = arguments
        .bar
        .map_or(DEFAULT_THRESHOLD, |percent| percent / 100.0);
    if session.json {
        let rows: Vec<_> = changes
            .iter()
            .map(|(bench, change)| {
                json!({
                    "bench": bench,
                    "change": change.value,
                    "low": change.low,
                    "high": change.high,
                    // Unpaired runs cannot show one; the key stays for scripts that read it.
                    "regression": false,
                })
            })
            .collect();
        let value = json!({
            "schema": 1, "point": current_run.name, "baseline": baseline, "changes": rows, "new": new,
        });
        output::line(&value.to_string())?;
    } else if !session.quiet {
        print(&current_run, baseline.as_deref(), &changes, threshold)?;
        if baseline.is_some() && !new.is_empty() {
            output::line(&format!("new, without a baseline: {}", new.join(", ")))?;
        }
        if !results.outdated.is_empty() {
            output::line(&format!(
                "ignored results of an earlier run: {}",
                results.outdated.join(", ")
            ))?;
        }
    }
    Ok(Status::Success)
}

/// Returns the requested baseline, or else the last saved one.
fn baseline(
    history: &History,
    current_run: &Point,
    requested: Option<&str>,
) -> Result<Option<String>> {
    let saved_names = history.points(&current_run.cpu);
    match requested {
        Some(name) if saved_names.contains(&name) => Ok(Some(name.to_owned())),
        Some(name) if saved_names.is_empty() => usage_error(format!(
            "--compare {name}: the history has no results for this processor ({})",
            current_run.cpu
        )),
        Some(name) => usage_error(unknown("baseline", name, &saved_names)),
        None => Ok(history
            .last_saved(&current_run.cpu, &current_run.name)
            .map(str::to_owned)),
    }
}

/// Returns the change in each benchmark's median since the baseline.
fn changes(
    history: &History,
    current: &[Estimate],
    cpu: &str,
    baseline: Option<&str>,
) -> Vec<(String, Change)> {
    let Some(baseline) = baseline else {
        return Vec::new();
    };
    // Benchmarks of the machine itself are not compared.
    let code_benchmarks = current
        .iter()
        .filter(|e| !e.bench.starts_with(MACHINE_BENCH_PREFIX));
    code_benchmarks
        .filter_map(|estimate| {
            let mut rows = history.point(baseline, cpu);
            let before = rows.find(|row| row.bench == estimate.bench)?;
            let change = Change::between(before.median(), estimate.median);
            Some((estimate.bench.clone(), change))
        })
        .collect()
}

fn print(
    current_run: &Point,
    baseline: Option<&str>,
    changes: &[(String, Change)],
    threshold: f64,
) -> Result<()> {
    let Some(baseline) = baseline else {
        return output::line(&format!(
            "{}: no saved baseline for this processor",
            current_run.name
        ));
    };
    let percent = |fraction: f64| format!("{:+.1} %", 100.0 * fraction);
    let is_large =
        |change: &Change| change.is_regression(threshold) || change.is_improvement(threshold);
    let rows: Vec<Vec<String>> = changes
        .iter()
        .filter(|(_, change)| is_large(change))
        .map(|(bench, change)| {
            let interval = format!("[{}, {}]", percent(change.low), percent(change.high));
            let value = percent(change.value);
            vec![bench.clone(), value, interval]
        })
        .collect();
    output::line(&format!(
        "{} against {baseline}: {} benchmarks, {} differ by more than {:.0} %",
        current_run.name,
        changes.len(),
        rows.len(),
        100.0 * threshold
    ))?;
    if !rows.is_empty() {
        output::line(output::columns(&rows).trim_end())?;
        output::line(
            "The runs are unpaired, so this may be noise; `just bench-compare REV` tests for a regression.",
        )?;
    }
    Ok(())
}

/// Checks the instruction counts against their limits, or accepts them.
fn check_instructions(
    session: &Session,
    project: &Project,
    target: &Path,
    accept: bool,
) -> Result<Status> {
    let counts = instructions::read_counts(&target.join("gungraun"))?;
    let folder = project.performance_folder();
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
