//! Detects which files in a folder are read and written, with Linux's inotify.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::sources::names;

/// The maximum number of folders that are watched.
const MAX_FOLDERS: usize = 1000;
/// Python's bytecode cache.
const CACHE: &str = "__pycache__";

/// A watch on the files under a folder, which sees accesses by any process.
#[derive(Debug)]
pub(super) struct Watch {
    inotify: std::os::fd::OwnedFd,
    /// The watched folders, by watch descriptor.
    folders: BTreeMap<i32, PathBuf>,
}

impl Watch {
    /// Starts watching; `None` if the system allows no more watches.
    pub(super) fn start(folder: &Path, is_excluded: impl Fn(&Path) -> bool) -> Option<Self> {
        use rustix::fs::inotify::{CreateFlags, WatchFlags, add_watch, init};

        let written = WatchFlags::CREATE | WatchFlags::MODIFY | WatchFlags::MOVED_TO;
        let inotify = init(CreateFlags::NONBLOCK | CreateFlags::CLOEXEC).ok()?;

        let mut folders = BTreeMap::new();
        let mut pending = vec![folder.to_owned()];
        while folders.len() < MAX_FOLDERS
            && let Some(folder) = pending.pop()
        {
            let Ok(descriptor) = add_watch(&inotify, &folder, WatchFlags::OPEN | written) else {
                continue;
            };
            let subfolders = names(&folder)
                .into_iter()
                .chain([CACHE.to_owned()])
                .map(|name| folder.join(name))
                .filter(|path| path.is_dir() && !path.is_symlink() && !is_excluded(path));
            pending.extend(subfolders);
            folders.insert(descriptor, folder);
        }
        Some(Self { inotify, folders })
    }

    /// Returns the canonical paths of the files that were read, and of those that were written.
    pub(super) fn end(self) -> [BTreeSet<PathBuf>; 2] {
        use rustix::fs::inotify::{ReadFlags, Reader};

        let mut buffer = [std::mem::MaybeUninit::uninit(); 4096];
        let mut events = Reader::new(&self.inotify, &mut buffer);

        let mut opened = BTreeSet::new();
        let mut written = BTreeSet::new();
        while let Ok(event) = events.next() {
            let (Some(folder), Some(name)) = (self.folders.get(&event.wd()), event.file_name())
            else {
                continue;
            };
            let Some(path) = source(folder, &name.to_string_lossy()) else {
                continue;
            };
            if event.events().contains(ReadFlags::OPEN) {
                opened.insert(path);
            } else if !folder.ends_with(CACHE) {
                written.insert(path);
            }
        }
        [&opened - &written, written]
    }
}

/// Maps an accessed file to the source that a user would edit; `None` if there is none.
fn source(folder: &Path, name: &str) -> Option<PathBuf> {
    let path = if folder.ends_with(CACHE) {
        // Python reads `model.cpython-311.pyc` instead of `model.py`.
        let module = name.split('.').next()?;
        folder.with_file_name(format!("{module}.py"))
    } else {
        folder.join(name)
    };
    if name.starts_with('.') || !path.is_file() {
        return None;
    }
    path.canonicalize().ok()
}
