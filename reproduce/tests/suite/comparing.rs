//! Tests of `compare`.

use std::fs;
use std::process::Command;

use crate::world::{World, json};

const SLUG: &str = "sgd-max-margin";

#[test]
fn a_variant_against_the_whole_run() {
    let world = World::new();
    world.run(&["run", SLUG, "--size", "smoke", "--quiet"]);
    let target = format!("{SLUG}/rates");
    let sweep = [
        "run",
        &target,
        "--size",
        "smoke",
        "--quiet",
        "--set",
        "step-factor=0.5,1",
    ];
    world.succeed(&[&sweep[..], &["--name", "steps"]].concat());
    let output = world.run(&["compare", "smoke", "steps", "--json"]);
    let value = json(&String::from_utf8_lossy(&output.stdout));
    let found = &value["comparisons"][0];
    let moved = found["Verdicts that moved"].as_array().expect("a list");
    assert_eq!(output.status.code(), Some(i32::from(!moved.is_empty())));
    let inputs = &found["Inputs that differ"][0];
    assert_eq!(
        (&inputs["axis"], &inputs["is"]),
        (&"step-factor".into(), &"0.5, 1".into())
    );
    let cells = &found["Cells"][0];
    assert_eq!(
        (&cells["same"], &cells["only before"]),
        (&cells["only now"], &0.into())
    );
    let change = &found["What changed most in each claim"][0];
    assert_eq!(change["shared replicates"], 2);
    let same = world.succeed(&["compare", "smoke", "smoke"]);
    assert!(
        same.contains("verdicts changed: 0;") && !same.contains("changed most"),
        "{same}"
    );
    let errors = world.fail(2, &["compare", "smoke", "stesp"]);
    assert!(errors.contains("variants: steps"), "{errors}");
}

#[test]
fn what_a_revision_has_committed_against_the_present_reports() {
    let world = World::new();
    let git = |arguments: &[&str]| {
        let mut command = Command::new("git");
        command.args(["-c", "user.name=test", "-c", "user.email=test@localhost"]);
        let output = command.current_dir(world.path()).args(arguments).output();
        assert!(
            output.expect("git starts").status.success(),
            "{arguments:?}"
        );
    };
    let path = world.quick_report(SLUG).join("claims.json");
    git(&["init", "--quiet"]);
    git(&["add", "reports"]);
    git(&["commit", "--quiet", "--message", "reports"]);
    world.succeed(&["compare", "HEAD"]);
    let text = fs::read_to_string(&path).expect("verdicts");
    let moved = text.replacen(
        "\"verdict\": \"inconclusive\"",
        "\"verdict\": \"reproduced\"",
        1,
    );
    fs::write(&path, moved).expect("written");
    let output = world.run(&["compare", "HEAD", "--markdown"]);
    let text = String::from_utf8_lossy(&output.stdout);
    assert_eq!(output.status.code(), Some(1), "{text}");
    assert!(text.contains("| inconclusive → reproduced. "), "{text}");
}

#[test]
fn papers_that_a_variant_left_out_are_not_listed() {
    let world = World::new();
    world.run(&["run", SLUG, "lpi-gd", "--size", "smoke", "--quiet"]);
    world.run(&["run", SLUG, "--size", "smoke", "--quiet", "--name", "one"]);
    for sides in [["smoke", "one"], ["one", "smoke"]] {
        let text = world.succeed(&["compare", sides[0], sides[1]]);
        assert!(text.contains("reports compared: 1"), "{text}");
        assert!(!text.contains("lpi-gd"), "{text}");
    }
}
