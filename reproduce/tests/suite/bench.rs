//! Tests of `bench`: from estimates and instruction counts to history, page and exit code.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, SystemTime};

use crate::own_programs::Folder;
use crate::world::{World, repository, script};

/// Writes the benchmark runner's output for one benchmark.
fn estimate(world: &World, id: &str, nanoseconds: f64, spread: f64) {
    let folder = world.path().join("target/criterion").join(id).join("new");
    fs::create_dir_all(&folder).expect("a new folder");
    let benchmark = format!(
        r#"{{"group_id":"g","function_id":null,"value_str":null,"throughput":{{"Elements":100}},"full_id":"{id}","directory_name":"d","title":"t"}}"#
    );
    let statistic = format!(
        r#"{{"confidence_interval":{{"confidence_level":0.95,"lower_bound":{},"upper_bound":{}}},"point_estimate":{nanoseconds},"standard_error":1.0}}"#,
        nanoseconds * (1.0 - spread),
        nanoseconds * (1.0 + spread),
    );
    let estimates = format!(r#"{{"mean":{statistic},"median":{statistic},"slope":null}}"#);
    fs::write(folder.join("benchmark.json"), benchmark).expect("a file");
    fs::write(folder.join("estimates.json"), estimates).expect("a file");
}

/// Writes a profile with this instruction count.
fn profile(world: &World, instructions: u64) {
    let folder = world
        .path()
        .join("target/gungraun/demo/instructions/all/cells.cold");
    fs::create_dir_all(&folder).expect("a new folder");
    let text = format!("events: Ir\n\nfn=main\n1 {instructions}\n\ntotals: {instructions}\n");
    fs::write(folder.join("callgrind.cells.cold.out"), text).expect("a file");
}

/// Runs a command and returns its exit code and output.
fn outcome(world: &World, arguments: &[&str]) -> (i32, String) {
    let output = world.run(arguments);
    let text = [output.stdout, output.stderr].concat();
    let code = output.status.code().expect("it ends by itself");
    (code, String::from_utf8(text).expect("text"))
}

fn page(folder: &Path, name: &str) -> String {
    fs::read_to_string(folder.join("reports/performance").join(name)).expect("a page")
}

#[test]
fn unpaired_differences_are_listed_but_are_no_regression() {
    let world = World::new();
    estimate(&world, "machine/operations/multiply-add-f64", 10.0, 0.01);
    estimate(&world, "toy/kernel [2 flop]/a", 100.0, 0.01);
    estimate(&world, "toy/kernel [2 flop]/b", 100.0, 0.2);
    let (code, text) = outcome(&world, &["bench", "--save", "first"]);
    assert_eq!(code, 0, "{text}");
    assert!(text.contains("no saved baseline"), "{text}");

    // 15 % slower exceeds the threshold. For `a` it also exceeds the interval; `b` is too noisy.
    estimate(&world, "toy/kernel [2 flop]/a", 115.0, 0.01);
    estimate(&world, "toy/kernel [2 flop]/b", 115.0, 0.2);
    estimate(&world, "toy/added", 50.0, 0.01);
    estimate(&world, "machine/operations/multiply-add-f64", 20.0, 0.01);
    let (code, text) = outcome(&world, &["bench", "--save", "second"]);
    assert_eq!(code, 0, "{text}");
    assert!(
        text.contains("toy/kernel/a") && text.contains("unpaired"),
        "{text}"
    );
    assert!(!text.contains("toy/kernel/b"), "{text}");
    assert!(text.contains("without a baseline: toy/added\n"), "{text}");
    assert!(
        !text.contains("machine/"),
        "the machine is not ours: {text}"
    );
    let page_text = page(world.path(), "kernels.md");
    assert!(page_text.contains("| +15.0 % |"), "{page_text}");
    assert!(page_text.contains("| new |"), "{page_text}");
    // 200 operations in 115 ns, against 100 in 20 ns.
    assert!(page_text.contains("1.74 Gflop/s | 35 %"), "{page_text}");

    // A higher threshold lists nothing, and the point just saved gives no change.
    let (_, text) = outcome(
        &world,
        &["bench", "--dry-run", "--compare", "first", "--bar", "20"],
    );
    assert!(text.contains(" 0 differ"), "{text}");
    let (_, text) = outcome(&world, &["bench", "--dry-run", "--compare", "second"]);
    assert!(text.contains(" 0 differ"), "{text}");
    assert_eq!(
        page(world.path(), "kernels.md"),
        page_text,
        "a dry run writes nothing"
    );

    // The page is regenerated from its data files.
    fs::write(world.path().join("reports/performance/kernels.md"), "gone").expect("a file");
    let (code, text) = outcome(&world, &["report", "--check"]);
    assert_eq!(code, 1, "{text}");
    assert!(text.contains("reports/performance/kernels.md"), "{text}");
    outcome(&world, &["report"]);
    assert_eq!(page(world.path(), "kernels.md"), page_text);
}

#[test]
fn saving_again_replaces_and_unsaved_points_are_no_baseline() {
    let world = World::new();
    estimate(&world, "toy/kernel/a", 100.0, 0.01);
    outcome(&world, &["bench", "--save", "first"]);
    estimate(&world, "toy/kernel/a", 150.0, 0.01);
    assert!(world.succeed(&["bench"]).contains("+50.0 %"));
    // Still slower than the saved point, though an unsaved one lies between.
    assert!(world.succeed(&["bench"]).contains("+50.0 %"));
    let (code, _) = outcome(&world, &["bench", "--save", "first"]);
    assert_eq!(code, 0);
    let history = world.path().join("reports/performance/history.csv");
    let text = fs::read_to_string(history).expect("a history");
    assert_eq!(
        text.lines()
            .filter(|line| line.starts_with("first,"))
            .count(),
        1
    );
}

#[test]
fn wrong_input_is_named() {
    let world = World::new();
    let (code, text) = outcome(&world, &["bench"]);
    assert_eq!(code, 2, "{text}");
    assert!(text.contains("just bench"), "{text}");
    estimate(&world, "toy/kernel/a", 100.0, 0.01);
    let (code, text) = outcome(&world, &["bench", "--compare", "frist"]);
    assert_eq!(code, 2, "{text}");
    assert!(text.contains("no results for this processor"), "{text}");
    outcome(&world, &["bench", "--save", "first"]);
    let (code, text) = outcome(&world, &["bench", "--compare", "frist"]);
    assert_eq!(code, 2, "{text}");
    assert!(text.contains("did you mean `first`"), "{text}");
    let (code, text) = outcome(&world, &["bench", "--save", "a,b"]);
    assert_eq!(code, 2, "{text}");
    assert!(text.contains("letters, digits"), "{text}");

    let history = world.path().join("reports/performance/history.csv");
    let before = fs::read_to_string(&history).expect("a history");
    for nothing in [0.001, 0.0] {
        estimate(&world, "toy/kernel/b", nothing, 0.01);
        let (code, text) = outcome(&world, &["bench", "--save", "next"]);
        assert_eq!(code, 2, "{text}");
        assert!(text.contains("`toy/kernel/b` must be positive"), "{text}");
        assert_eq!(fs::read_to_string(&history).expect("still there"), before);
    }
    estimate(&world, "toy/kernel/b", 1.0, 0.01);
    let damaged = fs::read_to_string(&history).expect("a history") + "half,a,row\n";
    fs::write(&history, &damaged).expect("a file");
    let (code, text) = outcome(&world, &["bench", "--save", "next"]);
    assert_eq!(code, 2, "{text}");
    assert!(
        text.contains("history.csv") && text.contains("line"),
        "{text}"
    );
    assert_eq!(fs::read_to_string(&history).expect("still there"), damaged);
}

#[test]
fn more_instructions_than_the_limit_fail() {
    let world = World::new();
    let (code, text) = outcome(&world, &["bench", "--instructions"]);
    assert_eq!(code, 2, "{text}");
    profile(&world, 10_000);
    let (code, text) = outcome(&world, &["bench", "--instructions"]);
    assert_eq!(code, 1, "{text}");
    assert!(text.contains("no instruction limit yet"), "{text}");
    fs::create_dir_all(world.path().join("reports/performance")).expect("a folder");
    let (code, text) = outcome(&world, &["bench", "--instructions", "--accept"]);
    assert_eq!(code, 0, "{text}");
    let history = page(world.path(), "instruction-history.csv");
    assert!(
        history.ends_with(",demo/cells.cold,10000,true\n"),
        "{history}"
    );
    profile(&world, 10_300);
    assert_eq!(outcome(&world, &["bench", "--instructions"]).0, 0);
    profile(&world, 10_500);
    let (code, text) = outcome(&world, &["bench", "--instructions"]);
    assert_eq!(code, 1, "{text}");
    assert!(
        text.contains("demo/cells.cold: 10000 -> 10500 instructions (+5.0 %)"),
        "{text}"
    );
}

#[test]
fn timings_below_a_crate_are_blamed_on_a_relative_target_folder() {
    let world = World::new();
    fs::create_dir_all(world.path().join("papers/mspd/built/criterion")).expect("a new folder");
    let mut bench = world.command(&["bench", "--dry-run"]);
    let output = bench.env("CARGO_TARGET_DIR", "built").output();
    let errors = String::from_utf8(output.expect("it starts").stderr).expect("text");
    assert!(errors.contains("papers/mspd/built/criterion"), "{errors}");
    assert!(errors.contains("CARGO_TARGET_DIR is relative"), "{errors}");
}

#[test]
fn the_bench_script_gives_criterion_absolute_folders() {
    let world = World::new();
    let root = world.path().canonicalize().expect("a folder");
    fs::write(root.join("Cargo.toml"), "").expect("a file");
    script(&root, "cargo", "echo \"$CARGO_TARGET_DIR $CRITERION_HOME\"");
    let line = "PATH=$PWD:$PATH CARGO_TARGET_DIR=built CRITERION_HOME=/times bash \"$0\"";
    let mut shell = Command::new("sh");
    shell.args(["-c", line]).current_dir(&root);
    shell.arg(repository().join("harness/performance/bench"));
    let printed = shell.output().expect("a shell starts").stdout;
    let expected = format!("{}/built /times\n", root.display());
    assert_eq!(String::from_utf8_lossy(&printed), expected);
}

#[test]
fn results_are_found_in_the_configured_target_folder() {
    let world = World::new();
    estimate(&world, "toy/kernel", 100.0, 0.01);
    profile(&world, 1000);
    let root = world.path();
    let profiles = root.join("built/callgrind");
    fs::rename(root.join("target"), root.join("built")).expect("moved");
    fs::rename(root.join("built/gungraun"), &profiles).expect("moved");
    fs::write(
        profiles.join("demo/instructions/all/cells.cold/name"),
        "toy/a, b",
    )
    .expect("a file");
    fs::write(root.join("Cargo.toml"), "[workspace]\n").expect("a file");
    let run = |arguments: &[&str], variable, value| {
        let mut command = world.command(arguments);
        command
            .env_remove("CARGO_TARGET_DIR")
            .env("CARGO", env!("CARGO"));
        let output = command.env(variable, value).output().expect("it starts");
        String::from_utf8([output.stdout, output.stderr].concat()).expect("text")
    };
    let text = run(&["bench", "--dry-run"], "CRITERION_HOME", "built/criterion");
    assert!(text.contains("no saved baseline"), "{text}");
    let text = run(
        &["bench", "--instructions"],
        "CARGO_BUILD_TARGET_DIR",
        "built",
    );
    assert!(text.contains("toy/a, b: no instruction limit"), "{text}");
}

#[test]
#[ignore = "needs Python"]
fn the_time_of_a_first_run_is_judged_by_recorded_seconds() {
    let folder = Folder::new();
    let (code, _, errors) = folder.run(&["bench", "--seconds"]);
    assert_eq!(code, Some(2), "{errors}");
    folder.succeed(&["run"]);
    let told = folder.succeed(&["bench", "--seconds"]);
    assert!(told.contains("recorded the durations of 1 paper"), "{told}");
    let seconds = folder.path().join("reports/performance/seconds.csv");
    let text = fs::read_to_string(&seconds).expect("a table");
    let row = text.lines().nth(1).expect("a row");
    assert!(row.starts_with("halving,halves,"), "{text}");
    assert!(page(&folder.path(), "times.md").contains("| halving |"));

    let names = text.lines().next().expect("names");
    let hours = format!("{names}\nhalving,halves,7200,2026-01-31,abc,cpu\n");
    fs::write(&seconds, hours).expect("written");
    let plan = ["run", "--plan", "--jobs", "1", "--store", "elsewhere"];
    let told = folder.succeed(&plan);
    assert!(told.contains("about 2 hours on one thread"), "{told}");
    // Two of six cells.
    let third = folder.succeed(&[&plan[..], &["--set", "start=2"]].concat());
    assert!(third.contains("about 40 minutes"), "{third}");
}

#[test]
fn a_timing_keeps_its_own_revision_and_processor() {
    let world = World::new();
    for arguments in [
        "init --quiet",
        "add README.md papers",
        "commit --quiet --message first",
    ] {
        let mut git = Command::new("git");
        git.args(["-c", "user.name=test", "-c", "user.email=test@localhost"]);
        let status = git
            .current_dir(world.path())
            .args(arguments.split(' '))
            .status();
        assert!(status.expect("git starts").success(), "{arguments}");
    }
    estimate(&world, "toy/old", 100.0, 0.01);
    let path = world
        .path()
        .join("target/criterion/toy/old/new/estimates.json");
    let written = fs::metadata(&path).and_then(|data| data.modified());
    let written: SystemTime = written.expect("a time") - Duration::from_hours(1);
    let file = fs::File::options().write(true).open(&path);
    file.and_then(|file| file.set_modified(written))
        .expect("a new time");
    let errors = world.fail(2, &["bench", "--save", "mine"]);
    assert!(errors.contains("older than the sources"), "{errors}");

    let record = |estimates: &str| {
        let origin = serde_json::json!({
            "commit": "0123456789abcdef", "date": "2020-01-31", "status": " M papers/a.rs",
            "cpuinfo": "model name\t: Old CPU", "estimates": estimates,
        });
        fs::write(path.with_file_name("origin.json"), origin.to_string()).expect("a file");
    };
    record("those of another run");
    world.fail(2, &["bench", "--save", "mine"]);
    record(&fs::read_to_string(&path).expect("the estimates"));
    let (code, text) = outcome(&world, &["bench", "--save", "mine"]);
    assert!(
        code == 0 && text.contains("measured earlier, at 0123456789+ on Old CPU"),
        "{text}"
    );
    let history = page(world.path(), "history.csv");
    let row = history.lines().last().expect("a row");
    assert!(
        row.starts_with("mine,true,2020-01-31,0123456789+,") && row.contains(",Old CPU,toy/old,"),
        "{row}"
    );
}

#[test]
fn another_workload_is_not_compared() {
    let world = World::new();
    estimate(&world, "toy/kernel [2 flop]", 100.0, 0.01);
    world.succeed(&["bench", "--save", "first"]);
    fs::remove_dir_all(world.path().join("target")).expect("removed");
    estimate(&world, "toy/kernel [8 flop]", 400.0, 0.01);
    let text = world.succeed(&["bench"]);
    assert!(
        text.contains("workload changed: toy/kernel") && !text.contains("+300"),
        "{text}"
    );
}

#[test]
#[ignore = "needs Python"]
fn timings_stay_on_the_page_when_the_code_changes() {
    let folder = Folder::new();
    folder.succeed(&["run"]);
    let git = |arguments: &str| {
        let mut git = Command::new("git");
        git.args(["-c", "user.name=test", "-c", "user.email=test@localhost"]);
        let output = git
            .current_dir(folder.path())
            .args(arguments.split(' '))
            .output();
        String::from_utf8(output.expect("git starts").stdout).expect("text")
    };
    for arguments in ["init --quiet", "add .", "commit --quiet --message first"] {
        git(arguments);
    }
    let commit = git("rev-parse HEAD");
    let table = format!(
        "bench,date,revision,seconds,change,change_low,change_high,rounds,cpu,version
halving/step,2026-01-30,0123456789,1,,,,8,Toy,0.1
halving/step,2026-01-31,{},1,1,0.9,1.1,8,Toy,0.2
",
        &commit[..10]
    );
    fs::create_dir_all(folder.path().join("reports/performance")).expect("a folder");
    folder.write("reports/performance/revisions.csv", &table);
    folder.succeed(&["bench", "--stamp"]);
    assert!(page(&folder.path(), "README.md").contains("| 1.00× [0.90, 1.10] since 0.1 | No |"));
    assert!(page(&folder.path(), "history-halving.svg").contains("prefers-color-scheme:dark"));
    folder.succeed(&["check", "--strict"]);

    folder.write("helper.py", "SCALE = 2\n");
    folder.succeed(&["report", "--check"]);
    let (_, output, errors) = folder.run(&["check", "--strict"]);
    assert!(!(output + &errors).contains("timings"), "{errors}");
}
