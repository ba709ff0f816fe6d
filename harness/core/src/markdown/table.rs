//! Keeps the words of a table, in which any `|` ends a cell, and surplus cells are dropped.

use pulldown_cmark::{Event, Tag};

use super::{Span, Tags, is_escaped, masked, parser, replace, rewrite};

/// Escapes each `|` that is not yet escaped.
pub fn escape_bars(text: &str) -> String {
    replace(text, bars(text).map(|offset| (offset..offset, "\\")))
}

/// Escapes the bars in the code and formulas of a text's tables, and those that would start a surplus cell.
pub fn protect_rows(text: &str) -> String {
    if !text.contains('|') || !text.contains('\n') {
        return text.to_owned();
    }
    let text = &protect_headers(text);
    let mut columns = 0;
    let mut edits = Vec::new();
    for (event, range) in parser(&masked(text, Tags::Text)).into_offset_iter() {
        match event {
            Event::Start(Tag::Table(alignments)) => columns = alignments.len(),
            Event::Start(Tag::TableRow) => {
                edits.push((range.clone(), protect_row(&text[range], columns)));
            }
            _ => {}
        }
    }
    replace(text, edits)
}

/// Escapes the bars in the code and formulas of headers. The parser sees no table if its header has a surplus cell.
fn protect_headers(text: &str) -> String {
    let lines: Vec<&str> = text.split_inclusive('\n').collect();
    let mut edits = Vec::new();
    let mut end = 0;
    for (line, next) in lines.iter().zip(lines.iter().skip(1)) {
        end += line.len();
        let is_delimiter = |c: char| c.is_whitespace() || "|-:>".contains(c);
        if !next.contains('|') || !next.chars().all(is_delimiter) {
            continue;
        }

        let start = end - line.trim_start().len();
        let header = protect_spans(&text[start..end]);
        let protected = masked(&replace(text, [(start..end, &header)]), Tags::Text);
        let is_header = parser(&protected).into_offset_iter().any(|(event, range)| {
            event == Event::Start(Tag::TableHead) && range.start < end && start < range.end
        });
        if is_header {
            edits.push((start..end, header));
        }
    }
    replace(text, edits)
}

/// Returns the source of a span without the bars that would end a cell.
pub fn protect_cell(span: Span, source: &str) -> String {
    if span != Span::Formula {
        return escape_bars(source);
    }
    // A table would turn the norm `\|` into `|`.
    let source = replace(source, bars(source).map(|bar| (bar..bar + 1, r"\vert{}")));
    source.replace(r"\|", r"\Vert{}")
}

fn protect_spans(row: &str) -> String {
    rewrite(row, |span, source| match span {
        Span::Code | Span::Formula => protect_cell(span, source),
        _ => source.to_owned(),
    })
}

fn protect_row(row: &str, columns: usize) -> String {
    let row = protect_spans(row);
    let inner = bars(&row)
        .filter(|bar| !row[..*bar].trim().is_empty() && !row[bar + 1..].trim().is_empty());
    replace(&row, inner.skip(columns - 1).map(|bar| (bar..bar, "\\")))
}

fn bars(text: &str) -> impl Iterator<Item = usize> {
    let offsets = text.match_indices('|').map(|(offset, _)| offset);
    offsets.filter(|offset| !is_escaped(&text[..*offset]))
}
