//! Extracts the edges from the text of an edge list.

use std::collections::BTreeSet;

use harness_cell::user_file::excerpt;

use super::{NetworkOptions, edge_numbers};
use crate::column::name_parts;
use crate::formats;
use crate::layout::{Tally, is_word, title_remark};
use crate::limits::{check_edge_list, count_lines};
use crate::memory::check_memory;
use crate::number::number;
use crate::options::Separator;
use crate::row_numbers::is_index_name;
use crate::rows::{Row, Rows, mode};

/// Common names of the two node columns, in lower case and without punctuation.
const NODE_COLUMNS: [[&str; 2]; 16] = [
    ["source", "target"],
    ["from", "to"],
    ["src", "dst"],
    ["src", "dest"],
    ["source", "destination"],
    ["origin", "destination"],
    ["node1", "node2"],
    ["nodea", "nodeb"],
    ["id1", "id2"],
    ["fromnodeid", "tonodeid"],
    ["fromnode", "tonode"],
    ["sourceid", "targetid"],
    ["v1", "v2"],
    ["u", "v"],
    ["initnode", "termnode"],
    ["startnode", "endnode"],
];
/// Part of the remark that names the node columns.
pub(super) const HEADER: &str = "is a header; the nodes are";
/// The maximum number of title and header lines.
const PREAMBLE_LINES: usize = 20;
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

/// The cells of a line that is not a comment.
pub(super) struct Line {
    number: usize,
    pub(super) cells: Vec<String>,
}

impl Line {
    fn from_row(row: &mut Row, separator: Separator) -> Option<Self> {
        if row.is_comment {
            return None;
        }
        if row.cells.as_slice().contains('#') {
            for width in 2..=row.cells.len().min(8) {
                row.cut_comment(width);
            }
        }
        // Several tabs may align the columns.
        let cells = row.cells.iter().take(row.width());
        let cells = cells.filter(|cell| separator != Separator::Tab || !cell.is_empty());
        let mut cells: Vec<String> = cells.map(str::to_owned).collect();
        // networkx writes an edge's attributes as one dictionary.
        if cells.get(2).is_some_and(|cell| cell.starts_with('{')) {
            let attributes = cells.split_off(2).join(" ");
            cells.push(attributes);
        }
        let number = row.line;
        (!cells.is_empty()).then_some(Self { number, cells })
    }

    fn nodes(&self) -> impl Iterator<Item = &str> {
        self.cells.iter().take(2).map(String::as_str)
    }

    /// Returns the indices of the node columns if this line has their usual names.
    fn node_columns(&self) -> Option<[usize; 2]> {
        let names: Vec<String> = self
            .cells
            .iter()
            .map(|cell| name_parts(cell).concat())
            .collect();
        let index = |wanted: &str| names.iter().position(|name| name == wanted);
        let found = NODE_COLUMNS
            .iter()
            .find_map(|[a, b]| index(a).zip(index(b)));
        found.map(|(a, b)| [a.min(b), a.max(b)])
    }
}

/// Parses an integer in any notation: pandas writes 1.0 for 1 in some columns.
pub(super) fn integer(cell: &str) -> Option<i64> {
    let value: f64 = cell.parse().ok()?;
    (value.fract() == 0.0 && value.abs() < 9e15).then_some(value as i64)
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
    let separator = options
        .separator
        .map_or_else(|| detect_separator(text), Ok)?;
    let rows = Rows::new(text, separator);
    let mut lines = Vec::new();
    rows.for_each_row(|row| {
        lines.extend(Line::from_row(row, separator));
        Ok(())
    })?;
    let has_node_columns = skip_preamble(&mut lines, &rows, options, remarks);
    if text.starts_with("%%MatrixMarket") && !lines.is_empty() {
        let size = lines.remove(0).cells;
        if size.len() != 3 || size[0] != size[1] {
            return Err(
                "a Matrix Market network must be a square matrix in coordinate format".to_owned(),
            );
        }
    } else if options.header.is_none() {
        skip_counts(&mut lines, remarks)?;
    }
    let is_open = !has_node_columns && !text.starts_with("%%MatrixMarket");
    if is_open && options.row_numbers == Some(true) {
        lines.iter_mut().for_each(|line| drop(line.cells.remove(0)));
        lines.retain(|line| !line.cells.is_empty());
    }
    check_lines(&lines, separator)?;
    if is_open && options.row_numbers.is_none() {
        edge_numbers::check_absent(&lines)?;
    }

    let data = lines[0].cells[2..].to_vec();
    let mut weights = Tally::default();
    if lines.iter().any(|line| line.cells[2..] != data[..]) {
        let weighted = lines.iter().filter(|line| line.cells.len() > 2);
        weighted.for_each(|line| weights.add(line.number));
    } else if !data.is_empty() {
        let data = excerpt(&data.join(" "));
        remarks.push(format!("ignored `{data}` after every edge"));
    }
    let are_integers = lines
        .iter()
        .flat_map(Line::nodes)
        .all(|name| integer(name).is_some());
    let edges = lines.into_iter().map(|mut line| {
        let nodes = [0, 1].map(|end| match integer(&line.cells[end]) {
            Some(value) if are_integers => value.to_string(),
            _ => std::mem::take(&mut line.cells[end]),
        });
        let line = line.number;
        Edge { line, nodes }
    });
    Ok((edges.collect(), weights))
}

/// Chooses the separator. As in tables, a tab or a punctuation mark takes precedence, so that names
/// may contain spaces. Spaces win only with evidence that the mark is part of the names or weights.
fn detect_separator(text: &str) -> Result<Separator, String> {
    let sample = |separator| -> Vec<Line> {
        let rows = Rows::new(text, separator).sample().into_iter();
        rows.filter_map(|mut row| Line::from_row(&mut row, separator))
            .collect()
    };
    let pairs = |lines: &[Line]| lines.iter().filter(|line| line.cells.len() > 1).count();
    // In a tie the last one wins.
    let marks = [
        Separator::Bar,
        Separator::Comma,
        Separator::Semicolon,
        Separator::Tab,
    ];
    let marked = marks.into_iter().map(|mark| (mark, sample(mark)));
    let Some((mark, marked)) = marked
        .filter(|(_, lines)| pairs(body(lines)) * 2 >= body(lines).len().max(1))
        .max_by_key(|(_, lines)| (has_shared_node(lines), pairs(lines)))
    else {
        return Ok(Separator::Spaces);
    };
    let spaced = sample(Separator::Spaces);
    let lines = body(&spaced);
    let is_data = |cell: &String| number(cell).is_some() || cell.starts_with('{');
    let is_edge = |line: &Line| line.cells.len() > 1 && line.cells[2..].iter().all(is_data);
    if !lines.iter().all(is_edge) {
        return Ok(mark);
    }
    let sign = char::from(mark.byte());
    let names = || lines.iter().flat_map(Line::nodes);
    let is_incomplete = pairs(&marked) < pairs(&spaced);
    let is_clean = match mark {
        Separator::Tab => names().all(|name| integer(name).is_some()),
        _ => names().all(|name| !name.contains(sign)),
    };
    if is_clean || has_shared_node(&spaced) && (is_incomplete || !has_shared_node(&marked)) {
        return Ok(Separator::Spaces);
    }
    if !has_shared_node(&marked) && names().all(|name| name.trim_matches(sign).contains(sign)) {
        let name = mark.name();
        return Err(format!(
            "the nodes could be separated by {name}s or by spaces; append `:separator={name}` or \
             `:separator=spaces` to the path"
        ));
    }
    Ok(mark)
}

/// Returns the lines that are too far down to be a title or a header.
fn body(lines: &[Line]) -> &[Line] {
    &lines[(lines.len() / 2).min(PREAMBLE_LINES)..]
}

/// Returns whether some name occurs in both columns, which a wrong separator rarely produces.
fn has_shared_node(lines: &[Line]) -> bool {
    let pairs = lines.iter().filter(|line| line.cells.len() > 1);
    let firsts: BTreeSet<&String> = pairs.clone().map(|line| &line.cells[0]).collect();
    pairs.clone().any(|line| firsts.contains(&line.cells[1]))
}

fn nodes_of(lines: &[Line]) -> BTreeSet<&str> {
    lines.iter().flat_map(Line::nodes).collect()
}

/// Removes titles and the header, and moves the node columns to the front. Returns whether the header
/// identified them.
fn skip_preamble(
    lines: &mut Vec<Line>,
    rows: &Rows<'_>,
    options: &NetworkOptions,
    remarks: &mut Vec<String>,
) -> bool {
    let header = options.header;
    let width = mode(body(lines).iter().map(|line| line.cells.len())).unwrap_or_default();
    let is_new = |index: usize, columns: [usize; 2]| {
        let mut below = lines[index + 1..].iter().flat_map(|line| &line.cells);
        !below.any(|cell| {
            columns
                .iter()
                .any(|column| lines[index].cells.get(*column) == Some(cell))
        })
    };
    let candidates = 0..lines.len().saturating_sub(1).min(PREAMBLE_LINES);
    // A line is not an edge if its names never recur, or if it has words where all edges have integers.
    let has_integers = body(lines)
        .iter()
        .flat_map(Line::nodes)
        .all(|name| integer(name).is_some());
    let is_text = |index: usize| {
        let first = &lines[index].cells[0];
        integer(first).is_none() && is_new(index, if has_integers { [0, 0] } else { [0, 1] })
    };
    let named = candidates
        .clone()
        .take_while(|index| *index == 0 || is_text(index - 1))
        .find_map(|index| {
            let columns = lines[index].node_columns()?;
            is_new(index, columns).then_some((index, columns))
        });
    let named = named.filter(|_| header != Some(false));
    let is_title = |index: &usize| lines[*index].cells.len() != width && is_text(*index);
    let titles = named.map_or_else(
        || candidates.take_while(is_title).count(),
        |(index, _)| index,
    );
    let is_skipped = |row: &&Row| lines[..titles].iter().any(|line| line.number == row.line);
    remarks.extend(
        rows.sample()
            .iter()
            .filter(is_skipped)
            .filter_map(title_remark),
    );
    lines.drain(..titles);

    let [first, rest @ ..] = lines.as_slice() else {
        return false;
    };
    let has_index = first.cells.len() > 2
        && (first.cells[0].is_empty()
            || is_index_name(&first.cells[0])
            || edge_numbers::are_named(first, rest));
    if !header.unwrap_or_else(|| {
        named.is_some()
            || has_index
            || is_header(first, rest)
            || edge_numbers::have_header(first, rest)
    }) {
        return false;
    }
    let has_index = options.row_numbers.unwrap_or(has_index) && first.cells.len() > 2;
    let mut columns = named.map_or(if has_index { [1, 2] } else { [0, 1] }, |named| named.1);
    // R and pandas may leave the column of row numbers out of the header.
    let counts = |from: i64| {
        let mut rows = rest.iter().zip(from..);
        rows.all(|(line, row)| {
            line.cells.len() == first.cells.len() + 1 && integer(&line.cells[0]) == Some(row)
        })
    };
    let shift = usize::from(counts(0) || counts(1));
    let [a, b] = columns.map(|column| excerpt(first.cells.get(column).map_or("", String::as_str)));
    remarks.push(format!("line {} {HEADER} `{a}` and `{b}`", first.number));
    columns = columns.map(|column| column + shift);
    let is_id =
        has_index || shift == 1 || ["id", "index"].contains(&&*first.cells[0].to_lowercase());
    lines.remove(0);
    for line in lines {
        line.cells
            .resize(line.cells.len().max(columns[1] + 1), String::new());
        let (b, a) = (line.cells.remove(columns[1]), line.cells.remove(columns[0]));
        line.cells
            .splice(..usize::from(is_id && columns[0] > 0), [a, b]);
    }
    named.is_some() || columns[0] > 0
}

/// Returns whether a line with unusual names is a header: it has new words above numbers.
fn is_header(first: &Line, rest: &[Line]) -> bool {
    let nodes = nodes_of(rest);
    let is_above_numbers = |(column, name): (usize, &String)| {
        let is_number = |line: &Line| {
            line.cells
                .get(column)
                .is_some_and(|cell| number(cell).is_some())
        };
        is_word(name) && rest.iter().all(is_number)
    };
    !rest.is_empty()
        && first.cells.len() > 1
        && first
            .nodes()
            .all(|name| integer(name).is_none() && !nodes.contains(name))
        && (nodes.iter().all(|name| integer(name).is_some())
            || first.cells.iter().enumerate().skip(2).any(is_above_numbers))
}

/// Removes a first line that gives the numbers of nodes and edges.
///
/// # Errors
/// The line could also be an edge.
fn skip_counts(lines: &mut Vec<Line>, remarks: &mut Vec<String>) -> Result<(), String> {
    let [first, rest @ ..] = lines.as_slice() else {
        return Ok(());
    };
    let counts: Option<Vec<i64>> = first.cells.iter().map(|cell| integer(cell)).collect();
    let Some(&[nodes, .., edges]) = counts.as_deref() else {
        return Ok(());
    };
    if edges != rest.len() as i64 || rest.is_empty() || nodes != nodes_of(rest).len() as i64 {
        return Ok(());
    }
    let numbers: BTreeSet<i64> = rest
        .iter()
        .flat_map(Line::nodes)
        .filter_map(integer)
        .collect();
    let last = numbers.last().copied().unwrap_or_default();
    let fits = |node: i64| numbers.contains(&node) || node == last + 1;
    let is_same = |line: &Line| {
        let endpoints: Vec<_> = line.nodes().map(integer).collect();
        endpoints == [Some(nodes), Some(edges)] || endpoints == [Some(edges), Some(nodes)]
    };
    let line = first.number;
    let may_be_edge = first.cells.len() == 2 && nodes != edges && fits(nodes) && fits(edges);
    if may_be_edge && !rest.iter().any(is_same) {
        return Err(format!(
            "line {line}: `{nodes} {edges}` could be an edge, or the numbers of nodes and edges; \
             append `:header=no` to the path to keep it, or `:header=yes` to skip it"
        ));
    }
    remarks.push(format!("line {line} gives the numbers of nodes and edges"));
    lines.remove(0);
    Ok(())
}

/// Refuses lines without two nodes, and other layouts that could be mistaken for weighted edges.
fn check_lines(lines: &[Line], separator: Separator) -> Result<(), String> {
    if lines.is_empty() {
        return Err("there are no edges".to_owned());
    }
    let convert = |layout: &str, reader: &str| {
        Err(format!(
            "looks like an adjacency {layout}; convert it to an edge list in Python with \
             `networkx.write_edgelist(networkx.{reader}, \"net.csv\", delimiter=\",\", data=False)`"
        ))
    };
    let is_matrix_row = |(index, line): (usize, &Line)| {
        let labels = line.cells.len().wrapping_sub(lines.len());
        labels <= 1 && number(&line.cells[index + labels]) == Some(0.0)
    };
    if lines.len() > 2 && lines.iter().enumerate().all(is_matrix_row) {
        return convert("matrix", "from_numpy_array(numpy.loadtxt(FILE))");
    }
    let widths: BTreeSet<usize> = lines.iter().map(|line| line.cells.len()).collect();
    if widths.len() > 2 {
        let firsts: BTreeSet<&String> = lines.iter().map(|line| &line.cells[0]).collect();
        if firsts.len() == lines.len() {
            return convert("list", "read_adjlist(FILE)");
        }
    }
    for line in lines {
        let (number, found) = (
            line.number,
            line.nodes().filter(|name| !name.is_empty()).count(),
        );
        if found < 2 {
            return Err(format!("line {number}: expected two nodes, found {found}"));
        }
        if separator == Separator::Spaces && line.nodes().any(|name| name.ends_with([',', ';'])) {
            return Err(format!(
                "line {number}: the separator differs from that of other lines"
            ));
        }
    }
    Ok(())
}
