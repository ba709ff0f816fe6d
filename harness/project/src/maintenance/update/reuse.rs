//! Finds the parts of a committed report that still hold under a changed manifest.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::claims::{self, Measurement};
use harness_core::manifest::{ExperimentSpec, Manifest, Selection};
use harness_core::{Axes, Cell, Size, grid};
use harness_report::Report;

/// The claim, test, group and control of a series of measurements.
type MeasurementSeries = (String, String, Axes, Option<String>);

/// The name under which a report stores a part.
#[derive(Clone, Debug, PartialEq)]
enum PartName {
    Measurements(MeasurementSeries),
    Figure(String),
    Table(String),
}

/// Numbers of a report that are computed together.
struct ReportPart {
    name: PartName,
    /// How the cells become numbers. Parts with equal reductions and equal cells have equal
    /// numbers.
    reduction: String,
    cells: Vec<Cell>,
}

/// The numbers that are kept, and the cells that all others need.
pub(crate) struct ReusePlan {
    /// The kept parts, under their current names.
    kept: Report,
    pub(super) needed: BTreeSet<Cell>,
    /// The cells of the tests, figures and tables that are new, changed or renamed.
    pub(crate) unmeasured: BTreeSet<Cell>,
}

impl ReusePlan {
    /// Compares `manifest` with the one that produced `report`. No result of a `stale` experiment is kept.
    pub(crate) fn new(
        (manifest, size): (&Manifest, Size),
        (earlier, report): (&Manifest, &Report),
        stale: &BTreeSet<String>,
    ) -> Self {
        let slug = &manifest.paper.slug;
        let planned: BTreeSet<Cell> = grid::cells(manifest, size).into_iter().collect();
        let is_valid = |cell: &Cell| !stale.contains(&*cell.experiment);
        let mut kept = Report::default();
        let mut needed = planned.clone();
        for row in &report.cells {
            let cell = row.cell(slug);
            if is_valid(&cell) && needed.remove(&cell) {
                kept.cells.push(row.clone());
            }
        }
        let missing = needed.clone();

        let mut measured: BTreeMap<MeasurementSeries, Vec<&Measurement>> = BTreeMap::new();
        for row in &report.measurements {
            measured.entry(series(row)).or_default().push(row);
        }
        let mut stored_parts: BTreeMap<(String, Vec<Cell>), Vec<PartName>> = BTreeMap::new();
        for part in parts(earlier, size) {
            let is_stored = match &part.name {
                PartName::Measurements(series) => measured.contains_key(series),
                PartName::Figure(stem) => report.figures.contains_key(stem),
                PartName::Table(stem) => report.tables.contains_key(stem),
            };
            if is_stored {
                stored_parts
                    .entry((part.reduction, part.cells))
                    .or_default()
                    .push(part.name);
            }
        }

        let mut unmeasured = BTreeSet::new();
        for part in parts(manifest, size) {
            let key = (part.reduction, part.cells);
            let is_complete = !key.1.iter().any(|cell| missing.contains(cell));
            let names = match stored_parts.get(&key) {
                Some(names) if is_complete => names.as_slice(),
                _ => &[],
            };
            if !names.contains(&part.name) {
                unmeasured.extend(key.1.iter().filter(|cell| planned.contains(cell)).cloned());
            }
            match (names.last(), part.name) {
                (Some(PartName::Measurements(from)), PartName::Measurements(to)) => {
                    let rows = measured[from].iter();
                    kept.measurements.extend(rows.map(|row| renamed(row, &to)));
                }
                (Some(PartName::Figure(from)), PartName::Figure(to)) => {
                    kept.figures.insert(to, report.figures[from].clone());
                }
                (Some(PartName::Table(from)), PartName::Table(to)) => {
                    kept.tables.insert(to, report.tables[from].clone());
                }
                _ => needed.extend(key.1.into_iter().filter(|cell| planned.contains(cell))),
            }
        }
        // A table of failed runs covers its whole experiment.
        for (stem, table) in &report.tables {
            let Some(spec) = stem
                .strip_suffix(".suspect")
                .and_then(|name| manifest.experiment(name))
            else {
                continue;
            };
            let all = cells(manifest, size, spec, grid::points(spec, size));
            if earlier.experiment(&spec.name) == Some(spec)
                && !all.iter().any(|cell| missing.contains(cell))
            {
                kept.tables.insert(stem.clone(), table.clone());
            } else {
                needed.extend(all.into_iter().filter(|cell| planned.contains(cell)));
            }
        }
        Self {
            kept,
            needed,
            unmeasured,
        }
    }

    /// Completes a report that was computed from the needed cells alone.
    pub(super) fn complete(self, slug: &str, mut report: Report) -> Report {
        let kept = self.kept.measurements.into_iter();
        let mut kept: BTreeMap<_, _> = kept
            .map(|row| ((series(&row), row.replicate), row))
            .collect();
        for row in &mut report.measurements {
            if let Some(earlier) = kept.remove(&(series(row), row.replicate)) {
                *row = earlier;
            }
        }
        report.figures.extend(self.kept.figures);
        report.tables.extend(self.kept.tables);
        let rows = self.kept.cells.into_iter().chain(report.cells);
        let rows: BTreeMap<Cell, _> = rows.map(|row| (row.cell(slug), row)).collect();
        report.cells = rows.into_values().collect();
        report
    }
}

fn series(row: &Measurement) -> MeasurementSeries {
    let row = row.clone();
    (row.claim, row.test, row.group, row.control)
}

fn renamed(row: &Measurement, to: &MeasurementSeries) -> Measurement {
    let (claim, test, group, control) = to.clone();
    Measurement {
        claim,
        test,
        group,
        control,
        ..row.clone()
    }
}

/// Returns every part of a manifest's report.
fn parts(manifest: &Manifest, size: Size) -> Vec<ReportPart> {
    let mut parts = Vec::new();
    for inputs in claims::inputs(manifest, size) {
        let experiment = manifest.experiment(&inputs.experiment);
        let cells = experiment.map(|experiment| cells(manifest, size, experiment, inputs.points));
        parts.push(ReportPart {
            name: PartName::Measurements((inputs.claim, inputs.test, inputs.group, inputs.control)),
            reduction: inputs.reduction,
            cells: cells.unwrap_or_default(),
        });
    }
    let selected = |experiment: &ExperimentSpec, select: &Selection| {
        let mut points = grid::points(experiment, size);
        points.retain(|point| select.takes(point));
        cells(manifest, size, experiment, points)
    };
    for experiment in &manifest.experiments {
        for figure in &experiment.figures {
            let others = figure.with.iter();
            let sources = std::iter::once(experiment)
                .chain(others.filter_map(|name| manifest.experiment(name)))
                .flat_map(|source| selected(source, &figure.select));
            let overlays: Vec<_> = figure.overlays.iter().map(|line| &line.metric).collect();
            let axes = (&figure.x, &figure.y, &figure.series, &figure.panels);
            parts.push(ReportPart {
                name: PartName::Figure(format!("{}-{}", experiment.name, figure.id)),
                reduction: format!("{axes:?} {overlays:?} {:?}", figure.with),
                cells: sources.collect(),
            });
        }
        for table in &experiment.tables {
            parts.push(ReportPart {
                name: PartName::Table(format!("{}-{}", experiment.name, table.id)),
                reduction: format!("{:?} {:?}", table.metrics, experiment.axis_names()),
                cells: selected(experiment, &table.select),
            });
        }
    }
    parts
}

/// Returns every replicate of some grid points.
fn cells(
    manifest: &Manifest,
    size: Size,
    experiment: &ExperimentSpec,
    points: Vec<Axes>,
) -> Vec<Cell> {
    let replicates = |axes: Axes| {
        (0..*experiment.replicates.at(size)).map(move |replicate| Cell {
            paper: manifest.paper.slug.as_str().into(),
            experiment: experiment.name.as_str().into(),
            axes: axes.clone(),
            replicate,
        })
    };
    points.into_iter().flat_map(replicates).collect()
}
