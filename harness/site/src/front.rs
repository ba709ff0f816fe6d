//! The site's start page: the README, with a card for each paper in place of its table.

/// The placeholder for the papers.
pub(crate) const PAPERS: &str = "<!-- papers -->";

/// The markers of the table that cards replace.
const TABLE: [&str; 2] = ["<!-- begin papers (", "<!-- end papers -->"];

/// Inserts the placeholder into the README. Without a table of papers, it ends the page.
pub(crate) fn arranged(text: &str) -> String {
    let (before, after) = split_at_table(text).unwrap_or((text, ""));
    let before = captioned(before);
    let after = captioned(after);

    // A figure just above the table would push the cards, which have their own, off the first screen.
    let before = match before.trim_end().rsplit_once("\n\n<picture>") {
        Some((text, figure)) if !figure.contains('\n') => text,
        _ => before.trim_end(),
    };
    [before, PAPERS, after.trim()].join("\n\n") + "\n"
}

/// Returns the text before and after the table of papers.
fn split_at_table(text: &str) -> Option<(&str, &str)> {
    let (before, rest) = text.split_once(TABLE[0])?;
    let (_, after) = rest.split_once(TABLE[1])?;
    Some((before, after))
}

/// Repeats a figure's alternative text below it, unless a caption in italics follows.
fn captioned(text: &str) -> String {
    let mut paragraphs = text.split("\n\n").peekable();
    let mut result = Vec::new();
    while let Some(paragraph) = paragraphs.next() {
        result.push(paragraph.to_owned());

        let image = paragraph
            .strip_prefix("![")
            .and_then(|rest| rest.split_once("]("));
        let has_caption = paragraphs.peek().is_some_and(|next| next.starts_with('*'));
        if let Some((alt, file)) = image
            && !alt.is_empty()
            && file.ends_with(".svg)")
            && !has_caption
        {
            result.push(format!("*{}.*", alt.trim_end_matches('.')));
        }
    }
    result.join("\n\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAGE: &str = "# A\n\n<!-- begin papers (x) -->\n| a |\n<!-- end papers -->\n";

    #[test]
    fn cards_replace_the_table() {
        let expected = format!("# A\n\n{PAPERS}\n\n## More\n");
        assert_eq!(arranged(&format!("{PAGE}\n## More\n")), expected);
        assert_eq!(arranged("# A\n"), arranged(PAGE));
    }

    #[test]
    fn a_figure_has_one_caption() {
        let expected = "![Loss](a.svg)\n\n*Loss.*\n\nText";
        assert_eq!(captioned("![Loss](a.svg)\n\nText"), expected);
        assert_eq!(captioned(expected), expected);
    }
}
