//! The co-activation memory of AM-mem (equation 7 of the paper, after Mairal et al. 2009).

use harness_numerics::products::{View, add_product};
use harness_numerics::real::Real;

use crate::network::Product;

/// The sufficient statistics of a layer's least-squares problem Σ ‖z − aW‖², over all inputs a and
/// codes z seen so far.
#[derive(Clone, Debug)]
pub struct Memory<T> {
    /// The input and output widths.
    shape: (usize, usize),
    /// A = Σ aᵀa.
    covariance: Vec<T>,
    /// B = Σ aᵀz.
    cross_covariance: Vec<T>,
    /// A buffer for some rows of AW.
    rows: Vec<T>,
}

impl<T: Real> Memory<T> {
    /// Creates an empty memory for a layer with the given input and output widths.
    pub fn new((inputs, units): (usize, usize)) -> Self {
        Self {
            shape: (inputs, units),
            covariance: vec![T::ZERO; inputs * inputs],
            cross_covariance: vec![T::ZERO; inputs * units],
            rows: Vec::new(),
        }
    }

    /// Adds a batch of inputs and their codes, with one row per example.
    pub fn add(&mut self, inputs: &[T], codes: &[T]) {
        self.add_with(add_product, inputs, codes);
    }

    /// Like [`Memory::add`], with the given matrix product.
    pub(crate) fn add_with(&mut self, product: Product<T>, inputs: &[T], codes: &[T]) {
        let (width, units) = self.shape;
        let rows = inputs.len() / width;
        let transposed = View::transposed(inputs, width);
        product(transposed, inputs, rows, width, &mut self.covariance);
        product(transposed, codes, rows, units, &mut self.cross_covariance);
    }

    /// Performs one sweep of block coordinate descent on AW = B, with one block per input.
    pub fn sweep(&mut self, weights: &mut [T]) {
        self.sweep_with(add_product, 1, weights);
    }

    /// Like [`Memory::sweep`], but computes `group` rows of AW in one matrix product, and corrects
    /// the later ones after each update. The result differs only by rounding.
    pub(crate) fn sweep_with(&mut self, product: Product<T>, group: usize, weights: &mut [T]) {
        let (width, units) = self.shape;
        for start in (0..width).step_by(group) {
            let count = group.min(width - start);
            let a = &self.covariance[start * width..][..count * width];
            self.rows.clear();
            self.rows.resize(count * units, T::ZERO);
            product(View::rows(a, width), weights, width, units, &mut self.rows);

            for (i, j) in (start..start + count).enumerate() {
                // The offset keeps the weights of an input that has always been zero.
                let curvature = a[i * width + j] + T::from_f64(1e-10);
                let (row, later) = self.rows[i * units..].split_at_mut(units);
                let block = &mut weights[j * units..][..units];
                let b = &self.cross_covariance[j * units..];
                for ((weight, b), entry) in block.iter_mut().zip(b).zip(&mut *row) {
                    *entry = (*b - *entry) / curvature;
                    *weight += *entry;
                }

                // A is symmetric, so row j holds the coefficients of this change in the later rows.
                let coefficients = View::rows(&a[i * width + j + 1..], 1);
                if !later.is_empty() {
                    add_product(coefficients, row, 1, units, later);
                }
            }
        }
    }
}
