//! `timings.json`, which holds the rounds and the processor of a timed run beside its report.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use harness_core::timing::Timings;
use harness_report::{CellRow, write_atomically};
use serde::{Deserialize, Serialize};

pub(crate) const FILE: &str = "timings.json";
const SCHEMA: u32 = 1;

#[derive(Serialize, Deserialize)]
struct Stored<T> {
    schema: u32,
    #[serde(flatten)]
    timings: T,
}

/// Writes a variant's times or, if it has none, removes those of an earlier run of the same name.
pub(crate) fn write(folder: &Path, timings: Option<&Timings>) -> Result<()> {
    let path = folder.join(FILE);
    let Some(timings) = timings else {
        return match read(folder).map(|_| fs::remove_file(&path)) {
            Ok(Err(error)) if error.kind() != ErrorKind::NotFound => {
                Err(error).with_context(|| format!("cannot remove {}", path.display()))
            }
            // A file that cannot be read as times is not ours.
            _ => Ok(()),
        };
    };

    write_atomically(&path, &file(timings)?.1)?;
    Ok(())
}

/// Returns the name and the contents of the file.
pub(crate) fn file(timings: &Timings) -> Result<(String, Vec<u8>)> {
    let schema = SCHEMA;
    let text = serde_json::to_string(&Stored { schema, timings })? + "\n";
    Ok((FILE.to_owned(), text.into_bytes()))
}

/// Reads the times of the report in a folder.
pub(crate) fn read(folder: &Path) -> Result<Timings> {
    let path = folder.join(FILE);
    let parse = || {
        let Stored::<Timings> { schema, timings } = serde_json::from_slice(&fs::read(&path)?)?;
        ensure!(
            schema == SCHEMA,
            "it has version {schema}, and this program reads version {SCHEMA}"
        );
        ensure!(timings.is_complete(), "some of its times are missing");
        Ok(timings)
    };
    parse().with_context(|| format!("cannot read {}", path.display()))
}

/// Gives the cells of a timed report the digests of their results alone, which are equal in all runs.
pub(crate) fn ignore_times(folder: &Path, slug: &str, rows: &mut [CellRow]) {
    let Ok(timings) = read(folder) else { return };
    for row in rows {
        if let Some(times) = timings.cells.get(&row.cell(slug).id().to_string()) {
            row.digest.clone_from(&times.digest);
        }
    }
}
