//! The messages that the server receives from the quantising methods and from the count sketch.

use std::ops::Range;

use co3_compression::co3::{Co3, Design};
use co3_compression::laws::Family;
use co3_compression::quantise::scale;
use co3_compression::sketch::Sketch;
use harness_numerics::kernels::axpy;
use harness_numerics::normal::normal_vector;
use harness_numerics::random::uniform_below;
use harness_numerics::statistics::median;
use harness_testkit::near;

use super::{FLOATS, huffman_bits, nearest_index, with_negatives};
use crate::seeded_rng;

const CLIENTS: usize = 3;
const SIZE: usize = 40;
const TENSORS: [Range<usize>; 2] = [0..29, 29..SIZE];

/// Returns the signed levels of each tensor, fitted to the mean of the concatenated vectors.
fn fit_levels(design: Design, vectors: &[f64]) -> [Vec<f64>; 2] {
    let mut mean = [0.0; SIZE];
    for vector in vectors.chunks(SIZE) {
        axpy(SIZE as f64 / vectors.len() as f64, vector, &mut mean);
    }

    TENSORS.map(|tensor| {
        if design == Design::LloydMax {
            with_negatives(
                &Family::Weibull
                    .fit(&mean[tensor])
                    .expect("they differ")
                    .lloyd_max(2),
            )
        } else {
            let s = scale(&Family::Gennorm.fit(&mean[tensor]).expect("they differ"));
            FLOATS.map(|value| value / s).to_vec()
        }
    })
}

#[test]
fn several_clients_and_tensors_follow_the_pseudo_code() {
    let steps = normal_vector(&mut seeded_rng(), 0.3, 10 * CLIENTS * SIZE);
    for design in [Design::Shared, Design::Own, Design::LloydMax] {
        let mut co3 = Co3::new(design, 0.7, CLIENTS, &TENSORS.map(|tensor| tensor.len()));
        let mut received = [0.0; SIZE];
        let mut levels = fit_levels(design, &steps[..CLIENTS * SIZE]);
        let mut residuals = [[0.0; SIZE]; CLIENTS];
        let mut epoch = Vec::new();

        for (step, gradients) in steps.chunks(CLIENTS * SIZE).enumerate() {
            let mut expected = [0.0; SIZE];
            let mut counts = [[0.0; 11]; CLIENTS];
            for (client, gradient) in gradients.chunks(SIZE).enumerate() {
                let mut u = gradient.to_vec();
                axpy(0.7, &residuals[client], &mut u);
                if design == Design::Own {
                    levels = fit_levels(design, &u);
                }

                for (tensor, levels) in TENSORS.into_iter().zip(&levels) {
                    for i in tensor {
                        let symbol = nearest_index(levels, u[i]);
                        counts[client][symbol] += 1.0;
                        residuals[client][i] = u[i] - levels[symbol];
                        expected[i] += levels[symbol] / CLIENTS as f64;
                    }
                }
                epoch.extend(u);
            }
            let length = match design {
                Design::LloydMax => 2.0,
                _ => huffman_bits(&counts[CLIENTS - 1]),
            };

            co3.exchange(gradients, &mut received);
            near(&received, &expected, 1e-9);
            near(&[co3.code_length()], &[length], 1e-12);

            if step % 4 == 3 {
                co3.end_epoch();
                levels = fit_levels(design, &epoch);
                epoch.clear();
            }
        }
    }
}

#[test]
fn a_sketch_returns_the_median_of_five_signed_bucket_sums() {
    // Five rows of 32-bit buckets cost 4 bits per entry for each bucket in a row.
    for (bits, buckets) in [(11.0, 3), (25.0, 6)] {
        let mut sketch = Sketch::new(SIZE, bits, &mut seeded_rng());
        let mut rng = seeded_rng();
        let mut hash = |()| {
            let sign = 1.0 - 2.0 * f64::from(uniform_below(&mut rng, 2));
            (sign, uniform_below(&mut rng, buckets))
        };
        let hashes = [[(); 5]; SIZE].map(|rows| rows.map(&mut hash));

        // The second vector has the same hashes, and nothing remains of the first.
        for entries in normal_vector(&mut rng, 1.0, 2 * SIZE).chunks_mut(SIZE) {
            let expected = hashes.map(|own| {
                let mut estimates = [0.0; 5];
                for (other, x) in hashes.iter().zip(&*entries) {
                    for (row, (sign, bucket)) in other.iter().enumerate() {
                        if *bucket == own[row].1 {
                            estimates[row] += own[row].0 * sign * x;
                        }
                    }
                }
                median(&estimates)
            });

            sketch.pass(entries);
            near(entries, &expected, 1e-12);
        }
    }
}
