//! Gives each of criterion's timings the revision and processor at which it was measured.

use std::path::Path;

use anyhow::Result;
use harness_performance::estimates::{Estimate, Recorded, read_timings};
use harness_performance::history::Point;

use super::page::short_revision;
use crate::error::usage_error;
use crate::project::Project;
use crate::project::provenance::{cpu_in, is_dirty, last_change};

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
    let (found, mut ignored) = read_timings(folder)?;
    let changed = last_change(&project.root);
    let mut points: Vec<(Point, Vec<Estimate>)> = Vec::new();
    for timing in found {
        let is_old = changed.is_some_and(|changed| timing.written < changed);
        let point = match timing
            .recorded
            .as_ref()
            .map(|recorded| point_of(recorded, now))
        {
            // `abc+` names every modification of `abc`, so only the time tells them apart.
            Some(point)
                if is_old && point.revision == now.revision && now.revision.ends_with('+') =>
            {
                None
            }
            Some(point) => Some(point),
            None => (!is_old).then(|| now.clone()),
        };
        match point.map(|point| (points.iter().position(|(known, _)| *known == point), point)) {
            Some((Some(index), _)) => points[index].1.push(timing.estimate),
            Some((None, point)) => points.push((point, vec![timing.estimate])),
            None => ignored.push(timing.estimate.bench),
        }
    }
    if points.is_empty() {
        return usage_error(format!(
            "the timings in {} are older than the sources; run `just bench` again",
            folder.display()
        ));
    }
    // The working tree's timings are the newest, so they go last.
    points.sort_by_cached_key(|(point, _)| (point == now, point.date.clone()));
    ignored.sort_unstable();
    Ok(Timings { points, ignored })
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
