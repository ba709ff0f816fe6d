//! Reads the estimates that Criterion writes to disk.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};

use crate::PerformanceError;
use crate::files::files_below;

/// Estimates that are this much older than the newest belong to an earlier run.
const MAX_RUN_DURATION: Duration = Duration::from_hours(6);

/// A time in seconds with its 95 % confidence interval.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Interval {
    /// The point estimate.
    pub value: f64,
    /// The lower bound.
    pub low: f64,
    /// The upper bound.
    pub high: f64,
}

/// One benchmark's result.
#[derive(Clone, Debug, PartialEq)]
pub struct Estimate {
    /// The name `crate/kernel/case`, without the bracketed work annotation.
    pub bench: String,
    /// The number of elements processed per iteration, or 0 if unspecified.
    pub elements: u64,
    /// The work per element, such as `16 B`, `2 flop` or `1 exp`. Empty if unspecified.
    pub work: String,
    /// Mean time of one iteration.
    pub mean: Interval,
    /// Median time of one iteration.
    pub median: Interval,
}

/// An estimate with the circumstances of its run.
#[derive(Clone, Debug)]
pub struct Timing {
    /// The result.
    pub estimate: Estimate,
    /// The time at which the result was written.
    pub written: SystemTime,
    /// The record that the benchmark wrote; `None` if it did not use the `criterion_main!` of `harness-tools`.
    pub recorded: Option<Recorded>,
}

/// The state of the repository and the machine when a benchmark started.
#[derive(Clone, Debug, Deserialize)]
pub struct Recorded {
    /// The commit; empty outside a repository.
    pub commit: String,
    /// The commit's date.
    pub date: String,
    /// The output of `git status --porcelain`.
    pub status: String,
    /// The first entry of `/proc/cpuinfo`.
    pub cpuinfo: String,
    /// The text of the estimates that this describes.
    estimates: String,
}

#[derive(Deserialize)]
struct BenchmarkFile {
    full_id: String,
    throughput: Option<Throughput>,
}

#[derive(Deserialize)]
enum Throughput {
    Elements(u64),
    Bytes(u64),
    #[serde(untagged)]
    Other(serde::de::IgnoredAny),
}

#[derive(Deserialize)]
struct EstimatesFile {
    mean: Statistic,
    median: Statistic,
}

#[derive(Deserialize)]
struct Statistic {
    confidence_interval: Bounds,
    point_estimate: f64,
}

#[derive(Deserialize)]
struct Bounds {
    lower_bound: f64,
    upper_bound: f64,
}

/// Returns the timings of the latest run under `folder`, and the names of the older ones. Both are sorted by name.
///
/// # Errors
/// Fails if there are no estimates, or a file is unreadable or malformed.
pub fn read_timings(folder: &Path) -> Result<(Vec<Timing>, Vec<String>), PerformanceError> {
    let mut timings: Vec<Timing> = files_below(folder)
        .filter(|path| path.ends_with("new/estimates.json"))
        .map(|path| read_timing(&path))
        .collect::<Result<_, _>>()?;
    timings.sort_by_key(|timing| timing.written);
    let Some(newest) = timings.last().map(|timing| timing.written) else {
        return Err(PerformanceError::NoEstimates(folder.to_owned()));
    };

    // After a change of its declared work, a benchmark has two folders. The newer one counts.
    let mut by_name = BTreeMap::new();
    for timing in timings {
        by_name.insert(timing.estimate.bench.clone(), timing);
    }

    let mut current = Vec::new();
    let mut outdated = Vec::new();
    for (name, timing) in by_name {
        if newest.duration_since(timing.written).unwrap_or_default() > MAX_RUN_DURATION {
            outdated.push(name);
        } else {
            current.push(timing);
        }
    }
    Ok((current, outdated))
}

/// Reads an `estimates.json`, and the record beside it if that describes the same run.
fn read_timing(path: &Path) -> Result<Timing, PerformanceError> {
    let written = path.metadata().and_then(|data| data.modified());
    let recorded: Option<Recorded> = json(&path.with_file_name("origin.json")).ok();
    let text = fs::read_to_string(path).unwrap_or_default();
    Ok(Timing {
        written: written.map_err(PerformanceError::io("read", path))?,
        estimate: read_estimate(path)?,
        recorded: recorded.filter(|recorded| recorded.estimates == text),
    })
}

fn read_estimate(path: &Path) -> Result<Estimate, PerformanceError> {
    let benchmark: BenchmarkFile = json(&path.with_file_name("benchmark.json"))?;
    let times: EstimatesFile = json(path)?;

    let (bench, mut work) = name_and_work(&benchmark.full_id);
    let elements = match benchmark.throughput {
        Some(Throughput::Elements(count)) => count,
        Some(Throughput::Bytes(count)) => {
            "1 B".clone_into(&mut work);
            count
        }
        Some(Throughput::Other(_)) | None => 0,
    };
    Ok(Estimate {
        bench,
        elements,
        work,
        mean: interval(&times.mean),
        median: interval(&times.median),
    })
}

fn interval(statistic: &Statistic) -> Interval {
    let seconds = |nanoseconds: f64| nanoseconds * 1e-9;
    Interval {
        value: seconds(statistic.point_estimate),
        low: seconds(statistic.confidence_interval.lower_bound),
        high: seconds(statistic.confidence_interval.upper_bound),
    }
}

/// Splits `a/b [16 B]/c` into the name `a/b/c` and the work per element, `16 B`.
fn name_and_work(id: &str) -> (String, String) {
    if let Some((before, rest)) = id.split_once(" [")
        && let Some((work, after)) = rest.split_once(']')
    {
        return (format!("{before}{after}"), work.to_owned());
    }
    (id.to_owned(), String::new())
}

fn json<T: for<'de> Deserialize<'de>>(path: &Path) -> Result<T, PerformanceError> {
    let text = fs::read_to_string(path).map_err(PerformanceError::io("read", path))?;
    serde_json::from_str(&text).map_err(|error| PerformanceError::invalid(path, error))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn brackets_say_what_an_element_is() {
        let split = |id| name_and_work(id);
        assert_eq!(split("a/b [16 B]/c"), ("a/b/c".into(), "16 B".into()));
        assert_eq!(split("a/b/c"), ("a/b/c".into(), String::new()));
        assert_eq!(split("a [b"), ("a [b".into(), String::new()));
    }
}
