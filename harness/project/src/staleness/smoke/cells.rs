//! Chooses the cheap cells that represent each experiment of a report.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::manifest::{ExperimentSpec, Manifest};
use harness_core::{Cell, Size, grid};

/// Returns the first replicate of the smoke grid, including controls, of each experiment that runs at `size`.
///
/// An experiment that starts at a larger size may be slow, so it gets one cell per named axis value. If it has no
/// smoke values either, another experiment that runs the same code represents it.
pub(crate) fn by_experiment(manifest: &Manifest, size: Size) -> BTreeMap<&str, Vec<Cell>> {
    let smoke_grid = grid::cells(manifest, Size::Smoke);
    let mut chosen = BTreeMap::new();
    for spec in manifest
        .experiments
        .iter()
        .filter(|spec| spec.waits_for(size).is_none())
    {
        let representative = std::iter::once(spec)
            .chain(&manifest.experiments)
            .find(|other| other.runs == spec.runs && is_cheap(other))
            .unwrap_or(spec);

        let cells = if representative.waits_for(Size::Smoke).is_some() {
            one_per_named_value(manifest, representative, Size::Smoke)
        } else {
            smoke_grid
                .iter()
                .filter(|cell| cell.replicate == 0 && cell.experiment == representative.name)
                .cloned()
                .collect()
        };
        chosen.insert(spec.name.as_str(), cells);
    }
    chosen
}

fn is_cheap(spec: &ExperimentSpec) -> bool {
    spec.waits_for(Size::Smoke).is_none()
        || grid::points(spec, Size::Smoke) != grid::points(spec, Size::Paper)
}

/// Returns the first cell of a size, and each later one that has a new named value, such as a method.
pub(super) fn one_per_named_value(
    manifest: &Manifest,
    spec: &ExperimentSpec,
    size: Size,
) -> Vec<Cell> {
    let mut cells = Vec::new();
    let mut seen = BTreeSet::new();
    for axes in &grid::points(spec, size) {
        let before = seen.len();
        let named = axes.iter().filter(|(_, value)| value.as_text().is_some());
        seen.extend(named.map(|(axis, value)| format!("{axis}={value}")));
        if cells.is_empty() || seen.len() > before {
            cells.push(Cell {
                paper: manifest.paper.slug.as_str().into(),
                experiment: spec.name.as_str().into(),
                axes: axes.clone(),
                replicate: 0,
            });
        }
    }
    cells
}
