//! The lines of a page's text that place its table or one of its figures.

use crate::markdown;

/// The table or figure that a line such as `<!-- table -->` places.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Placement {
    /// The table of statements.
    Table,
    /// A figure, as `EXPERIMENT/FIGURE`.
    Figure(String),
}

impl Placement {
    /// Reads the words of a comment; `None` if they place nothing.
    pub(crate) fn parse(comment: &str) -> Option<Self> {
        match comment.split_whitespace().collect::<Vec<_>>()[..] {
            ["table"] => Some(Self::Table),
            ["figure", name] => Some(Self::Figure(name.to_owned())),
            _ => None,
        }
    }

    /// Returns each line outside code blocks that is an HTML comment: its offset, the line and the comment's words.
    pub(crate) fn comments(text: &str) -> Vec<(usize, &str, &str)> {
        if !text.contains("<!--") {
            return Vec::new();
        }
        let mut blocks = markdown::spans(text);
        blocks.retain(|(span, _)| span.is_block());

        let mut comments = Vec::new();
        let mut offset = 0;
        for line in text.split_inclusive('\n') {
            let start = offset + line.len() - line.trim_start().len();
            if let Some(rest) = line.trim().strip_prefix("<!--")
                && let Some(words) = rest.strip_suffix("-->")
                && !blocks.iter().any(|(_, range)| range.contains(&start))
            {
                comments.push((offset, line, words));
            }
            offset += line.len();
        }
        comments
    }

    /// Splits Markdown at its placements. Each piece is returned with the placement that follows it.
    pub fn split(text: &str) -> Vec<(&str, Option<Self>)> {
        let mut pieces = Vec::new();
        let mut done = 0;
        for (offset, line, words) in Self::comments(text) {
            if let Some(placement) = Self::parse(words) {
                pieces.push((&text[done..offset], Some(placement)));
                done = offset + line.len();
            }
        }
        pieces.push((&text[done..], None));
        pieces
    }
}

#[cfg(test)]
mod tests {
    use super::Placement;

    #[test]
    fn only_a_whole_line_outside_code_places_something() {
        let rest = "b <!-- table -->\n\n```\n<!-- table -->\n```\n<!-- a note -->\n";
        let text = format!("a\n<!--table-->\n{rest}<!-- figure c/d -->");
        let expected = [
            ("a\n", Some(Placement::Table)),
            (rest, Some(Placement::Figure("c/d".to_owned()))),
            ("", None),
        ];
        assert_eq!(Placement::split(&text), expected);
    }
}
