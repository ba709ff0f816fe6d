//! Tests of how users' files are read and converted.

use std::fs;

use harness_core::Dataset;
use harness_scheduler::Datasets;
use harness_testkit::tempfile::tempdir;

use super::given::{DataArgument, Options};
use super::replaced::{ReplacedDataset, RowKind};
use super::table::Table;
use super::texts::{counts, parse as parse_texts};

fn options(text: &str) -> Options {
    DataArgument::parse(&format!("iris=mine.csv{text}"))
        .expect("options")
        .options
}

/// Three classes of two numbers a row, or images of two pixels of which white is 16.
fn shipped() -> Dataset {
    Dataset {
        name: "iris".into(),
        rows: 3,
        columns: 3,
        values: vec![0.5, 16.0, 0.0, 0.5, 3.0, 1.0, 0.5, 3.0, 2.0],
    }
}

fn fit_as(kind: RowKind, option: &str, text: &str) -> Result<(String, String), String> {
    let (shipped, options) = (shipped(), options(option));
    let target = ReplacedDataset::of(&shipped, kind);
    let given = DataArgument::parse(&format!("iris=mine.csv{option}")).expect("options");
    let table = Table::parse(text, &options, &target);
    let table = table.map_err(|error| given.explain(&error))?;
    let (csv, summary) = table.fit(&target, &options)?;
    let mut bytes = Vec::new();
    csv.write(&mut bytes).expect("a vector");
    Ok((String::from_utf8(bytes).expect("UTF-8"), summary))
}

fn fitted(option: &str, text: &str) -> Result<(String, String), String> {
    fit_as(RowKind::Features, option, text)
}

/// The same rows four times, since eight are needed.
fn rows(head: &str, rows: &str) -> String {
    head.to_owned() + &rows.repeat(4)
}

fn same() -> String {
    rows("x1,x2,label\n", "1.5,0,0\n0,-2,1\n")
}

#[test]
fn formats_and_labels_come_to_one_form() {
    for (option, text) in [
        ("", rows("a,b,label\n", "1.5,0,0\n0,-2,1\n")),
        ("", rows("label,a,b\r\n", "0,1.5,0\r\n1,0,-2\r\n")),
        ("", rows("\"a, in cm\",b,c\n", "1.5,0,no\n0,-2,yes\n")),
        ("", rows("", "1.5, 0, -1\n\n0, -2, +1\n")),
        ("", rows("", "-1 1:1.5\n1 2:-2 # a comment\n")),
        ("", rows("", "1.5,0,1\n0,-2,2\n")),
        ("", rows("a;b;kind\n", "1,5;0;no\n0;-2;yes\n")),
        ("", rows("kind\tb\ta\n", "no\t1.5\t0\nyes\t0\t-2\n")),
        (",label=species", rows("a,Species,b\n", "1.5,0,0\n0,1,-2\n")),
        (",label=2", rows("", "1.5,0,0\n0,1,-2\n")),
        (",label=2", rows("a,b,c\n", "1.5,0,0\n0,1,-2\n")),
        (",header=yes", rows("2001,2002,2003\n", "1.5,0,0\n0,-2,1\n")),
        (",without=id", rows("a,id,b,c\n", "1.5,x,0,0\n0,y,-2,1\n")),
        (",separator=bar", rows("", "1.5|0|0\n0|-2|1\n")),
    ] {
        let read = fitted(option, &text).map(|(text, _)| text);
        assert_eq!(read, Ok(same()), "{option} {text}");
    }
    let (_, said) = fitted("", &rows("a,b,kind\n", "1,2,no\n2,3,yes\n")).expect("a table");
    let expected = "8 rows of 2 numbers, classes `no` (0), `yes` (1) in column `kind`";
    assert_eq!(said, expected);
    let (scaled, _) = fitted(",standardise=yes", &rows("", "1,7,0\n3,7,1\n")).expect("a table");
    assert_eq!(scaled, rows("x1,x2,label\n", "-1,0,0\n1,0,1\n"));
}

/// Reads 60 rows with two measurements, three species, and the column `code`.
fn with_code(option: &str, code: &dyn Fn(usize) -> String) -> Result<(String, String), String> {
    let species = ["short", "long", "wide"];
    let row = |row| {
        format!(
            "{row}.5,{},{},{}.25\n",
            code(row),
            species[row % 3],
            row % 7
        )
    };
    let rows: String = (0..60).map(row).collect();
    fitted(option, &format!("x,code,species,y\n{rows}"))
}

#[test]
fn a_feature_that_repeats_the_labels_is_refused() {
    let number = |row: usize| (10 * (row % 3)).to_string();
    let word = |row: usize| ["a", "b", "c"][row % 3].to_owned();
    let is_long = |row: usize| u8::from(row % 3 == 1).to_string();
    let is_high = |row: usize| u8::from(row >= 30).to_string();
    // The copy differs from the labels only in a row that is dropped.
    let with_gap = |row: usize| if row == 7 { String::new() } else { number(row) };
    let cases: [(&str, &dyn Fn(usize) -> String); 8] = [
        (",label=species", &number),
        (",label=species", &is_long),
        (",label=species,positive=long", &number),
        (",label=species,class=long,class=wide", &number),
        (",label=species,standardise=yes", &number),
        (",label=species,missing=drop", &with_gap),
        (",label=species,categories=one-hot", &word),
        (",label=x,threshold=30,categories=one-hot", &is_high),
    ];
    for (option, code) in cases {
        let refused = with_code(option, code).expect_err(option);
        assert!(refused.ends_with(",without=code"), "{refused}");
        for remedy in ["without", "keep"] {
            with_code(&format!("{option},{remedy}=code"), code).expect(option);
        }
    }
}

#[test]
fn the_cached_copy_of_a_table_keeps_its_features() {
    let cached = format!("iris=runs/{}/data-0/iris/table.csv", super::VARIANTS);
    let options = DataArgument::parse(&cached).expect("valid").options;
    let text = format!("x1,x2,label\n{}", "1,0,0\n2,1,1\n".repeat(6));
    let target = ReplacedDataset::of(&shipped(), RowKind::Features);
    assert!(Table::parse(&text, &options, &target).is_ok());
    assert!(fitted("", &text).is_err());
}

#[test]
fn a_constant_or_merely_useful_feature_does_not_repeat_the_labels() {
    let features: [fn(usize) -> usize; 3] =
        [|_| 1, |row| row % 6, |row| (row % 3).max(row / 59 * 5)];
    for feature in features {
        with_code(",label=species", &|row| feature(row).to_string()).expect("no copy");
    }
}

#[test]
fn the_width_of_a_table_depends_neither_on_its_format_nor_on_the_replaced_dataset() {
    let wide = Dataset {
        name: "iris".into(),
        rows: 2,
        columns: 10,
        values: [[0.0; 10], [1.0; 10]].concat(),
    };
    let target = ReplacedDataset::of(&wide, RowKind::Features);
    for text in [
        rows("", "-1 1:1.5\n1 2:-2\n"),
        rows("", "-1 1:1.5 3:0\n1 2:-2\n"),
        rows("a,b,zero,label\n", "1.5,0,0,0\n0,-2,0,1\n"),
    ] {
        let options = options("");
        let table = Table::parse(&text, &options, &target).expect("a table");
        let mut bytes = Vec::new();
        let (csv, _) = table.fit(&target, &options).expect("it fits");
        csv.write(&mut bytes).expect("a vector");
        assert_eq!(String::from_utf8_lossy(&bytes), same(), "{text}");
    }
}

#[test]
fn a_constant_column_is_standardised_to_zero_whatever_its_value() {
    for constant in ["100", "14.62", "0.1", "-3.3e-7", "1e100"] {
        let pair = format!("{constant},1,0\n{constant},-1,1\n");
        let text = "dose,a,label\n".to_owned() + &pair.repeat(37);
        let (csv, _) = fitted(",standardise=yes,keep=a", &text).expect("a table");
        let expected = "x1,x2,label\n".to_owned() + &"0,1,0\n0,-1,1\n".repeat(37);
        assert_eq!(csv, expected, "{constant}");
    }
}

#[test]
fn an_error_names_the_location_and_the_allowed_values() {
    let good = "1,2,0\n1,2,1\n".repeat(4);
    for (option, text, says) in [
        ("", String::new(), "there are no rows"),
        ("", "a,b,label\n".into(), "there are no rows"),
        (
            "",
            "a,b,label\n".to_owned() + &good + "1,two,1\n",
            "line 10, column 2 (b): `two` is not a number",
        ),
        (
            "",
            good.clone() + "\n1,,1\n",
            "missing values in column 2 (1, first on line 10)",
        ),
        ("", good.clone() + "1,inf,1\n", "`inf` is not between"),
        ("", good.clone() + "1,1e300,1\n", "`1e300` is not between"),
        (
            "",
            good.clone() + "1,2\n",
            "line 9: expected 3 columns, found 2",
        ),
        ("", good.clone() + "5,7,\n", "column 3 (1, first on line 9)"),
        (
            "",
            "a,b,label\n".to_owned() + &good + "5,7,NA\n",
            "column `label` (1, first on line 10)",
        ),
        (
            "",
            "label,b,label\n".to_owned() + &good,
            "two columns are named `label`",
        ),
        (
            "",
            "1,2,0\n".repeat(8),
            "expected 2 to 3 classes, found 1 in column 3 (`0`)",
        ),
        (
            "",
            rows("", "1,2,a\n1,2,b\n1,2,c\n1,2,d\n"),
            "found 4 in column 3",
        ),
        (
            "",
            rows("", "1,2,a\n1,2,b\n1,2,A\n"),
            "`A` and `a` could be one class or two",
        ),
        ("", "1 1:2\n0 0:1\n".into(), "zero_based=False"),
        (
            "",
            "1 1:2\n# 1:5e100\n0 1:1 3:-41e99\n".into(),
            "line 3, index 3: `-4.1e100` is not between",
        ),
        (
            "",
            "1 999999999:2\n0 1:1\n".into(),
            "the limit is 200000000 numbers",
        ),
        (
            "",
            "1,2,0\n1,2,1\n".into(),
            "2 rows of 2 numbers; at least 8 rows of 2",
        ),
        (
            ",label=speces",
            "a,b,species\n".to_owned() + &good,
            "there is no column `speces`",
        ),
        (
            ",label=4",
            good.clone(),
            "there is no column `4`; `label=COLUMN` takes one of 1, 2, 3",
        ),
        (
            ",header=no",
            "a,b,c\n".to_owned() + &good,
            "line 1 has text in numeric columns 1 (`a`",
        ),
        (",label=1", "0 1:2\n1 1:3\n".into(), "labels come first"),
    ] {
        let refused = fitted(option, &text).expect_err(&text);
        assert!(refused.contains(says), "{option} {text}: {refused}");
    }
}

#[test]
fn images_keep_their_shape_and_are_brought_to_one_scale() {
    let image = |option: &str, rows: &str| fit_as(RowKind::Images, option, &rows.repeat(4));
    let refused = |rows: &str, says: &str| {
        let problem = image("", rows).expect_err(says);
        assert!(problem.contains(says), "{problem}");
    };
    refused("1,2,3,0\n1,2,3,1\n", "`iris` holds images");
    refused("1,200,0\n0,2,1\n", "`white=VALUE`");
    refused("1,0.3,0\n0,-2,1\n", "range from -2 to 1");
    let (same, said) = image("", "8,16,0\n0,4,1\n").expect("images");
    assert!(!said.contains("rescaled"), "{said}");
    for (option, rows) in [
        ("", "0.5,1,0\n0,0.25,1\n"),
        (",white=100", "50,100,0\n0,25,1\n"),
    ] {
        let (scaled, said) = image(option, rows).expect("images");
        assert_eq!(scaled, same);
        assert!(said.contains("to 0–16"), "{said}");
    }
}

#[test]
fn all_three_colours_of_a_photograph_are_pixels() {
    let text = rows("r,g,b\n", "1,0.5,0.25\n0,0.25,0.75\n");
    let (csv, _) = fit_as(RowKind::Colours, "", &text).expect("pixels");
    assert_eq!(csv, rows("x1,x2,x3\n", "16,8,4\n0,4,12\n"));
}

#[test]
fn the_suggested_argument_reads_the_table() {
    let text = rows(
        "a,town,class\n",
        "1,x,\"<5, low\"\n2,y,b\n?,y,b\n3,x,c\n4,y,d\n",
    );
    let refused = fitted(",keep=a,keep=town", &text).expect_err("three obstacles");
    let options =
        r",keep=a,keep=town,missing=drop,class=<5\, low,class=b,class=c,categories=one-hot";
    let suggestion = format!("--data 'iris=mine.csv{options}'");
    assert!(refused.ends_with(&suggestion), "{refused}");
    let (csv, _) = fitted(options, &text).expect("the second try");
    assert_eq!(csv, rows("x1,x2,label\n", "1,0,0\n2,1,1\n3,0,2\n"));
}

#[test]
fn an_ambiguous_file_gets_choices_instead_of_a_guess() {
    let row = |row: usize| {
        format!(
            "{row}.5,{},{},{}.25\n",
            ["no", "yes"][row % 2],
            ["a", "b"][row / 2 % 2],
            7 * row
        )
    };
    let lapsed = "age,lapsed,plan,income\n".to_owned() + &(0..40).map(row).collect::<String>();
    for (text, choices) in [
        (lapsed, ["label=lapsed", "label=plan"]),
        (
            rows("a,b,label\n", "\"19,000\",1,0\n\"2,500\",3,1\n"),
            ["decimal=comma", "thousands=comma"],
        ),
        (
            rows("a,b,label\n", "\"$19,000\",1,0\n$500,3,1\n"),
            ["thousands=comma", "thousands=point"],
        ),
    ] {
        let refused = fitted("", &text).expect_err("ambiguous");
        let offered = refused
            .split("--data iris=mine.csv,")
            .skip(1)
            .map(str::trim);
        assert_eq!(offered.collect::<Vec<_>>(), choices, "{refused}");
    }
}

#[test]
fn the_table_does_not_depend_on_how_a_column_is_written() {
    let read =
        |option: &str, head: &str, body: &str| fitted(option, &rows(head, body)).expect(body).0;
    let (head, plain) = ("a,b,label\n", "19000.5,0,0\n500,1,1\n");
    for (option, body) in [
        (",categories=one-hot", "19000.5,no,0\n500,yes,1\n"),
        (",thousands=comma", "\"$19,000.50\",0,0\n$500,1,1\n"),
        (",thousands=point", "\"19.000,5 €\",0,0\n500 €,1,1\n"),
    ] {
        assert_eq!(read(option, head, body), read("", head, plain));
    }
    let (words, codes) = (
        "7,a,0\n5,b,1\n6,c,1\n4,a,1\n",
        "7,1,0\n5,2,1\n6,3,1\n4,1,1\n",
    );
    let arff =
        "@relation r\n@attribute a numeric\n@attribute b {1,2,3}\n@attribute label {0,1}\n@data\n";
    let expected = read(",categories=one-hot", head, words);
    assert_eq!(read(",categories=one-hot", arff, codes), expected);
    assert_eq!(read(",categorical=b", head, codes), expected);
    let refused = fitted("", &rows(arff, codes)).expect_err("nominal");
    assert!(refused.ends_with(",categories=one-hot"), "{refused}");
    assert_eq!(read(",keep=b", arff, codes), read("", head, codes));
}

#[test]
fn one_class_can_be_set_against_the_rest() {
    let text = rows("a,b,label\n", "1,2,x\n3,4,y\n5,6,z\n7,8,w\n");
    let (csv, _) = fitted(",positive=y,keep=a,keep=b", &text).expect("two classes");
    assert_eq!(csv, rows("x1,x2,label\n", "1,2,0\n3,4,1\n5,6,0\n7,8,0\n"));
    assert!(
        fitted(",positive=v", &text)
            .expect_err("absent")
            .contains("has no class `v`")
    );
}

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

/// Mutates texts at random, and checks that nothing panics and that accepted input is well-formed.
fn damaged(inputs: u32, valid: &[String], read: impl Fn(&str) -> Result<(String, String), String>) {
    const PIECES: [&str; 18] = [
        ",", "\n", "\r\n", "label", "\"", " ", ":", "1:", "-", "1e999", "nan", "0", "7", ";", "\t",
        "\u{0}", "é", "#",
    ];
    let mut state = 1_u64;
    let mut draw = |below: usize| {
        state = state
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1);
        (state >> 33) as usize % below
    };
    let (mut taken, mut refused) = (0, 0);
    for _ in 0..inputs {
        let mut text: Vec<char> = valid[draw(valid.len())].chars().collect();
        for _ in 0..=draw(3) {
            let start = draw(text.len() + 1);
            let end = (start + draw(3)).min(text.len());
            text.splice(start..end, PIECES[draw(PIECES.len())].chars());
        }
        let text: String = text.into_iter().collect();
        match read(&text) {
            Ok((form, _)) => {
                assert_eq!(read(&form).map(|(text, _)| text), Ok(form), "{text}");
                taken += 1;
            }
            Err(problem) => {
                assert!(!problem.is_empty());
                refused += 1;
            }
        }
    }
    assert!(
        taken > inputs / 100 && refused > inputs / 100,
        "{taken} {refused}"
    );
}

fn damaged_tables(inputs: u32) {
    let valid = [
        rows("a,b,label\n", "1,2,0\n3,4.5,1\n5,6,2\n"),
        rows("a;b;kind\n", "1;2,5;no\n3;4,5;yes\n"),
        rows("", "0 1:2 2:3\n1 1:4\n2 2:5\n"),
    ];
    damaged(inputs, &valid, |text| fitted("", text));
}

#[test]
fn ten_thousand_damaged_tables() {
    damaged_tables(10_000);
}

#[test]
#[ignore = "slow"]
fn a_million_damaged_tables() {
    damaged_tables(1_000_000);
}

#[test]
fn ten_thousand_damaged_texts() {
    let texts = "a,to be or\nb,not to be\na,that is the\nb,the question is\n".repeat(2);
    let rows = (0..8).map(|text| format!("{text},0,1,{}\n{text},1,2,{}\n", text % 2, text % 2));
    let rows = rows.collect::<Vec<_>>().concat();
    let valid = [
        format!("label,text\n{texts}"),
        format!("document,term,count,class\n{rows}"),
    ];
    damaged(10_000, &valid, |text| parse_texts(text, &options("")));
}

#[test]
fn ratings_keep_their_four_columns_and_other_layouts_are_refused() {
    let fit = |text: &str| fit_as(RowKind::Ratings, "", text);
    let body = "7,1,4.5,881250949\n7,2,1,891717742\n";
    for header in ["", "userId,movieId,rating,timestamp\n"] {
        let (csv, _) = fit(&rows(header, body)).expect("ratings");
        assert_eq!(csv, rows("x1,x2,x3,x4\n", body));
    }
    for other in [
        "7,1,4\n7,2,1\n",
        "7,1,881250949,4\n7,2,891717742,1\n",
        "ann,1,4,5\nbob,2,1,6\n",
        "7,1.5,4,5\n7,2,1,6\n",
    ] {
        let refused = fit(&rows("", other)).expect_err(other);
        assert!(refused.contains("user, item, rating"), "{refused}");
    }
}

#[test]
fn an_absent_dataset_can_be_replaced() {
    let folder = tempdir().expect("a folder");
    let shipped = concat!(env!("CARGO_MANIFEST_DIR"), "/../../datasets");
    let path = folder.path().join("mine.csv");
    let convert = |name: &str, text: &str| {
        let home = folder.path().join(name);
        fs::create_dir_all(&home).expect("a folder");
        fs::copy(
            format!("{shipped}/{name}/meta.toml"),
            home.join("meta.toml"),
        )
        .expect("copied");
        fs::write(&path, text).expect("written");
        let given = DataArgument::parse(&format!("{name}={}", path.display())).expect("valid");
        super::convert(&Datasets::new(folder.path()), &given).map(|(_, summary)| summary)
    };

    let two_classes = rows("a,b,label\n", "1.5,0,-1\n0,-2,1\n");
    let summary = convert("rcv1-sample", &two_classes).expect("two classes");
    assert!(summary.contains("classes `-1` (0), `1`"), "{summary}");
    assert!(convert("rcv1-sample", &(two_classes.clone() + "1,1,2\n")).is_err());
    let ratings = convert("movielens-100k", &rows("", "7,1,4,50\n7,2,1,60\n"));
    assert_eq!(ratings.as_deref(), Ok("8 rows of 4 numbers"));
    for name in ["mnist", "mnist-10k"] {
        let refused = convert(name, &two_classes).expect_err("too small");
        assert!(refused.contains("rows of 784 numbers"), "{refused}");
    }
}
