//! Runs the manual's walkthroughs as printed, on files that are not shipped. The Rust walkthrough needs a build, so
//! it is in `.ci/new outside`.

use std::fmt::Write as _;
use std::fs;
use std::path::Path;
use std::process::Command;

use crate::own_programs::{Folder, MANIFEST};
use crate::world::{World, repository, script};

/// Returns the fenced code blocks of one language.
fn blocks(page: &str, language: &str) -> Vec<String> {
    let opening = format!("```{language}\n");
    let blocks = page.split(&opening).skip(1);
    let blocks = blocks.filter_map(|rest| rest.split_once("```"));
    blocks.map(|(block, _)| block.to_owned()).collect()
}

/// Runs shell lines in a folder, and returns the exit code and output of each.
fn walk<'a>(folder: &Path, lines: impl IntoIterator<Item = &'a str>) -> Vec<(i32, String)> {
    let tools = folder.join("home/tools");
    fs::create_dir_all(&tools).expect("made");
    script(&tools, "cargo", "shift\nexec \"$REPRODUCE\" \"$@\"");
    script(
        &tools,
        "just",
        "[ \"$1\" != reproduce ] || shift\nexec \"$REPRODUCE\" \"$@\"",
    );
    script(&tools, "reproduce", "exec \"$REPRODUCE\" \"$@\"");
    let steps = lines.into_iter().map(|line| {
        let mut command = Command::new("sh");
        let line_with_tools = format!("PATH=$HOME/tools:$PATH; {line}");
        command.args(["-c", &line_with_tools]).current_dir(folder);
        command.env("HOME", folder.join("home"));
        command.env_remove("XDG_CACHE_HOME");
        command.env("REPRODUCE", env!("CARGO_BIN_EXE_reproduce"));
        let output = command.output().expect("a shell starts");
        let said = [output.stdout, output.stderr].concat();
        let said = String::from_utf8_lossy(&said).into_owned();
        (
            output.status.code().expect("it ends"),
            format!("{line}\n{said}"),
        )
    });
    steps.collect()
}

fn page(name: &str) -> String {
    fs::read_to_string(repository().join(name)).expect("a page")
}

/// Asserts each step's exit code. Code 1 means that a verdict changed.
fn ended(steps: &[(i32, String)], codes: &[i32]) {
    let all: Vec<i32> = steps.iter().map(|(code, _)| *code).collect();
    let said = steps.iter().map(|(_, said)| said.as_str());
    assert_eq!(all, codes, "{}", said.collect::<Vec<_>>().join("\n"));
}

#[test]
fn a_researcher_with_data_and_a_criterion_of_their_own() {
    let world = World::new();
    let quick = "reports/quick";
    world.run(&[
        "run",
        "sgd-max-margin",
        "sparsified-sgd",
        "--size",
        "smoke",
        "--quiet",
        "--out",
        quick,
    ]);
    let mut table = "length,kind,width\n".to_owned();
    for row in 0..20 {
        let (kind, size) = [("short", 1.0), ("long", 4.0)][row % 2];
        let length = size + 0.1 * (row * 7 % 5) as f64;
        let width = 0.3 * size + 0.01 * (row % 3) as f64;
        writeln!(table, "{length},{kind},{width}").expect("a string");
    }
    fs::write(world.path().join("mine.csv"), table).expect("written");
    for text in 0..8 {
        let class = world
            .path()
            .join("texts")
            .join(["sport", "money"][text % 2]);
        fs::create_dir_all(&class).expect("made");
        fs::write(class.join(format!("{text}.txt")), "the ball, the bank").expect("written");
    }
    let page = page("docs/yours.md");
    let criterion = blocks(&page, "toml").concat();
    fs::write(world.path().join("mine.toml"), criterion).expect("written");

    let commands = blocks(&page, "sh").concat();
    // The size that the pages use takes minutes.
    let commands = commands.lines().map(|line| {
        if line.contains("--size") {
            line.to_owned()
        } else {
            line.replace("reproduce run", "reproduce run --size smoke")
        }
    });
    let commands: Vec<String> = commands.collect();
    let steps = walk(world.path(), commands.iter().map(String::as_str));
    let moved = |step: &(i32, String)| step.1.starts_with("cargo reproduce compare");
    for step in &steps {
        assert!(step.0 == 0 || step.0 == 1 && moved(step), "{step:?}");
    }
    let said = |words: &str| steps.iter().any(|(_, said)| said.contains(words));
    assert!(said("sparsified-sgd/stationary"), "{steps:?}");
    assert!(
        said("sparsified-sgd/news-methods"),
        "who reads texts: {steps:?}"
    );
    assert!(said("M1 "), "{steps:?}");
    let judged = world
        .path()
        .join("scratch/smoke/variant-judged/sparsified-sgd");
    let verdicts = fs::read_to_string(judged.join("claims.csv")).expect("a report");
    assert!(verdicts.contains("M1"), "{verdicts}");
}

/// Creates a paper that passes `check`.
fn project() -> Folder {
    let folder = Folder::new();
    let manifest = MANIFEST.replace("[paper]", "[paper]\nbasis = [\"derived\"]");
    fs::write(folder.path().join("paper.toml"), manifest).expect("written");
    folder
}

/// Follows `docs/artifact.md` in an unfamiliar project.
#[test]
#[ignore = "needs Python"]
fn a_reviewer_in_a_project_that_they_do_not_know() {
    let folder = project();
    let page = page("docs/artifact.md").replace("sgd-max-margin", "halving");
    let rows = page.lines().filter_map(|line| line.split(" | `").nth(1));
    let commands = rows.filter_map(|rest| rest.split_once("` |"));
    let commands: Vec<&str> = commands
        .map(|(command, _)| command)
        .filter(|command| command.starts_with("just reproduce") || command.starts_with("git"))
        .collect();
    assert!(commands.len() > 4, "{commands:?}");
    let committed = [
        "cargo reproduce",
        "cargo reproduce run --size paper",
        "git init --quiet",
        "git add reports",
    ];
    ended(&walk(&folder.path(), committed), &[0; 4]);
    let steps = walk(&folder.path(), commands.iter().copied());
    ended(&steps, &vec![0; commands.len()]);
    let changed = steps.iter().find(|(_, said)| said.starts_with("git diff"));
    let changed = changed.map(|(_, said)| said.lines().count());
    assert_eq!(changed, Some(1), "nothing but the command: {steps:?}");
}

/// Follows CONTRIBUTING for a new paper, and for a claim that fails later.
#[test]
#[ignore = "needs Python"]
fn a_maintainer_with_a_new_paper() {
    let folder = project();
    let page = page("CONTRIBUTING.md").replace("my-paper", "halving");
    let (_, step) = page.split_once("**6. The reports.**").expect("a step");
    let commands = blocks(step, "sh").swap_remove(0);
    let steps = walk(&folder.path(), commands.lines());
    ended(&steps, &[0; 5]);
    ended(&walk(&folder.path(), ["reproduce report --check"]), &[0]);
    for size in ["scratch/smoke", "reports/quick", "reports/paper"] {
        assert!(
            folder.path().join(size).join("halving/README.md").is_file(),
            "{size}"
        );
    }
    let committed = [
        "git init --quiet --initial-branch main",
        "git add reports",
        "git -c user.name=test -c user.email=test@localhost commit --quiet --message reports",
        "sed -i.bak 's/at-most = 0.01/at-most = 0.0001/' paper.toml",
    ];
    ended(&walk(&folder.path(), committed), &[0; 4]);
    let changed = ["just reproduce", "just reproduce compare main"];
    assert!(page.contains(changed[1]));
    let steps = walk(&folder.path(), changed);
    ended(&steps, &[1, 1]);
    assert!(steps[1].1.contains("not reproduced"), "{steps:?}");
}
