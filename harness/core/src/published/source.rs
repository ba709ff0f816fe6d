//! Finds the cells whose runs repeat each series of a published curve.

use std::collections::{BTreeMap, BTreeSet};

use super::rule::Design;
use crate::axes::Axes;
use crate::encoding::Encode as _;
use crate::grid;
use crate::model::{ExperimentSpec, Figure, FigureX, Manifest, PublishedCurve, Selection};
use crate::size::Size;
use crate::value::Value;

/// The cells of one published series.
#[derive(Clone, Debug)]
pub struct SeriesSource<'a> {
    /// The axis values that the file gives it.
    pub series: &'a Axes,
    /// Its published positions.
    pub positions: Vec<f64>,
    /// The experiment that repeats it.
    pub experiment: &'a ExperimentSpec,
    /// Our metric.
    pub metric: &'a str,
    /// The figure that shows it, if one does.
    pub figure: Option<&'a Figure>,
    /// The grid points, including the candidates of tuning.
    pub points: Vec<Axes>,
    /// The axes whose values tuning chooses.
    pub tuned: Vec<String>,
    /// The axes that the file would need to tell which of our curves it means. There are then no `points`.
    pub ambiguous: BTreeSet<String>,
    /// The properties that the rule needs.
    pub design: Design,
}

/// A figure, table or test that sets a metric beside a curve.
#[derive(Clone, Copy)]
struct Usage<'a> {
    experiment: &'a ExperimentSpec,
    metric: &'a str,
    select: &'a Selection,
    figure: Option<&'a Figure>,
}

impl PublishedCurve {
    /// Returns the source of each series, in the order of the points; none if nothing in the manifest uses the curve.
    ///
    /// The first figure that shows the curve names the metric and the cells. A table, and then a test, does so only if
    /// no figure tells which of our curves a series means.
    pub fn sources<'a>(&'a self, manifest: &'a Manifest, size: Size) -> Vec<SeriesSource<'a>> {
        let usages = self.usages(manifest);
        let all = self.data.series().filter_map(|(series, points)| {
            let positions: Vec<f64> = points.iter().map(|(x, _)| *x).collect();
            let source = |usage: &Usage<'a>| self.source(*usage, size, series, &positions);
            let mut sources = usages.iter().map(source);
            let clear = sources.find(|it| !it.points.is_empty());
            clear.or_else(|| usages.first().map(source))
        });
        all.collect()
    }

    /// Returns a text that changes whenever the summaries of the same cells would. It omits the published values.
    pub fn definition(&self, sources: &[SeriesSource<'_>], size: Size) -> String {
        let scales = self.data.picture_scales();
        let mut text = (&self.data.x, scales.x_log, scales.y_log).encoded();
        for it in sources {
            let Design {
                has_exact_positions,
                is_over_settings,
                is_deterministic,
            } = it.design;
            let tuning = it.experiment.tuning.as_ref();
            text.extend([
                (it.series, &it.positions, &it.points).encoded(),
                (&it.experiment.name, it.metric.to_owned(), &it.tuned).encoded(),
                (has_exact_positions, is_over_settings, is_deterministic).encoded(),
                tuning.map_or_else(String::new, |tuning| tuning.digest_text(size)),
            ]);
        }
        text
    }

    fn usages<'a>(&self, manifest: &'a Manifest) -> Vec<Usage<'a>> {
        let is_it = |id: &Option<String>| id.as_ref() == Some(&self.id);
        let (mut figures, mut others) = (Vec::new(), Vec::new());
        for experiment in &manifest.experiments {
            let usage = |metric: &'a String, select, figure| Usage {
                experiment,
                metric,
                select,
                figure,
            };
            let shown = experiment.figures.iter().filter(|it| is_it(&it.published));
            figures.extend(shown.map(|it| usage(&it.y, &it.select, Some(it))));
            let tables = experiment.tables.iter().filter(|it| is_it(&it.published));
            others
                .extend(tables.filter_map(|it| Some(usage(it.metrics.first()?, &it.select, None))));
        }

        let claims = manifest.claims.iter().filter(|it| it.untested.is_none());
        let tests = claims.flat_map(|claim| &claim.tests).filter_map(|test| {
            let curve_match = test.statistic.curve_match()?;
            (curve_match.curve == self.id).then_some(Usage {
                experiment: manifest.experiment(&test.experiment)?,
                metric: &curve_match.metric,
                select: &test.select,
                figure: None,
            })
        });
        figures.into_iter().chain(others).chain(tests).collect()
    }

    fn source<'a>(
        &self,
        usage: Usage<'a>,
        size: Size,
        series: &'a Axes,
        positions: &[f64],
    ) -> SeriesSource<'a> {
        let Usage {
            experiment, figure, ..
        } = usage;
        let along = match &self.data.x {
            FigureX::Axis(axis) => Some(axis.as_str()),
            FigureX::Step | FigureX::Metric(_) => None,
        };

        // Every point is judged, so a `where` cannot leave out a series or a position of the file.
        let is_in_file = |axis: &str| series.get(axis).is_some() || along == Some(axis);
        let mut select = usage.select.clone();
        select.0.retain(|axis, _| !is_in_file(axis));
        let mut points = grid::points(experiment, size);
        points.retain(|point| select.takes(point) && point.only(series.names()) == *series);

        let mut tuned = match (&experiment.tuning, figure) {
            (None, _) => Vec::new(),
            (Some(tuning), Some(figure)) => tuning.free_in_figure(figure),
            (Some(tuning), None) => tuning.free_in_selection(&select),
        };
        tuned.retain(|axis| !is_in_file(axis));

        // A figure pools the axes that it does not draw apart.
        let separates = |axis: &str| match figure {
            Some(it) => it.series.iter().chain(&it.panels).any(|name| name == axis),
            None => !tuned.iter().any(|name| name == axis),
        };
        let mut ambiguous = differing_axes(&points, along);
        ambiguous.retain(|axis| separates(axis));
        if !ambiguous.is_empty() {
            points.clear();
        }

        let is_setting = |x: &f64| {
            let mut settings = points.iter().filter_map(|it| it.get(along?)?.as_f64());
            settings.any(|setting| setting.total_cmp(x).is_eq())
        };
        let design = Design {
            has_exact_positions: self.is_table() || positions.iter().all(is_setting),
            is_over_settings: along.is_some()
                || figure.is_some_and(|it| it.is_over_scalar(experiment)),
            is_deterministic: experiment.streams.is_empty(),
        };
        SeriesSource {
            series,
            positions: positions.to_vec(),
            experiment,
            metric: usage.metric,
            figure,
            points,
            tuned,
            ambiguous,
            design,
        }
    }
}

/// Returns the axes in which grid points with the same position `along` an axis differ.
fn differing_axes(points: &[Axes], along: Option<&str>) -> BTreeSet<String> {
    let mut first: BTreeMap<Option<&Value>, &Axes> = BTreeMap::new();
    let mut axes = BTreeSet::new();
    for point in points {
        let position = along.and_then(|axis| point.get(axis));
        let other = *first.entry(position).or_insert(point);
        let names = point.names().chain(other.names());
        let differing = names.filter(|name| point.get(name) != other.get(name));
        axes.extend(differing.map(str::to_owned));
    }
    axes
}
