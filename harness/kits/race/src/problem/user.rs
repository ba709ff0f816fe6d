//! A user's problem, served by a Python process.

use harness_cell::CellError;
use rand::Rng as _;
use serde::Deserialize;
use serde_json::json;

use super::{Batch, Objective};
use crate::entry::{Entry, Kind, Protocol, Role, RunHeader, Session};

/// The result of a few trial evaluations of a user's problem.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[non_exhaustive]
pub struct Inspection {
    /// A digest of the starting point, some gradients and the loss.
    pub fingerprint: String,
    /// One message for each kind of randomness that seeding cannot remove or that spoils the score.
    pub warnings: Vec<String>,
    /// The time of one gradient or training step in seconds, for estimates.
    pub step_seconds: f64,
    /// The time of the rest of a run in seconds.
    pub other_seconds: f64,
    /// Why the runs of a workload's recipe at other numbers of steps mislead or fail.
    #[serde(default)]
    pub speedup_warning: Option<String>,
    /// Whether those runs fail.
    #[serde(default)]
    pub has_fixed_length: bool,
}

/// Evaluates a user's problem in two processes.
///
/// # Errors
/// A failure of the problem, or a problem that differs between the two imports.
pub fn inspect(entry: &Entry) -> Result<Inspection, CellError> {
    let header = json!({ "seed": 0, "inspect": true });
    let begin = || entry.begin_with(Protocol::PROBLEM, &header, &[], &[], &|| Ok(()));
    let read = |session: &mut Session<'_>| {
        let frame = session.receive(&[Kind::Message])?;
        serde_json::from_slice::<Inspection>(frame.payload)
            .map_err(|error| entry.refuse(&error.to_string()))
    };

    // The first session stays open, so the second starts another process.
    let mut first = begin()?;
    let inspection = read(&mut first)?;
    if read(&mut begin()?)?.fingerprint != inspection.fingerprint {
        return Err(entry.refuse(
            "the problem differs between two imports of the file, so the methods would not face the \
             same problem; seed whatever it draws, and do not let it depend on the time or the process",
        ));
    }
    Ok(inspection)
}

pub(super) struct UserRun<'a> {
    session: Session<'a>,
    shapes: Vec<Vec<usize>>,
    start: Vec<f64>,
}

impl<'a> UserRun<'a> {
    pub(super) fn begin(
        entry: &'a Entry,
        seed: u64,
        check_stop: &'a dyn Fn() -> Result<(), CellError>,
    ) -> Result<Self, CellError> {
        let header = RunHeader {
            role: Role::Problem,
            seed,
            ..RunHeader::default()
        };
        let mut session = entry.begin(&header, &[], &[], check_stop)?;

        let shapes = serde_json::from_slice(session.receive(&[Kind::Message])?.payload)
            .map_err(|_| entry.refuse("SHAPES must hold tuples of positive integers"))?;
        let start = session.receive(&[Kind::Values])?.to_values();
        Ok(Self {
            session,
            shapes,
            start,
        })
    }
}

impl Objective for UserRun<'_> {
    fn shapes(&self) -> &[Vec<usize>] {
        &self.shapes
    }

    fn start(&self) -> &[f64] {
        &self.start
    }

    fn gradient(&mut self, x: &[f64], batch: Batch, out: &mut [f64]) -> Result<f64, CellError> {
        // 53 bits, which the frame's argument holds exactly.
        let seed = (batch.rng().next_u64() >> 11) as f64;
        self.session.send_values(Kind::Gradient, seed, x)?;
        Ok(self.session.receive_values(&[Kind::Values], out)?.1)
    }

    fn error(&mut self, x: &[f64]) -> Result<f64, CellError> {
        self.session.send_values(Kind::Loss, 0.0, x)?;
        Ok(self.session.receive(&[Kind::Values])?.argument)
    }
}
