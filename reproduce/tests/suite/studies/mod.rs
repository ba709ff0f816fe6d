//! End-to-end tests of studies, from `new` to the report.

mod agreement;
mod audit;
mod cleaning;
mod compiled_code;
mod data;
mod doubts;
mod editing;
mod failed_runs;
mod files;
mod first_run;
mod hidden_crashes;
mod isolation;
mod json;
mod names;
mod observer;
mod observing;
mod packages;
mod proposals;
mod protection;
mod remedies;
mod scripts;
mod secrets;
mod stale;
mod steps;
mod tables;
mod tasks;

use std::fs;

use crate::own_programs::Folder;

/// Creates `study` in a folder with these files, and applies replacements to its manifest.
fn study(files: &[(&str, &str)], options: &[&str], edits: &[(&str, &str)]) -> Folder {
    let folder = Folder::new();
    fs::remove_file(folder.path().join("paper.toml")).expect("a manifest");
    files
        .iter()
        .for_each(|(name, text)| folder.write(name, text));
    folder.succeed(&[&["new", "study"], options].concat());
    edits.iter().for_each(|(from, to)| edit(&folder, from, to));
    folder
}

fn edit(folder: &Folder, from: &str, to: &str) {
    let text = read(folder, "study/paper.toml");
    assert!(text.contains(from), "{text}");
    folder.write("study/paper.toml", &text.replacen(from, to, 1));
}

/// Deletes the list `unconfirmed`, if the manifest has one.
fn confirm(folder: &Folder) {
    let manifest = read(folder, "study/paper.toml");
    if let Some((before, list)) = manifest.split_once("unconfirmed") {
        let (_, after) = list.split_once("\n]").expect("a list");
        folder.write("study/paper.toml", &[before, after].concat());
    }
}

fn read(folder: &Folder, name: &str) -> String {
    fs::read_to_string(folder.path().join(name)).expect("a file")
}

const RUN: [&str; 5] = ["--root", "study", "run", "--jobs", "4"];
const CLAIM: (&str, &str) = ("# [[claim]]", "[[claim]]\ntest = \"a beats b\"");

/// Runs the study and returns its page.
fn page(folder: &Folder) -> String {
    folder.succeed(&RUN);
    read(folder, "study/reports/quick/study/README.md")
}

#[track_caller]
fn assert_contains(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no `{part}` in:\n{text}");
    }
}
