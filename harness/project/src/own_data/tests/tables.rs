//! Tests of how tables are read and converted.

use harness_core::Dataset;

use super::{fitted, options, rows, same};
use crate::own_data::replaced::ReplacedDataset;
use crate::own_data::replaced::RowKind;
use crate::own_data::table::Table;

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
