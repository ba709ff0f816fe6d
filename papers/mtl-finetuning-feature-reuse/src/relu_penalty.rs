//! The penalty of finetuning a ReLU network, as in the authors' plotting code (`fig-penalties.Rmd`).
//!
//! A unit v·max(0, w·x) has the magnitude β = v‖w‖. It was pretrained to the norm m₀, and θ is the cosine between its
//! old and new weights. Its penalty is the minimum over m = ‖w‖ of (β/m)² + m² + m₀² − 2·m·m₀·θ: the squared distance
//! from the pretrained unit, with a zero readout, to the nearest weights that compute the same function.

use harness_numerics::kernels::{dot, norm};
use libm::sqrt;

/// Returns the sum of the units' penalties. `hidden` and `pretrained` have shape d × units.
pub(crate) fn network_penalty(hidden: &[f32], readout: &[f32], pretrained: &[f32]) -> f64 {
    let units = readout.len();
    (0..units)
        .map(|unit| {
            let w = column(hidden, unit, units);
            let w0 = column(pretrained, unit, units);
            let (m, m0) = (norm(&w), norm(&w0));
            let theta = if m * m0 > 0.0 {
                dot(&w, &w0) / (m * m0)
            } else {
                1.0
            };
            unit_penalty(f64::from(readout[unit]) * m, m0, theta)
        })
        .sum()
}

fn column(weights: &[f32], unit: usize, units: usize) -> Vec<f64> {
    weights[unit..]
        .iter()
        .step_by(units)
        .map(|w| f64::from(*w))
        .collect()
}

fn unit_penalty(beta: f64, m0: f64, theta: f64) -> f64 {
    // The best m is the only positive root of m⁴ − m₀θm³ − β².
    let (mut low, mut high) = (0.0, m0 + sqrt(beta.abs()) + 1.0);
    for _ in 0..80 {
        let m = f64::midpoint(low, high);
        if m * m * m * (m - m0 * theta) > beta * beta {
            high = m;
        } else {
            low = m;
        }
    }

    let m = high;
    (beta / m) * (beta / m) + m * m + m0 * m0 - 2.0 * m * m0 * theta
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_is_the_l1_norm_without_pretraining_and_quadratic_with_large_features() {
        assert!((unit_penalty(-3.0, 0.0, 1.0) - 6.0).abs() < 1e-9);
        assert!((unit_penalty(1.0, 100.0, 1.0) / 1e-4 - 1.0).abs() < 1e-3);
        assert!(unit_penalty(0.0, 2.0, 1.0).abs() < 1e-9);
    }

    #[test]
    fn it_depends_on_the_function_and_not_on_its_scaling() {
        let pretrained = [1.0, 0.0, 0.0, 0.0];
        let one = network_penalty(&[0.5, 0.0, 0.25, 0.0], &[2.0, 0.0], &pretrained);
        let other = network_penalty(&[2.0, 0.0, 1.0, 0.0], &[0.5, 0.0], &pretrained);
        assert!(one > 0.0 && (one - other).abs() < 1e-12);
    }
}
