//! Situations in which the program must name the cause and leave nothing in the way of the next attempt.

use std::fmt::Write as _;
use std::fs;
use std::path::Path;
use std::process::{Command, Output};

use crate::world::{World, files, json, verbs};

/// Runs the program under a `ulimit`.
fn limited(world: &World, limit: &str, line: &str) -> Output {
    let script = format!("ulimit {limit}; exec \"$0\" {line}");
    let mut shell = Command::new("sh");
    shell.args(["-c", &script, env!("CARGO_BIN_EXE_reproduce")]);
    shell.env("XDG_CACHE_HOME", world.path().join("cache"));
    shell.current_dir(world.path()).output().expect("sh runs")
}

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

fn write_lines(world: &World, name: &str, count: usize, line: impl Fn(usize) -> String) {
    let mut text = String::new();
    (0..count).for_each(|index| writeln!(text, "{}", line(index)).expect("a string"));
    fs::write(world.path().join(name), text).expect("a file");
}

#[test]
#[cfg(target_os = "linux")]
fn a_table_that_does_not_fit_in_memory_is_named_with_its_size() {
    let world = World::new();
    write_lines(&world, "wide.svm", 5000, |row| {
        format!("{} {}:1", row % 2, 6 * (row + 1))
    });
    let line = "run sparsified-sgd/stationary --size smoke --jobs 1 --data breast-cancer=wide.svm";
    let output = limited(&world, "-v 1000000", line);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(2), "{errors}");
    assert!(
        errors.contains("`wide.svm`") && errors.contains("1.2 GB of memory"),
        "{errors}"
    );
}

#[test]
#[cfg(target_os = "linux")]
fn a_failed_allocation_is_an_error() {
    let world = World::new();
    let line = "run sparsified-sgd/text-few --size smoke --jobs 1 --set terms=1000000 --set documents=1000000";
    let output = limited(&world, "-v 400000", line);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(1), "{errors}");
    assert!(errors.contains("for lack of memory"), "{errors}");
}

#[test]
fn a_full_disk_does_not_block_the_next_attempt() {
    let world = World::new();
    world.succeed(&words("run sgd-max-margin --size smoke --quiet"));
    world.succeed(&words("new first --python"));
    let formats = ["parquet", "csv", "json", "latex", "junit", "ro-crate"];
    let exports = formats.map(|format| {
        let line = format!("export sgd-max-margin --size smoke --format {format} {format}/out");
        (line, format)
    });
    let others = [
        ("new second --python", "second"),
        ("new third --race compression", "third.py"),
        ("new fourth --outside fourth", "fourth"),
    ];
    let others = others.map(|(line, path)| (line.to_owned(), path));
    for (line, path) in exports.into_iter().chain(others) {
        let output = limited(&world, "-f 1", &line);
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(errors.contains("File too large"), "{line}: {errors}");
        assert!(!world.path().join(path).exists(), "{line}");
        world.succeed(&words(&line));
    }
}

#[test]
fn the_first_message_about_a_network_gives_the_limit_on_nodes() {
    let world = World::new();
    let path = |node| format!("{node} {}", node + 1);
    write_lines(&world, "path.txt", 1500, path);
    write_lines(&world, "loop.txt", 1500, |node| {
        if node < 1499 {
            path(node)
        } else {
            "3 3".to_owned()
        }
    });
    for file in ["path.txt", "loop.txt"] {
        let line = format!("run mspd/stronger-rival --size smoke --plan --set graph=file:{file}");
        let errors = world.fail(2, &words(&line));
        assert!(errors.contains("an integer from 2 to 1024"), "{errors}");
    }
}

#[test]
fn a_comparison_is_judged_at_the_value_that_it_names() {
    let world = World::new();
    let claim = |percent: &str| {
        let line = format!(
            "run sparsified-sgd/digits-methods --size smoke --json --set percent={percent}"
        );
        let reply = json(&world.succeed(&words(&line)));
        let mut claims = reply["papers"][0]["claims"]
            .as_array()
            .expect("claims")
            .iter();
        claims
            .find(|claim| claim["id"] == "C2")
            .expect("C2")
            .clone()
    };
    assert_ne!(claim("0.1,1")["verdict"], "untested");
    assert_eq!(claim("0.1,2")["reason"], "no cell has percent = 1");
}

#[test]
fn help_is_grouped_and_takes_a_command() {
    let world = World::new();
    let help = world.succeed(&["help"]);
    assert_eq!(help, world.succeed(&["--help"]));
    let first: Vec<&str> = verbs(&help).take(6).collect();
    assert_eq!(first, ["run", "race", "list", "search", "open", "export"]);
    assert!(
        world
            .succeed(&words("help data fetch"))
            .contains("Usage: reproduce data fetch")
    );
    assert!(world.fail(2, &words("help rase")).contains("race"));
}

#[test]
fn hints_use_the_words_of_the_pages() {
    let world = World::new();
    let shown = world.succeed(&words("show sparsified-sgd/text-few --size full"));
    assert!(
        shown.contains("allowed: `generated`") && !shown.contains("`?`"),
        "{shown}"
    );
    let errors = world.fail(2, &words("show sparsified-sgd/text-few/zz --size full"));
    assert!(
        errors.contains("--size full") && !errors.contains("paper"),
        "{errors}"
    );
}

#[test]
fn search_lists_partial_matches_with_the_rarest_word_first() {
    let output = World::new().run(&words("search gradient Alistarh zzzzzz --json"));
    let reply = json(&String::from_utf8_lossy(&output.stdout));
    assert_eq!(output.status.code(), Some(1));
    assert!(reply["papers"][0].is_null());
    assert_eq!(reply["partial"][0]["slug"], "sparsified-sgd");
}

#[test]
fn every_link_of_the_unpacked_release_leads_to_a_file() {
    let (world, empty) = (
        World::new(),
        harness_testkit::tempfile::tempdir().expect("a folder"),
    );
    let listed = world.command(&["list"]).current_dir(empty.path()).output();
    assert!(listed.expect("it starts").status.success());
    let cache = world.path().join("cache");
    let (mut checked, mut broken) = (0, Vec::new());
    for (name, bytes) in files(&cache) {
        if Path::new(&name).extension() != Some("md".as_ref()) {
            continue;
        }
        let text = String::from_utf8_lossy(&bytes);
        let text: String = text.split('`').step_by(2).collect();
        let links = ["](", " src=\"", " href=\""].map(|start| text.split(start).skip(1));
        for link in links
            .into_iter()
            .flatten()
            .filter_map(|rest| rest.split([')', '"', '#', ' ']).next())
        {
            checked += 1;
            if !link.contains(':') && !cache.join(&name).with_file_name(link).exists() {
                broken.push(format!("{name}: {link}"));
            }
        }
    }
    assert!(checked > 1000 && broken.is_empty(), "{checked}: {broken:?}");
}
