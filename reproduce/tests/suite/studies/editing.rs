//! A study under random sequences of everyday edits.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use super::assert_contains;
use crate::attack::dice::Dice;
use crate::own_programs::Folder;
use crate::world::files;

/// Every method depends on the script, the package and its own configuration, and on something of another kind.
const SCRIPT: &str = r#"
import ctypes, glob, os, sys, zlib
import package

method, seed = sys.argv[1:]
# A run that is repeated as a check does not count.
if "/check/" not in os.getcwd():
    with open(package.TOP + "/calls", "a") as calls:
        print(method, seed, file=calls)
seen = [VERSION, package.VERSION, open(f"configs/{method}").read()]
if method == "a":
    seen += [os.environ.get("SCALE"), os.path.exists("override")]
    os.environ.get("JOB"), dict(os.environ)
if method == "b":
    # A folder that the text names is watched, and parallel runs then share what any of them reads there.
    seen += [open(path).read() for path in sorted(glob.glob(package.TOP + "/di" + "sk/*"))]
    try:
        import plugin
        seen.append(plugin.VERSION)
    except ImportError:
        pass
if method == "c":
    seen += sorted(os.listdir("data"))
# Compiled code saves the checkpoint, so only the copy protects the user's.
libc = ctypes.CDLL(None)
libc.write(libc.creat(os.fsencode(package.ROOT + "/best.pt"), 0o644), b"weights", 7)
print("loss", zlib.crc32(repr([seen, seed]).encode()))
"#;

/// The things that a user edits, with the methods that observe them and whether version 0 means that they are absent.
const PARTS: [(&str, &str, bool); 15] = [
    ("train.py", "abc", false),
    ("src/package/__init__.py", "abc", false),
    ("configs/a", "a", false),
    ("configs/b", "b", false),
    ("configs/c", "c", false),
    ("configs/unused", "", true),
    ("plot.py", "", true),
    ("best.pt", "", false),
    ("plugin.py", "b", true),
    ("../disk/shard", "b", true),
    ("override", "a", true),
    ("data/new", "c", true),
    ("$SCALE", "a", true),
    ("$JOB", "", true),
    ("$UNREAD", "", true),
];
/// The parts that are only looked for or listed, so that their text does not matter.
const UNOPENED: [&str; 2] = ["override", "data/new"];

/// One version of the project.
#[derive(Clone, Debug)]
struct Project {
    versions: [u8; PARTS.len()],
    methods: usize,
    seeds: usize,
}

impl Project {
    fn write(&self, folder: &Folder) {
        let top = folder.path().with_file_name("");
        for ((name, _, is_optional), version) in PARTS.iter().zip(self.versions) {
            let rest = match *name {
                "train.py" => SCRIPT.to_owned(),
                "src/package/__init__.py" => format!(
                    "import os\nROOT = os.path.realpath(__file__ + '/../../..')\nTOP = {}",
                    serde_json::json!(top)
                ),
                _ => String::new(),
            };
            if *is_optional && version == 0 || name.starts_with('$') {
                drop(fs::remove_file(folder.path().join(name)));
            } else {
                folder.write(name, &format!("VERSION = {version}\n{rest}"));
            }
        }
        let manifest = format!(
            "schema = 2\npaper.title = 'study'\n[study]\ncommand = 'python3 train.py {{method}} {{seed}}'\n\
             folder = '..'\naxes.method = {:?}\nseeds = {:?}\nmetrics.loss = 'lower'\nignored-variables = 'JOB'\n\
             [[claim]]\ntest = 'a beats b'",
            &["a", "b", "c"][..self.methods],
            (0..self.seeds).collect::<Vec<_>>(),
        );
        folder.write("study/paper.toml", &manifest);
    }

    /// Returns each run's line in `calls`, with everything that it observes. The first run is made twice.
    fn runs(&self) -> Vec<(String, String)> {
        let run = |method: char, seed: usize, repeat: bool| {
            let parts = PARTS.iter().zip(self.versions);
            let read = parts.filter(|((_, readers, _), _)| readers.contains(method));
            let versions = read.map(|((name, ..), version)| {
                if UNOPENED.contains(name) {
                    version.min(1)
                } else {
                    version
                }
            });
            (
                format!("{method} {seed}"),
                format!("{:?} {repeat}", versions.collect::<Vec<_>>()),
            )
        };
        let methods = "abc".chars().take(self.methods);
        let grid =
            methods.flat_map(|method| (0..self.seeds).map(move |seed| run(method, seed, false)));
        grid.chain([run('a', 0, true)]).collect()
    }

    /// Runs the study, and returns its results, its messages and the sorted calls of the script.
    fn run(&self, folder: &Folder, store: &str) -> (String, String, Vec<String>) {
        let (root, store) = (folder.path(), folder.path().join(store));
        folder.write("../calls", "");
        let mut command = folder.command(&["--root", "study", "run", "--jobs", "2", "--store"]);
        command.arg(&store).env("PYTHONPATH", root.join("src"));
        for ((name, ..), version) in PARTS.iter().zip(self.versions) {
            if let Some(name) = name.strip_prefix('$').filter(|_| version > 0) {
                command.env(name, format!("secret-{version}"));
            }
        }
        let output = command.output().expect("the program starts");
        assert!(output.status.success(), "{output:?}");
        let table = fs::read_to_string(store.join("tables/quick/study/runs.csv")).expect("a table");
        let rows = table
            .lines()
            .map(|row| row.rsplit_once(',').expect("columns").0);
        let claims = super::read(folder, "study/reports/quick/study/claims.json");
        let mut calls = super::read(folder, "../calls")
            .lines()
            .map(str::to_owned)
            .collect::<Vec<_>>();
        calls.sort();
        (
            rows.collect::<Vec<_>>().join("\n") + &claims,
            String::from_utf8(output.stderr).expect("UTF-8"),
            calls,
        )
    }
}

fn users_files(folder: &Folder) -> BTreeMap<String, Vec<u8>> {
    let mut found = files(&folder.path());
    found.retain(|name, _| !name.starts_with("study/"));
    found
}

#[test]
#[ignore = "needs Python"]
fn any_sequence_of_edits_gives_fresh_results_from_the_fewest_runs() {
    let seed = std::env::var_os("EDITING_SEED");
    let seed = seed.map_or(1, |seed| seed.to_string_lossy().parse().expect("a number"));
    let mut dice = Dice::new(seed, "editing", 0);
    let folder = Folder::new();
    fs::remove_file(folder.path().join("paper.toml")).unwrap();
    for name in ["study", "src/package", "configs", "data", "../disk"] {
        fs::create_dir_all(folder.path().join(name)).unwrap();
    }
    let mut history = vec![Project {
        versions: [0; PARTS.len()],
        methods: 2,
        seeds: 2,
    }];
    // Every kind of edit occurs. The kinds after the parts add a method, add a seed, and return to an earlier version.
    let mut kinds = (0..PARTS.len() + 9).collect::<Vec<_>>();
    kinds.sort_by_cached_key(|_| dice.next());
    let mut finished = BTreeSet::new();
    for kind in kinds.into_iter().map(Some).chain([None]) {
        let project = history.last().unwrap();
        project.write(&folder);
        let before = users_files(&folder);
        let (results, messages, calls) = project.run(&folder, "study/runs");
        let context = format!("seed {seed}: {history:?}\n{messages}");

        let mut needed = project.runs();
        needed.retain(|run| finished.insert(run.clone()));
        let mut needed: Vec<String> = needed.into_iter().map(|(call, _)| call).collect();
        needed.sort();
        assert_eq!(calls, needed, "{context}");
        needed.dedup();
        let cached = project.methods * project.seeds - needed.len();
        assert_contains(
            &messages,
            &[&format!("{cached} cached, {} to run", needed.len())],
        );

        let kept = files(&folder.path().join("study/runs"));
        for file in ["/log.txt", "/best.pt"] {
            let count = kept.keys().filter(|name| name.ends_with(file)).count();
            assert_eq!(count, finished.len(), "{file}, {context}");
        }
        assert!(
            !kept
                .values()
                .any(|bytes| String::from_utf8_lossy(bytes).contains("secret"))
        );
        assert_eq!(results, project.run(&folder, "../empty").0, "{context}");
        fs::remove_dir_all(folder.path().with_file_name("empty")).unwrap();
        assert_eq!(users_files(&folder), before, "{context}");

        let mut next = project.clone();
        match kind.map(|kind| (kind, kind.checked_sub(PARTS.len()))) {
            Some((part, None)) => next.versions[part] += dice.one_of(&[1, 2]),
            Some((_, Some(0 | 1))) => next.methods = 3,
            Some((_, Some(2))) => next.seeds += 1,
            Some((_, Some(3..6))) => next = history[history.len().saturating_sub(2)].clone(),
            _ => next = dice.one_of(&history).clone(),
        }
        history.push(next);
    }
}
