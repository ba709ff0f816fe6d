//! Lists the tests, figures and tables of a report, with the cells that each reads.

use harness_core::encoding::Encode as _;
use harness_core::final_value::Directions;
use harness_core::manifest::{ExperimentSpec, Manifest, Selection, TuningSpec};
use harness_core::tuning::Tuner;
use harness_core::{Axes, Size, grid};

/// The claim, test, group and control of a series of measurements.
pub(crate) type MeasurementSeries = (String, String, Axes, Option<String>);

/// The name under which a report stores a part.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum PartName {
    Measurements(MeasurementSeries),
    Figure(String),
    Table(String),
}

/// Numbers of a report that are computed together.
pub(crate) struct ReportPart<'a> {
    pub(crate) name: PartName,
    /// How the cells become numbers. Parts with equal reductions and equal cells have equal numbers.
    pub(crate) reduction: String,
    /// Its metrics whose higher values are better, which decides how it ranks a diverged run. This is apart from
    /// `reduction`, because committed digests contain that.
    pub(crate) maximised: Vec<String>,
    /// The experiments that it reads, each with the grid points of which it reads every replicate.
    pub(crate) sources: Vec<(&'a ExperimentSpec, Vec<Axes>)>,
}

/// Returns every part of a manifest's report.
pub(crate) fn parts(manifest: &Manifest, size: Size) -> Vec<ReportPart<'_>> {
    let mut parts = Vec::new();
    for inputs in manifest.inputs(size) {
        let experiment = manifest.experiment(&inputs.experiment);
        parts.push(ReportPart {
            name: PartName::Measurements((inputs.claim, inputs.test, inputs.group, inputs.control)),
            reduction: inputs.reduction,
            maximised: Vec::new(),
            sources: Vec::from_iter(experiment.map(|experiment| (experiment, inputs.points))),
        });
    }

    for experiment in &manifest.experiments {
        let directions = Directions::new(manifest, &experiment.name);
        for figure in &experiment.figures {
            let others = figure
                .with
                .iter()
                .filter_map(|name| manifest.experiment(name));
            let sources = std::iter::once(experiment)
                .chain(others)
                .map(|source| (source, selected_points(source, &figure.select, size)));
            let overlays: Vec<_> = figure.overlays.iter().map(|line| &line.metric).collect();
            let axes = (&figure.x, &figure.y, &figure.series, &figure.panels);
            let part = ReportPart {
                name: PartName::Figure(format!("{}-{}", experiment.name, figure.id)),
                reduction: format!(
                    "{} {} {}",
                    axes.encoded(),
                    overlays.encoded(),
                    figure.with.encoded()
                ),
                maximised: maximised(&directions, &[&figure.y]),
                sources: sources.collect(),
            };
            parts.push(with_tuning(part, manifest, size, |tuning| {
                tuning.free_in_figure(figure)
            }));
        }

        for table in &experiment.tables {
            let published = manifest.curve_of_table(table);
            let published = published.map(|curve| (&curve.data, &table.at).encoded());
            let part = ReportPart {
                name: PartName::Table(format!("{}-{}", experiment.name, table.id)),
                reduction: format!(
                    "{} {}{}",
                    table.metrics.encoded(),
                    experiment.axis_names().encoded(),
                    published.unwrap_or_default()
                ),
                maximised: maximised(&directions, &table.metrics),
                sources: vec![(experiment, selected_points(experiment, &table.select, size))],
            };
            parts.push(with_tuning(part, manifest, size, |tuning| {
                tuning.free_in_selection(&table.select)
            }));
        }

        if let Some(tuner) = Tuner::new(manifest, experiment, size) {
            let pools = tuner.all_pools(&manifest.claims);
            let metrics = tuner.reported_metrics(&manifest.claims);
            parts.push(ReportPart {
                name: PartName::Table(tuner.table_name()),
                reduction: metrics.join(" ") + &tuner.digest_text(&pools),
                maximised: maximised(&directions, &metrics),
                sources: vec![(experiment, pools.concat())],
            });
        }
    }
    parts
}

fn maximised(directions: &Directions<'_>, metrics: &[impl AsRef<str>]) -> Vec<String> {
    let metrics = metrics.iter().map(AsRef::<str>::as_ref);
    let maximised = metrics.filter(|metric| directions.is_maximised(metric));
    maximised.map(str::to_owned).collect()
}

/// Extends the reduction of a figure or table by the tuning of each experiment that it reads.
fn with_tuning<'a>(
    mut part: ReportPart<'a>,
    manifest: &Manifest,
    size: Size,
    free: impl Fn(&TuningSpec) -> Vec<String>,
) -> ReportPart<'a> {
    for (experiment, _) in &part.sources {
        if let Some(tuning) = manifest.tuning(&experiment.name) {
            part.reduction
                .extend([tuning.digest_text(size), free(tuning).encoded()]);
        }
    }
    part
}

fn selected_points(experiment: &ExperimentSpec, selection: &Selection, size: Size) -> Vec<Axes> {
    let mut points = grid::points(experiment, size);
    points.retain(|point| selection.takes(point));
    points
}
