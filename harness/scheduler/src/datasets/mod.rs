//! The datasets under `datasets/`, which are looked up by name, verified against their digests and loaded once.

pub(crate) mod digest;
mod documents;
pub(crate) mod idx;
mod meta;
pub(crate) mod origin;
mod table;
mod user_formats;

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use harness_core::Dataset;
use harness_core::dataset::DatasetError;

pub use meta::{DataFile, Format, Meta};
pub use origin::{Archive, Manager, Origin, Package};

use crate::key::{Digest, digest};
use digest::{sha256_of, sha256_of_files};
use documents::Documents;
use idx::Idx;

/// A folder of datasets, with a cache of those already loaded.
#[derive(Debug)]
pub struct Datasets {
    directory: PathBuf,
    cache: Mutex<Cache>,
}

/// Datasets by name, in the form that a cell's context takes.
pub(crate) type Group = BTreeMap<String, Dataset>;

#[derive(Debug, Default)]
struct Cache {
    /// The metadata of each dataset. It is read once, so that cache keys and loaded data agree.
    metas: BTreeMap<String, Result<Meta, DatasetError>>,
    /// The `[idx]` tables of those that have one.
    idx: BTreeMap<String, Idx>,
    /// The digests that entered cache keys for files that declare none, by dataset and file. `None` marks an absent
    /// file.
    planned: BTreeMap<(String, String), Option<String>>,
    single: BTreeMap<String, Result<Arc<Dataset>, DatasetError>>,
    groups: BTreeMap<Vec<&'static str>, Result<Arc<Group>, DatasetError>>,
}

impl Datasets {
    /// Opens a folder of datasets without reading anything.
    pub fn new(directory: impl Into<PathBuf>) -> Self {
        Self {
            directory: directory.into(),
            cache: Mutex::default(),
        }
    }

    /// Returns the folder.
    pub fn directory(&self) -> &Path {
        &self.directory
    }

    /// Returns the sorted names of all datasets; empty if the folder is unreadable.
    pub fn names(&self) -> Vec<String> {
        let entries = std::fs::read_dir(&self.directory).into_iter().flatten();
        let mut names: Vec<String> = entries
            .flatten()
            .filter(|entry| entry.path().join("meta.toml").is_file())
            .filter_map(|entry| entry.file_name().into_string().ok())
            .collect();
        names.sort();
        names
    }

    /// Returns a dataset's metadata, which is read once and cached.
    ///
    /// # Errors
    /// An unknown dataset, or a malformed `meta.toml`.
    pub fn meta(&self, name: &str) -> Result<Meta, DatasetError> {
        self.meta_once(&mut self.cache(), name)
    }

    fn cache(&self) -> MutexGuard<'_, Cache> {
        self.cache.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn meta_once(&self, cache: &mut Cache, name: &str) -> Result<Meta, DatasetError> {
        if let Some(known) = cache.metas.get(name) {
            return known.clone();
        }
        let fresh = self.read_meta(cache, name);
        cache.metas.insert(name.to_owned(), fresh.clone());
        fresh
    }

    fn read_meta(&self, cache: &mut Cache, name: &str) -> Result<Meta, DatasetError> {
        let path = self.directory.join(name).join("meta.toml");
        let text = std::fs::read_to_string(&path).map_err(|error| {
            let path = path.display();
            let known = self.names().join(", ");
            damaged(name, format!("`{path}`: {error}; there are: {known}"))
        })?;

        let invalid = |problem| damaged(name, format!("`{}`: {problem}", path.display()));
        if !idx::is_declared(&text) {
            return Meta::parse(name, &text).map_err(invalid);
        }
        let (meta, idx) = idx::parse(name, &text).map_err(invalid)?;
        cache.idx.insert(name.to_owned(), idx);
        Ok(meta)
    }

    /// Returns the `[idx]` table of a dataset, if it has one.
    pub(crate) fn idx(&self, name: &str) -> Option<Idx> {
        let mut cache = self.cache();
        self.meta_once(&mut cache, name).ok()?;
        cache.idx.get(name).cloned()
    }

    /// Returns whether a dataset consists of IDX image files.
    pub fn is_idx(&self, name: &str) -> bool {
        self.idx(name).is_some()
    }

    /// Returns a verified dataset, which is read once and cached.
    ///
    /// # Errors
    /// [`DatasetError::Absent`] for missing optional data; [`DatasetError::Damaged`] for a file that is missing or
    /// whose digest or layout differs from `meta.toml`.
    pub fn load(&self, name: &str) -> Result<Arc<Dataset>, DatasetError> {
        self.load_once(&mut self.cache(), name)
    }

    fn load_once(&self, cache: &mut Cache, name: &str) -> Result<Arc<Dataset>, DatasetError> {
        if let Some(known) = cache.single.get(name) {
            return known.clone();
        }
        let fresh = self.read(cache, name).map(Arc::new);
        cache.single.insert(name.to_owned(), fresh.clone());
        fresh
    }

    /// Clears the cache after the files have changed.
    pub(crate) fn clear_cache(&self) {
        *self.cache() = Cache::default();
    }

    /// Loads several datasets as a group. Each combination is built once.
    pub(crate) fn group(&self, names: &[&'static str]) -> Result<Arc<Group>, DatasetError> {
        let mut cache = self.cache();
        if let Some(known) = cache.groups.get(names) {
            return known.clone();
        }

        let group = self.read_group(&mut cache, names).map(Arc::new);
        cache.groups.insert(names.to_vec(), group.clone());
        group
    }

    fn read_group(&self, cache: &mut Cache, names: &[&str]) -> Result<Group, DatasetError> {
        let mut group = Group::new();
        for &name in names {
            self.meta_once(cache, name)?;
            // IDX datasets are large and quick to read, so no second copy is kept.
            let dataset = if cache.idx.contains_key(name) {
                self.read(cache, name)?
            } else {
                (*self.load_once(cache, name)?).clone()
            };
            group.insert(name.to_owned(), dataset);
        }
        Ok(group)
    }

    /// Returns the datasets' contribution to a cache key. It uses the declared digests and shapes, so cached cells
    /// need no data to be loaded.
    pub(crate) fn key_digest(&self, names: &[&'static str]) -> Digest {
        let mut texts = Vec::new();
        let mut cache = self.cache();
        for name in names {
            texts.push((*name).to_owned());
            match self.meta_once(&mut cache, name) {
                Ok(_) if cache.idx.contains_key(*name) => texts.push(cache.idx[*name].key()),
                Ok(meta) => {
                    for file in &meta.files {
                        texts.push(self.file_key(&mut cache, &meta, file));
                    }
                }
                // Loading reports the error, and a cell that reads this dataset is never cached.
                Err(_) => texts.push("unreadable".to_owned()),
            }
        }
        digest(texts.iter().map(String::as_str))
    }

    /// Returns a file's contribution to a cache key.
    fn file_key(&self, cache: &mut Cache, meta: &Meta, file: &DataFile) -> String {
        let content = if let Some(declared) = &file.sha256 {
            declared.clone()
        } else {
            let key = (meta.name.clone(), file.path.clone());
            let planned = cache.planned.entry(key).or_insert_with(|| {
                let path = self.directory.join(&meta.name).join(&file.path);
                std::fs::read(path).ok().map(|bytes| sha256_of(&bytes))
            });
            planned.clone().unwrap_or_else(|| "absent".to_owned())
        };

        let DataFile {
            format,
            rows,
            columns,
            ..
        } = file;
        let label = file
            .label
            .map_or_else(String::new, |label| format!(" label {label}"));
        let numbers = if format.has_external_reader() {
            self.numbers_digest(cache, &meta.name)
        } else {
            String::new()
        };
        format!("{content} {format:?} {rows}x{columns}{label}{numbers}")
    }

    /// Returns a digest of a dataset's parsed numbers, which is independent of the reader.
    fn numbers_digest(&self, cache: &mut Cache, name: &str) -> String {
        let Ok(data) = self.load_once(cache, name) else {
            return " unreadable".to_owned();
        };
        let bytes: Vec<u8> = data
            .values
            .iter()
            .flat_map(|value| value.to_le_bytes())
            .collect();
        format!(" {}", sha256_of(&bytes))
    }

    /// Reads a dataset. A file without a declared digest must still match the digest that entered the cache keys.
    fn read(&self, cache: &mut Cache, name: &str) -> Result<Dataset, DatasetError> {
        let mut meta = self.meta_once(cache, name)?;
        if let Some(idx) = cache.idx.get(name) {
            return Ok(dataset(&meta, idx.read(&meta, &self.directory.join(name))?));
        }

        for file in &mut meta.files {
            let key = (name.to_owned(), file.path.clone());
            match cache.planned.get(&key) {
                None => {}
                Some(Some(digest)) => file.sha256 = Some(digest.clone()),
                Some(None) => {
                    return Err(DatasetError::Absent {
                        name: name.to_owned(),
                        remedy: meta.remedy(),
                    });
                }
            }
        }
        read_from(&meta, &self.directory.join(name))
    }
}

/// Reads and verifies a dataset's files in `folder`.
pub(crate) fn read_from(meta: &Meta, folder: &Path) -> Result<Dataset, DatasetError> {
    let mut values = Vec::new();
    for file in &meta.files {
        let rows = read_file(meta, file, folder)?;
        // The first file is usually the only one, and need not be copied.
        if values.is_empty() {
            values = rows;
        } else {
            values.extend(rows);
        }
    }
    Ok(dataset(meta, values))
}

/// Verifies one file or folder of a dataset, and returns its values in row-major order.
fn read_file(meta: &Meta, file: &DataFile, folder: &Path) -> Result<Vec<f64>, DatasetError> {
    let path = folder.join(&file.path);
    let is_folder = path.is_dir() && file.format == Format::Texts;

    let rows = if is_folder || file.format == Format::Documents {
        let documents = documents_in(&path).map_err(|error| read_error(meta, &path, &error))?;
        let files = documents
            .iter()
            .map(|(path, bytes)| (path.as_str(), bytes.as_slice()));
        check_digest(meta, file, &path, || sha256_of_files(files))?;
        if is_folder {
            user_formats::texts(&path, file)
        } else {
            documents::parse(&documents, file)
        }
    } else {
        let bytes = std::fs::read(&path).map_err(|error| read_error(meta, &path, &error))?;
        check_digest(meta, file, &path, || sha256_of(&bytes))?;
        match file.format {
            Format::Texts => user_formats::texts(&path, file),
            Format::Table => user_formats::table(&path, &bytes, file),
            _ => table::parse(&bytes, file),
        }
    };
    rows.map_err(|problem| damaged(&meta.name, format!("`{}`: {problem}", path.display())))
}

/// Wraps values in the declared name and shape.
pub(crate) fn dataset(meta: &Meta, values: Vec<f64>) -> Dataset {
    Dataset {
        name: meta.name.clone(),
        rows: meta.rows(),
        columns: meta.columns(),
        values,
    }
}

/// Reads all files under a folder, keyed by their slash-separated paths. Hidden files are skipped, since systems
/// and editors create them.
fn documents_in(folder: &Path) -> io::Result<Documents> {
    let mut documents = Documents::new();
    let mut folders = vec![(folder.to_owned(), String::new())];
    while let Some((folder, prefix)) = folders.pop() {
        for entry in std::fs::read_dir(folder)? {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().into_owned();
            let path = format!("{prefix}{name}");
            if name.starts_with('.') {
                continue;
            }
            if entry.file_type()?.is_dir() {
                folders.push((entry.path(), format!("{path}/")));
            } else {
                documents.insert(path, std::fs::read(entry.path())?);
            }
        }
    }
    Ok(documents)
}

fn read_error(meta: &Meta, path: &Path, error: &io::Error) -> DatasetError {
    if meta.optional && error.kind() == io::ErrorKind::NotFound {
        DatasetError::Absent {
            name: meta.name.clone(),
            remedy: meta.remedy(),
        }
    } else {
        let message = format!("`{}`: {error}; {}", path.display(), meta.remedy());
        damaged(&meta.name, message)
    }
}

fn check_digest(
    meta: &Meta,
    file: &DataFile,
    path: &Path,
    digest: impl FnOnce() -> String,
) -> Result<(), DatasetError> {
    let Some(expected) = &file.sha256 else {
        return Ok(());
    };
    let actual = digest();
    if actual == *expected {
        return Ok(());
    }

    let message = format!(
        "`{}` has SHA-256 {actual}, expected {expected}; {}",
        path.display(),
        meta.remedy()
    );
    Err(damaged(&meta.name, message))
}

fn damaged(name: &str, message: String) -> DatasetError {
    DatasetError::Damaged {
        name: name.to_owned(),
        message,
    }
}
