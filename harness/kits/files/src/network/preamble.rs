//! Removes the titles, header and counts above the edges of an edge list.

use std::collections::BTreeSet;

use harness_cell::user_file::excerpt;

use super::line::{
    Line, PREAMBLE_LINES, are_numbered, body, have_integer_nodes, integer, nodes_of,
};
use super::{NetworkOptions, edge_numbers};
use crate::layout::{is_word, title_remark};
use crate::names::name_parts;
use crate::number::number;
use crate::row_numbers::is_index_name;
use crate::rows::{Rows, mode};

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
/// Part of the remark that names the node columns. The parent module finds that remark by this text.
pub(super) const HEADER: &str = "is a header; the nodes are";

/// How the columns of the nodes were found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum NodeColumns {
    /// By their usual names in the header.
    Named,
    /// They follow a column that identifies the edges.
    AfterIndex,
    /// They are the first two.
    First,
}

/// Removes titles and the header, and moves the node columns to the front.
pub(super) fn skip_preamble(
    lines: &mut Vec<Line>,
    rows: &Rows<'_>,
    options: &NetworkOptions,
    remarks: &mut Vec<String>,
) -> NodeColumns {
    let (title_count, named_columns) = find_start(lines, options);
    for row in rows.sample() {
        if lines[..title_count]
            .iter()
            .any(|line| line.number == row.line)
        {
            remarks.extend(title_remark(&row));
        }
    }
    lines.drain(..title_count);

    skip_header(lines, named_columns, options, remarks)
}

/// Returns the number of titles, and the node columns if the next line has their usual names.
fn find_start(lines: &[Line], options: &NetworkOptions) -> (usize, Option<[usize; 2]>) {
    let candidates = 0..lines.len().saturating_sub(1).min(PREAMBLE_LINES);
    let has_integers = have_integer_nodes(body(lines));

    if options.header != Some(false) {
        for index in candidates.clone() {
            if let Some(columns) = node_columns(&lines[index])
                && never_recur(lines, index, &columns)
            {
                return (index, Some(columns));
            }
            if !is_text(lines, index, has_integers) {
                break;
            }
        }
    }

    let width = mode(body(lines).iter().map(|line| line.cells.len())).unwrap_or_default();
    let titles = candidates
        .take_while(|&i| lines[i].cells.len() != width && is_text(lines, i, has_integers));
    (titles.count(), None)
}

/// Returns the indices of the node columns if a line has their usual names.
fn node_columns(line: &Line) -> Option<[usize; 2]> {
    let names: Vec<String> = line
        .cells
        .iter()
        .map(|cell| name_parts(cell).concat())
        .collect();
    let index = |wanted: &str| names.iter().position(|name| name == wanted);
    let (a, b) = NODE_COLUMNS
        .iter()
        .find_map(|[a, b]| index(a).zip(index(b)))?;
    Some([a.min(b), a.max(b)])
}

/// Returns whether a line is not an edge: it does not start with an integer, and its first two cells
/// occur nowhere below. If the nodes are integers, only the first cell is checked.
fn is_text(lines: &[Line], index: usize, has_integers: bool) -> bool {
    let columns: &[usize] = if has_integers { &[0] } else { &[0, 1] };
    integer(&lines[index].cells[0]).is_none() && never_recur(lines, index, columns)
}

/// Returns whether a line's cells in these columns occur nowhere below it.
fn never_recur(lines: &[Line], index: usize, columns: &[usize]) -> bool {
    let names: Vec<&String> = columns
        .iter()
        .filter_map(|column| lines[index].cells.get(*column))
        .collect();
    lines[index + 1..]
        .iter()
        .flat_map(|line| &line.cells)
        .all(|cell| !names.contains(&cell))
}

/// Removes the first line if it is a header, and returns how it identified the node columns.
///
/// An index is a first column that identifies the edges. The line `1,a,b` starts with one under each
/// of the headers `edge,from,to`, `,from,to` and `from,to`. The last header omits the index.
fn skip_header(
    lines: &mut Vec<Line>,
    named_columns: Option<[usize; 2]>,
    options: &NetworkOptions,
    remarks: &mut Vec<String>,
) -> NodeColumns {
    let [first, rest @ ..] = lines.as_slice() else {
        return NodeColumns::First;
    };
    let looks_indexed = first.cells.len() > 2
        && (first.cells[0].is_empty()
            || is_index_name(&first.cells[0])
            || edge_numbers::are_named(first, rest));
    let has_header = options.header.unwrap_or_else(|| {
        named_columns.is_some()
            || looks_indexed
            || has_words_above_numbers(first, rest)
            || edge_numbers::have_header(first, rest)
    });
    if !has_header {
        return NodeColumns::First;
    }

    // The user's option overrides the guess.
    let has_index = options.row_numbers.unwrap_or(looks_indexed) && first.cells.len() > 2;
    let mut columns = named_columns.unwrap_or(if has_index { [1, 2] } else { [0, 1] });
    let [a, b] = columns.map(|column| excerpt(first.cells.get(column).map_or("", String::as_str)));
    remarks.push(format!("line {} {HEADER} `{a}` and `{b}`", first.number));

    // R and pandas may leave the column of row numbers out of the header.
    let omits_index = are_numbered(rest)
        && rest
            .iter()
            .all(|line| line.cells.len() == first.cells.len() + 1);
    if omits_index {
        columns = columns.map(|column| column + 1);
    }
    let first_name = first.cells[0].to_lowercase();
    let starts_with_index =
        has_index || omits_index || matches!(first_name.as_str(), "id" | "index");

    lines.remove(0);
    for line in lines {
        move_nodes_to_front(&mut line.cells, columns, starts_with_index);
    }

    match named_columns {
        Some(_) => NodeColumns::Named,
        None if columns[0] > 0 => NodeColumns::AfterIndex,
        None => NodeColumns::First,
    }
}

/// Moves the cells of the node columns to the front, and drops the index unless it is one of them.
fn move_nodes_to_front(cells: &mut Vec<String>, columns: [usize; 2], starts_with_index: bool) {
    cells.resize(cells.len().max(columns[1] + 1), String::new());
    let second = cells.remove(columns[1]);
    let first = cells.remove(columns[0]);
    if starts_with_index && columns[0] > 0 {
        cells.remove(0);
    }
    cells.splice(..0, [first, second]);
}

/// Returns whether a line names no node of the other lines, and has words above columns of numbers.
fn has_words_above_numbers(first: &Line, rest: &[Line]) -> bool {
    if rest.is_empty() || first.cells.len() < 2 {
        return false;
    }
    let nodes = nodes_of(rest);
    if first
        .nodes()
        .any(|name| integer(name).is_some() || nodes.contains(name))
    {
        return false;
    }

    let mut data_columns = first.cells.iter().enumerate().skip(2);
    nodes.iter().all(|name| integer(name).is_some())
        || data_columns.any(|(column, name)| is_word(name) && is_numeric(rest, column))
}

fn is_numeric(lines: &[Line], column: usize) -> bool {
    lines.iter().all(|line| {
        line.cells
            .get(column)
            .is_some_and(|cell| number(cell).is_some())
    })
}

/// Removes the line of a Matrix Market file that gives the size of the matrix.
pub(super) fn skip_matrix_size(lines: &mut Vec<Line>) -> Result<(), String> {
    let size = lines.remove(0).cells;
    if size.len() != 3 || size[0] != size[1] {
        return Err(
            "a Matrix Market network must be a square matrix in coordinate format".to_owned(),
        );
    }
    Ok(())
}

/// Removes a first line that gives the numbers of nodes and edges.
///
/// # Errors
/// The line could also be an edge.
pub(super) fn skip_counts(lines: &mut Vec<Line>, remarks: &mut Vec<String>) -> Result<(), String> {
    let [first, rest @ ..] = lines.as_slice() else {
        return Ok(());
    };
    let counts: Option<Vec<i64>> = first.cells.iter().map(|cell| integer(cell)).collect();
    let Some(&[nodes, .., edges]) = counts.as_deref() else {
        return Ok(());
    };
    if rest.is_empty() || nodes != nodes_of(rest).len() as i64 {
        return Ok(());
    }
    if edges != rest.len() as i64 && !counts_distinct_edges(first, edges, rest) {
        return Ok(());
    }

    let line = first.number;
    if first.cells.len() == 2 && may_be_new_edge(nodes, edges, rest) {
        return Err(format!(
            "line {line}: `{nodes} {edges}` could be an edge, or the numbers of nodes and edges; \
             append `:header=no` to the path to keep it, or `:header=yes` to skip it"
        ));
    }
    remarks.push(format!("line {line} gives the numbers of nodes and edges"));
    lines.remove(0);
    Ok(())
}

/// Returns whether `count` is the number of distinct edges below the first line. It may include the
/// self-loops, or count both directions.
fn counts_distinct_edges(first: &Line, count: i64, rest: &[Line]) -> bool {
    let listed = directed_pairs(rest);
    let (a, b) = (&first.cells[0], &first.cells[1]);
    let is_reverse_of_edge = listed.contains(&(b, a)) && !listed.contains(&(a, b));
    if first.cells.len() == 2 && is_reverse_of_edge {
        return false;
    }

    let pairs: BTreeSet<_> = listed.iter().map(|&(a, b)| (a.min(b), a.max(b))).collect();
    let without_loops = pairs.iter().filter(|(a, b)| a != b).count();
    let counts = [pairs.len(), without_loops, 2 * without_loops];
    usize::try_from(count).is_ok_and(|count| counts.contains(&count))
}

/// Returns the distinct pairs of nodes, in the direction in which they are listed.
fn directed_pairs(lines: &[Line]) -> BTreeSet<(&String, &String)> {
    lines
        .iter()
        .filter_map(|line| line.cells.first().zip(line.cells.get(1)))
        .collect()
}

/// Refuses a first line `0,1` if it is the only edge that is listed in one direction. pandas writes it above the columns of
/// an array.
pub(super) fn check_column_numbers(lines: &[Line]) -> Result<(), String> {
    let [first, rest @ ..] = lines else {
        return Ok(());
    };
    if first.cells != ["0", "1"] || rest.is_empty() {
        return Ok(());
    }

    let pairs = directed_pairs(rest);
    let is_listed_again = pairs.contains(&(&first.cells[0], &first.cells[1]));
    if is_listed_again || pairs.iter().any(|&(a, b)| !pairs.contains(&(b, a))) {
        return Ok(());
    }
    Err(format!(
        "line {}: `0 1` could be an edge, or the numbers of the columns; append `:header=no` to the \
         path to keep it, or `:header=yes` to skip it",
        first.number
    ))
}

/// Returns whether an edge between two integers would fit the numbering of the nodes, and be new.
fn may_be_new_edge(a: i64, b: i64, edges: &[Line]) -> bool {
    let numbers: BTreeSet<i64> = edges
        .iter()
        .flat_map(Line::nodes)
        .filter_map(integer)
        .collect();
    let last = numbers.last().copied().unwrap_or_default();
    let fits = |node: i64| numbers.contains(&node) || node == last + 1;
    if a == b || !fits(a) || !fits(b) {
        return false;
    }

    !edges.iter().any(|line| {
        let endpoints: Vec<_> = line.nodes().map(integer).collect();
        endpoints == [Some(a), Some(b)] || endpoints == [Some(b), Some(a)]
    })
}
