//! A process group that never outlives this process.

use std::io;
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, ExitStatus};
use std::thread;
use std::time::Duration;

use rustix::process::{Pid, Signal, WaitId, WaitIdOptions, kill_process_group, waitid};

use crate::guard;
use crate::inheritance::spawn;

/// Polling interval while waiting for a process to exit.
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// A running process group. It is killed when this is dropped, and when this process ends.
#[derive(Debug)]
pub struct Group {
    /// The process that was started.
    pub leader: Child,
}

impl Group {
    /// Starts a command as the leader of a new group.
    pub fn start(command: &mut Command) -> io::Result<Self> {
        let leader = spawn(command.process_group(0))?;
        guard::add(leader.id());
        Ok(Self { leader })
    }

    /// Returns the leader's exit status, if it has exited.
    pub fn ended(&mut self) -> Option<ExitStatus> {
        self.leader.try_wait().ok().flatten()
    }

    /// Waits for the leader to exit; returns `None` on timeout. Time during which this process is
    /// suspended does not count.
    pub fn wait(&mut self, timeout: Duration) -> Option<ExitStatus> {
        let polls = timeout.as_millis() / POLL_INTERVAL.as_millis();
        for _ in 0..polls {
            if let Some(status) = self.ended() {
                return Some(status);
            }
            thread::sleep(POLL_INTERVAL);
        }
        None
    }

    /// Returns whether the leader is suspended, as after `kill -STOP`.
    pub fn is_stopped(&self) -> bool {
        let options = WaitIdOptions::STOPPED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
        let stopped = self.pid().map(|pid| waitid(WaitId::Pid(pid), options));
        matches!(stopped, Some(Ok(Some(_))))
    }

    /// Sends `SIGUSR1` to every process of the group.
    pub fn send_user_signal(&self) {
        if let Some(group) = self.pid() {
            // Fails only if the group has already ended.
            let _ = kill_process_group(group, Signal::USR1);
        }
    }

    fn pid(&self) -> Option<Pid> {
        i32::try_from(self.leader.id()).ok().and_then(Pid::from_raw)
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        // These calls fail only if the processes have already ended.
        if let Some(group) = self.pid() {
            let _ = kill_process_group(group, Signal::KILL);
        }
        drop(self.leader.kill());
        // The group id cannot be reused until the leader has been reaped.
        guard::remove(self.leader.id());
        drop(self.leader.wait());
    }
}
