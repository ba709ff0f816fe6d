//! Decides whether the first two of several unnamed columns are surely the nodes.

use std::collections::BTreeSet;

use super::layouts::column;
use super::line::{Line, integer};
use crate::number::number;

/// The most columns that could be nodes but are data, such as an integer weight and a time.
const MAX_INTEGER_DATA: usize = 2;
/// Small integer weights equal some nodes by chance, but not this many times as often as the two ends of edges do.
const CHANCE_OVERLAP: usize = 2;

/// Returns whether the other columns are surely data of the edges. They are not in a matrix, in an adjacency list,
/// or if a date or a relation precedes one of the nodes.
pub(super) fn are_first(lines: &[Line]) -> bool {
    let [first, second] = [0, 1].map(|index| column(lines, index));
    let nodes: BTreeSet<&str> = first.union(&second).copied().collect();
    let is_matrix_entry = |name: &&str| number(name).is_some_and(|x| x < 0.0 || x.fract() > 0.0);
    if nodes.len() <= 2 || nodes.iter().any(is_matrix_entry) {
        return false;
    }

    let width = lines.iter().map(|line| line.cells.len()).max();
    let width = width.unwrap_or_default();
    let has_numbered_node = nodes.iter().any(|name| integer(name).is_some());
    let has_named_node = nodes.iter().any(|name| integer(name).is_none());
    let shared = first.intersection(&second).count();
    // A lone column of another type than both nodes is data. So are several, if the nodes form paths.
    let trusts_types = shared > 0 || width == 3;
    let could_be_node = |cell: &&str| match number(cell) {
        _ if cell.starts_with('{') => false,
        Some(_) => integer(cell).is_some() && (has_numbered_node || !trusts_types),
        None => has_named_node || !trusts_types,
    };
    let candidates: Vec<BTreeSet<&str>> = (2..width)
        .map(|index| column(lines, index))
        .filter(|cells| cells.iter().all(could_be_node))
        .take(MAX_INTEGER_DATA + 1)
        .collect();
    if candidates.is_empty() {
        return true;
    }

    let is_ragged = lines.iter().any(|line| line.cells.len() < width);
    let may_be_adjacency_list = is_ragged || first.len() == lines.len();
    if shared == 0 || may_be_adjacency_list || candidates.len() > MAX_INTEGER_DATA {
        return false;
    }
    candidates.iter().all(|cells| {
        let are_numbers = cells.iter().all(|cell| integer(cell).is_some());
        let allowed = CHANCE_OVERLAP * shared * usize::from(are_numbers);
        [&first, &second]
            .iter()
            .all(|ends| ends.intersection(cells).count() <= allowed)
    })
}
