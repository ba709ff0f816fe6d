//! The layout of activations.
//!
//! A batch is split into groups of [`LANES`] examples. A group is a row-major matrix of [`Lanes`],
//! with one row per position or pixel and one column per feature. A flat `f32` slice in this order
//! converts with `as_chunks`, and back with `as_flattened`.
//!
//! Unused lanes of the last group may hold any finite values. Their gradients must be zero, which
//! [`cross_entropy`](crate::cross_entropy) ensures.

use std::ops::{Deref, DerefMut};

/// Number of examples in a group. It fixes the order of sums, so it is the same on all processors.
pub const LANES: usize = 16;

/// One value for each example of a group.
pub type Lanes = [f32; LANES];

/// Zero in every lane.
pub const ZERO: Lanes = [0.0; LANES];

/// Activations that are aligned to cache lines, which the layers read faster.
#[derive(Debug, Default)]
pub struct Buffer {
    values: Vec<f32>,
    start: usize,
    length: usize,
}

impl Buffer {
    /// Creates `length` zeros.
    pub fn new(length: usize) -> Self {
        // The spare element lets the contents start at the next multiple of 64 bytes.
        let values = vec![0.0; (length + 1) * LANES];
        let start = values.as_ptr().addr().wrapping_neg() % size_of::<Lanes>() / size_of::<f32>();
        Self {
            values,
            start,
            length,
        }
    }

    /// Sets the length and leaves the contents unspecified. Allocates only beyond the capacity.
    pub fn reuse(&mut self, length: usize) {
        if (length + 1) * LANES > self.values.len() {
            *self = Self::new(length);
        }
        self.length = length;
    }
}

impl Clone for Buffer {
    fn clone(&self) -> Self {
        let mut copy = Self::new(self.length);
        copy.copy_from_slice(self);
        copy
    }
}

impl Deref for Buffer {
    type Target = [Lanes];

    fn deref(&self) -> &[Lanes] {
        &self.values[self.start..].as_chunks().0[..self.length]
    }
}

impl DerefMut for Buffer {
    fn deref_mut(&mut self) -> &mut [Lanes] {
        &mut self.values[self.start..].as_chunks_mut().0[..self.length]
    }
}

/// Converts `images` (examples × channels × pixels) to groups × pixels × channels. Unused lanes
/// become zero.
pub fn interleave(images: &[f32], channels: usize, pixels: usize, out: &mut [Lanes]) {
    let size = channels * pixels;
    assert!(images.len().is_multiple_of(size), "incomplete example");
    assert_eq!(out.len(), images.len().div_ceil(size * LANES) * size);

    for (group, out) in images.chunks(size * LANES).zip(out.chunks_exact_mut(size)) {
        if group.len() < size * LANES {
            out.fill(ZERO);
        }
        for (lane, image) in group.chunks_exact(size).take(LANES).enumerate() {
            for (channel, plane) in image.chunks_exact(pixels).enumerate() {
                for (pixel, value) in plane.iter().enumerate() {
                    out[pixel * channels + channel][lane] = *value;
                }
            }
        }
    }
}

/// Returns the sum over the examples, added pairwise.
#[inline(always)]
pub fn total(mut lanes: Lanes) -> f32 {
    for half in [8, 4, 2, 1] {
        for lane in 0..half {
            lanes[lane] += lanes[lane + half];
        }
    }
    lanes[0]
}
