//! Tests that a worker's cached results are not used once its behaviour has changed.

use std::fs;
use std::os::unix::fs::symlink;

use crate::own_programs::{Folder, MANIFEST};
use crate::world::json;

/// Creates a paper of twelve cells whose method `mine` records the value of a Python expression.
fn paper(expression: &str) -> Folder {
    let folder = Folder::new();
    let axes = "start = [1, 2], method = [\"base\", \"mine\"], steps = 10";
    let manifest = MANIFEST.replace("start = [1, 2], steps = 10", axes);
    let each = "each = [\"start\", \"method\"]";
    folder.write("paper.toml", &manifest.replace("each = \"start\"", each));
    let program = format!(
        "import os, time, worker

def halves(cell, start, method, steps):
    for step in cell.checkpoints:
        cell.at(step, rest=start / 2**step)
    cell.once(noise={expression} if method == 'mine' else 0)

worker.serve(halves)
"
    );
    folder.write("experiment.py", &program);
    folder
}

/// Runs the paper with the variable `NOISE`. Returns the number of cells that ran, and standard error.
fn run(folder: &Folder, noise: &str, options: &[&str]) -> (Option<u64>, String) {
    let mut command = folder.command(&["run", "--json"]);
    command.args(options).env("NOISE", noise);
    command.env("PYTHONPATH", folder.path().with_file_name("packages"));
    let output = command.output().expect("the binary starts");
    let errors = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(output.status.success(), "{errors}");
    let ran = json(&String::from_utf8_lossy(&output.stdout))["cells"]["ran"].as_u64();
    (ran, errors)
}

const STALE: &str = "no longer gives its cached result";
const CHANGED: &str = "have since changed";
/// A value that no check can confirm.
const CLOCK: &str = "time.time()";
const VARIABLE: &str = "float(os.environ['NOISE'])";
/// A copy of all variables does not show which of them matter.
const UNTRACKED: &str = "float(dict(os.environ)['noise'.upper()])";

#[test]
#[ignore = "needs Python"]
fn a_changed_variable_file_or_package_reruns_the_cells() {
    let file = "float(os.read(os.open('../packages/noise', os.O_RDONLY), 9))";
    for expression in [UNTRACKED, file, "__import__('library').NOISE"] {
        let folder = paper(expression);
        let packages = folder.path().with_file_name("packages");
        fs::create_dir(&packages).expect("a new folder");
        let mut reports = Vec::new();
        // The lengths differ, so that Python does not reuse its bytecode.
        for noise in ["0.5", "0.25", "0.5"] {
            fs::write(packages.join("noise"), noise).expect("written");
            fs::write(packages.join("library.py"), format!("NOISE = {noise}")).expect("written");
            let (ran, errors) = run(&folder, noise, &[]);
            assert_eq!(ran, Some(12), "{expression}: {errors}");
            let reason = if expression == UNTRACKED {
                STALE
            } else {
                CHANGED
            };
            assert_eq!(errors.contains(reason), !reports.is_empty(), "{errors}");
            assert_eq!(run(&folder, noise, &[]), (Some(0), String::new()));
            let cells = folder.path().join("reports/quick/halving/cells.csv");
            reports.push(fs::read(cells).expect("a report"));
        }
        assert!(reports[0] != reports[1] && reports[0] == reports[2]);
    }
}

#[test]
#[ignore = "needs Python"]
fn results_of_two_environments_are_not_combined() {
    let folder = paper(UNTRACKED);
    run(&folder, "0.5", &["--set", "start=3"]);
    run(
        &folder,
        "0.25",
        &["--set", "start=4", "--set", "method=base"],
    );
    for noise in ["0.25", "0.5"] {
        let (_, errors) = run(&folder, noise, &["--set", "start=3,4"]);
        assert!(errors.contains(STALE), "{noise}: {errors}");
    }
}

#[test]
#[ignore = "needs Python"]
fn stale_results_stay_available_until_they_are_cleaned() {
    let folder = paper(UNTRACKED);
    run(&folder, "0.5", &[]);
    assert_eq!(run(&folder, "0.25", &["--allow-mixed"]).0, Some(0));
    let (ran, errors) = run(&folder, "0.25", &["--replicates", "1"]);
    assert!(ran == Some(6) && errors.contains(STALE), "{errors}");
    assert_eq!(run(&folder, "0.25", &["--allow-mixed"]).0, Some(0));
    assert_eq!(run(&folder, "0.25", &[]).0, Some(6));
    let cleaned = json(&folder.succeed(&["clean", "--stale", "--json"]));
    assert_eq!(cleaned["kept"], 12, "{cleaned}");
    assert_eq!(run(&folder, "0.25", &[]).0, Some(0));
}

#[test]
#[ignore = "needs Python"]
fn results_that_cannot_be_checked_are_kept_with_a_warning() {
    for (expression, reason) in [
        (CLOCK, "gives a different result in every run"),
        (
            UNTRACKED,
            "no longer runs: the worker reported an error: ValueError",
        ),
    ] {
        let folder = paper(expression);
        run(&folder, "0.5", &[]);
        let (ran, errors) = run(&folder, "no number", &[]);
        assert_eq!(ran, Some(0), "{errors}");
        assert_eq!(errors.matches(reason).count(), 1, "{errors}");
    }
}

#[test]
#[ignore = "needs Linux and Python"]
fn a_worker_that_cannot_be_checked_runs_again_after_a_change_outside_its_folder() {
    let compiled = "(c := __import__('ctypes').CDLL(None)).close(c.open(b'../packages/table', 0))";
    for (expression, name) in [
        ("__import__('helper').SHIFT", "helper.py"),
        (compiled, "table"),
        ("len(os.listdir('../packages'))", "added"),
        (
            "__import__('ctypes').CDLL(None).access(f'../packages/{method}.on'.encode(), 0)",
            "mine.on",
        ),
        ("os.path.exists('../packages/switch')", "switch"),
    ] {
        let folder = paper(&format!("{CLOCK} + {expression}"));
        fs::create_dir(folder.path().with_file_name("packages")).expect("a new folder");
        folder.write("../packages/helper.py", "SHIFT = 1");
        folder.write("../packages/table", "1");
        run(&folder, "", &[]);
        folder.write("notes.txt", "");
        let mut again = folder.command(&["run"]);
        let again = again
            .env("PYTHONPATH", folder.path().with_file_name("packages"))
            .output();
        let printed = String::from_utf8(again.expect("the binary starts").stdout).expect("text");
        assert!(printed.contains("No change from"), "{printed}");

        folder.write(&format!("../packages/{name}"), "SHIFT = 10");
        let (code, _, errors) = folder.run(&["check"]);
        assert!(
            code == Some(1) && errors.contains("../packages/"),
            "{errors}"
        );
        let (ran, errors) = run(&folder, "", &[]);
        assert!(ran == Some(12) && errors.contains(CHANGED), "{errors}");
        assert_eq!(run(&folder, "", &[]).0, Some(0), "{name}");
    }
}

#[test]
#[ignore = "needs Linux and Python"]
fn the_data_that_a_configuration_names_is_an_input() {
    let path = "__import__('json').load(open(method + '.json'))['data'].encode()";
    let folder = paper(&format!(
        "{CLOCK} + (c := __import__('ctypes').CDLL(None)).close(c.open({path}, 0))"
    ));
    let table = folder.path().with_file_name("table");
    folder.write(
        "mine.json",
        &format!("{{\"data\": \"{}\"}}", table.display()),
    );
    for text in ["1", "22"] {
        folder.write("../table", text);
        assert_eq!(
            [(); 2].map(|()| run(&folder, "", &[]).0),
            [Some(12), Some(0)]
        );
    }
}

#[test]
#[ignore = "needs Linux and Python"]
fn neither_a_bare_word_nor_a_cache_of_compiled_code_is_an_input() {
    // The shell stands for another program, and the second file for numba's.
    let folder = paper(
        "os.system('cat $(cat ../where) >&2') + len(f'../../v/{start}.csv') + len(open('__pycache__/f.nbi').read() + 'w') * 0",
    );
    for name in ["../../v", "../../w", "__pycache__"] {
        fs::create_dir(folder.path().join(name)).expect("a new folder");
    }
    folder.write("../where", "../../w/other");
    for (text, expected) in [("1", 12), ("22", 0)] {
        folder.write("../../w/other", text);
        folder.write(&format!("../../v/new-{text}"), text);
        folder.write("__pycache__/f.nbi", text);
        let (ran, errors) = run(&folder, "", &[]);
        assert!(
            ran == Some(expected) && !errors.contains("f.nbi"),
            "{errors}"
        );
    }
}

#[test]
#[ignore = "needs Python"]
fn a_link_that_leads_to_another_folder_reruns_the_cells() {
    let folder = paper(&format!("{CLOCK} + len(open('../latest/table').read())"));
    let link = folder.path().with_file_name("latest");
    let ran_with = |version: &str| {
        drop(fs::remove_file(&link));
        symlink(version, &link).expect("a new link");
        run(&folder, "", &[]).0
    };
    for version in ["first", "second"] {
        fs::create_dir(link.with_file_name(version)).expect("a new folder");
        folder.write(&format!("../{version}/table"), version);
        assert_eq!([ran_with(version), ran_with(version)], [Some(12), Some(0)]);
    }
}

#[test]
#[ignore = "needs Python"]
fn a_changed_variable_reruns_the_cells_even_if_no_result_shows_it() {
    let folder = paper(&format!("0 * {VARIABLE}"));
    run(&folder, "1", &[]);
    let (ran, errors) = run(&folder, "2", &[]);
    assert!(
        ran == Some(12) && errors.contains("`$NOISE` changed"),
        "{errors}"
    );
    assert_eq!(run(&folder, "3", &["--allow-mixed"]).0, Some(0));
    assert_eq!(run(&folder, "3", &[]).0, Some(0));
}

#[test]
#[ignore = "needs Python"]
fn only_results_that_were_all_repeated_are_called_identical() {
    let folder = paper("1");
    folder.succeed(&["run"]);
    assert!(folder.succeed(&["run"]).contains("Identical results"));

    let noisy = paper(CLOCK);
    noisy.succeed(&["run"]);
    let printed = noisy.succeed(&["run"]).replace('\n', " ");
    assert!(
        printed.contains("No change") && printed.contains("of those checked"),
        "{printed}"
    );
}

#[test]
#[ignore = "needs Linux and Python"]
fn a_childs_output_in_the_workers_folder_reruns_nothing() {
    let folder =
        paper("os.system(f'echo {start} >out' + '.txt$EMPTY') + int(open('out.txt').read())");
    let ran = [(); 2].map(|()| run(&folder, "", &["--jobs", "1"]).0);
    assert_eq!(ran, [Some(12), Some(0)]);
}

#[test]
#[ignore = "needs Python"]
fn a_folder_or_file_that_the_worker_also_writes_remains_an_input() {
    let folder = paper(&format!(
        "{CLOCK} + len(os.listdir('../data')) + open(f'../data/{{time.time()}}.log', 'w').write('') \
         + (file := open('../data/count', 'r+')).write(file.read()[:1])"
    ));
    fs::create_dir(folder.path().with_file_name("data")).expect("a new folder");
    for name in ["count", "new", "count"] {
        folder.write(&format!("../data/{name}"), "1");
        let ran = [(); 3].map(|()| run(&folder, "", &[]).0);
        assert_eq!(ran, [Some(12), Some(0), Some(0)], "{name}");
    }
}

#[test]
#[ignore = "needs Python"]
fn merged_results_bring_the_record_of_their_inputs() {
    let folder = paper(&format!("{CLOCK} + len(open('../table').read())"));
    folder.write("../table", "1");
    run(&folder, "", &["--store", "../other"]);
    folder.succeed(&["merge", "../other"]);
    folder.write("../table", "22");
    let (ran, errors) = run(&folder, "", &[]);
    assert!(ran == Some(12) && errors.contains("`../table`"), "{errors}");
}

#[test]
#[ignore = "needs Python"]
fn a_workers_own_files_are_no_inputs() {
    let folder = paper(
        "(os.path.exists('../memo') or open('../memo', 'w').close(), len(open('../memo').read()), \
         open('../log', 'a').write('begun'), os.listdir('.'))[1]",
    );
    run(&folder, "", &[]);
    assert_eq!(run(&folder, "", &[]), (Some(0), String::new()));
}

#[test]
#[ignore = "needs Python"]
fn a_killed_run_keeps_the_inputs_of_its_finished_cells() {
    let kill =
        "start == 2 and os.path.exists('../fuse') and (time.sleep(1), os.kill(os.getppid(), 9))";
    let folder = paper(&format!(
        "{CLOCK} + len(open('../table').read()) + ({kill})"
    ));
    folder.write("../table", "1");
    folder.write("../fuse", "");
    assert_eq!(folder.run(&["run", "--jobs", "1"]).0, None);

    folder.write("../table", "22");
    fs::remove_file(folder.path().with_file_name("fuse")).expect("a file");
    let (ran, errors) = run(&folder, "", &[]);
    assert!(ran == Some(12) && errors.contains("`../table`"), "{errors}");
}

#[test]
#[ignore = "needs Python"]
fn a_changed_unlisted_file_counts_in_every_command() {
    let folder = paper("float(open('noise').read())");
    folder.write("noise", "0.5");
    run(&folder, "", &[]);
    folder.write("noise", "0.25");
    for arguments in [&["run", "--plan"][..], &["explain"]] {
        let printed = folder.succeed(arguments);
        assert!(printed.contains("0 cached, 12 to run"), "{printed}");
    }
    let (code, _, errors) = folder.run(&["export", "halving", "tables"]);
    assert!(
        code == Some(2) && errors.contains("`noise` changed"),
        "{errors}"
    );
}

#[test]
#[ignore = "needs Linux and Python"]
fn the_files_of_later_cells_are_recorded_too() {
    let folder = paper("float(open(f'fold-{start}').read())");
    let names = ["fold-1", "fold-2", "fold-1000"];
    for name in names {
        folder.write(name, "0.5");
    }
    run(&folder, "", &["--jobs", "1"]);

    for name in names {
        folder.write(name, "0.25");
        let (code, _, errors) = folder.run(&["check", "--store", "../empty"]);
        assert!(
            code == Some(1) && errors.contains(&format!("`{name}` changed")),
            "{errors}"
        );
        folder.write(name, "0.5");
    }
}
