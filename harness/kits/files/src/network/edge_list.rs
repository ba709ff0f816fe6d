//! Extracts the edges from the text of an edge list.

use harness_cell::user_file::excerpt;

use super::line::{Line, have_integer_nodes, integer};
use super::preamble::{
    NodeColumns, check_column_numbers, skip_counts, skip_matrix_size, skip_preamble,
};
use super::separator::detect_separator;
use super::{NetworkOptions, edge_numbers, layouts, node_columns};
use crate::formats;
use crate::layout::Tally;
use crate::limits::{check_edge_list, count_lines};
use crate::memory::check_memory;
use crate::options::Separator;
use crate::rows::Rows;

/// A lower bound on the memory that an edge takes while the list is read and checked.
const EDGE_BYTES: usize = 128;

/// An edge as it is listed.
pub(super) struct Edge {
    pub(super) line: usize,
    pub(super) nodes: [String; 2],
}

impl Edge {
    pub(super) fn is_loop(&self) -> bool {
        self.nodes[0] == self.nodes[1]
    }

    /// Names both nodes for a message.
    pub(super) fn describe(&self) -> String {
        let [a, b] = self.nodes.each_ref().map(|name| excerpt(name));
        format!("`{a}` and `{b}`")
    }
}

/// Returns the edges, and those among them with data that is not the same for all edges.
pub(super) fn read(
    text: &str,
    options: &NetworkOptions,
    remarks: &mut Vec<String>,
) -> Result<(Vec<Edge>, Tally), String> {
    check_edge_list(text.as_bytes())?;
    let lines = count_lines(text.as_bytes());
    check_memory(&format!("reading {lines} lines"), lines * EDGE_BYTES, 1)?;
    formats::check_text(
        text,
        "convert it to an edge list with two node names per line",
    )?;

    let separator = match options.separator {
        Some(separator) => separator,
        None => detect_separator(text)?,
    };
    let rows = Rows::new(text, separator);
    let mut lines = Vec::new();
    rows.for_each_row(|row| {
        lines.extend(Line::from_row(row, separator));
        Ok(())
    })?;

    let columns = skip_preamble(&mut lines, &rows, options, remarks);
    let is_matrix_market = text.starts_with("%%MatrixMarket");
    if is_matrix_market && !lines.is_empty() {
        skip_matrix_size(&mut lines)?;
    } else if options.header.is_none() {
        skip_counts(&mut lines, remarks)?;
        check_column_numbers(&lines)?;
    }

    let may_be_numbered = columns == NodeColumns::First && !is_matrix_market;
    if may_be_numbered && options.row_numbers == Some(true) {
        for line in &mut lines {
            line.cells.remove(0);
        }
        lines.retain(|line| !line.cells.is_empty());
    }
    if lines.is_empty() {
        return Err("there are no edges".to_owned());
    }
    layouts::check(text, &lines, separator, remarks.is_empty())?;
    check_lines(&lines, separator)?;
    if may_be_numbered && options.row_numbers.is_none() {
        edge_numbers::check_absent(&lines)?;
    }

    let weights = tally_weights(&lines, remarks);
    let are_nodes_known = columns == NodeColumns::Named
        || is_matrix_market
        || options.ignore_weights
        || options.row_numbers == Some(false);
    if !weights.is_empty() && !are_nodes_known && !node_columns::are_first(&lines) {
        return Err(unclear_columns(&lines));
    }
    Ok((into_edges(lines), weights))
}

/// Says which layout is needed, because ignoring the later columns might give another network.
fn unclear_columns(lines: &[Line]) -> String {
    let line = lines.iter().find(|line| line.cells.len() > 2);
    let line = line.unwrap_or(&lines[0]);
    format!(
        "line {}: cannot tell which two cells of `{}` are the nodes. If each line is one edge, name their \
         columns `source` and `target` in a header. Otherwise, convert the file: {}",
        line.number,
        excerpt(&line.cells.join(" ")),
        layouts::NEEDED
    )
}

/// Counts the edges with data after their nodes. Data that all edges share only gets a note.
fn tally_weights(lines: &[Line], remarks: &mut Vec<String>) -> Tally {
    let data = &lines[0].cells[2..];
    let mut weights = Tally::default();
    if lines.iter().any(|line| line.cells[2..] != *data) {
        for line in lines.iter().filter(|line| line.cells.len() > 2) {
            weights.add(line.number);
        }
    } else if !data.is_empty() {
        let data = excerpt(&data.join(" "));
        remarks.push(format!("ignored `{data}` after every edge"));
    }
    weights
}

/// Takes the nodes of each line. If all are integers, `1` and `1.0` become the same node.
fn into_edges(lines: Vec<Line>) -> Vec<Edge> {
    let are_integers = have_integer_nodes(&lines);
    let edges = lines.into_iter().map(|mut line| {
        let nodes = [0, 1].map(|end| match integer(&line.cells[end]) {
            Some(value) if are_integers => value.to_string(),
            _ => std::mem::take(&mut line.cells[end]),
        });
        let line = line.number;
        Edge { line, nodes }
    });
    edges.collect()
}

/// Refuses lines without two nodes.
fn check_lines(lines: &[Line], separator: Separator) -> Result<(), String> {
    for line in lines {
        let number = line.number;
        let nodes = line.nodes().filter(|name| !name.is_empty()).count();
        if nodes < 2 {
            return Err(format!("line {number}: expected two nodes, found {nodes}"));
        }
        if separator == Separator::Spaces && line.nodes().any(|name| name.ends_with([',', ';'])) {
            return Err(format!(
                "line {number}: the separator differs from that of other lines"
            ));
        }
    }
    Ok(())
}
