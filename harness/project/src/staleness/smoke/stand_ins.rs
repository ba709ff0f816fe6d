//! Generated replacements for optional datasets, so that smoke results do not depend on what was downloaded.
//!
//! Committed digests depend on every number here.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::Write as _;
use std::os::unix::fs::symlink;
use std::path::{Path, absolute};

use anyhow::{Context as _, Result};
use flate2::Compression;
use flate2::write::GzEncoder;
use harness_core::manifest::Manifest;
use harness_scheduler::{Datasets, Format};

/// Odd, so that no batch size or node count divides it.
const IDX_IMAGES: usize = 1401;
/// Larger, because experiments take subsets of a fixed size from other image datasets.
const OTHER_IMAGES: usize = 2501;

/// Fills a new folder with a paper's datasets: links to the bundled ones, and stand-ins for the optional ones.
pub(super) fn write(source: &Path, manifest: &Manifest, folder: &Path) -> Result<()> {
    let library = Datasets::new(source);
    let specs = manifest.experiments.iter();
    let names: BTreeSet<&String> = specs.flat_map(|spec| &spec.datasets).collect();
    let context = || format!("cannot write into {}", folder.display());
    fs::create_dir_all(folder).with_context(context)?;

    for name in names {
        let meta = library.meta(name)?;
        let target = folder.join(name);
        if !meta.optional {
            symlink(absolute(source.join(name))?, target).with_context(context)?;
            continue;
        }

        let width = meta.columns().saturating_sub(1);
        let rows = match meta.files.first().map(|file| file.format) {
            Some(Format::Documents | Format::Texts) => word_counts(),
            _ if library.is_idx(name) => images(IDX_IMAGES, width),
            // Too narrow for images, such as rows of a user, an item and a rating.
            Some(Format::Table) if width < 4 => integers(OTHER_IMAGES, width),
            _ => images(OTHER_IMAGES, width),
        };
        write_dataset(&target, name, &rows).with_context(context)?;
    }
    Ok(())
}

fn write_dataset(folder: &Path, name: &str, rows: &[String]) -> Result<()> {
    fs::create_dir(folder)?;
    let file = File::create(folder.join("rows.csv.gz"))?;
    let mut out = GzEncoder::new(file, Compression::none());
    out.write_all(rows.concat().as_bytes())?;
    out.finish()?;

    let (rows, columns) = (rows.len(), rows[0].split(',').count());
    let meta = format!(
        r#"name = "{name}"
title = "Stand-in"
source = "generated"
licence = "none"
citation = "none"
optional = true
remedy = "run the command again"
files = [{{ path = "rows.csv.gz", format = "csv.gz", rows = {rows}, columns = {columns} }}]
"#
    );
    Ok(fs::write(folder.join("meta.toml"), meta)?)
}

/// Returns pseudo-random bytes that depend only on the arguments.
fn noise(label: &str, index: usize, length: usize) -> Vec<u8> {
    let mut hasher = blake3::Hasher::new();
    let mut bytes = vec![0; length];
    hasher.update(format!("{label} {index}").as_bytes());
    hasher.finalize_xof().fill(&mut bytes);
    bytes
}

/// Returns rows of integers below 64, followed by one of ten classes.
fn integers(count: usize, width: usize) -> Vec<String> {
    let line = |row: usize| {
        let bytes = noise("integers", row, width).into_iter();
        let entries: String = bytes.map(|byte| (byte % 64).to_string() + ",").collect();
        format!("{entries}{}\n", row % 10)
    };
    (0..count).map(line).collect()
}

/// Returns noisy copies of ten patterns, as pixels in [0, 1] followed by the class.
fn images(count: usize, width: usize) -> Vec<String> {
    let levels: Vec<String> = (0..=16)
        .map(|level| format!("{},", f64::from(level) / 16.0))
        .collect();
    let image = |row: usize| {
        let class = row % 10;
        let pixels = noise("class", class, width)
            .into_iter()
            .zip(noise("image", row, width));
        let pixels: String = pixels
            .map(|(ink, grain)| {
                levels[4 * usize::from(ink < 77) + usize::from(grain % 13)].as_str()
            })
            .collect();
        format!("{pixels}{class}\n")
    };
    (0..count).map(image).collect()
}

/// Returns rows of document, term, count and class. Each of five classes has a term that always occurs.
fn word_counts() -> Vec<String> {
    let mut rows = Vec::new();
    for document in 0..61 {
        let class = document % 5;
        for (term, byte) in noise("text", document, 40).into_iter().enumerate() {
            if byte < 77 || term == class {
                rows.push(format!("{document},{term},{},{class}\n", 1 + byte % 3));
            }
        }
    }
    rows
}
