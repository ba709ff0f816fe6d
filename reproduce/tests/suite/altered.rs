//! `verify` and `check` on a report whose files are no longer as the program wrote them.

use std::fs;

use crate::own_programs::Folder;
use crate::world::{files, json};

const REPORT: &str = "reports/quick/losses";
const MANIFEST: &str = r#"schema = 2
paper.title = "Losses"
paper.slug = "losses"

[study]
results = "runs.csv"
axes = ["method"]
seed = "seed"
metrics = { loss = "lower" }

[[claim]]
test = "slow beats fast"
"#;

/// Returns a study that has run, and whose claim has failed.
fn study() -> Folder {
    let folder = Folder::new();
    let rows = (0..6).map(|seed| format!("fast,{seed},1.{seed}\nslow,{seed},5.{seed}{seed}\n"));
    folder.write(
        "runs.csv",
        &format!("method,seed,loss\n{}", rows.collect::<String>()),
    );
    folder.write("paper.toml", MANIFEST);
    folder.succeed(&["run"]);
    folder
}

/// Returns the output of a command that must fail.
fn failure(folder: &Folder, command: &str) -> String {
    let (code, _, errors) = folder.run(&[command]);
    assert!(
        code.is_some_and(|code| code == 1 || code == 2),
        "{command}: {errors}"
    );
    errors
}

#[test]
fn every_edited_or_missing_file_is_a_difference() {
    let folder = study();
    let mut written = files(&folder.path().join(REPORT));
    // `check` is responsible for the record of the inputs.
    written.remove("inputs.json");
    assert!(written.contains_key("README.md") && written.contains_key("verdicts.svg"));

    for (name, text) in written {
        let path = folder.path().join(REPORT).join(&name);
        fs::write(&path, [&text[..], b"Yes\n"].concat()).expect("a writable file");
        assert!(failure(&folder, "verify").contains(&name), "edited {name}");
        fs::remove_file(&path).expect("a file");
        assert!(failure(&folder, "verify").contains(&name), "missing {name}");
        fs::write(&path, text).expect("a writable file");
    }
    folder.succeed(&["verify"]);
}

#[test]
fn an_opposite_verdict_and_an_added_page_fail_both_checks() {
    let folder = study();
    let page = format!("{REPORT}/README.md");
    let text = fs::read_to_string(folder.path().join(&page)).expect("a page");
    folder.write(&page, &text.replace("not reproduced", "reproduced"));
    for command in ["verify", "check"] {
        let errors = failure(&folder, command);
        assert!(errors.contains(&format!("{page}: edited")), "{errors}");
    }
    folder.succeed(&["report", "losses"]);
    folder.succeed(&["check"]);

    folder.write(&format!("{REPORT}/claims/C9.html"), "It holds.");
    for command in ["verify", "check"] {
        let errors = failure(&folder, command);
        assert!(errors.contains("C9.html: not written by"), "{errors}");
    }
}

#[test]
fn a_reworded_manifest_is_no_difference() {
    let folder = study();
    folder.write("paper.toml", &MANIFEST.replace("Losses", "Errors"));
    let verified = json(&folder.succeed(&["verify", "--json"]));
    assert!(verified["not_compared"].to_string().contains("README.md"));
}

#[test]
fn a_verdict_that_this_version_changes_is_explained() {
    let folder = study();
    let path = |name: &str| folder.path().join(REPORT).join(name);
    let read = |name| json(&fs::read_to_string(path(name)).expect("a file"));

    // An earlier release wrote no digests, and gave another verdict.
    let (mut claims, mut conclusion) = (read("claims.json"), read("conclusion.json"));
    claims["claims"][0]["verdict"] = "reproduced".into();
    conclusion
        .as_object_mut()
        .expect("an object")
        .remove("report_format");
    fs::write(path("claims.json"), claims.to_string()).expect("a writable file");
    fs::write(path("conclusion.json"), conclusion.to_string()).expect("a writable file");
    fs::remove_file(path("digests.json")).expect("a file");

    let errors = failure(&folder, "verify");
    let reason = claims["claims"][0]["reason"].as_str().expect("a reason");
    let change =
        "C1 is stored as reproduced, but on the same runs this version finds it not reproduced";
    assert!(
        errors.contains(change) && errors.contains(reason),
        "{errors}"
    );
}
