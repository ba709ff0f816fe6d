//! The stability of verdicts under other root seeds.

use std::borrow::Borrow;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use harness_core::axes::Axes;
use harness_core::claims::{Finding, Measured, Measurement, PartState, RowKind, Verdict};
use harness_core::manifest::Manifest;
use harness_core::size::Size;
use harness_core::statistics::{Interval, binomial_interval};
use minijinja::{Value, context};

use crate::files::read_if_present;
use crate::kind::ReportKind;
use crate::results::Report;
use crate::tally::{SeedsByPaper, Tally};
use crate::templates;
use harness_formats::axes_text::{decode, encode};
use harness_formats::csv::{self, Audience, number, rows};
use harness_formats::error::ReportError;
use harness_formats::summaries::{Summary, TableRow, TableRows};
use harness_formats::{column, table};

/// The last column exists only in tables that have a row for it.
const COLUMNS: [&str; 7] = ["cells", "seed", "claim", "test", "group", "values", "audit"];

/// The prefix of a value in the column `cells` that belongs only to the claim of its row.
const OF_CLAIM: &str = "claim:";

/// The claims of one paper measured under several root seeds.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Stability {
    /// A digest of all claims' cells and of what the committed report measured in them. Only versions up to 0.15 wrote it.
    pub cells: String,
    /// The digest of each claim, by the index of the first seed under which it was measured with that digest, and its id.
    pub digests: BTreeMap<(usize, String), String>,
    /// The measurements and the tables of tuning under each seed. The measurements of controls are not kept, and
    /// versions up to 0.14 kept no tables.
    pub seeds: Vec<Report>,
}

/// The same claims evaluated under each seed.
#[derive(Clone, Debug)]
pub struct JudgedSeeds {
    /// The size at which they were measured.
    pub size: Size,
    /// As [`Stability::cells`].
    pub cells: String,
    /// As [`Stability::digests`].
    pub digests: BTreeMap<(usize, String), String>,
    findings: Vec<Vec<Finding>>,
}

/// The frequency with which other root seeds change a verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OtherSeeds {
    /// The number of seeds that change it.
    pub flips: usize,
    /// The number of seeds.
    pub seeds: usize,
    /// The size at which that was measured.
    pub size: Size,
}

impl OtherSeeds {
    /// Returns whether the verdict changes under more than 1 of 20 seeds.
    pub const fn is_fragile(&self) -> bool {
        self.flips * 20 > self.seeds
    }
}

/// The stability of one claim's verdict.
#[derive(Clone, Debug, PartialEq)]
pub struct Flips {
    /// The claim's id.
    pub claim: String,
    /// The verdict of the committed report.
    pub committed: Verdict,
    /// The frequency of changes.
    pub seeds: OtherSeeds,
    /// The 95 % confidence interval of the proportion of seeds that change it.
    pub interval: Interval,
    /// The part that most often crossed its criterion when the verdict changed, with the number of such seeds;
    /// `None` if no part did.
    pub worst: Option<(String, usize)>,
}

impl Flips {
    /// Counts the seeds whose verdict differs from the committed one, and finds the part that most
    /// often changes between met and not met under those seeds.
    fn new(committed: &Finding, per_seed: &[&Finding], size: Size) -> Self {
        let others: Vec<_> = per_seed
            .iter()
            .filter(|finding| finding.verdict != committed.verdict)
            .collect();

        let mut crossings: BTreeMap<(&str, &Axes), usize> = BTreeMap::new();
        for part in others.iter().flat_map(|finding| &finding.parts) {
            let was_met = committed
                .parts
                .iter()
                .find(|original| original.test == part.test && original.group == part.group)
                .is_some_and(|original| original.state == PartState::Met);
            if (part.state == PartState::Met) != was_met {
                *crossings.entry((&part.test, &part.group)).or_default() += 1;
            }
        }
        let worst = crossings.into_iter().max_by_key(|(_, count)| *count);

        Self {
            claim: committed.claim.clone(),
            committed: committed.verdict,
            seeds: OtherSeeds {
                flips: others.len(),
                seeds: per_seed.len(),
                size,
            },
            interval: binomial_interval(others.len(), per_seed.len(), 0.95),
            worst: worst.map(|((test, group), count)| {
                let space = if group.is_empty() { "" } else { " " };
                (format!("{test}{space}{group}"), count)
            }),
        }
    }

    /// Formats the count, as in `3 of 20`.
    pub fn words(&self) -> String {
        format!("{} of {}", self.seeds.flips, self.seeds.seeds)
    }
}

impl Stability {
    /// Reads `<slug>.csv`; `None` if there is none.
    ///
    /// # Errors
    /// An unreadable or corrupt file, with the position of the error.
    pub fn read(path: &Path) -> Result<Option<Self>, ReportError> {
        let Some(bytes) = read_if_present(path)? else {
            return Ok(None);
        };

        let mut stability = Self::default();
        let has_audit = csv::header(path, &bytes).is_ok_and(|names| names == COLUMNS);
        let columns = if has_audit {
            &COLUMNS[..]
        } else {
            &COLUMNS[..COLUMNS.len() - 1]
        };
        for row in rows(path, &bytes, columns)? {
            let seed: usize = row.value("seed")?;
            if seed == stability.seeds.len() {
                stability.seeds.push(Report::default());
            }
            if seed + 1 != stability.seeds.len() {
                return Err(row.damaged(format!("seed {seed} out of order")));
            }

            let claim = row.text("claim")?;
            let cells = row.text("cells")?;
            if let Some(digest) = cells.strip_prefix(OF_CLAIM) {
                let key = (seed, claim.to_owned());
                stability.digests.insert(key, digest.to_owned());
            } else if !cells.is_empty() {
                cells.clone_into(&mut stability.cells);
            }

            let test = row.text("test")?;
            let group = row.decoded("group", decode)?;
            let audit = if has_audit { row.text("audit")? } else { "" };
            if claim.is_empty() {
                let summary = TableRow {
                    axes: group,
                    metric: audit.to_owned(),
                    y: row.decoded("values", decode_summary)?,
                };
                add_row(&mut stability.seeds[seed].tables, test, summary);
                continue;
            }

            let kind = RowKind::parse(audit);
            for (position, word) in (0_u32..).zip(row.text("values")?.split(' ')) {
                let numbered = word
                    .split_once('=')
                    .and_then(|(number, word)| Some((number.parse().ok()?, word)));
                let (replicate, word) = numbered.unwrap_or((position, word));
                stability.seeds[seed].measurements.push(Measurement {
                    claim: claim.to_owned(),
                    test: test.to_owned(),
                    group: group.clone(),
                    kind: kind.clone(),
                    replicate,
                    value: decode_measured(word).map_err(|message| row.damaged(message))?,
                });
            }
        }
        Ok(Some(stability))
    }

    /// Returns the bytes of `<slug>.csv`: one row for each seed, test and group, with the values of all replicates
    /// in order, or as `REPLICATE=VALUE` after a gap. Only the first row of a claim has its digest in `cells`.
    ///
    /// A row without a claim belongs to the table of tuning that `test` names, and has its metric in `audit`.
    pub fn to_csv(&self) -> Vec<u8> {
        // Each line has its seed, and the fields from `claim` on.
        let mut lines: Vec<(u64, [String; 5])> = Vec::new();
        for (seed, report) in (0..).zip(&self.seeds) {
            let rows = report.measurements.iter();
            let rows: Vec<&Measurement> = rows.filter(|row| row.kind.affects_verdict()).collect();
            for replicates in rows.chunk_by(|a, b| a.is_same_part(b)) {
                let row = replicates[0];
                let (claim, test, audit) =
                    (row.claim.clone(), row.test.clone(), row.kind.to_string());
                let values = encode_replicates(replicates);
                lines.push((seed, [claim, test, encode(&row.group), values, audit]));
            }
            for (name, table) in &report.tables {
                for TableRow { axes, metric, y } in &table.rows {
                    let values = format!("{} {:?} {:?} {:?}", y.n, y.median, y.low, y.high);
                    lines.push((
                        seed,
                        [
                            String::new(),
                            name.clone(),
                            encode(axes),
                            values,
                            metric.clone(),
                        ],
                    ));
                }
            }
        }

        let mut unwritten = self.digests.clone();
        let mut of_table = Some(self.cells.clone());
        let digests = lines.iter().map(|(seed, [claim, ..])| {
            let of_claim = unwritten.remove(&(*seed as usize, claim.clone()));
            let of_claim = of_claim.map(|digest| format!("{OF_CLAIM}{digest}"));
            of_claim.or_else(|| of_table.take()).unwrap_or_default()
        });
        let digests: Vec<String> = digests.collect();
        let mut columns = vec![
            column("cells", digests.iter().map(String::as_str)),
            column("seed", lines.iter().map(|(seed, _)| *seed)),
        ];
        for (index, name) in COLUMNS[2..].iter().enumerate() {
            let fields = lines.iter().map(|(_, fields)| fields[index].as_str());
            columns.push(column(name, fields));
        }
        if lines.iter().all(|(_, [.., audit])| audit.is_empty()) {
            columns.pop();
        }
        csv::write([table(columns)], Audience::Report)
    }

    /// Evaluates the claims under each seed.
    pub fn judge(&self, manifest: &Manifest, kind: &dyn ReportKind, size: Size) -> JudgedSeeds {
        let seeds = self.seeds.iter();
        JudgedSeeds {
            size,
            cells: self.cells.clone(),
            digests: self.digests.clone(),
            findings: seeds.map(|it| it.findings(manifest, kind, size)).collect(),
        }
    }
}

/// Adds a row to the table with this name, which gains the row's axes.
fn add_row(tables: &mut BTreeMap<String, TableRows>, name: &str, row: TableRow) {
    let table = tables.entry(name.to_owned()).or_default();
    for axis in row.axes.names() {
        if let Err(index) = table.axes.binary_search_by(|it| it.as_str().cmp(axis)) {
            table.axes.insert(index, axis.to_owned());
        }
    }
    table.rows.push(row);
}

/// Parses the `values` of a table's row: its number of runs, its median and its range.
fn decode_summary(text: &str) -> Result<Summary, String> {
    let parse = || {
        let [n, median, low, high] = text.split(' ').collect::<Vec<_>>()[..] else {
            return None;
        };
        Some(Summary {
            n: n.parse().ok()?,
            median: median.parse().ok()?,
            low: low.parse().ok()?,
            high: high.parse().ok()?,
        })
    };
    parse().ok_or_else(|| format!("`{text}` is not a count and three numbers"))
}

impl JudgedSeeds {
    /// Returns a copy without the findings of these claims; `None` if no tested claim is left.
    pub fn without(&self, claims: &BTreeSet<String>) -> Option<Self> {
        let mut others = self.clone();
        for findings in &mut others.findings {
            findings.retain(|finding| !claims.contains(&finding.claim));
        }
        let mut findings = others.findings.iter().flatten();
        let is_tested = findings.any(|finding| finding.verdict != Verdict::Untested);
        is_tested.then_some(others)
    }

    /// Returns a claim's verdict under each seed.
    pub(crate) fn verdicts(&self, claim: &str) -> impl Iterator<Item = Verdict> {
        self.findings
            .iter()
            .flatten()
            .filter(move |finding| finding.claim == claim)
            .map(|finding| finding.verdict)
    }

    /// Names the seeds, as in `20 other seeds at size quick`.
    pub(crate) fn description(&self) -> String {
        let count = self.findings.len();
        let noun = if count == 1 { "seed" } else { "seeds" };
        format!("{count} other {noun} at size {}", self.size.word())
    }

    /// Counts how often each verdict differs from the committed one. Claims that are untested, or that
    /// gained a test since, are omitted.
    pub fn flips(&self, committed: &[impl Borrow<Finding>]) -> Vec<Flips> {
        let is_tested = |finding: &&Finding| finding.verdict != Verdict::Untested;
        let mut flips = Vec::new();
        for finding in committed.iter().map(Borrow::borrow).filter(is_tested) {
            let per_seed: Vec<&Finding> = self
                .findings
                .iter()
                .flatten()
                .filter(is_tested)
                .filter(|other| other.claim == finding.claim)
                .collect();
            if !per_seed.is_empty() {
                flips.push(Flips::new(finding, &per_seed, self.size));
            }
        }
        flips
    }
}

/// Encodes the replicates of one part as a field of the column `values`.
pub(crate) fn encode_replicates(rows: &[&Measurement]) -> String {
    let words: Vec<String> = (0..)
        .zip(rows)
        .map(|(position, row)| {
            let word = encode_measured(&row.value);
            if row.replicate == position {
                word
            } else {
                format!("{}={word}", row.replicate)
            }
        })
        .collect();
    words.join(" ")
}

/// Encodes a measurement as one word of the CSV file, without its reason.
fn encode_measured(value: &Measured) -> String {
    match value {
        Measured::Number(value) => number(*value),
        Measured::Worst(_) | Measured::OutOfBudget(_) => "worst".to_owned(),
        Measured::Absent(_) => "absent".to_owned(),
        Measured::Failed(_) | Measured::NotComputable(_) => "failed".to_owned(),
    }
}

/// Parses the output of [`encode_measured`].
pub(crate) fn decode_measured(word: &str) -> Result<Measured, String> {
    const REASON: &str = "under another seed";
    Ok(match word {
        "worst" => Measured::Worst(REASON.into()),
        "absent" => Measured::Absent(REASON.into()),
        "failed" => Measured::Failed(REASON.to_owned()),
        _ => {
            let number = word.parse();
            Measured::Number(number.map_err(|error| format!("`{word}`: {error}"))?)
        }
    })
}

/// One paper's section of the stability page.
#[derive(Debug)]
pub struct StabilityEntry<'a> {
    /// The paper.
    pub manifest: &'a Manifest,
    /// The claims that are tested.
    pub flips: Vec<Flips>,
    /// Whether cells or their numbers have changed since.
    pub is_out_of_date: bool,
}

/// Renders the stability page of one size.
///
/// # Errors
/// [`ReportError::Template`], which is a bug.
pub fn stability_page(
    size: Size,
    entries: &[StabilityEntry<'_>],
    seeds: &SeedsByPaper,
) -> Result<String, ReportError> {
    let papers = entries.iter().map(|entry| {
        let seeds = seeds.get(&entry.manifest.paper.slug);
        let claims = entry.flips.iter().map(|flips| {
            let Interval { low, high, .. } = flips.interval;
            let worst = flips.worst.as_ref();
            let tally =
                seeds.and_then(|seeds| Tally::of_claim(entry.manifest, seeds, &flips.claim));
            context! {
                id => &flips.claim,
                committed => flips.committed.name(),
                verdicts => tally.map(|tally| tally.signs()),
                flips => flips.words(),
                interval => format!("[{low:.2}, {high:.2}]"),
                worst => worst.map_or_else(String::new, |(part, n)| format!("{part}, under {n}")),
            }
        });
        context! {
            slug => &entry.manifest.paper.slug,
            first_seed => entry.manifest.paper.first_stability_seed,
            is_out_of_date => entry.is_out_of_date,
            claims => claims.collect::<Value>(),
        }
    });

    let page = context! { size => size.word(), papers => papers.collect::<Value>() };
    templates::render("stability.md", page)
}
