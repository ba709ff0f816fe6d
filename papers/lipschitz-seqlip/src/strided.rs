//! Bounds for networks of strided convolutions, whose matrices are never formed.

use harness_numerics::kernels::{axpy, matrix_vector, norm, transposed_vector};
use harness_numerics::normal::normal_vector;
use kit_spectra::{Lanczos, Matrix, Svd, normalise};
use rand::Rng;

use crate::chain::{Chain, average_over_splits};
use crate::convolution::{LanczosMethod, Linear};

/// The number of Lanczos iterations for a norm.
const ITERATIONS: usize = 100;
/// Eigenvalues of a Gram matrix below this fraction of the largest count as 0.
const RANK_TOLERANCE: f64 = 1e-12;

/// A convolution of square images without padding or bias. Images are pixels × channels.
#[derive(Clone, Debug)]
pub(crate) struct Strided {
    /// Output channels × patch.
    weights: Vec<f64>,
    /// The index of each input in the patch of each output pixel.
    sources: Vec<usize>,
    patch: Vec<f64>,
    inputs: usize,
    channels: usize,
}

impl Strided {
    /// Creates a layer from weights in PyTorch's order, for images with `depth` channels.
    pub(crate) fn new(
        weights: &[f32],
        depth: usize,
        side: usize,
        kernel: usize,
        stride: usize,
    ) -> Self {
        let taps = kernel * kernel;
        let output_side = (side - kernel) / stride + 1;

        let mut sources = Vec::with_capacity(output_side * output_side * depth * taps);
        for pixel in 0..output_side * output_side {
            for channel in 0..depth {
                for tap in 0..taps {
                    let row = pixel / output_side * stride + tap / kernel;
                    let column = pixel % output_side * stride + tap % kernel;
                    sources.push((row * side + column) * depth + channel);
                }
            }
        }

        Self {
            weights: weights.iter().copied().map(f64::from).collect(),
            sources,
            patch: vec![0.0; depth * taps],
            inputs: side * side * depth,
            channels: weights.len() / (depth * taps),
        }
    }

    fn outputs(&self) -> usize {
        self.sources.len() / self.patch.len() * self.channels
    }

    /// Returns the output indices channel by channel, which is the order of the authors' search.
    fn order(&self) -> Vec<usize> {
        let pixels = |channel| (channel..self.outputs()).step_by(self.channels);
        (0..self.channels).flat_map(pixels).collect()
    }

    /// Multiplies by the layer's matrix M, or by Mᵀ.
    fn multiply(&mut self, is_transposed: bool, x: &[f64], out: &mut [f64]) {
        let patches = self.sources.chunks_exact(self.patch.len());
        if is_transposed {
            out.fill(0.0);
            for (sources, pixel) in patches.zip(x.chunks_exact(self.channels)) {
                transposed_vector(&self.weights, pixel, &mut self.patch);
                for (source, value) in sources.iter().zip(&self.patch) {
                    out[*source] += value;
                }
            }
        } else {
            for (sources, pixel) in patches.zip(out.chunks_exact_mut(self.channels)) {
                for (source, value) in sources.iter().zip(&mut self.patch) {
                    *value = x[*source];
                }
                matrix_vector(&self.weights, &self.patch, pixel);
            }
        }
    }

    /// Returns the `rank` largest singular values with their vectors, by the Lanczos method on the smaller Gram matrix.
    /// The second result is the largest residual of a pair of vectors, relative to the norm.
    pub(crate) fn truncated_svd(&mut self, rank: usize, rng: &mut impl Rng) -> (Svd, f64) {
        let is_wide = self.outputs() < self.inputs;
        let short = self.inputs.min(self.outputs());
        let long = self.inputs.max(self.outputs());

        let reorthogonalise = true;
        let mut lanczos = Lanczos::new(&normal_vector(rng, 1.0, short), reorthogonalise);
        let mut image = vec![0.0; long];
        for _ in 0..short.min(3 * rank + ITERATIONS) {
            lanczos.step(|x, out| {
                self.multiply(is_wide, x, &mut image);
                self.multiply(!is_wide, &image, out);
            });
        }

        let (squares, mut vectors) = lanczos.largest(rank);
        let positive = squares
            .iter()
            .filter(|square| **square > RANK_TOLERANCE * squares[0]);
        let values: Vec<f64> = positive.map(|square| square.sqrt()).collect();
        vectors.truncate(values.len() * short);

        // The layer maps each singular vector of the short side to its partner on the long side.
        let near = Matrix::new(short, vectors);
        let mut far = Matrix::new(long, vec![0.0; values.len() * long]);
        let mut error = vec![0.0; short];
        let mut residual = 0.0_f64;
        for (index, value) in values.iter().enumerate() {
            self.multiply(is_wide, near.row(index), far.row_mut(index));
            normalise(far.row_mut(index));
            self.multiply(!is_wide, far.row(index), &mut error);
            axpy(-value, near.row(index), &mut error);
            residual = residual.max(norm(&error) / values[0]);
        }

        let (left, right) = if is_wide { (near, far) } else { (far, near) };
        (
            Svd {
                values,
                left,
                right,
            },
            residual,
        )
    }
}

/// The product of consecutive layers.
pub(crate) struct Block<'a> {
    layers: &'a mut [Strided],
    buffers: [Vec<f64>; 2],
}

impl<'a> Block<'a> {
    pub(crate) fn new(layers: &'a mut [Strided]) -> Self {
        Self {
            layers,
            buffers: Default::default(),
        }
    }

    fn multiply(&mut self, is_transposed: bool, input: &[f64], out: &mut [f64]) {
        let [x, y] = &mut self.buffers;
        let count = self.layers.len();
        input.clone_into(x);
        for k in 0..count {
            let layer = &mut self.layers[if is_transposed { count - 1 - k } else { k }];
            let length = if is_transposed {
                layer.inputs
            } else {
                layer.outputs()
            };
            y.resize(length, 0.0);
            layer.multiply(is_transposed, x, y);
            std::mem::swap(x, y);
        }
        out.copy_from_slice(x);
    }
}

impl Linear for Block<'_> {
    fn apply(&mut self, input: &[f64], out: &mut [f64]) {
        self.multiply(false, input, out);
    }

    fn pull_back(&mut self, gradient: &[f64], out: &mut [f64]) {
        self.multiply(true, gradient, out);
    }
}

/// Returns the norm of the product of one or more layers.
fn block_norm(layers: &mut [Strided], rng: &mut impl Rng) -> f64 {
    let start = normal_vector(rng, 1.0, layers[0].inputs);
    let outputs = layers[layers.len() - 1].outputs();
    let mut block = Block::new(layers);
    let mut lanczos = LanczosMethod::new(&mut block, &start, outputs);
    for _ in 1..ITERATIONS {
        lanczos.step();
    }
    lanczos.value()
}

/// Returns AutoLip's bound.
pub(crate) fn autolip(layers: &mut [Strided], rng: &mut impl Rng) -> f64 {
    layers
        .chunks_mut(1)
        .map(|layer| block_norm(layer, rng))
        .product()
}

/// Returns the bound of [`Chain::searchless`], without truncation.
pub(crate) fn searchless(layers: &mut [Strided], rng: &mut impl Rng) -> f64 {
    average_over_splits(layers.len(), |last| {
        (0..=last)
            .map(|first| block_norm(&mut layers[first..=last], rng))
            .collect()
    })
}

/// Returns the authors' estimate of SeqLip, given a `chain` of truncated decompositions of the `layers`.
pub(crate) fn greedy_seqlip(layers: &[Strided], chain: &Chain) -> f64 {
    chain
        .interfaces()
        .iter()
        .zip(layers)
        .map(|(interface, layer)| interface.power_sweep(&layer.order()))
        .product()
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::*;

    /// Four layers on 19 × 19 pixels, whose k-th weights are sin(k²).
    fn layers() -> [Strided; 4] {
        let layer = |count: u32, [depth, side]: [usize; 2], [kernel, stride]: [usize; 2]| {
            let weights: Vec<f32> = (1..=count)
                .map(|k| libm::sin(f64::from(k * k)) as f32)
                .collect();
            Strided::new(&weights, depth, side, kernel, stride)
        };
        [
            layer(2 * 25, [1, 19], [5, 2]),
            layer(4 * 2 * 9, [2, 8], [3, 2]),
            layer(8 * 4 * 4, [4, 3], [2, 1]),
            layer(3 * 8 * 4, [8, 2], [2, 1]),
        ]
    }

    /// The references come from the matrices of PyTorch's `conv2d`, NumPy's decompositions and the authors'
    /// `optim_nn_pca_greedy` (commit 336b6cc), in double precision.
    #[test]
    fn the_bounds_match_pytorch_and_the_authors_search() {
        let (mut layers, mut rng) = (layers(), ChaCha8Rng::seed_from_u64(1));
        let decompositions = layers.iter_mut().map(|layer| {
            let (svd, residual) = layer.truncated_svd(12, &mut rng);
            assert!(residual < 1e-10, "{residual}");
            svd
        });
        let chain = Chain {
            layers: decompositions.collect(),
        };
        for (ours, reference) in [
            (chain.autolip(), 607.075_108_372),
            (autolip(&mut layers, &mut rng), 607.075_108_372),
            (searchless(&mut layers, &mut rng), 326.531_849_891),
            (greedy_seqlip(&layers, &chain), 162.150_967_539),
            (greedy_seqlip(&layers, &chain.aligned()), 607.075_108_372),
        ] {
            assert!(
                (ours / reference - 1.0).abs() < 1e-8,
                "{ours} against {reference}"
            );
        }
    }
}
