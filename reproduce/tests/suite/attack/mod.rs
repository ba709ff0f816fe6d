//! `just attack`: randomised fault tests of the program and its readers, with a generated report.
//!
//! Every trial derives from a seed, so a failure can be reproduced. A trial fails on a panic or a hang, if a later
//! run differs from the reference, or if the command touches a file that it does not own.

pub(crate) mod dice;
mod ground;
mod inputs;
mod processes;
mod surroundings;

use std::fmt::Write as _;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::Command;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use self::Tries::{Rounds, Texts};
use self::dice::Dice;
use self::ground::Ground;
use crate::world::repository;

/// One kind of fault: its name, number of trials and test function.
struct Kind(
    &'static str,
    Tries,
    fn(&Ground, &mut Dice) -> Result<(), String>,
);

/// The number of trials.
enum Tries {
    /// A percentage of the requested number of texts, for fast parser tests.
    Texts(u64),
    /// A fixed number per round.
    Rounds(u64),
}

const KINDS: [Kind; 18] = [
    Kind("damaged manifests", Texts(10), inputs::manifest),
    Kind("damaged networks and corpora", Texts(90), inputs::data),
    Kind("hostile arguments", Rounds(150), inputs::arguments),
    Kind("nonsense on axes", Rounds(40), inputs::axis),
    Kind("damaged archives", Rounds(40), inputs::archive),
    Kind("programs that answer nonsense", Rounds(6), inputs::program),
    Kind(
        "signals and kills in every phase",
        Rounds(12),
        processes::signals,
    ),
    Kind("damaged stores", Rounds(20), processes::store),
    Kind("damaged reports", Rounds(10), processes::report),
    Kind("files of others among ours", Rounds(6), processes::foreign),
    Kind("several writers at once", Rounds(4), processes::writers),
    Kind("data that change during a run", Rounds(2), processes::data),
    Kind(
        "threads, parts and their order",
        Rounds(6),
        processes::order,
    ),
    Kind("other processors", Rounds(1), processes::processor),
    Kind("file systems that fail", Rounds(30), surroundings::faults),
    Kind("limits of the shell", Rounds(10), surroundings::limits),
    Kind("odd environments", Rounds(4), surroundings::environment),
    Kind("a git that hangs or lies", Rounds(2), surroundings::git),
];

impl Kind {
    /// Runs the trials and returns the failures in order.
    fn carry_out(&self, ground: &Ground, tries: u64, seed: u64) -> Vec<String> {
        let (next, failed) = (AtomicU64::new(0), Mutex::new(Vec::new()));
        let work = || {
            loop {
                let number = next.fetch_add(1, Ordering::Relaxed);
                if number >= tries {
                    break;
                }
                let mut dice = Dice::new(seed, self.0, number);
                let attempt = || (self.2)(ground, &mut dice);
                let outcome = catch_unwind(AssertUnwindSafe(attempt));
                let outcome = outcome.unwrap_or_else(|_| Err("a panic".to_owned()));
                if let Err(problem) = outcome {
                    let mut failed = failed.lock().expect("nothing panics here");
                    failed.push((number, problem));
                }
            }
        };
        let threads = std::thread::available_parallelism().map_or(1, usize::from);
        std::thread::scope(|scope| (0..threads).for_each(|_| drop(scope.spawn(work))));
        let mut failed = failed.into_inner().expect("nothing panics there");
        failed.sort();
        let failed = failed.into_iter();
        failed
            .map(|(number, problem)| format!("{}, try {number}: {problem}", self.0))
            .collect()
    }
}

fn setting(name: &str, usual: u64) -> u64 {
    std::env::var_os(name).map_or(usual, |value| {
        let value = value.to_str().and_then(|value| value.parse().ok());
        value.unwrap_or_else(|| panic!("{name} is a whole number"))
    })
}

#[test]
#[ignore = "slow, and needs Linux and Python"]
fn attack() {
    let (texts, rounds) = (setting("ATTACK_TEXTS", 10_000), setting("ATTACK_ROUNDS", 1));
    let seed = setting("ATTACK_SEED", 1);
    let only = std::env::var_os("ATTACK_ONLY").unwrap_or_default();
    let only = only.to_string_lossy();
    let ground = Ground::new();
    let (mut rows, mut failures) = (String::new(), Vec::new());
    for kind in KINDS.iter().filter(|kind| kind.0.contains(&*only)) {
        let tries = match kind.1 {
            Texts(percent) => texts * percent / 100,
            Rounds(tries) => tries * rounds,
        };
        let failed = kind.carry_out(&ground, tries, seed);
        writeln!(rows, "| {} | {tries} | {} |", kind.0, failed.len()).expect("a string");
        eprintln!("{}: {tries} tried, {} failed", kind.0, failed.len());
        failures.extend(failed);
    }
    assert!(!rows.is_empty(), "no kind of attack is called `{only}`");
    if std::env::var_os("ATTACK_PAGE").is_some() {
        let page = page(&format!("{texts} {rounds} {seed}"), &rows, &failures);
        let folder = repository().join("reports/reliability");
        std::fs::create_dir_all(&folder).expect("a writable folder");
        std::fs::write(folder.join("README.md"), page).expect("a writable folder");
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

fn page(arguments: &str, rows: &str, failures: &[String]) -> String {
    let describe = ["describe", "--always", "--dirty", "--exclude", "*"];
    let revision = Command::new("git")
        .current_dir(repository())
        .args(describe)
        .output();
    let revision = revision.map_or_else(|_| Vec::new(), |output| output.stdout);
    let revision = String::from_utf8_lossy(&revision);
    let mut text = format!(
        "<!-- Generated by `just attack`; do not edit. -->\n\n# Reliability\n\n\
         The command and its readers under random abuse. A try fails if something panics or does not \
         end, if a later run gives other bytes than an undisturbed one, or if a file is touched that is \
         not the command's own.\n\n\
         `just attack {arguments}` (damaged texts, rounds of the rest, seed) at revision `{}`:\n\n\
         | attacked with | tried | failed |\n|---|--:|--:|\n{rows}",
        revision.trim()
    );
    for failure in failures {
        let line = failure.replace(['\n', '`'], " ");
        write!(text, "\n- `{line}`").expect("a string");
    }
    text
}
