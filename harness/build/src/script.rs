//! The build script of a program that registers papers.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use crate::cargo::build_age;
use crate::error::{BuildError, path_error};
use crate::facts::{Facts, facts_and_inputs};
use crate::lock::unlocked_marker;

/// Writes `$OUT_DIR/build_facts.rs`, which `harness_cli::facts!()` reads, and tells cargo when to
/// regenerate it.
///
/// # Errors
/// As [`facts_of`](crate::facts_of). Also fails if called outside a build script.
#[expect(
    clippy::print_stdout,
    reason = "that is how a build script talks to cargo"
)]
pub fn state_facts() -> Result<(), BuildError> {
    let target = variable("TARGET")?;
    let manifest = Path::new(&variable("CARGO_MANIFEST_DIR")?).join("Cargo.toml");
    let out = PathBuf::from(variable("OUT_DIR")?);
    let inputs_file = out.join("inputs.txt");
    let now = fs::write(&inputs_file, "").and_then(|()| fs::metadata(&inputs_file)?.modified());
    let now = now.map_err(|error| path_error(&inputs_file, error))?;
    let start = now - build_age().unwrap_or_default();

    let (facts, inputs) = facts_and_inputs(Path::new(&variable("CARGO")?), &manifest, &target)?;
    let flags = variable("CARGO_ENCODED_RUSTFLAGS").unwrap_or_default();
    inputs.write(&inputs_file, start, &flags)?;
    for path in &facts.watched {
        println!("cargo::rerun-if-changed={}", path.display());
    }

    let file = out.join("build_facts.rs");
    let unlocked_marker = unlocked_marker();
    if !unlocked_marker.is_empty() {
        println!(
            "cargo::warning=`cargo install` without `--locked` compiles other versions than Cargo.lock \
             names, so this program reuses no cached results of other builds"
        );
        // Watching a missing file forces a rerun, in case the next build uses the lock file.
        println!(
            "cargo::rerun-if-changed={}",
            file.with_extension("never").display()
        );
    }

    let text = facts_expression(&facts, &target, &unlocked_marker)?;
    fs::write(&file, text).map_err(|error| path_error(&file, error))
}

/// Returns the Rust expression of the `BuildFacts`.
fn facts_expression(
    facts: &Facts,
    target: &str,
    unlocked_marker: &str,
) -> Result<String, BuildError> {
    let mut papers = String::new();
    for paper in &facts.papers {
        // Writing to a string cannot fail.
        let _ = write!(
            papers,
            "::harness_cli::PaperFacts {{ slug: {:?}, sources: {:?}, shared: {:?}, packages: {:?} }},\n        ",
            paper.slug,
            paper.sources,
            paper.shared,
            paper.packages.clone() + unlocked_marker
        );
    }

    let files = &facts.files;
    let toolchain = toolchain()?;
    let profile = profile(target);
    Ok(format!(
        "::harness_cli::BuildFacts {{\n    \
         papers: &[\n        {papers}],\n    \
         files: {files:?},\n    \
         toolchain: {toolchain:?},\n    \
         profile: {profile:?},\n    \
         target: {target:?},\n    \
         record: \"\",\n\
         }}\n"
    ))
}

/// Returns the compiler's version.
fn toolchain() -> Result<String, BuildError> {
    let rustc = variable("RUSTC")?;
    let version = Command::new(&rustc)
        .arg("--version")
        .output()
        .map_err(|error| path_error(Path::new(&rustc), error))?;
    Ok(String::from_utf8_lossy(&version.stdout).trim().to_owned())
}

/// Describes the profile and the compiler's flags.
fn profile(target: &str) -> String {
    let optional = |name: &str| variable(name).unwrap_or_default();
    format!(
        "{} opt-level={} target={target} features={} flags={}",
        optional("PROFILE"),
        optional("OPT_LEVEL"),
        optional("CARGO_CFG_TARGET_FEATURE"),
        optional("CARGO_ENCODED_RUSTFLAGS").replace('\u{1f}', " "),
    )
}

#[expect(
    clippy::disallowed_methods,
    reason = "cargo talks to build scripts through the environment"
)]
pub(crate) fn variable(name: &str) -> Result<String, BuildError> {
    env::var(name).map_err(|error| BuildError(format!("{name}, which cargo sets: {error}")))
}
