//! Tables and texts in the forms in which other programs save them.

mod limits;
mod networks;
mod preparing;
mod records;
mod saved;
mod tables;
mod texts;
