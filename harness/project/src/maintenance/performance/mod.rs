//! A project's performance report.

mod outdated;
mod page;
mod seconds;
mod timings;

pub use outdated::outdated;
pub(super) use outdated::outdated_rows;
pub(crate) use page::pictures;
pub use page::{BAR, performance_page, point, record_code};
pub use seconds::record_seconds;
pub use timings::{Timings, timings};
