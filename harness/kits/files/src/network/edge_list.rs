//! Extracts the edges from the text of an edge list.

use std::collections::BTreeSet;

use harness_cell::user_file::excerpt;

use super::line::{Line, have_integer_nodes, integer};
use super::preamble::{skip_counts, skip_matrix_size, skip_preamble};
use super::separator::detect_separator;
use super::{NetworkOptions, edge_numbers};
use crate::formats;
use crate::layout::Tally;
use crate::limits::{check_edge_list, count_lines};
use crate::memory::check_memory;
use crate::number::number;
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

    let has_node_columns = skip_preamble(&mut lines, &rows, options, remarks);
    let is_matrix_market = text.starts_with("%%MatrixMarket");
    if is_matrix_market && !lines.is_empty() {
        skip_matrix_size(&mut lines)?;
    } else if options.header.is_none() {
        skip_counts(&mut lines, remarks)?;
    }

    let may_be_numbered = !has_node_columns && !is_matrix_market;
    if may_be_numbered && options.row_numbers == Some(true) {
        for line in &mut lines {
            line.cells.remove(0);
        }
        lines.retain(|line| !line.cells.is_empty());
    }
    check_lines(&lines, separator)?;
    if may_be_numbered && options.row_numbers.is_none() {
        edge_numbers::check_absent(&lines)?;
    }

    let weights = tally_weights(&lines, remarks);
    Ok((into_edges(lines), weights))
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

/// Refuses lines without two nodes, and other layouts that could be mistaken for weighted edges.
fn check_lines(lines: &[Line], separator: Separator) -> Result<(), String> {
    if lines.is_empty() {
        return Err("there are no edges".to_owned());
    }
    if is_adjacency_matrix(lines) {
        return Err(adjacency_remedy(
            "matrix",
            "from_numpy_array(numpy.loadtxt(FILE))",
        ));
    }
    if is_adjacency_list(lines) {
        return Err(adjacency_remedy("list", "read_adjlist(FILE)"));
    }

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

/// Returns whether the lines form a square with a zero diagonal. Each may start with a label.
fn is_adjacency_matrix(lines: &[Line]) -> bool {
    lines.len() > 2
        && lines.iter().enumerate().all(|(index, line)| {
            let labels = line.cells.len().wrapping_sub(lines.len());
            labels <= 1 && number(&line.cells[index + labels]) == Some(0.0)
        })
}

/// Returns whether the lines have many lengths, and each starts with another node.
fn is_adjacency_list(lines: &[Line]) -> bool {
    let widths: BTreeSet<usize> = lines.iter().map(|line| line.cells.len()).collect();
    if widths.len() <= 2 {
        return false;
    }
    let firsts: BTreeSet<&String> = lines.iter().map(|line| &line.cells[0]).collect();
    firsts.len() == lines.len()
}

fn adjacency_remedy(layout: &str, reader: &str) -> String {
    format!(
        "looks like an adjacency {layout}; convert it to an edge list in Python with \
         `networkx.write_edgelist(networkx.{reader}, \"net.csv\", delimiter=\",\", data=False)`"
    )
}
