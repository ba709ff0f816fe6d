//! Fetches or imports IDX files. Publishers compress the same files differently, so each file is
//! identified by the digest of its uncompressed content.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;
use std::process::{Command, Stdio};

use flate2::read::MultiGzDecoder;
use harness_core::Dataset;

use super::staging::Staging;
use super::unpack::Files;
use super::{Clients, FetchError, client, read};
use crate::datasets::digest::sha256_of;
use crate::datasets::idx::{Idx, IdxFile};
use crate::datasets::{Datasets, Meta, dataset};

/// Bytes that a compressed file or a package may have beyond the uncompressed data.
const OVERHEAD: u64 = 1 << 20;
const GZIP_MAGIC: [u8; 2] = [0x1f, 0x8b];

impl Datasets {
    /// Takes the files from the system package if it is installed, and downloads them otherwise.
    pub(super) fn fetch_idx(
        &self,
        meta: &Meta,
        idx: &Idx,
        clients: &Clients,
    ) -> Result<Dataset, FetchError> {
        if let Some(folder) = &idx.installed
            && let Ok(files) = from_folder(meta, idx, Path::new(folder))
        {
            return self.install_idx(meta, idx, &files);
        }

        let mut files = Files::new();
        for (file, length) in idx.files() {
            let url = format!("{}/{}.gz", idx.url.trim_end_matches('/'), file.path);
            let content = client::file(&meta.name, &url, clients, length + OVERHEAD)?;
            let content = read_verified(meta, file, length, &url, content.as_slice())?;
            files.insert(file.path.clone(), content);
        }
        self.install_idx(meta, idx, &files)
    }

    /// Imports from a folder with the files, from any one file in it, or from a Debian package.
    pub(super) fn import_idx(
        &self,
        meta: &Meta,
        idx: &Idx,
        path: &Path,
    ) -> Result<Dataset, FetchError> {
        let metadata = std::fs::metadata(path).map_err(|error| FetchError::read(path, &error))?;
        let files = if metadata.is_dir() {
            from_folder(meta, idx, path)
        } else if path.extension().is_some_and(|extension| extension == "deb") {
            from_package(meta, idx, path)
        } else {
            from_folder(meta, idx, path.parent().unwrap_or(path))
        };
        self.install_idx(meta, idx, &files?)
    }

    fn install_idx(&self, meta: &Meta, idx: &Idx, files: &Files) -> Result<Dataset, FetchError> {
        let staging = Staging::open(&self.directory().join(&meta.name), &meta.name)?;
        let values = idx.read(meta, &staging.write(files)?)?;
        staging.install(files.keys().map(String::as_str))?;
        self.clear_cache();
        Ok(dataset(meta, values))
    }
}

fn from_folder(meta: &Meta, idx: &Idx, folder: &Path) -> Result<Files, FetchError> {
    let mut files = Files::new();
    for (file, length) in idx.files() {
        let mut path = folder.join(&file.path);
        if !path.is_file() {
            path = folder.join(format!("{}.gz", file.path));
        }
        let opened = File::open(&path).map_err(|error| FetchError::read(&path, &error))?;
        let source = format!("`{}`", path.display());
        let content = read_verified(meta, file, length, &source, opened)?;
        files.insert(file.path.clone(), content);
    }
    Ok(files)
}

/// Takes the files from a Debian package.
fn from_package(meta: &Meta, idx: &Idx, package: &Path) -> Result<Files, FetchError> {
    let failed = |problem: String| {
        FetchError::Refused(format!(
            "dataset `{}`: cannot read `{}`: {problem}; unpack the package and import the folder \
             that holds the files",
            meta.name,
            package.display()
        ))
    };
    let limit = idx.files().map(|(_, length)| length + OVERHEAD).sum();
    let tar = package_contents(package, limit).map_err(failed)?;

    let mut files = Files::new();
    for (file, length) in idx.files() {
        let name = format!("{}.gz", file.path);
        let mut archive = tar::Archive::new(tar.as_slice());
        let entry = archive
            .entries()
            .into_iter()
            .flatten()
            .map_while(Result::ok)
            .find(|entry| entry.path().is_ok_and(|path| path.ends_with(&name)))
            .ok_or_else(|| failed(format!("found no `{name}` in it")))?;
        let content = read_verified(meta, file, length, &format!("`{name}`"), entry)?;
        files.insert(file.path.clone(), content);
    }
    Ok(files)
}

/// Returns a Debian package's files as a tar archive. `dpkg-deb` writes nothing to disk and runs no script.
fn package_contents(package: &Path, limit: u64) -> Result<Vec<u8>, String> {
    let mut child = Command::new("dpkg-deb")
        .args(["--fsys-tarfile", "--"])
        .arg(package)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .map_err(|error| format!("`dpkg-deb`: {error}"))?;

    let tar = match child.stdout.take() {
        Some(output) => read(output, limit),
        None => Ok(Vec::new()),
    };
    // The output is closed by now, so the program ends. The digests decide whether it succeeded.
    let _ = child.wait();
    tar.map_err(|error| error.to_string())
}

/// Returns the uncompressed content if it has the declared digest.
fn read_verified(
    meta: &Meta,
    file: &IdxFile,
    length: u64,
    source: &str,
    content: impl Read,
) -> Result<Vec<u8>, FetchError> {
    let refused = |problem: String| {
        let name = &meta.name;
        FetchError::Refused(format!(
            "dataset `{name}`: {source} {problem}; it was not used"
        ))
    };
    let unreadable = |error: io::Error| refused(format!("cannot be read: {error}"));

    let mut content = read(content, length + OVERHEAD).map_err(unreadable)?;
    if content.starts_with(&GZIP_MAGIC) {
        content = read(MultiGzDecoder::new(content.as_slice()), length).map_err(unreadable)?;
    }

    if content.len() as u64 != length {
        return Err(refused(format!("does not unpack to {length} bytes")));
    }
    let digest = sha256_of(&content);
    let expected = &file.sha256;
    if digest != *expected {
        return Err(refused(format!(
            "unpacks to SHA-256 {digest}, expected {expected}"
        )));
    }
    Ok(content)
}
