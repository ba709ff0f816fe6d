//! The program and the options that produced a race's results, for those who repeat or cite them.

use harness_core::VERSION;
use harness_formats::escape::code;
use harness_report::{Command, Files};

/// Returns a sentence that names the program's version and the overrides in a command.
pub(crate) fn made_by(command: &str) -> String {
    let overrides = Command::parse(command).overrides();
    if overrides.is_empty() {
        return format!("Run with reproduce {VERSION}.");
    }
    let overrides = code(&overrides.join(" "));
    format!("Run with reproduce {VERSION} and {overrides}.")
}

/// Returns the BibTeX entry of the program, with the facts of `CITATION.cff`.
pub(crate) fn bibtex() -> String {
    format!(
        "@misc{{reproduce,\n  \
         author = {{{{The contributors}}}},\n  \
         title = {{{{reproduce: published optimisation results, re-run, measured and judged}}}},\n  \
         note = {{Software, version {VERSION}}}\n\
         }}\n"
    )
}

/// Returns the files that accompany an export. `command` is empty if it is unknown.
pub(crate) fn about(command: &str) -> Files {
    let mut text = made_by(command) + "\n";
    if !command.is_empty() {
        text.extend(["\nTo repeat the race, run:\n\n    ", command, "\n"]);
    }
    text.push_str("\nreproduce.bib cites the program.\n");
    Files::from([
        ("about.txt".to_owned(), text.into_bytes()),
        ("reproduce.bib".to_owned(), bibtex().into_bytes()),
    ])
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn the_entry_agrees_with_the_citation_file() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../CITATION.cff");
        let file = fs::read_to_string(path).unwrap();
        for key in ["\ntitle: \"", "- name: \""] {
            let (_, rest) = file.split_once(key).unwrap();
            let (value, _) = rest.split_once('"').unwrap();
            assert!(bibtex().contains(&format!("{{{value}}}")), "{value}");
        }
    }
}
