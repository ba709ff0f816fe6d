//! Reads the command line and the age of the cargo that runs a build script.

use std::fs;
use std::os::unix::process::parent_id;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

/// The unit of the start times in `/proc`.
const TICK: Duration = Duration::from_millis(10);

/// Returns the words of the parent process's command line; empty if the system does not report it.
pub fn cargo_arguments() -> Vec<String> {
    // macOS has no `/proc`, and small Linux containers have no `ps`.
    from_proc(parent_id())
        .or_else(|| from_ps(parent_id()))
        .unwrap_or_default()
}

/// Returns for how long the build had been running when this script started; `None` if the system does not report it.
pub(crate) fn build_age() -> Option<Duration> {
    let start_of = |task: &Path| -> Option<u64> {
        let status = fs::read_to_string(task.join("stat")).ok()?;
        status.rsplit_once(") ")?.1.split(' ').nth(19)?.parse().ok()
    };

    // Cargo starts a thread when it has planned the build. Its process may be far older, since `exec` keeps that time.
    let cargo = parent_id().to_string();
    let threads = fs::read_dir(format!("/proc/{cargo}/task")).ok()?.flatten();
    let threads = threads.filter(|thread| thread.file_name() != *cargo);
    let first = threads
        .filter_map(|thread| start_of(&thread.path()))
        .min()?;
    let ticks = start_of(Path::new("/proc/self"))?.checked_sub(first + 1)?;
    Some(TICK * ticks.try_into().ok()?)
}

fn from_proc(process: u32) -> Option<Vec<String>> {
    let bytes = fs::read(format!("/proc/{process}/cmdline")).ok()?;
    let line = String::from_utf8_lossy(&bytes);
    Some(line.split_terminator('\0').map(str::to_owned).collect())
}

/// Unlike [`from_proc`], also splits an argument that contains a space.
fn from_ps(process: u32) -> Option<Vec<String>> {
    let output = Command::new("ps")
        .args(["-ww", "-o", "args=", "-p", &process.to_string()])
        .output()
        .ok()?;
    let line = String::from_utf8_lossy(&output.stdout);
    Some(line.split_whitespace().map(str::to_owned).collect())
}

#[cfg(test)]
mod tests {
    use std::io::Read as _;
    use std::process::Stdio;

    use super::*;

    #[test]
    fn a_long_command_line_is_read_in_full() {
        let url = format!("https://example.org/{}", "a".repeat(300));
        let words = ["sh", "-s", "install", "--git", &url];
        let mut command = Command::new(words[0]);
        command.args(&words[1..]).stdin(Stdio::piped());
        let mut shell = command.stdout(Stdio::piped()).spawn().expect("it starts");
        // The command line is in place once the shell answers.
        let input = shell.stdin.as_mut().expect("piped");
        std::io::Write::write_all(input, b"echo\n").expect("it listens");
        let output = shell.stdout.as_mut().expect("piped");
        output.read_exact(&mut [0]).expect("it answers");
        assert_eq!(from_ps(shell.id()).expect("ps runs"), words);
        if cfg!(target_os = "linux") {
            assert_eq!(from_proc(shell.id()).expect("it is there"), words);
        }
        shell.wait().expect("it ends with its input");
    }
}
