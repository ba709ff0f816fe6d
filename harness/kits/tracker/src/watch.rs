//! Detects which files in a folder are read and written, with Linux's inotify. It serves programs in any language.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use crate::names::names;

/// The maximum number of folders that are watched.
const MAX_FOLDERS: usize = 1000;
/// Python's bytecode cache.
const CACHE: &str = "__pycache__";

/// A watch on the files under a folder, which sees accesses by any process.
#[derive(Debug)]
pub struct Watch {
    inotify: std::os::fd::OwnedFd,
    /// The watched folders, by watch descriptor.
    folders: BTreeMap<i32, PathBuf>,
    accesses: BTreeSet<Access>,
}

/// An access to a file in the folder with this watch descriptor.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Access {
    descriptor: i32,
    name: String,
    is_write: bool,
}

impl Watch {
    /// Starts watching; `None` if the system allows no more watches.
    pub fn start(folder: &Path, is_excluded: impl Fn(&Path) -> bool) -> Option<Self> {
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
        Some(Self {
            inotify,
            folders,
            accesses: BTreeSet::new(),
        })
    }

    /// Takes the events from the kernel, whose queue has a limited length.
    pub fn poll(&mut self) {
        use rustix::fs::inotify::{ReadFlags, Reader};

        let mut buffer = [std::mem::MaybeUninit::uninit(); 4096];
        let mut events = Reader::new(&self.inotify, &mut buffer);
        while let Ok(event) = events.next() {
            if let Some(name) = event.file_name() {
                self.accesses.insert(Access {
                    descriptor: event.wd(),
                    name: name.to_string_lossy().into_owned(),
                    is_write: !event.events().contains(ReadFlags::OPEN),
                });
            }
        }
    }

    /// Returns the canonical paths of the files that were read since the last call, and of those ever written.
    pub fn take(&mut self) -> [BTreeSet<PathBuf>; 2] {
        self.poll();

        let mut opened = BTreeSet::new();
        let mut written = BTreeSet::new();
        for access in &self.accesses {
            let Some(folder) = self.folders.get(&access.descriptor) else {
                continue;
            };
            let Some(path) = source(folder, &access.name) else {
                continue;
            };
            if !access.is_write {
                opened.insert(path);
            } else if !folder.ends_with(CACHE) {
                written.insert(path);
            }
        }
        self.accesses.retain(|access| access.is_write);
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
