//! The error and the code length of quantising one gradient.

use std::collections::BTreeMap;

use co3_compression::laws::{Family, root};
use co3_compression::quantise::{
    MAGNITUDES, code_lengths, entropy, expected_symbols, mean_length, scale,
};
use harness_numerics::kernels::squared_norm;
use harness_testkit::near;
use libm::{exp2, log2};

use super::gradients::{AXES, MATRICES, geometric_means};
use super::{FLOATS, cells, huffman_bits, nearest_index, with_negatives};

/// A quantised gradient.
struct Message {
    relative_error: f64,
    /// How often each symbol occurs.
    counts: Vec<f64>,
}

impl Message {
    /// Rounds s times each entry to the nearest level.
    fn new(entries: &[f64], s: f64, levels: &[f64]) -> Self {
        let mut counts = vec![0.0; levels.len()];
        let mut residuals = Vec::new();
        for x in entries {
            let index = nearest_index(levels, s * x);
            counts[index] += 1.0;
            residuals.push(x - levels[index] / s);
        }
        Self {
            relative_error: squared_norm(&residuals) / squared_norm(entries),
            counts,
        }
    }

    /// Rounds s times each entry to an integer. Only integers that occur become symbols.
    fn uniform(entries: &[f64], s: f64) -> Self {
        let mut counts = BTreeMap::new();
        let mut residuals = Vec::new();
        for x in entries {
            let integer = (s * x + 0.5).floor();
            *counts.entry(integer as i64).or_insert(0.0) += 1.0;
            residuals.push(x - integer / s);
        }
        Self {
            relative_error: squared_norm(&residuals) / squared_norm(entries),
            counts: counts.into_values().collect(),
        }
    }

    fn error_and_length(&self) -> [f64; 2] {
        [self.relative_error, huffman_bits(&self.counts)]
    }
}

fn fitted_scale(entries: &[f64]) -> f64 {
    scale(&Family::Gennorm.fit(entries).expect("they differ"))
}

/// Returns the minimum error over eight scales per octave, from s/4 to 4s.
fn best_error(entries: &[f64], s: f64, levels: &[f64]) -> f64 {
    (0..33)
        .map(|k| Message::new(entries, s / 4.0 * exp2(f64::from(k) / 8.0), levels).relative_error)
        .fold(f64::INFINITY, f64::min)
}

/// Returns the error and the length of a Lloyd–Max quantiser with this many symbols.
fn lloyd_max(entries: &[f64], symbols: usize) -> [f64; 2] {
    let magnitudes = Family::Weibull
        .fit(entries)
        .expect("they differ")
        .lloyd_max(symbols / 2);
    let message = Message::new(entries, 1.0, &with_negatives(&magnitudes));
    [message.relative_error, log2(symbols as f64)]
}

#[test]
fn a_fitted_design_is_compared_with_the_best_scale_and_the_best_code() {
    let cells = cells();
    for (name, family) in [("gennorm", Family::Gennorm), ("normal", Family::Normal)] {
        let [error, length] = geometric_means(&MATRICES, |entries| {
            let law = family.fit(entries).expect("they differ");
            let s = scale(&law);
            let message = Message::new(entries, s, &FLOATS);
            let code = code_lengths(&expected_symbols(&MAGNITUDES.map(|x| x / s), &law));
            [
                message.relative_error / best_error(entries, s, &FLOATS),
                mean_length(&message.counts, &code) / huffman_bits(&message.counts),
            ]
        });
        assert!(error > 1.0 && length > 1.0);

        let metrics = cells.run("design", &format!("{AXES} law={name}"), &[]);
        metrics.assert("error-excess", error);
        metrics.assert("length-excess", length);
    }
}

#[test]
fn each_quantiser_reports_its_relative_error_and_its_bits() {
    let cells = cells();
    let check = |axes: &str, quantise: fn(&[f64], f64) -> [f64; 2]| {
        let [error, length] = geometric_means(&MATRICES, |x| quantise(x, fitted_scale(x)));
        let metrics = cells.run("quantisers", &format!("{AXES} quantiser={axes}"), &[]);
        metrics.assert("error", error);
        metrics.assert("length", length);
    };

    check("co3", |x, s| Message::new(x, s, &FLOATS).error_and_length());
    check("lloyd-max", |x, _| lloyd_max(x, 8));
    check("lloyd-max bits=2", |x, _| lloyd_max(x, 4));

    // The uniform quantiser gets the entropy of the 4-bit floats.
    check("multiples", |x, s| {
        let target = entropy(&Message::new(x, s, &FLOATS).counts);
        let message = |power: f64| Message::uniform(x, s / exp2(power));
        let matched = message(root([-10.0, 10.0], |p| {
            entropy(&message(p).counts) - target
        }));
        near(&[entropy(&matched.counts)], &[target], 0.05);
        matched.error_and_length()
    });
}
