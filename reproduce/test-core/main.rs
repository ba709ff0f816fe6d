//! Starts the script of `just test`, which an alias of Cargo cannot do by itself.

use std::os::unix::process::CommandExt as _;
use std::process::Command;
use std::{env, io};

fn main() -> io::Result<()> {
    // Cargo sets this variable at run time too, so a build from another checkout still tests this one.
    let mut script = env::var_os("CARGO_MANIFEST_DIR").unwrap_or(env!("CARGO_MANIFEST_DIR").into());
    script.push("/../../.ci/test");

    let mut bash = Command::new("bash");
    bash.arg(script).arg("core").args(env::args_os().skip(1));
    Err(bash.exec())
}
