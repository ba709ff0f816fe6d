//! `--data NAME=FILE`: a table or texts of the user's own in the place of a data set.
//!
//! It is read and checked as a whole before anything runs. Then it is a data set like any other, in a
//! folder of the store that is named by its content and leads to the project's other data sets; so keys
//! hold what was read, and no paper knows of it.

mod given;
mod table;
#[cfg(test)]
mod tests;
mod texts;

use std::collections::BTreeMap;
use std::fs;
use std::io::ErrorKind;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use harness_core::user_file::excerpt;
use harness_engine::{Datasets, Format, Meta};
use harness_report::write_atomically;

pub(crate) use self::given::Given;
use self::table::{Place, Table};
use crate::error::usage_error as wrong;
use crate::layout::VARIANTS;
use crate::project::Project;
use crate::request::RunRequest;

/// Before the names of such folders, which stand beside the records of variants.
pub(crate) const PREFIX: &str = "data-";
/// What the file is called unless the data set has one of its own form.
const FILE: &str = "table.csv";
/// Rows and columns, class included, below which no paper's method has anything to work on.
const LEAST: (usize, usize) = (8, 3);

/// The folder of the data sets for a run.
pub fn datasets(project: &Project, store: &Path, arguments: &RunRequest) -> Result<PathBuf> {
    let shipped = project.datasets();
    if arguments.data.is_empty() {
        return Ok(shipped);
    }
    let known = Datasets::new(&shipped);
    let mut own = BTreeMap::new();
    let mut hasher = blake3::Hasher::new();
    for given in &arguments.data {
        let given = Given::parse(given)?;
        let (name, path) = (&given.name, &given.path);
        let (text, understood) =
            fitted(&known, &given).or_else(|problem| wrong(format!("--data {name}: {problem}")))?;
        // Of a copy that was made here, this was said before.
        if !Path::new(path).starts_with(store.join(VARIANTS)) {
            project.warn(&format!("`{path}`: {understood}"));
        }
        hasher.update(name.as_bytes()).update(text.as_bytes());
        if own.insert(name.clone(), text).is_some() {
            return wrong(format!("--data {name}: two tables for one data set"));
        }
    }
    let digest = &hasher.finalize().to_hex()[..12];
    let folder = store.join(VARIANTS).join(format!("{PREFIX}{digest}"));
    fs::create_dir_all(&folder).with_context(|| folder.display().to_string())?;
    for name in known.names() {
        let place = folder.join(&name);
        if let Some(text) = own.get(&name) {
            let file = file_of(&known, &name);
            let meta = meta(&name, &file, text);
            write_atomically(&place.join("meta.toml"), meta.as_bytes())?;
            write_atomically(&place.join(file), text.as_bytes())?;
            continue;
        }
        let target = std::path::absolute(shipped.join(&name))?;
        // The project may have been moved since, with its store.
        if fs::read_link(&place).is_ok_and(|there| there != target) {
            fs::remove_file(&place).with_context(|| place.display().to_string())?;
        }
        match symlink(target, &place) {
            Err(error) if error.kind() != ErrorKind::AlreadyExists => {
                return Err(error).with_context(|| place.display().to_string());
            }
            _ => {}
        }
    }
    Ok(folder)
}

/// The same tables where [`datasets`] has put them, for whoever reads them after the user's files have
/// changed.
pub fn copies(folder: &Path, arguments: &RunRequest) -> Result<Vec<String>> {
    let known = Datasets::new(folder);
    let copy = |given: &String| {
        let name = Given::parse(given)?.name;
        let path = std::path::absolute(folder.join(&name).join(file_of(&known, &name)))?;
        let path = path.display().to_string().replace(',', "\\,");
        Ok(format!("{name}={path}"))
    };
    arguments.data.iter().map(copy).collect()
}

/// What a data set's file is called: programs in other languages open it by that name.
fn file_of(known: &Datasets, name: &str) -> String {
    let meta = known.meta(name);
    let file = meta.ok().and_then(|meta| meta.files.into_iter().next());
    let file = file.filter(|file| file.format == Format::Csv);
    file.map_or_else(|| FILE.to_owned(), |file| file.path)
}

/// The user's file as the data set that it stands for, and what was understood.
fn fitted(known: &Datasets, given: &Given) -> Result<(String, String), String> {
    let Given {
        name,
        path,
        options,
    } = given;
    let meta: Meta = known.meta(name).map_err(|error| error.to_string())?;
    let format = meta.files.first().map(|file| file.format);
    if matches!(format, Some(Format::Documents | Format::Texts)) {
        if options.standardise || options.white.is_some() {
            return Err(format!(
                "`{name}` is texts; `standardise` and `white` are for numbers"
            ));
        }
        return texts::counts(path, options);
    }
    // Where columns have no names, their order says what they are.
    let is_image = known.is_idx(name) || !matches!(format, Some(Format::Csv | Format::Table));
    if options.text.is_some() {
        return Err(format!("`{name}` is numbers; `text` is for texts"));
    }
    if is_image && options.standardise {
        return Err(format!(
            "`{name}` holds images, whose pixels keep their scale"
        ));
    }
    if !is_image && options.white.is_some() {
        return Err(format!("`{name}` holds no images; `white` is for these"));
    }
    let shipped = known.check_size(name).and_then(|()| known.load(name));
    let shipped = shipped.map_err(|error| error.to_string())?;
    let place = Place {
        shipped: &shipped,
        is_image,
    };
    let fitted = Table::read(path, options, &place).and_then(|table| table.fitted(&place, options));
    fitted.map_err(|problem| format!("`{path}`: {problem}"))
}

/// The first labels, as messages show them.
fn shown<'a>(labels: impl Iterator<Item = &'a str>) -> String {
    let shown = labels.take(6).map(|label| format!("`{}`", excerpt(label)));
    shown.collect::<Vec<_>>().join(", ")
}

/// Rows and columns of a table below a line of names.
fn shape(text: &str) -> (usize, usize) {
    let names = text.lines().next().unwrap_or_default();
    (text.lines().count() - 1, names.split(',').count())
}

fn meta(name: &str, file: &str, text: &str) -> String {
    let (rows, columns) = shape(text);
    format!(
        "name = \"{name}\"\ntitle = \"The user's own data\"\nsource = \"{}\"\n\
         licence = \"the user's\"\ncitation = \"none\"\noptional = true\n\
         remedy = \"run the same command again\"\n\n\
         [[files]]\npath = \"{file}\"\nformat = \"csv\"\nrows = {rows}\ncolumns = {columns}\n",
        Datasets::OWN
    )
}
