//! Training images in `f32`. Converting them in every epoch would cost more than a logistic regression.

use std::array::from_fn;

use kit_layers::lanes::LANES;
use kit_vision::{Batch, Images};

/// A copy of some images.
pub(crate) struct TrainingSet {
    /// The images, one after the other, and then a blank one that pads incomplete groups.
    pixels: Vec<f32>,
    /// The number of pixels of an image.
    width: usize,
    pub(crate) labels: Vec<u8>,
}

impl TrainingSet {
    pub(crate) fn of(images: &Images<'_>) -> Self {
        let (rows, width) = (images.rows(), images.pixels());
        let mut pixels = Vec::with_capacity((rows + 1) * width);
        (0..rows).for_each(|row| pixels.extend(images.image(row)));
        pixels.resize((rows + 1) * width, 0.0);
        Self {
            pixels,
            width,
            labels: (0..rows).map(|row| images.label(row)).collect(),
        }
    }

    /// Like [`Images::gather`]. It reads the images of a group together, so their cache misses overlap.
    pub(crate) fn gather(&self, rows: &[u32], batch: &mut Batch) {
        let width = self.width;
        let blank = self.labels.len();
        batch.inputs.reuse(rows.len().div_ceil(LANES) * width);

        for (rows, group) in rows.chunks(LANES).zip(batch.inputs.chunks_exact_mut(width)) {
            let images: [&[f32]; LANES] = from_fn(|lane| {
                let row = rows.get(lane).map_or(blank, |row| *row as usize);
                &self.pixels[row * width..][..width]
            });

            let (squares, rest) = group.as_chunks_mut::<LANES>();
            for (index, square) in squares.iter_mut().enumerate() {
                for (lane, image) in images.iter().enumerate() {
                    let pixels: &[f32; LANES] = &image.as_chunks().0[index];
                    for (lanes, pixel) in square.iter_mut().zip(pixels) {
                        lanes[lane] = *pixel;
                    }
                }
            }
            for (pixel, lanes) in (squares.len() * LANES..).zip(rest) {
                *lanes = from_fn(|lane| images[lane][pixel]);
            }
        }

        batch.labels.clear();
        batch
            .labels
            .extend(rows.iter().map(|row| self.labels[*row as usize]));
    }
}

#[cfg(test)]
mod tests {
    use harness_cell::Dataset;

    use super::*;

    #[test]
    fn batches_match_those_of_the_images() {
        // Images of 7 × 7 pixels, and a batch of 19: neither is a multiple of the lanes.
        let data = Dataset {
            name: "images".into(),
            rows: 20,
            columns: 50,
            values: (0..1000).map(|index| f64::from(index % 251)).collect(),
        };
        let images = Images::of(&data).unwrap().normalised(3.0, 7.0);
        let rows: Vec<u32> = (0..19).map(|index| 7 * index % 20).collect();
        let (mut batch, mut expected) = (Batch::default(), Batch::default());
        TrainingSet::of(&images).gather(&rows, &mut batch);
        images.gather(&rows, &mut expected);
        assert_eq!(batch.inputs[..], expected.inputs[..]);
        assert_eq!(batch.labels, expected.labels);
    }
}
