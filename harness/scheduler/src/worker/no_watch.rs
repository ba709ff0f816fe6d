//! Replaces `watch.rs` on systems without inotify, where reads cannot be observed.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// A watch that never starts.
#[derive(Debug)]
pub(super) enum Watch {}

impl Watch {
    pub(super) fn start(_: &Path, _: impl Fn(&Path) -> bool) -> Option<Self> {
        None
    }

    pub(super) const fn poll(&mut self) {
        match *self {}
    }

    pub(super) const fn end(self) -> [BTreeSet<PathBuf>; 2] {
        match self {}
    }
}
