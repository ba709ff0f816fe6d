//! Refuses the other ways of saving a network, whose lines could be mistaken for edges.

use std::collections::BTreeSet;

use harness_cell::user_file::excerpt;

use super::line::{Line, integer};
use crate::number::number;
use crate::options::Separator;
use crate::text::lines as text_lines;

/// The layout that is read, and a way to write it for any graph.
pub(super) const NEEDED: &str = "expected an edge list, with the two nodes first on each line, as from \
    `networkx.write_edgelist(networkx.convert_node_labels_to_integers(G), \"net.txt\", data=False)`";

/// Two lines with more cells than this are not two edges with a weight and a time.
const MAX_CELLS_OF_AN_EDGE: usize = 4;

/// Refuses lines that are surely not edges. `is_plain` says that no title or header precedes them.
pub(super) fn check(
    text: &str,
    lines: &[Line],
    separator: Separator,
    is_plain: bool,
) -> Result<(), String> {
    let converted = |layout: &str, reader: &str, fits_reader: bool| {
        if fits_reader && is_plain && separator == Separator::Spaces {
            format!(
                "looks like an adjacency {layout}; convert it to an edge list in Python with \
                 `networkx.write_edgelist(networkx.{reader}, \"net.csv\", delimiter=\",\", data=False)`"
            )
        } else {
            format!("looks like an adjacency {layout}; {NEEDED}")
        }
    };

    if is_adjacency_matrix(lines) {
        let has_no_labels = lines[0].cells.len() == lines.len();
        let reader = "from_numpy_array(numpy.loadtxt(FILE))";
        return Err(converted("matrix", reader, has_no_labels));
    }
    if is_two_rows(lines) {
        return Err(format!("looks like two rows of node indices; {NEEDED}"));
    }
    if has_a_line_per_neighbour(text, lines) {
        return Err(format!("looks like an adjacency list; {NEEDED}"));
    }
    if let Some(line) = lines.iter().find(|line| splits_a_name(line, separator)) {
        let nodes: Vec<String> = line.nodes().map(excerpt).collect();
        return Err(format!(
            "line {}: node names contain the separator, so the first two cells are `{}`; {NEEDED}",
            line.number,
            nodes.join("` and `")
        ));
    }
    if is_adjacency_list(lines) {
        return Err(converted("list", "read_adjlist(FILE)", true));
    }
    if text.starts_with("% bip") && !column(lines, 0).is_disjoint(&column(lines, 1)) {
        return Err(
            "is a bipartite network whose two columns number different nodes; give them \
             distinct names with `awk '!/^%/ { print \"l\" $1, \"r\" $2 }' FILE`"
                .to_owned(),
        );
    }
    Ok(())
}

/// Returns the distinct cells of a column.
pub(super) fn column(lines: &[Line], index: usize) -> BTreeSet<&str> {
    let cells = lines.iter().filter_map(|line| line.cells.get(index));
    cells.map(String::as_str).collect()
}

/// Returns whether the lines form a square with a zero diagonal. Each may start with a label.
fn is_adjacency_matrix(lines: &[Line]) -> bool {
    lines.len() > 2
        && lines.iter().enumerate().all(|(index, line)| {
            let labels = line.cells.len().wrapping_sub(lines.len());
            labels <= 1 && number(&line.cells[index + labels]) == Some(0.0)
        })
}

/// Returns whether the edges are the columns of two rows, as in an `edge_index`.
fn is_two_rows(lines: &[Line]) -> bool {
    let is_long_row = |line: &Line| {
        line.cells.len() > MAX_CELLS_OF_AN_EDGE
            && line.cells.iter().all(|cell| integer(cell).is_some())
    };
    lines.len() == 2 && lines.iter().all(is_long_row)
}

/// Returns whether each line starts with another node, and either the lines have many lengths or every node that
/// one lists also lists it.
fn is_adjacency_list(lines: &[Line]) -> bool {
    let widths: BTreeSet<usize> = lines.iter().map(|line| line.cells.len()).collect();
    if widths.last() <= Some(&2) || column(lines, 0).len() < lines.len() {
        return false;
    }

    let mut pairs = BTreeSet::new();
    for line in lines {
        pairs.extend(line.cells[1..].iter().map(|cell| (&line.cells[0], cell)));
    }
    widths.len() > 2 || pairs.iter().all(|&(a, b)| pairs.contains(&(b, a)))
}

/// Returns whether a line for each node is followed by a line for each neighbour, with the edge's data. In networkx
/// the data are a dictionary. In the LGL format they are a weight, and the node's line is `# NAME`.
fn has_a_line_per_neighbour(text: &str, lines: &[Line]) -> bool {
    let mut seconds = lines.iter().filter_map(|line| line.cells.get(1));
    if seconds.any(|cell| cell == "{}" || cell.starts_with("{'")) {
        return true;
    }
    if !text.starts_with("# ") {
        return false;
    }

    // Unlike a comment above a node's edges, a heading does not recur on the next line.
    let mut has_known_heading = false;
    let firsts = column(lines, 0);
    for (line_number, line) in text_lines(text) {
        let Some(heading) = line.strip_prefix("# ").map(str::trim) else {
            continue;
        };
        let next = lines.get(lines.partition_point(|line| line.number < line_number));
        if heading.contains(' ') || next.is_some_and(|line| line.nodes().any(|n| n == heading)) {
            return false;
        }
        has_known_heading |= firsts.contains(heading);
    }
    has_known_heading
}

/// Returns whether a name is cut apart: a bracket that opens in a node closes in a later cell, or the dictionary that
/// networkx writes after two nodes comes later than that.
fn splits_a_name(line: &Line, separator: Separator) -> bool {
    let depth = |cell: &str| {
        let count = |brackets: [char; 3]| cell.matches(brackets).count() as i64;
        count(['(', '[', '{']) - count([')', ']', '}'])
    };
    let cuts_brackets = line.nodes().any(|name| depth(name) > 0)
        && line.cells.iter().map(|cell| depth(cell)).sum::<i64>() == 0;

    let mut later = line.cells.iter().skip(3);
    let has_late_dictionary = later.any(|cell| cell == "{}" || cell.starts_with("{'"));
    cuts_brackets || (separator == Separator::Spaces && has_late_dictionary)
}
