//! A script's runs depend on what they have observed, and are kept when that changes.

use std::fs;
use std::path::PathBuf;

use super::first_run::{add_keys, errors};
use super::isolation::{python, write};
use super::remedies::suggested;
use super::scripts::{calls, shell};
use super::{RUN, assert_contains, edit, page, read};
use crate::own_programs::Folder;

pub(super) const ALL_CACHED: &str = "cached, 0 to run";

/// Runs the study with some variables, and returns all that it prints.
pub(super) fn run_with(folder: &Folder, variables: &[(&str, &str)]) -> String {
    let mut command = folder.command(&RUN);
    let output = command
        .envs(variables.iter().copied())
        .output()
        .expect("the program starts");
    String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
}

pub(super) fn beside(folder: &Folder, name: &str) -> String {
    folder.path().with_file_name(name).display().to_string()
}

#[test]
fn a_shell_script_depends_on_its_files_listings_and_variables() {
    let body = "cat configs/$1; [ $1 = a ] || ls data; echo ${SIZE:-small} loss $loss";
    let folder = shell(body, &[]);
    for name in ["configs/a", "configs/b", "data/first"] {
        write(&folder, name, "");
    }
    page(&folder);
    folder.write("configs/c", "");
    assert_contains(&run_with(&folder, &[]), &[ALL_CACHED]);
    folder.write("data/second", "");
    assert_contains(
        &folder.succeed(&["--root", "study", "run", "--plan"]),
        &["5 cached, 5 to run"],
    );
    assert_contains(
        &run_with(&folder, &[]),
        &["5 cached, 5 to run", "5 because `data/` changed"],
    );
    let large = run_with(&folder, &[("SIZE", "large")]);
    assert_contains(&large, &["10 because `$SIZE` changed"]);
    add_keys(&folder, "ignored-variables = \"SI*\"");
    assert_contains(&run_with(&folder, &[("SIZE", "huge")]), &[ALL_CACHED]);
}

#[test]
fn only_the_parts_of_a_large_folder_that_runs_read_count() {
    let body = "cat data/one; [ $1 = a ] || cat data/many/*; echo loss $loss";
    for count in [3, 1001] {
        let folder = shell(body, &[]);
        for index in 0..1001 {
            let place = if index < count { "many" } else { "unread" };
            write(&folder, &format!("all/{place}/{index}"), "");
        }
        write(&folder, "all/one", "");
        let script = read(&folder, "train.sh");
        let one = if count == 3 {
            "data/one"
        } else {
            "data/many/0"
        };
        folder.write("train.sh", &script.replace("data/one", one));
        std::os::unix::fs::symlink("all", folder.path().join("data")).unwrap();
        page(&folder);
        write(&folder, "data/another/file", "");
        assert_contains(&run_with(&folder, &[]), &[ALL_CACHED]);
        folder.write("data/many/new", "");
        assert_contains(&run_with(&folder, &[]), &["because `data/many"]);
    }
}

#[test]
fn a_neighbouring_folder_costs_no_further_start_after_an_edit() {
    let folder = shell("cat ../data/file; echo loss $loss", &[]);
    write(&folder, "../data/file", "");
    page(&folder);
    let before = calls(&folder);
    folder.write("train.sh", &(read(&folder, "train.sh") + "\n"));
    page(&folder);
    assert_eq!(calls(&folder), before + 11);
}

#[test]
#[ignore = "needs Python"]
fn folders_that_runs_write_to_or_packages_search_are_no_inputs() {
    let folder = python(
        "import importlib.metadata, pathlib\nlist(importlib.metadata.distributions())\n\
         pathlib.Path('figure.png').resolve()\nimport shutil; shutil.copy('train.py', 'saved')\nos.makedirs('out/logs', exist_ok=True)\n\
         logs = os.environ['LOGS']\nos.listdir(logs)\nos.mkdir(f'{logs}/{os.getpid()}')",
    );
    let logs = beside(&folder, "logs");
    fs::create_dir(&logs).unwrap();
    assert_contains(
        &run_with(&folder, &[("LOGS", &logs)]),
        &["hold? Yes", "Tracked variables: $LOGS"],
    );
    for name in ["figure.png", "saved", "out/logs/old"] {
        write(&folder, name, "");
    }
    assert_contains(&run_with(&folder, &[("LOGS", &logs)]), &[ALL_CACHED]);
}

#[test]
#[ignore = "needs Python"]
fn a_cache_variable_neither_unprotects_nor_hides_a_file() {
    let folder = python(
        "disk = os.environ['TORCH_HOME']\nopen(disk + '/data').read()\n\
         if os.path.exists('saves'): import torch; torch.save(1, disk + '/best.pt')",
    );
    // Like the real function, this one opens no file through Python.
    let save = "import ctypes\ndef save(obj, f): ctypes.CDLL(None).creat(f.encode(), 0o644)";
    write(&folder, "../site-packages/torch/serialization.py", save);
    folder.write(
        "../site-packages/torch/__init__.py",
        "from .serialization import save",
    );
    write(&folder, "../disk/best.pt", "mine");
    let (disk, packages) = (beside(&folder, "disk"), beside(&folder, "site-packages"));
    let run = || run_with(&folder, &[("TORCH_HOME", &disk), ("PYTHONPATH", &packages)]);
    folder.write("../disk/data", "1");
    run();
    folder.write("../disk/data", "2");
    assert_contains(&run(), &["8 because `../disk/data` changed"]);
    folder.write("saves", "");
    assert_contains(&run(), &["your file `../disk/best.pt`"]);
    assert_eq!(read(&folder, "../disk/best.pt"), "mine");
}

/// Creates a project at `top`, whose package finds the checkpoint from its own path.
fn installed(top: &str) -> (Folder, PathBuf) {
    let folder =
        python("import ctypes, mine\nctypes.CDLL(None).creat(os.fsencode(mine.BEST), 0o644)");
    let package = "import os\nBEST = os.path.realpath(__file__ + '/../../../best.pt')";
    write(&folder, &format!("{top}/src/mine/__init__.py"), package);
    folder.write(&format!("{top}/best.pt"), "mine");
    folder.write(&format!("{top}/pyproject.toml"), "");
    let package = folder.path().join(top).join("src/mine");
    (folder, package.canonicalize().expect("a folder"))
}

#[test]
#[ignore = "needs Python"]
fn the_project_is_imported_from_the_copy_however_it_is_installed() {
    for (top, kind) in [
        (".", "path"),
        ("..", "path"),
        (".", "finder"),
        (".", "link"),
    ] {
        let (folder, package) = installed(top);
        let finder = format!(
            "import importlib.util, sys\nclass Finder:\n    def find_spec(name, *_):\n        if name == 'mine':\n            \
             return importlib.util.spec_from_file_location(name, {:?})\nsys.meta_path.append(Finder)",
            package.join("__init__.py")
        );
        let mut path = beside(&folder, "site-packages");
        fs::create_dir(&path).unwrap();
        match kind {
            "finder" => folder.write("../site-packages/sitecustomize.py", &finder),
            "link" => std::os::unix::fs::symlink(&package, format!("{path}/mine")).unwrap(),
            _ => path = package.with_file_name("").display().to_string(),
        }
        assert_contains(
            &run_with(&folder, &[("PYTHONPATH", &path)]),
            &["hold? Yes", "mine/__init__.py"],
        );
        assert_eq!(read(&folder, &format!("{top}/best.pt")), "mine");
    }
}

#[test]
#[ignore = "needs Python"]
fn a_project_that_cannot_be_imported_from_the_copy_is_announced() {
    // The folders of other studies are left out of the copy.
    let (folder, package) = installed(".");
    folder.write("src/paper.toml", "");
    let path = package.with_file_name("").display().to_string();
    let messages = run_with(&folder, &[("PYTHONPATH", &path)]);
    assert_contains(
        &messages,
        &["imports `src/mine/__init__.py`, which runs cannot get a copy of"],
    );
    assert_eq!(read(&folder, "best.pt"), "mine");
    add_keys(&folder, suggested(&messages, "shared"));
    // The shared module leads to the user's own checkpoint.
    let messages = run_with(&folder, &[("PYTHONPATH", &path)]);
    assert_contains(&messages, &["your file `best.pt`"]);

    for (line, is_hidden) in [
        ("PYTHONPATH=src", true),
        (": python3 -I", true),
        ("PYTHONPATH=src:$PYTHONPATH", false),
    ] {
        let folder = shell(&format!("{line}; echo loss $loss"), &[]);
        assert_eq!(run_with(&folder, &[]).contains("hides Python"), is_hidden);
    }
}

#[test]
fn a_folder_of_bytecode_is_refused_if_python_is_hidden() {
    let folder = shell(": python3 -E -X pycache_prefix=b; echo loss $loss", &[]);
    assert_contains(&run_with(&folder, &[]), &["can run the old bytecode"]);

    let commented = shell(": python3 -E\n# -X pycache_prefix=b\necho loss $loss", &[]);
    assert_contains(&run_with(&commented, &[]), &["C1  reproduced"]);
}

#[test]
#[ignore = "needs Python"]
fn a_changed_package_is_named_and_checked_by_repeated_runs() {
    let folder =
        python("import library\nloss = library.SHIFT + int(sys.argv[2]) % 7 + (method == 'b')");
    let packages = beside(&folder, "site-packages");
    let run = |library: &str| {
        write(&folder, "../site-packages/library.py", library);
        run_with(&folder, &[("PYTHONPATH", &packages)])
    };
    run("SHIFT = 1");
    assert_contains(
        &run("SHIFT = 1.0"),
        &["8 were repeated as a check", ALL_CACHED],
    );
    assert!(!run_with(&folder, &[("PYTHONPATH", &packages)]).contains("library.py"));
    assert_contains(
        &run("SHIFT = 2"),
        &["no longer gives its cached result", "0 cached, 8 to run"],
    );
}

#[test]
fn runs_survive_a_new_axis_and_diverged_ones_an_undone_edit() {
    let folder = shell(
        "cat config >/dev/null; [ $1$4 != b9 ]; echo loss $loss",
        &[],
    );
    folder.write("config", "old");
    edit(&folder, "{out}\"", "{out} 1\"");
    add_keys(&folder, "failures = \"diverged\"");
    page(&folder);
    edit(&folder, "{out} 1\"", "{out} {lr}\"");
    edit(&folder, "\"b\"]", "\"b\"], lr = [1, 9]");
    edit(&folder, "a beats b\"", "a beats b\"\ntune = \"lr\"");
    assert_contains(&run_with(&folder, &[]), &["10 cached, 10 to run"]);
    folder.write("config", "new");
    page(&folder);
    let before = calls(&folder);
    folder.write("config", "old");
    assert_contains(&run_with(&folder, &[]), &["20 cached, 0 to run"]);
    assert_eq!(calls(&folder), before + 15, "only the finished runs");
}

#[test]
fn large_earlier_runs_are_mentioned_until_they_are_cleaned() {
    let body =
        "[ $(cat config) = new ] || dd of=weights bs=1 seek=100000000 </dev/null; echo loss $loss";
    let folder = shell(body, &[]);
    folder.write("config", "old");
    assert!(!run_with(&folder, &[]).contains("earlier code"));
    folder.write("config", "new");
    assert_contains(
        &run_with(&folder, &[]),
        &["runs of earlier code take 1.1 GB", "clean --stale"],
    );
    let cleaned = folder.succeed(&["--root", "study", "clean", "--stale"]);
    assert_contains(
        &cleaned,
        &["11 runs of scripts with their logs and checkpoints removed, 1100"],
    );
    let messages = run_with(&folder, &[]);
    assert!(
        messages.contains(ALL_CACHED) && !messages.contains("earlier code"),
        "{messages}"
    );
}

#[test]
fn a_crashed_run_keeps_its_log_when_it_is_repeated() {
    let folder = shell(
        "[ -f $CALLS-fixed ] || { echo first attempt; exit 1; }; echo loss $loss",
        &[],
    );
    errors(&folder);
    folder.write("../calls-fixed", "");
    assert_contains(
        &run_with(&folder, &[]),
        &["because the last attempt failed", "hold? Yes"],
    );
    let kept = crate::world::files(&folder.path().join("study/runs"));
    assert!(kept.values().any(|log| log == b"first attempt\n"));
}

#[test]
#[ignore = "needs Python"]
fn a_changed_package_is_checked_on_every_value() {
    for (off, on) in [("0", "0.5"), ("false", "true")] {
        let folder =
            python("import library\nloss = int(sys.argv[2]) % 7 + (method == library.WORSE)");
        edit(&folder, "[\"a\", \"b\"]", &format!("[{off}, {on}]"));
        edit(
            &folder,
            "\ntest = \"a beats b",
            &format!("\ntest = \"method={on} beats method={off}"),
        );
        let packages = beside(&folder, "site-packages");
        let upgrade = |worse: &str| {
            write(
                &folder,
                "../site-packages/library.py",
                &format!("WORSE = '{worse}'"),
            );
        };
        let run = || run_with(&folder, &[("PYTHONPATH", &packages)]);
        upgrade(on);
        run();
        upgrade("neither");
        assert_contains(&run(), &["no longer gives its cached result"]);
        upgrade(off);
        assert_contains(&run(), &["no longer gives its cached result"]);
    }
}
