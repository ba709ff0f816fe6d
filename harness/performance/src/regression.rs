//! A row of the list of regressions.

use serde::Serialize;

/// A benchmark whose time or instruction count grew between two recorded revisions.
#[derive(Serialize)]
pub(crate) struct Regression<'a> {
    pub(crate) bench: &'a str,
    /// The paper whose benchmark it is.
    pub(crate) paper: &'a str,
    /// The day of the later revision.
    pub(crate) date: &'a str,
    /// The first recorded release that has the later revision, if there is one.
    pub(crate) release: Option<&'a str>,
    /// The processor of both times. An instruction count has none.
    pub(crate) cpu: Option<&'a str>,
    pub(crate) before: f64,
    pub(crate) after: f64,
    /// `after / before`, followed by the ends of its confidence interval.
    pub(crate) change: [f64; 3],
    /// The two revisions.
    pub(crate) commits: [&'a str; 2],
    /// The newest revision's value divided by `before`, if its workload is the same.
    pub(crate) newest: Option<f64>,
}
