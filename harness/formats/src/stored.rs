//! Reads back the values that `harness_report::write_parquet` stored.

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::fs::{self, File};
use std::io::Cursor;
use std::path::Path;

use harness_core::run::{Curve, Records, Run, RunTable};
use polars_arrow::array::{Array, Float64Array, UInt64Array, Utf8ViewArray};
use polars_arrow::datatypes::ArrowDataType;
use polars_parquet::read::{infer_schema, read_metadata};

use crate::csv::AXIS_PREFIX;
use crate::outcomes::{CellRow, digest};
use crate::parquet_table::decode;
use crate::runs::{CELLS_FILE, VALUES_FILE};

/// Returns the runs of a report's cells from the Parquet tables in a folder. Returns `None` unless the
/// tables are readable and every cell's values have the digest that the report states.
pub fn read_runs(folder: &Path, slug: &str, cells: &[CellRow]) -> Option<RunTable> {
    let mut records = records(&fs::read(folder.join(VALUES_FILE)).ok()?).ok()?;
    let runs = cells.iter().map(|row| {
        let cell = row.cell(slug);
        let records = records.remove(&cell.id().to_string()).unwrap_or_default();
        (digest(&records, &row.outcome) == row.digest).then(|| Run {
            cell,
            outcome: row.outcome.clone(),
            records,
        })
    });
    runs.collect::<Option<_>>().map(RunTable::new)
}

/// Returns the axes that the table of cells in a folder holds as floats; `None` if it is unreadable.
pub fn read_real_axes(folder: &Path) -> Option<BTreeSet<String>> {
    let metadata = read_metadata(&mut File::open(folder.join(CELLS_FILE)).ok()?).ok()?;
    let schema = infer_schema(&metadata).ok()?;
    let floats = schema
        .iter_values()
        .filter(|field| field.dtype == ArrowDataType::Float64);
    let axes = floats.filter_map(|field| field.name.strip_prefix(AXIS_PREFIX));
    Some(axes.map(str::to_owned).collect())
}

/// Decodes a table of values into each cell's records, by cell id.
fn records(bytes: &[u8]) -> Result<BTreeMap<String, Records>, Box<dyn Error>> {
    let metadata = read_metadata(&mut Cursor::new(bytes))?;
    let schema = infer_schema(&metadata)?;

    let mut all: BTreeMap<String, Records> = BTreeMap::new();
    for group in &metadata.row_groups {
        let column = |name: &str| {
            let (field, chunk) = schema
                .iter_values()
                .zip(group.parquet_columns())
                .find(|(field, _)| field.name == name)
                .ok_or("missing column")?;
            decode(bytes, field, chunk)
        };
        let cells = column("cell")?;
        let metrics = column("metric")?;
        let steps = column("step")?;
        let values = column("value")?;

        let cells = typed::<Utf8ViewArray>(&cells).flat_map(Utf8ViewArray::values_iter);
        let metrics = typed::<Utf8ViewArray>(&metrics).flat_map(Utf8ViewArray::values_iter);
        let steps = typed::<UInt64Array>(&steps).flat_map(UInt64Array::iter);
        let values = typed::<Float64Array>(&values).flat_map(Float64Array::values_iter);

        for ((cell, metric), (step, value)) in cells.zip(metrics).zip(steps.zip(values)) {
            let records = all.entry(cell.to_owned()).or_default();
            let Some(step) = step else {
                records.scalars.insert(metric.to_owned(), *value);
                continue;
            };
            let curve: &mut Curve = records.curves.entry(metric.to_owned()).or_default();
            curve.steps.push(*step);
            curve.values.push(*value);
        }
    }
    Ok(all)
}

/// Skips arrays of another type, whose cells then fail the comparison of digests.
fn typed<T: 'static>(arrays: &[Box<dyn Array>]) -> impl Iterator<Item = &T> {
    arrays
        .iter()
        .filter_map(|array| array.as_any().downcast_ref())
}
