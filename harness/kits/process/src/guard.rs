//! A shell that ends process groups when this process is gone, however it ends.

use std::collections::BTreeSet;
use std::io::{self, Write as _};
use std::os::unix::process::CommandExt as _;
use std::process::{ChildStdin, Command, Stdio};
use std::sync::{Mutex, PoisonError};

/// Its input ends when this process does, even by `kill -9`. Each line of it has the numbers of all
/// groups that run then, so the last one has those that are left.
const SCRIPT: &str = r#"while read -r line; do groups=$line; done
for group in $groups; do kill -s KILL -- "-$group"; done"#;

static GUARD: Mutex<Guard> = Mutex::new(Guard {
    groups: BTreeSet::new(),
    input: None,
});

struct Guard {
    groups: BTreeSet<u32>,
    /// `None` before the first group, and where there is no shell: then only an ordinary end of this
    /// process ends the groups.
    input: Option<ChildStdin>,
}

/// Lets a group end with this process.
pub(crate) fn add(group: u32) {
    change(|groups| groups.insert(group));
}

/// Forgets a group that was killed. Its number must not have been given to another one yet.
pub(crate) fn remove(group: u32) {
    change(|groups| groups.remove(&group));
}

fn change(change: impl FnOnce(&mut BTreeSet<u32>) -> bool) {
    let mut guard = GUARD.lock().unwrap_or_else(PoisonError::into_inner);
    change(&mut guard.groups);
    let numbers = guard.groups.iter().map(|group| format!("{group} "));
    let line = numbers.collect::<String>() + "\n";
    let told = guard
        .input
        .as_mut()
        .map(|input| input.write_all(line.as_bytes()));
    if !matches!(told, Some(Ok(()))) {
        // There is none yet, or somebody has ended it.
        guard.input = start(line.as_bytes()).ok();
    }
}

fn start(line: &[u8]) -> io::Result<ChildStdin> {
    // In a group of its own no Ctrl-C reaches it.
    let shell = Command::new("/bin/sh")
        .args(["-c", SCRIPT])
        .current_dir("/")
        .process_group(0)
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()?;
    let mut input = shell.stdin.ok_or(io::ErrorKind::BrokenPipe)?;
    input.write_all(line)?;
    Ok(input)
}
