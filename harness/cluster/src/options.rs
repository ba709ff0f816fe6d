//! Parses the user's `sbatch` options.

/// Short options without a value, which can be combined in one word.
const FLAGS: &str = "HOQVWhksuv";

/// Removes an option and returns the remaining words and its last value. For `--array`, it accepts `-a
/// 1-4`, `-a1-4`, `-Ha1-4`, `--array=1-4`, `--array 1-4` and prefixes such as `--arr=1-4`.
pub(super) fn take(words: &[String], letter: char, name: &str) -> (Vec<String>, Option<String>) {
    let (mut rest, mut value) = (Vec::new(), None);
    let mut words = words.iter();
    while let Some(word) = words.next() {
        let (flags, given) = if let Some(long) = word.strip_prefix("--") {
            let (long, given) = long
                .split_once('=')
                .map_or((long, None), |(long, given)| (long, Some(given)));
            // A single letter is ambiguous.
            let is_it = long.len() > 1 && name.starts_with(long);
            ("", is_it.then_some(given))
        } else {
            let letters = word.strip_prefix('-').unwrap_or_default();
            let after = letters.trim_start_matches(|letter| FLAGS.contains(letter));
            let given = after.strip_prefix(letter);
            let given = given.map(|given| Some(given).filter(|given| !given.is_empty()));
            (&letters[..letters.len() - after.len()], given)
        };
        match given {
            None => rest.push(word.clone()),
            Some(given) => {
                value = given.map_or_else(|| words.next().cloned(), |given| Some(given.to_owned()));
                if !flags.is_empty() {
                    rest.push(format!("-{flags}"));
                }
            }
        }
    }
    (rest, value)
}

#[cfg(test)]
mod tests {
    use super::take;

    #[test]
    fn an_option_is_found_in_every_form() {
        let taken = |text: &str| {
            let words: Vec<String> = text.split(' ').map(str::to_owned).collect();
            let (rest, value) = take(&words, 'a', "array");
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
