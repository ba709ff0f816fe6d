//! Parquet files, written from data frames group by group.

use std::error::Error;

use polars::prelude::{CompatLevel, DataFrame};
use polars_parquet::write::{
    CompressionOptions, FileWriter, StatisticsOptions, Version, WriteOptions, get_dtype_encoding,
    row_group_iter,
};

use crate::error::ReportError;

/// Encodes a table that comes in parts. The first part defines the columns.
pub fn write(parts: impl IntoIterator<Item = DataFrame>) -> Result<Vec<u8>, ReportError> {
    encode(parts.into_iter()).map_err(|error| ReportError::Table(error.to_string()))
}

fn encode(parts: impl Iterator<Item = DataFrame>) -> Result<Vec<u8>, Box<dyn Error>> {
    let options = WriteOptions {
        statistics: StatisticsOptions::default(),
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
            let kinds = batch.schema().iter_values().map(|column| &column.dtype);
            let encodings = kinds.map(get_dtype_encoding).collect();
            let fields = file.parquet_schema().fields().to_vec();
            let rows = batch.len() as u64;
            file.write(rows, row_group_iter(batch, encodings, fields, options))?;
        }
    }
    file.end(None)?;
    Ok(file.into_inner())
}
