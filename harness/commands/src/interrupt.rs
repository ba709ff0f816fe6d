//! Handles SIGINT, SIGTERM and SIGHUP.
//!
//! While a [`StopGuard`] exists, the first signal stops the run cleanly and the second exits at once.
//! Otherwise the first one exits, which is safe because files are written atomically.

use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::process::Command;
use std::sync::atomic::{AtomicBool, AtomicI32, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::Result;
use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM, SIGXFSZ};
use signal_hook::iterator::Signals;

static STOP: AtomicBool = AtomicBool::new(false);
/// The first signal received; 0 for none.
static SIGNAL: AtomicI32 = AtomicI32::new(0);
/// The number of live [`StopGuard`]s.
static GUARDS: AtomicUsize = AtomicUsize::new(0);
/// Folders that must not outlive the process. The lock is held while a signal is handled.
static SCRATCH: Mutex<Vec<PathBuf>> = Mutex::new(Vec::new());

/// While this exists, the first Ctrl-C stops the run cleanly.
pub(crate) struct StopGuard(());

impl StopGuard {
    pub(crate) fn new() -> Self {
        GUARDS.fetch_add(1, Ordering::SeqCst);
        Self(())
    }
}

impl Drop for StopGuard {
    fn drop(&mut self) {
        GUARDS.fetch_sub(1, Ordering::SeqCst);
    }
}

/// Returns the flag that a signal sets.
pub(crate) const fn stop_flag() -> &'static AtomicBool {
    &STOP
}

/// Returns whether a signal was received.
pub(crate) fn is_signalled() -> bool {
    STOP.load(Ordering::SeqCst)
}

/// Returns 128 plus the signal's number: 130 after Ctrl-C.
///
/// Waits for the handler, so that the process does not end before the handler's message is printed.
pub(crate) fn exit_code() -> u8 {
    let _handled = SCRATCH.lock().unwrap_or_else(PoisonError::into_inner);
    signal_code()
}

fn signal_code() -> u8 {
    let signal = match SIGNAL.load(Ordering::SeqCst) {
        0 => SIGINT,
        signal => signal,
    };
    128 + u8::try_from(signal).unwrap_or_default()
}

/// Registers a folder to remove if a signal ends the process.
pub(crate) fn remove_on_signal(folder: PathBuf) {
    let mut scratch = SCRATCH.lock().unwrap_or_else(PoisonError::into_inner);
    scratch.push(folder);
}

/// Installs the handlers, except for signals that are ignored, as under `nohup`. Exceeding the file
/// size limit becomes an I/O error instead of a signal.
pub(crate) fn listen() -> Result<()> {
    signal_hook::flag::register(SIGXFSZ, Arc::new(AtomicBool::new(false)))?;
    let mut signals = Signals::new(not_ignored(&[SIGINT, SIGTERM, SIGHUP]))?;
    let listener = move || signals.forever().for_each(handle);
    // If no thread can be spawned, the program runs without a clean stop.
    drop(std::thread::Builder::new().spawn(listener));
    Ok(())
}

/// Keeps an ignored SIGINT from being inherited, by a handler that does nothing. The tracker recognises a script's
/// background jobs by that signal, and would otherwise excuse every process that was killed.
pub(crate) fn reset_for_children() -> Result<()> {
    signal_hook::flag::register(SIGINT, Arc::new(AtomicBool::new(false)))?;
    Ok(())
}

/// Returns those of the signals that this process does not ignore, or all if that is unknown.
///
/// Safe Rust cannot query `sigaction`, and macOS has no `/proc`. But a shell inherits the ignored signals, and POSIX
/// forbids it to trap them.
fn not_ignored(signals: &[i32]) -> Vec<i32> {
    const SCRIPT: &str =
        r#"for signal; do trap "echo $signal" "$signal"; kill "-$signal" $$; done"#;
    let mut shell = Command::new("/bin/sh");
    shell.env_clear().args(["-c", SCRIPT, "sh"]);
    match shell.args(signals.iter().map(i32::to_string)).output() {
        Ok(output) if output.status.success() => {
            let trapped = String::from_utf8_lossy(&output.stdout);
            trapped
                .lines()
                .filter_map(|line| line.parse().ok())
                .collect()
        }
        _ => signals.to_vec(),
    }
}

/// Requests a clean stop, or else removes the temporary folders and exits.
fn handle(signal: i32) {
    let scratch = SCRATCH.lock().unwrap_or_else(PoisonError::into_inner);
    let is_first = SIGNAL
        .compare_exchange(0, signal, Ordering::SeqCst, Ordering::SeqCst)
        .is_ok();
    STOP.store(true, Ordering::SeqCst);
    if is_first && GUARDS.load(Ordering::SeqCst) > 0 {
        crate::output::error_line(
            "stopping after the next checkpoint of each cell; a second signal exits at once",
        );
        return;
    }

    if scratch.iter().any(|folder| folder.exists()) {
        remove_and_exit(&scratch);
    }
    #[expect(clippy::exit, reason = "whatever was finished is on disk")]
    std::process::exit(signal_code().into());
}

/// Replaces this process with a shell that removes the folders and exits. That ends all other threads first, any of
/// which could create a folder again. If there is no shell, this returns, and the next command removes the folders.
fn remove_and_exit(folders: &[PathBuf]) {
    // A worker that is being killed may add a file during the first attempt.
    const SCRIPT: &str = r#"trap '' HUP INT TERM
        command -p rm -rf -- "$@" 2>/dev/null || command -p rm -rf -- "$@"; exit "$0""#;
    let mut shell = Command::new("/bin/sh");
    shell.env_clear().args(["-c", SCRIPT]);
    drop(shell.arg(signal_code().to_string()).args(folders).exec());
}
