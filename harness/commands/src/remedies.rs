//! Adds the user's `--root` and `--store` to the commands that messages suggest, so that they work when pasted.
//!
//! This happens on output, because committed pages quote many of the same commands, and must hold no local path.

use std::borrow::Cow;
use std::path::Path;
use std::sync::OnceLock;

use harness_core::shell::quoted;
use harness_report::is_same_file;

/// The options, each after a space; unset if there are none.
static OPTIONS: OnceLock<String> = OnceLock::new();

/// Adds these options to suggested commands from now on.
pub(crate) fn set_options(root: Option<&Path>, store: Option<&Path>) {
    let mut options = String::new();
    if let Some(root) = root
        && !is_same_file(root, Path::new("."))
    {
        options.extend([" --root ", &quoted(&root.to_string_lossy())]);
    }
    if let Some(store) = store {
        options.extend([" --store ", &quoted(&store.to_string_lossy())]);
    }

    if !options.is_empty() {
        OPTIONS.get_or_init(|| options);
    }
}

/// Returns the options for a command that is not in backticks.
pub(crate) fn options() -> &'static str {
    OPTIONS.get().map_or("", String::as_str)
}

/// Completes the commands in backticks. `launcher` is a further name of the program.
pub(crate) fn complete<'a>(text: &'a str, options: &str, launcher: Option<&str>) -> Cow<'a, str> {
    if options.is_empty() {
        return text.into();
    }

    let mut completed = String::new();
    for (index, part) in text.split_inclusive('`').enumerate() {
        match part.strip_suffix('`') {
            Some(span) if index > 0 && uses_project(span, launcher) => {
                completed.extend([span, options, "`"]);
            }
            _ => completed.push_str(part),
        }
    }
    completed.into()
}

/// Returns whether a text is a command that works on the current project.
fn uses_project(span: &str, launcher: Option<&str>) -> bool {
    // The text may have been wrapped.
    let command = span.split_whitespace().collect::<Vec<_>>().join(" ");
    let arguments = ["reproduce", "cargo reproduce"]
        .into_iter()
        .chain(launcher)
        .find_map(|program| command.strip_prefix(program)?.strip_prefix(' '));
    let Some(arguments) = arguments else {
        return false;
    };

    // `race` alone lists the races, which a user's project does not have.
    let is_general = arguments == "race" || arguments.starts_with("new ");
    let has_options = arguments
        .split(' ')
        .any(|word| word == "--root" || word == "--store");
    !span.starts_with(char::is_whitespace) && !is_general && !has_options
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_commands_get_the_options() {
        let complete = |text| complete(text, " --root 'a b'", Some("just reproduce"));
        assert_eq!(
            complete("`x` changed; `reproduce check --fix` or `just\n reproduce clean`"),
            "`x` changed; `reproduce check --fix --root 'a b'` or `just\n reproduce clean --root 'a b'`"
        );
        for text in [
            "`a` reproduce the `b`",
            "`reproduce.py x`",
            "`reproduce race`",
            "`reproduce --root c run`",
        ] {
            assert_eq!(complete(text), text);
        }
    }
}
