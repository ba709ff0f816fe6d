//! Tests of which edits change which papers' cache keys. Nothing is compiled.

mod keys; // single edits to a synthetic workspace
mod sources; // which parts of a source file are hashed
mod tree; // a copy of this workspace
mod workspace;
