//! A user's table is used in full or rejected before any cell runs; workers ignore the shell's settings.

use std::fmt::Write as _;
use std::fs;

use crate::own_programs::Folder;
use crate::world::World;

/// Returns twelve rows whose classes no line separates.
fn small_table() -> String {
    let mut text = "x,y,kind\n".to_owned();
    for row in 0..12 {
        let (x, y) = (row % 3, row / 3);
        let kind = ["kept", "sold"][(x + y) % 2];
        writeln!(text, "{x},{y},{kind}").expect("a string");
    }
    text
}

#[test]
fn every_reader_of_breast_cancer_runs_on_twelve_rows() {
    let world = World::new();
    fs::write(world.path().join("mine.csv"), small_table()).expect("written");
    let data = "breast-cancer=mine.csv,label=kind";
    world.succeed(&["run", "--size", "smoke", "--data", data]);
}

#[test]
fn a_table_that_an_experiment_cannot_use_is_refused_when_planning() {
    let world = World::new();
    fs::write(world.path().join("mine.csv"), small_table()).expect("written");
    let message = world.fail(2, &["run", "--data", "iris=mine.csv", "--plan"]);
    let message = message.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(
        message.contains("cannot use the table") && message.contains("separable"),
        "{message}"
    );
}

#[test]
#[ignore = "needs Python"]
fn a_worker_has_one_thread_whatever_the_shell_sets() {
    let folder = Folder::new();
    let check = "import os

for library in ['OMP', 'OPENBLAS', 'MKL', 'BLIS', 'NUMBA']:
    assert os.environ[library + '_NUM_THREADS'] == '1', library
assert 'MKL_DOMAIN_NUM_THREADS' not in os.environ
";
    let experiment = fs::read_to_string(folder.path().join("experiment.py")).expect("written");
    folder.write("experiment.py", &format!("{check}{experiment}"));
    let mut command = folder.command(&["run", "--size", "smoke"]);
    for library in ["OMP", "OPENBLAS", "MKL", "MKL_DOMAIN", "BLIS", "NUMBA"] {
        command.env(format!("{library}_NUM_THREADS"), "4");
    }
    let output = command.output().expect("it starts");
    let errors = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(0), "{errors}");
}
