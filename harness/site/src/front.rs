//! The site's start page: the README, followed by a card for each paper.

use std::fs;
use std::path::Path;

use harness_report::Card;
use serde::Serialize;

use crate::{html, markdown};

/// The placeholder for the papers and claims.
pub(crate) const PLACEHOLDER: &str = "<!-- papers -->";

/// The markers of the table that cards replace.
const TABLE: [&str; 2] = ["<!-- begin papers (", "<!-- end papers -->"];

/// Appends the placeholder to the README. The cards replace a table of papers that ends the page.
pub(crate) fn arranged(text: &str) -> String {
    let table = text
        .find(TABLE[0])
        .filter(|_| text.trim_end().ends_with(TABLE[1]));
    let text = captioned(text[..table.unwrap_or(text.len())].trim_end());
    format!("{text}\n\n{PLACEHOLDER}\n")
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
        let is_bare = |(alt, file): &(&str, &str)| !alt.is_empty() && file.ends_with(".svg)");
        if let Some((alt, _)) = image.filter(|image| is_bare(image) && !has_caption) {
            result.push(format!("*{}.*", alt.trim_end_matches('.')));
        }
    }
    result.join("\n\n")
}

/// A paper on the front page; everything is HTML.
#[derive(Serialize)]
pub(crate) struct CardView {
    slug: String,
    title: String,
    holds: &'static str,
    says: String,
    headline: String,
    report: String,
    /// The figure that shows the answer.
    image: String,
    /// Its words in the search index.
    terms: String,
}

impl CardView {
    pub(crate) fn new(root: &Path, card: &Card, terms: String) -> Self {
        let image = card.figure.as_ref().and_then(|figure| {
            let path = format!("{}/{figure}", card.report);
            let svg = fs::read_to_string(root.join(&path)).ok()?;
            // The sentence below the image serves as its description.
            Some(html::image("", &path, &svg, None, ""))
        });
        Self {
            slug: card.slug.clone(),
            title: markdown::line(&card.title),
            holds: card.holds,
            says: markdown::line(&card.says),
            headline: card.headline.clone(),
            report: card.report.clone(),
            image: image.unwrap_or_default(),
            terms,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAGE: &str = "# A\n\n<!-- begin papers (x) -->\n| a |\n<!-- end papers -->\n";

    #[test]
    fn the_readme_keeps_its_order() {
        let text = format!("{PAGE}\n## More\n");
        assert_eq!(arranged(&text), format!("{text}\n{PLACEHOLDER}\n"));
    }

    #[test]
    fn a_figure_has_one_caption() {
        let expected = "![Loss](a.svg)\n\n*Loss.*\n\nText";
        assert_eq!(captioned("![Loss](a.svg)\n\nText"), expected);
        assert_eq!(captioned(expected), expected);
    }

    #[test]
    fn cards_replace_a_final_table() {
        for text in ["# A\n", PAGE] {
            assert_eq!(arranged(text), "# A\n\n<!-- papers -->\n");
        }
    }
}
