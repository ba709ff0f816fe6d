//! Gives each of criterion's timings the revision and processor at which it was measured.

use std::path::Path;

use anyhow::Result;
use harness_performance::estimates::{Estimate, Recorded, read_timings};
use harness_performance::history::Point;

use super::page::short_revision;
use crate::error::usage_error;
use crate::workspace::Project;
use crate::workspace::provenance::{cpu_in, is_dirty, last_change};

/// The timings in criterion's folder.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Timings {
    /// The estimates, grouped by the point at which they were measured.
    pub points: Vec<(Point, Vec<Estimate>)>,
    /// The benchmarks whose timings are unusable, because they are from an earlier run or an unknown revision.
    pub ignored: Vec<String>,
}

/// Reads the timings in `folder`. `now` describes the working tree, and names the point if the user saves it.
pub fn timings(project: &Project, folder: &Path, now: &Point) -> Result<Timings> {
    let (timings, mut ignored) = read_timings(folder)?;
    let last_change = last_change(&project.root);

    let mut points: Vec<(Point, Vec<Estimate>)> = Vec::new();
    for timing in timings {
        let is_old = last_change.is_some_and(|time| timing.written < time);
        let Some(point) = measured_at(timing.recorded.as_ref(), is_old, now) else {
            ignored.push(timing.estimate.bench);
            continue;
        };
        match points.iter_mut().find(|(known, _)| *known == point) {
            Some((_, estimates)) => estimates.push(timing.estimate),
            None => points.push((point, vec![timing.estimate])),
        }
    }
    if points.is_empty() {
        return usage_error(format!(
            "the timings in {} are older than the sources; run `just bench` or `cargo bench -p PAPER` again",
            folder.display()
        ));
    }

    // The working tree's timings are the newest, so they go last.
    points.sort_by_cached_key(|(point, _)| (point == now, point.date.clone()));
    ignored.sort_unstable();
    Ok(Timings { points, ignored })
}

/// Returns the point of a timing, if it is known. `is_old` says that the sources were edited after it.
fn measured_at(recorded: Option<&Recorded>, is_old: bool, now: &Point) -> Option<Point> {
    let Some(recorded) = recorded else {
        return (!is_old).then(|| now.clone());
    };

    // `abc+` names every modification of `abc`, so only the time tells them apart.
    let point = point_of(recorded, now);
    let is_other_modification =
        is_old && point.revision == now.revision && now.revision.ends_with('+');
    (!is_other_modification).then_some(point)
}

fn point_of(recorded: &Recorded, now: &Point) -> Point {
    let dirty = recorded.commit.is_empty() || is_dirty(&recorded.status);
    let revision = short_revision(&recorded.commit, dirty);
    Point {
        name: if now.saved { &now.name } else { &revision }.clone(),
        date: recorded.date.clone(),
        cpu: cpu_in(&recorded.cpuinfo).unwrap_or_else(|| now.cpu.clone()),
        revision,
        ..now.clone()
    }
}
