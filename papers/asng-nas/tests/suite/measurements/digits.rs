//! Digits among distractors, built from the coordinates of their pixels.

use harness_numerics::kernels::axpy;
use harness_numerics::random::uniform_below;
use harness_testkit::conformance::dataset;
use kit_tables::shuffled;

use super::cells;

/// Enough images for the 400 that train the final network, and a test set.
pub(super) const IMAGES: usize = 490;

pub(super) struct Digits {
    /// The rows that the cell gets in place of the whole dataset.
    pub(super) rows: Vec<Vec<f64>>,
    pub(super) is_inpainting: bool,
    pub(super) blocks: usize,
    pub(super) inputs: Vec<Vec<f64>>,
    /// One-hot classes, or the hidden pixels.
    pub(super) targets: Vec<Vec<f64>>,
}

/// Returns the 2 × 2 pixels whose top left corner is at (y, x).
fn block(image: &[f64], (y, x): (usize, usize)) -> [f64; 4] {
    [(y, x), (y, x + 1), (y + 1, x), (y + 1, x + 1)].map(|(y, x)| image[8 * y + x] / 16.0)
}

/// Subtracts the mean of the rows outside the test set.
fn centre(rows: &mut [Vec<f64>]) {
    let mut sum = vec![0.0; rows[0].len()];
    rows[..400].iter().for_each(|row| axpy(1.0, row, &mut sum));
    rows.iter_mut()
        .for_each(|row| axpy(-1.0 / 400.0, &sum, row));
}

impl Digits {
    pub(super) fn new(task: &str, detail: &str) -> Self {
        let data = dataset("digits");
        let rows: Vec<Vec<f64>> = (0..IMAGES).map(|row| data.row(row).to_vec()).collect();
        let rng = &mut cells().stream("images");
        let images: Vec<_> = shuffled(IMAGES, rng)
            .iter()
            .map(|row| &rows[*row as usize])
            .collect();

        let is_inpainting = task == "paint";
        let corners = [0, 2, 4, 6]
            .into_iter()
            .flat_map(|y| [0, 2, 4, 6].map(|x| (y, x)));
        let (hidden, visible): (Vec<_>, Vec<_>) =
            corners.partition(|(y, x)| is_inpainting && (2..6).contains(y) && (2..6).contains(x));

        let mut inputs: Vec<Vec<f64>> = Vec::new();
        let mut targets: Vec<Vec<f64>> = Vec::new();
        for (index, image) in images.iter().enumerate() {
            let mut blocks: Vec<_> = visible.iter().map(|corner| block(image, *corner)).collect();
            for _ in 0..2 {
                let offset = 1 + uniform_below(rng, IMAGES as u32 - 1) as usize;
                let distractor = images[(index + offset) % IMAGES];
                blocks.extend(
                    visible
                        .iter()
                        .map(|corner| block(distractor, *corner).map(|x| 2.0 * x)),
                );
            }

            inputs.push(if detail == "means" {
                blocks
                    .iter()
                    .map(|pixels| pixels.iter().sum::<f64>() / 2.0)
                    .collect()
            } else {
                (0..4)
                    .flat_map(|part| blocks.iter().map(move |pixels| pixels[part]))
                    .collect()
            });
            targets.push(if is_inpainting {
                hidden
                    .iter()
                    .flat_map(|corner| block(image, *corner))
                    .collect()
            } else {
                (0..10)
                    .map(|class| f64::from(class == image[64] as u32))
                    .collect()
            });
        }

        centre(&mut inputs);
        if is_inpainting {
            centre(&mut targets);
        }
        Self {
            rows,
            is_inpainting,
            blocks: 3 * visible.len(),
            inputs,
            targets,
        }
    }
}
