//! Chooses the rows and the metrics of a sweep's table.

use std::collections::BTreeSet;

use harness_core::grid;
use harness_core::manifest::{ExperimentSpec, FigureX, Manifest};
use harness_report::{Sweep, TunedAxes};

use crate::run::request::RunRequest;

/// Returns the request for the table of an experiment of `manifest`. `original` is the paper's own manifest.
pub(super) fn sweep(
    original: &Manifest,
    manifest: &Manifest,
    spec: &ExperimentSpec,
    request: &RunRequest,
) -> Sweep {
    let axes = request.shown_axes(spec);
    let own = original.experiment(&spec.name);
    let lead = original
        .paper
        .lead
        .iter()
        .find(|(name, _)| *name == spec.name);
    Sweep {
        experiment: spec.name.clone(),
        tuned: TunedAxes::new(manifest, spec, request.size, &axes),
        axes,
        metrics: main_metrics(spec, lead.map(|(_, id)| id)),
        own: own.map_or_else(Vec::new, |own| grid::points(own, request.size)),
    }
}

/// Returns the requests for the tables that a run has printed. The answer about the user's table has none.
pub(crate) fn printed_sweeps(manifest: &Manifest, request: &RunRequest) -> Vec<Sweep> {
    if !manifest.is_paper() || !request.prints_tables() {
        return Vec::new();
    }
    let question = manifest.own_data.as_ref().map(|it| &it.experiment);
    let specs = manifest.experiments.iter();
    specs
        .filter(|spec| Some(&spec.name) != question)
        .map(|spec| sweep(manifest, manifest, spec, request))
        .collect()
}

/// Returns the metrics that an experiment's figures and tables show or, without any, its first metrics. That of the
/// figure `lead` comes first.
pub(super) fn main_metrics(spec: &ExperimentSpec, lead: Option<&String>) -> Vec<String> {
    if spec.name == Sweep::DEMO
        && let [table] = spec.tables.as_slice()
    {
        return table.metrics.clone();
    }
    let first = spec.figures.iter().min_by_key(|it| Some(&it.id) != lead);
    let first = first.map(|figure| &figure.y).into_iter();
    let tabulated = spec.tables.iter().flat_map(|table| &table.metrics);
    let drawn = spec.figures.iter().flat_map(|figure| match &figure.x {
        FigureX::Metric(x) => vec![&figure.y, x],
        FigureX::Step | FigureX::Axis(_) => vec![&figure.y],
    });
    let mut names: Vec<&String> = first.chain(tabulated).chain(drawn).collect();
    if names.is_empty() {
        names.extend(spec.metrics.curves.iter().chain(&spec.metrics.scalars));
    }
    let mut seen = BTreeSet::new();
    names.retain(|name| seen.insert(*name));
    names
        .into_iter()
        .take(Sweep::MAX_METRICS)
        .cloned()
        .collect()
}
