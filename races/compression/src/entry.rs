//! Both ends of the connection to a user's compressor.

use std::process::ExitCode;

use harness_cell::CellError;
use kit_race::entry::{self, Kind, Protocol, Role, RunHeader, Session};
use kit_race::{Entry, Parameter, Settings, Stop};

use crate::codec::{Codec, Decoder, Encoder, Problem};

const PROTOCOL: Protocol = Protocol::new(&[("compression", include_str!("../protocol.py"))]);

/// The encoders and the decoder of a run.
type EncodersAndDecoder<'a> = (Vec<Box<dyn Encoder + 'a>>, Box<dyn Decoder + 'a>);

/// Starts each encoder and the decoder in a process of its own, so that they share no memory.
pub(crate) fn connect<'a>(
    entry: &'a Entry,
    problem: &Problem,
    settings: &Settings<'_>,
    check_stop: &'a dyn Fn() -> Result<(), CellError>,
) -> Result<EncodersAndDecoder<'a>, CellError> {
    let begin = |role, node| {
        let header = RunHeader {
            role,
            node,
            seed: problem.seed,
            budget: problem.budget,
            shapes: problem.shapes.clone(),
            nodes: problem.nodes,
            steps: problem.steps,
            ..RunHeader::default()
        };
        let session = entry.begin_with(PROTOCOL, &header, settings.values(), &[], check_stop)?;
        Ok::<_, CellError>(Box::new(RemoteCodec(session)))
    };

    let mut encoders: Vec<Box<dyn Encoder + 'a>> = Vec::new();
    for node in 0..problem.nodes {
        encoders.push(begin(Role::Encoder, node)?);
    }
    Ok((encoders, begin(Role::Decoder, 0)?))
}

struct RemoteCodec<'a>(Session<'a>);

impl Encoder for RemoteCodec<'_> {
    fn encode(&mut self, gradient: &[f64], message: &mut Vec<u8>) -> Result<(), Stop> {
        self.0.send_values(Kind::Encode, 0.0, gradient)?;
        message.extend_from_slice(self.0.receive(&[Kind::Message])?.payload);
        Ok(())
    }
}

impl Decoder for RemoteCodec<'_> {
    fn decode(&mut self, node: usize, message: &[u8], out: &mut [f64]) -> Result<(), Stop> {
        self.0.send(Kind::Message, node as f64, message)?;
        self.0.receive_values(&[Kind::Values], out)?;
        Ok(())
    }
}

/// Enters a compressor in the race. Call it from `main`, and pass the executable to `reproduce race`.
pub fn serve(tune: &[Parameter], codec: Codec) -> ExitCode {
    entry::serve("compression", tune, |connection, settings| {
        let header = &connection.header;
        let problem = Problem {
            shapes: header.shapes.clone(),
            nodes: header.nodes,
            node: header.node,
            budget: header.budget,
            steps: header.steps,
            seed: header.seed,
        };

        if header.role == Role::Encoder {
            let mut encoder = (codec.encoder)(&problem, settings);
            let mut message = Vec::new();
            loop {
                message.clear();
                encoder.encode(&connection.receive()?.to_values(), &mut message)?;
                connection.send(Kind::Message, &message)?;
            }
        }

        let mut decoder = (codec.decoder)(&problem, settings);
        let mut vector = vec![0.0; problem.dimension()];
        loop {
            vector.fill(0.0);
            let frame = connection.receive()?;
            decoder.decode(frame.argument as usize, frame.payload, &mut vector)?;
            connection.send_values(Kind::Values, 0.0, &vector)?;
        }
    })
}
