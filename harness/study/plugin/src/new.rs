//! `reproduce new --command` and `--results`: a study of an unchanged script or of a table.

use std::path::{Path, absolute};

use anyhow::Result;
use harness_commands::plugin::{
    ATTRIBUTES, Changes, NewStudy, Session, Status, output, typed_program_name,
};
use harness_core::diagnostics;
use harness_core::manifest;
use harness_core::shell::quoted;
use harness_core::user_file::excerpt;
use harness_project::usage_error;
use harness_study::Proposal;
use harness_study_core::Study;
use serde_json::json;

use crate::summary::shortened;

/// The number of values or columns that one line of the message lists.
const MAX_LISTED: usize = 8;
/// The number of notes of one kind above which only the first is printed.
const MAX_ALIKE: usize = 2;

/// The parts of a new manifest, and what to tell the user about them.
struct Draft {
    keys: Vec<String>,
    claim: String,
    message: String,
}

/// Creates the study's folder.
pub(crate) fn new(session: &Session, arguments: NewStudy<'_>) -> Result<Status> {
    let NewStudy {
        slug,
        title,
        links,
        command,
        results,
    } = arguments;
    let folder = Path::new(slug);
    if folder.exists() {
        return usage_error(format!("{slug} already exists"));
    }

    let Draft {
        keys,
        claim,
        message,
    } = match command {
        Some(command) => draft_from_script(command, results)?,
        None => draft_from_table(results.unwrap_or_default())?,
    };

    // Seeds, saved runs and reports go by this name, which is otherwise the folder's.
    let name = format!("\npaper.slug = {}", json!(slug));
    // A JSON string is also a TOML string.
    let text = format!(
        "#:schema manifest.schema.json\nschema = 2\npaper.title = {}{links}{name}\n\n[study]\n{}\n\n\
         # A claim is \"A beats B\", \"A matches B within MARGIN\" or \"A reaches NUMBER\".\n# [[claim]]\n# test = {}\n",
        json!(title.unwrap_or(slug)),
        keys.join("\n"),
        json!(claim),
    );

    let mut changes = Changes::default();
    changes.write(&folder.join("paper.toml"), &text)?;
    changes.write(&folder.join(".gitignore"), "/runs\n/scratch\n")?;
    changes.write(&folder.join(".gitattributes"), ATTRIBUTES)?;
    changes.write(&folder.join("manifest.schema.json"), &manifest::schema())?;
    changes.keep();

    let value = json!({ "schema": 1, "paper": slug, "folder": absolute(folder)? });
    // A launcher always starts the program in the clone's root, and a relative path holds only in this folder.
    let next = typed_program_name()
        .filter(|call| call != "reproduce")
        .map_or_else(
            || format!("cd {slug} && reproduce"),
            |call| format!("{call} --root {slug}"),
        );
    session.print_result(
        &value,
        &format!("wrote {slug}/paper.toml\n{message}, then run\n  {next}"),
    )?;
    Ok(Status::Success)
}

/// Drafts a study's manifest from its command. Every placeholder other than `{seed}` and
/// `{out}` becomes an axis.
fn draft_from_script(command: &str, results: Option<&str>) -> Result<Draft> {
    let words =
        Study::split(command).or_else(|problem| usage_error(format!("--command: {problem}")))?;
    let mut axes = Study::placeholders(&words);
    let mut notes = Vec::new();
    if !axes.iter().any(|name| name == "seed") {
        notes.push(
            "The command has no {seed}; unless the script draws its own, no claim can be decided."
                .to_owned(),
        );
    }
    axes.retain(|name| name != "seed" && name != "out");

    let mut keys = vec![format!("command = {}", json!(command))];
    match words.iter().find(|word| is_script(word)) {
        Some(script) if !Path::new(script).exists() => notes.push(format!(
            "{script} is not here; put it beside paper.toml, or give its `folder` there."
        )),
        _ => keys.push("folder = \"..\"".to_owned()),
    }

    if !axes.is_empty() {
        let empty: Vec<String> = axes
            .iter()
            .map(|axis| format!("{} = []", key(axis)))
            .collect();
        keys.push(format!(
            "axes = {{ {} }}  # the values to try",
            empty.join(", ")
        ));
    }
    keys.push("replicates = 5".to_owned());
    keys.push("metrics = { loss = \"lower\" }  # the script's names, and whether \"lower\" or \"higher\" is better".to_owned());
    keys.push(results.map_or_else(
        || {
            "# Metrics are read from printed lines such as `loss: 0.25`. Otherwise give one of:\n\
            # pattern = \"Test set: Average loss: {loss}\"\n# results = \"{out}/metrics.csv\""
                .to_owned()
        },
        |file| format!("results = {}", json!(file)),
    ));

    notes.push(format!(
        "Fill in {}`metrics`",
        if axes.is_empty() { "" } else { "`axes` and " }
    ));
    let claim = axes.first().map_or_else(
        || "loss reaches 0.1".to_owned(),
        |axis| format!("{axis}=A beats {axis}=B"),
    );
    Ok(Draft {
        keys,
        claim,
        message: notes.join("\n"),
    })
}

/// Returns whether a word of a command names a Python or shell script.
fn is_script(word: &str) -> bool {
    !word.contains(['{', '='])
        && Path::new(word)
            .extension()
            .is_some_and(|end| end == "py" || end == "sh")
}

fn draft_from_table(file: &str) -> Result<Draft> {
    let proposal = Proposal::read(Path::new(file))
        .or_else(|problem| usage_error(format!("{file}: {problem}")))?;
    let compared = proposal
        .axes
        .iter()
        .find(|(axis, values)| Some(axis) != proposal.tasks.as_ref() && values.len() > 1);
    let claim = match compared {
        Some((axis, values)) => [&values[0], &values[1]]
            .map(|value| quoted(&format!("{axis}={value}")))
            .join(" beats "),
        None => format!("{} reaches NUMBER", quoted(&proposal.metrics[0].0)),
    };

    let mut lines = vec![output::columns(&choices(&proposal)).trim_end().to_owned()];
    lines.extend(note_lines(&proposal));
    lines.push("Check these choices".to_owned());
    Ok(Draft {
        keys: table_keys(file, &proposal),
        claim,
        message: lines.join("\n"),
    })
}

/// Formats the notes and doubts about a table. Of many of one kind, only the first is shown.
fn note_lines(proposal: &Proposal) -> Vec<String> {
    // Notes of one kind begin alike, and doubts of one kind end alike.
    let notes = proposal
        .notes
        .iter()
        .map(|note| (&**note, note.split(' ').take(3).collect::<Vec<_>>()));
    let doubts = proposal
        .unconfirmed
        .iter()
        .map(|doubt| (&**doubt, doubt.rsplit(' ').take(2).collect::<Vec<_>>()));

    let mut lines = Vec::new();
    for (groups, label, place) in [
        (output::grouped(notes), "", "the report"),
        (output::grouped(doubts), "Unconfirmed: ", "paper.toml"),
    ] {
        for (texts, _) in groups {
            let shown = if texts.len() > MAX_ALIKE {
                1
            } else {
                MAX_ALIKE
            };
            for &text in texts.iter().take(shown) {
                let note = shortened(text.to_owned());
                lines.push(output::wrapped(&format!("{label}{note}")));
            }
            if texts.len() > shown {
                lines.push(format!(
                    "{} more such notes are in {place}.",
                    texts.len() - shown
                ));
            }
        }
    }
    lines
}

/// Returns the lines of `[study]`.
fn table_keys(file: &str, proposal: &Proposal) -> Vec<String> {
    let mut keys = vec![format!("results = {}", json!(Path::new("..").join(file)))];
    if let Some(columns) = &proposal.columns {
        keys.push(format!("columns = {}", json!(columns)));
    }
    if proposal.has_ambiguous_names {
        keys.push("split-at = \"first\"".to_owned());
    }
    for (key, words) in [
        ("ignore", &proposal.ignore),
        ("finished", &proposal.finished),
        ("unfinished", &proposal.unfinished),
    ] {
        if !words.is_empty() {
            keys.push(format!("{key} = {}", string_array(words.iter())));
        }
    }
    let axes = proposal.axes.iter().map(|(name, _)| name);
    keys.push(format!("axes = {}", string_array(axes)));
    for (key, column) in [
        ("tasks", &proposal.tasks),
        ("folds", &proposal.folds),
        ("seed", &proposal.seed),
        ("step", &proposal.step),
    ] {
        if let Some(column) = column {
            keys.push(format!("{key} = {}", json!(column)));
        }
    }

    let directions = proposal
        .metrics
        .iter()
        .map(|(name, higher)| format!("{} = \"{}\"", key(name), better(*higher)));
    keys.push(format!(
        "metrics = {{ {} }}",
        directions.collect::<Vec<_>>().join(", ")
    ));
    keys.extend(task_keys(proposal));
    if let Some((metric, has_curves)) = &proposal.validation {
        let metric = json!(metric);
        keys.push(if *has_curves {
            format!("at = {{ best = {metric} }}")
        } else {
            format!("tune-on = {metric}")
        });
    }

    if !proposal.unconfirmed.is_empty() {
        keys.push(
            "unconfirmed = [  # Check the keys in brackets, then delete this list to get a verdict."
                .to_owned(),
        );
        keys.extend(
            proposal
                .unconfirmed
                .iter()
                .map(|doubt| format!("  {},", json!(doubt))),
        );
        keys.push("]".to_owned());
    }
    keys
}

/// Returns the lines that say how tasks are compared.
fn task_keys(proposal: &Proposal) -> Vec<String> {
    let mut keys = Vec::new();
    for (metric, tasks) in &proposal.reversed {
        keys.push(format!(
            "reversed.{} = {}  # the tasks with the opposite direction",
            key(metric),
            string_array(tasks.iter())
        ));
    }
    if proposal.tasks.is_some() {
        let (scale, meaning) = differences(proposal);
        keys.push(format!("differences = \"{scale}\"  # {meaning}"));
    }
    keys
}

const fn differences(proposal: &Proposal) -> (&'static str, &'static str) {
    if proposal.is_relative {
        ("relative", "in percent of each task's scores")
    } else {
        ("absolute", "in the metric's units, on every task")
    }
}

/// Lists what was chosen.
fn choices(proposal: &Proposal) -> Vec<Vec<String>> {
    let row = |role: &str, text: &str| vec![format!("  {role}"), text.to_owned()];
    let mut rows = vec![row("rows", &proposal.rows.to_string())];
    for (name, values) in &proposal.axes {
        let role = if proposal.tasks.as_ref() == Some(name) {
            "tasks"
        } else {
            "axis"
        };
        // Each header of a wide table may be a wrong guess, so none is hidden.
        let is_header = proposal.columns.as_ref() == Some(&format!("{{{name}}}"));
        let shown = values.chunks(if is_header { MAX_LISTED } else { usize::MAX });
        for (index, values) in shown.enumerate() {
            rows.push(match index {
                0 => row(role, &format!("{name}: {}", listed(values))),
                _ => row("", &listed(values)),
            });
        }
    }

    rows.extend(proposal.folds.iter().map(|folds| row("folds", folds)));
    rows.push(row("seed", proposal.seed.as_deref().unwrap_or("none")));
    rows.push(row(
        "step",
        proposal
            .step
            .as_deref()
            .unwrap_or("none, so each row is a run"),
    ));

    for (name, higher) in &proposal.metrics {
        let doubt = if higher.is_none() { " (assumed)" } else { "" };
        rows.push(row(
            "metric",
            &format!("{name}: {} is better{doubt}", better(*higher)),
        ));
    }
    for (metric, tasks) in &proposal.reversed {
        rows.push(row("reversed", &format!("{metric} on {}", listed(tasks))));
    }

    if proposal.tasks.is_some() {
        let (scale, meaning) = differences(proposal);
        rows.push(row("differences", &format!("{scale}: {meaning}")));
    }
    if let Some((metric, has_curves)) = &proposal.validation {
        let what = if *has_curves {
            "steps and settings"
        } else {
            "settings"
        };
        rows.push(row("scoring", &format!("{what} are chosen on {metric}")));
    }
    if !proposal.unused.is_empty() {
        rows.push(row("unused", &listed(&proposal.unused)));
    }
    rows
}

fn better(higher: Option<bool>) -> &'static str {
    if higher == Some(false) {
        "lower"
    } else {
        "higher"
    }
}

fn listed(items: &[impl ToString]) -> String {
    let items = items.iter().map(|item| excerpt(&item.to_string()));
    diagnostics::listed(items, MAX_LISTED, ", ")
}

/// Formats a TOML array of strings.
fn string_array(items: impl Iterator<Item = impl ToString>) -> String {
    let strings: Vec<String> = items
        .map(|item| json!(item.to_string()).to_string())
        .collect();
    format!("[{}]", strings.join(", "))
}

/// Formats a TOML key.
fn key(name: &str) -> String {
    if name
        .chars()
        .all(|c| c.is_ascii_alphanumeric() || "_-".contains(c))
    {
        name.to_owned()
    } else {
        json!(name).to_string()
    }
}
