//! Adds the running time to a manifest, so that a timed run shows it without further keys.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use harness_core::Size;
use harness_core::manifest::{
    ExperimentSpec, Figure, FigureX, Manifest, ReferenceLine, SECONDS, Seconds, TableSpec, Target,
};
use harness_report::number::significant;

use super::sweep::times;
use crate::error::usage_error;
use crate::request::ParsedRequest;
use crate::variant::figures::{default_figure, show_swept_values};

/// Gives each experiment the metric `seconds`, its targets and curves in seconds, and a table of the times.
pub(crate) fn add_time(manifest: &mut Manifest, request: &ParsedRequest) -> Result<()> {
    let slug = &manifest.paper.slug;
    if !manifest.is_paper() {
        return usage_error(format!(
            "--time: {slug} is a race or a study, whose work is not marked; omit --time. A study can compare a time \
             that its script logs"
        ));
    }

    for spec in &mut manifest.experiments {
        if spec.seconds == Seconds::Unavailable {
            return usage_error(format!(
                "--time: {slug}/{} records a metric called `{SECONDS}`, which is also the name of the running time; \
                 rename that metric, or omit --time",
                spec.name
            ));
        }
        spec.declare_time();
        add_figures(spec, request);
        add_levels(spec);
        add_table(spec, request);
    }
    name_files(manifest, request.size);
    Ok(())
}

/// Displays each value `file:PATH` as the file's name, which suits a caption, unless another file has that name too.
fn name_files(manifest: &mut Manifest, size: Size) {
    let mut by_name: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for spec in &manifest.experiments {
        let axes = spec.axis_names().into_iter();
        for value in axes.flat_map(|axis| spec.axis_values(axis, size)) {
            let word = value.as_text().unwrap_or_default();
            if let Some(name) = word
                .strip_prefix("file:")
                .and_then(|it| it.rsplit('/').next())
            {
                let words = by_name.entry(name.to_owned()).or_default();
                words.insert(word.to_owned());
            }
        }
    }
    for (name, mut words) in by_name {
        if let (Some(word), None) = (words.pop_first(), words.first()) {
            manifest.names.entry(word).or_insert(name);
        }
    }
}

/// Draws each curve against seconds, unless a figure already shows times. Without curves, it draws the time itself.
fn add_figures(spec: &mut ExperimentSpec, request: &ParsedRequest) {
    if spec.figures.iter().any(|figure| spec.draws_time(figure)) {
        return;
    }
    let mut models = spec.figures.clone();
    models.retain(|figure| figure.with.is_empty() && !figure.is_over_scalar(spec));
    if models.is_empty() {
        models.extend(default_figure(spec, request));
    }

    let is_curve = |figure: &Figure| !matches!(figure.x, FigureX::Axis(_));
    let has_curves = models.iter().any(is_curve);
    let mut twins: Vec<Figure> = Vec::new();
    for model in models.into_iter().filter(|it| is_curve(it) == has_curves) {
        let twin = in_seconds(model, has_curves);
        let is_same = |other: &Figure| {
            (&other.x, &other.y, &other.select) == (&twin.x, &twin.y, &twin.select)
        };
        if !twins.iter().any(is_same) && spec.figures.iter().all(|it| it.id != twin.id) {
            twins.push(twin);
        }
    }
    spec.figures.extend(twins);
}

/// Returns a figure with the time on its horizontal axis if it shows a curve, and otherwise on its vertical one.
/// Predictions, reference lines and published points are left out, because they are in other units.
fn in_seconds(model: Figure, is_curve: bool) -> Figure {
    let mut figure = Figure {
        id: format!("{}-{SECONDS}", model.id),
        overlays: Vec::new(),
        lines: Vec::new(),
        published: None,
        x_range: None,
        caption: String::new(),
        ..model
    };
    if is_curve {
        figure.x = FigureX::Metric(SECONDS.to_owned());
        SECONDS.clone_into(&mut figure.x_label);
        figure.x_limits = None;
    } else {
        SECONDS.clone_into(&mut figure.y);
        SECONDS.clone_into(&mut figure.y_label);
        (figure.y_limits, figure.y_log) = (None, true);
    }
    figure.title = format!("{} against {}", figure.y_label, figure.x_label);
    figure
}

/// Draws the level of each target in seconds into the figures of its curve against seconds, unless they have other lines.
fn add_levels(spec: &mut ExperimentSpec) {
    let against_seconds = FigureX::Metric(SECONDS.to_owned());
    let figures = spec.figures.iter_mut();
    for figure in figures.filter(|it| it.x == against_seconds && it.lines.is_empty()) {
        let targets = spec
            .targets
            .iter()
            .filter(|it| it.is_timed && it.metric == figure.y);
        // Only a positive level fits every scale.
        let levels = targets.map(Target::level).filter(|level| *level > 0.0);
        let lines = levels.map(|level| ReferenceLine {
            coefficient: level,
            exponent: 0.0,
            label: format!("target {}", significant(level, 6)),
        });
        figure.lines = lines.collect();
    }
}

fn add_table(spec: &mut ExperimentSpec, request: &ParsedRequest) {
    let mut table = TableSpec {
        id: "running-time".to_owned(),
        title: "Running time".to_owned(),
        metrics: times(spec),
        ..TableSpec::default()
    };
    show_swept_values(&mut table, spec, request);
    spec.add_table(table);
}
