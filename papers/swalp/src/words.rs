//! Random 32-bit words for stochastic rounding, one per rounded number.

use rand::Rng;

/// The number of independent generators.
const LANES: usize = 64;
/// The number of lanes whose state fits in registers.
const PART: usize = 16;
/// The minimum number of words generated in advance.
const MIN_BUFFER: usize = 1024;

/// Parallel xoshiro128+ generators (Blackman and Vigna 2021), each with its own seed. The low bits
/// are weak, so callers use only the high ones.
#[derive(Clone, Debug)]
pub(crate) struct Words {
    /// The four state words of each generator, indexed by word and then by lane.
    lanes: [[u32; LANES]; 4],
    buffer: Vec<u32>,
    /// The number of words in the buffer, which never shrinks.
    filled: usize,
    taken: usize,
}

impl Words {
    /// Creates generators seeded from `rng`.
    pub(crate) fn new(rng: &mut impl Rng) -> Self {
        Self {
            lanes: [(); 4].map(|()| [(); LANES].map(|()| rng.next_u32())),
            buffer: Vec::new(),
            filled: 0,
            taken: 0,
        }
    }

    /// Returns the next `count` words.
    #[inline]
    pub(crate) fn take(&mut self, count: usize) -> &[u32] {
        if self.taken + count > self.filled {
            self.refill(count);
        }
        self.taken += count;
        &self.buffer[self.taken - count..self.taken]
    }

    /// Replaces the buffer's contents with at least `count` words from `LANES` interleaved
    /// xoshiro128+ generators, which advance `PART` at a time.
    #[inline(never)]
    fn refill(&mut self, count: usize) {
        self.taken = 0;
        self.filled = count.max(MIN_BUFFER).next_multiple_of(LANES);
        self.buffer.resize(self.filled.max(self.buffer.len()), 0);

        harness_numerics::kernels::widest_call(
            #[inline(always)]
            || {
                for part in 0..LANES / PART {
                    let state = self
                        .lanes
                        .each_mut()
                        .map(|all| &mut all.as_chunks_mut::<PART>().0[part]);
                    // Work on a copy that fits in registers, and write it back after the loop.
                    let [mut a, mut b, mut c, mut d] = state.each_ref().map(|lanes| **lanes);
                    for words in self.buffer[..self.filled].as_chunks_mut::<LANES>().0 {
                        let words = &mut words.as_chunks_mut::<PART>().0[part];
                        for lane in 0..PART {
                            words[lane] = a[lane].wrapping_add(d[lane]);
                            let shifted = b[lane] << 9;
                            c[lane] ^= a[lane];
                            d[lane] ^= b[lane];
                            b[lane] ^= c[lane];
                            a[lane] ^= d[lane];
                            c[lane] ^= shifted;
                            d[lane] = d[lane].rotate_left(11);
                        }
                    }
                    [*state[0], *state[1], *state[2], *state[3]] = [a, b, c, d];
                }
            },
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_lane_is_the_published_generator() {
        let mut words = Words {
            lanes: [[1; LANES], [2; LANES], [3; LANES], [4; LANES]],
            buffer: Vec::new(),
            filled: 0,
            taken: 0,
        };
        for expected in [5, 12_295, 25_178_119, 27_286_542, 39_879_690] {
            assert_eq!(words.take(LANES), [expected; LANES]);
        }
    }
}
