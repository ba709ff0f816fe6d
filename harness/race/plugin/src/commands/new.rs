//! `reproduce new NAME --race RACE`: writes a race entry to start from.

use std::path::PathBuf;

use anyhow::Result;
use harness_commands::plugin::{Changes, Session, Status, typed_program_name};
use harness_core::manifest::{Options, check, plugin_table};
use harness_project::{unknown, usage_error};
use harness_race_core::{Race, RaceManifest as _, RacePlugin};
use serde_json::json;

pub(crate) fn new(session: &Session, name: &str, race: &str) -> Result<Status> {
    // The compiled manifests, since the current folder may hold a project without races.
    let races: Vec<_> = session
        .config
        .papers
        .iter()
        .filter(|paper| plugin_table(paper.manifest) == Some(Race::KEY))
        .collect();
    let Some(paper) = races.iter().find(|paper| paper.slug == race) else {
        let known: Vec<&str> = races.iter().map(|paper| paper.slug).collect();
        return usage_error(unknown("race", race, &known));
    };

    let manifest = check(paper, "paper.toml", Options::with_plugins(&[&RacePlugin]))?;
    let template = manifest.race().cloned().unwrap_or_default().template;
    if template.is_empty() {
        return usage_error(format!(
            "the `{race}` race has no `template` in its [race] table"
        ));
    }

    let file = PathBuf::from(format!("{}.py", name.trim_end_matches(".py")));
    if file.symlink_metadata().is_ok() {
        return usage_error(format!("{} already exists", file.display()));
    }
    let mut changes = Changes::default();
    changes.write(&file, &template)?;
    changes.keep();

    let text = format!(
        "wrote {0}; edit it, then run\n{1} race {0}",
        file.display(),
        typed_program_name().as_deref().unwrap_or("reproduce")
    );
    session.print_result(&json!({ "schema": 1, "race": race, "file": file }), &text)?;
    Ok(Status::Success)
}
