//! The pages of papers, and the selection of the core papers.

use std::fs;

use crate::own_programs::Folder;
use crate::world::{World, json};

#[test]
fn report_shows_the_example_and_keeps_a_users_own_page() {
    let world = World::new();
    let report = world.quick_report("mspd");
    fs::write(world.path().join("papers/mspd/EXAMPLE.md"), "Call it.\n").expect("a file");
    world.succeed(&["report", "mspd"]);
    let page = fs::read_to_string(report.join("evidence.md")).expect("a page");
    assert!(page.contains("## Use the method\n\nCall it.\n"), "{page}");

    let claims = world.path().join("reports/claims.md");
    let table = fs::read_to_string(&claims).expect("a page");
    assert!(table.contains("](quick/mspd/claims/"), "{table}");
    fs::write(&claims, "My notes.").expect("a file");
    world.succeed(&["report", "mspd"]);
    assert_eq!(fs::read_to_string(&claims).expect("a page"), "My notes.");
}

#[test]
fn report_maintains_the_table_of_claims_only_where_it_exists() {
    let world = World::new();
    world.quick_report("mspd");
    let table = world.path().join("reports/claims.parquet");
    world.succeed(&["report", "mspd"]);
    assert!(!table.exists());

    fs::write(&table, "").expect("a file");
    let output = world.run(&["report", "mspd", "--check"]);
    assert_eq!(output.status.code(), Some(1));
    world.succeed(&["report", "mspd"]);
    world.succeed(&["report", "mspd", "--check"]);

    // Another version of polars has another name in the footer.
    let mut bytes = fs::read(&table).expect("a table");
    let writer = bytes.windows(6).rposition(|word| word == b"Polars");
    bytes[writer.expect("the writer's name")] = b'Q';
    fs::write(&table, &bytes).expect("a file");
    world.succeed(&["report", "mspd", "--check"]);

    world.edit_manifest("mspd", "kind = \"finding\"", "kind = \"self-test\"");
    world.run(&["report", "mspd"]);
    assert!(fs::read(&table).expect("a table") != bytes);
}

const EXPLAINED: &str = r#"
pseudocode = "x ← x / 2"
limits = "The rest is 2^−10 of the start."
answers.holds = { claims = "C1", says = "It does." }
answers.gain = { claims = "C1", says = "Much." }
answers.use = { claims = "C1", says = "Always." }

[[statement]]
says = "Halving converges."
central = true
claims = "C1"
setting = "authors"
published = "0.001"
measured = "{C1.rest[start=1]}"

[[statement]]
says = "It is optimal."
untested = "no lower bound is known"

[[published]]
what = "Rest of 1"
source = "Table 1"
value = "0.001"
ours = "{C1.rest[start=1]}"
within = [0.0008, 0.0012]

[[published]]
what = "Rest of 2"
source = "Table 1"
value = "0.001"
ours = "{C1.rest[start=2]}"
within = [0.0008, 0.0012]

[worker]"#;

#[test]
#[ignore = "needs Python"]
fn the_page_and_the_terminal_show_the_same_statements() {
    let folder = Folder::new();
    let read = |name: &str| fs::read_to_string(folder.path().join(name)).expect("a file");
    let plain = read("paper.toml");
    folder.write("paper.toml", &plain.replace("[worker]", EXPLAINED));
    let (terminal, page) = (
        folder.succeed(&["run"]),
        read("reports/quick/halving/README.md"),
    );
    let evidence = "reports/quick/halving/evidence.md";
    for text in [
        "1 of 2 statements held, 1 not tested",
        "in the authors’ setting",
    ] {
        assert!(
            read(evidence).contains(text) && !page.contains(text),
            "{text}\n{page}"
        );
        assert!(terminal.contains(text), "{text}\n{terminal}");
    }
    for text in [
        "Halving converges",
        "no lower bound is known",
        "This smaller run matched 1 of the 2 published numbers that we compared",
    ] {
        assert!(
            terminal.contains(text) && page.contains(text),
            "{text}\n{terminal}\n{page}"
        );
    }
    assert!(
        page.contains("```text\nx ← x / 2\n```") && page.contains("2<sup>−10</sup>"),
        "{page}"
    );
    for text in [&page, &read(evidence)] {
        assert!(text.contains("](claims/C1.md)"), "{text}");
    }
    let conclusion = json(&read("reports/quick/halving/conclusion.json"));
    assert_eq!(conclusion["statements"][1]["result"], "not tested");

    folder.write("paper.toml", &plain);
    folder.succeed(&["run"]);
    assert!(!folder.path().join(evidence).exists());
}

#[test]
fn core_runs_the_five_core_papers() {
    let text = World::new().succeed(&["core", "--size", "smoke", "--verbose"]);
    let pages = text
        .lines()
        .filter_map(|line| line.strip_suffix("/README.md"));
    let slugs: Vec<&str> = pages
        .filter_map(|folder| folder.rsplit('/').next())
        .collect();
    assert_eq!(
        slugs,
        [
            "mspd",
            "sparsified-sgd",
            "lpi-gd",
            "sgd-max-margin",
            "resnet-scaling"
        ]
    );
}

#[test]
#[ignore = "needs Python"]
fn a_paper_called_core_wins() {
    let folder = Folder::new();
    let (code, _, errors) = folder.run(&["core"]);
    assert!(
        code == Some(2) && errors.contains("no core papers"),
        "{errors}"
    );
    let manifest = fs::read_to_string(folder.path().join("paper.toml")).expect("a manifest");
    folder.write(
        "paper.toml",
        &manifest.replace("[paper]", "[paper]\nslug = \"core\""),
    );
    let run = json(&folder.succeed(&["core", "--json"]));
    assert_eq!(run["papers"][0]["paper"], "core");
}
