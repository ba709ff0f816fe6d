//! Replaces `watch.rs` on systems without inotify, where reads cannot be observed.

use std::sync::Arc;

use crate::observed::Accesses;
use crate::region::Region;

/// A watch that never starts.
#[derive(Debug)]
pub enum Watch {}

impl Watch {
    /// Returns `None`.
    pub fn start(_: Arc<Region>) -> Option<Self> {
        None
    }

    /// Cannot be called.
    pub const fn take(&mut self) -> Accesses {
        match *self {}
    }
}
