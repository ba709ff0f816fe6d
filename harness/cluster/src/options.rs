//! Parses the user's `sbatch` options.

/// Short options without a value, which can be combined in one word.
const FLAGS: &str = "HOQVWhksuv";

/// Removes an option and returns the remaining words and its last value. For `--array`, it accepts
/// `-a 1-4`, `-a1-4`, `-Ha1-4`, `--array=1-4`, `--array 1-4` and prefixes such as `--arr=1-4`.
pub(super) fn take_option(
    words: &[String],
    letter: char,
    name: &str,
) -> (Vec<String>, Option<String>) {
    let mut rest = Vec::new();
    let mut value = None;
    let mut words = words.iter();
    while let Some(word) = words.next() {
        let Some(option) = match_option(word, letter, name) else {
            rest.push(word.clone());
            continue;
        };

        value = match option.inline_value {
            Some(text) => Some(text.to_owned()),
            None => words.next().cloned(),
        };
        if !option.flags.is_empty() {
            rest.push(format!("-{}", option.flags));
        }
    }
    (rest, value)
}

/// The text that shares a word with an option, as in `-Ha1-4`.
struct OptionWord<'a> {
    /// The flags before the option's letter, such as `H`.
    flags: &'a str,
    /// The value, such as `1-4`; `None` if it is the next word.
    inline_value: Option<&'a str>,
}

/// Splits a word if it holds the option with this letter or long name.
fn match_option<'a>(word: &'a str, letter: char, name: &str) -> Option<OptionWord<'a>> {
    if let Some(long) = word.strip_prefix("--") {
        let (prefix, inline_value) = match long.split_once('=') {
            Some((prefix, value)) => (prefix, Some(value)),
            None => (long, None),
        };
        // A single letter is ambiguous.
        let is_match = prefix.len() > 1 && name.starts_with(prefix);
        return is_match.then_some(OptionWord {
            flags: "",
            inline_value,
        });
    }

    let letters = word.strip_prefix('-')?;
    let after_flags = letters.trim_start_matches(|flag| FLAGS.contains(flag));
    let value = after_flags.strip_prefix(letter)?;
    Some(OptionWord {
        flags: &letters[..letters.len() - after_flags.len()],
        inline_value: (!value.is_empty()).then_some(value),
    })
}

#[cfg(test)]
mod tests {
    use super::take_option;

    #[test]
    fn an_option_is_found_in_every_form() {
        let taken = |text: &str| {
            let words: Vec<String> = text.split(' ').map(str::to_owned).collect();
            let (rest, value) = take_option(&words, 'a', "array");
            (rest.join(" "), value.unwrap_or_default())
        };
        for form in [
            "-a 1-4%2",
            "-a1-4%2",
            "--array=1-4%2",
            "--array 1-4%2",
            "--arr 1-4%2",
            "--ar=1-4%2",
        ] {
            let all = taken(&format!("--time 1:00 {form} -A me"));
            assert_eq!(all, ("--time 1:00 -A me".into(), "1-4%2".into()), "{form}");
        }
        assert_eq!(taken("-Ha 1-4"), ("-H".into(), "1-4".into()));
        let others = "--account=me --acctg-freq=1 -A a -pall --comment=-a -H";
        assert_eq!(taken(others), (others.into(), String::new()));
    }
}
