//! The binary frames that a race and an entry exchange over a Unix socket pair.
//!
//! A frame is a 16-byte header (kind: `u32`, payload length: `u32`, argument: `f64`, all little
//! endian) and a payload: JSON, text, raw bytes or `f64` values, depending on the kind.

use std::io::{self, Read, Write};

/// The largest payload in bytes: 2²⁵ numbers.
pub const MAX_PAYLOAD: usize = 256 << 20;

const HEADER: usize = 16;

/// The message type of a frame. `runtime/_race/frames.py` uses the same numbers. A race gives these
/// kinds its own meaning and adds none.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// From the entry, once: its [`Declaration`](super::Declaration) as JSON.
    Hello = 1,
    /// From the entry: a message for the user. The argument is 1 for a numerical exception.
    Error,
    /// From the race: starts a run. Two `Values` frames follow, the settings and the run's data.
    Run,
    /// From the race: ends the run.
    Stop,
    /// From the entry: the run has ended. The argument is its CPU time in seconds. A payload means
    /// that the process cannot perform another run.
    Exit,
    /// Numbers in reply to a request. For a gradient the argument is the loss.
    Values,
    /// From the entry: the method's result.
    Answer,
    /// Requests a gradient at a point. The argument is the batch index, or −1 for the next batch.
    Gradient,
    /// Requests one round of gossip.
    Gossip,
    /// Requests the loss at a point.
    Loss,
    /// Requests the message for a gradient.
    Encode,
    /// An encoded gradient. When sent to a decoder, the argument is the node. A Python process
    /// first receives its runtime in such a frame.
    Message,
}

impl Kind {
    const ALL: [Self; 12] = [
        Self::Hello,
        Self::Error,
        Self::Run,
        Self::Stop,
        Self::Exit,
        Self::Values,
        Self::Answer,
        Self::Gradient,
        Self::Gossip,
        Self::Loss,
        Self::Encode,
        Self::Message,
    ];
}

/// A received frame, which borrows the channel's buffer.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Frame<'a> {
    /// The message type.
    pub kind: Kind,
    /// A number whose meaning depends on the kind.
    pub argument: f64,
    /// The payload.
    pub payload: &'a [u8],
}

impl Frame<'_> {
    /// Copies the payload into `out`.
    ///
    /// # Errors
    /// A payload of another length.
    pub fn read_values(&self, out: &mut [f64]) -> io::Result<()> {
        if self.payload.len() != 8 * out.len() {
            let expected = out.len();
            let found = self.payload.len() / 8;
            return Err(invalid(format!(
                "expected {expected} numbers, found {found}"
            )));
        }

        for (value, bytes) in out.iter_mut().zip(self.payload.as_chunks().0) {
            *value = f64::from_le_bytes(*bytes);
        }
        Ok(())
    }

    /// Returns the payload as numbers.
    pub fn to_values(&self) -> Vec<f64> {
        let chunks = self.payload.as_chunks().0.iter();
        chunks.map(|bytes| f64::from_le_bytes(*bytes)).collect()
    }
}

/// One end of a connection. Buffers are reused between frames.
#[derive(Debug)]
pub(crate) struct Channel<S> {
    stream: S,
    output: Vec<u8>,
    /// Received bytes are `input[..filled]`; the last returned frame is `input[..consumed]`.
    input: Vec<u8>,
    filled: usize,
    consumed: usize,
}

impl<S> Channel<S> {
    pub(crate) fn new(stream: S) -> Self {
        Self {
            stream,
            output: Vec::new(),
            input: vec![0; 1 << 16],
            filled: 0,
            consumed: 0,
        }
    }

    /// Returns the frame that the last successful [`Channel::receive`] completed.
    pub(crate) fn frame(&self) -> Frame<'_> {
        let (kind, _, argument) = header(&self.input).expect("checked on receipt");
        Frame {
            kind,
            argument,
            payload: &self.input[HEADER..self.consumed],
        }
    }

    fn begin(&mut self, kind: Kind, argument: f64, length: usize) -> io::Result<()> {
        if length > MAX_PAYLOAD {
            return Err(too_long(length));
        }
        self.output.clear();
        self.output.extend((kind as u32).to_le_bytes());
        self.output.extend((length as u32).to_le_bytes());
        self.output.extend(argument.to_le_bytes());
        Ok(())
    }
}

impl<S: Write> Channel<S> {
    pub(crate) fn send(&mut self, kind: Kind, argument: f64, payload: &[u8]) -> io::Result<()> {
        self.begin(kind, argument, payload.len())?;
        self.output.extend_from_slice(payload);
        self.stream.write_all(&self.output)
    }

    pub(crate) fn send_values(
        &mut self,
        kind: Kind,
        argument: f64,
        values: &[f64],
    ) -> io::Result<()> {
        self.begin(kind, argument, 8 * values.len())?;
        self.output
            .extend(values.iter().flat_map(|x| x.to_le_bytes()));
        self.stream.write_all(&self.output)
    }
}

impl<S: Read> Channel<S> {
    /// Reads until a frame is complete. After a timeout the next call continues the same frame.
    pub(crate) fn receive(&mut self) -> io::Result<()> {
        self.input.copy_within(self.consumed..self.filled, 0);
        self.filled -= std::mem::take(&mut self.consumed);

        loop {
            if self.filled >= HEADER {
                let end = HEADER + header(&self.input)?.1;
                if self.filled >= end {
                    self.consumed = end;
                    return Ok(());
                }
                if self.filled == self.input.len() {
                    // Grow with the data that arrives, not with what the header promises.
                    self.input.resize(end.min(2 * self.filled), 0);
                }
            }

            match self.stream.read(&mut self.input[self.filled..]) {
                Ok(0) => return Err(io::ErrorKind::UnexpectedEof.into()),
                Ok(count) => self.filled += count,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
    }
}

/// Parses kind, payload length and argument from a buffer of at least [`HEADER`] bytes.
fn header(bytes: &[u8]) -> io::Result<(Kind, usize, f64)> {
    let words = bytes.as_chunks::<4>().0;
    let code = u32::from_le_bytes(words[0]);
    let length = u32::from_le_bytes(words[1]) as usize;
    let argument = f64::from_le_bytes(bytes.as_chunks::<8>().0[1]);

    let Some(kind) = Kind::ALL.into_iter().find(|kind| *kind as u32 == code) else {
        return Err(invalid(format!("unknown frame kind {code}")));
    };
    if length > MAX_PAYLOAD {
        return Err(too_long(length));
    }
    Ok((kind, length, argument))
}

fn too_long(length: usize) -> io::Error {
    let limit = MAX_PAYLOAD >> 20;
    invalid(format!(
        "a frame of {length} bytes exceeds the limit of {limit} MiB"
    ))
}

pub(crate) fn invalid(message: impl Into<String>) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, message.into())
}

#[cfg(test)]
mod tests {
    use harness_numerics::random::uniform_below;
    use rand::Rng as _;
    use rand_chacha::ChaCha8Rng;

    use super::*;
    use crate::seeded;

    /// Delivers bytes in pieces of random size, with timeouts in between.
    struct Unsteady<'a>(&'a [u8], ChaCha8Rng);

    impl Read for Unsteady<'_> {
        fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
            let max_length = [0, 1, 7, 40, 100_000][uniform_below(&mut self.1, 5) as usize];
            if max_length == 0 {
                return Err(io::ErrorKind::WouldBlock.into());
            }
            let count = max_length.min(out.len());
            self.0.read(&mut out[..count])
        }
    }

    type Owned = (Kind, u64, Vec<u8>);

    fn random_frames(rng: &mut ChaCha8Rng) -> (Vec<Owned>, Vec<u8>) {
        let mut channel = Channel::new(Vec::new());
        let mut frames = Vec::new();
        for _ in 0..=uniform_below(rng, 5) {
            let kind = Kind::ALL[uniform_below(rng, 12) as usize];
            let max_length = [1, 30, 30, 200_000][uniform_below(rng, 4) as usize];
            let mut payload = vec![0; uniform_below(rng, max_length) as usize];
            rng.fill_bytes(&mut payload);
            let bits = rng.next_u64();
            channel
                .send(kind, f64::from_bits(bits), &payload)
                .expect("in memory");
            frames.push((kind, bits, payload));
        }
        (frames, channel.stream)
    }

    fn parse(bytes: &[u8], rng: ChaCha8Rng) -> (Vec<Owned>, io::ErrorKind) {
        let mut channel = Channel::new(Unsteady(bytes, rng));
        let mut frames = Vec::new();
        loop {
            match channel.receive().map_err(|error| error.kind()) {
                Ok(()) => {
                    let frame = channel.frame();
                    frames.push((frame.kind, frame.argument.to_bits(), frame.payload.to_vec()));
                }
                Err(io::ErrorKind::WouldBlock) => {}
                Err(end) => {
                    assert!(channel.input.len() <= (2 * bytes.len()).max(1 << 16));
                    return (frames, end);
                }
            }
        }
    }

    #[test]
    fn frames_survive_any_fragmentation() {
        for seed in 0..500 {
            let (frames, bytes) = random_frames(&mut seeded(seed, 0));
            let parsed = parse(&bytes, seeded(seed, 1));
            assert!(
                parsed == (frames, io::ErrorKind::UnexpectedEof),
                "seed {seed}"
            );
        }
    }

    #[test]
    fn damaged_streams_end_in_an_error_without_large_allocations() {
        let mut refused = 0;
        for seed in 0..5000 {
            let mut rng = seeded(seed, 2);
            let (_, mut bytes) = random_frames(&mut rng);
            for _ in 0..=uniform_below(&mut rng, 3) {
                let index = uniform_below(&mut rng, bytes.len().min(48) as u32) as usize;
                bytes[index] = rng.next_u32() as u8;
            }
            bytes.truncate(1 + uniform_below(&mut rng, 2 * bytes.len() as u32) as usize);
            let (frames, end) = parse(&bytes, rng);
            let length: usize = frames.iter().map(|frame| HEADER + frame.2.len()).sum();
            assert!(length <= bytes.len(), "seed {seed}");
            refused += usize::from(end == io::ErrorKind::InvalidData);
        }
        assert!(refused > 500, "{refused}");
    }
}
