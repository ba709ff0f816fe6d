//! Builds a workspace of one library and one program with Cargo, and replaces its sources behind Cargo's back.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::time::{Duration, SystemTime};

use tempfile::tempdir;

const LIBRARY: &str = r#"
pub const VALUE: &str = include_str!("data/value.txt");

#[test]
fn the_value_is_right() {
    assert_eq!(VALUE, "right");
}
"#;
const VALUE: &str = "toy/src/data/value.txt";
const PROGRAM: &str = r#"fn main() { print!("{}\n{}", toy::VALUE, harness_compiled::record!()); }"#;
/// It writes the list that `harness-build` would write, without keys.
const BUILD_SCRIPT: &str = r#"
fn main() {
    let flags = std::env::var("CARGO_ENCODED_RUSTFLAGS").unwrap();
    let list = format!("root\t../\nlibrary\ttoy\ttoy\ttoy\nflags\t{flags}");
    std::fs::write(std::env::var("OUT_DIR").unwrap() + "/inputs.txt", list).unwrap();
}
"#;

/// A workspace. All those in one folder share a target folder.
struct Checkout {
    root: PathBuf,
    flags: String,
}

impl Checkout {
    fn new(parent: &Path, name: &str, value: &str) -> Self {
        let checkout = Self {
            root: parent.canonicalize().expect("a folder").join(name),
            flags: String::new(),
        };
        let package =
            |name| format!("[package]\nname = '{name}'\nversion = '0.1.0'\nedition = '2024'\n");
        let dependencies = format!(
            "[dependencies]\ntoy.path = '../toy'\nharness-compiled.path = '{}'\n",
            env!("CARGO_MANIFEST_DIR")
        );
        for (name, text) in [
            (
                "Cargo.toml",
                "[workspace]\nresolver = '3'\nmembers = ['toy', 'program']\n",
            ),
            ("toy/Cargo.toml", &package("toy")),
            ("toy/src/lib.rs", LIBRARY),
            (VALUE, value),
            ("program/Cargo.toml", &(package("program") + &dependencies)),
            ("program/build.rs", BUILD_SCRIPT),
            ("program/src/main.rs", PROGRAM),
            (".ci/test", include_str!("../../../.ci/test")),
            (
                "harness/compiled/discard-outdated",
                include_str!("../discard-outdated"),
            ),
        ] {
            checkout.write_old(name, text);
        }
        checkout
    }

    /// Writes a file whose modification time is older than every build.
    fn write_old(&self, name: &str, text: &str) {
        let path = self.root.join(name);
        fs::create_dir_all(path.parent().expect("a folder")).expect("a new folder");
        fs::write(&path, text).expect("a writable file");
        let long_ago = SystemTime::UNIX_EPOCH + Duration::from_secs(1_000_000_000);
        let file = File::open(path).expect("a file");
        file.set_modified(long_ago).expect("our own file");
    }

    fn shell(&self, line: &str) -> Output {
        let mut shell = Command::new("sh");
        shell.args(["-c", line]).current_dir(&self.root);
        let target = self.root.with_file_name("shared target");
        shell
            .env("CARGO_TARGET_DIR", &target)
            .env("CARGO_BUILD_BUILD_DIR", &target);
        shell
            .env("CARGO_NET_OFFLINE", "true")
            .env("RUSTFLAGS", &self.flags);
        shell.output().expect("a shell starts")
    }

    /// Runs `just test` after a shell command, and returns whether it passed and whether it compiled anything.
    fn test_after(&self, change: &str) -> (bool, bool) {
        self.test_with(change, "-p toy --lib")
    }

    fn test_with(&self, change: &str, options: &str) -> (bool, bool) {
        let output = self.shell(&format!("{change} && bash .ci/test {options}"));
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(errors.contains("Running"), "{errors}");
        (output.status.success(), errors.contains("Compiling"))
    }

    /// Compiles and runs the program. Returns the library's value, or else the reason why the program must not run.
    fn run(&self) -> Result<String, String> {
        let output = self.shell("touch program/src/main.rs && cargo run");
        assert!(
            output.status.success(),
            "{}",
            String::from_utf8_lossy(&output.stderr)
        );
        let printed = String::from_utf8(output.stdout).expect("text");
        let (value, record) = printed.split_once('\n').expect("two parts");
        match record.strip_prefix("refuse\t") {
            Some(reason) => Err(reason.to_owned()),
            None => Ok(value.to_owned()),
        }
    }

    /// Asserts that the program refuses to run, and that the next build repairs it.
    fn assert_rebuilt(&self, value: &str) {
        assert!(
            self.run()
                .expect_err("it is outdated")
                .contains("a build of toy")
        );
        assert_eq!(self.run().as_deref(), Ok(value));
    }
}

#[test]
fn the_test_recipe_runs_the_text_on_disk() {
    let folder = tempdir().unwrap();
    let checkout = Checkout::new(folder.path(), "a checkout", "right");
    checkout.write_old("wrong.txt", "wrong");
    checkout.write_old("right.txt", "right");
    checkout.write_old("other/value.txt", "wrong");
    assert_eq!(checkout.test_after("true"), (true, true));
    assert_eq!(checkout.test_after("true"), (true, false));

    for (change, passes) in [
        (format!("mv wrong.txt {VALUE}"), false),
        (format!("cp -p right.txt {VALUE}"), true),
        (
            "mv toy/src/data backup && mv other toy/src/data".to_owned(),
            false,
        ),
    ] {
        assert_eq!(checkout.test_after(&change), (passes, true), "{change}");
        assert_eq!(checkout.test_after("true"), (passes, false), "{change}");
    }
}

#[test]
fn the_test_recipe_finds_every_kind_of_build() {
    let dynamic = r#"printf '[lib]\ncrate-type = ["cdylib", "rlib"]\n' >>toy/Cargo.toml"#;
    let new_layout = "export RUSTC_BOOTSTRAP=1 CARGO_UNSTABLE_BUILD_DIR_NEW_LAYOUT=true";
    for (setup, environment, option) in [
        (dynamic, "true", ""),
        (
            "true",
            "unset CARGO_BUILD_BUILD_DIR",
            "--target-dir elsewhere",
        ),
        ("true", new_layout, ""),
    ] {
        let folder = tempdir().unwrap();
        let checkout = Checkout::new(folder.path(), "a checkout", "right");
        let test = "#[test]\nfn linked() { assert_eq!(toy::VALUE, \"right\"); }";
        checkout.write_old("toy/tests/linked.rs", test);
        checkout.write_old("wrong.txt", "wrong");
        let options = format!("-p toy --test linked {option}");
        let test =
            |change: &str| checkout.test_with(&format!("{environment} && {change}"), &options);

        assert_eq!(test(setup), (true, true));
        assert_eq!(test("true"), (true, false));
        let change = format!("mv wrong.txt {VALUE}");
        assert_eq!(test(&change), (false, true), "{setup} {environment}");
    }
}

#[test]
fn a_build_without_lists_of_sources_is_refused() {
    let folder = tempdir().unwrap();
    let checkout = Checkout::new(folder.path(), "checkout", "right");
    let output = checkout.shell(
        "cargo build -p toy && find .. -name '*.d' -delete && bash harness/compiled/discard-outdated",
    );
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(
        !output.status.success() && errors.contains("old code could run"),
        "{errors}"
    );
}

#[test]
fn the_cargo_alias_starts_the_test_recipe() {
    let folder = tempdir().unwrap();
    let checkout = Checkout::new(folder.path(), "checkout", "right");
    let package = "[package]\nname = 'test-core'\nedition = '2024'\n";
    for (name, text) in [
        (
            "Cargo.toml",
            "[workspace]\nresolver = '3'\nmembers = ['reproduce/test-core']\n",
        ),
        (
            ".cargo/config.toml",
            include_str!("../../../.cargo/config.toml"),
        ),
        ("reproduce/test-core/Cargo.toml", package),
        (
            "reproduce/test-core/src/main.rs",
            include_str!("../../../reproduce/test-core/main.rs"),
        ),
        (".ci/test", "echo \"$*\"; exit 3"),
    ] {
        checkout.write_old(name, text);
    }
    let output = checkout.shell("cargo test-core plain -- --nocapture");
    assert_eq!(
        String::from_utf8_lossy(&output.stdout),
        "core plain -- --nocapture\n"
    );
    assert_eq!(output.status.code(), Some(3));
}

#[test]
fn a_library_is_checked_without_its_list_of_sources_or_its_metadata() {
    let folder = tempdir().unwrap();
    let checkout = Checkout::new(folder.path(), "checkout", "first");
    assert_eq!(checkout.run().as_deref(), Ok("first"));

    checkout.write_old(VALUE, "second");
    assert!(
        checkout
            .shell("rm ../*/debug/deps/toy-*.d")
            .status
            .success()
    );
    checkout.assert_rebuilt("second");

    // Cargo asks for no separate metadata if a library has a second type.
    let second_type = r#"printf '[lib]\ncrate-type = ["rlib", "staticlib"]\n' >>toy/Cargo.toml"#;
    assert!(checkout.shell(second_type).status.success());
    assert_eq!(checkout.run().as_deref(), Ok("second"));
    checkout.write_old(VALUE, "third");
    checkout.assert_rebuilt("third");
}

#[test]
fn remapped_paths_do_not_hide_a_library_of_another_checkout() {
    for flags in [
        "--remap-path-prefix=/elsewhere=/x",
        "--remap-path-prefix FOLDER=/x",
        "--remap-path-prefix=FOLDER/here=",
    ] {
        let folder = tempdir().unwrap();
        let [here, other] = ["here", "other"].map(|name| {
            let mut checkout = Checkout::new(folder.path(), name, name);
            let parent = checkout.root.parent().unwrap();
            checkout.flags = flags.replace("FOLDER", parent.to_str().unwrap());
            checkout
        });
        assert!(other.shell("cargo build -p toy").status.success());
        here.assert_rebuilt("here");
    }
}

#[test]
fn a_remapping_that_leaves_no_evidence_is_refused() {
    let folder = tempdir().unwrap();
    let [mut here, mut other] =
        ["here", "other"].map(|name| Checkout::new(folder.path(), name, name));
    let flags = [&here, &other].map(|it| format!("--remap-path-prefix={}=/x", it.root.display()));
    (here.flags, other.flags) = (flags.join(" "), flags.join(" "));
    assert!(other.shell("cargo build -p toy").status.success());
    assert!(here.run().is_err());

    // Cargo does not know the arguments that a wrapper adds.
    here.write_old(
        "wrapper",
        "#!/bin/sh\nexec \"$@\" --remap-path-prefix=\"$PWD\"=/y\n",
    );
    let output = here.shell("chmod +x wrapper && RUSTC_WRAPPER=$PWD/wrapper cargo run");
    assert!(String::from_utf8_lossy(&output.stdout).contains("only in RUSTFLAGS"));
}
