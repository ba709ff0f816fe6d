//! Finds the parts of a committed report that still hold under a changed manifest.
//!
//! A full-size run can take hours, and a clone has its report but not its cached cells. A report holds only reduced
//! numbers, from which no other number can be computed. The unit of reuse is therefore a part: one series of
//! measurements, one figure or one table. A part that cannot be kept needs all of its cells again.
//!
//! The updated report must equal that of a whole run. Parts are matched by their reduction and their cells, because a
//! name can stay while its test changes, and the reverse. Every manifest key that changes a part's numbers must
//! therefore enter [`ReportPart::reduction`]. Changes of the code are not visible here, so the caller names the
//! experiments that they affect. See "Keep the reports current" in `CONTRIBUTING.md`.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::claims::{Measurement, RowKind};
use harness_core::final_value::Directions;
use harness_core::manifest::{ExperimentSpec, Manifest};
use harness_core::tuning::{FIRST_PILOT, Tuner};
use harness_core::{Axes, Cell, Size, grid};
use harness_formats::claims::ordered;
use harness_report::{BandRow, CurveCells, Report};

use super::committed::CommittedReport;
use crate::records::parts::{MeasurementSeries, PartName, ReportPart, parts};

/// The reduction and the cells of a part. Parts with equal keys have equal numbers.
type PartKey = (String, Vec<Cell>);

/// A part of a report, with what decides whether its numbers can be kept.
#[derive(PartialEq)]
struct KeyedPart {
    name: PartName,
    key: PartKey,
    /// Whether the committed results of all its cells still hold.
    is_reusable: bool,
    /// Whether any of its cells runs at this size.
    has_cells: bool,
}

/// The numbers that are kept, and the cells that all others need.
pub(super) struct ReusePlan {
    size: Size,
    /// The tests of which every row is kept, including those of their targets and audits, each with its claim.
    whole_tests: BTreeSet<(String, String)>,
    /// The kept parts, under their current names.
    kept: Report,
    /// The tables that the committed report lacks, and that the needed cells would fill only in part.
    omitted: Vec<String>,
    /// The published curves whose bands are computed from the needed cells.
    measured_curves: BTreeSet<String>,
    pub(super) needed: BTreeSet<Cell>,
    /// The claims whose own numbers are measured again.
    pub(super) remeasured: BTreeSet<String>,
}

impl ReusePlan {
    /// Compares a manifest with that of a committed report. No result of a `stale` experiment is kept.
    pub(super) fn new(
        manifest: &Manifest,
        size: Size,
        committed: &CommittedReport,
        stale: &BTreeSet<String>,
    ) -> Self {
        let planned: BTreeSet<Cell> = grid::cells(manifest, size).into_iter().collect();
        // A cell's digest covers the scalars of its targets.
        let mut stale = stale.clone();
        for spec in &manifest.experiments {
            let earlier = committed.manifest.experiment(&spec.name);
            if earlier.is_some_and(|it| it.targets != spec.targets) {
                stale.insert(spec.name.clone());
            }
        }

        let mut kept = Report::default();
        let mut missing = planned.clone();
        for row in &committed.report.cells {
            if !stale.contains(&row.experiment) && missing.remove(&row.cell(&manifest.paper.slug)) {
                kept.cells.push(row.clone());
            }
        }

        let mut plan = Self {
            size,
            whole_tests: BTreeSet::new(),
            kept,
            omitted: Vec::new(),
            measured_curves: BTreeSet::new(),
            needed: missing.clone(),
            remeasured: BTreeSet::new(),
        };
        // A part without cells at this size costs nothing to measure again.
        let is_reusable = |part: &ReportPart<'_>, cells: &[Cell]| {
            let mut sources = part.sources.iter();
            !sources.any(|(spec, _)| stale.contains(&spec.name))
                && !cells.iter().any(|cell| missing.contains(cell))
                && cells.iter().any(|cell| planned.contains(cell))
        };
        let keyed = |source| -> Vec<KeyedPart> {
            let parts = parts(source, size).into_iter().map(|part| {
                let key = key(manifest, size, &part);
                KeyedPart {
                    is_reusable: is_reusable(&part, &key.1),
                    has_cells: key.1.iter().any(|cell| planned.contains(cell)),
                    name: part.name,
                    key,
                }
            });
            parts.collect()
        };
        let (before, now) = (keyed(&committed.manifest), keyed(manifest));

        plan.keep_whole_tests(manifest, committed, &before, &now);
        plan.keep_parts(committed, &before, now);
        plan.keep_tables_of_failed_runs(manifest, committed, &missing);
        plan.keep_tables_of_candidates(manifest, committed);
        plan.keep_bands(manifest, committed, &planned, &missing);
        plan.needed.retain(|cell| planned.contains(cell));
        plan
    }

    /// Keeps the band of each published curve whose cells and positions are the same. A figure keeps the result of
    /// version 0.16 unless it has changed, or all its cells run anyway.
    fn keep_bands(
        &mut self,
        manifest: &Manifest,
        committed: &CommittedReport,
        planned: &BTreeSet<Cell>,
        missing: &BTreeSet<Cell>,
    ) {
        let report = &committed.report;
        let mut figures: BTreeMap<&str, Vec<(CurveCells<'_>, BTreeSet<Cell>)>> = BTreeMap::new();
        for curve in CurveCells::all(manifest, self.size) {
            let sources = curve.sources.iter();
            let all = sources.flat_map(|it| cells(manifest, it.experiment, self.size, &it.points));
            let own = all.filter(|cell| planned.contains(cell)).collect();
            figures
                .entry(&curve.curve.source)
                .or_default()
                .push((curve, own));
        }

        for (source, curves) in figures {
            let is_unchanged = curves.iter().all(|(it, cells)| {
                let earlier = committed.manifest.curve(&it.curve.id);
                cells.is_disjoint(missing)
                    && earlier.is_some_and(|earlier| earlier.data == it.curve.data)
            });
            let runs_anyway = curves
                .iter()
                .all(|(_, cells)| !cells.is_empty() && cells.is_subset(&self.needed));
            if is_unchanged
                && !runs_anyway
                && let Some(earlier) = report.earlier_result(manifest, source)
            {
                self.kept.earlier_figures.insert(source.to_owned(), earlier);
                continue;
            }

            for (curve, cells) in curves {
                if let Some(rows) = report
                    .bands_of(&curve)
                    .filter(|_| cells.is_disjoint(missing))
                {
                    self.kept.bands.extend(rows.into_iter().cloned());
                } else {
                    self.measured_curves.insert(curve.curve.id.clone());
                    self.needed.extend(cells);
                }
            }
        }
    }

    /// Keeps all rows of each test that has the same name, series and controls as before.
    fn keep_whole_tests(
        &mut self,
        manifest: &Manifest,
        committed: &CommittedReport,
        before: &[KeyedPart],
        now: &[KeyedPart],
    ) {
        let rows = &committed.report.measurements;
        let measured: BTreeSet<MeasurementSeries> = rows.iter().map(series).collect();
        let is_stored = |part: &&KeyedPart| matches!(&part.name, PartName::Measurements(it) if part.is_reusable && measured.contains(it));

        let before = by_test(before);
        for ((id, test), parts) in by_test(now) {
            let [earlier, present] = [&committed.manifest, manifest].map(|it| it.claim(id));
            if before.get(&(id, test)) == Some(&parts)
                && parts.iter().all(is_stored)
                && earlier.map(|it| &it.rules) == present.map(|it| &it.rules)
            {
                self.whole_tests.insert((id.to_owned(), test.to_owned()));
            }
        }
        let kept = rows
            .iter()
            .filter(|row| self.whole_tests.contains(&test_of(row)));
        self.kept.measurements.extend(kept.cloned());
    }

    /// Keeps each other series, figure and table that the report has under any name.
    fn keep_parts(
        &mut self,
        committed: &CommittedReport,
        before: &[KeyedPart],
        now: Vec<KeyedPart>,
    ) {
        let report = &committed.report;
        let mut measured: BTreeMap<MeasurementSeries, Vec<&Measurement>> = BTreeMap::new();
        for row in &report.measurements {
            measured.entry(series(row)).or_default().push(row);
        }

        let mut stored: BTreeMap<&PartKey, &PartName> = BTreeMap::new();
        for part in before.iter().filter(|part| part.is_reusable) {
            let is_stored = match &part.name {
                PartName::Measurements(series) => {
                    measured.contains_key(series) && !reads_target(&committed.manifest, series)
                }
                PartName::Figure(stem) => report.figures.contains_key(stem),
                PartName::Table(stem) => report.tables.contains_key(stem),
            };
            if is_stored {
                stored.insert(&part.key, &part.name);
            }
        }

        for part in now {
            match (stored.get(&part.key), part.name) {
                (_, PartName::Measurements((claim, test, ..)))
                    if self.whole_tests.contains(&(claim.clone(), test.clone())) => {}
                (Some(PartName::Measurements(from)), PartName::Measurements(to)) => {
                    self.kept
                        .measurements
                        .extend(measured[from].iter().map(|row| renamed(row, &to)));
                }
                (Some(PartName::Figure(from)), PartName::Figure(to)) => {
                    self.kept.figures.insert(to, report.figures[from].clone());
                }
                (Some(PartName::Table(from)), PartName::Table(to)) => {
                    self.kept.tables.insert(to, report.tables[from].clone());
                }
                (_, name) => {
                    if let PartName::Measurements((claim, _, _, None)) = name
                        && part.has_cells
                    {
                        self.remeasured.insert(claim);
                    }
                    self.needed.extend(part.key.1);
                }
            }
        }
    }

    /// Keeps the table of an experiment's failed runs if the whole experiment is unchanged.
    fn keep_tables_of_failed_runs(
        &mut self,
        manifest: &Manifest,
        committed: &CommittedReport,
        missing: &BTreeSet<Cell>,
    ) {
        for (stem, table) in &committed.report.tables {
            let Some(spec) = stem
                .strip_suffix(".suspect")
                .and_then(|name| manifest.experiment(name))
            else {
                continue;
            };

            let points = grid::points(spec, self.size);
            let cells = cells(manifest, spec, self.size, &points);
            let [before, now] =
                [&committed.manifest, manifest].map(|it| Directions::new(it, &spec.name));
            let has_same_directions = |point| {
                let mut metrics = spec.descriptions.keys();
                metrics.all(|metric| before.at(point, metric) == now.at(point, metric))
            };
            let earlier = committed.manifest.experiment(&spec.name);
            let is_unchanged = earlier.map(without_prose) == Some(without_prose(spec))
                && points.iter().all(has_same_directions);
            if is_unchanged && !cells.iter().any(|cell| missing.contains(cell)) {
                self.kept.tables.insert(stem.clone(), table.clone());
            } else {
                self.needed.extend(cells);
            }
        }
    }

    /// Keeps the table of an experiment's candidates if its choices are kept, and its claims read no new quantity.
    fn keep_tables_of_candidates(&mut self, manifest: &Manifest, committed: &CommittedReport) {
        for spec in &manifest.experiments {
            let Some(tuner) = Tuner::new(manifest, spec, self.size) else {
                continue;
            };
            let rows = tuner.candidate_quantities(&manifest.claims);
            let earlier = committed.manifest.experiment(&spec.name);
            let earlier = earlier.and_then(|spec| Tuner::new(&committed.manifest, spec, self.size));
            let earlier = earlier.map(|it| it.candidate_quantities(&committed.manifest.claims));
            // The rows of a target's curve depend on which other rows there are.
            let has_target = manifest.target(&spec.name, &tuner.spec.metric).is_some();
            let earlier = earlier.filter(|earlier| {
                self.kept.tables.contains_key(&tuner.table_name())
                    && rows.iter().all(|(key, it)| earlier.get(key) == Some(it))
                    && (!has_target || rows.len() == earlier.len())
            });

            let name = tuner.candidates_table_name();
            match (committed.report.tables.get(&name), earlier) {
                (Some(table), Some(earlier)) => {
                    let points: BTreeSet<&Axes> = rows.keys().map(|(point, _)| point).collect();
                    let mut table = table.clone();
                    table.rows.retain(|row| {
                        let key = (row.axes.clone(), row.metric.clone());
                        let is_dropped = earlier.contains_key(&key) && !rows.contains_key(&key);
                        points.contains(&row.axes) && !is_dropped
                    });
                    self.kept.tables.insert(name, table);
                }
                (None, Some(_)) => self.omitted.push(name),
                _ => {
                    let points: BTreeSet<Axes> = rows.into_keys().map(|(point, _)| point).collect();
                    self.needed
                        .extend(cells(manifest, spec, self.size, &Vec::from_iter(points)));
                }
            }
        }
    }

    /// Completes a report that was computed from the needed cells alone.
    pub(super) fn complete(&self, manifest: &Manifest, mut report: Report) -> Report {
        let slug = &manifest.paper.slug;
        let is_whole = |row: &Measurement| self.whole_tests.contains(&test_of(row));
        let (whole, kept): (Vec<_>, Vec<_>) =
            self.kept.measurements.iter().cloned().partition(is_whole);
        let mut kept: BTreeMap<_, _> = kept
            .into_iter()
            .map(|row| ((series(&row), row.replicate), row))
            .collect();
        for row in &mut report.measurements {
            if let Some(earlier) = kept.remove(&(series(row), row.replicate)) {
                *row = earlier;
            }
        }

        report.measurements.retain(|row| !is_whole(row));
        report.measurements.extend(whole);
        report.measurements = ordered(manifest, report.measurements);

        report.figures.extend(self.kept.figures.clone());
        report.tables.extend(self.kept.tables.clone());
        report.tables.retain(|name, _| !self.omitted.contains(name));

        report
            .bands
            .retain(|row| self.measured_curves.contains(&row.curve));
        report.bands.extend(self.kept.bands.clone());
        let position = |row: &BandRow| manifest.curves.iter().position(|it| it.id == row.curve);
        report.bands.sort_by_key(position);
        report
            .earlier_figures
            .clone_from(&self.kept.earlier_figures);

        let rows = self.kept.cells.iter().cloned().chain(report.cells);
        let rows: BTreeMap<Cell, _> = rows.map(|row| (row.cell(slug), row)).collect();
        report.cells = rows.into_values().collect();
        report
    }
}

fn without_prose(spec: &ExperimentSpec) -> ExperimentSpec {
    ExperimentSpec {
        question: String::new(),
        analysis: String::new(),
        note: None,
        ..spec.clone()
    }
}

/// Groups the series of measurements by their claim and test.
fn by_test(parts: &[KeyedPart]) -> BTreeMap<(&str, &str), Vec<&KeyedPart>> {
    let mut tests: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for part in parts {
        if let PartName::Measurements((claim, test, ..)) = &part.name {
            tests.entry((&**claim, &**test)).or_default().push(part);
        }
    }
    tests
}

fn test_of(row: &Measurement) -> (String, String) {
    (row.claim.clone(), row.test.clone())
}

fn series(row: &Measurement) -> MeasurementSeries {
    let name = row.kind.name();
    (row.claim.clone(), row.test.clone(), row.group.clone(), name)
}

/// Returns whether a series needs the rows of its target's two ends, which are kept only with the whole test.
fn reads_target(manifest: &Manifest, (claim, test, ..): &MeasurementSeries) -> bool {
    let claims = manifest.claims.iter().filter(|other| other.id == *claim);
    let mut tests = claims.flat_map(|claim| &claim.tests);
    tests.any(|other| other.name == *test && manifest.target_of(other).is_some())
}

fn renamed(row: &Measurement, to: &MeasurementSeries) -> Measurement {
    let (claim, test, group, control) = to.clone();
    Measurement {
        claim,
        test,
        group,
        kind: control.map_or(RowKind::Claim, |name| RowKind::parse(&name)),
        ..row.clone()
    }
}

fn key(manifest: &Manifest, size: Size, part: &ReportPart<'_>) -> PartKey {
    let cells = part
        .sources
        .iter()
        .flat_map(|(experiment, points)| cells(manifest, experiment, size, points));
    let reduction = format!("{} {}", part.reduction, part.maximised.join(" "));
    (reduction, cells.collect())
}

/// Returns every replicate of some grid points, including pilots.
fn cells(
    manifest: &Manifest,
    experiment: &ExperimentSpec,
    size: Size,
    points: &[Axes],
) -> Vec<Cell> {
    let pilots = manifest
        .tuning(&experiment.name)
        .map_or(0, |tuning| tuning.pilots(size));
    let replicates = (0..*experiment.replicates.at(size)).chain(FIRST_PILOT..FIRST_PILOT + pilots);

    let mut cells = Vec::new();
    for axes in points {
        cells.extend(replicates.clone().map(|replicate| Cell {
            paper: manifest.paper.slug.as_str().into(),
            experiment: experiment.name.as_str().into(),
            axes: axes.clone(),
            replicate,
        }));
    }
    cells
}
