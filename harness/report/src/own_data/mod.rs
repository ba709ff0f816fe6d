//! The results of a paper's methods on a user's table.

pub(crate) mod comparison;
mod frame;

pub(crate) use self::frame::frame;
