//! Reads a user's Parquet table, column by column.

use std::error::Error;
use std::io::Cursor;

use harness_core::user_file::LARGEST;
use polars_arrow::array::{Array, PrimitiveArray, Utf8ViewArray, get_display};
use polars_arrow::datatypes::{ArrowDataType, Field};
use polars_arrow::types::NativeType;
use polars_parquet::parquet::compression::Compression;
use polars_parquet::read::{
    BasicDecompressor, ColumnChunkMetadata, FileMetadata, PageReader, column_iter_to_arrays,
    infer_schema, read_metadata,
};
use serde_json::Value;

/// The maximum number of cells that [`parquet_as_csv`] converts; the same as for text tables.
const MAX_CELLS: usize = 200_000_000;

/// One value of a Parquet column.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum ParquetValue<'a> {
    /// A number that 64-bit floats hold exactly.
    Number(f64),
    /// Any other value, as CSV would have it. A missing value is empty.
    Text(&'a str),
}

/// A Parquet file whose footer has been read.
#[derive(Debug)]
pub struct ParquetTable<'a> {
    bytes: &'a [u8],
    metadata: FileMetadata,
    fields: Vec<Field>,
    /// The remaining budget for decoded text, in bytes. Dictionaries can expand without bound.
    text_budget: u64,
}

impl<'a> ParquetTable<'a> {
    /// Reads the footer, without decompressing any data.
    ///
    /// # Errors
    /// A damaged file, an unsupported compression, or more than 2 GiB of uncompressed data.
    pub fn open(bytes: &'a [u8]) -> Result<Self, String> {
        let damaged = |error: &dyn Error| format!("is a damaged Parquet file: {error}");
        let metadata = read_metadata(&mut Cursor::new(bytes)).map_err(|error| damaged(&error))?;
        let schema = infer_schema(&metadata).map_err(|error| damaged(&error))?;

        let mut fields: Vec<Field> = schema.iter_values().cloned().collect();
        for field in &mut fields {
            // The file stores categories as plain values.
            if let ArrowDataType::Dictionary(_, values, _) = &field.dtype {
                field.dtype = (**values).clone();
            }
        }

        let mut size = 0_u64;
        for chunk in metadata
            .row_groups
            .iter()
            .flat_map(|group| group.parquet_columns().iter())
        {
            check_compression(chunk.compression())?;
            size = size.saturating_add(chunk.uncompressed_size().unsigned_abs());
        }
        if size > LARGEST {
            return Err(too_large());
        }

        Ok(Self {
            bytes,
            metadata,
            fields,
            text_budget: LARGEST,
        })
    }

    /// Returns the number of rows.
    pub fn rows(&self) -> usize {
        let groups = self.metadata.row_groups.iter();
        groups.fold(0, |rows, group| rows.saturating_add(group.num_rows()))
    }

    /// Returns the column names. A numeric name gets the prefix `x`.
    pub fn names(&self) -> Vec<String> {
        self.fields
            .iter()
            .map(|field| match field.name.parse::<f64>() {
                Ok(_) => format!("x{}", field.name),
                Err(_) => field.name.to_string(),
            })
            .collect()
    }

    /// Returns the indices of the columns in which pandas saved a named index.
    pub fn pandas_index(&self) -> Vec<usize> {
        let mut entries = self.metadata.key_value_metadata.iter().flatten();
        let entry = entries.find(|entry| entry.key == "pandas");
        let text = entry.and_then(|entry| entry.value.as_deref());
        let pandas: Value = serde_json::from_str(text.unwrap_or_default()).unwrap_or_default();

        // A range is described by an object, and has no column.
        let levels = pandas["index_columns"].as_array().into_iter().flatten();
        levels
            .filter_map(Value::as_str)
            .filter(|name| !name.starts_with("__index_level_"))
            .filter_map(|name| {
                self.fields
                    .iter()
                    .position(|field| field.name.as_str() == name)
            })
            .collect()
    }

    /// Returns whether [`Self::read_column`] supports a column's type.
    pub fn is_readable(&self, index: usize) -> bool {
        is_supported(&self.fields[index].dtype)
    }

    /// Visits the values of one column.
    ///
    /// # Errors
    /// The reason the column cannot be read, as a phrase that follows its name.
    pub fn read_column(
        &mut self,
        index: usize,
        visit: &mut dyn FnMut(ParquetValue<'_>),
    ) -> Result<(), String> {
        let field = &self.fields[index];
        if !is_supported(&field.dtype) {
            let kind = format!("{:?}", field.dtype);
            let kind = kind.split('(').next().unwrap_or_default();
            return Err(format!("is of type {kind}"));
        }

        let damaged = |error: &dyn Error| format!("is damaged: {error}");
        for group in &self.metadata.row_groups {
            let chunk = group
                .columns_under_root_iter(&field.name)
                .and_then(|mut chunks| chunks.next())
                .filter(|chunk| chunk.num_values().try_into() == Ok(group.num_rows()))
                .ok_or("is damaged: its length differs from the table's")?;
            for array in decode(self.bytes, field, chunk).map_err(|error| damaged(&*error))? {
                if let Some(texts) = array.as_any().downcast_ref::<Utf8ViewArray>() {
                    let remaining = self.text_budget.checked_sub(texts.total_bytes_len() as u64);
                    self.text_budget = remaining.ok_or_else(too_large)?;
                }
                visit_values(array.as_ref(), visit).map_err(|error| damaged(&error))?;
            }
        }
        Ok(())
    }
}

/// Converts a Parquet file to CSV with a header. Missing values are empty, and numbers take their
/// shortest exact form.
///
/// # Errors
/// A damaged or oversized file, or a column that holds neither text nor numbers.
pub fn parquet_as_csv(bytes: &[u8]) -> Result<String, String> {
    let mut table = ParquetTable::open(bytes)?;
    let names = table.names();
    let rows = table.rows();
    if rows.saturating_mul(names.len()) > MAX_CELLS {
        return Err(format!("{rows} rows; the limit is {MAX_CELLS} numbers"));
    }

    let mut columns = Vec::new();
    for (index, name) in names.into_iter().enumerate() {
        let mut column = vec![name];
        let read = table.read_column(index, &mut |value| {
            column.push(match value {
                ParquetValue::Number(number) => number.to_string(),
                ParquetValue::Text(text) => text.to_owned(),
            });
        });
        read.map_err(|problem| format!("column `{}` {problem}", column[0]))?;
        if column.len() != rows + 1 {
            return Err("the columns have different lengths".to_owned());
        }
        columns.push(column);
    }
    write_columns(&columns).map_err(|error| error.to_string())
}

/// Encodes columns of equal length as CSV.
fn write_columns(columns: &[Vec<String>]) -> Result<String, Box<dyn Error>> {
    let mut writer = csv::Writer::from_writer(Vec::new());
    for row in 0..columns.first().map_or(0, Vec::len) {
        writer.write_record(columns.iter().map(|column| &column[row]))?;
    }
    Ok(String::from_utf8(writer.into_inner()?)?)
}

fn check_compression(compression: Compression) -> Result<(), String> {
    use Compression::{Gzip, Snappy, Uncompressed, Zstd};

    if matches!(compression, Uncompressed | Snappy | Gzip | Zstd) {
        return Ok(());
    }
    let name = format!("{compression:?}")
        .replace("Lz4Raw", "Lz4")
        .replace("Lz4", "LZ4");
    Err(format!(
        "is compressed with {name}, but only Snappy, gzip and Zstandard are supported; \
         convert it in Python with `polars.read_parquet(FILE).write_parquet(\"mine.parquet\")`"
    ))
}

fn too_large() -> String {
    let limit = LARGEST >> 30;
    format!("unpacks to more than {limit} GiB, which is the limit")
}

/// Decodes one column of one row group.
pub(crate) fn decode(
    bytes: &[u8],
    field: &Field,
    chunk: &ColumnChunkMetadata,
) -> Result<Vec<Box<dyn Array>>, Box<dyn Error>> {
    let range = chunk.byte_range();
    let bytes = bytes
        .get(range.start as usize..range.end as usize)
        .ok_or("the file is truncated")?
        .to_vec();
    let pages = PageReader::new(Cursor::new(bytes.into()), chunk, Vec::new(), usize::MAX);
    let pages = BasicDecompressor::new(pages, Vec::new());
    let kind = &chunk.descriptor().descriptor.primitive_type;
    Ok(column_iter_to_arrays(vec![pages], vec![kind], field.clone(), None)?.0)
}

fn visit_values(array: &dyn Array, visit: &mut dyn FnMut(ParquetValue<'_>)) -> std::fmt::Result {
    if let Some(texts) = array.as_any().downcast_ref::<Utf8ViewArray>() {
        let texts = texts.iter().map(Option::unwrap_or_default);
        texts.for_each(|text| visit(ParquetValue::Text(text)));
    } else if let Some(numbers) = complete::<f64>(array) {
        numbers
            .iter()
            .for_each(|number| visit(ParquetValue::Number(*number)));
    } else {
        // A 32-bit 0.1 is read as 0.1, as it would be from CSV.
        let write = get_display(array, "");
        let mut text = String::new();
        for row in 0..array.len() {
            text.clear();
            write(&mut text, row)?;
            visit(ParquetValue::Text(&text));
        }
    }
    Ok(())
}

/// Returns the values of an array of this type if none is missing.
fn complete<T: NativeType>(array: &dyn Array) -> Option<&[T]> {
    let numbers = array.as_any().downcast_ref::<PrimitiveArray<T>>()?;
    (numbers.null_count() == 0).then(|| numbers.values().as_slice())
}

/// Decimals are excluded because polars prints them without the leading zeros of the fraction.
const fn is_supported(kind: &ArrowDataType) -> bool {
    use ArrowDataType as Kind;
    matches!(kind, Kind::Boolean | Kind::Utf8View)
        || matches!(kind, Kind::Float16 | Kind::Float32 | Kind::Float64)
        || matches!(kind, Kind::Int8 | Kind::Int16 | Kind::Int32 | Kind::Int64)
        || matches!(
            kind,
            Kind::UInt8 | Kind::UInt16 | Kind::UInt32 | Kind::UInt64
        )
}
