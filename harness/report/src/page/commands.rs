//! The size and the datasets that make the command on a page work when it is pasted.

use std::collections::BTreeSet;

use harness_core::manifest::{Claim, ExperimentSpec};
use harness_core::size::Size;
use minijinja::{Value, context};

use crate::results::Results;

/// Describes how to run a claim; see [`for_experiments`].
pub(super) fn for_claim(results: &Results<'_>, claim: &Claim) -> Option<Value> {
    let specs = results.manifest.experiments_of(claim);
    for_experiments(results, &specs.collect::<Vec<_>>())
}

/// Returns the first size, from the report's on, at which one of these experiments has cells, and the arguments of
/// `data fetch` for it. Returns `None` if there is no experiment.
pub(super) fn for_experiments(results: &Results<'_>, specs: &[&ExperimentSpec]) -> Option<Value> {
    let has_cells = |size| specs.iter().any(|spec| spec.waits_for(size).is_none());
    let size = Size::ALL
        .into_iter()
        .find(|size| *size >= results.size && has_cells(*size))?;
    let fetch = optional_datasets(results, specs.iter().copied(), size);
    Some(context! { size => size.word(), fetch })
}

/// Lists the optional datasets that these experiments read at a size, as the arguments of `data fetch`.
pub(super) fn optional_datasets<'a>(
    results: &Results<'_>,
    specs: impl IntoIterator<Item = &'a ExperimentSpec>,
    size: Size,
) -> String {
    let running = specs
        .into_iter()
        .filter(|spec| spec.waits_for(size).is_none());
    let mut names: BTreeSet<String> = running
        .flat_map(|spec| spec.later.keys().cloned())
        .collect();
    // The empty name holds the experiment's own minimum size.
    names.remove("");

    if results.manifest.has_leaderboard() && size >= Size::Paper {
        names.extend(results.manifest.optional_datasets.iter().cloned());
    }
    Vec::from_iter(names).join(" ")
}

/// Returns the id of the first claim that has cells at the report's size.
pub(super) fn example_claim(results: &Results<'_>) -> Option<String> {
    let has_cells = |spec: &ExperimentSpec| spec.waits_for(results.size).is_none();
    let mut claims = results.judged().map(|(claim, _)| claim);
    let claim = claims.find(|claim| results.manifest.experiments_of(claim).any(has_cells))?;
    Some(claim.id.clone())
}
