//! The released module paths.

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
    pub use crate::problems::flow::{Flow, Proximal};
}

/// Losses of the margin.
pub mod losses {
    pub use crate::problems::losses::Loss;
}

/// A small homogeneous network.
pub mod network {
    pub use crate::fast::network::{Image, Network, UNITS, Units, images};
}

/// Full-batch methods on two-dimensional data.
pub mod plane {
    pub use crate::fast::plane::{Method, Plane};
    pub use crate::problems::directions::{angle, polynomial_limit};
}

/// The exact hard-margin separator through the origin.
pub mod separator {
    pub use crate::problems::separator::{
        NoSeparator, Rows, Separator, nonnegative_least_squares, separate,
    };
}

/// The inequalities of the convergence proof.
pub mod single {
    pub use crate::experiments::inequalities::Inequality;
}

/// The theory's predictions for a dataset.
pub mod theory {
    pub use crate::problems::theory::{Place, StepUnit, apart, distance, limit};
}
