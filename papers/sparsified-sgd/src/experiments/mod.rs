//! The experiments behind the paper's page.

pub(crate) mod contest;
pub(crate) mod convex;
pub(crate) mod convnet;
mod crossing;
pub(crate) mod demo;
pub(crate) mod exact;
pub(crate) mod networks;
pub(crate) mod nonconvex;
pub(crate) mod spectrum;
pub(crate) mod table;
pub(crate) mod text;
pub mod watch;

/// The code that takes the steps of a run.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Form {
    /// The page's pseudo-code, in [`plain`](crate::method::plain).
    Plain,
    Optimised,
}
