//! The table of a paper's held-out runs, with one row for each run, test and group. Rows are only ever appended.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use harness_core::claims::{Finding, Measured, Measurement, Part, PartState, Verdict};
use harness_core::manifest::{HeldOutDigests, HeldOutRun, HeldOutTest, TestName};
use harness_formats::axes_text::encode;
use harness_formats::csv::{Row, number, rows, write_texts};
use harness_formats::error::ReportError;

use super::{RESULTS, result_name};
use crate::files::{lock, replace_file};
use crate::page::text;
use crate::stability::encode_replicates;

const COLUMNS: [&str; 22] = [
    "problem",
    "run",
    "revision",
    "result",
    "role",
    "claim",
    "test",
    "group",
    "state",
    "estimate",
    "low",
    "high",
    "margin",
    "replicates",
    "measured",
    "criterion",
    "reason",
    "values",
    "datasets",
    "digest.definition",
    "digest.data",
    "digest.measurements",
];

const GUARD: &str = "guard";

/// The findings of one run of a problem.
#[derive(Clone, Debug)]
pub struct Judged {
    /// One for each claim that has guards, judged on those alone.
    pub guards: Vec<Finding>,
    /// One for each claim that has tests.
    pub tests: Vec<Finding>,
    /// The measurements of both.
    pub measurements: Vec<Measurement>,
}

impl Judged {
    /// Returns the problem's result.
    pub fn result(&self) -> Verdict {
        let is_met = |finding: &Finding| finding.verdict == Verdict::Reproduced;
        let is_refuted = |finding: &Finding| finding.verdict == Verdict::NotReproduced;
        if !self.guards.iter().all(is_met) {
            Verdict::Untested
        } else if self.tests.iter().any(is_refuted) {
            Verdict::NotReproduced
        } else if self.tests.iter().all(is_met) {
            Verdict::Reproduced
        } else {
            Verdict::Inconclusive
        }
    }

    /// Returns the fields from `role` to `values` of one part.
    fn fields(&self, role: &str, finding: &Finding, part: &Part) -> Vec<String> {
        let replicates: Vec<&Measurement> = self
            .measurements
            .iter()
            .filter(|row| row.control.is_none() && row.claim == finding.claim)
            .filter(|row| row.test == part.test && row.group == part.group)
            .collect();

        let mut fields = vec![
            role.to_owned(),
            finding.claim.clone(),
            part.test.clone(),
            encode(&part.group),
            part.state.name().to_owned(),
        ];
        fields.extend([part.estimate, part.low, part.high, part.margin].map(number));
        fields.extend([
            part.n.to_string(),
            text::measured(part),
            text::criterion(part),
            reason(finding, part, &replicates),
            encode_replicates(&replicates),
        ]);
        fields
    }
}

/// Says why replicates have the worst value, which refutes as a wrong number does, or else why a part is undecided.
fn reason(finding: &Finding, part: &Part, replicates: &[&Measurement]) -> String {
    let causes = replicates.iter().filter_map(|row| match &row.value {
        Measured::Worst(cause) | Measured::OutOfBudget(cause) => Some(cause),
        _ => None,
    });
    match causes.clone().next() {
        Some(first) => format!(
            "{} of {} replicates have no number, such as: {first}",
            causes.count(),
            replicates.len()
        ),
        None if part.state == PartState::Undecided => finding.cause().to_owned(),
        None => String::new(),
    }
}

fn read_bytes(path: &Path) -> Result<Option<Vec<u8>>, ReportError> {
    match fs::read(path) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(ReportError::io("read", path)(error)),
    }
}

/// Appends a run to a table, which is created if necessary.
///
/// # Errors
/// A table that is damaged or cannot be written.
pub fn append_run(
    path: &Path,
    problem: &str,
    revision: &str,
    digests: &HeldOutDigests,
    judged: &Judged,
) -> Result<(), ReportError> {
    let folder = path.parent().unwrap_or(path);
    fs::create_dir_all(folder).map_err(ReportError::io("create", folder))?;
    // Another process may finish another problem of the same paper.
    let _lock = lock(folder)?;

    let header = || write_texts([COLUMNS.map(str::to_owned).to_vec()].into_iter());
    let mut bytes = read_bytes(path)?.unwrap_or_else(header);
    let mut earlier = 0;
    for row in rows(path, &bytes, &COLUMNS)? {
        if row.text("problem")? == problem {
            earlier = row.value::<u32>("run")?.max(earlier);
        }
    }

    let run = (earlier + 1).to_string();
    let first = [problem, &run, revision, result_name(judged.result())].map(str::to_owned);
    let last = [
        digests.datasets.join(" "),
        digests.definition.clone(),
        digests.data.clone(),
        digests.measurements.clone(),
    ];
    let mut new_rows = Vec::new();
    for (role, findings) in [(GUARD, &judged.guards), ("test", &judged.tests)] {
        for finding in findings {
            for part in &finding.parts {
                new_rows.push([&first[..], &judged.fields(role, finding, part), &last].concat());
            }
        }
    }
    bytes.extend(write_texts(new_rows.into_iter()));
    replace_file(path, &bytes).map(drop)
}

/// Reads the runs of a table, oldest first; none if there is no table.
///
/// # Errors
/// An unreadable or damaged file, with the position of the error.
pub fn read_runs(path: &Path) -> Result<Vec<HeldOutRun>, ReportError> {
    let Some(bytes) = read_bytes(path)? else {
        return Ok(Vec::new());
    };
    let rows = rows(path, &bytes, &COLUMNS)?;
    let runs = rows.chunk_by(|a, b| agree(a, b, &["problem", "run"]));
    runs.map(run).collect()
}

fn agree(a: &Row<'_>, b: &Row<'_>, columns: &[&str]) -> bool {
    let is_same = |column: &&str| a.text(column).ok() == b.text(column).ok();
    columns.iter().all(is_same)
}

/// Reads the rows of one run.
fn run(rows: &[Row<'_>]) -> Result<HeldOutRun, ReportError> {
    let first = &rows[0];
    let text = |column: &str| first.text(column).map(str::to_owned);
    let result = first.decoded("result", |word| {
        let mut results = RESULTS.into_iter();
        let result = results.find(|result| result_name(*result) == word);
        result.ok_or_else(|| format!("`{word}` is no result"))
    })?;

    let datasets = first.text("datasets")?.split_whitespace();
    let tests = rows.chunk_by(|a, b| agree(a, b, &["claim", "test"]));
    Ok(HeldOutRun {
        problem: text("problem")?,
        revision: text("revision")?,
        result,
        digests: HeldOutDigests {
            definition: text("digest.definition")?,
            datasets: datasets.map(str::to_owned).collect(),
            data: text("digest.data")?,
            measurements: text("digest.measurements")?,
        },
        changed: [].into(),
        tests: tests.map(worst_group).collect::<Result<_, _>>()?,
    })
}

/// Summarises the rows of one test by the group in the worst state, and then with the smallest margin.
fn worst_group(rows: &[Row<'_>]) -> Result<HeldOutTest, ReportError> {
    let states = [PartState::Missed, PartState::Undecided, PartState::Met].map(PartState::name);
    let mut ranked = Vec::new();
    for row in rows {
        let rank = row.decoded("state", |word| {
            let rank = states.iter().position(|state| *state == word);
            rank.ok_or_else(|| format!("`{word}` is no state"))
        })?;
        ranked.push((rank, row.value::<f64>("margin")?, row));
    }
    ranked.sort_by(|a, b| a.0.cmp(&b.0).then(a.1.total_cmp(&b.1)));

    let (rank, _, row) = ranked[0];
    let text = |column: &str| row.text(column).map(str::to_owned);
    let alike = ranked.iter().filter(|(other, ..)| *other == rank).count();
    Ok(HeldOutTest {
        name: TestName {
            claim: text("claim")?,
            test: text("test")?,
        },
        is_guard: row.text("role")? == GUARD,
        state: text("state")?,
        group: text("group")?,
        groups: [alike, rows.len()],
        measured: text("measured")?,
        criterion: text("criterion")?,
        reason: text("reason")?,
    })
}
