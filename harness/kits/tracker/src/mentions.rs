//! Finds the paths that a program's text mentions.
//!
//! Compiled code opens files unseen by the hook, but the path nearly always starts from a string in the command, the
//! code, a configuration file or a variable. A mention only decides where to watch, so a wrong one costs little.

use std::collections::BTreeSet;
use std::env;
use std::path::{Path, PathBuf};

use glob::Pattern;

use crate::names::{LEVELS, expanded_variables, is_system, small_text, wide_folders};

/// The number of mentioned folders from which relative paths are tried.
const MAX_BASES: usize = 16;
/// The number of paths that a pattern, or the values of one axis, add.
const MAX_FILLED: usize = 1000;
/// The characters that end a path outside quotes.
const SEPARATORS: &str = " \t\"'`=,;:()<>|&\0";
/// The characters that start a placeholder or a wildcard.
const WILDCARDS: [char; 6] = ['{', '$', '%', '*', '?', '['];
/// The extensions of the files other than code that are searched for paths.
pub(crate) const CONFIGURATIONS: [&str; 8] =
    ["cfg", "conf", "env", "ini", "json", "toml", "yaml", "yml"];

/// The strings of a program that may be paths.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Mentions(BTreeSet<String>);

/// The absolute paths that mentions lead to. They still have their links.
#[derive(Debug, Default)]
pub struct Mentioned {
    /// The files and folders that exist.
    pub existing: BTreeSet<PathBuf>,
    /// The names that an existing folder lacks.
    pub missing: BTreeSet<PathBuf>,
    /// Whether the names in every folder are matched against a pattern. A watch would see that as a listing.
    expands_all: bool,
}

impl Mentions {
    /// Adds the text of a file, unless it is large.
    pub fn add_file(&mut self, file: &Path) {
        self.add_text(&small_text(file));
    }

    /// Adds the texts of those files that hold a configuration.
    pub fn add_configurations(&mut self, files: impl IntoIterator<Item = impl AsRef<Path>>) {
        for file in files {
            let extension = file.as_ref().extension().unwrap_or_default();
            if CONFIGURATIONS.iter().any(|it| extension == *it) {
                self.add_file(file.as_ref());
            }
        }
    }

    /// Adds the arguments of a command.
    pub fn add_command(&mut self, command: &[String]) {
        for word in command {
            self.add(word.split_once('=').map_or(word, |(_, value)| value));
            self.add_text(word);
        }
    }

    /// Adds the quoted strings of a text, its words with a slash, and the values of the variables that it names.
    fn add_text(&mut self, text: &str) {
        for line in text.lines() {
            let quoted = line.split(['"', '\'']).skip(1).step_by(2);
            let words = line.split(|c| SEPARATORS.contains(c));
            for word in quoted
                .clone()
                .chain(words.filter(|word| word.contains('/')))
            {
                self.add(word);
            }
            // As in `file.path("..", "data")` or `file.path(Sys.getenv("HOME"), "data")`.
            let mut parts = quoted.map(|it| value_of(it).unwrap_or_else(|| it.to_owned()));
            if let Some(mut path) = parts.find(|it| it.starts_with(['/', '~']) || it == "..") {
                for part in parts.take(4) {
                    path = format!("{path}/{part}");
                    self.add(&path);
                }
            }
        }

        let mut words: BTreeSet<&str> = text
            .split(|c: char| !c.is_alphanumeric() && c != '_')
            .collect();
        words.extend((text.contains("home()") || words.contains("expanduser")).then_some("HOME"));
        for word in words.into_iter().filter(|word| word.len() > 1) {
            self.add(&value_of(word).unwrap_or_default());
        }
    }

    fn add(&mut self, word: &str) {
        if word.contains(char::is_alphanumeric) && !word.contains(['\0', '\u{fffd}']) {
            self.0.insert(word.to_owned());
        }
    }

    /// Adds the paths that result if a placeholder which is named like an axis gets one of its values.
    pub fn fill(&mut self, axis: &str, values: &BTreeSet<String>) {
        let name = axis.replace('-', "_");
        for placeholder in [
            format!("${{{name}}}"),
            format!("{{{name}}}"),
            format!("${name}"),
        ] {
            let templates = self
                .0
                .iter()
                .filter(|it| it.contains(&placeholder) && it.contains('/'));
            let filled =
                templates.flat_map(|it| values.iter().map(|value| it.replace(&placeholder, value)));
            let filled: Vec<String> = filled.take(MAX_FILLED).collect();
            self.0.extend(filled);
        }
    }

    /// Keeps only the absolute paths.
    #[must_use]
    pub fn only_absolute(mut self) -> Self {
        self.0.retain(|word| word.starts_with(['/', '~']));
        self
    }

    /// Adds other mentions.
    pub fn extend(&mut self, other: &Self) {
        self.0.extend(other.0.iter().cloned());
    }

    /// Returns the paths that one string spells out from the top of the file system, apart from placeholders.
    pub fn spelt(&self, root: &Path) -> BTreeSet<PathBuf> {
        let mut found = Mentioned {
            expands_all: true,
            ..Mentioned::default()
        };
        let (words, wide) = (self.0.iter().map(|word| expand(word)), wide_folders(root));
        for word in words.filter(|word| word.starts_with('/')) {
            found.add(Path::new("/"), &word, &wide);
        }
        found.existing
    }

    /// Finds the paths for a program in the real path `root`, whose relative paths start at `bases`.
    pub fn resolve(&self, root: &Path, bases: &[PathBuf]) -> Mentioned {
        let mut found = Mentioned::default();
        let wide = wide_folders(root);
        let words: Vec<String> = self.0.iter().map(|word| expand(word)).collect();
        for word in words.iter().filter(|word| word.starts_with('/')) {
            found.add(Path::new("/"), word, &wide);
        }

        let folders = found.existing.iter().filter(|path| path.is_dir());
        let mut folders: Vec<PathBuf> = folders.take(MAX_BASES).cloned().collect();
        let above = root
            .ancestors()
            .skip(1)
            .take(LEVELS.min(LEVELS * bases.len()));
        folders.extend(above.map(Path::to_owned));
        for word in &words {
            // In `{root}/a.csv` and `root + "/a.csv"`, the start may be another folder, and so it may for `data/a.csv`.
            let (rest, others) = match word.split_once('/') {
                Some((start, rest)) if start.is_empty() || start.starts_with(['{', '$']) => {
                    (rest, &folders[..])
                }
                Some(_) if !word.contains(WILDCARDS) => (&**word, &folders[..]),
                _ => (&**word, &[][..]),
            };
            for folder in bases.iter().chain(others) {
                let mut from_folder = Mentioned::default();
                from_folder.add(folder, rest, &wide);
                found.existing.append(&mut from_folder.existing);
                if bases.first() == Some(folder) && word == rest && word.contains('/') {
                    found.missing.append(&mut from_folder.missing);
                }
            }
        }
        found
    }
}

fn value_of(variable: &str) -> Option<String> {
    env::var_os(variable)?.into_string().ok()
}

/// Replaces a leading `~`, `{Path.home()}` or variable by its value.
fn expand(word: &str) -> String {
    let (start, rest) = word.split_once('/').unwrap_or_default();
    let name = match start {
        _ if start == "~" || start.ends_with("home()}") => Some("HOME"),
        _ => expanded_variables(start).find(|it| start.trim_matches(['$', '{', '}']) == *it),
    };
    let value = name.and_then(value_of);
    value.map_or_else(|| word.to_owned(), |value| format!("{value}/{rest}"))
}

/// Returns the pattern of a name that may have placeholders, such as `fold-*.csv` for `fold-{k}.csv`.
fn pattern_of(name: &str) -> String {
    let Some((start, rest)) = name.split_once(WILDCARDS) else {
        return Pattern::escape(name);
    };
    let end = rest.rfind('.').map(|index| &rest[index..]);
    let end = end.filter(|it| it[1..].chars().all(char::is_alphanumeric));
    format!("{}*{}", Pattern::escape(start), end.unwrap_or_default())
}

impl Mentioned {
    /// Adds what a word leads to. With a placeholder, that is the folder before it, and the paths that match.
    fn add(&mut self, base: &Path, word: &str, wide: &BTreeSet<PathBuf>) {
        let fixed = word.find(WILDCARDS).map_or(word, |index| &word[..index]);
        let path = base.join(fixed);
        if is_system(&path) {
            return;
        }
        if fixed.len() == word.len() {
            if path.exists() {
                self.existing.insert(path);
            } else if path
                .parent()
                .is_some_and(|it| it.is_dir() && it.parent().is_some())
            {
                self.missing.insert(path);
            }
            return;
        }

        let (parent, _) = fixed.rsplit_once('/').unwrap_or_default();
        let folder = base.join(parent);
        let Some(real) = folder.canonicalize().ok().filter(|_| !parent.is_empty()) else {
            return;
        };
        let names: Vec<String> = word[parent.len() + 1..]
            .split('/')
            .map(pattern_of)
            .collect();
        let is_wide = wide.contains(&real);
        let is_expanded = if is_wide {
            names[0] != "*"
        } else {
            self.expands_all
        };
        if is_expanded && names.last().is_some_and(|it| it != "*") {
            let start = Pattern::escape(&folder.to_string_lossy());
            let paths = glob::glob(&format!("{start}/{}", names.join("/")));
            self.existing
                .extend(paths.into_iter().flatten().flatten().take(MAX_FILLED));
        }
        self.existing.extend((!is_wide).then_some(folder));
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn paths_are_found_in_strings_templates_and_words() {
        let temporary = tempfile::tempdir().unwrap();
        let top = temporary.path().canonicalize().unwrap();
        let root = top.join("code");
        for folder in ["code", "data/2024", "my disk", "w", "tables"] {
            fs::create_dir_all(top.join(folder)).unwrap();
        }
        for file in ["fold-1.csv", "fold-1.png", "my disk/best"] {
            fs::write(top.join(file), "").unwrap();
        }

        let mut mentions = Mentions::default();
        mentions.add_text(
            "cat ../data/$year/*.csv >../log\nread(f'../fold-{k}.csv')\nsave(f'{out}/best', 'w')\njoin('..', 'tables')",
        );
        mentions.add_command(&[format!("--out={}", top.join("my disk").display())]);
        let found = mentions.resolve(&root, std::slice::from_ref(&root));

        let real = found.existing.iter().map(|it| it.canonicalize().unwrap());
        let expected = ["data", "fold-1.csv", "my disk", "my disk/best", "tables"];
        assert_eq!(
            real.collect::<BTreeSet<_>>(),
            expected.map(|it| top.join(it)).into()
        );
        assert!(found.missing.contains(&root.join("../log")));
    }
}
