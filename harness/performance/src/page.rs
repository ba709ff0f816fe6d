//! The performance report, a pure function of its data files and the papers' notes.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use minijinja::value::Serde;
use serde::Serialize;

use crate::PerformanceError;
use crate::change::Change;
use crate::estimates::Interval;
use crate::history::{History, Row};
use crate::instructions::{ALLOWED_GROWTH, Counts};
use crate::limits::{Limits, MACHINE, Reached};
use crate::notes::{self, Note};
use crate::origin::{self, Origin};
use crate::peers::PeerTime;
use crate::quantity;
use crate::seconds::ExperimentSeconds;
use crate::template::{environment, template_error};
use crate::trend::{Trend, TrendPoint};

/// The page's file name in the performance report's directory.
pub const PAGE_FILE: &str = "README.md";

/// The file names and templates of the front page and its subpages.
const PAGES: [(&str, &str); 5] = [
    (PAGE_FILE, include_str!("../templates/README.md.j2")),
    ("kernels.md", include_str!("../templates/kernels.md.j2")),
    (
        "instructions.md",
        include_str!("../templates/instructions.md.j2"),
    ),
    ("times.md", include_str!("../templates/times.md.j2")),
    ("notes.md", include_str!("../templates/notes.md.j2")),
];

/// The inputs of the page.
#[derive(Clone, Debug)]
pub struct Input<'a> {
    /// The benchmark history.
    pub history: &'a History,
    /// The committed instruction counts.
    pub instructions: &'a Counts,
    /// The papers' notes.
    pub notes: &'a [Note],
    /// The running time of each experiment.
    pub seconds: &'a [ExperimentSeconds],
    /// Timings of the same work in other programs.
    pub peers: &'a [PeerTime],
    /// Unused: the history's runs are unpaired, so no difference is flagged.
    pub bar: f64,
}

/// The rendered page with the origins of its measurements.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Page {
    /// The Markdown text.
    pub text: String,
    /// Pairs of a paper or crate and an origin of its measurements.
    pub origins: BTreeSet<(String, Origin)>,
}

/// The rendered report with the origins of its measurements.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Report {
    /// The name and text of each page and chart.
    pub files: Vec<(&'static str, String)>,
    /// Pairs of a paper or crate and an origin of its measurements.
    pub origins: BTreeSet<(String, Origin)>,
}

#[derive(Serialize)]
struct TemplateData<'a> {
    point: Option<&'a Row>,
    baseline: Option<&'a str>,
    /// The allowed growth of an instruction count in per cent.
    growth: f64,
    machine: Vec<[String; 2]>,
    machine_measured: String,
    groups: Vec<BenchmarkGroup<'a>>,
    notes: Vec<String>,
    seconds: &'a [ExperimentSeconds],
    optimised: Vec<&'a PeerTime>,
    optimised_measured: String,
    plain: Vec<&'a PeerTime>,
    instructions: &'a Counts,
    trend: Vec<TrendPoint<'a>>,
}

/// The benchmarks of a crate that were measured together.
#[derive(Serialize)]
struct BenchmarkGroup<'a> {
    name: &'a str,
    measured: String,
    rows: Vec<Kernel<'a>>,
}

#[derive(Serialize)]
struct Kernel<'a> {
    name: &'a str,
    median: Interval,
    elements: u64,
    reached: Reached,
    change: String,
}

/// Renders all pages as one text, without the trend.
///
/// # Errors
/// Fails if a note is not a valid template.
pub fn render(input: &Input<'_>) -> Result<Page, PerformanceError> {
    let Report { files, origins } = render_report(input, &Trend::default())?;
    let texts: Vec<String> = files.into_iter().map(|(_, text)| text).collect();
    let text = texts.join("\n");
    Ok(Page { text, origins })
}

/// Renders the front page, its chart and the subpages.
///
/// # Errors
/// Fails if a note is not a valid template.
pub fn render_report(input: &Input<'_>, trend: &Trend) -> Result<Report, PerformanceError> {
    let last = input.history.rows().last();
    let rows = last.map_or_else(Vec::new, |last| newest_rows(input.history, last));
    let baseline = last.and_then(|last| input.history.last_saved(&last.cpu, &last.point));
    let limits = Limits::of(rows.iter().copied());
    let notes = notes::render_notes(input.notes, &rows)?;
    let is_machine_benchmark = |row: &&Row| row.bench.starts_with(MACHINE);
    let (machine_rows, kernels): (Vec<&Row>, Vec<&Row>) =
        rows.into_iter().partition(is_machine_benchmark);
    let machine_rows = machine_rows.iter();
    let machine_origins = machine_rows.map(|row| Origin::new(&row.date, &row.revision));
    let mut origins = BTreeSet::new();
    for (note, rendered) in input.notes.iter().zip(&notes) {
        let subject = |origin: &Origin| (note.subject().to_owned(), origin.clone());
        origins.extend(rendered.origins.iter().map(subject));
    }
    let mut add = |subject: &str, date: &str, revision: &str| {
        origins.insert((subject.to_owned(), Origin::new(date, revision)));
    };
    for row in &kernels {
        add(group_and_name(row).0, &row.date, &row.revision);
    }
    for row in input.seconds {
        add(&row.paper, &row.date, &row.revision);
    }
    for row in input.peers {
        add(&row.paper, &row.date, &row.revision);
    }
    let peers = input.peers.iter();
    let (plain, optimised): (Vec<_>, Vec<_>) = peers.partition(|row| row.is_plain());
    let optimised_origins = optimised.iter();
    let optimised_origins = optimised_origins.map(|row| Origin::new(&row.date, &row.revision));
    let values = TemplateData {
        point: last,
        baseline,
        growth: 100.0 * ALLOWED_GROWTH,
        machine: machine(&limits),
        machine_measured: origin::list(&machine_origins.collect()),
        groups: groups(input, &kernels, &limits, baseline),
        notes: notes.into_iter().map(|note| note.text).collect(),
        seconds: input.seconds,
        optimised_measured: origin::list(&optimised_origins.collect()),
        optimised,
        plain,
        instructions: input.instructions,
        trend: trend.steps(),
    };
    let mut files = Vec::new();
    for (name, template) in PAGES {
        let path = Path::new(name);
        let text = environment(path)?.render_str(template, Serde(&values));
        files.push((name, text.map_err(|error| template_error(path, &error))?));
    }
    files.extend(trend.chart()?.map(|svg| ("trend.svg", svg)));
    Ok(Report { files, origins })
}

/// Returns the newest row of each benchmark in the last point or its baseline.
fn newest_rows<'a>(history: &'a History, last: &'a Row) -> Vec<&'a Row> {
    let baseline = history.last_saved(&last.cpu, &last.point);
    let mut benches: BTreeSet<&str> = BTreeSet::new();
    for name in [Some(last.point.as_str()), baseline].into_iter().flatten() {
        benches.extend(history.point(name, &last.cpu).map(|row| row.bench.as_str()));
    }
    let newest = |bench: &&str| {
        let is_match = |row: &&Row| row.cpu == last.cpu && row.bench == *bench;
        history.rows().iter().rfind(is_match)
    };
    benches.iter().filter_map(newest).collect()
}

fn machine(limits: &Limits<'_>) -> Vec<[String; 2]> {
    let triads = limits.bandwidth.iter().map(|(size, rate)| {
        let label = format!("triad over {}", quantity::bytes(*size));
        [label, quantity::rate(*rate, "B")]
    });
    let others = [
        ("operations/multiply-add-f64", "multiply and add, f64"),
        ("operations/multiply-add-f32", "multiply and add, f32"),
        ("operations/fused-f64", "FMA, f64 (for reference)"),
        ("operations/fused-f32", "FMA, f32 (for reference)"),
        ("functions/exp", "one exp"),
        ("functions/tanh", "one tanh"),
    ];
    let others = others.into_iter().filter_map(|(name, label)| {
        let rate = *limits.rates.get(name)?;
        let measured = if name.starts_with("functions/") {
            quantity::time(1.0 / rate)
        } else {
            quantity::rate(rate, "flop")
        };
        Some([label.to_owned(), measured])
    });
    triads.chain(others).collect()
}

/// Splits a benchmark's name into its crate and the rest.
fn group_and_name(row: &Row) -> (&str, &str) {
    row.bench.split_once('/').unwrap_or(("other", &row.bench))
}

fn groups<'a>(
    input: &Input<'_>,
    rows: &[&'a Row],
    limits: &Limits<'_>,
    baseline: Option<&str>,
) -> Vec<BenchmarkGroup<'a>> {
    let mut groups: BTreeMap<(&str, Origin), Vec<Kernel<'_>>> = BTreeMap::new();
    for row in rows {
        let (group, name) = group_and_name(row);
        let change = baseline.filter(|point| *point != row.point).map(|point| {
            let mut rows = input.history.point(point, &row.cpu);
            match rows.find(|before| before.bench == row.bench) {
                Some(before) => {
                    quantity::percent(Change::between(before.median(), row.median()).value)
                }
                None => "new".to_owned(),
            }
        });
        let key = (group, Origin::new(&row.date, &row.revision));
        groups.entry(key).or_default().push(Kernel {
            name,
            median: row.median(),
            elements: row.elements,
            reached: limits.reached(row).unwrap_or_default(),
            change: change.unwrap_or_default(),
        });
    }
    let groups = groups
        .into_iter()
        .map(|((name, origin), rows)| BenchmarkGroup {
            name,
            measured: origin.to_string(),
            rows,
        });
    groups.collect()
}
