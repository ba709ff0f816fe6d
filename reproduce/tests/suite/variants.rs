//! Tests of variants: other axis values, cases and user-defined claims.

use std::fs;

use crate::world::{World, files, json};

const SLUG: &str = "sgd-max-margin";

fn text(files: &std::collections::BTreeMap<String, Vec<u8>>, name: &str) -> String {
    String::from_utf8_lossy(&files[name]).into_owned()
}

#[test]
fn a_swept_axis_is_judged_and_drawn_for_each_value() {
    let world = World::new();
    let target = format!("{SLUG}/rates");
    let sweep = [
        "run",
        &target,
        "--size",
        "smoke",
        "--set",
        "step-factor=0.5,1",
    ];
    world.succeed(&[&sweep[..], &["--name", "steps"]].concat());
    let report = files(&world.path().join("scratch/smoke/variant-steps").join(SLUG));
    let claims = text(&report, "claims.csv");
    let judged = |value: &str| claims.contains(&format!("sampler=reshuffled step-factor={value}"));
    assert!(judged("0.5") && judged("1"), "{claims}");
    let figure = text(&report, "figures/rates-loss.csv");
    let panels = |value: &str| {
        figure
            .lines()
            .filter(|line| line.starts_with(value))
            .count()
    };
    assert!(
        panels("0.5,") > 0 && panels("0.5,") == panels("1,"),
        "{figure}"
    );
    let page = text(&report, "README.md");
    assert!(page.contains("**Changed:** `step-factor=0.5,1`"), "{page}");
    let own = crate::world::whole_manifest(world.path(), SLUG);
    let says =
        |what: &str| own.contains(what) && !text(&report, "experiments/rates.md").contains(what);
    assert!(says("The loss falls like 1/t, with the predicted constant"));
    let tables = world
        .path()
        .join("runs/tables/smoke/variant-steps")
        .join(SLUG);
    assert!(tables.join("provenance.json").is_file());
}

#[test]
fn names_that_the_file_system_confuses_are_refused() {
    let world = World::new();
    let target = format!("{SLUG}/rates");
    let run = |name| ["run", &target, "--size", "smoke", "--name", name];
    world.succeed(&run("mine"));
    // Makes any file system resolve both names to one folder, as macOS does already.
    let other = world.path().join("scratch/smoke/variant-Mine");
    drop(std::os::unix::fs::symlink("variant-mine", other));
    let errors = world.fail(2, &run("Mine"));
    assert!(errors.contains("this file system ignores case"), "{errors}");
}

#[test]
fn the_report_of_another_run_is_not_replaced_without_a_word() {
    let world = World::new();
    let run = |value: &str| {
        let set = format!("step-factor={value}");
        let target = format!("{SLUG}/rates");
        let run = [
            "run", &target, "--size", "smoke", "--name", "mine", "--set", &set,
        ];
        String::from_utf8_lossy(&world.run(&run).stderr).into_owned()
    };
    for (value, was) in [
        ("1", None),
        ("1", None),
        ("0.5", Some("--set step-factor=1")),
    ] {
        let told = run(value);
        let line = told
            .lines()
            .find(|line| line.contains("replaces the report of a different run"));
        assert_eq!(line.is_some(), was.is_some(), "{told}");
        assert!(was.is_none_or(|was| told.contains(was)), "{told}");
    }
}

#[test]
fn axes_of_explicit_cases_can_be_set_and_cases_added() {
    let world = World::new();
    let target = format!("{SLUG}/batch-size");
    let planned = |more: &[&str]| {
        let plan = ["run", &target, "--size", "smoke", "--plan", "--json"];
        let value = json(&world.succeed(&[&plan[..], more].concat()));
        let cells = value["cells"].as_array().expect("a list").clone();
        let cells = cells
            .iter()
            .map(|cell| cell["cell"].as_str().expect("a name").to_owned());
        cells.collect::<Vec<_>>()
    };
    let own = planned(&[]);
    let new = "data=planted,batch=3,scaling=proportional";
    let more = planned(&["--case", new]);
    assert_eq!(more.len(), own.len() + 2, "two replicates of one case");
    assert!(own.iter().all(|cell| more.contains(cell)));
    let two = planned(&["--case", &new.replace("batch=3", "batch=3,6")]);
    assert_eq!(two.len(), own.len() + 4);
    let set = planned(&["--set", "batch=1"]);
    assert!(
        !set.is_empty() && set.iter().all(|cell| cell.contains("batch=1 ")),
        "{set:?}"
    );
    let refused = |more: &[&str]| {
        world.fail(
            2,
            &[&["run", &target, "--size", "smoke"][..], more].concat(),
        )
    };
    assert!(refused(&["--case", "batch=2"]).contains("needs a value for `data`"));
    assert!(refused(&["--case", "bach=2"]).contains("did you mean `batch`?"));
    assert!(refused(&["--set", "batch=0"]).contains("0 is not an integer from 1"));
}

#[test]
fn a_claim_that_a_variant_cannot_judge_says_why_and_costs_nothing() {
    let world = World::new();
    let run = [
        "run",
        SLUG,
        "--size",
        "smoke",
        "--set",
        "scaling=fixed",
        "--json",
    ];
    let value = json(&world.succeed(&run));
    let claims = value["papers"][0]["claims"]
        .as_array()
        .expect("claims")
        .clone();
    let reason = |id: &str| {
        claims
            .iter()
            .find(|claim| claim["id"] == id)
            .map(|c| &c["reason"])
    };
    assert_eq!(
        reason("C7").expect("it reads the scaling"),
        "no cell has scaling = proportional"
    );
    assert!(reason("C1").is_none(), "it reads nothing that has changed");
}

#[test]
fn a_changed_verdict_is_reported_and_fails_on_request() {
    let world = World::new();
    let path = world.quick_report(SLUG).join("claims.json");
    let text = fs::read_to_string(&path).expect("verdicts");
    let text = text.replace(
        "\"verdict\": \"inconclusive\"",
        "\"verdict\": \"reproduced\"",
    );
    fs::write(&path, text).expect("written");
    let target = format!("{SLUG}/rates");
    let run = [
        "run",
        &target,
        "--set",
        "time=100",
        "--replicates",
        "2",
        "--set",
        "sampler=reshuffled",
    ];
    let told = world.succeed(&run);
    assert!(told.contains("reproduced → inconclusive: C2, C3"), "{told}");
    world.fail(1, &[&run[..], &["--fail-on-change"]].concat());
}

const MINE: &str = r#"paper.slug = "sgd-max-margin"

[[experiment]]
name = "small-steps"
like = "rates"
question = "And with small steps?"
axes = { data = "planted", step-factor = [0.1, 0.2], sampler = "cyclic" }
figures = [{ id = "loss", title = "It falls", x = "step", y = "loss", series = "step-factor" }]

[[claim]]
id = "M1"
says = "Small steps work too."
source = "Ours"
sheet = "at most 1"
tolerance = "The loss begins at 5.5."
estimand = "mean"
experiment = "small-steps"
each = "step-factor"
all = [{ metric = "loss", at-most = 1 }]
uncontrolled = "It is a floor."

[[claim]]
id = "C2"
estimand = "mean"
all = [{ slope = "loss", within = [-2, 0] }]
"#;

#[test]
fn a_file_adds_experiments_and_claims_and_changes_tolerances() {
    let world = World::new();
    let path = world.path().join("mine.toml");
    fs::write(&path, MINE).expect("written");
    let checked = json(&world.succeed(&["check", "mine.toml", "--json"]));
    assert_eq!(
        checked["files"][0]["claims"],
        serde_json::json!(["C2", "M1"])
    );
    let run = ["run", "--size", "smoke", "--with", "mine.toml", "--json"];
    let value = json(&world.succeed(&run));
    let claims = value["papers"][0]["claims"]
        .as_array()
        .expect("claims")
        .clone();
    for id in ["M1", "C2"] {
        let claim = claims
            .iter()
            .find(|claim| claim["id"] == id)
            .expect("it is judged");
        assert_eq!(claim["verdict"], "reproduced", "{claim}");
    }
    fs::write(&path, MINE.replace("at-most", "at-mots")).expect("written");
    let errors = world.fail(2, &["check", "mine.toml"]);
    assert!(
        errors.contains("mine.toml:19:") && errors.contains("did you mean `at-most`?"),
        "{errors}"
    );
    // The variant's results are not stale, although the file has changed.
    assert_eq!(
        json(&world.succeed(&["clean", "--stale", "--json"]))["removed"],
        0
    );
}

#[test]
fn a_file_on_an_axis_is_announced_and_nothing_judged_is_said_so() {
    let world = World::new();
    let shown = world.succeed(&["show", "mspd/printed-step"]);
    assert!(shown.contains("or `file:PATH`"), "{shown}");
    let edges = (0..4).map(|node| format!("{node} {}\n", (node + 1) % 4));
    fs::write(world.path().join("net.txt"), edges.collect::<String>()).expect("written");
    let run = |graph: &'static str| {
        let run = ["run", "mspd/printed-step", "--name", "mine", "--set"];
        [&run[..], &[graph, "--set", "nodes=4"]].concat()
    };
    let refused = world.fail(2, &run("graph=net.txt"));
    assert!(refused.contains("or `file:PATH`"), "{refused}");

    let claims = world.quick_report("mspd").join("claims.json");
    let text = fs::read_to_string(&claims).expect("verdicts");
    let judged = text.replace("\"verdict\": \"untested\"", "\"verdict\": \"reproduced\"");
    fs::write(&claims, judged).expect("written");
    let told = world.succeed(&run("graph=file:net.txt"));
    assert!(
        told.contains("1 untested") && !told.contains("as in the committed"),
        "{told}"
    );
    let compared = world.succeed(&["compare", "quick", "mine"]);
    let lost = compared.lines().find(|line| line.contains("verdicts  "));
    assert!(lost.is_some_and(|line| line.ends_with("C16")), "{compared}");
}
