//! Sharded runs without a scheduler: `submit` plans, `work` runs and `merge` reports.

use std::fs;
use std::path::{Path, PathBuf};

use crate::own_programs::Folder;
use crate::world::{World, assert_same_files, files, json, script};

const WHAT: [&str; 3] = ["sgd-max-margin/rates", "--size", "smoke"];

/// Plans three shards of a run that reports into `shards`, and returns the plan file.
fn planned(world: &World) -> String {
    let rest = ["--out", "shards", "--shards", "3", "--plan"];
    let words = [&["submit", "slurm"], &WHAT[..], &rest].concat();
    file_in(&world.succeed(&words))
}

/// Extracts the plan file from the job scripts.
pub(crate) fn file_in(scripts: &str) -> String {
    let plan = scripts.split("--plan ").nth(1).expect("a command");
    let plan = plan.split_whitespace().next().expect("a file");
    plan.to_owned()
}

#[test]
fn shards_give_the_bytes_of_one_run() {
    let world = World::new();
    let plan = planned(&world);
    let work = |shard| world.succeed(&["work", "--plan", &plan, "--shard", shard]);
    work("1/3");
    let missing = world.fail(1, &["merge", "--plan", &plan]);
    assert!(missing.contains("from shards 2, 3;"), "{missing}");
    assert!(!world.path().join("shards").exists());
    // A shard that keeps its results on a local disk until it ends.
    let scratch = world.path().join("scratch-of-the-node");
    fs::create_dir(&scratch).expect("a new folder");
    let words = ["work", "--plan", &plan, "--shard", "2/3", "--local-store"];
    let output = world.command(&words).env("TMPDIR", &scratch).output();
    let output = output.expect("the binary starts");
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{said}");
    assert!(said.contains("shard 2/3: results are kept in `"), "{said}");
    assert!(said.contains("scratch-of-the-node"), "{said}");
    assert_eq!(fs::read_dir(scratch).expect("it is there").count(), 0);
    // A shard whose store is merged later.
    let (shard, local) = (["--shard", "3/3"], ["--store", "local"]);
    world.succeed(&[&["work", "--plan", &plan], &shard[..], &local].concat());
    let merged = world.succeed(&["merge", "local", "--plan", &plan]);
    assert!(merged.contains("local: "), "{merged}");
    let plain = ["--out", "plain", "--store", "one"];
    world.succeed(&[&["run"], &WHAT[..], &plain].concat());
    let report = |name| files(&world.path().join(name));
    assert_same_files(&report("shards"), &report("plain"));
}

#[test]
#[ignore = "needs Python"]
fn a_program_in_another_language_runs_in_shards() {
    let folder = Folder::new();
    let submit = ["submit", "slurm", "--shards", "2", "--out", "shards"];
    let plan = file_in(&folder.succeed(&[&submit[..], &["--plan"]].concat()));
    for shard in ["1/2", "2/2"] {
        folder.succeed(&["work", "--plan", &plan, "--shard", shard]);
    }
    let made = fs::read_to_string(&plan).expect("a plan");
    // Simulate nodes with a different interpreter from the machine that merges.
    fs::write(&plan, made.replace("Python 3", "Python 2")).expect("written");
    let (code, _, errors) = folder.run(&["merge", "--plan", &plan]);
    assert_eq!(code, Some(2), "{errors}");
    assert!(errors.contains("was made with Python 2"), "{errors}");
    fs::write(&plan, made).expect("written");
    folder.succeed(&["merge", "--plan", &plan]);
    folder.succeed(&["run", "--out", "plain", "--store", "one"]);
    let report = |name| files(&folder.path().join(name));
    assert_same_files(&report("shards"), &report("plain"));
}

#[test]
fn a_mistake_is_one_message() {
    let world = World::new();
    let plan = planned(&world);
    let work = |shard| world.fail(2, &["work", "--plan", &plan, "--shard", shard]);
    assert!(work("4/3").contains("I from 1 to N"));
    assert!(work("1/2").contains("has 3 shards, not 2"));
    let endless = world.fail(2, &["merge", "--plan", "/dev/zero"]);
    assert!(endless.contains("/dev/zero is not a plan"), "{endless}");
    let words = [&["submit", "slurm"], &WHAT[..], &["--shards", "2"]].concat();
    let output = world.command(&words).env("PATH", "").output();
    let output = output.expect("the binary starts");
    let errors = String::from_utf8_lossy(&output.stderr).into_owned();
    assert_eq!(output.status.code(), Some(2), "{errors}");
    assert!(errors.contains("`sbatch` is not installed"), "{errors}");
}

#[test]
fn a_plan_of_another_toolchain_is_refused_unless_the_report_may_say_so() {
    let world = World::new();
    let plan = planned(&world);
    for shard in ["1/3", "2/3", "3/3"] {
        world.succeed(&["work", "--plan", &plan, "--shard", shard]);
    }
    let text = fs::read_to_string(&plan).expect("a plan");
    fs::write(&plan, text.replace("rustc ", "rustc 0.")).expect("written");
    for words in [&["merge"][..], &["work", "--shard", "1/3"]] {
        let refused = world.fail(2, &[words, &["--plan", &plan]].concat());
        assert!(refused.contains("made with rustc 0."), "{refused}");
    }
    world.succeed(&["merge", "--allow-mixed", "--plan", &plan]);
    let page = world.path().join("shards/sgd-max-margin/README.md");
    let page = fs::read_to_string(page).expect("a page");
    assert!(page.contains("--size smoke --allow-mixed"), "{page}");
}

/// Creates a mock program that prints this text.
fn imitate(folder: &Path, program: &str, text: &str) {
    script(folder, program, &format!("cat <<'END'\n{text}\nEND"));
}

#[test]
fn plans_that_slurm_still_has_are_shown_and_never_cleaned() {
    let world = World::new();
    let plan = PathBuf::from(planned(&world));
    let digest = plan.file_stem().expect("a name").to_string_lossy();
    let foreign = plan.with_file_name("notes.txt");
    fs::write(plan.with_extension("3.log"), "").expect("written");
    fs::write(&foreign, "").expect("written");
    let slurm = world.path().join("slurm");
    fs::create_dir(&slurm).expect("a new folder");
    let path = format!("{}:/usr/bin:/bin", slurm.display());
    let ask = |words: &[&str]| {
        let output = world.command(words).env("PATH", &path).output();
        String::from_utf8(output.expect("the binary starts").stdout).expect("UTF-8")
    };
    let unheard = world.command(&["clean"]).env("PATH", &slurm).output();
    let unheard = unheard.expect("the binary starts").stderr;
    let unheard = String::from_utf8_lossy(&unheard);
    assert!(
        plan.exists() && unheard.contains("`squeue` is not installed"),
        "{unheard}"
    );
    let task = |rest: &str| format!("reproduce-{digest}|{rest}");
    imitate(&slurm, "squeue", &task("7_2|RUNNING|1:02|node3"));
    let ended = [
        task("7_2|RUNNING|1:02|node3"),
        task("7_1|TIMEOUT|4:00|node1"),
    ];
    imitate(&slurm, "sacct", &ended.join("\n"));
    let status = ask(&["status"]);
    let lines: Vec<&str> = status.lines().collect();
    assert_eq!(
        lines,
        ["7_2  RUNNING  1:02  node3", "7_1  TIMEOUT  4:00  node1"]
    );
    let tasks = &json(&ask(&["status", "--json"]))["tasks"];
    assert_eq!(tasks[1]["state"], "TIMEOUT");

    ask(&["clean"]);
    assert!(plan.exists());
    script(&slurm, "squeue", "exit 1");
    ask(&["clean"]);
    assert!(plan.exists(), "nobody knows whether it is needed");
    imitate(&slurm, "squeue", "");
    let cleaned = ask(&["clean"]);
    assert!(cleaned.contains("2 files of submitted runs"), "{cleaned}");
    assert!(!plan.exists() && foreign.exists());
}

#[test]
fn cleaning_leaves_the_tables_of_a_submitted_run() {
    let world = World::new();
    // Two linearly separable classes.
    let row = |row| {
        format!(
            "{},{},{}\n",
            row % 13 + 20 * (row % 2),
            row * 7 % 13,
            row % 2
        )
    };
    let rows = (0..60).map(row);
    let table = format!("height,weight,label\n{}", rows.collect::<String>());
    fs::write(world.path().join("mine.csv"), table).expect("written");
    let run = ["sgd-max-margin/real-data", "--data", "iris=mine.csv"];
    let submit = [
        "submit", "slurm", "--size", "smoke", "--shards", "1", "--plan",
    ];
    let plan = file_in(&world.succeed(&[&submit[..], &run].concat()));
    // Without Slurm, nothing reports that the plan is still needed.
    let clean = || world.command(&["clean"]).env("PATH", "").output();
    assert!(clean().expect("the binary starts").status.success());
    world.succeed(&["work", "--plan", &plan, "--shard", "1/1"]);
}

#[test]
fn a_store_without_results_is_merged_and_no_store_is_not() {
    let world = World::new();
    // Simulate a machine that was stopped during its first cell.
    fs::create_dir_all(world.path().join("begun/snapshots")).expect("a new folder");
    let merged = world.succeed(&["merge", "begun"]);
    assert!(
        merged.contains("begun: 0 results and 0 checkpoints"),
        "{merged}"
    );
    fs::create_dir_all(world.path().join("noise/segments")).expect("a new folder");
    fs::write(world.path().join("noise/segments/000001.log"), [7; 500]).expect("written");
    world.fail(2, &["merge", "noise"]);
    let refused = world.fail(2, &["merge", "papers"]);
    assert!(
        refused.contains("papers is not a result cache"),
        "{refused}"
    );
}
