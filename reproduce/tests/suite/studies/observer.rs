//! A script behaves under the observer as it does alone.

use std::process::Command;

use super::first_run::errors;
use super::isolation::{python, write};
use super::observing::{beside, run_with};
use super::{assert_contains, edit, page, read};

#[test]
#[ignore = "needs Python"]
fn unusual_arguments_are_no_faults() {
    let folder = python(
        "import pathlib\nsys.path += [pathlib.Path('.'), None, b'.']\nimport json\n\
         open(os.dup(1), 'w').close(); os.stat(1); os.listdir(os.open('.', 0)); os.path.exists('a\\0b')\n\
         class Late:\n    def __del__(self, stat=os.stat): stat('.')\nos.late = Late()",
    );
    let page = page(&folder);
    assert!(
        page.contains("hold? Yes") && !page.contains("not fully traced"),
        "{page}"
    );
}

/// Without a filter, no `open` waits for another process, so neither a signal nor that process's death can fail it.
#[test]
#[ignore = "needs Linux and Python"]
fn a_script_keeps_its_privileges_and_gets_no_filter() {
    let folder = python(
        "def limits(process):\n    \
         return [line for line in open(f'/proc/{process}/status') if line.startswith(('NoNewPrivs', 'Seccomp'))]\n\
         assert limits('self') == limits(os.environ['TEST']) != []",
    );
    let test = std::process::id().to_string();
    assert_contains(&run_with(&folder, &[("TEST", &test)]), &["hold? Yes"]);
}

#[test]
#[ignore = "needs Python"]
fn an_error_from_a_signals_handler_reaches_the_script() {
    // The signal arrives during the first conversion of the path, which is the observer's.
    let folder = python(
        "import signal\ndef expire(*_): raise TimeoutError\nsignal.signal(signal.SIGUSR1, expire)\n\
         class Name:\n    signals = [signal.SIGUSR1]\n    def __fspath__(self):\n        \
         while self.signals: os.kill(os.getpid(), self.signals.pop())\n        return 'train.py'\n\
         try: open(Name())\nexcept TimeoutError: pass\nelse: sys.exit('the error was lost')",
    );
    assert_contains(&page(&folder), &["hold? Yes"]);
}

#[test]
#[ignore = "needs Python"]
fn a_script_that_closes_all_descriptors_gets_no_events_in_its_files() {
    let folder = python(
        "os.closerange(3, 99)\nfiles = [open('mine', 'ab') for _ in range(5)]\n\
         os.environ.get('LATE'); assert os.path.getsize('mine') == 0",
    );
    assert_contains(&run_with(&folder, &[]), &["hold? Yes", "$LATE"]);
}

#[test]
#[ignore = "needs Python"]
fn a_fault_of_the_observer_only_marks_the_run() {
    let folder = python(
        "os.path.isfile = None; open('/bin/sh', 'rb')\nos.path.realpath = None; os.listdir('/bin')",
    );
    assert_contains(&page(&folder), &["hold? Yes", "not fully traced"]);
}

#[test]
#[ignore = "needs Python"]
fn a_python_that_cannot_load_the_observer_waits_for_the_warning() {
    let folder = python("");
    // A syntax error in the run's copy of the observer stands in for an old version of Python.
    let wrapper = "hook=${PYTHONPATH%%:*}; echo 'print \"old\"' >$hook/_reproduce_observer/paths.py\n\
        python3 -c \"import os; assert os.path.exists('$hook/unobserved-announced')\" && exec python3 train.py $1";
    folder.write("old.sh", wrapper);
    edit(&folder, "python3 train.py", "sh old.sh");
    let messages = run_with(&folder, &[]);
    assert_contains(&messages, &["hold? Yes", "not fully traced"]);
    assert_eq!(
        messages.matches("are not protected").count(),
        1,
        "{messages}"
    );
}

#[test]
#[ignore = "needs Python"]
fn a_package_that_searches_the_path_makes_no_listing_an_input() {
    let folder = python("import library");
    write(
        &folder,
        "../site-packages/library.py",
        "import os, sys; os.listdir(sys.path[0])",
    );
    let run = || {
        run_with(
            &folder,
            &[("PYTHONPATH", &beside(&folder, "site-packages"))],
        )
    };
    run();
    folder.write("plot.py", "");
    assert_contains(&run(), &["hold? Yes", "8 cached, 0 to run"]);
}

#[test]
#[ignore = "needs Python"]
fn only_the_folders_of_installed_packages_are_unprotected() {
    for place in ["ml-packages", "torchinductor_results", "my__pycache__"] {
        let folder = python("open(open('where').read(), 'w')");
        write(&folder, &format!("../{place}/best"), "mine");
        folder.write("where", &beside(&folder, &format!("{place}/best")));
        assert_contains(&errors(&folder), &["tried to overwrite"]);
        assert_eq!(read(&folder, &format!("../{place}/best")), "mine");
    }
}

#[test]
#[ignore = "needs Python"]
fn modules_that_were_imported_before_the_observer_are_traced() {
    let folder = python("import early; early.Globber.scandir(os.environ['DATA']).close()");
    // In Python 3.13, `pathlib` keeps the function in this way.
    folder.write(
        "../early.py",
        "import os\nclass Globber:\n    scandir = staticmethod(os.scandir)",
    );
    let environment = beside(&folder, "environment");
    let setup = "import os, sys, sysconfig, venv\nvenv.create(sys.argv[1], symlinks=True)\n\
        packages = sysconfig.get_path('purelib', 'posix_prefix', {'base': sys.argv[1]})\n\
        os.rename('../early.py', packages + '/early.py'); open(packages + '/early.pth', 'w').write('import early')";
    let mut command = Command::new("python3");
    assert!(
        command
            .args(["-c", setup, &environment])
            .current_dir(folder.path())
            .status()
            .unwrap()
            .success()
    );
    edit(&folder, "python3", &format!("{environment}/bin/python3"));
    let data = beside(&folder, "data");
    write(&folder, "../data/old", "");
    run_with(&folder, &[("DATA", &data)]);
    write(&folder, "../data/new", "");
    assert_contains(
        &run_with(&folder, &[("DATA", &data)]),
        &["8 because `../data/` changed"],
    );
}

#[test]
#[ignore = "needs Python"]
fn a_folder_of_bytecode_hides_no_edit() {
    for program in ["python3", "python3 -S", "python3 -X pycache_prefix=PREFIX/"] {
        let folder = python("import data, model\nloss *= model.SIGN");
        let prefix = beside(&folder, "bytecode");
        edit(
            &folder,
            "python3 train.py",
            &format!("{} train.py", program.replace("PREFIX", &prefix)),
        );
        let variables = [
            ("PYTHONPYCACHEPREFIX", prefix.as_str()),
            ("PYTHONDONTWRITEBYTECODE", ""),
        ];

        folder.write("model.py", "SIGN = +1");
        for text in ["", "# Edited."] {
            folder.write("data.py", text);
            assert_contains(&run_with(&folder, &variables), &["C1  reproduced"]);
        }
        // The size stays the same, so Python would accept the old bytecode.
        folder.write("model.py", "SIGN = -1");
        assert_contains(&run_with(&folder, &variables), &["C1  not reproduced"]);
    }
}
