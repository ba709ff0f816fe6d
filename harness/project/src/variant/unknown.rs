//! Suggests what the user may have meant by an axis that no selected experiment has.

use std::collections::BTreeSet;

use harness_core::Size;
use harness_core::diagnostics::nearest;
use harness_core::manifest::{ExperimentSpec, Manifest};

use crate::workspace::{LoadedPaper, Project};

/// The maximum number of suggestions.
const MAX_SUGGESTED: usize = 4;
/// More axes than this are not listed.
const MAX_LISTED: usize = 12;

/// Returns the message for an axis that is not among `known`.
pub(super) fn unknown_axis(
    project: &Project,
    papers: &[LoadedPaper],
    axis: &str,
    known: &BTreeSet<&str>,
) -> String {
    let suggestion = match similar_axes(papers, axis, known).as_slice() {
        [] => String::new(),
        similar => format!("did you mean {}? ", similar.join(" or ")),
    };
    let allowed = if known.len() <= MAX_LISTED {
        format!("allowed: {}", Vec::from_iter(known.clone()).join(", "))
    } else {
        format!(
            "`{} show PAPER/EXPERIMENT` lists the axes of an experiment",
            project.call()
        )
    };
    let text = format!("unknown axis `{axis}`; {suggestion}{allowed}");

    if let [only] = papers
        && let Ok(whole) = project.load_whole(only.paper.slug)
        && let Some(hint) = experiments_with(&whole.manifest, axis)
    {
        return format!("{text}\n  {hint}");
    }
    text
}

/// Suggests the known axes with a similar spelling, or whose name or display name contains the given one.
fn similar_axes(papers: &[LoadedPaper], axis: &str, known: &BTreeSet<&str>) -> Vec<String> {
    let mut similar =
        Vec::from_iter(nearest(axis, known.iter().copied()).map(|name| format!("`{name}`")));

    let words = axis.to_lowercase().replace(['-', '_'], " ");
    for LoadedPaper { manifest, .. } in papers {
        for name in known {
            if let Some(shown) = manifest.names.get(*name)
                && shown.to_lowercase().contains(&words)
            {
                let unit = manifest.units.get(*name).map(|unit| format!(", in {unit}"));
                similar.push(format!("`{name}` ({shown}{})", unit.unwrap_or_default()));
            }
        }
    }
    let containing = known
        .iter()
        .filter(|name| name.replace('-', " ").contains(&words));
    similar.extend(containing.map(|name| format!("`{name}`")));

    // Each suggestion starts with its axis, which must appear only once.
    let mut seen = BTreeSet::new();
    similar.retain(|text| seen.insert(text.split(' ').next().map(str::to_owned)));
    similar.truncate(MAX_SUGGESTED);
    similar
}

/// Names the experiments of a paper that have an axis, starting with those of an ordinary quick run.
fn experiments_with(manifest: &Manifest, axis: &str) -> Option<String> {
    let mut specs: Vec<&ExperimentSpec> = manifest.experiments.iter().collect();
    specs.retain(|spec| spec.axis_names().contains(&axis));
    specs.sort_by_key(|spec| {
        (
            manifest.is_on_request(&spec.name),
            spec.waits_for(Size::Quick).is_some(),
        )
    });
    let name = |spec: &&ExperimentSpec| format!("`{}/{}`", manifest.paper.slug, spec.name);

    let (first, others) = specs.split_first()?;
    let condition = if manifest.is_on_request(&first.name) {
        ", and runs only when it is named"
    } else {
        ""
    };
    let mut hint = format!("The experiment {} has this axis{condition}.", name(first));

    let listed: Vec<String> = others.iter().take(MAX_SUGGESTED - 1).map(name).collect();
    if !listed.is_empty() {
        let rest = match others.len() - listed.len() {
            0 => String::new(),
            count => format!(" and {count} more"),
        };
        hint = format!("{hint} See also {}{rest}.", listed.join(", "));
    }
    Some(hint)
}

/// Explains that only experiments of a larger size have an axis, and names the similar axes of this size.
pub(super) fn only_at_larger_size(
    papers: &[LoadedPaper],
    axis: &str,
    size: Size,
) -> Option<String> {
    let axes_at = |size: Size| -> BTreeSet<&str> {
        let specs = papers.iter().flat_map(|paper| &paper.manifest.experiments);
        let running = specs.filter(|spec| spec.waits_for(size).is_none());
        running.flat_map(ExperimentSpec::axis_names).collect()
    };
    let first = Size::ALL
        .into_iter()
        .find(|size| axes_at(*size).contains(axis));
    let larger = first.filter(|first| *first > size)?.word();

    let similar: Vec<&str> = axes_at(size)
        .into_iter()
        .filter(|name| name.contains(axis))
        .collect();
    let alternative = match similar.as_slice() {
        [] => String::new(),
        names => format!(", or set one of these axes: {}", names.join(", ")),
    };
    Some(format!(
        "only experiments of size {larger} have the axis `{axis}`; add --size {larger}{alternative}"
    ))
}
