//! The entry's side of a run, for methods written in Rust.

use std::io::{self, Write as _};
use std::os::fd::AsFd as _;
use std::os::unix::net::UnixStream;
use std::process::ExitCode;

use harness_cell::CellError;
use serde::de::DeserializeOwned;

use super::frame::{Channel, Frame, Kind, invalid};
use super::{Declaration, RunHeader};
use crate::contest::Stop;
use crate::tuning::{Parameter, Settings};

/// A Rust entry's connection to the race.
#[derive(Debug)]
pub struct Connection {
    /// The facts about the run.
    pub header: RunHeader,
    /// The role's data, such as the starting point.
    pub data: Vec<f64>,
    header_json: Vec<u8>,
    channel: Channel<UnixStream>,
}

impl Connection {
    /// Returns the run's header as the race's own type.
    ///
    /// # Errors
    /// A header of another race.
    pub fn header_as<H: DeserializeOwned>(&self) -> Result<H, Stop> {
        serde_json::from_slice(&self.header_json).map_err(|error| failed(&error.into()))
    }

    /// Sends raw bytes.
    ///
    /// # Errors
    /// A closed connection.
    pub fn send(&mut self, kind: Kind, payload: &[u8]) -> Result<(), Stop> {
        self.channel
            .send(kind, 0.0, payload)
            .map_err(|error| failed(&error))
    }

    /// Sends numbers.
    ///
    /// # Errors
    /// A closed connection.
    pub fn send_values(&mut self, kind: Kind, argument: f64, values: &[f64]) -> Result<(), Stop> {
        self.channel
            .send_values(kind, argument, values)
            .map_err(|error| failed(&error))
    }

    /// Waits for the next frame.
    ///
    /// # Errors
    /// The end of the run, which the method should pass on with `?`.
    pub fn receive(&mut self) -> Result<Frame<'_>, Stop> {
        self.channel.receive().map_err(|error| failed(&error))?;
        let frame = self.channel.frame();
        if frame.kind == Kind::Stop {
            return Err(Stop::Failed(CellError::Interrupted));
        }
        Ok(frame)
    }

    /// Sends a request, copies the reply into `out` and returns the reply's argument.
    ///
    /// # Errors
    /// As [`Connection::receive`].
    pub fn call(
        &mut self,
        kind: Kind,
        argument: f64,
        x: &[f64],
        out: &mut [f64],
    ) -> Result<f64, Stop> {
        self.send_values(kind, argument, x)?;
        let reply = self.receive()?;
        reply.read_values(out).map_err(|error| failed(&error))?;
        Ok(reply.argument)
    }
}

fn failed(error: &io::Error) -> Stop {
    Stop::Failed(CellError::Bug(error.to_string()))
}

/// Performs one run for the race that started this program. Each race wraps this in its own `serve`.
///
/// The race starts a new process for every run, so no state survives between runs.
pub fn serve(
    race: &str,
    tune: &[Parameter],
    run: impl FnOnce(&mut Connection, &Settings<'_>) -> Result<(), Stop>,
) -> ExitCode {
    match serve_once(race, tune, run) {
        Ok(()) => ExitCode::SUCCESS,
        // The race has ended while this process was idle.
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => ExitCode::SUCCESS,
        Err(error) => {
            let remedy =
                format!("this is an entry of the `{race}` race; run it with `reproduce race PATH`");
            // There is nowhere left to report a failure to print.
            let _ = writeln!(io::stderr(), "{error}; {remedy}");
            ExitCode::FAILURE
        }
    }
}

fn serve_once(
    race: &str,
    tune: &[Parameter],
    run: impl FnOnce(&mut Connection, &Settings<'_>) -> Result<(), Stop>,
) -> io::Result<()> {
    let socket = UnixStream::from(io::stdin().as_fd().try_clone_to_owned()?);
    // Fails unless standard input is a socket.
    socket.local_addr()?;
    let mut channel = Channel::new(socket);

    let declaration = Declaration {
        race: Some(race.to_owned()),
        tune: tune.to_vec(),
        sources: blake3::hash(&std::fs::read(std::env::current_exe()?)?).to_string(),
        ..Declaration::default()
    };
    channel.send(Kind::Hello, 0.0, &serde_json::to_vec(&declaration)?)?;

    // The race sends the header, the settings and the data in turn.
    channel.receive()?;
    let header_json = channel.frame().payload.to_vec();
    // A race's own header need not have these fields.
    let header = serde_json::from_slice(&header_json).unwrap_or_default();

    channel.receive()?;
    let values = channel.frame().to_values();
    if values.len() != tune.len() {
        return Err(invalid("the settings do not match the tuned parameters"));
    }

    channel.receive()?;
    let mut connection = Connection {
        header,
        header_json,
        data: channel.frame().to_values(),
        channel,
    };

    let problem = match run(&mut connection, &Settings::new(tune, values)) {
        // Wait for the race to end the run, so that its last frame does not meet a closed socket.
        Ok(()) => return connection.channel.receive(),
        Err(Stop::Failed(CellError::Interrupted)) => return Ok(()),
        Err(Stop::Failed(error)) => error.to_string(),
        Err(stop) => {
            format!("the method returned `Stop::{stop:?}` itself; return the last iterate instead")
        }
    };
    connection
        .channel
        .send(Kind::Error, 0.0, problem.as_bytes())
}
