//! Overrides axis values and tuning for one run.

use super::axes::cases;
use super::domains;
use super::rules::{MAX_STEPS, is_step, too_many};
use super::tuning::{metric_names, missing_direction, tuning};
use crate::axes::Axes;
use crate::diagnostics::{list, nearest};
use crate::grid::{self, MAX_POINTS};
use crate::model::{ExperimentSpec, Manifest};
use crate::paper::Paper;
use crate::size::{PerSize, Size};
use crate::value::Value;

/// The values that one `--set` gives an axis.
#[derive(Clone, Debug)]
pub struct AxisValues {
    /// The experiment to change; `None` for all that have the axis.
    pub experiment: Option<String>,
    /// The axis.
    pub axis: String,
    /// Its values.
    pub values: Vec<Value>,
}

impl AxisValues {
    /// Gives an experiment these values at every size, if they are meant for it.
    pub(super) fn apply(&self, spec: &mut ExperimentSpec) {
        let only = self.experiment.as_ref();
        if only.is_none_or(|only| *only == spec.name) && spec.axis_names().contains(&&*self.axis) {
            set_at_every_size(spec, &self.axis, self.values.clone());
        }
    }
}

/// Gives every case that has an axis all of these values. A new axis joins the grid.
fn set_at_every_size(spec: &mut ExperimentSpec, axis: &str, values: Vec<Value>) {
    if spec.is_partial_axis(axis) {
        spec.cases = cases::with_values(&spec.cases, axis, &values);
    } else {
        spec.cases = cases::without(&spec.cases, axis);
        spec.axes.insert(axis.to_owned(), PerSize::same(values));
    }
}

/// Replaces the values of an axis at one size. For an axis of the explicit cases, every case that has it takes every
/// value at all sizes. The same applies to an axis that only controls set.
///
/// The resulting cells are planned and run as usual, but a claim may select none of them.
///
/// # Errors
/// An unknown experiment or axis (the message lists the valid names), no values, a duplicate value, or a last step
/// that is not a positive integer.
pub fn override_axis(
    manifest: &mut Manifest,
    size: Size,
    experiment: &str,
    axis: &str,
    values: Vec<Value>,
) -> Result<(), String> {
    let control_axes: Vec<String> = manifest
        .claims
        .iter()
        .flat_map(|claim| &claim.controls)
        .flat_map(|control| control.adds.iter())
        .filter(|(name, _)| name == experiment)
        .map(|(_, axis)| axis.clone())
        .collect();
    manifest.forget_own_grid();
    let spec = experiment_mut(manifest, experiment)?;

    let mut names: Vec<String> = spec.axis_names().into_iter().map(str::to_owned).collect();
    names.extend(control_axes);
    names.sort_unstable();
    names.dedup();
    if !names.iter().any(|name| name == axis) {
        let context = format!(" of experiment `{experiment}`");
        return Err(unknown("axis", axis, &context, &names));
    }
    check_values(spec, axis, &values)?;

    if let Some(slot) = spec.axes.get_mut(axis) {
        slot.set(size, values);
    } else {
        set_at_every_size(spec, axis, values);
    }
    check_grid_size(spec, size)
}

/// Checks that an axis has distinct values, and that each can be recorded if the axis sets the last step.
fn check_values(spec: &ExperimentSpec, axis: &str, values: &[Value]) -> Result<(), String> {
    if values.is_empty() {
        return Err(format!("axis `{axis}` needs at least one value"));
    }

    for (index, value) in values.iter().enumerate() {
        if values[..index].contains(value) {
            return Err(format!("axis `{axis}` has the value `{value}` twice"));
        }

        let Some(schedule) = spec.record.as_ref().filter(|record| record.until == axis) else {
            continue;
        };
        if !is_step(value) {
            return Err(format!(
                "axis `{axis}` cannot be `{value}`: it sets the last step; allowed: positive integers"
            ));
        }
        let last = value.as_f64().unwrap_or_default() as u64;
        if let Some(count) = too_many(schedule, last) {
            return Err(format!(
                "axis `{axis}` cannot be `{value}`: a run would record {count} steps; allowed: up \
                 to {MAX_STEPS}"
            ));
        }
    }
    Ok(())
}

/// Rejects a grid that is too large, before building it.
fn check_grid_size(spec: &ExperimentSpec, size: Size) -> Result<(), String> {
    let count = grid::count_points(spec, size);
    if count > MAX_POINTS {
        return Err(format!(
            "the grid would have {count} points; allowed: up to {MAX_POINTS}"
        ));
    }
    Ok(())
}

/// Adds every combination of the `given` values to an experiment's explicit cases. An omitted axis takes the value that
/// the other cases of that method share.
///
/// # Errors
/// An experiment without cases, an unknown axis, an omitted axis on which the cases differ, or a duplicate case.
pub fn add_cases(
    manifest: &mut Manifest,
    experiment: &str,
    given: &[(&str, Vec<Value>)],
) -> Result<(), String> {
    let spec = experiment_mut(manifest, experiment)?;
    if spec.cases.is_empty() {
        return Err(format!(
            "experiment `{experiment}` has no explicit cases; its axes are set one by one: {}",
            list(&spec.axis_names())
        ));
    }

    let names: Vec<String> = spec.case_axes().into_iter().map(str::to_owned).collect();
    let mut count: u64 = 1;
    for (axis, values) in given {
        if !names.iter().any(|name| name == axis) {
            let context = format!(" of the cases of experiment `{experiment}`");
            return Err(unknown("axis", axis, &context, &names));
        }
        check_values(spec, axis, values)?;
        count = count.saturating_mul(values.len() as u64);
    }
    if count > MAX_POINTS {
        return Err(format!(
            "these are {count} cases; allowed: up to {MAX_POINTS}"
        ));
    }

    let mut added = Vec::new();
    for point in cases::combinations(&Axes::new(), given) {
        let case = cases::complete(&spec.cases, &point)?;
        if spec.cases.contains(&case) {
            return Err(format!("the case `{case}` already exists"));
        }
        added.push(case);
    }
    spec.cases.extend(added);
    Ok(())
}

/// Adds axes to an experiment's `tune`, and replaces its `tune-on` if a `metric` is given.
///
/// # Errors
/// An unknown metric, one whose direction is in doubt, or none where the experiment has no default.
pub fn tune_axes(
    manifest: &mut Manifest,
    paper: &Paper,
    size: Size,
    spec: &ExperimentSpec,
    axes: &[String],
    metric: Option<&str>,
) -> Result<(), String> {
    let (name, known) = (&spec.name, metric_names(spec));
    let Some(metric) = metric.or(spec.tuning_defaults.metric.as_deref()) else {
        return Err(format!(
            "experiment `{name}` has several metrics, so add `--tune-on METRIC`; allowed: {}",
            list(&known)
        ));
    };
    if let Some(refusal) = spec.refuse_tuning_on(metric) {
        let remedy = refusal.remedy(&format!("--tune-on {}", refusal.instead));
        return Err(format!("{}; {remedy}", refusal.problem));
    }
    if !spec.descriptions.contains_key(metric) {
        let context = format!(" of experiment `{name}`");
        return Err(unknown("metric", metric, &context, &known));
    }
    if let Some(remedy) = missing_direction(spec, metric) {
        return Err(format!(
            "it is unknown whether a higher or a lower `{metric}` is better; in the manifest or with `--with`, {remedy}"
        ));
    }

    let mut all = manifest
        .tuning(name)
        .map_or_else(Vec::new, |own| own.axes.clone());
    all.extend_from_slice(axes);
    let mut tuning = tuning(spec, all, metric);
    tuning.tolerance = manifest.paper.native_arithmetic;
    manifest.forget_own_grid();
    if let Some(own) = manifest
        .experiments
        .iter_mut()
        .find(|own| own.name == *name)
    {
        own.tuning = Some(tuning);
        for axis in axes {
            let is_real = manifest.real_axes.contains(axis);
            let domain = own.domains.entry(axis.clone()).or_default();
            domains::code::probe_tuned(spec, size, axis, paper, is_real, domain);
        }
    }
    Ok(())
}

fn experiment_mut<'a>(
    manifest: &'a mut Manifest,
    name: &str,
) -> Result<&'a mut ExperimentSpec, String> {
    let specs = &mut manifest.experiments;
    let names: Vec<String> = specs.iter().map(|spec| spec.name.clone()).collect();
    let spec = specs.iter_mut().find(|spec| spec.name == name);
    spec.ok_or_else(|| unknown("experiment", name, "", &names))
}

fn unknown(what: &str, given: &str, context: &str, allowed: &[String]) -> String {
    let hint = nearest(given, allowed.iter().map(String::as_str))
        .map_or(String::new(), |name| format!("; did you mean `{name}`?"));
    format!(
        "unknown {what} `{given}`{context}{hint}; allowed: {}",
        list(allowed)
    )
}
