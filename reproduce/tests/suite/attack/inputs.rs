//! Malformed texts, arguments, archives and worker replies.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use harness_core::manifest::{self, Options, parse};
use harness_core::{Size, grid};
use kit_files::network::Network;
use kit_files::sparse::SparseRows;

use super::dice::Dice;
use super::ground::{Ground, SLUG, Started, end};
use crate::data::TABLE;
use crate::own_programs::MANIFEST;
use crate::signals::send;
use crate::world::files;

/// Tests a mutated manifest, alone or as an extension of the original.
pub(super) fn manifest(ground: &Ground, dice: &mut Dice) -> Result<(), String> {
    let (checked, text) = if dice.below(2) == 0 {
        let own = &dice.one_of(&ground.manifests).0;
        let text = dice.damaged_text(own);
        (parse("mine.toml", &text), text)
    } else {
        let paper = &sgd_max_margin::PAPER;
        let tables: Vec<&str> = paper.manifest.split("\n[[").skip(1).collect();
        let table = format!("paper.slug = \"{SLUG}\"\n[[{}", dice.one_of(&tables));
        let text = dice.damaged_text(&table);
        let options = Options {
            extension: Some(("mine.toml", &text)),
            ..Options::with_datasets(&[])
        };
        (manifest::check(paper, "paper.toml", options), text)
    };
    match checked {
        Ok(manifest) => {
            let cells = Size::ALL.map(|size| grid::count(&manifest, size));
            let is_bounded = cells.iter().all(|cells| *cells < 1 << 40);
            is_bounded
                .then_some(())
                .ok_or_else(|| format!("{cells:?} cells"))
        }
        Err(problems) => {
            let lines = text.split('\n').count();
            let is_placed =
                |line: usize, file: &str| file != "mine.toml" || (1..=lines).contains(&line);
            let mut places = problems.0.iter();
            let lost = places.find(|problem| !is_placed(problem.line, &problem.file));
            lost.map_or(Ok(()), |problem| Err(format!("beyond the file: {problem}")))
        }
    }
}

/// Tests a mutated edge list or LIBSVM file. It must be rejected with a reason or parsed into a valid shape.
pub(super) fn data(_ground: &Ground, dice: &mut Dice) -> Result<(), String> {
    let (fits, text) = if dice.below(2) == 0 {
        let text = dice.damaged_text("1 2\n2 3 # a comment\n3 4\n4 1\n1 3\n");
        let fits = Network::read(&text).map(|network| {
            let nodes = network.names.len();
            let mut edges = network.edges.iter();
            edges.all(|(a, b)| a != b && *a.max(b) < nodes)
        });
        (fits, text)
    } else {
        let text = dice.damaged_text("+1 1:0.5 4:-2e-1 # a comment\n-1 2:1\n+1 3:7\n-1\n");
        let fits = SparseRows::read(&text).map(|rows| rows.rows().count() == rows.labels.len());
        (fits, text)
    };
    match fits {
        Ok(true) => Ok(()),
        Err(reason) if !reason.is_empty() && !reason.contains('\u{1b}') => Ok(()),
        odd => Err(format!("{odd:?}: {text:?}")),
    }
}

/// Values that are invalid for almost every axis.
const NONSENSE: &str = "-1 0 1 -0.5 0.5 1.5 1e-310 1e300 -1e300 inf nan 1e18 many true";

/// Tests that an invalid axis value is rejected before anything runs. A valid but very slow run must stop on
/// request, at the latest after a second signal.
///
/// A huge number can be valid and still exceed the precision of a solver, at a size that depends on the other axes and
/// on the data. Its cells may therefore fail with an error, but not with a panic.
pub(super) fn axis(ground: &Ground, dice: &mut Dice) -> Result<(), String> {
    let manifest = &dice.one_of(&ground.manifests).1;
    let spec = dice.one_of(&manifest.experiments);
    let axis = *dice.one_of(&spec.axis_names());
    let values: Vec<&str> = NONSENSE.split(' ').collect();
    let value = *dice.one_of(&values);
    let is_huge = ["1e18", "1e300", "-1e300"].contains(&value);
    let forbidden = if is_huge { ": panic" } else { "failed: " };
    let set = format!("{axis}={value}");
    let what = format!("{}/{}", manifest.paper.slug, spec.name);
    let workspace = ground.workspace(false);
    let mut run = ground.world.command(&["run", &what, "--size", "smoke"]);
    run.args(["--replicates", "1", "--set", &set]);
    run.arg("--store").arg(workspace.path().join("store"));
    run.arg("--out").arg(workspace.path().join("out"));
    let mut started = Started::new(&mut run)?;
    let ending = started.wait(20).unwrap_or_else(|| {
        send("-TERM", &started.child);
        std::thread::sleep(Duration::from_secs(1));
        send("-TERM", &started.child);
        started.end(5)
    });
    let problem = match ending {
        Ok(ending)
            if matches!(ending.code, Some(0..=2 | 143)) && !ending.said.contains(forbidden) =>
        {
            return Ok(());
        }
        Ok(ending) => ending.said,
        Err(problem) => problem,
    };
    Err(format!("{what} {set}: {problem}"))
}

const VERBS: &str = "list check show run run run compare report site verify explain status submit merge \
                     work export bench clean completions";
/// Two consecutive spaces give an empty argument.
const WORDS: &str = "sgd-max-margin sgd-max-margin/rates mspd/ / slurm bash smoke paper large --size \
                     --json --quiet --set --case --data --with --name --claim --cell --replicates --seed \
                     --jobs --out --store --root --minutes --format --plan --shards --shard --check \
                     --stale --cells --plot --experiment --fail-on-change --allow-mixed \
                     --markdown --help -- -  = , \\, 0 1 -1 nan 1e999 4294967295 18446744073709551616 C1 \
                     f csv rates datasets papers datasets/iris/iris.csv /dev/null /dev/full \
                     nowhere/below mine.toml 1/2 step-factor=-1 step-factor=0.5,1 rates.step-factor= \
                     iris=datasets/iris/iris.csv iris=/dev/zero a\u{1b}[2Jb \u{202e}é";

pub(super) fn arguments(ground: &Ground, dice: &mut Dice) -> Result<(), String> {
    let [verbs, more] = [VERBS, WORDS].map(|words| words.split(' ').collect::<Vec<_>>());
    let verb = *dice.one_of(&verbs);
    let mut words = vec![verb];
    for _ in 0..dice.below(6) {
        words.push(*dice.one_of(&more));
    }
    if ["run", "submit"].contains(&verb) {
        words.push("--plan");
    }
    let own = |folder: &str| files(&ground.world.path().join(folder));
    let before = ["papers", "datasets"].map(own);
    // Ensure that no other program can be started.
    let ending = end(ground.world.command(&words).env("PATH", ""), 60);
    let problem = match ending {
        Err(problem) => problem,
        Ok(ending) if !matches!(ending.code, Some(0..=2)) => format!("{:?}", ending.code),
        Ok(ending) if ending.said.contains('\u{1b}') => "a terminal would obey".to_owned(),
        Ok(_) => {
            let after = ["papers", "datasets"].map(own);
            let is_kept = |(before, after): (&Files, &Files)| {
                before
                    .iter()
                    .all(|(name, bytes)| after.get(name) == Some(bytes))
            };
            if before.iter().zip(&after).all(is_kept) {
                return Ok(());
            }
            "files of others are touched".to_owned()
        }
    };
    Err(format!("{words:?}: {problem}"))
}

type Files = std::collections::BTreeMap<String, Vec<u8>>;

/// Returns a program's output for a file.
fn printed(program: &[&str], file: &Path) -> Vec<u8> {
    let mut command = Command::new(program[0]);
    let output = command.args(&program[1..]).arg(file).output();
    output.expect("it is on every system").stdout
}

/// Tests a mutated archive that has the declared digest, so that it is unpacked.
pub(super) fn archive(ground: &Ground, dice: &mut Dice) -> Result<(), String> {
    let name = format!("far-{:x}", dice.next());
    let folder = ground.world.path().join("datasets").join(&name);
    let workspace = ground.workspace(false);
    fs::create_dir(&folder).expect("a new folder");
    let table = workspace.path().join("t.csv");
    fs::write(&table, TABLE).expect("written");
    let inside = workspace.path().to_str().expect("a plain path");
    let packed = printed(&["tar", "-c", "-C", inside, "--"], Path::new("t.csv"));
    let file = workspace.path().join("packed");
    fs::write(&file, dice.damaged(&packed)).expect("written");
    let packed = printed(&["gzip", "-c"], &file);
    let packed = if dice.below(3) == 0 {
        dice.damaged(&packed)
    } else {
        packed
    };
    fs::write(&file, &packed).expect("written");
    let digest = |file: &Path| {
        let digest = String::from_utf8(printed(&["sha256sum"], file)).expect("digits");
        digest.split(' ').next().unwrap_or_default().to_owned()
    };
    let meta = format!(
        "name = \"{name}\"\ntitle = \"Far\"\nsource = \"afar\"\nlicence = \"\"\ncitation = \"\"\n\
         optional = true\n[fetch]\nurl = \"https://example.org/t\"\narchive = \"tar.gz\"\n\
         unpacked-bytes = 99999\nbytes = {}\nsha256 = \"{}\"\n[[files]]\npath = \"t.csv\"\n\
         format = \"csv\"\nrows = 2\ncolumns = 2\nsha256 = \"{}\"\n",
        packed.len(),
        digest(&file),
        digest(&table)
    );
    fs::write(folder.join("meta.toml"), &meta).expect("written");
    let mut import = ground.world.command(&["data", "import", &name]);
    let ending = end(import.arg(&file), 20);
    let mut left = files(&folder);
    fs::remove_dir_all(&folder).expect("it is ours");
    let ending = ending?;
    let is_meta_kept = left
        .remove("meta.toml")
        .is_some_and(|kept| kept == meta.as_bytes());
    let taken = left.remove("t.csv").map(|taken| taken == TABLE.as_bytes());
    let is_right = match ending.code {
        Some(0) => taken == Some(true),
        _ => taken.is_none() && !ending.said.is_empty(),
    };
    let is_right = is_right && is_meta_kept && left.is_empty();
    is_right
        .then_some(())
        .ok_or_else(|| format!("{left:?} {taken:?}: {}", ending.said))
}

/// Ways in which a worker misbehaves instead of replying.
const DEEDS: [&str; 9] = [
    "echo '{}'",
    "echo nonsense",
    "exit 3",
    "kill -9 $$",
    "sleep",
    "sleep & exit 0",
    "printf '\\377\\n'",
    "head -c 3000000 /dev/zero",
    "exec >&-",
];
/// A valid reply for the cell `@`.
const ANSWER: &str =
    r#"{"cell":"@","curves":{"rest":[[1,0.5],[10,0.001]]},"scalars":{"noise":0.5}}"#;

pub(super) fn program(ground: &Ground, dice: &mut Dice) -> Result<(), String> {
    let sleeper = format!("sleep {}", 1_000_000 + dice.below(1_000_000_000));
    let deed = if dice.below(2) == 0 {
        dice.one_of(&DEEDS).replace("sleep", &sleeper)
    } else {
        let answer = dice.damaged_text(ANSWER);
        let answer = answer.replace(['\'', '\u{0}', '\n'], " ");
        format!("printf '%s\\n' '{answer}' | sed \"s/@/$cell/\"")
    };
    let workspace = ground.workspace(false);
    // A paper's slug is the name of its folder.
    let folder = workspace.path().join("halving");
    fs::create_dir(&folder).expect("a new folder");
    let cell = r#"s/.*"cell":"\([^"]*\)".*/\1/"#;
    let script = format!(
        "while read -r line; do\ncell=$(printf %s \"$line\" | sed '{cell}')\n{deed}\ndone\n"
    );
    fs::write(folder.join("worker.sh"), script).expect("written");
    let command = "[\"sh\", \"worker.sh\"]\nversion = [\"true\"]\ntimeout = 1";
    let manifest = MANIFEST.replace("[\"python3\", \"experiment.py\"]", command);
    let manifest = manifest.replace("*.py", "*.sh");
    fs::write(folder.join("paper.toml"), manifest).expect("written");
    let mut run = ground.world.command(&["run", "--size", "smoke"]);
    let ending = end(run.current_dir(&folder), 60);
    let ending = ending.map_err(|problem| format!("{deed}: {problem}"))?;
    let left = printed(&["pgrep", "-f"], Path::new(&sleeper));
    let is_right = matches!(ending.code, Some(0 | 1)) && left.is_empty();
    is_right
        .then_some(())
        .ok_or_else(|| format!("{deed}: {:?}: {}", ending.code, ending.said))
}
