//! The example that `new` copies is complete, and `check` names what an edit has removed from it.

use std::fs;
use std::path::Path;

use harness_project::{Config, Project, RunRequest, Size, StabilityRequest};
use harness_testkit::conformance::datasets_folder;
use harness_testkit::tempfile::{TempDir, tempdir};

use crate::{FACTS, PAPER, config};

const FILES: [&str; 5] = [
    "Cargo.toml",
    "README.md",
    "SHEET.md",
    "benches/kernels.rs",
    "paper.toml",
];
const LIST: &str = "reproduce/src/main.rs";

/// Creates a clone that has only the example, with its quick report.
fn repository() -> TempDir {
    let folder = tempdir().expect("a folder");
    for name in [
        "papers/my-paper/benches",
        "reproduce/tests/suite",
        "reproduce/src",
    ] {
        fs::create_dir_all(folder.path().join(name)).expect("made");
    }
    let example = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../examples/my-paper");
    for name in FILES {
        fs::copy(
            example.join(name),
            folder.path().join("papers/my-paper").join(name),
        )
        .expect("copied");
    }
    std::os::unix::fs::symlink(datasets_folder(), folder.path().join("datasets")).expect("linked");
    fs::write(folder.path().join(LIST), "&my_paper::PAPER,").expect("written");
    let outcome = open(&folder).run(&RunRequest::new("my-paper", Size::Quick));
    assert!(outcome.expect("it runs").is_success);
    folder
}

fn open(folder: &TempDir) -> Project {
    Project::open(folder.path(), Config::new(&[&example_paper::PAPER], FACTS)).expect("a project")
}

#[test]
fn the_example_passes_and_every_omission_is_named() {
    let folder = repository();
    let readme = folder.path().join("papers/my-paper/README.md");
    fs::write(readme, "# Averaging\n\nThe mean of SGD's iterates.\n").expect("written");
    let checked = open(&folder).check(&[]).expect("it checks");
    assert_eq!([checked.problems, checked.warnings].concat(), [""; 0]);
    let page = "reports/quick/my-paper/README.md";
    let text = fs::read_to_string(folder.path().join(page)).expect("a page");
    assert!(
        text.contains("Does it hold? Yes") && text.contains("| ✅ The exponent was −"),
        "{text}"
    );
    assert!(
        !text.contains("| – |") && text.contains("## Why it works"),
        "{text}"
    );
    let evidence = folder.path().join(page).with_file_name("evidence.md");
    assert!(
        fs::read_to_string(evidence)
            .expect("a page")
            .contains("native arithmetic")
    );
    assert!(
        text.contains("tuning chose") && !text.contains('⚠'),
        "{text}"
    );

    let statement = "\n[[statement]]\nsays = \"More\"\nclaims = \"C1\"\n";
    let six = statement.repeat(3) + "\n[[coverage]]";
    let own = |name: &str| format!("papers/my-paper/{name}");
    for (file, from, to, expected) in [
        (own("SHEET.md"), None, "", "SHEET.md is missing"),
        (own("README.md"), None, "# Title", "README.md is missing"),
        (
            own("Cargo.toml"),
            Some("harness = false"),
            "",
            "harness = false",
        ),
        (
            own("Cargo.toml"),
            Some("faer.workspace = true"),
            "faer = \"0.24\"",
            "`rayon`",
        ),
        (
            own("paper.toml"),
            Some("\nnative-"),
            "\n# ",
            "add `native-arithmetic",
        ),
        (own("paper.toml"), Some("\nlead"), "\n#", "needs `lead`"),
        (
            own("paper.toml"),
            Some("\nvenue"),
            "\n#",
            "missing key `venue`",
        ),
        (
            own("paper.toml"),
            Some("\n[[coverage]]"),
            &six,
            "one to five",
        ),
        (LIST.to_owned(), None, "", "is not registered"),
    ] {
        let path = folder.path().join(&file);
        let before = fs::read_to_string(&path).expect("a file");
        fs::write(
            &path,
            from.map_or(to.to_owned(), |from| before.replace(from, to)),
        )
        .expect("written");
        let mut problems = open(&folder).check(&[]).expect("it checks").problems;
        // The tolerance decides ties between step sizes, so its removal also outdates the report.
        problems.retain(|problem| !(expected.contains("native") && problem.contains("is stale")));
        assert!(
            problems.len() == 1 && problems[0].contains(expected),
            "{expected}: {problems:?}"
        );
        fs::write(&path, before).expect("written");
    }
}

#[test]
fn only_a_benchmark_passes_without_a_sheet_and_statements() {
    let folder = repository();
    let own = |name: &str| folder.path().join("papers/my-paper").join(name);
    fs::remove_file(own("SHEET.md")).expect("removed");
    let manifest = fs::read_to_string(own("paper.toml")).expect("a manifest");
    let (_, tables) = manifest.split_once("\n[targets]").expect("a target");
    let (without_claims, _) = tables.split_once("[[claim]]").expect("a claim");

    for (tables, expected) in [
        (tables, "SHEET.md is missing"),
        (without_claims, "is a draft"),
    ] {
        for is_benchmark in [false, true] {
            let text = format!(
                "schema = 2\n[paper]\ntitle = \"Averaging\"\nbenchmark = {is_benchmark}\n\
                 native-arithmetic = {{ relative = 1e-9 }}\n[targets]{tables}"
            );
            fs::write(own("paper.toml"), text).expect("written");
            let outcome = open(&folder).run(&RunRequest::new("my-paper", Size::Quick));
            assert!(outcome.expect("it runs").is_success);

            let checked = open(&folder).check(&[]).expect("it checks");
            let messages = [checked.problems, checked.warnings].concat().join("\n");
            assert_eq!(messages.is_empty(), is_benchmark, "{messages}");
            assert_eq!(messages.contains(expected), !is_benchmark, "{messages}");
            assert_eq!(checked.papers, usize::from(!is_benchmark));
        }
    }
}

#[test]
fn a_paper_with_one_statement_passes_and_keeps_its_answer() {
    let folder = repository();
    let own = |name: &str| folder.path().join("papers/my-paper").join(name);
    fs::write(own("README.md"), "# Averaging\n\nThe mean of iterates.\n").expect("written");
    let manifest = fs::read_to_string(own("paper.toml")).expect("a manifest");
    let (first, rest) = manifest.split_once("[[statement]]\n").expect("a second");
    let (_, rest) = rest.split_once("\n[[coverage]]").expect("the next table");
    fs::write(own("paper.toml"), format!("{first}[[coverage]]{rest}")).expect("written");

    let outcome = open(&folder).run(&RunRequest::new("my-paper", Size::Quick));
    assert!(outcome.expect("it runs").is_success);
    let checked = open(&folder).check(&[]).expect("it checks");
    assert_eq!(checked.problems, [""; 0]);
    let page = fs::read_to_string(folder.path().join("reports/quick/my-paper/README.md"));
    assert!(page.expect("a page").contains("Does it hold? Yes"));
}

#[test]
fn stability_leaves_no_page_stale() {
    let (folder, _) = crate::open(3, config());
    let manifest = PAPER.manifest.replace("dimension = 100", "dimension = 3");
    let project = crate::edited(&folder, &manifest.replace("paper = 1e5", "paper = 1e4"));
    for size in [Size::Quick, Size::Paper] {
        project
            .run(&RunRequest::new("my-paper", size))
            .expect("it runs");
    }
    project
        .stability(&StabilityRequest::new(2, Size::Quick))
        .expect("it runs");
    let project = Project::open(folder.path(), config()).expect("a project");
    let stale = project.render(&[], None, true).expect("it renders");
    assert!(stale.is_empty(), "{stale:?}");
}

#[test]
fn a_frame_has_the_grid_without_the_controls() {
    let (folder, _) = crate::open(3, config());
    let manifest = crate::manifest(3).replace("[\"last\", \"averaged\"]", "\"averaged\"");
    let frame = crate::edited(&folder, &manifest).frame(&crate::smoke());
    let frame = frame.expect("it runs");
    let names: Vec<&str> = frame
        .columns()
        .iter()
        .map(|column| column.name().as_str())
        .collect();
    assert_eq!(
        names,
        [
            "dimension",
            "method",
            "step-size",
            "steps",
            "replicate",
            "outcome",
            "step",
            "loss"
        ]
    );
    let distinct = |name| {
        frame
            .column(name)
            .expect("a column")
            .n_unique()
            .expect("countable")
    };
    assert_eq!((distinct("method"), distinct("replicate")), (1, 2));
    assert_eq!(frame.height(), 2 * distinct("step"));
    assert!(frame.to_string().contains("averaged"), "{frame}");
}
