//! The names of files and variables.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{env, fs};

use glob::Pattern;

/// The number of folders above a program's that count as near, for paths such as `../data`.
pub const LEVELS: usize = 2;

/// The size above which a file is not searched for paths and variables.
const MAX_TEXT_BYTES: u64 = 1 << 20;

/// The folders of the operating system, whose files are not tracked.
pub(crate) const SYSTEM: &str = "/bin /dev /lib /lib64 /proc /sbin /sys /usr/bin /usr/lib /usr/lib64 /usr/local/bin /usr/local/lib";

/// Returns whether a path belongs to the operating system.
pub(crate) fn is_system(path: &Path) -> bool {
    SYSTEM.split(' ').any(|it| path.starts_with(it)) && !path.starts_with("/dev/shm")
}

/// Returns the real paths of the folders that many other programs use too, such as those above the program's own.
pub(crate) fn wide_folders(root: &Path) -> BTreeSet<PathBuf> {
    let home = env::home_dir().unwrap_or_default();
    let own = [root.to_owned(), env::temp_dir(), home.join(".cache"), home];
    let common = ["/tmp", "/dev/shm", "/etc", "/usr/local"].map(PathBuf::from);
    let real: Vec<_> = own
        .iter()
        .chain(&common)
        .flat_map(fs::canonicalize)
        .collect();
    real.iter()
        .flat_map(|it| it.ancestors())
        .map(Path::to_owned)
        .collect()
}

/// Returns a real path as seen from the folder `root` if it is near, so that the project can be moved.
pub fn name_from(root: &Path, path: &Path) -> PathBuf {
    for (levels, folder) in root.ancestors().take(LEVELS + 1).enumerate() {
        // Every path is below the top of the file system.
        if folder.parent().is_some()
            && let Ok(name) = path.strip_prefix(folder)
        {
            return Path::new(&"../".repeat(levels)).join(name);
        }
    }
    path.to_owned()
}

/// Lists a folder, without hidden and generated files.
pub fn names(folder: &Path) -> Vec<String> {
    let Ok(entries) = fs::read_dir(folder) else {
        return Vec::new();
    };
    entries
        .flatten()
        .filter_map(|entry| entry.file_name().into_string().ok())
        .filter(|name| !name.starts_with('.') && name != "__pycache__")
        .collect()
}

/// Returns whether a name matches a pattern, in which `*` matches any characters.
pub fn matches_pattern(name: &str, pattern: &str) -> bool {
    // For `glob`, two stars stand for folders.
    let escaped = Pattern::escape(pattern).replace("[*]", "*");
    let mut letters: Vec<char> = escaped.chars().collect();
    letters.dedup_by(|a, b| (*a, *b) == ('*', '*'));
    Pattern::new(&String::from_iter(letters)).is_ok_and(|it| it.matches(name))
}

/// Returns the variables that a shell script expands outside its comment lines.
pub fn expanded_variables(script: &str) -> impl Iterator<Item = &str> {
    let code = script
        .lines()
        .filter(|it| !it.trim_start().starts_with('#'));
    code.flat_map(|line| line.split('$').skip(1))
        .filter_map(|rest| {
            let rest = rest.strip_prefix('{').unwrap_or(rest);
            let name = rest
                .split(|c: char| !c.is_alphanumeric() && c != '_')
                .next()?;
            name.starts_with(|c: char| c.is_ascii_alphabetic())
                .then_some(name)
        })
}

/// Returns the text of a file; empty if it is large.
pub(crate) fn small_text(file: &Path) -> String {
    let is_small = |it: fs::Metadata| it.is_file() && it.len() <= MAX_TEXT_BYTES;
    let bytes = file.metadata().is_ok_and(is_small).then(|| fs::read(file));
    String::from_utf8_lossy(&bytes.and_then(Result::ok).unwrap_or_default()).into_owned()
}

/// Returns the variables that a source file reads unseen by the hook: those that a shell script expands, and those in
/// calls such as `Sys.getenv("SIZE")` or `ENV["SIZE"]`.
pub fn named_variables(file: &Path) -> Vec<String> {
    let text = small_text(file);
    if file.extension() == Some("sh".as_ref()) {
        return expanded_variables(&text).map(str::to_owned).collect();
    }
    requested_variables(&text).map(str::to_owned).collect()
}

/// Returns the quoted words in capitals of a Python file that copies all variables, and so may look any of them up.
pub fn copied_variables(file: &Path) -> Vec<String> {
    let text = small_text(file);
    let copies = [
        "environ)",
        "environ.copy(",
        "**os.environ",
        "environ.items(",
    ];
    if !copies.iter().any(|copy| text.contains(copy)) {
        return Vec::new();
    }
    let is_name = |word: &&str| {
        word.starts_with(|c: char| c.is_ascii_uppercase())
            && word
                .chars()
                .all(|c| matches!(c, 'A'..='Z' | '0'..='9' | '_'))
    };
    text.split(['"', '\''])
        .filter(is_name)
        .map(str::to_owned)
        .collect()
}

fn requested_variables(text: &str) -> impl Iterator<Item = &str> {
    let calls = ["getenv(", "env::var(", "env::var_os(", "ENV[", "ENV,"].into_iter();
    let starts = calls.flat_map(move |call| text.match_indices(call));
    // The hook sees whether Python's own function is called.
    let starts = starts.filter(move |(index, _)| !text[..*index].ends_with("os."));
    starts.filter_map(move |(index, call)| {
        let rest = text[index + call.len()..].trim_start_matches([' ', 'b']);
        let (name, _) = rest.strip_prefix(['"', '\''])?.split_once(['"', '\''])?;
        let is_name = name.chars().all(|c| c.is_alphanumeric() || c == '_');
        (is_name && !name.is_empty()).then_some(name)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_languages_request_variables_by_name() {
        let text = r#"Sys.getenv("A"); getenv(name); os.getenv("SEEN"); get(ENV, "B", 1)"#;
        assert_eq!(requested_variables(text).collect::<Vec<_>>(), ["A", "B"]);
    }

    #[test]
    fn a_script_expands_named_variables() {
        let script = " # $COMMENT\necho $1 ${SIZE:-2}/$DATA_2.csv $(date) $_";
        assert_eq!(
            expanded_variables(script).collect::<Vec<_>>(),
            ["SIZE", "DATA_2"]
        );
    }

    #[test]
    fn a_star_matches_any_characters() {
        assert!(
            matches_pattern("a.py", "*.py")
                && matches_pattern("[a].py", "[a]**")
                && matches_pattern("aßb.py", "a*b*")
        );
        assert!(
            !matches_pattern("a.pyc", "*.py")
                && !matches_pattern("b.py", "a*")
                && !matches_pattern("", "?")
        );
    }
}
