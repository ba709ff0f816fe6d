//! Reads the files of a manifest as text.

use std::fs;
use std::num::NonZero;
use std::path::{Path, PathBuf};

use harness_core::{manifest, user_file};

use super::points_file;

/// Reads a manifest together with the files that it includes, and its published points.
pub(crate) fn whole_manifest(path: &Path) -> Result<String, String> {
    let text = with_included(path)?;
    manifest::join_points(text.clone(), |name| {
        let file = path.with_file_name(name);
        if !file.exists() {
            let place = mention(&text, name).unwrap_or_else(|| "a [[curve]]".to_owned());
            return Err(format!(
                "{name}, which {place} names, does not exist; save the points there, or correct `file`"
            ));
        }
        points_file::read(&file)
            .map_err(|problem| format!("its published points in {name}: {problem}"))
    })
}

/// Returns the first line of a manifest that has a name, as in `line 9 of paper.toml`.
fn mention(text: &str, name: &str) -> Option<String> {
    manifest::split_files(text)
        .into_iter()
        .find_map(|(file, text)| {
            let index = text.lines().position(|line| line.contains(name))?;
            Some(format!("line {} of {file}", index + 1))
        })
}

/// Reads a manifest together with the files that it includes.
pub(crate) fn with_included(path: &Path) -> Result<String, String> {
    manifest::join_files(manifest_text(path)?, |name| {
        let text = manifest_text(&path.with_file_name(name));
        text.map_err(|problem| format!("its included file {name}: {problem}"))
    })
}

/// Returns the paths of all files that [`whole_manifest`] reads; `None` if the manifest cannot be read.
pub(crate) fn manifest_paths(path: &Path) -> Option<Vec<PathBuf>> {
    let text = with_included(path).ok()?;
    let files = manifest::split_files(&text)
        .into_iter()
        .map(|(name, _)| name);
    let names = files.chain(manifest::points_files(&text));
    Some(names.map(|name| path.with_file_name(name)).collect())
}

/// Reads one file of a manifest as UTF-8.
fn manifest_text(path: &Path) -> Result<String, String> {
    let bytes =
        user_file::read(&path.to_string_lossy()).map_err(|problem| match fs::read_link(path) {
            Ok(target) if !path.exists() => {
                format!("is a link to {}, which does not exist", target.display())
            }
            _ => problem,
        })?;
    let text = user_file::decoded(&bytes).map(str::to_owned);
    text.map_err(|problem| match invalid_excerpt(&bytes) {
        Some(words) => format!("{problem}: `{words}`; save the file as UTF-8"),
        None => problem,
    })
}

/// Returns the text around the first invalid UTF-8 byte, unless the file starts with that.
fn invalid_excerpt(bytes: &[u8]) -> Option<String> {
    const CONTEXT: usize = 16;
    let start = NonZero::new(std::str::from_utf8(bytes).err()?.valid_up_to())?.get();
    let before = String::from_utf8_lossy(&bytes[..start]);
    let after = String::from_utf8_lossy(&bytes[start..]);

    let before: Vec<char> = before.rsplit('\n').next()?.chars().collect();
    let before = &before[before.len().saturating_sub(CONTEXT)..];
    let after = after.lines().next()?.chars().take(CONTEXT);
    Some(before.iter().copied().chain(after).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_manifest_that_is_no_text_is_named_with_its_line() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("paper.toml");
        let problem = |bytes: &[u8]| {
            fs::write(&path, bytes).expect("written");
            manifest_text(&path).expect_err("no text")
        };
        assert_eq!(
            problem(b"schema = 2\npaper = { authors = [\"J. M\xfcller\"], year = 2020 }\n"),
            "line 2: not text in UTF-8: `authors = [\"J. M\u{fffd}ller\"], year = `; save the file as UTF-8"
        );
        assert!(problem(b"1\n\xfc\n").starts_with("line 2: not text in UTF-8: `\u{fffd}`"));
        assert!(problem(b"\xff\xfes\0").contains("UTF-16"));
        fs::write(&path, b"\xef\xbb\xbfschema = 2\n").expect("written");
        assert_eq!(manifest_text(&path), Ok("schema = 2\n".to_owned()));
        fs::remove_file(&path).expect("removed");
        std::os::unix::fs::symlink("gone.toml", &path).expect("a link");
        let problem = manifest_text(&path).expect_err("no file");
        assert_eq!(problem, "is a link to gone.toml, which does not exist");
    }
}
