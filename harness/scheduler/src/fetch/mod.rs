//! Installs optional datasets from a package client, curl or a local file. The files are verified against their
//! digests and test-loaded before anything is renamed into the dataset's folder.
//!
//! This is separate from [`datasets`](crate::datasets), whose sources are part of every cache key. The way in which
//! files were obtained cannot affect a result.

mod client;
mod error;
mod idx;
mod sparse;
mod staging;
mod unpack;

use std::cmp::Ordering;
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use harness_core::Dataset;

pub use client::Clients;
pub use error::FetchError;

use crate::datasets::digest::sha256_of;
use crate::datasets::{Datasets, Format, Meta, Origin, read_from};
use crate::sizes::check_size;
use staging::Staging;
use unpack::{single, unpack};

impl Datasets {
    /// Returns whether a dataset declares where to fetch it from.
    pub fn can_fetch(&self, name: &str) -> bool {
        self.is_idx(name) || self.meta(name).is_ok_and(|meta| meta.fetch.is_some())
    }

    /// Downloads, verifies and installs an optional dataset, replacing any previous files.
    ///
    /// # Errors
    /// See [`FetchError`]. The folder is then unchanged.
    pub fn fetch(&self, name: &str, clients: &Clients) -> Result<Dataset, FetchError> {
        let meta = self.optional_meta(name)?;
        if let Some(idx) = self.idx(name) {
            return self.fetch_idx(&meta, &idx, clients);
        }
        let Some(origin) = &meta.fetch else {
            return Err(no_origin(&meta));
        };

        let staging = Staging::open(&self.directory().join(name), name)?;
        let (what, content) = if let Some(package) = &origin.package {
            let scratch = staging.scratch()?;
            let file = client::package(name, package, clients, &scratch)?;
            let content = read(file, origin.bytes);
            (
                format!("the package `{} {}`", package.name, package.version),
                content.map_err(|error| FetchError::read(&scratch, &error))?,
            )
        } else {
            let url = origin.url.clone().unwrap_or_default();
            let mut content = Vec::new();
            for part in expand(&url) {
                let limit = origin.bytes.saturating_sub(content.len() as u64);
                content.extend(client::file(name, &part, clients, limit)?);
            }
            (url, content)
        };

        check_download(name, origin, &what, &content)?;
        self.install(&meta, content, staging)
    }

    /// Verifies and installs an optional dataset from a local file, which must be identical to the download.
    /// Replaces any previous files.
    ///
    /// # Errors
    /// See [`FetchError`]. The folder is then unchanged.
    pub fn import(&self, name: &str, file: &Path) -> Result<Dataset, FetchError> {
        let meta = self.optional_meta(name)?;
        if let Some(idx) = self.idx(name) {
            return self.import_idx(&meta, &idx, file);
        }

        // Without a download source, a single file is verified by its own digest, or else by its shape.
        if meta.fetch.is_none() && meta.files.len() > 1 {
            return Err(no_origin(&meta));
        }
        if file.is_dir() {
            return Err(not_a_file(&meta, file));
        }

        let limit = meta.fetch.as_ref().map_or(u64::MAX, |origin| origin.bytes);
        let content = File::open(file)
            .and_then(|file| read(file, limit))
            .map_err(|error| FetchError::read(file, &error))?;
        if let Some(origin) = &meta.fetch {
            check_download(name, origin, &format!("`{}`", file.display()), &content)?;
        }

        let staging = Staging::open(&self.directory().join(name), name)?;
        self.install(&meta, content, staging)
    }

    /// Returns the metadata of a dataset, which must be optional.
    fn optional_meta(&self, name: &str) -> Result<Meta, FetchError> {
        let meta = self.meta(name)?;
        if meta.optional {
            return Ok(meta);
        }
        Err(FetchError::NoOrigin(format!(
            "dataset `{name}` is part of the repository; if it is damaged, {}",
            meta.remedy()
        )))
    }

    /// Unpacks the download, loads it as a cell would, and only then installs it.
    fn install(
        &self,
        meta: &Meta,
        content: Vec<u8>,
        staging: Staging,
    ) -> Result<Dataset, FetchError> {
        let origin = meta.fetch.as_ref();
        let packed = origin.and_then(|origin| origin.archive.zip(origin.unpacked_bytes));
        let files = match packed {
            Some((archive, limit)) => {
                unpack(meta, archive, &content, limit).map_err(|problem| {
                    let name = &meta.name;
                    FetchError::Refused(format!(
                        "dataset `{name}`: the archive cannot be used: {problem}; nothing was taken from it"
                    ))
                })?
            }
            None if meta.files[0].format == Format::Csv && origin.is_some() => {
                single(meta, sparse::entries(&content).unwrap_or(content))
            }
            None => single(meta, content),
        };

        let folder = staging.write(&files)?;
        check_size(meta, &folder)?;
        let dataset = read_from(meta, &folder)?;

        staging.install(meta.files.iter().map(|file| file.path.as_str()))?;
        self.clear_cache();
        Ok(dataset)
    }
}

/// Expands a list in braces, as curl does: `a/{b,c}` stands for `a/b` and `a/c`.
fn expand(url: &str) -> Vec<String> {
    if let Some((start, rest)) = url.split_once('{')
        && let Some((list, end)) = rest.split_once('}')
        && list.contains(',')
    {
        list.split(',')
            .map(|item| format!("{start}{item}{end}"))
            .collect()
    } else {
        vec![url.to_owned()]
    }
}

fn no_origin(meta: &Meta) -> FetchError {
    FetchError::NoOrigin(format!(
        "dataset `{}` cannot be fetched; {}",
        meta.name,
        meta.remedy()
    ))
}

fn not_a_file(meta: &Meta, folder: &Path) -> FetchError {
    let remedy = match meta.fetch.as_ref().and_then(|origin| origin.url.as_ref()) {
        Some(url) if expand(url).len() > 1 => {
            format!("concatenate the files of {url} in that order, and import the result")
        }
        _ => "import the downloaded file itself".to_owned(),
    };
    FetchError::Refused(format!(
        "dataset `{}`: `{}` is a folder; {remedy}",
        meta.name,
        folder.display()
    ))
}

/// Reads to the end, but at most one byte more than `limit`.
fn read(content: impl Read, limit: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    content
        .take(limit.saturating_add(1))
        .read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Rejects a download whose size or digest differs from the declared one.
fn check_download(
    name: &str,
    origin: &Origin,
    what: &str,
    content: &[u8],
) -> Result<(), FetchError> {
    let size = content.len() as u64;
    let bytes = origin.bytes;
    let digest = sha256_of(content);
    let (actual, expected) = match size.cmp(&bytes) {
        Ordering::Greater => (format!("more than {bytes} bytes"), format!("{bytes} bytes")),
        Ordering::Less => (format!("{size} bytes"), format!("{bytes} bytes")),
        Ordering::Equal if digest != origin.sha256 => {
            (format!("SHA-256 {digest}"), origin.sha256.clone())
        }
        Ordering::Equal => return Ok(()),
    };
    Err(FetchError::Refused(format!(
        "dataset `{name}`: {what} has {actual}, expected {expected}; it was not used"
    )))
}
