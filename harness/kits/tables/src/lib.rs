//! Preprocessing for labelled datasets: standardisation, train/test splits, one-hot encoding and
//! binary classification tasks.
//!
//! [`Labelled`] is a multiclass dataset, and a [`View`] derives a binary task from a dataset.
//! [`views`] defines the tasks that several papers use. Column statistics are summed in row order.

mod labelled;
mod split;
mod standardise;
mod two_classes;
pub mod views;

pub use labelled::{Labelled, one_hot};
pub use split::{every_nth, shuffled};
pub use standardise::{Moments, unit_rows};
pub use two_classes::{Scaling, TwoClasses, View};
