//! Validates the name of a new paper.

use std::fs;
use std::path::Path;

use anyhow::Result;
use clap::CommandFactory as _;
use harness_project::usage_error;

use crate::args::Arguments;

/// The maximum length of a package name in a registry.
const MAX_LENGTH: usize = 64;

/// Rust's keywords in all editions.
const KEYWORDS: [&str; 51] = [
    "abstract", "as", "async", "await", "become", "box", "break", "const", "continue", "crate",
    "do", "dyn", "else", "enum", "extern", "false", "final", "fn", "for", "gen", "if", "impl",
    "in", "let", "loop", "macro", "match", "mod", "move", "mut", "override", "priv", "pub", "ref",
    "return", "self", "static", "struct", "super", "trait", "true", "try", "type", "typeof",
    "unsafe", "unsized", "use", "virtual", "where", "while", "yield",
];

/// Rust's own crates, and the test module of the program that registers the paper.
const CRATES: [&str; 6] = ["alloc", "core", "proc-macro", "std", "test", "tests"];

/// Names that cargo reserves for its build folders.
const FOLDERS: [&str; 4] = ["build", "deps", "examples", "incremental"];

/// Windows device names, which cannot name a folder.
const DEVICES: [&str; 22] = [
    "aux", "com1", "com2", "com3", "com4", "com5", "com6", "com7", "com8", "com9", "con", "lpt1",
    "lpt2", "lpt3", "lpt4", "lpt5", "lpt6", "lpt7", "lpt8", "lpt9", "nul", "prn",
];

/// Rejects invalid package names, and names reserved by Rust, cargo, Windows or a command.
pub(super) fn check_slug(slug: &str) -> Result<()> {
    let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    let is_name = slug.starts_with(|c: char| c.is_ascii_lowercase())
        && slug.chars().all(is_allowed)
        && !slug.ends_with('-')
        && slug.len() <= MAX_LENGTH;
    if !is_name {
        return usage_error(format!(
            "`{slug}` is not a slug: expected up to {MAX_LENGTH} lower-case letters, digits and hyphens, \
             starting with a letter"
        ));
    }

    let reason = if KEYWORDS.contains(&slug) {
        "it is a Rust keyword"
    } else if CRATES.contains(&slug) {
        "Rust has a crate or module of this name"
    } else if FOLDERS.contains(&slug) {
        "cargo has a folder of this name"
    } else if DEVICES.contains(&slug) {
        "it is a device on Windows"
    } else if Arguments::command().find_subcommand(slug).is_some() {
        "it is a command of `reproduce`"
    } else {
        return Ok(());
    };
    usage_error(format!("a paper cannot be called `{slug}`: {reason}"))
}

/// Rejects the name of a package that the workspace uses. Rust treats `a-b` and `a_b` alike.
pub(super) fn check_name(root: &Path, slug: &str) -> Result<()> {
    let lock = fs::read_to_string(root.join("Cargo.lock")).unwrap_or_default();
    let line = format!("name = \"{slug}\"").replace('-', "_");
    if lock.lines().any(|other| other.replace('-', "_") == line) {
        return usage_error(format!("a package named `{slug}` already exists"));
    }
    Ok(())
}
