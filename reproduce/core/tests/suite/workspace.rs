//! A copy of the repository's manifests in a temporary folder, without reports or a cache.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;

use harness_testkit::tempfile::{TempDir, tempdir};
use serde_json::Value;

/// Returns the repository under test.
pub(crate) fn repository() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

/// The temporary copy, which is deleted on drop.
pub(crate) struct Workspace(TempDir);

impl Workspace {
    pub(crate) fn new() -> Self {
        let workspace = Self(tempdir().expect("a temporary folder"));
        let entries = |folder: PathBuf| fs::read_dir(folder).into_iter().flatten().flatten();
        for paper in entries(repository().join("papers")) {
            for folder in [
                "",
                "supplementary",
                "manifest",
                "manifest/supplementary",
                "published",
            ] {
                let copy = workspace
                    .path("papers")
                    .join(paper.file_name())
                    .join(folder);
                for file in entries(paper.path().join(folder)).filter(|it| it.path().is_file()) {
                    fs::create_dir_all(&copy).expect("a new folder");
                    fs::copy(file.path(), copy.join(file.file_name())).expect("a copy");
                }
            }
        }
        symlink(repository().join("datasets"), workspace.path("datasets")).expect("a link");
        workspace
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    pub(crate) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
    }

    pub(crate) fn write(&self, name: &str, text: &str) {
        let path = self.path(name);
        fs::create_dir_all(path.parent().expect("a folder")).expect("a new folder");
        fs::write(path, text).expect("a writable file");
    }

    /// Returns the program with these arguments, which are separated by spaces.
    pub(crate) fn command(&self, line: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_reproduce-core"));
        command.args(line.split_whitespace());
        command.current_dir(self.0.path()).env("BROWSER", "true");
        command.env_remove("REPRODUCE_CALL");
        command
    }

    /// Runs a command that must exit with this code, and returns its standard output and error.
    pub(crate) fn run(&self, code: i32, line: &str) -> (String, String) {
        let output = self.command(line).output().expect("the program starts");
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let errors = text(&output.stderr);
        assert_eq!(output.status.code(), Some(code), "{line}:\n{errors}");
        (text(&output.stdout), errors)
    }

    /// Runs a command that must succeed, and parses the JSON that it prints.
    pub(crate) fn json(&self, line: &str) -> Value {
        serde_json::from_str(&self.run(0, &format!("{line} --json")).0).expect("JSON")
    }
}
