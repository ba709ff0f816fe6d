//! A repository in a temporary folder, with the real manifests and datasets but no reports or store.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use harness_core::manifest::{join_files, split_files};
use harness_testkit::tempfile::{TempDir, tempdir};

/// Returns the repository under test.
pub(crate) fn repository() -> PathBuf {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    path.canonicalize().expect("the crate is in the repository")
}

/// Returns the sorted slugs of all folders under `papers/`.
pub(crate) fn slugs() -> Vec<String> {
    let entries = fs::read_dir(repository().join("papers")).expect("there is a papers folder");
    let mut slugs: Vec<String> = entries
        .map(|entry| entry.expect("a readable folder").path())
        .filter(|path| path.join("Cargo.toml").is_file())
        .filter_map(|path| {
            path.file_name()
                .map(|name| name.to_string_lossy().into_owned())
        })
        .collect();
    slugs.sort();
    slugs
}

/// Returns the text of a paper's manifest, with the files that it includes.
pub(crate) fn whole_manifest(root: &Path, slug: &str) -> String {
    let read = |name: &str| fs::read_to_string(root.join("papers").join(slug).join(name));
    let text = read("paper.toml").and_then(|text| join_files(text, read));
    text.expect("a manifest")
}

/// A scratch repository that is deleted on drop.
pub(crate) struct World {
    folder: TempDir,
}

impl World {
    pub(crate) fn new() -> Self {
        let folder = tempdir().expect("a temporary folder");
        let (here, there) = (folder.path(), repository());
        for slug in slugs() {
            let paper = here.join("papers").join(&slug);
            for (name, text) in split_files(&whole_manifest(&there, &slug)) {
                let file = paper.join(name);
                fs::create_dir_all(file.parent().expect("a folder")).expect("a new folder");
                fs::write(file, text).expect("a manifest to copy");
            }
            let points = there.join("papers").join(&slug).join("published");
            if points.is_dir() {
                copy_folder(&points, &paper.join("published"));
            }
        }
        copy_folder(&there.join("datasets"), &here.join("datasets"));
        fs::create_dir(here.join("docs")).expect("a new folder");
        for page in ["README.md", "docs/README.md", "docs/artifact.md"] {
            // The reports are not copied, and a run leaves a table alone that lists missing ones.
            let text = fs::read_to_string(there.join(page)).expect("a page to copy");
            let is_row = |line: &str| line.starts_with('|') && line.contains("](reports/");
            let lines = text.split_inclusive('\n').filter(|line| !is_row(line));
            fs::write(here.join(page), lines.collect::<String>()).expect("a writable folder");
        }
        Self { folder }
    }

    pub(crate) fn path(&self) -> &Path {
        self.folder.path()
    }

    /// Returns the command, to be run inside the scratch repository.
    pub(crate) fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_reproduce"));
        command.current_dir(self.path()).args(arguments);
        // Without papers in the folder, the program unpacks its embedded ones into this cache.
        command.env("XDG_CACHE_HOME", self.path().join("cache"));
        command
    }

    pub(crate) fn run(&self, arguments: &[&str]) -> Output {
        self.command(arguments).output().expect("the binary starts")
    }

    /// Runs a command that must succeed, and returns its standard output.
    pub(crate) fn succeed(&self, arguments: &[&str]) -> String {
        let output = self.run(arguments);
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(
            output.status.success(),
            "{arguments:?}: {:?}\n{errors}",
            output.status.code()
        );
        String::from_utf8(output.stdout).expect("UTF-8")
    }

    /// Runs a command that must fail with this code, and returns its standard error.
    pub(crate) fn fail(&self, code: i32, arguments: &[&str]) -> String {
        let output = self.run(arguments);
        let errors = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!(output.status.code(), Some(code), "{arguments:?}:\n{errors}");
        errors
    }

    /// Runs a paper at size smoke, writes its report to the folder for size quick, and returns that folder.
    pub(crate) fn quick_report(&self, slug: &str) -> PathBuf {
        let out = "reports/quick";
        self.run(&["run", slug, "--size", "smoke", "--quiet", "--out", out]);
        self.path().join(out).join(slug)
    }

    /// Replaces text in the first file of a paper's manifest that contains it.
    pub(crate) fn edit_manifest(&self, slug: &str, from: &str, to: &str) {
        let whole = whole_manifest(self.path(), slug);
        let mut files = split_files(&whole).into_iter();
        let Some((name, text)) = files.find(|(_, text)| text.contains(from)) else {
            panic!("the manifest of {slug} does not contain {from}");
        };
        let path = self.path().join("papers").join(slug).join(name);
        fs::write(path, text.replacen(from, to, 1)).expect("a writable manifest");
    }
}

pub(crate) fn copy_folder(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("a new folder");
    for entry in fs::read_dir(from).expect("a readable folder") {
        let path = entry.expect("a readable entry").path();
        let target = to.join(path.file_name().expect("a name"));
        if path.is_dir() {
            copy_folder(&path, &target);
        } else {
            fs::copy(&path, &target).expect("a file to copy");
        }
    }
}

/// Reads all files under a folder, by relative path.
pub(crate) fn files(folder: &Path) -> BTreeMap<String, Vec<u8>> {
    let mut files = BTreeMap::new();
    let mut folders = vec![folder.to_owned()];
    while let Some(next) = folders.pop() {
        for entry in fs::read_dir(&next).into_iter().flatten() {
            let path = entry.expect("a readable entry").path();
            if path.is_dir() {
                folders.push(path);
            } else {
                let name = path
                    .strip_prefix(folder)
                    .expect("below")
                    .to_string_lossy()
                    .into_owned();
                files.insert(name, fs::read(&path).expect("a readable file"));
            }
        }
    }
    files
}

/// Asserts that two sets of files are equal, printing only the names of those that differ.
pub(crate) fn assert_same_files(a: &BTreeMap<String, Vec<u8>>, b: &BTreeMap<String, Vec<u8>>) {
    assert!(!a.is_empty(), "there is something to compare");
    let names = |files: &BTreeMap<String, Vec<u8>>| files.keys().cloned().collect::<Vec<_>>();
    assert_eq!(names(a), names(b));
    let different: Vec<&String> = a.keys().filter(|name| a[*name] != b[*name]).collect();
    assert!(different.is_empty(), "other bytes: {different:?}");
}

/// Returns the subcommands that `--help` lists.
pub(crate) fn verbs(help: &str) -> impl Iterator<Item = &str> {
    let lines = help.lines().skip_while(|line| *line != "Commands:");
    let lines = lines.take_while(|line| *line != "Options:");
    lines.filter_map(|line| line.strip_prefix("  ")?.split_whitespace().next())
}

/// Writes an executable shell script into a folder.
pub(crate) fn script(folder: &Path, program: &str, deed: &str) {
    let write = "printf '#!/bin/sh\\n%s\\n' \"$1\"";
    write_executable(&folder.join(program), write, deed);
}

/// Writes a copy of the program that every user may run.
pub(crate) fn copy_program(to: &Path) {
    write_executable(to, "cat \"$1\"", env!("CARGO_BIN_EXE_reproduce"));
}

/// Saves the output of a shell command. If this process opened the file, the child of another test could inherit the
/// descriptor, and starting the file would fail with "text file busy".
fn write_executable(path: &Path, command: &str, argument: &str) {
    let script = format!("{command} >\"$0\" && chmod 755 \"$0\"");
    let mut shell = Command::new("sh");
    let status = shell.args(["-c", &script]).arg(path).arg(argument).status();
    assert!(status.expect("a shell starts").success());
}

/// Parses the JSON that a command printed.
pub(crate) fn json(text: &str) -> serde_json::Value {
    serde_json::from_str(text).expect("the command prints JSON")
}
