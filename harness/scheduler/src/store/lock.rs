//! The lock on a segment.

use std::fs::File;
use std::ops::Deref;

/// A segment's file, whose lock is released on drop.
///
/// Closing the file would not be enough. A child process that another thread is starting has a copy of the descriptor
/// until it executes its program, and the lock lasts as long as any copy.
#[derive(Debug)]
pub(super) struct Unlocking(pub(super) File);

impl Deref for Unlocking {
    type Target = File;

    fn deref(&self) -> &File {
        &self.0
    }
}

impl Drop for Unlocking {
    fn drop(&mut self) {
        // If this fails, closing the file still releases the lock.
        drop(self.0.unlock());
    }
}
