//! Detects the separator of an edge list.

use std::collections::BTreeSet;

use super::line::{Line, body, have_integer_nodes, nodes_of};
use crate::number::number;
use crate::options::Separator;
use crate::rows::Rows;

/// The separators other than spaces. In a tie the last one wins.
const MARKS: [Separator; 4] = [
    Separator::Bar,
    Separator::Comma,
    Separator::Semicolon,
    Separator::Tab,
];

/// Chooses the separator. As in tables, a tab or a punctuation mark takes precedence, so that names
/// may contain spaces. Spaces win only with evidence that the mark is part of the names or weights.
pub(super) fn detect_separator(text: &str) -> Result<Separator, String> {
    let Some((mark, marked)) = best_mark(text) else {
        return Ok(Separator::Spaces);
    };
    let spaced = sample(text, Separator::Spaces);
    if !body(&spaced).iter().all(is_edge) {
        return Ok(mark);
    }

    // Both separators give edges, so compare the names of their nodes.
    let sign = char::from(mark.byte());
    let names = nodes_of(body(&spaced));
    let spaces_give_clean_names = match mark {
        Separator::Tab => have_integer_nodes(body(&spaced)),
        _ => names.iter().all(|name| !name.contains(sign)),
    };
    let mark_fits_badly = count_pairs(&marked) < count_pairs(&spaced) || !has_shared_node(&marked);
    if spaces_give_clean_names || (has_shared_node(&spaced) && mark_fits_badly) {
        return Ok(Separator::Spaces);
    }

    let is_inside_every_name = names
        .iter()
        .all(|name| name.trim_matches(sign).contains(sign));
    if is_inside_every_name && !has_shared_node(&marked) {
        let name = mark.name();
        return Err(format!(
            "the nodes could be separated by {name}s or by spaces; append `:separator={name}` or \
             `:separator=spaces` to the path"
        ));
    }
    Ok(mark)
}

/// Returns the best of the marks that split at least half of the lines, and the lines that it gives.
fn best_mark(text: &str) -> Option<(Separator, Vec<Line>)> {
    MARKS
        .into_iter()
        .map(|mark| (mark, sample(text, mark)))
        .filter(|(_, lines)| count_pairs(body(lines)) * 2 >= body(lines).len().max(1))
        .max_by_key(|(_, lines)| (has_shared_node(lines), count_pairs(lines)))
}

fn sample(text: &str, separator: Separator) -> Vec<Line> {
    Rows::new(text, separator)
        .sample()
        .into_iter()
        .filter_map(|mut row| Line::from_row(&mut row, separator))
        .collect()
}

fn count_pairs(lines: &[Line]) -> usize {
    lines.iter().filter(|line| line.cells.len() > 1).count()
}

/// Returns whether a line has two nodes, followed only by numbers or attributes.
fn is_edge(line: &Line) -> bool {
    line.cells.len() > 1
        && line.cells[2..]
            .iter()
            .all(|cell| number(cell).is_some() || cell.starts_with('{'))
}

/// Returns whether some name occurs in both columns, which a wrong separator rarely produces.
fn has_shared_node(lines: &[Line]) -> bool {
    let pairs = lines.iter().filter(|line| line.cells.len() > 1);
    let firsts: BTreeSet<&String> = pairs.clone().map(|line| &line.cells[0]).collect();
    pairs.clone().any(|line| firsts.contains(&line.cells[1]))
}
