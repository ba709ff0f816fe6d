//! Binary formats give the same data as CSV. `formats/write.py` wrote the files.

use std::fs;

use crate::world::{World, repository};

/// Reads each file in place of a dataset, and returns the number of different results.
fn distinct(command: &[&str], dataset: &str, files: &[&str]) -> usize {
    let world = World::new();
    for file in files {
        let path = repository()
            .join("reproduce/tests/suite/formats")
            .join(file);
        let data = format!("{dataset}={}", path.display());
        world.succeed(&[command, &["--plan", "--store", "store", "--data", &data]].concat());
    }
    // A converted dataset is named after its content.
    let copies = fs::read_dir(world.path().join("store/variants")).expect("converted data");
    copies.flatten().filter(|copy| copy.path().is_dir()).count()
}

#[test]
fn numpy_arrays_are_tables() {
    // The first feature has one value in each class.
    let files = [
        "table.csv,keep=1",
        "fortran.npy,keep=1",
        "images.npz,keep=1",
        "compressed.npz,keep=1",
    ];
    assert_eq!(
        distinct(&["run", "sgd-max-margin/real-data"], "iris", &files),
        1
    );
}

#[test]
fn texts_are_read_from_parquet() {
    let files = ["texts.csv", "texts.parquet"];
    assert_eq!(
        distinct(
            &["run", "sparsified-sgd", "--size", "full"],
            "bbc-news",
            &files
        ),
        1
    );
}

#[test]
#[cfg(target_os = "linux")]
fn a_file_beyond_the_memory_limit_is_refused_with_the_amount() {
    let world = World::new();
    // The file is sparse, so it uses no disk space.
    let file = fs::File::create(world.path().join("large.csv")).expect("a file");
    file.set_len(2_000_000_000).expect("a length");
    let script =
        "ulimit -v 1500000; exec \"$0\" run sgd-max-margin --plan --jobs 1 --data iris=large.csv";
    let mut shell = std::process::Command::new("sh");
    shell
        .current_dir(world.path())
        .args(["-c", script, env!("CARGO_BIN_EXE_reproduce")]);
    let errors = shell.output().expect("it starts").stderr;
    let errors = String::from_utf8_lossy(&errors);
    assert!(
        errors.contains("2.0 GB") && errors.contains("ulimit"),
        "{errors}"
    );
}
