//! Binary tasks on the bundled datasets that several papers use.

use crate::two_classes::{Scaling, View};

/// Iris: setosa versus the rest, standardised.
pub const IRIS_SETOSA: View = View {
    positive: 0.0,
    negative: None,
    scaling: Scaling::Standardised,
    bias: false,
};

/// Digits: 0 versus 1, with pixels divided by 16.
pub const DIGITS_ZERO_ONE: View = View {
    positive: 0.0,
    negative: Some(1.0),
    scaling: Scaling::Divided(16.0),
    bias: false,
};

/// Digits: 4 versus 9, with pixels divided by 16.
pub const DIGITS_FOUR_NINE: View = View {
    positive: 4.0,
    negative: Some(9.0),
    ..DIGITS_ZERO_ONE
};

/// Breast cancer: benign versus malignant, standardised, with a bias feature.
pub const BREAST_CANCER: View = View {
    positive: 1.0,
    negative: None,
    scaling: Scaling::Standardised,
    bias: true,
};

/// Wine: the first cultivar versus the rest, standardised, with a bias feature.
pub const WINE: View = View {
    positive: 0.0,
    negative: None,
    scaling: Scaling::Standardised,
    bias: true,
};
