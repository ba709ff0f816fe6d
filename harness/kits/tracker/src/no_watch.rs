//! Replaces `watch.rs` on systems without inotify, where reads cannot be observed.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// A watch that never starts.
#[derive(Debug)]
pub enum Watch {}

impl Watch {
    /// Returns `None`.
    pub fn start(_: &Path, _: impl Fn(&Path) -> bool) -> Option<Self> {
        None
    }

    /// Cannot be called.
    pub const fn poll(&mut self) {
        match *self {}
    }

    /// Cannot be called.
    pub const fn take(&mut self) -> [BTreeSet<PathBuf>; 2] {
        match *self {}
    }
}
