//! The experiments behind the paper's page.

pub(crate) mod contest;
pub(crate) mod convex;
pub(crate) mod convnet;
mod crossing;
pub(crate) mod demo;
pub(crate) mod exact;
pub(crate) mod figure_1;
pub(crate) mod figure_2;
pub(crate) mod figure_3;
pub(crate) mod lemma_1;
pub(crate) mod networks;
pub(crate) mod nonconvex;
pub(crate) mod spectrum;
pub(crate) mod table;
pub(crate) mod text;
pub(crate) mod theorem_2;
pub(crate) mod training;
pub mod watch;

/// The code that takes the steps of a run.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Form {
    /// The page's pseudo-code, in [`plain`](crate::method::plain).
    Plain,
    Optimised,
}
