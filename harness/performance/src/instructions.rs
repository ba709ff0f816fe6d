//! Checks instruction counts against committed limits, a regression gate free of timing noise.
//!
//! `count.py` writes a valgrind profile for each criterion benchmark. The profiles of gungraun are read too.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::PerformanceError;
use crate::files::files_below;
use crate::table;

/// The name of the limits file in the performance report's directory.
pub const LIMITS_FILE: &str = "instructions.csv";

/// The fraction by which a count may exceed its limit before the check fails.
pub const ALLOWED_GROWTH: f64 = 0.03;

/// Instruction counts by benchmark name, which starts with the crate.
pub type Counts = BTreeMap<String, u64>;

#[derive(Serialize, Deserialize)]
struct Row {
    bench: String,
    /// Earlier versions also stored rows for individual functions.
    #[serde(default, skip_serializing)]
    function: Option<String>,
    instructions: u64,
}

/// Reads all profiles under `folder` (`target/callgrind`).
///
/// # Errors
/// Fails if there are no profiles, or one is unreadable or counts no instructions.
pub fn read_counts(folder: &Path) -> Result<Counts, PerformanceError> {
    let profiles = files_below(folder).filter(|path| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        name.starts_with("callgrind.") && name.ends_with(".out")
    });

    let mut counts = Counts::new();
    for path in profiles {
        let text = fs::read_to_string(&path).map_err(PerformanceError::io("read", &path))?;
        // The first event is the number of instructions.
        let total = text
            .lines()
            .filter_map(|line| line.strip_prefix("totals:"))
            .find_map(|totals| totals.split_whitespace().next()?.parse::<u64>().ok())
            .filter(|total| *total > 0)
            .ok_or_else(|| PerformanceError::invalid(&path, "no instruction was counted"))?;

        // A benchmark has one profile for each thread.
        let name = fs::read_to_string(path.with_file_name("name"))
            .unwrap_or_else(|_| bench_name(folder, &path));
        *counts.entry(name).or_default() += total;
    }

    if counts.is_empty() {
        let message = "no instruction profiles; `bash .ci/instructions` makes them";
        return Err(PerformanceError::invalid(folder, message));
    }
    Ok(counts)
}

/// Maps gungraun's `CRATE/FILE/GROUP/FUNCTION.CASE/callgrind….out` to `CRATE/FUNCTION.CASE`.
fn bench_name(folder: &Path, path: &Path) -> String {
    let inside = path.strip_prefix(folder).unwrap_or(path);
    let mut parts = inside.iter().map(|part| part.to_string_lossy());
    let first = parts.next().unwrap_or_default();
    let last = parts.rev().nth(1).unwrap_or_default();
    format!("{first}/{last}")
}

/// Reads the limits. A missing file means no limits.
///
/// # Errors
/// Fails if the file is unreadable or a row is malformed, giving its line number.
pub fn read_limits(folder: &Path) -> Result<Counts, PerformanceError> {
    let rows: Vec<Row> = table::read(&folder.join(LIMITS_FILE))?;
    let totals = rows
        .into_iter()
        .filter(|row| row.function.as_ref().is_none_or(|name| name == "total"));
    Ok(totals.map(|row| (row.bench, row.instructions)).collect())
}

/// Serialises the counts as a limits file.
///
/// # Errors
/// Does not fail in practice, since rows hold only text and numbers.
pub fn limits_csv(counts: &Counts) -> Result<Vec<u8>, PerformanceError> {
    let rows = counts.iter().map(|(bench, instructions)| Row {
        bench: bench.clone(),
        function: None,
        instructions: *instructions,
    });
    table::to_csv(Path::new(LIMITS_FILE), rows)
}

fn crate_of(bench: &str) -> &str {
    bench.split('/').next().unwrap_or_default()
}

/// Returns the limits of the crates that have no entry in `counts`.
pub fn of_other_crates(limits: &Counts, counts: &Counts) -> Counts {
    let counted: BTreeSet<_> = counts.keys().map(|bench| crate_of(bench)).collect();
    limits
        .iter()
        .filter(|(bench, _)| !counted.contains(crate_of(bench)))
        .map(|(bench, limit)| (bench.clone(), *limit))
        .collect()
}

/// Returns one message per exceeded limit, missing limit or missing count, for the crates that were
/// measured.
pub fn breaches(limits: &Counts, counts: &Counts) -> Vec<String> {
    let mut messages = Vec::new();
    for (bench, &after) in counts {
        match limits.get(bench) {
            None => messages.push(format!("{bench}: no instruction limit yet")),
            Some(&before) if after as f64 > before as f64 * (1.0 + ALLOWED_GROWTH) => {
                let percent = 100.0 * (after as f64 / before as f64 - 1.0);
                messages.push(format!(
                    "{bench}: {before} -> {after} instructions (+{percent:.1} %)"
                ));
            }
            Some(_) => {}
        }
    }

    let others = of_other_crates(limits, counts);
    for bench in limits.keys() {
        if !counts.contains_key(bench) && !others.contains_key(bench) {
            messages.push(format!(
                "{bench}: has an instruction limit but was not counted"
            ));
        }
    }
    messages
}

#[cfg(test)]
mod tests {
    use super::*;

    fn counts(pairs: &[(&str, u64)]) -> Counts {
        pairs
            .iter()
            .map(|(bench, count)| ((*bench).into(), *count))
            .collect()
    }

    #[test]
    fn threads_are_added_up() {
        let folder = harness_testkit::tempfile::tempdir().expect("a folder");
        let directory = folder.path().join("demo/instructions/all/cells.cold");
        fs::create_dir_all(&directory).expect("a folder");
        for file in ["t1.p1.out", "t2.p1.out", "t1.p1.out.old"] {
            let file = directory.join(format!("callgrind.cells.cold.{file}"));
            fs::write(file, "events: Ir Dr\n\nfn=main\n5 40 2\n\ntotals: 40 2\n").expect("a file");
        }
        let found = read_counts(folder.path()).expect("two profiles");
        assert_eq!(found, counts(&[("demo/cells.cold", 80)]));
        fs::write(
            directory.join("callgrind.cells.cold.t3.p1.out"),
            "totals: 0 0\n",
        )
        .expect("a file");
        let error = read_counts(folder.path()).expect_err("nothing was counted");
        assert!(error.to_string().contains("no instruction"), "{error}");
    }

    #[test]
    fn a_benchmark_keeps_its_limit_or_is_named() {
        let limits = counts(&[("p/a", 1000), ("p/b", 1000), ("p/gone", 1), ("q/other", 1)]);
        let counted = counts(&[("p/a", 1030), ("p/b", 1031), ("p/new", 1)]);
        assert_eq!(
            of_other_crates(&limits, &counted),
            counts(&[("q/other", 1)])
        );
        let expected = [
            "p/b: 1000 -> 1031 instructions (+3.1 %)",
            "p/new: no instruction limit yet",
            "p/gone: has an instruction limit but was not counted",
        ];
        assert_eq!(breaches(&limits, &counted), expected);
    }

    #[test]
    fn limits_come_back_from_their_file() {
        let folder = harness_testkit::tempfile::tempdir().expect("a folder");
        let path = folder.path().join(LIMITS_FILE);
        let limits = counts(&[("a", 1001), ("b", 7)]);
        fs::write(&path, limits_csv(&limits).expect("plain rows")).expect("a file");
        assert_eq!(
            read_limits(folder.path()).expect("what was written"),
            limits
        );
        let with_functions = "bench,function,instructions\na,total,1001\na,f,9\nb,total,7\n";
        fs::write(&path, with_functions).expect("a file");
        assert_eq!(read_limits(folder.path()).expect("an earlier form"), limits);
    }
}
