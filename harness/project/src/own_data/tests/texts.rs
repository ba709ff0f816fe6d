//! Tests of how texts become word counts.

use std::fs;

use harness_scheduler::Datasets;
use harness_testkit::tempfile::tempdir;

use super::options;
use crate::own_data::texts::{counts, parse as parse_texts};

/// Ten short texts in two classes.
fn texts() -> Vec<(String, String)> {
    let text = |number: usize| {
        let class = ["sport", "money", "money"][number % 3];
        let words = [
            "The bank's",
            "a goal, the GOAL",
            "rates: fell",
            "won by x1y two",
        ];
        let text = format!("{}\n{} the", words[number % 4], words[number % 3]);
        (format!("{class}/{number}.txt"), text)
    };
    (0..10).map(text).collect()
}

/// The digest of the folder with these texts.
const SHA256: &str = "7ee19a8551a93bfd6b55d36588ee0b1ba2e47e4b9582974dedd30c4b4b82094f";

#[test]
fn a_folder_gives_the_counts_that_a_shipped_one_gives() {
    let folder = tempdir().expect("a folder");
    for (name, text) in texts() {
        let path = folder.path().join("words/texts").join(name);
        fs::create_dir_all(path.parent().expect("a class")).expect("made");
        fs::write(path, text).expect("written");
    }
    let path = folder.path().join("words/texts");
    let path = path.to_str().expect("UTF-8");
    let (rows, said) = counts(path, &options("")).expect("texts");
    assert_eq!(said, "10 texts, classes `money`, `sport`");
    let meta = format!(
        "name = \"words\"\ntitle = \"\"\nsource = \"\"\nlicence = \"\"\ncitation = \"\"\n\
         [[files]]\npath = \"texts\"\nformat = \"documents\"\nsha256 = \"{SHA256}\"\n\
         rows = {}\ncolumns = 4\n",
        rows.lines().count() - 1
    );
    fs::write(folder.path().join("words/meta.toml"), meta).expect("written");
    let shipped = Datasets::new(folder.path()).load("words").expect("whole");
    let shipped = shipped.values.chunks(4).map(|row| {
        let numbers: Vec<String> = row.iter().map(f64::to_string).collect();
        numbers.join(",")
    });
    let shipped: Vec<String> = shipped.collect();
    assert!(shipped.len() > 20, "{shipped:?}");
    assert_eq!(rows.lines().skip(1).collect::<Vec<_>>(), shipped);
    let again = parse_texts(&rows, &options("")).expect("counts");
    assert_eq!(again.0, rows);
    assert!(
        counts(path, &options(",header=yes")).is_err_and(|refused| refused.contains("no columns"))
    );

    fs::create_dir(format!("{path}/.checkpoints")).expect("made");
    for (name, text, says) in [
        (".checkpoints/a.txt", "the", None),
        ("sport/b.txt", "1 2 3", None),
        (
            "stray.txt",
            "the",
            Some("`stray.txt` is not in a class folder"),
        ),
        (
            "sport/a.txt",
            "the\nt\0h",
            Some("`sport/a.txt`, line 2: a zero byte"),
        ),
    ] {
        fs::write(format!("{path}/{name}"), text).expect("written");
        match (counts(path, &options("")), says) {
            (Ok((read, _)), None) => assert_eq!(read, rows),
            (Err(refused), Some(says)) => assert!(refused.contains(says), "{refused}"),
            other => panic!("{name}: {other:?}"),
        }
        if says.is_some() {
            fs::remove_file(format!("{path}/{name}")).expect("removed");
        }
    }
}

#[test]
fn a_table_of_texts_names_its_columns() {
    let rows = |head: &str| {
        let rows = texts().into_iter().map(|(name, text)| {
            let class = name.split('/').next().expect("a class").to_owned();
            format!("7,{class},\"{text}\"\n")
        });
        rows.fold(head.to_owned(), |text, row| text + &row)
    };
    let read = |text: &str, option: &str| parse_texts(text, &options(option));
    let (counts, _) = read(&rows("id,label,text\n"), "").expect("texts");
    for (head, option) in [
        ("id,kind,body\n", ",label=kind,text=body"),
        ("", ",label=2,text=3,header=no"),
    ] {
        let other = read(&rows(head), option).expect(head);
        assert_eq!(other.0, counts, "{head}");
    }
    let either = read(&rows(""), ",label=2,text=3").expect_err("names or not");
    assert!(either.contains("`header=no`"), "{either}");
    let refused = |text: &str| read(text, "").expect_err(text);
    let kind = refused(&rows("id,label,txt\n"));
    assert!(kind.contains("line 1: there is no column `text`"), "{kind}");
    let alone = read(&(rows("id,label,text\n") + "7,sport,zebras\n"), "").expect("texts");
    assert_eq!(alone.0, counts);
    assert!(
        alone.1.contains("dropped 1 ") && alone.1.contains("line 22"),
        "{}",
        alone.1
    );
    let unlabelled = rows("id,label,text\n") + "7,,the\n";
    assert!(refused(&unlabelled).contains("line 22: the row has no label"));
    for row in ["10,0,1,0", "9,0,1,0", "10,1,0,1", "1.5,0,1,0", "1,0"] {
        let text = format!("{counts}{row}\n");
        let expected = row != "10,0,1,0";
        assert_eq!(read(&text, "").is_err(), expected, "{row}");
    }
    assert!(refused(&counts.replace(",0\n", ",2\n")).contains("classes are not numbered"));
}
