//! Detects which files of a region are read and written, with Linux's inotify. It serves programs in any language, and
//! never delays them, but it cannot tell which process has used a file.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

use rustix::fs::inotify::{self, CreateFlags, ReadFlags, Reader, WatchFlags};

use crate::observed::Accesses;
use crate::region::{BYTECODE, Region};
use crate::scope::lock;

/// The interval at which events are taken from the kernel, whose queue has a limited length.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The events of a write.
const WRITES: ReadFlags = ReadFlags::CREATE
    .union(ReadFlags::MODIFY)
    .union(ReadFlags::MOVED_TO);

/// A watch on a region.
#[derive(Debug, Default)]
pub struct Watch {
    region: Region,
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

#[derive(Debug, Default)]
struct Queue {
    /// `None` until there is something to watch, since a user may only have few of these.
    inotify: Option<OwnedFd>,
    /// The first event and all events of each name in the folder with a watch descriptor. An empty name is the folder's.
    events: BTreeMap<(i32, Vec<u8>), [ReadFlags; 2]>,
    has_gaps: bool,
}

impl Queue {
    fn poll(&mut self) {
        let Some(inotify) = &self.inotify else { return };
        let mut buffer = [std::mem::MaybeUninit::uninit(); 16384];
        let mut reader = Reader::new(inotify, &mut buffer);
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

impl Watch {
    /// Starts to watch a region, which includes the earlier one.
    pub fn cover(&mut self, region: &Region) {
        let mut queue = lock(&self.queue);
        // Earlier events beside a watched file do not count.
        queue.poll();
        queue.events.retain(|(descriptor, name), _| {
            let folder = self.folders.get(descriptor);
            folder.is_some_and(|it| self.region.covers(&it.join(OsStr::from_bytes(name))))
        });
        queue.has_gaps |= region.is_partial;

        let files = region.files.difference(&self.region.files);
        let folders = region.folders.difference(&self.region.folders);
        let mut folders: BTreeSet<&Path> = folders.map(PathBuf::as_path).collect();
        folders.extend(files.filter_map(|it| it.parent()));
        if queue.inotify.is_none() && !folders.is_empty() {
            queue.inotify = inotify::init(CreateFlags::NONBLOCK | CreateFlags::CLOEXEC).ok();
            let shared = Arc::downgrade(&self.queue);
            // Without the thread, a full queue is reported as a gap.
            drop(thread::Builder::new().spawn(move || {
                while shared.upgrade().map(|queue| lock(&queue).poll()).is_some() {
                    thread::sleep(POLL_INTERVAL);
                }
            }));
        }

        // Only the closing of a file shows whether it was open for writing.
        let flags =
            WatchFlags::CLOSE | WatchFlags::CREATE | WatchFlags::MODIFY | WatchFlags::MOVED_TO;
        for folder in folders {
            let inotify = queue.inotify.as_ref();
            match inotify.map(|it| inotify::add_watch(it, folder, flags)) {
                Some(Ok(descriptor)) => drop(self.folders.insert(descriptor, folder.to_owned())),
                Some(Err(error)) => queue.has_gaps |= error == rustix::io::Errno::NOSPC,
                None => queue.has_gaps = true,
            }
        }
        self.region.clone_from(region);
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
        if name.is_empty() || !self.region.covers(&path) {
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
