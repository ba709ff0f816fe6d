//! The released module paths, and deprecated names.

/// Random datasets with their maximum-margin separators, in groups of eight.
pub mod data {
    pub use crate::problems::data::{
        Change, Eight, Instance, Kind, SETS, Sets, asymmetric, planted,
    };
}

/// Optimised minibatch SGD, whose step size is given per sample: s = η/B.
pub mod descent {
    pub use crate::fast::descent::Descent;
    pub use crate::fast::epoch::{divided_step, epoch};
    pub use crate::problems::sampler::{Order, Sampler};
}

/// Gradient flow in logarithmic time.
pub mod flow {
    pub use crate::supplementary::flow::{Flow, Proximal};
}

/// Losses of the margin.
pub mod losses {
    pub use crate::problems::losses::Loss;
}

/// A small homogeneous network.
pub mod network {
    pub use crate::supplementary::relu_network::{Image, Network, UNITS, Units, images};
}

/// Full-batch methods on two-dimensional data.
pub mod plane {
    pub use crate::supplementary::directions::{angle, polynomial_limit};
    pub use crate::supplementary::plane::{Method, Plane};
}

/// The exact hard-margin separator through the origin.
pub mod separator {
    pub use crate::problems::separator::{
        NoSeparator, Rows, Separator, nonnegative_least_squares, separate,
    };
}

/// The inequalities of the convergence proof.
pub mod single {
    pub use crate::supplementary::inequalities::Inequality;
}

/// The theory's predictions for a dataset.
pub mod theory {
    pub use crate::problems::theory::{Place, StepUnit, apart, distance, limit};
}

/// The plain method on slices.
pub(crate) mod plain {
    #![expect(deprecated, reason = "implements the deprecated items")]

    use faer::{Col, Mat};

    use crate::method::plain::{train, train_epoch};

    /// A labelled sample.
    #[deprecated(note = "pass a matrix of samples and a vector of labels to `train`")]
    #[derive(Clone, Debug, PartialEq)]
    pub struct Sample {
        /// The features.
        pub x: Vec<f64>,
        /// The label, 1 or −1.
        pub y: f64,
    }

    /// Runs SGD on the logistic loss, and returns w.
    ///
    /// # Panics
    /// If there are no samples, the batch size is 0 or an index is out of range.
    #[deprecated(note = "use `train`, which takes a matrix")]
    pub fn sgd(
        samples: &[Sample],
        eta: f64,
        batch_size: usize,
        epochs: u64,
        draw_epoch: impl FnMut() -> Vec<usize>,
    ) -> Vec<f64> {
        let (x, y) = matrices(samples, samples[0].x.len());
        let w = train(&x, &y, eta, batch_size, epochs, draw_epoch);
        w.iter().copied().collect()
    }

    /// Runs one epoch over the samples in `order`.
    ///
    /// # Panics
    /// If the batch size is 0 or an index is out of range.
    #[deprecated(note = "use `train_epoch`, which takes a matrix")]
    pub fn epoch(
        samples: &[Sample],
        derivative: impl Fn(f64) -> f64,
        eta: f64,
        batch_size: usize,
        order: &[usize],
        w: &mut [f64],
    ) {
        let ((x, y), start) = (matrices(samples, w.len()), w.iter().copied().collect());
        let end = train_epoch(&x, &y, derivative, eta, batch_size, order, start);
        w.iter_mut().zip(end.iter()).for_each(|(w, end)| *w = *end);
    }

    fn matrices(samples: &[Sample], d: usize) -> (Mat<f64>, Col<f64>) {
        let x = Mat::from_fn(samples.len(), d, |i, j| samples[i].x[j]);
        (x, samples.iter().map(|sample| sample.y).collect())
    }
}
