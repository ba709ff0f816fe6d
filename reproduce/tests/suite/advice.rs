//! Advice names the program as the user started it, and a paper survives a renamed folder.

use std::fs;
use std::os::unix::process::CommandExt as _;
use std::process::Command;

use crate::own_programs::Folder;
use crate::world::{World, assert_same_files, files, repository};

/// The ways to start the program.
const CALLS: [&str; 4] = [
    "just reproduce",
    "cargo reproduce",
    "reproduce",
    "target/release/reproduce",
];

/// Returns a world that looks like a clone.
fn clone() -> World {
    let world = World::new();
    fs::create_dir_all(world.path().join("reproduce/tests/suite")).expect("a new folder");
    fs::write(world.path().join("reproduce/Cargo.toml"), "").expect("a new file");
    world
}

/// Returns all that a command prints if the user starts it with `call`.
fn printed(mut command: Command, call: &str) -> String {
    command.env_remove("CARGO").env_remove("REPRODUCE_CALL");
    match call {
        "just reproduce" => command.env("REPRODUCE_CALL", call),
        "cargo reproduce" => command.env("CARGO", "cargo"),
        _ => command.arg0(call),
    };
    let output = command.output().expect("the program starts");
    String::from_utf8([output.stdout, output.stderr].concat()).expect("UTF-8")
}

#[test]
fn the_remedy_for_a_stale_report_repeats_the_users_command() {
    let world = clone();
    // The cells of size smoke are not the grid of size quick.
    world.quick_report("bn-gd-ols");
    for call in CALLS {
        let text = printed(world.command(&["check", "bn-gd-ols"]), call);
        let remedy = format!("`{call} check bn-gd-ols --fix` regenerates it");
        assert!(text.contains(&remedy), "{text}");
    }
}

#[test]
fn a_paper_in_python_gets_the_users_command_too() {
    for call in CALLS {
        let world = clone();
        for (line, advice) in [
            ("new mine --python", "\nCALL --root mine run"),
            ("--root mine show mine", ": CALL show mine/"),
            ("--root mine open mine", "`CALL run mine --root mine`"),
            ("show mspd/demo/zz", "`CALL show mspd/demo --cells"),
            ("new lion --race optimisers", "\nCALL race lion.py"),
        ] {
            let words: Vec<&str> = line.split(' ').collect();
            let text = printed(world.command(&words), call);
            assert!(text.contains(&advice.replace("CALL", call)), "{text}");
        }
    }
}

#[test]
fn pages_do_not_depend_on_how_the_program_was_started() {
    let pages = CALLS.map(|call| {
        let world = clone();
        let run = ["run", "sgd-max-margin/rates", "--size", "smoke"];
        printed(world.command(&run), call);
        let mut pages = files(&world.path().join("scratch"));
        pages.retain(|name, _| name.contains(".md"));
        pages
    });
    for other in &pages[1..] {
        assert_same_files(&pages[0], other);
    }
}

/// Without `-p`, Cargo looks for the program only in the current folder's package.
#[test]
fn every_alias_names_its_package() {
    let world = World::new();
    world.succeed(&["new", "smallest", "--outside", "mine"]);
    for (root, count) in [(repository(), 3), (world.path().join("mine"), 1)] {
        let text = fs::read_to_string(root.join(".cargo/config.toml")).expect("Cargo's settings");
        let aliases = text.lines().filter(|line| line.contains(" --release "));
        let named = aliases.map(|alias| alias.contains(" -p "));
        assert_eq!(named.collect::<Vec<_>>(), vec![true; count], "{text}");
    }
}

#[test]
fn a_new_paper_keeps_its_slug_in_a_renamed_folder() {
    let world = World::new();
    let table = "method,seed,loss\na,0,1\na,1,2\nb,0,3\nb,1,5\n";
    fs::write(world.path().join("runs.csv"), table).expect("a new file");
    for (slug, options) in [
        ("averaging", &["--python"][..]),
        ("imported", &["--results", "runs.csv"]),
    ] {
        world.succeed(&[&["new", slug], options].concat());
        let copy = format!("{slug}-main");
        fs::rename(world.path().join(slug), world.path().join(&copy)).expect("renamed");
        world.succeed(&["--root", &copy, "show", slug]);
    }
}

#[test]
#[ignore = "needs Python"]
fn a_paper_without_a_slug_is_told_to_set_one_in_a_renamed_folder() {
    let folder = Folder::new();
    let (_, _, errors) = folder.run(&["run"]);
    assert!(!errors.contains("paper.slug"), "{errors}");

    let copy = folder.path().with_file_name("halving-main");
    fs::rename(folder.path(), &copy).expect("renamed");
    let run = |verb: &str| {
        let output = folder.command(&[verb]).current_dir(&copy).output();
        let output = output.expect("the program starts");
        let errors = String::from_utf8(output.stderr).expect("UTF-8");
        (output.status.success(), errors)
    };
    for verb in ["verify", "check", "run"] {
        let (_, errors) = run(verb);
        let remedy = "`paper.slug = \"halving\"`";
        assert!(errors.contains(remedy), "{verb}: {errors}");
        assert!(!errors.contains("rename it"), "{verb}: {errors}");
    }

    let manifest = fs::read_to_string(copy.join("paper.toml")).expect("a manifest");
    let manifest = manifest.replace("[paper]", "[paper]\nslug = \"halving\"");
    fs::write(copy.join("paper.toml"), manifest).expect("written");
    let (is_verified, errors) = run("verify");
    assert!(is_verified && !errors.contains("paper.slug"), "{errors}");
}
