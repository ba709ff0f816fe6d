//! Reads the files that `results` names: one table, or a pattern such as `logs/{method}/seed-{seed}.csv`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use harness_core::user_file;
use harness_study_core::DataDoubt;

use super::subfolders;
use crate::columns::{Columns, Events, Subfolder, Wanted, number};
use crate::pattern::{Pattern, Values};
use crate::{READERS, listed};

const MAX_PATHS: usize = 1_000_000;
/// The number of damaged files that an error names.
const MAX_NAMED: usize = 20;
const NO_ROWS: &str = "there are no rows below the header";

/// The files of a study.
pub(crate) struct Files<'a> {
    /// The folder that `results` is relative to.
    pub(crate) folder: &'a Path,
    pub(crate) results: &'a str,
    /// The study's `split-at`.
    pub(crate) splits_at_last: Option<bool>,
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
    pub(crate) fn read(&self, wanted: Wanted<'_>) -> Result<(Columns, String), String> {
        let mut hasher = blake3::Hasher::new();
        hasher.update(READERS.as_bytes());

        let path = self.folder.join(self.results);
        let is_one_table =
            path.is_file() || !path.is_dir() && Pattern::new(self.results).is_literal();
        let mut table = if is_one_table {
            let bytes = self.read_file(Path::new(self.results), &mut hasher)?;
            Columns::read(&bytes, wanted)?
        } else {
            self.read_matches(wanted, &mut hasher)?
        };

        if table.rows == 0 {
            return Err(NO_ROWS.to_owned());
        }
        table.normalise_numbers(wanted)?;
        Ok((table, hasher.finalize().to_hex()[..32].to_owned()))
    }

    fn read_file(&self, path: &Path, hasher: &mut blake3::Hasher) -> Result<Vec<u8>, String> {
        let bytes = user_file::read(&self.folder.join(path).to_string_lossy())?;
        hasher.update(&bytes);
        Ok(bytes)
    }

    /// Reads all sources that match the pattern into one table.
    fn read_matches(
        &self,
        mut wanted: Wanted<'_>,
        hasher: &mut blake3::Hasher,
    ) -> Result<Columns, String> {
        let mut doubt = None;
        let sources = self.sources(&mut doubt)?;
        wanted.is_run = true;

        let mut table = Columns::default();
        let mut problems = Vec::new();
        for (path, source) in &sources {
            let name = path.to_string_lossy();
            let part = read_source(
                path,
                source,
                &mut |file| self.read_file(file, hasher),
                wanted,
            );
            let appended = part.and_then(|part| {
                table
                    .append(part, &name, &source.values)
                    .map_err(|problem| format!("{name}: {problem}"))
            });
            problems.extend(appended.err());
        }
        if !problems.is_empty() {
            let count = problems.len();
            return Err(format!(
                "{count} of {} matches cannot be read:\n  {}",
                sources.len(),
                listed(problems.into_iter(), MAX_NAMED, "\n  ")
            ));
        }

        for path in sources.keys() {
            hasher.update(path.as_os_str().as_encoded_bytes());
        }
        table.placeholders = Pattern::new(self.results).placeholders();
        table.doubt = doubt;
        Ok(table)
    }

    /// Returns the sources by path. `doubt` receives the first name that has two readings.
    fn sources(&self, doubt: &mut Option<DataDoubt>) -> Result<BTreeMap<PathBuf, Source>, String> {
        let mut sources = BTreeMap::<PathBuf, Source>::new();
        for (path, values) in self.expand(doubt)? {
            if self.folder.join(&path).is_dir() {
                let events = self.events_below(&path)?;
                sources.insert(path, Source { values, events });
            } else if is_event_file(&path)
                && let Some(parent) = path.parent()
                && sources.get(parent).is_none_or(|run| run.values == values)
            {
                let run = sources.entry(parent.to_owned()).or_default();
                run.values = values;
                run.events.push((path, Subfolder::default()));
            } else {
                let events = Vec::new();
                sources.insert(path, Source { values, events });
            }
        }

        subfolders::name(sources.values_mut().map(|run| &mut run.events).collect());
        Ok(sources)
    }

    /// Returns the paths that match, in order.
    fn expand(&self, doubt: &mut Option<DataDoubt>) -> Result<Vec<(PathBuf, Values)>, String> {
        let root = if self.results.starts_with('/') {
            "/"
        } else {
            ""
        };
        let mut paths = vec![(PathBuf::from(root), Values::new())];
        for part in self.results.split('/').filter(|part| !part.is_empty()) {
            paths = self.expand_part(&paths, part, doubt)?;
        }
        Ok(paths)
    }

    /// Returns the paths below `parents` that match the next part of the pattern.
    fn expand_part(
        &self,
        parents: &[(PathBuf, Values)],
        part: &str,
        doubt: &mut Option<DataDoubt>,
    ) -> Result<Vec<(PathBuf, Values)>, String> {
        let pattern = Pattern::new(part);
        let mut next = Vec::new();
        let mut seen = None;
        for (path, values) in parents {
            if !self.folder.join(path).join(".").is_dir() {
                continue;
            }

            if part == "**" {
                for folder in self.folders_below(path)? {
                    next.push((folder, values.clone()));
                }
            } else if pattern.is_literal()
                && self.folder.join(path).join(part).symlink_metadata().is_ok()
            {
                next.push((path.join(part), values.clone()));
            } else {
                for entry in self.entries(path)? {
                    let name = entry.file_name().unwrap_or_default().to_string_lossy();
                    let mut readings = pattern.matches(&name, values);
                    if readings.len() > 1 && self.splits_at_last.is_none() {
                        doubt.get_or_insert_with(|| two_readings(&name, part, &readings));
                    }
                    if self.splits_at_last != Some(true) {
                        readings.truncate(1);
                    }
                    next.extend(readings.pop().map(|values| (entry.clone(), values)));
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
        Ok(next)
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

        Ok(files
            .iter()
            .map(|file| (file.clone(), subfolder_of(file, run)))
            .collect())
    }

    /// Returns a folder and all folders below it, without following links.
    fn folders_below(&self, top: &Path) -> Result<Vec<PathBuf>, String> {
        let mut all = vec![top.to_owned()];
        let mut next = 0;
        while next < all.len() && next <= MAX_PATHS {
            for path in self.entries(&all[next])? {
                let metadata = self.folder.join(&path).symlink_metadata();
                if metadata.is_ok_and(|metadata| metadata.is_dir()) {
                    all.push(path);
                }
            }
            next += 1;
        }
        Ok(all)
    }

    /// Lists a folder in order, without hidden files and studies.
    fn entries(&self, folder: &Path) -> Result<Vec<PathBuf>, String> {
        let mut names: Vec<_> = fs::read_dir(self.folder.join(folder).join("."))
            .and_then(|entries| entries.map(|entry| Ok(entry?.file_name())).collect())
            .map_err(|error| format!("{}: {error}", folder.display()))?;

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

/// Describes a name with a first and a last reading. The one with more numbers is likelier, so its remedy comes first.
fn two_readings(name: &str, part: &str, readings: &[Values]) -> DataDoubt {
    let mut remedies: Vec<_> = ["first", "last"].into_iter().zip(readings).collect();
    remedies.sort_by_key(|(_, reading)| {
        let values = reading.iter();
        values.filter(|(_, value)| number(value).is_none()).count()
    });
    let remedies = remedies.into_iter().map(|(word, reading)| {
        let values = reading
            .iter()
            .map(|(name, value)| format!("{name}={value}"));
        let values = listed(values, 9, " ");
        format!("`split-at = \"{word}\"` to [study] for {values}")
    });
    DataDoubt {
        fact: format!("`{name}` matches `{part}` in two ways"),
        remedy: format!("add {}", listed(remedies, 2, ", or ")),
    }
}

/// Returns the subfolder of a run that holds a file.
fn subfolder_of(file: &Path, run: &Path) -> Subfolder {
    let below = file
        .parent()
        .and_then(|folder| folder.strip_prefix(run).ok());
    let names = below.into_iter().flatten();
    Subfolder {
        path: names.map(|name| name.to_string_lossy() + "/").collect(),
        ..Subfolder::default()
    }
}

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
    match table {
        Ok(table) if table.rows > 0 => Ok(table),
        Ok(_) => Err(named(path, NO_ROWS.to_owned())),
        Err(problem) => Err(named(path, problem)),
    }
}
