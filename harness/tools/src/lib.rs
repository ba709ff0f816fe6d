//! Re-exports the tools for benchmarks and snapshot tests, and checks figures. A paper's tests need neither.
//!
//! They are ordinary dependencies of this crate, so that building the command and building the
//! benchmarks resolve to the same features and nothing is compiled twice.

mod origin;
pub mod svg;

pub use {gungraun, insta};

#[doc(hidden)]
pub use {mimalloc::MiMalloc, origin::recording_origin};

/// The criterion crate, with a `criterion_main!` that allocates as the program does, and records the revision and
/// processor of each timing.
pub mod criterion {
    pub use ::criterion::*;

    pub use crate::main_with_origin as criterion_main;
}

/// Defines a `main` function that runs these criterion groups, and records where their timings come from.
///
/// It also declares the program's allocator. This crate cannot, because a program that has its own may link it.
#[doc(hidden)]
#[macro_export]
macro_rules! main_with_origin {
    ($($group:path),+ $(,)*) => {
        #[global_allocator]
        static ALLOCATOR: $crate::MiMalloc = $crate::MiMalloc;

        fn main() {
            $($crate::recording_origin($group);)+
            $crate::criterion::Criterion::default().configure_from_args().final_summary();
        }
    };
}
