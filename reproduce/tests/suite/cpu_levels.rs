//! Tests that older processors give the same bytes as this one.

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;

use crate::cluster::file_in;
use crate::world::{World, assert_same_files, copy_folder, files, json};

const EMULATOR: &str = "qemu-x86_64";
/// One processor without AVX, and one with AVX2 and FMA. On a host with AVX-512, that covers all three levels.
const PROCESSORS: [&str; 2] = ["Nehalem", "Haswell"];
const SIZE: [&str; 4] = ["--size", "smoke", "--replicates", "1"];

/// One cell for each use of a plain form: its experiment, and the axis values that select that form.
const PLAIN_CELLS: [&str; 12] = [
    "mspd/worst-case",
    "mspd/journal-schedule",
    "mspd/journal method=journal",
    "sparsified-sgd/ball method=topk-ef",
    "sparsified-sgd/digits-methods method=topk-ef percent=0.1",
    "lpi-gd/accelerations loss=ill-conditioned method=lpi-gd",
    "lpi-gd/accelerations loss=ill-conditioned method=lpi-agd",
    "lpi-gd/accelerations loss=ill-conditioned method=lpi-stm",
    "lpi-gd/accelerations loss=ill-conditioned method=lpi-catalyst",
    "sgd-max-margin/any-start loss=logistic sampler=with-replacement",
    "sgd-max-margin/rates data=planted-part sampler=with-replacement",
    "sgd-max-margin/rates data=planted-part sampler=full-batch",
];

/// The settings of controls that take no steps with a plain form.
const CONTROLS: [&str; 4] = ["at-rest=", "inner-steps=", "change=", "loss="];

/// Returns whether a cell has all words of a pattern, and is no such control.
fn matches(cell: &str, pattern: &str) -> bool {
    pattern
        .split(' ')
        .all(|word| cell.split(' ').any(|own| own == word))
        && CONTROLS
            .iter()
            .all(|axis| cell.contains(axis) == pattern.contains(axis))
}

/// Runs a plan's cells on each emulated processor, in a store of that name, then compares the reports with a native one.
fn compare(world: &World, plan: &str) {
    let report = |store: &str| {
        let out = format!("{store}-report");
        let folder_args = ["--quiet", "--store", store, "--out", &out];
        world.run(&[&["run"], &SIZE[..], &folder_args].concat());
        files(&world.path().join(out))
    };
    let native = report("native");

    for processor in PROCESSORS {
        let status = Command::new(EMULATOR)
            .args(["-cpu", processor, env!("CARGO_BIN_EXE_reproduce")])
            .args([
                "--store", processor, "work", "--plan", plan, "--shard", "1/1",
            ])
            .current_dir(world.path())
            .status()
            .expect("the emulator starts");
        assert!(status.success(), "the cells end on {processor}: {status}");
        assert_same_files(&native, &report(processor));
    }
}

/// Returns a plan with all cells in one shard.
fn planned(world: &World) -> String {
    let submit = ["submit", "slurm", "--shards", "1", "--plan"];
    file_in(&world.succeed(&[&submit[..], &SIZE].concat()))
}

/// Emulation is fifty times slower, so only one cell of each experiment and of each plain form runs.
#[test]
#[ignore = "needs the emulator qemu-x86_64"]
fn older_processors_give_the_same_bytes() {
    let world = World::new();
    let plan = planned(&world);
    let listed = json(&world.succeed(&[&["run", "--plan", "--json"], &SIZE[..]].concat()));
    let mut seen = BTreeSet::new();
    let mut unseen_plain = PLAIN_CELLS.to_vec();
    let (mut sample, mut rest) = (Vec::new(), Vec::new());
    for cell in listed["cells"].as_array().expect("a list of cells") {
        let word = |key: &str| cell[key].as_str().expect("a word");
        let is_first = seen.insert(word("cell").split(' ').next());
        let is_plain = unseen_plain
            .extract_if(.., |pattern| matches(word("cell"), pattern))
            .count()
            > 0;
        let part = if is_first || is_plain {
            &mut sample
        } else {
            &mut rest
        };
        part.push(&word("identity")[..16]);
    }
    assert!(unseen_plain.is_empty(), "no such cells: {unseen_plain:?}");
    assert!(sample.len() > 100, "{} experiments", sample.len());
    let text = fs::read_to_string(&plan).expect("a plan");
    let head = text.lines().next().expect("what is to be run");
    let select = |cells: &[&str]| {
        fs::write(&plan, format!("{head}\n{}", cells.join(" "))).expect("own file");
    };
    // The other cells are native in all stores, so they run once.
    select(&rest);
    world.succeed(&[
        "--store", "native", "work", "--plan", &plan, "--shard", "1/1",
    ]);
    for processor in PROCESSORS {
        copy_folder(&world.path().join("native"), &world.path().join(processor));
    }
    select(&sample);
    compare(&world, &plan);
}

#[test]
#[ignore = "slow, and needs the emulator qemu-x86_64"]
fn older_processors_give_the_same_bytes_everywhere() {
    let world = World::new();
    compare(&world, &planned(&world));
}
