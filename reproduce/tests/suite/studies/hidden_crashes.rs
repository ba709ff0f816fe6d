//! A run has failed if its Python process has, whatever its wrapper's exit status.

use super::first_run::{add_keys, errors};
use super::isolation::python;
use super::remedies::suggested;
use super::{assert_contains, edit, page};
use crate::own_programs::Folder;

/// Creates a study whose method `b` runs `statement` after its only value. Standard error is discarded.
fn wrapped(statement: &str, wrapper: &str) -> Folder {
    let folder = python(&format!(
        "print('loss', loss, flush=True)\nif method == 'b': {statement}\nsys.exit()"
    ));
    folder.write("launch.sh", &format!("exec 2>/dev/null\n{wrapper}"));
    edit(&folder, "python3 train.py", "sh launch.sh");
    folder
}

#[test]
#[ignore = "needs Linux and Python"]
fn a_wrapper_hides_no_failure() {
    let nested = "python3 -c \"import os; os.system('python3 train.py $1')\"";
    for (statement, wrapper, cause) in [
        ("1 / 0", "python3 train.py $1 | cat", "status 1"),
        ("1 / 0", "python3 train.py $1 & wait", "status 1"),
        ("1 / 0", nested, "status 1"),
        (
            "raise SystemExit(3)",
            "python3 train.py $1 || true",
            "status 3",
        ),
        ("sys.exit(4)", "python3 train.py $1 || true", "status 4"),
        (
            "os.kill(os.getpid(), 9)",
            "python3 train.py $1; python3 -c 0",
            "was killed",
        ),
    ] {
        let messages = errors(&wrapped(statement, wrapper));
        assert_contains(&messages, &[cause, "although the command succeeded"]);
    }
}

#[test]
#[ignore = "needs Python"]
fn probes_helpers_and_handled_errors_are_no_failures() {
    let wrapper = "python3 -c 'import absent' || true\npython3 -c 'import time; time.sleep(99)' &\n\
        python3 train.py $1; kill $!";
    for statement in [
        "sys.exit()",
        "os._exit(0)",
        "os.execvp('true', ['true'])",
        "os.fork() or sys.exit(1); os.wait()",
    ] {
        assert_contains(&page(&wrapped(statement, wrapper)), &["hold? Yes"]);
    }
}

#[test]
#[ignore = "needs Python"]
fn the_failure_of_a_child_is_left_to_a_parent_that_looks_at_it() {
    for start in [
        "child = multiprocessing.get_context('spawn').Process(target=sys.exit, args=[1]); child.start(); child.join()",
        "assert subprocess.run([sys.executable, 'probe.py']).returncode == 1",
        "assert os.popen('python3 probe.py').close()",
        "assert os.spawnlp(os.P_WAIT, 'python3', 'python3', 'probe.py')",
    ] {
        let folder = python(&format!(
            "import multiprocessing, subprocess\nif __name__ != '__main__': sys.exit(1)\nif method == 'b': {start}"
        ));
        folder.write("probe.py", "import sys; sys.exit(1)");
        assert_contains(&page(&folder), &["hold? Yes"]);
    }
}

#[test]
#[ignore = "needs Python"]
fn the_same_holds_for_a_child_of_asyncio() {
    for (ending, expected) in [
        ("await child.wait(); assert child.returncode", "hold? Yes"),
        ("assert await child.wait()", "hold? Yes"),
        ("await child.wait()", "status 1"),
    ] {
        let folder = python(&format!(
            "import asyncio\nasync def probe():\n    \
             child = await asyncio.create_subprocess_exec(sys.executable, 'probe.py'); {ending}\n\
             if method == 'b': asyncio.run(probe())"
        ));
        folder.write("probe.py", "import sys; sys.exit(1)");
        assert_contains(&super::observing::run_with(&folder, &[]), &[expected]);
    }
}

#[test]
#[ignore = "needs Python"]
fn the_log_adds_only_the_failures_that_no_exit_status_shows() {
    let wrapper = "exec 2>&1\npython3 train.py $1; python3 -c 'import absent'; echo finished";
    assert_contains(&page(&wrapped("pass", wrapper)), &["hold? Yes"]);

    let caught = "exec('import traceback\\ntry: os.makedirs(str())\\nexcept Exception: traceback.print_exc()'); sys.exit()";
    let folder = wrapped(caught, wrapper);
    add_keys(&folder, suggested(&errors(&folder), "finished"));
    assert_contains(&page(&folder), &["hold? Yes"]);

    // That key cannot overrule an exit status, so it is not offered.
    let messages = errors(&wrapped("1 / 0", wrapper));
    assert_contains(&messages, &["status 1"]);
    assert!(!messages.contains("finished = "), "{messages}");
}
