//! Tests that invalid archives are rejected entirely, without writing anything.

use crate::remote::{RemoteDataset, TABLE, assert_says};
use crate::server::{Answer, Entry, Server, bz2, gz, tar_gz, zip};

const GOOD: Entry<'_> = Entry::File("t.csv", TABLE.as_bytes());

/// Returns the error message for a rejected download.
fn refused(kind: &str, limit: usize, packed: &[u8]) -> String {
    let server = Server::start(&[("/file", Answer::Whole(packed.to_vec()))]);
    let url = server.url("/file");
    let fetch = format!("url = \"{url}\"\narchive = \"{kind}\"\nunpacked-bytes = {limit}");
    RemoteDataset::new(&fetch, packed).refused()
}

#[test]
fn paths_that_leave_the_folder_are_refused() {
    for path in [
        "../far/t.csv",
        "../t.csv",
        "a/../../t.csv",
        "/t.csv",
        "/tmp/t.csv",
        "..",
        "a\\..\\..\\t.csv",
        "C:t.csv",
    ] {
        let hostile = [GOOD, Entry::File(path, b"evil")];
        for (kind, packed) in [("tar.gz", tar_gz(&hostile)), ("zip", zip(&hostile))] {
            let message = refused(kind, 99_999, &packed);
            let expected = format!("the path `{path}` leaves its folder");
            assert_says(&message, &["dataset `far`: the archive", &expected]);
        }
    }
}

#[test]
fn links_and_special_files_are_refused() {
    for entry in [
        Entry::Symlink("l", "/etc"),
        Entry::Symlink("t.csv", "meta.toml"),
        Entry::Fifo("l"),
        Entry::Hardlink("l", "../../x"),
    ] {
        // A later entry would go through the link.
        let hostile = [entry, Entry::File("l/t.csv", b"evil"), GOOD];
        let expected = "` is a link or a special file";
        assert_says(&refused("tar.gz", 99_999, &tar_gz(&hostile)), &[expected]);
        if !matches!(entry, Entry::Hardlink(..)) {
            assert_says(&refused("zip", 99_999, &zip(&hostile)), &[expected]);
        }
    }
}

#[test]
fn bombs_stop_at_the_limit() {
    let zeros = vec![0; 50_000_000];
    let bomb = [GOOD, Entry::File("t.csv", &zeros)];
    let unwanted = [GOOD, Entry::File("other", &zeros)];
    for (kind, packed) in [
        ("gz", gz(&zeros)),
        ("bz2", bz2(&zeros)),
        ("tar.gz", tar_gz(&bomb[1..])),
        // Skipped entries count towards the unpacked size too.
        ("tar.gz", tar_gz(&unwanted)),
        ("zip", zip(&bomb[1..])),
    ] {
        assert!(packed.len() < 100_000, "{kind} is small");
        let message = refused(kind, 1_000_000, &packed);
        assert_says(&message, &["unpacks to more than its `unpacked-bytes`"]);
    }
    // One byte too many is enough.
    for (kind, packed) in [("gz", gz(TABLE.as_bytes())), ("zip", zip(&[GOOD]))] {
        assert_says(&refused(kind, 19, &packed), &["unpacks to more than"]);
    }
}

#[test]
fn invalid_or_incomplete_archives_are_refused() {
    for (kind, packed) in [
        ("zip", b"PK, but no more than that".to_vec()),
        ("tar.gz", b"not gzip".to_vec()),
        ("gz", b"not gzip".to_vec()),
        ("bz2", b"not bzip2".to_vec()),
    ] {
        assert_says(
            &refused(kind, 99_999, &packed),
            &["the archive cannot be used"],
        );
    }
    for (kind, complete) in [
        ("gz", gz(TABLE.as_bytes())),
        ("bz2", bz2(TABLE.as_bytes())),
        ("tar.gz", tar_gz(&[GOOD])),
        ("zip", zip(&[GOOD])),
    ] {
        let cut = &complete[..complete.len() - 9];
        assert_says(&refused(kind, 99_999, cut), &["the archive"]);
    }
    let without = [Entry::File("u.csv", b"")];
    for (kind, packed) in [("tar.gz", tar_gz(&without)), ("zip", zip(&without))] {
        assert_says(&refused(kind, 99_999, &packed), &["holds no `t.csv`"]);
    }
    let twice = [GOOD, GOOD];
    for (kind, packed) in [("tar.gz", tar_gz(&twice)), ("zip", zip(&twice))] {
        assert_says(&refused(kind, 99_999, &packed), &["holds `t.csv` twice"]);
    }
}

#[test]
fn a_damaged_entry_of_a_zip_archive_is_refused() {
    let mut packed = zip(&[Entry::File("t.csv", &[b'x'; 400])]);
    let offset = packed.windows(4).position(|four| four == b"PK\x01\x02");
    let crc = offset.expect("a central directory") + 16;
    packed[crc] ^= 1;
    assert_says(
        &refused("zip", 99_999, &packed),
        &["the archive cannot be used"],
    );
}
