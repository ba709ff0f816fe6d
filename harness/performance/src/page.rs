//! The performance report, a pure function of its data files and the papers' notes.

use std::collections::BTreeSet;
use std::path::Path;

use serde::Serialize;

use crate::PerformanceError;
use crate::chart::Chart;
use crate::history::Row;
pub use crate::input::Input;
use crate::instructions::{ALLOWED_GROWTH, Counts};
use crate::kernels::{self, BenchmarkGroup, group_and_name};
use crate::limits::{Limits, MACHINE};
use crate::notes::{self, RenderedNote};
use crate::origin::{self, Origin};
use crate::regression::Regression;
use crate::revisions;
use crate::seconds::ExperimentSeconds;
use crate::summary::Summary;
use crate::template;
use crate::trend::Trend;

/// The file names and templates of the front page and its subpages.
const PAGES: [(&str, &str); 4] = [
    ("README.md", include_str!("../templates/README.md.j2")),
    ("kernels.md", include_str!("../templates/kernels.md.j2")),
    (
        "regressions.md",
        include_str!("../templates/regressions.md.j2"),
    ),
    ("times.md", include_str!("../templates/times.md.j2")),
];

/// The rendered report with the origins of its measurements.
#[derive(Debug)]
pub struct Report {
    /// The name and text of each page.
    pub files: Vec<(&'static str, String)>,
    /// The charts that the pages show.
    pub charts: Vec<Chart>,
    /// Pairs of a paper or crate and an origin of its measurements.
    pub origins: BTreeSet<(String, Origin)>,
}

#[derive(Serialize)]
struct TemplateData<'a> {
    point: Option<&'a Row>,
    summary: &'a Summary<'a>,
    has_overview: bool,
    slower_times: Vec<Regression<'a>>,
    higher_counts: Vec<Regression<'a>>,
    /// The allowed growth of an instruction count in per cent.
    growth: f64,
    machine: Vec<[String; 2]>,
    machine_measured: String,
    machine_cpu: &'a str,
    groups: Vec<BenchmarkGroup<'a>>,
    notes: Vec<String>,
    seconds: &'a [ExperimentSeconds],
    instructions: &'a Counts,
    has_trend: bool,
}

/// Renders the pages and charts, with the trend, timings of releases and known slowdowns in `folder`. The front page
/// opens with a row for each of the `core` papers. The machine's limits all come from one processor.
///
/// # Errors
/// Fails if a file is malformed, or a note is not a valid template.
pub fn render_folder(
    input: &Input<'_>,
    folder: &Path,
    core: &[&str],
) -> Result<Report, PerformanceError> {
    let timings = revisions::read(folder)?;
    let histories = &revisions::histories(&timings);
    let summary = &Summary::read(input, folder, core, histories)?;
    let trend = Trend::read(folder)?;

    let rows = kernels::newest(input.history.rows().iter());
    let point = kernels::main_processor(&rows);
    let on_main = point.map_or_else(Vec::new, |main| {
        kernels::newest_on(input.history, &main.cpu)
    });
    // The notes compare timings, so they prefer those of one processor.
    let notes = notes::render_notes(input.notes, &[&rows[..], &on_main].concat())?;

    let is_machine_benchmark = |row: &&Row| row.bench.starts_with(MACHINE);
    let (peaks, kernels): (Vec<&Row>, Vec<&Row>) = rows.into_iter().partition(is_machine_benchmark);
    let calibrated = kernels::main_processor(&peaks);
    let peaks = calibrated.map_or_else(Vec::new, |row| kernels::newest_on(input.history, &row.cpu));
    let machine_rows = peaks.iter().copied().filter(is_machine_benchmark);
    let limits = Limits::of(machine_rows.clone());
    let machine_origins = machine_rows.map(|row| Origin::new(&row.date, &row.revision));

    let origins = origins_by_subject(input, &notes, &kernels);
    let overview = revisions::overview(histories, core);
    let values = TemplateData {
        point,
        summary,
        has_overview: overview.is_some(),
        slower_times: revisions::regressions(histories),
        higher_counts: trend.regressions(),
        growth: 100.0 * ALLOWED_GROWTH,
        machine: kernels::machine(&limits),
        machine_cpu: calibrated.map_or("", |row| &row.cpu),
        machine_measured: origin::list(&machine_origins.collect()),
        groups: kernels::groups(input.history, &kernels),
        notes: notes.into_iter().map(|note| note.text).collect(),
        seconds: input.seconds,
        instructions: input.instructions,
        has_trend: trend.chart().is_some(),
    };

    let mut files = Vec::new();
    for (name, text) in PAGES {
        files.push((name, template::render(Path::new(name), text, &values)?));
    }

    let mut charts = revisions::paper_charts(histories);
    charts.extend(overview.into_iter().chain(trend.chart()));
    Ok(Report {
        files,
        charts,
        origins,
    })
}

/// Pairs each paper or crate with the origins of its measurements.
fn origins_by_subject(
    input: &Input<'_>,
    notes: &[RenderedNote],
    kernels: &[&Row],
) -> BTreeSet<(String, Origin)> {
    let mut origins = BTreeSet::new();
    for note in notes {
        for origin in &note.origins {
            origins.insert((note.subject.clone(), origin.clone()));
        }
    }
    for row in kernels {
        let (group, _) = group_and_name(row);
        origins.insert((group.to_owned(), Origin::new(&row.date, &row.revision)));
    }
    for row in input.seconds {
        origins.insert((row.paper.clone(), Origin::new(&row.date, &row.revision)));
    }
    for row in input.peers {
        origins.insert((row.paper.clone(), Origin::new(&row.date, &row.revision)));
    }
    origins
}
