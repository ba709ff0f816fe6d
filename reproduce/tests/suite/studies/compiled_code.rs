//! A script's runs depend on the files that its compiled libraries read.

use super::isolation::{python, write};
use super::observing::{ALL_CACHED, beside, run_with};
use super::{assert_contains, read};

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
        assert_contains(&run(), &["hold? Yes", "that those languages open"]);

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

#[test]
#[ignore = "needs Linux and Python"]
fn a_daemon_can_open_files_after_its_run_has_ended() {
    let folder = python(
        "import subprocess\n\
         subprocess.Popen(['sh', '-c', 'sleep 1; cat /etc/passwd >$FILE'], start_new_session=True)",
    );
    folder.write("../copy", "");
    run_with(&folder, &[("FILE", &beside(&folder, "copy"))]);
    std::thread::sleep(std::time::Duration::from_secs(3));
    assert_contains(&read(&folder, "../copy"), &["root"]);
}
