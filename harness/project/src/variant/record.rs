//! Names and records variants.
//!
//! Each variant has its own folder for reports and tables. Its record in the store,
//! `variants/DIGEST.json`, tells `clean` to keep its cells.

use std::collections::BTreeMap;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use anyhow::{Context as _, Result};
use harness_core::{Size, user_file};
use harness_report::write_atomically;
use kit_files::axis::path_of;
use serde_json::{Value, json};

use crate::own_data;
use crate::request::{ParsedRequest, RunRequest, command};
use crate::workspace::layout::VARIANTS;
use crate::workspace::{Project, typed_paths};

/// Returns the [`command`] for a page or an export, which must name no folder of this machine.
pub(crate) fn published_command(project: &Project, slug: &str, request: &ParsedRequest) -> String {
    typed_paths::published_command(&command(project, slug, request))
}

/// Returns the name of a variant's folder, or `None` for a paper's own cells.
fn folder_name(request: &ParsedRequest) -> Option<String> {
    Some(format!("{PREFIX}{}", request.variant_name()?))
}

/// The prefix of variants' folders.
pub(crate) const PREFIX: &str = "variant-";

/// Returns the folders of a variant's reports, smallest size first.
pub(crate) fn folders(root: &Path, name: &str) -> Vec<PathBuf> {
    let parent = |size: Size| root.join("scratch").join(size.name());
    let folders = Size::ALL.map(|size| parent(size).join(format!("{PREFIX}{name}")));
    folders.into_iter().filter(|path| path.is_dir()).collect()
}

/// Separates a variant's name from the digest of its owner. No name contains it.
pub(crate) const SEPARATOR: char = '@';

/// Returns the folder in the store for the Parquet tables of a run's papers.
pub fn tables_folder(project: &Project, request: &ParsedRequest) -> PathBuf {
    let tables = project.store().join("tables").join(request.size.name());
    match folder_name(request) {
        None => tables,
        Some(name) if project.has_own_store() => tables.join(name),
        Some(name) => {
            let digest = blake3::hash(project.owner().as_bytes()).to_hex();
            tables.join(format!("{name}{SEPARATOR}{}", &digest[..12]))
        }
    }
}

/// Returns the parent of a variant's reports in this folder.
pub(crate) fn reports(project: &Project, request: &ParsedRequest) -> PathBuf {
    let name = folder_name(request).unwrap_or_default();
    project.scratch(request.size).join(name)
}

/// A variant as recorded in a store.
#[derive(Debug)]
pub(crate) struct VariantRecord {
    pub(crate) path: PathBuf,
    pub(crate) request: ParsedRequest,
    /// The folder in which it was run; `None` in records of earlier releases.
    pub(crate) owner: Option<String>,
    /// Whether its reports went to `--out`.
    pub(crate) has_out: bool,
    /// The papers that it may have run; empty if unknown.
    papers: Vec<String>,
    /// The digests of its `file:PATH` inputs.
    files: BTreeMap<String, String>,
}

impl VariantRecord {
    pub(crate) fn is_owned_by(&self, project: &Project) -> bool {
        project.has_own_store() || self.owner == Some(project.owner())
    }

    pub(crate) fn may_have_run(&self, slug: &str) -> bool {
        let mut papers = self.papers.iter().chain(&self.request.papers).peekable();
        papers.peek().is_none() || papers.any(|paper| paper == slug)
    }

    /// Returns whether its input files are readable from here, and unchanged.
    pub(crate) fn has_same_files(&self) -> bool {
        let current = files(&self.request);
        let mut recorded_files = self.files.iter();
        recorded_files.all(|(path, digest)| current.get(path) == Some(digest))
    }
}

/// Records a variant in the project's store, so that its cells are kept. `datasets` is the folder of its data.
pub fn record(project: &Project, datasets: &Path, request: &ParsedRequest) -> Result<()> {
    let mut papers = request.papers.clone();
    if papers.is_empty() {
        papers.extend(project.papers().iter().map(|paper| paper.slug.to_owned()));
    }
    let owner = (!project.has_own_store()).then(|| project.owner());
    let store = project.store();
    write(&store, datasets, request, owner.as_deref(), &papers)
}

/// Writes the record of a variant and a copy of its `--with` file.
fn write(
    store: &Path,
    datasets: &Path,
    request: &ParsedRequest,
    owner: Option<&str>,
    papers: &[String],
) -> Result<()> {
    if !request.is_variant() {
        return Ok(());
    }

    let mut words = RunRequest {
        data: own_data::copies(datasets, request)?,
        ..request.options()
    }
    .to_words();
    let folder = store.join(VARIANTS);
    if let Some(with) = &request.with {
        // Keep a copy, since the file may change or disappear.
        let copy = format!("{}.toml", blake3::hash(with.text.as_bytes()).to_hex());
        write_atomically(&folder.join(&copy), with.text.as_bytes())?;
        let own = with.path.display().to_string();
        for word in words.iter_mut().filter(|word| **word == own) {
            word.clone_from(&copy);
        }
    }

    let key = words.iter().cloned().chain(owner.map(str::to_owned));
    let path = folder.join(format!("{}.json", request.digest(key)));
    let text = json!({
        "schema": 1, "arguments": words, "files": files(request),
        "owner": owner, "out": request.out.is_some(), "papers": papers,
    });
    if !write_atomically(&path, text.to_string().as_bytes())? {
        // This fails on a read-only store, where the order cannot change anyway.
        drop(touch(&path));
    }
    Ok(())
}

#[expect(
    clippy::disallowed_methods,
    reason = "the time orders the records of one name and affects no result"
)]
fn touch(path: &Path) -> std::io::Result<()> {
    fs::File::open(path)?.set_modified(SystemTime::now())
}

/// Returns the digests of the files that axes name as `file:PATH`.
pub(crate) fn files(request: &ParsedRequest) -> BTreeMap<String, String> {
    let in_cases = request.cases().flat_map(|case| case.values.values());
    let lists = request.sets().map(|set| &set.values).chain(in_cases);
    let values = lists.flatten();
    let paths = values.filter_map(|value| Some(value.split_once("file:")?.1.to_owned()));

    let with = request.with.iter();
    let strings = with.flat_map(|with| with.text.split(['"', '\'']));
    let named = strings.filter_map(|text| Some(text.strip_prefix("file:")?.to_owned()));

    let paths = paths.chain(named).map(|file| path_of(&file).to_owned());
    let digest = |path: &str| Some(blake3::hash(&user_file::bytes(path).ok()?).to_string());
    paths
        .filter_map(|path| digest(&path).map(|digest| (path, digest)))
        .collect()
}

/// Returns the variants recorded in a store.
pub(crate) fn recorded(store: &Path) -> Result<Vec<VariantRecord>> {
    let folder = store.join(VARIANTS);
    let entries = match fs::read_dir(&folder) {
        Ok(entries) => entries,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        Err(error) => return Err(error).with_context(|| folder.display().to_string()),
    };

    let mut recorded = Vec::new();
    for entry in entries {
        let path = entry.with_context(|| folder.display().to_string())?.path();
        if path
            .extension()
            .is_some_and(|extension| extension == "json")
            && let Some(record) = read(&path)
        {
            recorded.push(record);
        }
    }
    recorded.sort_by(|a, b| a.path.cmp(&b.path));
    Ok(recorded)
}

/// Returns whether a name is that of a copied `--with` file. No other file is read or removed.
fn is_copy(name: &str) -> bool {
    let digits = name.strip_suffix(".toml").unwrap_or_default();
    digits.len() == 64 && digits.bytes().all(|digit| digit.is_ascii_hexdigit())
}

/// Reads a record; returns `None` for any other file.
fn read(path: &Path) -> Option<VariantRecord> {
    let value: Value = serde_json::from_str(&fs::read_to_string(path).ok()?).ok()?;
    let mut words: Vec<String> = serde_json::from_value(value.get("arguments")?.clone()).ok()?;

    if let Some(flag) = words.iter().position(|word| word == "--with") {
        let copy = words.get(flag + 1).filter(|copy| is_copy(copy))?;
        let copy = path.with_file_name(copy);
        copy.to_str()?.clone_into(&mut words[flag + 1]);
    }

    for index in 1..words.len() {
        if words[index - 1] == "--data" {
            // Resolve the tables relative to the record, since the project may have moved.
            let (name, copy) = words[index].split_once('=')?;
            let (_, relative) = copy.rsplit_once(&format!("/{VARIANTS}/"))?;
            let copy = path.with_file_name(relative);
            words[index] = format!("{name}={}", copy.to_str()?.replace(',', "\\,"));
        }
    }

    Some(VariantRecord {
        path: path.to_owned(),
        request: ParsedRequest::new(RunRequest::from_words(words).ok()?),
        owner: value["owner"].as_str().map(str::to_owned),
        has_out: value["out"] == true,
        papers: serde_json::from_value(value["papers"].clone()).unwrap_or_default(),
        files: serde_json::from_value(value["files"].clone()).unwrap_or_default(),
    })
}

#[cfg(test)]
mod tests {
    use harness_core::seeds::ROOT_SEED;

    use super::*;

    #[test]
    fn a_variant_is_known_by_what_it_changes() {
        let folder_name = |options: &RunRequest| folder_name(&ParsedRequest::new(options.clone()));
        let own = RunRequest::default();
        let seed = |seed| RunRequest {
            seed: Some(seed),
            ..RunRequest::default()
        };
        assert_eq!(folder_name(&own), None);
        assert_eq!(folder_name(&seed(ROOT_SEED)), None, "the paper's own seed");
        let jobs = RunRequest {
            jobs: Some(3),
            ..seed(7)
        };
        assert_eq!(folder_name(&jobs), folder_name(&seed(7)));
        assert_ne!(folder_name(&seed(7)), folder_name(&seed(8)));
        let set = |texts: &[&str]| {
            folder_name(&RunRequest {
                set: texts.iter().map(|text| (*text).to_owned()).collect(),
                ..RunRequest::default()
            })
        };
        assert_ne!(set(&["a.b=1", "c.d=2"]), set(&["a.b=1--setc.d=2"]));
    }

    #[test]
    fn a_record_gives_the_arguments_back() {
        let folder = tempfile::tempdir().expect("a folder");
        let request = RunRequest {
            papers: vec!["p".into()],
            size: Size::Smoke,
            set: vec!["a.b=file:x y,-1".into()],
            seed: Some(7),
            ..RunRequest::default()
        };
        let request = ParsedRequest::new(request);
        let own = ParsedRequest::new(RunRequest::default());
        let note = |request| write(folder.path(), Path::new(""), request, None, &[]);
        note(&request).expect("written");
        note(&own).expect("nothing to write");
        fs::write(folder.path().join("variants/mine.json"), "{}").expect("written");
        // A record must not point outside the folder, since cleaning would remove that file.
        let other = json!({ "arguments": ["run", "--with", "../other.toml"] }).to_string();
        fs::write(folder.path().join("variants/other.json"), other).expect("written");
        fs::write(folder.path().join("other.toml"), "").expect("written");
        let recorded = recorded(folder.path()).expect("readable");
        let [VariantRecord { request: found, .. }] = recorded.as_slice() else {
            panic!("one variant: {recorded:?}");
        };
        assert_eq!(format!("{found:?}"), format!("{request:?}"));
    }

    #[test]
    fn the_tables_of_a_variant_are_found_where_the_project_is_now() {
        let folder = tempfile::tempdir().expect("a folder");
        let [old, new] = ["old", "new"].map(|name| folder.path().join(name));
        let request = RunRequest {
            data: vec!["iris=mine.csv".into(), "wine=other.csv".into()],
            ..RunRequest::default()
        };
        let request = ParsedRequest::new(request);
        let datasets = old.join(VARIANTS).join("data-0123456789ab");
        write(&old, &datasets, &request, None, &[]).expect("written");
        fs::rename(&old, &new).expect("a new name");
        let recorded = recorded(&new).expect("readable");
        let datasets = new.join(VARIANTS).join("data-0123456789ab");
        let copies = own_data::copies(&datasets, &request).expect("well-formed");
        assert_eq!(recorded[0].request.data, copies);
    }
}
