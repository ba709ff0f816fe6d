//! Runs every command that the README and the manual print, each page in an empty folder and without results.
//!
//! A command is a line of an `sh` block, a `$ ` line of another block, or a code span that calls the program.
//! Runs are reduced to size smoke. A span that only names a command, or that has a placeholder, is checked with
//! `--help`.

use std::fmt::Write as _;
use std::fs;
use std::path::Path;
use std::process::Command;

use harness_testkit::tempfile::tempdir;

use crate::world::{repository, script};

/// Commands that are not run: a part of their text, and the reason.
const SKIPPED: &[(&str, &str)] = &[
    (
        "pytorch_optimizer:",
        "needs PyTorch; `test_pytorch.py` races classes",
    ),
    ("mine.py:", "needs PyTorch"),
    ("finetune.py", "needs PyTorch and downloads a model"),
    ("sam.py", "needs PyTorch; `test_manual.py` runs that page"),
    ("model.py", "needs PyTorch; the nightly workflow runs it"),
    ("random-k", "needs an edit; see `test_tutorial.py`"),
    ("pip install", "installs packages; `.ci/install` does that"),
    ("just reproduce new", "needs a clone; see `.ci/new`"),
    ("just reproduce my-paper", "needs a build; see `.ci/new`"),
    ("just reproduce my-solvers", "needs a clone and a build"),
    ("just bench", "needs a clone and a build"),
    ("cargo test", "runs this test"),
    ("just test", "runs this test"),
    ("cargo reproduce-core", "needs a build; `.ci/run` runs it"),
    ("submit slurm", "needs Slurm; see `tests/slurm/run`"),
    ("--plan FILE", "needs the plan of `submit`"),
    ("data fetch ", "downloads a dataset; `.ci/run` does that"),
    ("data import ", "needs a downloaded dataset"),
    (
        "qemu-x86_64 ",
        "needs a native paper; the tests of harness-project run one",
    ),
    (
        "tensorboard-study",
        "needs event files; `studies/files.rs` imports some",
    ),
];

/// A wrapper for `reproduce` that reduces the size of runs. A plan and a full-size export run nothing, and a paper from
/// `new` is small already.
const SMALL: &str = r#"
case " $* " in *" --plan "* | " export "*" --size full "*) exec "$REPRODUCE" "$@" ;; esac
[ -f paper.toml ] && exec "$REPRODUCE" "$@"
verb=$1 previous=
for word; do
  shift
  case $previous in --size | --minutes | --jobs | -j) previous=$word; continue ;; esac
  previous=$word
  case $word in --size | --minutes | --jobs | -j) ;; *) set -- "$@" "$word" ;; esac
done
case $verb in
  verify) set -- "$@" --minutes 0.01 --jobs 1 ;;
  export) set -- "$@" --size smoke ;;
  run | race | '') set -- "$@" --size smoke --jobs 1 ;;
  *) "$REPRODUCE" --help | grep -q "^  $verb " || set -- "$@" --size smoke --jobs 1 ;;
esac
exec "$REPRODUCE" "$@"
"#;

/// Returns the commands of a page, in order.
fn commands(page: &str) -> Vec<String> {
    let mut commands = Vec::new();
    for (index, part) in page.split("```").enumerate() {
        if index % 2 == 0 {
            commands.extend(part.split('`').skip(1).step_by(2).filter_map(span_command));
        } else if let Some(script) = part.strip_prefix("sh\n") {
            commands.extend(script_commands(script));
        } else {
            let lines = part.lines().filter_map(|line| line.strip_prefix("$ "));
            commands.extend(lines.map(str::to_owned));
        }
    }
    commands
}

/// Splits a script into commands, keeping continuation lines and here-documents with their first line.
fn script_commands(script: &str) -> Vec<String> {
    let script = script.replace("\\\n", " ");
    let mut lines = script
        .lines()
        .filter(|line| !line.is_empty() && !line.starts_with('#'));
    let mut commands = Vec::new();
    while let Some(line) = lines.next() {
        let mut command = line.to_owned();
        if let Some((_, end)) = line.split_once("<<") {
            let end = end.trim_matches([' ', '\'']);
            for line in lines.by_ref().take_while(|line| *line != end).chain([end]) {
                command.extend(["\n", line]);
            }
        }
        commands.push(command);
    }
    commands
}

fn span_command(span: &str) -> Option<String> {
    let span = span.replace('\n', " ");
    let arguments = span
        .trim_start_matches("cargo ")
        .trim_start_matches("just ")
        .strip_prefix("reproduce ")?;
    let words: Vec<&str> = arguments.split_whitespace().collect();
    let is_placeholder = |word: &&str| {
        let is_capitals = word.len() > 2
            && word
                .chars()
                .all(|c| c.is_ascii_uppercase() || "/.".contains(c));
        is_capitals || word.starts_with("FILE") || word.contains(['<', '…'])
    };
    let is_mention = words.len() == 1 || words == ["data", "fetch"] || words == ["data", "import"];
    if is_mention || words.iter().any(is_placeholder) {
        let verb = words.first().filter(|word| !is_placeholder(word));
        return Some(format!("\"$REPRODUCE\" {} --help", verb.unwrap_or(&"run")));
    }
    Some(span)
}

/// Writes the input files that the pages expect the reader to supply.
fn write_inputs(folder: &Path, page: &str) {
    let write = |name: &str, text: &str| {
        let path = folder.join(name);
        fs::create_dir_all(path.parent().expect("a folder")).expect("a new folder");
        fs::write(path, text).expect("a new file");
    };
    let mut table = "length,width,kind\n".to_owned();
    for row in 0..64_u32 {
        let (kind, size) = [("short", 1.0), ("long", 4.0)][row as usize % 2];
        let (length, width) = (
            size + 0.1 * f64::from(row * 7 % 5),
            0.3 * f64::from(row % 3),
        );
        writeln!(table, "{length},{width},{kind}").expect("a string");
    }
    write("mine.csv", &table);
    write("runs.csv", "method,seed,loss\na,0,1\na,1,2\nb,0,3\nb,1,5\n");
    for index in 0..8 {
        let (method, task, seed) = (["a", "b"][index % 2], ["x", "y"][index / 2 % 2], index / 4);
        write(
            &format!("logs/{method}/{task}/seed-{seed}/metrics.csv"),
            &format!("epoch,loss\n1,9\n2,{}\n", index + 1),
        );
        let results = format!("{{\"loss\": {index}}}");
        write(&format!("output/{method}/{seed}/results.json"), &results);
    }
    for name in ["paper.toml", "runs.csv", "train.py"] {
        let name = format!("examples/study/{name}");
        write(
            &name,
            &fs::read_to_string(repository().join(&name)).expect("an example"),
        );
    }
    for variant in [
        "full.py",
        "no-momentum.py",
        "no-decay.py",
        "examples/races/lion.py",
    ] {
        write(variant, include_str!("../../../examples/races/lion.py"));
    }
    for index in 0..8 {
        let class = ["sport", "money"][index % 2];
        write(&format!("texts/{class}/{index}.txt"), "the ball, the bank");
    }
    let blocks = page.split("```toml\n").skip(1);
    let blocks = blocks.filter_map(|rest| Some(rest.split_once("```")?.0));
    write("mine.toml", &blocks.collect::<String>());
    for entry in fs::read_dir(repository().join("examples/races"))
        .into_iter()
        .flatten()
        .flatten()
    {
        if entry.path().is_file() {
            fs::copy(entry.path(), folder.join(entry.file_name())).expect("an example to copy");
        }
    }
}

/// Removes what a page has left in a home, except for the unpacked release and its website, which take seconds to make.
fn reset(home: &Path) {
    let cache = home.join(".cache/reproduce");
    let entries = [home, &cache].into_iter().flat_map(fs::read_dir).flatten();
    for entry in entries.map(|entry| entry.expect("a readable entry")) {
        let (path, name) = (entry.path(), entry.file_name());
        if name == ".cache" || name == "site" || name.to_string_lossy().starts_with("release-") {
            continue;
        }
        let removed = fs::remove_dir_all(&path).or_else(|_| fs::remove_file(&path));
        removed.expect("own files");
    }
}

/// Runs the commands of a page. Returns how many ran, and appends those that failed.
fn run_page(path: &Path, home: &Path, failures: &mut String) -> usize {
    let page = fs::read_to_string(path).expect("a page");
    reset(home);
    let (tools, mut folder) = (home.join("tools"), home.join("work"));
    write_inputs(&folder, &page);
    fs::create_dir(&tools).expect("a new folder");
    script(&tools, "reproduce", SMALL);
    let just = "case $1 in reproduce) exec \"$@\" ;; race) exec reproduce \"$@\" ;; esac; exit 1";
    script(&tools, "just", just);
    script(&tools, "cargo", "[ \"$1\" = reproduce ] && exec \"$@\"");
    let mut count = 0;
    for command in commands(&page) {
        if SKIPPED.iter().any(|(text, _)| command.contains(text)) {
            continue;
        }
        if let Some(subfolder) = command.strip_prefix("cd ") {
            folder.push(subfolder);
            continue;
        }
        let output = Command::new("sh")
            .args(["-c", &format!("PATH=$HOME/tools:$PATH; {command}")])
            .current_dir(&folder)
            .envs([
                ("REPRODUCE", env!("CARGO_BIN_EXE_reproduce")),
                ("BROWSER", "true"),
            ])
            .env("HOME", home)
            .env_remove("XDG_CACHE_HOME")
            .env_remove("CARGO")
            .output()
            .expect("a shell starts");
        count += 1;
        // `compare` exits with 1 if a verdict differs.
        let is_difference =
            output.status.code() == Some(1) && command.contains("reproduce compare");
        if !output.status.success() && !is_difference {
            let errors = String::from_utf8_lossy(&output.stderr);
            writeln!(failures, "{}: {command}\n{errors}", path.display()).expect("a string");
        }
    }
    count
}

#[test]
#[ignore = "needs Python with NumPy"]
fn every_printed_command_runs() {
    let docs = fs::read_dir(repository().join("docs")).expect("the manual");
    let docs = docs.map(|entry| entry.expect("a page").path());
    let pages = docs.filter(|path| path.extension().is_some_and(|own| own == "md"));
    // Its commands need a clone and a build; `repository.rs` checks those that call the program.
    let pages = pages.filter(|path| !path.ends_with("benchmarking.md"));
    // `test_tutorial.py` runs these at their own size, and checks the numbers.
    let pages = pages.filter(|path| !path.ends_with("tutorial.md"));
    // Its commands follow edits of a manifest, which `test_manual.py` makes.
    let pages = pages.filter(|path| !path.ends_with("comparisons.md"));
    let mut failures = String::new();
    let home = tempdir().expect("a temporary folder");
    let mut run = |page: &Path| run_page(page, home.path(), &mut failures);
    // The README comes first, so it meets an empty home.
    let in_readme = run(&repository().join("README.md"));
    let in_docs: usize = pages.map(|page| run(&page)).sum();
    assert!(failures.is_empty(), "{failures}");
    assert!(
        in_readme >= 2 && in_docs > 30,
        "only {in_readme} and {in_docs} commands ran"
    );
}

#[test]
fn commands_are_found_in_blocks_and_spans() {
    let page = "`reproduce show\nmspd`, `other`, `cargo reproduce run PAPER`\n\
                ```sh\na \\\nb\n# note\ncat <<'END'\nc\nEND\n```\n```text\n$ d\noutput\n```";
    let help = "\"$REPRODUCE\" run --help";
    assert_eq!(
        commands(page),
        [
            "reproduce show mspd",
            help,
            "a  b",
            "cat <<'END'\nc\nEND",
            "d"
        ]
    );
}
