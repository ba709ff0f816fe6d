//! The site's start page: the README, with a card for each paper in place of its table, and then the claims.

use std::fs;
use std::path::Path;

use harness_report::{Card, IndexEntry, card_result};
use serde::Serialize;

use crate::{html, markdown, marks};

/// The placeholder for the papers.
pub(crate) const PAPERS: &str = "<!-- papers -->";
/// The placeholder for the claims.
pub(crate) const CLAIMS: &str = "<!-- claims -->";

/// The markers of the table that cards replace.
const TABLE: [&str; 2] = ["<!-- begin papers (", "<!-- end papers -->"];

/// Inserts the placeholders into the README. Without a table of papers, both end the page.
pub(crate) fn arranged(text: &str) -> String {
    let (before, after) = split_at_table(text).unwrap_or((text, ""));
    let before = captioned(before);
    let after = captioned(after);

    // A figure just above the table would push the cards, which have their own, off the first screen.
    let before = match before.trim_end().rsplit_once("\n\n<picture>") {
        Some((text, figure)) if !figure.contains('\n') => text,
        _ => before.trim_end(),
    };
    [before, PAPERS, after.trim(), CLAIMS].join("\n\n") + "\n"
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

/// A paper on the front page; everything is HTML.
#[derive(Serialize)]
pub(crate) struct CardView {
    slug: String,
    title: String,
    /// The answer with its sign.
    holds: String,
    says: String,
    /// What we measured; may be empty.
    measured: String,
    headline: String,
    report: String,
    /// The figure that shows the answer.
    image: String,
    /// Its words in the search index.
    terms: String,
}

impl CardView {
    pub(crate) fn new(root: &Path, entry: &IndexEntry<'_>, card: &Card, terms: String) -> Self {
        let [sign, answer, measured] = card_result(entry);
        let image = card.figure.as_ref().and_then(|figure| {
            let path = format!("{}/{figure}", card.report);
            let svg = fs::read_to_string(root.join(&path)).ok()?;
            // The sentence below the image serves as its description.
            Some(html::image("", &path, &svg, None, ""))
        });

        Self {
            slug: card.slug.clone(),
            title: markdown::line(&card.title),
            holds: format!("{} {answer}", marks::icon(&sign)),
            measured: markdown::line(&measured),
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
    use minijinja::context;

    use super::*;

    const PAGE: &str = "# A\n\n<!-- begin papers (x) -->\n| a |\n<!-- end papers -->\n";

    #[test]
    fn cards_replace_the_table_and_claims_end_the_page() {
        let expected = format!("# A\n\n{PAPERS}\n\n## More\n\n{CLAIMS}\n");
        assert_eq!(arranged(&format!("{PAGE}\n## More\n")), expected);
        assert_eq!(arranged("# A\n"), arranged(PAGE));
    }

    #[test]
    fn a_cards_summary_precedes_its_numbers() {
        let card = context! { says => "σ is the condition number.", measured => "Measured: √σ." };
        let group = context! { cards => vec![card] };
        let templates = crate::templates().unwrap();
        let template = templates.get_template("claims.html").unwrap();
        let page = template
            .render(context! { groups => vec![group], rows => Vec::<String>::new() })
            .unwrap();

        let (_, after_summary) = page.split_once("σ is the condition number.").unwrap();
        assert!(after_summary.contains("Measured: √σ."), "{page}");
    }

    #[test]
    fn a_figure_has_one_caption() {
        let expected = "![Loss](a.svg)\n\n*Loss.*\n\nText";
        assert_eq!(captioned("![Loss](a.svg)\n\nText"), expected);
        assert_eq!(captioned(expected), expected);
    }
}
