//! Runs each subcommand once, as the README shows it.

use std::path::Path;

use crate::world::{World, assert_same_files, files, json, verbs};

const SLUG: &str = "sgd-max-margin";

#[test]
fn show_prints_the_command_that_runs_one_cell() {
    let world = World::new();
    let listed = json(&world.succeed(&["show", SLUG, "--cells", "--size", "smoke", "--json"]));
    let cell = &listed["cells"][0];
    let (experiment, identity) = (
        cell["experiment"].as_str().expect("a name"),
        cell["identity"].as_str().expect("digits"),
    );
    let shown = world.succeed(&[
        "show",
        &format!("{SLUG}/{experiment}/{}", &identity[..12]),
        "--size",
        "smoke",
    ]);
    let command = shown.lines().last().expect("a last line").trim();
    let arguments: Vec<&str> = command.split(' ').skip(2).collect();
    assert!(command.starts_with("cargo reproduce run "), "{command}");
    let first = world.succeed(&arguments);
    assert!(first.contains("Done"), "{first}");
    assert_eq!(first, world.succeed(&arguments), "from the store");
}

#[test]
fn a_stored_cell_is_drawn() {
    let world = World::new();
    let listed = json(&world.succeed(&["show", SLUG, "--cells", "--size", "smoke", "--json"]));
    let cells = listed["cells"].as_array().expect("cells").iter();
    let cell = cells.clone().find(|cell| cell["experiment"] == "rates");
    let identity = cell.expect("there is one")["identity"]
        .as_str()
        .expect("digits");
    let target = format!("{SLUG}/rates/{identity}");
    let draw = ["show", &target, "--size", "smoke", "--plot"];
    let missing = world.fail(2, &draw);
    assert!(
        missing.contains("not cached: 1 cell; run `cargo reproduce run"),
        "{missing}"
    );
    world.succeed(&["run", SLUG, "--size", "smoke", "--cell", identity]);
    let drawn = world.succeed(&draw);
    assert!(drawn.contains("loss: ") && drawn.contains('█'), "{drawn}");
}

#[test]
fn open_shows_a_papers_page() {
    let world = World::new();
    let missing = world.fail(2, &["open", SLUG]);
    assert!(missing.contains("there is no report yet"), "{missing}");
    world.quick_report(SLUG);
    world.succeed(&["report", SLUG]);
    let open = |browser: &str| {
        let mut command = world.command(&["open", SLUG]);
        let output = command.env("BROWSER", browser).output();
        String::from_utf8(output.expect("it starts").stdout).expect("UTF-8")
    };
    let printed = open("echo");
    let page = printed.lines().last().expect("the browser's line");
    assert!(
        page.ends_with("index.html") && Path::new(page).is_file(),
        "{page}"
    );
    assert_eq!(open("no-such-browser"), format!("opening {page}\n"));
    let rates = format!("{SLUG}/rates");
    let told = world.succeed(&["run", &rates, "--size", "smoke", "--name", "mine"]);
    let report = told
        .lines()
        .last()
        .and_then(|line| Some(line.split_once("Report: ")?.1));
    assert!(
        report.is_some_and(|page| Path::new(page).is_file()),
        "{told}"
    );
    let mut command = world.command(&["open", "mine", "--quiet"]);
    let output = command.env("BROWSER", "echo").output().expect("it starts");
    let page = String::from_utf8(output.stdout).expect("UTF-8");
    assert!(
        page.contains("/variant-mine/") && Path::new(page.trim()).is_file(),
        "{page}"
    );
}

#[test]
fn explain_names_what_is_new() {
    let world = World::new();
    let nothing = world.succeed(&["explain", SLUG, "--size", "smoke"]);
    assert!(nothing.contains("no cell of this experiment is cached"));
    world.run(&["run", SLUG, "--size", "smoke", "--quiet"]);
    let all = world.succeed(&["explain", SLUG, "--size", "smoke"]);
    assert!(all.contains(" 0 to run"), "{all}");
    world.succeed(&["clean", "adagrad-norm"]);
    let all = world.succeed(&["explain", SLUG, "--size", "smoke"]);
    assert!(all.contains(" 0 to run"), "{all}");
    world.succeed(&["clean"]);
    let nothing = world.succeed(&["explain", SLUG, "--size", "smoke"]);
    assert!(nothing.contains("no cell of this experiment is cached"));
}

#[test]
fn jobs_and_interruptions_do_not_change_a_byte() {
    let world = World::new();
    // Each paper alone gives the same cells on any number of threads: see `every_paper_conforms`.
    let papers = ["adagrad-norm", SLUG];
    for jobs in ["1", "2", "4"] {
        let (store, out) = (format!("store-{jobs}"), format!("out-{jobs}"));
        let folder_args = ["--jobs", jobs, "--store", &store, "--out", &out];
        let run = ["run", "--size", "smoke", "--quiet"];
        world.run(&[&run[..], &folder_args, &papers].concat());
    }
    let one = files(&world.path().join("out-1"));
    assert_same_files(&one, &files(&world.path().join("out-2")));
    assert_same_files(&one, &files(&world.path().join("out-4")));
    // A subset first, then the rest.
    let experiment = ["--size", "smoke", "--quiet", "--store", "store-5", "--out"];
    let with = |first: &[&str], out: &str| {
        let mut arguments = first.to_vec();
        arguments.extend(experiment);
        arguments.push(out);
        world.run(&arguments);
    };
    with(&["run", SLUG, "--experiment", "rates"], "part");
    with(&[&["run"], &papers[..]].concat(), "out-5");
    assert_same_files(&one, &files(&world.path().join("out-5")));
}

#[test]
fn variants_never_reach_the_committed_reports() {
    let world = World::new();
    world.run(&["run", SLUG, "--size", "smoke", "--quiet", "--seed", "7"]);
    assert!(!world.path().join("reports").exists());
    let claim = ["run", SLUG, "--size", "smoke", "--claim", "C2", "--json"];
    let value = json(&String::from_utf8_lossy(&world.run(&claim).stdout));
    let folder = value["reports"].as_str().expect("a folder");
    let claims = files(&Path::new(folder).join(SLUG));
    let claims = String::from_utf8_lossy(&claims["claims.csv"]).into_owned();
    assert!(claims.lines().skip(1).all(|line| line.starts_with("C2,")));
}

#[test]
fn every_subcommand_has_an_example_and_completion() {
    let world = World::new();
    let completions = world.succeed(&["completions", "bash"]);
    let help = world.succeed(&["--help"]);
    assert!(verbs(&help).count() > 20, "{help}");
    for verb in verbs(&help) {
        let own = world.succeed(&[verb, "--help"]);
        assert!(own.contains("Example"), "{verb} has no example");
        assert!(completions.contains(verb), "{verb}");
    }
}
