//! `reproduce PAPER` is short for `reproduce run PAPER`, and `reproduce help COMMAND` for
//! `reproduce COMMAND --help`.

use std::ffi::OsString;

use anyhow::Result;
use clap::CommandFactory as _;
use harness_core::shell::quoted;
use harness_project::text::separate_sets;
use harness_project::{CORE, unknown, usage_error};

use crate::args::Arguments;
use crate::session::Session;

/// Inserts `run` before a first word that is not a command. Also returns that word, for [`check`].
pub(crate) fn expand(mut arguments: Vec<OsString>) -> (Vec<OsString>, Option<String>) {
    let mut index = 1;
    while let Some(argument) = arguments.get(index).and_then(|argument| argument.to_str()) {
        match argument {
            "--root" | "--store" => index += 2,
            "--quiet" | "-q" | "--verbose" | "-v" | "--json" => index += 1,
            _ if argument.starts_with("--root=") || argument.starts_with("--store=") => index += 1,
            "help" => {
                let topics = arguments.split_off(index).into_iter();
                arguments.extend(topics.filter(|topic| topic != "help"));
                arguments.push("--help".into());
                break;
            }
            "--help" | "-h" | "--version" | "-V" | "--" => break,
            _ if commands().any(|command| command == argument) => break,
            _ => {
                let word = (!argument.starts_with('-')).then(|| argument.to_owned());
                arguments.insert(index, "run".into());
                return (arguments, word);
            }
        }
    }
    (arguments, None)
}

/// Rejects a word that is neither a command nor a paper, and suggests the nearest one.
pub(crate) fn check(session: &Session, word: &str) -> Result<()> {
    let slug = word.split('/').next().unwrap_or(word);
    let mut papers: Vec<&str> = session
        .config
        .papers
        .iter()
        .map(|paper| paper.slug)
        .collect();
    // Papers with an external worker are only known once the project is open.
    if !papers.contains(&slug)
        && let Ok(project) = session.project()
    {
        papers = project.papers().iter().map(|paper| paper.slug).collect();
        papers.extend(project.uncompiled_slugs().filter(|other| *other != slug));
    }
    papers.extend([CORE, "all"]);
    if papers.contains(&slug) {
        return Ok(());
    }

    let commands: Vec<String> = commands().collect();
    let known: Vec<&str> = papers
        .into_iter()
        .chain(commands.iter().map(String::as_str))
        .collect();
    usage_error(unknown("command or paper", slug, &known))
}

/// Rejects a word that was taken for a paper, but is the rest of a list or a command after its options.
pub(crate) fn check_stray(session: &Session, papers: &[String]) -> Result<()> {
    let arguments = std::env::args_os().map(|word| word.to_string_lossy().into_owned());
    let arguments: Vec<String> = arguments.collect();
    let is_stray = |word: &String| papers.contains(word) && check(session, word).is_err();
    for word in papers {
        if let Some(problem) = stray(&arguments, word, papers.len(), is_stray)
            && is_stray(word)
        {
            return usage_error(problem);
        }
    }
    Ok(())
}

/// Says what a word is, if it is none of the `papers` words that should name papers.
fn stray(
    arguments: &[String],
    word: &str,
    papers: usize,
    is_stray: impl Fn(&String) -> bool,
) -> Option<String> {
    const LISTS: [&str; 4] = ["--set", "--case", "--cell", "--tune"];
    if commands().any(|command| command == word) {
        return Some(format!(
            "unexpected `{word}`; the command comes first, and its options follow it"
        ));
    }

    // A lone word is more likely a misspelt paper.
    if papers == 1 && word.starts_with(char::is_alphabetic) && !word.contains('=') {
        return None;
    }
    let index = arguments.iter().rposition(|argument| argument == word)?;
    let [.., flag, value] = &arguments[..index] else {
        return None;
    };
    let mut options = [Some((flag.as_str(), value.as_str())), value.split_once('=')].into_iter();
    let (flag, value) = options.find_map(|it| it.filter(|(flag, _)| LISTS.contains(flag)))?;

    let rest = arguments[index..].iter().take_while(|word| is_stray(word));
    let words = std::iter::once(value).chain(rest.map(String::as_str));
    let list = words
        .map(|word| word.trim_matches(','))
        .filter(|word| !word.is_empty());
    let list = list.collect::<Vec<_>>().join(",");
    let advice = if flag == "--set" && list.matches('=').count() > 1 {
        separate_sets(&list)
    } else if flag == "--set" && !list.contains('=') {
        format!("write `--set {}`", quoted(&list.replacen(',', "=", 1)))
    } else {
        format!("a list has commas and no spaces, as in `{}`", quoted(&list))
    };
    Some(format!("unexpected `{word}`; {advice}"))
}

fn commands() -> impl Iterator<Item = String> {
    let command = Arguments::command();
    let names = command
        .get_subcommands()
        .map(|subcommand| subcommand.get_name().to_owned());
    names.collect::<Vec<_>>().into_iter()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn expanded(line: &str) -> (String, Option<String>) {
        let words = format!("reproduce {line}");
        let (words, word) = expand(words.split_whitespace().map(OsString::from).collect());
        let words: Vec<_> = words
            .iter()
            .skip(1)
            .filter_map(|word| word.to_str())
            .collect();
        (words.join(" "), word)
    }

    #[test]
    fn run_is_inserted_before_a_non_command() {
        for (line, expected, word) in [
            ("", "", None),
            ("--quiet --store s", "--quiet --store s", None),
            ("run mspd", "run mspd", None),
            ("--root list show mspd", "--root list show mspd", None),
            ("--help", "--help", None),
            ("help", "--help", None),
            ("-q help data fetch", "-q data fetch --help", None),
            ("search help", "search help", None),
            ("mspd", "run mspd", Some("mspd")),
            (
                "--json --root=r mspd/gaps --size paper",
                "--json --root=r run mspd/gaps --size paper",
                Some("mspd/gaps"),
            ),
            ("--size paper", "run --size paper", None),
        ] {
            let expected = (expected.to_owned(), word.map(str::to_owned));
            assert_eq!(expanded(line), expected, "{line}");
        }
    }
}
