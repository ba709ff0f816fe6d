//! A paper's `EXAMPLE.md` and the links to its code, prepared for its page.

use std::collections::BTreeMap;

use harness_core::markdown::{self, parser};
use pulldown_cmark::{CodeBlockKind, Event, Tag};

const MANUAL_FROM_PAPER: &str = "](../../docs/";
const MANUAL_FROM_REPORT: &str = "](../../../docs/";

/// Returns the example without its title and without the lines that rustdoc hides in Rust code.
/// Links to the manual become relative to a committed report.
pub(super) fn example(text: &str) -> String {
    let text = text.trim().replace(MANUAL_FROM_PAPER, MANUAL_FROM_REPORT);
    let body = match text.strip_prefix("# ") {
        Some(titled) => titled.split_once('\n').map_or("", |(_, body)| body),
        None => text.as_str(),
    };

    let body = markdown::protect_rows(&markdown::fence_formulas(body.trim()));
    let body = markdown::rewrite(&body, markdown::portable);
    let edits = parser(&body)
        .into_offset_iter()
        .filter_map(|(event, range)| {
            let Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(language))) = event else {
                return None;
            };
            let (opening, code) = body[range.clone()].split_once('\n')?;
            let fence = opening.trim_end().strip_suffix(&*language)?;
            let is_hidden = |line: &str| line.trim() == "#" || line.trim().starts_with("# ");
            let shown: String = code
                .split_inclusive('\n')
                .filter(|line| !is_hidden(line))
                .collect();
            (language.is_empty() || language.starts_with("rust"))
                .then(|| (range, format!("{fence}rust\n{shown}")))
        });
    markdown::replace(&body, edits)
}

/// Replaces the links to the manual by text, for a page that is written outside the repository's reports.
pub(super) fn unlink_manual(example: &str) -> String {
    let edits = parser(example)
        .into_offset_iter()
        .filter_map(|(event, range)| {
            let Event::Start(Tag::Link { dest_url, .. }) = event else {
                return None;
            };
            let page = dest_url.strip_prefix("../../../docs/")?.split('#').next()?;
            let (text, _) = example[range.clone()].rsplit_once(MANUAL_FROM_REPORT)?;
            Some((range, format!("{} (`docs/{page}`)", &text[1..])))
        });
    markdown::replace(example, edits)
}

/// Links the code spans that name the file `algorithm`, or another of its type beside it, from a committed report.
/// Returns `None` unless the text names `algorithm` itself.
pub(super) fn link_sources(text: &str, algorithm: &str) -> Option<String> {
    let (folder, name) = algorithm.rsplit_once('/')?;
    let (_, extension) = name.rsplit_once('.')?;
    let folder = folder.replace(' ', "%20");

    let is_source = |code: &str| {
        !code.contains([' ', '/'])
            && code
                .rsplit_once('.')
                .is_some_and(|(_, end)| end == extension)
    };
    let mut files = BTreeMap::new();
    let mut link_end = 0;
    for (event, range) in parser(text).into_offset_iter() {
        match event {
            Event::Start(Tag::Link { .. }) => link_end = range.end,
            Event::Code(file) if range.start >= link_end && is_source(&file) => {
                files.entry(file.into_string()).or_insert(range);
            }
            _ => {}
        }
    }

    files.contains_key(name).then(|| {
        let links = files
            .into_iter()
            .map(|(file, range)| (range, format!("[`{file}`](../../../{folder}/{file})")));
        markdown::replace(text, links)
    })
}

#[cfg(test)]
mod tests {
    use super::{example, link_sources, unlink_manual};

    #[test]
    fn a_fence_inside_code_is_code() {
        let text = "````md\n```\n# Title\n```\n````";
        assert_eq!(example(text), text);
    }

    #[test]
    fn source_files_are_linked_where_they_are_first_named() {
        let linked = link_sources("`a.rs` calls `b.rs` and `f`; edit `a.rs`.", "p/src/a.rs");
        let expected = "[`a.rs`](../../../p/src/a.rs) calls [`b.rs`](../../../p/src/b.rs) and `f`; edit `a.rs`.";
        assert_eq!(linked.as_deref(), Some(expected));
        for text in [
            "a.rs calls `b.rs`.",
            "[`a.rs`](b)",
            "```sh\necho `a.rs`\n```",
        ] {
            assert_eq!(link_sources(text, "p/src/a.rs"), None, "{text}");
        }
    }

    #[test]
    fn links_to_the_manual_follow_the_page() {
        let page = example("[a](b) and [c](../../docs/d.md#e).");
        assert_eq!(page, "[a](b) and [c](../../../docs/d.md#e).");
        assert_eq!(unlink_manual(&page), "[a](b) and c (`docs/d.md`).");
    }

    #[test]
    fn only_the_title_and_hidden_rust_lines_are_removed() {
        let text = "# Title\n\nText.\n```\n#[test]\n# Ok(())\n```\n```sh\n# comment\n```\n";
        assert_eq!(
            example(text),
            "Text.\n```rust\n#[test]\n```\n```sh\n# comment\n```"
        );
    }
}
