//! Tests of labels, and of features that repeat them.

use super::{fitted, rows, shipped};
use crate::own_data::given::DataArgument;
use crate::own_data::replaced::ReplacedDataset;
use crate::own_data::replaced::RowKind;
use crate::own_data::table::Table;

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
    let cached = format!(
        "iris=runs/{}/data-0/iris/table.csv",
        crate::own_data::VARIANTS
    );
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
