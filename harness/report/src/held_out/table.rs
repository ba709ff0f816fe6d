//! The table of a paper's held-out runs, with one row for each look, test and group. Rows are only ever appended.
//!
//! A rerun has the next number in `run`. A further look keeps the number, and repeats all rows of the look before it,
//! with more `replicates` in the tests that were undecided.
//!
//! In the first row of a look, the names in `datasets` are followed by a JSON object if the run has read other files.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use harness_core::claims::{Finding, Measured, Measurement, Part, PartState, Reason, Verdict};
use harness_core::manifest::{HeldOutDigests, HeldOutRun, HeldOutTest, LostReplicates, TestName};
use harness_formats::axes_text::encode;
use harness_formats::csv::{Row, number, rows, write_texts};
use harness_formats::error::ReportError;

use super::looks::Judged;
use super::result_name;
use crate::files::{lock, read_if_present, replace_file};
use crate::page::text;
use crate::stability::{decode_measured, encode_replicates};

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

/// Starts the sentence in `reason` that gives a run's `first_setting`. It is a stored format.
const FIRST_SETTING: &str = "The first run had ";

/// The words in `reason` that count the replicates with the worst value. They are a stored format.
const NO_NUMBER: &str = "replicates have no number";
const SUCH_AS: &str = ", such as: ";

const RESULTS: [Verdict; 4] = [
    Verdict::Reproduced,
    Verdict::NotReproduced,
    Verdict::Inconclusive,
    Verdict::Untested,
];

/// The fields that all rows of a run share.
#[derive(Clone, Debug)]
pub struct RunLabels {
    /// The problem's name.
    pub problem: String,
    /// The commit at which it runs.
    pub revision: String,
    /// The digests of its inputs.
    pub digests: HeldOutDigests,
    /// See [`HeldOutRun::files`].
    pub files: BTreeMap<String, String>,
    /// See [`HeldOutRun::first_setting`].
    pub first_setting: String,
}

impl Judged {
    /// Returns the digest that this look has in [`HeldOutRun::looks`].
    pub fn digest(&self) -> String {
        values_digest(self.parts().map(|(_, finding, part)| {
            let values = encode_replicates(&self.replicates(finding, part));
            [
                finding.claim.clone(),
                part.test.clone(),
                encode(&part.group),
                values,
            ]
        }))
    }

    /// Returns all parts, each with its role and its finding.
    fn parts(&self) -> impl Iterator<Item = (&'static str, &Finding, &Part)> {
        let guards = self.guards.iter().map(|finding| (GUARD, finding));
        let tests = self.tests.iter().map(|finding| ("test", finding));
        guards
            .chain(tests)
            .flat_map(|(role, finding)| finding.parts.iter().map(move |part| (role, finding, part)))
    }

    fn replicates(&self, finding: &Finding, part: &Part) -> Vec<&Measurement> {
        self.measurements
            .iter()
            .filter(|row| row.is_claim() && row.claim == finding.claim)
            .filter(|row| row.test == part.test && row.group == part.group)
            .collect()
    }

    /// Returns the fields from `role` to `values` of one part.
    fn fields(&self, role: &str, finding: &Finding, part: &Part, note: &str) -> Vec<String> {
        let replicates = self.replicates(finding, part);
        let reason = format!("{} {note}", reason(finding, part, &replicates));

        let manifest = &self.manifest;
        let measured = match manifest.claim(&finding.claim) {
            Some(claim) => text::measured_or_bound(manifest, claim, part, str::to_owned),
            None => text::measured(part),
        };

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
            measured,
            text::criterion(part),
            reason.trim().to_owned(),
            encode_replicates(&replicates),
        ]);
        fields
    }
}

/// Returns a digest of rows that each have a claim, a test, a group and its values. Their order has no effect.
fn values_digest(rows: impl Iterator<Item = [String; 4]>) -> String {
    let lines: BTreeSet<String> = rows.map(|fields| fields.join("\n") + "\n").collect();
    let text: String = lines.into_iter().collect();
    blake3::hash(text.as_bytes()).to_hex()[..16].to_owned()
}

/// Says why a part is undecided, and why replicates have the worst value, which refutes as a wrong number does.
fn reason(finding: &Finding, part: &Part, replicates: &[&Measurement]) -> String {
    let mut sentences = Vec::new();
    if part.state == PartState::Undecided && !finding.cause.is_empty() {
        sentences.push(finding.cause.clone());
    }

    let causes = replicates.iter().filter_map(|row| match &row.value {
        Measured::Worst(_) | Measured::OutOfBudget(_) => Some(row.value.reason()),
        _ => None,
    });
    if let Some(first) = causes.clone().next() {
        let (count, all) = (causes.count(), replicates.len());
        sentences.push(format!("{count} of {all} {NO_NUMBER}{SUCH_AS}{first}"));
    }
    sentences.join(". ")
}

/// Parses the text of [`reason`] into the finding's cause and the replicates without a number.
fn parse_reason(text: &str) -> (&str, Option<LostReplicates>) {
    let parse = || {
        let (start, end) = text.split_once(NO_NUMBER)?;
        let (cause, counts) = start.rsplit_once(". ").unwrap_or(("", start));
        let (count, all) = counts.trim_end().split_once(" of ")?;
        let lost = LostReplicates {
            count: count.parse().ok()?,
            all: all.parse().ok()?,
            first: Reason::parse(end.strip_prefix(SUCH_AS).unwrap_or(end)),
        };
        Some((cause, Some(lost)))
    };
    parse().unwrap_or((text, None))
}

/// Parses a table. The header is repeated if the tables of two branches were joined.
fn table_rows<'a>(path: &'a Path, bytes: &[u8]) -> Result<Vec<Row<'a>>, ReportError> {
    let mut rows = rows(path, bytes, &COLUMNS)?;
    rows.retain(|row| row.text("run").ok() != Some("run"));
    Ok(rows)
}

/// Appends a look to a table, which is created if necessary. Look 1 starts a new run of the problem, and a further one
/// continues its latest run.
///
/// # Errors
/// A table that is damaged or cannot be written.
pub fn append_look(
    path: &Path,
    labels: &RunLabels,
    look: u32,
    judged: &Judged,
) -> Result<(), ReportError> {
    let RunLabels {
        problem,
        revision,
        digests,
        files,
        first_setting,
    } = labels;
    let folder = path.parent().unwrap_or(path);
    fs::create_dir_all(folder).map_err(ReportError::io("create", folder))?;
    // Another process may finish another problem of the same paper.
    let _lock = lock(folder)?;

    let header = || write_texts([COLUMNS]);
    let mut bytes = read_if_present(path)?.unwrap_or_else(header);
    let mut earlier = 0;
    for row in table_rows(path, &bytes)? {
        if row.text("problem")? == problem.as_str() {
            earlier = row.value::<u32>("run")?.max(earlier);
        }
    }

    let run = (earlier + u32::from(look == 1)).to_string();
    let result = result_name(judged.result()).to_owned();
    let first = [problem.clone(), run, revision.clone(), result];
    let mut inputs = digests.datasets.clone();
    inputs.extend((!files.is_empty()).then(|| serde_json::json!(files).to_string()));
    let mut inputs = Some(inputs.join(" "));
    let last = [
        digests.definition.clone(),
        digests.data.clone(),
        digests.measurements.clone(),
    ];
    let note = match first_setting.as_str() {
        "" => String::new(),
        setting => format!("{FIRST_SETTING}{setting}"),
    };
    bytes.extend(write_texts(judged.parts().map(|(role, finding, part)| {
        let datasets = inputs.take().unwrap_or_else(|| digests.datasets.join(" "));
        [
            &first[..],
            &judged.fields(role, finding, part, &note),
            &[datasets],
            &last,
        ]
        .concat()
    })));
    replace_file(path, &bytes).map(drop)
}

/// Reads the runs of a table, oldest first; none if there is no table.
///
/// # Errors
/// An unreadable or damaged file, with the position of the error.
pub fn read_runs(path: &Path) -> Result<Vec<HeldOutRun>, ReportError> {
    let Some(bytes) = read_if_present(path)? else {
        return Ok(Vec::new());
    };
    let rows = table_rows(path, &bytes)?;

    // Each run has its number, and the replicates of its latest look.
    let mut runs: Vec<(HeldOutRun, u32, u64)> = Vec::new();
    for rows in looks(&rows) {
        let mut look = run(rows)?;
        let number: u32 = rows[0].value("run")?;
        let replicates = rows.iter().map(|row| row.value::<u64>("replicates"));
        let replicates = replicates.sum::<Result<u64, _>>()?;

        let same_run = runs.iter_mut().rfind(|(run, other, _)| {
            run.problem == look.problem && *other == number && run.digests == look.digests
        });
        match same_run {
            // Two branches, or two processes, have taken the same look.
            Some((run, ..)) if run.looks.contains(&look.looks[0]) => {}
            Some((run, _, before)) if replicates > *before => {
                run.looks.append(&mut look.looks);
                run.files.append(&mut look.files);
                (run.result, run.tests, *before) = (look.result, look.tests, replicates);
            }
            _ => runs.push((look, number, replicates)),
        }
    }
    Ok(runs.into_iter().map(|(run, ..)| run).collect())
}

/// Splits a table into looks. One ends with its run, or where a test's group is repeated.
fn looks<'r, 'a>(mut rows: &'r [Row<'a>]) -> Vec<&'r [Row<'a>]> {
    let mut looks = Vec::new();
    while let [first, others @ ..] = rows {
        let belongs = |row: &&Row<'_>| {
            agree(first, row, &["problem", "run", "revision"])
                && !agree(first, row, &["claim", "test", "group"])
        };
        let (look, rest) = rows.split_at(1 + others.iter().take_while(belongs).count());
        looks.push(look);
        rows = rest;
    }
    looks
}

fn agree(a: &Row<'_>, b: &Row<'_>, columns: &[&str]) -> bool {
    let is_same = |column: &&str| a.text(column).ok() == b.text(column).ok();
    columns.iter().all(is_same)
}

/// Reads the rows of one look as a run.
fn run(rows: &[Row<'_>]) -> Result<HeldOutRun, ReportError> {
    let first = &rows[0];
    let text = |column: &str| first.text(column).map(str::to_owned);
    let result = first.decoded("result", |word| {
        let mut results = RESULTS.into_iter();
        let result = results.find(|result| result_name(*result) == word);
        result.ok_or_else(|| format!("`{word}` is no result"))
    })?;

    let values = rows.iter().map(|row| {
        let columns = ["claim", "test", "group", "values"];
        columns.map(|column| row.text(column).unwrap_or_default().to_owned())
    });
    let (datasets, files) = first.decoded("datasets", split_inputs)?;
    let tests = rows.chunk_by(|a, b| agree(a, b, &["claim", "test"]));
    Ok(HeldOutRun {
        problem: text("problem")?,
        revision: text("revision")?,
        result,
        looks: vec![values_digest(values)],
        first_setting: split_reason(first)?.1.to_owned(),
        digests: HeldOutDigests {
            definition: text("digest.definition")?,
            datasets,
            data: text("digest.data")?,
            measurements: text("digest.measurements")?,
        },
        files,
        changed: [].into(),
        tests: tests.map(worst_group).collect::<Result<_, _>>()?,
    })
}

/// Parses a field of `datasets` into the names of datasets, and the digests of other files.
fn split_inputs(text: &str) -> Result<(Vec<String>, BTreeMap<String, String>), String> {
    let (names, files) = text.find('{').map_or((text, "{}"), |at| text.split_at(at));
    let files = serde_json::from_str(files).map_err(|error| error.to_string())?;
    Ok((names.split_whitespace().map(str::to_owned).collect(), files))
}

/// Returns a row's own reason, and its run's `first_setting`.
fn split_reason<'r>(row: &'r Row<'_>) -> Result<(&'r str, &'r str), ReportError> {
    let text = row.text("reason")?;
    let (reason, setting) = text.split_once(FIRST_SETTING).unwrap_or((text, ""));
    Ok((reason.trim_end(), setting))
}

/// Parses a field of `values`. The worst value becomes NaN.
fn replicate_numbers(text: &str) -> Result<Vec<f64>, String> {
    let mut numbers = Vec::new();
    for word in text.split_whitespace() {
        match decode_measured(word.split_once('=').map_or(word, |(_, value)| value))? {
            Measured::Number(number) => numbers.push(number),
            Measured::Worst(_) => numbers.push(f64::NAN),
            _ => {}
        }
    }
    Ok(numbers)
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
    let (cause, lost) = parse_reason(split_reason(row)?.0);
    let replicates = row.value("replicates")?;
    let is_undecidable = states[rank] == PartState::Undecided.name()
        && HeldOutTest::stays_undecided(cause, replicates);

    let values = row.decoded("values", replicate_numbers)?;
    let range = [f64::min, f64::max].map(|end| values.iter().copied().fold(f64::NAN, end));
    Ok(HeldOutTest {
        name: TestName {
            claim: text("claim")?,
            test: text("test")?,
        },
        is_guard: row.text("role")? == GUARD,
        state: text("state")?,
        group: text("group")?,
        groups: [alike, rows.len()],
        replicates,
        estimate: [
            row.value("estimate")?,
            row.value("low")?,
            row.value("high")?,
        ],
        range,
        has_worst: values.iter().any(|value| value.is_nan()),
        measured: text("measured")?,
        criterion: text("criterion")?,
        cause: cause.to_owned(),
        lost,
        is_undecidable,
    })
}
