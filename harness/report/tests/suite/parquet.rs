//! The tables for other tools.

use std::fs::{self, File};
use std::path::Path;

use harness_core::run::{Curve, RunTable};
use harness_formats::runs::{CELLS_FILE, VALUES_FILE};
use harness_report::{PaperReport, ParquetTable, parquet_as_csv, write_runs_parquet};
use harness_testkit::tempfile::tempdir;
use polars_arrow::datatypes::ArrowDataType;
use polars_parquet::read::{infer_schema, read_metadata};

use crate::synthetic::{SIZE, paper, runs};

/// A column of a file, as text.
fn column(file: &Path, name: &str) -> Vec<String> {
    let text = parquet_as_csv(&fs::read(file).expect("the file")).expect("a table");
    let mut reader = csv::Reader::from_reader(text.as_bytes());
    let names = reader.headers().expect("names");
    let index = names.iter().position(|other| other == name);
    let index = index.expect("a column");
    let rows = reader.records().map(|row| row.expect("a row"));
    rows.map(|row| row[index].to_owned()).collect()
}

#[test]
fn holds_every_number_in_the_order_of_the_runs() {
    let table = RunTable::new(runs(&paper()));
    let folder = tempdir().expect("a folder");
    write_runs_parquet(folder.path(), &table, &paper(), &PaperReport, SIZE).expect("written");
    let cells = folder.path().join(CELLS_FILE);
    let ids: Vec<String> = table
        .runs()
        .iter()
        .map(|run| run.cell.id().to_string())
        .collect();
    assert_eq!(column(&cells, "cell"), ids);
    let metadata = read_metadata(&mut File::open(&cells).expect("the file")).expect("metadata");
    let schema = infer_schema(&metadata).expect("types");
    let types = |name: &str| schema.get(name).expect("a column").dtype.clone();
    assert_eq!(types("axis.batch"), ArrowDataType::Int64);
    assert_eq!(types("axis.method"), ArrowDataType::Utf8View);
    assert_eq!(types("step"), ArrowDataType::UInt64);
    let ends = column(&cells, "step");
    assert_eq!(ends.iter().filter(|step| !step.is_empty()).count(), 8);

    assert_eq!(numbers(folder.path()), recorded(&table));
}

/// The bits of all numbers, in the order of a file.
fn numbers(folder: &Path) -> Vec<u64> {
    let values = column(&folder.join(VALUES_FILE), "value");
    let numbers = values.iter().map(|value| value.parse::<f64>());
    numbers
        .map(|number| number.expect("a number").to_bits())
        .collect()
}

/// The same, in the order of a table.
fn recorded(table: &RunTable) -> Vec<u64> {
    table
        .runs()
        .iter()
        .flat_map(|run| {
            let scalars = run.records.scalars.values().copied();
            let curves = run.records.curves.values();
            scalars.chain(curves.flat_map(|curve| curve.values.clone()))
        })
        .map(f64::to_bits)
        .collect()
}

#[test]
fn what_is_written_part_by_part_is_whole() {
    let mut runs = runs(&paper());
    for (run, start) in runs.iter_mut().zip(0_u64..) {
        let steps: Vec<u64> = (0..2_000).collect();
        let values = steps.iter().map(|step| (start * 2_000 + step) as f64);
        let values = values.collect();
        let curve = Curve { steps, values };
        run.records.curves.insert("long".into(), curve);
    }
    let table = RunTable::new(runs);
    let folder = tempdir().expect("a folder");
    write_runs_parquet(folder.path(), &table, &paper(), &PaperReport, SIZE).expect("written");
    let cells = column(&folder.path().join(CELLS_FILE), "cell");
    assert_eq!(cells.len(), table.runs().len());
    assert_eq!(numbers(folder.path()), recorded(&table));
}

#[test]
fn same_runs_give_the_same_bytes() {
    let mut turned = runs(&paper());
    turned.reverse();
    let folders = [runs(&paper()), turned].map(|runs| {
        let folder = tempdir().expect("a folder");
        write_runs_parquet(
            folder.path(),
            &RunTable::new(runs),
            &paper(),
            &PaperReport,
            SIZE,
        )
        .expect("written");
        folder
    });
    for name in [CELLS_FILE, VALUES_FILE] {
        let [a, b] = [0, 1].map(|i: usize| fs::read(folders[i].path().join(name)).expect("read"));
        assert!(a == b, "{name} differs");
    }
}

/// The files were written by polars and pandas, with zstd and gzip compression.
#[test]
fn a_table_of_the_users_own_becomes_text() {
    let polars = include_bytes!("own/polars.parquet").as_slice();
    let pandas = include_bytes!("own/pandas.parquet").as_slice();
    for (bytes, more) in [(polars, 0), (pandas, 2)] {
        let text = parquet_as_csv(bytes).expect("read");
        let mut reader = csv::Reader::from_reader(text.as_bytes());
        let names = ["x0", "wide", "whole", "label", "small", "so"];
        assert_eq!(reader.headers().expect("names"), names[..4 + more].to_vec());
        let rows: Vec<Vec<String>> = reader
            .deserialize()
            .map(|row| row.expect("a row"))
            .collect();
        let least = i64::MIN.to_string();
        assert_eq!(rows[0][2..4], [least, "a,b".to_owned()]);
        assert_eq!(rows[1][2..4], ["0", "\""]);
        assert_eq!(rows[2][2..4], ["1234", "ü"]);
        let wide: Vec<f64> = rows
            .iter()
            .map(|row| row[1].parse().expect("a number"))
            .collect();
        assert_eq!(wide, [1e300, 0.1 + 0.2, 5e-324]);
        let narrow: Vec<&str> = rows.iter().map(|row| row[0].as_str()).collect();
        assert_eq!(narrow, ["0.1", "", "-2"]);
        if more > 0 {
            let last: Vec<&[String]> = rows.iter().map(|row| &row[4..]).collect();
            assert_eq!(last, [["1", "true"], ["2", "false"], ["3", "true"]]);
        }
        for end in (0..bytes.len()).step_by(7) {
            assert!(parquet_as_csv(&bytes[..end]).is_err(), "{end} bytes");
        }
    }
}

#[test]
fn a_column_of_decimals_is_refused_by_name() {
    let refused = parquet_as_csv(include_bytes!("own/decimal.parquet")).expect_err("decimals");
    assert!(
        refused.starts_with("column `a` is of type Decimal"),
        "{refused}"
    );
}

/// pyarrow wrote a timestamp, a struct, 16-bit floats and booleans.
#[test]
fn columns_of_other_types_do_not_hide_the_rest() {
    let mut table = ParquetTable::open(include_bytes!("own/types.parquet")).expect("a footer");
    assert_eq!(table.rows(), 2);
    let columns = [0, 1, 2, 3].map(|index| {
        let mut cells = Vec::new();
        let read = table.read_column(index, &mut |value| cells.push(format!("{value:?}")));
        read.map_or_else(|problem| problem, |()| cells.concat())
    });
    assert_eq!(columns[..2], ["is of type Timestamp", "is of type Struct"]);
    assert_eq!(
        columns[2..],
        [r#"Text("0.5")Text("-2")"#, r#"Text("true")Text("")"#]
    );
    let refused = ParquetTable::open(include_bytes!("own/lz4.parquet")).expect_err("LZ4");
    assert!(refused.starts_with("is compressed with LZ4"), "{refused}");
}
