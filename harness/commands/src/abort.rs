//! Turns an abort into an error message and exit code 1.
//!
//! Rust aborts when an allocation fails, and stable Rust has no hook for that. `abort` kills the process as
//! soon as the handler of SIGABRT returns. So the handler wakes a thread that reports and exits, and then
//! waits for that by writing to a full pipe.

use std::fs::File;
use std::io::{self, Read as _, Write as _};
use std::os::fd::AsFd as _;

use signal_hook::consts::SIGABRT;
use signal_hook::low_level::{exit, pipe};

/// Installs the handler. The message names the data files in the command line.
pub(crate) fn report_aborts(command_line: &[std::ffi::OsString]) -> io::Result<()> {
    let data = command_line.windows(2).filter_map(|pair| {
        let word = pair[1].to_string_lossy();
        let is_data = pair[0] == "--data" || word.starts_with("--data=") || word.contains("file:");
        is_data.then(|| format!(" with `{word}`"))
    });
    let message = format!(
        "error: the program was aborted{}, most likely for lack of memory; finished cells are cached, so \
         run it again with more memory, fewer `--jobs` or less data\n",
        data.collect::<String>()
    );

    // The aborting thread may hold the lock of `io::stderr`.
    let mut stderr = File::from(io::stderr().as_fd().try_clone_to_owned()?);
    let (mut woken, wake) = io::pipe()?;
    let (unread, mut full) = io::pipe()?;
    std::thread::Builder::new()
        .stack_size(1 << 16)
        .spawn(move || {
            let _open = unread;
            if woken.read_exact(&mut [0]).is_ok() {
                drop(stderr.write_all(message.as_bytes()));
                exit(1);
            }
        })?;

    pipe::register(SIGABRT, wake)?;
    // Registering makes the pipe non-blocking, so that it can be filled.
    pipe::register(SIGABRT, full.try_clone()?)?;
    while full.write(&[0; 4096]).is_ok() {}
    Ok(rustix::io::ioctl_fionbio(&full, false)?)
}
