//! A paper's `EXAMPLE.md`, prepared for its page.

/// Returns the example without its title and without the lines that rustdoc hides in Rust code.
pub(super) fn example(text: &str) -> String {
    let text = text.trim();
    let body = match text.strip_prefix("# ") {
        Some(titled) => titled.split_once('\n').map_or("", |(_, body)| body),
        None => text,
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

#[cfg(test)]
mod tests {
    use super::example;

    #[test]
    fn only_the_title_and_hidden_rust_lines_are_removed() {
        let text = "# Title\n\nText.\n```\n#[test]\n# Ok(())\n```\n```sh\n# comment\n```\n";
        assert_eq!(
            example(text),
            "Text.\n```rust\n#[test]\n```\n```sh\n# comment\n```"
        );
    }
}
