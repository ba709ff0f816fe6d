//! Tests of `--data`: published methods on a user's table.

use std::fmt::Write as _;
use std::fs;

use crate::world::{World, json};

const RUN: [&str; 6] = [
    "run",
    "sgd-max-margin/real-data",
    "--size",
    "smoke",
    "--name",
    "mine",
];

/// Returns sixty linearly separable points in the plane.
fn table(gap: f64) -> String {
    let mut text = "height,label,weight\n".to_owned();
    for row in 0..60 {
        let (side, offset) = (f64::from(row % 2), f64::from(row * 7 % 13));
        let label = if row % 2 == 0 { "no" } else { "yes" };
        let (x, y) = (offset + gap * side, gap * side - offset);
        writeln!(text, "{x},{label},{y}").expect("a string");
    }
    text
}

#[test]
fn a_table_replaces_a_dataset() {
    let world = World::new();
    let path = world.path().join("mine.csv");
    let run = |more: &[&str]| {
        let data = ["--data", "iris=mine.csv", "--json"];
        let output = world.run(&[&RUN[..], &data[..], more].concat());
        let errors = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!(output.status.code(), Some(0), "{errors}");
        (json(&String::from_utf8_lossy(&output.stdout)), errors)
    };
    let original = json(&world.succeed(&[&RUN[..4], &["--json"]].concat()));
    let cells = original["cells"]["ran"].as_u64();
    fs::write(&path, table(3.0)).expect("written");
    let (first, printed) = run(&[]);
    assert!(
        printed.contains("60 rows of 2 numbers, classes `no` (0), `yes` (1) in column `label`"),
        "{printed}"
    );
    assert_eq!(
        first["cells"]["ran"].as_u64(),
        cells,
        "none is a cell of iris"
    );
    assert_eq!(run(&[]).0["cells"]["cached"].as_u64(), cells);
    let page = world
        .path()
        .join("scratch/smoke/variant-mine/sgd-max-margin/README.md");
    let page = fs::read_to_string(page).expect("a page");
    assert!(
        page.contains("**Your data:** `mine.csv`, 60 rows of 2 numbers")
            && page.contains("--data iris=mine.csv"),
        "{page}"
    );

    // A Parquet table of the wrong shape.
    let values = "iris=runs/tables/smoke/variant-mine/sgd-max-margin/values.parquet";
    let refused = world.fail(2, &[&RUN[..], &["--data", values]].concat());
    assert!(refused.contains("categorical column"), "{refused}");

    // The other experiment that declares `iris` does not read it.
    let planned = world.succeed(&["run", "--data", "iris=mine.csv", "--plan"]);
    assert!(
        planned.contains("/real-data") && !planned.contains("/real-images"),
        "{planned}"
    );
    // No shell expands this `~`.
    let mut command = world.command(&["run", "--data", "iris=~/mine.csv", "--plan"]);
    let output = command.env("HOME", world.path()).output();
    assert!(output.expect("the binary starts").status.success());

    // The content counts, not the name.
    fs::write(&path, table(4.0)).expect("written");
    assert_eq!(run(&[]).0["cells"]["ran"].as_u64(), cells);
    fs::write(&path, table(3.0)).expect("written");
    assert_eq!(run(&[]).0["cells"]["cached"].as_u64(), cells);
    // Simulate a moved project, whose links to the other datasets dangle.
    let folder = fs::read_dir(world.path().join("runs/variants")).expect("a folder");
    let mut folders = folder.map(|entry| entry.expect("readable").path());
    let folder = folders
        .find(|path| path.join("wine").exists())
        .expect("one");
    fs::remove_file(folder.join("wine")).expect("a link");
    std::os::unix::fs::symlink("/nowhere", folder.join("wine")).expect("a link");
    for text in [table(3.0), table(4.0)] {
        fs::write(&path, text).expect("written");
        run(&[]);
    }
    assert!(folder.join("wine").exists());
    fs::write(&path, table(3.0)).expect("written");
    // Its cached results do not become stale when the file is removed.
    fs::remove_file(&path).expect("removed");
    let cleaned = json(&world.succeed(&["clean", "--stale", "--json"]));
    assert_eq!(cleaned["removed"], 0);
    world.succeed(&["clean"]);
    let left = fs::read_dir(world.path().join("runs/variants"));
    assert_eq!(left.map_or(0, Iterator::count), 0);
}

#[test]
fn a_table_of_any_size_is_timed_instead_of_estimated() {
    let world = World::new();
    let folder = world.path().join("reports/paper/sgd-max-margin");
    fs::create_dir_all(&folder).expect("made");
    let committed = r#"{"schema": 2, "paper": "sgd-max-margin", "size": "paper", "command": "",
        "revision": "", "dirty": false, "source_digest": "", "toolchain": "", "target": "", "cpu": "",
        "jobs": 1, "cells": 1, "experiment_seconds": {"real-data": 100000}}"#;
    fs::write(folder.join("provenance.json"), committed).expect("written");
    let output = |rows: usize, flags: &[&str]| {
        let table = table(3.0);
        let (names, lines) = table.split_once('\n').expect("lines");
        let text = format!("{names}\n{}", lines.repeat(rows / 60));
        fs::write(world.path().join("mine.csv"), text).expect("written");
        let output = world.run(&[&RUN[..], &["--data", "iris=mine.csv"], flags].concat());
        String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
    };
    for rows in [120, 3000] {
        assert!(output(rows, &["--plan"]).contains("no time estimate"));
        let printed = output(rows, &[]);
        assert!(
            printed.contains("timing a sample") && printed.contains("to run, about "),
            "{printed}"
        );
    }
}

#[test]
fn a_run_that_has_left_out_an_experiment_is_current() {
    let world = World::new();
    // Only a boundary with an intercept separates these classes.
    let mut text = "age,score,group\n".to_owned();
    for row in 1..=14 {
        // Sorted ages would be refused as row numbers.
        let age = row * 5 % 14 + 1;
        let group = if age > 11 { "old" } else { "young" };
        writeln!(text, "{age},0.{},{group}", row * 7 % 10).expect("a string");
    }
    fs::write(world.path().join("people.csv"), text).expect("written");
    world.succeed(
        &[
            &["run", "sgd-max-margin", "--data", "people.csv"],
            &RUN[2..],
        ]
        .concat(),
    );
    let report = world
        .path()
        .join("scratch/smoke/variant-mine/sgd-max-margin");
    let cells = fs::read_to_string(report.join("cells.csv")).expect("a report");
    assert!(!cells.contains("\nreal-data,"), "{cells}");

    let output = world.run(&["export", "mine", "tables"]);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(
        output.status.success() && !errors.contains("outdated"),
        "{errors}"
    );
}

#[test]
fn a_bad_table_is_refused_before_anything_runs() {
    let world = World::new();
    let refused = |data: &str| world.fail(2, &[&RUN[..], &["--data", data]].concat());
    let good = table(3.0);
    for (text, expected) in [
        (
            good.replacen("\n1,", "\none,", 1),
            "`mine.csv`: line 4, column 1 (height): `one`",
        ),
        (
            good.replace("yes", "no"),
            "expected 2 to 3 classes, found 1 in column `label` (`no`)",
        ),
        (
            "\u{feff}a;b\n1;2\n3;4\n".to_owned(),
            "2 rows of 1 numbers; at least 8 rows of 2",
        ),
        (
            "a,label\n1,0\n2,1\n".to_owned(),
            "2 rows of 1 numbers; at least 8 rows of 2",
        ),
    ] {
        fs::write(world.path().join("mine.csv"), text).expect("written");
        let errors = refused("iris=mine.csv");
        assert!(errors.contains(expected), "{errors}");
    }
    fs::write(world.path().join("mine.csv"), good).expect("written");
    let twice = [
        &RUN[..],
        &["--data", "iris=mine.csv", "--data", "iris=mine.csv"],
    ]
    .concat();
    assert!(world.fail(2, &twice).contains("two tables for one dataset"));
    assert!(refused("iris=none.csv").contains("`none.csv`: No such file"));
    assert!(refused("irsi=mine.csv").contains("did you mean `iris`?"));
    assert!(refused("china=mine.csv").contains("allowed: digits, fashion-mnist, iris"));
    let images = [
        "run",
        "sgd-max-margin/real-images",
        "--data",
        "digits=mine.csv",
    ];
    assert!(world.fail(2, &images).contains("`digits` holds images"));
    assert!(!world.path().join("scratch").exists());
}

#[test]
fn a_variant_is_exported_by_its_name() {
    let world = World::new();
    let path = world.path().join("mine.csv");
    fs::write(&path, table(3.0)).expect("written");
    world.succeed(&[&RUN[..], &["--data", "iris=mine.csv"]].concat());
    // The results remain valid after the file is removed.
    fs::remove_file(path).expect("removed");
    let written = "runs/tables/smoke/variant-mine/sgd-max-margin";
    let values = |folder: &str| fs::read(world.path().join(folder).join("values.parquet"));
    for (name, folder) in [("mine", "one"), ("mine/sgd-max-margin", "two")] {
        world.succeed(&["export", name, folder]);
        assert!(values(folder).expect("exported") == values(written).expect("written by the run"));
    }
    let refused = world.fail(2, &["export", "mine/mspd", "three"]);
    assert!(
        refused.contains("allowed: mine/sgd-max-margin"),
        "{refused}"
    );
}

#[test]
fn the_summary_shows_no_measurement_of_another_dataset() {
    let world = World::new();
    fs::write(world.path().join("mine.csv"), table(3.0)).expect("written");
    // The claim has one part on iris and one on digits, and both fail.
    let claim = r#"
paper.slug = "sgd-max-margin"

[[claim]]
id = "M1"
says = "Divided steps come close to the maximum margin."
experiment = "divided-steps"
estimand = "deterministic"
where = { divided = true }
all = [{ each = "data", metric = "margin-share", at-least = 2 }]
"#;
    fs::write(world.path().join("mine.toml"), claim).expect("written");
    let run = [
        "sgd-max-margin/divided-steps",
        "--with",
        "mine.toml",
        "--size",
        "smoke",
        "--data",
        "iris=mine.csv",
    ];
    let output = world.run(&run);
    let text = String::from_utf8_lossy(&output.stdout);
    let measured: Vec<&str> = text.split("Measured: ").skip(1).collect();
    assert!(
        measured.len() == 1 && measured[0].contains("data=mine.csv: "),
        "{text}"
    );
    assert!(
        !text.contains("Same verdicts") && !text.contains("Does it hold"),
        "{text}"
    );
}

#[test]
fn an_edge_list_with_options_is_keyed_by_its_content() {
    let world = World::new();
    let arguments = |graph| {
        let run = "run mspd/stronger-rival --size smoke --jobs 1 --json --set nodes=3 --set";
        run.split(' ').chain([graph]).collect::<Vec<_>>()
    };
    let write = |text| fs::write(world.path().join("net.txt"), text).expect("written");
    let graph = "graph=file:net.txt:weights=ignore:loops=drop";
    let ran = || json(&world.succeed(&arguments(graph)))["cells"]["ran"].as_u64();
    write("a b 1\nb c 2\nc c 3\n");
    let first = ran();
    assert!(first > Some(0));
    assert_eq!(ran(), Some(0));
    write("a b 1\nb c 2\nc a 3\n");
    assert_eq!(ran(), first);
}

#[test]
fn a_wrong_number_of_nodes_is_answered_with_that_of_the_file() {
    let world = World::new();
    let mut ring = String::new();
    for node in 0..600 {
        writeln!(ring, "{node} {}", (node + 1) % 600).expect("a string");
    }
    fs::write(world.path().join("net.txt"), ring).expect("written");
    let run = "run mspd/stronger-rival --plan --set graph=file:net.txt";
    let errors = world.fail(2, &run.split(' ').collect::<Vec<_>>());
    assert!(errors.contains("Did you mean nodes=600?"), "{errors}");
}
