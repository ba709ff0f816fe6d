//! Linker options that shorten a program's start-up.

use crate::script::variable;

/// Links the package's programs at a fixed address, if they use glibc as a shared library.
///
/// A position-independent program relocates about 300,000 pointers at every start, which takes a third of a short
/// command. The stack, the heap and the shared libraries keep their random addresses.
#[expect(
    clippy::print_stdout,
    reason = "that is how a build script talks to cargo"
)]
pub fn link_at_fixed_address() {
    let has_glibc = variable("TARGET").is_ok_and(|target| target.ends_with("-linux-gnu"));
    let features = variable("CARGO_CFG_TARGET_FEATURE").unwrap_or_default();
    if has_glibc && !features.contains("crt-static") {
        println!("cargo::rustc-link-arg-bins=-no-pie");
    }
}
