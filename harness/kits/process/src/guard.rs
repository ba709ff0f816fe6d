//! A watchdog shell that kills the child process groups when this process exits, for any reason.

use std::collections::BTreeSet;
use std::io::{self, Write as _};
use std::os::unix::process::CommandExt as _;
use std::process::{ChildStdin, Command, Stdio};
use std::sync::{Mutex, PoisonError};

use crate::inheritance::spawn;

/// The watchdog's script. Its input closes when this process exits, even after `kill -9`. Each input line lists all
/// running groups, so the last line names those to kill.
const SCRIPT: &str = r#"while read -r line; do groups=$line; done
for group in $groups; do kill -s KILL -- "-$group"; done"#;

static GUARD: Mutex<Guard> = Mutex::new(Guard {
    groups: BTreeSet::new(),
    input: None,
});

struct Guard {
    groups: BTreeSet<u32>,
    /// The watchdog's input. `None` before the first group or if there is no shell, in which case only a normal
    /// exit kills the groups.
    input: Option<ChildStdin>,
}

/// Registers a group to be killed when this process exits.
pub(crate) fn add(group: u32) {
    update_groups(|groups| groups.insert(group));
}

/// Unregisters a killed group. Call it before the group id can be reused.
pub(crate) fn remove(group: u32) {
    update_groups(|groups| groups.remove(&group));
}

fn update_groups(change: impl FnOnce(&mut BTreeSet<u32>) -> bool) {
    let mut guard = GUARD.lock().unwrap_or_else(PoisonError::into_inner);
    change(&mut guard.groups);

    let numbers = guard.groups.iter().map(|group| format!("{group} "));
    let line = numbers.collect::<String>() + "\n";
    if let Some(input) = &mut guard.input
        && input.write_all(line.as_bytes()).is_ok()
    {
        return;
    }

    // The watchdog has not been started yet, or was killed.
    guard.input = start_watchdog(line.as_bytes()).ok();
}

fn start_watchdog(line: &[u8]) -> io::Result<ChildStdin> {
    // Its own process group shields it from Ctrl-C.
    let mut command = Command::new("/bin/sh");
    command
        .args(["-c", SCRIPT])
        .current_dir("/")
        .process_group(0)
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::null());

    let shell = spawn(&mut command)?;
    let mut input = shell.stdin.ok_or(io::ErrorKind::BrokenPipe)?;
    input.write_all(line)?;
    Ok(input)
}
