//! Tests that optional data are installed completely and as declared, or not at all.

use std::fs;

use harness_scheduler::Clients;
use harness_testkit::tempfile::tempdir;

use crate::remote::{RemoteDataset, TABLE, assert_says};
use crate::server::{Answer, Entry, Server, bz2, gz, sha256, tar_gz, zip};

fn server(answer: Answer) -> (Server, String) {
    let server = Server::start(&[("/file", answer)]);
    let url = format!("url = \"{}\"", server.url("/file"));
    (server, url)
}

#[test]
fn every_kind_of_archive_ends_as_the_declared_file() {
    let table = TABLE.as_bytes();
    let entries = [
        Entry::Folder("a/"),
        Entry::File("a/other", b"x"),
        Entry::File("t.csv", table),
    ];
    for (kind, packed) in [
        ("", table.to_vec()),
        ("archive = \"gz\"\nunpacked-bytes = 20", gz(table)),
        ("archive = \"bz2\"\nunpacked-bytes = 20", bz2(table)),
        ("archive = \"zip\"\nunpacked-bytes = 21", zip(&entries)),
        (
            "archive = \"tar.gz\"\nunpacked-bytes = 9999",
            tar_gz(&entries),
        ),
    ] {
        for answer in [
            Answer::Whole(packed.clone()),
            Answer::Unannounced(packed.clone()),
        ] {
            let (_server, url) = server(answer);
            let remote = RemoteDataset::new(&format!("{url}\n{kind}"), &packed);
            let datasets = remote.datasets();
            let absent = datasets
                .load("far")
                .expect_err("not yet fetched")
                .to_string();
            assert_says(&absent, &["fetch it with `cargo reproduce data fetch far`"]);
            datasets.fetch("far", &Clients::default()).expect(kind);
            let data = datasets.load("far").expect("it is here now");
            assert_eq!(data.values, [1.5, 0.0, 2.5, 1.0]);
            let files: Vec<String> = remote.files().into_keys().collect();
            assert_eq!(files, ["far/", "far/meta.toml", "far/t.csv"], "{kind}");
        }
    }
}

#[test]
fn another_digest_or_size_is_refused() {
    let table = TABLE.as_bytes();
    let (_server, url) = server(Answer::Whole(table.to_vec()));
    let zeros = "0".repeat(64);
    let wrong = RemoteDataset::new(&format!("{url}\nsha256 = \"{zeros}\""), table);
    assert_says(
        &wrong.refused(),
        &["SHA-256", &sha256(table), &zeros, "not used"],
    );
    let (length, digest) = (table.len(), RemoteDataset::digest(table));
    for (bytes, expected) in [(length - 1, "more than 19 bytes"), (length + 1, "20 bytes")] {
        let other = RemoteDataset::new(&format!("bytes = {bytes}\n{url}\n{digest}"), table);
        assert_says(
            &other.refused(),
            &[expected, &format!("expected {bytes} bytes")],
        );
    }
    // A valid archive that contains a different file.
    let packed = gz(b"2,1,a,b\n1.5,0\n2.5,9\n");
    let (_server, url) = server(Answer::Whole(packed.clone()));
    let other = RemoteDataset::new(
        &format!("{url}\narchive = \"gz\"\nunpacked-bytes = 99"),
        &packed,
    );
    assert_says(&other.refused(), &["t.csv", "has SHA-256", &sha256(table)]);
    // The digest matches, but the layout does not.
    let files =
        format!("[[files]]\npath = \"t.csv\"\nformat = \"csv\"\nrows = 3\ncolumns = 2\n{digest}");
    let (_server, url) = server(Answer::Whole(table.to_vec()));
    let other = RemoteDataset::with_files(&url, table, &files);
    assert_says(&other.refused(), &["2 rows, expected 3"]);
}

#[test]
fn a_busy_server_is_asked_again() {
    let is_busy = std::sync::Arc::new(true.into());
    let (_server, url) = server(Answer::Busy(is_busy, TABLE.into()));
    let remote = RemoteDataset::new(&url, TABLE.as_bytes());
    remote
        .fetch_with(&Clients::default())
        .expect("the second request succeeds");
    let data = remote.datasets().load("far").expect("it is here now");
    assert_eq!(data.values, [1.5, 0.0, 2.5, 1.0]);
}

#[test]
fn a_download_that_breaks_off_is_refused() {
    let table = TABLE.as_bytes();
    let (_server, url) = server(Answer::Half(table.to_vec()));
    let remote = RemoteDataset::new(&url, table);
    assert_says(&remote.refused(), &[&url[7..url.len() - 1], "10 bytes"]);
    let (_server, url) = server(Answer::Unannounced(table[..10].to_vec()));
    let remote = RemoteDataset::new(&url, table);
    assert_says(&remote.refused(), &["has 10 bytes, expected 20 bytes"]);
}

#[test]
fn sparse_rows_in_two_files_become_one_table_of_entries() {
    let (first, second) = ("-1 |f 2:5.0e-01 7:1\n", "1 1:0.25\n");
    let table = "row,column,value,label\n0,1,0.5,-1\n0,6,1,-1\n1,0,0.25,1\n";
    let server = Server::start(&[
        ("/a.txt", Answer::Whole(first.into())),
        ("/b.txt", Answer::Whole(second.into())),
    ]);
    let files = "[[files]]\npath = \"t.csv\"\nformat = \"csv\"\nrows = 3\ncolumns = 4";
    let remote = |path: &str| {
        let (url, download) = (server.url(path), [first, second].concat());
        let files = format!("{files}\n{}", RemoteDataset::digest(table));
        RemoteDataset::with_files(&format!("url = \"{url}\""), download.as_bytes(), &files)
    };
    let ordered = remote("/{a,b}.txt");
    ordered.fetch().expect("both files are served");
    assert_eq!(ordered.files()["far/t.csv"], table.as_bytes());
    let folder = ordered.import(&ordered.path()).expect_err("not a file");
    assert_says(&folder.to_string(), &["concatenate", "/{a,b}.txt"]);
    assert_says(&remote("/{b,a}.txt").refused(), &["SHA-256"]);
    assert_says(&remote("/{a,b,a}.txt").refused(), &["more than"]);
    assert_says(&remote("/{a,c}.txt").refused(), &["cannot fetch", "/c.txt"]);
}

#[test]
fn server_errors_and_redirects_are_refused() {
    let table = TABLE.as_bytes();
    let server = Server::start(&[
        ("/file", Answer::Whole(table.to_vec())),
        ("/moved", Answer::Moved("/file".to_owned())),
    ]);
    for (path, expected) in [("/none", "404"), ("/moved", "redirects")] {
        let remote = RemoteDataset::new(&format!("url = \"{}\"", server.url(path)), table);
        assert_says(&remote.refused(), &["cannot fetch", path, expected]);
    }
    // A server that does not speak TLS.
    let url = server.url("/file").replace("http:", "https:");
    let remote = RemoteDataset::new(&format!("url = \"{url}\""), table);
    assert_says(&remote.refused(), &[&format!("cannot fetch {url}: ")]);
    // Nothing listens on port 1.
    let remote = RemoteDataset::new("url = \"http://127.0.0.1:1/file\"", table);
    assert_says(
        &remote.refused(),
        &["cannot fetch http://127.0.0.1:1/file: "],
    );
}

#[test]
fn what_a_killed_fetch_left_is_cleared_and_old_files_are_replaced() {
    let packed = tar_gz(&[
        Entry::File("b/c/1.txt", b"one two"),
        Entry::File("b/d/2.txt", b"Two."),
    ]);
    let (_server, url) = server(Answer::Whole(packed.clone()));
    let lines = format!(
        "{}  c/1.txt\n{}  d/2.txt\n",
        sha256(b"one two"),
        sha256(b"Two.")
    );
    let files = format!(
        "[[files]]\npath = \"texts\"\nmember = \"b\"\nformat = \"documents\"\nrows = 2\n\
         columns = 4\n{}",
        RemoteDataset::digest(lines)
    );
    let fetch = format!("{url}\narchive = \"tar.gz\"\nunpacked-bytes = 99999");
    let remote = RemoteDataset::with_files(&fetch, &packed, &files);
    for left in [
        ".incoming/unpacked/texts/c",
        ".incoming/scratch",
        "texts/old",
    ] {
        fs::create_dir_all(remote.path().join(left)).expect("a new folder");
    }
    for left in [
        ".incoming/download",
        ".incoming/unpacked/texts/c/1.txt",
        "texts/old/3.txt",
    ] {
        fs::write(remote.path().join(left), "rubbish").expect("a writable folder");
    }
    remote.fetch().expect("it is fetched");
    let data = remote.datasets().load("far").expect("it is whole");
    // Only `two` is in both documents.
    assert_eq!(data.values, [0.0, 0.0, 1.0, 0.0, 1.0, 0.0, 1.0, 1.0]);
    let files = remote.files();
    let texts = files
        .keys()
        .filter(|name| name.contains("texts/") && !name.ends_with('/'));
    assert_eq!(
        texts.collect::<Vec<_>>(),
        ["far/texts/c/1.txt", "far/texts/d/2.txt"]
    );
    assert!(!remote.path().join(".incoming").exists());
    // An extra file is detected.
    fs::write(remote.path().join("texts/d/3.txt"), "two").expect("a writable folder");
    let damaged = remote
        .datasets()
        .load("far")
        .expect_err("it is changed")
        .to_string();
    assert_says(&damaged, &["has SHA-256", "data fetch far"]);
}

#[test]
fn two_processes_do_not_fetch_the_same_data() {
    let table = TABLE.as_bytes();
    let (_server, url) = server(Answer::Whole(table.to_vec()));
    let remote = RemoteDataset::new(&url, table);
    let lock = fs::File::open(remote.path()).expect("the folder");
    lock.lock().expect("nobody else has it");
    assert_says(&remote.refused(), &["being fetched by another process"]);
    drop(lock);
    remote.fetch().expect("no other fetch runs");
}

#[test]
fn a_file_is_imported_if_it_is_what_would_be_fetched() {
    let packed = gz(TABLE.as_bytes());
    let fetch = "url = \"https://example.org/t.gz\"\narchive = \"gz\"\nunpacked-bytes = 20";
    let remote = RemoteDataset::new(fetch, &packed);
    let scratch = tempdir().expect("a folder");
    let (right, wrong) = (scratch.path().join("right"), scratch.path().join("wrong"));
    fs::write(&right, &packed).expect("a writable folder");
    fs::write(&wrong, gz(b"other")).expect("a writable folder");
    let before = remote.files();
    for (file, expected) in [
        (&wrong, "it was not used"),
        (&scratch.path().to_owned(), "import the downloaded file"),
        (&scratch.path().join("none"), "cannot read"),
    ] {
        let message = remote.import(file).expect_err("not it").to_string();
        assert_says(&message, &[expected, &file.display().to_string()]);
        assert_eq!(before, remote.files());
    }
    remote.import(&right).expect("it is what would be fetched");
    remote.datasets().load("far").expect("it is here");
    assert_eq!(fs::read(&right).expect("still there"), packed);

    let meta = fs::read_to_string(remote.path().join("meta.toml")).expect("readable");
    let (head, _) = meta.split_once("[fetch]").expect("one table");
    let (_, files) = meta.split_once("[[files]]").expect("one file");
    let by_hand = format!("{head}remedy = \"ask for it\"\n[[files]]{files}");
    fs::write(remote.path().join("meta.toml"), by_hand).expect("a writable folder");
    fs::remove_file(remote.path().join("t.csv")).expect("it is there");
    assert_says(&remote.refused(), &["cannot be fetched; ask for it"]);
    assert!(remote.import(&right).is_err(), "still packed");
    fs::write(&right, TABLE).expect("a writable folder");
    remote
        .import(&right)
        .expect("it has the digest of the file");
    remote.datasets().load("far").expect("it is here");

    let vendored = by_hand_vendored(&remote);
    assert_says(
        &vendored,
        &["part of the repository", "git checkout -- datasets/far"],
    );
}

fn by_hand_vendored(remote: &RemoteDataset) -> String {
    let path = remote.path().join("meta.toml");
    let meta = fs::read_to_string(&path).expect("readable");
    let vendored = meta.replace("optional = true\nremedy = \"ask for it\"\n", "");
    fs::write(&path, vendored).expect("a writable folder");
    remote.fetch().expect_err("it is not optional").to_string()
}
