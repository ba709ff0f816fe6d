//! Reads sentences with measured numbers in them.

use super::reader::Node;
use crate::model::sentence::parse;
use crate::model::{Block, Piece, Quantity, Sentence};

/// The note shown for invalid braces.
const NOTE: &str = "such as {C2.accuracy}, {C2.accuracy[data=iris]:%} or {rates/loss[method=gd]}; \
                    docs/manifest.md has the rest under \"Numbers in sentences\"; \
                    a literal brace needs backticks, a formula or a backslash";

/// Reads a sentence, and reports invalid references.
pub(super) fn sentence(node: Node<'_>) -> Option<Sentence> {
    parse_at(node, node.text()?.trim())
}

/// Reads a text and joins its lines, which can move the ends of code spans, so it is validated afterwards.
pub(super) fn one_line(node: Node<'_>) -> Option<String> {
    let words: Vec<&str> = node.text()?.split_ascii_whitespace().collect();
    let line = words.join(" ");
    parse_at(node, line.trim()).map(|_| line)
}

fn parse_at(node: Node<'_>, text: &str) -> Option<Sentence> {
    parse(text)
        .map_err(|message| node.reject(message, NOTE))
        .ok()
}

/// Reads Markdown, and reports invalid references outside its fenced blocks.
pub(super) fn markdown(node: Node<'_>) -> Option<String> {
    let text = node.text()?.trim();
    for passage in Block::passages(text) {
        parse_at(node, &passage);
    }
    Some(text.to_owned())
}

/// Returns whether `{}` is the only number of a sentence.
pub(super) fn has_only_own_number(sentence: &Sentence) -> bool {
    let numbers = sentence.0.iter().filter_map(|piece| match piece {
        Piece::Number(shown) => Some(shown.quantity == Quantity::Own && shown.over.is_none()),
        Piece::Words(_) => None,
    });
    numbers.eq([true])
}
