//! Reduces a study's runs to its table of means, and its figures to what can be read.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::manifest::{Figure, Manifest};
use harness_core::stored_names;
use harness_core::{Axes, Run, RunTable, Size};
use harness_formats::axes_text::{encode, encode_value};
use harness_formats::reduce::ExperimentRuns;
use harness_formats::summaries::{FigureRow, TableRow};
use harness_report::{Report, file_stem};
use harness_study_core::{Study, StudyManifest as _};

use super::alignment::align;
use super::mean::{Mean, cost, row};
use super::stored::{MAX_CURVES, MAX_POINTS, MEANS, Settings, table_of};
use super::{aggregate, counter};

/// Completes the report of a study. Other reports stay as they are.
pub(crate) fn collect(manifest: &Manifest, size: Size, table: &RunTable, report: &mut Report) {
    let Some((study, experiment)) = manifest.study().zip(manifest.experiments.first()) else {
        return;
    };
    let study = &study.with_targets();

    let folds = Vec::from_iter(study.fold_axis().map(|axis| axis.name.clone()));
    let mut settings = Settings::new();
    for runs in table.runs().chunk_by(|a, b| a.cell.axes == b.cell.axes) {
        settings
            .entry(runs[0].cell.axes.without(&folds))
            .or_default()
            .extend(runs);
    }

    let mixtures: Vec<_> = study
        .metrics
        .iter()
        .map(|metric| study.mixed_notation(metric, table))
        .collect();

    let mut rows = Vec::new();
    let mut costs = Vec::new();
    for (axes, runs) in &settings {
        let means: Vec<_> = study
            .metrics
            .iter()
            .zip(&mixtures)
            .map(|(metric, mixture)| Mean::of(study, runs, metric).filter(|_| mixture.is_none()))
            .collect();
        for (metric, mean) in study.metrics.iter().zip(&means) {
            rows.extend(mean.iter().flat_map(|mean| mean.rows(axes, &metric.name)));
            rows.extend(mean.and_then(|mean| mean.unreached_row(axes, &metric.name)));
        }
        rows.extend(remark_rows(axes, runs));
        for mixture in mixtures.iter().flatten() {
            let note = format!(
                "{}No means are shown, because {mixture}.",
                stored_names::NOTE
            );
            rows.push(row(axes, note, 1, 1.0));
        }
        costs.push((axes, cost(&study.metrics[0], means[0])));
    }
    for target in &experiment.targets {
        let mut runs = settings
            .iter()
            .flat_map(|(axes, runs)| runs.iter().map(move |run| (axes, run)));
        rows.extend(runs.find_map(|(axes, run)| {
            let note = format!(
                "{}Some runs lack a cost: {}.",
                stored_names::NOTE,
                study.explain_missing_cost(target, run)?
            );
            Some(row(axes, note, 1, 1.0))
        }));
    }
    rows.extend(counter::rows(study, &settings));
    report.tables.insert(MEANS.to_owned(), table_of(rows));

    let drawn = aggregate::collect(manifest, study, &settings, report).unwrap_or_else(|| {
        costs.sort_by(|a, b| a.1.total_cmp(&b.1));
        costs
            .iter()
            .take(MAX_CURVES)
            .map(|(point, _)| (*point, (*point).clone()))
            .collect()
    });
    for figure in &experiment.figures {
        if let Some(rows) = report
            .figures
            .get_mut(&file_stem(&experiment.name, &figure.id))
        {
            if let Some(aligned) = align(&settings, &figure.y) {
                *rows = ExperimentRuns::new(manifest, experiment, size, &aligned).figure(figure);
            }
            *rows = curves(figure, rows, &drawn);
        }
    }
}

/// Returns the rows that say whether a setting's script repeats its results, and what its runs have noted.
fn remark_rows(axes: &Axes, runs: &[&Run]) -> Vec<TableRow> {
    let mut rows = Vec::new();
    if let Some(repeats) = runs[0].records.scalars.get(Study::REPEATS) {
        rows.push(row(axes, Study::REPEATS.to_owned(), 1, *repeats));
    }

    let notes: BTreeSet<_> = runs
        .iter()
        .flat_map(|run| run.records.scalars.keys())
        .filter(|name| name.starts_with(stored_names::NOTE))
        .collect();
    for note in notes {
        rows.push(row(axes, note.clone(), 1, 1.0));
    }
    rows
}

/// Returns the curves of some settings, each under the name of its method.
fn curves(figure: &Figure, rows: &[FigureRow], drawn: &[(&Axes, Axes)]) -> Vec<FigureRow> {
    let series = |point: &Axes| encode(&point.only(figure.series.iter().map(String::as_str)));
    let mut names = BTreeMap::new();
    for (point, method) in drawn {
        let panel = figure.panels.as_ref().and_then(|axis| point.get(axis));
        let panel = panel.map(encode_value).unwrap_or_default();
        names.insert((panel, series(point)), series(method));
    }

    let mut kept = Vec::new();
    for curve in rows.chunk_by(FigureRow::is_same_curve) {
        let name = names.get(&(curve[0].panel.clone(), curve[0].series.clone()));
        if curve.len() > 1
            && let Some(name) = name
        {
            kept.extend(thinned(curve).map(|row| FigureRow {
                series: name.clone(),
                ..row
            }));
        }
    }
    kept
}

/// Returns the distinct notes of a script's runs, up to three that start with the same two words.
pub(super) fn run_notes(rows: &[TableRow]) -> Vec<String> {
    let notes = rows
        .iter()
        .filter_map(|row| row.metric.strip_prefix(stored_names::NOTE));
    let notes = Vec::from_iter(notes.collect::<BTreeSet<_>>());
    let kinds = notes.chunk_by(|a, b| a.split(' ').take(2).eq(b.split(' ').take(2)));
    kinds
        .flat_map(|kind| kind.iter().take(3))
        .map(|note| (*note).to_owned())
        .collect()
}

/// Returns evenly spaced points of a curve, including both ends.
fn thinned(curve: &[FigureRow]) -> impl Iterator<Item = FigureRow> {
    let count = curve.len().min(MAX_POINTS);
    (0..count).map(move |index| curve[index * (curve.len() - 1) / (count - 1)].clone())
}
