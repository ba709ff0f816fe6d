//! `--data [NAME=]FILE`: replaces a dataset with the user's table or texts.
//!
//! The file is read and validated before anything runs. It then becomes an ordinary dataset, in a cache
//! folder that is named after its content and links to the project's other datasets. Cache keys therefore
//! reflect what was read, and papers need no special handling.

mod copy;
mod given;
mod numpy;
mod ratings;
mod replaced;
mod sample;
mod table;
mod target;
#[cfg(test)]
mod tests;
mod texts;

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use harness_core::user_file::excerpt;
use harness_report::write_atomically;
use harness_scheduler::{Datasets, Format, Meta};
use kit_files::memory::check_memory;

use self::copy::{Csv, StagedCsv};
pub(crate) use self::given::DataArgument;
use self::replaced::{ReplacedDataset, RowKind};
pub(crate) use self::sample::sample_note;
use self::table::Table;
pub(crate) use self::target::{arguments, own_dataset, reads, reads_any};
use crate::error::usage_error;
use crate::request::ParsedRequest;
use crate::workspace::Project;
use crate::workspace::layout::VARIANTS;

/// The prefix of these folders, which lie beside the variant records.
pub(crate) const PREFIX: &str = "data-";
/// The file name, unless the replaced dataset is a CSV file itself.
const FILE: &str = "table.csv";
/// The first bytes of a Parquet file.
const PARQUET: &[u8] = b"PAR1";
/// The smallest table that the papers' methods can work on.
const MIN_ROWS: usize = 8;
const MIN_FEATURES: usize = 2;
/// The copies of a table that every run holds, besides those that experiments make.
const COPIES_IN_A_RUN: usize = 2;
/// The number of labels that a message names.
const MAX_LABELS: usize = 6;

/// Returns the datasets folder for a run, after converting any `--data` files into it.
pub fn datasets(project: &Project, store: &Path, arguments: &ParsedRequest) -> Result<PathBuf> {
    Ok(prepare_datasets(project, store, arguments, |summary| project.warn(summary))?.0)
}

/// Like [`datasets`], but passes the summary of each file to `report`.
pub fn converted(
    project: &Project,
    store: &Path,
    arguments: &ParsedRequest,
    report: impl Fn(&str),
) -> Result<PathBuf> {
    Ok(prepare_datasets(project, store, arguments, report)?.0)
}

/// The name and the summary of the file that replaces each dataset.
pub(crate) type Descriptions = BTreeMap<String, (String, String)>;

/// Like [`converted`], but also describes the files.
pub(crate) fn prepare_datasets(
    project: &Project,
    store: &Path,
    arguments: &ParsedRequest,
    report: impl Fn(&str),
) -> Result<(PathBuf, Descriptions)> {
    let _files = project.enter_file_scope();
    let mut descriptions = Descriptions::new();
    let shipped = project.datasets();
    if arguments.data.is_empty() {
        return Ok((shipped, descriptions));
    }

    let available = Datasets::new(&shipped);
    let variants = store.join(VARIANTS);
    let mut replacements = BTreeMap::new();
    let mut hasher = blake3::Hasher::new();
    for given in self::arguments(project, arguments)? {
        let DataArgument { name, path, .. } = &given;
        let option = if DataArgument::has_name(&given.argument) {
            format!("--data {name}")
        } else {
            "--data".to_owned()
        };
        let (csv, summary) = convert(&available, &given)
            .or_else(|problem| usage_error(format!("{option}: {problem}")))?;

        let description = (given.file_name(), summary);
        // The summary of a cached copy was printed when it was made, and one file may replace several datasets.
        let is_known = descriptions.values().any(|known| *known == description);
        if !is_known && !Path::new(path).starts_with(&variants) {
            report(&format!("`{path}`: {}", description.1));
        }
        descriptions.insert(name.clone(), description);

        let staged = csv
            .stage(&variants, hasher.update(name.as_bytes()))
            .with_context(|| variants.display().to_string())?;
        let (rows, columns) = (staged.rows, staged.columns);
        let task = format!("running on {rows} rows of {columns} columns");
        check_memory(&task, rows * columns * size_of::<f64>(), COPIES_IN_A_RUN)
            .or_else(|problem| usage_error(format!("{option}: `{path}`: {problem}")))?;
        if replacements.insert(name.clone(), staged).is_some() {
            return usage_error(format!("--data {name}: two tables for one dataset"));
        }
    }

    let digest = &hasher.finalize().to_hex()[..12];
    let folder = variants.join(format!("{PREFIX}{digest}"));
    fs::create_dir_all(&folder).with_context(|| folder.display().to_string())?;
    for name in available.names() {
        let entry = folder.join(&name);
        if let Some(staged) = replacements.get(&name) {
            let file = file_of(&available, &name);
            let meta = meta(&name, &file, staged);
            write_atomically(&entry.join("meta.toml"), meta.as_bytes())?;
            staged
                .save(&entry, &file)
                .with_context(|| entry.display().to_string())?;
        } else {
            let target = std::path::absolute(shipped.join(&name))?;
            link(&target, &entry).with_context(|| entry.display().to_string())?;
        }
    }
    Ok((folder, descriptions))
}

/// Makes `entry` a link to a dataset of the project.
pub(crate) fn link(target: &Path, entry: &Path) -> io::Result<()> {
    // The project may have been moved since, with its store.
    if fs::read_link(entry).is_ok_and(|existing| existing != target) {
        fs::remove_file(entry)?;
    }
    match symlink(target, entry) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => Ok(()),
        result => result,
    }
}

/// Returns `--data` arguments for the copies that [`datasets`] made, which outlive changes to the
/// user's files.
pub fn copies(folder: &Path, arguments: &ParsedRequest) -> Result<Vec<String>> {
    let available = Datasets::new(folder);
    let mut names = Vec::new();
    if arguments
        .data
        .iter()
        .all(|text| DataArgument::has_name(text))
    {
        for text in &arguments.data {
            names.push(DataArgument::parse(text)?.name);
        }
    } else {
        // The other datasets of the folder are links.
        names = available.names();
        names.retain(|name| !folder.join(name).is_symlink());
    }

    let mut copies = Vec::new();
    for name in names {
        let path = std::path::absolute(folder.join(&name).join(file_of(&available, &name)))?;
        let path = path.display().to_string().replace(',', "\\,");
        copies.push(format!("{name}={path}"));
    }
    Ok(copies)
}

/// Returns whether a dataset is a table of any number of features. Those without a header hold pixels, whose order
/// matters.
fn holds_features(available: &Datasets, name: &str) -> bool {
    let format = available
        .meta(name)
        .ok()
        .and_then(|meta| Some(meta.files.first()?.format));
    !available.is_idx(name) && matches!(format, Some(Format::Csv | Format::Table))
}

/// Returns a dataset's file name, by which programs in other languages open it.
fn file_of(available: &Datasets, name: &str) -> String {
    if let Ok(meta) = available.meta(name)
        && let Some(file) = meta.files.first()
        && file.format == Format::Csv
    {
        return file.path.clone();
    }
    FILE.to_owned()
}

/// Converts the user's file to the form of the dataset that it replaces. Returns CSV and a summary.
fn convert(available: &Datasets, given: &DataArgument) -> Result<(Csv, String), String> {
    let DataArgument {
        name,
        path,
        options,
        ..
    } = given;
    let meta: Meta = available.meta(name).map_err(|error| error.to_string())?;
    let format = meta.files.first().map(|file| file.format);
    if matches!(format, Some(Format::Documents | Format::Texts)) {
        if options.is_for_numbers() {
            return Err(format!(
                "`{name}` holds texts; `categories`, `class`, `missing`, `standardise`, `threshold` \
                 and `white` apply only to numeric tables"
            ));
        }
        let (counts, summary) = texts::counts(path, options)?;
        return Ok((Csv::Text(counts), summary));
    }

    let kind = RowKind::of(available, name);
    if options.text.is_some() {
        return Err(format!(
            "`{name}` holds numbers; `text` applies only to texts"
        ));
    }
    if kind != RowKind::Features && options.standardise {
        let content = if kind.has_pixels() {
            "images"
        } else {
            "ratings"
        };
        return Err(format!(
            "`{name}` holds {content}, which cannot be standardised"
        ));
    }
    if !kind.has_pixels() && options.white.is_some() {
        return Err(format!(
            "`{name}` holds no images; `white` applies only to images"
        ));
    }

    let target = ReplacedDataset::load(available, &meta, kind)?;
    let table = Table::read(path, options, &target).map_err(|error| given.explain(&error))?;
    table
        .fit(&target, options)
        .map_err(|problem| format!("`{path}`: {problem}"))
}

/// Quotes the first few labels for a message.
fn quote_labels<'a>(labels: impl Iterator<Item = &'a str>) -> String {
    let quoted = labels
        .take(MAX_LABELS)
        .map(|label| format!("`{}`", excerpt(label)));
    quoted.collect::<Vec<_>>().join(", ")
}

/// Returns the `meta.toml` of a user's table.
fn meta(name: &str, file: &str, staged: &StagedCsv) -> String {
    let (rows, columns) = (staged.rows, staged.columns);
    format!(
        "name = \"{name}\"\ntitle = \"The user's own data\"\nsource = \"{}\"\n\
         licence = \"the user's\"\ncitation = \"none\"\noptional = true\n\
         remedy = \"run the same command again\"\n\n\
         [[files]]\npath = \"{file}\"\nformat = \"csv\"\nrows = {rows}\ncolumns = {columns}\n",
        Datasets::OWN
    )
}
