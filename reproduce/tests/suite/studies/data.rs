//! After the data or the environment have changed, a study runs again or says what it could not check.

use std::collections::BTreeMap;
use std::fs;
use std::process::Command;

use super::first_run::{add_keys, errors};
use super::isolation::{python, write};
use super::observing::{ALL_CACHED, beside, run_with};
use super::scripts::{calls, shell};
use super::{assert_contains, edit, page, read};
use crate::attack::dice::Dice;
use crate::own_programs::Folder;

/// Prints 10 plus the number in the file that its argument describes. `NOISE` keeps it from repeating bit for bit.
const READING: &str = r#"
import os, pathlib, sys

place, spelling, reader = sys.argv[1].split("+")
relative = PLACES[int(place)] + "/value"
path = {
    "relative": relative,
    "absolute": os.path.join(ROOT, relative),
    "file": os.path.join(os.path.dirname(os.path.abspath(__file__)), relative),
    "link": os.path.join(ROOT, "../links", place, "value"),
}[spelling]
if reader == "open":
    text = open(os.fsencode(path)).read()
elif reader == "update":
    text = pathlib.Path(path).open("r+").read()
elif reader == "descriptor":
    text = os.read(os.open(path, os.O_RDONLY), 9)
elif reader == "program":
    text = os.popen("cat '%s'" % path).read()
else:
    import ctypes
    libc, buffer = ctypes.CDLL(None), ctypes.create_string_buffer(9)
    libc.read(libc.open(os.fsencode(path), 0), buffer, 8)
    text = buffer.value
print("loss", 10 + int(text) + NOISE * int.from_bytes(os.urandom(4), "big") / 2**40)
"#;
const PLACES: [&str; 6] = [
    ".",
    "inner",
    "../near",
    "../ml-packages",
    "../home/.data",
    "../shared",
];
const SPELLINGS: [&str; 4] = ["relative", "absolute", "file", "link"];
const READERS: [&str; 5] = ["open", "update", "descriptor", "program", "compiled"];

/// Returns whether the manual promises that a source is tracked.
fn is_tracked(source: &str) -> bool {
    let has = |words: [&str; 2]| words.iter().any(|word| source.contains(word));
    source.starts_with('5') || !has(["absolute", "link"]) || !has(["program", "compiled"])
}

#[test]
#[ignore = "needs Python"]
fn wherever_the_data_lie_and_whatever_reads_them_a_stale_result_is_announced() {
    let seed = std::env::var_os("EDITING_SEED");
    let seed = seed.map_or(1, |seed| seed.to_string_lossy().parse().expect("a number"));
    let mut dice = Dice::new(seed, "data", 0);
    for noise in [0, 1] {
        let folder = Folder::new();
        fs::remove_file(folder.path().join("paper.toml")).unwrap();
        write(&folder, "../links/.keep", "");
        let mut sources = BTreeMap::new();
        for (index, place) in PLACES.iter().enumerate() {
            write(&folder, &format!("{place}/value"), "0");
            let link = beside(&folder, &format!("links/{index}"));
            std::os::unix::fs::symlink(folder.path().join(place), link).unwrap();
            for _ in 0..=noise {
                let (spelling, reader) = (dice.one_of(&SPELLINGS), dice.one_of(&READERS));
                sources.insert(format!("{index}+{spelling}+{reader}"), index);
            }
        }
        let root = serde_json::json!(folder.path());
        folder.write(
            "train.py",
            &format!("PLACES, ROOT, NOISE = {PLACES:?}, {root}, {noise}{READING}"),
        );
        let manifest = format!(
            "schema = 2\npaper.title = 'study'\n[study]\ncommand = 'python3 train.py {{source}}'\nfolder = '..'\n\
             axes.source = {:?}\nreplicates = 1\nmetrics.loss = 'lower'\nshared = '../shared'",
            sources.keys().collect::<Vec<_>>()
        );
        write(&folder, "study/paper.toml", &manifest);
        let mut order: Vec<usize> = (0..PLACES.len()).collect();
        order.sort_by_cached_key(|_| dice.next());
        let mut values = [0; PLACES.len()];
        for place in [None].into_iter().chain(order.into_iter().map(Some)) {
            if let Some(place) = place {
                values[place] = 1;
                folder.write(&format!("{}/value", PLACES[place]), "1");
            }
            let messages = run_with(&folder, &[("HOME", &beside(&folder, "home"))]);
            let table = read(&folder, "study/runs/tables/quick/study/runs.csv");
            assert_eq!(table.matches(",done,").count(), sources.len(), "{messages}");
            for row in table.lines().skip(1) {
                // An empty cache gives each run 10 plus the number in its file.
                let cells: Vec<&str> = row.split(',').collect();
                let is_fresh = cells[2].starts_with(&format!("1{}", values[sources[cells[0]]]));
                let is_announced =
                    noise == 1 && !is_tracked(cells[0]) && messages.contains("none was checked");
                assert!(
                    is_fresh || is_announced,
                    "seed {seed}, {values:?}: {row}\n{messages}"
                );
            }
        }
    }
}

#[test]
#[ignore = "needs Python"]
fn reuse_is_announced_with_what_was_checked() {
    let exact = shell("echo loss $loss", &[]);
    page(&exact);
    let messages = run_with(&exact, &[]);
    assert_contains(
        &messages,
        &[
            "reusing 10 of 10 runs; 10 were repeated as a check",
            "read from the cache",
        ],
    );
    assert!(!messages.contains("Identical results"), "{messages}");

    let noisy = python("import library, subprocess; subprocess.run('true')");
    write(
        &noisy,
        "../site-packages/library.py",
        "import os; os.environ.get('SCALE')",
    );
    let packages = beside(&noisy, "site-packages");
    run_with(&noisy, &[("PYTHONPATH", &packages)]);
    for _ in 0..2 {
        let messages = run_with(&noisy, &[("PYTHONPATH", &packages), ("SCALE", "2")]);
        assert_contains(&messages, &["`$SCALE` changed", "reproduce clean study"]);
        assert!(!messages.contains("hold?"), "{messages}");
    }
}

#[test]
#[ignore = "needs Python"]
fn a_new_file_beside_the_script_is_noticed() {
    let listing = python("import glob; loss += 9 * len(glob.glob('part-*')) * (method == 'a')");
    // The import makes Python list the folder too, even if a start-up file has loaded the other modules.
    let unseen = python("import colorsys; os.system('ls part-* >/dev/null 2>&1')");
    for (folder, expected) in [
        (listing, "8 because `./` changed"),
        (unseen, "none was checked"),
    ] {
        page(&folder);
        folder.write("part-2", "");
        assert_contains(&run_with(&folder, &[]), &[expected]);
    }
}

#[test]
#[ignore = "needs Python"]
fn a_prepared_file_is_an_input_of_the_runs_that_read_it() {
    let through_python = "if not os.path.exists(ready): open(ready, 'w').write(open('raw').read())\n\
        loss += int(open(ready).read()) * (method == 'a')";
    let unseen = "loss += int(os.popen(f'[ -f {ready} ] || cp raw {ready}; cat {ready}').read()) * (method == 'a')";
    for (body, keys) in [(through_python, ""), (unseen, "shared = \"../data\"")] {
        let folder = python(&format!("ready = os.environ['DATA'] + '/ready'\n{body}"));
        add_keys(&folder, keys);
        let data = beside(&folder, "data");
        fs::create_dir(&data).unwrap();
        let run = || run_with(&folder, &[("DATA", &data)]);
        folder.write("raw", "0");
        assert_contains(&run(), &["hold? Yes"]);
        assert_contains(&run(), &[ALL_CACHED]);
        folder.write("raw", "9");
        fs::remove_file(format!("{data}/ready")).unwrap();
        assert_contains(&run(), &["0 cached, 8 to run", "hold? No."]);
        folder.write("../data/ready", "1");
        assert_contains(&run(), &["0 cached, 8 to run", "hold? Yes"]);
    }
}

#[test]
fn an_edit_of_shared_data_during_a_run_gives_no_verdict() {
    let body = "shift=$(cat ../data/shift); [ $(wc -l <$CALLS) -ne 3 ] || echo 99 >../data/shift; \
        [ $1 = b ] || loss=$shift$loss; echo loss $loss";
    let folder = shell(body, &[]);
    write(&folder, "../data/shift", "0");
    add_keys(&folder, "shared = \"../data\"");
    let (code, printed, messages) = folder.run(&["--root", "study", "run", "--jobs", "1"]);
    assert_contains(
        &messages,
        &["`../data/shift` changed while the study was running"],
    );
    assert!(
        code == Some(1) && !printed.contains("hold? Yes"),
        "{printed}"
    );
    assert_contains(
        &run_with(&folder, &[]),
        &["0 cached, 10 to run", "hold? No."],
    );
}

#[test]
fn the_check_notices_untracked_data_that_changed_between_two_runs() {
    let body = "[ $(wc -l <$CALLS) -ne 4 ] || echo 99 >$CALLS-shift; [ $1 = b ] || loss=$(cat $CALLS-shift)$loss; \
        [ $(wc -l <$CALLS) -gt 3 ] || sleep 0.2; echo loss $loss";
    let folder = shell(body, &[]);
    folder.write("../calls-shift", "0");
    folder.succeed(&["--root", "study", "run", "--jobs", "1"]);
    assert_contains(
        &run_with(&folder, &[]),
        &["no longer gives its cached result", "hold? No."],
    );
}

#[test]
fn what_runs_write_to_a_shared_folder_starts_none_again() {
    let body = "echo $1 >>../out/log; echo $$ >../out/$1-$2; echo $$ >$4; echo loss $loss";
    let folder = shell(body, &[]);
    write(&folder, "../out/log", "mine\n");
    folder.write("../last", "");
    edit(
        &folder,
        "{out}\"",
        &format!("{{out}} {}\"", beside(&folder, "last")),
    );
    add_keys(&folder, "shared = \"../out\"");
    assert_contains(&page(&folder), &["hold? Yes", "all share"]);
    assert_eq!(
        calls(&folder),
        12,
        "one start shows that the script itself changes these files"
    );
    for _ in 0..2 {
        assert_contains(&run_with(&folder, &[]), &[ALL_CACHED, "same results"]);
    }
}

#[test]
#[ignore = "needs Python"]
fn logging_the_state_of_git_makes_no_input() {
    let folder = python(
        "import subprocess\nprint(subprocess.getoutput('git -C . status --short -uno'), open('.git/logs/HEAD').read())",
    );
    let git = |line: &str| {
        let mut git = Command::new("git");
        git.args([
            "-c",
            "user.name=a",
            "-c",
            "user.email=a@example.org",
            "-c",
            "commit.gpgsign=false",
        ]);
        assert!(
            git.args(line.split(' '))
                .current_dir(folder.path())
                .output()
                .unwrap()
                .status
                .success()
        );
    };
    folder.write("README", "old");
    for line in [
        "init",
        "add README train.py study/paper.toml",
        "commit -m first",
    ] {
        git(line);
    }
    folder.write("README", "new");
    assert_contains(&run_with(&folder, &[]), &["hold? Yes"]);
    let kept = crate::world::files(&folder.path().join("study/runs"));
    assert!(
        kept.values().any(|log| log.starts_with(b" M README ")),
        "Git describes the user's own folder"
    );
    folder.write("README", "end");
    git("commit -a -m second");
    assert_contains(&run_with(&folder, &[]), &[ALL_CACHED]);
}

#[test]
fn a_renamed_study_keeps_its_seeds_or_says_how_to() {
    let folder = shell("echo loss $loss", &[]);
    let line = "paper.slug = \"study\"";
    page(&folder);
    let run_as = |old: &str, new: &str| {
        fs::rename(folder.path().join(old), folder.path().join(new)).unwrap();
        folder.run(&["--root", new, "run"])
    };
    assert_contains(&run_as("study", "other").2, &[ALL_CACHED]);
    folder.write(
        "other/paper.toml",
        &read(&folder, "other/paper.toml").replace(line, ""),
    );
    let (_, printed, messages) = run_as("other", "Adam_vs SGD");
    assert_contains(&messages, &[line]);
    assert_contains(&printed, &["hold? Yes", "quick/adam-vs-sgd/README.md"]);
}

#[test]
fn failed_runs_are_not_compared_with_the_last_report() {
    let folder = shell("echo loss $loss; [ $1 != c ]", &[]);
    page(&folder);
    edit(&folder, "\"b\"]", "\"b\", \"c\"]");
    errors(&folder);
    assert_contains(
        &run_with(&folder, &[]),
        &["Not compared with the previous run, because 5 runs failed"],
    );
}
