//! A project's performance report.

mod outdated;
mod page;
mod seconds;
mod timings;

pub use outdated::outdated;
pub(crate) use page::pictures;
pub use page::{performance_page, point, recording_folder};
pub use seconds::record_seconds;
pub use timings::{Timings, timings};
