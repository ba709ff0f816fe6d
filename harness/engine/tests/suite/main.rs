//! The engine as its users see it: plans, runs, stores and what survives damage.

mod archives; // hostile and broken archives
mod cleaning; // removing records and snapshots
mod clients; // packages
mod damage; // flipped bytes, torn tails, full disks, read-only folders
mod data; // fetching and importing optional data
mod datasets; // digests, shapes, absent data
mod explaining; // which component differs
mod far; // a data set to be fetched
mod idx; // images in the IDX format
mod merging; // results of another store
mod outcomes; // panics, bugs, skipped and interrupted cells
mod resuming; // dropped results, two processes, order and threads, snapshots
mod server; // files on the loopback address
mod sharing; // set-ups that cells share
mod support;
mod unstated; // programs that do not say what they are built from
mod workers; // programs of other languages, hostile ones among them
