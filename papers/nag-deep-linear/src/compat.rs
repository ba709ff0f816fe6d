//! Deprecated names from earlier releases.

/// Deprecated: use [`MomentumKind`](crate::descent::MomentumKind). Unlike a type alias, a re-export
/// still lets callers import the variants.
pub use crate::descent::MomentumKind as Memory;
