//! Renders the block quotes that stand out: a paper's answer, and alerts such as `> [!CAUTION]`.

use pulldown_cmark::{BlockQuoteKind, Event, Tag};

use crate::marks;

/// Returns the HTML that opens a block quote. One that starts with a verdict's sign is an answer.
pub(crate) fn opening(kind: Option<BlockQuoteKind>, content: &[Event<'_>]) -> String {
    if let Some(kind) = kind {
        let title = match kind {
            BlockQuoteKind::Note => "Note",
            BlockQuoteKind::Tip => "Tip",
            BlockQuoteKind::Important => "Important",
            BlockQuoteKind::Warning => "Warning",
            BlockQuoteKind::Caution => "Caution",
        };
        return format!("<blockquote class=\"alert\">\n<p><strong>{title}</strong></p>");
    }

    let class = match content {
        [Event::Start(Tag::Paragraph), Event::Text(text), ..] => marks::leading_class(text),
        _ => None,
    };
    match class {
        Some(class) => format!("<blockquote class=\"answer {class}\">"),
        None => "<blockquote>".to_owned(),
    }
}
