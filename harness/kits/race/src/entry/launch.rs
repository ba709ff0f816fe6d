//! An entry's command and name.

use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The longest name in an axis value.
const MAX_SLUG: usize = 48;

/// The settings for launching a user's file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Launch {
    /// A Python file, an executable that calls [`serve`](super::serve), or a PyTorch optimiser as
    /// `MODULE:CLASS` or `FILE.py:CLASS`.
    pub file: PathBuf,
    /// The interpreter for a Python file.
    pub python: PathBuf,
    /// Whether the file defines a problem and not a method.
    pub is_problem: bool,
    /// The time limit between two messages.
    pub timeout: Duration,
}

impl Launch {
    /// Returns the module or file and the class, if the entry is a class.
    pub(super) fn class(&self) -> Option<(&str, &str)> {
        let (source, class) = self.file.to_str()?.rsplit_once(':')?;
        let is_name = !class.is_empty() && class.chars().all(|c| c.is_alphanumeric() || c == '_');
        (is_name && !self.file.exists()).then_some((source, class))
    }

    /// Returns the file that must exist; `None` for a class in an installed module.
    pub(super) fn path(&self) -> Option<&Path> {
        match self.class() {
            Some((source, _)) => Some(Path::new(source)).filter(|path| is_python(path)),
            None => Some(&self.file),
        }
    }

    pub(super) fn is_python(&self) -> bool {
        self.path().is_none_or(is_python)
    }

    /// Returns the time limit for starting, which includes imports and loading data.
    pub(super) fn start_timeout(&self) -> Duration {
        self.timeout.saturating_mul(10).max(Duration::from_mins(1))
    }

    /// Returns a launch that also works from another folder.
    #[must_use]
    pub fn absolute(&self) -> Self {
        let mut launch = self.clone();
        if self.path().is_some()
            && let Ok(file) = std::path::absolute(&self.file)
        {
            launch.file = file;
        }
        launch
    }

    /// Returns the class's name, or else the file's stem.
    fn stem(&self) -> String {
        match self.class() {
            Some((_, class)) => class.to_owned(),
            None => (self.file.file_stem().unwrap_or_default().to_string_lossy()).into_owned(),
        }
    }

    /// Returns the name that users see: a class's own name, or the file's stem in lower case with
    /// hyphens between its words.
    pub(super) fn label(&self) -> String {
        let stem = self.stem();
        let label = hyphenated(&stem, |c| c.is_alphanumeric() || c == '.');
        match self.class() {
            Some(_) => stem,
            None if !label.is_empty() && (!stem.is_ascii() || stem.contains('.')) => label,
            _ => self.slug(),
        }
    }

    /// Derives a name that is safe in folders, tables and manifests.
    pub(super) fn slug(&self) -> String {
        let stem = self.stem();
        let mut name = hyphenated(&stem, |c| c.is_ascii_alphanumeric());
        if !name.starts_with(|c: char| c.is_ascii_lowercase()) {
            name.insert_str(0, "entry-");
        }
        name.truncate(MAX_SLUG);
        let name = name.trim_end_matches('-');

        if stem.is_ascii() {
            name.to_owned()
        } else {
            // Keeps names apart that differ only in the dropped letters.
            format!("{name}-{}", &blake3::hash(stem.as_bytes()).to_hex()[..6])
        }
    }
}

fn is_python(path: &Path) -> bool {
    path.extension().is_some_and(|ending| ending == "py")
}

fn hyphenated(text: &str, is_kept: impl Fn(char) -> bool) -> String {
    let words = text.split(|c| !is_kept(c)).filter(|word| !word.is_empty());
    words.collect::<Vec<_>>().join("-").to_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(file: &str) -> [String; 2] {
        let launch = Launch {
            file: file.into(),
            python: PathBuf::new(),
            is_problem: false,
            timeout: Duration::ZERO,
        };
        [launch.slug(), launch.label()]
    }

    #[test]
    fn slugs_are_ascii_and_labels_keep_classes_and_other_letters() {
        assert_eq!(names("a/My Lion_v2.py"), ["my-lion-v2", "my-lion-v2"]);
        assert_eq!(names("2nd.py"), ["entry-2nd", "entry-2nd"]);
        assert_eq!(names("lr_0.001.py"), ["lr-0-001", "lr-0.001"]);
        assert_eq!(names("target/sgd"), ["sgd", "sgd"]);
        assert_eq!(names("torch.optim:AdamW"), ["adamw", "AdamW"]);
        assert_eq!(names("a:b/mine.py:My_SGD"), ["my-sgd", "My_SGD"]);
        let ([first, label], [second, _]) = (names("Löwe\".py"), names("Läwe\".py"));
        assert!(first.starts_with("l-we-") && first != second, "{first}");
        assert_eq!(label, "löwe");
    }
}
