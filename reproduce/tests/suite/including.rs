//! Manifests that continue in other files.

use std::fs;

use harness_core::manifest::split_files;

use crate::own_programs::{Folder, MANIFEST};
use crate::world::{repository, whole_manifest};

const REVISION: &str = "[[revised.C1]]\nchange = \"The limit was raised.\"\n";

/// Returns a folder whose claim and its revision have their own files, and the text of the claim's file.
fn split() -> (Folder, String) {
    let folder = Folder::new();
    let (head, claim) = MANIFEST.split_once("[[claim]]").expect("a claim");
    let claims = format!("# The claims.\n[[claim]]{claim}");
    let include = "include = [\"claims.toml\", \"revisions.toml\"]";
    folder.write("paper.toml", &format!("{include}\n{head}"));
    folder.write("claims.toml", &claims);
    folder.write("revisions.toml", REVISION);
    (folder, claims)
}

#[test]
#[ignore = "needs Python"]
fn several_files_give_the_report_of_one() {
    let (several, single) = (split().0, Folder::new());
    let revised = "revised = { change = \"The limit was raised.\" }\n";
    single.write("paper.toml", &format!("{MANIFEST}{revised}"));
    let pages = [&several, &single].map(|folder| {
        folder.succeed(&["run"]);
        let report = folder.path().join("reports/quick/halving");
        ["README.md", "claims.csv", "claims/C1.md"]
            .map(|name| fs::read_to_string(report.join(name)).expect("a file"))
    });
    assert_eq!(pages[0], pages[1]);
    assert!(pages[0][2].contains("The limit was raised."));
    several.succeed(&["run", "--claim", "C1", "--set", "steps=12"]);
    several.succeed(&["export", "halving", "crate", "--format", "ro-crate"]);
    let exported = fs::read_to_string(several.path().join("crate/revisions.toml"));
    assert_eq!(exported.expect("an included file"), REVISION);
}

#[test]
#[ignore = "needs Python"]
fn details_give_the_report_of_a_whole_claim() {
    let (apart, whole) = (Folder::new(), Folder::new());
    let (claim, controls) = MANIFEST.split_once("controls = ").expect("controls");
    let details = format!("[details.C1]\ncontrols = {controls}");
    let include = "include = \"details.toml\"";
    apart.write("paper.toml", &format!("{include}\n{claim}"));
    apart.write("details.toml", &details);
    let pages = [&apart, &whole].map(|folder| {
        folder.succeed(&["run"]);
        fs::read_to_string(folder.path().join("reports/quick/halving/claims/C1.md"))
            .expect("a page")
    });
    assert_eq!(pages[0], pages[1]);
    assert!(pages[0].contains("a large start"));

    let refuses = |details: &str, expected: [&str; 2]| {
        apart.write("details.toml", details);
        let (code, _, errors) = apart.run(&["check"]);
        let is_explained = expected.iter().all(|text| errors.contains(text));
        assert!(code == Some(2) && is_explained, "{errors}");
    };
    refuses(&details.replace("C1", "C2"), ["details.toml:1:10", "`C2`"]);
    refuses(
        &details.replace("start =", "stort ="),
        ["details.toml:2:", "`stort`"],
    );
    refuses(
        "[details.C1]\nsays = \"No.\"",
        ["details.toml:2:1", "`says`"],
    );
    refuses("[details]\nC1 = 1", ["details.toml:2:6", "must be a table"]);
    apart.write("paper.toml", &format!("{include}\n{MANIFEST}"));
    refuses(
        &details,
        ["details.toml:2:1", "claim C1 already has `controls`"],
    );
}

#[test]
fn errors_name_the_included_file_and_its_line() {
    let (folder, claims) = split();
    let refuses = |name: &str, text: &str, expected: &str| {
        let before = fs::read_to_string(folder.path().join(name)).expect("a file");
        folder.write(name, text);
        let (code, _, errors) = folder.run(&["check"]);
        assert!(code == Some(2) && errors.contains(expected), "{errors}");
        folder.write(name, &before);
    };
    refuses(
        "claims.toml",
        &claims.replace("says", "sayz"),
        "claims.toml:4:1",
    );
    refuses(
        "claims.toml",
        &claims.replace("\"C1\"", "\"C1"),
        "claims.toml:3:",
    );
    refuses(
        "revisions.toml",
        &REVISION.replace("C1", "C2"),
        "revisions.toml:1:11",
    );
    refuses(
        "revisions.toml",
        "lead = \"x\"",
        "must start with a table header",
    );
    let outside = format!("include = \"../claims.toml\"\n{MANIFEST}");
    refuses("paper.toml", &outside, "cannot be included");
    let missing = format!("include = \"gone.toml\"\n{MANIFEST}");
    refuses("paper.toml", &missing, "its included file gone.toml");
}

#[test]
fn the_program_embeds_every_file_of_a_manifest() {
    let paper = &sgd_max_margin::PAPER;
    let names = |text: &str| {
        split_files(text)
            .into_iter()
            .map(|file| file.0)
            .collect::<Vec<_>>()
    };
    let on_disk = whole_manifest(&repository(), paper.slug);
    assert!(names(&on_disk).len() > 1);
    assert_eq!(names(paper.manifest), names(&on_disk));
}
