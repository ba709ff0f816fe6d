//! Invalid input gives exit code 2 and one message with the location, the problem and the allowed values.

use std::fs;
use std::os::unix::fs::symlink;

use crate::own_programs::{Folder, MANIFEST};
use crate::world::{World, files};

const SLUG: &str = "sgd-max-margin";

#[test]
fn names_on_the_command_line() {
    let world = World::new();
    let errors = world.fail(2, &["run", "sgd-max-margn", "--size", "smoke"]);
    let expected = "error: unknown paper `sgd-max-margn`; did you mean `sgd-max-margin`?\n";
    assert_eq!(errors, expected);
    assert!(
        world
            .fail(2, &["show", "C7"])
            .contains("a claim is `--claim C7`")
    );
    let run = |rest: &[&str]| {
        let mut arguments = vec!["run", SLUG, "--size", "smoke", "--quiet"];
        arguments.extend(rest);
        world.fail(2, &arguments)
    };
    assert!(run(&["--claim", "C99"]).starts_with("error: unknown claim `C99`; "));
    assert!(run(&["--experiment", "rate"]).contains("did you mean `rates`?"));
    assert!(run(&["--set", "rates.samplr=wr"]).contains("did you mean `sampler`?"));
    assert!(run(&["--set", "rates"]).contains("expected AXIS=V1,V2"));
    assert!(run(&["--set", "rates.sampler=wrr"]).contains("`wrr` is unknown"));
    let twice = run(&["--set", "sampler=cyclic", "--set", "sampler=full-batch"]);
    assert!(twice.contains("`sampler` is set twice"), "{twice}");
    assert!(run(&["--cell", "zzz"]).contains("`zzz`"));
    assert!(run(&["--cell", "1,zzz"]).contains("`zzz`"));
    assert!(
        world
            .fail(2, &["run", "--size", "huge"])
            .contains("allowed: smoke, quick, full, large")
    );
    assert!(
        world
            .fail(2, &["verify", "--size", "smoke"])
            .contains("only quick and full")
    );
    let mistyped = world.fail(2, &["repotr"]);
    assert!(
        mistyped.starts_with("error: unknown command or paper `repotr`; did you mean `report`?"),
        "{mistyped}"
    );
    assert!(
        world
            .fail(2, &["sgd-max-margn", "--size", "smoke"])
            .contains("did you mean `sgd-max-margin`?")
    );
    assert!(
        !world.path().join("runs").exists(),
        "wrong input leaves nothing behind"
    );
}

#[test]
fn the_cells_of_controls_count_towards_the_limit() {
    // The grid has two points, and the claim's control adds a third.
    let refused = ["run", "--replicates", "2000000", "--plan"];
    let (code, _, errors) = Folder::new().run(&refused);
    assert_eq!(code, Some(2), "{errors}");
    assert!(
        errors.contains("6000000 cells at size quick are too many"),
        "{errors}"
    );
}

#[test]
fn an_oversized_grid_is_refused_before_it_is_built() {
    let world = World::new();
    let refused = |more: &[&str]| {
        let run = ["run", SLUG, "--experiment", "rates", "--plan"];
        world.fail(2, &[&run[..], more].concat())
    };
    let errors = refused(&["--replicates", "4294967295"]);
    assert!(errors.contains("are too many; at most 5000000"), "{errors}");
    // Experiments that were not selected do not count.
    let many = [
        "run",
        "mspd/journal-schedule",
        "--replicates=30000",
        "--plan",
    ];
    let planned = world.succeed(&many);
    assert!(planned.contains("cells: 0 cached"), "{planned}");
    let many: Vec<String> = (1..=1000).map(|value| value.to_string()).collect();
    let [steps, times] = ["step-factor", "time"].map(|axis| format!("{axis}={}", many.join(",")));
    let errors = refused(&["--set", &steps, "--set", &times]);
    assert!(errors.contains("points; allowed: up to 200000"), "{errors}");
}

#[test]
fn a_typo_in_a_manifest_names_file_line_and_key() {
    let world = World::new();
    world.edit_manifest(
        SLUG,
        "question = \"What happens far",
        "qestion = \"What happens far",
    );
    let errors = world.fail(2, &["check"]);
    assert!(
        errors.contains("papers/sgd-max-margin/manifest/experiments.toml:"),
        "{errors}"
    );
    assert!(
        errors.contains("qestion") && errors.contains("did you mean `question`"),
        "{errors}"
    );
}

#[test]
fn a_missing_manifest_or_folder_is_named() {
    let world = World::new();
    let manifest = world.path().join("papers").join(SLUG).join("paper.toml");
    fs::remove_file(manifest).expect("a manifest to remove");
    assert!(
        world
            .fail(2, &["check"])
            .contains("papers/sgd-max-margin/paper.toml")
    );
    let nowhere = world.fail(2, &["check", "--root", "datasets"]);
    assert!(
        nowhere.contains("--root datasets: no papers found"),
        "{nowhere}"
    );
}

#[test]
fn a_corrupt_dataset_fails_its_cells_with_a_reason() {
    let world = World::new();
    let path = world.path().join("datasets/iris/iris.csv");
    let mut bytes = fs::read(&path).expect("the data");
    bytes[100] ^= 1;
    fs::write(&path, bytes).expect("a writable file");
    let errors = world.fail(1, &["check"]);
    assert!(
        errors.contains("dataset `iris`") && errors.contains("SHA-256"),
        "{errors}"
    );
    let errors = world.fail(1, &["run", SLUG, "--size", "smoke", "--quiet"]);
    assert!(
        errors.contains("failed: ") && errors.contains("SHA-256"),
        "{errors}"
    );
    assert!(
        !files(&world.path().join("scratch/smoke")).is_empty(),
        "the rest is reported"
    );
}

#[test]
fn a_dataset_larger_than_its_file_is_refused_before_allocation() {
    let world = World::new();
    let meta = world.path().join("datasets/iris/meta.toml");
    let text = fs::read_to_string(&meta).expect("a description");
    let real_data = format!("{SLUG}/real-data");
    for (own, absurd) in [
        ("rows = 150", "rows = 9223372036854775807"),
        ("columns = 5", "columns = 1000000000"),
    ] {
        assert!(text.contains(own), "{text}");
        fs::write(&meta, text.replace(own, absurd)).expect("a writable file");
        for (code, words) in [
            (1, &["check"][..]),
            (2, &["run", &real_data, "--size", "smoke"]),
            (2, &["run", &real_data, "--data", "iris=mine.csv"]),
            (2, &["explain", SLUG]),
        ] {
            let errors = world.fail(code, words);
            let named = errors.matches("`iris/meta.toml`: `rows = ").count();
            assert!(named == 1 && errors.contains(absurd), "{errors}");
        }
        let listed = world.run(&["data", "list"]);
        let listed = String::from_utf8_lossy(&listed.stdout).into_owned();
        assert!(listed.contains(absurd), "{listed}");
    }
}

#[test]
fn a_damaged_report_is_named_with_its_line() {
    let world = World::new();
    let path = world.quick_report(SLUG).join("claims.csv");
    let text = fs::read_to_string(&path).expect("a report");
    fs::write(&path, text.replacen(",0,", ",zero,", 1)).expect("a writable file");
    let errors = world.fail(1, &["report"]);
    assert!(errors.contains("claims.csv:2: "), "{errors}");
}

#[test]
#[ignore = "needs Python"]
fn a_manifest_that_cannot_be_read_is_named_and_hides_no_other_paper() {
    let folder = Folder::new();
    let manifest = folder.path().join("paper.toml");
    let refused = |reason: &str| {
        for words in [&["run"][..], &["--root", ".", "list"]] {
            let (code, _, errors) = folder.run(words);
            assert_eq!(code, Some(2), "{errors}");
            assert!(
                errors.contains("paper.toml: ") && errors.contains(reason),
                "{errors}"
            );
        }
    };
    // A legacy Windows encoding, and the UTF-16 that its editor calls "Unicode".
    let text = MANIFEST.replace("Test Author", "M\u{fc}ller");
    let old = text
        .chars()
        .map(|c| u8::try_from(c).expect("a letter of Latin-1"));
    fs::write(&manifest, old.collect::<Vec<u8>>()).expect("written");
    refused("line 5: not text in UTF-8: `authors = [\"M\u{fffd}ller");
    let wide = "\u{feff}".encode_utf16().chain(text.encode_utf16());
    let wide: Vec<u8> = wide.flat_map(u16::to_le_bytes).collect();
    fs::write(&manifest, wide).expect("written");
    refused("UTF-16");
    fs::remove_file(&manifest).expect("removed");
    symlink("elsewhere.toml", &manifest).expect("a link");
    refused("is a link to elsewhere.toml, which does not exist");
    fs::remove_file(&manifest).expect("removed");
    fs::create_dir(&manifest).expect("made");
    refused("is not a regular file");
    fs::remove_dir(&manifest).expect("removed");

    // With the byte-order mark that the Windows editor writes.
    fs::write(&manifest, format!("\u{feff}{text}")).expect("written");
    fs::create_dir_all(folder.path().join("papers/other/paper.toml")).expect("made");
    folder.succeed(&["run", "halving", "--size", "smoke"]);
}

#[test]
fn a_stray_word_is_named_with_its_cause() {
    let world = World::new();
    for (line, expected) in [
        ("run mspd/demo --set nodes=3, 4", "as in `nodes=3,4`"),
        ("run mspd --set nodes=3 4", "as in `nodes=3,4`"),
        ("run mspd --set nodes 3 4", "write `--set nodes=3,4`"),
        ("run --set=graph=path star mspd", "unexpected `star`"),
        (
            "sparsified-sgd/demo --set density=0.1 steps=100 200",
            "`--set density=0.1 --set steps=100,200`",
        ),
        (
            "sparsified-sgd/demo --set density=0.1,steps=100",
            "`--set density=0.1 --set steps=100`",
        ),
        (
            "run --set density=0.1 steps=100",
            "`--set density=0.1 --set steps=100`",
        ),
        ("--jobs 1 run mspd/demo", "unexpected `run`; the command"),
        ("--size smoke check", "unexpected `check`; the command"),
        ("run mspd/demo lpi-gd", "unexpected `lpi-gd`"),
        ("run --set nodes=3 mspdd", "did you mean `mspd`?"),
    ] {
        let errors = world.fail(2, &line.split(' ').collect::<Vec<_>>());
        assert!(errors.contains(expected), "{line}: {errors}");
    }
}

#[test]
fn a_claim_that_other_options_remove_is_refused_with_the_cause() {
    let world = World::new();
    for (options, expected) in [
        (["--set", "ripple.noise=0.3"], "the experiment `robust`"),
        (["--experiment", "robust"], "the experiment `ripple`"),
        (["--set", "method=constant"], "method = norm"),
    ] {
        let run = ["run", "adagrad-norm", "--claim", "W1", "--plan"];
        let errors = world.fail(2, &[&run[..], &options].concat());
        let errors = errors.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(errors.contains(expected), "{errors}");
    }
}
