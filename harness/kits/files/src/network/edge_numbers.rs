//! Recognises a first column that numbers the edges.

use std::collections::BTreeSet;

use harness_cell::user_file::excerpt;

use super::line::{Line, are_numbered, integer};
use crate::layout::is_word;
use crate::names::name_parts;

/// With fewer edges, the first nodes could be 1, 2, 3 by chance.
const FEW_EDGES: usize = 5;

/// Returns whether a header has a name such as `link` or `edge_id` above a first column of integers.
pub(super) fn are_named(header: &Line, rest: &[Line]) -> bool {
    const NAMES: [&str; 8] = ["link", "edge", "arc", "row", "index", "idx", "no", "nr"];
    const SUFFIXES: [&str; 6] = ["", "id", "no", "nr", "number", "index"];
    let name = name_parts(&header.cells[0]).concat();
    let mut suffixes = NAMES.iter().filter_map(|start| name.strip_prefix(start));
    suffixes.any(|suffix| SUFFIXES.contains(&suffix))
        && rest.iter().all(|line| integer(&line.cells[0]).is_some())
}

/// Returns whether a line has a word above a column that counts the other lines.
pub(super) fn have_header(first: &Line, rest: &[Line]) -> bool {
    is_word(&first.cells[0]) && counts_lines(rest)
}

/// Returns whether the first of at least three columns counts from 0 or 1.
fn counts_lines(lines: &[Line]) -> bool {
    lines.len() >= FEW_EDGES && lines.iter().all(|line| line.cells.len() > 2) && are_numbered(lines)
}

/// Refuses a list that is a network both with and without its first column.
pub(super) fn check_absent(lines: &[Line]) -> Result<(), String> {
    if !counts_lines(lines) {
        return Ok(());
    }

    let second: BTreeSet<&String> = lines.iter().map(|line| &line.cells[1]).collect();
    let third: BTreeSet<&String> = lines.iter().map(|line| &line.cells[2]).collect();
    // A weighted path or ring joins each node to the next.
    let is_chain = lines
        .windows(2)
        .all(|pair| pair[0].cells[1] == pair[1].cells[0]);
    if is_chain || third.len() < 2 || second.is_disjoint(&third) {
        return Ok(());
    }

    let [a, b, c] = [0, 1, 2].map(|index| excerpt(&lines[0].cells[index]));
    Err(format!(
        "the first column could be nodes, or the numbers of the edges. If each line is one edge, append \
         `:row-numbers=yes` to the path if the first joins `{b}` and `{c}`, or `:row-numbers=no` if it \
         joins `{a}` and `{b}`"
    ))
}
