//! The count sketch baseline, which sends random signed sums of entries.

use std::array::from_fn;

use harness_numerics::random::uniform_below;
use rand::Rng;

const ROWS: usize = 5;

/// A count sketch with five rows. Each entry is added, with a random sign, to one random bucket per
/// row.
#[derive(Clone, Debug)]
pub struct Sketch {
    sums: Vec<f64>,
    /// The bucket and sign of each entry in each row.
    cells: Vec<[(u32, f64); ROWS]>,
}

impl Sketch {
    /// Creates a sketch of `entries` entries whose 32-bit buckets cost `bits` bits per entry.
    pub fn new(entries: usize, bits: f64, rng: &mut impl Rng) -> Self {
        let width = (entries as f64 * bits / (32 * ROWS) as f64)
            .round()
            .max(1.0) as u32;
        Self {
            sums: vec![0.0; ROWS * width as usize],
            cells: (0..entries)
                .map(|_| from_fn(|row| draw_bucket(row, width, rng)))
                .collect(),
        }
    }

    /// Replaces every entry with its sketch estimate, the median over the rows.
    pub fn pass(&mut self, entries: &mut [f64]) {
        self.sums.fill(0.0);
        for (x, cells) in entries.iter().zip(&self.cells) {
            for (cell, sign) in cells {
                self.sums[*cell as usize] += sign * x;
            }
        }

        let read = |(cell, sign): (u32, f64)| sign * self.sums[cell as usize];
        for (x, [a, b, c, d, e]) in entries.iter_mut().zip(&self.cells) {
            *x = median([read(*a), read(*b), read(*c), read(*d), read(*e)]);
        }
    }
}

/// Draws an entry's bucket and sign in a row of `width` buckets.
fn draw_bucket(row: usize, width: u32, rng: &mut impl Rng) -> (u32, f64) {
    let sign = if uniform_below(rng, 2) == 0 {
        1.0
    } else {
        -1.0
    };
    (row as u32 * width + uniform_below(rng, width), sign)
}

/// Returns the median of five values.
fn median([a, b, c, d, e]: [f64; ROWS]) -> f64 {
    // `f64::min` and `f64::max` are slower, because they handle NaN.
    let min = |x: f64, y: f64| if x < y { x } else { y };
    let max = |x: f64, y: f64| if x > y { x } else { y };
    let low = max(min(a, b), min(c, d));
    let high = min(max(a, b), max(c, d));
    max(min(low, high), min(max(low, high), e))
}
