//! The table `[race]` of a manifest: its keys, its reader and its model.

// This table has one key per entry; `rustfmt` would put each field on its own line.
#[rustfmt::skip]
mod keys;
mod model;
mod reader;

pub use model::{Economy, Race, RaceManifest};
pub use reader::RacePlugin;
