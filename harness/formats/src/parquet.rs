//! Parquet files, written from data frames group by group.

use std::collections::BTreeMap;
use std::error::Error;

use polars::prelude::{CompatLevel, DataFrame, PolarsResult};
use polars_arrow::array::{ArrayRef, DictionaryArray, PrimitiveArray, Utf8ViewArray};
use polars_arrow::record_batch::RecordBatch;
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
            let rows = batch.len();
            let (schema, mut columns) = batch.into_schema_and_arrays();
            let encodings = columns
                .iter_mut()
                .map(|column| prepare(column).map(|encoding| vec![encoding]))
                .collect::<PolarsResult<_>>()?;

            let batch = RecordBatch::try_new(rows, schema, columns)?;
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

/// Replaces a column of text by a dictionary, and returns the column's encoding.
///
/// polars could find the repeated values itself, but it is compiled without optimisation.
fn prepare(column: &mut ArrayRef) -> PolarsResult<Encoding> {
    let Some(texts) = column.as_any().downcast_ref::<Utf8ViewArray>() else {
        return Ok(Encoding::Plain);
    };

    let mut distinct = Vec::new();
    let mut known = BTreeMap::new();
    let mut previous = None;
    let keys = texts.iter().map(|text| {
        let text = text?;
        // Most texts repeat the previous row's, which saves the search.
        if previous.is_none_or(|key: u32| distinct[key as usize] != text) {
            previous = Some(*known.entry(text).or_insert_with(|| {
                distinct.push(text);
                distinct.len() as u32 - 1
            }));
        }
        previous
    });

    let keys: PrimitiveArray<u32> = keys.collect();
    let distinct = Utf8ViewArray::from_slice_values(distinct);
    let is_ordered = false;
    *column = DictionaryArray::try_from_keys(keys, distinct.boxed(), is_ordered)?.boxed();
    Ok(Encoding::RleDictionary)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dictionary_keeps_every_text_and_null() {
        let [a, b, empty] = [Some("a"), Some("a text of over twelve bytes"), Some("")];
        let mixed = vec![None, a, a, None, a, b, empty, a, b, b];
        for (texts, distinct) in [(mixed, 3), (vec![None; 2], 0)] {
            let mut column = Utf8ViewArray::from_slice(&texts).boxed();
            assert_eq!(prepare(&mut column).ok(), Some(Encoding::RleDictionary));

            let dictionary: &DictionaryArray<u32> = column.as_any().downcast_ref().expect("keys");
            let values = dictionary.values().as_any();
            let values: &Utf8ViewArray = values.downcast_ref().expect("texts");
            let keys = dictionary.keys_iter();
            let found: Vec<_> = keys.map(|key| Some(values.value(key?))).collect();
            assert_eq!((found, values.len()), (texts, distinct));
        }
    }
}
