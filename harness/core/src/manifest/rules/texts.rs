//! Finds the texts that a page would not show as their author expects. They do not prevent a run.

use pulldown_cmark::{Event, Tag};

use crate::manifest::paper::Draft;
use crate::manifest::reader::{Node, forbid};
use crate::markdown::{self, Span, Tags};
use crate::model::{Manifest, Piece, Placement, Sentence};

/// The keys whose references are filled in.
const WITH_REFERENCES: &str =
    "found result against-baseline why discussion trust limits try answers ours measured caption";

/// The keys whose lines are joined into one paragraph.
const ONE_PARAGRAPH: [&str; 4] = ["found", "result", "against-baseline", "trust"];

/// Reports the keys that the page omits, blocks that it flattens, references that stay raw, and formulas that GitHub refuses.
pub(super) fn check(draft: &Draft<'_>) {
    let manifest = draft.assemble();
    let paper = draft.node.child("paper");
    // A plug-in knows which keys its own page omits.
    if !manifest.has_own_summary() {
        check_omitted(draft, paper);
    }
    for node in ONE_PARAGRAPH.iter().filter_map(|key| paper.get(key)) {
        check_paragraph(node);
    }
    check_value(&manifest, draft.node, false);
}

/// Reports the keys of `[paper]` that a paper's page would not show.
fn check_omitted(draft: &Draft<'_>, paper: Node<'_>) {
    let method_keys = ["pseudocode", "symbols", "algorithm"];
    if !draft.manifest.paper.explanation.has_prose() && !paper.has("answers") {
        let reason =
            "appears only on the short page; add `result`, `why` or `discussion` to get that page";
        forbid(paper, &["method-heading", "try"], reason);
    } else if !method_keys.iter().any(|key| paper.has(key)) {
        let reason = "heads an empty section; add `pseudocode`";
        forbid(paper, &["method-heading"], reason);
    }
}

/// Reports the first block that would lose its meaning when the lines of a text are joined.
fn check_paragraph(node: Node<'_>) {
    let text = node.value.as_str().unwrap_or_default();
    // Indentation is the manifest's layout, and starts no code block.
    let lines: Vec<&str> = text.trim().lines().map(str::trim_start).collect();
    if lines.len() < 2 {
        return;
    }

    let text = markdown::masked(&lines.join("\n"), Tags::Text);
    let mut events = markdown::parser(&text);
    let has_definition = events.reference_definitions().iter().next().is_some();
    let block = events.find_map(|event| match event {
        Event::Start(Tag::List(_)) => Some("list"),
        Event::Start(Tag::CodeBlock(_)) => Some("fenced block"),
        Event::Start(Tag::Heading { .. }) => Some("heading"),
        Event::Start(Tag::BlockQuote(_)) => Some("block quotation"),
        Event::Start(Tag::Table(_)) => Some("table"),
        Event::Start(Tag::FootnoteDefinition(_)) => Some("footnote"),
        Event::Rule => Some("horizontal rule"),
        _ => None,
    });
    let (block, note) = match block {
        Some(block) => (
            block,
            "write it as sentences, or move it to `why` or `discussion`",
        ),
        None if has_definition => ("link definition", "write the link as `[text](address)`"),
        None => return,
    };
    let message = format!(
        "`{}` is shown as one paragraph, so its {block} becomes running text",
        node.key
    );
    node.reject(message, note);
}

/// Checks every text below a node.
fn check_value(manifest: &Manifest, node: Node<'_>, takes_references: bool) {
    let takes_references =
        takes_references || WITH_REFERENCES.split(' ').any(|key| key == node.key);
    let children = match node.value.as_str() {
        Some(text) => return check_text(manifest, node, text, takes_references),
        None if node.value.is_table() => node.entries("values"),
        None if node.value.is_array() => node.items(),
        None => return,
    };
    for child in children {
        check_value(manifest, child, takes_references);
    }
}

fn check_text(manifest: &Manifest, node: Node<'_>, text: &str, takes_references: bool) {
    let sentence = Sentence(vec![Piece::Words(text.to_owned())]).resolved(manifest);
    if !takes_references && sentence.quantities().next().is_some() {
        let message = format!(
            "`{}` takes no references, so the page prints the braces",
            node.key
        );
        let note = "move the sentence to `result`, `why`, `discussion` or `limits`";
        node.reject(message, note);
    }

    for (_, line, words) in Placement::comments(text) {
        if Placement::parse(words).is_none() || !["why", "discussion"].contains(&node.key) {
            let message = format!("`{}` places nothing, so the page prints it", line.trim());
            let note = "`why` and `discussion` take the lines `<!-- table -->` and `<!-- figure EXPERIMENT/FIGURE -->`";
            node.reject(message, note);
        }
    }

    let spans = markdown::spans(text).into_iter();
    let formulas = spans.filter(|(span, _)| {
        node.key == "latex" || matches!(span, Span::Formula | Span::FormulaBlock)
    });
    for name in formulas.flat_map(|(_, range)| markdown::refused_macros(&text[range])) {
        node.problem(format!(
            "GitHub shows no formula that has `{name}`; write it without that macro"
        ));
    }
}
