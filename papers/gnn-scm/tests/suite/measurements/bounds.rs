//! The exact ranges of unidentifiable effects.

use gnn_scm::graph::{Query, Shape};
use gnn_scm::law::{Truth, instrument_width};
use harness_numerics::random::unit;
use harness_testkit::near;

use super::digits;
use crate::seeded_rng;

/// A kind of unit, defined by X for each value of the instrument and Y for each value of X.
struct ResponseType {
    /// For each value z of the instrument, the index 4z + 2x + y of what is observed.
    observed: [usize; 2],
    effect: f64,
}

fn response_type(index: usize) -> ResponseType {
    let values = digits(index, 4);
    let (x, y) = values.split_at(2);
    ResponseType {
        observed: [0, 1].map(|z| 4 * z + 2 * x[z] + y[x[z]]),
        effect: y[1] as f64 - y[0] as f64,
    }
}

/// Returns the linear forms in the observed probabilities that bound `sign` × effect from above.
///
/// They are the feasible points of the dual linear programme over the response types. Its vertices have small integer
/// coefficients, the first of which can be 0 because the probabilities sum to 1.
fn dual_bounds(types: &[ResponseType], sign: f64) -> Vec<[f64; 8]> {
    let mut bounds = Vec::new();
    for code in 0..125 {
        let mut form = [f64::NEG_INFINITY; 8];
        form[..4].copy_from_slice(
            &[2, code % 5, code / 5 % 5, code / 25].map(|digit| f64::from(digit - 2)),
        );
        for kind in types {
            let [first, second] = kind.observed;
            form[second] = form[second].max(sign * kind.effect - form[first]);
        }
        bounds.push(form);
    }
    bounds
}

#[test]
fn the_balke_pearl_width_solves_its_linear_programme() {
    let types: Vec<_> = (0..16).map(response_type).collect();
    let bounds = [1.0, -1.0].map(|sign| dual_bounds(&types, sign));

    let rng = &mut seeded_rng(1);
    for _ in 0..400 {
        // Some bounds are active only if a few types dominate.
        let weights = [(); 16].map(|()| libm::pow(unit(rng), 12.0));
        let total: f64 = weights.iter().sum();
        let mut p = [0.0; 8];
        for (kind, weight) in types.iter().zip(weights) {
            kind.observed
                .iter()
                .for_each(|&index| p[index] += weight / total);
        }

        let value = |form: &[f64; 8]| form.iter().zip(&p).map(|(a, p)| a * p).sum::<f64>();
        let ends = bounds
            .iter()
            .map(|forms| forms.iter().map(value).fold(f64::INFINITY, f64::min));
        near(
            &[instrument_width(|y, x, z| p[4 * z + 2 * x + y])],
            &[ends.sum()],
            1e-12,
        );
    }
}

/// Returns the width for unnormalised probabilities of a graph without a covariate.
fn width(shape: Shape, p: &[f64]) -> f64 {
    match shape {
        Shape::Instrument => {
            instrument_width(|y, x, z| p[4 * z + 2 * x + y] / p[4 * z..][..4].iter().sum::<f64>())
        }
        Shape::ExtendedBow => {
            let without = (p[1] + p[5]) / (p[0] + p[1] + p[4] + p[5]);
            let with = (p[3] + p[7]) / (p[2] + p[3] + p[6] + p[7]);
            (with - without).abs()
        }
        _ => 1.0,
    }
}

#[test]
fn widths_are_averaged_over_the_covariate() {
    for shape in [
        Shape::Bow,
        Shape::Instrument,
        Shape::ExtendedBow,
        Shape::ConfoundedBackdoor,
    ] {
        for seed in 0..12 {
            let covariate = seed % 2 == 1;
            let query = Query::new(shape, false, covariate);
            let observed = Truth::draw(&query, &mut seeded_rng(seed)).law;

            let strata = observed
                .shares
                .chunks(observed.shares.len() >> usize::from(covariate));
            let expected = strata
                .map(|p| p.iter().sum::<f64>() * width(shape, p))
                .sum();
            near(
                &[observed.width(shape, &query, covariate)],
                &[expected],
                1e-12,
            );
        }
    }
}
