//! The charts that only a study's report has.

mod dots;
mod focus;
mod ranks;
mod sketch;

pub(crate) use self::dots::{Dot, DotChart};
pub(crate) use self::focus::focus;
pub(crate) use self::ranks::rank_diagram;
pub(crate) use self::sketch::{Mark, Sketch, Stroke};

/// The number of settings or methods in a chart.
pub(crate) const MAX_DOTS: usize = 24;
