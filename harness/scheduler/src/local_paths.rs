//! Removes machine-specific paths from messages, which appear in committed reports and must be
//! identical everywhere.

use std::path::{Path, PathBuf};

/// Makes paths under `folder` relative to it, as in `run.py:5`. In other paths, an ancestor of
/// `folder` or the user's home directory is replaced with `…/`.
pub(crate) fn strip_local_paths(message: &str, folder: &Path) -> String {
    let real = folder.canonicalize().ok();
    let given = std::path::absolute(folder).ok();
    let folders: Vec<PathBuf> = real.into_iter().chain(given).collect();

    let home = std::env::home_dir();
    let mut ancestors: Vec<&Path> = folders
        .iter()
        .flat_map(|folder| folder.ancestors().skip(1))
        .chain(home.as_deref())
        .collect();
    // Replace the longest paths first.
    ancestors.sort_by_key(|folder| std::cmp::Reverse(folder.as_os_str().len()));

    let mut message = message.to_owned();
    for folder in &folders {
        message = replace_folder(&message, folder, "", ".");
    }
    for folder in ancestors {
        message = replace_folder(&message, folder, "…/", "…");
    }
    message
}

/// Replaces the path of `folder` with `prefix` where it starts a longer path, and with `alone`
/// where it appears by itself.
fn replace_folder(text: &str, folder: &Path, prefix: &str, alone: &str) -> String {
    let Some(path) = folder.to_str().filter(|path| path.len() > 1) else {
        return text.to_owned();
    };
    let is_path_char = |c: char| c.is_alphanumeric() || "._-…/".contains(c);

    let mut parts = text.split(path);
    let mut result = parts.next().unwrap_or_default().to_owned();
    for rest in parts {
        // A full stop may end the sentence.
        let continues = rest.trim_start_matches('.').starts_with(is_path_char);
        if result.ends_with(is_path_char) || (continues && !rest.starts_with('/')) {
            // The match is only part of another name.
            result.push_str(path);
            result.push_str(rest);
        } else if let Some(below) = rest.strip_prefix('/') {
            result.push_str(prefix);
            result.push_str(below);
        } else {
            result.push_str(alone);
            result.push_str(rest);
        }
    }
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_holds_no_folder_above_the_papers() {
        let folder = Path::new("/home/ada/papers/mine");
        for (message, expected) in [
            ("bad (/home/ada/papers/mine/run.py:5)", "bad (run.py:5)"),
            ("no '/home/ada/papers/mine'", "no '.'"),
            ("/home/ada/papers/mine2/a", "…/mine2/a"),
            (
                "File \"/home/ada/venv/numpy.py\"",
                "File \"…/venv/numpy.py\"",
            ),
            ("/usr/lib/home/ada/x", "/usr/lib/home/ada/x"),
            ("/home/ada.", "…."),
            ("1/2, not a/b", "1/2, not a/b"),
        ] {
            assert_eq!(strip_local_paths(message, folder), expected);
        }
    }
}
