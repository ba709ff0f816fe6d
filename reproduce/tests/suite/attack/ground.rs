//! The fixture of the fault tests: a project folder, a reference run, and commands with timeouts.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs::File;
use std::io::{Read as _, Seek as _};
use std::os::unix::process::ExitStatusExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use harness_core::manifest::{Manifest, parse};
use harness_testkit::tempfile::{TempDir, tempdir, tempfile};

use crate::faults;
use crate::world::{World, copy_folder, files, repository, slugs, whole_manifest};

pub(super) const SLUG: &str = "sgd-max-margin";

pub(super) struct Ground {
    pub(super) world: World,
    /// A library that injects file system errors.
    pub(super) faults: PathBuf,
    /// The store and reports of the reference run.
    pub(super) calm: TempDir,
    report: BTreeMap<String, Vec<u8>>,
    /// The manifests of all papers, as text and parsed.
    pub(super) manifests: Vec<(String, Manifest)>,
}

impl Ground {
    pub(super) fn new() -> Self {
        let (world, calm) = (World::new(), tempdir().expect("a folder"));
        let mut ground = Self {
            faults: faults::library(world.path()),
            world,
            calm,
            report: BTreeMap::new(),
            manifests: slugs().iter().map(|slug| manifest(slug)).collect(),
        };
        let ending = end(&mut ground.run(ground.calm.path()), 600).expect("it ends");
        ground.report = files(&ground.calm.path().join("out"));
        assert!(!ground.report.is_empty(), "{}", ending.said);
        ground
    }

    /// Returns the command under test, with its store and reports in `workspace`.
    pub(super) fn run(&self, workspace: &Path) -> Command {
        let place_of_run = format!("{SLUG}/rates");
        let run = ["run", &place_of_run, "--size", "smoke", "--quiet"];
        let mut command = self.world.command(&run);
        command.args(["--replicates", "8"]);
        command.arg("--store").arg(workspace.join("store"));
        command.arg("--out").arg(workspace.join("out"));
        command
    }

    /// Creates a folder that is empty or holds a finished run.
    pub(super) fn workspace(&self, is_done: bool) -> TempDir {
        let workspace = tempdir().expect("a folder");
        if is_done {
            copy_folder(self.calm.path(), workspace.path());
        }
        workspace
    }

    /// Completes a disturbed run. Its report must match the reference byte for byte.
    pub(super) fn finish(&self, workspace: &Path) -> Result<(), String> {
        self.finish_with(&mut self.run(workspace), workspace)
    }

    /// Like `finish`, with a given command.
    pub(super) fn finish_with(&self, run: &mut Command, workspace: &Path) -> Result<(), String> {
        let ending = end(run, 120)?;
        let report = files(&workspace.join("out"));
        if report == self.report {
            return Ok(());
        }
        let names = report.keys().chain(self.report.keys());
        let other = names.filter(|name| report.get(*name) != self.report.get(*name));
        let other: Vec<&String> = other.collect();
        Err(format!("other bytes in {other:?}; {}", ending.said))
    }
}

fn manifest(slug: &str) -> (String, Manifest) {
    let file = format!("papers/{slug}/paper.toml");
    let text = whole_manifest(&repository(), slug);
    let manifest = parse(&file, &text).expect("a valid one");
    (text, manifest)
}

/// Wraps a command in another program.
pub(super) fn through(program: &[&str], command: &Command) -> Command {
    let mut outer = Command::new(program[0]);
    outer.args(&program[1..]).arg(command.get_program());
    outer.args(command.get_args());
    if let Some(folder) = command.get_current_dir() {
        outer.current_dir(folder);
    }
    outer
}

/// The result of a command that did not crash.
pub(super) struct Ending {
    /// `None` after a signal.
    pub(super) code: Option<i32>,
    /// Its standard output and standard error.
    pub(super) said: String,
}

/// A started command.
pub(super) struct Started {
    pub(super) child: Child,
    output: File,
}

impl Started {
    pub(super) fn new(command: &mut Command) -> Result<Self, String> {
        let name = command.get_program().to_owned();
        let failed = |error| format!("{}: {error}", OsStr::display(&name));
        let output = tempfile().map_err(failed)?;
        command.stdin(Stdio::null());
        command.stdout(output.try_clone().map_err(failed)?);
        command.stderr(output.try_clone().map_err(failed)?);
        let child = command.spawn().map_err(failed)?;
        Ok(Self { child, output })
    }

    /// Returns the result, if the command exits within this many seconds.
    pub(super) fn wait(&mut self, seconds: u32) -> Option<Result<Ending, String>> {
        for _ in 0..seconds * 500 {
            let Some(status) = self.child.try_wait().expect("it is ours") else {
                std::thread::sleep(Duration::from_millis(2));
                continue;
            };
            let mut said = Vec::new();
            self.output.rewind().expect("a file");
            self.output.read_to_end(&mut said).expect("a file");
            let said = String::from_utf8_lossy(&said).into_owned();
            // Illegal instruction, trap, abort, bus error, segmentation fault.
            let is_broken = matches!(status.signal(), Some(4..=7 | 11))
                || status.code() == Some(101)
                || said.contains("panicked at");
            if is_broken {
                return Some(Err(format!("{status}: {said}")));
            }
            let code = status.code();
            return Some(Ok(Ending { code, said }));
        }
        None
    }

    /// Like `wait`, but a timeout is an error.
    pub(super) fn end(mut self, seconds: u32) -> Result<Ending, String> {
        self.wait(seconds).unwrap_or_else(|| {
            self.child.kill().expect("it is ours");
            self.child.wait().expect("it is ours");
            Err(format!("does not end within {seconds} s"))
        })
    }
}

/// Runs a command, which must exit within this many seconds.
pub(super) fn end(command: &mut Command, seconds: u32) -> Result<Ending, String> {
    Started::new(command)?.end(seconds)
}
