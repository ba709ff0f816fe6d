//! Rotary position embeddings.

use crate::lanes::Lanes;
use crate::vector::{Cpu, dispatch};

/// The base of the geometric sequence of frequencies.
const BASE: f64 = 1e4;

/// Rotates features 2i and 2i + 1 of each head by the angle position · 10000^(−2i / head width).
#[derive(Clone, Debug)]
pub struct Rotary {
    width: usize,
    /// Sine and cosine for each position and pair of features.
    angles: Vec<[f32; 2]>,
}

impl Rotary {
    /// Tabulates `context` positions for rows of `heads` heads. `head_width` must be even.
    pub fn new(context: usize, heads: usize, head_width: usize) -> Self {
        assert!(head_width.is_multiple_of(2), "a head's width must be even");
        let width = heads * head_width;

        let mut angles = Vec::with_capacity(context * width / 2);
        for position in 0..context {
            for feature in (0..width).step_by(2) {
                let exponent = (feature % head_width) as f64 / head_width as f64;
                let (sin, cos) = libm::sincos(position as f64 * libm::pow(BASE, -exponent));
                angles.push([sin as f32, cos as f32]);
            }
        }
        Self { width, angles }
    }

    /// Rotates the rows of `x` in place. The first is at position `first`.
    pub fn forward(&self, first: usize, x: &mut [Lanes]) {
        self.rotate(first, 1.0, x);
    }

    /// Turns the output's gradient into the input's, in place.
    pub fn backward(&self, first: usize, gradient: &mut [Lanes]) {
        self.rotate(first, -1.0, gradient);
    }

    /// Rotates rows whose positions start at `first`. A `sign` of −1 gives the inverse rotation.
    fn rotate(&self, first: usize, sign: f32, x: &mut [Lanes]) {
        assert!(x.len().is_multiple_of(self.width), "incomplete row");
        let pairs = x.as_chunks_mut::<2>().0;
        let angles = &self.angles[first * self.width / 2..][..pairs.len()];
        dispatch!(
            |cpu| for (pair, [sin, cos]) in pairs.iter_mut().zip(angles) {
                let (sin, cos) = (cpu.splat(sign) * cpu.splat(*sin), cpu.splat(*cos));
                let (a, b) = (cpu.load(&pair[0]), cpu.load(&pair[1]));
                *pair = [(a * cos - b * sin).lanes(), (a * sin + b * cos).lanes()];
            }
        );
    }
}
