//! The names of files and variables.

use std::fs;
use std::path::{Path, PathBuf};

/// The number of folders above a program's that count as near, for paths such as `../data`.
pub const LEVELS: usize = 2;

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
    let Some((start, rest)) = pattern.split_once('*') else {
        return name == pattern;
    };
    let Some(name) = name.strip_prefix(start) else {
        return false;
    };
    let ends = name.char_indices().map(|(index, _)| index);
    ends.chain([name.len()])
        .any(|index| matches_pattern(&name[index..], rest))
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_script_expands_named_variables() {
        let script = " # $COMMENT\necho $1 ${SIZE:-2}/$DATA_2.csv $(date) $_";
        assert_eq!(
            Vec::from_iter(expanded_variables(script)),
            ["SIZE", "DATA_2"]
        );
    }

    #[test]
    fn a_star_matches_any_characters() {
        assert!(
            matches_pattern("a.py", "*.py")
                && matches_pattern("a.py", "a.py")
                && matches_pattern("aßb.py", "a*b*")
        );
        assert!(
            !matches_pattern("a.pyc", "*.py")
                && !matches_pattern("b.py", "a*")
                && !matches_pattern("", "?")
        );
    }
}
