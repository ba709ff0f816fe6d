//! Signals that ask the process to end: Ctrl-C, a polite request, a terminal that went away.
//!
//! While a [`StopGuard`] exists, the first signal stops the run cleanly and the second ends the process at
//! once. Otherwise the first one does, which harms nothing: what is on disk is always whole.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicI32, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::Result;
use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM, SIGXFSZ};
use signal_hook::iterator::Signals;

static STOP: AtomicBool = AtomicBool::new(false);
/// The first signal heard; 0 for none.
static SIGNAL: AtomicI32 = AtomicI32::new(0);
/// How many [`StopGuard`]s exist.
static GUARDS: AtomicUsize = AtomicUsize::new(0);
/// Folders that must not outlive the process.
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

/// Whether the process was asked to end.
pub(crate) fn is_asked() -> bool {
    STOP.load(Ordering::SeqCst)
}

/// The exit code of a process that a signal ended: 130 after Ctrl-C.
pub(crate) fn exit_code() -> u8 {
    let signal = match SIGNAL.load(Ordering::SeqCst) {
        0 => SIGINT,
        signal => signal,
    };
    128 + u8::try_from(signal).unwrap_or_default()
}

/// Removes a folder when the process ends before the folder's owner could.
pub(crate) fn remove_at_end(folder: PathBuf) {
    let mut scratch = SCRATCH.lock().unwrap_or_else(PoisonError::into_inner);
    scratch.push(folder);
}

/// Listens to all signals that are not being ignored, as `nohup` asks for. A file that grows beyond
/// the limit of the shell becomes an error like a full disk.
pub(crate) fn listen() -> Result<()> {
    signal_hook::flag::register(SIGXFSZ, Arc::new(AtomicBool::new(false)))?;
    let ignored = ignored();
    let asked = [SIGINT, SIGTERM, SIGHUP].into_iter();
    let mut signals = Signals::new(asked.filter(|signal| (ignored >> (signal - 1)) & 1 == 0))?;
    let hear = move || signals.forever().for_each(heard);
    // Without a thread to spare, a signal still ends the process; only less cleanly.
    drop(std::thread::Builder::new().spawn(hear));
    Ok(())
}

/// The set of ignored signals, a bit for each; none where the system does not say.
fn ignored() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mut lines = status.lines();
    let mask = lines.find_map(|line| line.strip_prefix("SigIgn:"));
    mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok())
        .unwrap_or_default()
}

fn heard(signal: i32) {
    let is_first = SIGNAL
        .compare_exchange(0, signal, Ordering::SeqCst, Ordering::SeqCst)
        .is_ok();
    STOP.store(true, Ordering::SeqCst);
    if is_first && GUARDS.load(Ordering::SeqCst) > 0 {
        crate::output::error_line(
            "stopping after the next checkpoint of each cell; a second signal ends at once",
        );
        return;
    }
    let scratch = SCRATCH.lock().unwrap_or_else(PoisonError::into_inner);
    for folder in scratch.iter() {
        // A run that still writes can add a file between the look at the folder and its removal. What
        // is left in the end is cleared by the next command that makes one.
        let is_gone = |_| std::fs::remove_dir_all(folder).is_ok() || !folder.exists();
        let _ = (0..100).any(is_gone);
    }
    #[expect(clippy::exit, reason = "whatever was finished is on disk")]
    std::process::exit(exit_code().into());
}
