//! The data of each figure, for the site's interactive charts.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::axes::Axes;
use harness_core::claims::{Claim, Finding, Measured, Measurement, Part, RowKind};
use harness_core::manifest::Manifest;

use super::bands::band_chart;
use super::{named_figure, plots, text};
use crate::figure::{self, Curve, Panel, Plot, Series, Styles, WIDE, leading_parts, values};
use crate::kind::ReportKind;
use crate::results::{Results, file_stem};
use harness_formats::claims;
use harness_formats::error::ReportError;
use harness_formats::summaries::Summary;

/// The data of one figure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Numbers {
    /// Labels, scales, series and panels with their points, to six digits, as a JSON object.
    pub json: String,
    /// Its source rows in full precision, as CSV.
    pub csv: Vec<u8>,
    /// The figure as an SVG for wide screens.
    pub wide: String,
}

impl Numbers {
    pub(crate) fn new(plot: &Plot, csv: Vec<u8>, wide: String) -> Result<Self, ReportError> {
        let json = serde_json::to_string(plot)
            .map_err(|error| ReportError::Template(error.to_string()))?;
        Ok(Self { json, csv, wide })
    }
}

/// Returns the data of every figure of a report, keyed by its relative path without `.svg`.
///
/// # Errors
/// None in practice, since every plot can be serialised.
pub fn numbers(
    results: &Results<'_>,
    kind: &dyn ReportKind,
) -> Result<BTreeMap<String, Numbers>, ReportError> {
    let manifest = results.manifest;
    let report = &results.report;
    let mut all = BTreeMap::new();
    let wide = |plot: &Plot| figure::svg(plot, WIDE);

    let plots = plots(results, kind, Styles::default());
    let csv = |stem: &String| plots[stem].csv(&report.figures[stem]);
    for (stem, plot) in &plots {
        let numbers = Numbers::new(plot, csv(stem), wide(plot)?)?;
        all.insert(format!("figures/{stem}"), numbers);
    }

    let styles = plots::styles(results, Styles::default());
    let figures = results.repeated_figures();
    let curves = figures.iter().flat_map(|figure| &figure.curves);
    let bands = curves.filter_map(|curve| band_chart(results, curve, &styles));
    for chart in kind.charts(results).into_iter().chain(bands) {
        let csv = chart.plot.csv(&chart.rows);
        let numbers = Numbers::new(&chart.plot, csv, wide(&chart.plot)?)?;
        all.insert(format!("figures/{}", chart.stem), numbers);
    }

    for (claim, finding) in results.judged() {
        let id = &claim.id;
        if let Some((experiment, figure)) = named_figure(manifest, claim.figure.as_ref()) {
            let stem = file_stem(&experiment.name, &figure.id);
            let plot = plots.get(&stem);
            if let Some(plot) = plot.and_then(|plot| plot.with_criterion(claim, figure)) {
                let numbers = Numbers::new(&plot, csv(&stem), wide(&plot)?)?;
                all.insert(format!("claims/{id}-figure"), numbers);
            }
        }

        if let Some(scene) = values(manifest, claim, finding, WIDE) {
            let rows: Vec<Measurement> = report
                .measurements
                .iter()
                .filter(|row| row.claim == *id)
                .cloned()
                .collect();
            let plot = replicates(manifest, claim, finding, &rows);
            let wide = scene.svg()?;
            let numbers = Numbers::new(&plot, claims::write(&rows), wide)?;
            all.insert(format!("claims/{id}"), numbers);
        }
    }
    Ok(all)
}

/// Plots every replicate of a claim and its controls, with a panel for each part, the leading one first.
fn replicates(manifest: &Manifest, claim: &Claim, finding: &Finding, rows: &[Measurement]) -> Plot {
    let kinds = rows.iter().map(|row| &row.kind);
    let mut kinds: BTreeSet<&RowKind> = kinds.filter(|kind| !kind.is_audit()).collect();
    kinds.insert(&RowKind::Claim);
    let mut series = Vec::from_iter(kinds);
    series.sort_by_key(ToString::to_string);

    let panels = leading_parts(manifest, claim, finding)
        .into_iter()
        .map(|part| Panel {
            title: text::part_name(manifest, claim, part, str::to_owned),
            curves: part_curves(part, &series, rows),
            ..Panel::default()
        });

    Plot {
        title: format!("{}: every replicate", claim.id),
        x_label: "replicate".to_owned(),
        y_label: "measured value".to_owned(),
        series: series
            .iter()
            .enumerate()
            .map(|(look, kind)| Series {
                name: match kind {
                    RowKind::Claim => "as claimed".to_owned(),
                    control => format!("control: {control}"),
                },
                look,
                axes: Axes::new(),
            })
            .collect(),
        overlays: vec!["limit of the criterion".to_owned()],
        panels: panels.collect(),
        is_scattered: true,
        ..Plot::default()
    }
}

/// Returns a part's replicates of each of these kinds, and the limits of its criterion. The first kind is the claim itself.
fn part_curves(part: &Part, kinds: &[&RowKind], rows: &[Measurement]) -> Vec<Curve> {
    let mut curves = Vec::new();
    for (index, kind) in kinds.iter().enumerate() {
        let points = rows
            .iter()
            .filter(|row| row.kind == **kind && row.test == part.test && row.group == part.group)
            .filter_map(|row| match row.value {
                Measured::Number(value) => {
                    Some((f64::from(row.replicate + 1), Summary::of_one(value)))
                }
                _ => None,
            });
        curves.push(Curve {
            series: Some(index),
            overlay: None,
            points: points.collect(),
            ..Curve::default()
        });
    }

    // A control that changes nothing here would hide the claim's own points.
    let claim_points = curves[0].points.clone();
    curves.retain(|curve| {
        !curve.points.is_empty() && (curve.series == Some(0) || curve.points != claim_points)
    });

    let limits = [part.criterion.low, part.criterion.high];
    for limit in limits.into_iter().filter(|limit| limit.is_finite()) {
        let right = part.n as f64 + 0.5;
        curves.push(Curve {
            series: None,
            overlay: Some(0),
            points: [0.5, right].map(|x| (x, Summary::of_one(limit))).to_vec(),
            ..Curve::default()
        });
    }
    curves
}
