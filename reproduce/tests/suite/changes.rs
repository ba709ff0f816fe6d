//! Tests that a run says whether its numbers changed, and which results it did not compute.

use std::fs;
use std::process::Command;

use rand::SeedableRng as _;
use rand::seq::SliceRandom as _;
use rand_chacha::ChaCha8Rng;

use crate::own_programs::Folder;
use crate::world::{World, json};

const MANIFEST: &str = r#"schema = 2
paper.title = "Levels"
paper.algorithm = "experiment.py"

[worker]
command = ["python3", "experiment.py"]
sources = "*.py"

[[statement]]
says = "The small error is small"
central = true
claims = ["C1", "C2"]
measured = ["small {C1.error}", "large {C2.error}"]

[[experiment]]
name = "errors"
axes = { scale = [1, 2] }
replicates = 8
streams = { noise = "experiment" }
scalars = { error = "the final error" }

[[experiment]]
name = "large"
runs = "errors"
axes = { scale = 3 }
from = "paper"
replicates = 8
streams = { noise = "experiment" }
scalars = { error = "the final error" }

[defaults]
estimand = "mean"

[[claim]]
id = "C1"
says = "The error is small at scale 1."
experiment = "errors"
all = [{ name = "error", metric = "error", where = { scale = 1 }, at-most = 10 }]

[[claim]]
id = "C2"
says = "The error is small at scale 3."
experiment = "large"
all = [{ name = "error", metric = "error", at-most = 10 }]
"#;

/// Writes an experiment whose error at scale 1 is `level` ± 0.5.
fn set_level(folder: &Folder, level: u32) {
    let code = format!(
        "import worker\n\n\
         def errors(cell, scale):\n    \
         cell.once(error=({level} if scale == 1 else scale) + (-1) ** cell.replicate / 2)\n\n\
         worker.serve(errors)\n"
    );
    folder.write("experiment.py", &code);
}

fn levels() -> Folder {
    let folder = Folder::new();
    folder.write("paper.toml", MANIFEST);
    set_level(&folder, 1);
    folder
}

fn commit(folder: &Folder) {
    let script = "git init -q && git add reports *.py *.toml && git -c user.name=a -c user.email=a@localhost commit --allow-empty -qm a";
    let mut shell = Command::new("sh");
    let status = shell
        .args(["-c", script])
        .current_dir(folder.path())
        .status();
    assert!(status.expect("git starts").success());
}

/// Returns a command's exit code and last line.
fn ending(folder: &Folder, command: &str) -> (Option<i32>, String) {
    let (code, text, _) = folder.run(&[command]);
    (code, text.lines().last().unwrap_or_default().to_owned())
}

#[test]
#[ignore = "needs Python"]
fn the_last_line_tells_identical_results_from_changed_numbers_and_verdicts() {
    for (is_in_git, baseline) in [(true, "the committed report"), (false, "the previous run")] {
        let folder = levels();
        folder.succeed(&["run"]);
        if is_in_git {
            commit(&folder);
        }
        let identical = format!("Identical results: 0 of 16 cells differ from {baseline}.");
        assert_eq!(ending(&folder, "run"), (Some(0), identical));
        for (level, code, kind) in [
            (3, 0, "Changed numbers, same verdicts"),
            (30, 1, "Changed verdicts (1)"),
        ] {
            set_level(&folder, level);
            let (found, line) = ending(&folder, "run");
            let expected =
                format!("{kind}: 8 of 16 cells differ from {baseline}. `reproduce compare ");
            assert!(found == Some(code) && line.starts_with(&expected), "{line}");
            let command = line.split('`').nth(1).expect("a command");
            let (_, shown, _) = folder.run(&command.split(' ').skip(1).collect::<Vec<_>>());
            assert!(
                shown.contains("C1") && shown.contains(&format!(" {level}.0")),
                "{shown}"
            );
        }
    }
}

/// A statement that only the full size tests, and two claims that fail with C1 but are not quoted.
const MORE_CLAIMS: &str = r#"
[[statement]]
says = "The large error is small"
claims = "C2"
measured = "large {C2.error}"

[[statement]]
says = "The error stays small"
claims = "C3"
published = "below 5"
measured = "at scale 1"

[[claim]]
id = "C3"
says = "The error is below 5."
experiment = "errors"
all = [{ metric = "error", where = { scale = 1 }, at-most = 5, measured = "an error of {} metres" }]

[[claim]]
id = "C4"
says = "The error is below 6."
experiment = "errors"
all = [{ metric = "error", where = { scale = 1 }, at-most = 6, measured = "{} metres off" }]
"#;

#[test]
#[ignore = "needs Python"]
fn an_edit_is_named_and_each_failure_is_stated_once() {
    let folder = levels();
    folder.write("paper.toml", &format!("{MANIFEST}{MORE_CLAIMS}"));
    folder.succeed(&["run", "--size", "full"]);
    folder.succeed(&["run"]);
    commit(&folder);
    let edited = "Edited since the last commit: experiment.py\n";

    set_level(&folder, 30);
    let (code, text, _) = folder.run(&["run"]);
    assert_eq!(code, Some(1), "{text}");
    for once in [
        edited,
        "The small error is small",
        "small 30.0 [29.6, 30.4] (passes if at most 10)\n",
        "in claim C3, an error of 30.0 [29.6, 30.4] metres (passes if at most 5); at scale 1\n",
        "C4  not reproduced  30.0 [29.6, 30.4] metres off (passes if at most 6)\n",
        "Reason: it needs the full-size report, which is now out of date\n",
        "If the change is intended, ",
    ] {
        assert_eq!(text.matches(once).count(), 1, "{once}\n{text}");
    }
    assert_eq!(text.matches("30.0").count(), 3, "{text}");
    assert!(!text.contains("Published"), "{text}");
    let (_, text, _) = folder.run(&["compare", "HEAD"]);
    let named = "uncommitted edits of `experiment.py`";
    assert!(text.contains(named), "{text}");

    // An edit that changes no result is not the cause of anything.
    set_level(&folder, 1);
    let code = fs::read_to_string(folder.path().join("experiment.py")).expect("a file");
    folder.write("experiment.py", &format!("{code}# A comment.\n"));
    assert!(!folder.succeed(&["run"]).contains(edited));
    assert!(!folder.succeed(&["compare", "HEAD"]).contains(named));
}

#[test]
#[ignore = "needs Python"]
fn verify_does_not_approve_a_reference_that_differs_from_git() {
    let folder = levels();
    folder.succeed(&["run"]);
    commit(&folder);
    assert!(ending(&folder, "verify").1.ends_with(": 0 differences"));
    set_level(&folder, 3);
    folder.succeed(&["run"]);
    let (code, line) = ending(&folder, "verify");
    assert!(code == Some(0) && !line.contains("0 differences"), "{line}");
    assert!(
        line.contains("(8 of 16 cells)") && line.contains("compare HEAD"),
        "{line}"
    );
    let listed = json(&folder.succeed(&["verify", "--json"]));
    assert_eq!(listed["uncommitted"].as_array().map(Vec::len), Some(1));
}

#[test]
#[ignore = "needs Python"]
fn a_shipped_result_is_marked_and_is_not_quoted_after_the_code_has_changed() {
    let folder = levels();
    folder.succeed(&["run", "--size", "full"]);
    let text = folder.succeed(&["run"]);
    for expected in [
        "The one test that ran here passed; 1 more needs the full size.\n",
        "The full-size report answers: ✅ Yes, in these tests.\n",
        "Measured: small 1.0 [0.6, 1.4] (passes if at most 10)\n",
        "From the full-size report: held in our setting; large 3.0 [2.6, 3.4]\n",
        "\n  reproduce run halving --size full\n",
    ] {
        assert!(text.contains(expected), "{expected}\n{text}");
    }
    set_level(&folder, 30);
    let (_, text, _) = folder.run(&["run"]);
    assert!(text.contains("is stale, so it is not quoted"), "{text}");
    assert!(
        !text.contains("Yes") && !text.contains("From the full-size"),
        "{text}"
    );
    let (_, _, problems) = folder.run(&["check"]);
    assert!(
        problems.contains("is stale") && !problems.contains("size-note"),
        "{problems}"
    );
}

/// Returns the reports that a command calls stale.
fn stale_reports(folder: &Folder, line: &str) -> Vec<&'static str> {
    let mut command = folder.command(&line.split(' ').collect::<Vec<_>>());
    let output = command
        .env("BROWSER", "true")
        .output()
        .expect("the program starts");
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    let mut sizes = vec!["quick", "paper"];
    sizes.retain(|size| text.contains(&format!("reports/{size}/halving is stale")));
    assert!(
        sizes.is_empty() || text.contains("`reproduce check halving --fix"),
        "{line}: {text}"
    );
    sizes
}

#[test]
#[ignore = "needs Python"]
fn all_commands_agree_on_the_edits_of_a_worker() {
    let mut edits: [(&str, &str, &str, &[&str]); 6] = [
        ("experiment.py", "/ 2", "/ 4", &["quick", "paper"]),
        ("worker.py", "\n\n\n", "\n\n\n\n", &["quick", "paper"]),
        (
            "paper.toml",
            "{ scale = 1 }",
            "{ scale = 2 }",
            &["quick", "paper"],
        ),
        (
            "paper.toml",
            "\"python3\",",
            "\"python3\", \"-B\",",
            &["quick", "paper"],
        ),
        ("paper.toml", "scale = 3", "scale = 4", &["paper"]),
        ("paper.toml", "Levels", "Other levels", &[]),
    ];
    edits.shuffle(&mut ChaCha8Rng::seed_from_u64(0));
    let folder = levels();
    folder.succeed(&["run"]);
    folder.succeed(&["run", "--size", "full"]);

    for (name, from, to, stale) in edits {
        commit(&folder);
        let text = fs::read_to_string(folder.path().join(name)).expect("a file");
        assert!(text.contains(from), "{from}");
        folder.write(name, &text.replacen(from, to, 1));

        for is_committed in [false, true] {
            if is_committed {
                commit(&folder);
            }
            for store in ["runs", "../empty"] {
                let ask = |line: &str| stale_reports(&folder, &format!("{line} --store {store}"));
                assert_eq!(ask("check"), stale, "{to}");
                assert_eq!(ask("compare HEAD"), stale, "{to}");
                assert_eq!(ask("open halving"), stale, "{to}");
                let exported = ["quick", "full"]
                    .map(|size| ask(&format!("export halving ../tables --size {size}")));
                assert_eq!(exported.concat(), stale, "{to}");
            }
        }

        assert_eq!(
            stale_reports(&folder, "run").contains(&"paper"),
            stale.contains(&"paper"),
            "{to}"
        );
        folder.succeed(&["check", "--fix"]);
        folder.succeed(&["check", "--strict", "--store", "../empty"]);
    }
}

#[test]
#[ignore = "needs Python"]
fn code_that_was_deleted_or_saved_during_the_run_makes_a_report_stale() {
    let folder = levels();
    folder.write("helper.py", "");
    folder.succeed(&["run"]);
    fs::remove_file(folder.path().join("helper.py")).expect("removed");
    assert_eq!(stale_reports(&folder, "check --store ../empty"), ["quick"]);

    // The worker itself stands in for the user's editor.
    let code = fs::read_to_string(folder.path().join("experiment.py")).expect("a file");
    folder.write("helper.py", "");
    folder.write(
        "experiment.py",
        &format!("open('helper.py', 'a').write('#')\n{code}"),
    );
    folder.succeed(&["run", "--jobs", "1"]);
    assert_eq!(stale_reports(&folder, "check --store ../empty"), ["quick"]);
}

#[test]
fn size_smoke_prints_one_line() {
    let world = World::new();
    let text = world.succeed(&["sgd-max-margin", "--size", "smoke"]);
    assert!(
        text.starts_with("Size smoke: ") && text.len() <= 81,
        "{text}"
    );
    assert_eq!(text.lines().count(), 1);
}

#[test]
fn short_names_get_one_suggestion_and_all_selects_every_paper() {
    let world = World::new();
    for (word, hint) in [
        ("cor", "did you mean `core`?\n"),
        ("resnet", "did you mean `resnet-scaling`?\n"),
        ("--full", "use '--size full'"),
    ] {
        let errors = world.fail(2, &[word]);
        assert!(errors.contains(hint), "{errors}");
    }
    let plan = |words: &[&str]| world.succeed(&[words, &["--size", "smoke", "--plan"]].concat());
    assert_eq!(plan(&["all"]), plan(&["run"]));
    assert_eq!(plan(&["core"]).lines().count(), 7, "a row for each paper");
}
