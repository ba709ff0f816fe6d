//! A temporary workspace with helpers to edit files and compute its digests.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering};

use harness_build::{BuildError, Facts, facts_of};

const TARGET: &str = "x86_64-unknown-linux-gnu";

/// A workspace that is deleted on drop. It uses no library for this, because a dev-dependency here
/// would change the features with which other crates' build scripts are compiled.
pub(crate) struct Workspace(PathBuf);

impl Workspace {
    pub(crate) fn new() -> Self {
        static NUMBER: AtomicUsize = AtomicUsize::new(0);
        let number = NUMBER.fetch_add(1, Ordering::Relaxed);
        let name = format!("harness-build-{}-{number}", std::process::id());
        let path = std::env::temp_dir().join(name);
        // Cargo caches its queries of the compiler if this folder exists.
        fs::create_dir_all(path.join("target")).expect("a temporary folder");
        Self(path)
    }

    pub(crate) fn path(&self) -> &Path {
        &self.0
    }

    pub(crate) fn write(&self, name: &str, text: &str) {
        let path = self.0.join(name);
        fs::create_dir_all(path.parent().expect("a folder")).expect("a new folder");
        fs::write(path, text).expect("a writable file");
    }

    pub(crate) fn append(&self, name: &str, text: &str) {
        let path = self.0.join(name);
        let old = fs::read_to_string(&path).expect("a file");
        fs::write(path, old + text).expect("a writable file");
    }

    pub(crate) fn edit(&self, name: &str, from: &str, to: &str) {
        let path = self.0.join(name);
        let old = fs::read_to_string(&path).expect("a file");
        assert!(old.contains(from), "{name} does not contain {from}");
        fs::write(path, old.replace(from, to)).expect("a writable file");
    }

    /// Regenerates the lock file if necessary.
    pub(crate) fn lock(&self) {
        let mut command = Command::new(env!("CARGO"));
        command.args(["metadata", "--offline", "--format-version=1"]);
        command.args(["--filter-platform", TARGET]);
        let output = command.current_dir(&self.0).output().expect("cargo starts");
        let message = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{message}");
    }

    pub(crate) fn try_facts(&self) -> Result<Facts, BuildError> {
        let manifest = self.0.join("reproduce/Cargo.toml");
        facts_of(Path::new(env!("CARGO")), &manifest, TARGET)
    }

    pub(crate) fn facts(&self) -> Facts {
        self.try_facts().expect("a workspace that can be read")
    }
}

impl Drop for Workspace {
    fn drop(&mut self) {
        drop(fs::remove_dir_all(&self.0));
    }
}

/// Lists each paper whose digests differ between `before` and `after`, with the digest that
/// changed. Includes `files` if the digest of the file readers changed.
pub(crate) fn moved(before: &Facts, after: &Facts) -> Vec<String> {
    let mut moved = Vec::new();
    for old in &before.papers {
        let new = after
            .papers
            .iter()
            .find(|new| new.slug == old.slug)
            .expect("still a paper");
        for (what, a, b) in [
            ("sources", &old.sources, &new.sources),
            ("shared", &old.shared, &new.shared),
            ("packages", &old.packages, &new.packages),
        ] {
            if a != b {
                moved.push(format!("{} {what}", old.slug));
            }
        }
    }
    if before.files != after.files {
        moved.push("files".to_owned());
    }
    moved
}
