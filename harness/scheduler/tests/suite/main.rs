//! Tests of the scheduler's public API: planning, execution, caching and recovery from corruption.

mod archives; // hostile and broken archives
mod cleaning; // removing records and snapshots
mod clients; // packages
mod damage; // flipped bytes, torn tails, full disks, read-only folders
mod data; // fetching and importing optional data
mod datasets; // digests, shapes, absent data
mod explaining; // which component differs
mod idx; // images in the IDX format
mod indexing; // the index files of a large store
mod merging; // results of another store
mod outcomes; // panics, bugs, skipped and interrupted cells
mod remote; // a dataset to be fetched
mod resuming; // dropped results, two processes, order and threads, snapshots
mod server; // files on the loopback address
mod sharing; // set-ups that cells share
mod support;
mod unstated; // programs without build facts
mod workers; // programs of other languages, hostile ones among them
