//! The experiments behind the paper's page.

pub(crate) mod convex;
pub(crate) mod convnet;
pub(crate) mod demo;
pub(crate) mod exact;
pub(crate) mod networks;
pub(crate) mod nonconvex;
pub(crate) mod table;
pub(crate) mod text;
pub(crate) mod watch;
