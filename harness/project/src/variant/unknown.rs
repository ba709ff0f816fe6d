//! Suggests what the user may have meant by an axis that no selected experiment has.

use std::collections::BTreeSet;

use harness_core::Size;
use harness_core::diagnostics::nearest;
use harness_core::manifest::{ExperimentSpec, Manifest};

use crate::project::{LoadedPaper, Project};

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
    let mut similar =
        Vec::from_iter(nearest(axis, known.iter().copied()).map(|it| format!("`{it}`")));
    let word = axis.to_lowercase().replace(['-', '_'], " ");
    // The pages show an axis under its display name.
    for LoadedPaper { manifest, .. } in papers {
        for name in known {
            let shown = manifest.names.get(*name);
            if let Some(shown) = shown.filter(|it| it.to_lowercase().contains(&word)) {
                let unit = manifest.units.get(*name).map(|unit| format!(", in {unit}"));
                similar.push(format!("`{name}` ({shown}{})", unit.unwrap_or_default()));
            }
        }
    }
    let containing = known
        .iter()
        .filter(|name| name.replace('-', " ").contains(&word));
    similar.extend(containing.map(|name| format!("`{name}`")));
    let mut seen = BTreeSet::new();
    similar.retain(|text| seen.insert(text.split(' ').next().map(str::to_owned)));
    similar.truncate(MAX_SUGGESTED);

    let mut text = format!("unknown axis `{axis}`; ");
    if !similar.is_empty() {
        text.extend(["did you mean ", &similar.join(" or "), "? "]);
    }
    let call = project.call();
    if known.len() <= MAX_LISTED {
        text.extend([
            "allowed: ",
            &known.iter().copied().collect::<Vec<_>>().join(", "),
        ]);
    } else {
        text.extend([
            "`",
            call,
            " show PAPER/EXPERIMENT` lists the axes of an experiment",
        ]);
    }
    if let [only] = papers
        && let Ok(whole) = project.load_whole(only.paper.slug)
        && let Some(spec) = on_request_with(&whole.manifest, axis)
    {
        let target = format!("{}/{}", only.paper.slug, spec.name);
        text.extend([
            "\n  The experiment `",
            &target,
            "` has this axis, and runs only when it is named.",
        ]);
    }
    text
}

fn on_request_with<'a>(manifest: &'a Manifest, axis: &str) -> Option<&'a ExperimentSpec> {
    let mut specs = manifest.experiments.iter();
    specs.find(|spec| manifest.is_on_request(&spec.name) && spec.axis_names().contains(&axis))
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
    let mut sizes = Size::ALL.into_iter();
    let first = sizes.find(|size| axes_at(*size).contains(axis));
    let larger = first.filter(|first| *first > size)?.word();
    let similar = axes_at(size).into_iter();
    let similar: Vec<&str> = similar.filter(|name| name.contains(axis)).collect();
    let alternative = match similar.as_slice() {
        [] => String::new(),
        names => format!(", or set one of these axes: {}", names.join(", ")),
    };
    Some(format!(
        "only experiments of size {larger} have the axis `{axis}`; add --size {larger}{alternative}"
    ))
}
