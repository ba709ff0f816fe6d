//! Compares the program with the sources on disk, and has it built again if they differ.
//!
//! `harness-compiled` writes the record of the sources, and its README describes the format.

use std::os::unix::fs::MetadataExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::{env, fs, io, process};

use anyhow::{Context as _, Result, bail};
use harness_project::Project;
use harness_scheduler::BuildFacts;

use crate::args::Command;
use crate::output;

/// The variable that lists the programs built again for this command. `reproduce/build-program` then skips no build.
const REBUILDS: &str = "REPRODUCE_REBUILDS";
/// One build renews the keys, and the next the crates that it finds outdated. A third allows for a save meanwhile.
const MAX_REBUILDS: usize = 3;

/// The start of the record of a program whose code and keys disagree.
const REFUSAL: &str = "refuse\t";

/// Adds the record to the facts. A program with outdated code loses its digests, so that it caches nothing even if it
/// uses the library without this command line.
#[doc(hidden)]
pub fn with_record(mut facts: BuildFacts, record: &'static str) -> BuildFacts {
    facts.record = record;
    if record.starts_with(REFUSAL) {
        facts.papers = &[];
    }
    facts
}

/// The sources from which the program was compiled.
pub(crate) struct Record {
    /// Why the program must not run; `None` if its code and its keys agree.
    refusal: Option<&'static str>,
    /// The program's package, relative to the workspace's root.
    program: Option<&'static Path>,
    units: &'static str,
    is_release: bool,
}

/// The recorded files whose text differs on disk, and Cargo's fingerprints of the units that read them.
#[derive(Default)]
struct Changes {
    files: Vec<&'static str>,
    fingerprints: Vec<&'static str>,
}

impl Record {
    /// Parses the record in the facts. It is empty if they do not come from [`facts!`](crate::facts).
    pub(crate) fn of(facts: &BuildFacts) -> Self {
        let mut text = facts.record;
        let mut take_line = |start: &str| {
            let (value, rest) = text.strip_prefix(start)?.split_once('\n')?;
            text = rest;
            Some(value)
        };
        Self {
            refusal: take_line(REFUSAL),
            program: take_line("program\t").map(Path::new),
            units: text,
            is_release: facts.profile.starts_with("release"),
        }
    }

    /// Returns if the program may run. If the launcher or Cargo has just started it with outdated code, that one
    /// replaces this process. After any other start, the record is returned, to be compared with the project.
    pub(crate) fn rebuild_if_outdated(self) -> Result<Option<Self>> {
        let Some((root, mut builder)) = self.builder() else {
            if let Some(reason) = self.refusal {
                bail!("this program cannot run, because {reason}; build or install it again");
            }
            return Ok(Some(self));
        };

        let changes = self.changes(&root)?;
        let reason = match (self.refusal, changes.files.first()) {
            (Some(reason), _) => reason.to_owned(),
            (None, Some(file)) => format!("{file} differs from the text that was compiled"),
            (None, None) => return Ok(None),
        };
        let failure = format!(
            "{reason}, and the program cannot be built again; run `cargo clean`, then repeat the command"
        );
        let rebuilds = env::var_os(REBUILDS).unwrap_or_default();
        let this = format!("({})", self.program.unwrap_or(&root).display());
        if rebuilds.to_string_lossy().matches(&this).count() >= MAX_REBUILDS {
            bail!(failure);
        }

        for fingerprint in changes.fingerprints {
            for file in fs::read_dir(fingerprint).into_iter().flatten().flatten() {
                fs::remove_file(file.path()).context(failure.clone())?;
            }
        }
        output::error_line(&format!("building again, because {reason}"));
        builder.env(REBUILDS, format!("{}{this}", rebuilds.display()));
        Err(builder.args(env::args_os().skip(1)).exec()).context(failure)
    }

    /// Fails if a project has the program's sources, but in another version.
    pub(crate) fn require_current(&self, project: &Project) -> Result<()> {
        let root = project.root();
        let has_package = |program: &Path| root.join(program).join("Cargo.toml").is_file();
        if !self.program.is_some_and(has_package) {
            return Ok(());
        }

        let changes = self.changes(root);
        let is_current = changes.as_ref().is_ok_and(|it| it.files.is_empty());
        if !is_current
            && self.has_sources_in(root)
            && let Some(file) = changes?.files.first()
        {
            bail!(
                "this program is outdated: {file} differs from the text that was compiled; start it as \
                 `cargo reproduce`, which builds the text on disk"
            );
        }
        Ok(())
    }

    /// Returns whether a folder has most of the program's sources. A user's own workspace has a package of the same name,
    /// but not those sources.
    fn has_sources_in(&self, root: &Path) -> bool {
        let names = self
            .units
            .lines()
            .filter_map(|line| line.split('\t').nth(2));
        let present = names.clone().filter(|name| root.join(name).exists());
        2 * present.count() > names.count()
    }

    /// Returns the workspace's root and the command that builds and starts the program, if that one has started it.
    fn builder(&self) -> Option<(PathBuf, process::Command)> {
        let program = self.program?;
        let name = PathBuf::from(env::args_os().next()?);
        let name = name.file_name()?;

        // Both replace their own process. The programs that we or a test start inherit their variables.
        if env::var_os("REPRODUCE_LAUNCHED").is_some_and(|id| *id == *process::id().to_string()) {
            let mut launcher = process::Command::new("bash");
            launcher.arg("reproduce/launch");
            launcher.args((name == "reproduce").then_some("--all-papers"));
            return Some((env::current_dir().ok()?, launcher));
        }

        let package = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR")?);
        let root = package.ancestors().nth(program.components().count())?;
        // A cluster job has the variables of its submission, and must keep that code.
        let is_job = env::args_os()
            .nth(1)
            .is_some_and(|word| word == "work" || word == "merge");
        if !package.ends_with(program) || is_job || is_inherited(&package) {
            return None;
        }
        let mut cargo = process::Command::new(env::var_os("CARGO")?);
        cargo
            .arg("run")
            .args(self.is_release.then_some("--release"));
        cargo.arg("--manifest-path").arg(package.join("Cargo.toml"));
        cargo.arg("--bin").arg(name).arg("--");
        Some((root.to_owned(), cargo))
    }

    fn changes(&self, root: &Path) -> Result<Changes> {
        let (mut changes, mut fingerprint) = (Changes::default(), "");
        for line in self.units.lines() {
            let Some((identity, rest)) = line.split_once('\t') else {
                continue;
            };
            let Some((digest, name)) = rest.split_once('\t') else {
                fingerprint = rest;
                continue;
            };
            let is_same = has_text(&root.join(name), identity, digest);
            if !is_same.with_context(|| format!("cannot read the program's source file {name}"))? {
                changes.files.push(name);
                changes.fingerprints.push(fingerprint);
            }
        }

        // The last unit is the build script, which computes the keys.
        if !changes.files.is_empty() {
            changes.fingerprints.push(fingerprint);
        }
        Ok(changes)
    }
}

/// Returns whether a file has the recorded text. It is read only if its inode or the time of its last change differs.
fn has_text(path: &Path, identity: &str, digest: &str) -> io::Result<bool> {
    let describe = |it: fs::Metadata| format!("{} {} {}", it.ino(), it.ctime(), it.ctime_nsec());
    if fs::metadata(path).is_ok_and(|file| describe(file) == identity) {
        return Ok(true);
    }
    match fs::read(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(digest.is_empty()),
        text => Ok(format!("{:x}", md5::compute(text?)) == digest),
    }
}

/// Returns whether a command computes or checks results, which an outdated program must not do. A cluster's jobs keep
/// the code of their submission.
pub(crate) const fn needs_current_code(command: &Command) -> bool {
    matches!(
        command,
        Command::Run(_)
            | Command::Race(_)
            | Command::Check(_)
            | Command::Report { .. }
            | Command::Verify(_)
            | Command::Update(_)
            | Command::Stability(_)
            | Command::Submit(_)
    )
}

/// Returns whether the parent process already had Cargo's variables for this package.
fn is_inherited(package: &Path) -> bool {
    let parent = std::os::unix::process::parent_id();
    let variables = fs::read(format!("/proc/{parent}/environ")).unwrap_or_default();
    let wanted = format!("CARGO_MANIFEST_DIR={}", package.display());
    let mut variables = variables.split(|byte| *byte == 0);
    variables.any(|variable| variable == wanted.as_bytes())
}
