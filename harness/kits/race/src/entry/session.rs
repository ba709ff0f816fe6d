//! The race's side of one run of an entry.

use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use harness_cell::CellError;
use serde::{Deserialize, Serialize};

use super::frame::{Frame, Kind};
use super::inputs::Import;
use super::probe::ProbedSession;
use super::process::{CheckStop, Process};
use super::{Entry, Protocol, lock};

const CHANGED: &str =
    "the file, or one that it reads, changed during the race; run the command again";

/// The role of an entry in a run. A new race adds no role; it defines a header of its own.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    /// Minimises a loss through a gradient oracle.
    #[default]
    Optimiser,
    /// Minimises a sum of local functions through subgradients and gossip.
    Network,
    /// Turns one node's gradients into messages.
    Encoder,
    /// Turns all nodes' messages into vectors.
    Decoder,
    /// Serves gradients and losses.
    Problem,
}

/// The integer facts about a run. Real numbers travel in binary, so that they keep their bits.
///
/// A race that needs more flattens this into its own header, for [`Entry::begin_with`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunHeader {
    /// The entry's role.
    pub role: Role,
    /// Seeds the entry's random numbers.
    pub seed: u64,
    /// The budget, in the race's unit.
    pub budget: u64,
    /// The shapes of the parameter tensors, in the order in which they are stored.
    pub shapes: Vec<Vec<usize>>,
    /// The number of nodes.
    pub nodes: usize,
    /// An encoder's node.
    pub node: usize,
    /// The largest number of steps, in `compression`.
    pub steps: u64,
    /// The cost of a gossip round, in `decentralised`.
    pub delay: u64,
}

/// The payload of a `Run` frame.
#[derive(Serialize)]
struct RunFrame<'a, H> {
    #[serde(flatten)]
    header: &'a H,
    protocol: Option<Protocol>,
}

/// One run of an entry, whose global variables have seen no other run.
pub struct Session<'a> {
    entry: &'a Entry,
    /// `None` after a failure.
    process: Option<Process>,
    check_stop: CheckStop<'a>,
    /// The time limit for the next frame.
    timeout: Duration,
    probe: Option<ProbedSession>,
    /// The import of another entry that this run repeats.
    guest: Option<Arc<Import>>,
}

impl Entry {
    /// Starts a run with these settings and the role's data, such as the starting point.
    ///
    /// # Errors
    /// A failure of the entry, now or in an earlier run, or an interruption.
    pub fn begin<'a>(
        &'a self,
        header: &RunHeader,
        settings: &[f64],
        data: &[f64],
        check_stop: &'a dyn Fn() -> Result<(), CellError>,
    ) -> Result<Session<'a>, CellError> {
        self.begin_with(
            Protocol::of_role(header.role),
            header,
            settings,
            data,
            check_stop,
        )
    }

    /// Starts a run with a race's own protocol and header, which must have the field `seed`.
    ///
    /// # Errors
    /// As [`Entry::begin`].
    pub fn begin_with<'a>(
        &'a self,
        protocol: Protocol,
        header: &impl Serialize,
        settings: &[f64],
        data: &[f64],
        check_stop: CheckStop<'a>,
    ) -> Result<Session<'a>, CellError> {
        if let Some(failure) = self.failure() {
            return Err(CellError::Bug(failure.to_owned()));
        }
        let probe = lock(&self.probe).upgrade();
        if let Some(probe) = &probe {
            probe.admit_session()?;
        }

        let idle = lock(&self.idle).pop();
        let process = match idle {
            Some(process) => process,
            None => self
                .restart(check_stop)
                .map_err(|error| self.record_failure(error))?,
        };
        let mut session = Session {
            entry: self,
            process: Some(process),
            check_stop,
            // A problem may build its model before it answers.
            timeout: if self.launch.is_problem {
                self.launch.start_timeout()
            } else {
                self.launch.timeout
            },
            probe: probe.map(ProbedSession::begin),
            guest: None,
        };

        let protocol = self.launch.is_python().then_some(protocol);
        let json =
            serde_json::to_vec(&RunFrame { header, protocol }).expect("a struct of plain data");

        session.send(Kind::Run, 0.0, &json)?;
        session.send_values(Kind::Values, 0.0, settings)?;
        session.send_values(Kind::Values, 0.0, data)?;
        Ok(session)
    }

    /// Marks the entry as faulty and returns the error for its cell.
    pub fn refuse(&self, problem: &str) -> CellError {
        self.record_failure(CellError::Bug(format!(
            "{}: {problem}",
            self.file().display()
        )))
    }

    /// Returns whether the entry failed because a second import read other files than the first.
    pub fn has_changed(&self) -> bool {
        self.has_changed.load(Ordering::Relaxed)
    }

    fn record_failure(&self, error: CellError) -> CellError {
        match error {
            CellError::Interrupted => error,
            _ => CellError::Bug(self.failure.get_or_init(|| error.to_string()).clone()),
        }
    }

    fn restart(&self, check_stop: CheckStop<'_>) -> Result<Process, CellError> {
        let (process, declaration, _) = Process::start(&self.launch, check_stop)?;
        if declaration == self.declaration {
            Ok(process)
        } else {
            self.has_changed.store(true, Ordering::Relaxed);
            Err(self.refuse(CHANGED))
        }
    }
}

impl Session<'_> {
    /// Declares that the run imports another entry. That entry's id covers what its import reads, so a change there
    /// outdates no other run.
    pub fn host(&mut self, guest: &Entry) {
        self.guest = Some(Arc::clone(&guest.import));
    }

    /// Records what the run has read so far.
    fn record_inputs(&self, process: &mut Process) {
        let mut observed = process.new_events();
        process.add_watched(&mut observed);
        for import in self.guest.iter().chain([&process.import]) {
            observed.subtract(&import.observed);
        }
        process.pending.merge(observed);
        self.entry.record_inputs(&mut process.pending);
    }

    /// Sends raw bytes.
    ///
    /// # Errors
    /// A failure of the entry.
    pub fn send(&mut self, kind: Kind, argument: f64, payload: &[u8]) -> Result<(), CellError> {
        self.write(|process| process.channel.send(kind, argument, payload))
    }

    /// Sends numbers.
    ///
    /// # Errors
    /// A failure of the entry.
    pub fn send_values(
        &mut self,
        kind: Kind,
        argument: f64,
        values: &[f64],
    ) -> Result<(), CellError> {
        self.write(|process| process.channel.send_values(kind, argument, values))
    }

    /// Waits for a frame of one of these kinds.
    ///
    /// # Errors
    /// A failure of the entry, or an interruption.
    pub fn receive(&mut self, expected: &[Kind]) -> Result<Frame<'_>, CellError> {
        let mut process = self.take()?;
        let launch = &self.entry.launch;
        let timeout = std::mem::replace(&mut self.timeout, launch.timeout);
        match process.receive(launch, timeout, self.check_stop) {
            Err(CellError::Numerical(text)) => {
                self.entry.numerical_error.get_or_init(|| text.clone());
                // Only the run has ended, so the process is stopped and reused as usual.
                self.process = Some(process);
                return Err(CellError::Numerical(text));
            }
            received => received.map_err(|error| self.entry.record_failure(error))?,
        }

        match process.channel.frame().kind {
            kind if expected.contains(&kind) => {
                let frame = self.process.insert(process).channel.frame();
                if let Some(probe) = &mut self.probe {
                    probe.observe(frame)?;
                }
                Ok(frame)
            }
            Kind::Exit => Err(self
                .entry
                .refuse("the process exited in the middle of a run")),
            kind => Err(self.entry.refuse(&format!("unexpected frame `{kind:?}`"))),
        }
    }

    /// Waits for a frame of one of these kinds, copies its numbers into `out` and returns its kind
    /// and argument.
    ///
    /// # Errors
    /// As [`Session::receive`], or a frame of another length than `out`.
    pub fn receive_values(
        &mut self,
        expected: &[Kind],
        out: &mut [f64],
    ) -> Result<(Kind, f64), CellError> {
        let entry = self.entry;
        let frame = self.receive(expected)?;
        frame
            .read_values(out)
            .map_err(|error| entry.refuse(&error.to_string()))?;
        Ok((frame.kind, frame.argument))
    }

    fn take(&mut self) -> Result<Process, CellError> {
        self.process
            .take()
            .ok_or_else(|| self.entry.refuse("the run has already failed"))
    }

    fn write(
        &mut self,
        write: impl FnOnce(&mut Process) -> io::Result<()>,
    ) -> Result<(), CellError> {
        let mut process = self.take()?;
        if let Err(error) = write(&mut process) {
            let message = process.diagnose(&self.entry.launch, self.timeout, &error);
            return Err(self.entry.record_failure(CellError::Bug(message)));
        }
        self.process = Some(process);
        Ok(())
    }
}

impl Drop for Session<'_> {
    /// Ends the run. The Python runtime is reused; a Rust entry exits.
    fn drop(&mut self) {
        let Some(mut process) = self.process.take() else {
            return;
        };

        let has_ended = process.channel.send(Kind::Stop, 0.0, &[]).is_ok()
            && matches!(
                process.wait(self.entry.launch.start_timeout(), self.check_stop),
                Ok(Ok(()))
            )
            && process.channel.frame().kind == Kind::Exit;
        self.record_inputs(&mut process);
        if !has_ended {
            return;
        }

        let seconds = Duration::try_from_secs_f64(process.channel.frame().argument);
        *lock(&self.entry.cpu_time) += seconds.unwrap_or_default();
        if process.channel.frame().payload.is_empty() {
            lock(&self.entry.idle).push(process);
        }
    }
}
