//! Asks a worker for the times of a cell's marks.

use std::path::Path;

use harness_core::running::CellContext;
use harness_core::{Cell, Outcome};

use super::Program;
use super::process::RequestError;
use super::protocol::Request;
use crate::failure::RunError;
use crate::plan::Point;
use crate::replay::Reading;

impl Program {
    /// Runs a cell as a timed replay. A worker that sends no times has marked nothing.
    pub(crate) fn replay(
        &self,
        cell: &Cell,
        point: &Point<'_>,
        datasets: &Path,
        context: &CellContext<'_>,
    ) -> Result<(Outcome, Reading), RunError> {
        let mut request = Request::new(cell, point, datasets, context)?;
        request.timed = true;
        match self.request(&request.line()?, &cell.id().short(), context) {
            Ok(mut reply) => {
                let reading = reply.times.take().unwrap_or_default();
                Ok((reply.record(context)?, reading))
            }
            Err(RequestError::Lost(failure) | RequestError::Fatal(failure)) => {
                Err(RunError::Program(failure))
            }
            Err(RequestError::Stopped(error)) => Err(error.into()),
        }
    }
}
