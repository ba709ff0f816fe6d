//! Finds the paths that a program's text mentions.
//!
//! Compiled code opens files unseen by the hook, but the path nearly always starts from a string in the command, the
//! code, a configuration file or a variable. A mention only decides where to watch, so a wrong one costs little.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{env, fs};

use crate::names::{MAX_TEXT_BYTES, matches_pattern, names};

/// The number of mentioned folders from which relative paths are tried.
const MAX_BASES: usize = 16;
/// The number of paths that the values of one axis add.
const MAX_FILLED: usize = 1000;
/// The characters that end a path outside quotes.
const SEPARATORS: &str = " \t\"'`=,;:()<>|&\0";
/// The characters that start a placeholder or a wildcard.
const WILDCARDS: [char; 6] = ['{', '$', '%', '*', '?', '['];
/// The folders of the operating system.
const SYSTEM: &str = "/bin /dev /etc /lib /lib64 /proc /sbin /sys /usr/bin /usr/lib /usr/lib64 /usr/local/bin /usr/local/lib";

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
}

impl Mentions {
    /// Adds the text of a file, unless it is large.
    pub fn add_file(&mut self, file: &Path) {
        if file
            .metadata()
            .is_ok_and(|it| it.is_file() && it.len() <= MAX_TEXT_BYTES)
        {
            self.add_text(&String::from_utf8_lossy(
                &fs::read(file).unwrap_or_default(),
            ));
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
            for word in quoted.chain(words.filter(|word| word.contains('/'))) {
                self.add(word);
            }
        }

        let words: BTreeSet<&str> = text
            .split(|c: char| !c.is_alphanumeric() && c != '_')
            .collect();
        for word in words.into_iter().filter(|word| word.len() > 1) {
            let value = env::var_os(word).unwrap_or_default();
            self.add(&value.to_string_lossy());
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

    /// Finds the paths for a program in the real path `root`. Relative ones start at `bases`, or at a mentioned folder.
    pub fn resolve(&self, root: &Path, bases: &[&Path]) -> Mentioned {
        let mut found = Mentioned::default();
        let words: Vec<String> = self.0.iter().map(|word| expand_home(word)).collect();
        for word in words.iter().filter(|word| word.starts_with('/')) {
            found.add(Path::new("/"), word, root);
        }

        let folders = found.existing.iter().filter(|path| path.is_dir());
        let mut folders: Vec<PathBuf> = folders.take(MAX_BASES).cloned().collect();
        folders.extend(bases.iter().map(|base| base.to_path_buf()));
        for word in &words {
            // In `{root}/a.csv` and `root + "/a.csv"`, the start is probably one of the folders.
            let rest = match word.split_once('/') {
                Some((start, rest)) if start.is_empty() || start.starts_with(['{', '$']) => rest,
                _ => word,
            };
            for folder in &folders {
                let mut from_folder = Mentioned::default();
                from_folder.add(folder, rest, root);
                found.existing.append(&mut from_folder.existing);
                if bases.first() == Some(&&**folder) && word == rest && word.contains('/') {
                    found.missing.append(&mut from_folder.missing);
                }
            }
        }
        found
    }
}

fn expand_home(word: &str) -> String {
    match (word.strip_prefix("~/"), env::home_dir()) {
        (Some(rest), Some(home)) => home.join(rest).display().to_string(),
        _ => word.to_owned(),
    }
}

/// Returns whether a real path is a folder that many other programs use too, such as one above the program's own.
pub(crate) fn is_wide(folder: &Path, root: &Path) -> bool {
    let home = env::home_dir().unwrap_or_default();
    let common = [
        env::temp_dir(),
        home.join(".cache"),
        home,
        "/dev/shm".into(),
    ];
    root.starts_with(folder)
        || folder.components().count() <= 2 && common.iter().any(|it| it.starts_with(folder))
        || common
            .iter()
            .any(|it| it.canonicalize().is_ok_and(|it| it == folder))
}

impl Mentioned {
    /// Adds what a word leads to. With a placeholder, that is the folder before it, or the matching names of a wide one.
    fn add(&mut self, base: &Path, word: &str, root: &Path) {
        let fixed = word.find(WILDCARDS).map_or(word, |index| &word[..index]);
        let path = base.join(fixed);
        let is_system = SYSTEM.split(' ').any(|it| path.starts_with(it));
        if is_system && !path.starts_with("/dev/shm") {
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

        let (parent, start) = fixed.rsplit_once('/').unwrap_or(("", fixed));
        let folder = base.join(parent);
        if !parent.is_empty() && folder.canonicalize().is_ok_and(|it| !is_wide(&it, root)) {
            self.existing.insert(folder);
            return;
        }
        let last = word[fixed.len()..].split('/').next().unwrap_or_default();
        let end = last.rfind('.').map(|index| &last[index..]);
        let end = end.filter(|it| it[1..].chars().all(char::is_alphanumeric));
        if !parent.is_empty() && (end.is_some() || !start.is_empty()) {
            let pattern = format!("{start}*{}", end.unwrap_or_default());
            let names = names(&folder)
                .into_iter()
                .filter(|name| matches_pattern(name, &pattern));
            self.existing.extend(names.map(|name| folder.join(name)));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_are_found_in_strings_templates_and_words() {
        let temporary = tempfile::tempdir().unwrap();
        let top = temporary.path().canonicalize().unwrap();
        let root = top.join("code");
        for folder in ["code", "data/2024", "my disk", "unnamed"] {
            fs::create_dir_all(top.join(folder)).unwrap();
        }
        for file in ["fold-1.csv", "fold-1.png", "my disk/best"] {
            fs::write(top.join(file), "").unwrap();
        }

        let mut mentions = Mentions::default();
        mentions.add_text(
            "cat ../data/$year/*.csv >../log\nread(f'../fold-{k}.csv')\nsave(f'{out}/best')",
        );
        mentions.add_command(&[format!("--out={}", top.join("my disk").display())]);
        let found = mentions.resolve(&root, &[&root]);

        let real = found.existing.iter().map(|it| it.canonicalize().unwrap());
        let expected = ["data", "fold-1.csv", "my disk", "my disk/best"];
        assert_eq!(
            real.collect::<BTreeSet<_>>(),
            expected.map(|it| top.join(it)).into()
        );
        assert!(found.missing.contains(&root.join("../log")));
    }
}
