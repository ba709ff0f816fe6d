//! Comparisons with the authors' code, and tests of the experiments' metrics.

mod measurements;
mod reference;
