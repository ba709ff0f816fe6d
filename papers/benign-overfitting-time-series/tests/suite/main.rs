//! Tests against closed forms and a naive interpolator, and of invalid axis values.

mod measurements;
mod reference;

use benign_overfitting_time_series::PAPER;
use benign_overfitting_time_series::dyadic::{Covariates, Spectrum};
use benign_overfitting_time_series::interpolation::{
    Interpolator, Tail, deviation, mixed_gram, wishart_factor,
};
use benign_overfitting_time_series::matrices::{Lower, gram, trace_of_product};
use benign_overfitting_time_series::processes::{
    Process, alternate, coherence, colour, colour_columns, toeplitz, whitening,
};
use benign_overfitting_time_series::ridge;
use harness_numerics::dense::solve_positive_definite;
use harness_numerics::kernels::dot;
use harness_numerics::normal::normal_vector;
use harness_testkit::one::refuses_nonsense;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn near(value: f64, expected: f64, tolerance: f64) {
    let error = (value / expected - 1.0).abs();
    assert!(error <= tolerance, "{value} is not {expected}");
}

fn seeded_rng() -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(7)
}

fn process(word: &str, samples: usize) -> Vec<f64> {
    let process: Process = word.parse().expect("a process");
    process.autocorrelations(samples)
}

fn columns(matrix: &[f64], count: usize) -> Vec<Vec<f64>> {
    let column = |first| matrix.iter().skip(first).step_by(count).copied().collect();
    (0..count).map(column).collect()
}

#[test]
fn axes_take_no_nonsense() {
    const COUNT: &[f64] = &[0.0, -1.0, 2.5, 1e6];
    refuses_nonsense(
        &PAPER,
        &[
            ("draws", COUNT),
            ("lengths", &[0.0, -1.0, 1.5, 9.0]),
            ("shortest", &[0.0, -1.0, 7.0, 20.5, 1e6]),
            ("spike-draws", COUNT),
            ("tail-draws", COUNT),
        ],
    );
    for word in "AR:1 AR:x AR:nan MA:1.1 FI:0.5 FI(0.4) long".split(' ') {
        assert!(word.parse::<Process>().is_err(), "{word}");
    }
}

#[test]
fn inverse_correlations_have_their_closed_forms() {
    let trace = |word: &str, samples| -> f64 {
        let whitening = whitening(&process(word, samples));
        dot(&whitening, &whitening)
    };
    for ratio in [0.5, -0.9] {
        let square: f64 = ratio * ratio;
        let expected = (2.0 + 38.0 * (1.0 + square)) / (1.0 - square);
        near(trace(&format!("AR:{ratio}"), 40), expected, 1e-12);
    }
    near(trace("MA:-1", 30), 320.0, 1e-10);
    near(trace("FI:0.4", 100), 243.91, 3e-5);
    // The prediction errors reveal the partial autocorrelations d/(h − d).
    let rows = whitening(&process("FI:0.3", 50));
    for lag in 1..50 {
        let partial = 0.3 / (lag as f64 - 0.3);
        let ratio = rows[lag * 51] / rows[(lag - 1) * 51];
        near(ratio, 1.0 / (1.0 - partial * partial).sqrt(), 1e-12);
    }
}

#[test]
fn levels_of_the_variance_are_those_of_the_manifest() {
    // k·m₂/m₁² + m₁ for k = 5 spikes, m_a = tr(Ξ⁻ᵃ)/n.
    for (word, level) in [("MA:-0.5", 10.0), ("AR:0.9", 17.0), ("FI:0.4", 8.336)] {
        let samples = 300;
        let rows = whitening(&process(word, samples));
        let white = toeplitz(&process("white", samples));
        let inverse = Lower::new(&white, samples).inverse_gram(&rows);
        let first = dot(&rows, &rows) / samples as f64;
        let second = dot(&inverse, &inverse) / samples as f64;
        near(5.0 * second / (first * first) + first, level, 0.01);
    }
}

#[test]
fn coherences_have_their_printed_values() {
    for (word, short, long) in [
        ("FI:0.2", 0.021_353, 0.001_478_6),
        ("FI:0.4", 0.177_316, 0.058_648_9),
        ("FI:0.45", 0.407_598, 0.234_119_9),
    ] {
        for (samples, expected) in [(64, short), (1024, long)] {
            let process = process(word, samples);
            near(coherence(&process, &process), expected, 1e-4);
        }
    }
    let (one, mut other) = (process("AR:0.5", 4000), process("AR:0.8", 4000));
    near(4000.0 * coherence(&one, &other), 1.4 / 0.6, 1e-3);
    alternate(&mut other);
    near(4000.0 * coherence(&one, &other), 0.6 / 1.4, 1e-3);
}

#[test]
fn colouring_undoes_whitening() {
    let process = process("FI:0.45", 37);
    let white = normal_vector(&mut seeded_rng(), 1.0, 3 * 37);
    let mut series = white.clone();
    colour(&process, &mut series);
    let whitening = whitening(&process);
    for (series, white) in series.chunks(37).zip(white.chunks(37)) {
        for (row, white) in whitening.chunks(37).zip(white) {
            assert!((dot(row, series) - white).abs() < 1e-12);
        }
    }
}

#[test]
fn panels_do_what_the_formulae_say() {
    for (order, width) in [(1, 1), (5, 20), (16, 16), (33, 7), (50, 50)] {
        let factor = wishart_factor(order, order + 3, 1.0, &mut seeded_rng());
        assert_eq!(Lower::new(&factor, order).dense(), factor);
        let mut right = normal_vector(&mut seeded_rng(), 1.0, order * width);
        // Zero the upper triangle.
        for row in 0..order.min(width) {
            right[row * width + row + 1..(row + 1) * width].fill(0.0);
        }
        let solved = Lower::new(&factor, order).solve(&right, width);
        for (solved, right) in columns(&solved, width).iter().zip(columns(&right, width)) {
            for (row, expected) in factor.chunks(order).zip(right) {
                assert!((dot(row, solved) - expected).abs() < 1e-9);
            }
        }
        let product = gram(&right, width);
        for (index, entry) in product.iter().enumerate() {
            let [row, other] = [index / order, index % order];
            let [x, y] = [row, other].map(|row| &right[row * width..][..width]);
            let expected = dot(x, y);
            assert!((entry - expected).abs() < 1e-12);
        }
        // The factor of L Lᵀ is L, and the inverses undo it.
        let full = gram(&factor, order);
        let again = Lower::cholesky(&full, order).expect("positive definite");
        let by_faer = kit_linalg::cholesky(&full, order).expect("positive definite");
        harness_testkit::near(&again.dense(), &by_faer, 1e-10);
        let unit = toeplitz(&process("white", order));
        let inverse = again.inverse();
        let products = [&unit, &full, &unit, &inverse].map(Vec::as_slice);
        near(trace_of_product(products, order), order as f64, 1e-9);
        let solved = again.solve(&factor, order);
        assert!(
            solved
                .iter()
                .zip(&unit)
                .all(|(x, one)| (x - one).abs() < 1e-9)
        );
    }
    assert!(Lower::cholesky(&[1.0, 2.0, 2.0, 1.0], 2).is_none());
}

/// Computes the bias and variance of θ̂ = Xᵀ(XXᵀ)⁻¹y naively, coordinate by coordinate.
fn naive(matrix: &[f64], variances: &[f64], target: &[f64], noise: &[f64]) -> [f64; 2] {
    let samples = noise.len();
    let rows = || matrix.chunks(variances.len());
    let product: Vec<f64> = rows().flat_map(|x| rows().map(|y| dot(x, y))).collect();
    let signal: Vec<f64> = rows().map(|x| dot(x, target)).collect();
    let (mut bias, mut variance, mut estimate) = (0.0, 0.0, Vec::new());
    for (index, mut row) in columns(matrix, variances.len()).into_iter().enumerate() {
        assert!(solve_positive_definite(&product, &mut row));
        estimate.push(dot(&row, &signal));
        let error = target.get(index).unwrap_or(&0.0) - estimate[index];
        bias += variances[index] * error * error;
        for (t, x) in row.iter().enumerate() {
            let lags = (0..samples).map(|u| noise[t.abs_diff(u)] * row[u]);
            variance += variances[index] * x * lags.sum::<f64>();
        }
    }
    for (x, value) in rows().zip(&signal) {
        assert!((dot(x, &estimate) - value).abs() < 1e-9, "no interpolation");
    }
    [bias, variance]
}

#[test]
fn the_tail_need_not_be_written_out() {
    let (samples, dimension) = (12, 60);
    let tail = process("MA:-0.9", samples);
    let noise = process("FI:0.4", samples);
    let variances = [0.7, 1.9, 1.1];
    let target = [0.3, -0.8, 0.5];
    let white = normal_vector(&mut seeded_rng(), 1.0 / 60_f64.sqrt(), samples * dimension);
    let full = gram(&white, dimension);
    let factor = Lower::cholesky(&full, samples).expect("more coordinates than samples");
    let drawn = Tail::new(&factor, &tail, dimension);
    let mut rows = normal_vector(&mut seeded_rng(), 1.0, 3 * samples);
    colour(&process("AR:0.8", samples), &mut rows);
    let spikes: Vec<&[f64]> = rows.chunks(samples).collect();
    let images = drawn.apply(&rows);
    let images = images.chunks(samples).collect();
    let interpolator = Interpolator::new(&drawn, &variances, &spikes, images);
    let coloured = colour_columns(&tail, white);
    let times = coloured.chunks(dimension).enumerate();
    let all = times.flat_map(|(t, x)| spikes.iter().map(move |spike| spike[t]).chain(x.to_vec()));
    let all: Vec<f64> = all.collect();
    let mut weights = variances.to_vec();
    weights.resize(3 + dimension, 1.0 / 60.0);
    let [bias, variance] = naive(&all, &weights, &target, &noise);
    near(interpolator.bias(&target), bias, 1e-11);
    near(interpolator.variances(&noise).iter().sum(), variance, 1e-11);
    // Without a penalty, ridge regression interpolates. A penalty κ is equivalent to extra
    // coordinates with Gram matrix κI that do not affect predictions.
    let coloured = gram(&coloured, dimension);
    let covariates = ridge::Covariates {
        tail: &coloured,
        tail_variance: 1.0 / 60.0,
        spikes: &spikes,
        variances: &variances,
    };
    let risk = |penalty| {
        let fit = covariates.fit(penalty).expect("regular");
        fit.risk(&target, &noise)
    };
    near(risk(0.0), bias + variance, 1e-11);
    let rows = all.chunks(weights.len()).enumerate();
    let more = rows.flat_map(|(t, x)| {
        let unit = (0..samples).map(move |u| if t == u { 3_f64.sqrt() } else { 0.0 });
        x.iter().copied().chain(unit)
    });
    weights.resize(63 + samples, 0.0);
    let naive = naive(&more.collect::<Vec<_>>(), &weights, &target, &noise);
    near(risk(3.0), naive.iter().sum(), 1e-11);
}

#[test]
fn leaving_a_sample_out_needs_no_second_fit() {
    const SAMPLES: usize = 8;
    const WEAK: usize = 30;
    let (penalty, target) = (0.7, [0.4]);
    let mut rng = seeded_rng();
    let tail = normal_vector(&mut rng, 1.0 / 30_f64.sqrt(), SAMPLES * WEAK);
    let [spike, responses] = [(); 2].map(|()| normal_vector(&mut rng, 1.0, SAMPLES));
    let rows = spike.iter().zip(tail.chunks(WEAK));
    let rows: Vec<Vec<f64>> = rows.map(|(x, row)| [&[*x], row].concat()).collect();
    // The coefficients without one of the samples.
    let fit = |left_out: usize| -> Vec<f64> {
        let kept: Vec<usize> = (0..SAMPLES).filter(|t| *t != left_out).collect();
        let entry =
            |(t, u): (usize, usize)| dot(&rows[t], &rows[u]) + if t == u { penalty } else { 0.0 };
        let pairs = kept.iter().flat_map(|t| kept.iter().map(move |u| (*t, *u)));
        let matrix: Vec<f64> = pairs.map(entry).collect();
        let mut weights: Vec<f64> = kept.iter().map(|t| responses[*t]).collect();
        assert!(solve_positive_definite(&matrix, &mut weights));
        let terms = |index: usize| kept.iter().zip(&weights).map(move |(t, w)| (*t, index, *w));
        let coefficient = |index| terms(index).map(|(t, index, w)| w * rows[t][index]).sum();
        (0..=WEAK).map(coefficient).collect()
    };
    let missed = (0..SAMPLES).map(|t| responses[t] - dot(&rows[t], &fit(t)));
    let missed: f64 = missed.map(|error| error * error).sum();
    let full = fit(SAMPLES);
    let weak = dot(&full[1..], &full[1..]) / 30.0;
    let strong = 2.0 * (full[0] - target[0]) * (full[0] - target[0]);
    let covariates = ridge::Covariates {
        tail: &gram(&tail, WEAK),
        tail_variance: 1.0 / 30.0,
        spikes: &[&spike],
        variances: &[2.0],
    };
    let errors = covariates
        .fit(penalty)
        .expect("regular")
        .errors(&target, &responses);
    near(errors[0], missed, 1e-9);
    near(errors[1], strong + weak, 1e-9);
}

#[test]
fn a_deviation_is_the_largest_eigenvalue() {
    // XᵀX/2 − I is ((0, ½), (½, −¾)), with eigenvalues (−3 ± 5)/8.
    near(deviation(&[&[1.0, 1.0], &[0.5, 0.5]]), 1.0, 1e-6);
}

#[test]
fn one_spike_without_chance_has_fractions() {
    let white = process("white", 10);
    let factor = Lower::new(&whitening(&white), 10);
    let tail = Tail::new(&factor, &white, 1_000_000_000_000_000);
    let spike = [2_f64.sqrt(); 10];
    let images = tail.apply(&spike);
    let interpolator = Interpolator::new(&tail, &[2.0], &[&spike], vec![&images]);
    near(interpolator.bias(&[1.0]), 2.0 / 441.0, 1e-12);
    near(interpolator.variances(&white)[0], 40.0 / 441.0, 1e-12);
}

#[test]
fn a_tail_alone_has_its_mean_variance() {
    // The expectation is tr(Ξ⁻¹)/(p − n − 1), also when the tail's two halves are drawn separately.
    let process = process("AR:0.9", 20);
    let white = Process::White.autocorrelations(20);
    let mut rng = seeded_rng();
    let [mut full, mut halves, mut squares] = [0.0; 3];
    for _ in 0..1000 {
        let factor = wishart_factor(20, 100, 0.01, &mut rng);
        squares += dot(&factor, &factor) / 20.0;
        let mixed = mixed_gram(&[process.clone(), process.clone()], 100, &mut rng);
        let mixed = Lower::cholesky(&mixed, 20).expect("regular");
        let tails = [
            Tail::new(&Lower::new(&factor, 20), &process, 100),
            Tail::new(&mixed, &white, 100),
        ];
        for (sum, tail) in [&mut full, &mut halves].into_iter().zip(&tails) {
            *sum += Interpolator::new(tail, &[], &[], Vec::new()).variances(&white)[1];
        }
    }
    near(squares / 1000.0, 1.0, 0.01);
    near(full / 1000.0, 182.0 / 79.0, 0.02);
    near(halves / 1000.0, 182.0 / 79.0, 0.02);
}

#[test]
fn blocks_agree_with_their_coordinates() {
    let (samples, dimension) = (9, 31);
    let noise = process("AR:0.5", samples);
    let target = [0.6, -0.5, 0.4];
    let variance = |index: usize| Spectrum::Slow.variance((index + 1).ilog2());
    let variances: Vec<f64> = (0..dimension).map(variance).collect();
    let white = normal_vector(&mut seeded_rng(), 1.0, samples * dimension);
    let scaled = |power: f64| -> Vec<f64> {
        let weights = variances.iter().map(|variance| libm::pow(*variance, power));
        let both = white.iter().zip(weights.cycle());
        both.map(|(x, w)| x * w).collect()
    };
    let gram = |matrix: Vec<f64>| gram(&matrix, dimension);
    let signal = |matrix: Vec<f64>| matrix.chunks(dimension).map(|x| dot(x, &target)).collect();
    let covariates = Covariates {
        gram: gram(scaled(0.5)),
        weighted: gram(scaled(1.0)),
        signals: [signal(scaled(0.5)), signal(scaled(1.5))],
        power: (0..3).map(|i| variances[i] * target[i] * target[i]).sum(),
    };
    let [bias, variance] = covariates.risks(&noise).expect("regular");
    let expected = naive(&scaled(0.5), &variances, &target, &noise);
    near(bias, expected[0], 1e-9);
    near(variance, expected[1], 1e-10);
}

#[test]
fn variances_of_all_blocks_add_up() {
    let basel = std::f64::consts::PI * std::f64::consts::PI / 6.0;
    near(Spectrum::Slow.rest(0, 1)[0], basel, 1e-9);
    let halves = [0, 1].map(|first| Spectrum::Slow.rest(first, 2)[0]);
    near(halves.iter().sum(), basel, 1e-8);
    near(Spectrum::Fast.rest(0, 1)[0], 2.0, 1e-12);
    near(Spectrum::Fast.rest(0, 1)[1], 8.0 / 7.0, 1e-12);
    let processes = [process("FI:0.4", 16), process("white", 16)];
    let mut rng = seeded_rng();
    let mean = |weighted: bool, rng: &mut ChaCha8Rng| -> f64 {
        let draws = (0..300).map(|_| {
            let all = Covariates::new(Spectrum::Slow, &processes, &[1.0, 0.0, 0.0], rng);
            let matrix = if weighted { all.weighted } else { all.gram };
            matrix.iter().step_by(17).sum::<f64>() / 16.0
        });
        draws.sum::<f64>() / 300.0
    };
    near(mean(false, &mut rng), basel, 0.06);
    near(mean(true, &mut rng), Spectrum::Slow.rest(0, 1)[1], 0.08);
}
