//! Tests that packages are downloaded with their registry's own client.

use std::fs;
use std::path::PathBuf;

use harness_scheduler::Clients;
use harness_testkit::tempfile::tempdir;

use crate::remote::{RemoteDataset, TABLE, assert_says};
use crate::server::gz;

#[test]
fn a_missing_client_is_one_clear_message() {
    for manager in ["npm", "pip"] {
        let package = format!("{{ manager = \"{manager}\", name = \"p\", version = \"1.2\" }}");
        let remote = RemoteDataset::new(&format!("package = {package}"), b"");
        let none = PathBuf::from("/nowhere/client");
        let clients = Clients {
            npm: vec![none.clone()],
            pip: vec![none],
            ..Clients::default()
        };
        let before = remote.files();
        let message = remote
            .fetch_with(&clients)
            .expect_err("there is none")
            .to_string();
        assert_eq!(
            message,
            "dataset `far` is in the package `p 1.2`, and `/nowhere/client` is not installed: \
             install it, or get the package in another way and run \
             `cargo reproduce data import far FILE`"
        );
        assert_eq!(before, remote.files());
    }
}

#[test]
fn without_curl_the_file_can_be_imported() {
    let remote = RemoteDataset::new("url = \"https://example.org/t.csv\"", b"");
    let clients = Clients {
        curl: "/nowhere/curl".into(),
        ..Clients::default()
    };
    let message = remote
        .fetch_with(&clients)
        .expect_err("there is none")
        .to_string();
    assert_eq!(
        message,
        "dataset `far`: cannot fetch https://example.org/t.csv: `/nowhere/curl` is not installed: \
         install it, or get the file in another way and run `cargo reproduce data import far FILE`"
    );
}

#[cfg(unix)]
#[test]
fn a_client_is_asked_for_exactly_the_package() {
    let scratch = tempdir().expect("a folder");
    let script = |name: &str, text: &str| {
        let path = scratch.path().join(name);
        // A descriptor of this process could be inherited by another test's child, which makes the file "busy".
        let write = "printf '#!/bin/sh\\n%s\\n' \"$1\" >\"$0\" && chmod 755 \"$0\"";
        let mut shell = std::process::Command::new("sh");
        let status = shell.args(["-c", write]).arg(&path).arg(text).status();
        assert!(status.expect("a shell starts").success());
        path
    };
    let packed = gz(TABLE.as_bytes());
    let source = scratch.path().join("source");
    fs::write(&source, &packed).expect("a writable folder");
    let (asked, source) = (scratch.path().join("asked"), source.display());
    let note = format!("echo \"$@\" > {}", asked.display());
    let good = script("good", &format!("{note}\ncp {source} p-1.2.tgz"));
    let bad = script("bad", "printf '%s\\n' a b c d e f f >&2\nexit 3");
    let idle = script("idle", "exit 0");
    let clients = |path: &PathBuf| Clients {
        npm: vec!["/nowhere/client".into(), path.clone()],
        pip: vec![path.clone()],
        ..Clients::default()
    };
    for (manager, name, words, reason) in [
        (
            "npm",
            "@a/p",
            "pack --loglevel=error --ignore-scripts @a/p@1.2",
            "exit status: 3; a | b | c | d",
        ),
        (
            "pip",
            "p",
            "download --no-deps --only-binary :all: --no-input --disable-pip-version-check \
             --quiet --dest . p==1.2",
            "exit status: 3; c | d | e | f",
        ),
    ] {
        let package =
            format!("{{ manager = \"{manager}\", name = \"{name}\", version = \"1.2\" }}");
        let fetch = format!("package = {package}\narchive = \"gz\"\nunpacked-bytes = 20");
        let remote = RemoteDataset::new(&fetch, &packed);
        let before = remote.files();
        let message = remote
            .fetch_with(&clients(&bad))
            .expect_err("it fails")
            .to_string();
        assert_says(&message, &[words, reason]);
        let message = remote
            .fetch_with(&clients(&idle))
            .expect_err("it does nothing")
            .to_string();
        assert_says(&message, &["it did not produce exactly one file"]);
        assert_eq!(before, remote.files());
        remote
            .fetch_with(&clients(&good))
            .expect("the package is right");
        remote.datasets().load("far").expect("it is here");
        let asked = fs::read_to_string(&asked).expect("it was run");
        assert_eq!(asked.trim(), words);
    }
}
