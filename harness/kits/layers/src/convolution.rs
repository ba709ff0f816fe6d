//! Two-dimensional convolution without bias, as a linear layer on unfolded patches.

use crate::lanes::{Buffer, Lanes, ZERO};
use crate::vector::{Cpu, dispatch};
use crate::{Window, linear};

/// Number of patches that are unfolded at a time, so that they stay in the cache.
const PATCHES: usize = 16;

/// A convolution. Images are groups × pixels × channels, and weights are outputs × inputs × kernel
/// height × kernel width.
#[derive(Clone, Debug)]
pub struct Convolution {
    window: Window,
    inputs: usize,
    outputs: usize,
    /// The input pixel under each kernel entry (tap) of each window, or `None` in the zero padding.
    sources: Vec<Option<usize>>,
    patches: Buffer,
}

impl Convolution {
    /// Allocates a convolution from `inputs` to `outputs` channels.
    pub fn new(window: Window, inputs: usize, outputs: usize) -> Self {
        Self {
            window,
            inputs,
            outputs,
            sources: window.sources(),
            patches: Buffer::new(PATCHES * inputs * window.taps()),
        }
    }

    /// Convolves `x` into `y`.
    pub fn forward(&mut self, weights: &[f32], x: &[Lanes], y: &mut [Lanes]) {
        let [input, output] = self.group_lengths(x, y);
        let taps = self.window.taps();
        for (x, y) in x.chunks(input).zip(y.chunks_mut(output)) {
            let blocks = y.chunks_mut(PATCHES * self.outputs);
            for (sources, y) in self.sources.chunks(PATCHES * taps).zip(blocks) {
                let patches = &mut self.patches[..sources.len() * self.inputs];
                dispatch!(|cpu| unfold(cpu, sources, taps, self.inputs, x, patches));
                linear::forward(weights, self.inputs * taps, patches, y);
            }
        }
    }

    /// Sets `dx` to the input's gradient.
    pub fn backward(&mut self, weights: &[f32], dy: &[Lanes], dx: &mut [Lanes]) {
        let [input, output] = self.group_lengths(dx, dy);
        let taps = self.window.taps();
        for (dx, dy) in dx.chunks_mut(input).zip(dy.chunks(output)) {
            dx.fill(ZERO);
            let blocks = dy.chunks(PATCHES * self.outputs);
            for (sources, dy) in self.sources.chunks(PATCHES * taps).zip(blocks) {
                let patches = &mut self.patches[..sources.len() * self.inputs];
                linear::backward(weights, self.inputs * taps, dy, patches);
                dispatch!(|cpu| fold(cpu, sources, taps, self.inputs, patches, dx));
            }
        }
    }

    /// Adds the weights' gradient to `gradient`.
    pub fn add_gradient(&mut self, x: &[Lanes], dy: &[Lanes], gradient: &mut [f32]) {
        let [input, output] = self.group_lengths(x, dy);
        let taps = self.window.taps();
        for (x, dy) in x.chunks(input).zip(dy.chunks(output)) {
            let blocks = dy.chunks(PATCHES * self.outputs);
            for (sources, dy) in self.sources.chunks(PATCHES * taps).zip(blocks) {
                let patches = &mut self.patches[..sources.len() * self.inputs];
                dispatch!(|cpu| unfold(cpu, sources, taps, self.inputs, x, patches));
                linear::add_gradient(self.inputs * taps, patches, dy, gradient);
            }
        }
    }

    fn group_lengths(&self, x: &[Lanes], y: &[Lanes]) -> [usize; 2] {
        let channels = [self.inputs, self.outputs];
        self.window.group_lengths(channels, [x.len(), y.len()])
    }
}

/// Copies the pixels under each window into a row of channels × taps.
#[inline(always)]
fn unfold<C: Cpu>(
    cpu: C,
    sources: &[Option<usize>],
    taps: usize,
    channels: usize,
    x: &[Lanes],
    patches: &mut [Lanes],
) {
    let patches = patches.chunks_exact_mut(channels * taps);
    for (sources, patch) in sources.chunks_exact(taps).zip(patches) {
        for (tap, source) in sources.iter().enumerate() {
            let Some(pixel) = source else {
                (0..channels).for_each(|channel| patch[channel * taps + tap] = ZERO);
                continue;
            };
            for (channel, x) in x[pixel * channels..][..channels].iter().enumerate() {
                patch[channel * taps + tap] = cpu.load(x).lanes();
            }
        }
    }
}

/// Adds the transpose of [`unfold`] to `dx`.
#[inline(always)]
fn fold<C: Cpu>(
    cpu: C,
    sources: &[Option<usize>],
    taps: usize,
    channels: usize,
    patches: &[Lanes],
    dx: &mut [Lanes],
) {
    let patches = patches.chunks_exact(channels * taps);
    for (sources, patch) in sources.chunks_exact(taps).zip(patches) {
        for (tap, source) in sources.iter().enumerate() {
            let Some(pixel) = source else { continue };
            for (channel, dx) in dx[pixel * channels..][..channels].iter_mut().enumerate() {
                *dx = (cpu.load(dx) + cpu.load(&patch[channel * taps + tap])).lanes();
            }
        }
    }
}
