//! The plots of a report's figures, in which each series has the same style throughout.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::manifest::{ExperimentSpec, Figure, FigureX, Manifest};
use harness_formats::summaries::FigureRow;

use crate::figure::{Plot, Styles, series_names};
use crate::kind::ReportKind;
use crate::names::Names;
use crate::own_data::comparison::name_series;
use crate::results::{Report, Results, file_stem};

/// A figure that the manifest does not declare.
#[derive(Clone, Debug)]
pub struct Chart {
    /// The name of its file, without folder and extension.
    pub stem: String,
    /// The numbers that it shows.
    pub rows: Vec<FigureRow>,
    /// Their arrangement.
    pub plot: Plot,
    /// The text below it.
    pub caption: String,
}

/// The inputs of a declared figure's plot.
#[derive(Debug)]
pub struct PlotSource<'a> {
    /// The manifest.
    pub manifest: &'a Manifest,
    /// The whole report.
    pub report: &'a Report,
    /// The experiment that declares the figure.
    pub experiment: &'a ExperimentSpec,
    /// The figure's declaration.
    pub figure: &'a Figure,
    /// The figure's rows in the report.
    pub rows: &'a [FigureRow],
}

impl PlotSource<'_> {
    pub(super) fn plot(&self, kind: &dyn ReportKind, styles: &Styles) -> Plot {
        let name = &self.experiment.name;
        let is_sweep = self.figure.is_sweep || self.report.has_sweep(name);
        let names = Names::new(self.manifest, name).in_sweep(is_sweep);
        let mut plot = Plot::with_names(names, self.experiment, self.figure, self.rows, styles);
        kind.adjust_plot(self, &mut plot);
        plot
    }

    /// Keeps the plot of a sweep readable. Other plots stay as they are.
    pub(crate) fn adjust_to_sweep(&self, plot: &mut Plot) {
        if !self.report.has_sweep(&self.experiment.name) || plot.is_of_target {
            return;
        }
        let is_over_axis = matches!(self.figure.x, FigureX::Axis(_));
        plot.cut_explosions(is_over_axis);
        if is_over_axis && self.figure.lines.is_empty() {
            plot.spread_crowded_values();
        }
    }
}

/// Adds the series of a report to the known styles.
pub(super) fn styles(results: &Results<'_>, known: Styles) -> Styles {
    let manifest = results.manifest;
    let further = &manifest.paper.explanation.figures;
    let mut groups = vec![BTreeSet::new(); 2];
    for (experiment, figure, rows) in results.figure_rows() {
        let names = series_names(manifest, &experiment.name, figure, rows);
        let is_named = |(name, id): &(String, String)| *name == experiment.name && *id == figure.id;
        // The first names get the clearest colours.
        if manifest.paper.lead.iter().any(is_named) {
            groups[0].clone_from(&names);
        }
        // The figures of the front page are read together, so a colour has one meaning in all of them.
        if manifest.paper.lead.iter().chain(further).any(is_named) {
            groups[1].extend(names.iter().cloned());
        }
        groups.push(names);
    }
    known.extended(&groups)
}

/// Returns the figures that have data, by file name. Series with a known style keep it.
pub(crate) fn plots(
    results: &Results<'_>,
    kind: &dyn ReportKind,
    known: Styles,
) -> BTreeMap<String, Plot> {
    let (manifest, report) = (results.manifest, &results.report);
    let styles = styles(results, known);
    let plots = results.figure_rows().map(|(experiment, figure, rows)| {
        let source = PlotSource {
            manifest,
            report,
            experiment,
            figure,
            rows,
        };
        let mut plot = source.plot(kind, &styles);
        name_series(manifest, &experiment.name, &mut plot);
        (file_stem(&experiment.name, &figure.id), plot)
    });
    plots.filter(|(_, plot)| plot.shows_something()).collect()
}
