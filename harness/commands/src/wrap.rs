//! Breaks help and messages between words, and never inside a command that the user may paste.

use console::measure_text_width;

/// The starts of commands and options.
const COMMANDS: [&str; 5] = ["cargo ", "reproduce ", "just ", "bash ", "--"];
/// A description that would have fewer columns than this moves below its term.
const MIN_COLUMNS: usize = 28;

/// Fits each line of a text into a width, as far as its words and commands allow.
pub(crate) fn fit(text: &str, width: usize) -> String {
    let lines = text.split('\n').map(|line| fit_line(line, width));
    lines.collect::<Vec<_>>().join("\n")
}

fn fit_line(line: &str, width: usize) -> String {
    let words = line.trim_start_matches(' ');
    let indent = line.len() - words.len();
    // The marks below an excerpt of a file must stay aligned with it.
    let is_excerpt =
        (words.trim_start_matches(|c: char| c.is_ascii_digit() || c == ' ')).starts_with('|');
    if measure_text_width(line) <= width || is_excerpt {
        return line.to_owned();
    }

    // Two spaces separate a term from its description.
    let (term, description) = match words.rfind("  ") {
        Some(gap) if indent > 0 => line.split_at(indent + gap + 2),
        None if indent > 0 && is_command(words) => return line.to_owned(),
        _ => line.split_at(indent),
    };
    let column = measure_text_width(term);
    if column + MIN_COLUMNS <= width || column == indent {
        return format!("{term}{}", fill(description, column, width));
    }

    let column = indent + 4;
    let description = fill(description, column, width);
    format!("{}\n{:column$}{description}", term.trim_end(), "")
}

fn is_command(text: &str) -> bool {
    COMMANDS.iter().any(|start| text.starts_with(start))
}

/// Fills lines that start at a column. The first is not indented.
fn fill(text: &str, column: usize, width: usize) -> String {
    let mut filled = String::new();
    let mut used = column;
    for (index, word) in words(text).iter().enumerate() {
        let length = measure_text_width(word);
        if index > 0 && used + 1 + length > width {
            filled.push('\n');
            filled.push_str(&" ".repeat(column));
            used = column;
        } else if index > 0 {
            filled.push(' ');
            used += 1;
        }
        filled.push_str(word);
        used += length;
    }
    filled
}

/// Splits a text at its spaces. Code in backticks is one word, and so is a command that follows a colon.
fn words(text: &str) -> Vec<&str> {
    let has_code = text.matches('`').count().is_multiple_of(2);

    let mut words = Vec::new();
    let mut start = 0;
    let mut is_code = false;
    for (index, character) in text.char_indices() {
        if character == '`' && has_code {
            is_code = !is_code;
        }
        if character == ' ' && !is_code {
            words.push(&text[start..index]);
            start = index + 1;
            let is_after_colon = text[..index].ends_with(':') && &text[..index] != "error:";
            if is_after_colon && is_command(&text[start..]) && !text[start..].contains(": ") {
                break;
            }
        }
    }
    words.push(&text[start..]);
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_and_excerpts_stay_whole() {
        for (text, expected) in [
            ("one two three four five", "one two three four\nfive"),
            (
                "then run `a b c d e f g` again",
                "then run\n`a b c d e f g`\nagain",
            ),
            (
                "to read it, use: --data a.csv --set b=1",
                "to read it, use:\n--data a.csv --set b=1",
            ),
            (
                "error: --data a.csv has no rows",
                "error: --data a.csv\nhas no rows",
            ),
            (
                "  cargo reproduce run mspd --plan",
                "  cargo reproduce run mspd --plan",
            ),
            (
                "12 | says = \"one two three\"",
                "12 | says = \"one two three\"",
            ),
            (
                "an odd ` mark is no code at all",
                "an odd ` mark is no\ncode at all",
            ),
        ] {
            assert_eq!(fit(text, 20), expected);
        }
    }

    #[test]
    fn a_description_stays_in_its_column_or_moves_below_its_term() {
        let line = "  --plan  Print the number of cells and a time estimate";
        let beside = "  --plan  Print the number of cells and\n          a time estimate";
        assert_eq!(fit(line, 40), beside);
        let below = "  --plan\n      Print the number of\n      cells and a time\n      estimate";
        assert_eq!(fit(line, 26), below);
    }
}
