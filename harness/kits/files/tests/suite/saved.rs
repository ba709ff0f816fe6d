//! A table saved in random ordinary ways has the same content, or is refused.

use std::fmt::Write as _;

use kit_files::Options;
use kit_files::table::Table;
use kit_files::text::decode;
use proptest::prelude::*;
use proptest::test_runner::{RngAlgorithm, TestRng, TestRunner};

/// Two numbers in hundredths, and one of two classes.
type Row = (i32, i32, bool);

/// The conventions with which a program saves a table.
#[derive(Clone, Debug)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "each is a choice of its own, which programs make in all combinations"
)]
struct Form {
    separator: &'static str,
    has_decimal_commas: bool,
    has_names: bool,
    row_numbers: Option<usize>,
    has_quotes: bool,
    end: &'static str,
    above: &'static str,
    below: usize,
    is_utf16: bool,
}

fn form() -> impl Strategy<Value = Form> {
    let layout = (
        prop::sample::select(vec![",", ";", "\t", "|", "  ", " , "]),
        any::<bool>(),
        any::<bool>(),
        prop::option::of(0..2_usize),
        any::<bool>(),
    );
    let around = (
        prop::sample::select(vec!["\n", "\r\n", "\r"]),
        prop::sample::select(vec!["", "\n", "# a remark\n", "Measured: May\n"]),
        0..3_usize,
        any::<bool>(),
    );
    (layout, around).prop_map(|((separator, comma, names, numbers, quotes), around)| {
        let (end, above, below, is_utf16) = around;
        Form {
            separator,
            has_decimal_commas: comma && separator != " , ",
            has_names: names,
            row_numbers: numbers.filter(|_| names),
            has_quotes: quotes || comma && separator == ",",
            end,
            above,
            below,
            is_utf16,
        }
    })
}

fn saved(rows: &[Row], form: &Form) -> Vec<u8> {
    let Form { separator, end, .. } = form;
    let quoted = |cell: String| {
        if form.has_quotes {
            format!("\"{cell}\"")
        } else {
            cell
        }
    };
    let mut text = form.above.replace('\n', end);
    let mut line = |cells: Vec<String>| {
        let cells: Vec<String> = cells.into_iter().map(quoted).collect();
        text += &(cells.join(separator) + end);
    };
    if form.has_names {
        let names = ["width", "price", "kind"].map(str::to_owned).to_vec();
        // With spaces as separators, an empty name disappears.
        let first = form
            .row_numbers
            .filter(|_| *separator != "  " || form.has_quotes);
        line(
            first
                .map(|_| String::new())
                .into_iter()
                .chain(names)
                .collect(),
        );
    }
    for (index, (a, b, class)) in rows.iter().enumerate() {
        let number = |value: &i32| {
            let mut cell = String::new();
            write!(cell, "{:.2}", f64::from(*value) / 100.0).expect("a string");
            if form.has_decimal_commas {
                cell.replace('.', ",")
            } else {
                cell
            }
        };
        let class = if *class { "kept" } else { "sold" };
        let cells = [number(a), number(b), class.to_owned()];
        let first = form.row_numbers.map(|from| (index + from).to_string());
        line(first.into_iter().chain(cells).collect());
    }
    text += &end.repeat(form.below);
    if form.is_utf16 {
        let bytes = text.encode_utf16().flat_map(u16::to_le_bytes);
        return [0xff, 0xfe].into_iter().chain(bytes).collect();
    }
    text.into_bytes()
}

fn is_read_again(rows: &[Row], form: &Form) -> Result<(), TestCaseError> {
    let bytes = saved(rows, form);
    let text = decode(&bytes, &Options::default()).expect("a text").text;
    let table = match Table::read(&text, &Options::default()) {
        Ok(table) => table,
        Err(problem) => {
            // By chance, the first row may look like a header, the last like a total, or a title like an R header
            // above row numbers.
            let doubts = ["the sum or", "could be a header", "too few names"];
            let is_doubt = doubts.iter().any(|doubt| problem.contains(doubt));
            prop_assert!(is_doubt, "{problem}\n{text}");
            return Ok(());
        }
    };
    prop_assert_eq!(table.columns.len(), 3, "{}", text);
    let columns: [fn(&Row) -> i32; 2] = [|row| row.0, |row| row.1];
    for (column, value) in columns.into_iter().enumerate() {
        let expected = rows.iter().map(|row| f64::from(value(row)) / 100.0);
        let expected: Vec<f64> = expected.collect();
        prop_assert_eq!(table.numbers(column), Ok(&expected[..]), "{}", text);
    }
    Ok(())
}

#[test]
fn saving_changes_nothing() {
    let config = ProptestConfig {
        failure_persistence: None,
        ..ProptestConfig::with_cases(4000)
    };
    let rng = TestRng::deterministic_rng(RngAlgorithm::ChaCha);
    let rows = prop::collection::vec((-9999..9999_i32, 1..9999_i32, any::<bool>()), 8..20);
    TestRunner::new_with_rng(config, rng)
        .run(&(rows, form()), |(rows, form)| is_read_again(&rows, &form))
        .expect("the same table");
}
