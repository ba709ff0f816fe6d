//! A script's runs leave the user's files alone, and see one version of them.

use std::fs;

use super::first_run::errors;
use super::scripts::{calls, shell};
use super::{RUN, assert_contains, edit, page, read};
use crate::own_programs::Folder;

fn write(folder: &Folder, name: &str, text: &str) {
    let path = folder.path().join(name);
    fs::create_dir_all(path.parent().expect("a folder")).expect("it is writable");
    folder.write(name, text);
}

#[test]
fn no_run_resumes_from_a_trial_by_hand() {
    for (leftover, saved) in [("state", "state"), ("out/epoch-5", "out/epoch-10")] {
        let body = format!(
            "level=$(cat config); echo $1 >config; [ ! -f {leftover} ] || loss=$(cat {leftover}); \
             echo 2 >{saved}; echo loss $loss"
        );
        let folder = shell(&body, &[]);
        write(&folder, leftover, "3");
        folder.write("config", "needed");
        assert_contains(
            &folder.run(&RUN).2,
            &[&format!("start without `{}`", leftover.replace('5', "*"))],
        );
        assert_contains(&page(&folder), &["hold? Yes"]);
        assert_eq!(
            [read(&folder, leftover), read(&folder, "config")],
            ["3", "needed"]
        );
    }
}

#[test]
fn a_checkpoint_that_is_only_read_is_named() {
    let folder = shell("cat last.ckpt; echo loss $loss", &[]);
    folder.write("last.ckpt", "");
    assert_contains(&page(&folder), &["last.ckpt", "was there before"]);
}

#[test]
fn output_beside_the_folder_or_hidden_in_it_is_private() {
    for place in ["../out", ".saved"] {
        let body = format!(
            "[ ! -f {place}/new ]; touch {place}/new; echo $1 >{place}/old; echo loss $loss"
        );
        let folder = shell(&body, &[]);
        write(&folder, &format!("{place}/old"), "mine");
        assert!(!page(&folder).contains("all share"));
        assert_eq!(read(&folder, &format!("{place}/old")), "mine");
    }
}

#[test]
fn output_that_cannot_be_isolated_is_named() {
    for is_linked in [true, false] {
        let folder = shell("echo $1 >$OUT/saved; echo loss $loss", &[]);
        let place = folder.path().with_file_name("elsewhere");
        fs::create_dir(&place).unwrap();
        std::os::unix::fs::symlink(&place, folder.path().join("link")).unwrap();
        let out = if is_linked {
            "link"
        } else {
            place.to_str().unwrap()
        };
        folder.write(
            "train.sh",
            &format!("OUT={out}\n{}", read(&folder, "train.sh")),
        );
        assert_contains(&page(&folder), &["/saved", "all share"]);
    }
}

#[test]
fn an_edit_during_the_study_stops_it_and_a_second_command_completes_it() {
    let body = "cat config; [ $(wc -l <$CALLS) -lt 3 ] || grep -q new config || echo new >${CALLS%/*}/halving/config; echo loss $loss";
    let folder = shell(body, &[]);
    folder.write("config", "old\n");
    assert_contains(
        &errors(&folder),
        &["`config` changed while the study was running"],
    );
    assert_contains(&page(&folder), &["hold? Yes"]);
}

#[test]
fn a_file_in_an_omitted_folder_is_copied_if_the_study_names_it() {
    let folder = shell("cat ${4:-wandb/run/start}; echo loss $loss", &[]);
    write(&folder, "wandb/run/start", "");
    assert_contains(&errors(&folder), &["`wandb` is left out"]);
    edit(&folder, "{out}\"", "{out} wandb/run/start\"");
    assert_contains(&page(&folder), &["hold? Yes"]);
}

#[test]
fn only_code_that_the_command_reaches_reruns_it() {
    let folder = shell("echo loss $loss # main.py", &[]);
    folder.write("main.py", "from nets import small");
    write(&folder, "nets/small.py", "");
    page(&folder);
    folder.write("plot.py", "import main, seaborn");
    assert_contains(&folder.run(&RUN).2, &["10 cached, 0 to run"]);
    folder.write("nets/small.py", "width = 2");
    assert_contains(&folder.run(&RUN).2, &["0 cached, 10 to run"]);
}

#[test]
fn environments_are_not_changed_unnoticed() {
    let record = ".venv/lib/python3.11/site-packages/mine-1.dist-info/RECORD";
    let project = |body: &str| {
        let folder = shell(&format!("{body}; echo loss $loss"), &[]);
        for name in ["pyproject.toml", ".venv/pyvenv.cfg", record] {
            write(&folder, name, "");
        }
        folder
    };
    assert_contains(
        &page(&project("[ $UV_NO_SYNC = 1 ]; [ $PET_MASTER_PORT -gt 0 ]")),
        &["hold? Yes"],
    );
    assert_contains(
        &errors(&project(&format!("echo >>{record}"))),
        &["a package changed"],
    );
    let installing = project("false && pip install -e .");
    assert_contains(&errors(&installing), &["run it once by hand"]);
    assert_eq!(calls(&installing), 0);
}
