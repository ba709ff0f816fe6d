//! IDX images: fetched or imported in any compression, and verified by their uncompressed content.

use std::fs;
use std::path::Path;

use harness_core::dataset::DatasetError;
use harness_scheduler::{Clients, Datasets};
use harness_testkit::tempfile::{TempDir, tempdir};

use crate::remote::assert_says;
use crate::server::{Answer, Entry, Server, gz, sha256, tar_gz};

type Files = [(&'static str, Vec<u8>); 4];

/// A placeholder for tests that only import.
const UNUSED: &str = "url = \"http://127.0.0.1:0\"";
const VALUES: [f64; 9] = [0.0, 1.0, 7.0, 0.2, 0.4, 3.0, 0.6, 0.8, 9.0];

fn idx(shape: &[u32], elements: &[u8]) -> Vec<u8> {
    let mut bytes = vec![0, 0, 8, shape.len() as u8];
    bytes.extend(shape.iter().flat_map(|size| size.to_be_bytes()));
    bytes.extend(elements);
    bytes
}

fn files() -> Files {
    [
        ("a-images", idx(&[2, 1, 2], &[0, 255, 51, 102])),
        ("a-labels", idx(&[2], &[7, 3])),
        ("b-images", idx(&[1, 1, 2], &[153, 204])),
        ("b-labels", idx(&[1], &[9])),
    ]
}

fn declare(origin: &str, files: &Files) -> (TempDir, Datasets) {
    let [a, b, c, d] = files
        .each_ref()
        .map(|(path, bytes)| format!("{{ path = \"{path}\", sha256 = \"{}\" }}", sha256(bytes)));
    let meta = format!(
        "name = \"tiny\"\ntitle = \"\"\nsource = \"\"\nlicence = \"\"\ncitation = \"\"\n\
         [idx]\n{origin}\nheight = 1\nwidth = 2\n\
         [[idx.parts]]\nrows = 2\nimages = {a}\nlabels = {b}\n\
         [[idx.parts]]\nrows = 1\nimages = {c}\nlabels = {d}\n"
    );
    let root = tempdir().expect("a folder");
    fs::create_dir(root.path().join("tiny")).expect("a folder");
    fs::write(root.path().join("tiny/meta.toml"), meta).expect("a file");
    let datasets = Datasets::new(root.path());
    (root, datasets)
}

/// Writes the images compressed and the labels uncompressed.
fn copy(files: &Files) -> TempDir {
    let folder = tempdir().expect("a folder");
    for (name, bytes) in files {
        if name.ends_with("images") {
            fs::write(folder.path().join(format!("{name}.gz")), gz(bytes))
        } else {
            fs::write(folder.path().join(name), bytes)
        }
        .expect("a file");
    }
    folder
}

fn assert_loads(datasets: &Datasets) {
    let data = datasets.load("tiny").expect("it is in place");
    assert_eq!((data.rows, data.columns), (3, 3));
    assert_eq!(data.values, VALUES);
}

#[test]
fn a_folder_or_one_of_its_files_is_imported() {
    let copy = copy(&files());
    for path in [copy.path(), &copy.path().join("a-images.gz")] {
        let (_root, datasets) = declare(UNUSED, &files());
        let absent = datasets.load("tiny");
        assert!(matches!(absent, Err(DatasetError::Absent { .. })));
        datasets.import("tiny", path).expect("it is imported");
        assert_loads(&datasets);
    }
}

#[test]
fn fetch_downloads_the_files_or_takes_an_installed_copy() {
    let served = files().map(|(name, bytes)| (format!("/{name}.gz"), Answer::Whole(gz(&bytes))));
    let served = served
        .each_ref()
        .map(|(path, answer)| (path.as_str(), answer.clone()));
    let (server, copy) = (Server::start(&served), copy(&files()));
    let origin = |url: &str, installed: &Path| {
        let (url, installed) = (server.url(url), installed.display());
        format!("url = \"{url}\"\ninstalled = \"{installed}\"")
    };
    let missing = copy.path().join("missing");
    for origin in [origin("/", &missing), origin("/missing", copy.path())] {
        let (_root, datasets) = declare(&origin, &files());
        assert!(datasets.can_fetch("tiny"));
        datasets.fetch("tiny", &Clients::default()).expect(&origin);
        assert_loads(&datasets);
    }
}

#[test]
fn a_debian_package_is_imported_where_dpkg_is_installed() {
    let packed = files().map(|(name, bytes)| (format!("./usr/share/{name}.gz"), gz(&bytes)));
    let entries = packed.each_ref().map(|(at, bytes)| Entry::File(at, bytes));
    let mut package = b"!<arch>\n".to_vec();
    for (name, bytes) in [
        ("debian-binary", b"2.0\n".to_vec()),
        ("control.tar.gz", tar_gz(&[])),
        ("data.tar.gz", tar_gz(&entries)),
    ] {
        let size = bytes.len();
        package.extend(format!("{name:16}0           0     0     100644  {size:<10}`\n").bytes());
        package.extend(bytes);
        package.resize(package.len().next_multiple_of(2), b'\n');
    }
    let (root, datasets) = declare(UNUSED, &files());
    let path = root.path().join("tiny.deb");
    fs::write(&path, package).expect("a file");
    match datasets.import("tiny", &path) {
        Ok(_) => assert_loads(&datasets),
        Err(error) => assert_says(&error.to_string(), &["`dpkg-deb`", "import the folder"]),
    }
}

#[test]
fn other_content_is_refused_and_nothing_is_kept() {
    for (labels, is_declared, fragment) in [
        (idx(&[1], &[8]), false, "unpacks to SHA-256"),
        (idx(&[1], &[9, 9]), false, "does not unpack to 9 bytes"),
        (idx(&[2], &[9]), true, "unsigned bytes with shape [1]"),
    ] {
        let mut other = files();
        other[3].1 = labels;
        let declared = if is_declared { other.clone() } else { files() };
        let (root, datasets) = declare(UNUSED, &declared);
        let error = datasets.import("tiny", copy(&other).path());
        assert_says(
            &error.expect_err(fragment).to_string(),
            &["b-labels", fragment],
        );
        let left = fs::read_dir(root.path().join("tiny")).expect("a folder");
        assert_eq!(left.count(), 1);
    }
}

#[test]
fn changed_labels_are_noticed_at_load() {
    let (root, datasets) = declare(UNUSED, &files());
    let copy = copy(&files());
    datasets.import("tiny", copy.path()).expect("imported");
    fs::write(root.path().join("tiny/a-labels"), idx(&[2], &[3, 7])).expect("a file");
    let error = datasets.load("tiny").expect_err("it is damaged");
    assert_says(&error.to_string(), &["a-labels", "has SHA-256"]);
}
