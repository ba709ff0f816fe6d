//! Reads the files that `results` names: one table, or a pattern such as `logs/{method}/seed-{seed}.csv`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use harness_core::user_file;

use super::subfolders;
use crate::columns::{Columns, Events, Subfolder, Wanted};
use crate::pattern::{Pattern, Values};
use crate::{READERS, listed};

const MAX_PATHS: usize = 1_000_000;
/// The number of damaged files that an error names.
const MAX_NAMED: usize = 20;

/// The files of a study.
pub(crate) struct Files<'a> {
    /// The folder that `results` is relative to.
    pub(crate) folder: &'a Path,
    pub(crate) results: &'a str,
    /// Whether a path is the study's own output, which no wildcard matches.
    pub(crate) is_output: &'a dyn Fn(&Path) -> bool,
}

/// A file, or the event files of one run's folder.
#[derive(Default)]
struct Source {
    values: Values,
    /// Each event file, with its subfolder; empty for a table.
    events: Vec<(PathBuf, Subfolder)>,
}

impl Files<'_> {
    /// Returns all rows, and a digest of the files.
    pub(crate) fn read(&self, mut wanted: Wanted<'_>) -> Result<(Columns, String), String> {
        let mut hasher = blake3::Hasher::new();
        hasher.update(READERS.as_bytes());
        let mut bytes = |path: &Path| {
            let bytes = user_file::read(&self.folder.join(path).to_string_lossy())?;
            hasher.update(&bytes);
            Ok::<_, String>(bytes)
        };
        let whole = self.folder.join(self.results);
        let mut table = Columns::default();
        if whole.is_file() || !whole.is_dir() && Pattern::new(self.results).is_literal() {
            table = Columns::read(&bytes(Path::new(self.results))?, wanted)?;
        } else {
            let (sources, remarks) = self.sources()?;
            let mut problems = Vec::new();
            wanted.is_run = true;
            for (path, source) in &sources {
                let name = path.to_string_lossy();
                let read = read_source(path, source, &mut bytes, wanted);
                let appended = read.and_then(|part| {
                    table
                        .append(part, &name, &source.values)
                        .map_err(|problem| format!("{name}: {problem}"))
                });
                problems.extend(appended.err());
            }
            if !problems.is_empty() {
                let counts = format!(
                    "{} of {} matches cannot be read",
                    problems.len(),
                    sources.len()
                );
                return Err(format!(
                    "{counts}:\n  {}",
                    listed(problems.into_iter(), MAX_NAMED, "\n  ")
                ));
            }
            for path in sources.keys() {
                hasher.update(path.as_os_str().as_encoded_bytes());
            }
            table.placeholders = Pattern::new(self.results).placeholders();
            table.remarks.extend(remarks);
        }
        if table.rows == 0 {
            return Err(NO_ROWS.to_owned());
        }
        Ok((table, hasher.finalize().to_hex()[..32].to_owned()))
    }

    /// Returns the sources by path, and remarks on the pattern.
    fn sources(&self) -> Result<(BTreeMap<PathBuf, Source>, Vec<String>), String> {
        let (mut sources, mut remarks) = (BTreeMap::<PathBuf, Source>::new(), Vec::new());
        for (path, values) in self.expand(&mut remarks)? {
            let is_folder = self.folder.join(&path).is_dir();
            if is_folder {
                let events = self.events_below(&path)?;
                sources.insert(path, Source { values, events });
            } else if let Some(parent) = path.parent().filter(|_| is_event_file(&path))
                && sources.get(parent).is_none_or(|run| run.values == values)
            {
                let run = sources.entry(parent.to_owned()).or_default();
                run.values = values;
                run.events.push((path, Subfolder::default()));
            } else {
                sources.insert(
                    path,
                    Source {
                        values,
                        events: Vec::new(),
                    },
                );
            }
        }
        subfolders::name(sources.values_mut().map(|run| &mut run.events).collect());
        Ok((sources, remarks))
    }

    /// Returns the paths that match, in order.
    fn expand(&self, remarks: &mut Vec<String>) -> Result<Vec<(PathBuf, Values)>, String> {
        let root = if self.results.starts_with('/') {
            "/"
        } else {
            ""
        };
        let mut found = vec![(PathBuf::from(root), Values::new())];
        for part in self.results.split('/').filter(|part| !part.is_empty()) {
            let (pattern, mut next, mut seen) = (Pattern::new(part), Vec::new(), None);
            for (path, values) in found
                .iter()
                .filter(|(path, _)| self.folder.join(path).join(".").is_dir())
            {
                if part == "**" {
                    next.extend(
                        self.folders_below(path)?
                            .into_iter()
                            .map(|path| (path, values.clone())),
                    );
                } else if pattern.is_literal()
                    && self.folder.join(path).join(part).symlink_metadata().is_ok()
                {
                    next.push((path.join(part), values.clone()));
                } else {
                    for entry in self.entries(path)? {
                        let name = entry.file_name().unwrap_or_default().to_string_lossy();
                        let readings = pattern.matches(&name, values);
                        if readings.len() > 1 && remarks.is_empty() {
                            let values = readings[0]
                                .iter()
                                .map(|(name, value)| format!("{name}={value}"));
                            remarks.push(format!(
                                "`{name}` matches `{part}` in two ways, and is read as {}",
                                listed(values, 9, ", ")
                            ));
                        }
                        next.extend(
                            readings
                                .into_iter()
                                .next()
                                .map(|values| (entry.clone(), values)),
                        );
                        seen.get_or_insert(entry);
                    }
                }
                if next.len() > MAX_PATHS {
                    return Err(format!(
                        "more than {MAX_PATHS} paths match, which is the limit"
                    ));
                }
            }
            if next.is_empty() {
                let example =
                    seen.map_or_else(String::new, |path| format!("; there is {}", path.display()));
                return Err(format!("nothing matches `{part}`{example}"));
            }
            found = next;
        }
        Ok(found)
    }

    /// Returns the event files of a run.
    fn events_below(&self, run: &Path) -> Result<Vec<(PathBuf, Subfolder)>, String> {
        let mut files = Vec::new();
        for folder in self.folders_below(run)? {
            files.extend(
                self.entries(&folder)?
                    .into_iter()
                    .filter(|path| self.folder.join(path).is_file()),
            );
        }
        let example = files
            .first()
            .map(|file| format!(" for files such as {}", file.display()));
        files.retain(|path| is_event_file(path));
        let folders: BTreeSet<&Path> = files.iter().filter_map(|file| file.parent()).collect();
        if run == Path::new(self.results) && folders.len() != 1 {
            return Err(format!(
                "is a folder; give a pattern{}, with placeholders as in \"logs/{{method}}/seed-{{seed}}/metrics.csv\"",
                example.unwrap_or_default()
            ));
        }
        let located = |file: &PathBuf| {
            let below = file
                .parent()
                .and_then(|folder| folder.strip_prefix(run).ok());
            let names = below.into_iter().flatten();
            let subfolder = Subfolder {
                path: names.map(|name| name.to_string_lossy() + "/").collect(),
                ..Subfolder::default()
            };
            (file.clone(), subfolder)
        };
        Ok(files.iter().map(located).collect())
    }

    /// Returns a folder and all folders below it, without following links.
    fn folders_below(&self, top: &Path) -> Result<Vec<PathBuf>, String> {
        let (mut all, mut next) = (vec![top.to_owned()], 0);
        while let Some(folder) = all.get(next).filter(|_| next <= MAX_PATHS) {
            let is_folder = |path: &PathBuf| {
                self.folder
                    .join(path)
                    .symlink_metadata()
                    .is_ok_and(|found| found.is_dir())
            };
            all.extend(self.entries(folder)?.into_iter().filter(is_folder));
            next += 1;
        }
        Ok(all)
    }

    /// Lists a folder in order, without hidden files and studies.
    fn entries(&self, folder: &Path) -> Result<Vec<PathBuf>, String> {
        let names = fs::read_dir(self.folder.join(folder).join("."));
        let names = names.and_then(|entries| entries.map(|entry| Ok(entry?.file_name())).collect());
        let mut names: Vec<_> = names.map_err(|error| format!("{}: {error}", folder.display()))?;
        names.retain(|name| {
            let path = self.folder.join(folder).join(name);
            !name.as_encoded_bytes().starts_with(b".")
                && !(self.is_output)(&path)
                && !path.join("paper.toml").exists()
        });
        names.sort();
        Ok(names.into_iter().map(|name| folder.join(name)).collect())
    }
}

const NO_ROWS: &str = "there are no rows below the header";

fn is_event_file(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    name.contains("tfevents") && !name.ends_with(".profile-empty")
}

/// Reads one source. An error starts with the name of the file.
fn read_source(
    path: &Path,
    source: &Source,
    bytes: &mut impl FnMut(&Path) -> Result<Vec<u8>, String>,
    wanted: Wanted<'_>,
) -> Result<Columns, String> {
    let named = |path: &Path, problem: String| format!("{}: {problem}", path.display());
    let mut events = Events::default();
    for (file, subfolder) in &source.events {
        let read = bytes(file).and_then(|bytes| events.read(&bytes, subfolder, wanted.column));
        read.map_err(|problem| named(file, problem))?;
    }
    let table = if source.events.is_empty() {
        bytes(path).and_then(|bytes| Columns::read(&bytes, wanted))
    } else {
        events.into_columns()
    };
    let table = table.and_then(|table| {
        (table.rows > 0)
            .then_some(table)
            .ok_or_else(|| NO_ROWS.to_owned())
    });
    table.map_err(|problem| named(path, problem))
}
