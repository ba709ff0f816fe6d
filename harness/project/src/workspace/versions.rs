//! The form in which a report holds the output of a program's `version` command.
//!
//! That output can be anything. For example, `pip freeze` prints the token with which a package was cloned. A report
//! therefore quotes only the lines that are known to be harmless, and has a digest for the others.

/// The start of the line that replaces the lines which are left out.
const DIGEST_LABEL: &str = "output digest ";
const DIGEST_LENGTH: usize = 12;

/// Returns the harmless lines of a command's output, followed by a digest of all of it if there are others.
///
/// A line is harmless if it has only version numbers and words of the command, which the manifest publishes anyway.
/// `Python 3.11.7` is such a line for `python3 --version`. Applied to its own result, the function changes nothing.
pub(crate) fn publishable(output: &str, command: &[String]) -> String {
    // `python3` has the words `python3` and `python`.
    let is_in_command = |word: &str| {
        let mut words = command
            .iter()
            .flat_map(|it| it.split(|c: char| !c.is_alphanumeric()));
        words.any(|own| {
            [own, own.trim_end_matches(char::is_numeric)]
                .iter()
                .any(|own| own.eq_ignore_ascii_case(word))
        })
    };
    let is_harmless = |line: &&str| {
        let mut words = line.split([' ', '\t', '=', ':', ',']);
        words.all(|word| word.is_empty() || is_version(word) || is_in_command(word))
    };
    if output
        .lines()
        .all(|line| is_harmless(&line) || is_digest(line))
    {
        return output.to_owned();
    }

    let digest = digest_line(output);
    let kept = output
        .lines()
        .filter(|line| !line.is_empty())
        .filter(is_harmless);
    let lines: Vec<&str> = kept.chain([digest.as_str()]).collect();
    lines.join("\n")
}

/// Returns whether two texts stand for the same output. Reports up to version 0.14 hold the whole output.
pub(crate) fn are_same(one: &str, other: &str) -> bool {
    one.lines().eq(other.lines())
        || one.ends_with(&digest_line(other))
        || other.ends_with(&digest_line(one))
}

/// Returns whether a line is the digest that [`publishable`] adds.
pub(crate) fn is_digest(line: &str) -> bool {
    line.strip_prefix(DIGEST_LABEL).is_some_and(|digits| {
        digits.len() == DIGEST_LENGTH && digits.bytes().all(|digit| digit.is_ascii_hexdigit())
    })
}

fn digest_line(output: &str) -> String {
    let digest = blake3::hash(output.as_bytes()).to_hex();
    format!("{DIGEST_LABEL}{}", &digest[..DIGEST_LENGTH])
}

/// Returns whether a word has the form `3.11` or `v2.0.1`. Four numbers could be a host's address.
fn is_version(word: &str) -> bool {
    let numbers: Vec<&str> = word.strip_prefix('v').unwrap_or(word).split('.').collect();
    let is_short_number = |number: &&str| {
        (1..=4).contains(&number.len()) && number.bytes().all(|digit| digit.is_ascii_digit())
    };
    (2..=3).contains(&numbers.len()) && numbers.iter().all(is_short_number)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(command: &str) -> Vec<String> {
        command.split(' ').map(str::to_owned).collect()
    }

    #[test]
    fn versions_of_what_the_command_names_stay_readable() {
        for (command, output) in [
            ("python3 --version", "Python 3.11.7"),
            ("julia --version", "julia version 1.10.0"),
            ("node --version", "v22.3.0"),
            ("python3 -c print('NumPy',numpy.__version__)", "NumPy 2.4.6"),
            ("echo 7", "7"),
            ("true", ""),
        ] {
            assert_eq!(publishable(output, &words(command)), output);
        }
    }

    #[test]
    fn every_other_line_becomes_a_digest() {
        let command = words("python3 versions.py");
        for line in [
            "-e git+https://ada:swordfish@example.org/lib.git",
            "API_KEY=swordfish",
            "swordfish",
            "swordfish==1.0",
            "python 1.0+swordfish",
            "10.1.2.3",
            "739184",
        ] {
            let output = format!("Python 3.12.1\n{line}");
            let published = publishable(&output, &command);
            assert_eq!(
                published,
                format!("Python 3.12.1\n{}", digest_line(&output))
            );
            assert_eq!(publishable(&published, &command), published);

            assert!(are_same(&output, &published) && are_same(&published, &output));
            let other = publishable(&format!("{output}x"), &command);
            assert!(!are_same(&output, &other) && !are_same(&published, &other));
        }
    }
}
