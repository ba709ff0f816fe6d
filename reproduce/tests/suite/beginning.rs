//! Tests of `new`. `.ci/run` compiles the generated paper.

use std::fs;

use crate::world::{World, assert_same_files, files, json, repository};

fn lines(text: &str, like: &str) -> Vec<String> {
    let lines = text.lines().filter(|line| line.contains(like));
    lines.map(|line| line.trim().replace('_', "-")).collect()
}

#[test]
fn a_new_paper_is_registered_in_its_place() {
    let world = World::new();
    for file in [
        "Cargo.toml",
        "Cargo.lock",
        "reproduce/Cargo.toml",
        "reproduce/src/main.rs",
    ] {
        let target = world.path().join(file);
        fs::create_dir_all(target.parent().expect("a folder")).expect("made");
        fs::copy(repository().join(file), target).expect("a file to copy");
    }
    let read = |name: &str| fs::read_to_string(world.path().join(name)).expect("a file");
    let registered = || {
        let packages = lines(&read("reproduce/Cargo.toml"), ".path = \"../papers/");
        (packages, lines(&read("reproduce/src/main.rs"), "::PAPER,"))
    };
    let before = registered();
    for slug in ["aa-first", "mspd-more", "my-paper-2", "zz-last"] {
        let printed = world.succeed(&["new", slug]);
        assert!(
            printed.contains("registered it in reproduce/Cargo.toml, reproduce/src/main.rs"),
            "{printed}"
        );
        let package = read(&format!("papers/{slug}/Cargo.toml"));
        assert!(
            package.contains(&format!("name = \"{slug}\"\n")),
            "{package}"
        );
        let manifest = read(&format!("papers/{slug}/paper.toml"));
        assert!(manifest.contains("[paper]"), "{manifest}");
    }
    let about = ["--title", "A \"New\" Method", "--arxiv"];
    let address = "https://arxiv.org/abs/2204.07702";
    world.succeed(&[&["new", "mm-known"], &about[..], &[address]].concat());
    let manifest = read("papers/mm-known/paper.toml");
    assert!(
        manifest.contains(r#"title = "A \"New\" Method""#)
            && manifest.contains(r#"links = { arxiv = "2204.07702" }"#),
        "{manifest}"
    );
    let refused = world.fail(2, &["new", "mm-other", "--arxiv", "A New Method"]);
    assert!(refused.contains("such as 2204.07702"), "{refused}");
    assert!(!world.path().join("papers/mm-other").exists());
    let (packages, papers) = registered();
    assert_eq!(packages.len(), before.0.len() + 5);
    assert_eq!(papers.len(), before.1.len() + 5);
    let slug = |line: &String| line.split(['.', ':']).next().map(str::to_owned);
    let packages: Vec<_> = packages.iter().map(slug).collect();
    let papers: Vec<_> = papers
        .iter()
        .map(|line| slug(&line.replace('&', "")))
        .collect();
    assert!(packages.is_sorted(), "{packages:?}");
    assert_eq!(packages, papers);
    let refused = |slug: &str| world.fail(2, &["new", slug]);
    assert!(refused("aa-first").contains("already exists"));
    assert!(refused("serde").contains("a package named `serde` already exists"));
    assert!(refused("My Paper").contains("is not a slug"));
    assert!(refused("rand-chacha").contains("named `rand-chacha` already"));
}

#[test]
fn a_name_that_is_taken_is_refused_and_nothing_is_written() {
    let world = World::new();
    let before = files(world.path());
    for (slug, reason) in [
        ("type", "a Rust keyword"),
        ("gen", "a Rust keyword"),
        ("test", "Rust has a crate"),
        ("std", "Rust has a crate"),
        ("build", "cargo has a folder"),
        ("com1", "a device on Windows"),
        ("run", "a command of `reproduce`"),
        ("list", "a command of `reproduce`"),
        (&"a".repeat(65), "up to 64"),
    ] {
        for location_args in [&[][..], &["--outside", "mine"]] {
            let refused = world.fail(2, &[&["new", slug], location_args].concat());
            assert!(refused.contains(reason), "{refused}");
        }
    }
    assert_same_files(&before, &files(world.path()));
}

#[test]
fn a_workspace_outside_takes_over_packages_and_profile() {
    let world = World::new();
    let made = json(&world.succeed(&["new", "smallest", "--outside", "mine", "--json"]));
    assert_eq!(made["paper"], "smallest");
    let read = |name: &str| fs::read_to_string(world.path().join("mine").join(name));
    let manifest = read("Cargo.toml").expect("a workspace");
    assert!(manifest.contains("[profile.release.package]"), "{manifest}");
    assert!(!manifest.contains("lints"), "{manifest}");
    let incremental = lines(&manifest, "incremental = true");
    assert!(
        incremental.len() == 1 && incremental[0].starts_with("smallest"),
        "{manifest}"
    );
    assert!(read("reproduce/src/main.rs").is_ok_and(|text| text.contains("&smallest::PAPER,")));
    // A second paper joins the same workspace.
    world.succeed(&["new", "another", "--draft", "--outside", "mine"]);
    world.succeed(&["new", "race-of-six", "--solvers", "--outside", "mine"]);
    let code = read("papers/race-of-six/benches/kernels.rs").expect("a benchmark");
    assert!(code.contains("use race_of_six::solvers"), "{code}");
    for file in [
        "clippy.toml",
        "papers/smallest/clippy.toml",
        "papers/race-of-six/src/solvers.rs",
        "datasets/breast-cancer/breast_cancer.csv",
        "datasets/mnist/meta.toml",
        "justfile",
        "scripts/history.py",
    ] {
        assert!(world.path().join("mine").join(file).is_file(), "{file}");
    }
    let list = read("reproduce/Cargo.toml").expect("a program");
    assert_eq!(lines(&list, "../papers/").len(), 3, "{list}");
    world.succeed(&["new", "my-paper", "--outside", "printed"]);
    let refused = world.fail(2, &["new", "serde", "--outside", "half"]);
    assert!(refused.contains("named `serde` already"), "{refused}");
    assert!(!world.path().join("half").exists());
    let refused = world.fail(2, &["new", "third", "--outside", "datasets"]);
    assert!(refused.contains("not empty"), "{refused}");
}
