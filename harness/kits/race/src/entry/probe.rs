//! The fingerprint of an entry's behaviour.
//!
//! No list of files, packages and variables covers everything that a program can depend on. So before
//! a race, the start of one cell runs under a [`Probe`], which hashes every frame that the user's
//! programs send. That hash joins the digest in their ids.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use harness_cell::CellError;

use super::{Entry, Frame, Kind, lock};

/// A probe ends before this many sessions, or this many bytes of payload, are exceeded.
const MAX_SESSIONS: usize = 5;
const MAX_BYTES: usize = 64 << 20;

/// An observer of the first frames that some entries send.
#[derive(Debug)]
pub struct Probe {
    max_frames: usize,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    hasher: blake3::Hasher,
    sessions: usize,
    frames: usize,
    bytes: usize,
    /// The duration and the frames of the session that sent the most frames; the last of equals.
    longest: (Duration, usize),
    /// The times of that session's second and last frames.
    span: [Duration; 2],
}

impl Probe {
    /// Observes these entries until it is dropped. After `max_frames` frames their runs fail, without
    /// marking the entries as faulty.
    pub fn attach(entries: &[&Entry], max_frames: usize) -> Arc<Self> {
        let probe = Arc::new(Self {
            max_frames,
            state: Mutex::default(),
        });
        for entry in entries {
            *lock(&entry.probe) = Arc::downgrade(&probe);
        }
        probe
    }

    /// Returns the hash of all frames so far.
    pub fn fingerprint(&self) -> String {
        lock(&self.state).hasher.finalize().to_hex()[..16].to_owned()
    }

    /// Returns the duration of the longest run and its number of frames, for time estimates.
    pub fn longest_run(&self) -> (Duration, usize) {
        lock(&self.state).longest
    }

    /// Returns the longest run's time up to its second frame, which includes all initialisation, and the mean time
    /// between its later frames.
    pub fn pace(&self) -> Option<(Duration, Duration)> {
        let state = lock(&self.state);
        let [second, last] = state.span;
        let (_, frames) = state.longest;

        let intervals = frames.saturating_sub(2) as u32;
        let mean_interval = last.saturating_sub(second).checked_div(intervals)?;
        Some((second, mean_interval))
    }

    pub(super) fn admit_session(&self) -> Result<(), CellError> {
        let mut state = lock(&self.state);
        state.sessions += 1;
        continue_if(state.sessions <= MAX_SESSIONS)
    }
}

/// One session under a probe.
pub(super) struct ProbedSession {
    probe: Arc<Probe>,
    started: Instant,
    span: [Duration; 2],
    frames: usize,
}

impl ProbedSession {
    #[expect(clippy::disallowed_methods, reason = "the time only feeds an estimate")]
    pub(super) fn begin(probe: Arc<Probe>) -> Self {
        Self {
            probe,
            started: Instant::now(),
            span: [Duration::ZERO; 2],
            frames: 0,
        }
    }

    pub(super) fn observe(&mut self, frame: Frame<'_>) -> Result<(), CellError> {
        // The number of heartbeats depends on the machine's speed, and a workload's result holds its time.
        if frame.argument.is_nan() && (frame.payload.is_empty() || frame.kind == Kind::Message) {
            return Ok(());
        }

        let mut state = lock(&self.probe.state);
        state.hasher.update(&[frame.kind as u8]);
        state.hasher.update(&frame.argument.to_le_bytes());
        state.hasher.update(frame.payload);
        state.frames += 1;
        state.bytes += frame.payload.len();

        self.frames += 1;
        self.span[usize::from(self.frames > 2)] = self.started.elapsed();
        continue_if(state.frames < self.probe.max_frames && state.bytes < MAX_BYTES)
    }
}

impl Drop for ProbedSession {
    fn drop(&mut self) {
        let mut state = lock(&self.probe.state);
        if self.frames >= state.longest.1 {
            state.span = self.span;
            state.longest = (self.started.elapsed(), self.frames);
        }
    }
}

fn continue_if(condition: bool) -> Result<(), CellError> {
    if !condition {
        return Err(CellError::Bug("the probe is complete".to_owned()));
    }
    Ok(())
}
