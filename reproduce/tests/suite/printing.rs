//! Tests of terminal output, including unwritable streams.

use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt as _;
use std::process::{Command, Stdio};

use crate::own_programs::Folder;
use crate::world::{World, json};

const SLUG: &str = "sgd-max-margin";

#[test]
fn a_closed_pipe_does_not_panic() {
    let world = World::new();
    for arguments in [
        &["completions", "bash"][..],
        &["list"],
        &["show", SLUG, "--json"],
    ] {
        let mut child = world
            .command(arguments)
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .expect("the binary starts");
        drop(child.stdout.take());
        let output = child.wait_with_output().expect("it ends");
        let errors = String::from_utf8_lossy(&output.stderr);
        assert_eq!(
            (output.status.code(), &*errors),
            (Some(0), ""),
            "{arguments:?}"
        );
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn an_output_error_is_reported() {
    let world = World::new();
    let full = fs::File::options().write(true).open("/dev/full");
    let mut command = world.command(&["list"]);
    let output = command.stdout(full.expect("it is there")).output();
    let output = output.expect("the binary starts");
    let errors = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(1), "{errors}");
    assert!(
        errors.starts_with("error: cannot write to standard output: No space"),
        "{errors}"
    );
}

#[test]
fn a_non_utf8_path_does_not_panic() {
    let world = World::new();
    let mut command = world.command(&["run", SLUG, "--size", "smoke", "--json", "--out"]);
    let output = command.arg(OsStr::from_bytes(b"out-\xff")).output();
    let output = output.expect("the binary starts");
    assert_ne!(output.status.code(), Some(101));
    let value = json(&String::from_utf8(output.stdout).expect("UTF-8"));
    assert_eq!(value["reports"], "out-\u{fffd}");
}

#[test]
fn json_is_one_document() {
    let world = World::new();
    world.run(&["run", SLUG, "--size", "smoke", "--quiet"]);
    let run = ["run", SLUG, "--size", "smoke", "--json", "--cell", "1"];
    let cells = json(&world.succeed(&run))["cells"].as_array().map(Vec::len);
    assert!(cells > Some(1), "{cells:?} cells begin with 1");
    let run = ["run", SLUG, "--size", "smoke", "--json", "--cell", "1,2"];
    let more = json(&world.succeed(&run))["cells"].as_array().map(Vec::len);
    assert!(more > cells, "{more:?} cells begin with 1 or 2");
    let checked = json(&String::from_utf8_lossy(
        &world.run(&["check", "--json"]).stdout,
    ));
    assert!(
        !checked["problems"]
            .as_array()
            .expect("no reports yet")
            .is_empty()
    );
    assert_eq!(json(&world.succeed(&["clean", "--json"]))["kept"], 0);
    let explained = world.succeed(&["explain", SLUG, "--size", "smoke", "--json"]);
    assert_eq!(json(&explained)["stored"], 0);
    world.run(&[
        "run", SLUG, "--size", "smoke", "--quiet", "--store", "other",
    ]);
    let merged = json(&world.succeed(&["merge", "other", "--json"]));
    assert!(merged["merged"][0]["taken"].as_u64() > Some(0), "{merged}");
    let seeds = [
        "stability",
        SLUG,
        "--size",
        "smoke",
        "--seeds",
        "1",
        "--json",
    ];
    assert_eq!(json(&world.succeed(&seeds))["size"], "smoke");
}

#[test]
fn check_says_which_verdicts_were_not_tried_under_other_seeds() {
    let world = World::new();
    let told = world.run(&["check", SLUG]);
    let told = String::from_utf8_lossy(&told.stdout).into_owned();
    assert!(
        told.contains(&format!("`cargo reproduce stability {SLUG}`")),
        "{told}"
    );
    let folder = world.path().join("reports/stability/quick");
    fs::create_dir_all(&folder).expect("a writable folder");
    let table = "cells,seed,claim,test,group,values\nof-others,0,C1,t,,1\n";
    fs::write(folder.join(format!("{SLUG}.csv")), table).expect("a writable folder");
    let errors = world.fail(1, &["check", SLUG]);
    assert!(
        errors.contains(&format!("quick/{SLUG}.csv is out of date")),
        "{errors}"
    );
}

#[test]
fn an_error_is_printed_once() {
    let world = World::new();
    world.edit_manifest(SLUG, "schema = 2", "schema = 2\nshcema = 1");
    // What is not printed is not checked.
    world.succeed(&["list"]);
    let errors = world.fail(2, &["list", SLUG]);
    assert!(
        errors.starts_with("error") && !errors.contains("error: error"),
        "{errors}"
    );
    let world = World::new();
    fs::create_dir_all(world.path().join("reports/quick").join(SLUG)).expect("a new folder");
    let errors = world.fail(1, &["report", SLUG]);
    assert_eq!(errors.matches("No such file").count(), 1, "{errors}");
}

#[test]
fn control_characters_from_files_do_not_reach_the_terminal() {
    let world = World::new();
    let meta = world.path().join("datasets/iris/meta.toml");
    let text = fs::read_to_string(&meta).expect("it is there");
    let title = text
        .lines()
        .find(|line| line.starts_with("title"))
        .expect("a title");
    let text = text.replace(title, "title = \"a\\u001b[2Jb\"");
    fs::write(&meta, text).expect("written");
    let listed = world.succeed(&["data", "list"]);
    assert!(
        listed.contains("a\u{fffd}[2Jb") && !listed.contains('\u{1b}'),
        "{listed}"
    );
}

#[test]
fn another_repository_says_nothing_of_this_tree() {
    let world = World::new();
    let here = crate::world::repository();
    let mut command = world.command(&["run", SLUG, "--size", "smoke", "--quiet"]);
    command
        .env("GIT_DIR", here.join(".git"))
        .env("GIT_WORK_TREE", here);
    command.output().expect("the binary starts");
    let path = world
        .path()
        .join("runs/tables/smoke")
        .join(SLUG)
        .join("provenance.json");
    let provenance = json(&fs::read_to_string(path).expect("a provenance"));
    assert_eq!(provenance["revision"], "");
    assert_eq!(provenance["dirty"], true, "unknown is not clean");
}

#[test]
fn a_repository_starts_no_program_of_its_own() {
    let world = World::new();
    let started = world.path().join("started");
    let monitor = format!("touch {}; false", started.display());
    let git = |arguments: &[&str]| {
        let mut command = Command::new("git");
        command.args(["-c", "user.name=test", "-c", "user.email=test@localhost"]);
        let output = command.current_dir(world.path()).args(arguments).output();
        assert!(
            output.expect("git starts").status.success(),
            "{arguments:?}"
        );
    };
    git(&["init", "--quiet"]);
    git(&["add", "README.md"]);
    git(&["commit", "--quiet", "--message", "one"]);
    git(&["config", "core.fsmonitor", &monitor]);
    git(&["status", "--short"]);
    fs::remove_file(&started).expect("a plain `git status` starts it");
    world.run(&["run", SLUG, "--size", "smoke", "--quiet"]);
    assert!(!started.exists());
}

#[test]
fn one_bad_dataset_hides_no_other() {
    let world = World::new();
    fs::write(world.path().join("datasets/wine/meta.toml"), "nonsense").expect("written");
    let output = world.run(&["data", "list"]);
    assert_eq!(output.status.code(), Some(1));
    let listed = String::from_utf8_lossy(&output.stdout);
    assert!(
        listed.contains("iris") && listed.contains("wine"),
        "{listed}"
    );
}

#[test]
fn colours_follow_the_environment() {
    let world = World::new();
    let is_coloured = |variables: &[(&str, &str)]| {
        let mut command = world.command(&["run", SLUG, "--size", "smoke", "-v"]);
        for name in ["NO_COLOR", "CLICOLOR", "CLICOLOR_FORCE"] {
            command.env_remove(name);
        }
        let output = command.envs(variables.iter().copied()).output();
        output.expect("the binary starts").stdout.contains(&0x1b)
    };
    let force = ("CLICOLOR_FORCE", "1");
    assert!(is_coloured(&[force]));
    assert!(is_coloured(&[force, ("NO_COLOR", "")]));
    assert!(!is_coloured(&[force, ("NO_COLOR", "1")]));
    assert!(!is_coloured(&[("CLICOLOR_FORCE", "")]));
    assert!(!is_coloured(&[("CLICOLOR_FORCE", "0")]));
    assert!(!is_coloured(&[]));
}

#[test]
#[ignore = "needs Python"]
fn a_number_that_misses_its_bound_is_told_apart_from_it() {
    let folder = Folder::new();
    let program = folder.path().join("experiment.py");
    let text = fs::read_to_string(&program).expect("a program");
    fs::write(program, text.replace("rest=rest", "rest=0.01000004")).expect("written");
    let (_, told, _) = folder.run(&["run", "--size", "smoke", "--verbose"]);
    assert!(
        told.contains("0.01000004. Passes if at most 0.01"),
        "{told}"
    );
}
