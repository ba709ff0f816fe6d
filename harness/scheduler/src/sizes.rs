//! Checks that a dataset's files can hold the shape in its `meta.toml`, because readers allocate
//! the entire table up front.
//!
//! This is separate from [`datasets`](crate::datasets), whose sources are part of every cache key.
//! A dataset rejected here is never read by a cell, so the check cannot affect results.

use std::fs;
use std::path::Path;

use harness_core::dataset::DatasetError;
use walkdir::WalkDir;

use crate::datasets::{DataFile, Datasets, Format, Meta};

/// Tables of up to this many values are always accepted. For a small corrupt file, the digest check
/// gives a better error.
const ALWAYS_ACCEPTED: u64 = 1 << 24;

impl Datasets {
    /// The `source` of a dataset that the user supplied as a replacement.
    pub const OWN: &str = "--data";

    /// Returns the description of an optional dataset whose files are not all present.
    pub fn absent(&self, name: &str) -> Option<Meta> {
        let meta = self.meta(name).ok()?;
        let folder = self.directory().join(name);
        let mut paths = meta.files.iter().map(|file| folder.join(&file.path));
        (meta.optional && !paths.all(|path| path.exists())).then_some(meta)
    }

    /// Rejects a dataset whose files are too small for its declared shape. [`Datasets::load`]
    /// reports all other problems.
    ///
    /// # Errors
    /// Fails with the `meta.toml` and the offending keys.
    pub fn check_size(&self, name: &str) -> Result<(), DatasetError> {
        match self.meta(name) {
            Ok(meta) => check_size(&meta, &self.directory().join(name)),
            Err(_) => Ok(()),
        }
    }

    /// Describes the shapes of those of `names` that the user replaced with `--data`, or returns an
    /// empty string. Duration estimates are kept separately for each description.
    pub(crate) fn user_data_sizes(&self, names: &[&str]) -> String {
        names
            .iter()
            .filter_map(|name| self.meta(name).ok())
            .filter(|meta| meta.source == Self::OWN)
            .map(|meta| format!("{} {}x{} ", meta.name, meta.rows(), meta.columns()))
            .collect::<Vec<_>>()
            .concat()
    }
}

/// Like [`Datasets::check_size`], for files in `folder`.
pub(crate) fn check_size(meta: &Meta, folder: &Path) -> Result<(), DatasetError> {
    for file in &meta.files {
        let (rows, columns) = (file.rows as u64, file.columns as u64);
        let numbers = rows.checked_mul(columns);
        let capacity = length(&folder.join(&file.path)).saturating_mul(max_values_per_byte(file));
        if numbers.is_none_or(|numbers| numbers > capacity.max(ALWAYS_ACCEPTED)) {
            let name = meta.name.clone();
            let path = &file.path;
            let message = format!(
                "`{name}/meta.toml`: `rows = {rows}` and `columns = {columns}` are more numbers than \
                 `{path}` can hold"
            );
            return Err(DatasetError::Damaged { name, message });
        }
    }
    Ok(())
}

/// Returns an upper bound on the number of values per byte of a file.
const fn max_values_per_byte(file: &DataFile) -> u64 {
    match file.format {
        // Each value takes a digit and a comma, and a label may follow.
        Format::Csv | Format::Json => 1,
        // A two-letter word and its separator yield four values.
        Format::Documents => 2,
        // Gzip compresses by a factor of at most 1032.
        Format::CsvGz => 516,
        // The same factor, and two bytes may hold more than one word.
        Format::Table | Format::Texts => 1032,
    }
}

/// Returns the size in bytes of everything below a folder. Links are not followed.
pub fn folder_size(folder: &Path) -> u64 {
    WalkDir::new(folder)
        .min_depth(1)
        .into_iter()
        .flatten()
        .filter(|entry| !entry.file_type().is_dir())
        .map(|file| file.metadata().map_or(0, |metadata| metadata.len()))
        .sum()
}

/// Returns the size in bytes of a file or directory tree. A missing path gives `u64::MAX`, since
/// nothing will be read from it.
fn length(path: &Path) -> u64 {
    match fs::metadata(path) {
        Ok(metadata) if metadata.is_dir() => {
            let entries = fs::read_dir(path).into_iter().flatten().flatten();
            let lengths = entries.map(|entry| match entry.file_type() {
                Ok(kind) if kind.is_symlink() => 0,
                _ => length(&entry.path()),
            });
            lengths.fold(0, u64::saturating_add)
        }
        Ok(metadata) => metadata.len(),
        Err(_) => u64::MAX,
    }
}
