//! A paper's `EXAMPLE.md` and the links to its code, prepared for its page.

use std::collections::BTreeSet;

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

    // Inside a code block: whether it is Rust.
    let mut code = None;
    let mut lines = Vec::new();
    for line in body.trim().lines() {
        let trimmed = line.trim();
        match (trimmed.strip_prefix("```"), code) {
            (Some(language), None) => {
                let is_rust = language.is_empty() || language.starts_with("rust");
                code = Some(is_rust);
                lines.push(if is_rust { "```rust" } else { line });
            }
            (Some(_), Some(_)) => {
                code = None;
                lines.push(line);
            }
            (None, Some(true)) if trimmed == "#" || trimmed.starts_with("# ") => {}
            (None, _) => lines.push(line),
        }
    }
    lines.join("\n")
}

/// Replaces the links to the manual by text, for a page that is written outside the repository's reports.
pub(super) fn unlink_manual(example: &str) -> String {
    let mut parts = example.split(MANUAL_FROM_REPORT);
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        if let (Some(bracket), Some((target, rest))) = (text.rfind('['), part.split_once(')')) {
            text.remove(bracket);
            let page = target.split_once('#').map_or(target, |(page, _)| page);
            text.extend([" (`docs/", page, "`)", rest]);
        } else {
            text.extend([MANUAL_FROM_REPORT, part]);
        }
    }
    text
}

/// Links the code spans that name the file `algorithm`, or another of its type beside it, from a committed report.
/// Returns `None` unless the text names `algorithm` itself.
pub(super) fn link_sources(text: &str, algorithm: &str) -> Option<String> {
    let (folder, name) = algorithm.rsplit_once('/')?;
    let (_, extension) = name.rsplit_once('.')?;
    let folder = folder.replace(' ', "%20");

    // Every second part is a code span.
    let spans: BTreeSet<&str> = text.split('`').skip(1).step_by(2).collect();
    let is_source = |span: &&str| {
        !span.contains([' ', '/'])
            && span
                .rsplit_once('.')
                .is_some_and(|(_, end)| end == extension)
    };
    let files: Vec<&str> = spans.into_iter().filter(is_source).collect();
    files.contains(&name).then(|| {
        files.iter().fold(text.to_owned(), |text, file| {
            let span = format!("`{file}`");
            text.replacen(&span, &format!("[{span}](../../../{folder}/{file})"), 1)
        })
    })
}

#[cfg(test)]
mod tests {
    use super::{example, link_sources, unlink_manual};

    #[test]
    fn source_files_are_linked_where_they_are_first_named() {
        let linked = link_sources("`a.rs` calls `b.rs` and `f`; edit `a.rs`.", "p/src/a.rs");
        let expected = "[`a.rs`](../../../p/src/a.rs) calls [`b.rs`](../../../p/src/b.rs) and `f`; edit `a.rs`.";
        assert_eq!(linked.as_deref(), Some(expected));
        assert_eq!(link_sources("a.rs calls `b.rs`.", "p/src/a.rs"), None);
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
