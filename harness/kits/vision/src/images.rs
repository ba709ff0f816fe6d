//! Labelled greyscale images, and batches of them.

use std::ops::Range;

use harness_cell::Dataset;
use kit_layers::lanes::{Buffer, LANES, ZERO};

/// MNIST's test set is the last seventh of its rows.
const ROWS_PER_TEST_ROW: usize = 7;

/// Consecutive rows of a dataset, read as square greyscale images. It copies no pixels.
#[derive(Clone, Debug)]
pub struct Images<'a> {
    data: &'a Dataset,
    rows: Range<usize>,
    classes: usize,
    mean: f64,
    scale: f64,
}

impl<'a> Images<'a> {
    /// Views a whole dataset.
    ///
    /// # Errors
    /// The reason, for `Outcome::Skipped`, if the rows are not square images with classes from 0 to 255, or too few to
    /// [`split`](Self::split).
    pub fn of(data: &'a Dataset) -> Result<Self, String> {
        let name = &data.name;
        let pixels = data.columns - 1;
        if pixels == 0 || pixels.isqrt().pow(2) != pixels || data.rows < ROWS_PER_TEST_ROW {
            return Err(format!(
                "`{name}` has {} rows of {pixels} features; give at least {ROWS_PER_TEST_ROW} square images",
                data.rows
            ));
        }

        let mut classes = 0;
        for row in 0..data.rows {
            let label = data.label(row);
            if !(0.0..256.0).contains(&label) || label.fract() != 0.0 {
                return Err(format!(
                    "row {} of `{name}` has the label {label}; give classes from 0 to 255",
                    row + 1
                ));
            }
            classes = classes.max(label as usize + 1);
        }

        Ok(Self {
            data,
            rows: 0..data.rows,
            classes,
            mean: 0.0,
            scale: 1.0,
        })
    }

    /// Returns the training images and the test images, which are the last seventh.
    pub fn split(&self) -> [Self; 2] {
        let end = self.rows() - self.rows() / ROWS_PER_TEST_ROW;
        [self.slice(0..end), self.slice(end..self.rows())]
    }

    /// Returns some of these images. Panics if `rows` reaches beyond them.
    #[must_use]
    pub fn slice(&self, rows: Range<usize>) -> Self {
        assert!(rows.end <= self.rows(), "{rows:?} of {} rows", self.rows());
        let rows = self.rows.start + rows.start..self.rows.start + rows.end;
        Self { rows, ..*self }
    }

    /// Returns a view whose pixels are (stored value − `mean`) / `deviation`.
    #[must_use]
    pub fn normalised(self, mean: f64, deviation: f64) -> Self {
        let scale = 1.0 / deviation;
        Self {
            mean,
            scale,
            ..self
        }
    }

    /// Returns the number of images.
    pub fn rows(&self) -> usize {
        self.rows.len()
    }

    /// Returns the number of pixels of an image.
    pub fn pixels(&self) -> usize {
        self.data.columns - 1
    }

    /// Returns the channels, height and width of an image.
    pub fn shape(&self) -> [usize; 3] {
        let side = self.pixels().isqrt();
        [1, side, side]
    }

    /// Returns the number of classes of the whole dataset.
    pub fn classes(&self) -> usize {
        self.classes
    }

    /// Returns the pixels of an image, row by row.
    pub fn image(&self, row: usize) -> impl Iterator<Item = f32> {
        let pixels = self.data.features(self.stored_row(row)).iter();
        pixels.map(|pixel| ((pixel - self.mean) * self.scale) as f32)
    }

    /// Returns the class of an image.
    pub fn label(&self, row: usize) -> u8 {
        self.data.label(self.stored_row(row)) as u8
    }

    /// Replaces `batch` by the given images, in the given order.
    pub fn gather(&self, rows: &[u32], batch: &mut Batch) {
        let pixels = self.pixels();
        batch.inputs.reuse(rows.len().div_ceil(LANES) * pixels);
        for (rows, group) in rows.chunks(LANES).zip(batch.inputs.chunks_mut(pixels)) {
            if rows.len() < LANES {
                group.fill(ZERO);
            }
            for (lane, row) in rows.iter().enumerate() {
                for (lanes, pixel) in group.iter_mut().zip(self.image(*row as usize)) {
                    lanes[lane] = pixel;
                }
            }
        }

        batch.labels.clear();
        let labels = rows.iter().map(|row| self.label(*row as usize));
        batch.labels.extend(labels);
    }

    /// Calls `visit` with all images in order, in batches of at most `size`.
    pub fn for_each_batch(&self, size: usize, mut visit: impl FnMut(&Batch)) {
        let rows: Vec<u32> = (0..self.rows() as u32).collect();
        let mut batch = Batch::default();
        for rows in rows.chunks(size) {
            self.gather(rows, &mut batch);
            visit(&batch);
        }
    }

    fn stored_row(&self, row: usize) -> usize {
        assert!(row < self.rows(), "row {row} of {}", self.rows());
        self.rows.start + row
    }
}

/// A mini-batch whose buffers are reused.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Batch {
    /// The images as groups × pixels, in the layout of [`kit_layers::lanes`].
    pub inputs: Buffer,
    /// The class of each image.
    pub labels: Vec<u8>,
}
