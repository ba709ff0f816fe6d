//! Tests of the committed tree: the paper registry, links and folder layout.

use std::fs;

use crate::untracked::quick_pages;
use crate::world::{World, files, json, repository, slugs, verbs};

#[test]
fn the_registry_is_the_sorted_list_of_folders() {
    let listed = json(&World::new().succeed(&["list", "--json"]));
    let listed: Vec<&str> = listed["papers"]
        .as_array()
        .expect("a list")
        .iter()
        .map(|paper| paper["slug"].as_str().expect("a slug"))
        .collect();
    assert_eq!(listed, slugs());
}

#[test]
fn the_index_of_folders_lists_every_paper_and_the_core_first() {
    let page = fs::read_to_string(repository().join("papers/README.md")).expect("a page");
    let rows = page.lines().filter_map(|line| line.strip_prefix("| ["));
    let mut listed: Vec<&str> = rows.filter_map(|row| row.split(']').next()).collect();
    let core = [
        "mspd",
        "sparsified-sgd",
        "lpi-gd",
        "sgd-max-margin",
        "resnet-scaling",
    ];
    assert_eq!(listed[..5], core);
    listed.sort_unstable();
    assert_eq!(listed, slugs());
}

#[test]
fn links_in_written_pages_lead_somewhere() {
    let root = repository();
    let pages = [
        "README.md",
        "ARCHITECTURE.md",
        "CHANGELOG.md",
        "CONTRIBUTING.md",
        ".ci/README.md",
        "harness/README.md",
        "harness/cluster/README.md",
        "harness/commands/README.md",
        "harness/performance/README.md",
        "harness/project/README.md",
        "harness/race/README.md",
        "harness/race/plugin/README.md",
        "harness/scheduler/README.md",
        "harness/study/README.md",
        "harness/study/plugin/README.md",
        "harness/study/report/README.md",
        "papers/README.md",
        "datasets/README.md",
        "races/README.md",
        "examples/README.md",
        "examples/races/README.md",
        "examples/python-paper/README.md",
        "reports/README.md",
    ];
    let manual = files(&root.join("docs")).into_keys();
    let manual = manual.map(|name| format!("docs/{name}"));
    for page in manual.chain(pages.map(str::to_owned)) {
        let path = root.join(&page);
        let text = fs::read_to_string(&path).unwrap_or_else(|error| panic!("{page}: {error}"));
        for target in text
            .split("](")
            .skip(1)
            .filter_map(|rest| rest.split(')').next())
        {
            // A title may follow.
            let file = target.split(['#', ' ']).next().unwrap_or_default();
            if file.is_empty() || file.contains("://") {
                continue;
            }
            let linked = path.parent().expect("a folder").join(file);
            assert!(
                linked.exists(),
                "{page} links to {target}, which is not there"
            );
        }
    }
}

#[test]
fn the_worked_example_of_the_methodology_quotes_the_committed_report() {
    let read = |path: &str| fs::read_to_string(repository().join(path)).expect("a page");
    let manual = read("docs/methodology.md");
    let row = manual
        .lines()
        .find(|line| line.starts_with("| fall of the loss"));
    let page = quick_pages("sgd-max-margin")("claims/C1.md");
    assert!(page.contains(row.expect("the example has a row")));
}

#[test]
fn every_page_offers_a_valid_sweep_that_needs_no_download() {
    let world = World::new();
    let mut sweeps = 0;
    for slug in slugs() {
        let path = repository().join(format!("reports/paper/{slug}/README.md"));
        // A new paper may have no full-size report yet.
        let Ok(page) = fs::read_to_string(path) else {
            continue;
        };
        let commands = page
            .lines()
            .filter_map(|line| line.strip_prefix("just reproduce "));
        for sweep in commands.filter(|command| command.contains(" --set ")) {
            let mut words: Vec<&str> = sweep.split_whitespace().collect();
            words.push("--plan");
            let warnings = world.fail(0, &words);
            assert!(!warnings.contains("data fetch"), "{sweep}: {warnings}");
            sweeps += 1;
        }
    }
    assert!(sweeps >= 30, "only {sweeps} sweeps were found");
}

/// Placeholders for the reader's own names. Commands that contain one are only parsed.
const MADE_UP: [&str; 4] = ["my-paper", "mine.toml", "mine.csv", "3f2a91c0d4e5"];

#[test]
fn printed_commands_work() {
    let world = World::new();
    // Read while the command line is parsed.
    fs::write(world.path().join("mine.toml"), "").expect("a file");
    let pages = [
        "README.md",
        "CONTRIBUTING.md",
        "datasets/README.md",
        "docs/artifact.md",
        "docs/benchmarking.md",
        "docs/cluster.md",
        "docs/tables.md",
        "docs/workers.md",
        "harness/cluster/README.md",
        "harness/commands/README.md",
        "harness/performance/README.md",
        ".ci/README.md",
    ];
    let pages = pages.map(|page| fs::read_to_string(repository().join(page)).expect("a page"));
    let help = world.succeed(&["--help"]);
    let of_verbs = verbs(&help).map(|verb| world.succeed(&[verb, "--help"]));
    let mut tried = 0;
    for text in pages.into_iter().chain(of_verbs).chain([help.clone()]) {
        let text = text.replace("cargo reproduce-core", "cargo reproduce core");
        let text = text.replace("just reproduce", "cargo reproduce");
        for rest in text.split("cargo reproduce").skip(1) {
            let command = rest
                .split(['`', '#', '\n', ')', '>', '\''])
                .next()
                .unwrap_or_default();
            // In help text, a description follows the command.
            let command = command.split("  ").next().unwrap_or_default();
            let command = command.replace('"', "");
            let mut words: Vec<&str> = command.split_whitespace().collect();
            if command.contains(['<', '…']) || words.contains(&"NAME") || command.contains("PAPER")
            {
                continue;
            }
            // The remaining arguments belong to another program.
            words.truncate(
                words
                    .iter()
                    .position(|word| *word == "--")
                    .unwrap_or(words.len()),
            );
            let is_made_up = MADE_UP.iter().any(|name| command.contains(name));
            match words.first().copied() {
                None => words.extend(["run", "--plan"]),
                Some("run") if !is_made_up => {
                    words.retain(|word| *word != "--plan");
                    words.push("--plan");
                }
                Some("list" | "show" | "explain") if !is_made_up => {}
                // Too slow to run, so only check that it parses.
                Some(_) => words.push("--help"),
            }
            world.succeed(&words);
            tried += 1;
        }
    }
    assert!(tried > 40, "only {tried} commands were tried");
}

#[test]
fn nothing_that_is_published_needs_what_github_omits() {
    let read = |name: &str| fs::read_to_string(repository().join(name)).expect("a file");
    assert!(read(".github/workflows/ci.yml").contains("include-hidden-files: true"));

    for folder in ["examples", "papers", "races", "docs"] {
        for (name, bytes) in files(&repository().join(folder)) {
            let has_macro = String::from_utf8_lossy(&bytes).contains("\\operatorname");
            assert!(!has_macro, "GitHub forbids a macro in {folder}/{name}");
        }
    }
}
