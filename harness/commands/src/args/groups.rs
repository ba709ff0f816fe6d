//! Groups the subcommands in `--help`. clap itself lists them under a single heading.

use std::fmt::Write as _;

use clap::Command;

/// The headings with their subcommands. The first group is all that a new user needs.
const GROUPS: [(&str, &[&str]); 5] = [
    (
        "Commands",
        &["run", "race", "list", "search", "open", "export"],
    ),
    (
        "Inspect and compare",
        &["show", "compare", "verify", "stability", "explain"],
    ),
    (
        "Write and publish papers",
        &["new", "check", "report", "update", "site", "bench"],
    ),
    ("Run on a cluster", &["submit", "status", "work", "merge"]),
    ("Set up and clean up", &["data", "clean", "completions"]),
];

pub(super) fn with_grouped_help(command: Command) -> Command {
    let names = GROUPS.iter().flat_map(|(_, names)| *names);
    let width = names.map(|name| name.len()).max().unwrap_or_default();
    let header = command.get_styles().get_header();
    let literal = command.get_styles().get_literal();

    let mut template = "{about-with-newline}\n{usage-heading} {usage}\n".to_owned();
    // Writing to a string cannot fail.
    for (heading, names) in GROUPS {
        let _ = writeln!(template, "\n{header}{heading}:{header:#}");
        for name in names {
            let about = command.find_subcommand(name).and_then(Command::get_about);
            let about = about.map(ToString::to_string).unwrap_or_default();
            let _ = writeln!(template, "  {literal}{name:width$}{literal:#}  {about}");
        }
    }
    let _ = write!(
        template,
        "\n{header}Options:{header:#}\n{{options}}{{after-help}}"
    );
    command.help_template(template)
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;
    use crate::args::Arguments;

    #[test]
    fn every_subcommand_is_in_one_group() {
        let command = Arguments::command();
        let mut all: Vec<&str> = command.get_subcommands().map(Command::get_name).collect();
        let mut grouped = GROUPS.map(|(_, names)| names).concat();
        all.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, all);
    }
}
