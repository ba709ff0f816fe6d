//! Detects which files of a region are read and written, with Linux's inotify. It serves programs in any language, and
//! never delays them, but it cannot tell which process has used a file.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use rustix::fs::inotify::{self, CreateFlags, ReadFlags, Reader, WatchFlags};

use crate::observed::Accesses;
use crate::region::{BYTECODE, Region};

/// The interval at which events are taken from the kernel, whose queue has a limited length.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The events of a write.
const WRITES: ReadFlags = ReadFlags::CREATE
    .union(ReadFlags::MODIFY)
    .union(ReadFlags::MOVED_TO);

/// A watch on a region.
#[derive(Debug)]
pub struct Watch {
    region: Arc<Region>,
    /// The watched folders, by watch descriptor.
    folders: BTreeMap<i32, PathBuf>,
    queue: Arc<Mutex<Queue>>,
    files: BTreeMap<PathBuf, History>,
    listed: BTreeSet<PathBuf>,
}

/// What has ever happened to a file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct History {
    is_read: bool,
    author: Author,
}

/// Who has probably written a file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Author {
    #[default]
    Nobody,
    /// It was written once after a read, which may be the user's edit.
    Unknown,
    /// It was written again later, so by the program.
    Updater,
    /// It was written before any read, so by the program.
    Producer,
}

#[derive(Debug)]
struct Queue {
    inotify: OwnedFd,
    /// The first event and all events of each name in the folder with a watch descriptor. An empty name is the folder's.
    events: BTreeMap<(i32, Vec<u8>), [ReadFlags; 2]>,
    has_gaps: bool,
}

impl Queue {
    fn poll(&mut self) {
        let mut buffer = [std::mem::MaybeUninit::uninit(); 16384];
        let mut reader = Reader::new(&self.inotify, &mut buffer);
        while let Ok(event) = reader.next() {
            self.has_gaps |= event.events().contains(ReadFlags::QUEUE_OVERFLOW);
            let name = event
                .file_name()
                .map_or(Vec::new(), |name| name.to_bytes().to_vec());
            let entry = self.events.entry((event.wd(), name));
            entry.or_insert([event.events(); 2])[1] |= event.events();
        }
    }
}

fn lock(queue: &Mutex<Queue>) -> MutexGuard<'_, Queue> {
    queue.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Watch {
    /// Starts watching; `None` if the region is empty, or the system allows no more watches.
    pub fn start(region: Arc<Region>) -> Option<Self> {
        if region.folders.is_empty() && region.files.is_empty() {
            return None;
        }
        let inotify = inotify::init(CreateFlags::NONBLOCK | CreateFlags::CLOEXEC).ok()?;
        // Only the closing of a file shows whether it was open for writing.
        let flags =
            WatchFlags::CLOSE | WatchFlags::CREATE | WatchFlags::MODIFY | WatchFlags::MOVED_TO;

        let mut has_gaps = region.is_partial;
        let mut folders = BTreeMap::new();
        let parents: BTreeSet<&Path> = region.files.iter().filter_map(|it| it.parent()).collect();
        for folder in region.folders.iter().map(PathBuf::as_path).chain(parents) {
            match inotify::add_watch(&inotify, folder, flags) {
                Ok(descriptor) => drop(folders.insert(descriptor, folder.to_owned())),
                Err(error) => has_gaps |= error == rustix::io::Errno::NOSPC,
            }
        }

        let queue = Arc::new(Mutex::new(Queue {
            inotify,
            events: BTreeMap::new(),
            has_gaps,
        }));
        let shared = Arc::downgrade(&queue);
        let poll = move || {
            while shared.upgrade().map(|queue| lock(&queue).poll()).is_some() {
                thread::sleep(POLL_INTERVAL);
            }
        };
        // Without the thread, a full queue is reported as a gap.
        drop(thread::Builder::new().spawn(poll));
        Some(Self {
            region,
            folders,
            queue,
            files: BTreeMap::new(),
            listed: BTreeSet::new(),
        })
    }

    /// Returns what is new since the last call.
    pub fn take(&mut self) -> Accesses {
        let mut queue = lock(&self.queue);
        queue.poll();
        let events = std::mem::take(&mut queue.events);
        let mut accesses = Accesses {
            has_gaps: queue.has_gaps,
            ..Accesses::default()
        };
        drop(queue);

        for ((descriptor, name), flags) in events {
            let Some(folder) = self.folders.get(&descriptor).cloned() else {
                continue;
            };
            if !flags[1].contains(ReadFlags::ISDIR) {
                self.add_file(&folder, OsStr::from_bytes(&name), flags, &mut accesses);
            } else if name.is_empty()
                && self.region.folders.contains(&folder)
                && self.listed.insert(folder.clone())
            {
                accesses.listed.insert(folder);
            }
        }

        let paths = accesses.read.iter().chain(&accesses.listed);
        accesses.links = paths
            .flat_map(|it| self.region.links_to(it))
            .cloned()
            .collect();
        accesses
    }

    fn add_file(
        &mut self,
        folder: &Path,
        name: &OsStr,
        [first, all]: [ReadFlags; 2],
        accesses: &mut Accesses,
    ) {
        let mut path = folder.join(name);
        let is_covered = self.region.folders.contains(folder) && !name.as_bytes().starts_with(b".");
        if name.is_empty() || !is_covered && !self.region.files.contains(&path) {
            return;
        }

        let is_bytecode = folder.ends_with(BYTECODE);
        if is_bytecode {
            // Python reads `model.cpython-311.pyc` instead of `model.py`.
            let module = Path::new(name).file_prefix().unwrap_or(name);
            path = folder.with_file_name(module).with_extension("py");
        }

        let history = self.files.entry(path.clone()).or_default();
        let before = *history;
        if all.intersects(WRITES) && !is_bytecode {
            history.author = match before.author {
                Author::Nobody if !before.is_read && first.intersects(WRITES) => Author::Producer,
                Author::Nobody => Author::Unknown,
                Author::Unknown | Author::Updater => Author::Updater,
                Author::Producer => Author::Producer,
            };
            accesses.written.insert(path.clone());
        }
        // A database is opened for writing even if it is only read.
        history.is_read |= all.contains(ReadFlags::CLOSE_NOWRITE)
            || all.contains(ReadFlags::CLOSE_WRITE) && history.author == Author::Nobody;

        if *history != before && history.is_read && path.is_file() {
            if history.author == Author::Producer {
                accesses.produced.insert(path.clone());
            }
            match history.author {
                Author::Nobody => accesses.read.insert(path),
                Author::Unknown => accesses.edited.insert(path),
                Author::Updater | Author::Producer => accesses.rewritten.insert(path),
            };
        }
    }
}
