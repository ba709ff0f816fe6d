//! Formats commands so that a POSIX shell splits them into the same words.

/// Quotes a word if a shell would change it.
///
/// Unlike `shlex`, this leaves `KEY=A,B` and placeholders such as `{seed}` unquoted. Committed pages quote such words.
pub fn quoted(word: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || "-_./:=,+@%{}".contains(c);
    // Bash expands `{a,b}` and `{1..3}`.
    let may_expand = word.contains('{') && (word.contains(',') || word.contains(".."));
    if !word.is_empty() && word.chars().all(is_plain) && !may_expand {
        word.to_owned()
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
}

/// Joins the words of a command.
pub fn join(words: &[String]) -> String {
    let words: Vec<String> = words.iter().map(|word| quoted(word)).collect();
    words.join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_splits_into_its_words() {
        let words = [
            "run", "64 64", "a > 5", "", "it's", "$HOME", "#", "*", "a\nb", "\\",
        ]
        .map(String::from);
        assert_eq!(shlex::split(&join(&words)), Some(words.to_vec()));
    }

    #[test]
    fn only_braces_that_a_shell_expands_are_quoted() {
        let words = ["--lr={lr}", "k=1,2", "{a,b}", "{1..3}"].map(String::from);
        assert_eq!(join(&words), "--lr={lr} k=1,2 '{a,b}' '{1..3}'");
    }
}
