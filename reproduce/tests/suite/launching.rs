//! Tests of `reproduce/launch`, the script behind `just reproduce`, with a stand-in for cargo.

use std::fs::{self, File};
use std::process::Command;
use std::time::{Duration, UNIX_EPOCH};

use harness_testkit::tempfile::{TempDir, tempdir};

use crate::world::{repository, script};

const INPUTS: [&str; 9] = [
    "papers/one/paper.toml",
    "papers/one/more/claims.toml",
    "papers/one/constants.toml",
    "papers/one/Cargo.toml",
    "papers/one/src/lib.rs",
    "reports/README.md",
    ".cargo/config.toml",
    "rust-toolchain.toml",
    "Cargo.lock",
];

/// Writes a program that prints its name and arguments, and its list of inputs. Fails if there is a file `broken`.
const CARGO: &str = r#"[ ! -e broken ] || exit 101
while [ "$1" != --bin ]; do shift; done
program=$PWD/target/$2 root=$(pwd -P | sed 's/ /\\ /g')
printf '#!/bin/sh\nprintf "%%s|" %s "$@"\n' "$2" >"$program"
chmod +x "$program"
one=$root/papers/one
printf '%s\n' "$root/target/$2: $one/paper.toml $one/more/claims.toml $one/constants.toml $one/Cargo.toml $one/src $root/reports/README.md $root/Cargo.lock" >"$program.d"
echo '{"executable":null}'
echo "{\"executable\":\"$program\",\"fresh\":false}"
echo Compiling >&2"#;

struct Checkout(TempDir);

impl Checkout {
    fn new() -> Self {
        let clone = Self(tempdir().expect("a folder"));
        for name in INPUTS {
            let path = clone.0.path().join("a clone").join(name);
            fs::create_dir_all(path.parent().expect("a folder")).expect("made");
            fs::write(path, "").expect("written");
        }
        let manifest = clone.0.path().join("a clone").join(INPUTS[0]);
        fs::write(manifest, "include = [\n  \"more/claims.toml\",\n]\n").expect("written");
        script(clone.0.path(), "cargo", CARGO);
        script(clone.0.path(), "rustc", "echo \"${COMPILER:-1}\"");
        clone
    }

    /// Dates a file in the future, or in the past.
    fn date(&self, name: &str, is_edited: bool) {
        let time = UNIX_EPOCH + Duration::from_secs(if is_edited { 1 << 33 } else { 1 });
        let file = File::open(self.0.path().join("a clone").join(name)).expect("a file");
        file.set_modified(time).expect("own file");
    }

    /// Returns whether cargo built the program, and what the program printed.
    fn launch(&self, line: &str) -> (bool, String) {
        let script = repository().join("reproduce/launch");
        let line = format!("unset CARGO_TARGET_DIR; PATH=\"$0:$PATH\"; {line}");
        let mut command = Command::new("sh");
        command.args(["-c", &line.replace("launch", "bash \"$1\"")]);
        command.arg(self.0.path()).arg(script);
        let output = command.current_dir(self.0.path().join("a clone")).output();
        let output = output.expect("a shell starts");
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        (
            text(&output.stderr).contains("Compiling"),
            text(&output.stdout),
        )
    }
}

#[test]
fn only_an_edit_of_manifests_skips_the_build() {
    let clone = Checkout::new();
    clone.date(INPUTS[0], true);
    let printed = || "reproduce-core|one|a b|".to_owned();
    assert_eq!(clone.launch("launch one 'a b'"), (true, printed()));
    assert_eq!(clone.launch("launch one 'a b'"), (false, printed()));
    for (name, builds) in INPUTS[1..]
        .iter()
        .zip([false, true, true, true, false, true, true, false])
    {
        clone.date(name, true);
        assert_eq!(clone.launch("launch one").0, builds, "{name}");
        clone.date(name, false);
    }
    for change in [
        "echo other >Cargo.lock;",
        "RUSTFLAGS=-g",
        "COMPILER=2",
        "mkdir ../.cargo; echo '[build]' >../.cargo/config.toml;",
        "touch papers/one/build.rs;",
        "touch -t 200001010000 target/reproduce-core;",
    ] {
        assert!(clone.launch(&format!("{change} launch one")).0, "{change}");
        clone.launch("launch one");
        assert!(!clone.launch("launch one").0, "{change}");
    }
    // A failed build neither runs the old program nor counts as done.
    let failed = clone.launch("touch broken; echo third >Cargo.lock; launch one");
    assert_eq!(failed.1, "");
    assert!(clone.launch("rm broken; launch one").0);
    assert!(clone.launch("rm papers/one/more/claims.toml; launch one").0);
}

#[test]
fn the_whole_program_is_built_only_on_request_and_after_a_notice() {
    let clone = Checkout::new();
    assert_eq!(clone.launch("launch core").1, "reproduce-core|core|");
    let notice = "this command needs the other papers";
    let whole = || clone.launch("launch --all-papers one 2>&1").1;
    let first = whole();
    assert!(first.starts_with(notice), "{first}");
    assert!(first.ends_with("Compiling\nreproduce|one|"), "{first}");
    assert!(!whole().contains(notice));
}

#[test]
fn a_path_in_the_users_folder_gets_a_warning() {
    let clone = Checkout::new();
    let from = |folder: &str, line: &str| {
        let line = format!("REPRODUCE_FROM=\"$PWD{folder}\" launch {line} 2>&1");
        clone.launch(&line).1
    };
    for (line, path) in [
        ("--with constants.toml", "constants.toml"),
        ("--set graph=file:src/lib.rs:loops=drop", "src/lib.rs"),
        ("--data=iris=constants.toml,positive=0", "constants.toml"),
        ("--root more", "more"),
    ] {
        let printed = from("/papers/one", line);
        let remedy = format!("write `papers/one/{path}`");
        assert!(printed.contains(&remedy), "{printed}");
    }
    for (folder, line) in [("", "--with Cargo.lock"), ("/papers", "one --quiet one")] {
        assert!(!from(folder, line).contains("warning"), "{line}");
    }
}

#[test]
fn a_path_is_unescaped_from_cargos_json() {
    let clone = Checkout::new();
    let cargo = r#"printf '#!/bin/sh\necho started\n' >'a"b\c'; chmod +x 'a"b\c'
printf '%s\n' '{"executable":"./a\"b\\c","fresh":true}'"#;
    script(clone.0.path(), "cargo", cargo);
    assert_eq!(clone.launch("launch core").1, "started\n");
}

#[test]
fn the_test_recipe_keeps_its_crates_unless_others_are_named() {
    let folder = tempdir().expect("a folder");
    let cargo = r#"[ "$1" != metadata ] || set -- '{"build_directory":"unbuilt"}'; echo "$*""#;
    script(folder.path(), "cargo", cargo);
    let core =
        "-p reproduce-core -p mspd -p sparsified-sgd -p lpi-gd -p sgd-max-margin -p resnet-scaling";
    for (arguments, expected) in [
        ("", "CORE"),
        ("mspd", "-p mspd"),
        ("kit-tables constant", "-p kit-tables constant"),
        ("-p swalp", "-p swalp"),
        ("plain", "plain CORE"),
        ("-- --nocapture mspd", "CORE -- --nocapture mspd"),
    ] {
        let output = Command::new("bash")
            .arg(repository().join(".ci/test"))
            .args(arguments.split_whitespace())
            .env("PATH", format!("{}:/usr/bin:/bin", folder.path().display()))
            .output()
            .expect("bash starts");
        let expected = format!(
            "test --release --no-fail-fast {}\n",
            expected.replace("CORE", core)
        );
        assert_eq!(String::from_utf8_lossy(&output.stdout), expected);
    }
}
