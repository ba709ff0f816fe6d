//! Training batches, which are compressed once because they are the same in every epoch.

use kit_vision::Images;

use super::sparse::Sparse;

/// The largest number of images in a batch.
pub(super) const BATCH: usize = 128;

pub(super) struct Batch {
    /// A row for each image: its pixels, followed by a 1 for the biases.
    pub(super) pixels: Sparse,
    pub(super) transposed: Sparse,
    pub(super) labels: Vec<u8>,
}

impl Batch {
    pub(super) fn new(images: &Images<'_>) -> Self {
        let columns = images.pixels() + 1;
        let mut pixels = Sparse::new(images.rows() * columns);
        for row in 0..images.rows() {
            pixels.extend(0, images.image(row).chain([1.0]));
            pixels.finish_row();
        }
        pixels.shrink();

        let mut transposed = pixels.clone();
        pixels.transpose(columns, &mut transposed);
        Self {
            pixels,
            transposed,
            labels: (0..images.rows()).map(|row| images.label(row)).collect(),
        }
    }

    /// Splits the images in their stored order, because the authors do not shuffle.
    pub(super) fn all(images: &Images<'_>) -> Vec<Self> {
        (0..images.rows())
            .step_by(BATCH)
            .map(|start| Self::new(&images.slice(start..images.rows().min(start + BATCH))))
            .collect()
    }
}
