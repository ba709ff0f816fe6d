//! The geometry that convolution and pooling share.

/// A window that slides over an image. Each pair is height and width.
#[derive(Clone, Copy, Debug)]
pub struct Window {
    image: [usize; 2],
    kernel: [usize; 2],
    stride: [usize; 2],
    padding: [usize; 2],
    output: [usize; 2],
}

impl Window {
    /// Describes a window as PyTorch does. Panics if it does not fit into the padded image.
    pub fn new(
        image: [usize; 2],
        kernel: [usize; 2],
        stride: [usize; 2],
        padding: [usize; 2],
    ) -> Self {
        let output = [0, 1].map(|axis| {
            let padded = image[axis] + 2 * padding[axis];
            assert!(
                image[axis] > 0 && stride[axis] > 0 && (1..=padded).contains(&kernel[axis]),
                "a {kernel:?} window with stride {stride:?} does not fit a {image:?} image"
            );
            (padded - kernel[axis]) / stride[axis] + 1
        });
        Self {
            image,
            kernel,
            stride,
            padding,
            output,
        }
    }

    /// Returns the height and width of the output.
    pub fn output(&self) -> [usize; 2] {
        self.output
    }

    pub(crate) fn input_pixels(&self) -> usize {
        self.image[0] * self.image[1]
    }

    pub(crate) fn output_pixels(&self) -> usize {
        self.output[0] * self.output[1]
    }

    pub(crate) fn taps(&self) -> usize {
        self.kernel[0] * self.kernel[1]
    }

    /// Returns the input pixel under each tap of each output pixel, or `None` in the padding.
    pub(crate) fn sources(&self) -> Vec<Option<usize>> {
        let taps = self.taps();
        (0..self.output_pixels() * taps)
            .map(|index| self.source(index / taps, index % taps))
            .collect()
    }

    fn source(&self, pixel: usize, tap: usize) -> Option<usize> {
        let pixel = [pixel / self.output[1], pixel % self.output[1]];
        let tap = [tap / self.kernel[1], tap % self.kernel[1]];
        let [row, column] = [0, 1].map(|axis| {
            (pixel[axis] * self.stride[axis] + tap[axis])
                .checked_sub(self.padding[axis])
                .filter(|at| *at < self.image[axis])
        });
        Some(row? * self.image[1] + column?)
    }

    /// Checks the lengths of an input and an output, and returns the length of one group of each.
    pub(crate) fn group_lengths(&self, channels: [usize; 2], lengths: [usize; 2]) -> [usize; 2] {
        let input = self.input_pixels() * channels[0];
        let output = self.output_pixels() * channels[1];
        let groups = lengths[0] / input;
        assert_eq!(
            lengths,
            [groups * input, groups * output],
            "wrong image size"
        );
        [input, output]
    }
}
