//! `show` and an experiment's page name the file that implements it.

use std::fs;

use harness_testkit::tempfile::tempdir;

use crate::world::{World, copy_folder, json, repository};

#[test]
fn a_page_and_show_name_the_file_if_the_sources_are_there() {
    let world = World::new();
    let file = "papers/sgd-max-margin/src/experiments/stochastic.rs";
    let show = ["show", "sgd-max-margin/rates"];
    assert!(!world.succeed(&show).contains("source file"));

    let sources = "papers/sgd-max-margin/src";
    copy_folder(&repository().join(sources), &world.path().join(sources));
    let shown = world.succeed(&show);
    assert!(shown.contains(&format!("source file: {file}\n")), "{shown}");

    let report = world.quick_report("sgd-max-margin");
    world.succeed(&["report", "sgd-max-margin", "--size", "quick"]);
    let page = fs::read_to_string(report.join("experiments/rates.md")).expect("a page");
    let link = format!("source file: [`{file}`](../../../../{file})\n");
    assert!(page.contains(&link), "{page}");
}

#[test]
fn an_installed_program_has_the_file_of_a_clone() {
    let (world, empty) = (World::new(), tempdir().expect("a folder"));
    for (experiment, file) in [
        ("mspd/journal", "papers/mspd/src/experiments/reaching.rs"),
        ("mspd/demo", "papers/mspd/src/experiments/demo.rs"),
    ] {
        for folder in [&repository(), empty.path()] {
            let mut show = world.command(&["show", experiment, "--json"]);
            let output = show.current_dir(folder).output().expect("it starts");
            let shown = json(&String::from_utf8_lossy(&output.stdout));
            assert_eq!(shown["source_file"], file);
        }
    }
}
