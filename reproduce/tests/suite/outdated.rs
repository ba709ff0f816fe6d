//! A program that is started directly in a clone whose sources have changed since it was built.

use std::fs;
use std::os::unix::fs::symlink;

use crate::world::{World, copy_folder, repository};

const SOURCE: &str = "reproduce/src/off_grid.rs";

/// Returns a repository with all sources of the program, of which those in `reproduce/src` are copies.
fn clone() -> World {
    let world = World::new();
    copy_folder(
        &repository().join("reproduce/src"),
        &world.path().join("reproduce/src"),
    );
    fs::remove_dir_all(world.path().join("papers")).expect("removed");
    for folder in ["", "reproduce"] {
        let entries = repository().join(folder).read_dir().expect("a folder");
        for entry in entries.flatten() {
            let link = world.path().join(folder).join(entry.file_name());
            let is_output = ["reports", "runs", "scratch", ".git"]
                .iter()
                .any(|name| link.ends_with(name));
            if !is_output && !link.exists() {
                symlink(entry.path(), link).expect("a link");
            }
        }
    }
    world
}

#[test]
fn an_outdated_program_neither_computes_nor_checks_results() {
    let world = clone();
    world.succeed(&["run", "swalp", "--plan"]);

    fs::write(world.path().join(SOURCE), "// Edited.\n").expect("a copy");
    for line in ["verify", "check --strict", "report --check", "swalp --plan"] {
        let errors = world.fail(1, &line.split(' ').collect::<Vec<_>>());
        assert!(errors.contains(&format!("{SOURCE} differs")), "{errors}");
        assert!(errors.contains("`cargo reproduce`"), "{errors}");
    }
    world.succeed(&["list", "swalp"]);

    // Permissions would not stop root, but no user can read a folder as a file.
    fs::remove_file(world.path().join(SOURCE)).expect("removed");
    fs::create_dir(world.path().join(SOURCE)).expect("a new folder");
    let errors = world.fail(1, &["verify"]);
    assert!(
        errors.contains("cannot read") && errors.contains(SOURCE),
        "{errors}"
    );
    assert!(!errors.contains("differs"), "{errors}");
}

#[test]
fn the_workspace_of_another_program_is_no_reason_to_refuse() {
    let world = World::new();
    copy_folder(
        &repository().join("reproduce/src"),
        &world.path().join("reproduce/src"),
    );
    fs::write(world.path().join("reproduce/Cargo.toml"), "").expect("a new file");
    world.succeed(&["run", "swalp", "--plan"]);
}
