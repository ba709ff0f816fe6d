//! Checks that a program's crates were compiled from the text that its cache keys name.
//!
//! Cargo compiles a crate only if a source file is newer than the last build. It therefore keeps outdated code after
//! `mv` or `cp -p`, and when two checkouts share a target folder. The build script, which computes the keys, cannot
//! detect that, because it runs beside the other crates' compilers. A macro in the program runs after all of them, and
//! while Cargo still holds its lock.
//!
//! `README.md` describes the checks, and the formats that connect this crate with `harness-build` and `harness-commands`.

mod check;
mod evidence;
mod inputs;
mod unit;

use proc_macro::{Literal, TokenStream, TokenTree};

/// Expands to the record of the program's sources, as a string. Outdated crates are marked for Cargo to compile again.
#[doc(hidden)]
#[proc_macro]
pub fn record(_: TokenStream) -> TokenStream {
    // A program that could not be checked refuses to run, but an editor can still analyse it.
    let text = check::record().unwrap_or_else(|error| {
        format!("refuse\tits build could not be checked ({error}); Rust 1.95 is known to work\n")
    });
    TokenTree::Literal(Literal::string(&text)).into()
}
