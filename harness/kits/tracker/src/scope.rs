//! The set of watched paths of a program. It grows with the hook's requests, and the hook waits for each answer.
//!
//! | Request | The program | The answer |
//! |---|---|---|
//! | `file`, `folder` | Has built this path, or handed it on | It is kept and watched. |
//! | `save` | Hands this file to a function that saves | It is kept, whatever its size. |
//! | `text` | Reads this module or configuration file | The paths that it mentions are kept and watched. |

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::{fmt, io};

use crate::mentions::Mentions;
use crate::region::Region;

/// The size above which a file that is being read is taken for data, and not searched for paths.
const MAX_SEARCHED_BYTES: u64 = 64 << 10;

/// How closely a program has come to a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Contact {
    /// The file is in a folder that it uses, or some text of its own mentions the file.
    Nearby,
    /// It has built or spelt out the path.
    Named,
    /// It is about to save the file.
    Saved,
}

type IsExcluded = dyn Fn(&Path) -> bool + Send + Sync;
type Keep = dyn Fn(&Path, Contact) -> io::Result<()> + Send + Sync;

/// The paths that are watched for all processes of a program.
pub struct Scope {
    /// The real path of the program's folder.
    pub(crate) root: PathBuf,
    bases: Vec<PathBuf>,
    is_excluded: Box<IsExcluded>,
    keep: Box<Keep>,
    pub(crate) region: Mutex<Region>,
    pub(crate) answered: Mutex<BTreeSet<OsString>>,
}

impl fmt::Debug for Scope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.region.fmt(f)
    }
}

/// Locks a mutex, even if a thread has panicked with it.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Scope {
    /// Creates an empty scope. Relative paths start at `bases`. `keep` gets each file before it is watched.
    pub fn new(
        root: &Path,
        bases: Vec<PathBuf>,
        is_excluded: impl Fn(&Path) -> bool + Send + Sync + 'static,
        keep: impl Fn(&Path, Contact) -> io::Result<()> + Send + Sync + 'static,
    ) -> Self {
        Self {
            root: root.to_owned(),
            bases,
            is_excluded: Box::new(is_excluded),
            keep: Box::new(keep),
            region: Mutex::default(),
            answered: Mutex::default(),
        }
    }

    /// Adds the paths that are mentioned, also in a mentioned configuration file. Returns those that are missing.
    /// Call it before the program starts, since a watch would see those files being read.
    pub fn add(&self, mut mentions: Mentions) -> io::Result<BTreeSet<PathBuf>> {
        let found = mentions.resolve(&self.root, &self.bases);
        mentions.add_configurations(&found.existing);
        self.cover(mentions.resolve(&self.root, &self.bases).existing)?;
        Ok(found.missing)
    }

    fn cover(&self, paths: impl IntoIterator<Item = PathBuf>) -> io::Result<()> {
        // No watch may start before the files are kept, since it would see them being read.
        let mut region = lock(&self.region);
        let files = region.extend(paths, &self.root, &self.is_excluded);
        let keep = |file: &PathBuf| (self.keep)(file, Contact::Nearby);
        files.iter().try_for_each(keep)
    }

    /// Prepares what the hook has requested.
    pub(crate) fn answer(&self, kind: &str, path: &Path) -> io::Result<()> {
        let real = path.canonicalize().unwrap_or_default();
        match kind {
            "text"
                if path
                    .metadata()
                    .is_ok_and(|it| it.len() <= MAX_SEARCHED_BYTES) =>
            {
                let mut mentions = Mentions::default();
                mentions.add_file(path);
                self.cover(mentions.resolve(&self.root, &self.bases).existing)
            }
            "save" => (self.keep)(&real, Contact::Saved),
            "file" => (self.keep)(&real, Contact::Named).and_then(|()| self.cover([path.into()])),
            "folder" => self.cover([path.into()]),
            _ => Ok(()),
        }
    }
}
