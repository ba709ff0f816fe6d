//! The revision that a build embeds and that a run records.

#[path = "../../files/revision.rs"]
mod revision;

use std::fs;
use std::path::Path;

use harness_testkit::tempfile::tempdir;

use self::revision::{git, head_files};
use crate::world::{World, files, json};

fn commit(root: &Path) {
    git(root, &["add", "--all"]);
    let who = ["-c", "user.name=test", "-c", "user.email=test@localhost"];
    let commit = ["commit", "--allow-empty", "--message", "next"];
    assert_ne!(git(root, &[&who[..], &commit].concat()), "");
}

#[test]
fn the_build_watches_commits_but_not_reports() {
    let folder = tempdir().expect("a folder");
    let root = folder.path();
    git(root, &["init"]);
    commit(root);
    for prepare in [
        &["status"][..],
        &["pack-refs", "--all"],
        &["checkout", "--detach"],
    ] {
        git(root, prepare);
        let watched = head_files(root);
        let contents = || -> Vec<_> {
            let paths = watched.iter();
            paths
                .map(|path| (fs::read(path).ok(), files(path)))
                .collect()
        };
        let before = contents();
        fs::write(root.join("report.csv"), prepare[0]).expect("written");
        git(root, &["status"]);
        assert_eq!(contents(), before, "{prepare:?}");
        commit(root);
        assert_ne!(contents(), before, "{prepare:?}");
    }
}

#[test]
fn what_a_run_writes_does_not_make_the_tree_dirty() {
    let world = World::new();
    let root = world.path();
    git(root, &["init"]);
    commit(root);
    let is_dirty = || {
        world.run(&["run", "lpi-gd", "--size", "smoke", "--quiet"]);
        let provenance = root.join("runs/tables/smoke/lpi-gd/provenance.json");
        json(&fs::read_to_string(provenance).expect("provenance"))["dirty"].clone()
    };
    fs::create_dir(root.join("reports")).expect("a new folder");
    for page in ["README.md", "docs/artifact.md", "reports/README.md"] {
        fs::write(root.join(page), "rewritten").expect("written");
    }
    assert_eq!(is_dirty(), false);
    fs::write(root.join("papers/lpi-gd/new.rs"), "").expect("written");
    assert_eq!(is_dirty(), true);
}
