//! Reduces runs to the data of a report.

use harness_core::claims::Measurement;
use harness_core::manifest::Manifest;
use harness_core::run::RunTable;
use harness_core::size::Size;
use harness_core::timing::Rounds;
use harness_formats::claims::ordered;
use harness_formats::outcomes::CellRow;
use harness_formats::reduce::ExperimentRuns;

use crate::kind::ReportKind;
use crate::results::{Report, file_stem};

/// Reduces the runs of a paper to what its report shows. Pure; the order of runs and measurements
/// does not matter.
///
/// Figures and tables read the manifest's grid, without the cells that only controls read. A run has the
/// worst value after it diverges; skipped and failed runs have no numbers.
pub fn collect(
    manifest: &Manifest,
    kind: &dyn ReportKind,
    size: Size,
    table: &RunTable,
    measurements: Vec<Measurement>,
) -> Report {
    let mut report = Report {
        measurements: ordered(manifest, measurements),
        cells: table
            .runs()
            .iter()
            .filter(|run| run.cell.paper == manifest.paper.slug)
            .map(CellRow::of)
            .collect(),
        ..Report::default()
    };

    let sources: Vec<ExperimentRuns<'_>> = manifest
        .experiments
        .iter()
        .map(|experiment| ExperimentRuns::new(manifest, experiment, size, table))
        .collect();
    for source in &sources {
        let experiment = source.experiment;
        // With one replicate, the spread of the times is that of the rounds.
        let rounds = Rounds::of(experiment, size, table);
        let rounds = rounds.as_ref();
        let timed = rounds.map(|it| ExperimentRuns::new(manifest, &it.experiment, size, &it.runs));
        let reader = |has_times: bool| timed.as_ref().filter(|_| has_times).unwrap_or(source);

        for figure in &experiment.figures {
            // A figure may show other experiments, too.
            let others = figure
                .with
                .iter()
                .filter_map(|name| sources.iter().find(|other| other.experiment.name == *name));
            let rows = std::iter::once(reader(experiment.draws_time(figure)))
                .chain(others)
                .flat_map(|source| source.figure(figure));
            let stem = file_stem(&experiment.name, &figure.id);
            report.figures.insert(stem, rows.collect());
        }
        for spec in &experiment.tables {
            let stem = file_stem(&experiment.name, &spec.id);
            let has_times = spec.metrics.iter().any(|metric| experiment.is_time(metric));
            let rows = match manifest.curve_of_table(spec) {
                Some(curve) => source.published_table(spec, &curve.data),
                None => reader(has_times).table(spec),
            };
            report.tables.insert(stem, rows);
        }
    }

    report.bands = crate::published::collect(manifest, size, &sources);
    crate::tuning::collect(manifest, size, table, &mut report);
    crate::own_data::comparison::collect(manifest, size, table, &mut report);
    crate::suspect::collect(manifest, size, &sources, &mut report);
    kind.collect(manifest, size, table, &mut report);
    report
}
