//! One worker process: line-based requests and replies, with guaranteed termination.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Seek, Write};
use std::path::Path;
use std::process::{ChildStderr, ChildStdin, ChildStdout, ExitStatus, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

use harness_core::{CellError, shell};
use kit_process::{Group, cannot_start, prepared};

use crate::failure::ProgramFailure;
use crate::parallel::lock;

/// The maximum length of a reply in bytes.
const MAX_LINE_BYTES: u64 = 1 << 26;
/// The number of trailing bytes of standard error that are shown.
const MAX_STDERR_BYTES: usize = 1000;
/// The interval at which a waiting cell polls the stop flag. Timeouts are counted in polls, so they exclude time
/// spent suspended: after Ctrl-Z, in a suspended job or in a frozen container.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The time that a process gets to exit after closing its output.
const GRACE: Duration = Duration::from_secs(1);
const VERSION_TIMEOUT: Duration = Duration::from_mins(1);

/// The reason why a request got no reply.
#[derive(Debug)]
pub(super) enum RequestError {
    /// The process exited or sent an invalid reply. A new process may succeed.
    Lost(Box<ProgramFailure>),
    /// A retry would not help, as after a timeout or a failed start.
    Fatal(Box<ProgramFailure>),
    /// The whole run is being stopped.
    Stopped(CellError),
}

impl RequestError {
    pub(super) fn cannot_start(explanation: String) -> Self {
        Self::Fatal(ProgramFailure::explained("the worker did not start", explanation).into())
    }
}

/// A running process, which is killed with its children on drop.
#[derive(Debug)]
pub(super) struct Process {
    group: Group,
    requests: Sender<Vec<u8>>,
    answers: Receiver<io::Result<Vec<u8>>>,
    errors: Arc<Mutex<Vec<u8>>>,
    /// Disconnects when the process closes its standard error.
    errors_end: Receiver<()>,
    /// Whether it has had a request.
    is_used: bool,
}

impl Process {
    /// Starts the command with two threads: one exchanges requests and answers, and the other
    /// collects standard error.
    pub(super) fn start(
        command: &[String],
        folder: &Path,
        hook: Option<(&str, OsString)>,
    ) -> Result<Self, RequestError> {
        let failed =
            |error: io::Error| RequestError::cannot_start(cannot_start(command, folder, &error));
        let mut prepared = prepared(command, folder);
        prepared
            .envs(hook)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        let mut group = Group::start(&mut prepared).map_err(failed)?;
        let leader = &mut group.leader;
        let pipes = (
            leader.stdin.take(),
            leader.stdout.take(),
            leader.stderr.take(),
        );

        let (requests, inbox) = channel();
        let (outbox, answers) = channel();
        let (alive, errors_end) = channel();
        let errors = Arc::default();
        let process = Self {
            group,
            requests,
            answers,
            errors: Arc::clone(&errors),
            is_used: false,
            errors_end,
        };

        // From here on, any failure kills the process.
        let (Some(input), Some(output), Some(error_output)) = pipes else {
            return Err(failed(io::Error::other("it has no pipes")));
        };

        // These threads are never joined, because a child of the process may keep a pipe open.
        thread::Builder::new()
            .spawn(move || exchange_lines(&inbox, &outbox, input, output))
            .map_err(failed)?;
        thread::Builder::new()
            .spawn(move || {
                read_errors(error_output, &errors);
                drop(alive);
            })
            .map_err(failed)?;
        Ok(process)
    }

    /// Sends a request line and waits for the reply.
    pub(super) fn send_request(
        &mut self,
        line: &[u8],
        timeout: Duration,
        check_stop: impl Fn() -> Result<(), CellError>,
    ) -> Result<Vec<u8>, RequestError> {
        // Errors from the start of the process belong to its first request.
        if self.is_used {
            lock(&self.errors).clear();
        }
        self.is_used = true;

        if self.requests.send(line.to_owned()).is_err() {
            return Err(self.lost(None));
        }

        let mut remaining = polls(timeout);
        loop {
            match self.answers.recv_timeout(POLL_INTERVAL) {
                Ok(Ok(answer)) => return Ok(answer),
                Ok(Err(error)) => return Err(self.lost(Some(error))),
                Err(RecvTimeoutError::Disconnected) => return Err(self.lost(None)),
                Err(RecvTimeoutError::Timeout) => {}
            }
            check_stop().map_err(RequestError::Stopped)?;

            let has_ended = self.group.ended().is_some();
            if has_ended {
                // A child may keep the output open, and the reply may still be in transit.
                remaining = remaining.min(polls(GRACE));
            }
            if !self.group.is_stopped() {
                remaining = remaining.saturating_sub(1);
            }

            if remaining == 0 && has_ended {
                return Err(self.lost(None));
            }
            if remaining == 0 {
                let seconds = timeout.as_secs();
                let cause = format!(
                    "the worker gave no answer within {seconds} s; `timeout` under `[worker]` raises the limit"
                );
                return Err(RequestError::Fatal(self.failure(cause).into()));
            }
        }
    }

    /// Describes how the process ended, with the end of its standard error.
    fn lost(&mut self, error: Option<io::Error>) -> RequestError {
        let cause = match error {
            Some(error) if error.kind() == io::ErrorKind::InvalidData => error.to_string(),
            _ => match self.group.wait(GRACE) {
                Some(status) => format!("the worker ended ({status}) without an answer"),
                None => "the worker closed its output without an answer".to_owned(),
            },
        };
        RequestError::Lost(self.failure(cause).into())
    }

    /// Returns a failure with the end of what the process has printed since its request.
    pub(super) fn failure(&self, cause: impl Into<String>) -> ProgramFailure {
        // Standard error may still be in transit.
        let _ = self.errors_end.recv_timeout(POLL_INTERVAL);
        let errors = lock(&self.errors);
        ProgramFailure {
            output: String::from_utf8_lossy(&errors).trim().to_owned(),
            ..ProgramFailure::new(cause)
        }
    }
}

/// Converts a duration to a number of polls.
fn polls(time: Duration) -> u128 {
    time.as_millis() / POLL_INTERVAL.as_millis()
}

/// Forwards each request and its reply line, until either side disconnects.
fn exchange_lines(
    inbox: &Receiver<Vec<u8>>,
    outbox: &Sender<io::Result<Vec<u8>>>,
    mut input: ChildStdin,
    output: ChildStdout,
) {
    let mut output = BufReader::new(output);
    for request in inbox {
        // If the process no longer reads its input, reading its output reports that.
        let _ = input.write_all(&request).and_then(|()| input.flush());
        let answer = read_line(&mut output);
        let is_over = answer.is_err();
        if outbox.send(answer).is_err() || is_over {
            break;
        }
    }
}

fn read_line(output: &mut impl BufRead) -> io::Result<Vec<u8>> {
    let mut line = Vec::new();
    output
        .by_ref()
        .take(MAX_LINE_BYTES)
        .read_until(b'\n', &mut line)?;

    if line.pop_if(|last| *last == b'\n').is_some() {
        return Ok(line);
    }
    if line.len() as u64 == MAX_LINE_BYTES {
        let message = "the worker's answer has more than 64 MiB";
        return Err(io::Error::new(io::ErrorKind::InvalidData, message));
    }
    Err(io::ErrorKind::UnexpectedEof.into())
}

/// Keeps the tail of a process's standard error.
fn read_errors(mut output: ChildStderr, errors: &Mutex<Vec<u8>>) {
    let mut buffer = [0; 4096];
    loop {
        let length = match output.read(&mut buffer) {
            Ok(0) => break,
            Ok(length) => length,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
            Err(_) => break,
        };

        let mut errors = lock(errors);
        errors.extend_from_slice(&buffer[..length]);
        let excess = errors.len().saturating_sub(MAX_STDERR_BYTES);
        errors.drain(..excess);
    }
}

/// Runs a command and returns its output.
pub fn output_of(command: &[String], folder: &Path) -> Result<String, String> {
    // Use a file instead of a pipe, so that nothing can block.
    let file = temporary_file()?;
    let (status, text) =
        capture(command, folder, file).map_err(|error| cannot_start(command, folder, &error))?;

    let cause = match status {
        Some(status) if status.success() => return Ok(text),
        Some(status) => format!("fails ({status})"),
        None => "does not end".to_owned(),
    };
    Err(format!("`{}` {cause}: {text}", shell::join(command)))
}

fn temporary_file() -> Result<File, String> {
    tempfile::tempfile().map_err(|error| {
        let folder = std::env::temp_dir();
        let reason = if folder.is_dir() {
            format!("cannot be written ({error})")
        } else {
            "is not there".to_owned()
        };
        let folder = folder.display();
        format!("the temporary folder `{folder}` {reason}; set `TMPDIR` to another")
    })
}

/// Runs a command with its output in `file`. Returns its status, unless it timed out, and the start of that output.
fn capture(
    command: &[String],
    folder: &Path,
    mut file: File,
) -> io::Result<(Option<ExitStatus>, String)> {
    let mut prepared = prepared(command, folder);
    prepared
        .stdin(Stdio::null())
        .stdout(file.try_clone()?)
        .stderr(file.try_clone()?);
    let mut group = Group::start(&mut prepared)?;
    let status = group.wait(VERSION_TIMEOUT);
    drop(group);

    file.rewind()?;
    let mut text = Vec::new();
    (&file).take(MAX_LINE_BYTES).read_to_end(&mut text)?;
    if text.len() > MAX_STDERR_BYTES {
        // The rest is not shown, but its digest still enters the cache key.
        let all = blake3::hash(&text).to_hex();
        text.truncate(MAX_STDERR_BYTES);
        text.extend_from_slice(format!(" … {all}").as_bytes());
    }
    Ok((status, String::from_utf8_lossy(&text).trim().to_owned()))
}
