//! Studies of scripts, and workers that wrap one.

use super::{CLAIM, RUN, assert_contains, edit, page, read, study};
use crate::own_programs::{Folder, MANIFEST};
use crate::world::script;

/// Sets `loss` to about 1 for method `a` and about 5 for `b`, and counts the call.
const START: &str =
    "set -e; echo >>$CALLS; [ $2 -lt 2147483648 ]; [ $1 = a ] && loss=1.$2 || loss=5.$2\n";

/// Creates a study of a shell script. Its `$CALLS` is a shared file, whose path the study cannot see.
pub(super) fn shell(body: &str, options: &[&str]) -> Folder {
    let folder = study(
        &[("train.sh", ""), ("../calls", "")],
        &[&["--command", "sh train.sh {method} {seed} {out}"], options].concat(),
        &[("method = []", "method = [\"a\", \"b\"]"), CLAIM],
    );
    let calls = folder.path().with_file_name("calls");
    let calls = calls.to_string_lossy();
    folder.write("train.sh", &format!("CALLS=$EMPTY{calls}; {START}{body}"));
    folder
}

pub(super) fn calls(folder: &Folder) -> usize {
    read(folder, "../calls").len()
}

#[test]
fn printed_metrics_give_a_verdict_and_are_read_again_without_a_rerun() {
    let folder = shell("echo loss: 9; echo loss: $loss other=7", &[]);
    assert_contains(
        &page(&folder),
        &[
            "hold? Yes",
            "paired differences do not vary",
            "means.svg",
            "runs-loss.svg",
            "identical results",
        ],
    );
    assert_eq!(calls(&folder), 11);
    edit(&folder, "\"lower\" }", "\"lower\", other = \"lower\" }");
    assert_contains(&page(&folder), &["| 7.000 |"]);
    assert_eq!(calls(&folder), 21, "only the check");
    folder.succeed(&["--root", "study", "verify"]);
    folder.succeed(&["--root", "study", "report", "--check"]);
    folder.succeed(&["--root", "study", "clean"]);
    page(&folder);
    assert_eq!(calls(&folder), 43);
}

#[test]
fn runs_that_write_to_a_fixed_path_never_see_each_other() {
    let means = |results: &str| {
        let body = format!(
            "[ -f best ] || echo $loss >best; sleep 0.02; file={}; [ -f $file ] || echo loss >$file; cat best >>$file",
            results.replace("{out}", "$3")
        );
        let folder = shell(&body, &["--results", results]);
        ["m.csv", "../m.csv"]
            .iter()
            .for_each(|name| folder.write(name, "loss\n0\n"));
        assert!(
            !page(&folder).contains("runs-loss.svg"),
            "each run has one value"
        );
        assert_eq!(read(&folder, "m.csv"), "loss\n0\n");
        assert_eq!(read(&folder, "../m.csv"), "loss\n0\n");
        read(&folder, "study/reports/quick/study/claims.csv")
    };
    let expected = means("{out}/m.csv");
    assert_eq!(means("m.csv"), expected);
    assert_eq!(means("../m.csv"), expected);
}

#[test]
fn a_change_that_one_method_sees_reruns_it() {
    let folder = shell(
        "[ $1 = b ] || loss=$(cat shift.txt)$loss; echo loss $loss",
        &[],
    );
    folder.write("shift.txt", "0");
    assert_contains(&page(&folder), &["hold? Yes"]);
    folder.write("shift.txt", "9");
    assert_contains(&page(&folder), &["hold? No."]);
}

#[test]
fn a_failure_shows_the_error_once_with_a_command_that_repeats_it() {
    let folder = shell("echo seed $2; echo 'ValueError: no data' >&2; exit 3", &[]);
    edit(&folder, "\"b\"]", "\"b\", \"$(touch${IFS}injected)\"]");
    let (code, _, errors) = folder.run(&RUN);
    assert_eq!(
        (code, errors.matches("ValueError: no data").count()),
        (Some(1), 1),
        "{errors}"
    );
    let command = errors
        .lines()
        .find_map(|line| line.strip_prefix("  to repeat it: "))
        .unwrap();
    let again = std::process::Command::new("sh")
        .args(["-c", command])
        .output()
        .unwrap();
    assert_eq!(again.status.code(), Some(3));
    assert!(
        !crate::world::files(&folder.path())
            .keys()
            .any(|name| name.ends_with("/injected"))
    );
}

#[test]
fn a_fixed_seed_decides_nothing_and_jitter_is_reported() {
    assert_contains(
        &page(&shell("echo loss ${loss%.*}", &[])),
        &["hold? Undecided", "fixed seed"],
    );
    let jitter = shell("echo loss ${loss%.*}.$((99 - $(wc -l <$CALLS)))$2", &[]);
    assert_contains(
        &page(&jitter),
        &["hold? Yes", "does not repeat bit for bit"],
    );
}

#[test]
fn finished_runs_survive_a_kill() {
    let folder = shell(
        "[ $(wc -l <$CALLS) -ne 6 ] || kill -9 $PPID; echo loss $loss",
        &[],
    );
    assert_eq!(
        folder.run(&["--root", "study", "run", "--jobs", "1"]).0,
        None
    );
    assert_contains(&folder.run(&RUN).2, &["4 cached, 6 to run"]);
}

#[test]
fn slurm_jobs_give_the_same_page() {
    let folder = shell("echo loss $loss", &[]);
    let tools = folder.path().with_file_name("");
    let sbatch = "job=$(cat); for task in 1 2; do SLURM_ARRAY_TASK_ID=$task sh -c \"$job\" >&2; done; echo 7";
    script(&tools, "sbatch", sbatch);
    script(&tools, "scontrol", "echo MaxArraySize = 1001");
    let mut submit = folder.command(&[
        "--root", "study", "submit", "slurm", "study", "--shards", "2",
    ]);
    let output = submit
        .env("PATH", format!("{}:/usr/bin:/bin", tools.display()))
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    assert_eq!(
        read(&folder, "study/reports/quick/study/README.md"),
        page(&shell("echo loss $loss", &[]))
    );
}

pub(super) fn worker(body: &str) -> Folder {
    let folder = Folder::new();
    let (start, _) = MANIFEST.split_once("estimand").expect("a claim");
    let test = "estimand = \"mean\"\nall = [{ metric = \"noise\", below = 9 }]";
    folder.write(
        "paper.toml",
        &(start.replace("smoke = 2", "smoke = 5") + test),
    );
    let program = format!(
        "import subprocess, worker\ndef halves(cell, start, steps):\n    for step in cell.checkpoints: cell.at(step, rest=0)\n    {body}\nworker.serve(halves)"
    );
    folder.write("experiment.py", &program);
    folder
}

#[test]
#[ignore = "needs Python"]
fn a_worker_cannot_hide_a_fixed_seed_a_changed_file_or_an_error() {
    assert_contains(
        &worker("cell.once(noise=1)").succeed(&["run"]),
        &["inconclusive", "identical"],
    );
    let child = worker("subprocess.run('printf %s cau se >&2; false', shell=True, check=True)");
    assert_contains(
        &child.run(&["run"]).2,
        &["CalledProcessError", "\n    cause"],
    );
    let reader = worker("cell.once(noise=open('rows').read().split()[cell.replicate])");
    for (rows, verdict) in [
        ("1 2 1 2 1", "C1  reproduced"),
        ("1 2 1 80 1", "C1  inconclusive"),
    ] {
        reader.write("rows", rows);
        assert_contains(&reader.run(&["run"]).1, &[verdict]);
    }
}

#[test]
fn chosen_seeds_are_passed_and_listed_with_each_run() {
    let folder = shell("echo loss $loss", &[]);
    edit(&folder, "replicates = 5", "seeds = [7, 0, 42]");
    let file = "study/runs/tables/quick/study/runs.csv";
    assert_contains(&folder.succeed(&RUN), &["hold? Yes", "runs.csv"]);
    let table = read(&folder, file);
    let rows: Vec<_> = table
        .lines()
        .map(|line| line.rsplit_once(',').unwrap())
        .collect();
    let values: Vec<&str> = rows.iter().map(|row| row.0).collect();
    assert_eq!(
        values.join(" "),
        "method,seed,loss,outcome a,7,1.7,done a,0,1,done a,42,1.42,done b,7,5.7,done b,0,5,done b,42,5.42,done"
    );
    let log = std::fs::read_to_string(format!("{}/log.txt", rows[6].1));
    assert_eq!(log.unwrap(), "loss 5.42\n");
    let before = calls(&folder);
    edit(&folder, "[7, 0, 42]", "[7, 1, 42]");
    page(&folder);
    assert_contains(&read(&folder, file), &["a,1,1.1,done"]);
    assert_eq!(
        calls(&folder),
        before + 6,
        "the new seed, and the check of the others"
    );
    edit(&folder, "[7, 1, 42]", "[7, 7]");
    assert_contains(&folder.run(&RUN).2, &["lists 7 twice"]);
}

#[test]
fn more_seeds_are_added_to_the_runs_that_exist() {
    let folder = shell(
        "[ $1 = a ] && echo loss 0.$2 || echo loss 0.$((9 - ${2##${2%?}}))",
        &[],
    );
    assert_contains(&page(&folder), &["hold? Undecided"]);
    let messages = folder.run(&[&RUN[..], &["--until-decided"]].concat()).2;
    assert_contains(
        &messages,
        &["10 cells: 10 cached, 0 to run", "20 cells: 10 cached"],
    );
}

#[test]
fn reading_saved_logs_again_counts_as_cached() {
    let folder = shell("echo loss $loss other 1", &[]);
    page(&folder);
    edit(&folder, "\"lower\" }", "\"lower\", other = \"lower\" }");
    let messages = folder.run(&["--root", "study", "run", "--jobs", "1"]).2;
    assert_contains(&messages, &["10 cached, 0 to run"]);
}

#[test]
fn settings_that_tuning_rejects_cause_no_warning() {
    let folder = shell("[ $4 = 1 ] || loss=nan; echo loss $loss", &[]);
    edit(&folder, "{out}\"", "{out} {lr}\"");
    edit(&folder, "\"b\"]", "\"b\"], lr = [1, 9]");
    assert_contains(&folder.succeed(&RUN), &["includes failed runs"]);
    let tuned = "a beats b\"\ntune = { name = \"lr\", at-least = 1 }";
    edit(&folder, "a beats b\"", tuned);
    let printed = folder.succeed(&RUN);
    assert!(
        printed.contains("hold? Yes") && !printed.contains("failed runs"),
        "{printed}"
    );
}

#[test]
fn values_reach_the_script_as_they_were_typed() {
    let folder = shell("echo \"<$1>\" >>$CALLS; echo loss $loss", &[]);
    for values in ["1.0,3.10,007,1e-3", "1,3.1"] {
        folder.write("../calls", "");
        folder.succeed(
            &[
                &RUN[..],
                &["--replicates", "1", "--set", &format!("method={values}")],
            ]
            .concat(),
        );
        for value in values.split(',') {
            assert_contains(&read(&folder, "../calls"), &[&format!("<{value}>")]);
        }
    }
}

#[test]
fn a_whole_number_is_shown_with_its_decimal_point() {
    let folder = shell("echo loss $loss", &[]);
    edit(&folder, "[\"a\", \"b\"]", "[\"a\", \"b\", 7.0]");
    assert_contains(&folder.succeed(&RUN), &["\n7.0 "]);

    let shown = folder.succeed(&["--root", "study", "show", "study/runs"]);
    assert_contains(&shown, &["7.0"]);
    let pasted = [&RUN[..], &["--set", "method=a,7.0", "--plan"]].concat();
    assert_contains(&folder.succeed(&pasted), &[" 0 to run"]);
}

#[test]
fn a_case_is_shown_with_its_decimal_point() {
    let folder = shell("echo loss $loss", &[]);
    let manifest = r#"
        schema = 2
        paper = { slug = "study", title = "Study" }

        [study]
        command = "echo {method} {seed} loss {lr}"
        axes = [{ method = "a", lr = [0.5, 1.0] }, { method = "b", lr = 0.1 }]
        metrics = { loss = "lower" }
    "#;
    folder.write("study/paper.toml", manifest);
    let shown = folder.succeed(&["--root", "study", "show", "study/runs"]);
    assert_contains(&shown, &["lr=1.0 method=a"]);
}

#[test]
fn a_shown_value_finds_its_runs() {
    let folder = shell("echo loss $loss", &[]);
    edit(
        &folder,
        "[\"a\", \"b\"]",
        "[\"a\", \"b\", 3e-4, 0.00001, 0.10, 1e3]",
    );
    page(&folder);
    let run = |values: &str| folder.succeed(&[&RUN[..], &["--set", values, "--plan"]].concat());
    assert_contains(&run("method=a,0.0003,1e-5,0.1,1000"), &[" 0 to run"]);

    let printed = folder.succeed(&[&RUN[..], &["--set", "method=a,b,7e-3"]].concat());
    assert_contains(&printed, &["\n7e-3 "]);
}
