//! Child processes that never outlive their parent, even after `kill -9`.
//!
//! Papers in other languages and race entries both run this way: [`prepared`] builds a command with
//! a reproducible environment, and [`Group`] runs it in a process group of its own.

mod command;
mod folder;
mod group;
mod guard;
mod inheritance;

pub use command::{cannot_start, prepared};
pub use folder::TemporaryFolder;
pub use group::Group;
pub use inheritance::{spawn, without_spawning};
