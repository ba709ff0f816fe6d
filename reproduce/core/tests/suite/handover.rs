//! Tests that this program answers only where the whole one would give the same answer.

use std::process::Command;

use harness_project::{BuildFacts, Config, Project};

use crate::PAPERS;
use crate::workspace::{Workspace, repository};

/// Returns what the program prints if the launcher started it. The stand-in for the launcher prints its arguments.
fn launched(workspace: &Workspace, line: &str) -> String {
    workspace.write("reproduce/launch", "echo \"launch $*\"");
    let mut command = workspace.command(line);
    let output = command.env("REPRODUCE_CALL", "just reproduce").output();
    let output = output.expect("the program starts");
    String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
}

#[test]
fn commands_that_need_other_papers_go_to_the_whole_program() {
    let workspace = Workspace::new();
    workspace.write("scratch/smoke/variant-other/swalp/README.md", "");
    for line in [
        "run",
        "all",
        "swalp",
        "core swalp --size smoke",
        "show swalp/linear",
        "open other",
        "compare quick other",
        "export other tables",
        "list",
        "search momentum",
        "open",
        "site",
        "report",
        "report mspd swalp",
        "update mspd",
        "check",
        "check mspd --fix",
        "check mspd mine.toml",
        "clean --stale",
        "race",
        "new my-paper",
        "new lion --race optimisers",
        "new study --results runs.csv",
    ] {
        let expected = format!("launch --all-papers {line}\n");
        assert_eq!(launched(&workspace, line), expected);
    }
    let (_, errors) = workspace.run(2, "report swalp");
    assert!(
        errors.contains("`cargo reproduce report swalp`"),
        "{errors}"
    );
}

#[test]
fn this_program_links_no_crate_of_studies_or_races() {
    let tree = "tree --offline --locked -p reproduce-core -e normal --prefix none";
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(tree.split(' ')).current_dir(repository());
    let output = cargo.output().expect("Cargo starts");

    let text = String::from_utf8_lossy(&output.stdout);
    let mut names: Vec<&str> = text.lines().filter_map(|it| it.split(' ').next()).collect();
    assert!(names.contains(&"harness-project"), "{output:?}");
    names.retain(|name| {
        name.split('-')
            .any(|word| ["race", "study"].contains(&word))
    });
    assert_eq!(names, [""; 0]);
}

#[test]
fn studies_and_their_saved_runs_go_to_the_whole_program() {
    let study = "schema = 2\npaper.title = \"Mine\"\n[study]\nresults = \"runs.csv\"\n";
    for (file, line) in [
        ("mine/paper.toml", "--root mine"),
        ("papers/mine/paper.toml", "mine"),
        ("runs/script-runs/mine/log.txt", "clean"),
        ("runs/trials/mine/inputs.ledger", "clean"),
    ] {
        let workspace = Workspace::new();
        workspace.write(file, study);
        let expected = format!("launch --all-papers {line}\n");
        assert_eq!(launched(&workspace, line), expected);
    }
}

#[test]
fn a_comparison_needs_the_whole_program_if_it_has_scores_to_show() {
    let workspace = Workspace::new();
    let read = |name: &str| std::fs::read_to_string(repository().join(name)).expect("a file");
    let manifest = "races/optimisers/paper.toml";
    workspace.write(manifest, &read(manifest));
    for side in ["was", "is"] {
        for file in ["claims.csv", "claims.json", "cells.csv"] {
            let text = read(&format!("reports/quick/optimisers/{file}"));
            workspace.write(&format!("{side}/{file}"), &text);
        }
    }
    // As in a comparison with a revision, only one side has its tables.
    let table = "tables/leaderboard-runs.csv";
    let text = read(&format!("reports/quick/optimisers/{table}"));
    workspace.write(&format!("is/{table}"), &text);
    let is_handed_over = |line| launched(&workspace, line).starts_with("launch");

    let printed = launched(&workspace, "compare was is");
    assert!(printed.contains("reports compared: 1"), "{printed}");
    assert!(is_handed_over("compare was is --fail-on-regression"));

    let cells = workspace.read("is/cells.csv");
    let (fewer, _) = cells.trim_end().rsplit_once('\n').expect("several rows");
    workspace.write("is/cells.csv", &format!("{fewer}\n"));
    assert!(is_handed_over("compare was is"));
}

#[test]
fn cargo_builds_the_whole_program_only_if_a_command_needs_it() {
    let workspace = Workspace::new();
    workspace.write("reproduce/Cargo.toml", "");
    let printed = |line: &str| {
        let mut command = workspace.command(line);
        command.current_dir(workspace.path("papers/mspd"));
        // In place of Cargo, this prints its arguments.
        let output = command.env("CARGO", "echo").output();
        String::from_utf8(output.expect("the program starts").stdout).expect("UTF-8")
    };
    assert_eq!(
        printed("swalp --plan"),
        "run --release -p reproduce --bin reproduce -- swalp --plan\n"
    );
    assert!(printed("sparsified-sgd/demo --plan").contains("to run"));
}

#[test]
fn commands_on_the_core_papers_stay() {
    let workspace = Workspace::new();
    for (line, expected) in [
        ("core --plan", "to run"),
        ("list core", "sparsified-sgd"),
        ("show mspd", "mspd"),
        ("check lpi-gd", "1 paper"),
        ("report lpi-gd --check --json", "changed"),
        ("--help", "Usage: reproduce ["),
        (
            "sparsified-sgd/demo --set split=sorted --plan",
            "`sparsified-sgd/text-methods` has this axis",
        ),
        ("sgd-max-margin/rates --size smoke --name mine", "mine"),
        ("compare mine mine", "mine"),
        ("export mine tables", "wrote"),
        ("race --help", "--baselines"),
        ("new --help", "--results"),
        ("clean", "removed"),
        // A mistake is reported at once, with every paper as a candidate.
        ("swlap", "did you mean `swalp`?"),
        ("show swlap", "did you mean `swalp`?"),
    ] {
        let printed = launched(&workspace, line);
        let stayed = !printed.starts_with("launch");
        assert!(stayed && printed.contains(expected), "{line}: {printed}");
    }
}

#[test]
fn no_list_silently_omits_the_other_papers() {
    let workspace = Workspace::new();
    let front = "# Papers\n\n<!-- begin papers (generated) -->\nall of them\n<!-- end papers -->\n";
    workspace.write("README.md", front);
    workspace.write("reports/README.md", "all of them");
    workspace.write("reports/quick/swalp/README.md", "");

    let config = Config::new(PAPERS, BuildFacts::UNSTATED);
    let project = Project::open(workspace.path(""), config).expect("a project");
    project.render(&[], None, false).expect("nothing to render");
    assert_eq!(workspace.read("README.md"), front);
    assert_eq!(workspace.read("reports/README.md"), "all of them");

    workspace.run(0, "sgd-max-margin/rates --size smoke --name mine");
    workspace.run(0, "open mine");
    let start_page = workspace.read("scratch/site/index.html");
    assert!(start_page.contains("omit 1 more paper."), "{start_page}");
}
