//! Removes this machine's folders from the paths that a user typed, before a report or an export shows them.
//!
//! A path below the current folder becomes relative, and one below the home folder starts with `$HOME`, so that a command
//! still works when it is pasted. Of any other absolute path, only the last name is shown.

use std::env;
use std::path::{Path, PathBuf};

use harness_core::shell::quoted;

const HOME: &str = "$HOME";
/// Stands for [`HOME`] until a word is quoted. No argument of a command can contain it.
const HOME_MARK: &str = "\0";

/// The folders to which paths are made relative, each with its replacement.
struct Bases(Vec<(PathBuf, String)>);

impl Bases {
    fn of_this_machine() -> Self {
        Self::new(env::current_dir().ok(), env::home_dir())
    }

    fn new(current: Option<PathBuf>, home: Option<PathBuf>) -> Self {
        let real_home = home.as_ref().and_then(|home| home.canonicalize().ok());
        let homes = home.into_iter().chain(real_home);
        let mut bases = Vec::from_iter(current.map(|folder| (folder, String::new())));
        bases.extend(homes.map(|folder| (folder, format!("{HOME_MARK}/"))));
        bases.retain(|(folder, _)| folder.parent().is_some());
        // The innermost folder comes first. From `/home`, a relative path would name the user.
        bases.sort_by_key(|(folder, _)| std::cmp::Reverse(folder.components().count()));
        Self(bases)
    }

    /// Returns an absolute path as seen from the innermost base that holds it.
    fn relative(&self, path: &Path) -> Option<String> {
        // The current folder is canonical, but a shell's `$PWD` may lead through a link.
        let real = || Some(path.parent()?.canonicalize().ok()?.join(path.file_name()?));
        let real = real();
        self.0.iter().find_map(|(folder, prefix)| {
            let mut paths = [path].into_iter().chain(real.as_deref());
            let rest = paths.find_map(|path| path.strip_prefix(folder).ok())?;
            Some(format!(
                "{prefix}{}",
                rest.to_str().filter(|it| !it.is_empty()).unwrap_or(".")
            ))
        })
    }

    /// Shortens the absolute paths in an argument, such as `iris=/data/mine.csv,label=kind` or `graph=file:/data/net.txt`.
    fn shorten(&self, word: &str) -> String {
        let mut result = String::new();
        let mut rest = word;
        while !rest.is_empty() {
            let length = if rest.starts_with('/') {
                let length = path_length(rest);
                let path = Path::new(&rest[..length]);
                result += &self.relative(path).unwrap_or_else(|| last_name(path));
                length
            } else {
                let starts = ["=/", ",/", "file:/"].into_iter();
                let starts = starts.filter_map(|start| Some(rest.find(start)? + start.len() - 1));
                let length = starts.min().unwrap_or(rest.len());
                result += &rest[..length];
                length
            };
            rest = &rest[length..];
        }
        result
    }

    fn quoted_word(&self, word: &str) -> String {
        let word = self.shorten(word);
        if !word.contains(HOME_MARK) {
            return quoted(&word);
        }
        let quote = |part: &str| {
            if part.is_empty() {
                String::new()
            } else {
                quoted(part)
            }
        };
        let parts: Vec<String> = word.split(HOME_MARK).map(quote).collect();
        parts.join(&format!("\"{HOME}\""))
    }
}

/// Returns the length of the path at the start of a text. A comma ends it, unless a backslash escapes that.
fn path_length(text: &str) -> usize {
    let mut commas = text.match_indices(',').map(|(index, _)| index);
    let end = commas.find(|index| !text[..*index].ends_with('\\'));
    end.unwrap_or(text.len())
}

fn last_name(path: &Path) -> String {
    match (path.parent().and_then(Path::parent), path.file_name()) {
        (Some(_), Some(name)) => format!("…/{}", name.display()),
        _ => path.display().to_string(),
    }
}

/// Returns a command line without this machine's folders.
pub(crate) fn published_command(command: &str) -> String {
    let bases = Bases::of_this_machine();
    let words = shlex::split(command).unwrap_or_default();
    if words.iter().all(|word| bases.shorten(word) == *word) {
        return command.to_owned();
    }
    let words: Vec<String> = words.iter().map(|word| bases.quoted_word(word)).collect();
    words.join(" ")
}

/// Quotes one argument for a shell, without this machine's folders.
pub(crate) fn quoted_word(word: &str) -> String {
    Bases::of_this_machine().quoted_word(word)
}

/// Returns one argument for a sentence, without this machine's folders.
pub(crate) fn shown_word(word: &str) -> String {
    Bases::of_this_machine()
        .shorten(word)
        .replace(HOME_MARK, HOME)
}

/// Returns the form in which a variant records the path of an input. It must still lead to the file, so a path outside
/// the current and the home folder stays absolute.
pub(crate) fn recorded(path: &str) -> String {
    let absolute = Some(Path::new(path)).filter(|path| path.is_absolute());
    match absolute.and_then(|path| Bases::of_this_machine().relative(path)) {
        Some(relative) => relative.replace(HOME_MARK, HOME),
        None => path.to_owned(),
    }
}

/// Returns the file that a [`recorded`] path names.
pub(crate) fn resolved(recorded: &str) -> String {
    match (Path::new(recorded).strip_prefix(HOME), env::home_dir()) {
        (Ok(rest), Some(home)) => home.join(rest).display().to_string(),
        _ => recorded.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bases(current: &str) -> Bases {
        Bases::new(Some(current.into()), Some("/home/ada".into()))
    }

    #[test]
    fn an_argument_names_no_folder_of_this_machine() {
        for (typed, shown) in [
            ("/home/ada/paper/lion.py", "lion.py"),
            ("/home/ada/code/lion.py", r#""$HOME"/code/lion.py"#),
            ("/home/adam/lion.py", "…/lion.py"),
            (
                "iris=/home/ada/my data.csv,label=kind",
                r#"iris="$HOME"'/my data.csv,label=kind'"#,
            ),
            (
                "graph=file:/home/ada/paper/a.txt,file:/lab/ada/b.txt",
                "graph=file:a.txt,file:…/b.txt",
            ),
            (r"/lab/a\,b/c.csv,label=y", "…/c.csv,label=y"),
            ("mspd/demo", "mspd/demo"),
            ("url=https://example.org/a/b", "url=https://example.org/a/b"),
            ("unit=/s", "unit=/s"),
        ] {
            let shown = if shown.contains('…') {
                quoted(shown)
            } else {
                shown.to_owned()
            };
            assert_eq!(bases("/home/ada/paper").quoted_word(typed), shown);
        }
    }

    #[test]
    fn the_home_folder_is_hidden_from_above_too() {
        for current in ["/", "/home"] {
            assert_eq!(
                bases(current).quoted_word("/home/ada/a.py"),
                r#""$HOME"/a.py"#
            );
        }
    }
}
