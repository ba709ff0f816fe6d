//! Extracts only the declared files from an archive.
//!
//! Every entry is checked, including unwanted ones. An archive is rejected if it contains a link or a path that
//! leaves its folder.

use std::collections::BTreeMap;
use std::error::Error;
use std::io::Read;

use bzip2::read::MultiBzDecoder;
use flate2::read::{DeflateDecoder, MultiGzDecoder};
use rawzip::{CompressionMethod, ZipArchive};
use tar::EntryType;

use crate::datasets::{Archive, DataFile, Format, Meta};

// The type bits of a Unix file mode, as a zip archive stores them.
const TYPE_MASK: u32 = 0o170_000;
const SYMLINK: u32 = 0o120_000;
const REGULAR_FILE: u32 = 0o100_000;

/// File contents by path in the dataset's folder.
pub(super) type Files = BTreeMap<String, Vec<u8>>;

/// Assigns the content to the only declared file.
pub(super) fn single(meta: &Meta, content: Vec<u8>) -> Files {
    let paths = meta.files.iter().map(|file| file.path.clone());
    paths.zip([content]).collect()
}

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// Extracts the files that `meta.toml` declares. Fails if the archive unpacks to more than `limit` bytes.
pub(super) fn unpack(meta: &Meta, archive: Archive, packed: &[u8], limit: u64) -> Result<Files> {
    let files = match archive {
        Archive::Gz => return Ok(single(meta, read_all(MultiGzDecoder::new(packed), limit)?)),
        Archive::Bz2 => return Ok(single(meta, read_all(MultiBzDecoder::new(packed), limit)?)),
        Archive::TarGz => unpack_tar(meta, packed, limit)?,
        Archive::Zip => unpack_zip(meta, packed, limit)?,
    };

    for file in &meta.files {
        // A folder is present if it contains a file.
        let is_present = files
            .keys()
            .filter_map(|path| path.split('/').next())
            .any(|name| name == file.path);
        if !is_present {
            return Err(format!("it holds no `{}`", file.member()).into());
        }
    }
    Ok(files)
}

fn unpack_tar(meta: &Meta, packed: &[u8], limit: u64) -> Result<Files> {
    let tar = read_all(MultiGzDecoder::new(packed), limit)?;

    let mut files = Files::new();
    for entry in tar::Archive::new(tar.as_slice()).entries()? {
        let entry = entry?;
        let kind = match entry.header().entry_type() {
            EntryType::Regular | EntryType::Continuous => Kind::File,
            EntryType::Directory => Kind::Folder,
            // Attributes of the archive, not an entry.
            EntryType::XGlobalHeader => continue,
            _ => Kind::Other,
        };
        if let Some(path) = check_entry(meta, &entry.path_bytes(), kind)? {
            add_file(&mut files, &path, read_all(entry, limit)?)?;
        }
    }
    Ok(files)
}

/// Unpacks an archive in memory. `limit` bounds the total size of the unpacked files in bytes.
fn unpack_zip(meta: &Meta, packed: &[u8], limit: u64) -> Result<Files> {
    let zip = ZipArchive::from_slice(packed)?;

    let mut files = Files::new();
    let mut remaining = limit;
    for header in zip.entries() {
        let header = header?;
        let kind = match header.mode().value() & TYPE_MASK {
            SYMLINK => Kind::Other,
            _ if header.is_dir() => Kind::Folder,
            0 | REGULAR_FILE => Kind::File,
            _ => Kind::Other,
        };
        let Some(path) = check_entry(meta, header.file_path().as_bytes(), kind)? else {
            continue;
        };

        let entry = zip.get_entry(header.wayfinder())?;
        let content: Box<dyn Read> = match header.compression_method() {
            CompressionMethod::STORE => Box::new(entry.data()),
            CompressionMethod::DEFLATE => Box::new(DeflateDecoder::new(entry.data())),
            other => {
                return Err(format!("`{path}` uses the unsupported compression {other:?}").into());
            }
        };
        let content = read_all(entry.verifying_reader(content), remaining)?;
        remaining -= content.len() as u64;
        add_file(&mut files, &path, content)?;
    }
    Ok(files)
}

fn add_file(files: &mut Files, path: &str, content: Vec<u8>) -> Result<()> {
    match files.insert(path.to_owned(), content) {
        None => Ok(()),
        Some(_) => Err(format!("it holds `{path}` twice").into()),
    }
}

/// Reads to the end, and fails after `limit` bytes.
fn read_all(content: impl Read, limit: u64) -> Result<Vec<u8>> {
    let bytes = super::read(content, limit)?;
    if bytes.len() as u64 > limit {
        return Err("it unpacks to more than its `unpacked-bytes`".into());
    }
    Ok(bytes)
}

/// The type of an archive entry.
#[derive(Clone, Copy)]
enum Kind {
    File,
    Folder,
    Other,
}

/// Checks one entry, and returns its destination if it belongs to a declared file.
fn check_entry(meta: &Meta, path: &[u8], kind: Kind) -> Result<Option<String>> {
    let shown = String::from_utf8_lossy(path);
    let Some(path) = normalised_path(path) else {
        return Err(format!("the path `{shown}` leaves its folder").into());
    };
    match kind {
        Kind::File => Ok(meta.files.iter().find_map(|file| destination(file, &path))),
        Kind::Folder => Ok(None),
        Kind::Other => Err(format!("`{shown}` is a link or a special file").into()),
    }
}

/// Normalises a path to plain names joined by slashes. Returns `None` if any system could read it as absolute or as
/// leaving the folder.
fn normalised_path(path: &[u8]) -> Option<String> {
    let path = std::str::from_utf8(path).ok()?;
    if path.starts_with('/') || path.contains(['\\', ':', '\0']) {
        return None;
    }
    let names: Vec<&str> = path
        .split('/')
        .filter(|name| !matches!(*name, "" | "."))
        .collect();
    (!names.contains(&"..")).then(|| names.join("/"))
}

/// Returns an entry's destination, if it is this file or lies inside it.
fn destination(file: &DataFile, entry: &str) -> Option<String> {
    let rest = entry.strip_prefix(file.member())?;
    let belongs = match file.format {
        Format::Documents => rest.starts_with('/'),
        _ => rest.is_empty(),
    };
    belongs.then(|| format!("{}{rest}", file.path))
}
