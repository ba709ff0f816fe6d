//! The norm of a layer by the power method and by Lanczos's, and convolutions with wrap-around,
//! whose exact norm is known.

use harness_numerics::kernels::{axpy, norm, vectorised_call};
use kit_spectra::{Lanczos, Matrix, convolution_norm, normalise};

/// Side of the kernels.
const KERNEL: usize = 3;
const PLACES: usize = KERNEL * KERNEL;
/// Pixels of a channel whose sums are kept in registers.
const BLOCK: usize = 16;

/// A 3×3 convolution of square images, stride 1, wrapped around at the edges.
#[derive(Clone, Debug)]
pub struct Convolution {
    kernel: Vec<f64>,
    channels: usize,
    side: usize,
    /// What is convolved, for each column of the kernel and each channel: every row turned by as much
    /// as that column asks for, with the last row again before the first, the first one behind the
    /// last, and room for a whole block behind that.
    turned: Vec<f64>,
}

impl Convolution {
    /// From the weights by output channel, input channel, row and column; as many channels in as
    /// out, on images of this side.
    pub fn new(kernel: Vec<f64>, channels: usize, side: usize) -> Self {
        Self {
            kernel,
            channels,
            side,
            turned: vec![0.0; KERNEL * channels * (side * (side + 2) + BLOCK)],
        }
    }

    /// Number of inputs and of outputs: channels × side².
    pub const fn size(&self) -> usize {
        self.channels * self.side * self.side
    }

    /// The kernel as the matrix of output channels × (input channels × 9), whose norm spectral
    /// normalisation takes for that of the convolution.
    pub fn reshaped(&self) -> Matrix {
        Matrix::new(self.channels * PLACES, self.kernel.clone())
    }

    /// The exact norm, by Fourier's transform.
    pub fn norm(&self) -> f64 {
        convolution_norm(&self.kernel, [self.channels; 2], [KERNEL, self.side])
    }

    /// out ← the convolution of an image, or of slopes for the reverse pass.
    fn convolve(&mut self, image: &[f64], out: &mut [f64], is_reverse: bool) {
        let (side, channels, area) = (self.side, self.channels, self.side * self.side);
        let length = area + 2 * side + BLOCK;
        for (place, turned) in self.turned.chunks_exact_mut(length).enumerate() {
            let (column, channel) = (place / channels, place % channels);
            let image = &image[channel * area..][..area];
            for (row, turned) in turned.chunks_exact_mut(side).take(side + 2).enumerate() {
                turned.copy_from_slice(&image[(row + side - 1) % side * side..][..side]);
                turned.rotate_left((column + side - 1) % side);
            }
        }
        // The weights of an output channel, each with the place of the first pixel that it is for.
        let tap = |channel: usize, index: usize| {
            let (other, place) = (index / PLACES, index % PLACES);
            let (pair, seen) = if is_reverse {
                (other * channels + channel, PLACES - 1 - place)
            } else {
                (channel * channels + other, place)
            };
            let start = (seen % KERNEL * channels + other) * length + seen / KERNEL * side;
            (self.kernel[pair * PLACES + place], start)
        };
        let mut taps = Vec::with_capacity(channels * PLACES);
        for (channel, out) in out.chunks_exact_mut(area).enumerate() {
            taps.clear();
            taps.extend((0..channels * PLACES).map(|index| tap(channel, index)));
            vectorised_call(
                #[inline(always)]
                || {
                    for (block, out) in out.chunks_mut(BLOCK).enumerate() {
                        let sums = sums(&taps, &self.turned[block * BLOCK..]);
                        for (out, sum) in out.iter_mut().zip(sums) {
                            *out = sum;
                        }
                    }
                },
            );
        }
    }
}

/// Σ weight · pixels over all taps, for a block of neighbouring pixels.
#[expect(clippy::inline_always, reason = "must be compiled for wider vectors")]
#[inline(always)]
fn sums(taps: &[(f64, usize)], pixels: &[f64]) -> [f64; BLOCK] {
    let mut sums = [0.0; BLOCK];
    for (weight, start) in taps {
        let pixels = &pixels[*start..][..BLOCK];
        for lane in 0..BLOCK {
            sums[lane] += weight * pixels[lane];
        }
    }
    sums
}

impl Linear for Convolution {
    fn apply(&mut self, input: &[f64], out: &mut [f64]) {
        self.convolve(input, out, false);
    }

    fn pull_back(&mut self, slopes: &[f64], out: &mut [f64]) {
        self.convolve(slopes, out, true);
    }
}

/// A layer without its constant, v ↦ A(v) − A(0), that can be differentiated.
pub trait Linear {
    /// out ← A(v) − A(0).
    fn apply(&mut self, input: &[f64], out: &mut [f64]);
    /// out ← the slopes in the input, given those in the output: one reverse pass.
    fn pull_back(&mut self, slopes: &[f64], out: &mut [f64]);
}

/// diag(1, s, …, s), where the power method has to find one direction among all.
pub struct OneLarger(pub f64);

impl Linear for OneLarger {
    fn apply(&mut self, input: &[f64], out: &mut [f64]) {
        for (out, x) in out.iter_mut().zip(input) {
            *out = self.0 * x;
        }
        out[0] = input[0];
    }

    fn pull_back(&mut self, slopes: &[f64], out: &mut [f64]) {
        self.apply(slopes, out);
    }
}

/// v ← ∇ᵥ ½‖A(v) − A(0)‖², normalised: the power method by automatic differentiation.
pub struct PowerMethod<'m> {
    map: &'m mut dyn Linear,
    /// v, of length 1.
    direction: Vec<f64>,
    /// A(v) − A(0).
    image: Vec<f64>,
    next: Vec<f64>,
}

impl<'m> PowerMethod<'m> {
    /// From any start but 0, for a map with so many outputs.
    pub fn new(map: &'m mut dyn Linear, mut start: Vec<f64>, outputs: usize) -> Self {
        normalise(&mut start);
        let mut image = vec![0.0; outputs];
        map.apply(&start, &mut image);
        Self {
            map,
            next: start.clone(),
            direction: start,
            image,
        }
    }

    /// ‖A(v) − A(0)‖, never above the norm.
    pub fn value(&self) -> f64 {
        norm(&self.image)
    }

    /// One round: one reverse pass and one application. By how much v has moved.
    pub fn step(&mut self) -> f64 {
        self.map.pull_back(&self.image, &mut self.next);
        normalise(&mut self.next);
        std::mem::swap(&mut self.direction, &mut self.next);
        self.map.apply(&self.direction, &mut self.image);
        axpy(-1.0, &self.direction, &mut self.next);
        norm(&self.next)
    }
}

/// Lanczos's method on `AᵀA`: the best of all combinations of the vectors that the power method has
/// made in as many rounds.
pub struct LanczosMethod<'m> {
    map: &'m mut dyn Linear,
    lanczos: Lanczos,
    image: Vec<f64>,
}

impl<'m> LanczosMethod<'m> {
    /// From any start but 0, for a map with so many outputs.
    pub fn new(map: &'m mut dyn Linear, start: &[f64], outputs: usize) -> Self {
        let mut method = Self {
            map,
            // Copies of the largest value do it no harm.
            lanczos: Lanczos::new(start, false),
            image: vec![0.0; outputs],
        };
        method.step();
        method
    }

    /// The root of the largest Ritz value, never above the norm.
    pub fn value(&self) -> f64 {
        let values = self.lanczos.matrix.eigenvalues(&mut []);
        values.last().map_or(0.0, |square| square.sqrt())
    }

    /// One round: one application and one reverse pass. No value needs the last reverse pass, so
    /// that a value costs what the power method's does after as many rounds.
    pub fn step(&mut self) {
        self.lanczos.step(|direction, out| {
            self.map.apply(direction, &mut self.image);
            self.map.pull_back(&self.image, out);
        });
    }
}
