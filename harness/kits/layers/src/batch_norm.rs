//! Batch normalisation with the batch's own statistics.

use crate::lanes::{Buffer, LANES, Lanes, ZERO, total};
use crate::vector::{Cpu, dispatch};

const EPSILON: f32 = 1e-5;

/// Computes y = gain · (x − mean) / √(variance + 10⁻⁵) + bias for each channel of images that are
/// groups × pixels × channels. Unused lanes count for nothing and become zero.
#[derive(Clone, Debug)]
pub struct BatchNorm {
    pixels: usize,
    /// The number of examples in the last forward pass.
    examples: usize,
    channels: Vec<Channel>,
    /// Two sums for each channel and lane.
    sums: Buffer,
}

#[derive(Clone, Copy, Debug, Default)]
struct Channel {
    mean: f32,
    inverse_deviation: f32,
    /// The output is slope · (x − mean) + bias.
    slope: f32,
    /// The input's gradient is slope · dy + radial · (x − mean) + shift.
    radial: f32,
    shift: f32,
}

impl BatchNorm {
    /// Allocates the layer's buffers.
    pub fn new(pixels: usize, channels: usize) -> Self {
        Self {
            pixels,
            examples: 0,
            channels: vec![Channel::default(); channels],
            sums: Buffer::new(2 * channels),
        }
    }

    /// Normalises a batch of `examples` images from `x` into `y`.
    pub fn forward(
        &mut self,
        gains: &[f32],
        biases: &[f32],
        examples: usize,
        x: &[Lanes],
        y: &mut [Lanes],
    ) {
        self.examples = examples;
        let width = self.channels.len();
        let count = (examples * self.pixels) as f32;
        assert_eq!([gains.len(), biases.len()], [width; 2]);
        assert_eq!([x.len(), y.len()], [self.length(); 2]);

        let rows = self.rows();
        let channels = &mut self.channels[..];
        self.sums.fill(ZERO);
        let (sums, squares) = self.sums.split_at_mut(width);

        // The mean of each channel.
        dispatch!(
            |cpu| for (mask, x) in rows.clone().zip(x.chunks_exact(width)) {
                let mask = cpu.load(mask);
                for (x, sum) in x.iter().zip(&mut *sums) {
                    *sum = cpu.load(x).fma(mask, cpu.load(sum)).lanes();
                }
            }
        );
        for (channel, sum) in channels.iter_mut().zip(sums) {
            channel.mean = total(*sum) / count;
        }

        // The variance about that mean.
        dispatch!(
            |cpu| for (mask, x) in rows.clone().zip(x.chunks_exact(width)) {
                let mask = cpu.load(mask);
                for ((x, sum), channel) in x.iter().zip(&mut *squares).zip(&*channels) {
                    let centred = (cpu.load(x) - cpu.splat(channel.mean)) * mask;
                    *sum = centred.fma(centred, cpu.load(sum)).lanes();
                }
            }
        );
        for ((channel, sum), gain) in channels.iter_mut().zip(squares).zip(gains) {
            channel.inverse_deviation = 1.0 / (total(*sum) / count + EPSILON).sqrt();
            channel.slope = gain * channel.inverse_deviation;
        }

        let inputs = rows.zip(x.chunks_exact(width));
        dispatch!(
            |cpu| for ((mask, x), y) in inputs.clone().zip(y.chunks_exact_mut(width)) {
                let mask = cpu.load(mask);
                for (((x, y), channel), bias) in x.iter().zip(y).zip(&*channels).zip(biases) {
                    let centred = cpu.load(x) - cpu.splat(channel.mean);
                    *y = (centred.fma(cpu.splat(channel.slope), cpu.splat(*bias)) * mask).lanes();
                }
            }
        );
    }

    /// Turns the gradient of the last forward pass's output into that of its input `x`, in place,
    /// and adds the parameters' gradients to `dgains` and `dbiases`.
    pub fn backward(
        &mut self,
        x: &[Lanes],
        gradient: &mut [Lanes],
        dgains: &mut [f32],
        dbiases: &mut [f32],
    ) {
        let width = self.channels.len();
        let count = (self.examples * self.pixels) as f32;
        assert_eq!([dgains.len(), dbiases.len()], [width; 2]);
        assert_eq!([x.len(), gradient.len()], [self.length(); 2]);
        let rows = self.rows();
        let channels = &mut self.channels[..];

        // Σ dy and Σ (x − mean) dy for each channel.
        self.sums.fill(ZERO);
        let sums = self.sums.as_chunks_mut::<2>().0;
        dispatch!(
            |cpu| for (x, dy) in x.chunks_exact(width).zip(gradient.chunks_exact(width)) {
                for (((x, dy), [plain, along]), channel) in
                    x.iter().zip(dy).zip(&mut *sums).zip(&*channels)
                {
                    let (centred, dy) = (cpu.load(x) - cpu.splat(channel.mean), cpu.load(dy));
                    *plain = (cpu.load(plain) + dy).lanes();
                    *along = centred.fma(dy, cpu.load(along)).lanes();
                }
            }
        );

        for (index, (channel, [plain, along])) in channels.iter_mut().zip(sums).enumerate() {
            let dbias = total(*plain);
            let dgain = total(*along) * channel.inverse_deviation;
            dbiases[index] += dbias;
            dgains[index] += dgain;
            channel.shift = -channel.slope * dbias / count;
            channel.radial = -channel.slope * channel.inverse_deviation * dgain / count;
        }

        let inputs = rows.zip(x.chunks_exact(width));
        dispatch!(
            |cpu| for ((mask, x), dy) in inputs.clone().zip(gradient.chunks_exact_mut(width)) {
                let mask = cpu.load(mask);
                for ((x, dy), channel) in x.iter().zip(dy).zip(&*channels) {
                    let centred = cpu.load(x) - cpu.splat(channel.mean);
                    let common = centred.fma(cpu.splat(channel.radial), cpu.splat(channel.shift));
                    *dy = (cpu.load(dy).fma(cpu.splat(channel.slope), common) * mask).lanes();
                }
            }
        );
    }

    fn length(&self) -> usize {
        self.examples.div_ceil(LANES) * self.pixels * self.channels.len()
    }

    /// Returns a mask for each pixel of each group: one in the used lanes, and zero in the others.
    fn rows(&self) -> impl Iterator<Item = &'static Lanes> + Clone + use<> {
        static MASKS: [Lanes; LANES + 1] = {
            let mut masks = [ZERO; LANES + 1];
            let mut lane = 0;
            while lane < LANES {
                masks[lane + 1] = masks[lane];
                masks[lane + 1][lane] = 1.0;
                lane += 1;
            }
            masks
        };

        let full_rows = self.examples / LANES * self.pixels;
        let last_lanes = self.examples % LANES;
        let rows = self.examples.div_ceil(LANES) * self.pixels;
        (0..rows).map(move |row| &MASKS[if row < full_rows { LANES } else { last_lanes }])
    }
}
