//! Words the remedies that add to a list in the manifest. Pasting one must not repeat a key.

use harness_core::diagnostics::how_to_add;

use super::Study;

impl Study {
    /// Says how to add a column to `ignore`.
    pub fn how_to_ignore(&self, column: &str) -> String {
        how_to_list("ignore", &self.ignore, &[column])
    }

    /// Says how to add a path to `shared`.
    pub fn how_to_share(&self, path: &str) -> String {
        how_to_list("shared", &self.shared, &[path])
    }

    /// Says how to add a path to the `present` entries of `sources`.
    pub fn how_to_add_source(present: &[String], path: &str) -> String {
        how_to_list("sources", present, &[path])
    }

    /// Says how to add words to `finished`.
    pub fn how_to_call_finished(&self, words: &[&str]) -> String {
        how_to_list("finished", &self.finished, words)
    }

    /// Says how to add words to `unfinished`.
    pub fn how_to_call_unfinished(&self, words: &[&str]) -> String {
        how_to_list("unfinished", &self.unfinished, words)
    }

    /// Says how to settle the meaning of some words in a status. Unless it `has_success`, one of several must mean that.
    pub fn how_to_declare(&self, column: &str, words: &[&str], has_success: bool) -> String {
        let likeliest = match words {
            [first, _, ..] if !has_success => {
                let entry = format!("{column}={first}");
                self.how_to_call_finished(&[&entry]) + " if only that value marks a finished run"
            }
            _ => self.how_to_call_unfinished(words) + " if such runs failed",
        };
        format!(
            "{likeliest}, {} if they all finished, or {} if the column means something else",
            self.how_to_call_finished(words),
            self.how_to_ignore(column)
        )
    }
}

fn how_to_list(key: &str, present: &[String], added: &[&str]) -> String {
    how_to_add(key, "[study]", present.iter().map(String::as_str), added)
}
