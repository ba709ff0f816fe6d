//! Parquet files, written from data frames group by group.

use std::error::Error;

use polars::prelude::{CompatLevel, DataFrame};
use polars_arrow::datatypes::ArrowDataType;
use polars_parquet::write::{
    CompressionOptions, Encoding, FileWriter, StatisticsOptions, Version, WriteOptions,
    row_group_iter,
};

use crate::error::ReportError;

/// Encodes a table that comes in parts. The first part defines the columns.
pub fn write(parts: impl IntoIterator<Item = DataFrame>) -> Result<Vec<u8>, ReportError> {
    encode(parts.into_iter()).map_err(|error| ReportError::Table(error.to_string()))
}

fn encode(parts: impl Iterator<Item = DataFrame>) -> Result<Vec<u8>, Box<dyn Error>> {
    let options = WriteOptions {
        // polars marks a page that has a NaN as all null, and readers that trust the statistics skip its rows.
        statistics: StatisticsOptions::empty(),
        version: Version::V1,
        compression: CompressionOptions::Snappy,
        data_page_size: None,
    };

    let mut parts = parts.peekable();
    let first = parts.peek().ok_or("a table without columns")?;
    // Declare text as `large_string`: pyarrow cannot filter, sort or join `string_view`. Both are stored alike.
    let schema = first
        .columns()
        .iter()
        .map(|column| column.field().to_arrow(CompatLevel::oldest()));
    let mut file = FileWriter::try_new(Vec::new(), schema.collect(), options)?;

    for part in parts.filter(|part| part.height() > 0) {
        for batch in part.iter_chunks(CompatLevel::newest(), false) {
            let rows = batch.len();
            let encodings = batch.arrays().iter().map(|column| encoding(column.dtype()));
            let encodings = encodings.collect::<Vec<_>>().into();
            let fields = file.parquet_schema().fields().to_vec();
            file.write(
                rows as u64,
                row_group_iter(batch, encodings, fields, options),
            )?;
        }
    }
    file.end(None)?;
    Ok(file.into_inner())
}

/// Returns the encoding of a column. Only texts repeat often enough for a dictionary.
fn encoding(dtype: &ArrowDataType) -> Vec<Encoding> {
    match dtype {
        ArrowDataType::Utf8View => vec![Encoding::RleDictionary],
        _ => vec![Encoding::Plain],
    }
}
