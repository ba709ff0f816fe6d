//! Chooses the rows and the metrics of a sweep's table.

use std::collections::BTreeSet;

use harness_core::grid;
use harness_core::manifest::{ExperimentSpec, FigureX, Manifest, SECONDS, TableSpec};
use harness_report::{Sweep, TunedAxes};

use crate::request::ParsedRequest;

/// Returns the request for the table of an experiment of `manifest`. `original` is the paper's own manifest.
pub(crate) fn sweep(
    original: &Manifest,
    manifest: &Manifest,
    spec: &ExperimentSpec,
    request: &ParsedRequest,
) -> Sweep {
    let axes = request.shown_axes(spec);
    let own = original.experiment(&spec.name);
    let lead = original
        .paper
        .lead
        .iter()
        .find(|(name, _)| *name == spec.name);
    let mut metrics = main_metrics(spec, lead.map(|(_, id)| id));
    if request.time.is_some() {
        // Each target in seconds stands beside its other costs.
        let targets = spec.targets.iter().filter(|target| !target.is_timed);
        let targets = targets.map(|target| target.name.clone());
        metrics = times(spec)
            .into_iter()
            .chain(targets)
            .chain(metrics)
            .collect();
        metrics.sort_by_key(|metric| !spec.is_target(metric));
        let mut seen = BTreeSet::new();
        metrics.retain(|metric| seen.insert(metric.clone()));
    }
    Sweep {
        experiment: spec.name.clone(),
        tuned: TunedAxes::new(manifest, spec, request.size, &axes),
        axes,
        metrics,
        own: own.map_or_else(Vec::new, |own| grid::points(own, request.size)),
    }
}

/// Returns the requests for the tables that a run has printed. The answer about the user's table has none.
pub(crate) fn printed_sweeps(manifest: &Manifest, request: &ParsedRequest) -> Vec<Sweep> {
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
/// figure `lead` comes first. Running times are left out.
pub(super) fn main_metrics(spec: &ExperimentSpec, lead: Option<&String>) -> Vec<String> {
    let has_no_time = |table: &&TableSpec| !table.metrics.iter().any(|it| spec.is_time(it));
    if spec.name == Sweep::DEMO
        && let [table] = spec.tables.iter().filter(has_no_time).collect::<Vec<_>>()[..]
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
    if names.iter().all(|name| spec.is_time(name)) {
        names.extend(spec.metrics.curves.iter().chain(&spec.metrics.scalars));
    }
    let mut seen = BTreeSet::new();
    names.retain(|name| !spec.is_time(name) && seen.insert(*name));
    names
        .into_iter()
        .take(Sweep::MAX_METRICS)
        .cloned()
        .collect()
}

/// Returns the metrics that are running times: the targets in seconds, and then the time of a whole run.
pub(super) fn times(spec: &ExperimentSpec) -> Vec<String> {
    let targets = spec.timed_targets().map(|target| target.name.clone());
    targets.chain([SECONDS.to_owned()]).collect()
}
