//! The power method and the Lanczos method for a layer's spectral norm, and circular convolutions,
//! whose exact norm is known.

use harness_numerics::kernels::{axpy, norm, vectorised_call};
use kit_spectra::{Lanczos, Matrix, convolution_norm, normalise};

/// The side length of the kernels.
const KERNEL: usize = 3;
const TAPS: usize = KERNEL * KERNEL;
/// The number of output pixels that are accumulated in registers.
const BLOCK: usize = 16;

/// A circular 3×3 convolution of square images, with stride 1.
#[derive(Clone, Debug)]
pub struct Convolution {
    kernel: Vec<f64>,
    channels: usize,
    side: usize,
    /// A copy of the input for each kernel column and channel. Each row is rotated by that column's
    /// offset, the image is padded circularly by one row at both ends, and one block of padding
    /// follows.
    rotated: Vec<f64>,
}

impl Convolution {
    /// Creates a convolution with equally many input and output channels. The weights are indexed
    /// by output channel, input channel, row and column.
    pub fn new(kernel: Vec<f64>, channels: usize, side: usize) -> Self {
        Self {
            kernel,
            channels,
            side,
            rotated: vec![0.0; KERNEL * channels * (side * (side + 2) + BLOCK)],
        }
    }

    /// Returns the number of inputs, and of outputs: channels × side².
    pub const fn size(&self) -> usize {
        self.channels * self.side * self.side
    }

    /// Returns the kernel reshaped to output channels × (input channels × 9). Spectral
    /// normalisation uses this matrix's norm instead of the convolution's.
    pub fn reshaped(&self) -> Matrix {
        Matrix::new(self.channels * TAPS, self.kernel.clone())
    }

    /// Computes the exact norm by the Fourier transform.
    pub fn norm(&self) -> f64 {
        convolution_norm(&self.kernel, [self.channels; 2], [KERNEL, self.side])
    }

    /// Returns the length of one padded copy of a channel.
    const fn copy_length(&self) -> usize {
        self.side * (self.side + 2) + BLOCK
    }

    /// Fills `rotated`, so that each tap reads consecutive pixels.
    fn rotate(&mut self, image: &[f64]) {
        let Self { side, channels, .. } = *self;
        let area = side * side;
        let length = self.copy_length();
        for (position, rotated) in self.rotated.chunks_exact_mut(length).enumerate() {
            let (column, channel) = (position / channels, position % channels);
            let image = &image[channel * area..][..area];
            for (row, rotated) in rotated.chunks_exact_mut(side).take(side + 2).enumerate() {
                rotated.copy_from_slice(&image[(row + side - 1) % side * side..][..side]);
                rotated.rotate_left((column + side - 1) % side);
            }
        }
    }

    /// Returns a weight of an output channel, and the offset of the first pixel that it multiplies.
    fn tap(&self, channel: usize, index: usize, is_transposed: bool) -> (f64, usize) {
        let channels = self.channels;
        let (other, position) = (index / TAPS, index % TAPS);
        let (pair, kernel_index) = if is_transposed {
            (other * channels + channel, TAPS - 1 - position)
        } else {
            (channel * channels + other, position)
        };

        let copy = kernel_index % KERNEL * channels + other;
        let start = copy * self.copy_length() + kernel_index / KERNEL * self.side;
        (self.kernel[pair * TAPS + position], start)
    }

    /// Writes the convolution of an image to `out`, or the transposed convolution if `is_transposed`.
    fn convolve(&mut self, image: &[f64], out: &mut [f64], is_transposed: bool) {
        self.rotate(image);

        let count = self.channels * TAPS;
        let mut taps = Vec::with_capacity(count);
        for (channel, out) in out.chunks_exact_mut(self.side * self.side).enumerate() {
            taps.clear();
            taps.extend((0..count).map(|index| self.tap(channel, index, is_transposed)));
            vectorised_call(
                #[inline(always)]
                || {
                    for (block, out) in out.chunks_mut(BLOCK).enumerate() {
                        let sums = sums(&taps, &self.rotated[block * BLOCK..]);
                        for (out, sum) in out.iter_mut().zip(sums) {
                            *out = sum;
                        }
                    }
                },
            );
        }
    }
}

/// Returns Σ weight · pixel over all taps, for a block of adjacent pixels.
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
        let is_transposed = false;
        self.convolve(input, out, is_transposed);
    }

    fn pull_back(&mut self, gradient: &[f64], out: &mut [f64]) {
        let is_transposed = true;
        self.convolve(gradient, out, is_transposed);
    }
}

/// The linear part v ↦ A(v) − A(0) of a differentiable affine layer.
pub trait Linear {
    /// Writes A(v) − A(0) to `out`.
    fn apply(&mut self, input: &[f64], out: &mut [f64]);
    /// Backpropagates the gradient with respect to the output, and writes the result to `out`.
    fn pull_back(&mut self, gradient: &[f64], out: &mut [f64]);
}

/// The matrix diag(1, s, …, s), for which the power method must find a single direction.
pub struct OneLarger(pub f64);

impl Linear for OneLarger {
    fn apply(&mut self, input: &[f64], out: &mut [f64]) {
        for (out, x) in out.iter_mut().zip(input) {
            *out = self.0 * x;
        }
        out[0] = input[0];
    }

    fn pull_back(&mut self, gradient: &[f64], out: &mut [f64]) {
        self.apply(gradient, out);
    }
}

/// The power method by automatic differentiation: v ← ∇ᵥ ½‖A(v) − A(0)‖², normalised.
pub struct PowerMethod<'m> {
    map: &'m mut dyn Linear,
    /// The unit vector v.
    direction: Vec<f64>,
    /// A(v) − A(0).
    image: Vec<f64>,
    next: Vec<f64>,
}

impl<'m> PowerMethod<'m> {
    /// Starts from a non-zero vector, for a map with the given number of outputs.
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

    /// Returns the estimate ‖A(v) − A(0)‖, which never exceeds the norm.
    pub fn value(&self) -> f64 {
        norm(&self.image)
    }

    /// Performs one backward and one forward pass, and returns the distance that v moved.
    pub fn step(&mut self) -> f64 {
        self.map.pull_back(&self.image, &mut self.next);
        normalise(&mut self.next);
        std::mem::swap(&mut self.direction, &mut self.next);
        self.map.apply(&self.direction, &mut self.image);
        axpy(-1.0, &self.direction, &mut self.next);
        norm(&self.next)
    }
}

/// The Lanczos method on `AᵀA`, which finds the best vector in the span of the power method's
/// iterates.
pub struct LanczosMethod<'m> {
    map: &'m mut dyn Linear,
    lanczos: Lanczos,
    image: Vec<f64>,
}

impl<'m> LanczosMethod<'m> {
    /// Starts from a non-zero vector, for a map with the given number of outputs.
    pub fn new(map: &'m mut dyn Linear, start: &[f64], outputs: usize) -> Self {
        // Spurious copies of the top eigenvalue do not affect the estimate.
        let reorthogonalise = false;
        let mut method = Self {
            map,
            lanczos: Lanczos::new(start, reorthogonalise),
            image: vec![0.0; outputs],
        };
        method.step();
        method
    }

    /// Returns the square root of the largest Ritz value, which never exceeds the norm.
    pub fn value(&self) -> f64 {
        let values = self.lanczos.matrix.eigenvalues(&mut []);
        values.last().map_or(0.0, |square| square.sqrt())
    }

    /// Performs one forward and one backward pass. The estimate does not need the last backward
    /// pass, so it costs as much as the power method's after equally many iterations.
    pub fn step(&mut self) {
        self.lanczos.step(|direction, out| {
            self.map.apply(direction, &mut self.image);
            self.map.pull_back(&self.image, out);
        });
    }
}
