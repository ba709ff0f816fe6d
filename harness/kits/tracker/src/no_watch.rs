//! Replaces `watch.rs` on systems without inotify, where reads cannot be observed.

use crate::observed::Accesses;
use crate::region::Region;

/// A watch that sees nothing.
#[derive(Debug, Default)]
pub struct Watch {}

impl Watch {
    /// Does nothing.
    pub const fn cover(&mut self, _: &Region) {}

    /// Returns no accesses.
    pub fn take(&mut self) -> Accesses {
        Accesses::default()
    }
}
