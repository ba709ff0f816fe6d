//! A script's runs depend on the files that its compiled libraries read, and these destroy none of the user's.

use super::isolation::{python, write};
use super::observing::{ALL_CACHED, beside, run_with};
use super::{assert_contains, read};
use crate::own_programs::Folder;

#[test]
#[ignore = "needs Linux and Python"]
fn a_file_that_any_library_opens_is_an_input() {
    for statement in [
        "import ctypes; c = ctypes.CDLL(None); c.close(c.open(path.encode(), 0))",
        "import ctypes, threading; threading.Thread(target=ctypes.CDLL(None).fopen, args=(path.encode(), b'r')).start()",
        "import ctypes; os.chdir(os.path.dirname(path)); ctypes.CDLL(None).open(b'weights', 0)",
        "import sqlite3; sqlite3.connect(f'file:{path}', uri=True).close()",
    ] {
        let folder = python(&format!("path = os.environ['FILE']\n{statement}"));
        write(&folder, "../disk/weights", "1");
        let run = || run_with(&folder, &[("FILE", &beside(&folder, "disk/weights"))]);
        assert_contains(&run(), &["hold? Yes", "Not tracked"]);

        folder.write("../disk/unread", "");
        assert_contains(&run(), &[ALL_CACHED]);
        folder.write("../disk/weights", "2");
        assert_contains(&run(), &["8 because `../disk/weights` changed"]);
    }
}

#[test]
#[ignore = "needs Linux and Python"]
fn a_link_on_the_way_to_a_file_is_an_input() {
    let folder = python("import ctypes; ctypes.CDLL(None).open(os.environ['FILE'].encode(), 0)");
    write(&folder, "../disk/first/weights", "1");
    write(&folder, "../disk/second/weights", "2");
    let link = folder.path().with_file_name("disk").join("latest");
    let run = |version: &str| {
        drop(std::fs::remove_file(&link));
        std::os::unix::fs::symlink(version, &link).expect("a new link");
        run_with(
            &folder,
            &[("FILE", &beside(&folder, "disk/latest/weights"))],
        )
    };
    run("first");
    assert_contains(&run("first"), &[ALL_CACHED]);
    assert_contains(&run("second"), &["8 because `../disk/latest` changed"]);
}

#[test]
#[ignore = "needs Linux and Python"]
fn a_database_that_runs_write_is_no_reason_to_repeat_them() {
    let folder = python(
        "import sqlite3\nlog = sqlite3.connect(os.environ['FILE'], timeout=60, isolation_level=None)\n\
         log.execute('create table if not exists runs (loss)'); log.execute('insert into runs values (1)')",
    );
    write(&folder, "../disk/other", "");
    let run = || run_with(&folder, &[("FILE", &beside(&folder, "disk/log.db"))]);
    assert_contains(&run(), &["hold? Yes"]);
    assert_contains(&run(), &[ALL_CACHED]);
}

/// Installs a package that, like polars, prepares a path in Python and uses it in compiled code. Returns a function
/// that runs the study.
pub(super) fn with_frames(folder: &Folder) -> impl Fn() -> String {
    let package = "import ctypes, os\nc = ctypes.CDLL(None)\n\
        def scan(*sources): c.open(os.path.expanduser(sources[0]).encode(), 0)\n\
        def write_table(file): c.write(c.creat(os.fspath(file).encode(), 0o644), b'new', 3)";
    write(folder, "../site-packages/frames.py", package);
    // Only its contents show this path, so nothing is watched.
    folder.write("where", &beside(folder, "disk"));
    move || run_with(folder, &[("PYTHONPATH", &beside(folder, "site-packages"))])
}

#[test]
#[ignore = "needs Python"]
fn the_files_that_match_a_packages_pattern_are_inputs() {
    let folder = python("import frames; frames.scan(open('where').read() + '/*/*.csv')");
    write(&folder, "../disk/2024/a.csv", "1");
    let run = with_frames(&folder);
    run();
    assert_contains(&run(), &[ALL_CACHED]);
    for (name, reason) in [("2024/a.csv", "2024/a.csv`"), ("2024/b.csv", "2024/`")] {
        folder.write(&format!("../disk/{name}"), "22");
        assert_contains(&run(), &["0 cached, 8 to run", reason]);
    }
}

#[test]
#[ignore = "needs Python"]
fn a_file_that_a_package_saves_is_restored_unless_runs_have_made_it() {
    let folder = python("import frames; frames.write_table(open('where').read() + '/table')");
    write(&folder, "../disk/table", "mine");
    let run = with_frames(&folder);
    assert_contains(&run(), &["your file `../disk/table`", "restored"]);
    assert_eq!(read(&folder, "../disk/table"), "mine");

    std::fs::remove_file(beside(&folder, "disk/table")).expect("a file");
    assert_contains(&run(), &["hold? Yes"]);
    assert_contains(&run(), &[ALL_CACHED]);
    folder.write("train.py", &(read(&folder, "train.py") + "\n"));
    assert_contains(&run(), &["0 cached, 8 to run", "hold? Yes"]);
}

#[test]
#[ignore = "needs Linux and Python"]
fn a_path_that_the_script_builds_is_an_input() {
    for (statement, changed) in [
        (
            "c.open(str(home / 'my data' / 'table').encode(), 0)",
            "table",
        ),
        (
            "c.open(os.path.join(home, 'my data', 'table').encode(), 0)",
            "table",
        ),
        (
            "c.open((str(home / 'my data') + '/ta' + 'ble').encode(), 0)",
            "table",
        ),
        ("c.open(f'{home}/my data/table'.encode(), 0)", "table"),
        (
            "sqlite3.connect('file:' + os.environ['ho' 'me'.upper()] + '/my%20data/table?mode=ro', uri=True)",
            "table",
        ),
        ("list(os.fwalk(home / 'my data'))", "new"),
    ] {
        let folder = python(&format!(
            "import ctypes, pathlib, sqlite3; c = ctypes.CDLL(None); home = pathlib.Path.home()\n{statement}"
        ));
        write(&folder, "../disk/my data/table", "1");
        let home = beside(&folder, "disk");
        run_with(&folder, &[("HOME", &home)]);
        let plan = || {
            let mut command = folder.command(&["--root", "study", "run", "--plan"]);
            let output = command.env("HOME", &home).output().expect("it starts");
            String::from_utf8_lossy(&output.stdout).into_owned()
        };
        folder.write("../disk/unread", "");
        assert_contains(&plan(), &[ALL_CACHED]);
        folder.write(&format!("../disk/my data/{changed}"), "2");
        assert_contains(&plan(), &["0 cached, 8 to run"]);
    }
}

#[test]
#[ignore = "needs Python"]
fn a_built_path_of_the_runs_own_output_is_no_input() {
    let folder = python(
        "import ctypes; c = ctypes.CDLL(None); path = os.path.join(open('where').read(), 'best.pt')\n\
         if method == 'a': c.write(c.creat(path.encode(), 0o644), b'%9f' % loss, 8)",
    );
    write(&folder, "../disk/other", "");
    let run = with_frames(&folder);
    for _ in 0..2 {
        assert_contains(&run(), &["0 cached, 8 to run", "hold? Yes"]);
        assert_contains(&run(), &[ALL_CACHED]);
        folder.write("train.py", &(read(&folder, "train.py") + "\n"));
    }
}

#[test]
#[ignore = "needs Python"]
fn each_of_very_many_files_is_an_input() {
    let folder = python(
        "disk = open('where').read()\nfor index in range(2100 * (method == 'a')): open(f'{disk}/{index}.txt').close()",
    );
    for index in 0..2100 {
        write(&folder, &format!("../disk/{index}.txt"), "");
    }
    let run = with_frames(&folder);
    run();
    assert_contains(&run(), &[ALL_CACHED]);
    folder.write("../disk/2099.txt", "1");
    assert_contains(&run(), &["4 because `../disk/*.txt` changed"]);
}
