//! Max-pooling and mean-pooling.

use crate::Window;
use crate::lanes::{Lanes, ZERO};
use crate::vector::{Cpu, dispatch};

/// Pooling of images that are groups × pixels × channels. As in PyTorch, the maximum ignores the
/// padding and the mean counts it as zeros.
#[derive(Clone, Debug)]
pub struct Pooling {
    window: Window,
    channels: usize,
    /// For each output pixel, the offsets of the input pixels under its window.
    offsets: Vec<Vec<usize>>,
}

impl Pooling {
    /// Prepares pooling. Panics if a window covers only padding.
    pub fn new(window: Window, channels: usize) -> Self {
        let offsets: Vec<Vec<usize>> = window
            .sources()
            .chunks(window.taps())
            .map(|sources| sources.iter().flatten().map(|at| at * channels).collect())
            .collect();
        assert!(!offsets.iter().any(Vec::is_empty), "too much padding");
        Self {
            window,
            channels,
            offsets,
        }
    }

    /// Sets `y` to the maximum of each window, or to NaN if the window has one.
    pub fn max_forward(&self, x: &[Lanes], y: &mut [Lanes]) {
        let [input, output] = self.group_lengths(x, y);
        dispatch!(
            |cpu| for (x, y) in x.chunks(input).zip(y.chunks_mut(output)) {
                for (offsets, y) in self.offsets.iter().zip(y.chunks_mut(self.channels)) {
                    for (channel, y) in y.iter_mut().enumerate() {
                        let mut maximum = cpu.splat(f32::NEG_INFINITY);
                        // The running maximum can lose a NaN, but this sum of positive parts keeps it.
                        let mut magnitude = cpu.splat(0.0);
                        for offset in offsets {
                            let x = cpu.load(&x[offset + channel]);
                            maximum = x.max(maximum);
                            magnitude = magnitude + cpu.splat(0.0).max(x);
                        }

                        // Only a NaN among the inputs makes this comparison fail.
                        *y = cpu
                            .splat(-1.0)
                            .if_less(magnitude, maximum, magnitude)
                            .lanes();
                    }
                }
            }
        );
    }

    /// Sets `dx` to the input's gradient. The first maximum of a window receives all of it.
    pub fn max_backward(&self, x: &[Lanes], y: &[Lanes], dy: &[Lanes], dx: &mut [Lanes]) {
        assert!(x.len() == dx.len() && y.len() == dy.len());
        let [input, output] = self.group_lengths(x, y);
        for (group, (x, dx)) in x.chunks(input).zip(dx.chunks_mut(input)).enumerate() {
            dx.fill(ZERO);
            dispatch!(
                |cpu| for (pixel, offsets) in self.offsets.iter().enumerate() {
                    let start = group * output + pixel * self.channels;
                    let outputs = y[start..].iter().zip(&dy[start..][..self.channels]);
                    for (channel, (y, dy)) in outputs.enumerate() {
                        let y = cpu.load(y);
                        let mut unclaimed = cpu.load(dy);
                        let zero = cpu.splat(0.0);
                        for offset in offsets {
                            let x = cpu.load(&x[offset + channel]);
                            let dx = &mut dx[offset + channel];
                            *dx = (cpu.load(dx) + x.if_less(y, zero, unclaimed)).lanes();
                            unclaimed = x.if_less(y, unclaimed, zero);
                        }
                    }
                }
            );
        }
    }

    /// Sets `y` to the mean of each window.
    pub fn mean_forward(&self, x: &[Lanes], y: &mut [Lanes]) {
        let [input, output] = self.group_lengths(x, y);
        let weight = 1.0 / self.window.taps() as f32;
        dispatch!(
            |cpu| for (x, y) in x.chunks(input).zip(y.chunks_mut(output)) {
                for (offsets, y) in self.offsets.iter().zip(y.chunks_mut(self.channels)) {
                    for (channel, y) in y.iter_mut().enumerate() {
                        let mut sum = cpu.splat(0.0);
                        for offset in offsets {
                            sum = sum + cpu.load(&x[offset + channel]);
                        }
                        *y = (sum * cpu.splat(weight)).lanes();
                    }
                }
            }
        );
    }

    /// Sets `dx` to the input's gradient.
    pub fn mean_backward(&self, dy: &[Lanes], dx: &mut [Lanes]) {
        let [input, output] = self.group_lengths(dx, dy);
        let weight = 1.0 / self.window.taps() as f32;
        dx.fill(ZERO);
        dispatch!(
            |cpu| for (dx, dy) in dx.chunks_mut(input).zip(dy.chunks(output)) {
                for (offsets, dy) in self.offsets.iter().zip(dy.chunks(self.channels)) {
                    for offset in offsets {
                        for (dx, dy) in dx[*offset..].iter_mut().zip(dy) {
                            *dx = cpu.load(dy).fma(cpu.splat(weight), cpu.load(dx)).lanes();
                        }
                    }
                }
            }
        );
    }

    fn group_lengths(&self, x: &[Lanes], y: &[Lanes]) -> [usize; 2] {
        let channels = [self.channels; 2];
        self.window.group_lengths(channels, [x.len(), y.len()])
    }
}
