//! Reads and writes a paper's table of failures.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use harness_core::claims::FailureKind;
use harness_formats::csv;
use harness_report::{ReportError, read_if_present, write_atomically};

const COLUMNS: [&str; 6] = ["claim", "test", "digest", "result", "seed", "passed"];

/// One test that did not pass.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Row {
    /// The id of the claim that last had it.
    pub(super) claim: String,
    /// Its name there. Like the digest, this is empty if a claim without tests declares a failure.
    pub(super) test: String,
    pub(super) digest: String,
    pub(super) kind: FailureKind,
    /// The digests of the tests that have passed while it stood. Their results were known, so they cannot excuse it.
    pub(super) passed: BTreeSet<String>,
}

/// Returns the path of a paper's table.
pub(super) fn path(root: &Path, slug: &str) -> PathBuf {
    root.join(format!("reports/stability/failures/{slug}.csv"))
}

/// Reads a table; a missing one has no rows.
pub(super) fn read(path: &Path) -> Result<Vec<Row>, ReportError> {
    let Some(bytes) = read_if_present(path)? else {
        return Ok(Vec::new());
    };

    let mut rows = Vec::new();
    for row in csv::rows(path, &bytes, &COLUMNS)? {
        let kind = match row.text("result")? {
            "failed" => FailureKind::Measured,
            "declared" => FailureKind::Declared,
            "unconfirmed" => FailureKind::Unconfirmed(row.value("seed")?),
            other => {
                return Err(row.damaged(format!(
                    "unknown result `{other}`; allowed: failed, declared, unconfirmed"
                )));
            }
        };
        let passed = row.text("passed")?.split_whitespace();
        rows.push(Row {
            claim: row.text("claim")?.to_owned(),
            test: row.text("test")?.to_owned(),
            digest: row.text("digest")?.to_owned(),
            kind,
            passed: passed.map(str::to_owned).collect(),
        });
    }
    Ok(rows)
}

/// Writes a table, unless it would be a new one without rows.
pub(super) fn write(path: &Path, rows: &[Row]) -> Result<(), ReportError> {
    if rows.is_empty() && !path.exists() {
        return Ok(());
    }
    let lines = rows.iter().map(|row| {
        let (result, seed) = match row.kind {
            FailureKind::Measured => ("failed", String::new()),
            FailureKind::Declared => ("declared", String::new()),
            FailureKind::Unconfirmed(seed) => ("unconfirmed", seed.to_string()),
        };
        let passed: Vec<&str> = row.passed.iter().map(String::as_str).collect();
        let passed = passed.join(" ");
        [&*row.claim, &row.test, &row.digest, result, &seed, &passed].map(str::to_owned)
    });
    let header = COLUMNS.map(str::to_owned);
    write_atomically(path, &csv::write_texts([header].into_iter().chain(lines))).map(drop)
}
