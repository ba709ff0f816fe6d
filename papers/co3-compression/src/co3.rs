//! The CO3 protocol: clients quantise their gradients to a few levels, with error feedback.
//!
//! Numbered comments quote the pseudo-code of the paper's page.

use std::ops::Range;

use harness_numerics::kernels::{axpy, vectorised_call};

use crate::laws::Family;
use crate::quantise::{
    MAGNITUDES, SYMBOLS, code_lengths, count_symbols, levels, mean_length, nearest, scale,
};

impl Co3 {
    /// Quantises the clients' concatenated `gradients` and writes the mean message to `mean`.
    pub fn exchange(&mut self, gradients: &[f64], mean: &mut [f64]) {
        let size = mean.len();
        if self.is_first_step {
            self.fit_initial_levels(gradients, size);
            self.is_first_step = false;
        }

        mean.fill(0.0);
        let weight = size as f64 / gradients.len() as f64;
        let clients = gradients.chunks_exact(size);
        // 2: for each client and parameter tensor:
        for (gradient, error) in clients.zip(self.errors.chunks_exact_mut(size)) {
            // 3: u ← gradient + γ·e
            add_error_feedback(self.feedback, gradient, error, &mut self.corrected);
            for (tensor, levels) in self.tensors.iter().zip(&mut self.levels) {
                let corrected = &mut error[tensor.clone()];
                if self.design == Design::Own {
                    *levels = self.design.levels(corrected).unwrap_or(*levels);
                }
                // 4: q ← nearest(s·u) / s, where the levels are already divided by s
                // 5: e ← u − q
                quantise_with_residual(levels, corrected, &mut self.sent[tensor.clone()]);
            }

            // 6: send q with a Huffman code. The code is lossless, so only `code_length` builds it.
            // 7: x ← x − η·(mean of the clients' q). The caller takes the step.
            axpy(weight, &self.sent, mean);
            self.count += 1.0;
        }
    }

    /// Refits the levels to the mean corrected gradient since the last update.
    pub fn end_epoch(&mut self) {
        // 8: after each epoch: refit s to the epoch's mean u
        for sum in &mut self.corrected {
            *sum /= self.count;
        }
        for (tensor, levels) in self.tensors.iter().zip(&mut self.levels) {
            let mean = &self.corrected[tensor.clone()];
            *levels = self.design.levels(mean).unwrap_or(*levels);
        }

        self.corrected.fill(0.0);
        self.count = 0.0;
    }

    /// Fits the levels to the mean of the first gradients, each of which has `size` entries.
    fn fit_initial_levels(&mut self, gradients: &[f64], size: usize) {
        for gradient in gradients.chunks_exact(size) {
            axpy(1.0, gradient, &mut self.corrected);
            self.count += 1.0;
        }
        self.end_epoch();
    }

    /// Returns the bits per entry of the last client's message, under its optimal Huffman code.
    pub fn code_length(&self) -> f64 {
        if self.design == Design::LloydMax {
            return 2.0;
        }

        let mut counts = [0.0; SYMBOLS];
        for (tensor, levels) in self.tensors.iter().zip(&self.levels) {
            count_symbols(levels, &self.sent[tensor.clone()], &mut counts);
        }
        mean_length(&counts, &code_lengths(&counts))
    }

    /// Creates clients with zero residuals, for gradients made of tensors of the given sizes.
    pub fn new(design: Design, feedback: f64, clients: usize, sizes: &[usize]) -> Self {
        let mut size = 0;
        let mut tensors = Vec::new();
        for length in sizes {
            tensors.push(size..size + length);
            size += length;
        }

        Self {
            errors: vec![0.0; clients * size],
            feedback,
            design,
            levels: vec![[0.0; 6]; tensors.len()],
            tensors,
            sent: vec![0.0; size],
            corrected: vec![0.0; size],
            count: 0.0,
            is_first_step: true,
        }
    }
}

/// The state of clients that send quantised gradients to a server.
#[derive(Clone, Debug)]
pub struct Co3 {
    /// The error-feedback residuals e of all clients, concatenated.
    pub errors: Vec<f64>,
    /// The fraction γ of its residual that a client adds to its next gradient.
    feedback: f64,
    design: Design,
    /// The index range of each tensor in a gradient.
    tensors: Vec<Range<usize>>,
    levels: Vec<[f64; 6]>,
    /// The last client's quantised message q.
    sent: Vec<f64>,
    /// The sum of all `count` corrected gradients u since the levels were last updated.
    corrected: Vec<f64>,
    count: f64,
    is_first_step: bool,
}

/// The rule that chooses the quantisation levels of a tensor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Design {
    /// 4-bit floats, scaled for the mean gradient of the last epoch, as in the released code.
    Shared,
    /// 4-bit floats, which each client scales for each message.
    Own,
    /// The baseline: four Lloyd–Max levels for the mean gradient of the last epoch.
    LloydMax,
}

impl Design {
    /// Returns six level magnitudes fitted to `entries`, or `None` if all entries are equal.
    fn levels(self, entries: &[f64]) -> Option<[f64; 6]> {
        if self == Self::LloydMax {
            let magnitudes = Family::Weibull.fit(entries)?.lloyd_max(2);
            let mut levels = [f64::INFINITY; 6];
            levels[..2].copy_from_slice(&magnitudes);
            return Some(levels);
        }
        let distribution = Family::Gennorm.fit(entries)?;
        Some(levels(MAGNITUDES, scale(&distribution)))
    }
}

/// Overwrites e with u = g + γe, and adds u to `sum`.
fn add_error_feedback(feedback: f64, gradient: &[f64], error: &mut [f64], sum: &mut [f64]) {
    vectorised_call(
        #[inline(always)]
        || {
            for ((e, g), sum) in error.iter_mut().zip(gradient).zip(&mut *sum) {
                *e = g + feedback * *e;
                *sum += *e;
            }
        },
    );
}

/// Quantises u to q, and overwrites u with e = u − q.
fn quantise_with_residual(levels: &[f64; 6], corrected: &mut [f64], sent: &mut [f64]) {
    vectorised_call(
        #[inline(always)]
        || {
            for (u, q) in corrected.iter_mut().zip(&mut *sent) {
                *q = nearest(levels, *u);
                *u -= *q;
            }
        },
    );
}
