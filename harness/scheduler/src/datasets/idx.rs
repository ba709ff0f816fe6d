//! Labelled images in the IDX format of MNIST, declared by the `[idx]` table of a `meta.toml`.

use std::collections::BTreeSet;
use std::path::Path;

use harness_core::dataset::DatasetError;
use serde::Deserialize;
use serde::de::IgnoredAny;

use super::digest::sha256_of;
use super::meta::{DataFile, Format, Meta};
use super::origin::is_allowed;
use super::{check_digest, damaged, read_error};

/// The type code of unsigned bytes, the only element type that is read.
const UNSIGNED_BYTE: u8 = 0x08;
/// The lengths of the headers: four bytes for the type, and four for each dimension.
const IMAGES_HEADER_BYTES: u64 = 16;
const LABELS_HEADER_BYTES: u64 = 8;

/// A `meta.toml` with an `[idx]` table in place of `[fetch]` and `[[files]]`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Declaration {
    name: String,
    title: String,
    source: String,
    licence: String,
    citation: String,
    idx: Idx,
}

/// The `[idx]` table.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Idx {
    /// The address of the folder that holds each file as `PATH.gz`.
    pub(crate) url: String,
    /// The folder into which a system package installs the same files.
    pub(crate) installed: Option<String>,
    height: u16,
    width: u16,
    parts: Vec<Part>,
}

/// Images and their labels.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Part {
    rows: u32,
    images: IdxFile,
    labels: IdxFile,
}

/// An uncompressed IDX file.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct IdxFile {
    pub(crate) path: String,
    pub(crate) sha256: String,
}

/// Returns whether a `meta.toml` has an `[idx]` table.
pub(super) fn is_declared(text: &str) -> bool {
    #[derive(Deserialize)]
    struct Probe {
        idx: Option<IgnoredAny>,
    }
    toml::from_str(text).is_ok_and(|probe: Probe| probe.idx.is_some())
}

/// Parses and validates such a `meta.toml`. The [`Meta`] lists the image files as tables.
pub(super) fn parse(folder_name: &str, text: &str) -> Result<(Meta, Idx), String> {
    let declared: Declaration = toml::from_str(text).map_err(|error| error.to_string())?;
    let idx = declared.idx;
    idx.validate()?;

    let files = idx
        .parts
        .iter()
        .map(|part| part.images.as_table(part.rows as usize, idx.pixels() + 1))
        .collect();
    let meta = Meta {
        remedy: Some(format!(
            "fetch it with `cargo reproduce data fetch {folder_name}`"
        )),
        name: declared.name,
        title: declared.title,
        source: declared.source,
        licence: declared.licence,
        citation: declared.citation,
        optional: true,
        fetch: None,
        files,
    };
    meta.validate(folder_name)?;
    Ok((meta, idx))
}

impl IdxFile {
    /// Verifies the file in `folder`, and returns its elements.
    fn read(&self, meta: &Meta, folder: &Path, shape: &[u32]) -> Result<Vec<u8>, DatasetError> {
        let path = folder.join(&self.path);
        let bytes = std::fs::read(&path).map_err(|error| read_error(meta, &path, &error))?;
        check_digest(meta, &self.as_table(1, 1), &path, || sha256_of(&bytes))?;
        elements(bytes, shape)
            .map_err(|problem| damaged(&meta.name, format!("`{}`: {problem}", path.display())))
    }

    fn as_table(&self, rows: usize, columns: usize) -> DataFile {
        DataFile {
            path: self.path.clone(),
            member: None,
            sha256: Some(self.sha256.clone()),
            format: Format::Table,
            label: None,
            rows,
            columns,
        }
    }
}

impl Idx {
    fn validate(&self) -> Result<(), String> {
        let url = &self.url;
        if !is_allowed(url) {
            return Err(format!("`url = \"{url}\"` does not begin with https://"));
        }

        let mut paths = BTreeSet::new();
        for (file, _) in self.files() {
            let path = &file.path;
            if !paths.insert(path.to_lowercase()) {
                return Err(format!("`{path}` appears twice in `[idx]`"));
            }
            file.as_table(1, 1)
                .check(true, false)
                .map_err(|problem| format!("`{path}`{problem}"))?;
        }

        if self.pixels() == 0 {
            return Err("`height` and `width` must be positive".to_owned());
        }
        Ok(())
    }

    fn pixels(&self) -> usize {
        usize::from(self.height) * usize::from(self.width)
    }

    /// Returns each file with its length in bytes.
    pub(crate) fn files(&self) -> impl Iterator<Item = (&IdxFile, u64)> {
        self.parts.iter().flat_map(|part| {
            let rows = u64::from(part.rows);
            let images = IMAGES_HEADER_BYTES + rows * self.pixels() as u64;
            let labels = LABELS_HEADER_BYTES + rows;
            [(&part.images, images), (&part.labels, labels)]
        })
    }

    /// Returns the digests and shapes that cache keys depend on.
    pub(super) fn key(&self) -> String {
        let files = self
            .files()
            .map(|(file, length)| format!(" {} {length}", file.sha256));
        format!("idx{}", files.collect::<String>())
    }

    /// Reads one row per image: the pixels divided by 255, then the label.
    pub(crate) fn read(&self, meta: &Meta, folder: &Path) -> Result<Vec<f64>, DatasetError> {
        // Check every file before allocating for the declared shape.
        let mut parts = Vec::new();
        for part in &self.parts {
            let shape = [part.rows, self.height.into(), self.width.into()];
            let images = part.images.read(meta, folder, &shape)?;
            let labels = part.labels.read(meta, folder, &[part.rows])?;
            parts.push((images, labels));
        }

        let mut values = Vec::with_capacity(meta.rows() * meta.columns());
        for (images, labels) in &parts {
            for (image, label) in images.chunks_exact(self.pixels()).zip(labels) {
                values.extend(image.iter().map(|pixel| f64::from(*pixel) / 255.0));
                values.push(f64::from(*label));
            }
        }
        Ok(values)
    }
}

/// Returns the elements of an IDX file, which must be unsigned bytes of the given shape.
fn elements(mut bytes: Vec<u8>, shape: &[u32]) -> Result<Vec<u8>, String> {
    let mut header = vec![0, 0, UNSIGNED_BYTE, shape.len() as u8];
    header.extend(shape.iter().flat_map(|size| size.to_be_bytes()));
    if !bytes.starts_with(&header) {
        return Err(format!(
            "expected an IDX file of unsigned bytes with shape {shape:?}"
        ));
    }

    bytes.drain(..header.len());
    let expected: u64 = shape.iter().copied().map(u64::from).product();
    if bytes.len() as u64 != expected {
        return Err(format!("expected {expected} values, found {}", bytes.len()));
    }
    Ok(bytes)
}
