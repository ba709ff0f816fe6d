//! Elementwise operations on one channel of a batch.

use harness_numerics::kernels::vectorised_call;
use kit_layers::lanes::{LANES, Lanes, ZERO, total};

/// One channel of activations that are groups × pixels × channels. All lanes are in use.
#[derive(Clone, Copy)]
pub(super) struct Channel {
    pub(super) index: usize,
    count: usize,
}

/// Iterates over `count` channels.
pub(super) fn channels(count: usize) -> impl Iterator<Item = Channel> {
    (0..count).map(move |index| Channel { index, count })
}

impl Channel {
    /// Returns the sum of `term` over the channel's examples and pixels.
    pub(super) fn sum<const N: usize>(
        self,
        inputs: [&[Lanes]; N],
        term: impl Fn([f32; N]) -> f32,
    ) -> f32 {
        vectorised_call(
            #[inline(always)]
            || {
                let mut sums = ZERO;
                for row in (self.index..inputs[0].len()).step_by(self.count) {
                    let rows = inputs.map(|input| &input[row]);
                    for (lane, sum) in sums.iter_mut().enumerate() {
                        *sum += term(rows.map(|row| row[lane]));
                    }
                }
                total(sums)
            },
        )
    }

    /// Returns the mean of `term` over the channel's examples and pixels.
    pub(super) fn mean<const N: usize>(
        self,
        inputs: [&[Lanes]; N],
        term: impl Fn([f32; N]) -> f32,
    ) -> f32 {
        self.sum(inputs, term) / (inputs[0].len() / self.count * LANES) as f32
    }

    /// Replaces each of the channel's entries of `out` by a function of it and of the `inputs`.
    pub(super) fn update<const N: usize>(
        self,
        out: &mut [Lanes],
        inputs: [&[Lanes]; N],
        function: impl Fn(f32, [f32; N]) -> f32,
    ) {
        vectorised_call(
            #[inline(always)]
            || {
                for row in (self.index..out.len()).step_by(self.count) {
                    let (old, rows) = (out[row], inputs.map(|input| input[row]));
                    let mut new = ZERO;
                    for lane in 0..LANES {
                        new[lane] =
                            function(old[lane], std::array::from_fn(|input| rows[input][lane]));
                    }
                    out[row] = new;
                }
            },
        );
    }
}
