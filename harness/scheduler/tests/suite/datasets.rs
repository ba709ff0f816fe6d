//! Tests that a dataset is used only if it matches its digests.

mod cells;
mod formats;
mod shipped;

use std::path::Path;
use std::sync::Arc;

use harness_core::Dataset;
use harness_core::dataset::DatasetError;
use harness_scheduler::Datasets;
use harness_testkit::tempfile::{TempDir, tempdir};

const TABLE: &str = "2,1,a,b\n1.5,0\n2.5,1\n";
const TABLE_SHA256: &str = "795f8ac52f8a74d3c92f35208903b90192804870954a24a24f61f883c4d70916";

/// Writes a dataset with one file.
fn write(folder: &Path, name: &str, extra: &str, content: Option<&str>) {
    let folder = folder.join("datasets").join(name);
    std::fs::create_dir_all(&folder).expect("it can be made");
    let meta = format!(
        "name = \"{name}\"\ntitle = \"\"\nsource = \"\"\nlicence = \"\"\ncitation = \"\"\n{extra}\n\
         [[files]]\npath = \"t.csv\"\nformat = \"csv\"\nrows = 2\ncolumns = 2\n\
         sha256 = \"{TABLE_SHA256}\"\n"
    );
    std::fs::write(folder.join("meta.toml"), meta).expect("it can be written");
    if let Some(content) = content {
        std::fs::write(folder.join("t.csv"), content).expect("it can be written");
    }
}

fn folder_with(name: &str, extra: &str, content: Option<&str>) -> TempDir {
    let folder = tempdir().expect("a folder");
    write(folder.path(), name, extra, content);
    folder
}

/// Writes a dataset with one optional file and no digest.
fn put(folder: &Path, format: &str, shape: [usize; 2], content: &str) {
    let folder = folder.join("datasets/own");
    std::fs::create_dir_all(&folder).expect("it can be made");
    let [rows, columns] = shape;
    let meta = format!(
        "name = \"own\"\ntitle = \"\"\nsource = \"\"\nlicence = \"\"\ncitation = \"\"\n\
         optional = true\nremedy = \"\"\n[[files]]\npath = \"t.csv\"\nformat = \"{format}\"\n\
         rows = {rows}\ncolumns = {columns}\n"
    );
    std::fs::write(folder.join("meta.toml"), meta).expect("it can be written");
    std::fs::write(folder.join("t.csv"), content).expect("it can be written");
}

fn load(folder: &Path, name: &str) -> Result<Arc<Dataset>, DatasetError> {
    Datasets::new(folder.join("datasets")).load(name)
}

#[test]
fn an_ill_formed_origin_says_what_is_wrong() {
    let npm = |name: &str| {
        format!("package = {{ manager = \"npm\", name = \"{name}\", version = \"1.0\" }}")
    };
    let zip = "archive = \"zip\"\nunpacked-bytes = 9";
    for (fetch, part) in [
        (String::new(), "needs either `package` or `url`"),
        (
            format!("{}\nurl = \"https://a.org\"", npm("p")),
            "either `package` or `url`",
        ),
        (
            "url = \"http://a.org/f\"".to_owned(),
            "does not begin with https://",
        ),
        (
            "url = \"http://127.0.0.1:80@a.org/f\"".to_owned(),
            "does not begin with https://",
        ),
        (
            "url = \"http://localhost/f\"".to_owned(),
            "does not begin with https://",
        ),
        (
            "url = \"file:///f\"".to_owned(),
            "does not begin with https://",
        ),
        (npm("--help"), "`--help` is not the name of a package"),
        (npm("a/b"), "`a/b` is not the name of a package"),
        (npm("./p"), "`./p` is not the name of a package"),
        (npm("@a/../p"), "is not the name of a package"),
        (
            npm("p").replace("1.0", "-1"),
            "`-1` is not the version of a package",
        ),
        (npm("p").replace("npm", "cargo"), "unknown variant `cargo`"),
        (format!("{}\narchive = \"zip\"", npm("p")), "go together"),
        (
            format!("{}\n{zip}\nlength = 1", npm("p")),
            "unknown field `length`",
        ),
        (
            format!("{}\narchive = \"rar\"", npm("p")),
            "unknown variant `rar`",
        ),
    ] {
        let fetch =
            format!("optional = true\n[fetch]\nbytes = 1\nsha256 = \"{TABLE_SHA256}\"\n{fetch}");
        let folder = folder_with("small", &fetch, Some(TABLE));
        let error = load(folder.path(), "small").expect_err("it is wrong");
        assert!(error.to_string().contains(part), "{part}: {error}");
    }
    let fine = format!(
        "optional = true\n[fetch]\nbytes = 1\nsha256 = \"{TABLE_SHA256}\"\n{}\n{zip}",
        npm("@a/p")
    );
    let folder = folder_with("small", &fine, Some(TABLE));
    load(folder.path(), "small").expect("nothing is wrong");
    let folder = folder_with("small", &fine.replace("optional = true\n", ""), Some(TABLE));
    let error = load(folder.path(), "small").expect_err("vendored data are not fetched");
    assert!(
        error.to_string().contains("only optional data is fetched"),
        "{error}"
    );
}

#[test]
fn only_folders_with_a_meta_file_are_datasets() {
    let folder = folder_with("small", "", Some(TABLE));
    write(folder.path(), "absent", "", None);
    std::fs::create_dir(folder.path().join("datasets/notes")).expect("it can be made");
    let datasets = Datasets::new(folder.path().join("datasets"));
    assert_eq!(datasets.names(), ["absent", "small"]);
}

#[test]
fn a_changed_file_is_refused_with_both_digests_and_a_remedy() {
    let folder = folder_with("small", "", Some("2,1,a,b\n1.5,0\n2.5,2\n"));
    let error = load(folder.path(), "small").expect_err("it was changed");
    let message = error.to_string();
    assert!(matches!(error, DatasetError::Damaged { .. }));
    for part in [
        "t.csv",
        "has SHA-256",
        TABLE_SHA256,
        "git checkout -- datasets/small",
    ] {
        assert!(message.contains(part), "{message}");
    }
}

#[test]
fn a_missing_file_is_damage_unless_it_is_optional() {
    let folder = folder_with("small", "", None);
    let error = load(folder.path(), "small").expect_err("it is missing");
    assert!(matches!(error, DatasetError::Damaged { .. }));
    assert!(error.to_string().contains("t.csv"), "{error}");

    let optional = "optional = true\nremedy = \"fetch it with `get t`\"";
    write(folder.path(), "absent", optional, None);
    let error = load(folder.path(), "absent").expect_err("it is absent");
    let message = "dataset `absent` is missing; fetch it with `get t`";
    assert_eq!(error.to_string(), message);

    let error = load(folder.path(), "none").expect_err("there is no such folder");
    assert!(
        error.to_string().contains("there are: absent, small"),
        "{error}"
    );
}

#[test]
fn an_ill_formed_meta_file_says_what_is_wrong() {
    for (extra, part) in [
        ("licens = \"\"", "licens"),
        ("optional = true", "optional data needs a `remedy`"),
        ("name = \"twice\"", "duplicate key"),
    ] {
        let folder = folder_with("small", extra, Some(TABLE));
        let error = load(folder.path(), "small").expect_err("it is wrong");
        let message = error.to_string();
        assert!(
            message.contains(part) && message.contains("meta.toml"),
            "{message}"
        );
    }
}

#[test]
fn a_table_of_another_shape_is_refused_with_its_line() {
    for (content, part) in [
        ("header\n1,0\n", "1 rows, expected 2"),
        ("header\n1,0\n2\n", "line 3 has 1 columns, expected 2"),
        ("header\n1,x\n2,1\n", "line 2: `x` is not a finite number"),
        (
            "header\n1,inf\n2,1\n",
            "line 2: `inf` is not a finite number",
        ),
    ] {
        let optional = "optional = true\nremedy = \"none\"";
        let folder = folder_with("small", optional, Some(content));
        let meta = folder.path().join("datasets/small/meta.toml");
        let text = std::fs::read_to_string(&meta).expect("it is there");
        let without_digest = text.replace(&format!("sha256 = \"{TABLE_SHA256}\"\n"), "");
        std::fs::write(&meta, without_digest).expect("it can be written");
        let error = load(folder.path(), "small").expect_err("it is wrong");
        assert!(error.to_string().contains(part), "{error}");
    }
}
