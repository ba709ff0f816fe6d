//! Tests of how each file format is parsed.

use harness_testkit::tempfile::tempdir;

use super::{load, put};

/// Cache keys do not cover the libraries that parse datasets. If this test fails, a new version or feature of one
/// of them parses numbers differently, and the results that use such data must be rerun.
#[test]
fn a_hard_decimal_is_read_as_it_always_was() {
    const HARD: &str = "0.45589718477369628";
    let folder = tempdir().expect("a folder");
    let hard = folder.path().join("datasets/hard");
    std::fs::create_dir_all(&hard).expect("it can be made");
    let put = |name: &str, text: &str| {
        std::fs::write(hard.join(name), text).expect("it can be written");
    };
    let file = |name: &str, format: &str| {
        format!("[[files]]\npath = \"{name}\"\nformat = \"{format}\"\nrows = 1\ncolumns = 1\n")
    };
    let head = "name = \"hard\"\ntitle = \"\"\nsource = \"\"\nlicence = \"\"\ncitation = \"\"\n\
                optional = true\nremedy = \"\"\n";
    let files = [file("t.csv", "csv"), file("t.json", "json")].concat();
    put("meta.toml", &format!("{head}{files}"));
    put("t.csv", &format!("1,1,a\n{HARD}\n"));
    put("t.json", &format!("{{ \"data\": [{HARD}] }}"));
    let data = load(folder.path(), "hard").expect("it is whole");
    let bits: Vec<u64> = data.values.iter().map(|value| value.to_bits()).collect();
    // The correctly rounded number, and the next one, which the fast JSON parser returns.
    assert_eq!(bits, [0x3fdd_2d6b_62bc_4173, 0x3fdd_2d6b_62bc_4174]);
}

#[test]
fn a_flat_list_is_cut_into_rows_with_a_label_behind_each() {
    let meta = |rows: usize, columns: usize| {
        format!(
            "name = \"flat\"\ntitle = \"\"\nsource = \"\"\nlicence = \"\"\ncitation = \"\"\n\
             optional = true\nremedy = \"\"\n[[files]]\npath = \"7.json\"\nlabel = 7\n\
             format = \"json\"\nrows = {rows}\ncolumns = {columns}\n"
        )
    };
    let folder = tempdir().expect("a folder");
    let flat = folder.path().join("datasets/flat");
    std::fs::create_dir_all(&flat).expect("it can be made");
    let put = |name: &str, text: &str| {
        std::fs::write(flat.join(name), text).expect("it can be written");
    };
    put("meta.toml", &meta(2, 3));
    put("7.json", "{ \"data\": [0, 0.1, 0.992, 1]}");
    let data = load(folder.path(), "flat").expect("it is whole");
    assert_eq!(data.values, [0.0, 0.1, 7.0, 0.992, 1.0, 7.0]);
    put("meta.toml", &meta(4, 1));
    let error = load(folder.path(), "flat").expect_err("a label is not enough");
    assert!(
        error
            .to_string()
            .contains("4 numbers, expected 4 rows of 0"),
        "{error}"
    );
    put("meta.toml", &meta(2, 3));
    for wrong in [
        "{\"data\": [1, 2]}",
        "{\"data\": [1, 2, 3, \"4\"]}",
        "{}",
        "[1, 2, 3, 4]",
        "",
    ] {
        put("7.json", wrong);
        let error = load(folder.path(), "flat").expect_err("it is wrong");
        assert!(error.to_string().contains("7.json"), "{error}");
    }
}

#[test]
fn documents_are_read_as_counts_of_shared_words() {
    let texts = [
        ("b/1.txt", "The CAT, the cat!\n"),
        ("b/2.txt", "the\u{e9}cat a dog a"),
        ("a/9.txt", "Dog's the-dog x1y"),
    ];
    let folder = tempdir().expect("a folder");
    let put = |path: &str, text: &str| {
        let path = folder.path().join("datasets/words").join(path);
        std::fs::create_dir_all(path.parent().expect("it has one")).expect("it can be made");
        std::fs::write(path, text).expect("it can be written");
    };
    let declare = |sha256: &str, rows: usize| {
        let meta = format!(
            "name = \"words\"\ntitle = \"\"\nsource = \"\"\nlicence = \"\"\ncitation = \"\"\n\
             [[files]]\npath = \"texts\"\nsha256 = \"{sha256}\"\nformat = \"documents\"\n\
             rows = {rows}\ncolumns = 4\n"
        );
        put("meta.toml", &meta);
    };
    for (path, text) in texts {
        put(&format!("texts/{path}"), text);
    }
    // The output of `sha256sum a/9.txt b/1.txt b/2.txt | sha256sum`.
    let digest = "857b4c280fa4a8a9b36e64daf3d7e4ad3eba416df61cea580df97165ef572726";
    declare(digest, 7);
    let data = load(folder.path(), "words").expect("it is whole");
    // Terms: 0 cat, 1 dog, 2 the. Classes: 0 a, 1 b.
    let rows: [[f64; 4]; 7] = [
        [0.0, 1.0, 2.0, 0.0],
        [0.0, 2.0, 1.0, 0.0],
        [1.0, 0.0, 2.0, 1.0],
        [1.0, 2.0, 2.0, 1.0],
        [2.0, 0.0, 1.0, 1.0],
        [2.0, 1.0, 1.0, 1.0],
        [2.0, 2.0, 1.0, 1.0],
    ];
    assert_eq!(data.values, rows.concat());
    declare(digest, 8);
    let error = load(folder.path(), "words").expect_err("another shape");
    assert!(
        error.to_string().contains("7 word counts, expected 8"),
        "{error}"
    );
}

#[test]
fn a_table_of_another_program_is_read_or_refused() {
    let saved = ";width;kind\n0;1,5;b\n1;2,5;a\n2;3,5;b\n3;2,0;a\n4;1,0;b\n";
    let folder = tempdir().expect("a folder");
    put(folder.path(), "table", [5, 2], saved);
    let data = load(folder.path(), "own").expect("it is whole");
    assert_eq!(
        data.values,
        [1.5, 1.0, 2.5, 0.0, 3.5, 1.0, 2.0, 0.0, 1.0, 1.0]
    );
    put(folder.path(), "table", [5, 3], saved);
    let error = load(folder.path(), "own").expect_err("another shape");
    assert!(
        error
            .to_string()
            .contains("5 rows of 2 columns, expected 5 of 3")
    );
    // Plain numbers are taken as they are, but not where they are something else.
    for (shape, content, fragment) in [
        ([5, 2], saved, "`format = \"table\"` reads what"),
        (
            [2, 3],
            ",a,b\n0,1,2\n1,3,4\n",
            "the first column only numbers the rows",
        ),
        (
            [1, 2],
            "1.5,2.5\n3.5,4.5\n",
            "line 1 is skipped as the header",
        ),
    ] {
        put(folder.path(), "csv", shape, content);
        let error = load(folder.path(), "own").expect_err(fragment).to_string();
        assert!(error.contains(fragment), "{error}");
    }
    put(folder.path(), "csv", [2, 2], "0,1\n1.5,2.5\n3.5,4.5\n");
    assert!(
        load(folder.path(), "own").is_ok(),
        "pandas numbers columns without names"
    );
}

#[test]
fn texts_of_all_scripts_are_counted() {
    let folder = tempdir().expect("a folder");
    let rows = "a,Größe und Öl\nb,das Öl und die Größe\n";
    let texts = format!("label,text\n{rows}");
    put(folder.path(), "texts", [6, 4], &texts);
    let meta = folder.path().join("datasets/own/meta.toml");
    let without = load(folder.path(), "own")
        .expect_err("no digest")
        .to_string();
    assert!(without.contains("needs its `sha256`"), "{without}");
    let sha256 = "f7d7f8d796dd0a19ad9de96dd4e8bf4ef4b85bf5cee112cdd4b3be8fa9be3b6c";
    let text = std::fs::read_to_string(&meta).expect("it is there");
    std::fs::write(&meta, format!("{text}sha256 = \"{sha256}\"\n")).expect("written");
    let data = load(folder.path(), "own").expect("it is whole");
    assert_eq!(data.values[..4], [0.0, 0.0, 1.0, 0.0]);
    assert_eq!(data.rows, 6);
}
