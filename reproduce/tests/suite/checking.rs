//! Tests that checks follow the results, and fail if they checked nothing.

use std::fs;

use harness_scheduler::Recorded;

use crate::world::{World, copy_folder, json, repository};

#[test]
fn a_time_budget_that_fits_no_cell_is_refused() {
    let world = World::new();
    for minutes in ["0", "-5", "nan", "inf"] {
        let flag = format!("--minutes={minutes}");
        let errors = world.fail(2, &["verify", "lpi-gd", "--size", "paper", &flag]);
        assert!(errors.contains("--minutes"), "{errors}");
    }
}

#[test]
fn papers_that_are_named_must_have_a_report() {
    let world = World::new();
    fs::create_dir_all(world.path().join("reports/quick/lpi-gd")).expect("a new folder");
    let errors = world.fail(2, &["verify", "lpi-gd", "mspd"]);
    assert!(
        errors.contains("no report of size quick for mspd"),
        "{errors}"
    );
    let errors = world.fail(2, &["verify", "mspd"]);
    assert!(errors.contains("for mspd"), "{errors}");
}

#[test]
fn recorded_cells_of_other_sources_are_used_while_the_smoke_results_agree() {
    let world = World::new();
    for folder in ["reports/recorded", "reports/paper/networks"] {
        copy_folder(&repository().join(folder), &world.path().join(folder));
    }
    let race = world.path().join("races/networks");
    fs::create_dir_all(&race).expect("a new folder");
    fs::copy(
        repository().join("races/networks/paper.toml"),
        race.join("paper.toml"),
    )
    .expect("copied");
    let edit = |name: &str, change: &dyn Fn(&mut serde_json::Value)| {
        let path = world.path().join("reports/paper/networks").join(name);
        let mut value = json(&fs::read_to_string(&path).expect("a file"));
        change(&mut value);
        fs::write(path, value.to_string()).expect("written");
    };
    let path = world.path().join("reports/recorded/quick/networks.bin");
    let mut recorded = Recorded::read(&path).expect("recorded results");
    "earlier".clone_into(&mut recorded.sources);
    fs::write(path, recorded.to_bytes()).expect("written");
    let is_supplied = |store| {
        let plan = world.succeed(&["run", "networks", "--plan", "--store", store]);
        plan.contains(" 0 to run")
    };
    assert!(
        !is_supplied("unrelated"),
        "the smoke digests belong to other sources"
    );
    edit("provenance.json", &|value| {
        value["source_digest"] = "earlier".into();
    });
    assert!(is_supplied("agreeing"));
    edit("smoke.json", &|value| {
        let cells = value["experiments"]["leaderboard"]
            .as_object_mut()
            .expect("cells");
        *cells.values_mut().next().expect("a cell") = "other".into();
    });
    assert!(!is_supplied("differing"));
}

#[test]
fn a_plan_names_the_command_that_fetches_its_datasets() {
    let world = World::new();
    for name in ["fashion-mnist", "mnist"] {
        let folder = world.path().join("datasets").join(name);
        let meta = fs::read(folder.join("meta.toml")).expect("a description");
        fs::remove_dir_all(&folder).expect("removed");
        fs::create_dir(&folder).expect("a new folder");
        fs::write(folder.join("meta.toml"), meta).expect("written");
    }
    let warnings = |size| world.fail(0, &["run", "sgd-max-margin", "--plan", "--size", size]);
    assert!(warnings("full").contains("data fetch fashion-mnist"));
    assert!(!warnings("quick").contains("data fetch"));
}

#[test]
fn a_document_with_the_text_of_the_template_gets_a_warning() {
    let world = World::new();
    let folder = world.path().join("papers/swalp");
    let template = repository().join("examples/my-paper/SHEET.md");
    fs::copy(template, folder.join("SHEET.md")).expect("copied");
    fs::write(folder.join("README.md"), "Averaging in low precision.").expect("written");
    let output = world.run(&["check", "swalp", "--json"]);
    let checked = json(&String::from_utf8_lossy(&output.stdout));
    let warnings = checked["warnings"].to_string();
    assert!(
        warnings.contains("SHEET.md still has") && !warnings.contains("README"),
        "{warnings}"
    );
    assert!(!checked["problems"].to_string().contains("SHEET.md"));
}

#[test]
fn each_missing_key_is_one_problem() {
    let world = World::new();
    // Only the main repository requires these keys.
    fs::create_dir_all(world.path().join("reproduce/tests/suite")).expect("a new folder");
    let problems = || {
        let output = world.run(&["check", "swalp", "--json"]);
        let checked = json(&String::from_utf8_lossy(&output.stdout));
        checked["problems"]
            .as_array()
            .map(Vec::len)
            .expect("a list")
    };
    let before = problems();

    let path = world.path().join("papers/swalp/paper.toml");
    let text = fs::read_to_string(&path).expect("a manifest");
    let without = text
        .replacen("\nyear = ", "\n# ", 1)
        .replacen("\nvenue = ", "\n# ", 1);
    fs::write(&path, without).expect("written");
    assert_eq!(problems(), before + 2);
}
