//! Tests of how users' files are read and converted.

mod damaged;
mod labels;
mod messages;
mod replaced;
mod tables;
mod texts;

use harness_core::Dataset;

use super::given::{DataArgument, Options};
use super::replaced::{ReplacedDataset, RowKind};
use super::table::Table;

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
