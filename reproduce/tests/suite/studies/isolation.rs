//! A script's runs leave the user's files alone, and see one version of them.

use std::fs;

use super::first_run::{add_keys, errors};
use super::scripts::{calls, shell};
use super::{CLAIM, RUN, assert_contains, edit, page, read, study};
use crate::own_programs::Folder;

pub(super) fn write(folder: &Folder, name: &str, text: &str) {
    let path = folder.path().join(name);
    fs::create_dir_all(path.parent().expect("a folder")).expect("it is writable");
    folder.write(name, text);
}

/// Creates a study of a Python script, which starts with `method`, and a `loss` that never repeats.
pub(super) fn python(body: &str) -> Folder {
    let start = "import os, random, sys\nmethod = sys.argv[1]\nloss = random.random() + (1 if method == 'a' else 5)";
    study(
        &[(
            "train.py",
            &format!("{start}\n{body}\nprint('loss', loss)\n"),
        )],
        &["--command", "python3 train.py {method} {seed}"],
        &[
            ("method = []", "method = [\"a\", \"b\"]"),
            ("replicates = 5", "replicates = 4"),
            CLAIM,
        ],
    )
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
fn a_checkpoint_that_is_only_read_must_be_declared() {
    let folder = shell("cat last.ckpt weights.pt; echo loss $loss", &[]);
    for name in ["last.ckpt", "weights.pt"] {
        folder.write(name, "");
    }
    let messages = errors(&folder);
    assert_contains(&messages, &["read `last.ckpt`"]);
    add_keys(&folder, super::remedies::suggested(&messages, "sources"));
    assert_contains(&page(&folder), &["hold? Yes"]);
}

#[test]
#[ignore = "needs Python"]
fn no_run_resumes_from_another_at_an_absolute_path() {
    let resumes = "if os.path.exists(path): open(path).read()\nopen(path, 'w').write('state')";
    let reloads = "open(path, 'w').write('state'); open(path).read()";
    for (body, code) in [(resumes, 1), (reloads, 0)] {
        let folder = python(&format!("path = open('where').read()\n{body}"));
        let path = folder.path().with_file_name("last.pt");
        folder.write("where", &path.to_string_lossy());
        let (status, _, messages) = folder.run(&["--root", "study", "run", "--jobs", "1"]);
        assert_eq!(status, Some(code), "{messages}");
        assert_eq!(messages.contains("resume from the one before"), code == 1);
    }
}

#[test]
fn output_beside_the_folder_or_hidden_in_it_is_private() {
    for place in ["../out", ".saved", "link", "crowded"] {
        // The script's text does not show the path.
        let (start, end) = place.split_at(1);
        let body = format!(
            "out={start}''{end}; [ ! -f $out/new ]; touch $out/new; echo $1 >$out/old; echo loss $loss"
        );
        let folder = shell(&body, &[]);
        write(&folder, "../elsewhere/old", "");
        std::os::unix::fs::symlink("../elsewhere", folder.path().join("link")).unwrap();
        for index in (0..1001).filter(|_| place == "crowded") {
            write(&folder, &format!("crowded/{index}"), "");
        }
        write(&folder, &format!("{place}/old"), "mine");
        assert!(!page(&folder).contains("all share"));
        assert_eq!(read(&folder, &format!("{place}/old")), "mine");
        assert!(!folder.path().join(place).join("new").exists());
    }
}

#[test]
fn a_large_file_is_never_overwritten_and_is_copied_only_if_used() {
    let folder = shell(
        "[ $1 = b ] || [ $2 != 42824063 ] || echo $1 >best.pt; echo loss $loss",
        &[],
    );
    let sizes = [("best.pt", 257 << 20), ("unused.bin", 1 << 40)];
    for (name, size) in sizes {
        let file = fs::File::create(folder.path().join(name)).unwrap();
        file.set_len(size).unwrap();
    }
    let (_, printed, messages) = folder.run(&RUN);
    assert_contains(&printed, &["hold? Yes"]);
    assert_contains(&messages, &["Copying `best.pt` (270 MB) once"]);
    for (name, size) in sizes {
        assert_eq!(folder.path().join(name).metadata().unwrap().len(), size);
    }
}

#[test]
fn a_change_in_a_large_or_neighbouring_folder_reruns_the_study() {
    for (place, count) in [("../data", 1), ("data", 1001)] {
        let folder = shell(&format!("echo loss $(cat {place}/$1)$loss"), &[]);
        for name in (0..count)
            .map(|index| index.to_string())
            .chain(["a", "b"].map(String::from))
        {
            write(&folder, &format!("{place}/{name}"), "0");
        }
        assert_contains(&page(&folder), &["hold? Yes"]);
        assert_contains(&folder.run(&RUN).2, &["10 cached, 0 to run"]);
        folder.write(&format!("{place}/a"), "99");
        assert_contains(
            &folder.run(&RUN).2,
            &[&format!("because `{place}/a` changed")],
        );
        assert_contains(&page(&folder), &["hold? No."]);
    }
}

#[test]
#[ignore = "needs Python"]
fn python_reports_the_modules_and_data_that_it_reads_anywhere() {
    let folder = python(
        "sys.path.append('..')\nimport near, far\nloss += (near.X + far.X + float(open(far.DATA).read())) * (method == 'a')",
    );
    // An editable install is a folder on the search path, whose own `sitecustomize` must still run.
    let library = folder.path().with_file_name("library");
    let far = |shift| format!("import builtins\nDATA = builtins.DATA\nX = {shift}");
    let customise = format!(
        "import builtins\nbuiltins.DATA = {:?}",
        library.join("x.txt")
    );
    write(&folder, "../library/sitecustomize.py", &customise);
    let files = [
        ("../near.py", "X = 0".to_owned(), "X = 10".to_owned()),
        ("../library/far.py", far(0), far(10)),
        ("../library/x.txt", "0".to_owned(), "10".to_owned()),
    ];
    let run = || {
        let output = folder
            .command(&RUN)
            .env("PYTHONPATH", &library)
            .env_remove("PYTHONDONTWRITEBYTECODE")
            .output()
            .unwrap();
        String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
    };
    files
        .iter()
        .for_each(|(name, text, _)| folder.write(name, text));
    assert_contains(
        &run(),
        &[
            "hold? Yes",
            "Tracked files: ../library/far.py",
            "Not tracked",
        ],
    );
    assert_contains(&run(), &["8 cached, 0 to run"]);
    for (name, before, after) in &files {
        folder.write(name, after);
        assert_contains(&run(), &[name, "hold? No."]);
        folder.write(name, before);
        assert_contains(&run(), &["hold? Yes", "8 cached, 0 to run"]);
    }
}

#[test]
#[ignore = "needs Python"]
fn python_cannot_destroy_a_file_at_an_absolute_path_until_it_is_shared() {
    for statement in [
        "open(path, 'w').write('new')",
        "open('new', 'w').write('new'); os.replace('new', path)",
        "import io; io.FileIO(path, 'w')",
        "import pathlib; pathlib.Path(path).write_text('new')",
        "import shutil; shutil.rmtree(os.path.dirname(path))",
        "os.rename(os.path.dirname(path), 'moved') # like rmtree",
        "os.unlink('best', dir_fd=os.open(os.path.dirname(path), 0)) # like rmtree",
        "open(path, 'a').close(); os.utime(path); open(path, 'w')",
    ] {
        let folder = python(&format!("path = open('where').read()\n{statement}"));
        write(&folder, "../elsewhere/best", "mine");
        let path = folder.path().with_file_name("elsewhere").join("best");
        folder.write("where", &path.to_string_lossy());
        let messages = errors(&folder);
        assert_eq!(read(&folder, "../elsewhere/best"), "mine");
        if !statement.contains("rmtree") {
            add_keys(&folder, super::remedies::suggested(&messages, "shared"));
            assert_contains(
                &page(&folder),
                &["hold? Yes", "elsewhere/best", "all share"],
            );
        }
    }
}

#[test]
#[ignore = "needs Python"]
fn runs_may_remove_the_old_files_that_they_have_unpacked() {
    let folder = python(
        "import tempfile\nwith tempfile.TemporaryDirectory() as place: os.system(f'cp -p train.py {place}; touch -t 200001010000 {place}/*')",
    );
    assert_contains(&page(&folder), &["hold? Yes"]);
}

#[test]
#[ignore = "needs Python"]
fn runs_may_replace_their_own_output_at_an_absolute_path() {
    let folder = python("open(open('where').read(), 'w').write('new')");
    let path = folder.path().with_file_name("last");
    folder.write("where", &path.to_string_lossy());
    assert_contains(&page(&folder), &["hold? Yes", "all share"]);
    folder.succeed(&["--root", "study", "clean"]);
    assert_contains(&page(&folder), &["hold? Yes"]);
    folder.write("../last", "trained by hand");
    folder.succeed(&["--root", "study", "clean"]);
    assert_contains(&errors(&folder), &["your file `../last`"]);
    assert_eq!(read(&folder, "../last"), "trained by hand");
}

#[test]
fn output_that_cannot_be_isolated_is_named() {
    for is_declared in [true, false] {
        let folder = shell("sleep 0.02; echo $1 >${4:-out}/saved; echo loss $loss", &[]);
        let place = folder.path().join("out");
        fs::create_dir(&place).unwrap();
        if is_declared {
            add_keys(&folder, "shared = \"out\"");
        } else {
            edit(
                &folder,
                "{out}\"",
                &format!("{{out}} {}\"", place.display()),
            );
        }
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
#[ignore = "needs Python"]
fn only_code_that_runs_load_reruns_them() {
    let folder = python("__import__('ne' + 'ts.small')\nif False: import plot");
    write(&folder, "nets/small.py", "");
    page(&folder);
    folder.write("plot.py", "import seaborn");
    assert_contains(&folder.run(&RUN).2, &["8 cached, 0 to run"]);
    folder.write("nets/small.py", "width = 2");
    assert_contains(&folder.run(&RUN).2, &["0 cached, 8 to run"]);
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
