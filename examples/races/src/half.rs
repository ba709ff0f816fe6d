//! Gradients in bfloat16, as an entry of the `compression` race.

use std::process::ExitCode;

use compression::Codec;
use compression::bits::{BitReader, BitWriter};

fn encode(gradient: &[f64], message: &mut Vec<u8>) {
    let mut writer = BitWriter::new(message);
    gradient.iter().for_each(|g| writer.write_bfloat16(*g));
}

fn decode(message: &[u8], out: &mut [f64]) {
    let mut reader = BitReader::new(message);
    out.fill_with(|| reader.read_bfloat16());
}

fn main() -> ExitCode {
    let codec = Codec {
        encoder: |_problem, _settings| Box::new(encode),
        decoder: |_problem, _settings| Box::new(decode),
    };
    compression::serve(&[], codec)
}
