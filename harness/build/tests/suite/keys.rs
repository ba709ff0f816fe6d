//! Tests on a synthetic workspace: two papers, a kit (shared library), the harness and registry packages.

use crate::workspace::{Workspace, moved};

fn package(name: &str, dependencies: &str) -> String {
    format!(
        "[package]\nname = \"{name}\"\nversion = \"0.1.0\"\nedition = \"2024\"\n\n\
         [dependencies]\n{dependencies}"
    )
}

fn local(path: &str) -> String {
    let name = path.rsplit('/').next().expect("a name");
    let name = match name {
        "nets" | "alpha" | "beta" => name.to_owned(),
        other => format!("harness-{other}"),
    };
    format!("{name} = {{ path = \"{{up}}{path}\" }}\n")
}

/// Creates the papers `alpha`, which uses the kit and `left`, and `beta`, which uses `right`.
fn workspace() -> Workspace {
    let tree = Workspace::new();
    tree.write(
        "Cargo.toml",
        "[workspace]\nresolver = \"3\"\n\
         members = [\"harness/*\", \"kits/*\", \"papers/*\", \"reproduce\"]\n",
    );
    tree.write(
        ".cargo/config.toml",
        "[source.crates-io]\nreplace-with = \"vendored\"\n\
         [source.vendored]\ndirectory = \"vendor\"\n",
    );
    for (name, version) in [
        ("left", "1.0.0"),
        ("middle", "1.0.0"),
        ("right", "1.0.0"),
        ("right", "1.0.1"),
        ("words", "1.0.0"),
        ("words", "1.0.1"),
        ("unrelated", "1.0.0"),
        ("unrelated", "1.0.1"),
    ] {
        let folder = format!("vendor/{name}-{version}");
        let text = format!(
            "[package]\nname = \"{name}\"\nversion = \"{version}\"\nedition = \"2024\"\n\n\
             [features]\nwide = []\n"
        );
        tree.write(&format!("{folder}/Cargo.toml"), &text);
        tree.write(&format!("{folder}/src/lib.rs"), "");
        let digit = version.len() + usize::from(version.ends_with('1'));
        let checksum = digit.to_string().repeat(64);
        let text = format!("{{\"files\":{{}},\"package\":\"{checksum}\"}}");
        tree.write(&format!("{folder}/.cargo-checksum.json"), &text);
    }
    for (path, local_ones, registry) in [
        ("harness/cell", &[][..], ""),
        ("harness/numerics", &[], ""),
        ("harness/core", &["harness/cell"], "words = \"=1.0.0\"\n"),
        ("harness/scheduler", &["harness/core"], ""),
        (
            "harness/report",
            &["harness/core"],
            "unrelated = \"=1.0.0\"\n",
        ),
        ("kits/nets", &["harness/cell"], "middle = \"1\"\n"),
        (
            "papers/alpha",
            &["harness/cell", "harness/numerics", "kits/nets"],
            "left = \"1\"\n",
        ),
        ("papers/beta", &["harness/cell"], "right = \"=1.0.0\"\n"),
        (
            "reproduce",
            &[
                "papers/alpha",
                "papers/beta",
                "harness/report",
                "harness/scheduler",
            ],
            "",
        ),
    ] {
        let up = if path == "reproduce" { "../" } else { "../../" };
        let paths: String = local_ones.iter().map(|other| local(other)).collect();
        let name = match path {
            "reproduce" => "reproduce".to_owned(),
            other => local(other).split(' ').next().expect("a name").to_owned(),
        };
        let dependencies = paths.replace("{up}", up) + registry;
        tree.write(
            &format!("{path}/Cargo.toml"),
            &package(&name, &dependencies),
        );
        tree.write(
            &format!("{path}/src/lib.rs"),
            "/// One.\npub fn one() -> u32 {\n    1\n}\n",
        );
    }
    tree.write("harness/core/src/lib.rs", "pub mod claims;\n");
    tree.write(
        "harness/core/src/claims.rs",
        "pub fn judge() -> &'static str { \"holds\" }",
    );
    tree.write("harness/scheduler/src/datasets/mod.rs", "pub fn read() {}");
    for paper in ["alpha", "beta"] {
        tree.write(&format!("papers/{paper}/paper.toml"), "");
    }
    tree.write(
        "papers/alpha/src/lib.rs",
        "mod rates;\nmod statistics;\nuse harness_cell::{Paper, Runner};\n\
         pub static PAPER: Paper = Paper {\n    manifest: include_str!(\"../paper.toml\"),\n    \
         checks: statistics::ALL,\n};\n",
    );
    tree.write(
        "papers/alpha/src/rates.rs",
        "use harness_cell::{CellResult, CellContext};\nconst TABLE: &str = include_str!(\"../data/table.csv\");\n",
    );
    tree.write(
        "papers/alpha/src/statistics.rs",
        "use harness_cell::CheckView;\npub const ALL: &[u32] = &[];\n",
    );
    tree.write("papers/alpha/data/table.csv", "1,2\n");
    tree.lock();
    tree
}

/// Returns the digests that `change` affects.
fn affected_by(change: impl Fn(&Workspace)) -> Vec<String> {
    let tree = workspace();
    let before = tree.facts();
    change(&tree);
    tree.lock();
    moved(&before, &tree.facts())
}

const NOTHING: [&str; 0] = [];

#[test]
fn facts_cover_only_papers_and_their_dependencies() {
    let facts = workspace().facts();
    let slugs: Vec<&str> = facts.papers.iter().map(|paper| &*paper.slug).collect();
    assert_eq!(slugs, ["alpha", "beta"]);
    assert_eq!(
        facts.papers[0].reached,
        ["harness-cell", "harness-numerics", "nets"]
    );
    assert_eq!(facts.papers[0].left_out, ["statistics"]);
    assert_eq!(facts.papers[1].reached, ["harness-cell"]);
}

#[test]
fn unrelated_edits_change_no_key() {
    let new_paper = affected_by(|tree| {
        tree.write(
            "papers/gamma/Cargo.toml",
            &package(
                "gamma",
                "harness-cell = { path = \"../../harness/cell\" }\nleft = \"1\"\n",
            ),
        );
        tree.write("papers/gamma/src/lib.rs", "pub fn two() {}");
        tree.write("papers/gamma/paper.toml", "");
        tree.append(
            "reproduce/Cargo.toml",
            "gamma = { path = \"../papers/gamma\" }\n",
        );
    });
    assert_eq!(new_paper, NOTHING);
    let reworded = affected_by(|tree| tree.edit("harness/core/src/claims.rs", "holds", "is true"));
    assert_eq!(reworded, NOTHING);
    let core_dependency =
        affected_by(|tree| tree.edit("harness/core/Cargo.toml", "=1.0.0", "=1.0.1"));
    assert_eq!(core_dependency, NOTHING);
    let unrelated = affected_by(|tree| tree.edit("harness/report/Cargo.toml", "=1.0.0", "=1.0.1"));
    assert_eq!(unrelated, NOTHING);
    let statistics =
        affected_by(|tree| tree.append("papers/alpha/src/statistics.rs", "fn more() {}"));
    assert_eq!(statistics, NOTHING);
    let manifest = affected_by(|tree| tree.append("papers/alpha/paper.toml", "schema = 1\n"));
    assert_eq!(manifest, NOTHING);
    let tests = affected_by(|tree| tree.write("papers/alpha/tests/suite.rs", "#[test] fn t() {}"));
    assert_eq!(tests, NOTHING);
    let scheduler = affected_by(|tree| tree.append("harness/scheduler/src/lib.rs", "fn more() {}"));
    assert_eq!(scheduler, NOTHING);
    let for_tests = affected_by(|tree| {
        tree.append(
            "papers/beta/Cargo.toml",
            "[dev-dependencies]\nleft = \"1\"\n",
        );
    });
    assert_eq!(for_tests, NOTHING);
}

#[test]
fn comments_change_no_key() {
    let comments = affected_by(|tree| {
        for file in [
            "harness/cell/src/lib.rs",
            "kits/nets/src/lib.rs",
            "papers/alpha/src/rates.rs",
        ] {
            tree.append(
                file,
                "// A comment.\n/* Another. */\n/// A last one.\nmod unused {}\n",
            );
            tree.edit(file, "mod unused {}\n", "");
        }
        tree.edit(
            "kits/nets/src/lib.rs",
            "/// One.\npub fn one() -> u32 {",
            "pub fn one() -> u32  {",
        );
    });
    assert_eq!(comments, NOTHING);
}

#[test]
fn editing_a_dependency_changes_the_keys_of_its_users() {
    let append =
        |file: &'static str| affected_by(move |tree| tree.append(file, "\npub fn more() {}\n"));
    assert_eq!(append("papers/alpha/src/rates.rs"), ["alpha sources"]);
    assert_eq!(append("papers/beta/src/lib.rs"), ["beta sources"]);
    assert_eq!(append("kits/nets/src/lib.rs"), ["alpha shared"]);
    assert_eq!(append("harness/numerics/src/lib.rs"), ["alpha shared"]);
    assert_eq!(
        append("harness/cell/src/lib.rs"),
        ["alpha shared", "beta shared"]
    );
    assert_eq!(
        append("harness/scheduler/src/datasets/mod.rs"),
        ["alpha shared", "beta shared"]
    );
    let included = affected_by(|tree| tree.append("papers/alpha/data/table.csv", "3,4\n"));
    assert_eq!(included, ["alpha sources"]);
    let bumped = affected_by(|tree| tree.edit("papers/beta/Cargo.toml", "=1.0.0", "=1.0.1"));
    assert_eq!(bumped, ["beta packages"]);
    let wide = "{ version = \"1\", features = [\"wide\"] }";
    let feature = affected_by(|tree| {
        tree.edit(
            "papers/alpha/Cargo.toml",
            "left = \"1\"",
            &format!("left = {wide}"),
        );
    });
    assert_eq!(feature, ["alpha packages"]);
    let of_a_kit = affected_by(|tree| {
        tree.edit(
            "kits/nets/Cargo.toml",
            "middle = \"1\"",
            &format!("middle = {wide}"),
        );
    });
    assert_eq!(of_a_kit, ["alpha packages"]);
    // Features are unified across the workspace, so another crate's request matters.
    let unified =
        affected_by(|tree| tree.append("harness/report/Cargo.toml", &format!("left = {wide}\n")));
    assert_eq!(unified, ["alpha packages"]);
    let edition = affected_by(|tree| tree.edit("papers/beta/Cargo.toml", "2024", "2021"));
    assert_eq!(edition, ["beta sources"]);
}

#[test]
fn keys_include_core_if_a_paper_depends_on_it() {
    let tree = workspace();
    tree.append(
        "papers/beta/Cargo.toml",
        "harness-core = { path = \"../../harness/core\" }\n",
    );
    tree.lock();
    let before = tree.facts();
    assert_eq!(before.papers[1].reached, ["harness-cell", "harness-core"]);
    tree.edit("harness/core/src/claims.rs", "holds", "is true");
    assert_eq!(moved(&before, &tree.facts()), ["beta shared"]);
}

#[test]
fn statistics_that_an_experiment_uses_are_sources() {
    for (file, text) in [
        ("papers/alpha/src/rates.rs", "use crate::statistics::ALL;\n"),
        ("papers/alpha/src/lib.rs", "pub use statistics::ALL;\n"),
        (
            "papers/alpha/src/rates.rs",
            "fn f() { super::statistics::g() }\n",
        ),
    ] {
        let tree = workspace();
        tree.append(file, text);
        let before = tree.facts();
        assert!(before.papers[0].left_out.is_empty(), "{text}");
        tree.append("papers/alpha/src/statistics.rs", "fn more() {}");
        assert_eq!(moved(&before, &tree.facts()), ["alpha sources"], "{text}");
    }
}

#[test]
fn another_crates_module_may_have_the_same_name() {
    for text in [
        "use harness_numerics::statistics;\nfn f() { statistics::quantile() }\n",
        "use harness_numerics::{dense, statistics::quantile};\n",
        "fn f() { harness_numerics::statistics::quantile() }\n",
    ] {
        let tree = workspace();
        tree.append("papers/alpha/src/rates.rs", text);
        assert_eq!(tree.facts().papers[0].left_out, ["statistics"], "{text}");
        tree.append(
            "papers/alpha/src/rates.rs",
            "use crate::{statistics::ALL};\n",
        );
        assert!(tree.facts().papers[0].left_out.is_empty(), "{text}");
    }
}

#[test]
fn an_included_file_without_a_literal_name_is_refused() {
    let tree = workspace();
    tree.append(
        "papers/beta/src/lib.rs",
        "const X: &str = include_str!(concat!(env!(\"HOME\"), \"/x\"));\n",
    );
    let message = tree
        .try_facts()
        .expect_err("the path is not a literal")
        .to_string();
    assert!(
        message.contains("papers/beta/src/lib.rs: include_str!(…) must name its file"),
        "{message}"
    );
}
